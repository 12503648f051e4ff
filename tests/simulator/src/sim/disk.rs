//! The files of a node: its vote store, `keys/vote-generation` and its block store.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use consensus::guard::Incarnation;
use consensus::message::{BlockRange, RUN_HEADERS};
use consensus::record::ARCHIVE_TAG;
use consensus::store::{LoadedRecords, VoteStore};
use consensus::{Change, Record, RecordKey};
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId};

use super::mixing;
use crate::random::Random;

/// A committed block as stored in the block store.
#[derive(Clone, Debug)]
pub(super) struct Committed {
    pub(super) id: BlockId,
    pub(super) header: BlockHeader,
    pub(super) body: Bytes,
}

/// A record's value with the checksum that the store adds.
#[derive(Clone, Debug)]
struct Sealed {
    value: Bytes,
    checksum: u64,
}

/// The synced content of the vote store. Each write is atomic.
#[derive(Clone, Debug, Default)]
pub(super) struct Store {
    records: BTreeMap<Vec<u8>, Sealed>,
}

impl Store {
    /// Returns a record's value if it exists and is undamaged.
    pub(super) fn get(&self, key: &[u8]) -> Option<&Bytes> {
        let sealed = self.records.get(key)?;
        (sealed.checksum == checksum(key, &sealed.value)).then_some(&sealed.value)
    }

    pub(super) fn record(&self, key: RecordKey) -> Option<Record> {
        let key = key.encode();
        Record::decode(&key, self.get(&key)?.clone()).ok()
    }

    pub(super) fn put(&mut self, record: Record) {
        self.write(&[Change::Put(record)]).expect("writing into memory cannot fail");
    }

    /// Counts the live records, excluding archived ones.
    pub(super) fn live(&self) -> u64 {
        self.records.range(..vec![ARCHIVE_TAG]).count() as u64
    }

    /// Flips a random bit of a random record. Returns the first byte of the record's key, or `None` if the store is
    /// empty.
    pub(super) fn flip(&mut self, random: &mut Random) -> Option<u8> {
        let count = self.records.len() as u64;
        let place = usize::try_from(random.below(0..count.max(1))).ok()?;
        let (key, sealed) = self.records.iter_mut().nth(place)?;
        let mut value = sealed.value.to_vec();
        let at = usize::try_from(random.below(0..value.len().max(1) as u64)).ok()?;
        *value.get_mut(at)? ^= 1 << random.below(0..8);
        sealed.value = value.into();
        key.first().copied()
    }
}

fn checksum(key: &[u8], value: &[u8]) -> u64 {
    mixing::hash(mixing::hash(3, key), value)
}

impl VoteStore for Store {
    type Error = String;

    fn load(&self) -> Result<LoadedRecords, String> {
        let mut loaded = LoadedRecords::default();
        for (key, sealed) in &self.records {
            if sealed.checksum != checksum(key, &sealed.value) {
                loaded.damaged.push(key.clone());
                continue;
            }
            if key[0] >= ARCHIVE_TAG {
                continue;
            }
            let record = Record::decode(key, sealed.value.clone());
            loaded.records.push(record.map_err(|error| format!("record {key:02x?}: {error}"))?);
        }
        Ok(loaded)
    }

    fn write(&mut self, changes: &[Change]) -> Result<(), String> {
        for change in changes {
            let key = change.key();
            match change.value() {
                Some(value) => {
                    let checksum = checksum(&key, &value);
                    self.records.insert(key, Sealed { value: value.into(), checksum });
                }
                None => {
                    self.records.remove(&key);
                }
            }
        }
        Ok(())
    }
}

/// How a copy of a node's files is restored. This determines whether the node can detect at startup that the copy is
/// old.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Return {
    /// Restored on the same machine, where the current `vote-generation` shows that the copy is old.
    BesideItsKeys,
    /// Restored on a new machine that has the keys but not `vote-generation`.
    Elsewhere,
    /// Restored together with a copy of `vote-generation`. The node notices that the files are copies, but not their age.
    WithItsKeys,
    /// The whole machine is restored from a snapshot, including `vote-generation`. The node cannot detect this at
    /// startup.
    Snapshot,
    /// Only the vote store is restored, on the same machine.
    VotesOnly,
    /// Only the block store is restored.
    BlocksOnly,
}

/// All files of a node.
#[derive(Clone, Debug)]
pub(super) struct Disk {
    pub(super) store: Store,
    /// `keys/vote-generation`, which backups do not contain.
    pub(super) file: Option<Incarnation>,
    /// Whether `file` is a copy of the one that the node wrote.
    pub(super) is_file_copy: bool,
    /// Distinguishes the vote store from its copies.
    pub(super) store_id: u64,
    /// Whether a bit of the vote store has flipped since the operator last started the node with `--restored`.
    pub(super) has_new_damage: bool,
    /// The block store, beginning with genesis.
    pub(super) chain: Vec<Arc<Committed>>,
    /// The number of blocks that would survive a power loss.
    synced: usize,
}

