//! Binds a hold to one call of a contract, so that the owners who approve the coins also approve what they are for.
//!
//! The hold's name is the hash of the call, and the contract is its payee and arbiter. So an approval of the hold covers the call
//! under every protocol, and the SDK takes such a hold in no other call. From protocol 6 on, the ledger sees to that
//! itself, whatever the contract's code.

use data_encoding::HEXLOWER;
use ledger_types::{Hash, contract};

use super::command::Order;
use super::decimal::Decimal;
use super::names::{AccountId, Label};
use super::payload::fields::{Decoded, PayloadField};
use crate::cbor::Item;
use crate::cbor_writer::map;

const NAME_PREFIX: &str = "call-";
/// As much of the hash as fits into a name, which still takes 2^112 tries for a collision.
const HASH_BYTES: usize = 28;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ContractCall {
    pub contract: String,
    pub version: String,
    pub payload: Vec<u8>,
}

impl ContractCall {
    /// The largest payload that fits into a command of dec beside its hold.
    pub const PAYLOAD_BYTES: usize = 30 * 1024;

    /// The hold that only this call can take.
    pub fn hold(&self, amount: Decimal, until_ms: u64) -> Order {
        let payee = self.account();
        Order::Hold { name: self.hold_name(), payee, amount, until_ms, arbiter: Some(payee) }
    }

    pub fn hold_name(&self) -> Label {
        hold_name(&contract::call_hash(&self.version, &self.payload))
    }

    /// Whether the order is a hold for this call. The last owner signs the call, so one of a built-in family would let
    /// the first put any transaction under that key. A wallet must also check that the contract is deployed.
    pub fn is_for(&self, order: &Order) -> bool {
        ledger_types::external::check_name(&self.contract).is_ok()
            && matches!(order, Order::Hold { amount, until_ms, .. } if *order == self.hold(*amount, *until_ms))
    }

    fn account(&self) -> AccountId {
        AccountId::of_key(&contract::signer(&self.contract))
    }

    pub(super) fn read(field: PayloadField<'_>) -> Decoded<Self> {
        let mut fields = field.map()?;
        Ok(Self {
            contract: fields.required("contract")?.text()?,
            version: fields.required("version")?.text()?,
            payload: fields.required("payload")?.bytes()?,
        })
    }

    pub(super) fn fields(&self) -> Item<'static> {
        map! {
            "contract" => self.contract.clone(),
            "payload" => Item::Bytes(self.payload.clone().into()),
            "version" => self.version.clone(),
        }
    }
}

/// Whether a hold of this name is for one [call](ContractCall).
pub fn is_hold_name(name: &Label) -> bool {
    let hash = name.as_str().strip_prefix(NAME_PREFIX).and_then(|hex| HEXLOWER.decode(hex.as_bytes()).ok());
    hash.is_some_and(|hash| hash.len() == HASH_BYTES)
}

pub(super) fn hold_name(call: &Hash) -> Label {
    let name = format!("{NAME_PREFIX}{}", HEXLOWER.encode(&call.0[..HASH_BYTES]));
    name.parse().expect("invariant: 61 bytes fit into a name")
}
