//! The encodings of the keys and small values in the five stores (`ledger/FORMAT.md`). Each key is a tag byte that
//! selects a table, followed by the key within that table. Integers are big-endian.
//!
//! Blocks are stored by height, with a second record from the id to the height. So writes go to the end of the B-tree,
//! and walking the chain needs one lookup per block. Reading a block by its id takes two.

use std::ops::{Deref, Range};

use ledger_types::codec::{Decoder, Encoder};
use ledger_types::{Address, BatchId, BlockHeader, BlockId, Hash, NetworkId, TransactionId};

use super::{File, FileKind, Snapshot, StoreError, Writer};
use crate::place::{Head, TransactionPlace};
use crate::state::{NodeKey, presence};

/// The format version of new files.
pub(crate) const FORMAT_VERSION: u32 = 4;
/// The format version of a block store that contains a boundary block. Releases of dgt that predate epochs refuse this
/// format, so they cannot go on voting in epoch 0.
const EPOCHS_FORMAT_VERSION: u32 = 5;
/// The format version that marks a file as closed. Releases of dgt that predate numbered files refuse this format, so
/// they cannot mistake the first pair of files for the whole chain.
pub(crate) const CLOSED_FORMAT_VERSION: u32 = 6;
/// The format version of a block store with blocks of protocol 3. Earlier releases refuse it: they would look for ids
/// in the index, and for blocks below a base.
pub(crate) const IDS_FORMAT_VERSION: u32 = 7;
/// The position of the format version in the meta record.
const META_VERSION: Range<usize> = 5..9;
const MAGIC: &[u8; 4] = b"dgt\0";

pub(crate) const META: &[u8] = &[0x00];
pub(crate) const HEAD: &[u8] = &[0x01];

pub(crate) const BLOCK_BY_HEIGHT: u8 = 0x02;
const HEIGHT_BY_BLOCK: u8 = 0x03;
pub(crate) const BATCH_PLACE: u8 = 0x04;
pub(crate) const TRANSACTION_PLACE: u8 = 0x05;
pub(crate) const CONTENT_PLACE: u8 = 0x06;
pub(crate) const ROLLBACK: u8 = 0x07;
pub(crate) const EPOCH: u8 = 0x08;
pub(crate) const BASE: &[u8] = &[0x09];

/// The tags of the records that a new file copies from its predecessor.
pub(super) const INHERITED: [u8; 5] = [META[0], HEAD[0], ROLLBACK, EPOCH, BASE[0]];

pub(crate) const ID_PART: u8 = 0x02;

pub(crate) const REJECTION: u8 = 0x02;
/// This is the highest tag in the receipt store, so that new receipts are appended at the end of the B-tree.
pub(crate) const RECEIPT: u8 = 0x03;

pub(crate) const STATE_OLDEST: &[u8] = &[0x02];
pub(crate) const STATE_PRESENCE: u8 = 0x03;
/// This is the state store's highest tag, so that new versions are appended at the end of the B-tree.
pub(crate) const STATE_VERSION: u8 = 0x04;
const VERSION_ROOT: u8 = 0x00;
const VERSION_VALUE: u8 = 0x01;
const VERSION_STALE: u8 = 0x02;
pub(crate) const VERSION_NODE: u8 = 0x03;

impl FileKind {
    /// The tags of the tables that are keyed by id. Unlike a height, an id does not reveal which file holds the record.
    pub(crate) fn id_tags(self) -> &'static [u8] {
        match self {
            Self::Block => &[HEIGHT_BY_BLOCK, BATCH_PLACE, TRANSACTION_PLACE, CONTENT_PLACE],
            Self::Receipts => &[REJECTION],
            Self::Merkle | Self::Consensus | Self::Ids => &[],
        }
    }

    pub(super) fn is_id(self, key: &[u8]) -> bool {
        key.first().is_some_and(|tag| self.id_tags().contains(tag))
    }

    fn description(self) -> &'static str {
        match self {
            Self::Block => "blocks",
            Self::Merkle => "state",
            Self::Receipts => "receipts",
            Self::Consensus => "consensus votes",
            Self::Ids => "ids",
        }
    }
}

/// Checks the meta record, or writes one if the file is empty. Returns whether the file was empty.
pub(crate) fn check_meta(file: &File, kind: FileKind, network_id: NetworkId) -> Result<bool, StoreError> {
    let found = {
        let view = file.read()?;
        match view.get(META)? {
            Some(meta) => Some(meta.to_vec()),
            None if view.is_empty()? => None,
            None => return Err(StoreError::Foreign { file: file.name().to_owned() }),
        }
    };
    match found {
        Some(meta) => match read_meta(file.name(), kind, meta)?.network_id {
            found if found == network_id => Ok(false),
            found => {
                let file = file.name().to_owned();
                Err(StoreError::OtherNetwork { file, found, expected: network_id })
            }
        },
        None => {
            let mut writer = file.write()?;
            writer.put(META, &meta(kind, network_id))?;
            writer.commit().map(|()| true)
        }
    }
}

pub(crate) fn is_known_format(version: u32) -> bool {
    (FORMAT_VERSION..=IDS_FORMAT_VERSION).contains(&version)
}

