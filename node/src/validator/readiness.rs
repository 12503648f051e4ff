//! Decides whether a write to this node can be committed now, and if not, why. Probes, refused writes, `/status`,
//! metrics and the log all get their answer from here.
//!
//! They have no rules of their own. The reason why a write cannot be committed is called an *obstacle*
//! (docs/operate/troubleshooting.md), and a replica's follower decides in the same way. The decision never waits for
//! the engine's threads, so it also reports a stall in which one of them hangs.
//!
//! Three modules say who counts:
//!
//! - `turnout` knows from the core and the links who is heard and allowed to vote. It decides whether writes are
//!   refused. A validator is *heard* if a message from it arrived in the last 5 s and its link is up. This node always
//!   hears itself.
//! - `reports` knows each peer's height, and whether it keeps up. It reads heartbeats of any epoch.
//!   It decides the final height that a node in a past epoch shows.
//! - `voters` combines both with the vitals, and decides every figure of health.

use std::sync::Arc;

use api::{BatchIntake, NodeStatus, Obstacle, ObstacleKind};
use consensus::{Duty, Timing};
use parking_lot::Mutex;

use super::shared::ValidatorContext;
use super::term::{Activity, Term};
use super::turnout::Turnout;
use super::voters::Voters;
use crate::clock::wall_ms;
use crate::engine::EngineHandle;

/// The network counts as stalled after this many times `dgt.consensus.delta_max_ms` without a block. That is enough
/// for several leaders in a row to run into their timeouts.
const STALL_DELTAS: u64 = 30;
/// The time for a stall under the smallest value of that setting. A busy machine or a slow disk pauses for less.
const STALL_LEAST_MS: u64 = 30_000;
/// If no peer has sent the next block for this long, they have probably all pruned it.
const UNSERVED_MS: u64 = 30_000;

pub(super) struct Readiness {
    context: Arc<ValidatorContext>,
    standstill: Mutex<Standstill>,
    /// Runs while the peers are ahead, and this node lacks the next block.
    unserved: Mutex<Standstill>,
}

/// Where a client's batches go.
pub(super) enum WriteTarget<'a> {
    Pool,
    Source(&'a dyn BatchIntake),
}

impl Readiness {
    pub(super) fn new(context: Arc<ValidatorContext>) -> Self {
        Self { context, standstill: Mutex::default(), unserved: Mutex::default() }
    }

    /// The most serious obstacle, if there is any. It must be called regularly, or a stall is noticed late.
    pub(super) fn obstacle(&self, term: &Term) -> Option<Obstacle> {
        let refusal = self.target(term).err();
        let stall = self.stall(term.engine().filter(|_| refusal.is_none()));
        let of_activity = || match &term.activity {
            Activity::Votes { engine, .. } => {
                let voters = Voters::of(&self.context, &term.committee, engine);
                match not_voting_yet(engine, term, &voters) {
                    Some(own) => stall.or(Some(own)),
                    // It names the cause, which a stall does not know.
                    None => voters.shortage().or(stall),
                }
            }
            Activity::Follows { services, .. } => self.of_follower(&services.status.status(), term),
        };
        // A refusal that came meanwhile, such as a fault, is the cause of what the activity shows.
        let of_activity = || of_activity().map(|shown| self.target(term).err().unwrap_or(shown));
        match (refusal, self.unserved(term)) {
            (Some(Obstacle { kind, detail }), Some(unserved)) => {
                Some(kind.because(format!("{detail}. Also, {}", unserved.detail)))
            }
            (refusal, unserved) => refusal
                .or(unserved)
                .or_else(of_activity)
                .or_else(|| self.reserve(term))
                .or_else(|| self.full_pool()),
        }
    }

    /// A peer does not answer a request for a block at or below its base, so only time tells that none has it.
    fn unserved(&self, term: &Term) -> Option<Obstacle> {
        let ValidatorContext { role, clock, links, .. } = &*self.context;
        let next = role.ledger.head().height + 1;
        let mut validators = term.committee.topology().validators();
        let is_lacking = match &term.activity {
            _ if role.fault.get().is_some() => false,
            // On a slow link, an answer can take minutes. Requests must not count: they are repeated all the time.
            _ if validators.any(|(_, peer)| links.is_receiving_blocks(&peer.net_key)) => false,
            Activity::Votes { engine, .. } => {
                let status = engine.status();
                // A rollback has made all certificates void, but its block is final.
                let origin = term.committee.origin().filter(|_| has_peers(term)).map(|origin| origin.height);
                status.decided_height < next && next <= status.final_height.max(origin.unwrap_or(0))
            }
            // A node that has left the committee is refused later blocks on purpose. A restrained one may have no link
            // on which to hear of them, because the validators that it knows have left.
            Activity::Follows { source, handover, is_restrained, .. } => {
                handover.is_none() && (*is_restrained || !source.holders_of(next).is_empty())
            }
        };
        let waited_ms = self.unserved.lock().note(is_lacking.then_some(next), clock.now().monotonic_ms);
        (is_lacking && waited_ms >= UNSERVED_MS).then(|| {
            ObstacleKind::Behind.because(format!(
                "no peer has sent block {next} for {} s. If all peers have pruned that block (see `base` in their \
                 `dgt status`), stop this node and run `dgt snapshot install --replace`",
                waited_ms / 1000
            ))
        })
    }

