//! Validates and executes each verb.
//!
//! A transaction writes or deletes every row that it refers to, even when doing so leaves the state unchanged. As a
//! result, the limit on a block's state changes also limits how many rows the block can read.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::sync::Arc;

use bytes::Bytes;
use ledger_types::contract::ContractSetting;
use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::{Address, Protocol, PublicKey, Rule, Transaction, TransactionId, contract, setting};

use super::address::{NAMESPACE, RowSuffix, is_definition_address};
use super::definition::{Definition, Groups, TableOptions};
use super::identifier::Identifier;
use super::payload::{Alteration, FAMILY, Payload, VERSION, Verb};
use super::schema::{RowError, TableSchema, position_in};
use super::stored::{DefinitionSlot, StoredRow};
use super::value::Row;
use super::{steps, timestamp};
use crate::settings::authorized_keys;

#[derive(Clone, Copy, Debug)]
pub struct ContainerFamily;

impl TransactionFamily for ContainerFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &[FAMILY],
            version: VERSION,
            namespaces: &[NAMESPACE],
            commands: &["create", "put", "delete", "alter", "drop", "sweep"],
        }
    }

    fn since(&self) -> Protocol {
        Rule::Containers.since()
    }

    fn steps_per_byte(&self) -> usize {
        steps::PER_BYTE
    }

    fn takes_roles(&self) -> bool {
        true
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let (Payload { name, verb, of, until_ms }, groups) =
            Payload::decode_with_groups(context.protocol(), &transaction.payload)
                .map_err(|reason| ApplyError::Invalid(format!("invalid payload: {reason}")))?;
        context.count_steps(steps::of_verb(&verb))?;
        let now_ms = context.block_time_ms();
        if let Some(until_ms) = until_ms.filter(|until_ms| *until_ms < now_ms) {
            let until = timestamp::format(until_ms.cast_signed());
            return reject(format!("the transaction was valid only until {until}"));
        }
        let slot = read_slot(context, name.address())?;
        let slot = slot.as_deref();
        let mut access =
            ContainerAccess { of, ..ContainerAccess::new(context, transaction.signer, name, slot) };
        match verb {
            Verb::Create(schema, options) => access.create(transaction.id, schema, options, groups),
            Verb::Put(rows) => access.put(rows),
            Verb::Delete(keys) => access.delete(keys),
            Verb::Alter(alteration) => access.alter(alteration, groups),
            Verb::Drop => access.drop_container(),
            Verb::Sweep(rows) => access.sweep(&rows),
        }
    }
}

/// Reads the value at a definition's address. Decoding a wide definition takes a hundred times as long as putting a row,
/// so a batch decodes it again only if it has changed.
pub(super) fn read_slot(
    context: &mut dyn Context,
    address: Address,
) -> Result<Option<Arc<DefinitionSlot>>, ApplyError> {
    context.get(&address)?.map(|value| slot_of(context, address, value, None)).transpose()
}

/// `decoded` is the result, if the caller knows it. That saves time, but no steps.
pub(super) fn slot_of(
    context: &mut dyn Context,
    address: Address,
    value: Bytes,
    decoded: Option<Arc<DefinitionSlot>>,
) -> Result<Arc<DefinitionSlot>, ApplyError> {
    if let Some(slot) = context.decoded().get(&address, &value) {
        return Ok(slot);
    }
    let slot = match decoded {
        Some(slot) => slot,
        None => Arc::new(DefinitionSlot::decode(&value).map_err(|reason| invalid_state(&address, &reason))?),
    };
    context.count_steps(steps::of_slot(&slot))?;
    context.decoded().insert(address, value, slot.clone());
    Ok(slot)
}

/// Gives one transaction access to the container named in its payload.
pub(super) struct ContainerAccess<'a> {
    context: &'a mut dyn Context,
    signer: PublicKey,
    name: Identifier,
    slot: Option<&'a DefinitionSlot>,
    of: Option<TransactionId>,
    now_ms: u64,
    /// The addresses of the rows that the transaction has referred to so far.
    seen: BTreeSet<Address>,
}

#[derive(PartialEq)]
enum Privilege {
    Owner,
    /// Admins are exempt from the insert-only restrictions. Otherwise anyone could create a container that can never be
    /// removed.
    Admin,
}