/// The format version of the newest block file, given the store's head.
pub(crate) fn block_format(head: &BlockHeader) -> u32 {
    match head {
        BlockHeader { ids_hash: Some(_), .. } => IDS_FORMAT_VERSION,
        head if head.next_epoch() > 0 => EPOCHS_FORMAT_VERSION,
        _ => FORMAT_VERSION,
    }
}

/// Whether this program can read the format version given in a meta record.
pub(super) fn is_of_this_format(meta: &[u8]) -> bool {
    format_in(meta).is_some_and(is_known_format)
}

pub(crate) fn format_of(view: &Snapshot<'_>) -> Result<u32, StoreError> {
    view.get(META)?
        .and_then(format_in)
        .ok_or_else(|| StoreError::Foreign { file: view.file_name().to_owned() })
}

pub(super) fn is_closed(file: &File) -> Result<bool, StoreError> {
    Ok(file.read()?.get(META)?.and_then(format_in) == Some(CLOSED_FORMAT_VERSION))
}

pub(super) fn format_in(meta: &[u8]) -> Option<u32> {
    let version = meta.get(META_VERSION)?.try_into().ok()?;
    meta.starts_with(MAGIC).then(|| u32::from_be_bytes(version))
}

pub(crate) fn set_format(writer: &mut Writer<'_>, version: u32) -> Result<(), StoreError> {
    let meta = writer.get(META)?.filter(|meta| is_of_this_format(meta));
    let mut meta = meta.ok_or_else(|| StoreError::Foreign { file: writer.file_name().to_owned() })?.to_vec();
    meta[META_VERSION].copy_from_slice(&version.to_be_bytes());
    writer.put(META, &meta)
}

/// Marks a file as closed, and stores its record count. Only the one thread that writes to the file may call this.
pub(super) fn mark_closed(file: &File) -> Result<(), StoreError> {
    let records = file.read()?.len()?;
    file.change(|writer| {
        set_format(writer, CLOSED_FORMAT_VERSION)?;
        let meta = [writer.get(META)?.unwrap_or_default(), &records.to_be_bytes()].concat();
        writer.put(META, &meta)
    })
}

/// Checks that a closed file still has all its records. This is needed because `mdb_load` accepts a truncated dump, and
/// the resulting file has valid pages and checksums.
pub(super) fn check_complete(file: &File, kind: FileKind) -> Result<(), StoreError> {
    let found = file.read()?.len()?;
    match meta_of(file, kind)?.records {
        Some(expected) if expected != found => {
            let reason = format!("expected {expected} records, found {found}; was a truncated dump loaded?");
            Err(StoreError::damaged(file.name(), "meta", reason))
        }
        _ => Ok(()),
    }
}

pub(crate) fn meta(kind: FileKind, network_id: NetworkId) -> Vec<u8> {
    let mut meta = Encoder::new();
    meta.raw(MAGIC).u8(kind as u8).u32(FORMAT_VERSION).raw(&network_id.0);
    meta.finish()
}

pub(crate) fn network_of(file: &File, kind: FileKind) -> Result<NetworkId, StoreError> {
    Ok(meta_of(file, kind)?.network_id)
}

struct MetaRecord {
    network_id: NetworkId,
    /// The record count, if the file is closed.
    records: Option<u64>,
}

fn meta_of(file: &File, kind: FileKind) -> Result<MetaRecord, StoreError> {
    let meta = file.read()?.get(META)?.map(<[u8]>::to_vec);
    let meta = meta.ok_or_else(|| StoreError::Foreign { file: file.name().to_owned() })?;
    read_meta(file.name(), kind, meta)
}

fn read_meta(file: &str, kind: FileKind, meta: Vec<u8>) -> Result<MetaRecord, StoreError> {
    let damaged = |reason| StoreError::damaged(file, "meta", reason);
    let mut reader = Decoder::new(meta.into());
    if reader.array("magic").map_err(damaged)? != *MAGIC {
        return Err(StoreError::Foreign { file: file.to_owned() });
    }
    let found = reader.u8("file kind").map_err(damaged)?;
    let version = reader.u32("format version").map_err(damaged)?;
    let named = FileKind::ALL.into_iter().find(|kind| *kind as u8 == found);
    let known: &[u32] = match named {
        Some(FileKind::Block) => {
            &[IDS_FORMAT_VERSION, CLOSED_FORMAT_VERSION, EPOCHS_FORMAT_VERSION, FORMAT_VERSION]
        }
        Some(FileKind::Receipts) => &[CLOSED_FORMAT_VERSION, FORMAT_VERSION],
        _ => &[FORMAT_VERSION],
    };
    if !known.contains(&version) {
        return Err(StoreError::UnknownVersion { file: file.to_owned(), found: version, known: known[0] });
    }
    if found != kind as u8 {
        let found = named.map_or(format!("kind {found}"), |kind| kind.description().to_owned());
        return Err(StoreError::WrongKind { file: file.to_owned(), found, expected: kind.description() });
    }
    let network_id = NetworkId(reader.array("network id").map_err(damaged)?);
    let is_closed = version == CLOSED_FORMAT_VERSION;
    let records = is_closed.then(|| reader.u64("record count")).transpose().map_err(damaged)?;
    reader.finish().map_err(damaged)?;
    Ok(MetaRecord { network_id, records })
}

