//! What the other validators' messages say about how far they are, and who does not keep up.
//!
//! The core gets only the messages of its own epoch, and forgets them at a boundary. So these are read before it, and
//! without their signatures: the link proves who sent them, and no vote depends on them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::PeerReport;
use consensus::message::{Heartbeat, Request, Wanted};
use consensus::{Committee, Message};
use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;
use parking_lot::Mutex;

use super::term::Term;
use crate::clock::{quorum_time_ms, wall_ms};

/// A validator that lacks more final blocks than this is too far behind to vote on new ones.
pub(super) const LAG_BLOCKS: u64 = 100;
/// So is one that has lacked a final block for this long. A busy machine or a slow disk takes less.
const LAG_TIME: Duration = Duration::from_secs(10);
/// A validator sends a heartbeat every second or two. One that is older than this says nothing about it.
const VALID: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(crate) struct Reports {
    /// At most one entry for each validator of the committee.
    peers: Mutex<BTreeMap<NetKey, Report>>,
    own: Mutex<Pace>,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Report {
    pub(super) heartbeat: Option<PeerReport>,
    /// The validator's clock in its last two heartbeats, newest first. An offset would turn wrong when this node's own
    /// clock jumps. The second is missing after a gap.
    clocks_ms: [Option<u64>; 2],
    view: u64,
    pace: Pace,
    /// When the validator last asked for what only one that may not vote asks for (SPEC 3.10).
    pub(super) asked_at: Option<Instant>,
}

impl Report {
    pub(super) fn is_behind(&self) -> bool {
        self.pace.is_behind && self.height().is_some()
    }

    /// Whether a heartbeat has shown after `since` that the validator has the block at `height`.
    pub(super) fn shows(&self, since: Instant, height: u64) -> bool {
        self.pace.noted_at > Some(since) && self.height() >= Some(height)
    }

    /// Call this before the heartbeat is noted in `pace`.
    fn note_clock(&mut self, clock_ms: u64, now: Instant) {
        self.clocks_ms = [Some(clock_ms), self.clocks_ms[0].filter(|_| self.pace.is_valid(now))];
    }

    fn height(&self) -> Option<u64> {
        self.heartbeat.filter(|_| self.pace.is_valid(Instant::now())).map(|it| it.final_height)
    }
}

impl Reports {
    /// Takes a peer's message of any epoch.
    pub(super) fn note(&self, term: &Term, from: NetKey, message: &Message) {
        match *message {
            Message::Heartbeat(Heartbeat { view, final_height, wall_ms: theirs_ms, .. }) => {
                let known = term.engine().map_or(0, |engine| engine.status().final_height);
                let newest = self.final_height(&term.committee, known);
                let clock_offset_ms = theirs_ms.checked_signed_diff(wall_ms()).unwrap_or(i64::MAX);
                self.change(&term.committee, from, |report| {
                    (report.view, report.heartbeat) =
                        (view, Some(PeerReport { final_height, clock_offset_ms }));
                    report.note_clock(theirs_ms, Instant::now());
                    report.pace.note(final_height, newest, Instant::now());
                });
            }
            Message::GuardRequest(_) => {
                self.change(&term.committee, from, |report| report.asked_at = Some(Instant::now()));
            }
            Message::Request(Request { wanted: Wanted::Range { from_view, to_view }, .. }) => {
                self.change(&term.committee, from, |report| {
                    if from_view == to_view && to_view >= report.view {
                        report.asked_at = Some(Instant::now());
                    }
                });
            }
            _ => {}
        }
    }

    fn change(&self, committee: &Committee, peer: NetKey, change: impl FnOnce(&mut Report)) {
        let is_member = |key: &NetKey| committee.topology().find_by_net_key(key).is_some();
        if !is_member(&peer) {
            return;
        }
        let mut peers = self.peers.lock();
        if !peers.contains_key(&peer) {
            peers.retain(|key, _| is_member(key));
        }
        change(peers.entry(peer).or_default());
    }

    pub(super) fn of(&self, peer: &NetKey) -> Report {
        self.peers.lock().get(peer).copied().unwrap_or_default()
    }

    /// The highest block that is final: `known`, or one that so many validators have that one of them is honest. A node
    /// in a past epoch has no other way to tell, because it can verify no certificate beyond that epoch's boundary.
    pub(super) fn final_height(&self, committee: &Committee, known: u64) -> u64 {
        let peers = self.peers.lock();
        let claims = committee.topology().validators().filter_map(|(id, validator)| {
            Some((peers.get(&validator.net_key)?.height().filter(|height| *height > known)?, id))
        });
        let mut claims: Vec<(u64, ValidatorId)> = claims.collect();
        drop(peers);
        claims.sort_unstable();
        let holders = |height| claims.iter().filter(move |(own, _)| *own >= height).map(|(_, id)| *id);
        let vouched = claims.partition_point(|(height, _)| committee.quorum().has_honest(holders(*height)));
        claims[..vouched].last().map_or(known, |(height, _)| *height)
    }

    /// The latest time that the clocks of a quorum have reached, by recent heartbeats and the clock of this node, which
    /// is `own` and in `view`.
    ///
    /// After an outage, peers may know of an old block that can still become final. So a peer does not count while it is
    /// in a later view, nor before its second heartbeat, by which time it has sent its votes again.
    pub(super) fn quorum_time_ms(
        &self,
        committee: &Committee,
        own: ValidatorId,
        view: u64,
        now: Instant,
    ) -> Option<u64> {
        let peers = self.peers.lock();
        let reported = committee.topology().validators().filter_map(|(id, validator)| {
            let report = peers
                .get(&validator.net_key)
                .filter(|report| report.pace.is_valid(now) && report.view <= view)?;
            let [newest_ms, previous_ms] = report.clocks_ms;
            Some((newest_ms?.min(previous_ms?), id))
        });
        let clocks = reported.chain([(wall_ms(), own)]).collect();
        drop(peers);
        quorum_time_ms(committee.quorum(), clocks)
    }

    /// Whether this node is behind. It must be asked regularly.
    pub(super) fn is_own_behind(&self, height: u64, newest: u64) -> bool {
        let mut own = self.own.lock();
        own.note(height, newest, Instant::now());
        own.is_behind || newest.saturating_sub(height) > LAG_BLOCKS
    }
}

/// Whether a validator keeps up. It gets [`LAG_TIME`] to reach the newest block, and then again for the next newest.
/// Blocks alone are no measure: a busy network adds many between two heartbeats, and an idle one may never add another.
#[derive(Clone, Copy, Default)]
struct Pace {
    /// A height, and since when the validator has had to reach it.
    goal: Option<(u64, Instant)>,
    noted_at: Option<Instant>,
    is_behind: bool,
}

impl Pace {
    fn is_valid(&self, now: Instant) -> bool {
        self.noted_at.is_some_and(|at| now.saturating_duration_since(at) < VALID)
    }

    fn note(&mut self, height: u64, newest: u64, now: Instant) {
        // The time in which a validator was away does not count.
        let (goal, since) = self.goal.filter(|_| self.is_valid(now)).unwrap_or_else(|| {
            self.is_behind |= newest.saturating_sub(height) > LAG_BLOCKS;
            (newest, now)
        });
        let is_late = now.saturating_duration_since(since) >= LAG_TIME;
        let is_reached = height >= goal.min(newest);
        // One that reaches its goals late is still catching up.
        self.is_behind = match is_reached {
            true => self.is_behind && is_late && height < newest,
            false => self.is_behind || is_late,
        };
        self.goal = Some(if is_reached { (newest, now) } else { (goal, since) });
        self.noted_at = Some(now);
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use api::PeerReport;
    use consensus::Committee;
    use ledger_types::BlockId;

    use super::{Pace, Reports, VALID};
    use crate::testing;

    /// The seconds in which a validator is behind. `heights` gives its height and the newest, unless it is away.
    fn behind_in(heights: impl Fn(u64) -> Option<(u64, u64)>) -> Vec<u64> {
        let (mut pace, begin) = (Pace::default(), Instant::now());
        let is_behind = |second: &u64| {
            heights(*second).is_some_and(|(height, newest)| {
                pace.note(height, newest, begin + Duration::from_secs(*second));
                pace.is_behind
            })
        };
        (0..60).filter(is_behind).collect()
    }

    #[test]
    fn a_validator_that_trails_a_busy_network_or_returns_to_it_is_not_behind() {
        assert_eq!(behind_in(|_| Some((7, 7))), [0; 0]);
        assert_eq!(behind_in(|second| Some((second.saturating_sub(3) * 500, second * 500))), [0; 0]);
        let returning = |second| match second {
            0..5 => Some((7, 7)),
            5..40 => None,
            40..45 => Some((7, 90)),
            _ => Some((90, 90)),
        };
        assert_eq!(behind_in(returning), [0; 0]);
    }

    #[test]
    fn one_block_is_enough_if_the_validator_does_not_get_it() {
        let stuck = |second| Some((if second < 30 { 7 } else { 8 }, 8));
        assert_eq!(behind_in(stuck), Vec::from_iter(10..30));
    }

    #[test]
    fn a_validator_that_comes_from_far_behind_stays_behind_until_it_is_near() {
        let behind = behind_in(|second| Some((second * 60, (1_000 + second * 30).max(second * 60))));
        assert_eq!(behind, Vec::from_iter(0..26));
    }

    #[test]
    fn a_time_counts_only_while_recent_heartbeats_of_a_quorum_show_it() {
        let network = testing::network(4);
        let committee = Committee::new(network.lineage, 0, network.topology, &BlockId::ZERO);
        let (reports, now) = (Reports::default(), Instant::now());
        let mut validators = committee.topology().validators();
        let (own, _) = validators.next().unwrap();
        let peers = Vec::from_iter(validators.map(|(_, peer)| peer.net_key).zip([u64::MAX, 7, 9]));
        let beat = |(peer, clock_ms), at| {
            reports.change(&committee, peer, |report| {
                report.view = 5;
                report.note_clock(clock_ms, at);
                report.pace.note(0, 0, at);
            });
            reports.quorum_time_ms(&committee, own, 5, at)
        };
        let round = |at| Vec::from_iter(peers.iter().map(|peer| beat(*peer, at)));
        assert_eq!(round(now), [None; 3]);
        assert_eq!(round(now), [None, Some(7), Some(9)]);
        assert_eq!(reports.quorum_time_ms(&committee, own, 4, now), None);
        assert_eq!(reports.quorum_time_ms(&committee, own, 5, now + VALID), None);
        assert_eq!(round(now + VALID), [None; 3]);
    }

    #[test]
    fn a_height_is_believed_only_if_an_honest_validator_has_it() {
        let network = testing::network(4);
        let committee = Committee::new(network.lineage, 0, network.topology, &BlockId::ZERO);
        let reports = Reports::default();
        let believed = committee.topology().validators().zip([u64::MAX, 95, 99]).map(|((_, it), height)| {
            reports.change(&committee, it.net_key, |report| {
                report.heartbeat = Some(PeerReport { final_height: height, clock_offset_ms: 0 });
                report.pace.note(height, 0, Instant::now());
            });
            reports.final_height(&committee, 3)
        });
        assert_eq!(Vec::from_iter(believed), [3, 95, 99]);
    }
}
