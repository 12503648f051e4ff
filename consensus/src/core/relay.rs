//! Routes proposals and votes through arbitrators, and falls back to direct routing (SPEC 3.17). Nothing here affects
//! which blocks become final: a vote is valid by its signature, whoever delivers it.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::ValidatorId;
use ledger_types::certificate::{Certificate, CertificateVote, Certified, VoteKind};

use super::state::Core;
use crate::effect::Recipients;
use crate::ignored::Ignored;
use crate::message::{Message, Propose, Vote};
use crate::quorum::group_quorum;
use crate::views::VOTE_WINDOW;

/// Direct routing lasts until the next multiple of this many views. All nodes share these ends, so two nodes cannot
/// keep each other on it.
const STRETCH: u64 = 32;

#[derive(Debug, Default)]
pub(super) struct Relay {
    /// This node's messages that have not been sent to everybody, and that no certificate has made needless.
    withheld: Vec<Withheld>,
    /// Messages of earlier views than this go to everybody directly.
    all_until: u64,
    /// The same for single peers, which have fallen back. At most one entry per validator.
    peer_until: BTreeMap<ValidatorId, u64>,
    /// What this node carries as arbitrator, for views above the floor.
    sections: BTreeMap<Certified, Carried>,
    /// The signers whose votes this node has passed on to its cluster, by view and kind, from the floor on.
    passed: BTreeMap<(u64, VoteKind), BTreeSet<ValidatorId>>,
    /// How often this node has fallen back.
    pub(super) fallbacks: u64,
}

#[derive(Debug)]
struct Withheld {
    /// The certificate that this node waits for.
    subject: Certified,
    message: Message,
    due_ms: u64,
}

#[derive(Debug, Default)]
struct Carried {
    sent: BTreeSet<ValidatorId>,
    /// When the votes that are not sent yet leave at the latest. `None` if there are none.
    due_ms: Option<u64>,
}

impl Relay {
    /// Withheld votes may conflict with ones that this node has lost.
    pub(super) fn drop_withheld(&mut self) {
        self.withheld.clear();
    }

    /// The oldest view for which a message, a section or the signers of a section are kept.
    pub(super) fn oldest_view(&self) -> Option<u64> {
        let subjects = self.withheld.iter().map(|withheld| &withheld.subject).chain(self.sections.keys());
        subjects.map(Certified::view).chain(self.passed.keys().map(|(view, _)| *view)).min()
    }
}

fn end_of_stretch(view: u64) -> u64 {
    (view - view % STRETCH).saturating_add(STRETCH)
}

impl Core {
    /// The arbitrators of a view as this node sees them. Empty unless the network relays.
    pub fn arbitrators(&self, view: u64) -> Vec<ValidatorId> {
        let clusters = self.clusters().filter(|_| self.timing.relays);
        clusters.filter_map(|cluster| self.arbitrator(cluster, view)).collect()
    }

