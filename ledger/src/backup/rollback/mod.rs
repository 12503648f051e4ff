//! Rolls the files of a stopped node back to a block that the members agreed on. Everything above that block is
//! removed, and the network continues under a new id, so that all old votes are void.
//!
//! Each store is rolled back in one transaction, which also writes the new network id into the store's meta record. The
//! network file is updated first and the block store last. If the process dies in between, the node refuses to start,
//! because the block store is behind the network file. When the rollback is run again, the stores' network ids show
//! which of them still need to be rolled back.
//!
//! If a store has several files, the transaction runs on the file that contains the agreed block, which becomes the
//! store's newest file again. Once the transaction commits, the later files are no longer part of the store, even if
//! the process dies before removing them.

mod blocks;
mod receipts;
mod state;
#[cfg(test)]
mod tests;
mod votes;

use std::path::Path;

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::{
    Address, Block, BlockHeader, Epoch, Lineage, NetworkId, PublicKey, Rollback, Transaction,
};

use super::page_walk;
use super::progress::OnAdvance;
use crate::chain::{LedgerError, open_id_log};
use crate::ids::IdLog;
use crate::place::{Head, TransactionPlace};
use crate::snapshot::Marker;
use crate::state_file;
use crate::store::{
    ConsensusFile, Durability, File, FileKind, FileLock, FileOptions, NumberedStore, StoreError, Writer,
    epochs, lineage, schema,
};

const PAST_ALL_HORIZONS: &str = "If no node can go back that far, use a replica of the archive instead \
                                 (docs/operate/snapshots.md, Rolling back past the horizon)";

/// Decides which records of the vote store survive a rollback. The records are opaque to the ledger; the consensus
/// crate defines them.
pub trait Votes {
    /// Whether an intact record is kept after a rollback to block `last`.
    fn outlives(&self, key: &[u8], record: Bytes, last: &BlockHeader) -> bool;

    /// The initial records to write under the new network id, for a chain that ends with block `last`.
    fn fresh(&self, last: &BlockHeader) -> Vec<(Vec<u8>, Vec<u8>)>;
}

/// The files of a stopped node, locked for a rollback.
pub struct Rollbacks {
    block: NumberedStore,
    merkle: File,
    receipts: NumberedStore,
    ids: Option<IdLog>,
    options: FileOptions,
    consensus: ConsensusFile,
    /// The rollbacks recorded in the block store.
    stored: Lineage,
    head: Head,
    _lock: FileLock,
}

/// What a rollback removes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Undone {
    /// The block that becomes the head.
    pub to: BlockHeader,
    /// The epoch in which the network continues. `None` stands for epoch 0.
    pub epoch: Option<Epoch>,
    /// The number of blocks removed.
    pub blocks: u64,
    /// The number of committed batches in the removed blocks.
    pub batches: u64,
    /// The number of transactions in those batches.
    pub transactions: u64,
    /// How many of them enrol, change or remove a user.
    pub user_changes: u64,
    /// The admin keys that may stop acting, each after its member's id.
    pub admin_keys: Vec<(PublicKey, PublicKey)>,
    /// The height of the lowest removed block that is a relaunch.
    pub relaunch: Option<u64>,
}

/// A value in the state, before and after the blocks that a rollback removes. An absent value is empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UndoneValue {
    /// The value at the agreed block. `None` if that state is no longer kept.
    pub kept: Option<Bytes>,
    pub newest: Bytes,
    /// The time of the block whose state contains `newest`.
    pub time_ms: u64,
}

impl Rollbacks {
    /// Opens the files of a data directory, with memory maps of `map_bytes`. `network` is the lineage in the network
    /// file.
    pub fn open(directory: &Path, map_bytes: usize, network: &Lineage) -> Result<Self, LedgerError> {
        Self::open_with_progress(directory, map_bytes, network, &mut |_| {})
    }

