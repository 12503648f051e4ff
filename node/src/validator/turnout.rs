//! Which validators are heard and allowed to vote, and whether they are a quorum. If not, writes are refused. Whether
//! they are also able to vote is for [`super::voters`].

use std::time::Duration;

use api::{Obstacle, ObstacleKind};
use consensus::Committee;
use ledger_types::ValidatorId;
use ledger_types::topology::Validator;

use crate::clusters;
use crate::engine::EngineHandle;
use crate::home::names;
use crate::network::Links;

/// A validator that votes sends a heartbeat every second. One that has been linked for this long without being heard
/// is not merely slow to begin.
const FIRST_WORD: Duration = Duration::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Presence {
    Votes,
    /// Heard, but not allowed to vote.
    Abstains,
    /// Linked, but not heard: it lacks its vote key, has a fault, or is in another epoch.
    Mute,
    /// Not linked, or only just.
    Absent,
}

pub(super) struct Turnout<'a> {
    committee: &'a Committee,
    validators: Vec<(ValidatorId, Presence)>,
}

impl<'a> Turnout<'a> {
    pub(super) fn of(committee: &'a Committee, engine: &EngineHandle, links: &Links) -> Self {
        let (heard, doubtful) = engine.heard_and_doubtful();
        // Without its key the core has stopped, so it hears nobody. That says nothing about the peers.
        let lacks_signer = engine.signer().has_failed();
        let presence = |id, validator: &Validator| {
            if id == engine.own() {
                let is_out = doubtful.contains(&id) || engine.fault().is_some() || lacks_signer;
                return if is_out { Presence::Abstains } else { Presence::Votes };
            }
            // The core needs seconds of silence to miss a peer. A closed link tells at once.
            match (links.up_for(&validator.net_key), heard.contains(&id)) {
                (Some(_), true) if doubtful.contains(&id) => Presence::Abstains,
                (Some(_), true) => Presence::Votes,
                (Some(linked), false) if linked >= FIRST_WORD && !lacks_signer => Presence::Mute,
                (Some(_) | None, _) => Presence::Absent,
            }
        };
        let validators = committee.topology().validators().map(|(id, it)| (id, presence(id, it))).collect();
        Self { committee, validators }
    }

    fn those(&self, wanted: &'static [Presence]) -> impl Iterator<Item = ValidatorId> {
        self.validators.iter().filter(|(_, presence)| wanted.contains(presence)).map(|(id, _)| *id)
    }

    pub(super) fn heard(&self) -> impl Iterator<Item = ValidatorId> {
        self.those(&[Presence::Votes, Presence::Abstains])
    }

    pub(super) fn voting(&self) -> impl Iterator<Item = ValidatorId> {
        self.those(&[Presence::Votes])
    }

    /// In the committee's order.
    pub(super) fn presences(&self) -> impl Iterator<Item = Presence> {
        self.validators.iter().map(|(_, presence)| *presence)
    }

    pub(super) fn is_quorum_heard(&self) -> bool {
        self.committee.quorum().is_met_by(self.heard())
    }

    /// Why the validators that vote are not a quorum, or `None` if they are.
    pub(super) fn shortage(&self) -> Option<Obstacle> {
        if self.committee.quorum().is_met_by(self.voting()) {
            return None;
        }
        Some(match self.is_quorum_heard() {
            true => ObstacleKind::TooFewVote.because(self.too_few_vote()),
            false => ObstacleKind::NoQuorum.because(self.too_few_heard()),
        })
    }

    /// A rollback is mentioned only when all are heard: a missing validator may be all that the others wait for.
    fn too_few_vote(&self) -> String {
        let missing = self.missing();
        let advice = if missing.is_empty() {
            "If this persists, too many nodes were restored at once, and the network may need `dgt rollback`. Run \
             `dgt doctor` for the next step"
        } else {
            "Start those nodes first, and then run `dgt doctor` for the next step"
        };
        format!(
            "Too few validators vote, so no block can become final. Of {} validators, {} must vote (the quorum{}). \
             However, {} may have lost their vote history, or are waiting for other nodes that have lost their \
             vote history{missing}. {advice}",
            self.validators.len(),
            self.committee.quorum().flat_quorum(),
            self.short_clusters(self.voting(), "can vote"),
            names::list(self.committee.topology(), self.those(&[Presence::Abstains])),
        )
    }

    fn too_few_heard(&self) -> String {
        let quorum = self.committee.quorum();
        let more = match quorum.shortfall(self.heard()) {
            1 => "one more is".to_owned(),
            more => format!("{more} more are"),
        };
        let abstaining = names::list(self.committee.topology(), self.those(&[Presence::Abstains]));
        let abstaining =
            (!abstaining.is_empty()).then(|| format!(". Heard, but not allowed to vote yet: {abstaining}"));
        format!(
            "{} of {} validators are heard, but {} must vote (the quorum{}). Therefore writes are refused until \
             {more} back; reads continue{}{}{}",
            self.heard().count(),
            self.validators.len(),
            quorum.flat_quorum(),
            self.short_clusters(self.heard(), "heard"),
            self.missing(),
            abstaining.unwrap_or_default(),
            self.if_left_behind(),
        )
    }

