//! Runs all checks in order.

use std::path::PathBuf;
use std::sync::Arc;

use ledger_types::Epoch;
use ledger_types::family::FamilyRegistry;

use super::audit::Scattered;
use super::blocks::BlockCheck;
use super::files::{self, Files};
use super::finality::{self, CertificateCheck, CheckedChain};
use super::ids::{self, LogCheck};
use super::receipts::ReceiptCheck;
use super::state::StateCheck;
use super::{merged, pages, replay};
use crate::chain::{GenesisBlock, LedgerError, check_heads};
use crate::place::Head;
use crate::reader::CommittedStores;
use crate::store::{Base, FileKind};

#[derive(Clone)]
pub struct VerifyOptions<'a> {
    /// The data directory of a stopped node.
    pub directory: PathBuf,
    /// The genesis from which block 0 must have been created. If `None`, block 0 determines the network.
    pub genesis: Option<&'a GenesisBlock>,
    /// Verifies finalizations. If `None`, only the checksums (seals) of the vote store's records are checked.
    pub certificates: Option<&'a dyn CertificateCheck>,
    /// The transaction families used to replay all blocks. The replay runs on all cores. If `None`, no block is
    /// replayed.
    pub registry: Option<Arc<dyn FamilyRegistry>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VerifyStep {
    /// Checks the pages of the files and the checksums (seals) of their records. Progress is counted in bytes.
    Pages,
    /// Checks the oldest kept state, if earlier ones were pruned. Progress is counted in records.
    OldestState,
    /// Compares every record with the value derived from the blocks. Progress is counted in blocks.
    Records,
    /// Checks the block store's index. Progress is counted in records.
    Index,
    /// Checks which addresses are marked as present. Progress is counted in records.
    Presence,
    /// Looks up every id. Progress is counted in blocks.
    Ids,
    /// Checks the vote store. Progress is counted in records.
    Votes,
    /// Replays every block. Progress is counted in blocks.
    Execution,
}

/// A summary of a ledger that passed verification.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    /// The total number of pages in all files.
    pub pages: u64,
    pub head: Head,
    /// The newest block that the node lacks. The counts below are of the blocks above it.
    pub base: Option<u64>,
    /// The epoch of the next block.
    pub epoch: u64,
    /// The number of committed batches.
    pub batches: u64,
    /// The number of committed transactions.
    pub transactions: u64,
    /// The number of rejections. A batch that was rejected several times is counted once per rejection.
    pub rejections: u64,
    /// The number of addresses that have a value at the head of the state store.
    pub state_values: u64,
    /// The number of heights with a finalization (block 0 never has one). `None` if certificates were not checked.
    pub finalizations: Option<u64>,
    /// The number of finalized blocks above the block store's head. The node commits these blocks at its next start.
    pub finalized_ahead: u64,
    /// The epochs whose committee nobody voted for: their boundary has no finalization, and is final only by a rollback.
    /// Empty if certificates were not checked.
    pub unvoted: Vec<Epoch>,
    /// The height of the receipt store's head. If it is `None` or below the block store's head, the node replays the
    /// missing blocks at its next start.
    pub receipts_height: Option<u64>,
    /// Like `receipts_height`, for the state store.
    pub state_height: Option<u64>,
    /// The oldest height whose state is kept. If it is above 0, blocks up to this height are not replayed.
    pub state_oldest: u64,
    /// The highest block that was replayed, if any. It is the head, unless the state store lags far behind.
    pub executed_height: Option<u64>,
}

/// Verifies the files of a stopped node, stopping at the first error. Writes nothing but LMDB's lock files, which are
/// removed afterwards. Calls `progress` with the current step, the amount done, and the total for that step.
pub fn verify(
    options: &VerifyOptions<'_>,
    progress: &mut dyn FnMut(VerifyStep, u64, u64),
) -> Result<Summary, LedgerError> {
    let lock = files::lock_ledger(&options.directory)?;
    let pages = pages::check(&options.directory, &mut |done, all| progress(VerifyStep::Pages, done, all))?;
    let mut files = Files::open(lock, &options.directory, options.genesis.map(|genesis| &genesis.lineage))?;
    let checked = check_chain(&files, options.genesis, progress);
    let (mut summary, chain) = checked.map_err(|error| merged::explain(&files, error))?;
    // Only now, because the checks above say better which record is wrong.
    files.check_start()?;
    files.load_ids(&options.directory)?;
    ids::check_lookups(&files.committed, &mut |done, all| progress(VerifyStep::Ids, done, all))?;
    let finality = finality::check(&files, &chain, options.certificates, &mut |done, all| {
        progress(VerifyStep::Votes, done, all);
    })?;
    summary.epoch = chain.epochs.len() as u64;
    summary.pages = pages;
    summary.finalizations = options.certificates.map(|_| finality.committed);
    summary.finalized_ahead = finality.ahead;
    summary.unvoted = finality.unvoted;
    if let Some(registry) = options.registry.clone() {
        let report = &mut |done, all| progress(VerifyStep::Execution, done, all);
        summary.executed_height = replay::check(&files, registry, report)?;
    }
    Ok(summary)
}

