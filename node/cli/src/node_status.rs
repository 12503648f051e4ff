//! The parts of a node's status that several commands print.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::Result;
use dgt_client::Client;
use dgt_client::api::{Network, NodeState, PeerLink, Status};
use serde_json::Value;

use crate::client::{Connection, typed};
use crate::output::{Cell, Column, Format, List, Row};
use dgt::home::names::with_place;

const COLUMNS: &[Column] = &[
    Column { key: "validator", heading: "VALIDATOR" },
    Column { key: "endpoint", heading: "ENDPOINT" },
    Column { key: "state", heading: "STATE" },
    Column { key: "trouble", heading: "WHY" },
];

/// A node's status, with each validator's name added to its place.
pub(super) struct NamedStatus {
    pub(super) status: Status,
    /// Whether the node reports epochs. The first release does not.
    pub(super) has_epochs: bool,
}

pub(super) fn named_status(connection: &Connection) -> Result<NamedStatus> {
    let document: Value = connection.data("/status", &[])?;
    let mut status: Status = typed(&document)?;
    let names = names(connection.ask(Client::topology)?);
    let NodeState { links, name, leader, .. } = &mut status.node;
    links
        .iter_mut()
        .map(|link| &mut link.validator)
        .chain([name, leader])
        .for_each(|place| add_name(place, &names));
    Ok(NamedStatus { status, has_epochs: document["node"].get("epoch").is_some() })
}

/// Prints the links in a node's status as a table, with one row per peer.
pub(super) fn print_links(out: &mut dyn Write, links: &[PeerLink]) -> Result<()> {
    let rows = Vec::from_iter(links.iter().map(row));
    List::new(out, Format::Default, COLUMNS).print_all(&rows)
}

/// The status line that shows the network's state and how many more node failures the network can tolerate. Replicas
/// and older versions of dgt do not report this state.
pub(super) fn network_state(node: &NodeState) -> Option<(&'static str, String)> {
    let may_fail = node.may_fail.map(|count| format!(", {count} more may fail"));
    Some(("state", format!("{}{}", node.network_state?, may_fail.unwrap_or_default())))
}

/// The name of each validator, by validator id.
fn names(network: Network) -> BTreeMap<String, String> {
    let validators = network.children.into_values().flat_map(|cluster| cluster.children.into_values());
    validators.map(|validator| (validator.validator, validator.name)).collect()
}

/// Turns a validator's place, such as `c2-1`, into `b1 (place c2-1)`.
fn add_name(place: &mut String, names: &BTreeMap<String, String>) {
    if let Some(name) = names.get(place.as_str()) {
        *place = with_place(name, place.as_str());
    }
}

fn row(link: &PeerLink) -> Row {
    let state = if link.is_up { "up" } else { "down" };
    let why = match link.is_voting {
        Some(false) => "it does not vote: `dgt status` there says why",
        Some(true) | None => link.trouble.as_deref().unwrap_or_default(),
    };
    [link.validator.as_str(), &link.endpoint, state, why].iter().map(Cell::shown).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{PeerLink, add_name, print_links, typed};

    #[test]
    fn each_peer_has_a_line() {
        let link = |validator: &str, endpoint: &str, is_up| {
            typed::<PeerLink>(&json!({"endpoint": endpoint, "is_up": is_up, "validator": validator})).unwrap()
        };
        let mut links =
            [link("c1-2", "tcp://127.0.0.1:8102", true), link("c2-1", "tcp://node.example:8201", false)];
        links[1].trouble = Some("connection refused".into());
        let names =
            [("c1-2", "c1-2"), ("c2-1", "b1")].map(|(place, name)| (place.to_owned(), name.to_owned()));
        links.iter_mut().for_each(|link| add_name(&mut link.validator, &names.clone().into()));
        let mut out = Vec::new();
        print_links(&mut out, &links).unwrap();
        let expected = "\
VALIDATOR        ENDPOINT                 STATE  WHY
c1-2             tcp://127.0.0.1:8102     up
b1 (place c2-1)  tcp://node.example:8201  down   connection refused
";
        assert_eq!(String::from_utf8(out).unwrap(), expected);
    }
}
