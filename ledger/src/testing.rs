//! A small ledger for this crate's tests. Its only family, `put`, sets or deletes the value at the address given in the
//! payload.

use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::hash::sha512;
use ledger_types::proto::client as proto;
use ledger_types::proto::families::Setting;
use ledger_types::proto::families::setting::Entry;
use ledger_types::signature::Curve;
use ledger_types::{
    Address, Batch, BlockId, ConfigHash, NetworkId, PrivateKey, Transaction, ValidatorId, Verified, setting,
};
use prost::Message as _;

use crate::backup::{FileDigest, digest_store};
use crate::execute::{BlockTemplate, Executed, PendingBatch};
use crate::store::FileKind;
use crate::{GenesisBlock, Ledger, OpenOptions};

pub(crate) const NETWORK: NetworkId = NetworkId([7; 32]);

/// The payload is a 35-byte address followed by a value. An empty value deletes the entry at that address. The value
/// `refuse` makes the transaction invalid, and the value `panic` causes a panic.
struct Put;

impl TransactionFamily for Put {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &["put"], version: "1", namespaces: &[], commands: &[] }
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let Some((address, value)) = transaction.payload.split_first_chunk() else {
            return Err(ApplyError::invalid("too short"));
        };
        match value {
            b"refuse" => Err(ApplyError::invalid("refused")),
            b"panic" => panic!("the payload requested a panic"),
            b"" => Ok(context.delete(Address(*address))?),
            value => Ok(context.set(Address(*address), Bytes::copy_from_slice(value))?),
        }
    }
}

struct OnlyPut;

impl FamilyRegistry for OnlyPut {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        ((name, version) == ("put", "1")).then_some(&Put)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        vec![Put.describe()]
    }
}

/// An address whose last four bytes are `number`.
pub(crate) fn address(number: u32) -> Address {
    let mut bytes = [0xab; 35];
    bytes[31..].copy_from_slice(&number.to_be_bytes());
    Address(bytes)
}

/// A signed batch with one transaction for each `(address, value, dependencies)` tuple.
pub(crate) fn batch(puts: &[(Address, &[u8], &[String])]) -> Verified<Batch> {
    batch_with_nonce(puts, "")
}

/// Like [`batch`], but with a nonce, so that the same puts can form a different batch.
pub(crate) fn batch_with_nonce(puts: &[(Address, &[u8], &[String])], nonce: &str) -> Verified<Batch> {
    let key = PrivateKey::from_bytes(Curve::Ed25519, [9; 32]).unwrap();
    let signer = key.public_key().to_string();
    let transactions: Vec<proto::Transaction> = puts
        .iter()
        .map(|(address, value, dependencies)| {
            let payload = [&address.0[..], value].concat();
            let header = proto::TransactionHeader {
                batcher_public_key: signer.clone(),
                dependencies: dependencies.to_vec(),
                family_name: "put".to_owned(),
                family_version: "1".to_owned(),
                inputs: vec![String::new()],
                outputs: vec![String::new()],
                nonce: nonce.to_owned(),
                payload_sha512: data_encoding::HEXLOWER.encode(&sha512(&[&payload])),
                signer_public_key: signer.clone(),
            };
            let header = header.encode_to_vec();
            let header_signature = key.sign(&header).to_string();
            proto::Transaction { header: header.into(), header_signature, payload: payload.into() }
        })
        .collect();
    let transaction_ids = transactions.iter().map(|one| one.header_signature.clone()).collect();
    let header = proto::BatchHeader { signer_public_key: signer, transaction_ids }.encode_to_vec();
    let header_signature = key.sign(&header).to_string();
    let message =
        proto::Batch { header: header.into(), header_signature, transactions, ..proto::Batch::default() };
    Batch::from_proto(message).unwrap().verify().unwrap()
}

/// A batch with one transaction.
pub(crate) fn put(number: u32, value: &[u8]) -> Verified<Batch> {
    batch(&[(address(number), value, &[])])
}

/// A batch that sets how many versions of the state the network keeps.
pub(crate) fn keep_versions(versions: u64) -> Verified<Batch> {
    set_setting(setting::KEEP_VERSIONS, &versions.to_string())
}

pub(crate) fn set_setting(key: &str, value: &str) -> Verified<Batch> {
    batch(&[(setting::address(key), &setting_entry(key, value), &[])])
}

/// A batch after whose block the chain has protocol 3.
pub(crate) fn protocol_3() -> Verified<Batch> {
    protocol(3)
}

pub(crate) fn protocol(number: u64) -> Verified<Batch> {
    let entry = |key: &str, value: u64| Entry { key: key.to_owned(), value: value.to_string() };
    let entries = vec![entry(setting::PROTOCOL, number), entry(setting::PROTOCOL_BEFORE, number - 1)];
    batch(&[(setting::address(setting::PROTOCOL), &Setting { entries }.encode_to_vec(), &[])])
}

