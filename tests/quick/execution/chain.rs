//! A chain in a temporary folder, without consensus: each block is built on the head and committed at once.

use std::path::PathBuf;
use std::sync::Arc;

use bytes::Bytes;
use genesis::{NetworkFile, NetworkFileError, NetworkSettings};
use ledger::backup::{FileDigest, Rollbacks, Undone, Votes, digest};
use ledger::execute::{BlockTemplate, Executed, Executor, PendingBatch, ProposedEntry, Unhurried};
use ledger::{GenesisBlock, Head, Ledger, LedgerError, OpenOptions, Reader};
use ledger_types::contract::ContractEngine;
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::processor::NoProcessors;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::topology::NetKey;
use ledger_types::{
    Address, Batch, BatchId, Block, BlockHeader, Entry, Rejection, Rollback, Transaction, ValidatorId,
    Verified, VoteKey, limits,
};
use tempfile::TempDir;
use tests::load::key;
use tests::node::copy_files;
use tests::probe::PROBE_ADDRESS;
use txfamilies::intkey;

const MAP_BYTES: usize = 1 << 30;
const TIME_MS: u64 = 1_700_000_000_000;

struct Probe;

impl TransactionFamily for Probe {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &["probe"],
            version: "1.0",
            namespaces: &["f00d00"],
            commands: &["panic", "delete", "value", "events", "data", "note", "put"],
        }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let address: Address = PROBE_ADDRESS.parse().unwrap();
        match &transaction.payload[..] {
            b"panic" => {
                context.set(address, Bytes::from_static(b"half done"))?;
                panic!("a family's bug");
            }
            b"delete" => Ok(context.delete(address)?),
            b"value" => Ok(context.set(address, vec![0; limits::STATE_VALUE_BYTES + 1].into())?),
            b"events" => (0..=limits::EVENTS_PER_TRANSACTION)
                .try_for_each(|_| Ok(context.add_event("", Vec::new(), Bytes::new())?)),
            b"data" => Ok(context.add_receipt_data(vec![0; limits::RECEIPT_BYTES].into())?),
            b"note" => Ok(context.add_receipt_data(vec![0; limits::RECEIPT_BYTES / 2].into())?),
            [b'p', b'u', b't', put @ ..] => {
                let (address, value) = put.split_first_chunk().unwrap();
                Ok(context.set(Address(*address), Bytes::copy_from_slice(value))?)
            }
            _ => Err(ApplyError::invalid("no such command")),
        }
    }
}

/// The node's families and the probe family.
struct WithProbe(Arc<dyn FamilyRegistry>);

impl FamilyRegistry for WithProbe {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        if (name, version) == ("probe", "1.0") { Some(&Probe) } else { self.0.find(name, version) }
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        self.0.describe_all()
    }

    fn contracts(&self) -> Option<&dyn ContractEngine> {
        self.0.contracts()
    }

    fn relaunch(&self) -> Option<&dyn TransactionFamily> {
        self.0.relaunch()
    }
}

/// The chain has no consensus, so a rollback finds no votes.
struct NoVotes;

impl Votes for NoVotes {
    fn outlives(&self, _: &[u8], _: Bytes, _: &BlockHeader) -> bool {
        false
    }

    fn fresh(&self, _: &BlockHeader) -> Vec<(Vec<u8>, Vec<u8>)> {
        Vec::new()
    }
}

/// A ledger under a test's control.
pub(crate) struct Chain {
    folder: TempDir,
    genesis: GenesisBlock,
    families: Arc<dyn FamilyRegistry>,
    /// `None` only while the chain is closed, for example to replace its files.
    ledger: Option<Ledger>,
}

impl Chain {
    /// Creates a chain that contains only the genesis block of a single-validator network.
    pub(crate) fn new() -> Self {
        Self::of(&new_network())
    }

