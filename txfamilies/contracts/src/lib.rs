//! The engine of contracts. `module` validates a WebAssembly module and rewrites it so that it meters itself, `instance`
//! runs it on `wasmi`, and `host` has the functions that it imports.
//!
//! Outcome and fuel depend only on the WebAssembly specification and on docs/reference/contract-rules.md. The numbers in
//! [`limits`] and [`prices`] belong to protocol 3, and those for tables to protocol 4.
//!
//! `Families` is the registry that has this engine. When the cache lacks a module, one pass validates it and copies it
//! with two counters, for fuel and for the stack, and `wasmi` compiles the copy. Each transaction then gets a fresh
//! instance, which runs on the transaction's ordinary context.
//!
//! The parser and the engine can change between versions, so none of their texts or limits reaches a block. An error of
//! the engine that the specification does not call a trap, such as a failed allocation, is a fault of the node. So is a
//! panic while it loads a module. A leader then leaves the batch out and a voter abstains, as when a processor fails. A
//! bug that all nodes share therefore cannot keep the members from pausing the contract.
#![forbid(unsafe_code)]

mod cache;
mod host;
mod instance;
mod interpreter;
pub mod limits;
mod module;
pub mod prices;
mod stack_check;

pub use cache::Engine;
pub use host::Abi;
pub use instance::CompiledModule;
use ledger_types::contract::ContractEngine;
use ledger_types::family::{FamilyDescription, FamilyRegistry, TransactionFamily};
pub use module::{NEEDS_SECTION, Refusal, SCHEMA_SECTION, custom_section, new_custom_section, strip};
pub use stack_check::{GrowingStack, check_stack};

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

    fn relaunch(&self) -> Option<&dyn TransactionFamily> {
        txfamilies::Registry.relaunch()
    }
}