fn setting_entry(key: &str, value: &str) -> Vec<u8> {
    let entry = Entry { key: key.to_owned(), value: value.to_owned() };
    Setting { entries: vec![entry] }.encode_to_vec()
}

/// The options with which tests open their ledgers.
pub(crate) fn options(directory: &Path) -> OpenOptions {
    OpenOptions {
        directory: directory.to_owned(),
        map_bytes: 1 << 26,
        rebuild: false,
        file_bytes: 0,
        check_bytes: u64::MAX,
        genesis: GenesisBlock {
            lineage: NETWORK.into(),
            cfg_hash: ConfigHash([3; 32]),
            time_ms: 1,
            batches: vec![put(0, b"genesis")],
        },
        registry: Arc::new(OnlyPut),
    }
}

/// Builds a block from these batches on top of the head.
pub(crate) fn build(ledger: &Ledger, batches: &[Verified<Batch>]) -> Arc<Executed> {
    let since_height = ledger.head().height;
    let candidate = |batch: &Verified<Batch>| PendingBatch {
        batch: Arc::new(batch.clone()),
        waited_enough: true,
        since_height,
    };
    build_of(ledger, &batches.iter().map(candidate).collect::<Vec<_>>())
}

/// Builds a block from these candidates on top of the head.
pub(crate) fn build_of(ledger: &Ledger, candidates: &[PendingBatch]) -> Arc<Executed> {
    let head = ledger.head();
    build_at(ledger, head.id, head.height + 1, candidates)
}

/// Builds a block from these candidates on top of `parent`.
pub(crate) fn build_on(ledger: &Ledger, parent: &Executed, candidates: &[PendingBatch]) -> Arc<Executed> {
    build_at(ledger, parent.id(), parent.header().height + 1, candidates)
}

fn build_at(ledger: &Ledger, parent: BlockId, height: u64, candidates: &[PendingBatch]) -> Arc<Executed> {
    ledger.build(&parent, &slot(height), candidates, usize::MAX).unwrap().0
}

/// The template for a block at this height: the header fields that do not come from execution.
pub(crate) fn slot(height: u64) -> BlockTemplate {
    BlockTemplate {
        network_id: NETWORK,
        cfg_hash: ConfigHash([3; 32]),
        epoch: 0,
        view: height,
        proposer: ValidatorId { cluster: 0, node: 0 },
        time_ms: height + 1,
    }
}

/// Builds a block from these batches on top of the head, and commits it.
pub(crate) fn commit(ledger: &Ledger, batches: &[Verified<Batch>]) -> Arc<Executed> {
    let executed = build(ledger, batches);
    ledger.commit(std::slice::from_ref(&executed)).unwrap();
    executed
}

/// A batch that stores several values. Each pair holds a number, which [`address`] turns into an address, and the value
/// to store there.
pub(crate) fn several(puts: &[(u32, &[u8])]) -> Verified<Batch> {
    let puts: Vec<_> = puts.iter().map(|(number, value)| (address(*number), *value, &[][..])).collect();
    batch(&puts)
}

/// The batches of a short sample chain, one list per block after genesis. The chain includes deletions, repeated
/// rejections and an empty block.
pub(crate) fn history() -> Vec<Vec<Verified<Batch>>> {
    let refused = || put(9, b"refuse");
    vec![
        vec![several(&[(1, b"a"), (2, b"b")]), refused(), put(3, b"c")],
        vec![refused(), several(&[(4, b"d"), (5, b"refuse")])],
        vec![],
        vec![several(&[(2, b""), (17, b"e"), (1, b"a2")]), put(200, b"")],
        vec![put(2, b"again"), refused()],
    ]
}

/// The digests of the three stores whose contents are the same on every node.
pub(crate) fn digests(directory: &Path) -> [FileDigest; 3] {
    [FileKind::Block, FileKind::Merkle, FileKind::Receipts].map(|kind| digest_store(directory, kind).unwrap())
}

/// The batches for the block at `height` in a generated chain. The same invalid batches recur, and some blocks are
/// empty.
pub(crate) fn batches_at(height: u32) -> Vec<Verified<Batch>> {
    match height % 7 {
        0 => Vec::new(),
        _ => vec![several(&[(height, b"a"), (height + 1, b"b")]), put(height % 5, b"refuse")],
    }
}

/// A folder with a closed ledger whose blocks up to `height` come from [`batches_at`].
pub(crate) fn chain_of(height: u32, file_bytes: u64) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let ledger = Ledger::open(&OpenOptions { file_bytes, ..options(folder.path()) }).unwrap();
    (1..=height).for_each(|height| drop(commit(&ledger, &batches_at(height))));
    ledger.store_filters(&|| true).unwrap();
    folder
}

/// The page size of a new file: this machine's, up to LMDB's limit.
pub(crate) fn page_bytes() -> usize {
    page_size::get().min(32 << 10)
}
