//! `dgt topology show`.

use std::io::Write;

use anyhow::Result;
use serde_json::Value;

use crate::client::Connection;
use crate::item::{cell_at, text_at};
use crate::membership::{read_membership, words};
use crate::node_status::network_state;
use crate::output::{
    Cell, Column, DocumentFormat, Format, List, ListStyle, Row, print_document, printable, terminal_width,
};
use crate::proposals::open_changes;
use dgt::clock;

const COLUMNS: &[Column] = &[
    Column { key: "cluster", heading: "CLUSTER" },
    Column { key: "validator", heading: "VALIDATOR" },
    Column { key: "mnemonic", heading: "MNEMONIC" },
    Column { key: "role", heading: "ROLE" },
    Column { key: "state", heading: "STATE" },
    Column { key: "delegate", heading: "DELEGATE" },
    Column { key: "vote_key", heading: "VOTE_KEY" },
    Column { key: "name", heading: "NAME" },
];

pub(super) fn run(out: &mut dyn Write, connection: &Connection, style: ListStyle) -> Result<()> {
    let network = &connection.get("/topology", &[])?["data"];
    match style.format {
        Format::Json => print_document(out, DocumentFormat::Json, network),
        Format::Yaml => print_document(out, DocumentFormat::Yaml, network),
        Format::Csv => print_validators(out, Format::Csv, network),
        Format::Default => {
            // Print the network's state only in a terminal, because scripts expect the column headings on the first
            // line.
            if terminal_width().is_some() {
                print_state(out, connection)?;
            }
            print_validators(out, Format::Default, network)?;
            print_changes(out, connection)
        }
    }
}

fn print_state(out: &mut dyn Write, connection: &Connection) -> Result<()> {
    let node = &connection.get("/status", &[])?["data"]["node"];
    if let Some((_, state)) = network_state(node) {
        writeln!(
            out,
            "{}; {} of {} validators heard\n",
            printable(&state),
            node["heard"],
            node["validators"]
        )?;
    }
    Ok(())
}

fn print_validators(out: &mut dyn Write, format: Format, network: &Value) -> Result<()> {
    let mut list = List::new(out, format, COLUMNS);
    list.print(&rows(network)?)?;
    list.finish(None)
}

/// Prints the pending changes: proposed changes that await votes, and agreed changes that are waiting for nodes to
/// become ready.
fn print_changes(out: &mut dyn Write, connection: &Connection) -> Result<()> {
    for open in open_changes(connection)? {
        writeln!(out, "\nproposed  {}", words::summary(&open.change))?;
        writeln!(out, "          has {}: {}", open.votes, open.vote_command(connection))?;
    }
    let membership = read_membership(connection)?;
    for (agreed, next) in membership.prospects() {
        let awaited =
            words::awaited(&membership.committee, &next, |key| agreed.is_ready(key, clock::wall_ms()));
        writeln!(out, "\nagreed    {}\n          {awaited}", words::summary(&agreed.change))?;
    }
    Ok(())
}

fn rows(network: &Value) -> Result<Vec<Row>> {
    let children = |node: &Value| node["children"].as_object().cloned().unwrap_or_default();
    let mut rows = Vec::new();
    for (_, cluster) in children(network) {
        for (_, validator) in children(&cluster) {
            let is_delegate = validator["delegate"].as_bool().unwrap_or_default();
            rows.push(vec![
                cell_at(&cluster, "/name")?,
                cell_at(&validator, "/validator")?,
                cell_at(&validator, "/mnemonic")?,
                cell_at(&validator, "/role")?,
                cell_at(&validator, "/node_state")?,
                Cell::Text(if is_delegate { "yes" } else { "no" }.to_owned()),
                Cell::Text(text_at(&validator, "/vote_key")?.to_owned()),
                cell_at(&validator, "/name")?,
            ]);
        }
    }
    Ok(rows)
}
