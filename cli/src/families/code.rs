//! Judges a contract's module on this machine, by the rules that the nodes apply.

use std::fmt;

use anyhow::{Result, ensure};
use contracts::CompiledModule;
use contracts::limits::MODULE_BYTES;
use ledger_types::Hash;
use ledger_types::contract::{ContractModule as _, code_address};
use ledger_types::hash::sha256;

use super::needs::Needs;
use crate::connection::client::Connection;

pub(crate) struct Code {
    /// The SHA-256 of the whole module, which `dgt contract build` prints. `None` if there is no whole module.
    pub(crate) hash: Option<Hash>,
    pub(crate) bytes: usize,
    /// The error says why the module is not valid.
    pub(crate) module: Result<CompiledModule, String>,
    pub(crate) needs: Result<Needs>,
}

impl Code {
    pub(crate) fn of(module: &[u8]) -> Self {
        let compiled = CompiledModule::new(module).map_err(|error| error.to_string());
        Self {
            hash: Some(sha256(&[module])),
            bytes: module.len(),
            module: compiled,
            needs: Needs::of(module),
        }
    }

    pub(super) fn has_schema(&self) -> bool {
        self.module.as_ref().is_ok_and(|module| module.schema().is_some())
    }

    /// The module that consists of these parts in the state.
    pub(crate) fn stored(connection: &Connection, parts: &[Hash]) -> Result<Self> {
        let incomplete =
            |reason| Ok(Self { hash: None, bytes: 0, module: Err(reason), needs: Ok(Needs::default()) });
        let mut module = Vec::new();
        for hash in parts {
            let Some(part) = connection.state(&code_address(hash))? else {
                return incomplete(format!("the part {hash} is not stored"));
            };
            // Members vote by what this shows, so it must not depend on the node's honesty.
            ensure!(
                sha256(&[&part]) == *hash,
                "the node sent a part of the contract's code that does not match the hash {hash} of that part"
            );
            module.extend_from_slice(&part);
            if module.len() > MODULE_BYTES {
                return incomplete(format!("the module is larger than {MODULE_BYTES} bytes"));
            }
        }
        Ok(Self::of(&module))
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(hash) = self.hash {
            write!(f, "SHA-256 {hash}, {} bytes, ", self.bytes)?;
        }
        match &self.module {
            Ok(_) => write!(f, "valid"),
            Err(reason) => write!(f, "not valid: {reason}"),
        }
    }
}