    /// Where to put a client's batches, or why they are refused. The other obstacles refuse nothing: a batch can wait
    /// in the pool until they pass, and it may be the vote that ends a stall.
    pub(super) fn target<'a>(&self, term: &'a Term) -> Result<WriteTarget<'a>, Obstacle> {
        let target = self.target_without_fault(term);
        // Read last: a fault that came meanwhile would look like lost votes, for which the advice is a rollback.
        self.context.role.fault.get().map_or(target, |fault| Err(ObstacleKind::Fault.because(fault)))
    }

    fn target_without_fault<'a>(&self, term: &'a Term) -> Result<WriteTarget<'a>, Obstacle> {
        let ValidatorContext { links, settings, .. } = &*self.context;
        match &term.activity {
            Activity::Votes { engine, .. } => {
                if let Some(failure) = engine.signer().failure() {
                    return Err(ObstacleKind::NoVoteKey.because(format!(
                        "this node cannot use its vote key, and tries again every second: {failure}"
                    )));
                }
                let turnout = Turnout::of(&term.committee, engine, links);
                let shortage = turnout.shortage();
                let Some(own) = engine.why_not_voting() else {
                    return shortage.map_or(Ok(WriteTarget::Pool), Err);
                };
                // Do not advise a rollback in a single-node network, since there are no peers to agree on one.
                let others = shortage.filter(|it| it.kind == ObstacleKind::TooFewVote && has_peers(term));
                let others = others.map_or_else(|| turnout.missing(), |it| format!(". {}", it.detail));
                Err(ObstacleKind::NotVoting.because(format!("{own}{others}{}", turnout.if_left_behind())))
            }
            Activity::Follows { handover, .. }
                if term.committee.quorum().is_met_by(links.reachable().into_keys())
                    && handover.is_none_or(|it| wall_ms() < it.ends_ms) =>
            {
                Ok(WriteTarget::Pool)
            }
            Activity::Follows { services, .. } => {
                let status = services.status.status();
                // The sources of `network.join` come first. The links, which come last, are no way to forward.
                let sources = status.following.iter().flat_map(|it| &it.sources);
                if sources.take(settings.join.len()).any(|source| source.trouble.is_none()) {
                    return Ok(WriteTarget::Source(services.intake.as_ref()));
                }
                Err(self.of_unseated_validator(&status, term).unwrap_or_else(|| {
                    let what =
                        "this node is not in the committee and cannot forward batches: use another node";
                    ObstacleKind::CutOff.because(self.with_seat(what))
                }))
            }
        }
    }

    /// Catches the causes that nothing else here knows: a quorum seems to vote, but nothing is committed. `engine` is
    /// `None` while no block is expected of this node.
    fn stall(&self, engine: Option<&EngineHandle>) -> Option<Obstacle> {
        let ValidatorContext { role, pool, clock, .. } = &*self.context;
        let now_ms = clock.now().monotonic_ms;
        let height = role.ledger.head().height;
        let due = engine.and_then(|engine| match pool.built_in_since_ms() {
            Some(since_ms) => Some((since_ms, "executable batches are waiting")),
            None => (engine.status().final_height > height).then_some((0, "later blocks are final")),
        });
        let still_ms = self.standstill.lock().note(due.map(|_| height), now_ms);
        let (since_ms, why) = due?;
        let waited_ms = still_ms.min(now_ms.saturating_sub(since_ms));
        let delta_max_ms = || self.context.delays().unwrap_or(Timing::LAN).delta_max_ms;
        (waited_ms >= STALL_LEAST_MS && waited_ms / STALL_DELTAS >= delta_max_ms()).then(|| {
            ObstacleKind::Stalled.because(format!(
                "this node has committed no block for {} s, although {why} and this node receives messages from a \
                 quorum of validators. Compare `dgt status` and the logs of all validators, and run `dgt doctor` \
                 on each validator{}",
                waited_ms / 1000,
                self.full_pool().map(|full| format!(". Also, {}", full.detail)).unwrap_or_default()
            ))
        })
    }

    /// A node that forwards its clients' batches leaves the reserve to its source.
    fn reserve(&self, term: &Term) -> Option<Obstacle> {
        let obstacle = self.context.admission.reserve.obstacle(self.context.role.usage.stored_bytes())?;
        matches!(self.target(term), Ok(WriteTarget::Pool)).then_some(obstacle)
    }

    fn full_pool(&self) -> Option<Obstacle> {
        let full = self.context.admission.recent_refusal()?;
        let (batches, bytes) = self.context.pool.size();
        let detail = format!(
            "{full}. The pool has {batches} batches of {:.1} MiB in all",
            bytes as f64 / f64::from(1 << 20)
        );
        Some(ObstacleKind::PoolFull.because(detail))
    }

    fn of_follower(&self, status: &NodeStatus, term: &Term) -> Option<Obstacle> {
        self.of_unseated_validator(status, term).or_else(|| {
            let leaving = self.context.seat.lock().leaving.clone();
            match (status.obstacle.clone(), leaving) {
                (Some(obstacle), Some(leaving)) => Some(obstacle.kind.because(leaving.detail)),
                // A later epoch may give this node a seat, and then it is not ready before it votes.
                (None, None) if !is_confirmed(status) => Some(
                    ObstacleKind::Behind.because("no source has confirmed yet that this node is up to date"),
                ),
                (obstacle, _) => obstacle,
            }
        })
    }

    /// The obstacle of a node that only follows the chain although the network may count on its vote.
    fn of_unseated_validator(&self, status: &NodeStatus, term: &Term) -> Option<Obstacle> {
        let is_listed = term.committee.topology().find_by_net_key(&self.context.net_key).is_some();
        let kind = match term.activity {
            Activity::Follows { is_restrained: true, .. } => ObstacleKind::Behind,
            _ if is_listed && is_confirmed(status) => ObstacleKind::NoVoteKey,
            _ if is_listed => ObstacleKind::Behind,
            _ => return None,
        };
        Some(kind.because(self.with_seat("this node does not vote")))
    }

    /// Appends why this node has no seat.
    fn with_seat(&self, what: &str) -> String {
        let seat = self.context.seat.lock();
        let transition = seat.joining.as_ref().or(seat.leaving.as_ref());
        transition.map_or_else(|| what.to_owned(), |transition| format!("{what}; {}", transition.detail))
    }
}

