//! A block under construction.

use std::borrow::Cow;
use std::collections::HashSet;
use std::iter::Peekable;
use std::sync::{Arc, OnceLock};

use ledger_types::receipt::Record;
use ledger_types::{
    Batch, BatchId, Block, BlockHeader, BlockId, Entry, Epoch, Protocol, Rejection, Rule, Topology, limits,
    setting,
};

use super::Executed;
use super::ahead::{Ahead, Ground};
use super::answers::Answers;
use super::batch::Interruption;
use super::charge::{self, Charge, Written};
use super::effects::{BatchResult, Effects, ReceiptList};
use super::executor::{BlockTemplate, CheckError, Executor};
use super::filling::side_window;
use super::opening;
use super::pace::{Pace, Unhurried};
use super::rules::Rules;
use super::scope::{Before, BlockScope};
use super::view::Past;
use super::work::Work;
use crate::ids::IdList;
use crate::roots::{self, EntryList};
use crate::store::StoreError;
use crate::store::epochs::{COMMITTEE_ADDRESS, committee_in};

pub(super) struct BlockBuilder<'a> {
    executor: &'a Executor,
    past: &'a Past<'a>,
    pace: &'a dyn Pace,
    rules: Rules,
    limits: Limits,
    template: BlockTemplate,
    size: BlockSize,
    entries: Vec<Entry>,
    /// The entries so far, or the complete list if it is known from the start.
    list: Cow<'a, EntryList>,
    effects: Effects,
    receipts: ReceiptList,
    charges: Vec<Charge>,
    decided: HashSet<BatchId>,
    /// The work of the wrong guesses.
    wasted: Work,
}

#[derive(Clone, Copy, Default)]
struct BlockSize {
    entries: usize,
    /// The total size of the encoded entries.
    bytes: usize,
    /// The part of `bytes` that records take.
    record_bytes: usize,
    transactions: usize,
    work: Work,
}

/// The largest allowed [`BlockSize`].
#[derive(Clone, Copy)]
struct Limits {
    entries: usize,
    bytes: usize,
    /// A soft limit: the batch that reaches or crosses it is still included in full.
    transactions: usize,
    /// A soft limit, like `transactions`.
    work: Work,
}

impl Limits {
    const NONE: Self =
        Self { entries: usize::MAX, bytes: usize::MAX, transactions: usize::MAX, work: Work::UNLIMITED };

    fn of(rules: &Rules) -> Self {
        let work = Work::limit(rules.protocol);
        Self { entries: rules.max_entries, bytes: rules.max_bytes, work, ..Self::NONE }
    }

    /// Whether a block of this size has room for the batch. An empty block has room even for an oversized batch, so
    /// that the batch can be rejected.
    fn have_room(&self, size: BlockSize, batch: &Batch) -> bool {
        size.entries < self.entries
            && size.transactions < self.transactions
            && size.work.is_below(self.work)
            && (size.bytes + 1 + batch.encoded_len() <= self.bytes || size.entries == 0)
    }
}

impl BlockSize {
    fn add(&mut self, bytes: usize, transactions: usize) {
        self.entries += 1;
        self.bytes += bytes;
        self.transactions += transactions;
    }
}

impl<'a> BlockBuilder<'a> {
    pub(super) fn new(
        executor: &'a Executor,
        past: &'a Past<'a>,
        template: BlockTemplate,
    ) -> Result<Self, StoreError> {
        let rules = Rules::at(past)?;
        if rules.protocol.has(Rule::IdsHash) {
            past.require_ids()?;
        }
        let limits = Limits::of(&rules);
        let effects = opening::effects(past, rules.protocol, template.time_ms)?;
        Ok(Self {
            executor,
            past,
            pace: &Unhurried,
            rules,
            limits,
            template,
            size: BlockSize::default(),
            entries: Vec::new(),
            list: Cow::default(),
            effects,
            receipts: ReceiptList::default(),
            charges: Vec::new(),
            decided: HashSet::new(),
            wasted: Work::default(),
        })
    }

    pub(super) fn with_pace(mut self, pace: &'a dyn Pace) -> Self {
        self.pace = pace;
        self
    }

    /// Sets the transaction limit: the builder stops accepting batches once it has taken this many more transactions.
    /// Transactions in rejected batches count too.
    pub(super) fn allow(&mut self, transactions: usize) {
        let transactions = self.size.transactions.saturating_add(transactions);
        self.limits = Limits { transactions, ..Limits::of(&self.rules) };
    }

    /// Sets the limits for the next window of a side queue, with which a block begins: half of each of the block's.
    pub(super) fn allow_side_window(&mut self) {
        let Limits { entries, bytes, work, .. } = Limits::of(&self.rules);
        let (done, work) = (self.size.transactions, work.halved());
        let more = side_window(done, self.size.work.thousandths_of(work), self.pace.elapsed_ms());
        self.limits =
            Limits { entries: entries.div_ceil(2), bytes: bytes / 2, transactions: done + more, work };
    }

