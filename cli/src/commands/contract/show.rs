//! `dgt contract list` and `show`.

use std::io::Write;

use anyhow::{Context as _, Result};
use dgt_client::Client;
use dgt_client::api::DeployedContract;
use ledger_types::contract;
use serde_json::json;

use super::schema;
use crate::connection::client::Connection;
use crate::families::{Code, Families, blocked, contract_named, fields, print_facts, unpermitted};
use crate::output::{Cell, Column, DocumentFormat, Format, List, Row, print_document};

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "state", heading: "STATE" },
    Column { key: "versions", heading: "VERSIONS" },
    Column { key: "writes", heading: "WRITES" },
    Column { key: "calls", heading: "CALLS" },
    Column { key: "module", heading: "MODULE" },
];

pub(super) fn list(out: &mut dyn Write, connection: &Connection, format: Format) -> Result<()> {
    let contracts = connection.ask(Client::contracts)?;
    if contracts.is_empty() {
        // The reason may be an old protocol.
        Families::with_contracts(connection)?;
    }
    let rows = contracts.iter().map(|it| row(connection, it, format)).collect::<Result<Vec<_>>>()?;
    List::new(out, format, COLUMNS).print_all(&rows)
}

fn row(connection: &Connection, contract: &DeployedContract, format: Format) -> Result<Row> {
    let DeployedContract { name, definition, module, .. } = contract;
    let state = match module.problem {
        _ if definition.paused => "paused",
        Some(_) => "no_valid_code",
        None if !blocked(connection, name, &definition.tables)?.is_empty() => "blocked",
        None => "running",
    };
    let list = |items: &[String]| match format {
        Format::Json | Format::Yaml => Cell::Json(items.into()),
        Format::Default | Format::Csv => Cell::Text(items.join(",")),
    };
    Ok(vec![
        Cell::shown(name),
        Cell::shown(&state),
        list(&definition.versions),
        list(&definition.writes),
        list(&definition.calls),
        module.hash.as_ref().map_or(Cell::Json(json!(null)), Cell::id),
    ])
}

pub(super) fn show(
    out: &mut dyn Write,
    connection: &Connection,
    name: &str,
    format: DocumentFormat,
) -> Result<()> {
    let definition = contract_named(connection, name)?;
    let listed = connection.ask(Client::contracts)?.into_iter().find(|it| it.name == name);
    let listed = listed.with_context(|| format!("the node does not list the contract {name}"))?;
    if format != DocumentFormat::Default {
        return print_document(out, format, &json!(listed));
    }
    let mut facts = vec![
        ("contract", name.to_owned()),
        ("module", Code::stored(connection, &definition.code)?.to_string()),
        ("key", contract::signer(name).to_string()),
    ];
    facts.extend(fields(&definition));
    for command in listed.module.schema.iter().flat_map(schema::commands) {
        facts.push(("command", command.form));
        facts.extend(command.description.map(|text| ("", format!("  {text}"))));
    }
    let obstacles = blocked(connection, name, &definition.tables.names)?;
    let unpermitted = unpermitted(connection, name, &definition.versions)?;
    facts.extend(obstacles.into_iter().chain(unpermitted).map(|obstacle| ("blocked", obstacle)));
    print_facts(out, &facts)
}
