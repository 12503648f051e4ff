//! Checks the ledger state and the SQL file against a reference model. The test mixes random commands with row expiry,
//! restarts, rebuilds and rollbacks.
//!
//! `DGT_CONTAINER_CASES` sets the number of chains to generate (default 4). Set `DGT_SEED` to reproduce a run.

use std::collections::BTreeMap;

use ledger::reader::StateQuery;
use ledger_types::{Address, AddressPrefix};
use query::{QueryFile, SelectError, TableLimits, parse_columns};
use serde_json::Value as Json;
use tests::measure::number_from_env;
use tests::random::Random;
use txfamilies::container::{
    Alteration, Column, ColumnType, DefinitionSlot, Identifier, Row, StoredRow, TableOptions, Value, Verb,
    is_definition_address,
};

use super::model::{Model, key_of};
use super::{ANSWER, SqlChain, transaction};
use crate::execution::one;

const NAMES: [&str; 3] = ["plain", "Dotted.name", "with-dash"];
const BLOCKS: u64 = 80;

struct Case<'a> {
    tables: SqlChain,
    random: Random,
    /// The model at each height.
    history: Vec<Model>,
    counts: &'a mut BTreeMap<&'static str, u64>,
}

#[test]
#[ignore = "slow"]
fn state_sql_file_and_model_are_equal() {
    let cases = number_from_env("DGT_CONTAINER_CASES", 4);
    let mut random = Random::from_env();
    let mut counts = BTreeMap::new();
    for _ in 0..cases {
        // Copy only a few rows per step, so that many blocks are committed while a table is being copied.
        let tables = SqlChain::new(TableLimits { portion: 2 + random.index(4), ..TableLimits::default() });
        Case { tables, random: random.fork(), history: vec![Model::default()], counts: &mut counts }.run();
    }
    eprintln!("containers: {cases} cases of {BLOCKS} blocks: {counts:?}");
    let verbs = ["create", "put", "delete", "alter", "drop", "sweep"];
    for event in verbs.into_iter().chain(["rejected", "expiry", "restart", "rebuild", "copying", "compared"])
    {
        assert!(counts.contains_key(event), "no case covered the event {event}");
    }
}

