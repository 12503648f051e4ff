//! Turns the numbers of simulated batches into what the real pool takes.

use std::sync::{Arc, LazyLock};

use bytes::Bytes;
use ledger_types::block::RejectionReason;
use ledger_types::hash::sha512;
use ledger_types::{
    Batch, BatchId, Block, BlockHeader, Entry, PublicKey, Rejection, Transaction, TransactionId,
};
use serde::{Deserialize, Serialize};

use super::clients::{CONTRACTS, ClientBatch};
use super::execution::{self, FIRST_CHANGE, FIRST_EXTERNAL};
use super::imports::ImportedBatch;
use super::processors::{FAMILIES, VERSION};

/// The batches of a flood have numbers from here to twice as much.
const FIRST_OF_FLOOD: u64 = FIRST_CHANGE << 1;
/// One large batch fits into a block or a message, and two do not.
const LARGE_BYTES: usize = 5 << 20;
/// The number of honest clients.
const CLIENTS: u64 = 3;

/// External batches repeat this pattern: the families of their transactions, and whether a processor rejects them.
const EXTERNAL: [(&[usize], bool); 6] =
    [(&[0], false), (&[1], false), (&[0], true), (&[1], false), (&[0], false), (&[0, 1], false)];

/// What is wrong with a batch of a hostile client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Flaw {
    /// It is rejected, so only pools ever have it.
    Invalid,
    Large,
    LargeAndInvalid,
    /// It depends on an earlier batch like itself, and the first of these on one that does not exist.
    Waiting,
    LargeAndWaiting,
    /// It takes longer than the shortest timers allow.
    Slow,
    /// It takes longer than the longest timers allow.
    VerySlow,
}

impl Flaw {
    pub const ALL: [Self; 7] = [
        Self::Invalid,
        Self::Large,
        Self::LargeAndInvalid,
        Self::Waiting,
        Self::LargeAndWaiting,
        Self::Slow,
        Self::VerySlow,
    ];

    /// The number of a flood's batch with this flaw. `index` counts the batches with the same flaw, from 1.
    pub(super) fn batch(self, index: u64) -> u64 {
        FIRST_OF_FLOOD + 8 * index + self as u64
    }

    pub(super) fn is_slow(self) -> bool {
        matches!(self, Self::Slow | Self::VerySlow)
    }

    pub(super) fn is_large(self) -> bool {
        matches!(self, Self::Large | Self::LargeAndInvalid | Self::LargeAndWaiting)
    }

    fn of(batch: u64) -> Option<Self> {
        Self::ALL.get((batch % 8) as usize).copied().filter(|_| batch / FIRST_OF_FLOOD == 1)
    }
}

pub(super) fn external(index: u64) -> u64 {
    FIRST_EXTERNAL + index
}

fn pattern(batch: u64) -> (&'static [usize], bool) {
    match ClientBatch::of(batch) {
        Some(batch) => (batch.callee.families(), false),
        None if execution::is_external(batch) => EXTERNAL[(batch % FIRST_EXTERNAL) as usize % EXTERNAL.len()],
        None => (&[], false),
    }
}

/// The external families of a batch's transactions.
pub(super) fn families(batch: u64) -> &'static [usize] {
    pattern(batch).0
}

/// The external families and contracts of a batch's transactions.
fn callees(batch: u64) -> impl Iterator<Item = &'static str> {
    let contracts = ClientBatch::of(batch).map_or(&[][..], |it| it.callee.contracts());
    families(batch).iter().map(|it| FAMILIES[*it]).chain(contracts.iter().map(|it| CONTRACTS[*it]))
}

pub(super) fn is_built_in(batch: u64) -> bool {
    callees(batch).next().is_none()
}

/// Whether a block's entry for this batch is a rejection.
pub(super) fn is_rejected(batch: u64) -> bool {
    matches!(Flaw::of(batch), Some(Flaw::Invalid | Flaw::LargeAndInvalid))
        || is_waiting(batch)
        || pattern(batch).1
        || ImportedBatch::of(batch).is_some_and(|it| it.is_rejected)
}

pub(super) fn is_waiting(batch: u64) -> bool {
    matches!(Flaw::of(batch), Some(Flaw::Waiting | Flaw::LargeAndWaiting))
}

