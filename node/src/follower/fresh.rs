//! Confirms fresh reads and the quorum's time on a replica, by a request to one of its sources.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use api::{Confirmation, FreshSource};
use dgt_client::Request;
use dgt_client::api::{Data, Status};
use ledger_types::NetworkId;
use tokio::sync::oneshot;

use super::forward::ForwardTarget;
use super::status::FollowerStatus;
use crate::runs::{RemoteNode, SourceFailure};
use crate::thread;

/// A source that is silent or cut off must leave the read time for another.
const PATIENCE: Duration = Duration::from_secs(2);
/// The same for the quorum's time, for which a source may have to wait for heartbeats.
const TIME_PATIENCE: Duration = Duration::from_millis(5_500);

/// Why a replica has no confirmation.
#[derive(Debug, thiserror::Error)]
enum Unconfirmed {
    #[error("this node does not vote, and none of its sources is a working node")]
    NoSource,
    #[error("its source {name}: {problem}")]
    AtSource { name: String, problem: SourceProblem },
}

#[derive(Debug, thiserror::Error)]
enum SourceProblem {
    #[error("{0}")]
    Failed(String),
    #[error("the source has another network id")]
    OtherNetwork,
    #[error("the source's status has no quorum_time_ms")]
    NoTime,
}

impl From<SourceFailure> for SourceProblem {
    fn from(failure: SourceFailure) -> Self {
        Self::Failed(failure.message)
    }
}

pub(super) struct SourceRounds {
    pub(super) targets: Arc<[ForwardTarget]>,
    pub(super) status: Arc<FollowerStatus>,
    pub(super) network: NetworkId,
    /// The target to ask first. Replicas that list each other would otherwise wait for each other in every round.
    pub(super) first: Arc<AtomicUsize>,
}

/// What a replica wants to know from one source.
type Question = fn(&RemoteNode, NetworkId) -> Result<u64, SourceProblem>;

impl SourceRounds {
    fn begin(&self, question: Question) -> Confirmation {
        let start = self.first.load(Ordering::Relaxed);
        let targets: Vec<_> = (start..self.targets.len())
            .chain(0..start)
            .filter(|at| self.status.is_working(self.targets[*at].index))
            .map(|at| (at, self.targets[at].clone()))
            .collect();
        let (network, first) = (self.network, self.first.clone());
        let (answer, answered) = oneshot::channel();
        // A blocking thread of tokio would delay a shutdown. This one may outlive the node, so it must not hold
        // `status`, which keeps the ledger locked.
        let asking =
            thread::detach("confirm", move || _ = answer.send(ask(&targets, network, &first, question)));
        Box::pin(async move {
            asking.map_err(|error| error.to_string())?;
            let confirmed = answered.await.map_err(|error| error.to_string())?;
            confirmed.map_err(|failure| failure.to_string())
        })
    }
}

/// Tries the targets in order, and stores in `first` the position of the one that confirms.
fn ask(
    targets: &[(usize, ForwardTarget)],
    network: NetworkId,
    first: &AtomicUsize,
    question: Question,
) -> Result<u64, Unconfirmed> {
    let mut failure = Unconfirmed::NoSource;
    for (at, ForwardTarget { name, node, .. }) in targets {
        match question(node, network) {
            Ok(confirmed) => {
                first.store(*at, Ordering::Relaxed);
                return Ok(confirmed);
            }
            Err(problem) => failure = Unconfirmed::AtSource { name: name.clone(), problem },
        }
    }
    Err(failure)
}

fn height_at(source: &RemoteNode, network: NetworkId) -> Result<u64, SourceProblem> {
    let position = source.ask(|client| client.confirm_within(PATIENCE))?;
    if position.network == Some(network) { Ok(position.height) } else { Err(SourceProblem::OtherNetwork) }
}

fn time_at(source: &RemoteNode, network: NetworkId) -> Result<u64, SourceProblem> {
    let request = Request::get("/status").query("quorum_time", true).timeout(Some(TIME_PATIENCE));
    let status = source.ask(|client| client.call::<Data<Status>>(&request))?.data.node;
    if status.network_id != network {
        return Err(SourceProblem::OtherNetwork);
    }
    let time_ms = status.quorum_time_ms.ok_or(SourceProblem::NoTime)?;
    Ok(time_ms.0)
}

impl FreshSource for SourceRounds {
    fn confirm(&self) -> Confirmation {
        self.begin(height_at)
    }

    fn quorum_time(&self) -> Confirmation {
        self.begin(time_at)
    }
}