impl Disk {
    /// Creates a disk that contains only the genesis block.
    pub(super) fn new(genesis: Arc<Committed>) -> Self {
        Self {
            store: Store::default(),
            file: None,
            is_file_copy: false,
            store_id: 0,
            has_new_damage: false,
            chain: vec![genesis],
            synced: 1,
        }
    }

    pub(super) fn head(&self) -> &Arc<Committed> {
        self.chain.last().expect("the chain should contain at least the genesis block")
    }

    /// Makes the block store durable and returns its height.
    pub(super) fn sync_chain(&mut self) -> u64 {
        self.synced = self.chain.len();
        self.head().header.height
    }

    /// The number of blocks in the block store that are not synced yet.
    pub(super) fn unsynced(&self) -> u64 {
        (self.chain.len() - self.synced) as u64
    }

    /// Simulates a power loss: discards a random number of unsynced blocks, and returns that number.
    pub(super) fn lose_power(&mut self, random: &mut Random) -> usize {
        let unsynced = (self.chain.len() - self.synced) as u64;
        let lost = usize::try_from(random.below(0..unsynced + 1)).unwrap_or(0);
        self.chain.truncate(self.chain.len() - lost);
        lost
    }

    /// Copies all files. Blocks that are not synced yet are included, and count as synced in the copy.
    pub(super) fn copy(&self) -> Self {
        Self { synced: self.chain.len(), ..self.clone() }
    }

    pub(super) fn restore(&mut self, copy: Self, to: Return) {
        let store_id = self.store_id + 1;
        *self = match to {
            Return::BesideItsKeys => {
                Self { file: self.file, is_file_copy: self.is_file_copy, store_id, ..copy }
            }
            Return::Elsewhere => Self { file: None, store_id, ..copy },
            Return::WithItsKeys => Self { is_file_copy: true, store_id, ..copy },
            Return::Snapshot => copy,
            Return::VotesOnly => {
                Self { store: copy.store, store_id, has_new_damage: copy.has_new_damage, ..self.copy() }
            }
            Return::BlocksOnly => Self { chain: copy.chain, synced: copy.synced, ..self.clone() },
        };
    }

    /// Simulates `dgt rollback`. A chain that ends below `origin` is not truncated.
    pub(super) fn roll_back(&mut self, origin: u64) {
        self.chain.truncate(origin as usize + 1);
        let mut store = Store::default();
        for height in 1..=self.sync_chain() {
            if let Some((_, certificate)) = self.finalization(height).filter(|(last, _)| *last <= origin) {
                store.put(Record::FinalizedAt { height, certificate });
            }
        }
        let BlockHeader { epoch, view, .. } = self.head().header;
        store.put(Record::Floor { epoch, view });
        (self.store, self.file) = (store, None);
    }

    /// The epoch of the next block.
    pub(super) fn epoch(&self) -> u64 {
        self.head().header.next_epoch()
    }

    /// The epoch computed from the synced blocks only. A power loss cannot send the node back to an epoch before this
    /// one.
    pub(super) fn durable_epoch(&self) -> u64 {
        self.chain[self.synced - 1].header.next_epoch()
    }

    /// Looks up the finalization that proves that the block at `height` is final. The finalization may be for a
    /// descendant, so the height of the certified block is returned with it.
    fn finalization(&self, height: u64) -> Option<(u64, Certificate)> {
        let Record::FinalizedAt { certificate, .. } = self.store.record(RecordKey::FinalizedAt { height })?
        else {
            return None;
        };
        Some((certificate.certified().candidate()?.height, certificate))
    }

    /// The finalization of the boundary that ended an epoch.
    pub(super) fn end_of(&self, epoch: u64) -> Option<Certificate> {
        let boundary = self.chain.iter().find(|block| block.header.next_epoch() > epoch)?;
        Some(self.finalization(boundary.header.height)?.1)
    }

    /// Returns a run of committed blocks that starts at `from_height`. The last block proves the others final: it
    /// either has a finalization or is the origin.
    pub(super) fn run(&self, from_height: u64, origin: u64) -> Option<BlockRange> {
        let (last, certificate) =
            self.finalization(from_height).filter(|(last, _)| self.at(*last).is_some()).unzip();
        let blocks: Vec<_> =
            (from_height..=last.unwrap_or(origin)).map(|height| self.at(height)).collect::<Option<_>>()?;
        let is_one_epoch = blocks.first()?.header.epoch == blocks.last()?.header.epoch;
        (from_height > 0 && is_one_epoch && blocks.len() <= RUN_HEADERS).then(|| BlockRange {
            headers: blocks.iter().map(|block| block.header.clone()).collect(),
            bodies: blocks.iter().map(|block| block.body.clone()).collect(),
            certificate,
        })
    }

    pub(super) fn at(&self, height: u64) -> Option<&Arc<Committed>> {
        self.chain.get(usize::try_from(height).ok()?)
    }
}
