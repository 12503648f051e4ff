//! Private columns in a query. Their values are in no SQL file: the views compute them with a function that gets each
//! row's body from the node. So erasing a value concerns only the private store.
//!
//! A query runs again, on the same snapshot, if a run has lacked bodies that other nodes have. So does one that reads
//! the same rows over and over, as a join on a private column does: SQLite can index only what is in a table.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use ledger_types::{Address, Hash};
use rusqlite::Connection;
use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::{Value as Stored, ValueRef};
use txfamilies::container::{
    BodyStatus, ColumnType, Definition, Row, STATUS_COLUMN, Value, row_address_beside, timestamp,
};

use super::bodies::{Bodies, BodySource, Loaded, Version};
use super::error::SelectError;
use crate::sqlite::declared_type;

const FUNCTION: &str = "_private_value";
/// The status of a row whose body the node declines to store. The node marks such a row with an empty body.
const DECLINED: &str = "declined";
/// A container is copied to a table once each row was read so often, on average, and this many in all.
const REREADS: usize = 3;
const LEAST_READS: usize = 10_000;
/// How often a query asks for bodies that it lacks, and for how many at most. A node that lacks more is catching up.
const FETCHES: usize = 4;
const FETCHED_ROWS: usize = 50_000;

/// A container whose private columns a query sees.
#[derive(Clone)]
pub(super) struct PrivateTable {
    pub(super) definition: Definition,
    /// That of its table in the SQL file.
    pub(super) number: i64,
    /// Its place among those given to [`PrivateValues::register`].
    pub(super) index: usize,
    /// Whether the token may read the values. If not, reading one fails the query, so that `*` never omits a column.
    pub(super) is_permitted: bool,
}

impl PrivateTable {
    /// The name, the type and the SQL expression of each private column, and of the status.
    pub(super) fn columns(&self) -> Vec<(&str, ColumnType, String)> {
        let Self { definition, index, .. } = self;
        let Some((privacy, commitment)) =
            definition.options.private.as_ref().zip(definition.commitment_position())
        else {
            return Vec::new();
        };
        let key = String::from_iter(definition.schema.key().iter().map(|position| format!(", c{position}")));
        let kinds = privacy.columns.iter().map(|column| (column.name.as_str(), column.kind));
        let all = kinds.chain([(STATUS_COLUMN, ColumnType::String)]).enumerate();
        let column = |(at, (name, kind))| {
            // The cast and the collation make it compare like a column of a table.
            let declared = declared_type(kind);
            let (affinity, collation) =
                declared.split_at(declared.find(" COLLATE").unwrap_or(declared.len()));
            (
                name,
                kind,
                format!("CAST({FUNCTION}({index}, {at}, c{commitment}{key}) AS {affinity}){collation}"),
            )
        };
        all.map(column).collect()
    }
}

/// The private columns to copy to tables, by their positions.
pub(super) type Copies = Vec<(PrivateTable, BTreeSet<usize>)>;

/// What follows a run of a query.
pub(super) enum Then {
    Again(Copies),
    Answer { unreadable_rows: u64, first_unreadable: Option<(Address, String)> },
}

pub(super) struct PrivateValues(Arc<Mutex<Reader>>);

impl PrivateValues {
    pub(super) fn register(
        db: &Connection,
        tables: &[PrivateTable],
        source: BodySource,
        height: u64,
    ) -> rusqlite::Result<Self> {
        let reading = |table: &PrivateTable| {
            let (last, reads, columns, loaded) = Default::default();
            let (first, copy) = (table.definition.first_address(&Value::Null), Copying::After(LEAST_READS));
            Reading { table: table.clone(), first, last, reads, columns, loaded, copy }
        };
        let reader = Arc::new(Mutex::new(Reader {
            tables: tables.iter().map(reading).collect(),
            bodies: Bodies::new(source, height),
            unreadable: BTreeMap::new(),
            first_unreadable: None,
            end: None,
        }));
        let shared = reader.clone();
        let flags = FunctionFlags::SQLITE_UTF8
            | FunctionFlags::SQLITE_DETERMINISTIC
            | FunctionFlags::SQLITE_INNOCUOUS;
        db.create_scalar_function(FUNCTION, -1, flags, move |call| {
            let value = shared.lock().ok().and_then(|mut reader| reader.value(call));
            value.ok_or_else(|| rusqlite::Error::UserFunctionError(UNREADABLE.into()))
        })?;
        Ok(Self(reader))
    }

    pub(super) fn after_run(&self, db: &Connection) -> Result<Then, SelectError> {
        let failed = || SelectError::Invalid(UNREADABLE.to_owned());
        let reader = &mut *self.0.lock().map_err(|_| failed())?;
        let unreadable = std::mem::take(&mut reader.unreadable);
        let first_unreadable = reader.first_unreadable.take();
        let lacking = unreadable.iter().filter(|(_, status)| **status == BodyStatus::Missing.name());
        let lacking = Vec::from_iter(lacking.map(|(row, _)| *row).take(FETCHED_ROWS + 1));
        let may_fetch = (1..=FETCHED_ROWS).contains(&lacking.len()) && reader.bodies.fetches() < FETCHES;
        match reader.end.take() {
            Some(End::Refused) => return Err(failed()),
            Some(End::OutsideLimit(index)) => {
                let name = &reader.tables[index].table.definition.name;
                return Err(SelectError::Invalid(format!(
                    "the token's right to private values is limited to other containers than {name}; select only its \
                     public columns"
                )));
            }
            Some(End::Rereading(index)) => {
                reader.tables[index].plan_copy(db, reader.bodies.memory_bytes())?;
            }
            None if may_fetch && reader.bodies.fetch(lacking).ok_or_else(failed)? => {}
            None => return Ok(Then::Answer { unreadable_rows: unreadable.len() as u64, first_unreadable }),
        }
        reader.tables.iter_mut().for_each(|it| (it.last, it.reads) = (None, 0));
        let copied = reader.tables.iter().filter(|it| it.copy == Copying::Now);
        Ok(Then::Again(copied.map(|it| (it.table.clone(), it.columns.clone())).collect()))
    }
}

