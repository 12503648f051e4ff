//! Private columns in a query. Their values are in no SQL file: the views compute them with a function that asks the
//! node for each row's body. So erasing a value concerns only the private store.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use ledger_types::{Address, Hash};
use rusqlite::Connection;
use rusqlite::functions::{Context, FunctionFlags};
use rusqlite::types::{Value as Stored, ValueRef};
use serde::{Deserialize, Serialize};
use txfamilies::container::{BodyStatus, ColumnType, Definition, Row, STATUS_COLUMN, Value, timestamp};

use crate::sqlite::declared_type;

const FUNCTION: &str = "_private_value";
/// The most bodies that one request asks for.
const PAGE: usize = 1_000;

/// Asks for the bodies of a container from this row on.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct BodyRequest {
    pub row: Address,
    pub commitment: Hash,
    pub count: usize,
}

/// By row and commitment.
pub type BodyPage = BTreeMap<(Address, Hash), Vec<u8>>;
/// `None` fails the query.
pub type BodySource = Box<dyn FnMut(BodyRequest) -> Option<BodyPage> + Send>;

/// The private columns of a view, as SQL. `index` is the container's place among those given to [`register`].
pub(super) fn columns(index: usize, definition: &Definition) -> Vec<String> {
    let Some((privacy, commitment)) =
        definition.options.private.as_ref().zip(definition.commitment_position())
    else {
        return Vec::new();
    };
    let key = String::from_iter(definition.schema.key().iter().map(|position| format!(", c{position}")));
    let kinds = privacy.columns.iter().map(|column| (column.name.as_str(), column.kind));
    let all = kinds.chain([(STATUS_COLUMN, ColumnType::String)]).enumerate();
    let column = |(at, (name, kind)): (usize, (&str, ColumnType))| {
        // The cast and the collation make it compare like a column of a table.
        let declared = declared_type(kind);
        let (affinity, collation) = declared.split_at(declared.find(" COLLATE").unwrap_or(declared.len()));
        format!("CAST({FUNCTION}({index}, {at}, c{commitment}{key}) AS {affinity}){collation} AS \"{name}\"")
    };
    all.map(column).collect()
}

/// The rows whose values a query could not read.
pub(super) type Unreadable = Arc<Mutex<BTreeSet<Address>>>;

pub(super) fn register(
    db: &Connection,
    containers: Vec<Definition>,
    source: BodySource,
) -> rusqlite::Result<Unreadable> {
    let unreadable = Unreadable::default();
    let bodies = Bodies {
        containers,
        source,
        page: BodyPage::new(),
        hits: 0,
        last: None,
        unreadable: unreadable.clone(),
    };
    let bodies = Mutex::new(bodies);
    let flags =
        FunctionFlags::SQLITE_UTF8 | FunctionFlags::SQLITE_DETERMINISTIC | FunctionFlags::SQLITE_INNOCUOUS;
    db.create_scalar_function(FUNCTION, -1, flags, move |call| {
        let value = bodies.lock().ok().and_then(|mut bodies| bodies.value(call));
        value.ok_or_else(|| rusqlite::Error::UserFunctionError("a private value cannot be read".into()))
    })?;
    Ok(unreadable)
}

struct Bodies {
    containers: Vec<Definition>,
    source: BodySource,
    page: BodyPage,
    /// How many rows the page has served. A scan in the order of addresses so gets ever larger pages.
    hits: usize,
    /// The row that was read last, since each of its columns is a call.
    last: Option<((Address, Hash), Row, BodyStatus)>,
    unreadable: Unreadable,
}

impl Bodies {
    /// Anybody can write a call, so nothing about the arguments is certain.
    fn value(&mut self, call: &Context<'_>) -> Option<Stored> {
        let argument = |at: usize| (at < call.len()).then(|| call.get_raw(at));
        let number = |at: usize| usize::try_from(argument(at)?.as_i64().ok()?).ok();
        let container = self.containers.get(number(0)?)?;
        let privacy = container.options.private.as_ref()?;
        // An outer join may call this for a row that does not exist.
        let ValueRef::Blob(commitment) = argument(2)? else { return Some(Stored::Null) };
        let key = container
            .schema
            .key_columns()
            .enumerate()
            .map(|(at, column)| key_value(column.kind, argument(3 + at)?));
        let row = (container.row_address(&key.collect::<Option<Row>>()?), Hash(commitment.try_into().ok()?));
        if self.last.as_ref().is_none_or(|(last, ..)| *last != row) {
            if !self.page.contains_key(&row) {
                let count = (2 * std::mem::take(&mut self.hits)).clamp(1, PAGE);
                self.page = (self.source)(BodyRequest { row: row.0, commitment: row.1, count })?;
            }
            self.hits += 1;
            let (values, status) = privacy.open(self.page.get(&row).map(Vec::as_slice));
            if status != BodyStatus::Ok {
                self.unreadable.lock().ok()?.insert(row.0);
            }
            self.last = Some((row, values, status));
        }
        let (_, values, status) = self.last.as_ref()?;
        let at = number(1)?;
        Some(match privacy.columns.get(at).zip(values.get(at)) {
            Some((column, value)) => stored(column.kind, value),
            None => Stored::Text(status.name().to_owned()),
        })
    }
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
