//! The `epochs` thread: applies committed changes of membership, timing and external families to this node. At a
//! boundary it restarts the engine from the ledger's head, just as after a crash (SPEC 3.16 E4). It does the same
//! when the vote key's agent works again after a failure.

use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use anyhow::Result;
use api::{SeatStatus, Transition};
use bytes::Bytes;
use consensus::{Committee, Timing};
use ledger::store::StoreError;
use ledger_types::quorum::Quorum;
use ledger_types::{Epoch, ValidatorId, setting};
use tokio::sync::watch;
use txfamilies::topology::Membership;

use super::agent_watch::{AgentState, AgentWatch};
use super::declarer::Declarer;
use super::founder::{Launch, is_alone};
use super::seat::{self, Departure, Restraint};
use super::shared::ValidatorContext;
use super::term::{Activity, CurrentTerm, Term};
use super::{announcements, offenders, reached, roster};
use crate::engine::{Engine, Occasion, Parts, begin_incarnation};
use crate::follower::{Follower, guard_older_votes, warn_of_unvoted};
use crate::home::vote_keys::{StoredVoteKey, VoteKeys};
use crate::reason::reason;
use crate::runs::LinkedSource;

/// How often to check this node's links and its lag while an agreed change is pending or the node has no seat.
const TICK: Duration = Duration::from_millis(100);

pub(super) enum Wakeup {
    /// A block was committed, or a processor has come or gone.
    Changed,
    Stop,
}

pub(super) struct Supervisor {
    context: Arc<ValidatorContext>,
    terms: watch::Sender<Arc<Term>>,
    state: EpochState,
    /// `None` between two epochs, and while the vote key's agent fails outside a rotation.
    worker: Option<EpochWorker>,
    /// `None` unless this node has a seat, and its key is in an agent.
    agent: Option<AgentWatch>,
}

/// The threads that add blocks to the ledger. Dropping them syncs the ledger to disk.
enum EpochWorker {
    Engine(Engine),
    Follower { _threads: Follower },
}

struct EpochState {
    epoch: Arc<Epoch>,
    /// The newest epoch that was on record when this node entered `epoch`, before `epoch` itself was recorded. After a
    /// restore, it may be higher than `epoch`.
    reached: u64,
    /// See [`Launch::rejoins`]. Ends with the first epoch in which this node can ask peers.
    rejoins: bool,
    keys: VoteKeys,
    membership: Membership,
    /// The encoded form of `membership`, kept so that a change can be detected without decoding.
    stored_membership: Bytes,
    timing: Timing,
    departure: Option<Departure>,
    declarer: Declarer,
    is_guard_cleared: bool,
}

impl Supervisor {
    pub(super) fn start(context: Arc<ValidatorContext>, launch: &Launch) -> Result<Self> {
        let state = EpochState { rejoins: launch.rejoins, ..EpochState::read(&context, None)? };
        let occasion = Occasion::Launch(launch.operator);
        let (worker, term) = state.begin(&context, occasion)?;
        let agent = state.watch_agent(&term, occasion);
        let supervisor =
            Self { context, terms: watch::Sender::new(term), state, worker: Some(worker), agent };
        supervisor.report(None)?;
        Ok(supervisor)
    }

    pub(super) fn term(&self) -> CurrentTerm {
        CurrentTerm::new(self.terms.subscribe(), self.context.role.fault.clone())
    }

    pub(super) fn recovered_height(&self) -> u64 {
        match &self.worker {
            Some(EpochWorker::Engine(engine)) => engine.recovered_height(),
            Some(EpochWorker::Follower { .. }) | None => 0,
        }
    }

