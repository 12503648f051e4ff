//! Writes generated blocks, their receipts and their state.

use std::path::{Path, PathBuf};

use anyhow::Result;
use ledger::state::tree;
use ledger::state_file::{self, StateView};
use ledger::store::{Durability, File, FileKind, FileName, StoreError, Writer, free_bytes};
use ledger_types::codec::Encoder;
use ledger_types::hash::sha256;
use ledger_types::{Block, BlockHeader, Hash};

use super::contents::{BatchIds, Changes, Contents};

const META: &[u8] = &[0];
const HEAD: &[u8] = &[1];
const BLOCK_TAG: u8 = 2;
const HEIGHT_TAG: u8 = 3;
const RECEIPT_TAG: u8 = 3;
const OPEN_FORMAT: u32 = 4;
const OPEN_BLOCKS_FORMAT: u32 = 7;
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
}

impl ChainFiles {
    /// Opens a node's files so that generated blocks can be appended to its `head`.
    pub(super) fn open(directory: &Path, head: BlockHeader, changes: Changes) -> Result<Self> {
        Ok(Self {
            directory: directory.to_owned(),
            number: 1,
            block: open(directory, FileKind::Block, 1)?,
            receipts: open(directory, FileKind::Receipts, 1)?,
            merkle: open(directory, FileKind::Merkle, 1)?,
            head,
            changes,
        })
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
            ids_hash: self.next_ids_hash(&contents.batches),
            ..self.head
        };
        let id = self.head.id().0;
        let record = [&id[..], &Block::encode_parts(&self.head, &contents.entries)].concat();
        self.block.change(|writer| {
            append(writer, BLOCK_TAG, &height.to_be_bytes(), &record)?;
            append(writer, HEIGHT_TAG, &id, &height.to_be_bytes())
        })?;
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

    /// The ids hash of the head's child.
    fn next_ids_hash(&self, batches: &[BatchIds]) -> Option<Hash> {
        let key = |kind: u8, id: &[u8]| [&id[..4], &sha256(&[&[kind], id]).0[..20]].concat();
        let mut list = Encoder::new();
        list.raw(&key(0, &self.head.id().0));
        for (entry, batch) in (0..).zip(batches) {
            list.u32(entry).u32(batch.transactions.len() as u32).raw(&key(1, &batch.id.0));
            for (id, content) in &batch.transactions {
                list.raw(&key(2, &id.0)).raw(&key(3, &content.0));
            }
        }
        Some(sha256(&[b"dgt-ids", &self.head.ids_hash?.0, list.as_bytes()]))
    }

    /// Closes the current pair and opens the next. Moves the closed receipts file to the folder `spill` if that folder
    /// has enough free space.
    pub(super) fn begin_next_pair(&mut self, spill: Option<&Path>) -> Result<()> {
        self.complete(&self.block, FileKind::Block, CLOSED_FORMAT)?;
        self.complete(&self.receipts, FileKind::Receipts, CLOSED_FORMAT)?;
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
    pub(super) fn finish(self) -> Result<BlockHeader, StoreError> {
        self.complete(&self.block, FileKind::Block, OPEN_BLOCKS_FORMAT)?;
        self.complete(&self.receipts, FileKind::Receipts, OPEN_FORMAT)?;
        self.complete(&self.merkle, FileKind::Merkle, OPEN_FORMAT)?;
        Ok(self.head)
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

fn place(height: u64, entry: usize, index: usize) -> [u8; 16] {
    (u128::from(height) << 64 | (entry as u128) << 32 | index as u128).to_be_bytes()
}

fn append(writer: &mut Writer<'_>, tag: u8, key: &[u8], value: &[u8]) -> Result<(), StoreError> {
    writer.append(&[&[tag], key].concat(), value)
}

fn open(directory: &Path, kind: FileKind, number: u16) -> Result<File, StoreError> {
    File::open_growing(&FileName { kind, number }.path_in(directory), Durability::OnlySync, 0)
}
