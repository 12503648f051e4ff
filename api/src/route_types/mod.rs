//! What a route is: its handler, its description, and the terms on which it is served.

mod limited;
mod parameters;
mod topic;

use std::sync::Arc;

use axum::handler::Handler;
use axum::routing::{MethodRouter, get, post};

use crate::grants::ClientRole;
use crate::http::audit::AuditCategory::{self, Connect, Query};
use crate::http::error::ErrorKind;
use crate::reading::shared::ApiContext;
pub(crate) use limited::{COMMON_PARAMETERS, HIDDEN_CAUSE, LimitRule, LimitedUse, OutsideLimit, is_limited};
pub(crate) use parameters::Parameter;
pub(crate) use topic::Topic;

pub(crate) struct Route {
    pub(crate) terms: Terms,
    pub(crate) topic: Topic,
    pub(crate) path: &'static str,
    pub(crate) handler: MethodRouter<Arc<ApiContext>>,
    pub(crate) id: &'static str,
    pub(crate) summary: &'static str,
    pub(crate) parameters: &'static [Parameter],
    pub(crate) body: Option<Body>,
    pub(crate) answer: SuccessResponse,
    /// Without those that any route, or any body, can cause.
    pub(crate) errors: &'static [ErrorKind],
    /// Sawtooth's routes are also served under `/legacy`.
    pub(crate) is_of_sawtooth: bool,
    /// `None` closes the route to tokens that are limited to containers.
    pub(crate) limited: Option<LimitedUse>,
}

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Verb {
    Get,
    Post,
}

#[derive(Clone, Copy)]
pub(crate) struct Terms {
    pub(crate) method: Verb,
    /// The least role that a login asks for. `None` if the route is open to all.
    pub(crate) role: Option<ClientRole>,
    /// How a request is audited, unless it is private.
    pub(crate) audit: Option<AuditCategory>,
    /// Whether `after` delays a request even if the route does not list that parameter.
    pub(crate) waits: bool,
    /// Whether `seen` and `fresh` delay a request.
    pub(crate) reads_chain: bool,
}

pub(crate) const READ: Terms = Terms {
    method: Verb::Get,
    role: Some(ClientRole::Read),
    audit: Some(Query),
    waits: true,
    reads_chain: true,
};
/// Reads what the node knows of itself, or serves other nodes.
pub(crate) const LOCAL: Terms = Terms { reads_chain: false, ..READ };
pub(crate) const PAGE: Terms = Terms { waits: false, ..LOCAL };
pub(crate) const STREAM: Terms = Terms { audit: Some(Connect), ..LOCAL };
pub(crate) const SCRAPE: Terms = Terms { audit: None, ..LOCAL };
pub(crate) const PROBE: Terms = Terms { role: None, ..SCRAPE };
/// Only reads, although it takes a body.
pub(crate) const ASK: Terms = Terms { method: Verb::Post, waits: false, ..READ };
pub(crate) const WRITE: Terms = Terms { role: Some(ClientRole::Write), reads_chain: false, ..ASK };
pub(crate) const SUBMIT: Terms = Terms { audit: Some(AuditCategory::Write), ..WRITE };

#[derive(Clone, Copy)]
pub(crate) struct Body {
    pub(crate) media: &'static str,
    pub(crate) schema: &'static str,
    pub(crate) description: &'static str,
}

/// The successful response. If `media` is empty, the response has no body. If `schema` is empty, the body is text.
pub(crate) struct SuccessResponse {
    pub(crate) status: u16,
    pub(crate) media: &'static str,
    pub(crate) schema: &'static str,
    pub(crate) description: &'static str,
}

pub(crate) const fn json(schema: &'static str, description: &'static str) -> SuccessResponse {
    SuccessResponse { status: 200, media: "application/json", schema, description }
}

pub(crate) const fn text(media: &'static str, description: &'static str) -> SuccessResponse {
    SuccessResponse { status: 200, media, schema: "", description }
}

pub(crate) const fn accepted(description: &'static str) -> SuccessResponse {
    SuccessResponse { status: 202, ..json("Link", description) }
}

#[allow(clippy::too_many_arguments, reason = "they are the columns of the table")]
pub(crate) fn route<T: 'static>(
    terms: Terms,
    topic: Topic,
    path: &'static str,
    handler: impl Handler<T, Arc<ApiContext>>,
    id: &'static str,
    summary: &'static str,
    parameters: &'static [Parameter],
    answer: SuccessResponse,
    errors: &'static [ErrorKind],
) -> Route {
    let handler = if terms.method == Verb::Get { get(handler) } else { post(handler) };
    Route {
        terms,
        topic,
        path,
        handler,
        id,
        summary,
        parameters,
        body: None,
        answer,
        errors,
        is_of_sawtooth: false,
        limited: None,
    }
}

impl Route {
    /// The names of the query parameters that the row describes, and of those that clients add to any request.
    pub(crate) fn parameter_names(&self) -> Vec<String> {
        let described =
            self.parameters.iter().map(Parameter::describe).filter(|parameter| parameter["in"] == "query");
        let own = described.filter_map(|parameter| parameter["name"].as_str().map(str::to_owned));
        own.chain(COMMON_PARAMETERS.map(str::to_owned)).collect()
    }

    /// Whether the route looks up final items of the chain, by id, height or epoch. No later block changes them, so the
    /// route accepts the `head` that a pinned client adds to its reads.
    pub(crate) fn looks_up_fixed_item(&self) -> bool {
        use Parameter::{FromEpoch, Height, IdPrefix, IdsRequired, PathBlock, PathId};
        let naming_items = [FromEpoch, Height, IdPrefix, IdsRequired, PathBlock, PathId];
        self.parameters.iter().any(|parameter| naming_items.contains(parameter))
    }

    /// Clients of Sawtooth and DGT may send any parameter. So may a probe or a browser, where none could change the
    /// response.
    pub(crate) fn refuses_unknown_parameters(&self) -> bool {
        let is_for_legacy_clients = self.is_of_sawtooth || self.path.starts_with("/legacy/");
        let is_probe_or_page = matches!(self.topic, Topic::Node) && self.parameters.is_empty();
        !is_for_legacy_clients && !is_probe_or_page
    }

    pub(crate) fn body(self, body: Body) -> Self {
        Self { body: Some(body), ..self }
    }

    pub(crate) fn of_sawtooth(self) -> Self {
        Self { is_of_sawtooth: true, ..self }
    }

    /// Opens the route, with these query parameters, to tokens that are limited to containers.
    pub(crate) fn for_limited(self, rule: LimitRule, parameters: &'static [&'static str]) -> Self {
        Self { limited: Some(LimitedUse { rule, parameters }), ..self }
    }
}
