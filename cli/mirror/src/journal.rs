//! Writes container changes to the tables that sql/journal.sql defines.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use ledger_types::receipt::Receipt;
use ledger_types::{Transaction, TransactionId};
use tokio_postgres::types::ToSql;
use txfamilies::container::{
    Column, ColumnType, ContainerChange, Definition, Identifier, TableSchema, Value,
};

use crate::columns::{decode_definition, kinds_of, sql_type, to_sql_text};
use crate::copy::CopyField::{Bigint, Integer, Text, Texts};
use crate::copy::{CopyRows, copy};
use crate::error::{Result, undecodable};
use crate::history::MirrorPosition;

/// Once a [`JournalStep`] has this many rows, the next change starts a new step.
const STEP_ROWS: usize = 1_000;

type SqlTexts = Vec<Option<String>>;

#[derive(Default)]
struct JournalEntry {
    key: SqlTexts,
    fields: SqlTexts,
}

/// The part of a container's definition that is needed to encode its rows. It is kept small, because one block can
/// touch thousands of containers.
struct RowLayout {
    container: i64,
    kinds: Vec<ColumnType>,
    key: Vec<usize>,
}

impl RowLayout {
    fn new(container: i64, schema: &TableSchema) -> Arc<Self> {
        let kinds = schema.columns().iter().map(|column| column.kind).collect();
        Arc::new(Self { container, kinds, key: schema.key().to_vec() })
    }

    fn put(&self, row: &[Value]) -> JournalEntry {
        let fields: SqlTexts =
            self.kinds.iter().zip(row).map(|(kind, value)| to_sql_text(*kind, value)).collect();
        JournalEntry { key: self.key.iter().map(|at| fields.get(*at)?.clone()).collect(), fields }
    }

    fn delete(&self, key: &[Value]) -> JournalEntry {
        let key = self.key.iter().zip(key).map(|(at, value)| to_sql_text(self.kinds[*at], value));
        JournalEntry { key: key.collect(), fields: Vec::new() }
    }
}

/// A group of journal entries that one SQL statement can apply. A step never spans blocks, so all mirrors have the same
/// steps, regardless of how the blocks were grouped into runs.
#[derive(Default)]
struct JournalStep {
    number: i64,
    /// The height, container and verb that all entries of the step share.
    subject: (i64, i64, &'static str),
    keys: HashSet<SqlTexts>,
}

pub(crate) struct JournalWriter<'a> {
    database: &'a tokio_postgres::Transaction<'a>,
    layouts: BTreeMap<Identifier, Arc<RowLayout>>,
    first_step: i64,
    step: JournalStep,
    rows: CopyRows,
}

impl<'a> JournalWriter<'a> {
    pub(crate) async fn begin(database: &'a tokio_postgres::Transaction<'a>) -> Result<Self> {
        let number =
            database.query_one("SELECT coalesce(max(step), 0) FROM ledger.journal", &[]).await?.try_get(0)?;
        let step = JournalStep { number, ..JournalStep::default() };
        Ok(Self {
            database,
            layouts: BTreeMap::new(),
            first_step: number + 1,
            step,
            rows: CopyRows::default(),
        })
    }

    pub(crate) async fn add(
        &mut self,
        at: MirrorPosition,
        transaction: &Transaction,
        receipt: &Receipt,
    ) -> Result<()> {
        let changes = ContainerChange::of(transaction, receipt);
        for change in changes.map_err(|reason| undecodable("a container transaction", reason))? {
            self.add_change(at, transaction.id, change).await?;
        }
        Ok(())
    }

