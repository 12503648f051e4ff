//! Why the gateway itself has sent nothing, and the status for that and for the failures of a node.

use dgt_client::api::OverBudget;
use dgt_client::{Error, StatusCode};

use super::outcome::Reply;
use crate::values::NoRoom;

/// No text quotes a private value.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Problem {
    /// The request is wrong, whatever the ledger contains.
    #[error("{0}")]
    Malformed(String),
    /// The request does not fit a container's definition.
    #[error("{0}")]
    Misfit(String),
    /// The request would erase values, publish private ones, or pay a contract without a call.
    #[error("{0}")]
    Risky(String),
    /// The text names the missing right.
    #[error("this token may not {0}")]
    NotAllowed(String),
    #[error("{0}")]
    WrongOwner(String),
    #[error("{0}")]
    SeveralOwners(String),
    #[error(transparent)]
    NoRoom(#[from] NoRoom),
    /// No node has taken a batch of this attempt.
    #[error(transparent)]
    Client(#[from] Error),
}

impl From<Problem> for Reply {
    fn from(problem: Problem) -> Self {
        let (status, code) = match &problem {
            Problem::Malformed(_) | Problem::NoRoom(NoRoom::TooMany) => (StatusCode::BAD_REQUEST, "invalid"),
            Problem::Misfit(_) => (StatusCode::UNPROCESSABLE_ENTITY, "invalid"),
            Problem::Risky(_) => (StatusCode::UNPROCESSABLE_ENTITY, "strict"),
            Problem::NotAllowed(_) => (StatusCode::FORBIDDEN, "not_allowed"),
            Problem::WrongOwner(_) => (StatusCode::FORBIDDEN, "wrong_owner"),
            Problem::SeveralOwners(_) => (StatusCode::FORBIDDEN, "several_owners"),
            Problem::NoRoom(NoRoom::Busy) => (StatusCode::TOO_MANY_REQUESTS, "busy"),
            Problem::Client(error) => return not_sent(error),
        };
        Self::refused(status, code, problem)
    }
}

/// A failure that another gateway or a later attempt may not have is `unknown`, so that the caller retries.
fn not_sent(error: &Error) -> Reply {
    match error {
        Error::InvalidRequest { problem, .. } => {
            Reply::refused(StatusCode::UNPROCESSABLE_ENTITY, "invalid", problem)
        }
        Error::Unsupported { .. } => Reply::refused(StatusCode::UNPROCESSABLE_ENTITY, "invalid", error),
        Error::Refused(refusal) => match refusal.status {
            StatusCode::TOO_MANY_REQUESTS => Reply {
                retry_after: error.over_budget().map(OverBudget::retry_after),
                ..Reply::refused(refusal.status, "node_busy", error)
            },
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => Reply::refused(
                StatusCode::FORBIDDEN,
                "node",
                format_args!("a node refused the request with this caller's `credentials`: {error}"),
            ),
            status if status.is_client_error() && !error.is_temporary() => {
                Reply::refused(StatusCode::UNPROCESSABLE_ENTITY, "node", error)
            }
            _ => Reply::undecided(error),
        },
        _ => Reply::undecided(error),
    }
}
