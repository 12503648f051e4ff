//! Checks the block store: the blocks and their index.

use data_encoding::HEXLOWER;
use ledger_types::{Block, BlockHeader, BlockId, Entry, Epoch, Lineage};

use super::audit::{Audit, Scattered};
use super::epochs::EpochCheck;
use crate::backup::read_ahead::for_each_merged;
use crate::chain::GenesisBlock;
use crate::index::{ChainPosition as _, Id, written_at};
use crate::place::{BatchPlace, Head, TransactionPlace};
use crate::roots;
use crate::store::{Base, File, FileKind, NumberedStore, StoreError, lineage, schema};

/// Checks the blocks in order, starting at block 0 or above the base.
pub(super) struct BlockCheck<'a> {
    store: &'a NumberedStore,
    /// One audit per file.
    audits: Vec<Audit<'a>>,
    lineage: &'a Lineage,
    epochs: EpochCheck,
    head: Head,
    /// The height of the first block with an ids hash. The index ends before it.
    indexed: u64,
    /// The id of the previous block.
    parent: BlockId,
}

impl<'a> BlockCheck<'a> {
    pub(super) fn new(
        store: &'a NumberedStore,
        lineage: &'a Lineage,
        scattered: Scattered,
    ) -> Result<Self, StoreError> {
        let audits = store.iter().map(|numbered| audit_with_rollbacks(&numbered.file, lineage));
        let audits = audits.map(|audit| audit.map(|it| it.with(scattered))).collect::<Result<_, _>>()?;
        let head = store.last().head()?;
        let indexed = first_with_ids_hash(store, head.height)?;
        let mut check = Self {
            store,
            audits,
            lineage,
            epochs: EpochCheck::default(),
            head,
            indexed,
            parent: BlockId::ZERO,
        };
        for header in store.base().iter().flat_map(|base| &base.headers) {
            check.check_kept(header)?;
        }
        Ok(check)
    }

    /// Checks a header up to the base. The id log shows that it belongs to the chain.
    fn check_kept(&mut self, header: &BlockHeader) -> Result<(), StoreError> {
        let head = Head::of_header(header);
        if header.network_id != self.lineage.of_height(head.height)
            || self.lineage.agreed(head.height).is_some_and(|agreed| agreed != head.id)
        {
            return Err(
                self.audits[0].damaged(format!("header {}", head.height), "it belongs to another network")
            );
        }
        self.audits.iter().try_for_each(|audit| audit.expect_head(&head))?;
        self.parent = head.id;
        self.epochs.check(&mut self.audits, header)
    }

    pub(super) fn head(&self) -> Head {
        self.head
    }

    /// Checks the next block and all its index records.
    pub(super) fn check(&mut self, height: u64) -> Result<Block, StoreError> {
        let name = || format!("block {height}");
        let key = schema::block_by_height(height);
        let index = self.store.index_at(height);
        let audit = &self.audits[index];
        let record = audit.get(&key, name)?;
        let Some((id, _)) = record.split_first_chunk::<64>() else {
            return Err(audit.damaged(name(), "too short to contain a block id"));
        };
        let id = BlockId(*id);
        let block =
            Block::decode(record.slice(64..)).map_err(|error| audit.damaged(name(), error.to_string()))?;
        self.check_header(height, &id, &block).map_err(|reason| audit.damaged(name(), reason))?;
        self.audits[index].count(key[0], 1);
        // Every later file has a copy of the epoch records. A file that has no blocks yet also has a copy of the
        // previous file's head record.
        let audits = &mut self.audits[index..];
        let head = Head { height, id, state_root: block.header.state_root };
        audits.iter().try_for_each(|audit| audit.expect_head(&head))?;
        self.epochs.check(audits, &block.header)?;
        self.check_index(&id, &block)?;
        self.parent = id;
        Ok(block)
    }

