//! Says what a contract's first call will do to its tables, by the rules that the nodes apply.

use anyhow::{Error, Result};
use ledger_types::contract::{self, ContractSetting};
use ledger_types::{Rule, TransactionId};
use txfamilies::container::{
    Column, Declaration, Definition, DefinitionSlot, Identifier, Opener, TableChange, TableSchema,
};

use super::code::Code;
use super::defined::Families;
use crate::connection::client::Connection;
use crate::output::shell_word;

/// What opening one table amounts to.
pub(super) struct Opening {
    pub(super) summary: String,
    pub(super) warnings: Vec<String>,
    /// Who can still change the rows that the contract adopts.
    pub(super) risk: Option<String>,
    /// The container as it is now.
    pub(super) stored: Option<Definition>,
}

/// What the state has under a container's name.
pub(crate) fn slot_of(connection: &Connection, name: &Identifier) -> Result<Option<DefinitionSlot>> {
    connection
        .state(&name.address())?
        .map(|value| DefinitionSlot::decode(&value).map_err(Error::msg))
        .transpose()
}

/// The inner error says why the calls that use this table would be rejected. `replaced` is the present module's.
pub(super) fn opening(
    connection: &Connection,
    families: &Families,
    (name, new): (&str, &ContractSetting),
    table: &Declaration,
    replaced: Option<&Declaration>,
) -> Result<Result<Opening, String>> {
    let mut slot = slot_of(connection, &table.name)?;
    let stored = slot.clone().and_then(|slot| slot.definition_of(&table.name));
    // A table that another contract has given up is adopted like any container.
    if let Some(DefinitionSlot::Live(old)) = &mut slot
        && let Some(other) = old.contract.as_deref().filter(|other| *other != name)
        && !families.contracts.get(other).is_some_and(|it| lists(it, &table.name))
        && connection.protocol()?.has(Rule::UnlistedTablesAreFree)
    {
        old.contract = None;
    }
    let old = slot.clone().and_then(|slot| slot.definition_of(&table.name));
    let by = Opener { contract: name, tables: &new.tables, transaction: TransactionId::ZERO, now_ms: 0 };
    let changed = match table.change(slot.as_ref(), by) {
        Ok(change) => change.map(|TableChange { definition, .. }| definition),
        Err(reason) => return Ok(Err(format!("{reason}. {}", advice(&reason, table, old.as_ref(), new)))),
    };
    let rival = families.contracts.iter().find(|(other, it)| *other != name && lists(it, &table.name));
    let mut warnings = Vec::from_iter(rival.filter(|_| old.is_none()).map(|(other, _)| {
        format!(
            "the contract {other} also lists the table {}; whichever contract is called first will own the table",
            table.name
        )
    }));
    warnings.extend(old.as_ref().and_then(|old| unreadable_rows(name, (table, replaced), old)));
    let adopted = stored.as_ref().filter(|it| it.contract.as_deref() != Some(name));
    let risk = adopted.and_then(|it| risk_of_adoption(name, it));
    let summary = match (&old, changed) {
        (_, None) => "unchanged".to_owned(),
        (None, Some(created)) => {
            let key =
                Vec::from_iter(created.schema.key_columns().map(|column| column.name.as_str())).join(", ");
            let columns = Vec::from_iter(created.schema.columns().iter().map(in_words)).join(", ");
            format!(
                "new{}: {columns}, PRIMARY KEY ({key})",
                if table.insert_only { ", insert-only" } else { "" }
            )
        }
        (Some(old), Some(altered)) => {
            let before = old.schema.columns();
            let columns =
                altered.schema.columns().iter().enumerate().filter_map(|(at, column)| match before.get(at) {
                    None => Some(format!("gains {}", in_words(column))),
                    Some(was) => (was != column).then(|| format!("gains an index on {}", column.name)),
                });
            let adoption = adopted.map(|it| match &it.contract {
                Some(other) => format!("adopted with its rows from the contract {other}"),
                None => format!("adopted with its rows from {}", it.owner),
            });
            Vec::from_iter(adoption.into_iter().chain(columns)).join(", ")
        }
    };
    // A field that was renamed shows only as this and a new column.
    let is_declared = |column: &&Column| table.schema.columns().iter().any(|it| it.name == column.name);
    let undeclared = old.iter().flat_map(|old| old.schema.columns()).filter(|it| !is_declared(it));
    let kept = String::from_iter(undeclared.map(|it| format!(", keeps {} without a field", it.name)));
    Ok(Ok(Opening { summary: format!("{}, {summary}{kept}", table.name), warnings, risk, stored }))
}

fn lists(contract: &ContractSetting, table: &Identifier) -> bool {
    contract.tables.names.iter().any(|listed| table.matches(listed))
}