/// The batch that an imported one depends on.
pub(super) fn dependency(batch: u64) -> Option<u64> {
    ImportedBatch::of(batch).filter(|it| it.is_chained)?.previous
}

/// What a batch takes on a link.
pub(super) fn bytes(batch: u64) -> usize {
    static EMPTY_BYTES: LazyLock<usize> = LazyLock::new(|| real(1).encoded_len());
    *EMPTY_BYTES + payload_bytes(batch)
}

fn payload_bytes(batch: u64) -> usize {
    match Flaw::of(batch).is_some_and(Flaw::is_large) {
        true => LARGE_BYTES,
        false => ImportedBatch::of(batch).map_or(0, |it| it.payload_bytes),
    }
}

pub(super) fn is_change(batch: u64) -> bool {
    batch / FIRST_CHANGE == 1
}

/// How much longer than an ordinary one the batch takes to execute.
pub(super) fn execution_ms(batch: u64) -> u64 {
    match Flaw::of(batch) {
        Some(Flaw::Slow) => 800,
        Some(Flaw::VerySlow) => 6_000,
        _ => ClientBatch::of(batch).map_or(0, |it| it.cost_ms),
    }
}

/// The id of a batch, and of its transactions.
pub(super) fn id(batch: u64) -> BatchId {
    let mut id = [0; 64];
    id[..8].copy_from_slice(&batch.to_be_bytes());
    BatchId(id)
}

pub(super) fn number(id: &[u8; 64]) -> u64 {
    u64::from_be_bytes(*id.first_chunk().expect("an id is longer than a number"))
}

pub(super) fn zeros(count: usize) -> Bytes {
    static ZEROS: LazyLock<&[u8]> = LazyLock::new(|| vec![0; LARGE_BYTES].leak());
    Bytes::from_static(&ZEROS[..count])
}

/// A batch as the pool sees it. Nothing checks its signatures or its payload.
pub(super) fn real(batch: u64) -> Batch {
    static BLANK: LazyLock<Transaction> = LazyLock::new(blank);
    let flaw = Flaw::of(batch);
    let mut transaction = BLANK.clone();
    transaction.id = TransactionId(id(batch).0);
    transaction.payload = zeros(payload_bytes(batch));
    transaction.header.dependencies.extend(dependency(batch).map(|batch| id(batch).to_string()));
    if is_waiting(batch) {
        transaction.header.dependencies.push(id(batch - 8).to_string());
    }
    let signer = PublicKey::Ed25519([flaw.map_or(batch % CLIENTS, |_| CLIENTS) as u8; 32]);
    let signer = ClientBatch::of(batch).map_or(signer, ClientBatch::signer);
    let signer = ImportedBatch::of(batch).map_or(signer, ImportedBatch::signer);
    let mut transactions = vec![transaction; callees(batch).count().max(1)];
    for (transaction, callee) in transactions.iter_mut().zip(callees(batch)) {
        transaction.header.family_name = callee.to_owned();
        transaction.header.family_version = VERSION.to_owned();
    }
    Batch { id: id(batch), signer, header_bytes: Bytes::new(), transactions }
}

fn blank() -> Transaction {
    let header = ledger_types::proto::client::TransactionHeader {
        signer_public_key: PublicKey::Ed25519([0; 32]).to_string(),
        payload_sha512: BatchId(sha512(&[])).to_string(),
        ..Default::default()
    };
    let header = prost::Message::encode_to_vec(&header).into();
    let mut blank =
        Transaction::from_parts(TransactionId::ZERO, header, Bytes::new()).expect("it is well-formed");
    blank.header = Default::default();
    blank
}

/// A simulated block as the pool sees it.
pub(super) fn block(header: &BlockHeader, body: &[u8]) -> Block {
    let entry = |batch: u64| match is_rejected(batch) {
        true => Entry::Rejection(Rejection {
            batch: id(batch),
            transaction: TransactionId::ZERO,
            reason: RejectionReason::Family,
            message: String::new(),
            is_final: false,
        }),
        false => Entry::Batch(Arc::new(real(batch))),
    };
    let entries = execution::batches(body).unwrap_or_default().into_iter().map(entry).collect();
    Block { header: header.clone(), entries }
}
