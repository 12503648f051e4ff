//! Records every vote and proposal of honest nodes and checks them against rules V0 to V6 (SPEC 3.5).

use std::collections::BTreeMap;

use consensus::{Change, Record};
use ledger_types::BlockId;

use super::Tally;
use super::wire::{self, Header, Said, Wire};
use crate::sim::disk::Disk;
use crate::sim::mixing;

const NOTARIZE: u8 = 1;
const FINALIZE: u8 = 2;
const NULLIFY: u8 = 3;

/// Everything that one honest node signed, over all its restarts.
#[derive(Default)]
pub(super) struct Past {
    proposed: BTreeMap<u64, (BlockId, u64)>,
    votes: BTreeMap<(u8, u64), (Said, [u8; 64])>,
    /// Whether the node's files were ever replaced by older or damaged ones.
    pub(super) has_forgotten: bool,
    /// Whether the node began this epoch with an earlier epoch's guard record still in force (E5).
    pub(super) owes_guard: bool,
}

impl Past {
    /// The signature that the node sent with a statement.
    pub(super) fn signature(&self, said: &Said) -> Option<[u8; 64]> {
        let (sent, signature) = self.votes.get(&(said.kind, said.view))?;
        (sent == said).then_some(*signature)
    }

    fn highest(&self) -> u64 {
        self.votes.keys().map(|(_, view)| *view).max().unwrap_or(0)
    }

    fn finalized_in(&self, from_view: u64, view: u64) -> Option<u64> {
        let sent = self.votes.range((FINALIZE, from_view)..=(FINALIZE, view)).next()?;
        Some(sent.0.1)
    }

    fn is_nullified(&self, view: u64) -> bool {
        let ranges = self.votes.range((NULLIFY, view)..=(NULLIFY, u64::MAX));
        ranges.into_iter().any(|(_, (said, _))| said.from_view <= view)
    }
}

impl Tally {
    /// Checks that a node was allowed to sign `bytes`. `entered` is the highest view that the node has entered since
    /// its last start. `writes` are the unsynced changes to its vote store, oldest first.
    pub(in crate::sim) fn on_signed(
        &mut self,
        node: usize,
        bytes: &[u8],
        entered: u64,
        disk: &Disk,
        writes: &[&Change],
    ) {
        let Some((kind, from_view, view)) = wire::signed_views(bytes) else { return };
        let name = self.name(node);
        if wire::signed_epoch(bytes) != Some(self.epoch) {
            self.violate(format!("E2: {name} signed a message of kind {kind} with the wrong epoch"));
        }
        if disk.durable_epoch() < self.epoch {
            self.violate(format!(
                "E4: {name} signed a message of kind {kind} before the boundary was durable"
            ));
        }
        if kind != FINALIZE && view > entered {
            self.violate(format!(
                "V0: {name} signed a message of kind {kind} for view {view} while it was in view {entered}"
            ));
        }
        let floor = self.stored_floor(disk);
        if from_view <= floor {
            self.violate(format!(
                "V6: {name} signed a message of kind {kind} for views {from_view}..{view} at floor {floor}"
            ));
        }
        let written = writes.iter().rev().find(|change| change.key() == guard_key(self.epoch));
        let guard = match written {
            Some(change) => change.value(),
            None => disk.store.get(&guard_key(self.epoch)).map(|value| value.to_vec()),
        };
        match guard {
            None if self.pasts[node].owes_guard => {
                self.violate(format!(
                    "E5: {name} signed a message of kind {kind} in view {view} after dropping its guard"
                ));
            }
            None => {}
            Some(value) if stored_bound(&value).is_some() => {
                let bound = stored_bound(&value).unwrap_or(0);
                if from_view <= bound {
                    self.violate(format!(
                        "guard: {name} signed a message of kind {kind} for views {from_view}..{view}, bound {bound}"
                    ));
                }
            }
            Some(_) => {
                self.violate(format!(
                    "guard: {name} signed a message of kind {kind} in view {view} before its guard had a bound"
                ));
            }
        }
    }

