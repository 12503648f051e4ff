//! A contract's table during one transaction. The contract sees the columns that it has declared, in its own order. The
//! family's own code checks and stores the rows.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use ledger_types::contract::Tables;
use ledger_types::family::{ApplyError, Context};
use ledger_types::{Address, Protocol, PublicKey, Rule, contract};

use super::apply::{ContainerAccess, is_claimed, slot_of};
use super::codec::{TypedReader, encode_row};
use super::declaration::{Declaration, Opener, TableChange};
use super::definition::Definition;
use super::identifier::Identifier;
use super::payload::{Payload, Verb};
use super::steps;
use super::stored::DefinitionSlot;
use super::value::{Row, Value};

/// Only opening changes a table's definition, so it stays valid until the transaction ends.
#[derive(Clone)]
pub struct OpenTable {
    slot: Arc<DefinitionSlot>,
    signer: PublicKey,
    /// The position of each declared column in a stored row.
    positions: Arc<[usize]>,
}

/// Remembers the tables that a module has opened without changing them. It saves time and decides nothing: an opening
/// reads, counts and gives the same with it as without.
#[derive(Default)]
pub struct KnownTables(Mutex<VecDeque<Arc<Known>>>);

/// An opening, with all that it depends on.
struct Known {
    protocol: Protocol,
    contract: String,
    tables: Tables,
    declared: Vec<u8>,
    declaration: Arc<Declaration>,
    address: Address,
    stored: Bytes,
    table: OpenTable,
}

impl KnownTables {
    /// They bound the memory of each module.
    const TABLES: usize = 16;
    const BYTES: usize = 4_096;

    fn find(&self, protocol: Protocol, declared: &[u8], by: Opener<'_>) -> Option<Arc<Known>> {
        let is_same = |it: &&Arc<Known>| {
            (it.protocol, &it.declared[..], &it.contract[..], &it.tables)
                == (protocol, declared, by.contract, by.tables)
        };
        self.0.lock().ok()?.iter().find(is_same).cloned()
    }

    fn add(&self, known: Known) {
        if let Ok(mut all) = self.0.lock()
            && known.declared.len() + known.stored.len() <= Self::BYTES
        {
            all.push_front(Arc::new(known));
            all.truncate(Self::TABLES);
        }
    }
}

impl OpenTable {
    /// Creates or extends the container if necessary, and then returns the command that stands for that. `is_open`
    /// tells whether the transaction has opened a table already: copies of containers expect one change at most.
    pub fn open(
        context: &mut dyn Context,
        declaration: &[u8],
        by: Opener<'_>,
        is_open: impl Fn(&Identifier) -> bool,
    ) -> Result<(Self, Option<Payload>), ApplyError> {
        Self::open_with(&KnownTables::default(), context, declaration, by, is_open)
    }

    /// Like [`Self::open`], but faster for a table that is known.
    pub fn open_with(
        tables: &KnownTables,
        context: &mut dyn Context,
        declared: &[u8],
        by: Opener<'_>,
        is_open: impl Fn(&Identifier) -> bool,
    ) -> Result<(Self, Option<Payload>), ApplyError> {
        let protocol = context.protocol();
        let known = tables.find(protocol, declared, by);
        let (declaration, address) = match &known {
            Some(known) => (known.declaration.clone(), known.address),
            None => {
                let declaration =
                    Declaration::decode_under(protocol, declared).map_err(ApplyError::Invalid)?;
                let address = declaration.name.address();
                (Arc::new(declaration), address)
            }
        };
        let name = &declaration.name;
        if is_open(name) {
            return Err(ApplyError::Invalid(format!("table {name}: it is open already")));
        }
        let stored = context.get(&address)?;
        let known = known.filter(|known| stored.as_ref() == Some(&known.stored));
        let decoded = known.as_ref().map(|known| known.table.slot.clone());
        let mut slot = stored.clone().map(|value| slot_of(context, address, value, decoded)).transpose()?;
        let existing = match slot.as_deref() {
            Some(DefinitionSlot::Live(definition)) => definition.schema.columns().len(),
            _ => 0,
        };
        context.count_steps(steps::of_opening(declaration.schema.columns().len(), existing))?;
        if let Some(known) = known {
            return Ok((known.table.clone(), None));
        }
        if let Some(DefinitionSlot::Live(old)) = slot.as_deref()
            && protocol.has(Rule::UnlistedTablesAreFree)
            && let Some(other) = old.contract.as_deref().filter(|other| *other != by.contract)
            && by.tables.adopt.contains(&old.id)
            && !is_claimed(context, other, &old.name)?
        {
            // It is adopted like any container.
            slot = Some(Arc::new(DefinitionSlot::Live(Box::new(Definition {
                contract: None,
                ..(**old).clone()
            }))));
        }
        let mut command = None;
        if let Some(TableChange { verb, definition }) =
            declaration.change(slot.as_deref(), by).map_err(ApplyError::Invalid)?
        {
            let changed = slot.insert(Arc::new(DefinitionSlot::Live(Box::new(definition))));
            context.count_steps(steps::of_verb(&verb) + steps::of_slot(changed))?;
            context.set(address, changed.encode().into())?;
            command = Some(Payload::new(name.clone(), verb));
        }
        let slot = slot.expect("invariant: a missing table is created");
        let DefinitionSlot::Live(definition) = &*slot else {
            unreachable!("a dropped table is created again")
        };
        let positions = declaration.positions(&definition.schema).into_iter().flatten().collect();
        let table = Self { signer: contract::signer(by.contract), positions, slot };
        if let (None, Some(stored)) = (&command, stored) {
            tables.add(Known {
                protocol,
                contract: by.contract.to_owned(),
                tables: by.tables.clone(),
                declared: declared.to_vec(),
                declaration,
                address,
                stored,
                table: table.clone(),
            });
        }
        Ok((table, command))
    }

