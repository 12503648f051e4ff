//! Private columns, from protocol 3 on. The ledger has only a salted hash of a row's private values, the *commitment*.
//! The salt and the values, the *body*, exist only on the nodes of the container's *holders*.
//!
//! A *whole* row has the public values without the commitment, and then the private ones.

use std::collections::BTreeSet;

use ledger_types::hash::sha256;
use ledger_types::{Address, Hash, PublicKey, TransactionId};
use serde_json::Value as Json;

use super::codec::{TypedReader, encode_row};
use super::definition::{Definition, public_key};
use super::limits::{BODY_BYTES, HOLDERS, ROW_BYTES};
use super::payload::Alteration;
use super::schema::{Column, RowError, TableSchema};
use super::value::{ColumnType, Row, Value};

/// The name of the column that the family adds.
pub const COMMITMENT: &str = "commitment";
/// The name under which answers show a [`BodyStatus`]. No column can have it.
pub const STATUS_COLUMN: &str = "_private";
const SALT_BYTES: usize = 32;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Privacy {
    pub columns: Vec<Column>,
    /// The members that hold the bodies besides the owner.
    pub holders: BTreeSet<PublicKey>,
}

/// Whether a holder can read a row's private values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BodyStatus {
    Ok,
    Missing,
    /// The body matches the commitment, but not the columns.
    Invalid,
}

impl BodyStatus {
    pub const ALL: [Self; 3] = [Self::Ok, Self::Missing, Self::Invalid];

    pub fn name(self) -> &'static str {
        match self {
            Self::Ok => "ok",
            Self::Missing => "missing",
            Self::Invalid => "invalid",
        }
    }
}

impl Privacy {
    pub(super) fn of_fields(
        columns: Option<Vec<Column>>,
        holders: Option<BTreeSet<PublicKey>>,
    ) -> Result<Option<Self>, String> {
        match (columns, holders) {
            (None, None) => Ok(None),
            (Some(columns), holders) if !columns.is_empty() => {
                Ok(Some(Self { columns, holders: holders.unwrap_or_default() }))
            }
            _ => Err("a container with holders needs a private column".to_owned()),
        }
    }

    /// The schema on the ledger of a new container with these public columns.
    pub fn ledger_schema(&self, public: &TableSchema) -> Result<TableSchema, String> {
        if let Some(Column { name, .. }) = self.columns.iter().find(|column| column.indexed) {
            return Err(format!("the private column {name} cannot be indexed"));
        }
        if public.columns().iter().chain(&self.columns).any(|column| column.name.matches(COMMITMENT)) {
            return Err(format!("beside private columns, the name {COMMITMENT} is reserved"));
        }
        let commitment = Column { not_null: true, ..Column::new(COMMITMENT.parse()?, ColumnType::Blob) };
        let schema =
            TableSchema::with_key_at([public.columns(), &[commitment]].concat(), public.key().to_vec())?;
        self.check_beside(&schema).map(|()| schema)
    }

    fn check_beside(&self, schema: &TableSchema) -> Result<(), String> {
        TableSchema::with_key_at([schema.columns(), &self.columns].concat(), schema.key().to_vec()).map(drop)
    }

    /// The private values in a body, one for each column. All are NULL unless the status is `Ok`.
    pub fn open(&self, body: Option<&[u8]>) -> (Row, BodyStatus) {
        match body.map(|body| self.check_body(body)) {
            Some(Ok(values)) => (values, BodyStatus::Ok),
            Some(Err(_)) => (vec![Value::Null; self.columns.len()], BodyStatus::Invalid),
            None => (vec![Value::Null; self.columns.len()], BodyStatus::Missing),
        }
    }

    /// Like [`Self::open`], with the reason why a body is invalid. The reason may quote a value.
    pub fn check_body(&self, body: &[u8]) -> Result<Row, RowError> {
        check_size(body)?;
        let values = body.get(SALT_BYTES..).ok_or_else(|| "a body must begin with its salt".to_owned())?;
        self.accept(TypedReader::whole(values, |reader| reader.list(self.columns.len(), TypedReader::value))?)
    }

    fn accept(&self, mut values: Row) -> Result<Row, RowError> {
        values.resize(self.columns.len(), Value::Null);
        values.into_iter().zip(&self.columns).map(|(value, column)| column.accept(value)).collect()
    }

    /// The names of what an answer appends to a row: the private columns, and the status.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.columns.iter().map(|column| column.name.as_str()).chain([STATUS_COLUMN])
    }

    /// The values for [`Self::names`].
    pub fn to_json(&self, body: Option<&[u8]>) -> Vec<Json> {
        let (values, status) = self.open(body);
        let values = self.columns.iter().zip(&values).map(|(column, value)| column.kind.to_json(value));
        values.chain([status.name().into()]).collect()
    }
}

fn check_size(body: &[u8]) -> Result<(), String> {
    match body.len() <= BODY_BYTES {
        true => Ok(()),
        false => Err(format!("the private values of a row can have at most {BODY_BYTES} bytes")),
    }
}

