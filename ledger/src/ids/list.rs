//! The keys of one block: as a list, which is hashed and sent, and as the parts in which the log stores it.

use bytes::Bytes;
use ledger_types::codec::Encoder;
use ledger_types::hash::sha256;
use ledger_types::{BlockId, Entry, Hash};

use super::key::{IdKey, IdPlace};
use crate::place::{BatchPlace, TransactionPlace};

/// Two parts fit into a page of LMDB, and confirming a key reads no more than one.
const PART_BYTES: usize = 1_900;
/// A transaction has two keys: of its id and of its content.
const PAIR_BYTES: usize = 2 * IdKey::LEN;
/// The first part begins with the preceding hash and the parent's key.
const OPENING_BYTES: usize = Hash::LEN + IdKey::LEN;

type Pair = [u8; PAIR_BYTES];

/// The parent's key, then the keys of each committed batch and its transactions, and of each final rejection.
/// Always well-formed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IdList(Bytes);

/// The transactions of a batch from `first` on, or as many of them as fit into a part.
#[derive(Clone, Copy)]
struct Group<'a> {
    entry: u32,
    first: u32,
    /// Present exactly if `first` is 0.
    batch: Option<IdKey>,
    pairs: &'a [Pair],
}

impl IdList {
    pub(crate) fn of(parent: &BlockId, entries: &[Entry]) -> Self {
        let mut list = Encoder::new();
        list.raw(&IdKey::block(parent).0);
        for (entry, verdict) in (0..).zip(entries) {
            if let Some(rejection) = verdict.rejection().filter(|it| it.is_final) {
                list.u32(entry).u32(0).raw(&IdKey::final_rejection(&rejection.batch).0);
            }
            let Some(batch) = verdict.batch() else { continue };
            let count =
                u32::try_from(batch.transactions.len()).expect("invariant: a batch fits into a block");
            list.u32(entry).u32(count).raw(&IdKey::batch(&batch.id).0);
            for transaction in &batch.transactions {
                list.raw(&IdKey::transaction(&transaction.id).0);
                list.raw(&IdKey::content(&transaction.content_hash()).0);
            }
        }
        Self(list.finish().into())
    }

    pub(super) fn decode(bytes: Bytes) -> Option<Self> {
        let mut rest = bytes.get(IdKey::LEN..)?;
        while !rest.is_empty() {
            Group::take_batch(&mut rest)?;
        }
        Some(Self(bytes))
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// The block's ids hash, given that of its parent.
    pub(crate) fn hash_after(&self, before: &Hash) -> Hash {
        sha256(&[b"dgt-ids", &before.0, &self.0])
    }

    pub(crate) fn parent(&self) -> IdKey {
        IdKey(std::array::from_fn(|at| self.0[at]))
    }

    /// The keys of the batches and transactions, with their places in the block at `height`.
    pub(crate) fn keys(&self, height: u64) -> impl Iterator<Item = (IdKey, IdPlace)> {
        self.batches().flat_map(move |batch| batch.keys(height))
    }

    /// All keys that can be looked up, each with the number of its part. The parent of block 0 is no block.
    pub(super) fn keys_by_part(&self, height: u64) -> impl Iterator<Item = (IdKey, u32)> {
        let groups = self.groups().into_iter();
        let keys = groups.flat_map(move |(part, group)| group.keys(height).map(move |(key, _)| (key, part)));
        (height > 0).then(|| (self.parent(), 0)).into_iter().chain(keys)
    }

    /// The records of the log. `before` is the parent's ids hash.
    pub(crate) fn parts(&self, before: &Hash) -> Vec<Vec<u8>> {
        let mut parts = vec![[&before.0[..], &self.parent().0].concat()];
        for (number, group) in self.groups() {
            parts.resize_with(number as usize + 1, || Vec::with_capacity(PART_BYTES));
            group.write(&mut parts[number as usize]);
        }
        parts
    }

    /// Reverses [`Self::parts`].
    pub(super) fn of_parts(parts: &[&[u8]]) -> Option<(Hash, Self)> {
        let (first, later) = parts.split_first()?;
        let (before, first) = first.split_first_chunk()?;
        let (parent, first) = first.split_at_checked(IdKey::LEN)?;
        let mut list = parent.to_vec();
        let mut count_at = None;
        for mut rest in [first].into_iter().chain(later.iter().copied()) {
            while !rest.is_empty() {
                let group = Group::take(&mut rest)?;
                if let Some(batch) = group.batch {
                    list.extend(group.entry.to_be_bytes());
                    count_at = Some(list.len());
                    list.extend([0; 4].into_iter().chain(batch.0));
                }
                let count = group.first.checked_add(group.pairs.len() as u32)?;
                list[count_at?..][..4].copy_from_slice(&count.to_be_bytes());
                list.extend_from_slice(group.pairs.as_flattened());
            }
        }
        Some((Hash(*before), Self::decode(list.into())?))
    }

    /// The keys in one part, which is read without the others.
    pub(super) fn keys_of_part(height: u64, number: u32, mut part: &[u8]) -> Option<Vec<(IdKey, IdPlace)>> {
        let mut keys = Vec::with_capacity(part.len() / IdKey::LEN);
        if number == 0 {
            take::<{ Hash::LEN }>(&mut part)?;
            let parent = IdKey(take(&mut part)?);
            keys.extend(height.checked_sub(1).map(|below| (parent, IdPlace::Block(below))));
        }
        while !part.is_empty() {
            keys.extend(Group::take(&mut part)?.keys(height));
        }
        Some(keys)
    }

    fn batches(&self) -> impl Iterator<Item = Group<'_>> {
        let mut rest = &self.0[IdKey::LEN..];
        std::iter::from_fn(move || Group::take_batch(&mut rest))
    }