    /// Like [`Chain::new`], for a network that started with protocol version 1.
    pub(crate) fn with_first_protocol() -> Self {
        Self::with_protocol(None)
    }

    /// Like [`Chain::new`], for a network whose file has this protocol.
    pub(crate) fn with_protocol(protocol: Option<u64>) -> Self {
        Self::of(&network_with(protocol, &[]).unwrap())
    }

    pub(crate) fn of(network: &NetworkFile) -> Self {
        Self::with_families(network, Arc::new(::contracts::Families::default()))
    }

    pub(crate) fn with_families(network: &NetworkFile, families: Arc<dyn FamilyRegistry>) -> Self {
        let made = network.genesis().unwrap();
        let genesis = GenesisBlock {
            lineage: made.lineage,
            cfg_hash: made.cfg_hash,
            time_ms: made.time_ms,
            batches: made.batches,
        };
        let mut chain = Self { folder: TempDir::new().unwrap(), genesis, families, ledger: None };
        chain.ledger = Some(chain.try_open(false).unwrap());
        chain
    }

    /// Closes the chain and tries to open its files again. Rebuilds state and receipts only if `rebuild` is set.
    pub(crate) fn try_open(&mut self, rebuild: bool) -> Result<Ledger, LedgerError> {
        self.close();
        Ledger::open(&OpenOptions { rebuild, ..self.options() })
    }

    pub(crate) fn options(&self) -> OpenOptions {
        OpenOptions {
            directory: self.data(),
            map_bytes: MAP_BYTES,
            rebuild: false,
            file_bytes: 0,
            check_bytes: u64::MAX,
            genesis: self.genesis.clone(),
            registry: Arc::new(WithProbe(self.families.clone())),
        }
    }

    pub(crate) fn execute_with(&mut self, executor: Executor) {
        self.ledger.as_mut().expect("the chain should be open").execute_with(executor);
    }

    pub(crate) fn guess_always(&mut self) {
        self.execute_with(Executor::always_guessing(Arc::new(WithProbe(self.families.clone())), 2, 4));
    }

    pub(crate) fn reopen(&mut self) {
        self.ledger = Some(self.try_open(false).unwrap());
    }

    /// Reopens the files and rebuilds state and receipts from the blocks.
    pub(crate) fn rebuild(&mut self) {
        self.ledger = Some(self.try_open(true).unwrap());
    }

    /// Rolls back to the head. That undoes nothing, but gives the network a new id.
    pub(crate) fn roll_back(&mut self) {
        self.roll_back_to(self.head());
    }

    pub(crate) fn roll_back_to(&mut self, head: Head) -> Undone {
        let rollback = Rollback { height: head.height, block: head.id };
        self.tell(rollback);
        self.complete(rollback)
    }

    /// Adds a record to the lineage of the network file, but not to the stores.
    pub(crate) fn tell(&mut self, rollback: Rollback) {
        self.genesis.lineage = self.genesis.lineage.clone().then(rollback);
    }

    /// Runs a rollback that the network file has, and opens the chain.
    pub(crate) fn complete(&mut self, rollback: Rollback) -> Undone {
        self.close();
        let files = Rollbacks::open(&self.data(), MAP_BYTES, &self.genesis.lineage).unwrap();
        let undone = files.check(&rollback).unwrap();
        files.run(&rollback, &NoVotes).unwrap();
        self.reopen();
        undone
    }

    /// Commits a block with these batches, in order. A batch with a missing dependency is rejected.
    pub(crate) fn commit(&mut self, batches: &[proto::Batch]) {
        let deferred = self.build_and_commit(batches, true);
        assert!(deferred.is_empty());
    }

    /// Commits a block of batches that have just arrived. Batches with missing dependencies are left out of the block,
    /// and their ids are returned.
    pub(crate) fn build_new(&mut self, batches: &[proto::Batch]) -> Vec<BatchId> {
        self.build_and_commit(batches, false)
    }

