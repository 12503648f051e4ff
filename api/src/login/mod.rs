//! The login of the REST interface: one layer around all routes, which refuses whatever it does not know to be allowed.
//!
//! A route that somebody forgets must not be open. So a method or path that the layer does not know needs the role
//! `write`, or `read` for GET. A token that is limited to containers gets only what the table of routes opens to it.
//!
//! The layer asks the node whose a token is, and trusts the answer for a second. While a request lasts, a task asks
//! again every second, and cuts the socket when the answer changes. So no handler has to know about tokens, not even a
//! stream's. Just before the cut, a long poll is told to respond with what it has, and any other read gets an error.

mod sessions;

use std::sync::Arc;
use std::time::Duration;

use axum::body::HttpBody as _;
use axum::extract::{Request, State};
use axum::http::header::{AUTHORIZATION, CONNECTION, WWW_AUTHENTICATE};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use data_encoding::BASE64;
use ledger_types::Hash;
use ledger_types::hash::sha256;
use tokio::sync::watch;
use tokio::time::sleep;

use crate::grants::{Claimed, ClientRole, KnownClient, Rights, Scope};
use crate::http::audit::AuditNote;
use crate::http::call::Hurry;
use crate::http::claimant::Claimant;
use crate::http::closing::Closing;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::limits::Cors;
use crate::http::socket::RequestCounter;
use crate::http::tls::is_confidential;
use crate::node::clients::{Anonymous, ClientDirectory, LoginError};
use crate::route_table::{check_limit, is_private, terms_of};
use crate::route_types::OutsideLimit;
use sessions::Sessions;

/// With Basic, a browser asks for the token and sends it with all requests of the dashboard.
const CHALLENGE: &str = r#"Basic realm="dgt", charset="UTF-8""#;
/// The size limit of the header. Identity providers list a person's groups in a JWT.
const HEADER_BYTES: usize = 16 * 1024;
/// How long a request may take to respond once its token is revoked.
const RESPOND_WITHIN: Duration = Duration::from_millis(500);
const UNLIMITED_PRIVATE: &str = ". A limited right only reads rows, proofs and SQL; writing or administering private \
                                 values needs the right without a limit";

pub(crate) struct Login {
    sessions: Arc<Sessions>,
    cors: Cors,
    guards_all: bool,
}

impl Login {
    pub(crate) fn new(clients: Arc<dyn ClientDirectory>, cors: &Cors) -> Self {
        // A browser adds Basic credentials to the requests of any site, so only sites that are named may send some.
        let cors = if *cors == Cors::Any { Cors::Off } else { cors.clone() };
        Self { guards_all: clients.guards_all(), sessions: Arc::new(Sessions::new(clients)), cors }
    }

    async fn admit(&self, mut request: Request, private: bool) -> ApiResult<Request> {
        if !self.guards_all && !private {
            return Ok(request);
        }
        let Some(role) = terms_of(&request).role else {
            request.extensions_mut().insert(Anonymous);
            return Ok(request);
        };
        let note = AuditNote::of(request.extensions());
        note.needs_token(true);
        let denied = |reason: &str| ApiError::with_reason(ErrorKind::AccessDenied, reason);
        // These come first, or a browser would ask for a token and send it.
        if !is_confidential(&request) {
            return Err(denied("other machines must use TLS; set api.tls_certificate and api.tls_key"));
        }
        if !self.cors.permits(request.headers()) {
            return Err(denied("with api.login, a web page from another origin must be listed in api.cors"));
        }
        let token = token_in(request.headers())?;
        let client = self.sessions.identify(&token).await?;
        note.client(&client);
        request.extensions_mut().insert(Claimant::named(&client.name));
        let needed = Rights { role, private };
        let granted = client.scope(needed).ok_or_else(|| denied(&missing_right(&client, needed)))?;
        if let Some(limit) = granted.limit() {
            check_limit(&request, limit).map_err(|outside| {
                let subject = if private { "the token's right to private values" } else { "the token" };
                let fix = if private && outside == OutsideLimit::Route { UNLIMITED_PRIVATE } else { "" };
                denied(&format!("{subject} is limited to the containers {limit}, and {outside}{fix}"))
            })?;
        }
        let mut scope = granted.clone();
        if !self.guards_all {
            scope.public = Scope::Ledger;
        }
        request.extensions_mut().insert(scope);
        if let Some(connection) = request.extensions().get::<RequestCounter>() {
            // A 401 would make a client give up although it can renew its JWT, or take an admitted batch for refused.
            let (hurry, hurried) = Closing::new();
            let revoked = Arc::clone(&self.sessions).until_revoked(token, needed, granted);
            cut_after_notice(connection, revoked, move |_cause| _ = hurry.send_replace(true));
            request.extensions_mut().insert(Hurry(hurried));
        }
        Ok(request)
    }
}

