//! Tests for containers on a real ledger, together with the SQL file derived from it.

mod copying;
mod file;
mod model;
mod random_commands;
mod shares;
mod statements;
mod work;

use ledger_types::proto::client as proto;
use query::{AnswerLimits, FILE_NAME, QueryFile, SelectError, TableLimits, parse_columns};
use serde_json::Value as Json;
use tempfile::TempDir;
use txfamilies::UnsignedTransaction;
use txfamilies::container::{Payload, TableOptions, Value, Verb};

use crate::execution::chain::Chain;
use crate::execution::one;

const ANSWER: AnswerLimits = AnswerLimits { rows: 1000, bytes: 1 << 20 };

fn transaction(name: &str, verb: Verb) -> UnsignedTransaction {
    Payload::new(name.parse().unwrap(), verb).transaction()
}

fn create(columns: &str) -> Verb {
    Verb::Create(parse_columns(columns).unwrap(), TableOptions::default())
}

fn put_keys(keys: std::ops::Range<i64>) -> Verb {
    Verb::Put(keys.map(|key| vec![Value::Integer(key)]).collect())
}

/// A chain, and the SQL file that follows its containers.
struct SqlChain {
    /// `None` while the SQL file is closed. It is opened on first use.
    file: Option<QueryFile>,
    folder: TempDir,
    chain: Chain,
    limits: TableLimits,
}

impl SqlChain {
    fn new(limits: TableLimits) -> Self {
        Self { file: None, folder: TempDir::new().unwrap(), chain: Chain::new(), limits }
    }

    fn commit(&mut self, name: &str, verb: Verb) {
        let batch: proto::Batch =
            one(&transaction(name, verb).with_nonce(self.chain.head().height.to_string()));
        self.chain.commit(std::slice::from_ref(&batch));
        assert_eq!(self.chain.rejection(&batch), None);
    }

    fn file(&mut self) -> &mut QueryFile {
        self.file.get_or_insert_with(|| {
            QueryFile::open(self.folder.path(), self.chain.reader(), self.limits).unwrap()
        })
    }

    fn step(&mut self) -> bool {
        self.file().step().unwrap()
    }

    fn catch_up(&mut self) {
        assert!((0..10_000).any(|_| !self.step()), "the SQL file did not catch up within 10,000 steps");
    }

    fn path(&self) -> std::path::PathBuf {
        self.folder.path().join(FILE_NAME)
    }

    fn select(&self, sql: &str) -> Result<Json, SelectError> {
        query::select(&self.path(), sql, &[], ANSWER).map(|result| result.rows.into())
    }

    /// The last column of a statement on the file's own tables, which no query can name.
    fn internal<T: rusqlite::types::FromSql>(&self, sql: &str) -> Vec<T> {
        let file =
            rusqlite::Connection::open_with_flags(self.path(), rusqlite::OpenFlags::SQLITE_OPEN_READ_ONLY);
        let file = file.unwrap();
        file.create_collation("instant", str::cmp).unwrap();
        let mut statement = file.prepare(sql).unwrap();
        let last = statement.column_count() - 1;
        statement.query_map([], |row| row.get(last)).unwrap().map(Result::unwrap).collect()
    }

    fn rows(&mut self, sql: &str) -> Json {
        self.catch_up();
        self.select(sql).unwrap_or_else(|error| panic!("{sql}: {error}"))
    }
}