    /// With several clusters, a clause that names those in which the network needs more validators than `there`.
    fn short_clusters(&self, there: impl Iterator<Item = ValidatorId>, state: &str) -> String {
        let topology = self.committee.topology();
        let short = clusters::short_clusters(topology, &Vec::from_iter(there), state);
        short.filter(|_| clusters::count(topology) > 1).map(|short| format!("; {short}")).unwrap_or_default()
    }

    /// A sentence to append to a message if this node's committee may be a past one. The validators that joined later
    /// are strangers to this node, so they cannot tell it.
    pub(super) fn if_left_behind(&self) -> &'static str {
        if self.is_quorum_heard() || self.voting().count() > 1 {
            return "";
        }
        ". The validators' addresses, the committee or the network's id may have changed. Run `dgt doctor` for the \
         next step"
    }

    /// Sentences to append to a message, which name the validators that are not heard.
    pub(super) fn missing(&self) -> String {
        let named = |wanted| {
            Some(names::list(self.committee.topology(), self.those(wanted))).filter(|list| !list.is_empty())
        };
        let absent = named(&[Presence::Absent]).map(|list| format!(". Missing: {list}"));
        let mute = named(&[Presence::Mute])
            .map(|list| format!(". Linked, but not voting: {list} (run `dgt status` there for the reason)"));
        absent.into_iter().chain(mute).collect()
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "tests")]

    use api::{Obstacle, ObstacleKind};
    use consensus::Committee;
    use ledger_types::topology::Cluster;
    use ledger_types::{BlockId, Topology};

    use super::Presence::{self, Absent, Abstains, Mute, Votes};
    use super::Turnout;
    use crate::testing;

    /// The shortage among four validators, of which the last `split` are in a cluster of their own.
    fn shortage(presences: [Presence; 4], split: usize) -> Option<Obstacle> {
        let network = testing::network(4);
        let mut clusters = network.topology.clusters().to_vec();
        clusters[0].validators[3].name = "delta".to_owned();
        let validators = clusters[0].validators.split_off(4 - split);
        clusters.extend((split > 0).then(|| Cluster { name: "b".to_owned(), validators }));
        let committee = Committee::new(network.lineage, 0, Topology::new(clusters).unwrap(), &BlockId::ZERO);
        let validators = committee.topology().validators().map(|(id, _)| id).zip(presences).collect();
        Turnout { committee: &committee, validators }.shortage()
    }

    #[test]
    fn a_shortage_has_the_numbers_and_the_names() {
        assert_eq!(shortage([Votes, Votes, Abstains, Votes], 0), None);
        let detail = "2 of 4 validators are heard, but 3 must vote (the quorum). Therefore writes are refused \
                      until one more is back; reads continue. Missing: c1-3. Linked, but not voting: delta \
                      (place c1-4) (run `dgt status` there for the reason)";
        assert_eq!(shortage([Votes, Votes, Absent, Mute], 0), Some(ObstacleKind::NoQuorum.because(detail)));
        let alone = shortage([Votes, Absent, Absent, Absent], 0).unwrap();
        assert!(alone.detail.contains("until 2 more are back"), "{alone:?}");
        let Obstacle { detail, kind } = shortage([Votes, Abstains, Mute, Votes], 0).unwrap();
        assert_eq!(kind, ObstacleKind::TooFewVote);
        assert!(
            detail.contains("However, c1-2 may have lost their") && detail.contains("not voting: c1-3"),
            "{detail}"
        );
    }

    #[test]
    fn a_rollback_is_the_last_advice_and_only_if_nobody_is_missing() {
        let advice = |last| shortage([Abstains, Abstains, Abstains, last], 0).unwrap().detail;
        assert!(!advice(Absent).contains("rollback") && !advice(Mute).contains("rollback"));
        let all_up = advice(Abstains);
        assert!(all_up.contains("dgt rollback") && !all_up.contains("--trust-vote-store"), "{all_up}");
    }

    #[test]
    fn the_cluster_that_lacks_votes_is_named() {
        let Obstacle { detail, .. } = shortage([Votes, Votes, Votes, Absent], 2).unwrap();
        assert!(detail.contains("3 of 4") && detail.contains("b: 1 of 2 heard, 2 must vote"), "{detail}");
        let Obstacle { detail, .. } = shortage([Votes, Votes, Absent, Absent], 2).unwrap();
        assert!(detail.contains("until 2 more are back"), "{detail}");
        let Obstacle { detail, .. } = shortage([Votes, Votes, Votes, Abstains], 2).unwrap();
        assert!(detail.contains("b: 1 of 2 can vote, 2 must vote"), "{detail}");
    }
}
