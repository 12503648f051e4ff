//! The parts of a node's status that several commands print.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::Result;
use serde_json::Value;

use crate::client::Connection;
use crate::item::cell_at;
use crate::output::{Cell, Column, Format, List, Row};
use dgt::home::names::with_place;

const COLUMNS: &[Column] = &[
    Column { key: "validator", heading: "VALIDATOR" },
    Column { key: "endpoint", heading: "ENDPOINT" },
    Column { key: "state", heading: "STATE" },
    Column { key: "trouble", heading: "WHY" },
];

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

/// The status line that shows the network's state and how many more node failures the network can tolerate. Replicas
/// and older versions of dgt do not report this state.
pub(super) fn network_state(node: &Value) -> Option<(&'static str, String)> {
    let may_fail = node["may_fail"].as_u64().map(|count| format!(", {count} more may fail"));
    Some(("state", format!("{}{}", node["network_state"].as_str()?, may_fail.unwrap_or_default())))
}

/// The name of each validator, by validator id.
fn names(network: &Value) -> BTreeMap<String, String> {
    let children = |node: &Value| node["children"].as_object().cloned().unwrap_or_default();
    let validators = children(network).into_iter().flat_map(|(_, cluster)| children(&cluster));
    let text = |validator: &Value, key: &str| validator[key].as_str().map(str::to_owned);
    validators
        .filter_map(|(_, validator)| Some((text(&validator, "validator")?, text(&validator, "name")?)))
        .collect()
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
