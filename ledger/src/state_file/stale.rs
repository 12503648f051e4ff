//! A stale list: the records that a block made unreachable. These records can be deleted once the heights before that
//! block are no longer kept.
//!
//! A list is stored in parts that are small enough to avoid overflow pages. Each part is a sequence of whole items. An
//! item has one of these forms:
//!
//! - `0`, version (u64), nibble count (u8), nibbles: a tree node;
//! - `1`, version (u64), address (35 bytes): a value;
//! - `2`, address (35 bytes): an address that gained or lost its value.
//!
//! Items are grouped by kind, in the order above, and sorted within each kind.

use ledger_types::Address;

use crate::state::{NodeKey, TreeUpdate};

/// The maximum size of a part. LMDB moves records larger than about 2,000 bytes to overflow pages.
const PART_BYTES: usize = 1_900;

const NODE: u8 = 0;
const VALUE: u8 = 1;
const PRESENCE: u8 = 2;

/// The records that a block made unreachable.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Stale {
    pub(crate) nodes: Vec<NodeKey>,
    /// The unreachable values. Each is identified by its address and the version that wrote it.
    pub(crate) values: Vec<(u64, Address)>,
    /// Addresses whose older presence records may no longer be needed.
    pub(crate) presence: Vec<Address>,
}

impl Stale {
    pub(crate) fn of(update: &TreeUpdate) -> Self {
        Self {
            nodes: update.stale.clone(),
            values: update.stale_values.clone(),
            presence: update.presence.iter().map(|(address, _)| *address).collect(),
        }
    }

    /// Encodes the list, split into parts. An empty list produces no parts.
    pub(crate) fn encode(&self) -> Vec<Vec<u8>> {
        let mut parts = EncodedParts(Vec::new());
        for key in &self.nodes {
            parts.push(&[&[NODE], &*key.encode()]);
        }
        for (version, address) in &self.values {
            parts.push(&[&[VALUE], &version.to_be_bytes(), &address.0]);
        }
        for address in &self.presence {
            parts.push(&[&[PRESENCE], &address.0]);
        }
        parts.0
    }

    /// Decodes a part and adds its items to the list. Returns `None` if the encoding is invalid.
    pub(crate) fn extend(&mut self, mut part: &[u8]) -> Option<()> {
        while let Some((kind, rest)) = part.split_first() {
            let (item, rest) = match *kind {
                NODE => rest.split_at_checked(9 + usize::from(*rest.get(8)?).div_ceil(2))?,
                VALUE => rest.split_at_checked(8 + Address::LEN)?,
                PRESENCE => rest.split_at_checked(Address::LEN)?,
                _ => return None,
            };
            match *kind {
                NODE => self.nodes.push(NodeKey::decode(item)?),
                VALUE => {
                    let (version, address) = item.split_first_chunk()?;
                    self.values.push((u64::from_be_bytes(*version), Address(address.try_into().ok()?)));
                }
                _ => self.presence.push(Address(item.try_into().ok()?)),
            }
            part = rest;
        }
        Some(())
    }
}

struct EncodedParts(Vec<Vec<u8>>);

impl EncodedParts {
    fn push(&mut self, item: &[&[u8]]) {
        let bytes: usize = item.iter().map(|field| field.len()).sum();
        let part = match self.0.pop_if(|part| part.len() + bytes <= PART_BYTES) {
            Some(part) => part,
            None => Vec::with_capacity(PART_BYTES),
        };
        self.0.push(part);
        let part = self.0.last_mut().expect("invariant: an element was just pushed");
        item.iter().for_each(|field| part.extend_from_slice(field));
    }
}

#[cfg(test)]
mod tests {
    use ledger_types::Address;

    use super::{PART_BYTES, Stale};
    use crate::state::NodeKey;

    #[test]
    fn a_list_survives_encoding_and_decoding() {
        let deep = NodeKey::decode(&[&[0, 0, 0, 0, 0, 0, 1, 2, 3][..], &[0xab, 0xc0]].concat()).unwrap();
        for count in [0, 1, 43, 44, 500] {
            let stale = Stale {
                nodes: (0..count).map(NodeKey::root).chain([deep]).collect(),
                values: (0..count).map(|version| (version, Address([9; 35]))).collect(),
                presence: (0..count).map(|number| Address([number as u8; 35])).collect(),
            };
            let parts = stale.encode();
            let mut read = Stale::default();
            assert!(parts.iter().all(|part| (1..=PART_BYTES).contains(&part.len())));
            assert!(parts.iter().all(|part| read.extend(part).is_some()));
            assert_eq!(read, stale);
            assert_eq!(read.encode(), parts);
        }
        assert!(Stale::default().encode().is_empty());
    }

    #[test]
    fn invalid_parts_are_refused() {
        let whole =
            Stale { nodes: vec![NodeKey::root(1)], values: vec![(2, Address([9; 35]))], presence: vec![] };
        let part = whole.encode().concat();
        for cut in [1, 5, 9, 11, part.len() - 1] {
            assert_eq!(Stale::default().extend(&part[..cut]), None, "{cut}");
        }
        assert_eq!(Stale::default().extend(&[3, 0]), None);
        assert_eq!(Stale::default().extend(&[&[0, 0, 0, 0, 0, 0, 0, 0, 1, 1], &[0x0f][..]].concat()), None);
    }
}
