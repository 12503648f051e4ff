//! Retries requests while nodes are down or busy.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use dgt_client::api::NodeState;
use dgt_client::{Client, Error};

use crate::connection::client::Connection;
use crate::connection::slowdown;
use crate::writing::signing::Signing;

// The options of commands that send many batches.
#[derive(Debug, Args)]
#[command(mut_arg("wait", |wait| wait
    .default_value("300")
    .value_parser(clap::value_parser!(u64).range(1..))
    .help("Give up after this many seconds without progress. Waiting for a budget counts only if you give this flag")))]
pub(super) struct BulkSigning {
    #[command(flatten)]
    pub(super) signing: Signing,
    /// Another node to use when the first one fails; may be repeated.
    #[arg(long, value_name = "URL", value_delimiter = ',')]
    pub(super) fallback: Vec<String>,
}

/// Connections to several nodes of the same network. One is used at a time.
pub(super) struct Failover {
    pub(super) client: Client,
    /// How long to go on without progress.
    pub(super) patience: Duration,
}

impl Failover {
    /// Connects to the first node that responds, and also returns its status. If no node responds, the URL is probably
    /// wrong, so this fails without retrying.
    pub(super) fn connect(signing: &Signing, fallbacks: &[String]) -> Result<(Self, NodeState)> {
        let client = signing.connection.with_fallbacks(fallbacks, slowdown::warn_of_retry)?;
        let impatient = Self { client, patience: Duration::ZERO };
        let status = impatient.retry(Connection::node_state)?;
        Ok((Self { patience: Duration::from_secs(signing.wait), ..impatient }, status))
    }

    /// Tries one node after another until the request succeeds, fails permanently, or times out.
    pub(super) fn retry<T>(&self, mut request: impl FnMut(&Connection) -> Result<T>) -> Result<T> {
        let client = self.client.retrying_for(self.patience);
        client.retry(anyhow::Error::downcast_ref::<Error>, |node| request(&Connection::of(node)))
    }
}
