//! The records that attribute each row to its writer, and their sums by party and container (`ledger/FORMAT.md`).
//!
//! A store may have been last written by a version that ignores these records. So the sums follow only from the
//! accounts, never from the row records, and [`custody`](super::custody) notices when the accounts are outdated.

use api::BodyCounts;
use ledger::store::StoreError;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{Address, Hash, PublicKey};

use super::records::{DECLINED, PARTY, Record, Records, TALLY, key};

/// A member's id, or `None` for all keys without a member, and for unknown writers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Party(pub(super) Option<PublicKey>);

impl Party {
    pub(super) fn key(self) -> Vec<u8> {
        [&[PARTY], &self.encode()[..]].concat()
    }

    pub(super) fn key_in(self, container: &Address) -> Vec<u8> {
        [key(TALLY, container), self.encode()].concat()
    }

    pub(super) fn declined_key(self, row: &Address) -> Vec<u8> {
        [&[DECLINED], &self.encode()[..], &row.0].concat()
    }
}

/// Who wrote a row, and when. If the node has pruned the block, the writer is `None` and the time is 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Origin {
    /// The id of the signer's member, or else the signer.
    pub(super) writer: Option<PublicKey>,
    pub(super) time_ms: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RowState {
    Stored,
    /// Missing, and this node never stored the body.
    Awaited,
    /// Missing, and this node stored the body before, or may have.
    Lost,
    Declined,
}

/// What the store knows about one version of a row, besides its row record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RowAccount {
    pub(super) commitment: Hash,
    pub(super) origin: Origin,
    pub(super) party: Party,
    pub(super) state: RowState,
    pub(super) may_have_stored: bool,
    /// The size of the stored body.
    pub(super) bytes: u64,
}

/// A sum of row accounts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    pub(super) stored: u64,
    pub(super) awaited: u64,
    pub(super) lost: u64,
    pub(super) declined: u64,
    pub(super) bytes: u64,
}

impl Tally {
    /// Adds an account if `sign` is 1, and subtracts it if `sign` is -1.
    pub(super) fn count(&mut self, account: &RowAccount, sign: i64) {
        let rows = match account.state {
            RowState::Stored => &mut self.stored,
            RowState::Awaited => &mut self.awaited,
            RowState::Lost => &mut self.lost,
            RowState::Declined => &mut self.declined,
        };
        *rows = rows.saturating_add_signed(sign);
        self.bytes = self.bytes.saturating_add_signed(sign * account.bytes as i64);
    }
}

pub(super) fn parties(view: &impl Records) -> Result<Vec<(Party, Tally)>, StoreError> {
    let decode = |(party, tally)| Ok((Party::stored(party)?, Tally::stored(tally)?));
    view.starting_at(vec![PARTY]).map(|found| found.and_then(decode)).collect()
}

/// The sums by container and party, from the container `start` on.
pub(super) fn tallies(
    view: &impl Records,
    start: Address,
) -> impl Iterator<Item = Result<(Address, Party, Tally), StoreError>> {
    view.starting_at(key(TALLY, &start)).map(|found| {
        let (key, tally) = found?;
        let (container, party) = key.split_at(Address::LEN.min(key.len()));
        Ok((Address::stored(container)?, Party::stored(party)?, Tally::stored(tally)?))
    })
}

/// The store's rows, as the node reports them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct RowCounts {
    /// `missing` includes the lost rows, but not the declined ones.
    pub(super) bodies: BodyCounts,
    pub(super) declined: u64,
    pub(super) lost: u64,
}

impl RowCounts {
    pub(super) fn read(view: &impl Records) -> Result<Self, StoreError> {
        let mut counts = Self::default();
        for (_, tally) in parties(view)? {
            counts.declined += tally.declined;
            counts.lost += tally.lost;
        }
        counts.bodies = view.position()?.map(|position| position.counts).unwrap_or_default();
        counts.bodies.missing = counts.bodies.missing.saturating_sub(counts.declined);
        Ok(counts)
    }
}

impl Record for PublicKey {
    fn write(&self, out: &mut Encoder) {
        match self {
            Self::Ed25519(bytes) => out.u8(0).raw(bytes),
            Self::Secp256k1(bytes) => out.u8(1).raw(bytes),
        };
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        match input.u8("curve")? {
            0 => input.array("key").map(Self::Ed25519),
            1 => input.array("key").map(Self::Secp256k1),
            _ => input.bad("curve"),
        }
    }
}

impl Record for Party {
    fn write(&self, out: &mut Encoder) {
        self.0.write(out);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Record::read(input).map(Self)
    }
}

impl Record for RowAccount {
    fn write(&self, out: &mut Encoder) {
        out.raw(&self.commitment.0).u64(self.origin.time_ms);
        self.origin.writer.write(out);
        // A party is its writer, or the shared one.
        self.party.0.is_some().write(out);
        self.may_have_stored.write(out);
        out.u8(self.state as u8).u64(self.bytes);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        let commitment = Hash(input.array("commitment")?);
        let origin = Origin { time_ms: input.u64("time")?, writer: Record::read(input)? };
        let (is_party, may_have_stored) = (bool::read(input)?, bool::read(input)?);
        let states = [RowState::Stored, RowState::Awaited, RowState::Lost, RowState::Declined];
        let Some(&state) = states.get(usize::from(input.u8("state")?)) else { return input.bad("state") };
        let party = Party(origin.writer.filter(|_| is_party));
        Ok(Self { commitment, origin, party, state, may_have_stored, bytes: input.u64("size")? })
    }
}

impl Record for Tally {
    fn write(&self, out: &mut Encoder) {
        out.u64(self.stored).u64(self.awaited).u64(self.lost).u64(self.declined).u64(self.bytes);
    }

    fn read(input: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            stored: input.u64("count")?,
            awaited: input.u64("count")?,
            lost: input.u64("count")?,
            declined: input.u64("count")?,
            bytes: input.u64("size")?,
        })
    }
}