pub(super) fn holders(reader: &mut TypedReader<'_>) -> Result<BTreeSet<PublicKey>, String> {
    Ok(reader.list(HOLDERS, |reader| public_key(&reader.text()?))?.into_iter().collect())
}

impl Definition {
    /// All members that hold the bodies. Empty if there are no private columns.
    pub fn holders(&self) -> BTreeSet<PublicKey> {
        self.options.private.iter().flat_map(|it| it.holders.iter().copied().chain([self.owner])).collect()
    }

    pub fn is_holder(&self, member: &PublicKey) -> bool {
        self.options.private.as_ref().is_some_and(|it| self.owner == *member || it.holders.contains(member))
    }

    /// The commitment is the last NOT NULL column, because columns that are added later cannot be NOT NULL.
    pub fn commitment_position(&self) -> Option<usize> {
        self.options.private.as_ref().and(self.schema.required().checked_sub(1))
    }

    /// The commitment in a row of the ledger.
    pub fn commitment_in(&self, row: &[Value]) -> Option<Hash> {
        match row.get(self.commitment_position()?)? {
            Value::Blob(bytes) => bytes[..].try_into().ok().map(Hash),
            _ => None,
        }
    }

    pub fn commitment_of(&self, row: &Address, body: &[u8]) -> Hash {
        commitment(&self.id, row, body)
    }

    /// The container as its writers see it, with whole rows. The rows have the same addresses.
    #[must_use]
    pub fn whole(&self) -> Self {
        let (Some(privacy), Some(at)) = (&self.options.private, self.commitment_position()) else {
            return self.clone();
        };
        let mut columns = [self.schema.columns(), &privacy.columns].concat();
        columns.remove(at);
        let mut whole = Self { schema: self.schema.widened(columns, ROW_BYTES + BODY_BYTES), ..self.clone() };
        whole.options.private = None;
        whole
    }

    /// Splits a whole row into the row for the ledger and its body. The salt must be random.
    pub fn seal(&self, mut row: Row, salt: [u8; SALT_BYTES]) -> Result<(Row, Vec<u8>), RowError> {
        let (Some(privacy), Some(at)) = (&self.options.private, self.commitment_position()) else {
            return Err(format!("{} has no private columns", self.name).into());
        };
        let public = self.schema.columns().len() - 1;
        let all = public + privacy.columns.len();
        if row.len() > all {
            return Err(format!("too many values: got {}, expected at most {all}", row.len()).into());
        }
        row.resize(all, Value::Null);
        let body = [&salt[..], &encode_row(&privacy.accept(row.split_off(public))?)].concat();
        check_size(&body)?;
        row.insert(at, Value::Blob(Hash::ZERO.0.to_vec()));
        let mut row = self.schema.check_row(row)?;
        let address = self.row_address(&self.schema.key_of(&row));
        row[at] = Value::Blob(self.commitment_of(&address, &body).0.to_vec());
        Ok((row, body))
    }

    /// The whole row for a row of the ledger, without NULLs at its end. `None` unless the body is that row's, and valid.
    pub fn unseal(&self, row: &[Value], body: &[u8]) -> Option<Row> {
        let address = self.row_address(&self.schema.key_of(row));
        self.commitment_in(row).filter(|found| *found == self.commitment_of(&address, body))?;
        let mut whole = row.to_vec();
        whole.resize(self.schema.columns().len(), Value::Null);
        whole.remove(self.commitment_position()?);
        whole.extend(self.options.private.as_ref()?.check_body(body).ok()?);
        while whole.pop_if(|last| *last == Value::Null).is_some() {}
        Some(whole)
    }

    pub(super) fn check_commitment(&self, row: &[Value]) -> Result<(), RowError> {
        match self.options.private.is_none() || self.commitment_in(row).is_some() {
            true => Ok(()),
            false => Err("a commitment must have 32 bytes".to_owned().into()),
        }
    }

    /// Applies the holders of an alteration that has made this definition from `old`, and checks the result.
    pub(super) fn alter_privacy(&mut self, old: &Self, alteration: &Alteration) -> Result<(), String> {
        let name = &old.name;
        let privacy = match (&mut self.options.private, &alteration.holders) {
            (None, None) => return Ok(()),
            (None, Some(_)) => return Err(format!("{name} has no private columns, so it has no holders")),
            (Some(privacy), _) => privacy,
        };
        if alteration.rename.iter().any(|(renamed, _)| renamed.matches(COMMITMENT)) {
            return Err(format!("the column {COMMITMENT} cannot be renamed"));
        }
        privacy.check_beside(&self.schema)?;
        if let Some(holders) = &alteration.holders {
            privacy.holders.clone_from(holders);
        }
        match self.options.insert_only && !self.holders().is_superset(&old.holders()) {
            true => Err(format!("{name} is insert-only, so it cannot lose a holder")),
            false => Ok(()),
        }
    }
}

/// Binds a body to one row of one container, so that a copy of the commitment matches nowhere else.
pub fn commitment(container: &TransactionId, row: &Address, body: &[u8]) -> Hash {
    sha256(&[b"dgt-private-row", &container.0, &row.0, body])
}