    async fn add_change(
        &mut self,
        at: MirrorPosition,
        id: TransactionId,
        change: ContainerChange,
    ) -> Result<()> {
        match change {
            ContainerChange::Defined(definition) => {
                let container = match definition.id == id {
                    true => self.step.number + 1,
                    false => self.layout(&definition.name).await?.container,
                };
                self.define(at, container, &definition).await?;
            }
            ContainerChange::Put(name, rows) => {
                let layout = self.layout(&name).await?;
                self.append(at, layout.container, "put", rows.iter().map(|row| layout.put(row)).collect());
            }
            ContainerChange::Deleted(name, keys) => {
                let layout = self.layout(&name).await?;
                self.append(
                    at,
                    layout.container,
                    "delete",
                    keys.iter().map(|key| layout.delete(key)).collect(),
                );
            }
            ContainerChange::Dropped(name) => {
                let container = self.layout(&name).await?.container;
                self.append(at, container, "define", vec![JournalEntry::default()]);
                let record = include_str!("../sql/queries/record_drop.sql");
                self.database
                    .execute(record, &[&container, &self.step.number, &at.height, &at.position])
                    .await?;
            }
        }
        Ok(())
    }

    /// Writes the steps to the journal, and adds them to the backlog of steps that have yet to be applied.
    pub(crate) async fn finish(self) -> Result<()> {
        copy(self.database, "journal", &[&self.rows]).await?;
        self.database.execute("SELECT ledger.queue_steps($1)", &[&self.first_step]).await?;
        Ok(())
    }

    async fn layout(&mut self, name: &Identifier) -> Result<Arc<RowLayout>> {
        if !self.layouts.contains_key(name) {
            let query = "SELECT container, encoded FROM ledger.definition_of($1)";
            let row = self.database.query_one(query, &[&name.as_str()]).await?;
            let schema = decode_definition(row.try_get("encoded")?)?.schema;
            self.layouts.insert(name.clone(), RowLayout::new(row.try_get("container")?, &schema));
        }
        Ok(self.layouts[name].clone())
    }

    async fn define(&mut self, at: MirrorPosition, container: i64, definition: &Definition) -> Result<()> {
        let Definition { name, id, schema, options, .. } = definition;
        self.append(at, container, "define", vec![JournalEntry::default()]);
        self.layouts.insert(name.clone(), RowLayout::new(container, schema));
        let subscripts = |has: fn(&Column) -> bool| -> Vec<i32> {
            (1..)
                .zip(schema.columns())
                .filter_map(|(subscript, column)| has(column).then_some(subscript))
                .collect()
        };
        let values: [&(dyn ToSql + Sync); _] = [
            &container,
            &self.step.number,
            &at.height,
            &at.position,
            &name.to_lowercase(),
            &id.to_string(),
            &options.insert_only,
            &Vec::from_iter(schema.columns().iter().map(|column| column.name.to_lowercase())),
            &Vec::from_iter(schema.columns().iter().map(|column| sql_type(column.kind))),
            &Vec::from_iter(schema.key().iter().map(|position| *position as i32 + 1)),
            &subscripts(|column| column.not_null),
            &subscripts(|column| column.indexed),
            &definition.encode(),
            &kinds_of(schema),
        ];
        self.database.execute(include_str!("../sql/queries/record_definition.sql"), &values).await?;
        Ok(())
    }

    /// Adds one change's entries to the current step if they fit, or else to a new one.
    fn append(&mut self, at: MirrorPosition, container: i64, verb: &'static str, entries: Vec<JournalEntry>) {
        if entries.is_empty() {
            return;
        }
        let step = &mut self.step;
        let subject = (at.height, container, verb);
        let repeats_key = entries.iter().any(|entry| step.keys.contains(&entry.key));
        if step.subject != subject || step.keys.len() >= STEP_ROWS || repeats_key {
            *step = JournalStep { number: step.number + 1, subject, keys: HashSet::new() };
        }
        for JournalEntry { key, fields } in entries {
            self.rows.push(&[
                Bigint(step.number),
                Integer(step.keys.len() as i32),
                Bigint(at.height),
                Integer(at.position),
                Bigint(container),
                Text(verb),
                Texts(&key),
                Texts(&fields),
            ]);
            step.keys.insert(key);
        }
    }
}