    pub fn name(&self) -> &Identifier {
        self.slot.name()
    }

    /// Takes the key's values, and returns a value for each declared column. Both are arrays in CBOR.
    pub fn get(&self, context: &mut dyn Context, key: &[u8]) -> Result<Option<Vec<u8>>, ApplyError> {
        let (key, now_ms) = (self.values(context, key)?, context.block_time_ms());
        context.count_steps(steps::of_values(self.positions.len()))?;
        let mut access = self.access(context);
        let definition = access.writable()?;
        let key = definition.schema.check_key(key).map_err(|error| ApplyError::Invalid(error.at(self)))?;
        let (_, row) = access.find(definition, &key, self)?;
        // An adopted container may have had a retention.
        Ok(row.filter(|row| !definition.has_expired(row, now_ms)).map(|mut row| {
            let value = |position: &usize| {
                row.get_mut(*position).map_or(Value::Null, |it| std::mem::replace(it, Value::Null))
            };
            encode_row(&self.positions.iter().map(value).collect::<Row>())
        }))
    }

    /// Columns that the contract has not declared keep their values. Returns the command that stands for the change.
    pub fn put(&self, context: &mut dyn Context, row: &[u8]) -> Result<Payload, ApplyError> {
        let declared = self.values(context, row)?;
        if declared.len() != self.positions.len() {
            let expected = self.positions.len();
            return Err(ApplyError::Invalid(format!(
                "{self}: got {} values, expected {expected}",
                declared.len()
            )));
        }
        let DefinitionSlot::Live(definition) = &*self.slot else { unreachable!("an open table is live") };
        let width = definition.schema.columns().len();
        context.count_steps(steps::of_values(width - declared.len()))?;
        let mut row = vec![Value::Null; width];
        self.positions.iter().zip(declared).for_each(|(position, value)| row[*position] = value);
        let mut access = self.access(context);
        if width > self.positions.len()
            && let Ok(key) = definition.schema.check_key(definition.schema.key_of(&row))
            && let (_, Some(mut kept)) = access.find(definition, &key, self)?
        {
            kept.resize(width, Value::Null);
            self.positions.iter().for_each(|at| std::mem::swap(&mut kept[*at], &mut row[*at]));
            row = kept;
        }
        access.put_row(definition, row.clone(), self)?;
        Ok(Payload::new(self.name().clone(), Verb::Put(vec![row])))
    }

    /// Returns the command that stands for the change.
    pub fn delete(&self, context: &mut dyn Context, key: &[u8]) -> Result<Payload, ApplyError> {
        let key = self.values(context, key)?;
        let mut access = self.access(context);
        let definition = access.deletable()?;
        access.delete_row(definition, key.clone(), self)?;
        Ok(Payload::new(self.name().clone(), Verb::Delete(vec![key])))
    }

    fn values(&self, context: &mut dyn Context, bytes: &[u8]) -> Result<Row, ApplyError> {
        let values = TypedReader::whole(bytes, TypedReader::row);
        let values = values.map_err(|reason| ApplyError::Invalid(format!("{self}: {reason}")))?;
        context.count_steps(steps::of_values(values.len()))?;
        Ok(values)
    }

    fn access<'a>(&'a self, context: &'a mut dyn Context) -> ContainerAccess<'a> {
        ContainerAccess::new(context, self.signer, self.name().clone(), Some(&self.slot))
    }
}

/// How a rejection names it.
impl std::fmt::Display for OpenTable {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "table {}", self.name())
    }
}