/// The login of a server whose routes all need the same right, such as a gateway.
pub struct TokenLogin(Arc<Sessions>);

impl TokenLogin {
    pub fn new(clients: Arc<dyn ClientDirectory>) -> Self {
        Self(Arc::new(Sessions::new(clients)))
    }

    /// Returns the hash of the request's token if that has the role `write`. Names the client for the audit log, and cuts
    /// the connection if the token loses the role while the request lasts.
    pub async fn admit(&self, request: &mut Request) -> Result<Hash, LoginError> {
        let note = AuditNote::of(request.extensions());
        note.needs_token(true);
        let token = token_in(request.headers())?;
        let client = self.0.identify(&token).await?;
        note.client(&client);
        let needed = Rights { role: ClientRole::Write, private: false };
        let granted =
            client.scope(needed).ok_or_else(|| LoginError::Refused(missing_right(&client, needed)))?;
        let hash = sha256(&[token.as_bytes()]);
        let (revoke, revocation) = watch::channel(None);
        if let Some(connection) = request.extensions().get::<RequestCounter>() {
            let revoked = Arc::clone(&self.0).until_revoked(token, needed, granted);
            cut_after_notice(connection, revoked, move |cause| _ = revoke.send_replace(Some(cause)));
        }
        request.extensions_mut().insert(Revocation(revocation));
        Ok(hash)
    }
}

/// [`TokenLogin`] adds this to a request, so that a handler can respond before its connection is cut.
#[derive(Clone)]
pub struct Revocation(watch::Receiver<Option<LoginError>>);

impl Revocation {
    /// Waits until the request's token is revoked.
    pub async fn cause(mut self) -> LoginError {
        // An error means that no revocation will come any more.
        let _ = self.0.changed().await;
        let cause = self.0.borrow().clone();
        match cause {
            Some(cause) => cause,
            None => std::future::pending().await,
        }
    }
}

/// Once the token is `revoked`, tells the request's handler, and cuts the connection unless the request ends at once.
fn cut_after_notice(
    connection: &RequestCounter,
    revoked: impl Future<Output = LoginError> + Send + 'static,
    notify: impl FnOnce(LoginError) + Send + 'static,
) {
    connection.cut_when(async move {
        let cause = revoked.await;
        notify(cause);
        sleep(RESPOND_WITHIN).await;
    });
}

/// Explains why none of the client's grants includes these rights.
fn missing_right(client: &KnownClient, Rights { role, private }: Rights) -> String {
    const NOT_PRIVATE: &str = "the token has no right to private values";
    let highest = client.role(private);
    if private && highest.is_none() && !client.grants.is_empty() {
        return match &client.claimed {
            None => format!("{NOT_PRIVATE}; see `dgt client add --private`"),
            Some(Claimed::Literal(claimed)) => format!("private values require dgt.private, but {claimed}"),
            Some(Claimed::Table(claimed)) => format!("{NOT_PRIVATE}; {claimed}"),
        };
    }
    let has = highest.map_or("no role".to_owned(), |role| format!("the role {role}"));
    let only_there = if highest < client.role(false) { " for private values" } else { "" };
    let claimed = match &client.claimed {
        None => String::new(),
        Some(Claimed::Literal(claimed)) => format!("; a JWT needs dgt.{role}, and {claimed}"),
        Some(Claimed::Table(claimed)) => format!("; {claimed}"),
    };
    format!("the route requires the role {role}, but the token has {has}{only_there}{claimed}")
}