impl<'a> ContainerAccess<'a> {
    pub(super) fn new(
        context: &'a mut dyn Context,
        signer: PublicKey,
        name: Identifier,
        slot: Option<&'a DefinitionSlot>,
    ) -> Self {
        Self { now_ms: context.block_time_ms(), context, signer, name, slot, of: None, seen: BTreeSet::new() }
    }

    fn create(
        &mut self,
        id: TransactionId,
        schema: TableSchema,
        options: TableOptions,
        groups: Groups,
    ) -> Result<(), ApplyError> {
        let drops = drops_of_free(&self.name, self.slot).map_err(ApplyError::Invalid)?;
        let schema = match &options.private {
            Some(privacy) => privacy.ledger_schema(&schema).map_err(ApplyError::Invalid)?,
            None => schema,
        };
        let definition =
            Definition::first((self.name.clone(), drops), (id, self.signer, self.now_ms), schema, options);
        self.set(self.name.address(), &Definition { groups, ..definition }.encode())
    }

    fn put(&mut self, rows: Vec<Row>) -> Result<(), ApplyError> {
        let definition = self.writable()?;
        (1..)
            .zip(rows)
            .try_for_each(|(number, row)| self.put_row(definition, row, &format_args!("row {number}")))
    }

    /// `place` names the row in a rejection.
    pub(super) fn put_row(
        &mut self,
        definition: &Definition,
        row: Row,
        place: &dyn Display,
    ) -> Result<(), ApplyError> {
        let invalid = |error: RowError| ApplyError::Invalid(error.at(place));
        let schema = &definition.schema;
        // The old row is read only if the check would fail, so that other puts keep their fuel.
        let may_stay =
            self.context.protocol().has(Rule::LongIndexedValuesStay) && schema.exceeds_an_index(&row);
        let values = match may_stay.then(|| schema.check_key(schema.key_of(&row))) {
            Some(Ok(key)) => {
                schema.check_row_after(row, &self.find(definition, &key, place)?.1.unwrap_or_default())
            }
            _ => schema.check_row(row),
        };
        let values = values.map_err(invalid)?;
        definition.check_time(&values, self.now_ms).map_err(invalid)?;
        definition.check_commitment(&values).map_err(invalid)?;
        let (address, old) = self.find(definition, &definition.schema.key_of(&values), place)?;
        self.check_distinct(address, place)?;
        if definition.options.insert_only && old.is_some_and(|old| old != values) {
            let name = &self.name;
            return reject(format!(
                "{place}: a different row with this key exists, and {name} is insert-only"
            ));
        }
        self.set(address, &StoredRow { drops: definition.drops, values }.encode())
    }

    fn delete(&mut self, keys: Vec<Row>) -> Result<(), ApplyError> {
        let definition = self.deletable()?;
        (1..)
            .zip(keys)
            .try_for_each(|(number, key)| self.delete_row(definition, key, &format_args!("row {number}")))
    }

    pub(super) fn delete_row(
        &mut self,
        definition: &Definition,
        key: Row,
        place: &dyn Display,
    ) -> Result<(), ApplyError> {
        let key = definition.schema.check_key(key).map_err(|error| ApplyError::Invalid(error.at(place)))?;
        let (address, _) = self.find(definition, &key, place)?;
        self.check_distinct(address, place)?;
        Ok(self.context.delete(address)?)
    }