/// A key stored on the stack. Each block needs thousands of keys, so heap allocation is avoided.
pub(crate) struct StoreKey {
    bytes: [u8; Self::MOST],
    len: usize,
}

impl StoreKey {
    /// The length of the longest key: a tag and a transaction id.
    const MOST: usize = 1 + TransactionId::LEN;

    fn new(parts: &[&[u8]]) -> Self {
        let mut key = Self { bytes: [0; Self::MOST], len: 0 };
        for part in parts {
            key.bytes[key.len..key.len + part.len()].copy_from_slice(part);
            key.len += part.len();
        }
        key
    }
}

impl Deref for StoreKey {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

pub(crate) fn block_by_height(height: u64) -> StoreKey {
    StoreKey::new(&[&[BLOCK_BY_HEIGHT], &height.to_be_bytes()])
}

pub(crate) fn height_by_block(id: &BlockId) -> StoreKey {
    StoreKey::new(&[&[HEIGHT_BY_BLOCK], &id.0])
}

pub(crate) fn batch_place(id: &BatchId) -> StoreKey {
    StoreKey::new(&[&[BATCH_PLACE], &id.0])
}

pub(crate) fn transaction_place(id: &TransactionId) -> StoreKey {
    StoreKey::new(&[&[TRANSACTION_PLACE], &id.0])
}

pub(crate) fn content_place(hash: &Hash) -> StoreKey {
    StoreKey::new(&[&[CONTENT_PLACE], &hash.0])
}

pub(crate) fn rollback(number: u32) -> StoreKey {
    StoreKey::new(&[&[ROLLBACK], &number.to_be_bytes()])
}

pub(crate) fn epoch(number: u64) -> StoreKey {
    StoreKey::new(&[&[EPOCH], &number.to_be_bytes()])
}

pub(crate) fn id_part(height: u64, part: u32) -> StoreKey {
    StoreKey::new(&[&[ID_PART], &height.to_be_bytes(), &part.to_be_bytes()])
}

pub(crate) fn rejection(id: &BatchId) -> StoreKey {
    StoreKey::new(&[&[REJECTION], &id.0])
}

pub(crate) fn receipt(place: TransactionPlace) -> StoreKey {
    StoreKey::new(&[&[RECEIPT], &place.encode()])
}

/// The key prefix of a block's receipts.
pub(crate) fn receipts_of(height: u64) -> StoreKey {
    StoreKey::new(&[&[RECEIPT], &height.to_be_bytes()])
}

pub(crate) fn state_presence(key: &[u8; presence::KEY_BYTES]) -> StoreKey {
    StoreKey::new(&[&[STATE_PRESENCE], key])
}

/// The key prefix of all state records written at `height`.
pub(crate) fn state_version(height: u64) -> StoreKey {
    StoreKey::new(&[&[STATE_VERSION], &height.to_be_bytes()])
}

pub(crate) fn state_root(height: u64) -> StoreKey {
    StoreKey::new(&[&[STATE_VERSION], &height.to_be_bytes(), &[VERSION_ROOT]])
}

/// The key of the value written to `address` at `height`.
pub(crate) fn state_value(height: u64, address: &Address) -> StoreKey {
    StoreKey::new(&[&[STATE_VERSION], &height.to_be_bytes(), &[VERSION_VALUE], &address.0])
}

/// The address in a key of [`state_value`]. `None` for any other key of the state store.
pub(crate) fn address_of_value(key: &[u8]) -> Option<Address> {
    let (_height, rest) = key.strip_prefix(&[STATE_VERSION])?.split_first_chunk::<8>()?;
    rest.strip_prefix(&[VERSION_VALUE])?.try_into().ok().map(Address)
}

/// The key prefix of the values written at `height`.
pub(crate) fn state_values(height: u64) -> StoreKey {
    StoreKey::new(&[&[STATE_VERSION], &height.to_be_bytes(), &[VERSION_VALUE]])
}

/// The key of one part of the stale list for `height`. The list names the records that the block at that height made
/// unreachable.
pub(crate) fn state_stale(height: u64, part: u32) -> StoreKey {
    StoreKey::new(&[&[STATE_VERSION], &height.to_be_bytes(), &[VERSION_STALE], &part.to_be_bytes()])
}

pub(crate) fn state_node(key: &NodeKey) -> StoreKey {
    let stored = key.encode();
    let (version, place) = stored.split_at(8);
    StoreKey::new(&[&[STATE_VERSION], version, &[VERSION_NODE], place])
}

impl Head {
    /// Reads the head record of a file; `None` if it has none yet.
    pub(crate) fn of(file: &File) -> Result<Option<Self>, StoreError> {
        let Some(value) = file.read()?.get_copy(HEAD)? else { return Ok(None) };
        Self::decode(value).map(Some).map_err(|error| StoreError::damaged(file.name(), "head", error))
    }
}
