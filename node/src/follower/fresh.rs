//! Confirms fresh reads on a replica, by a fresh read at one of its sources.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use api::{Confirmation, FreshSource};
use ledger_types::NetworkId;
use tokio::sync::oneshot;

use super::forward::ForwardTarget;
use super::status::FollowerStatus;
use crate::thread;

/// A source that is silent or cut off must leave the read time for another.
const PATIENCE: Duration = Duration::from_secs(2);

#[derive(Clone)]
pub(super) struct SourceRounds {
    pub(super) targets: Arc<[ForwardTarget]>,
    pub(super) status: Arc<FollowerStatus>,
    pub(super) network: NetworkId,
    /// The target to ask first. Replicas that list each other would otherwise wait for each other in every round.
    pub(super) first: Arc<AtomicUsize>,
}

impl SourceRounds {
    fn ask(&self) -> Result<u64, String> {
        let mut failure = "this node does not vote, and none of its sources is a node that works".to_owned();
        let (first, count) = (self.first.load(Ordering::Relaxed), self.targets.len());
        for at in (first..count).chain(0..first).filter(|at| self.status.is_working(self.targets[*at].index))
        {
            let ForwardTarget { name, node, .. } = &self.targets[at];
            let problem = match node.ask(|client| client.confirm_within(PATIENCE)) {
                Ok(position) if position.network == Some(self.network) => {
                    self.first.store(at, Ordering::Relaxed);
                    return Ok(position.height);
                }
                Ok(_) => "it has another network id".to_owned(),
                Err(failure) => failure.message,
            };
            failure = format!("its source {name}: {problem}");
        }
        Err(failure)
    }
}

impl FreshSource for SourceRounds {
    fn confirm(&self) -> Confirmation {
        let (rounds, (answer, answered)) = (self.clone(), oneshot::channel());
        // A blocking thread of tokio would delay a shutdown.
        let asking = thread::detach("confirm", move || _ = answer.send(rounds.ask()));
        Box::pin(async move {
            asking.map_err(|error| error.to_string())?;
            answered.await.map_err(|error| error.to_string())?
        })
    }
}