    /// Checks a message that a node sends.
    pub(in crate::sim) fn on_send(&mut self, node: usize, bytes: &[u8], disk: &Disk) {
        match wire::read(bytes) {
            Some(Wire::Vote { place, said, signature, body }) if place == self.places[node] => {
                self.on_vote(node, said, signature, body, disk);
            }
            Some(Wire::Propose { block, header, refs }) => {
                self.headers.entry(block).or_insert(header);
                if header.proposer == self.places[node] {
                    self.on_proposal(node, block, header, refs, disk);
                }
            }
            Some(Wire::GuardAnswer { place, mark }) if place == self.places[node] => {
                self.check_mark(node, mark, disk);
            }
            Some(_) => {}
            None => self.violate(format!("{} sent a message that SPEC 3.4 does not define", self.name(node))),
        }
    }

    pub(in crate::sim) fn on_enter(&mut self, view: u64) {
        self.entered = self.entered.max(view);
    }

    /// Checks that the bound in a guard record (SPEC 3.10) is at most `v + 3`, where `v` is the highest view that an
    /// honest node has entered. The limit is `v + 3` because faulty validators may present a certificate for `v` before
    /// any honest node leaves that view. That certificate justifies marks up to `v + 2`, and the bound is the highest
    /// mark plus one.
    pub(in crate::sim) fn on_write(&mut self, node: usize, changes: &[Change]) {
        let bound = changes.iter().find_map(|change| match change {
            Change::Put(Record::Guard { bound, .. }) => *bound,
            _ => None,
        });
        if let Some(bound) = bound.filter(|bound| *bound > self.entered + 3 && !self.is_beyond) {
            let name = self.name(node);
            let entered = self.entered;
            self.violate(format!(
                "guard: {name} has bound {bound}, but the highest view entered is {entered}"
            ));
        }
    }

    /// Checks the mark in a node's GUARD_ANSWER. The mark must be at least the highest view in which the node voted,
    /// and at least the node's own bound.
    fn check_mark(&mut self, node: usize, mark: u64, disk: &Disk) {
        let bound = disk.store.get(&guard_key(self.epoch)).and_then(|value| stored_bound(value)).unwrap_or(0);
        let past = &self.pasts[node];
        let said = if past.has_forgotten { 0 } else { past.highest() };
        if mark < bound.max(said) {
            let name = self.name(node);
            self.violate(format!(
                "guard: {name} reports mark {mark}, but voted in view {said} and has bound {bound}"
            ));
        }
    }

    /// Records the proposals of a faulty validator. Its other messages need no check.
    pub(in crate::sim) fn on_lie(&mut self, bytes: &[u8]) {
        if let Some(Wire::Propose { block, header, .. }) = wire::read(bytes) {
            self.headers.entry(block).or_insert(header);
        }
    }

    /// Returns whether a message proposes a new block dated before `oldest_ms`, and if so records the block as
    /// backdated. No honest node may vote for a backdated block. Call this method before [`Self::on_lie`].
    pub(in crate::sim) fn note_backdated(&mut self, bytes: &[u8], oldest_ms: u64) -> bool {
        let Some(Wire::Propose { block, header, .. }) = wire::read(bytes) else { return false };
        header.time_ms < oldest_ms && !self.headers.contains_key(&block) && self.backdated.insert(block)
    }

    fn on_proposal(&mut self, node: usize, block: BlockId, header: Header, refs: &[u8], disk: &Disk) {
        let view = header.view;
        let refs = mixing::hash(0, refs);
        match self.pasts[node].proposed.insert(view, (block, refs)) {
            Some(first) if first == (block, refs) => return,
            Some(_) => self.violate(format!("{} proposed twice in view {view}", self.name(node))),
            None => {}
        }
        let is_durable =
            disk.store.get(&key(0x01, self.epoch, view)).is_some_and(|value| value[..] == block.0);
        if !is_durable && view > self.stored_floor(disk) {
            self.violate(format!("V5: {} sent an unsynced proposal in view {view}", self.name(node)));
        }
    }