/// Why a validator that accepts batches does not vote yet. A rolling restart or restore moves on to the next node only
/// after this returns `None`.
fn not_voting_yet(engine: &EngineHandle, term: &Term, voters: &Voters<'_>) -> Option<Obstacle> {
    match engine.status().duty {
        Duty::Asks if has_peers(term) => Some(
            ObstacleKind::Starting.because("this node has just started and is querying its peers for its last votes"),
        ),
        Duty::SilentUpTo(view) => Some(ObstacleKind::Starting.because(format!(
            "this node accepts batches but does not vote yet. After a first start or a restore, a node cannot know \
             in which rounds of consensus (views) it has already voted. To avoid voting twice, this node skips \
             the views up to {view}. The node will vote within seconds, or by the next block. Do not stop or \
             restore another node before then"
        ))),
        _ => voters.own_lag.map(|lag| {
            ObstacleKind::Behind.because(format!("this node cannot vote before it has fetched {lag} more blocks"))
        }),
    }
}

fn has_peers(term: &Term) -> bool {
    term.committee.topology().validators().nth(1).is_some()
}

fn is_confirmed(status: &NodeStatus) -> bool {
    status.following.as_ref().is_some_and(|following| following.is_confirmed)
}

/// Measures how long the head has stood still while a block was due.
#[derive(Default)]
struct Standstill {
    height: Option<u64>,
    since_ms: u64,
}

impl Standstill {
    /// `height` is that of the head, or `None` if no block is due. Returns for how long it has been the same.
    fn note(&mut self, height: Option<u64>, now_ms: u64) -> u64 {
        if std::mem::replace(&mut self.height, height) != height {
            self.since_ms = now_ms;
        }
        now_ms.saturating_sub(self.since_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::Standstill;

    #[test]
    fn each_block_and_each_pause_without_work_restarts_the_clock() {
        let mut standstill = Standstill::default();
        let samples =
            [(Some(7), 100), (Some(7), 130), (Some(8), 140), (Some(8), 145), (None, 150), (Some(8), 900)];
        assert_eq!(samples.map(|(height, now_ms)| standstill.note(height, now_ms)), [0, 30, 0, 5, 0, 0]);
    }
}
