//! Why a request failed, and what follows from that for the caller.

use std::fmt;
use std::io::ErrorKind as IoErrorKind;
use std::sync::Arc;
use std::time::Duration;

use dgt_api_types::{ErrorCause, ErrorKind, OverBudget, RejectionCode};
use ledger_types::NetworkId;
use ureq::http::StatusCode;

use crate::proof::ProofError;
use crate::write_protocol::upgrade_advice;

/// The text that precedes the reason in an error message.
const REASON: &str = "Reason: ";

/// Shown instead of the body of a 404 that is not a node's error.
const NO_ROUTE: &str = "no such route; the node's URL must name its REST interface, without a route";

/// The result of a request.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// Why a request failed. The text is complete, and has no password or token.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The URL cannot be used. It is not shown, because the part that is wrong may be a password.
    #[error("invalid URL of a node: {0}")]
    InvalidUrl(&'static str),
    /// The path, a header or the token has a character that HTTP does not allow. Nothing was sent.
    #[error("{url}: invalid request: {problem}")]
    InvalidRequest { url: String, problem: String },
    /// The token would cross the network unencrypted.
    #[error("{url}: https is required to send a token to another machine")]
    ExposedToken { url: String },
    /// A file of [`Credentials`](crate::Credentials) is unreadable. Nothing was sent.
    #[error("{0}")]
    Credentials(String),
    /// The environment names a proxy that cannot be used.
    #[error("{url}: {problem}")]
    Proxy { url: String, problem: String },
    /// The connection failed, or the time ran out.
    #[error("no answer from {url} ({}): {cause}", cause.hint(url))]
    NoAnswer { url: String, cause: TransportError },
    /// The response broke off, or is too large.
    #[error("reading the response from {url}: {cause}")]
    BrokenAnswer { url: String, cause: TransportError },
    /// The node answered with an error.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// An HTTP error that is not a node's: from a proxy, say, or for a route that does not exist.
    #[error("{url}: {status}: {}", if *status == StatusCode::NOT_FOUND { NO_ROUTE.to_owned() } else { escaped(text) })]
    Http { url: String, status: StatusCode, text: String },
    /// The response is not what the route promises.
    #[error("{url}: {problem}")]
    Unexpected { url: String, problem: String },
    /// Nothing was sent, because the network runs `protocol`, and the `feature` needs the protocol `needed`. All writes
    /// need [`WRITE_PROTOCOL`](crate::WRITE_PROTOCOL).
    #[error("{}", upgrade_advice(*protocol, *needed, feature))]
    Unsupported { protocol: u64, needed: u64, feature: &'static str },
    /// The node is too old to compare an order with what its transfer id has done.
    #[error("{url} cannot say what this retry means; upgrade that node to 0.7.0, or ask another")]
    NoVerdict { url: String },
    /// The client has a node that is not on loopback, and no [pinned id](crate::Builder::network_id). Nothing was signed.
    #[error(
        "{url} is not on loopback, so signing needs the network's id. Pass it to `Builder::network_id`. \
         `dgt genesis id FILE` prints the id from your copy of the network file"
    )]
    Unpinned { url: String },
    /// The network has decided that the batch is invalid. Nothing of it took effect. Its
    /// [status](crate::Client::statuses) has the code of the reason, and says whether that is final.
    #[error("rejected: {reason}")]
    Rejected { batch: String, reason: String },
    /// The batch may still be committed. It is safe to post the same batch again, but a newly signed one may take
    /// effect a second time. `cause` is the last failure, unless the batch was simply pending.
    #[error("the batch {batch} is not committed yet{}", cause.as_ref().map_or(String::new(), |it| format!(": {it}")))]
    Undecided { batch: String, cause: Option<Box<Error>> },
    /// The node's newest block is too far ahead of this machine's clock to sign by its time.
    #[error(
        "the newest block at {url} is {} hours ahead of this machine's clock. A transaction's deadline is computed \
         from the time of the newest block, so the transaction would stay valid for too long",
        ahead.as_secs() / 3_600
    )]
    TimeAhead { url: String, ahead: Duration },
    /// A [complete](crate::Client::complete) result was asked for, but the node cannot read some private values.
    #[error(
        "the result is incomplete: the private values of {unreadable_rows} {} are missing or invalid",
        if *unreadable_rows == 1 { "row" } else { "rows" }
    )]
    Incomplete { unreadable_rows: u64 },
    /// The rows are committed, but their private values may have fewer copies than required. Committing the same batch
    /// again only repeats the check.
    #[error("the rows are committed, but {}", escaped(reason))]
    TooFewCopies { reason: String },
    /// A [strict](crate::Client::strict) client has read a list of which the node no longer has the oldest part.
    #[error(
        "{url}: the list may be incomplete, because the node no longer stores the history before block {oldest}"
    )]
    Truncated { url: String, oldest: u64 },
    /// A subscriber waits at a node that lacks its last block. Only [`on_retry`](crate::Builder::on_retry) gets this.
    #[error(
        "{url} is at block {height}, but the subscription resumes after block {position}, which that node has \
         not reached"
    )]
    Behind { url: String, height: u64, position: u64 },
    /// What the node sent does not prove what it claims.
    #[error(transparent)]
    Proof(#[from] ProofError),
    /// The key has not signed, for example because its agent is gone. Nothing was sent.
    #[error("{0}")]
    Signing(std::io::Error),
    /// The node does not report the [pinned id](crate::Builder::network_id). `has_accepted` is true if the client has
    /// learned that only from the response to a post.
    #[error("{url} {}, but this client is pinned to the network {pinned}. {}", reported(*found), pin_advice(*found))]
    #[non_exhaustive]
    OtherNetwork { url: String, pinned: NetworkId, found: Option<NetworkId>, has_accepted: bool },
}

