//! The parts of a node's status that several commands print.

use std::collections::BTreeMap;
use std::io::Write;
use std::time::Duration;

use anyhow::Result;
use dgt_client::Client;
use dgt_client::api::{
    Abstention, LastFailure, Network, NodeState, PeerLink, ProcessorFamily, Saturation, Status,
};

use crate::connection::client::Connection;
use crate::output::{Cell, Column, Format, List, Row, printable};
use dgt::home::names::with_place;

const COLUMNS: &[Column] = &[
    Column { key: "validator", heading: "VALIDATOR" },
    Column { key: "endpoint", heading: "ENDPOINT" },
    Column { key: "version", heading: "VERSION" },
    Column { key: "state", heading: "STATE" },
    Column { key: "trouble", heading: "WHY" },
];

const PROCESSOR_COLUMNS: &[Column] = &[
    Column { key: "name", heading: "FAMILY" },
    Column { key: "state", heading: "STATE" },
    Column { key: "versions", heading: "ENABLED" },
    Column { key: "writes", heading: "WRITES" },
    Column { key: "registered", heading: "REGISTERED" },
    Column { key: "waiting", heading: "WAITING" },
    Column { key: "dropped", heading: "DROPPED" },
    Column { key: "failure", heading: "LAST_FAILURE" },
];

/// Adds each validator's name to its place in a node's status.
pub(crate) fn with_names(connection: &Connection, mut status: Status) -> Result<Status> {
    let names = names(connection.ask(Client::topology)?);
    let NodeState { links, name, leader, .. } = &mut status.node;
    links
        .iter_mut()
        .map(|link| &mut link.validator)
        .chain([name, leader])
        .for_each(|place| add_name(place, &names));
    Ok(status)
}

/// Prints the links in a node's status as a table, with one row per peer.
pub(crate) fn print_links(out: &mut dyn Write, links: &[PeerLink]) -> Result<()> {
    let rows = Vec::from_iter(links.iter().map(row));
    List::new(out, Format::Default, COLUMNS).print_all(&rows)
}

/// Prints a table, or CSV, with one row for each family that is enabled or registered.
pub(crate) fn print_processors(out: &mut dyn Write, format: Format, node: &NodeState) -> Result<()> {
    let rows = Vec::from_iter(node.processors.iter().map(|family| processor_row(node, family)));
    let mut list = List::new(out, format, PROCESSOR_COLUMNS);
    list.print(&rows)?;
    list.finish(None)
}

fn processor_row(node: &NodeState, family: &ProcessorFamily) -> Row {
    let enabled = family.enabled.as_ref();
    let registered = family.registered.iter().map(|it| match (it.is_answering, it.connections) {
        (false, _) => format!("{} (silent)", it.version),
        (true, 1) => it.version.clone(),
        (true, connections) => format!("{} ({connections} connections)", it.version),
    });
    let cells = [
        family.name.clone(),
        family.state.to_string(),
        enabled.map(|it| it.versions.join(",")).unwrap_or_default(),
        enabled.map(|it| it.writes.join(",")).unwrap_or_default(),
        Vec::from_iter(registered).join(","),
        family.waiting_batches.to_string(),
        family.dropped_batches.to_string(),
        family.last_failure.as_ref().map(|it| last_failure(node, it)).unwrap_or_default(),
    ];
    // CSV would pass a processor's control characters on.
    cells.iter().map(|text| Cell::Text(printable(text))).collect()
}

/// A failure's age and cause.
pub(crate) fn last_failure(node: &NodeState, failure: &LastFailure) -> String {
    let age = Duration::from_secs(node.time_ms.0.saturating_sub(failure.time_ms.0) / 1000);
    format!("{} ago: {}", crate::duration::format(age), failure.cause)
}

/// The status line that shows the network's state and how many more node failures the network can tolerate. Replicas
/// do not report this state.
pub(crate) fn network_state(node: &NodeState) -> Option<(&'static str, String)> {
    let may_fail = node.may_fail.map(|count| format!(", {count} more may fail"));
    Some(("state", format!("{}{}", node.network_state?, may_fail.unwrap_or_default())))
}

/// What it means that the newest block is later than the clock.
pub(crate) fn time_ahead(ahead_ms: u64) -> String {
    format!(
        "the chain's time is {} ahead of the clock. Either this machine's clock is slow, or a block came from a node \
         with a fast clock. The chain's time stands still until the validators' clocks have caught up. Until \
         then, nothing expires. The ledger may also reject a transaction if its deadline was calculated from the \
         client's clock",
        crate::duration::format(Duration::from_secs(ahead_ms / 1000))
    )
}