    /// The clusters that have validators.
    fn clusters(&self) -> impl Iterator<Item = u16> + '_ {
        (0..).zip(self.committee.quorum().shape()).filter(|(_, size)| **size > 0).map(|(cluster, _)| cluster)
    }

    fn other_clusters(&self) -> Vec<u16> {
        self.clusters().filter(|cluster| *cluster != self.own.cluster).collect()
    }

    /// The delegates take turns. One that is not heard is passed over.
    fn arbitrator(&self, cluster: u16, view: u64) -> Option<ValidatorId> {
        let delegates = self.committee.delegates(cluster);
        let turn = usize::try_from(view.checked_rem(delegates.len() as u64)?).ok()?;
        let (passed, next) = delegates.split_at(turn);
        next.iter().chain(passed).copied().find(|delegate| self.is_heard(*delegate))
    }

    /// Whether this node leaves its messages of a view to the arbitrators.
    pub(super) fn is_relaying(&self, view: u64) -> bool {
        self.timing.relays
            && view >= self.relay.all_until
            && self.arbitrator(self.own.cluster, view).is_some()
    }

    /// Sends this node's own proposal or vote, whose record is durable.
    pub(super) fn spread(&mut self, message: &Message) {
        let subject = match message {
            Message::Propose(propose) => Some(Certified::Notarization(propose.candidate())),
            Message::Vote(vote) if vote.statement.kind() != VoteKind::Nullify => {
                Some(vote.statement.certified())
            }
            _ => None,
        };
        let Some(subject) = subject.filter(|subject| self.is_relaying(subject.view())) else {
            return self.send(Recipients::Others, message.clone());
        };
        self.send(Recipients::Cluster(self.own.cluster), message.clone());
        if let Message::Propose(propose) = message {
            self.send_to_arbitrators(subject.view(), &Message::Relay(propose.clone()), message);
        }
        self.send_to_fallen_back(subject.view(), message);
        let due_ms = self.now.monotonic_ms.saturating_add(self.timers.relay_ms(subject.kind()));
        self.relay.withheld.push(Withheld { subject, message: message.clone(), due_ms });
    }

    /// Sends the certificate with which this node has left a view. Under relaying, only the view's leader sends it to
    /// everybody: that is how a cluster learns of a block that its arbitrator has kept from it.
    pub(super) fn announce(&mut self, certificate: Certificate) {
        let view = certificate.view();
        let is_for_all =
            !self.is_relaying(view) || certificate.nullifies(view) || self.committee.leader(view) == self.own;
        let message = Message::Certificate(certificate);
        if is_for_all {
            self.send(Recipients::Others, message);
        } else {
            self.send_to_fallen_back(view, &message);
        }
    }

    /// All validators of a cluster without an arbitrator get `plain` instead.
    fn send_to_arbitrators(&mut self, view: u64, message: &Message, plain: &Message) {
        for cluster in self.other_clusters() {
            match self.arbitrator(cluster, view) {
                Some(arbitrator) => self.send(Recipients::One(arbitrator), message.clone()),
                None => self.send(Recipients::Cluster(cluster), plain.clone()),
            }
        }
    }

    fn send_to_fallen_back(&mut self, view: u64, message: &Message) {
        let peers = self.relay.peer_until.iter().filter(|(_, until)| view < **until);
        for peer in peers.map(|(peer, _)| *peer).collect::<Vec<_>>() {
            self.send(Recipients::One(peer), message.clone());
        }
    }

    /// Whether this node passes on to its cluster what `from` asks it to. Any delegate does, because the sender may hear
    /// other delegates than this node. None does unless its network relays.
    fn passes_on(&self, from: ValidatorId) -> bool {
        self.timing.relays
            && from.cluster != self.own.cluster
            && self.committee.delegates(self.own.cluster).contains(&self.own)
    }

    /// Only a view's first proposal is passed on, once, so a faulty leader cannot make this node flood its cluster.
    pub(super) fn on_relay(&mut self, from: ValidatorId, propose: Box<Propose>) -> Result<(), Ignored> {
        let view = propose.header.view;
        let is_proposed = |core: &Self| core.views.get(view).is_some_and(|slot| slot.proposal.is_some());
        let is_asked = from == propose.header.proposer && self.passes_on(from) && !is_proposed(self);
        let message = Message::Propose(propose);
        self.on_peer_message(from, message.clone())?;
        if is_asked && is_proposed(self) {
            self.send(Recipients::Cluster(self.own.cluster), message);
        }
        Ok(())
    }

    /// Only a section with a vote that the cluster still lacks is passed on.
    pub(super) fn on_section(&mut self, from: ValidatorId, section: Certificate) {
        let subject = section.certified();
        // A node that has fallen back gets votes that its cluster does not, so its own certificate says nothing.
        let is_needed =
            self.passes_on(from) && !(self.is_settled(subject) && self.is_relaying(subject.view()));
        let mut is_new = false;
        for vote in Vote::all_in(&section) {
            self.note_shown(&vote);
            if matches!(self.count_vote(vote), Ok(()) | Err(Ignored::Duplicate)) && is_needed {
                is_new |= self
                    .relay
                    .passed
                    .entry((subject.view(), subject.kind()))
                    .or_default()
                    .insert(vote.signer);
            }
        }
        if is_new {
            self.send(Recipients::Cluster(self.own.cluster), Message::Section(section));
        }
    }

    /// A validator of another cluster that sends its vote itself has fallen back, so its arbitrator may not serve it
    /// either. It gets what this node has withheld, and this node's messages for the rest of the stretch.
    pub(super) fn on_direct_vote(&mut self, vote: &Vote) {
        let (peer, view) = (vote.signer, vote.statement.view());
        let before = self.relay.peer_until.get(&peer).copied().unwrap_or(0);
        let is_news = peer.cluster != self.own.cluster
            && vote.statement.kind() != VoteKind::Nullify
            && (before..=self.view.saturating_add(VOTE_WINDOW)).contains(&view)
            && self.is_relaying(view);
        if !is_news {
            return;
        }
        let until = end_of_stretch(view);
        self.relay.peer_until.insert(peer, until);
        let lacking = self.relay.withheld.iter().filter(|it| (before..until).contains(&it.subject.view()));
        for message in lacking.map(|it| it.message.clone()).collect::<Vec<_>>() {
            self.send(Recipients::One(peer), message);
        }
        self.help(peer, view);
    }

    /// Notes a new vote above the floor, if this node has to carry it to the other clusters.
    pub(super) fn note_for_section(&mut self, vote: &Vote) {
        let subject = vote.statement.certified();
        let is_to_carry = self.timing.relays
            && vote.signer.cluster == self.own.cluster
            && subject.kind() != VoteKind::Nullify
            && self.arbitrator(self.own.cluster, subject.view()) == Some(self.own);
        if is_to_carry {
            let due_ms = self.now.monotonic_ms.saturating_add(self.timers.delta_ms().div_ceil(2));
            self.relay.sections.entry(subject).or_default().due_ms.get_or_insert(due_ms);
        }
    }

    /// Sends the sections that are due, and falls back if a certificate is overdue.
    pub(super) fn relay(&mut self) -> bool {
        for (subject, mut carried) in std::mem::take(&mut self.relay.sections) {
            self.carry(subject, &mut carried);
            if subject.view() > self.safety.floor() {
                self.relay.sections.insert(subject, carried);
            }
        }
        let floor = self.safety.floor();
        self.relay.passed.retain(|(view, _), _| *view >= floor);
        let mut withheld = std::mem::take(&mut self.relay.withheld);
        withheld.retain(|it| !self.is_settled(it.subject));
        match withheld.iter().any(|it| it.due_ms <= self.now.monotonic_ms) {
            true => self.fall_back(withheld),
            false => self.relay.withheld = withheld,
        }
        false
    }

    /// Falls back at once, because an arbitrator has not passed a proposal on.
    pub(super) fn stop_relaying(&mut self) {
        if self.is_relaying(self.view) {
            let withheld = std::mem::take(&mut self.relay.withheld);
            self.fall_back(withheld);
        }
    }

    fn fall_back(&mut self, withheld: Vec<Withheld>) {
        tracing::debug!(own = %self.own, view = self.view, "falling back to direct routing");
        self.relay.fallbacks += 1;
        self.relay.all_until = end_of_stretch(self.view);
        for Withheld { message, .. } in withheld {
            for cluster in self.other_clusters() {
                self.send(Recipients::Cluster(cluster), message.clone());
            }
        }
    }

    /// Sends the cluster's new votes, unless those that have crossed already are a quorum.
    fn carry(&mut self, subject: Certified, carried: &mut Carried) {
        let Some((due_ms, slot)) = carried.due_ms.zip(self.views.get(subject.view())) else {
            carried.due_ms = None;
            return;
        };
        let cluster = self.own.cluster;
        let (new, crossed): (Vec<&Vote>, Vec<&Vote>) = slot
            .ballot(subject.kind())
            .votes_for(subject)
            .partition(|vote| vote.signer.cluster == cluster && !carried.sent.contains(&vote.signer));
        if new.is_empty() || self.committee.quorum().is_met_by(crossed.iter().map(|vote| vote.signer)) {
            carried.due_ms = None;
            return;
        }
        let count = carried.sent.len() + new.len();
        let least = group_quorum(self.committee.quorum().shape()[usize::from(cluster)]);
        let is_due = (carried.sent.len() < least && count >= least)
            || count >= self.heard().filter(|id| id.cluster == cluster).count()
            // A certificate that formed here may need votes that the other clusters do not have.
            || self.is_settled(subject)
            || due_ms <= self.now.monotonic_ms;
        if !is_due {
            return;
        }
        carried.sent.extend(new.iter().map(|vote| vote.signer));
        carried.due_ms = None;
        let part = |vote: &Vote| {
            (vote.signer, CertificateVote { from_view: subject.view(), signature: vote.signature })
        };
        if let Some(section) = Certificate::new(self.committee.epoch(), subject, new.into_iter().map(part)) {
            let message = Message::Section(section);
            self.send_to_arbitrators(subject.view(), &message, &message);
        }
    }

    /// Whether this node holds the certificate that votes of this kind and view are for, or one that makes it needless.
    fn is_settled(&self, subject: Certified) -> bool {
        let is_notarized = || self.views.get(subject.view()).is_some_and(|slot| slot.notarization.is_some());
        subject.view() <= self.safety.floor() || (subject.kind() == VoteKind::Notarize && is_notarized())
    }

    pub(super) fn relay_deadline(&self) -> Option<u64> {
        let sections = self.relay.sections.values().filter_map(|carried| carried.due_ms);
        self.relay.withheld.iter().map(|it| it.due_ms).chain(sections).min()
    }
}