    /// Like [`Self::open`], and reports the check of the files' pages.
    pub fn open_with_progress(
        directory: &Path,
        map_bytes: usize,
        network: &Lineage,
        progress: &mut OnAdvance<'_>,
    ) -> Result<Self, LedgerError> {
        let lock = FileLock::take(&directory.join("node.lock"))?;
        Marker::refuse(directory)?;
        // Check the pages first, because reading a damaged one could crash LMDB.
        FileKind::ALL.into_iter().try_for_each(|kind| page_walk::check_store(directory, kind, progress))?;
        let options = FileOptions { durability: Durability::EveryCommit, map_bytes, must_exist: true };
        let open = |path: &Path| File::open(path, options);
        let block = NumberedStore::open_blocks(directory, &open)?;
        let of_blocks = schema::network_of(block.newest(), FileKind::Block)?;
        let stored = lineage::read(block.newest())?.unwrap_or_else(|| network.first().into());
        if of_blocks != stored.current() || !(stored.is_begin_of(network) || network.is_begin_of(&stored)) {
            let found = of_blocks;
            let expected = network.current();
            return Err(
                StoreError::OtherNetwork { file: block.newest().name().to_owned(), found, expected }.into()
            );
        }
        let head = block.last().head()?;
        let merkle = open(&directory.join(FileKind::Merkle.file_name()))?;
        let receipts = NumberedStore::open_receipts(&block, &open)?;
        let consensus = open(&directory.join(FileKind::Consensus.file_name()))?;
        let of_votes = schema::network_of(&consensus, FileKind::Consensus)?;
        let (consensus, _) = ConsensusFile::new(consensus, of_votes)?;
        let ids = open_id_log(directory, &block)?;
        Ok(Self { block, merkle, receipts, ids, options, consensus, stored, head, _lock: lock })
    }

    /// The completed rollbacks, with the network ids before and after them.
    pub fn stored(&self) -> &Lineage {
        &self.stored
    }

    pub fn head(&self) -> Head {
        self.head
    }

    pub fn newest_block(&self) -> Result<Block, StoreError> {
        self.block.read_block(self.head.height)
    }

    /// Returns what a rollback would remove, and writes nothing. Fails if the chain does not contain the target block,
    /// if the state after that block does not match the block's header, or if a store belongs to another network.
    pub fn check(&self, rollback: &Rollback) -> Result<Undone, LedgerError> {
        let Rollback { height, block } = *rollback;
        if height > self.head.height {
            return Err(LedgerError::Rollback(format!(
                "this node's newest block is {}, below height {height}. Start the node so that it commits all blocks \
                 that it knows to be final. If that is not enough, empty this node's data folder, except for \
                 private-01.lmdb, and start it with the network file of a node that was rolled back; see \
                 docs/operate/recovery.md",
                self.head.height
            )));
        }
        if let Some(horizon) = self.horizon_above(height)? {
            return Err(LedgerError::Rollback(format!(
                "this node cannot return to height {height}: it does not store the old blocks, and its horizon is \
                 block {horizon}. Roll back and start another node, then run `dgt snapshot install URL --block \
                 {block} --network FILE --replace` here, with that node's URL and network file. {PAST_ALL_HORIZONS}"
            )));
        }
        let to = match self.block.base_over(height) {
            Some(base) => base.header().clone(),
            None => self.block.read_block(height)?.header,
        };
        if to.id() != block {
            return Err(LedgerError::Rollback(format!(
                "the block at height {height} is {}, not {block}: is it the same chain?",
                to.id()
            )));
        }
        check_reopening(&self.block, height)?;
        check_reopening(&self.receipts, height)?;
        state::check_root(&self.merkle, &to)?;
        let after = self.stored.clone().then(*rollback);
        for (file, kind) in [
            (self.consensus.file(), FileKind::Consensus),
            (&self.merkle, FileKind::Merkle),
            (self.receipts.newest(), FileKind::Receipts),
        ] {
            self.is_done(file, kind, &after)?;
        }
        let epoch = epochs::after(self.block.newest(), &to)?;
        let mut undone = Undone {
            to,
            epoch,
            blocks: self.head.height - height,
            batches: 0,
            transactions: 0,
            user_changes: 0,
            admin_keys: state::admin_keys_above(&self.merkle, height)?,
            relaunch: None,
        };
        for height in height + 1..=self.head.height {
            let block = self.block.read_block(height)?;
            undone.relaunch = undone.relaunch.or(block.relaunch_transaction().map(|_| height));
            undone.batches += block.batches().count() as u64;
            undone.transactions += u64::from(block.header.receipt_count);
            let transactions = block.batches().flat_map(|batch| &batch.transactions);
            undone.user_changes +=
                transactions.filter(|it| it.header.family_name == ledger_types::user::FAMILY).count() as u64;
        }
        Ok(undone)
    }

