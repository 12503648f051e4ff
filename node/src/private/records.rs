//! The records of the private store (`ledger/FORMAT.md`). Each body belongs to a row record or to a draft.

use api::{BodyCounts, RowVersion};
use bytes::Bytes;
use ledger::private::PRIVATE_FILE;
use ledger::store::{KeyValue, Snapshot, StoreError, Writer};
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{Address, BlockId, Hash, NetworkId, PublicKey, TransactionId};
use txfamilies::container::BodyStatus;

use super::custody::Custody;
use super::queue::DECLINED_MS;

pub(super) const POSITION: &[u8] = &[0x01];
/// Like the position, it sorts before the containers, and so does not count as content.
pub(super) const CUSTODY: &[u8] = &[0x01, 0x01];
pub(super) const CONTAINER: u8 = 0x02;
/// Where the comparison of a container with the state goes on.
pub(super) const SCAN: u8 = 0x03;
pub(super) const ROW: u8 = 0x04;
/// The missing rows, by the time of their next attempt.
pub(super) const DUE: u8 = 0x05;
pub(super) const DRAFT: u8 = 0x06;
pub(super) const BODY: u8 = 0x07;
pub(super) const ACCOUNT: u8 = 0x08;
/// The sums of the accounts by container and party.
pub(super) const TALLY: u8 = 0x09;
/// The same by party alone.
pub(super) const PARTY: u8 = 0x0a;
/// The declined rows, by party.
pub(super) const DECLINED: u8 = 0x0b;
/// The containers that existed before the member became their holder.
pub(super) const JOINED: u8 = 0x0c;

pub(super) fn key(tag: u8, address: &Address) -> Vec<u8> {
    [&[tag], &address.0[..]].concat()
}

pub(super) fn version_key(tag: u8, row: &RowVersion) -> Vec<u8> {
    [&[tag], &row.address.0[..], &row.commitment.0].concat()
}

/// The reverse of [`version_key`]. Unlike [`Record::stored`], it allocates nothing.
pub(super) fn version_in(key: &[u8]) -> Result<RowVersion, StoreError> {
    let parts = key.get(1..).and_then(<[u8]>::split_first_chunk);
    let row = parts.and_then(|(address, rest)| Some((Address(*address), Hash(rest.try_into().ok()?))));
    let (address, commitment) =
        row.ok_or_else(|| StoreError::damaged(PRIVATE_FILE, "a key", "wrong length"))?;
    Ok(RowVersion { address, commitment })
}

pub(super) fn due_key(due_ms: u64, address: &Address) -> Vec<u8> {
    [&[DUE], &due_ms.to_be_bytes()[..], &address.0].concat()
}

/// How far the store has followed the ledger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) member: PublicKey,
    pub(super) network: NetworkId,
    /// The changes up to this block are applied.
    pub(super) followed: u64,
    /// The newest block whose state has shaped the store. A ledger below it must delete nothing.
    pub(super) seen: (u64, BlockId),
    /// Where the search for the member's containers goes on.
    pub(super) discover: Option<Address>,
    pub(super) counts: BodyCounts,
    /// Set by the first deletion after a purge.
    pub(super) unpurged: Option<Unpurged>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Unpurged {
    pub(super) since_ms: u64,
    /// Up to this block, nothing that was erased is left in the file.
    pub(super) clean_height: u64,
}

impl Unpurged {
    /// The state after a purge that has cleaned the file, but not the backups. The next attempt is always due.
    pub(super) fn only_in_backups(self) -> Self {
        Self { since_ms: 0, ..self }
    }

    pub(super) fn is_only_in_backups(self) -> bool {
        self.since_ms == 0
    }
}

/// A container of which the store has rows, or should have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ContainerRecord {
    pub(super) id: TransactionId,
    pub(super) is_held: bool,
    pub(super) counts: BodyCounts,
}

/// A row that is on the ledger.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RowRecord {
    pub(super) commitment: Hash,
    pub(super) status: BodyStatus,
    /// Of a missing row: how often it was asked for, and when it is next.
    pub(super) attempts: u8,
    pub(super) due_ms: u64,
}

impl RowRecord {
    pub(super) fn is_declined(&self) -> bool {
        self.due_ms == DECLINED_MS
    }
}

/// A body that a client has posted, and whose transaction may still be committed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DraftRecord {
    pub(super) transaction: TransactionId,
    pub(super) until_ms: u64,
}

pub(super) trait Record: Sized {
    fn write(&self, out: &mut Encoder);

    fn read(input: &mut Decoder) -> Result<Self, CodecError>;

    fn encode(&self) -> Vec<u8> {
        let mut out = Encoder::new();
        self.write(&mut out);
        out.finish()
    }

    fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut input = Decoder::new(bytes);
        let record = Self::read(&mut input)?;
        input.finish().map(|()| record)
    }

    fn stored(bytes: &[u8]) -> Result<Self, StoreError> {
        let record = Self::decode(Bytes::copy_from_slice(bytes));
        record.map_err(|error| StoreError::damaged(PRIVATE_FILE, "a record", error))
    }
}

impl Record for bool {
    fn write(&self, out: &mut Encoder) {
        out.u8((*self).into());
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(input.u8("flag")? != 0)
    }
}

impl<T: Record> Record for Option<T> {
    fn write(&self, out: &mut Encoder) {
        self.is_some().write(out);
        self.iter().for_each(|some| some.write(out));
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        bool::read(input)?.then(|| T::read(input)).transpose()
    }
}

impl Record for Address {
    fn write(&self, out: &mut Encoder) {
        out.raw(&self.0);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        input.array("address").map(Self)
    }
}

