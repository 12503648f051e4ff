//! The parts of the request line and headers that handlers need.

use std::convert::Infallible;
use std::str::FromStr;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::header::{HeaderValue, IF_NONE_MATCH};
use axum::http::request::Parts;

use super::closing::Closing;
use super::error::ApiResult;
use super::link::BaseUrl;
use super::places::Occupant;
use super::query::{Query, parse_id};
use super::tls::OverTls;
use crate::grants::ReadScope;

/// A layer adds this to a request whose long poll it may have to end early.
#[derive(Clone, Debug)]
pub(crate) struct Hurry(pub(crate) Closing);

/// A request without its body.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    path: String,
    base_url: BaseUrl,
    /// `If-None-Match`: the ETags of the responses that the client has cached.
    known: Option<HeaderValue>,
    occupant: Option<Arc<Occupant>>,
    hurry: Option<Hurry>,
    pub(crate) query: Query,
    pub(crate) scope: ReadScope,
}

impl Call {
    pub(crate) fn of(parts: &Parts) -> Self {
        Self {
            path: parts.uri.path().to_owned(),
            base_url: BaseUrl::of(&parts.headers, parts.extensions.get::<OverTls>().is_some()),
            known: parts.headers.get(IF_NONE_MATCH).cloned(),
            occupant: parts.extensions.get().cloned(),
            hurry: parts.extensions.get().cloned(),
            query: Query::of(&parts.uri),
            scope: parts.extensions.get().cloned().unwrap_or(ReadScope::PUBLIC),
        }
    }

    /// The last segment of the path. It is not percent-decoded, because valid ids and addresses never need decoding.
    pub(crate) fn last_segment(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    pub(crate) fn segment_before_last(&self) -> &str {
        self.path.rsplit('/').nth(1).unwrap_or_default()
    }

    /// Parses the last path segment as an id, or returns `InvalidResourceId`.
    pub(crate) fn path_id<T: FromStr>(&self) -> ApiResult<T> {
        parse_id(self.last_segment())
    }

    /// Parses the second to last path segment as an id, or returns `InvalidResourceId`.
    pub(crate) fn id_before_last<T: FromStr>(&self) -> ApiResult<T> {
        parse_id(self.segment_before_last())
    }

    /// Whether the client has cached the response with this ETag.
    pub(crate) fn knows(&self, tag: &str) -> bool {
        let known = self.known.as_ref().and_then(|known| known.to_str().ok());
        known.is_some_and(|known| known.split(',').any(|known| known.trim() == tag))
    }

    /// Waits until a long poll must answer with what it has, because the port needs its place or its token has ended.
    pub(crate) async fn hurried(&self) {
        let Some(Hurry(mut hurry)) = self.hurry.clone() else { return self.crowded_out().await };
        tokio::select! {
            () = hurry.begun() => {}
            () = self.crowded_out() => {}
        }
    }

    async fn crowded_out(&self) {
        match &self.occupant {
            Some(occupant) => occupant.hurried().await,
            None => std::future::pending().await,
        }
    }

    /// A copy of the request with its parameters percent-encoded. Links in Sawtooth's format do not encode parameters,
    /// so build links from this copy if the parameters can contain arbitrary text.
    pub(crate) fn percent_encoded(&self) -> Self {
        Self { query: self.query.percent_encoded(), ..self.clone() }
    }

    /// The URL of this request, with some parameters changed.
    pub(crate) fn link(&self, changes: &[(&str, &str)]) -> String {
        self.link_to(&self.path, changes)
    }

    /// Builds a link to another path. The link keeps this request's parameters, with `changes` applied.
    pub(crate) fn link_to(&self, path: &str, changes: &[(&str, &str)]) -> String {
        self.base_url.link(path, &self.query, changes)
    }
}

impl<S: Sync> FromRequestParts<S> for Call {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _state: &S) -> Result<Self, Infallible> {
        Ok(Self::of(parts))
    }
}
