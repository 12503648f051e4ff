//! Retries requests while nodes are down or busy.

use std::cell::Cell;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::Args;

use crate::client::{Connection, ErrorAnswer};
use crate::signing::Signing;
use dgt::reason::reason;

/// How long to wait before the next retry after all nodes have failed.
const PAUSE: Duration = Duration::from_millis(250);

// The options of commands that send many batches.
#[derive(Debug, Args)]
#[command(mut_arg("wait", |wait| wait
    .default_value("300")
    .value_parser(clap::value_parser!(u64).range(1..))
    .help("Give up after this many seconds without progress")))]
pub(super) struct BulkSigning {
    #[command(flatten)]
    pub(super) signing: Signing,
    /// Another node to use when the first one fails; may be repeated.
    #[arg(long, value_name = "URL", value_delimiter = ',')]
    pub(super) fallback: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
#[error("the batch {0} is not committed yet")]
pub(super) struct StillPending(pub(super) String);

/// Connections to several nodes of the same network. One is used at a time.
pub(super) struct Failover {
    nodes: Vec<Connection>,
    current: Cell<usize>,
    patience: Duration,
}

impl Failover {
    /// Connects to the first node that responds, and also returns its status. If no node responds, the URL is probably
    /// wrong, so this fails without retrying.
    pub(super) fn connect(signing: &Signing, fallbacks: &[String]) -> Result<(Self, serde_json::Value)> {
        let mut nodes = vec![signing.connection.clone()];
        nodes.extend(fallbacks.iter().cloned().map(Connection::new));
        let impatient = Self { nodes, current: Cell::new(0), patience: Duration::ZERO };
        let status = impatient.retry(|node| node.get("/status", &[]))?;
        Ok((Self { patience: Duration::from_secs(signing.wait), ..impatient }, status))
    }

    /// Tries one node after another until the request succeeds, fails permanently, or times out.
    pub(super) fn retry<T>(&self, mut request: impl FnMut(&Connection) -> Result<T>) -> Result<T> {
        let start = Instant::now();
        let first = self.current.get();
        let mut has_warned = false;
        loop {
            let error = match request(&self.nodes[self.current.get()]) {
                Err(error) if is_temporary(&error) => error,
                result => return result,
            };
            self.current.set((self.current.get() + 1) % self.nodes.len());
            if self.current.get() == first {
                if start.elapsed() >= self.patience {
                    return Err(error);
                }
                std::thread::sleep(PAUSE);
            }
            if !has_warned && !error.is::<StillPending>() {
                eprintln!("warning: {}; trying again", reason(&error));
                has_warned = true;
            }
        }
    }
}

fn is_temporary(error: &anyhow::Error) -> bool {
    let is_overloaded = |answer: &ErrorAnswer| matches!(answer.status.as_u16(), 408 | 429 | 502..=504);
    error.is::<ureq::Error>() || error.is::<StillPending>() || error.downcast_ref().is_some_and(is_overloaded)
}