    /// Like [`Chain::commit`], with this block time. Does not wait for the disk.
    pub(crate) fn commit_at(&mut self, time_ms: u64, batches: &[proto::Batch]) {
        let (executed, _) = self.build_at(time_ms, batches, true);
        self.ledger().commit(&[executed]).unwrap();
    }

    fn build_and_commit(&mut self, batches: &[proto::Batch], waited_enough: bool) -> Vec<BatchId> {
        let (executed, deferred) = self.build(batches, waited_enough);
        self.ledger().commit(&[executed]).unwrap();
        self.ledger().sync().unwrap();
        deferred
    }

    /// Builds a proposal that includes all these batches, and checks it as a voter would.
    pub(crate) fn check_proposal(&self, batches: &[proto::Batch]) -> Result<(), LedgerError> {
        let proposed =
            |batch| ProposedEntry { batch: Arc::new(verified(batch)), rejection: None, record: None };
        let proposed: Vec<_> = batches.iter().map(proposed).collect();
        let entries: Vec<_> = proposed.iter().map(|entry| Entry::Batch(entry.batch.share())).collect();
        let mut header = self.build(batches, true).0.header().clone();
        header.entries_root = ledger::roots::of_entries(&entries);
        self.ledger().check(&header, &proposed, &Unhurried, &NoProcessors).map(drop)
    }

    fn build(&self, batches: &[proto::Batch], waited_enough: bool) -> (Arc<Executed>, Vec<BatchId>) {
        self.build_at(TIME_MS + 1_000 * (self.head().height + 1), batches, waited_enough)
    }

    fn build_at(
        &self,
        time_ms: u64,
        batches: &[proto::Batch],
        waited_enough: bool,
    ) -> (Arc<Executed>, Vec<BatchId>) {
        let candidates = self.candidates(batches, waited_enough);
        self.ledger().build(&self.head().id, &self.slot(time_ms), &candidates, usize::MAX).unwrap()
    }

    /// The template for the head's child.
    pub(crate) fn slot(&self, time_ms: u64) -> BlockTemplate {
        let parent = self.header();
        BlockTemplate {
            network_id: self.genesis.lineage.current(),
            cfg_hash: parent.next_cfg_hash.unwrap_or(parent.cfg_hash),
            epoch: parent.next_epoch(),
            view: parent.height + 1,
            proposer: ValidatorId { cluster: 0, node: 0 },
            time_ms,
        }
    }

    pub(crate) fn candidates(&self, batches: &[proto::Batch], waited_enough: bool) -> Vec<PendingBatch> {
        let since_height = self.head().height;
        let candidate =
            |batch| PendingBatch { batch: Arc::new(verified(batch)), waited_enough, since_height };
        batches.iter().map(candidate).collect()
    }

    pub(crate) fn replay(&mut self, block: &Block) {
        let executed = self.ledger().replay(block).unwrap();
        self.ledger().commit(&[executed]).unwrap();
    }

    pub(crate) fn reader(&self) -> Reader {
        self.ledger().reader()
    }

    pub(crate) fn head(&self) -> Head {
        self.ledger().head()
    }

    /// The header of the head block.
    pub(crate) fn header(&self) -> BlockHeader {
        self.reader().header(self.head().height).unwrap().unwrap()
    }

    pub(crate) fn is_committed(&self, batch: &proto::Batch) -> bool {
        self.reader().batch_place(&batch.header_signature.parse().unwrap()).unwrap().is_some()
    }

    pub(crate) fn rejection(&self, batch: &proto::Batch) -> Option<Rejection> {
        self.reader().rejection(&batch.header_signature.parse().unwrap()).unwrap()
    }

    pub(crate) fn state(&self, address: &str) -> Option<Bytes> {
        self.reader().state(&address.parse().unwrap(), self.head().height).unwrap()
    }

