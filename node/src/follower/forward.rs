//! Forwards batches from clients to a source node, which verifies and admits them.
//!
//! A source may forward them in turn, and sources may list each other. So a submission has a [`ForwardMark`], and a
//! node refuses one that it has seen, which makes the sender try its next source.
//!
//! Each submission is posted by a thread `forward`. Up to 16 run for each number of hops.

use std::collections::VecDeque;
use std::hash::{BuildHasher as _, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use api::{BatchIntake, Claimant, ForwardMark, IntakeError, Submission, Turns};
use dgt_client::Credentials;
use dgt_client::api::{ErrorCause, OverBudget};
use ledger::reader::IdPrefix;
use ledger_types::budget::Budget;
use ledger_types::limits::REST_BODY_BYTES;
use ledger_types::{Batch, BatchId, NetworkId, PublicKey};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, oneshot};

use super::pending::ForwardedBatches;
use super::status::FollowerStatus;
use crate::runs::{ChainSource, RemoteNode, SourceFailure};
use crate::thread;

/// Maximum number of submissions with the same number of hops that are forwarded concurrently. Further ones wait,
/// and their clients take turns.
const CONCURRENT: usize = 16;
/// Maximum size of all submissions that are being forwarded. The slots do not bound it, since a client can claim any
/// number of hops, and a submission outlasts a client that hangs up.
const BYTES: usize = 4 * REST_BODY_BYTES;
/// How often a submission may be forwarded.
const HOPS: usize = 16;
/// How many of the latest submissions a node recognizes.
const REMEMBERED: usize = 1024;
const SEEN: &str = "it has seen this submission before, so the sources lead in a circle";
const REPEATED: &str = "the node has already received this submission, and may have forwarded it";

/// A source that is a node rather than a folder.
#[derive(Clone)]
pub(super) struct ForwardTarget {
    /// This target's index among all sources.
    pub(super) index: usize,
    pub(super) name: String,
    pub(super) node: RemoteNode,
    /// This node's own network. The target's URL may lead to a fork since its last block was checked.
    network: NetworkId,
    /// Whether the last submission to this target went in a circle. Such targets are tried last.
    led_back: Arc<AtomicBool>,
}

/// A submission that was here.
struct Seen {
    mark: ForwardMark,
    /// Whether it is certain that no source has taken it from this node.
    is_refused: bool,
}

pub(super) struct Forwarder {
    pub(super) targets: Arc<[ForwardTarget]>,
    /// By the number of hops. With shared slots, two busy replicas that list each other would wait for each other.
    slots: [Turns; HOPS],
    bytes: Arc<Semaphore>,
    seen: Mutex<VecDeque<Seen>>,
    pending: Arc<ForwardedBatches>,
    status: Arc<FollowerStatus>,
}

impl Forwarder {
    pub(super) fn new(
        sources: &[ChainSource],
        credentials: &Credentials,
        network: NetworkId,
        pending: Arc<ForwardedBatches>,
        status: Arc<FollowerStatus>,
    ) -> Self {
        let targets = sources.iter().enumerate().filter_map(|(index, source)| match source {
            ChainSource::Node(url) => Some(ForwardTarget {
                index,
                name: source.to_string(),
                node: RemoteNode::new(url, credentials),
                network,
                led_back: Arc::default(),
            }),
            ChainSource::Folder(_) => None,
        });
        let slots = std::array::from_fn(|_| Turns::new(CONCURRENT));
        let bytes = Arc::new(Semaphore::new(BYTES));
        Self { targets: targets.collect(), slots, bytes, seen: Mutex::default(), pending, status }
    }

    /// Remembers a submission, or fails if it was here before.
    fn remember(&self, mark: ForwardMark) -> Result<(), IntakeError> {
        let mut seen = self.seen.lock();
        if let Some(first) = seen.iter().find(|it| it.mark.id == mark.id) {
            // A circle adds hops. Without any, it came by another way, or a gateway has repeated the request.
            let is_open = first.mark.hops == mark.hops && !first.is_refused;
            return Err(failed(if is_open { REPEATED } else { SEEN }));
        }
        seen.truncate(REMEMBERED - 1);
        seen.push_front(Seen { mark, is_refused: false });
        Ok(())
    }

    fn note_refusal(&self, mark: ForwardMark, error: &IntakeError) {
        if let Some(first) = self.seen.lock().iter_mut().find(|it| it.mark.id == mark.id) {
            first.is_refused = !matches!(error, IntakeError::NotReady(_) | IntakeError::NotForwarded(_));
        }
    }