    fn on_vote(&mut self, node: usize, said: Said, signature: [u8; 64], body: &[u8], disk: &Disk) {
        let Said { kind, view, from_view, block, .. } = said;
        let past = &mut self.pasts[node];
        match past.votes.insert((kind, view), (said, signature)) {
            Some(first) if first == (said, signature) => return,
            Some((first, _)) if first.block != block => {
                self.violate(format!("V1: {} voted twice in view {view}, kind {kind}", self.name(node)));
            }
            Some(earlier) if kind == NULLIFY && earlier.0.from_view < from_view => {
                // The earlier NULLIFY covers more views and still binds the node, so keep its range.
                past.votes.insert((kind, view), earlier);
            }
            _ => {}
        }
        self.count_vote(node, &said);
        let past = &self.pasts[node];
        let contradiction = match kind {
            FINALIZE => {
                past.is_nullified(view).then(|| format!("V3: voted FINALIZE in view {view} after NULLIFY"))
            }
            NULLIFY => past.finalized_in(from_view, view).map(|locked| {
                format!("V4: voted NULLIFY for views {from_view}..{view} after FINALIZE in view {locked}")
            }),
            _ => None,
        };
        let name = self.name(node);
        if let Some(contradiction) = contradiction {
            self.violate(format!("{name}: {contradiction}"));
        }
        if view <= self.stored_floor(disk) {
            return;
        }
        if disk.store.get(&key(0x01 + kind, self.epoch, view)).is_none_or(|value| value[..] != *body) {
            self.violate(format!("V5: {name} sent an unsynced vote of kind {kind} in view {view}"));
        }
        // Skip this check if the fault bounds are exceeded. In that case another branch may be finalized while this
        // vote is being sent, which makes the node abandon the block and delete its body.
        if !self.is_beyond && kind != NULLIFY && !has_body(disk, &block) {
            self.violate(format!(
                "V3: {name} voted (kind {kind}) in view {view} before the body was durable"
            ));
        }
        match kind {
            NOTARIZE if self.backdated.contains(&block) => {
                self.violate(format!("V2: {name} voted for a backdated block in view {view}"));
            }
            NOTARIZE if self.is_repeated(&said) => self.check_repeated(&name, &said, disk),
            NOTARIZE => {
                self.check_parent(&name, &said);
                self.check_proposer(node, &name, &said);
                self.check_confirmed(node, &name, &said);
            }
            FINALIZE if !self.may_be_notarized(view, &block) => {
                self.violate(format!("V3: {name} voted FINALIZE in view {view} without a notarization"));
            }
            _ => {}
        }
    }

    /// Notes that a node executes a block with records, and whether its own processors gave the same.
    pub(in crate::sim) fn on_records(&mut self, node: usize, block: BlockId, is_confirmed: bool) {
        *self.confirmed.entry(block).or_default() |= u64::from(is_confirmed) << node;
    }

    /// Checks that a node's own processors have confirmed a block, unless it can be certified without this vote.
    fn check_confirmed(&mut self, node: usize, name: &str, said: &Said) {
        let Said { view, block, .. } = *said;
        if self.confirmed.get(&block).is_none_or(|nodes| nodes >> node & 1 == 1) {
            return;
        }
        let others = self.notarized.get(&(view, block)).copied().unwrap_or(0) & !(1 << node);
        if !self.arithmetic.is_quorum(others | self.liars) {
            self.violate(format!(
                "V2: {name} voted in view {view} for a record that its processor did not give"
            ));
        }
    }

    /// Counts a vote. The counts determine which certificates can exist.
    fn count_vote(&mut self, node: usize, said: &Said) {
        let bit = 1u64 << node;
        match said.kind {
            NOTARIZE => *self.notarized.entry((said.view, said.block)).or_default() |= bit,
            FINALIZE => *self.finalized.entry((said.view, said.block)).or_default() |= bit,
            _ => self.nullified.entry(said.view).or_default().push((said.from_view, bit)),
        }
    }