    /// Calls `visit` with each transaction above `height`, and its receipt. After a power loss or an interrupted
    /// rollback, the receipt may be missing.
    pub fn for_each_undone(
        &self,
        height: u64,
        mut visit: impl FnMut(&Transaction, Option<&Receipt>),
    ) -> Result<(), StoreError> {
        for height in height + 1..=self.head.height {
            let block = self.block.read_block(height)?;
            let file = self.receipts.at(height);
            let receipts = file.read()?;
            for (place, transaction) in TransactionPlace::all(&block) {
                let receipt = receipts.get_copy(&schema::receipt(place))?.map(Receipt::decode).transpose();
                let receipt = receipt.map_err(|error| {
                    StoreError::damaged(file.name(), format!("a receipt of block {height}"), error)
                })?;
                visit(transaction, receipt.as_ref());
            }
        }
        Ok(())
    }

    /// What a rollback to `height` does to the value at an address. `None` if no later state is stored.
    pub fn undone_value(&self, address: &Address, height: u64) -> Result<Option<UndoneValue>, LedgerError> {
        let Some(head) = Head::of(&self.merkle)?.filter(|head| head.height > height) else { return Ok(None) };
        let view = self.merkle.read()?;
        let at = |height: u64| {
            let value = state_file::StateView::new(&view).value(address, height);
            value
                .map(Option::unwrap_or_default)
                .map_err(|error| state_file::store_error(self.merkle.name(), &error))
        };
        Ok(Some(UndoneValue {
            kept: (height >= state_file::oldest(&view)?).then(|| at(height)).transpose()?,
            newest: at(head.height)?,
            time_ms: self.block.header(head.height.min(self.head.height))?.time_ms,
        }))
    }

    /// The lowest block that these files can return to, if `height` is below it. A node with a base cannot compute a
    /// state that it no longer keeps. It can return to the base itself: if all nodes have installed the same snapshot,
    /// there is no other block.
    fn horizon_above(&self, height: u64) -> Result<Option<u64>, StoreError> {
        let Some(base) = self.block.base() else { return Ok(None) };
        let horizon = state_file::oldest(&self.merkle.read()?)?.max(base.height());
        Ok((horizon > height).then_some(horizon))
    }

    /// Runs the rollback. If this fails or the process dies, calling it again resumes the rollback.
    pub fn run(self, rollback: &Rollback, votes: &dyn Votes) -> Result<(), LedgerError> {
        self.run_keeping(rollback, rollback, votes)
    }

