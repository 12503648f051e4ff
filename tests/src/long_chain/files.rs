//! Writes generated blocks. Each file pair's index records are collected in memory first, so that all records can be
//! appended in key order.

use std::path::{Path, PathBuf};

use anyhow::Result;
use ledger::state::tree;
use ledger::state_file::{self, StateView};
use ledger::store::{Durability, File, FileKind, FileName, StoreError, Writer, free_bytes};
use ledger_types::{Block, BlockHeader};

use super::contents::{BatchIds, Changes, Contents};

const META: &[u8] = &[0];
const HEAD: &[u8] = &[1];
const BLOCK_TAG: u8 = 2;
const RECEIPT_TAG: u8 = 3;
const OPEN_FORMAT: u32 = 4;
const CLOSED_FORMAT: u32 = 6;

pub(super) struct ChainFiles {
    directory: PathBuf,
    number: u16,
    block: File,
    receipts: File,
    merkle: File,
    head: BlockHeader,
    /// The state changes, which are the same for every block.
    changes: Changes,
    block_ids: Table<3, 64, 8>,
    batch_ids: Table<4, 64, 12>,
    transaction_ids: Table<5, 64, 16>,
    content_hashes: Table<6, 32, 16>,
}

impl ChainFiles {
    /// Opens a node's files so that generated blocks can be appended. The node's chain must consist of exactly
    /// `blocks`.
    pub(super) fn open(directory: &Path, blocks: &[Block; 2], changes: Changes) -> Result<Self> {
        let mut files = Self {
            directory: directory.to_owned(),
            number: 1,
            block: open(directory, FileKind::Block, 1)?,
            receipts: open(directory, FileKind::Receipts, 1)?,
            merkle: open(directory, FileKind::Merkle, 1)?,
            head: blocks[0].header.clone(),
            changes,
            block_ids: Table::default(),
            batch_ids: Table::default(),
            transaction_ids: Table::default(),
            content_hashes: Table::default(),
        };
        // Clear the block file and rewrite both blocks. The existing index records would prevent appending in key
        // order.
        let mut writer = files.block.write()?;
        writer.clear()?;
        writer.commit()?;
        for block in blocks {
            files.head = block.header.clone();
            files.append_block(&block.encode(), &block.batches().map(BatchIds::of).collect::<Vec<_>>())?;
        }
        Ok(files)
    }

    pub(super) fn append(&mut self, contents: &Contents) -> Result<()> {
        let height = self.head.height + 1;
        self.head = BlockHeader {
            view: self.head.view + 1,
            height,
            parent: self.head.id(),
            time_ms: self.head.time_ms + 1,
            entry_count: contents.batches.len() as u32,
            receipt_count: contents.receipts.len() as u32,
            entries_root: contents.entries_root,
            receipts_root: contents.receipts_root,
            ..self.head
        };
        self.append_block(&Block::encode_parts(&self.head, &contents.entries), &contents.batches)?;
        self.receipts.change(|writer| {
            let batches = contents.batches.iter().enumerate();
            let places = batches.flat_map(|(entry, batch)| {
                (0..batch.transactions.len()).map(move |index| place(height, entry, index))
            });
            places
                .zip(&contents.receipts)
                .try_for_each(|(place, receipt)| append(writer, RECEIPT_TAG, &place, receipt))
        })?;
        let tree = tree::update(&StateView::new(&self.merkle.read()?), height, &self.changes)?;
        Ok(self.merkle.change(|writer| state_file::put(writer, &self.changes, &tree))?)
    }

    fn append_block(&mut self, body: &[u8], batches: &[BatchIds]) -> Result<(), StoreError> {
        let height = self.head.height;
        let id = self.head.id();
        self.block_ids.0.push((id.0, place(height, 0, 0)));
        for (entry, batch) in batches.iter().enumerate() {
            self.batch_ids.0.push((batch.id.0, place(height, entry, 0)));
            for (index, (id, content)) in batch.transactions.iter().enumerate() {
                self.transaction_ids.0.push((id.0, place(height, entry, index)));
                self.content_hashes.0.push((content.0, place(height, entry, index)));
            }
        }
        self.block.change(|writer| append(writer, BLOCK_TAG, &height.to_be_bytes(), &[&id.0, body].concat()))
    }