fn reported(network: Option<NetworkId>) -> String {
    network
        .map_or_else(|| "does not name its network".to_owned(), |id| format!("belongs to the network {id}"))
}

fn pin_advice(network: Option<NetworkId>) -> &'static str {
    match network {
        Some(_) => {
            "Check the URL. After a rollback or a relaunch, confirm the new id with the members, and check which \
             writes were undone, before you pin that id"
        }
        None => "Check that the URL is a node's, and that no proxy drops the header dgt-position",
    }
}

impl Error {
    /// Whether the node answered with this kind of error.
    pub fn is(&self, kind: ErrorKind) -> bool {
        matches!(self, Self::Refused(refusal) if refusal.code == kind.code())
    }

    /// The HTTP status, if the response was an error.
    pub fn status(&self) -> Option<StatusCode> {
        match self {
            Self::Refused(Refusal { status, .. }) | Self::Http { status, .. } => Some(*status),
            _ => None,
        }
    }

    /// Whether the same request may succeed later, or at another node.
    pub fn is_temporary(&self) -> bool {
        matches!(self, Self::NoAnswer { .. } | Self::BrokenAnswer { .. } | Self::Undecided { .. })
            || self.status().is_some_and(|status| matches!(status.as_u16(), 408 | 429 | 502..=504))
    }

    /// Whether a batch was rejected because its [`Condition`](txfamilies::container::Condition) did not hold.
    pub fn is_conflict(&self) -> bool {
        matches!(self, Self::Rejected { reason, .. } if RejectionCode::of_text(reason) == RejectionCode::Conflict)
    }

    /// What lies behind a node's refusal, if its number has several causes.
    pub fn refusal_cause(&self) -> Option<ErrorCause> {
        if let Self::Refused(refusal) = self { refusal.cause } else { None }
    }

    /// Whether the node has refused batches only until earlier ones have left it for the other validators.
    pub fn is_backlog(&self) -> bool {
        self.refusal_cause() == Some(ErrorCause::LinksFull) && self.is(ErrorKind::BatchQueueFull)
    }

    /// The member and the time to wait, if the node has refused batches because of a budget.
    pub fn over_budget(&self) -> Option<&OverBudget> {
        if let Self::Refused(refusal) = self { refusal.over_budget.as_deref() } else { None }
    }

    /// Whether a node may have accepted the batches of a request that failed with this error.
    ///
    /// Only a node's own refusal rules that out, or a failure before the request left. A gateway may give any answer
    /// after it has passed the request on.
    pub fn may_have_arrived(&self) -> bool {
        match self {
            Self::NoAnswer { cause, .. } => cause.was_sent,
            Self::OtherNetwork { has_accepted, .. } => *has_accepted,
            Self::BrokenAnswer { .. }
            | Self::Http { .. }
            | Self::Unexpected { .. }
            | Self::Undecided { .. } => true,
            // A replica's source may have taken them without answering.
            Self::Refused(Refusal { cause: Some(ErrorCause::NotForwarded), .. }) => true,
            Self::Refused(Refusal { status, .. }) => {
                status.is_server_error() && *status != StatusCode::SERVICE_UNAVAILABLE
            }
            _ => false,
        }
    }

    /// Whether the request was refused for its size.
    pub fn is_too_large(&self) -> bool {
        self.status().is_some_and(|status| matches!(status.as_u16(), 413 | 414 | 431))
    }

    /// The failure of a probe, as that of the request which was therefore not sent.
    pub(crate) fn before_sending(self) -> Self {
        match self {
            Self::NoAnswer { url, cause } | Self::BrokenAnswer { url, cause } => {
                Self::NoAnswer { url, cause: TransportError { was_sent: false, ..cause } }
            }
            other => other,
        }
    }

