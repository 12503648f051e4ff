//! dgt_code 1.0: stores a part of a contract's module under its hash, unexamined and for ever.

use ledger_types::contract::{CODE_NAMESPACE, code_address};
use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::hash::sha256;
use ledger_types::{Hash, Protocol, Rule, Transaction, limits};

use crate::client::UnsignedTransaction;

pub const FAMILY: &str = "dgt_code";
pub const VERSION: &str = "1.0";

#[derive(Clone, Copy, Debug)]
pub struct CodeFamily;

impl TransactionFamily for CodeFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { names: &[FAMILY], version: VERSION, namespaces: &[CODE_NAMESPACE], commands: &[] }
    }

    fn since(&self) -> Protocol {
        Rule::Contracts.since()
    }

    /// The payload is only hashed.
    fn steps_per_byte(&self) -> usize {
        4
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let part = &transaction.payload;
        if part.is_empty() {
            return Err(ApplyError::invalid("A part of a module cannot be empty"));
        }
        Ok(context.set(code_address(&sha256(&[part])), part.clone())?)
    }
}

/// Splits a module into parts. Returns the hash of each, with the transaction that stores it.
pub fn parts(module: &[u8]) -> Vec<(Hash, UnsignedTransaction)> {
    let store = |part: &[u8]| {
        let hash = sha256(&[part]);
        (hash, UnsignedTransaction::new(FAMILY, VERSION, &[code_address(&hash)], part.to_vec()))
    };
    module.chunks(limits::PAYLOAD_BYTES).map(store).collect()
}
