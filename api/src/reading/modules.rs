//! Examines the modules of contracts. Each is read and compiled once, so polling their list costs little and leaves the
//! engine's cache to the contracts that are called.

use std::collections::{BTreeMap, BTreeSet};

use dgt_api_types::ModuleSummary;
use ledger::Reader;
use ledger_types::Hash;
use ledger_types::contract::{Contract, LoadError, code_address};
use ledger_types::family::FamilyRegistry;
use ledger_types::hash::sha256;
use serde_json::Value;

use crate::http::error::{ApiResult, ErrorKind};

/// JSON parsers limit nesting, so a deeper schema could make the whole list unreadable.
const SCHEMA_LEVELS: usize = 32;

/// What is known about modules, by the hashes of their parts.
#[derive(Default)]
pub(crate) struct Modules(BTreeMap<Vec<Hash>, Finding>);

enum Finding {
    /// This part may still be stored.
    Missing(Hash),
    /// Stored parts never change.
    Whole(ModuleSummary),
}

impl Modules {
    /// Forgets the modules that none of these contracts has.
    pub(crate) fn keep_only<'a>(&mut self, contracts: impl Iterator<Item = &'a Contract>) {
        let used: BTreeSet<&Vec<Hash>> = contracts.map(|contract| &contract.code).collect();
        self.0.retain(|parts, _| used.contains(parts));
    }

    pub(crate) fn summary(
        &mut self,
        parts: &[Hash],
        reader: &Reader,
        families: &dyn FamilyRegistry,
    ) -> ApiResult<ModuleSummary> {
        let is_current = match self.0.get(parts) {
            Some(Finding::Whole(_)) => true,
            Some(Finding::Missing(part)) => reader.state_at_head(&code_address(part))?.is_none(),
            None => false,
        };
        if !is_current {
            self.0.insert(parts.to_vec(), examine(parts, reader, families)?);
        }
        Ok(match &self.0[parts] {
            Finding::Whole(summary) => summary.clone(),
            Finding::Missing(part) => ModuleSummary {
                problem: Some(format!("the part {part} is not stored")),
                ..Default::default()
            },
        })
    }
}

fn examine(parts: &[Hash], reader: &Reader, families: &dyn FamilyRegistry) -> ApiResult<Finding> {
    let mut stored = BTreeMap::new();
    for part in parts {
        let Some(bytes) = reader.state_at_head(&code_address(part))? else {
            return Ok(Finding::Missing(*part));
        };
        stored.insert(*part, bytes);
    }
    let loaded = match families.contracts() {
        Some(engine) => engine.load(parts, &mut |part| stored.get(part).cloned()),
        None => Err(LoadError::Fault("this program has no engine".to_owned())),
    };
    let (schema, problem) = match loaded {
        Ok(module) => (module.schema().and_then(|text| serde_json::from_str(text).ok()), None),
        Err(LoadError::Invalid(reason)) => (None, Some(reason)),
        Err(LoadError::Fault(reason)) => {
            crate::rationed!(error, reason, "cannot examine a contract's module");
            return Err(ErrorKind::UnknownValidatorError.into());
        }
    };
    let whole: Vec<&[u8]> = parts.iter().map(|part| &stored[part][..]).collect();
    Ok(Finding::Whole(ModuleSummary {
        bytes: Some(whole.iter().map(|part| part.len()).sum()),
        hash: Some(sha256(&whole)),
        problem,
        schema: schema.filter(|schema| levels(schema) <= SCHEMA_LEVELS),
    }))
}

/// The parser has refused more than 128 levels, which bounds the recursion.
fn levels(value: &Value) -> usize {
    match value {
        Value::Array(items) => 1 + items.iter().map(levels).max().unwrap_or(0),
        Value::Object(fields) => 1 + fields.values().map(levels).max().unwrap_or(0),
        _ => 0,
    }
}
