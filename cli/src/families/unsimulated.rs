//! The call that follows a hold. It cannot be simulated before that exists.

use ledger_types::contract::{Callee, ContractSetting};
use txfamilies::{UnsignedTransaction, container, dec};

/// A call that declares all that the contract can touch.
pub(crate) fn unsimulated_call(
    contract: &ContractSetting,
    name: &str,
    version: &str,
    payload: Vec<u8>,
) -> UnsignedTransaction {
    let called = contract.calls.iter().map(|callee| match callee {
        Callee::Container => container::NAMESPACE.to_owned(),
        Callee::Dec => dec::NAMESPACE.to_owned(),
    });
    let tables = (!contract.tables.names.is_empty()).then(|| container::NAMESPACE.to_owned());
    UnsignedTransaction {
        inputs: vec![String::new()],
        outputs: contract.writes.iter().map(ToString::to_string).chain(called).chain(tables).collect(),
        ..UnsignedTransaction::new(name, version, &[], payload)
    }
}