    /// Like [`Self::run`], but the files may also end below the agreed block. They then keep all their blocks, and the
    /// node fetches the rest. An interrupted call cannot be resumed, so the files must be a temporary copy.
    pub fn adopt(self, rollback: &Rollback, votes: &dyn Votes) -> Result<(), LedgerError> {
        if let Some(horizon) = self.horizon_above(rollback.height)? {
            return Err(LedgerError::Rollback(format!(
                "the backup does not contain the old blocks needed for the rollback: its horizon is block {horizon}. \
                 Restore a backup that was made after the rollback. If there is none, restore this one with \
                 --no-ledger, and run `dgt snapshot install URL --block BLOCK --network FILE --replace`. \
                 {PAST_ALL_HORIZONS}"
            )));
        }
        let Head { height, id: block, .. } = self.head;
        let kept = if height < rollback.height { Rollback { height, block } } else { *rollback };
        self.run_keeping(&kept, rollback, votes)
    }

    /// Removes the blocks above `kept`, and records `rollback`.
    fn run_keeping(
        mut self,
        kept: &Rollback,
        rollback: &Rollback,
        votes: &dyn Votes,
    ) -> Result<(), LedgerError> {
        let to = self.check(kept)?.to;
        let head = Head { height: to.height, id: kept.block, state_root: to.state_root };
        let after = self.stored.clone().then(*rollback);
        let network_id = after.current();
        let has_receipts_to_undo = !self.is_done(self.receipts.newest(), FileKind::Receipts, &after)?;
        // An older program may have left lists of another fork.
        let common = self.ids.as_ref().map(|ids| ids.common_end(&self.block)).transpose()?;
        self.block = self.block.reopen_at(to.height, self.options)?;
        self.receipts = self.receipts.reopen_at(to.height, self.options)?;
        if !self.is_done(self.consensus.file(), FileKind::Consensus, &after)? {
            let changes = votes::changes(&self.consensus, &to, votes)?;
            self.consensus.begin_anew(network_id, &changes)?;
        }
        if !self.is_done(&self.merkle, FileKind::Merkle, &after)? {
            state::truncate(&self.merkle, &head, network_id)?;
        }
        if has_receipts_to_undo {
            receipts::truncate(self.receipts.newest(), &self.block, &head, network_id)?;
        }
        self.receipts.remove_leftovers()?;
        if let Some((ids, common)) = self.ids.as_ref().zip(common) {
            ids.truncate(common.next.min(to.height + 1), network_id)?;
        }
        blocks::truncate(&self.block, &to, &after)?;
        self.block.remove_leftovers()?;
        // Check again that the state matches the block's header, now that the rollback is complete.
        state::check_root(&self.merkle, &to)
    }

    /// Whether a store has already been rolled back, judging by its network id.
    fn is_done(&self, file: &File, kind: FileKind, after: &Lineage) -> Result<bool, StoreError> {
        match schema::network_of(file, kind)? {
            found if found == after.current() => Ok(true),
            found if found == self.stored.current() => Ok(false),
            found => {
                let expected = self.stored.current();
                Err(StoreError::OtherNetwork { file: file.name().to_owned(), found, expected })
            }
        }
    }
}

/// Fails if the rollback would write to a closed file that the operator has archived or made read-only.
fn check_reopening(store: &NumberedStore, height: u64) -> Result<(), LedgerError> {
    let Some(closed) = store.closed().nth(store.index_at(height)) else { return Ok(()) };
    let path = closed.file.path();
    if path.is_symlink() || rustix::fs::access(path, rustix::fs::Access::WRITE_OK).is_err() {
        return Err(LedgerError::Rollback(format!(
            "{} contains block {height} and must be modified, but it is a symbolic link or read-only: replace it \
             with a writable copy first",
            closed.name
        )));
    }
    Ok(())
}

/// Completes a store's rollback transaction: writes the new network id, and makes `to` the head unless the
/// store's head is already lower.
fn finish(
    writer: &mut Writer<'_>,
    (file, kind): (&File, FileKind),
    to: &Head,
    network_id: NetworkId,
) -> Result<(), StoreError> {
    if Head::of(file)?.is_some_and(|head| head.height > to.height) {
        writer.put(schema::HEAD, &to.encode())?;
    }
    writer.put(schema::META, &schema::meta(kind, network_id))
}
