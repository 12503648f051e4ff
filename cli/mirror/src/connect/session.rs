//! An open connection to PostgreSQL.

use std::future::poll_fn;
use std::sync::Arc;

use tokio::sync::Notify;
use tokio_postgres::tls::TlsConnect;
use tokio_postgres::{AsyncMessage, Client, Config, SimpleQueryMessage};

use super::error::{ConnectError, ConnectResult, explain};
use super::socket::ObservedStream;

/// A connection to a database. Dropping `client` closes it.
pub struct DatabaseSession {
    pub client: Client,
    /// Signalled by NOTIFY, and when the connection ends. Signals are coalesced, so they cannot pile up.
    pub notifications: Arc<Notify>,
    /// Describes the connection, for example `consortium on db.example:5432 as feed, verify-full`.
    pub description: String,
}

/// What `target_session_attrs` requires of a server.
#[derive(Clone, Copy)]
pub(super) enum SessionKind {
    Any,
    ReadWrite,
    ReadOnly,
    Primary,
    Standby,
}

impl SessionKind {
    /// The values of `target_session_attrs`, each with the session kinds that it accepts, in order of preference.
    pub(super) const CHOICES: [(&str, &[Self]); 6] = [
        ("any", &[Self::Any]),
        ("read-write", &[Self::ReadWrite]),
        ("read-only", &[Self::ReadOnly]),
        ("primary", &[Self::Primary]),
        ("standby", &[Self::Standby]),
        ("prefer-standby", &[Self::Standby, Self::Any]),
    ];
}

impl DatabaseSession {
    pub(super) async fn open(
        config: &Config,
        stream: ObservedStream,
        tls: impl TlsConnect<ObservedStream, Stream: Send + 'static>,
        description: String,
    ) -> ConnectResult<Self> {
        let (client, mut connection) = config.connect_raw(stream, tls).await?;
        let notifications = Arc::new(Notify::new());
        let listener = notifications.clone();
        #[allow(
            clippy::disallowed_methods,
            reason = "a panic closes the connection, and the client then returns an error"
        )]
        tokio::spawn(async move {
            while let Some(message) = poll_fn(|context| connection.poll_message(context)).await {
                match message {
                    Ok(AsyncMessage::Notification(_)) => listener.notify_one(),
                    Ok(_) => {}
                    Err(error) => {
                        tracing::debug!("the database connection ended: {}", explain(&error));
                        break;
                    }
                }
            }
            drop(connection);
            listener.notify_one();
        });
        Ok(Self { client, notifications, description })
    }

    pub(super) async fn require(&self, kind: SessionKind) -> ConnectResult<()> {
        const READ_ONLY: &str = "SHOW transaction_read_only";
        const STANDBY: &str = "SELECT pg_catalog.pg_is_in_recovery()";
        let (query, expected, otherwise) = match kind {
            SessionKind::Any => return Ok(()),
            SessionKind::ReadWrite => (READ_ONLY, "off", "the session is read-only"),
            SessionKind::ReadOnly => (READ_ONLY, "on", "the session is not read-only"),
            SessionKind::Primary => (STANDBY, "f", "the server is a standby"),
            SessionKind::Standby => (STANDBY, "t", "the server is not a standby"),
        };
        let is_expected = |message| matches!(message, SimpleQueryMessage::Row(row) if row.try_get(0).ok() == Some(Some(expected)));
        match self.client.simple_query(query).await?.into_iter().any(is_expected) {
            true => Ok(()),
            false => Err(ConnectError::not_ready(otherwise)),
        }
    }
}