    fn alter(&mut self, alteration: Alteration, groups: Groups) -> Result<(), ApplyError> {
        let (old, privilege) = match self.definition()? {
            Definition { contract: Some(contract), .. } => return self.only_for(contract),
            // The admins are voted for, so a majority could otherwise make itself a holder.
            old if old.options.private.is_some() => self.as_owner(old)?,
            _ => self.owned()?,
        };
        self.context.count_steps(steps::of_alteration(old, &alteration))?;
        if alteration.was.is_some_and(|was| was != old.digest()) {
            return reject(format!("{} was altered since its definition was read; try again", self.name));
        }
        let schema = altered(&old.schema, &alteration).map_err(ApplyError::Invalid)?;
        let mut definition = Definition {
            schema,
            name: old.name.clone(),
            options: old.options.clone(),
            contract: None,
            groups: if alteration.writers.is_some() { groups } else { old.groups.clone() },
            ..*old
        };
        if let Some(keep_ms) = alteration.keep_ms {
            let shrinks = keep_ms.unwrap_or(u64::MAX) < definition.options.keep_ms.unwrap_or(u64::MAX);
            if shrinks && definition.options.insert_only && privilege != Privilege::Admin {
                return reject(format!(
                    "{} is insert-only, so its retention (Keep) can only be increased",
                    self.name
                ));
            }
            definition.expired_until = definition.expiry_limit(self.now_ms);
            definition.options.keep_ms = keep_ms;
            definition.options.check(&definition.schema).map_err(ApplyError::Invalid)?;
        }
        definition.owner = alteration.owner.unwrap_or(definition.owner);
        definition.alter_privacy(old, &alteration).map_err(ApplyError::Invalid)?;
        definition.alterations += u64::from(old.options.private.is_some());
        definition.options.writers = alteration.writers.unwrap_or(definition.options.writers);
        self.set(self.name.address(), &definition.encode())
    }

    fn drop_container(&mut self) -> Result<(), ApplyError> {
        if let Some(contract) = &self.definition()?.contract
            && is_claimed(self.context, contract, &self.name)?
        {
            return self.only_for(contract);
        }
        let (Definition { name, drops, options, .. }, privilege) = self.owned()?;
        if options.insert_only && privilege != Privilege::Admin {
            return reject(format!("{name} is insert-only, so it cannot be dropped"));
        }
        let was_private = options.private.is_some();
        let dropped = DefinitionSlot::Dropped { name: name.clone(), drops: drops + 1, was_private };
        self.set(name.address(), &dropped.encode())
    }

    /// Deletes the listed rows. The client must supply the list, because finding the rows during execution would mean
    /// scanning past every row ever deleted.
    fn sweep(&mut self, rows: &[RowSuffix]) -> Result<(), ApplyError> {
        let slot = self.slot.ok_or_else(|| self.unknown())?;
        for (number, suffix) in (1..).zip(rows) {
            let address = self.name.row_address(suffix);
            self.check_distinct(address, &format_args!("row {number}"))?;
            if is_definition_address(&address) {
                return reject(format!("row {number}: not the address of a row"));
            }
            if self.row(&address)?.is_some_and(|row| slot.holds(&row, self.now_ms)) {
                return reject(format!("row {number} has not expired"));
            }
            self.context.delete(address)?;
        }
        Ok(())
    }

    /// Returns the address of the row with this key, and the row itself if it exists.
    pub(super) fn find(
        &mut self,
        definition: &Definition,
        key: &Row,
        place: &dyn Display,
    ) -> Result<(Address, Option<Row>), ApplyError> {
        let address = definition.row_address(key);
        let row = self.row(&address)?.filter(|row| row.drops == definition.drops);
        if row.as_ref().is_some_and(|row| definition.schema.key_of(&row.values) != *key) {
            return reject(format!("{place}: another key has the same address"));
        }
        Ok((address, row.map(|row| row.values)))
    }

    fn check_distinct(&mut self, address: Address, place: &dyn Display) -> Result<(), ApplyError> {
        match self.seen.insert(address) {
            true => Ok(()),
            false => reject(format!("{place}: an earlier row has the same key")),
        }
    }

    fn only_for<T>(&self, contract: &str) -> Result<T, ApplyError> {
        let freed = if !self.context.protocol().has(Rule::UnlistedTablesAreFree) {
            "is removed"
        } else {
            "no longer lists it"
        };
        reject(format!(
            "{} is a table of contract {contract}, and only its calls change it. Once the contract {freed}, the \
             admins can drop it",
            self.name
        ))
    }