    /// Closes the current pair and opens the next. Moves the closed receipts file to the folder `spill` if that folder
    /// has enough free space.
    pub(super) fn begin_next_pair(&mut self, spill: Option<&Path>) -> Result<()> {
        self.complete_pair(CLOSED_FORMAT)?;
        let closed = self.receipts.path();
        if let Some(spill) = spill
            && free_bytes(spill)? > closed.metadata()?.len()
        {
            let target = spill.join(self.receipts.name());
            std::fs::copy(closed, &target)?;
            std::fs::remove_file(closed)?;
            std::os::unix::fs::symlink(target, closed)?;
        }
        self.number += 1;
        self.block = open(&self.directory, FileKind::Block, self.number)?;
        self.receipts = open(&self.directory, FileKind::Receipts, self.number)?;
        Ok(())
    }

    /// Completes the open files and returns the header of the last block.
    pub(super) fn finish(mut self) -> Result<BlockHeader, StoreError> {
        self.complete_pair(OPEN_FORMAT)?;
        self.complete(&self.merkle, FileKind::Merkle, OPEN_FORMAT)?;
        Ok(self.head)
    }

    fn complete_pair(&mut self, format: u32) -> Result<(), StoreError> {
        // A node writes the block id index immediately and defers only the other indexes, so write all block ids now.
        self.block_ids.write_due(&self.block, u64::MAX)?;
        self.batch_ids.write_due(&self.block, self.head.height)?;
        self.transaction_ids.write_due(&self.block, self.head.height)?;
        self.content_hashes.write_due(&self.block, self.head.height)?;
        self.complete(&self.block, FileKind::Block, format)?;
        self.complete(&self.receipts, FileKind::Receipts, format)
    }

    fn complete(&self, file: &File, kind: FileKind, format: u32) -> Result<(), StoreError> {
        let head = &self.head;
        let meta = [&b"dgt\0"[..], &[kind as u8], &format.to_be_bytes(), &head.network_id.0].concat();
        file.change(|writer| {
            writer.put(META, &meta)?;
            writer.put(HEAD, &[&head.height.to_be_bytes()[..], &head.id().0, &head.state_root.0].concat())
        })?;
        if format == CLOSED_FORMAT {
            let records = file.read()?.len()?.to_be_bytes();
            file.change(|writer| writer.put(META, &[&meta[..], &records].concat()))?;
        }
        file.sync()
    }
}

/// The index records of one table that have yet to be written. Each record maps an id of `ID` bytes to a position in
/// the chain. The position is truncated to `VALUE` bytes when it is written.
#[derive(Default)]
struct Table<const TAG: u8, const ID: usize, const VALUE: usize>(Vec<([u8; ID], [u8; 16])>);

impl<const TAG: u8, const ID: usize, const VALUE: usize> Table<TAG, ID, VALUE> {
    /// Writes the records that a node would have written by height `head`. A node divides the ids into 64 ranges and
    /// flushes one range with each block.
    fn write_due(&mut self, file: &File, head: u64) -> Result<(), StoreError> {
        let is_due = |(id, place): &([u8; ID], [u8; 16])| {
            let height = (u128::from_be_bytes(*place) >> 64) as u64;
            height + u64::from(id[0] / 4).wrapping_sub(height) % 64 <= head
        };
        self.0.sort_unstable();
        for chunk in self.0.chunks(50_000) {
            file.change(|writer| {
                let mut due = chunk.iter().filter(|record| is_due(record));
                due.try_for_each(|(id, place)| append(writer, TAG, id, &place[..VALUE]))
            })?;
        }
        self.0.retain(|record| !is_due(record));
        Ok(())
    }
}

fn place(height: u64, entry: usize, index: usize) -> [u8; 16] {
    (u128::from(height) << 64 | (entry as u128) << 32 | index as u128).to_be_bytes()
}

fn append(writer: &mut Writer<'_>, tag: u8, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
    writer.append(&[&[tag], key].concat(), value)
}

fn open(directory: &Path, kind: FileKind, number: u16) -> Result<File, StoreError> {
    File::open_growing(&FileName { kind, number }.path_in(directory), Durability::OnlySync, 0)
}
