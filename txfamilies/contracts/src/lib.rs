//! The engine of contracts. `module` validates a WebAssembly module and rewrites it so that it meters itself, `instance`
//! runs it on `wasmi`, and `host` has the functions that it imports.
//!
//! Outcome and fuel depend only on the WebAssembly specification and on docs/reference/contract-rules.md. The numbers in
//! [`limits`] and [`prices`] belong to protocol 3, and those for tables to protocol 4.
#![forbid(unsafe_code)]

mod cache;
mod host;
mod instance;
pub mod limits;
mod module;
pub mod prices;

pub use cache::Engine;
pub use host::Abi;
pub use instance::CompiledModule;
use ledger_types::contract::ContractEngine;
use ledger_types::family::{FamilyDescription, FamilyRegistry, TransactionFamily};
pub use module::{NEEDS_SECTION, Refusal, SCHEMA_SECTION, custom_section, new_custom_section, strip};

/// All that it takes to execute a chain: the built-in families, and an engine.
#[derive(Default)]
pub struct Families {
    engine: Engine,
}

impl FamilyRegistry for Families {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        txfamilies::Registry.find(name, version)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        txfamilies::Registry.describe_all()
    }

    fn contracts(&self) -> Option<&dyn ContractEngine> {
        Some(&self.engine)
    }
}