    pub(super) fn deletable(&mut self) -> Result<&'a Definition, ApplyError> {
        match self.writable()? {
            it if it.options.insert_only => {
                reject(format!("{} is insert-only, so its rows cannot be deleted", self.name))
            }
            definition => Ok(definition),
        }
    }

    pub(super) fn writable(&mut self) -> Result<&'a Definition, ApplyError> {
        let definition = self.definition()?;
        match definition.admits(&self.signer, |key| self.context.user(key))? {
            true => Ok(definition),
            false => reject(format!("{} is not a writer of {}", self.signer, self.name)),
        }
    }

    fn owned(&mut self) -> Result<(&'a Definition, Privilege), ApplyError> {
        let definition = self.definition()?;
        let signer = self.signer;
        let admins = self.context.setting(setting::CONTAINER_ADMINS)?.unwrap_or_default();
        if authorized_keys(&admins).any(|admin| admin.parse() == Ok(signer)) {
            Ok((definition, Privilege::Admin))
        } else {
            self.as_owner(definition)
        }
    }

    fn as_owner(&self, definition: &'a Definition) -> Result<(&'a Definition, Privilege), ApplyError> {
        match self.signer {
            signer if signer == definition.owner => Ok((definition, Privilege::Owner)),
            signer => reject(format!("{signer} is not the owner of {}", self.name)),
        }
    }

    fn definition(&self) -> Result<&'a Definition, ApplyError> {
        let definition: &Definition = match self.slot {
            Some(DefinitionSlot::Live(definition)) if definition.name == self.name => definition,
            _ => return Err(self.unknown()),
        };
        if self.of.is_some_and(|id| id != definition.id) {
            return reject(format!("the transaction was signed for another container named {}", self.name));
        }
        Ok(definition)
    }

    fn row(&mut self, address: &Address) -> Result<Option<StoredRow>, ApplyError> {
        let Some(value) = self.context.get(address)? else { return Ok(None) };
        let row = StoredRow::decode(&value).map_err(|reason| invalid_state(address, &reason))?;
        self.context.count_steps(steps::of_row(&row))?;
        Ok(Some(row))
    }

    fn set(&mut self, address: Address, value: &[u8]) -> Result<(), ApplyError> {
        Ok(self.context.set(address, value.to_vec().into())?)
    }

    fn unknown(&self) -> ApplyError {
        ApplyError::Invalid(format!("there is no container {}", self.name))
    }
}

/// Whether a table still belongs to its contract. From protocol 5 on, the contract must also list it.
pub(super) fn is_claimed(
    context: &mut dyn Context,
    contract: &str,
    table: &Identifier,
) -> Result<bool, ApplyError> {
    let Some(json) = context.setting(&contract::key(contract))?.filter(|it| !it.is_empty()) else {
        return Ok(false);
    };
    let lists = |it: ContractSetting| it.tables.names.iter().any(|listed| table.matches(listed));
    Ok(!context.protocol().has(Rule::UnlistedTablesAreFree)
        || ContractSetting::parse(&json).map_or(true, lists))
}

/// How many earlier containers of this name were dropped. Fails if the name is not free.
pub(super) fn drops_of_free(name: &Identifier, slot: Option<&DefinitionSlot>) -> Result<u64, String> {
    match slot {
        None => Ok(0),
        Some(DefinitionSlot::Dropped { name, was_private: true, .. }) => {
            Err(format!("{name} had private columns, so its name cannot be used again"))
        }
        Some(DefinitionSlot::Dropped { drops, .. }) => Ok(*drops),
        Some(live) if live.name() == name => Err(format!("container {name} already exists")),
        Some(live) => Err(format!("container {} has the same address as {name}", live.name())),
    }
}

pub(super) fn altered(schema: &TableSchema, alteration: &Alteration) -> Result<TableSchema, String> {
    let mut columns = schema.columns().to_vec();
    for (old, new) in &alteration.rename {
        columns[position_in(schema.columns(), old)?].name = new.clone();
    }
    if let Some(column) = alteration.add.iter().find(|column| column.not_null) {
        return Err(format!("the new column {} cannot be NOT NULL", column.name));
    }
    columns.extend_from_slice(&alteration.add);
    if let Some(indexed) = &alteration.index {
        indexed.iter().try_for_each(|name| position_in(&columns, name).map(drop))?;
        columns.iter_mut().for_each(|column| column.indexed = indexed.contains(&column.name));
    }
    TableSchema::with_key_at(columns, schema.key().to_vec())
}

fn invalid_state(address: &Address, reason: &str) -> ApplyError {
    ApplyError::Invalid(format!("invalid state at {address}: {reason}"))
}

fn reject<T>(message: String) -> Result<T, ApplyError> {
    Err(ApplyError::Invalid(message))
}