impl Case<'_> {
    fn run(&mut self) {
        self.run_blocks(BLOCKS / 2);
        self.tables.file = None;
        let backup = self.tables.chain.copy();
        let history = self.history.clone();
        self.run_blocks(BLOCKS / 4);
        self.tables.file = None;
        self.tables.chain.restore(&backup, &["block-01.lmdb", "merkle-01.lmdb", "txn-receipts-01.lmdb"]);
        self.tables.chain.reopen();
        self.history = history;
        // After this rollback, the new chain may be shorter or longer than the one from which the SQL file was built.
        (0..self.random.below(0..BLOCKS / 2)).for_each(|_| self.commit_block());
        self.count("rollback");
        self.run_blocks(BLOCKS / 4);
    }

    fn run_blocks(&mut self, blocks: u64) {
        for _ in 0..blocks {
            self.commit_block();
            self.compare_state();
            if self.random.once_in(8) {
                self.tables.file = None;
                self.tables.chain.reopen();
                self.count("restart");
                if self.random.once_in(2) {
                    QueryFile::remove(self.tables.folder.path()).unwrap();
                    self.count("rebuild");
                }
            }
            for _ in 0..self.random.below(0..4) {
                self.tables.step();
                self.compare_sql();
            }
        }
        self.tables.catch_up();
        assert_eq!(self.tables.file().height(), self.tables.chain.head().height);
        assert!(self.compare_sql(), "every table should be complete");
    }

    fn commit_block(&mut self) {
        let now_ms = self.tables.chain.header().time_ms + 1000;
        let mut model = self.history.last().unwrap().clone();
        let rows = |model: &Model| model.0.values().map(|table| table.rows.len()).sum::<usize>();
        let before = rows(&model);
        model.expire(now_ms);
        if rows(&model) < before {
            self.count("expiry");
        }
        let mut batches = Vec::new();
        let mut expected = Vec::new();
        for index in 0..self.random.below(0..5) {
            let name = NAMES[self.random.index(NAMES.len())];
            let sweep = if index == 0 { self.sweep(name, &model) } else { None };
            let (verb, after) = sweep.unwrap_or_else(|| {
                let verb = self.verb(model.0.get(name).map(|table| &table.columns[..]), now_ms);
                (verb.clone(), model.clone().after(name, &verb, now_ms))
            });
            self.count(if after.is_some() { verb.name() } else { "rejected" });
            expected.push((verb.clone(), after.is_some()));
            model = after.unwrap_or(model);
            let name = if self.random.once_in(2) { name.to_uppercase() } else { name.to_owned() };
            batches.push(one(&transaction(&name, verb).with_nonce(self.random.draw().to_string())));
        }
        self.tables.chain.commit(&batches);
        for (batch, (verb, is_valid)) in batches.iter().zip(expected) {
            assert_eq!(
                self.tables.chain.is_committed(batch),
                is_valid,
                "{verb:?}: {:?}",
                self.tables.chain.rejection(batch)
            );
        }
        self.history.push(model);
    }

    /// Builds a `Sweep` command for a random stored row. The command is valid only if the model no longer has the row.
    fn sweep(&mut self, name: &str, model: &Model) -> Option<(Verb, Option<Model>)> {
        let stored = self.stored_rows(name.parse::<Identifier>().unwrap().prefix());
        let (address, row) = stored.get(self.random.index(2 * stored.len() + 1))?;
        let is_current = matches!(self.slot(name)?, DefinitionSlot::Live(live) if live.drops == row.drops);
        let is_live = is_current && model.0[name].rows.contains_key(&key_of(&row.values));
        Some((Verb::Sweep(vec![(*address).into()]), (!is_live).then(|| model.clone())))
    }

    fn verb(&mut self, columns: Option<&[Column]>, now_ms: u64) -> Verb {
        match (columns, self.random.below(0..25)) {
            (_, 0) => Verb::Drop,
            (None, _) | (_, 1) => {
                let schema = parse_columns("ts TIMESTAMP, meter STRING, v DOUBLE, PRIMARY KEY (ts, meter)");
                let keep_ms = self.keep_ms();
                let insert_only = self.random.once_in(6);
                Verb::Create(
                    schema.unwrap(),
                    TableOptions { keep_ms, insert_only, ..TableOptions::default() },
                )
            }
            (Some(columns), 2..6) => Verb::Alter(self.alteration(columns)),
            (Some(columns), 6..11) => Verb::Delete(self.rows(&columns[..2], now_ms)),
            (Some(columns), _) => Verb::Put(self.rows(columns, now_ms)),
        }
    }

    fn keep_ms(&mut self) -> Option<u64> {
        self.random.once_in(2).then(|| 1000 * self.random.below(2..20))
    }

    fn alteration(&mut self, columns: &[Column]) -> Alteration {
        let [first, second] = [(); 2].map(|()| columns[self.random.index(columns.len())].name.clone());
        let added = [0, 0, 1, 2, 9][self.random.index(5)];
        let column =
            |index: usize| Column::new(format!("c{index}").parse().unwrap(), ColumnType::ALL[index % 10]);
        Alteration {
            index: self.random.once_in(2).then(|| vec![first.clone()]),
            rename: vec![(first.clone(), second.clone()), (second, first)],
            add: (columns.len()..columns.len() + added).map(column).collect(),
            keep_ms: self.random.once_in(2).then(|| self.keep_ms()),
            ..Alteration::default()
        }
    }

    fn rows(&mut self, columns: &[Column], now_ms: u64) -> Vec<Row> {
        let mut rows = BTreeMap::new();
        for _ in 0..self.random.below(1..6) {
            let time = (now_ms + 2000 - 1000 * self.random.below(0..8)).cast_signed();
            let mut row =
                vec![Value::Integer(time), Value::Text(["m", "M", ""][self.random.index(3)].into())];
            let width = 2 + self.random.index(columns.len() - 1);
            row.extend(columns[2..width].iter().map(|column| self.value(column.kind)));
            rows.insert(key_of(&row), row);
        }
        rows.into_values().collect()
    }

    fn value(&mut self, kind: ColumnType) -> Value {
        let small = self.random.draw() as i8;
        match kind {
            _ if self.random.once_in(4) => Value::Null,
            ColumnType::Bool => Value::Bool(small < 0),
            ColumnType::Long => Value::Integer(self.random.draw().cast_signed()),
            ColumnType::Float => Value::Float(f32::from(small) / 10.0),
            ColumnType::Double => Value::Double(f64::from(small) / 7.0),
            ColumnType::String => Value::Text(format!("{small:04}")),
            ColumnType::Blob => Value::Blob(vec![small as u8; self.random.index(3)]),
            _ => Value::Integer(small.into()),
        }
    }

    fn slot(&self, name: &str) -> Option<DefinitionSlot> {
        let value = self.tables.chain.state(&name.parse::<Identifier>().unwrap().address().to_string())?;
        Some(DefinitionSlot::decode(&value).unwrap())
    }

    fn stored_rows(&self, prefix: AddressPrefix) -> Vec<(Address, StoredRow)> {
        let all = StateQuery {
            prefix,
            height: self.tables.chain.head().height,
            start: None,
            reverse: false,
            limit: usize::MAX,
        };
        let values = self.tables.chain.reader().state_range(&all).unwrap().into_iter();
        let rows = values.filter(|(address, _)| !is_definition_address(address));
        rows.map(|(address, value)| (address, StoredRow::decode(&value).unwrap())).collect()
    }

    fn compare_state(&self) {
        let now_ms = self.tables.chain.header().time_ms;
        for name in NAMES {
            let definition = self.slot(name).and_then(|slot| slot.definition_of(&name.parse().unwrap()));
            let rows = definition.map(|definition| {
                let stored = self.stored_rows(definition.rows_prefix()).into_iter().map(|(_, row)| row);
                stored
                    .filter(|row| definition.holds(row, now_ms))
                    .map(|row| (key_of(&row.values), row.values))
                    .collect()
            });
            assert_eq!(
                rows.as_ref(),
                self.history.last().unwrap().0.get(name).map(|table| &table.rows),
                "{name}"
            );
        }
    }

    /// Compares each readable table with the model at the SQL file's height. Returns whether all tables were readable.
    fn compare_sql(&mut self) -> bool {
        let model = self.history[self.tables.file().height() as usize].clone();
        let events = NAMES.map(|name| {
            let sql = format!("SELECT * FROM {name} ORDER BY 1, 2");
            match (query::select(&self.tables.path(), &sql, &[], ANSWER), model.0.get(name)) {
                (Err(SelectError::Unavailable(_)), _) => return "copying",
                (Err(error), None) => assert_eq!(error.to_string(), format!("no such table: {name}")),
                (Ok(result), Some(table)) => {
                    let to_json = |row: &Row| -> Vec<Json> {
                        let padded = row.iter().chain(std::iter::repeat(&Value::Null));
                        table
                            .columns
                            .iter()
                            .zip(padded)
                            .map(|(column, value)| column.kind.to_json(value))
                            .collect()
                    };
                    assert!(
                        result.columns.iter().eq(table.columns.iter().map(|column| column.name.as_str()))
                    );
                    assert_eq!(result.rows, table.rows.values().map(to_json).collect::<Vec<_>>(), "{name}");
                }
                other => panic!("{name}: {other:?}"),
            }
            "compared"
        });
        events.into_iter().for_each(|event| self.count(event));
        !events.contains(&"copying")
    }

    fn count(&mut self, event: &'static str) {
        *self.counts.entry(event).or_default() += 1;
    }
}
