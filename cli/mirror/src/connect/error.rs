//! Errors from connecting to a database.

use std::error::Error;
use std::fmt::Display;
use std::io::{self, ErrorKind};

/// This error must be matched by its text, because tokio-postgres offers no other way to identify it.
const SERVER_LACKS_TLS: &str = "error performing TLS handshake: server does not support TLS";

pub(super) type ConnectResult<T> = Result<T, ConnectError>;

#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub struct ConnectError {
    message: String,
    outlook: Outlook,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outlook {
    /// The same settings will fail again.
    Permanent,
    /// The server has answered that it cannot serve the feed now.
    NotReady,
    Unreachable,
}

impl ConnectError {
    /// Whether the server was unreachable or not ready. If so, the same settings may work later.
    pub fn is_temporary(&self) -> bool {
        self.outlook != Outlook::Permanent
    }

    pub(super) fn is_unreachable(&self) -> bool {
        self.outlook == Outlook::Unreachable
    }

    pub(super) fn permanent(message: impl Display) -> Self {
        Self { message: message.to_string(), outlook: Outlook::Permanent }
    }

    pub(super) fn not_ready(message: impl Display) -> Self {
        Self { message: message.to_string(), outlook: Outlook::NotReady }
    }

    pub(super) fn unreachable(message: impl Display) -> Self {
        Self { message: message.to_string(), outlook: Outlook::Unreachable }
    }

    pub(super) fn context(self, context: impl Display) -> Self {
        Self { message: format!("{context}: {}", self.message), ..self }
    }

    /// Combines the errors of several attempts. The last one decides the outlook.
    pub(super) fn of_attempts(errors: Vec<Self>) -> Self {
        let outlook = errors.last().map_or(Outlook::Unreachable, |error| error.outlook);
        let mut messages: Vec<String> = errors.into_iter().map(|error| error.message).collect();
        messages.dedup();
        // If an attempt without TLS failed too, the server's lack of TLS is not the cause.
        if messages.len() > 1 {
            messages.retain(|message| message != SERVER_LACKS_TLS);
        }
        Self { message: messages.join("; "), outlook }
    }
}

impl From<tokio_postgres::Error> for ConnectError {
    fn from(error: tokio_postgres::Error) -> Self {
        // The SQLSTATE classes for connection exception, insufficient resources and operator intervention.
        const TEMPORARY_CLASSES: [&str; 3] = ["08", "53", "57"];
        let is_temporary =
            match (error.code(), error.source().and_then(|cause| cause.downcast_ref::<io::Error>())) {
                (Some(state), _) => TEMPORARY_CLASSES.iter().any(|class| state.code().starts_with(class)),
                // I/O errors are temporary, except for these two kinds, which indicate a TLS failure.
                (None, Some(cause)) => {
                    !matches!(cause.kind(), ErrorKind::InvalidData | ErrorKind::InvalidInput)
                }
                (None, None) => error.is_closed(),
            };
        let outlook = match (is_temporary, error.code()) {
            (false, _) => Outlook::Permanent,
            (true, Some(_)) => Outlook::NotReady,
            (true, None) => Outlook::Unreachable,
        };
        Self { message: explain(&error), outlook }
    }
}

/// Returns the server's message if there is one, or else the error followed by its cause. `Display` alone would show
/// only the kind of error.
pub fn explain(error: &tokio_postgres::Error) -> String {
    match (error.as_db_error(), error.source()) {
        (Some(from_server), _) => from_server.message().to_owned(),
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    }
}