const UNREADABLE: &str = "a private value cannot be read";

struct Reader {
    tables: Vec<Reading>,
    bodies: Bodies,
    /// The rows whose values this run could not read, with their status.
    unreadable: BTreeMap<Version, &'static str>,
    first_unreadable: Option<(Address, String)>,
    /// Why the function has ended this run.
    end: Option<End>,
}

enum End {
    Refused,
    OutsideLimit(usize),
    Rereading(usize),
}

/// How a query reads one container.
struct Reading {
    table: PrivateTable,
    first: Address,
    /// The row that was read last, since each of its columns is a call.
    last: Option<(Version, Row, &'static str)>,
    /// How often this run went to another row.
    reads: usize,
    columns: BTreeSet<usize>,
    loaded: Loaded,
    copy: Copying,
}

#[derive(Clone, Copy, PartialEq)]
enum Copying {
    /// Not before so many reads.
    After(usize),
    Now,
    Never,
}

impl Reading {
    fn is_rereading(&self) -> bool {
        matches!(self.copy, Copying::After(least) if self.reads > least.max(REREADS * self.loaded.rows))
    }

    /// A copy is made once it costs no more than the reads so far, and only if it leaves most memory to the query.
    fn plan_copy(&mut self, db: &Connection, memory_bytes: usize) -> rusqlite::Result<()> {
        let count = format!("SELECT count(*) FROM _{}", self.table.number);
        let rows = db.query_row(&count, [], |row| row.get::<_, i64>(0))? as usize;
        self.copy = match rows.saturating_mul(self.loaded.bytes / self.loaded.rows.max(1)) {
            bytes if bytes > memory_bytes / 2 => Copying::Never,
            _ if rows > self.reads => Copying::After(rows),
            _ => Copying::Now,
        };
        Ok(())
    }
}

impl Reader {
    fn value(&mut self, call: &Context<'_>) -> Option<Stored> {
        let argument = |at: usize| (at < call.len()).then(|| call.get_raw(at));
        let number = |at: usize| usize::try_from(argument(at)?.as_i64().ok()?).ok();
        let reading = self.tables.get_mut(number(0)?)?;
        if !reading.table.is_permitted {
            self.end = Some(End::OutsideLimit(reading.table.index));
            return None;
        }
        let container = &reading.table.definition;
        let privacy = container.options.private.as_ref()?;
        // An outer join may call this for a row that does not exist.
        let ValueRef::Blob(commitment) = argument(2)? else { return Some(Stored::Null) };
        let key = container
            .schema
            .key_columns()
            .enumerate()
            .map(|(at, column)| key_value(column.kind, argument(3 + at)?));
        let key = key.collect::<Option<Row>>()?;
        let row = (row_address_beside(reading.first, &key), Hash(commitment.try_into().ok()?));
        if reading.last.as_ref().is_none_or(|(last, ..)| *last != row) {
            reading.reads += 1;
            if reading.is_rereading() {
                self.end = Some(End::Rereading(reading.table.index));
                return None;
            }
            let Some(body) = self.bodies.body(&row, &mut reading.loaded) else {
                self.end = Some(End::Refused);
                return None;
            };
            let (values, status) = privacy.open(body);
            let status = if body.is_some_and(<[u8]>::is_empty) { DECLINED } else { status.name() };
            if status != BodyStatus::Ok.name() {
                self.unreadable.insert(row, status);
                self.first_unreadable.get_or_insert_with(|| (row.0, describe_row(container, &key)));
            }
            reading.last = Some((row, values, status));
        }
        let (_, values, status) = reading.last.as_ref()?;
        let at = number(1)?.min(privacy.columns.len());
        reading.columns.insert(at);
        Some(match privacy.columns.get(at).zip(values.get(at)) {
            Some((column, value)) => stored(column.kind, value),
            None => Stored::Text((*status).to_owned()),
        })
    }
}

fn describe_row(container: &Definition, key: &[Value]) -> String {
    let columns = container.schema.key_columns().zip(key);
    let values: Vec<String> = columns.map(|(column, value)| column.kind.to_json(value).to_string()).collect();
    format!("the row {} of {}", values.join(", "), container.name)
}

fn key_value(kind: ColumnType, value: ValueRef<'_>) -> Option<Value> {
    match kind {
        ColumnType::Timestamp => timestamp::parse(value.as_str().ok()?).map(Value::Integer),
        ColumnType::String => Some(Value::Text(value.as_str().ok()?.to_owned())),
        _ => value.as_i64().ok().map(Value::Integer),
    }
}

/// A value as a table has it.
fn stored(kind: ColumnType, value: &Value) -> Stored {
    match value {
        Value::Null => Stored::Null,
        Value::Bool(value) => (*value).into(),
        Value::Integer(ms) if kind == ColumnType::Timestamp => timestamp::format(*ms).into(),
        Value::Integer(number) => (*number).into(),
        Value::Float(_) | Value::Double(_) => kind.to_json(value).as_f64().into(),
        Value::Text(text) => text.clone().into(),
        Value::Blob(bytes) => bytes.clone().into(),
    }
}
