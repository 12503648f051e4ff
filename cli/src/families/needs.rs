//! What a module needs from its definition. `dgt contract build` writes it into the module, so that the file alone
//! gives the same proposal as the project. It is the author's word: only the definition grants anything.

use anyhow::{Context as _, Error, Result, ensure};
use contracts::NEEDS_SECTION;
use data_encoding::HEXLOWER;
use ledger_types::contract::{Callee, TABLES};
use serde::{Deserialize, Serialize};
use txfamilies::container::Declaration;

#[derive(Default)]
pub(crate) struct Needs {
    pub(crate) calls: Vec<Callee>,
    /// `None` leaves it as it is.
    pub(crate) deadline: Option<bool>,
    pub(crate) tables: Vec<Declaration>,
}

/// The section's JSON.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Section {
    calls: Vec<String>,
    deadline: Option<bool>,
    /// The declarations, in hex.
    tables: Vec<String>,
}

impl Needs {
    /// The bytes that add the section to a module.
    pub(crate) fn section(
        calls: &[Callee],
        deadline: Option<bool>,
        declarations: &[Vec<u8>],
    ) -> Result<Vec<u8>> {
        let calls = calls.iter().map(|callee| callee.name().to_owned()).collect();
        let tables = declarations.iter().map(|bytes| HEXLOWER.encode(bytes)).collect();
        Ok(contracts::new_custom_section(
            NEEDS_SECTION,
            &serde_json::to_vec(&Section { calls, deadline, tables })?,
        ))
    }

    /// A module without the section needs nothing.
    pub(crate) fn of(module: &[u8]) -> Result<Self> {
        let Some(json) = contracts::custom_section(module, NEEDS_SECTION) else { return Ok(Self::default()) };
        let unreadable = || format!("this version of dgt cannot read the module's section {NEEDS_SECTION}");
        let Section { calls, deadline, tables } = serde_json::from_slice(json).with_context(unreadable)?;
        ensure!(tables.len() <= TABLES, "the module declares more than {TABLES} tables");
        let calls =
            calls.iter().map(|name| Callee::named(name)).collect::<Option<_>>().with_context(unreadable)?;
        let mut needs = Self { calls, deadline, tables: Vec::new() };
        for hex in tables {
            let bytes = HEXLOWER.decode(hex.as_bytes()).with_context(unreadable)?;
            let table = Declaration::decode(&bytes).map_err(Error::msg)?;
            ensure!(
                needs.tables.iter().all(|it| it.name != table.name),
                "the module declares the table {} twice",
                table.name
            );
            needs.tables.push(table);
        }
        Ok(needs)
    }
}