    async fn forward(&self, batches: Vec<Batch>, mark: Option<ForwardMark>) -> Result<(), IntakeError> {
        if self.targets.is_empty() {
            return Err(IntakeError::ReadOnly(
                "this replica follows a folder, so it cannot forward batches".to_owned(),
            ));
        }
        if let Some(obstacle) = self.status.obstacle() {
            return Err(IntakeError::NotReady(obstacle.detail));
        }
        let mark = match mark {
            Some(mark) => mark,
            None => ForwardMark { id: getrandom::u64().map_err(failed)?, hops: 0 },
        };
        let slots = self.slots.get(mark.hops).ok_or_else(|| {
            failed(format!(
                "the batches are not forwarded again, because they have already passed \
                 through {HOPS} nodes"
            ))
        })?;
        let slot = slots.take(Claimant::current()).await;
        let size = u32::try_from(batches.iter().map(Batch::encoded_len).sum::<usize>()).map_err(failed)?;
        let room = self.bytes.clone().try_acquire_many_owned(size).map_err(|_| IntakeError::QueueFull)?;
        self.remember(mark)?;
        let note = |error: &IntakeError| self.note_refusal(mark, error);
        let since_height = self.pending.begin().ok_or(IntakeError::QueueFull).inspect_err(note)?;
        // A client's signature is valid in any network, so another network could execute these batches. Forward them
        // only to sources that are known to be on this chain.
        let mut targets: Vec<_> =
            self.targets.iter().filter(|it| self.status.is_working(it.index)).cloned().collect();
        targets.sort_by_cached_key(|target| target.led_back.load(Ordering::Relaxed));
        let ids: Vec<BatchId> = batches.iter().map(|batch| batch.id).collect();
        let (answer, answered) = oneshot::channel();
        // Use a detached thread instead of one of tokio's blocking threads, which would delay a shutdown.
        let posting = thread::detach("forward", move || {
            let _held = (slot, room);
            // Fails only if the client is no longer waiting.
            let _ = answer.send(post(&targets, &batches, ForwardMark { hops: mark.hops + 1, ..mark }));
        });
        posting.map_err(failed)?;
        answered.await.map_err(failed)?.inspect_err(note)?;
        ids.into_iter().try_for_each(|id| self.pending.add(id, since_height, size.into())).map_err(failed)
    }
}

impl BatchIntake for Forwarder {
    fn submit(&self, batches: Vec<Batch>) -> Submission<'_> {
        Box::pin(self.forward(batches, None))
    }

    fn submit_forwarded(&self, batches: Vec<Batch>, mark: ForwardMark) -> Submission<'_> {
        Box::pin(self.forward(batches, Some(mark)))
    }

    fn pending_with(&self, prefix: &IdPrefix) -> Vec<BatchId> {
        self.pending.ids_with(prefix)
    }

    fn is_pending(&self, id: &BatchId) -> bool {
        self.pending.contains(id)
    }

    fn delay(&self, _: &BatchId) -> Option<ledger::pool::Delay> {
        None
    }
}

fn failed(error: impl std::fmt::Display) -> IntakeError {
    IntakeError::NotForwarded(error.to_string())
}

/// A source's refusal without its free text, which could be anything. This node adds the member's name itself.
fn passed_on(refusal: &OverBudget) -> Option<OverBudget> {
    let budget = refusal.budget.parse::<Budget>().ok()?.to_string();
    let member = refusal.member.as_deref().map(str::parse::<PublicKey>).transpose().ok()?;
    Some(OverBudget { budget, member: member.map(|id| id.to_string()), name: None, wait_ms: refusal.wait_ms })
}

/// Posts a list, or its halves if it is too large for a gateway. A client may have joined calls that each fit.
fn submit_fitting(target: &ForwardTarget, batches: &[Batch], mark: ForwardMark) -> Result<(), SourceFailure> {
    match target.node.forward(batches, mark, target.network) {
        Err(too_large) if too_large.is_too_large_for_gateway() && batches.len() > 1 => {
            let (first, second) = batches.split_at(batches.len() / 2);
            // Each half is a submission of its own, or the source would take the second for a repetition.
            let half = |batches| {
                let id = RandomState::new().hash_one(mark.id);
                submit_fitting(target, batches, ForwardMark { id, ..mark })
            };
            // A part may have been taken, and the gateway's error leaves the outcome open.
            half(first).and_then(|()| half(second)).map_err(|_| too_large)
        }
        answer => answer,
    }
}

/// Tries the targets in order until one accepts the batches or refuses them as invalid.
///
/// Only an error from [`failed`] leaves the outcome open for the client. So once a target may have the batches, no
/// refusal by a later one replaces that error.
fn post(targets: &[ForwardTarget], batches: &[Batch], mark: ForwardMark) -> Result<(), IntakeError> {
    let mut doubt = None;
    let mut refusal = None;
    for target @ ForwardTarget { name, led_back, .. } in targets {
        let answer = submit_fitting(target, batches, mark);
        let is_circle = answer.as_ref().is_err_and(|failure| failure.message.ends_with(SEEN));
        led_back.store(is_circle, Ordering::Relaxed);
        let Err(failure) = answer else { return Ok(()) };
        let message = &failure.message;
        let reason = message.split_once("Reason: ").map(|(_, reason)| reason.to_owned());
        let unforwarded = failed(format!("{name}: {message}"));
        if failure.cause == Some(ErrorCause::SignerNotPermitted) {
            refusal = Some(IntakeError::NotPermitted(reason.unwrap_or(failure.message)));
            break;
        } else if failure.is_final() {
            refusal = Some(IntakeError::InvalidList(reason.unwrap_or(failure.message)));
            break;
        } else if let Some(over_budget) = failure.over_budget.as_deref().and_then(passed_on) {
            // All sources have about the same levels, except one that checks no budgets.
            refusal = Some(IntakeError::OverBudget(Box::new(over_budget)));
            break;
        } else if failure.is_full() {
            refusal = Some(match failure.cause {
                Some(ErrorCause::LinksFull) => IntakeError::LinksFull,
                Some(ErrorCause::DiskReserve) => IntakeError::DiskReserve(reason.unwrap_or(failure.message)),
                _ => IntakeError::QueueFull,
            });
        } else if is_circle {
            // Any other refusal tells the client more.
            refusal.get_or_insert(unforwarded);
        } else if failure.may_have_arrived {
            doubt = Some(unforwarded);
        } else {
            refusal = Some(unforwarded);
        }
    }
    Err(doubt
        .or(refusal)
        .unwrap_or_else(|| failed("none of its sources works; run `dgt status` for the reason")))
}