    fn check_header(&self, height: u64, id: &BlockId, block: &Block) -> Result<(), &'static str> {
        let header = &block.header;
        let transactions: usize = block.batches().map(|batch| batch.transactions.len()).sum();
        let rules = [
            (block.id() == *id, "the header does not hash to the id"),
            (header.height == height, "the header has a different height"),
            (header.parent == self.parent, "the parent is not the previous block"),
            (header.network_id == self.lineage.of_height(height), "the header belongs to another network"),
            (
                self.lineage.agreed(height).is_none_or(|agreed| agreed == *id),
                "not the block that the members agreed to roll back to",
            ),
            (entries_root(&block.entries) == header.entries_root, "the entries do not hash to entries_root"),
            (
                u64::from(header.receipt_count) == transactions as u64,
                "receipt_count does not match the number of transactions",
            ),
        ];
        rules.iter().find(|(holds, _)| !holds).map_or(Ok(()), |(_, reason)| Err(*reason))
    }

    fn check_index(&mut self, id: &BlockId, block: &Block) -> Result<(), StoreError> {
        let height = block.header.height;
        let key = schema::height_by_block(id);
        self.audits[self.store.index_at(height)]
            .expect_scattered(&key, &height.to_be_bytes(), || format!("height of block {id}"))?;
        for (place, batch) in BatchPlace::all(block) {
            let name = || format!("position of batch {}", batch.id);
            self.expect_place(&batch.id, &place, name)?;
        }
        for (place, transaction) in TransactionPlace::all(block) {
            let name = || format!("position of transaction {}", transaction.id);
            self.expect_place(&transaction.id, &place, name)?;
            let name = || format!("content hash of transaction {}", transaction.id);
            self.expect_place(&transaction.content_hash(), &place, name)?;
        }
        Ok(())
    }

    /// Checks the index record of `id`. The record must exist if and only if the chain has reached the height at which
    /// the record is due to be written, before protocol 3.
    fn expect_place<I: Id>(
        &mut self,
        id: &I,
        place: &I::Place,
        name: impl Fn() -> String,
    ) -> Result<(), StoreError> {
        let written = written_at(place.height(), id);
        if written >= self.indexed {
            return Ok(());
        }
        self.audits[self.store.index_at(written)].expect_scattered(&id.key(), place.stored().as_ref(), name)
    }

    /// Checks that block 0 was created from `genesis`. The block's state root and receipts root are checked only when
    /// it is replayed.
    pub(super) fn check_genesis(
        &self,
        header: &BlockHeader,
        genesis: &GenesisBlock,
    ) -> Result<(), StoreError> {
        let entries: Vec<Entry> = genesis.batches.iter().map(|batch| Entry::Batch(batch.share())).collect();
        let same = header.cfg_hash == genesis.cfg_hash
            && header.time_ms == genesis.time_ms
            && header.entries_root == entries_root(&entries);
        if same {
            Ok(())
        } else {
            Err(self.audits[0].damaged("block 0".to_owned(), "not created from this network's genesis"))
        }
    }

    /// Whether the stored index has the sum of the one that the blocks produce. Call it after checking the head block.
    /// `progress` gets the number of records that were read, and the expected total.
    pub(super) fn settle_index(&mut self, progress: &mut dyn FnMut(u64, u64)) -> Result<bool, StoreError> {
        let tags = FileKind::Block.id_tags();
        let all: u64 = self.audits.iter().flat_map(|audit| tags.iter().map(|tag| audit.counted(*tag))).sum();
        let mut done = 0;
        for audit in &mut self.audits {
            let file = audit.file();
            for tag in tags {
                file.scan(&[*tag][..]..&[*tag + 1], |key, value| {
                    audit.settle(key, value);
                    done += 1;
                    progress(done, all);
                    Ok::<_, StoreError>(())
                })?;
            }
        }
        Ok(self.audits.iter().all(Audit::is_settled))
    }

    /// Completes the check and returns all epochs except epoch 0. Call it after checking the head block.
    pub(super) fn finish(self) -> Result<Vec<Epoch>, StoreError> {
        let epochs = self
            .epochs
            .finish(&self.audits[self.store.count() - 1], &self.store.header(self.head.height)?)?;
        self.audits.into_iter().try_for_each(Audit::finish)?;
        check_ids_are_unique(self.store)?;
        self.store.check_filters().map(|()| epochs)
    }
}

/// Starts the audit of a file. Checks that the file has a record of every rollback that led to the file's network id.
fn audit_with_rollbacks<'a>(file: &'a File, lineage: &Lineage) -> Result<Audit<'a>, StoreError> {
    let mut audit = Audit::new(file)?;
    let network_id = schema::network_of(file, FileKind::Block)?;
    let count = lineage.rollbacks().iter().position(|(_, id)| *id == network_id).map_or(0, |last| last + 1);
    for (number, (key, value)) in lineage::records(lineage).take(count).enumerate() {
        audit.expect(&key, &value, || format!("rollback {number}"))?;
    }
    // A closed file keeps the base that it had. That of the newest file was compared when the store was opened.
    audit.count(schema::BASE[0], Base::read(file)?.is_some().into());
    Ok(audit)
}

/// The height of the first block with an ids hash, or else the one above the head. With a base, it may be lower.
fn first_with_ids_hash(store: &NumberedStore, head: u64) -> Result<u64, StoreError> {
    let (mut low, mut high) = (store.first_height(), head.saturating_add(1));
    while low < high {
        let middle = low.midpoint(high);
        (low, high) =
            if store.header(middle)?.ids_hash.is_some() { (low, middle) } else { (middle + 1, high) };
    }
    Ok(low)
}

/// Checks that no id is indexed in two files. Other checks catch an id that was committed twice within one file,
/// because its index record is wrong for one of the two occurrences. Across two files, however, each file could have a
/// correct record. A block's id cannot occur twice, because it covers the block's height.
fn check_ids_are_unique(store: &NumberedStore) -> Result<(), StoreError> {
    if store.count() == 1 {
        return Ok(());
    }
    let twice = |key: &[u8], file: &File| {
        Err(StoreError::damaged(file.name(), HEXLOWER.encode(key), "this id also appears in a later file"))
    };
    let tags = [schema::BATCH_PLACE, schema::TRANSACTION_PLACE, schema::CONTENT_PLACE];
    tags.iter().try_for_each(|tag| for_each_merged(store, &[*tag], |_| {}, twice))
}

fn entries_root(entries: &[Entry]) -> ledger_types::Hash {
    let leaves: Vec<_> = entries.iter().map(|entry| roots::leaf(roots::ENTRIES, &entry.encode())).collect();
    roots::root(&leaves)
}
