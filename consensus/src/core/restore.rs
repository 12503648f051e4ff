//! Starts a core from its records, both at the first start and after a crash (SPEC 3.9).

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use ledger_types::BlockId;
use ledger_types::certificate::Certified;

use super::fetch::Fetches;
use super::gather::Gathers;
use super::guard::Guard;
use super::linger::Linger;
use super::peers::Peers;
use super::propose::Building;
use super::relay::Relay;
use super::release::Held;
use super::state::Core;
use super::status::CommittedHead;
use super::transfer::Transfers;
use crate::blocks::{BlockTree, DecidedHead, TrackedBlock};
use crate::crypto::Signer;
use crate::effect::Effect;
use crate::input::Now;
use crate::journal::Journal;
use crate::message::{Message, Vote};
use crate::params::Params;
use crate::record::Record;
use crate::safety::{RestoredSafety, Safety};
use crate::timers::Timers;
use crate::views::Views;

impl Core {
    /// Resumes from the stored records. The core resends its votes unchanged, and does not build a second block for a
    /// view in which it already proposed. It emits `CheckStored` again for the blocks above the head, and `Commit` for
    /// those that are final.
    ///
    /// `records` contains all live records (see [`crate::record::ARCHIVE_TAG`]) in any order. `head` is the committed
    /// head. At the first start, `records` is empty and `head` is the genesis block.
    pub fn restore(
        params: Params,
        signer: Box<dyn Signer>,
        records: impl IntoIterator<Item = Record>,
        head: CommittedHead,
        now: Now,
    ) -> (Self, Vec<Effect>) {
        let records: Vec<Record> = records.into_iter().collect();
        let head_view = head.header.view;
        let head_epoch = head.header.epoch;
        let mut restored = RestoredSafety::new(params.committee.clone(), params.own, signer, head_view);
        for record in &records {
            restored.take(record);
        }
        let proposals: Vec<BlockId> = restored.proposals().collect();
        let votes: Vec<Vote> = restored.votes().collect();
        let mut core = Self::empty(params, restored.into(), head, now);
        core.drop_earlier_epochs(&records);
        let mut recorded_floor = (0, 0);
        for record in records {
            if let Record::Floor { epoch, view } = record {
                recorded_floor = (epoch, view);
            }
            core.take(record);
        }
        let epoch = core.committee.epoch();
        if (epoch, head_view) > recorded_floor {
            // Any transaction that drops votes must also write the floor. Here the floor has risen because the block
            // store is newer than the vote store, or because a new epoch has begun.
            core.journal.put(Record::Floor { epoch, view: core.safety.floor() });
        }
        if (head_epoch, head_view) > recorded_floor && core.guard.restore_older_records() {
            core.journal.put(Record::Guard { epoch, bound: None });
        }
        core.forget_below_floor();
        core.start_guard();
        core.view = core.safety.floor() + 1;
        core.entry = core.highest_finalization().cloned();
        core.timers.on_enter(now.monotonic_ms, core.view, core.safety.floor());
        let leader = core.committee.leader(core.view);
        core.effects.push(Effect::EnterView { view: core.view, leader });
        core.resend(&proposals, &votes);
        let effects = core.finish_turn();
        (core, effects)
    }

    fn empty(params: Params, safety: Safety, head: CommittedHead, now: Now) -> Self {
        let Params { committee, own, timing, start } = params;
        Self {
            safety,
            committee,
            own,
            timing,
            now,
            view: 1,
            entry: None,
            journal: Journal::default(),
            views: Views::default(),
            blocks: BlockTree::new(DecidedHead { id: head.block, header: head.header }),
            finalizations: BTreeMap::new(),
            former: BTreeMap::new(),
            timers: Timers::new(timing, own, now.monotonic_ms),
            pending_since_ms: None,
            building: Building::Idle,
            linger: Linger::default(),
            is_refused: false,
            outdated: BTreeSet::new(),
            fetches: Fetches::default(),
            gathers: Gathers::default(),
            asked: None,
            transfers: Transfers::default(),
            round: None,
            guard: Guard::new(start),
            peers: Peers::new(now.monotonic_ms),
            relay: Relay::default(),
            evidence: BTreeMap::new(),
            questions: BTreeMap::new(),
            answered_ms: BTreeMap::new(),
            held: VecDeque::new(),
            effects: Vec::new(),
            is_halted: false,
        }
    }

    fn take(&mut self, record: Record) {
        let epoch = self.committee.epoch();
        match record {
            Record::Proposed { epoch: of, view, block } if of == epoch => {
                self.views.slot(view).proposal = Some(block);
            }
            Record::Certificate(certificate) if certificate.epoch() == epoch => {
                let slot = self.views.slot(certificate.view());
                match certificate.certified() {
                    Certified::Notarization(_) => slot.notarization = Some(certificate),
                    Certified::Nullification { .. } => slot.nullification = Some(certificate),
                    Certified::Finalization(candidate) => {
                        self.finalizations.insert(candidate.height, certificate);
                    }
                }
            }
            Record::Guard { epoch: of, bound } if of == epoch => self.guard.restore(bound),
            Record::Evidence { epoch: of, evidence } if of == epoch => {
                self.evidence.insert(evidence.offender(), evidence);
            }
            Record::Body { propose, body } if propose.header.epoch == epoch => {
                let candidate = propose.candidate();
                self.views.slot(candidate.view).proposal.get_or_insert(candidate.block);
                self.blocks.insert(TrackedBlock::restored(*propose, body));
            }
            // `RestoredSafety` has already restored this record, or it belongs to another epoch or to the archive.
            _ => {}
        }
    }

    /// Drops records below the floor. The vote store writes a new floor and deletes the records below it atomically, so
    /// such records exist only if the block store is newer than the vote store.
    fn forget_below_floor(&mut self) {
        let floor = self.safety.floor();
        let epoch = self.committee.epoch();
        self.views.drop_to_floor(floor, epoch, &mut self.journal);
        self.safety.forget_below_floor(&mut self.journal);
    }

    /// Resends the proposals and votes that this node signed before it restarted, for views above the floor. They are
    /// durable, but may never have been sent.
    fn resend(&mut self, proposals: &[BlockId], votes: &[Vote]) {
        let proposals = proposals.iter().filter_map(|block| self.blocks.proposal(block));
        let proposals = proposals.filter(|propose| self.guard.may_repeat(propose.header.view));
        let votes = votes.iter().copied().filter(|vote| self.guard.may_repeat(vote.statement.view()));
        let proposals = proposals.map(|propose| Message::Propose(Box::new(propose.clone())));
        for message in proposals.chain(votes.map(Message::Vote)) {
            self.held.push_back(self.journal.hold(Held::Message(Box::new(message))));
        }
    }
}
