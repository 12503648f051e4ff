//! `dgt topology show`.

use std::io::Write;

use anyhow::Result;
use dgt_client::api::Network;
use serde_json::Value;

use crate::connection::client::{Connection, typed};
use crate::membership::{read_membership, words};
use crate::output::{
    Cell, Column, DocumentFormat, Format, List, ListStyle, Row, print_document, printable, terminal_width,
};
use crate::reading::node_status::network_state;
use crate::reading::open_proposals::open_changes;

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
    let network: &Value = &connection.data("/topology", &[])?;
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
    let node = &connection.node_state()?;
    if let Some((_, state)) = network_state(node) {
        let voting = node.voting.filter(|voting| *voting < node.heard);
        let voting = voting.map(|voting| format!(", {voting} can vote")).unwrap_or_default();
        writeln!(
            out,
            "{}; {} of {} validators heard{voting}\n",
            printable(&state),
            node.heard,
            node.validators
        )?;
    }
    Ok(())
}

fn print_validators(out: &mut dyn Write, format: Format, network: &Value) -> Result<()> {
    List::new(out, format, COLUMNS).print_all(&rows(&typed(network)?))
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
        let now_ms = connection.now_ms()?;
        let awaited = words::awaited(&membership.committee, &next, |key| agreed.is_ready(key, now_ms));
        writeln!(out, "\nagreed    {}\n          {awaited}", words::summary(&agreed.change))?;
    }
    Ok(())
}

fn rows(network: &Network) -> Vec<Row> {
    let mut rows = Vec::new();
    for cluster in network.children.values() {
        for validator in cluster.children.values() {
            rows.push(vec![
                Cell::shown(&cluster.name),
                Cell::shown(&validator.validator),
                Cell::shown(&validator.mnemonic),
                Cell::shown(&validator.role),
                Cell::shown(&validator.node_state),
                Cell::Text(if validator.delegate { "yes" } else { "no" }.to_owned()),
                Cell::shown(&validator.vote_key),
                Cell::shown(&validator.name),
            ]);
        }
    }
    rows
}