    /// Disables the size limits for a replay. They were enforced before the block became final.
    pub(super) fn without_limits(mut self) -> Self {
        self.limits = Limits::NONE;
        self
    }

    /// Makes this the block of a relaunch, whose size no setting limits.
    pub(super) fn for_relaunch(mut self) -> Self {
        self.rules.is_relaunch = true;
        self.rules.max_bytes = limits::BLOCK_BYTES;
        self.without_limits()
    }

    /// Declares the complete list of entries in advance. If the entries pushed later differ from this list, the caller
    /// must discard the block.
    pub(super) fn with_list(mut self, list: &'a EntryList) -> Self {
        self.list = Cow::Borrowed(list);
        self
    }

    /// Whether the block's limits leave room for the batch.
    pub(super) fn has_room(&self, batch: &Batch) -> bool {
        self.limits.have_room(self.size, batch)
    }

    /// Whether the block also has room for the batch's record, which is known only after execution.
    pub(super) fn has_room_for_record(&self, batch: &Batch, result: &BatchResult) -> bool {
        let record = if result.verdict.is_ok() { result.answered.record_bytes } else { 0 };
        record == 0
            || (self.size.record_bytes + record <= limits::RECORD_BYTES
                && self.size.bytes + 1 + batch.encoded_len() + record <= self.rules.max_bytes)
    }

    pub(super) fn is_external(&self, batch: &Batch) -> Result<bool, StoreError> {
        self.rules.is_external(self.past, batch)
    }

    pub(super) fn processor_ms(&self) -> u64 {
        self.rules.processor_ms
    }

    /// Whether the batch is committed or finally rejected, or was decided earlier in this block.
    pub(super) fn is_decided(&self, batch: &Batch) -> Result<bool, StoreError> {
        Ok(self.decided.contains(&batch.id) || self.past.is_closed(batch)?)
    }

    /// Takes as many items as fit into the block, assuming that all their batches are valid. Stops before a duplicate
    /// batch, because its handling depends on the outcomes of the earlier batches.
    ///
    /// An external batch is the only batch of its window, and so is never [guessed](Self::guess).
    pub(super) fn window<T>(
        &self,
        items: &mut Peekable<impl Iterator<Item = Result<T, StoreError>>>,
        batch_of: impl Fn(&T) -> Option<&Batch>,
    ) -> Result<Vec<T>, StoreError> {
        let mut size = self.size;
        let mut ids = HashSet::new();
        let mut window = Vec::new();
        let mut is_external = false;
        while !is_external && let Some(next) = items.peek() {
            if let Some(batch) = next.as_ref().ok().and_then(&batch_of) {
                is_external = self.is_external(batch)?;
                let is_apart = is_external && !ids.is_empty();
                if is_apart || !self.limits.have_room(size, batch) || !ids.insert(batch.id) {
                    break;
                }
                size.add(1 + batch.encoded_len(), batch.transactions.len());
            }
            window.extend(items.next().transpose()?);
        }
        Ok(window)
    }

    /// The result of the next batch, if executing it ahead was worthwhile and right.
    pub(super) fn guess(&mut self, ahead: &mut Ahead<'_>) -> Option<BatchResult> {
        // Each batch of block 0 selects the rules for the next.
        let helpers = self.executor.helpers.as_ref().filter(|_| !self.past.parent().is_empty())?;
        let mut wasted = self.wasted;
        let ground = Ground {
            scope: self.scope(),
            past: self.past,
            effects: &self.effects,
            work: self.size.work,
            most_work: self.limits.work,
        };
        let guess = ahead.next(helpers, &ground, &mut wasted);
        self.wasted = wasted;
        guess
    }

    /// Executes the next batch. The block is unchanged until the result is pushed.
    pub(super) fn execute(
        &mut self,
        batch: &Batch,
        answers: &mut Answers<'_>,
    ) -> Result<BatchResult, Interruption> {
        if self.past.parent().is_empty() {
            // Block 0 has no parent that could select its rules. It takes them from its own earlier batches, so that a
            // network can begin with any protocol by the ordinary votes. Protocols 1 and 2 need only one batch.
            let voted = self.effects.changes.get(&setting::address(setting::PROTOCOL));
            self.rules.protocol =
                Protocol::read(voted.and_then(Option::as_deref)).map_err(StoreError::from)?;
        }
        self.scope().execute(&Before::new(self.past, &self.effects), batch, answers)
    }