/// Passes a request on only if its sender may make it. Its body has not been read yet.
pub(crate) async fn require(State(login): State<Arc<Login>>, request: Request, next: Next) -> Response {
    let private = is_private(request.uri());
    // A connection with an unread body may be closed. Unless the client is told, it would send its next request there.
    let closes = (!request.body().is_end_stream()).then_some([(CONNECTION, "close")]);
    match login.admit(request, private).await {
        Ok(request) => match respond_before_cut(request, next).await {
            Ok(response) => response,
            Err(error) => (closes, error).into_response(),
        },
        Err(error) => match error.into_response() {
            refusal if refusal.status() == StatusCode::UNAUTHORIZED => {
                ([(WWW_AUTHENTICATE, CHALLENGE)], closes, refusal).into_response()
            }
            refusal => (closes, refusal).into_response(),
        },
    }
}

/// Gives up a read that still runs when its token has ended. The status makes a client repeat it, with a renewed token.
///
/// A write may take effect anyway, so it gets no error.
async fn respond_before_cut(request: Request, next: Next) -> ApiResult<Response> {
    let is_read = terms_of(&request).role == Some(ClientRole::Read);
    let hurry = if is_read { request.extensions().get::<Hurry>().cloned() } else { None };
    let Some(Hurry(mut hurry)) = hurry else { return Ok(next.run(request).await) };
    let is_overdue = async {
        let has_ended = hurry.is_requested().await;
        sleep(RESPOND_WITHIN / 2).await;
        has_ended
    };
    tokio::select! {
        biased;
        response = next.run(request) => Ok(response),
        true = is_overdue => Err(ApiError::with_reason(
            ErrorKind::LoginUnavailable,
            "it stopped being valid while the request was running. Repeat the request with a current token",
        )),
    }
}

/// The token of `Bearer`, or the password of `Basic`.
fn token_in(headers: &HeaderMap) -> Result<String, LoginError> {
    let refused = |reason: &str| LoginError::Refused(reason.to_owned());
    let header = headers.get(AUTHORIZATION).ok_or_else(|| refused("the request has no token"))?;
    if header.len() > HEADER_BYTES {
        return Err(refused("the token is larger than 16 KiB"));
    }
    let password = |encoded: &str| {
        let decoded = String::from_utf8(BASE64.decode(encoded.trim().as_bytes()).ok()?).ok()?;
        Some(decoded.split_once(':')?.1.trim().to_owned())
    };
    let token = match header.to_str().ok().and_then(|header| header.split_once(' ')) {
        Some((scheme, token)) if scheme.eq_ignore_ascii_case("Bearer") => Some(token.trim().to_owned()),
        Some((scheme, encoded)) if scheme.eq_ignore_ascii_case("Basic") => password(encoded),
        _ => None,
    };
    token
        .filter(|token| !token.is_empty())
        .ok_or_else(|| refused("send the token as 'Authorization: Bearer TOKEN', or as the password"))
}

impl From<LoginError> for ApiError {
    fn from(error: LoginError) -> Self {
        match error {
            LoginError::Refused(reason) => Self::with_reason(ErrorKind::LoginRequired, reason),
            LoginError::Unavailable(reason) => Self::with_reason(ErrorKind::LoginUnavailable, reason),
            LoginError::Pending(_) => Self::with_reason(
                ErrorKind::LoginUnavailable,
                "the identity provider's keys are still loading",
            ),
        }
    }
}
