//! `dgt peer`.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::Result;
use clap::{Args, Subcommand};
use serde_json::Value;

use super::topology::names;
use crate::client::Connection;
use crate::item::cell_at;
use crate::output::{Cell, Column, DocumentFormat, Format, List, ListStyle, Row, print_document};
use dgt::home::names::with_place;

const COLUMNS: &[Column] = &[
    Column { key: "validator", heading: "VALIDATOR" },
    Column { key: "endpoint", heading: "ENDPOINT" },
    Column { key: "state", heading: "STATE" },
    Column { key: "trouble", heading: "WHY" },
];

#[derive(Debug, Args)]
pub(super) struct Peer {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the links to all peers. The CSV, JSON and YAML formats list only the endpoints of connected peers.
    List {
        #[command(flatten)]
        style: ListStyle,
    },
}

impl Peer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Command::List { style } = self.command;
        if style.format == Format::Default {
            return print_links(out, &named_status(&self.connection)?);
        }
        // The machine-readable formats match the output of the `sawtooth` command.
        let answer = self.connection.get("/peers", &[])?;
        let peers = answer["data"].as_array().map(Vec::as_slice).unwrap_or_default();
        let mut peers: Vec<&str> = peers.iter().filter_map(Value::as_str).collect();
        peers.sort_unstable();
        match style.format {
            Format::Default | Format::Csv => writeln!(out, "{}", peers.join(","))?,
            Format::Json => print_document(out, DocumentFormat::Json, &peers.into())?,
            Format::Yaml => print_document(out, DocumentFormat::Yaml, &peers.into())?,
        }
        Ok(())
    }
}

/// A node's status, with each validator's name added to its place.
pub(super) fn named_status(connection: &Connection) -> Result<Value> {
    let mut status = connection.get("/status", &[])?["data"].clone();
    let names = names(&connection.get("/topology", &[])?["data"]);
    let links = status["node"]["links"].as_array().map_or(0, Vec::len);
    let links = (0..links).map(|index| format!("/node/links/{index}/validator"));
    for path in links.chain(["/node/name", "/node/leader"].map(String::from)) {
        status.pointer_mut(&path).into_iter().for_each(|validator| add_name(validator, &names));
    }
    Ok(status)
}

/// Prints the links in a node's status as a table, with one row per peer.
pub(super) fn print_links(out: &mut dyn Write, status: &Value) -> Result<()> {
    let links = status["node"]["links"].as_array().map(Vec::as_slice).unwrap_or_default();
    let rows = links.iter().map(row).collect::<Result<Vec<_>>>()?;
    let mut list = List::new(out, Format::Default, COLUMNS);
    list.print(&rows)?;
    list.finish(None)
}

/// Turns a validator's place, such as `c2-1`, into `b1 (place c2-1)`.
fn add_name(field: &mut Value, names: &BTreeMap<String, String>) {
    let place = field.as_str().unwrap_or_default();
    if let Some(name) = names.get(place) {
        *field = with_place(name, place).into();
    }
}

fn row(link: &Value) -> Result<Row> {
    let state = if link["is_up"].as_bool().unwrap_or_default() { "up" } else { "down" };
    let why = match link["is_voting"].as_bool() {
        Some(false) => "it does not vote: `dgt status` there says why",
        Some(true) | None => link["trouble"].as_str().unwrap_or_default(),
    };
    let cells = [state, why].map(|text| Cell::Text(text.to_owned()));
    Ok([cell_at(link, "/validator")?, cell_at(link, "/endpoint")?].into_iter().chain(cells).collect())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{add_name, print_links};

    #[test]
    fn each_peer_has_a_line() {
        let link = |validator: &str, endpoint: &str, is_up| json!({"endpoint": endpoint, "is_up": is_up, "validator": validator});
        let mut links =
            [link("c1-2", "tcp://127.0.0.1:8102", true), link("c2-1", "tcp://node.example:8201", false)];
        links[1]["trouble"] = "connection refused".into();
        let names =
            [("c1-2", "c1-2"), ("c2-1", "b1")].map(|(place, name)| (place.to_owned(), name.to_owned()));
        links.iter_mut().for_each(|link| add_name(&mut link["validator"], &names.clone().into()));
        let mut out = Vec::new();
        print_links(&mut out, &json!({"node": {"links": links}})).unwrap();
        let expected = "\
VALIDATOR        ENDPOINT                 STATE  WHY
c1-2             tcp://127.0.0.1:8102     up
b1 (place c2-1)  tcp://node.example:8201  down   connection refused
";
        assert_eq!(String::from_utf8(out).unwrap(), expected);
    }
}