/// Tells of the contract's tables that its `new` definition no longer lists.
pub(super) fn abandoned(
    connection: &Connection,
    name: &str,
    old: &ContractSetting,
    new: &ContractSetting,
) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for table in old.tables.names.iter().filter_map(|it| it.parse().ok()).filter(|it| !lists(new, it)) {
        if slot_of(connection, &table)?.is_some_and(|slot| is_table_of(name, &slot)) {
            let is_freed = connection.protocol()?.has(Rule::UnlistedTablesAreFree);
            let when = if is_freed { "Then" } else { "From dgt.protocol 5 on" };
            warnings.push(format!(
                "{name} no longer lists the table {table}, and stops using its rows. {when}, the keys in \
                 dgt.container.admins can drop the table, and a vote can give the table to another contract"
            ));
        }
    }
    Ok(warnings)
}

/// Why a contract that is in force cannot open its `tables`. Its module is read only if one of their names is taken.
pub(crate) fn blocked(connection: &Connection, name: &str, tables: &[String]) -> Result<Vec<String>> {
    let mut taken: Vec<Identifier> = Vec::new();
    for table in tables.iter().filter_map(|it| it.parse().ok()) {
        taken.extend(
            slot_of(connection, &table)?.is_some_and(|slot| !is_table_of(name, &slot)).then_some(table),
        );
    }
    if taken.is_empty() {
        return Ok(Vec::new());
    }
    let families = Families::read(connection)?;
    let contract = families.contract(name)?;
    let declared = Code::stored(connection, &contract.code)?.needs.unwrap_or_default().tables;
    let mut obstacles = Vec::new();
    for table in declared.iter().filter(|it| taken.contains(&it.name)) {
        obstacles.extend(opening(connection, &families, (name, contract), table, None)?.err());
    }
    Ok(obstacles)
}

fn is_table_of(contract: &str, slot: &DefinitionSlot) -> bool {
    matches!(slot, DefinitionSlot::Live(it) if it.contract.as_deref() == Some(contract))
}

fn in_words(Column { name, kind, not_null, indexed }: &Column) -> String {
    format!(
        "{name} {kind}{}{}",
        if *not_null { " NOT NULL" } else { "" },
        if *indexed { " indexed" } else { "" }
    )
}

/// `None` if only container admins can interfere. No check of the rows helps otherwise: the contract opens the container
/// a block after the vote at the earliest.
fn risk_of_adoption(
    contract: &str,
    definition @ Definition { name, owner, .. }: &Definition,
) -> Option<String> {
    if let Some(other) = &definition.contract {
        return Some(format!(
            "the contract {other} still owns the rows of {name} until {contract} first opens that table"
        ));
    }
    let writers = definition.writer_texts();
    (*owner != contract::signer(contract) || !writers.is_empty()).then(|| {
        let drops = String::from_iter(writers.iter().map(|it| format!(" --drop-writer {}", shell_word(it))));
        format!(
            "the owner or writers of the container {name} can change its rows until {contract} first opens the \
             container, even after the last vote on the contract. To prevent such changes, have the owner run `dgt \
             container alter {name} --owner contract:{contract}{drops}` as soon as {contract} is proposed. After \
             that command, check the rows"
        )
    })
}

/// Only an adopted table can allow NULL where a declaration does not.
fn unreadable_rows(
    contract: &str,
    (table, replaced): (&Declaration, Option<&Declaration>),
    old: &Definition,
) -> Option<String> {
    let has = |schema: &TableSchema, name: &Identifier, not_null: bool| {
        schema.columns().iter().any(|it| it.name == *name && it.not_null == not_null)
    };
    let required = table.schema.columns().iter().filter(|it| it.not_null).map(|it| &it.name);
    let newly = required.filter(|name| {
        has(&old.schema, name, false) && !replaced.is_some_and(|it| has(&it.schema, name, true))
    });
    let names = Vec::from_iter(newly.map(Identifier::as_str)).join(", ");
    (!names.is_empty())
        .then(|| format!("{contract} cannot read a row of {} that has NULL in {names}", old.name))
}

fn advice(reason: &str, table: &Declaration, old: Option<&Definition>, new: &ContractSetting) -> String {
    match old {
        _ if old.is_none_or(|old| old.options.private.is_some()) || reason.contains("belongs to") => {
            "Give the table another name".to_owned()
        }
        Some(old) if old.contract.is_none() && !new.tables.adopt.contains(&old.id) => {
            format!(
                "Give the table another name, or check that container's rows and pass --adopt {} to give them to the \
                 contract",
                table.name
            )
        }
        _ if reason.contains("older rows may have it") => format!(
            "Make the field an Option, or give it #[row(default)]. If the contract has adopted the table, pass \
             --adopt {} again",
            table.name
        ),
        _ if reason.contains("must allow NULL") => {
            "Make the field an Option, or give it #[row(default)]".to_owned()
        }
        _ => "Declare the table with its existing definition, or give it another name".to_owned(),
    }
}