    /// Reads the value of an intkey name. Assumes that no other name is stored at the same address.
    pub(crate) fn value(&self, name: &str) -> Option<u32> {
        let map = self.state(&intkey::address(name).to_string())?;
        // The value is a CBOR map, in shortest-form encoding, with one entry: the name and an unsigned integer.
        let item = map
            .strip_prefix(&[0xa1, 0x60 + u8::try_from(name.len()).unwrap()])?
            .strip_prefix(name.as_bytes())?;
        Some(match item {
            [small @ 0..=0x17] => u32::from(*small),
            [0x18, byte] => u32::from(*byte),
            [0x19, bytes @ ..] => u32::from(u16::from_be_bytes(bytes.try_into().unwrap())),
            [0x1a, bytes @ ..] => u32::from_be_bytes(bytes.try_into().unwrap()),
            other => panic!("not an unsigned integer: {other:?}"),
        })
    }

    /// Returns the digests of the records in the block, state and receipt stores. These digests are the same on all
    /// nodes. Closes and reopens the chain.
    pub(crate) fn digests(&mut self) -> [FileDigest; 3] {
        self.close();
        let data = self.data();
        let digests = ["block-01.lmdb", "merkle-01.lmdb", "txn-receipts-01.lmdb"]
            .map(|name| digest(&data.join(name)).unwrap());
        self.reopen();
        digests
    }

    /// Closes the chain, copies its files to a temporary folder, and reopens the chain.
    pub(crate) fn copy(&mut self) -> TempDir {
        self.close();
        let copy = TempDir::new().unwrap();
        copy_files(&self.data(), copy.path());
        self.reopen();
        copy
    }

    /// Replaces the named files with their versions from `copy`. Saves the current files for [`Chain::restore_all`] and
    /// leaves the chain closed.
    pub(crate) fn restore(&mut self, copy: &TempDir, files: &[&str]) {
        self.keep();
        for name in files {
            std::fs::copy(copy.path().join(name), self.data().join(name)).unwrap();
        }
    }

    /// Saves the current files for [`Chain::restore_all`], then deletes the named ones. Leaves the chain closed.
    pub(crate) fn delete(&mut self, files: &[&str]) {
        self.keep();
        files.iter().for_each(|name| std::fs::remove_file(self.data().join(name)).unwrap());
    }

    /// Undoes the last [`Chain::restore`] or [`Chain::delete`] and all later changes.
    pub(crate) fn restore_all(&mut self) {
        self.close();
        copy_files(&self.kept(), &self.data());
        self.reopen();
    }

    fn keep(&mut self) {
        self.close();
        copy_files(&self.data(), &self.kept());
    }

    pub(crate) fn close(&mut self) {
        self.ledger = None;
    }

    pub(crate) fn ledger(&self) -> &Ledger {
        self.ledger.as_ref().expect("the chain should be open")
    }

    fn data(&self) -> PathBuf {
        self.folder.path().join("data")
    }

    fn kept(&self) -> PathBuf {
        self.folder.path().join("kept")
    }
}

pub(crate) fn vote_key(name: &str) -> VoteKey {
    key(Curve::Ed25519, name).public_key().to_string().parse().unwrap()
}

fn new_network() -> NetworkFile {
    let admin = key(Curve::Ed25519, "admin").public_key();
    NetworkFile::lone(vote_key("vote"), NetKey([2; 32]), admin, TIME_MS).unwrap()
}

/// The file of a network with this protocol and these other settings.
pub(crate) fn network_with(
    protocol: Option<u64>,
    other: &[(&str, &str)],
) -> Result<NetworkFile, NetworkFileError> {
    let new = new_network();
    let other = other.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    let settings = NetworkSettings { protocol, other, ..new.settings().clone() };
    NetworkFile::new(new.name(), TIME_MS, settings, new.topology().clusters().to_vec())
}

pub(crate) fn verified(batch: &proto::Batch) -> Verified<Batch> {
    Batch::from_proto(batch.clone()).unwrap().verify().unwrap()
}