fn check_chain(
    files: &Files,
    genesis: Option<&GenesisBlock>,
    progress: &mut dyn FnMut(VerifyStep, u64, u64),
) -> Result<(Summary, CheckedChain), LedgerError> {
    if let Some(checked) = walk_chain(files, genesis, Scattered::Summed, progress)? {
        return Ok(checked);
    }
    let checked = walk_chain(files, genesis, Scattered::LookedUp, progress)?;
    Ok(checked.expect("invariant: only sums can differ without naming a record"))
}

/// Walks the blocks once and checks the receipts and the state of each. Returns `None` if a sum shows that some
/// scattered record is wrong.
pub(super) fn walk_chain(
    files: &Files,
    genesis: Option<&GenesisBlock>,
    scattered: Scattered,
    progress: &mut dyn FnMut(VerifyStep, u64, u64),
) -> Result<Option<(Summary, CheckedChain)>, LedgerError> {
    let is_summed = scattered == Scattered::Summed;
    let CommittedStores { block, receipts, merkle, .. } = &*files.committed;
    let mut blocks = BlockCheck::new(block, &files.lineage, scattered)?;
    let mut receipts = ReceiptCheck::new(receipts)?;
    let mut state = StateCheck::new(merkle, scattered)?;
    let head = blocks.head();
    check_heads(block, [files.of(FileKind::Receipts), merkle])?;
    let mut summary = Summary {
        pages: 0,
        head,
        base: block.base().map(Base::height),
        epoch: 0,
        batches: 0,
        transactions: 0,
        rejections: 0,
        state_values: 0,
        finalizations: None,
        finalized_ahead: 0,
        unvoted: Vec::new(),
        receipts_height: receipts.head().map(|head| head.height),
        state_height: state.head().map(|head| head.height),
        state_oldest: state.oldest(),
        executed_height: None,
    };
    let mut ids = LogCheck::new(files)?;
    if is_summed && !state.sweep_oldest(&mut |done, all| progress(VerifyStep::OldestState, done, all))? {
        return Ok(None);
    }
    let heights = head.height.saturating_add(1);
    if let Some(base) = block.base() {
        genesis.map(|genesis| blocks.check_genesis(base.kept(0)?, genesis)).transpose()?;
        let report = &mut |done| progress(VerifyStep::Records, done, heights);
        state.check_up_to(&Head::of_header(base.header()), report)?;
    }
    for height in block.first_height()..=head.height {
        let block = blocks.check(height)?;
        if let Some(genesis) = genesis.filter(|_| height == 0) {
            blocks.check_genesis(&block.header, genesis)?;
        }
        ids.check(&block)?;
        let at = Head { height, id: block.id(), state_root: block.header.state_root };
        let changes = receipts.check(&at, &block)?;
        state.check(&at, changes.as_ref())?;
        summary.batches += block.batches().count() as u64;
        summary.transactions += u64::from(block.header.receipt_count);
        summary.rejections += block.rejections().count() as u64;
        progress(VerifyStep::Records, height + 1, heights);
    }
    if is_summed
        && !(blocks.settle_index(&mut |done, all| progress(VerifyStep::Index, done, all))?
            && state.settle_presence(&mut |done, all| progress(VerifyStep::Presence, done, all))?)
    {
        return Ok(None);
    }
    let epochs = blocks.finish()?;
    receipts.finish()?;
    ids.finish()?;
    summary.state_values = state.finish(&mut |done, all| progress(VerifyStep::Presence, done, all))?;
    Ok(Some((summary, CheckedChain { height: head.height, epochs })))
}
