//! The address layout: namespace (3 bytes), hash of the name (8), `part` (1), `order` (8), hash of the key (15).
//!
//! In the address of a container's definition, `part` and all later bytes are 0. In the address of a row, `part` is
//! between 1 and 255. Each time the container is dropped and created again, its rows use the next value of `part`, so
//! scans need not skip the old rows. `order` is derived from the key's first column, so rows sort by that column.

use std::ops::RangeInclusive;

use ledger_types::hash::sha256;
use ledger_types::{Address, AddressPrefix};

use super::codec::encode_row;
use super::definition::Definition;
use super::identifier::Identifier;
use super::value::Value;

pub const NAMESPACE: &str = "55621a";

const NAMESPACE_BYTES: [u8; NAME] = [0x55, 0x62, 0x1a];
// The offsets of the fields.
const NAME: usize = 3;
const PART: usize = 11;
const ORDER: usize = 12;
const KEY: usize = 20;

/// The part of a row's address that follows the container's prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RowSuffix(pub [u8; Address::LEN - PART]);

impl From<Address> for RowSuffix {
    fn from(address: Address) -> Self {
        Self(std::array::from_fn(|index| address.0[PART + index]))
    }
}

impl Identifier {
    /// The address of the definition of the container with this name.
    pub fn address(&self) -> Address {
        let mut address = Address::ZERO;
        address.0[..NAME].copy_from_slice(&NAMESPACE_BYTES);
        address.0[NAME..PART].copy_from_slice(&sha256(&[self.to_lowercase().as_bytes()]).0[..PART - NAME]);
        address
    }

    /// The address prefix of the definition and all rows, including those of dropped containers with this name.
    pub fn prefix(&self) -> AddressPrefix {
        self.address().prefix(PART)
    }

    pub(super) fn row_address(&self, suffix: &RowSuffix) -> Address {
        let mut address = self.address();
        address.0[PART..].copy_from_slice(&suffix.0);
        address
    }
}

impl Definition {
    pub fn rows_prefix(&self) -> AddressPrefix {
        self.first_address(&Value::Null).prefix(ORDER)
    }

    pub fn row_address(&self, key: &[Value]) -> Address {
        row_address_beside(self.first_address(&Value::Null), key)
    }

    /// The lowest possible address of a row whose first key column has this value. Only the first 8 bytes of a string
    /// are used.
    pub fn first_address(&self, first_of_key: &Value) -> Address {
        let mut address = self.name.address();
        address.0[PART] = (self.drops % 255) as u8 + 1;
        address.0[ORDER..KEY].copy_from_slice(&order(first_of_key));
        address
    }

    /// The highest possible address of a row whose first key column has this value.
    pub fn last_address(&self, first_of_key: &Value) -> Address {
        let mut address = self.first_address(first_of_key);
        address.0[KEY..].fill(0xff);
        address
    }
}

/// The address of a row in the same container as `other`. Unlike [`Definition::row_address`], it hashes no name.
pub fn row_address_beside(mut other: Address, key: &[Value]) -> Address {
    other.0[ORDER..KEY].copy_from_slice(&order(key.first().unwrap_or(&Value::Null)));
    other.0[KEY..].copy_from_slice(&sha256(&[&encode_row(key)]).0[..Address::LEN - KEY]);
    other
}

fn order(first_of_key: &Value) -> [u8; KEY - ORDER] {
    match first_of_key {
        Value::Integer(number) => (number ^ i64::MIN).to_be_bytes(),
        Value::Text(text) => std::array::from_fn(|index| text.as_bytes().get(index).copied().unwrap_or(0)),
        _ => [0; KEY - ORDER],
    }
}

/// The addresses of the rows that the state does not order among themselves, because their keys begin like this row's.
pub fn row_group(row: &Address) -> RangeInclusive<Address> {
    let [first, last] = [0, 0xff].map(|byte| {
        let mut address = *row;
        address.0[KEY..].fill(byte);
        address
    });
    first..=last
}

/// The prefix of all addresses of this family.
pub fn namespace() -> AddressPrefix {
    NAMESPACE.parse().expect("invariant: the namespace is hex")
}

pub fn is_definition_address(address: &Address) -> bool {
    address.0.starts_with(&NAMESPACE_BYTES) && address.0[PART] == 0
}

/// The address of the definition of the container that `address` belongs to.
pub fn definition_address(address: &Address) -> Address {
    let mut definition = *address;
    definition.0[PART..].fill(0);
    definition
}

/// The first address after all rows of the container that `address` belongs to. The first entry at or after this
/// address is the next container's definition, so containers can be listed without reading their rows.
pub fn next_definition_address(address: &Address) -> Option<Address> {
    let name = u64::from_be_bytes(std::array::from_fn(|index| address.0[NAME + index]));
    let mut next = *address;
    next.0[NAME..PART].copy_from_slice(&name.checked_add(1)?.to_be_bytes());
    next.0[PART..].fill(0);
    Some(next)
}
