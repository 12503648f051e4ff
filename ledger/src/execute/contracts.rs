//! Finds the contract for which a transaction is meant, and its module, in the parent's state.
//!
//! A contract's rules are a module in the state (docs/reference/contract-rules.md). Every node executes it, also in a
//! replay, so its batches need no record and run in parallel like any others. The ledger knows the engine only as the
//! trait `ContractEngine`, which `txfamilies/contracts` implements.
//!
//! A module is stored in *parts*, each by one transaction. Once per block, the parent's state must have all of them.
//! Only then is the engine's cache asked, because it may know code from a block that never became final.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::contract::{ContractModule, ContractSetting, LoadError, code_address};
use ledger_types::family::FamilyRegistry;
use parking_lot::Mutex;

use super::view::Past;
use crate::store::StoreError;

/// A valid module, or why every node finds none.
pub(super) type Code = Result<Arc<dyn ContractModule>, String>;

/// A contract during one block. It holds on to its module, so that however small the engine's cache is, a block loads
/// each module at most once: loading costs no fuel.
pub(super) struct Deployed {
    pub(super) name: String,
    pub(super) contract: ContractSetting,
    code: Mutex<Option<Code>>,
}

/// A transaction's way into a contract.
pub(super) struct Target {
    pub(super) deployed: Arc<Deployed>,
    pub(super) version: String,
    pub(super) payload: Bytes,
}

impl Deployed {
    pub(super) fn new(name: &str, contract: ContractSetting) -> Self {
        Self { name: name.to_owned(), contract, code: Mutex::new(None) }
    }

    pub(super) fn code(&self, past: &Past<'_>, families: &dyn FamilyRegistry) -> Result<Code, StoreError> {
        let mut known = self.code.lock();
        if let Some(code) = &*known {
            return Ok(code.clone());
        }
        Ok(known.insert(self.load(past, families)?).clone())
    }

    fn load(&self, past: &Past<'_>, families: &dyn FamilyRegistry) -> Result<Code, StoreError> {
        // The engine may know the module from a block that never became final.
        for part in &self.contract.code {
            if !past.has_state(&code_address(part))? {
                return Ok(Err(format!("the part {part} is not stored")));
            }
        }
        let engine = families.contracts().ok_or_else(|| self.fault("this program has no engine".into()))?;
        let mut unreadable = None;
        let loaded = catch_unwind(AssertUnwindSafe(|| {
            engine.load(&self.contract.code, &mut |part| {
                past.state(&code_address(part)).map_err(|error| unreadable = Some(error)).ok().flatten()
            })
        }));
        let loaded = loaded.unwrap_or_else(|_| Err(LoadError::Fault("the engine panicked".to_owned())));
        match (loaded, unreadable) {
            (_, Some(error)) => Err(error),
            (Ok(module), None) => Ok(Ok(module)),
            (Err(LoadError::Invalid(reason)), None) => Ok(Err(reason)),
            (Err(LoadError::Fault(reason)), None) => Err(self.fault(reason)),
        }
    }

    pub(super) fn fault(&self, reason: String) -> StoreError {
        StoreError::Contract { name: self.name.clone(), reason }
    }
}
