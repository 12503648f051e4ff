//! The consensus thread. Each turn feeds inputs to the core, performs the resulting effects, and syncs the resulting
//! records to the vote store in one transaction.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use consensus::store::VoteStore as _;
use consensus::{Change, Core, Effect, Input, PersistId, PoolLoad};
use ledger::store::StoreError;
use ledger::{Ledger, Pool};
use parking_lot::Mutex;
use tokio::sync::watch;

use super::answers::{Question, Questions};
use super::backlog::Backlog;
use super::committer::Decided;
use super::event::EngineEvent;
use super::executor::Task;
use super::guard_pace::GuardPace;
use super::halt::HaltFile;
use super::handle::Shown;
use super::meter::BlockTimer;
use super::pace::FailedView;
use super::signer::SignerHealth;
use crate::clock::Clock;
use crate::fault::Fault;
use crate::network::Links;
use crate::quota::Permit;
use crate::reason::reason;
use crate::votes::LedgerVotes;

/// Maximum number of inputs per turn. Messages that depend on the turn's records are sent only after its sync, so a
/// flood of inputs must not delay that sync.
const INPUTS_PER_TURN: usize = 256;

pub(super) struct Driver {
    pub(super) core: Core,
    pub(super) votes: LedgerVotes,
    pub(super) ledger: Arc<Ledger>,
    pub(super) pool: Arc<Pool>,
    pub(super) clock: Clock,
    pub(super) work: Sender<Task>,
    pub(super) decided: Sender<Decided>,
    pub(super) questions: Questions,
    pub(super) links: Links,
    pub(super) shown: Arc<Mutex<Shown>>,
    /// The number and the height of the newest `Effect::Confirmed`.
    pub(super) confirmed: watch::Sender<Option<(u64, u64)>>,
    pub(super) meter: BlockTimer,
    pub(super) fault: Arc<Fault>,
    pub(super) halt_file: HaltFile,
    pub(super) backlog: Arc<Backlog>,
    pub(super) failed_view: Arc<FailedView>,
    pub(super) signer: Arc<SignerHealth>,
    /// `None` if the vote key is in a file, where a signature costs no more than verifying the request did.
    pub(super) guard_pace: Option<GuardPace>,
}

/// Ends the driver without a fault: the supervisor starts a new engine when the key works again.
#[derive(Debug, thiserror::Error)]
#[error("the vote key has failed")]
struct SignerFailed;

/// The inputs of one turn, and the records to write before it ends.
#[derive(Default)]
struct Turn {
    persists: Vec<PersistId>,
    changes: Vec<Change>,
    inputs: VecDeque<Input>,
    /// The permits that count this turn's messages against their senders' quotas.
    permits: Vec<Permit>,
}

impl Driver {
    /// Runs until the node stops or must no longer vote.
    pub(super) fn run(mut self, events: &Receiver<EngineEvent>, restored: Vec<Effect>) {
        let mut turn = Turn::default();
        turn.inputs.extend(self.pool_inputs());
        let ended = self.perform(&mut turn, restored).and_then(|()| self.finish(turn));
        let ended = ended.and_then(|()| self.turns(events));
        // After a fault, the other threads exit, so sending to them fails. Do not report that error as a second fault.
        if let Some(error) = ended.err().filter(|_| self.fault.get().is_none())
            && !error.is::<SignerFailed>()
        {
            // A full disk is not fatal. No message that depends on the failed write has been sent, so the node can
            // restart once there is room.
            match error.downcast_ref::<StoreError>() {
                Some(cause) if cause.is_out_of_space() => self.fault.set_by_store(cause, reason(&error)),
                _ => self.fault.set_fatal(reason(&error)),
            }
        }
    }

    fn turns(&mut self, events: &Receiver<EngineEvent>) -> Result<()> {
        let mut routed = None;
        while let Some(turn) = self.next_turn(events) {
            self.finish(turn)?;
            let shown = Shown::of(&self.core);
            let status = shown.status;
            *self.shown.lock() = shown;
            self.meter.turn_ended(&status);
            let route_of = status.relays.then_some((status.view, status.heard));
            if std::mem::replace(&mut routed, route_of) != route_of {
                self.meter.arbitrated(status.view, self.core.arbitrators(status.view));
            }
            if self.fault.get().is_some() {
                break;
            }
        }
        Ok(())
    }

    /// Waits for events or for the core's deadline. Returns `None` when the node is stopping.
    fn next_turn(&self, events: &Receiver<EngineEvent>) -> Option<Turn> {
        let first = match self.core.next_deadline() {
            None => events.recv().map_err(|_| RecvTimeoutError::Disconnected),
            Some(deadline_ms) => {
                let wait_ms = deadline_ms.saturating_sub(self.clock.now().monotonic_ms);
                events.recv_timeout(Duration::from_millis(wait_ms))
            }
        };
        let mut turn = Turn::default();
        match first {
            Err(RecvTimeoutError::Disconnected) => return None,
            Err(RecvTimeoutError::Timeout) => turn.inputs.push_back(Input::Tick),
            Ok(first) => {
                let queued = std::iter::once(first).chain(events.try_iter());
                let mut pool_changed = false;
                for event in queued.take(INPUTS_PER_TURN) {
                    match event {
                        EngineEvent::Stop => return None,
                        #[cfg(test)]
                        EngineEvent::Panic => panic!("requested by the test"),
                        EngineEvent::PoolChanged => pool_changed = true,
                        EngineEvent::Input(input) => turn.inputs.push_back(*input),
                        EngineEvent::Message { from, message, permit } => {
                            turn.inputs.push_back(Input::Message { from, message: *message });
                            turn.permits.push(permit);
                        }
                    }
                }
                if pool_changed {
                    turn.inputs.extend(self.pool_inputs());
                }
            }
        }
        Some(turn)
    }

