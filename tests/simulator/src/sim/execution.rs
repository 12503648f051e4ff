//! The simulated ledger. A batch is a number, an entry is that number with a checksum, and a body is a list of entries.
//! Each state root is a hash of the parent's state root and the body. Honest nodes, faulty validators and the oracle
//! share these pure functions.

use bytes::Bytes;
use consensus::Committee;
use ledger_types::{BlockHeader, BlockId, ConfigHash, Hash, ValidatorId};

use super::clients::ClientBatch;
use super::mixing;

/// An entry consists of the batch's number and its checksum, 8 bytes each.
pub const ENTRY_BYTES: usize = 16;
/// The maximum number of batches in a valid block.
pub const BLOCK_BATCHES: usize = 4_000;

/// The batch that changes the committee of epoch `e` has the number `FIRST_CHANGE + e`. Client batches have far lower
/// numbers.
pub const FIRST_CHANGE: u64 = 1 << 40;

/// External batches have numbers from here to twice as much.
pub const FIRST_EXTERNAL: u64 = FIRST_CHANGE << 2;
/// In a block and in refs, the number of an external batch has the record in its bits from this one on.
const RECORD_SHIFT: u32 = 48;
/// The record that a sound processor gives.
pub const TRUE_RECORD: u64 = 0;
/// A record that no processor gives, however defective.
pub const FORGED: u64 = 1;

/// Whether a batch or an entry is external.
pub fn is_external(entry: u64) -> bool {
    let batch = entry % (1 << RECORD_SHIFT);
    batch / FIRST_EXTERNAL == 1 || ClientBatch::of(batch).is_some_and(|it| !it.callee.families().is_empty())
}

pub fn with_record(batch: u64, record: u64) -> u64 {
    batch | record << RECORD_SHIFT
}

/// The record of an entry. `None` for a built-in batch.
pub fn record_of(entry: u64) -> Option<u64> {
    is_external(entry).then_some(entry >> RECORD_SHIFT)
}

pub fn batch_of(entry: u64) -> u64 {
    if is_external(entry) { entry % (1 << RECORD_SHIFT) } else { entry }
}

/// The entry that a faulty leader makes up in a view. No client posts its batch.
pub fn forged(view: u64) -> u64 {
    with_record(FIRST_EXTERNAL + FIRST_CHANGE + view % FIRST_CHANGE, FORGED)
}

/// A committee change. The block that contains `batch` is the last block of its epoch.
#[derive(Clone, Copy, Debug)]
pub struct Handover {
    pub batch: u64,
    pub cfg_hash: ConfigHash,
}

/// The `next_cfg_hash` of a block with these batches (E1).
pub fn next_cfg_hash(handover: Option<Handover>, batches: &[u64]) -> Option<ConfigHash> {
    handover.filter(|it| batches.contains(&it.batch)).map(|it| it.cfg_hash)
}

pub fn entry(batch: u64) -> [u8; ENTRY_BYTES] {
    let mut entry = [0; ENTRY_BYTES];
    entry[..8].copy_from_slice(&batch.to_be_bytes());
    entry[8..].copy_from_slice(&mixing::mix(batch, 0x5ea1).to_be_bytes());
    entry
}

pub fn body(batches: &[u64]) -> Bytes {
    batches.iter().flat_map(|batch| entry(*batch)).collect::<Vec<u8>>().into()
}

/// Decodes the batches in a block body or in an ENTRIES message. Returns `None` if an entry is malformed.
pub fn batches(body: &[u8]) -> Option<Vec<u64>> {
    Some(entries(body)?.into_iter().map(batch_of).collect())
}

/// Like [`batches`], with the records.
pub fn entries(body: &[u8]) -> Option<Vec<u64>> {
    let entries = body.chunks(ENTRY_BYTES);
    let batch = |bytes: &[u8]| {
        let number = u64::from_be_bytes(bytes.get(..8)?.try_into().ok()?);
        (bytes == entry(number)).then_some(number)
    };
    entries.map(batch).collect()
}

/// Encodes a proposal's refs (batch references), which here are the batch numbers.
pub fn refs(batches: &[u64]) -> Bytes {
    batches.iter().flat_map(|batch| batch.to_be_bytes()).collect::<Vec<u8>>().into()
}

/// Decodes a list of batch references. Returns `None` if it is malformed or too long.
pub fn read_refs(refs: &[u8]) -> Option<Vec<u64>> {
    let number = |bytes: &[u8]| Some(u64::from_be_bytes(bytes.try_into().ok()?));
    let batches: Vec<u64> = refs.chunks(8).map(number).collect::<Option<_>>()?;
    (batches.len() <= BLOCK_BATCHES).then_some(batches)
}

pub fn entries_root(body: &[u8]) -> Hash {
    Hash(mixing::digest(1, body))
}

pub fn state_root(parent: &Hash, body: &[u8]) -> Hash {
    Hash(mixing::digest(mixing::hash(2, &parent.0), body))
}

/// The header fields that the leader's core supplies when it asks its shell to build a block.
#[derive(Clone, Copy, Debug)]
pub struct Order {
    pub view: u64,
    pub proposer: ValidatorId,
    pub parent: BlockId,
    pub time_ms: u64,
}

/// Builds a block for a committee, even if the parent block already ended that committee's epoch. It is the core's job
/// to reject such a block.
pub fn build(
    committee: &Committee,
    handover: Option<Handover>,
    order: Order,
    parent: &BlockHeader,
    batches: &[u64],
) -> (BlockHeader, Bytes) {
    let body = body(batches);
    let header = BlockHeader {
        network_id: committee.network_id(),
        epoch: committee.epoch(),
        cfg_hash: committee.cfg_hash(),
        next_cfg_hash: next_cfg_hash(handover, batches),
        ids_hash: None,
        view: order.view,
        height: parent.height + 1,
        parent: order.parent,
        proposer: order.proposer,
        time_ms: order.time_ms,
        entry_count: u32::try_from(batches.len()).unwrap_or(u32::MAX),
        entries_root: entries_root(&body),
        state_root: state_root(&parent.state_root, &body),
        ..parent.clone()
    };
    (header, body)
}

/// Whether a body matches its header's entry count and entries root.
pub fn is_body_of(header: &BlockHeader, body: &[u8]) -> bool {
    let count = usize::try_from(header.entry_count).unwrap_or(usize::MAX);
    header.entries_root == entries_root(body)
        && batches(body).is_some_and(|batches| batches.len() == count && count <= BLOCK_BATCHES)
}

/// Whether executing the body on the parent's state gives the header's roots.
pub fn is_executed_right(header: &BlockHeader, parent: &BlockHeader, body: &[u8]) -> bool {
    let roots = (header.state_root, header.receipts_root, header.receipt_count);
    roots == (state_root(&parent.state_root, body), Hash::ZERO, 0)
}