    /// Divides the batches into groups, each with the number of its part. A part takes as much as fits.
    fn groups(&self) -> Vec<(u32, Group<'_>)> {
        let mut groups = Vec::new();
        let (mut part, mut room) = (0, PART_BYTES - OPENING_BYTES);
        for mut rest in self.batches() {
            loop {
                let heading = Group::HEADING_BYTES + rest.batch.map_or(0, |_| IdKey::LEN);
                if room < heading + PAIR_BYTES {
                    (part, room) = (part + 1, PART_BYTES);
                }
                let (pairs, later) = rest.pairs.split_at(rest.pairs.len().min((room - heading) / PAIR_BYTES));
                room -= heading + pairs.len() * PAIR_BYTES;
                groups.push((part, Group { pairs, ..rest }));
                if later.is_empty() {
                    break;
                }
                rest = Group { first: rest.first + pairs.len() as u32, batch: None, pairs: later, ..rest };
            }
        }
        groups
    }
}

impl<'a> Group<'a> {
    /// Entry, first transaction, and number of transactions.
    const HEADING_BYTES: usize = 4 + 4 + 1;

    /// Reads a whole batch from a list.
    fn take_batch(rest: &mut &'a [u8]) -> Option<Self> {
        let entry = u32::from_be_bytes(take(rest)?);
        let count = u32::from_be_bytes(take(rest)?);
        Some(Self {
            entry,
            first: 0,
            batch: Some(IdKey(take(rest)?)),
            pairs: take_pairs(rest, count as usize)?,
        })
    }

    /// Reads a group from a part.
    fn take(rest: &mut &'a [u8]) -> Option<Self> {
        let entry = u32::from_be_bytes(take(rest)?);
        let first = u32::from_be_bytes(take(rest)?);
        let [count] = take(rest)?;
        let batch = if first == 0 { Some(IdKey(take(rest)?)) } else { None };
        Some(Self { entry, first, batch, pairs: take_pairs(rest, count.into())? })
    }

    fn write(&self, part: &mut Vec<u8>) {
        part.extend(self.entry.to_be_bytes());
        part.extend(self.first.to_be_bytes());
        part.push(u8::try_from(self.pairs.len()).expect("invariant: a group fits into a part"));
        part.extend(self.batch.iter().flat_map(|batch| batch.0));
        part.extend_from_slice(self.pairs.as_flattened());
    }

    fn keys(self, height: u64) -> impl Iterator<Item = (IdKey, IdPlace)> + use<'a> {
        let batch = BatchPlace { height, entry: self.entry };
        let transactions = (self.first..=u32::MAX).zip(self.pairs).flat_map(move |(index, pair)| {
            let place = TransactionPlace { batch, index };
            let keys: &[[u8; IdKey::LEN]] = pair.as_chunks().0;
            [(IdKey(keys[0]), IdPlace::Transaction(place)), (IdKey(keys[1]), IdPlace::Content(place))]
        });
        self.batch.map(|key| (key, IdPlace::Batch(batch))).into_iter().chain(transactions)
    }
}

fn take<const N: usize>(rest: &mut &[u8]) -> Option<[u8; N]> {
    rest.split_off(..N)?.try_into().ok()
}

fn take_pairs<'a>(rest: &mut &'a [u8], count: usize) -> Option<&'a [Pair]> {
    Some(rest.split_off(..count.checked_mul(PAIR_BYTES)?)?.as_chunks().0)
}