    fn pool_inputs(&self) -> [Input; 2] {
        let (batches, bytes, height) = self.pool.load();
        let load = PoolLoad { batches, bytes, height };
        [Input::Pool(load), Input::Pending { since_ms: self.pool.pending_since_ms() }]
    }

    /// Feeds the turn's inputs to the core and writes the resulting records with a single sync.
    fn finish(&mut self, mut turn: Turn) -> Result<()> {
        loop {
            while let Some(input) = turn.inputs.pop_front() {
                if self.is_too_soon(&input) {
                    continue;
                }
                self.note_answers(&mut turn)?;
                self.meter.input(&input);
                let effects = self.core.handle(self.clock.now(), input);
                self.perform(&mut turn, effects)?;
            }
            if turn.persists.is_empty() {
                return Ok(());
            }
            let changes = std::mem::take(&mut turn.changes);
            self.votes.write(&changes).context("writing the vote store")?;
            turn.inputs.extend(turn.persists.drain(..).map(Input::Persisted));
        }
    }

    fn is_too_soon(&mut self, input: &Input) -> bool {
        self.guard_pace.as_mut().zip(GuardPace::asker(input)).is_some_and(|(pace, peer)| {
            let delta_ms = self.core.status().delta_ms;
            !pace.admits(peer, self.clock.now().monotonic_ms, delta_ms, self.signer.signing_time())
        })
    }

    /// Takes the result of every call into the core.
    fn perform(&mut self, turn: &mut Turn, mut effects: Vec<Effect>) -> Result<()> {
        if self.signer.has_failed() {
            // The effects may contain zeros in place of a signature. Only the proof of a halt must not be lost.
            effects.retain(|effect| matches!(effect, Effect::Halt { .. }));
            ensure!(!effects.is_empty(), SignerFailed);
        }
        for effect in effects {
            self.meter.effect(&effect);
            match effect {
                Effect::Persist { id, changes } => {
                    turn.persists.push(id);
                    turn.changes.extend(changes);
                }
                Effect::BuildProposal { view, parent, height: _, time_ms, allow_empty, lost_views } => {
                    let final_view = self.core.status().final_view;
                    self.give(Task::Build { view, final_view, parent, time_ms, allow_empty, lost_views })?;
                }
                Effect::CheckProposal { header, scrutiny, refs, entries } => {
                    self.give(Task::Check { header, scrutiny, refs, entries })?;
                }
                Effect::ViewFailed { view } => {
                    self.failed_view.set(view);
                    self.give(Task::Blame { view })?;
                }
                Effect::CheckStored { header, body } => self.give(Task::CheckStored { header, body })?,
                Effect::Commit { block, header, certificate: _ } => {
                    let bytes = self.ledger.executed(&block).map_or(0, |executed| executed.memory_bytes());
                    self.backlog.add(bytes);
                    let decided = Decided { block, height: header.height, bytes, at: Instant::now() };
                    self.decided.send(decided).context("the commit thread has stopped")?;
                }
                Effect::Abandon { block } => self.ledger.forget(&block),
                Effect::Send { to, message } => self.links.send(to, &message),
                Effect::SendEntries { to, block, indices } => {
                    self.questions.ask(to, Question::Entries { block, indices });
                }
                Effect::SendRun { to, wanted } => self.questions.ask(to, Question::Run(wanted)),
                Effect::Fetch { to, from_height, count } => {
                    self.questions.ask(to, Question::Fetch { from_height, count });
                }
                Effect::Confirmed { number, height } => {
                    _ = self.confirmed.send_replace(Some((number, height)));
                }
                Effect::EnterView { view, leader } => tracing::debug!(view, %leader, "view entered"),
                Effect::Halt { reason, certificates } => match self.halt_file.write(&reason, &certificates) {
                    Ok(()) => anyhow::bail!("consensus halted: {reason}"),
                    Err(error) => anyhow::bail!(
                        "consensus halted: {reason}. Do not start this node again. A file with the proof of the halt \
                         normally prevents a restart, but the proof could not be written: {error:#}"
                    ),
                },
            }
        }
        Ok(())
    }

    /// Tells the core which of the answers that it awaits are arriving, so that it asks nobody else.
    fn note_answers(&mut self, turn: &mut Turn) -> Result<()> {
        let peers = Vec::from_iter(self.core.awaited().filter(|peer| self.links.is_answering(*peer)));
        if peers.is_empty() {
            return Ok(());
        }
        let effects = self.core.handle(self.clock.now(), Input::Answering(peers));
        self.perform(turn, effects)
    }

    fn give(&self, task: Task) -> Result<()> {
        self.work.send(task).context("the execution thread has stopped")
    }
}
