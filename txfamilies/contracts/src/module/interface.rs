//! Checks that a module's exports and imports fit one of the ABIs.

use wasmparser::{Export, ExternalKind, FuncType, Import, TypeRef, ValType};

use super::refusal::Refusal;
use crate::host::{Abi, HostFunction, Returns};

/// The parts of a valid module that meet the host.
#[derive(Default)]
pub(super) struct Interface<'a> {
    pub(super) types: Vec<FuncType>,
    pub(super) imports: Vec<Import<'a>>,
    /// The type of each function that the module defines.
    pub(super) functions: Vec<u32>,
}

impl Interface<'_> {
    /// The ABI, and the index of the function with which a transaction begins.
    pub(super) fn entry(&self, exports: &[Export<'_>]) -> Result<(Abi, usize), Refusal> {
        let mut entries = [Abi::Dgt, Abi::Sabre].into_iter().filter_map(|abi| {
            let export =
                exports.iter().find(|it| it.kind == ExternalKind::Func && it.name == abi.entry().0)?;
            Some((abi, export.index as usize))
        });
        let (Some((abi, index)), None) = (entries.next(), entries.next()) else {
            return Err(Refusal::NoEntry);
        };
        let (_, parameters, returns) = abi.entry();
        let defined = index.checked_sub(self.imports.len()).and_then(|index| self.functions.get(index));
        defined
            .filter(|it| self.has_type(**it, parameters, returns))
            .map(|_| (abi, index))
            .ok_or(Refusal::NoEntry)
    }

    /// The host function for each import.
    pub(super) fn resolve(&self, abi: Abi) -> Result<Vec<&'static HostFunction>, Refusal> {
        let mut resolved: Vec<&HostFunction> = Vec::new();
        for import in &self.imports {
            let name = || format!("{:.60}.{:.60}", import.module, import.name);
            let function =
                abi.import(import.module, import.name).ok_or_else(|| Refusal::UnknownImport(name()))?;
            if !matches!(import.ty, TypeRef::Func(it) if self.has_type(it, function.parameters, function.returns))
            {
                return Err(Refusal::ImportType(name()));
            }
            if resolved.iter().any(|earlier| earlier.name == function.name) {
                return Err(Refusal::RepeatedImport(name()));
            }
            resolved.push(function);
        }
        Ok(resolved)
    }

    fn has_type(&self, index: u32, parameters: usize, returns: Returns) -> bool {
        let results: &[ValType] = match returns {
            Returns::Nothing => &[],
            Returns::I32 => &[ValType::I32],
            Returns::I64 => &[ValType::I64],
        };
        let found = self.types.get(index as usize);
        found.is_some_and(|it| it.params() == vec![ValType::I32; parameters] && it.results() == results)
    }
}