/// Why a validator does not vote.
pub(crate) fn why_not_voting(abstention: Option<Abstention>) -> &'static str {
    match abstention {
        Some(Abstention::Behind) => "it is behind",
        Some(Abstention::LostVotes) => "it may have lost votes",
        Some(Abstention::Outvoted) => {
            "its processor is outvoted, so it votes only for blocks without that family"
        }
        Some(Abstention::Mute | Abstention::Other) | None => "`dgt status` on that node shows the reason",
    }
}

pub(crate) fn saturated(Saturation { unsent_bytes, waited_ms }: Saturation) -> String {
    format!(
        "saturated: {} KiB have waited for up to {} s",
        unsent_bytes.0.div_ceil(1 << 10),
        waited_ms / 1000
    )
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
        Some(false) => Some(format!("it does not vote: {}", why_not_voting(link.why_not_voting))),
        Some(true) | None => link.trouble.clone(),
    };
    let why = Vec::from_iter(why.into_iter().chain(link.saturation.map(saturated))).join("; ");
    let version = link.version.as_deref().unwrap_or("unknown");
    [link.validator.as_str(), &link.endpoint, version, state, &why].iter().map(Cell::shown).collect()
}

/// The state of a node whose component port is open, with families that differ from an idle one in the given fields.
#[cfg(test)]
pub(crate) fn with_families(families: &[serde_json::Value]) -> NodeState {
    use serde_json::{Value, json};

    use crate::connection::client::typed;
    let family = |fields: &Value| {
        let mut family = json!({
            "dropped_batches": "0", "is_resting": false, "name": "jar", "registered": [], "state": "not_enabled",
            "unserved_versions": [], "waiting_batches": 0,
        });
        family.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        family
    };
    let node = json!({
        "duty": "votes", "final_height": "0", "has_component_port": true, "head": "00".repeat(64), "heard": 1,
        "height": "0", "is_quorum_heard": true, "lag": "0", "leader": "c1-1", "links": [], "name": "c1-1",
        "network_id": "00".repeat(32), "offenders": [], "pool_batches": 0,
        "processors": Vec::from_iter(families.iter().map(family)), "quorum": 1, "role": "leader",
        "time_ms": "700000", "validators": 1, "version": "", "view": "1",
    });
    typed(&node).unwrap()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Format, PeerLink, add_name, print_links, print_processors, with_families};
    use crate::connection::client::typed;

    #[test]
    fn each_family_has_a_line_in_which_control_characters_are_escaped() {
        let registered = |version: &str, connections: usize, is_answering: bool| json!({"connections": connections, "is_answering": is_answering, "namespaces": [], "version": version});
        let node = with_families(&[
            json!({
                "enabled": {"is_paused": false, "versions": ["1"], "writes": ["a4d219"]}, "state": "unserved",
                "registered": [registered("1", 1, false)], "waiting_batches": 3, "dropped_batches": "4",
                "last_failure": {"batch_id": "00".repeat(64), "cause": "\u{1b}[2J", "time_ms": "639000"},
            }),
            json!({"name": "xo", "state": "built_in", "registered": [registered("1\n", 2, true)]}),
        ]);
        let mut out = Vec::new();
        print_processors(&mut out, Format::Csv, &node).unwrap();
        let expected = r"FAMILY,STATE,ENABLED,WRITES,REGISTERED,WAITING,DROPPED,LAST_FAILURE
jar,unserved,1,a4d219,1 (silent),3,4,1m 1s ago: \u{1b}[2J
xo,built_in,,,1\n (2 connections),0,0,
";
        assert_eq!(String::from_utf8(out).unwrap(), expected);
    }

    #[test]
    fn each_peer_has_a_line() {
        let link = |validator: &str, endpoint: &str, is_up| {
            typed::<PeerLink>(&json!({"endpoint": endpoint, "is_up": is_up, "validator": validator})).unwrap()
        };
        let mut links =
            [link("c1-2", "tcp://127.0.0.1:8102", true), link("c2-1", "tcp://node.example:8201", false)];
        links[0].version = Some("0.6.0".into());
        links[1].trouble = Some("connection refused".into());
        let names =
            [("c1-2", "c1-2"), ("c2-1", "b1")].map(|(place, name)| (place.to_owned(), name.to_owned()));
        links.iter_mut().for_each(|link| add_name(&mut link.validator, &names.clone().into()));
        let mut out = Vec::new();
        print_links(&mut out, &links).unwrap();
        let expected = "\
VALIDATOR        ENDPOINT                 VERSION  STATE  WHY
c1-2             tcp://127.0.0.1:8102     0.6.0    up
b1 (place c2-1)  tcp://node.example:8201  unknown  down   connection refused
";
        assert_eq!(String::from_utf8(out).unwrap(), expected);
    }
}