    fn scope(&self) -> BlockScope<'_> {
        BlockScope {
            registry: &*self.executor.registry,
            rules: &self.rules,
            network_id: self.template.network_id,
            time_ms: self.template.time_ms,
            pace: self.pace,
        }
    }

    pub(super) fn push(&mut self, batch: Arc<Batch>, result: BatchResult) {
        self.size.work += result.work;
        if let Some(helpers) = &self.executor.helpers {
            helpers.rounds.lock().observe(result.work);
        }
        let transactions = batch.transactions.len();
        let (charge, entry) = match result.verdict {
            Err(rejection) => {
                let entry = Entry::Rejection(*rejection);
                (self.charge(&entry, Written::default()).identified_as(&batch), entry)
            }
            Ok(effects) => {
                let receipt_bytes = effects.receipts.encoded.iter().map(|(_, receipt)| receipt.len()).sum();
                self.receipts.append(effects.receipts);
                let written = Written { receipt_bytes, ..self.effects.add(&batch, effects.changes) };
                self.size.record_bytes += result.answered.record_bytes;
                let entry = Entry::accepted(batch, Record::of(result.answered.receipts));
                (self.charge(&entry, written), entry)
            }
        };
        self.charges.push(charge.with_work(result.work));
        self.push_entry(entry, transactions);
    }

    pub(super) fn push_rejection(&mut self, rejection: Rejection) {
        let entry = Entry::Rejection(rejection);
        self.charges.push(self.charge(&entry, Written::default()));
        self.push_entry(entry, 0);
    }

    fn charge(&self, entry: &Entry, written: Written) -> Charge {
        // No outcome may depend on a charge, so a failed lookup counts as no earlier rejection.
        let was_rejected =
            |rejection: &Rejection| self.past.has_rejection_above(&rejection.batch, 0).unwrap_or(false);
        Charge::of(entry, written, entry.rejection().is_some_and(was_rejected))
    }

    fn push_entry(&mut self, entry: Entry, transactions: usize) {
        self.decided.insert(entry.batch_id());
        self.size.add(entry.encoded_len(), transactions);
        if let Cow::Owned(list) = &mut self.list {
            list.push(&entry);
        }
        self.entries.push(entry);
    }

    /// Returns the new committee if this block changes the committee, that is, if the committee in the resulting state
    /// differs from the one that votes on the block (SPEC 3.16 E1).
    fn next_committee(&self) -> Option<Topology> {
        let committee = committee_in(self.effects.changes.get(&COMMITTEE_ADDRESS)?.as_ref()?)?;
        (self.rules.protocol.has(Rule::CommitteeChanges) && committee.cfg_hash() != self.template.cfg_hash)
            .then_some(committee)
    }

    /// Completes the block, filling in its parent's id and the roots computed by execution.
    pub(super) fn finish(self) -> Result<Executed, StoreError> {
        let next_committee = self.next_committee();
        let parent = self.past.header()?;
        let height = parent.as_ref().map_or(0, |parent| parent.height + 1);
        let tree = self.past.update_tree(height, &self.effects.changes)?;
        let parent_id = parent.as_ref().map_or(BlockId::ZERO, BlockHeader::id);
        let ids = IdList::of(&parent_id, &self.entries);
        let ids_before = match parent {
            Some(BlockHeader { ids_hash: Some(hash), .. }) => Some(hash),
            Some(_) if self.rules.protocol.has(Rule::IdsHash) => Some(self.past.ids_hash()?),
            _ => None,
        };
        let header = BlockHeader {
            network_id: self.template.network_id,
            epoch: self.template.epoch,
            view: self.template.view,
            height,
            parent: parent_id,
            proposer: self.template.proposer,
            time_ms: self.template.time_ms,
            entry_count: count(self.entries.len()),
            receipt_count: count(self.receipts.leaves.len()),
            entries_root: self.list.root(),
            state_root: tree.root,
            receipts_root: roots::root(&self.receipts.leaves),
            cfg_hash: self.template.cfg_hash,
            next_cfg_hash: next_committee.as_ref().map(Topology::cfg_hash),
            ids_hash: ids_before.map(|before| ids.hash_after(&before)),
        };
        let charges = charge::share_block(self.charges, Some(tree.stored_bytes()));
        let block = Block { header, entries: self.entries };
        Ok(Executed {
            id: block.id(),
            next_epoch: next_committee
                .and_then(|topology| Epoch::after(&block.header, topology))
                .map(Arc::new),
            body: Block::encode_parts(&block.header, self.list.as_bytes()).into(),
            block,
            effects: self.effects,
            tree,
            receipts: self.receipts.encoded,
            charges,
            ids,
            keys: OnceLock::new(),
            decided: self.decided,
            keep_versions: self.rules.keep_versions,
        })
    }

    /// Completes the block and compares its header with `header`. If the headers are equal, so are the blocks.
    pub(super) fn finish_as(self, header: &BlockHeader) -> Result<Executed, CheckError> {
        let executed = self.finish()?;
        let ours = executed.header();
        if ours == header {
            return Ok(executed);
        }
        let what = [
            ("the height", ours.height == header.height),
            ("the parent", ours.parent == header.parent),
            ("the entries root", ours.entries_root == header.entries_root),
            ("the receipts root", ours.receipts_root == header.receipts_root),
            ("the state root", ours.state_root == header.state_root),
            ("the ids hash", ours.ids_hash == header.ids_hash),
        ];
        let first = what.iter().find(|(_, equal)| !equal).map_or("the header", |(what, _)| *what);
        Err(CheckError::Differs { height: header.height, what: format!("execution disagrees on {first}") })
    }
}

fn count(len: usize) -> u32 {
    u32::try_from(len).expect("invariant: the block size bounds entry and receipt counts")
}