    /// The failure of a shared request, for one of its callers.
    pub(crate) fn shared(&self, url: &str) -> Self {
        match self {
            Self::NoAnswer { url, cause } => Self::NoAnswer { url: url.clone(), cause: cause.clone() },
            Self::Refused(refusal) => Self::Refused(refusal.clone()),
            Self::Http { url, status, text } => {
                Self::Http { url: url.clone(), status: *status, text: text.clone() }
            }
            Self::Unexpected { url, problem } => {
                Self::Unexpected { url: url.clone(), problem: problem.clone() }
            }
            &Self::OtherNetwork { ref url, pinned, found, has_accepted } => {
                Self::OtherNetwork { url: url.clone(), pinned, found, has_accepted }
            }
            _ => Self::NoAnswer {
                url: url.to_owned(),
                cause: TransportError::new(std::io::Error::other(self.to_string())),
            },
        }
    }
}

/// A node's error response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub status: StatusCode,
    /// The code of an [`ErrorKind`]. A newer node may have others.
    pub code: u16,
    pub title: String,
    pub message: String,
    pub cause: Option<ErrorCause>,
    /// The member and the time to wait, if the cause is [`ErrorCause::OverBudget`].
    pub over_budget: Option<Box<OverBudget>>,
}

impl Refusal {
    /// What a node would answer, where the client must refuse in its place.
    pub(crate) fn of(kind: ErrorKind, reason: &str) -> Self {
        let (code, status, title, message) = kind.row();
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::BAD_REQUEST);
        let message = format!("{message}{reason}");
        Self { status, code, title: title.to_owned(), message, cause: None, over_budget: None }
    }

    /// The message, without the generic text with which some begin.
    pub fn reason(&self) -> &str {
        self.message.split_once(REASON).map_or(&self.message, |(_, reason)| reason)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.message.contains(REASON) || self.code == ErrorKind::ValidatorNotReady.code() {
            true => f.write_str(&escaped(self.reason())),
            false => write!(f, "{}: {}", escaped(&self.title), escaped(&self.message)),
        }
    }
}

impl std::error::Error for Refusal {}

/// A server's text, which must not control the terminal that shows the error. It keeps its lines.
pub(crate) fn escaped(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.replace("\r\n", "\n").chars() {
        match character.is_control() && !matches!(character, '\n' | '\t') {
            true => shown.extend(character.escape_default()),
            false => shown.push(character),
        }
    }
    shown
}

/// A failure of the connection, of TLS or of HTTP itself.
#[derive(Clone, Debug)]
pub struct TransportError {
    cause: Arc<ureq::Error>,
    /// Whether any byte of the request has left.
    was_sent: bool,
}

impl fmt::Display for TransportError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.cause.fmt(f)
    }
}

impl std::error::Error for TransportError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        self.cause.source()
    }
}

impl TransportError {
    pub(crate) fn new(error: impl Into<ureq::Error>) -> Self {
        Self { cause: Arc::new(error.into()), was_sent: true }
    }

    pub(crate) fn unsent(error: impl Into<ureq::Error>) -> Self {
        Self { was_sent: false, ..Self::new(error) }
    }

    /// Whether the other end was silent for too long, as opposed to closing or refusing the connection.
    pub(crate) fn is_silence(&self) -> bool {
        match &*self.cause {
            ureq::Error::Timeout(_) => true,
            // The system reports the last obstacle that it met, if there was one.
            ureq::Error::Io(error) => matches!(
                error.kind(),
                IoErrorKind::TimedOut | IoErrorKind::HostUnreachable | IoErrorKind::NetworkUnreachable
            ),
            _ => false,
        }
    }

    /// Whether the other end has closed the connection instead of answering.
    pub(crate) fn is_reset(&self) -> bool {
        self.was_sent && !self.is_silence()
    }

    fn hint(&self, url: &str) -> &'static str {
        match *self.cause {
            _ if url.starts_with("https:") => {
                "is the node running, with TLS, and is its certificate trusted?"
            }
            ureq::Error::Protocol(_) => "is this the node's REST port, and does it need https?",
            _ => "is the node running?",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Refusal, StatusCode};

    fn shown(code: u16, title: &str, message: &str) -> String {
        Refusal {
            status: StatusCode::BAD_REQUEST,
            code,
            title: title.into(),
            message: message.into(),
            cause: None,
            over_budget: None,
        }
        .to_string()
    }

    #[test]
    fn an_error_with_a_reason_shows_only_the_reason() {
        let old = "The validator has no genesis block, and is not yet ready to be queried. Try your request again later. \
                   Reason: the disk is full";
        for message in [old, "the disk is full"] {
            assert_eq!(shown(15, "Validator Not Ready", message), "the disk is full");
        }
        assert_eq!(shown(70, "Block Not Found", "There is none."), "Block Not Found: There is none.");
    }
}