    /// Whether a block could have been notarized by the honest votes so far plus the votes of all faulty validators.
    pub(super) fn may_be_notarized(&self, view: u64, block: &BlockId) -> bool {
        let honest = self.notarized.get(&(view, *block)).copied().unwrap_or(0);
        self.arithmetic.is_quorum(honest | self.liars)
    }

    /// Whether `view` could have been nullified by the honest votes so far plus the votes of all faulty validators. The
    /// nullification may cover only `view`, or a range of views that ends below `before`.
    pub(super) fn may_be_nullified(&self, view: u64, before: u64) -> bool {
        let by_liars = self.arithmetic.is_quorum(self.liars);
        by_liars
            || self.nullified.range(view..before).any(|(_, votes)| {
                let covering = votes.iter().filter(|(from_view, _)| *from_view <= view);
                self.arithmetic.is_quorum(covering.fold(self.liars, |set, (_, bit)| set | bit))
            })
    }

    /// Checks that each view has only one leader. Also checks that the leader's cluster votes first: a node in another
    /// cluster may vote for the block only once a quorum of the leader's cluster could have done so.
    fn check_proposer(&mut self, node: usize, name: &str, said: &Said) {
        let Some(header) = self.headers.get(&said.block).copied() else { return };
        let view = said.view;
        if *self.leaders.entry(view).or_insert(header.proposer) != header.proposer {
            return self.violate(format!("V1: {name} voted for a second leader's block in view {view}"));
        }
        let voters = self.notarized.get(&(view, said.block)).copied().unwrap_or(0) | self.liars;
        let cluster = self.places[node].0;
        let proposing = header.proposer.0;
        if cluster != proposing && !self.arithmetic.has_section(proposing, voters) {
            self.violate(format!("V2: {name} voted in view {view} before the leader's cluster did"));
        }
    }

    /// Checks the observable part of rule V2. The votes cast so far must suffice to notarize the parent, and to nullify
    /// all views between the parent and the block.
    fn check_parent(&mut self, name: &str, said: &Said) {
        let view = said.view;
        let Some(header) = self.headers.get(&said.block).copied() else {
            return self.violate(format!("V2: {name} voted for an unproposed block in view {view}"));
        };
        let parent_view = match self.headers.get(&header.parent) {
            Some(parent) if parent.is_boundary && header.parent != self.base => {
                return self.violate(format!("E3: {name} voted for a child of a boundary in view {view}"));
            }
            Some(parent) if parent.height + 1 == header.height && header.height == said.height => parent.view,
            _ => {
                return self
                    .violate(format!("V2: {name} voted for a block of invalid height in view {view}"));
            }
        };
        let is_certified = header.parent == self.base || self.may_be_notarized(parent_view, &header.parent);
        let bare = (parent_view + 1..view).find(|between| !self.may_be_nullified(*between, view));
        if header.view != view || parent_view >= view {
            self.violate(format!(
                "V2: {name} voted in view {view}, but the block or its parent has a wrong view"
            ));
        } else if !is_certified {
            self.violate(format!("V2: {name} voted in view {view}, but the parent is not notarized"));
        } else if let Some(bare) = bare {
            self.violate(format!("V2: {name} voted in view {view}, but view {bare} is not nullified"));
        }
    }
}

pub(super) fn key(tag: u8, epoch: u64, view: u64) -> Vec<u8> {
    [&[tag][..], &epoch.to_be_bytes(), &view.to_be_bytes()].concat()
}

/// Decodes the bound in a guard record: a flag, then a view.
pub(super) fn stored_bound(value: &[u8]) -> Option<u64> {
    let bound = value.get(1..9)?.try_into().ok().map(u64::from_be_bytes);
    bound.filter(|_| value.first() == Some(&1))
}

pub(super) fn guard_key(epoch: u64) -> Vec<u8> {
    [&[0x08][..], &epoch.to_be_bytes()].concat()
}

fn has_body(disk: &Disk, block: &BlockId) -> bool {
    let stored = [&[0x05][..], &block.0].concat();
    disk.store.get(&stored).is_some() || disk.chain.iter().rev().any(|committed| committed.id == *block)
}