impl Record for RowVersion {
    fn write(&self, out: &mut Encoder) {
        out.raw(&self.address.0).raw(&self.commitment.0);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self { address: Address::read(input)?, commitment: Hash(input.array("commitment")?) })
    }
}

impl Record for BodyCounts {
    fn write(&self, out: &mut Encoder) {
        out.u64(self.ok).u64(self.missing).u64(self.invalid);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self { ok: input.u64("count")?, missing: input.u64("count")?, invalid: input.u64("count")? })
    }
}

impl Record for Unpurged {
    fn write(&self, out: &mut Encoder) {
        out.u64(self.since_ms).u64(self.clean_height);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self { since_ms: input.u64("time")?, clean_height: input.u64("height")? })
    }
}

impl Record for Position {
    fn write(&self, out: &mut Encoder) {
        out.bytes(self.member.to_string().as_bytes()).raw(&self.network.0).u64(self.followed);
        out.u64(self.seen.0).raw(&self.seen.1.0);
        self.discover.write(out);
        self.counts.write(out);
        self.unpurged.write(out);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            member: input.string("member")?.parse().or_else(|_| input.bad("member"))?,
            network: NetworkId(input.array("network id")?),
            followed: input.u64("height")?,
            seen: (input.u64("height")?, BlockId(input.array("block id")?)),
            discover: Record::read(input)?,
            counts: Record::read(input)?,
            unpurged: Record::read(input)?,
        })
    }
}

impl Record for ContainerRecord {
    fn write(&self, out: &mut Encoder) {
        out.raw(&self.id.0);
        self.is_held.write(out);
        self.counts.write(out);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        let id = TransactionId(input.array("container id")?);
        Ok(Self { id, is_held: Record::read(input)?, counts: Record::read(input)? })
    }
}

impl Record for RowRecord {
    fn write(&self, out: &mut Encoder) {
        out.raw(&self.commitment.0).u8(self.status as u8).u8(self.attempts).u64(self.due_ms);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        let commitment = Hash(input.array("commitment")?);
        let Some(status) = BodyStatus::ALL.get(usize::from(input.u8("status")?)) else {
            return input.bad("status");
        };
        Ok(Self { commitment, status: *status, attempts: input.u8("attempts")?, due_ms: input.u64("time")? })
    }
}

impl Record for DraftRecord {
    fn write(&self, out: &mut Encoder) {
        out.raw(&self.transaction.0).u64(self.until_ms);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self { transaction: TransactionId(input.array("transaction id")?), until_ms: input.u64("time")? })
    }
}

/// Reads records, inside a write or outside.
pub(super) trait Records {
    fn value(&self, key: &[u8]) -> Result<Option<&[u8]>, StoreError>;

    fn seek(&self, key: &[u8]) -> Result<Option<KeyValue<'_>>, StoreError>;

    fn record<T: Record>(&self, key: &[u8]) -> Result<Option<T>, StoreError> {
        self.value(key)?.map(T::stored).transpose()
    }

    fn position(&self) -> Result<Option<Position>, StoreError> {
        self.record(POSITION)
    }

    fn custody(&self) -> Result<Custody, StoreError> {
        Ok(self.record(CUSTODY)?.unwrap_or(Custody::NONE))
    }

    fn is_declined(&self, version: &RowVersion) -> Result<bool, StoreError> {
        let row: Option<RowRecord> = self.record(&key(ROW, &version.address))?;
        Ok(row.is_some_and(|row| row.commitment == version.commitment && row.is_declined()))
    }

    /// Whether a row or a draft refers to this body. Others get into the store if `mdb_load` merges a dump into it.
    fn refers_to(&self, body: &RowVersion) -> Result<bool, StoreError> {
        let row: Option<RowRecord> = self.record(&key(ROW, &body.address))?;
        Ok(row.is_some_and(|it| it.commitment == body.commitment)
            || self.value(&version_key(DRAFT, body))?.is_some())
    }

    /// The records from `start` on that have its tag. Their keys come without the tag.
    fn starting_at(&self, start: Vec<u8>) -> impl Iterator<Item = Result<KeyValue<'_>, StoreError>> {
        let mut next = Some(start);
        std::iter::from_fn(move || {
            let start = next.take()?;
            let found = self.seek(&start).map(|found| found.filter(|(key, _)| key.first() == start.first()));
            Some(found.transpose()?.map(|(key, value)| {
                next = Some([key, &[0]].concat());
                (&key[1..], value)
            }))
        })
    }

    /// The addresses with which the keys of a table begin, from `start` on.
    fn addresses(&self, tag: u8, start: &Address) -> impl Iterator<Item = Result<Address, StoreError>> {
        self.starting_at(key(tag, start)).map(|found| {
            let (key, _) = found?;
            Address::stored(key.get(..Address::LEN).unwrap_or(key))
        })
    }
}

impl Records for Snapshot<'_> {
    fn value(&self, key: &[u8]) -> Result<Option<&[u8]>, StoreError> {
        self.get(key)
    }

    fn seek(&self, key: &[u8]) -> Result<Option<KeyValue<'_>>, StoreError> {
        self.at_or_after(key)
    }
}

impl Records for Writer<'_> {
    fn value(&self, key: &[u8]) -> Result<Option<&[u8]>, StoreError> {
        self.get(key)
    }

    fn seek(&self, key: &[u8]) -> Result<Option<KeyValue<'_>>, StoreError> {
        self.at_or_after(key)
    }
}

impl Position {
    pub(super) fn put(&self, writer: &mut Writer<'_>) -> Result<(), StoreError> {
        writer.put(POSITION, &self.encode())
    }
}
