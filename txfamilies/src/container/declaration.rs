//! What a contract says about one of its tables, and how the container must change to fit that. The node and
//! `dgt contract deploy` decide it with the same function.

use std::collections::BTreeMap;

use ledger_types::contract::{self, Tables};
use ledger_types::{Protocol, TransactionId};

use super::apply::{altered, drops_of_free};
use super::definition::{Definition, Groups, TableOptions, Writers};
use super::identifier::Identifier;
use super::payload::{Alteration, Payload, Verb};
use super::schema::{Column, TableSchema};
use super::stored::DefinitionSlot;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Declaration {
    pub name: Identifier,
    pub schema: TableSchema,
    pub insert_only: bool,
}

/// The call that opens a table.
#[derive(Clone, Copy)]
pub struct Opener<'a> {
    /// The contract's name, and what its definition grants.
    pub contract: &'a str,
    pub tables: &'a Tables,
    pub transaction: TransactionId,
    pub now_ms: u64,
}

/// A `create` or an `alter`, and its result.
pub struct TableChange {
    pub verb: Verb,
    pub definition: Definition,
}

impl Declaration {
    /// Decodes by the newest rules, for clients. Execution must use [`Self::decode_under`].
    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        Self::decode_under(Protocol::NEWEST, bytes)
    }

    /// A declaration is the payload of a `create`.
    pub fn decode_under(protocol: Protocol, bytes: &[u8]) -> Result<Self, String> {
        let (payload, groups) = Payload::decode_with_groups(protocol, bytes)
            .map_err(|reason| format!("invalid declaration of a table: {reason}"))?;
        let Payload { name, verb: Verb::Create(schema, options), until_ms: None, .. } = payload else {
            return Err("the declaration of a table must be a create without Until".to_owned());
        };
        match options {
            TableOptions { private: Some(_), .. } => Err(format!("table {name}: {NO_PRIVACY}")),
            TableOptions { insert_only, .. } if options == own_options(insert_only) && groups.is_empty() => {
                Ok(Self { name, schema, insert_only })
            }
            _ => Err(format!("table {name}: a contract's table has no other writers, and no retention")),
        }
    }

    /// How the container in `slot` becomes this table. `None` if it is that already.
    pub fn change(
        &self,
        slot: Option<&DefinitionSlot>,
        by: Opener<'_>,
    ) -> Result<Option<TableChange>, String> {
        let change = match slot {
            _ if !by.tables.names.iter().any(|listed| self.name.matches(listed)) => {
                Err(format!("the definition of contract {} does not list it", by.contract))
            }
            Some(DefinitionSlot::Live(old)) if old.name == self.name => self.extension(old, by),
            _ => drops_of_free(&self.name, slot).map(|drops| Some(self.creation(drops, by))),
        };
        change.map_err(|reason| format!("table {}: {reason}", self.name))
    }

    /// The position of each declared column in the table, if it has one.
    pub(super) fn positions(&self, table: &TableSchema) -> Vec<Option<usize>> {
        let by_name: BTreeMap<&Identifier, usize> =
            table.columns().iter().map(|it| &it.name).zip(0..).collect();
        self.schema.columns().iter().map(|column| by_name.get(&column.name).copied()).collect()
    }

    fn creation(&self, drops: u64, by: Opener<'_>) -> TableChange {
        let (schema, options) = (self.schema.clone(), own_options(self.insert_only));
        let creator = (by.transaction, contract::signer(by.contract), by.now_ms);
        let first = Definition::first((self.name.clone(), drops), creator, schema.clone(), options.clone());
        let definition = Definition { contract: Some(by.contract.to_owned()), ..first };
        TableChange { verb: Verb::Create(schema, options), definition }
    }

    fn extension(&self, old: &Definition, by: Opener<'_>) -> Result<Option<TableChange>, String> {
        let is_adopted = by.tables.adopt.contains(&old.id);
        match &old.contract {
            Some(other) if other != by.contract => return Err(format!("it belongs to contract {other}")),
            // Its owner proves nothing: anybody can fill a container and hand it over.
            None if !is_adopted => {
                return Err(
                    "somebody else has created a container of this name, and the members have not voted to \
                            adopt it"
                        .to_owned(),
                );
            }
            _ => self.check_kind(old)?,
        }
        let mut alteration = self.additions(&old.schema, is_adopted)?;
        if old.contract.is_none() {
            (alteration.owner, alteration.writers) =
                (Some(contract::signer(by.contract)), Some(Writers::default()));
        }
        if alteration == Alteration::default() {
            return Ok(None);
        }
        let definition = Definition {
            name: old.name.clone(),
            owner: contract::signer(by.contract),
            schema: altered(&old.schema, &alteration)?,
            options: own_options(self.insert_only),
            contract: Some(by.contract.to_owned()),
            groups: Groups::new(),
            ..*old
        };
        Ok(Some(TableChange { verb: Verb::Alter(alteration), definition }))
    }

    /// Checks what no alteration can change.
    fn check_kind(&self, Definition { schema, options, .. }: &Definition) -> Result<(), String> {
        let key =
            |schema: &TableSchema| schema.key_columns().map(|it| it.name.to_lowercase()).collect::<Vec<_>>();
        let difference = if options.private.is_some() {
            NO_PRIVACY.to_owned()
        } else if options.keep_ms.is_some() {
            "its rows expire, which those of a contract's table cannot".to_owned()
        } else if options.insert_only != self.insert_only {
            format!(
                "it is {}insert-only, and that cannot change",
                if options.insert_only { "" } else { "not " }
            )
        } else if key(schema) != key(&self.schema) {
            format!("its key is ({}), and that cannot change", key(schema).join(", "))
        } else {
            return Ok(());
        };
        Err(difference)
    }

    /// The columns and indexes that the table lacks. Those that only it has stay, for the way back to an older module.
    fn additions(&self, table: &TableSchema, is_adopted: bool) -> Result<Alteration, String> {
        let (mut add, mut index) = (Vec::new(), Vec::new());
        let mut undeclared: Vec<Option<&Column>> = table.columns().iter().map(Some).collect();
        for (column, position) in self.schema.columns().iter().zip(self.positions(table)) {
            let name = &column.name;
            match position.and_then(|position| undeclared[position].take()) {
                None if column.not_null => {
                    return Err(format!("the new column {name} must allow NULL, since older rows lack it"));
                }
                None => add.push(column.clone()),
                Some(old) if old.kind != column.kind => {
                    return Err(format!("column {name} is {}, and cannot become {}", old.kind, column.kind));
                }
                Some(old) if old.not_null && !column.not_null => {
                    return Err(format!("column {name} is NOT NULL, and that cannot change"));
                }
                // Containers that were made by hand rarely say NOT NULL where their rows all have a value.
                Some(old) if !old.not_null && column.not_null && !is_adopted => {
                    return Err(format!("column {name} must allow NULL, since older rows may have it"));
                }
                Some(old) if column.indexed && !old.indexed => index.push(name.clone()),
                Some(_) => {}
            }
        }
        if let Some(lost) = undeclared.into_iter().flatten().find(|column| column.not_null) {
            return Err(format!("column {} is NOT NULL, so the contract must keep it", lost.name));
        }
        // An alteration lists all indexed columns, or none.
        let kept =
            table.columns().iter().chain(&add).filter(|column| column.indexed).map(|it| it.name.clone());
        let index = (!index.is_empty()).then(|| kept.chain(index).collect());
        Ok(Alteration { add, index, ..Alteration::default() })
    }
}

const NO_PRIVACY: &str =
    "a contract's table has no private columns, because every validator executes the contract";

fn own_options(insert_only: bool) -> TableOptions {
    TableOptions { insert_only, ..TableOptions::default() }
}
