//! The steps of `dgt relaunch` on a stopped node's ledger (SPEC 3.21).
//!
//! The command opens the ledger and [prepares](Relaunching::prepare) the block. It then adds the block's record to the
//! network file, [appends](Relaunching::append) the block, and runs that record like any rollback. After a crash at any
//! point, the same calls resume the relaunch.

use consensus::Committee;
use genesis::Genesis;
use ledger::backup::Rollbacks;
use ledger::store::StoreError;
use ledger::{Ledger, LedgerError, OpenOptions, Reader};
use ledger_types::{Block, BlockHeader, BlockId, Epoch, Lineage, Rollback, Topology};
use thiserror::Error;
use txfamilies::relaunch::{Consequences, Relaunch, RelaunchError};

/// A stopped node's ledger, locked for a relaunch.
pub struct Relaunching {
    ledger: Ledger,
    first_committee: Topology,
    /// The records that the stores have completed.
    completed: Lineage,
    /// The network file's next record, if the stores have not completed all.
    pending: Option<Rollback>,
}

/// A relaunch that is computed, but perhaps not written yet.
#[derive(Clone, Debug)]
pub struct Prepared {
    pub block: Block,
    /// The record that names the block.
    pub rollback: Rollback,
    /// The lineage with that record.
    pub lineage: Lineage,
    pub consequences: Consequences,
    /// Whether the network file contains the record already.
    pub is_named: bool,
}

#[derive(Debug, Error)]
pub enum RelaunchFailure {
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    #[error(transparent)]
    Change(#[from] RelaunchError),
    #[error(
        "a relaunch continues from a rollback, but this network was never rolled back: run `dgt rollback` first"
    )]
    NoRollback,
    #[error(
        "the last rollback was to block {origin}, but this node's newest block is {head}: run `dgt rollback` to the \
         block that the remaining members agree on, and do not start the node before the relaunch"
    )]
    BlocksAfter { origin: u64, head: u64 },
    #[error(
        "the last rollback was to block {origin}, but this node's newest block is only {head}: relaunch another \
         node first, and let this node copy its ledger from there"
    )]
    BelowOrigin { origin: u64, head: u64 },
    #[error(
        "the network file names block {} at height {}, but this relaunch would create block {computed}: use the same \
         validators, members, threshold and addresses as the relaunch that wrote the file",
        named.block,
        named.height
    )]
    OtherBlock { named: Box<Rollback>, computed: Box<BlockId> },
    /// The block is appended, and some stores have the new network id. Only the rollback to the block remains.
    #[error("the relaunch at height {} was interrupted in its last step", rollback.height)]
    Unfinished { rollback: Box<Rollback>, relaunch: Box<Relaunch> },
}

impl From<StoreError> for RelaunchFailure {
    fn from(error: StoreError) -> Self {
        Self::Ledger(error.into())
    }
}

impl Relaunching {
    /// The lineage in `options` is that of the network file, and may name a relaunch that the stores lack. Like a start,
    /// this completes what a crash has interrupted.
    pub fn open(options: OpenOptions, genesis: &Genesis) -> Result<Self, RelaunchFailure> {
        let told = options.genesis.lineage.clone();
        let first_committee = genesis.topology.clone();
        let pending = match Ledger::open(&options) {
            Ok(ledger) => return Ok(Self { ledger, first_committee, completed: told, pending: None }),
            Err(LedgerError::NotRelaunched { rollback }) => *rollback,
            Err(error) => return Err(error.into()),
        };
        let (directory, map_bytes) = (options.directory.clone(), options.map_bytes);
        let completed = told.before(&pending);
        let new_id = completed.clone().then(pending).current();
        match Ledger::open_before(options, &pending) {
            Ok(ledger) => Ok(Self { ledger, first_committee, completed, pending: Some(pending) }),
            Err(error @ LedgerError::Store(StoreError::OtherNetwork { found, .. })) if found == new_id => {
                let newest = Rollbacks::open(&directory, map_bytes, &told)?.newest_block()?;
                let relaunch =
                    Relaunch::in_block(&newest).filter(|_| newest.id() == pending.block).ok_or(error)?;
                Err(RelaunchFailure::Unfinished { rollback: Box::new(pending), relaunch: Box::new(relaunch) })
            }
            Err(error) => Err(error.into()),
        }
    }

    /// The folder stays locked until all readers are dropped.
    pub fn reader(&self) -> Reader {
        self.ledger.reader()
    }

    /// The relaunch that the network file's last record names, if this node has completed it and stores its block.
    pub fn completed(&self) -> Result<Option<(Rollback, Relaunch)>, RelaunchFailure> {
        let reader = self.reader();
        let is_stored = |origin: &Rollback| self.pending.is_none() && reader.base() < Some(origin.height);
        let Some(origin) = self.completed.origin().filter(is_stored) else { return Ok(None) };
        let relaunch = reader.block(origin.height)?.as_ref().and_then(Relaunch::in_block);
        Ok(relaunch.map(|relaunch| (origin, relaunch)))
    }

    /// The block from which the relaunch continues, and the committee after that block.
    pub fn base(&self) -> Result<(BlockHeader, Topology), RelaunchFailure> {
        let (header, epoch) = self.parent()?;
        Ok((header, epoch.topology))
    }

    fn parent(&self) -> Result<(BlockHeader, Epoch), RelaunchFailure> {
        let origin = self.completed.origin().ok_or(RelaunchFailure::NoRollback)?.height;
        let (reader, head) = (self.reader(), self.ledger.head());
        if head.height > origin && self.pending.is_none_or(|pending| pending.block != head.id) {
            return Err(RelaunchFailure::BlocksAfter { origin, head: head.height });
        }
        let header =
            reader.header(origin)?.ok_or(RelaunchFailure::BelowOrigin { origin, head: head.height })?;
        let epoch = reader.epochs(self.first_committee.clone())?.get(header.next_epoch())?;
        Ok((header, Epoch::clone(&epoch)))
    }

    /// Checks the change and computes its block. Writes nothing.
    pub fn prepare(&self, relaunch: &Relaunch) -> Result<Prepared, RelaunchFailure> {
        let (parent, epoch) = self.parent()?;
        let reader = self.reader();
        let consequences = relaunch
            .consequences(|address| Ok::<_, RelaunchFailure>(reader.state(address, parent.height)?))?;
        // Nodes that copy the block check its proposer like that of any other.
        let proposer = Committee::of(self.completed.clone(), &epoch).leader(parent.view.saturating_add(1));
        let network = self.completed.current();
        let block = self.ledger.draft_relaunch(parent.height, network, proposer, relaunch.batch(network)?)?;
        let rollback = Rollback { height: block.header.height, block: block.id() };
        if let Some(named) = self.pending.filter(|named| *named != rollback) {
            return Err(RelaunchFailure::OtherBlock {
                named: Box::new(named),
                computed: Box::new(rollback.block),
            });
        }
        let lineage = self.completed.clone().then(rollback);
        Ok(Prepared { block, rollback, lineage, consequences, is_named: self.pending.is_some() })
    }

    /// Appends the block unless the ledger has it, and closes the ledger. `told` is the lineage that the network file
    /// contains now, which must name the block.
    pub fn append(self, prepared: &Prepared, told: &Lineage) -> Result<(), RelaunchFailure> {
        Ok(self.ledger.append_relaunch(&prepared.block, told)?)
    }
}