    pub(super) fn run(mut self, wakeups: &Receiver<Wakeup>) {
        let fault = self.context.role.fault.clone();
        loop {
            if fault.get().is_none()
                && let Err(error) = self.step()
            {
                match error.downcast_ref::<StoreError>() {
                    Some(cause) if cause.is_out_of_space() => fault.set_by_store(cause, reason(&error)),
                    _ => self.term().fail(reason(&error)),
                }
            }
            let is_settled = self.has_seat() && self.state.membership.agreed.is_empty();
            let idle = self.agent.as_ref().map_or(Duration::MAX, |agent| agent.pause().max(TICK));
            match wakeups.recv_timeout(if is_settled { idle } else { TICK }) {
                Ok(Wakeup::Changed) | Err(RecvTimeoutError::Timeout) => {}
                Ok(Wakeup::Stop) | Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    fn has_seat(&self) -> bool {
        self.terms.borrow().engine().is_some()
    }

    /// A node is not ready in a term that began under a restraint, so it needs a new one even if it gets no seat.
    fn is_restraint_over(&self) -> bool {
        matches!(self.terms.borrow().activity, Activity::Follows { is_restrained: true, .. })
            && self.state.restraint(&self.context).is_none()
    }

    fn step(&mut self) -> Result<()> {
        let agent = self.agent.as_mut().map_or(AgentState::Works, AgentWatch::look);
        if agent == AgentState::Fails {
            self.worker.take_if(|worker| matches!(worker, EpochWorker::Engine(_)));
        }
        let is_over = self.context.role.epochs.current().number > self.state.epoch.number;
        self.clear_guard_if_proven()?;
        // The next epoch may need another key, or none.
        if agent == AgentState::Fails && !is_over {
            return self.follow_to_rotation();
        }
        // A node that has waited for its checkpoint takes its seat in the middle of an epoch.
        if is_over
            || agent == AgentState::IsBack
            || (!self.has_seat() && self.state.seat(&self.context).is_some())
            || self.is_restraint_over()
        {
            self.worker = None;
            // Dropping the worker syncs the boundary block. If that sync failed, the next epoch must not start.
            if self.context.role.fault.get().is_some() {
                return Ok(());
            }
            self.begin_anew()?;
        }
        let term = self.term();
        let Self { context, state, .. } = self;
        state.follow_membership(context)?;
        let families = context.families()?;
        if context.pool.set_families(&families, &*context.role.processors, context.clock.now().monotonic_ms) {
            term.pool_changed();
        }
        if let Some(engine) = term.get().engine() {
            let timing = context.timing(&families)?;
            if std::mem::replace(&mut state.timing, timing) != timing {
                engine.set_timing(timing);
            }
        }
        if state.restraint(context).is_some() {
            return self.report(None);
        }
        let progress = state.declarer.declare(context, &term, &state.membership, &state.keys)?;
        self.report(progress)
    }

    /// Copies blocks while the agent fails during a rotation, since one of them may put the next key in force.
    fn follow_to_rotation(&mut self) -> Result<()> {
        let ValidatorContext { role, links, pool, settings, .. } = &*self.context;
        // Dropping the engine may have met a fault.
        if self.worker.is_some() || !self.state.keys.is_next_on_disk() || role.fault.get().is_some() {
            return Ok(());
        }
        guard_older_votes(&role.ledger, self.state.epoch.number)?;
        let source =
            self.term().get().stand_in.get_or_init(|| Arc::new(LinkedSource::new(links.clone()))).clone();
        let (follower, _) = Follower::start(role.clone(), &settings.join, Some((source, pool.clone())))?;
        self.worker = Some(EpochWorker::Follower { _threads: follower });
        tracing::info!("copying blocks without voting, because a later block may rotate the vote key");
        Ok(())
    }

    /// Clears the rollback guard once a declaration sent by this process is committed. The commit proves that the next
    /// epoch had not begun when this process started. Therefore no earlier process can have voted in that epoch, even
    /// if the vote store has lost votes (SPEC 3.16 E5).
    fn clear_guard_if_proven(&mut self) -> Result<()> {
        if !self.has_seat()
            && !self.state.is_guard_cleared
            && self.state.declarer.has_committed(&self.context)?
        {
            let file = self.context.home.vote_generation_file();
            begin_incarnation(
                &self.context.role.ledger,
                &file,
                &self.term().get().committee,
                None,
                Occasion::NoLostVotes,
            )?;
            self.state.is_guard_cleared = true;
        }
        Ok(())
    }

    /// Starts the worker for the epoch at the ledger's head.
    fn begin_anew(&mut self) -> Result<()> {
        let (epoch_before, had_seat) = (self.state.epoch.number, self.has_seat());
        let occasion = self.agent.as_ref().map_or(Occasion::Boundary, AgentWatch::next_occasion);
        self.state = EpochState::read(&self.context, Some(&self.state))?;
        let (worker, term) = self.state.begin(&self.context, occasion)?;
        self.agent = self.state.watch_agent(&term, occasion);
        self.worker = Some(worker);
        self.terms.send_replace(term);
        // If batches arrived during the switch, the new engine has not been notified of them.
        self.term().pool_changed();
        let Epoch { number, height, topology, .. } = &*self.state.epoch;
        if had_seat && *number == epoch_before {
            tracing::info!(height = self.context.role.ledger.head().height, "the vote key's agent is back");
            return Ok(());
        }
        if !self.has_seat() && *number == epoch_before {
            return Ok(());
        }
        let validators = topology.validators().count();
        tracing::info!(
            epoch = number,
            height,
            validators,
            is_validator = self.has_seat(),
            "entered a new epoch"
        );
        Ok(())
    }

    /// Publishes this node's seat status for `/status`, and logs each new stage of joining or leaving.
    fn report(&self, progress: Option<Transition>) -> Result<()> {
        let EpochState { epoch, keys, departure, .. } = &self.state;
        let status = match (&self.term().get().activity, self.state.restraint(&self.context), progress) {
            (Activity::Votes { .. }, _, progress) => SeatStatus {
                place: keys.seat_in(&epoch.topology).map(|(own, _)| own),
                change: progress.map(|progress| progress.detail),
                ..SeatStatus::default()
            },
            (Activity::Follows { .. }, Some(restraint), _) => restraint.status(epoch),
            (Activity::Follows { .. }, None, joining @ Some(_)) => {
                SeatStatus { joining, ..SeatStatus::default() }
            }
            (Activity::Follows { source, .. }, None, None) => {
                seat::of_outsider(&self.context, epoch, departure.as_ref(), source)?
            }
        };
        let before = std::mem::replace(&mut *self.context.seat.lock(), status.clone());
        let stage_before = before.joining.or(before.leaving).map(|transition| transition.stage);
        if let Some(transition) =
            status.joining.or(status.leaving).filter(|now| Some(now.stage) != stage_before)
        {
            tracing::info!("not in the committee: {}", transition.detail);
        }
        Ok(())
    }
}

impl EpochState {
    /// Reads the state for the epoch at the ledger's head. The caller must ensure that no block is committed during the
    /// call.
    fn read(context: &ValidatorContext, previous: Option<&Self>) -> Result<Self> {
        let epoch = context.role.epochs.current();
        let keys = VoteKeys::read(&context.home)?;
        let departure = match (keys.seat_in(&epoch.topology), previous) {
            (Some(_), _) => None,
            (None, None) => Departure::find(&context.role.epochs, 0, &keys)?,
            (None, Some(previous)) => Departure::find(&context.role.epochs, previous.epoch.number, &keys)?
                .or(previous.departure.clone()),
        };
        let membership = context.membership()?;
        if let Some(previous) = previous {
            announcements::record(context, &previous.membership, &membership);
            // A follower warns when it copies the block. A node with a seat gets it through consensus.
            let had_seat = previous.keys.seat_in(&previous.epoch.topology).is_some();
            if had_seat && previous.epoch.number < epoch.number && context.began_with_relaunch(&epoch)? {
                warn_of_unvoted(epoch.height);
            }
        }
        Ok(Self {
            epoch,
            keys,
            departure,
            reached: reached::read(&context.home, context.role.lineage.current())?,
            rejoins: previous.is_some_and(|it| it.rejoins && (it.is_past() || is_alone(&it.epoch.topology))),
            membership,
            stored_membership: context.state_of(setting::TOPOLOGY)?,
            timing: context.timing(&context.families()?)?,
            declarer: Declarer::default(),
            is_guard_cleared: false,
        })
    }

    /// Starts the engine if this node has a seat. Otherwise starts a follower.
    fn begin(&self, context: &ValidatorContext, occasion: Occasion) -> Result<(EpochWorker, Arc<Term>)> {
        let ValidatorContext { role, home, .. } = context;
        let Epoch { number, topology, .. } = &*self.epoch;
        // An epoch below the checkpoint may be forged, so it must leave no trace in `keys`.
        if lacked_checkpoint(context).is_none() {
            // Record the epoch before renaming the keys. After the rename, the network file no longer lists this node's
            // key, and the node would refuse to start without the record.
            reached::raise(home, role.lineage.current(), *number)?;
            self.keys.finish_rotation(*number, topology)?;
        }
        self.set_roster(context)?;
        role.pipeline.set_validators(topology);
        let committee = Arc::new(Committee::of(role.lineage.clone(), &self.epoch));
        let Some((own, key)) = self.seat(context) else {
            return self.follow(context, committee, occasion);
        };
        let engine = Engine::start(Parts {
            ledger: role.ledger.clone(),
            pool: context.pool.clone(),
            committee: committee.clone(),
            own,
            vote_key: key.private.clone(),
            timing: self.timing,
            clock: context.clock,
            links: context.links.clone(),
            admission: context.admission.clone(),
            processors: role.processors.clone(),
            usage: role.usage.clone(),
            vote_generation: home.vote_generation_file(),
            occasion,
            fault: role.fault.clone(),
            head: role.head.clone(),
            pipeline: role.pipeline.clone(),
        })?;
        let activity = Activity::Votes {
            engine: engine.handle().clone(),
            earlier_offenders: offenders::earlier(role, &self.epoch)?,
        };
        Ok((EpochWorker::Engine(engine), Term::new(committee, activity)))
    }

    fn watch_agent(&self, term: &Term, occasion: Occasion) -> Option<AgentWatch> {
        let (_, key) = self.keys.seat_in(&self.epoch.topology)?;
        Some(AgentWatch::new(key.private.agent()?.clone(), term.engine()?.clone(), occasion))
    }

    /// This node's place and key, if it may take its seat.
    fn seat(&self, context: &ValidatorContext) -> Option<(ValidatorId, &StoredVoteKey)> {
        self.keys.seat_in(&self.epoch.topology).filter(|_| self.restraint(context).is_none())
    }

    fn restraint(&self, context: &ValidatorContext) -> Option<Restraint> {
        if self.is_past() {
            Some(Restraint::Past { reached: self.reached })
        } else if self.rejoins && is_alone(&self.epoch.topology) {
            Some(Restraint::Rejoins)
        } else {
            lacked_checkpoint(context).map(|height| Restraint::Checkpoint { height })
        }
    }

    /// Whether this epoch is known to be over.
    fn is_past(&self) -> bool {
        self.epoch.number < self.reached
    }

    /// Picks up newly agreed changes, as well as new declarations and addresses.
    fn follow_membership(&mut self, context: &ValidatorContext) -> Result<()> {
        let stored = context.state_of(setting::TOPOLOGY)?;
        // If the stored committee differs from this epoch's, a boundary has just been committed. The supervisor's next
        // `step` handles the boundary.
        if stored != self.stored_membership
            && let Some(membership) =
                Membership::decode(&stored).filter(|it| it.committee == self.epoch.topology)
        {
            announcements::record(context, &self.membership, &membership);
            self.membership = membership;
            self.stored_membership = stored;
            self.set_roster(context)?;
        }
        Ok(())
    }

    fn set_roster(&self, context: &ValidatorContext) -> Result<()> {
        let previous = context.role.epochs.get(self.epoch.number.saturating_sub(1))?;
        let mut roster = roster::of(
            &self.epoch,
            (!context.began_with_relaunch(&self.epoch)?).then_some(&previous.topology),
            context.handover(&self.epoch)?,
            &self.membership,
            &context.settings,
        );
        announcements::add_to(&mut roster, &self.membership, &context.home);
        let is_listed = roster.peers.remove(&context.net_key).is_some();
        // Peers refuse a node that is not in the roster, so an unlisted node normally does not dial them. However, a
        // later epoch may list this node. So the node still dials if it knows that a later epoch exists, or if it has
        // no other way to learn of one. It always accepts links: the validators dial it if the members add it again.
        if !is_listed && !self.is_past() && (self.departure.is_some() || !context.settings.join.is_empty()) {
            roster.peers.values_mut().for_each(|peer| peer.addresses.clear());
        }
        let topology = &self.epoch.topology;
        let own = topology.find_by_net_key(&context.net_key);
        context.broadcast.with(|outbox, _| {
            outbox.set_committee(Quorum::of(topology), own);
            context.links.set_roster(roster);
        });
        Ok(())
    }

    fn follow(
        &self,
        context: &ValidatorContext,
        committee: Arc<Committee>,
        occasion: Occasion,
    ) -> Result<(EpochWorker, Arc<Term>)> {
        if let Occasion::Launch(_) = occasion {
            // If the data was restored, record that now, so that the rollback guard still applies when this node gets a
            // seat.
            begin_incarnation(
                &context.role.ledger,
                &context.home.vote_generation_file(),
                &committee,
                None,
                occasion,
            )?;
        }
        let handover =
            self.departure.as_ref().map(|departure| context.handover(&departure.epoch)).transpose()?;
        let is_restrained = self.restraint(context).is_some();
        let source = Arc::new(LinkedSource::new(context.links.clone()));
        let linked = Some((source.clone(), context.pool.clone()));
        let (follower, services) = Follower::start(context.role.clone(), &context.settings.join, linked)?;
        Ok((
            EpochWorker::Follower { _threads: follower },
            Term::new(committee, Activity::Follows { services, source, handover, is_restrained }),
        ))
    }
}

/// The height of `network.checkpoint`, while the ledger ends below it.
fn lacked_checkpoint(context: &ValidatorContext) -> Option<u64> {
    context.role.checkpoint.map(|it| it.height).filter(|height| *height > context.role.ledger.head().height)
}
