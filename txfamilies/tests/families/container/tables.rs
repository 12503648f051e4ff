//! A test fixture: an in-memory state, with helpers that operate on a container named `t`.
#![allow(clippy::needless_pass_by_value, reason = "payloads are written inline")]

use data_encoding::HEXLOWER;
use ledger_types::Address;
use minicbor::Encoder;
use serde_json::{Value as Json, json};
use txfamilies::container::{Definition, DefinitionSlot, Identifier, Payload, StoredRow, Verb};
use txfamilies::{MemoryContext, UnsignedTransaction};

use crate::{apply, under_protocol_2};

pub(super) const OWNER: u8 = 2;
pub(super) const OTHER: u8 = 3;

#[derive(Clone)]
pub(super) struct Tables {
    pub(super) context: MemoryContext,
    signer: u8,
}

impl Tables {
    pub(super) fn empty() -> Self {
        Self { context: under_protocol_2(), signer: OWNER }
    }

    /// A state in which the container `t` has been created. `fields` overrides the defaults of [`table`].
    pub(super) fn with(fields: Json) -> Self {
        let mut tables = Self::empty();
        tables.accepts("create", table(fields));
        tables
    }

    /// Sets the signer of the following transactions.
    pub(super) fn by(&mut self, signer: u8) -> &mut Self {
        self.signer = signer;
        self
    }

    pub(super) fn at(&mut self, time_ms: u64) -> &mut Self {
        self.context.begin_block_at(time_ms).unwrap();
        self
    }

    #[track_caller]
    pub(super) fn accepts(&mut self, verb: &str, fields: Json) {
        assert_eq!(apply(&mut self.context, self.signer, &transaction(verb, fields)), Ok(()));
    }

    #[track_caller]
    pub(super) fn rejects(&mut self, verb: &str, fields: Json, message: &str) {
        assert_eq!(
            apply(&mut self.context, self.signer, &transaction(verb, fields)),
            Err(message.to_owned())
        );
    }

    pub(super) fn definition(&self) -> Definition {
        DefinitionSlot::decode(&self.context.state()[&name().address()])
            .unwrap()
            .definition_of(&name())
            .unwrap()
    }

    /// The addresses of all stored rows, including expired or dropped rows that have not been swept yet.
    pub(super) fn addresses(&self) -> Vec<Address> {
        let prefix = name().prefix();
        self.context.state().keys().filter(|address| prefix.covers(address)).skip(1).copied().collect()
    }

    /// The rows that are visible to readers at `time_ms`, with their values as stored.
    pub(super) fn rows_at(&self, time_ms: u64) -> Json {
        let definition = self.definition();
        let rows = self
            .addresses()
            .into_iter()
            .map(|address| StoredRow::decode(&self.context.state()[&address]).unwrap());
        let shown = |row: StoredRow| -> Json {
            definition
                .schema
                .columns()
                .iter()
                .zip(&row.values)
                .map(|(column, value)| column.kind.to_json(value))
                .collect()
        };
        rows.filter(|row| definition.holds(row, time_ms)).map(shown).collect()
    }

    pub(super) fn rows(&self) -> Json {
        self.rows_at(0)
    }
}

fn name() -> Identifier {
    "t".parse().unwrap()
}

/// The payload fields of a `create`. The defaults are a key column `k LONG` and a column `v DOUBLE`; `fields` overrides
/// them.
pub(super) fn table(fields: Json) -> Json {
    merged(json!({"Columns": [["k", "LONG"], ["v", "DOUBLE"]], "Key": ["k"]}), &fields)
}

/// The payload fields of a `sweep` transaction that removes the rows at `addresses`.
pub(super) fn suffixes(addresses: &[Address]) -> Json {
    json!({"Rows": addresses.iter().map(|address| format!("#5818{}", &address.to_string()[22..])).collect::<Json>()})
}

pub(super) fn transaction(verb: &str, fields: Json) -> UnsignedTransaction {
    let payload = merged(json!({"Verb": verb, "Name": "t"}), &fields);
    let name = payload["Name"].as_str().unwrap().parse().unwrap_or_else(|_| name());
    UnsignedTransaction { payload: cbor(&payload).into(), ..Payload::new(name, Verb::Drop).transaction() }
}

fn merged(mut defaults: Json, fields: &Json) -> Json {
    defaults.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    defaults
}

/// Encodes JSON as CBOR. A string that begins with `#` is treated as raw CBOR in hex.
pub(super) fn cbor(value: &Json) -> Vec<u8> {
    let mut head = Encoder::new(Vec::new());
    let mut rest = Vec::new();
    let written = match value {
        Json::String(text) if text.starts_with('#') => {
            return HEXLOWER.decode(&text.as_bytes()[1..]).unwrap();
        }
        Json::String(text) => head.str(text),
        Json::Null => head.null(),
        Json::Bool(value) => head.bool(*value),
        Json::Number(number) if number.is_f64() => head.f64(number.as_f64().unwrap()),
        Json::Number(number) => head.int(number.as_i128().unwrap().try_into().unwrap()),
        Json::Array(items) => {
            rest.extend(items.iter().flat_map(cbor));
            head.array(items.len() as u64)
        }
        Json::Object(fields) => {
            rest.extend(fields.iter().flat_map(|(key, value)| [cbor(&json!(key)), cbor(value)].concat()));
            head.map(fields.len() as u64)
        }
    };
    [written.unwrap().writer().clone(), rest].concat()
}
