//! Lists that take longer than the network keeps the state of their block.

use std::collections::BTreeSet;
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Child, ChildStdout, Stdio};

use dgt_client::api::{ErrorKind, Query};
use dgt_client::{Client, Items, Request};
use serde_json::Value as Json;
use tests::tables;
use tests::user::{assert_says, assert_says_all};
use txfamilies::container::{Row, Value, Verb};

use super::node::{RowNode, create, put_numbers};

fn keeping_few_states() -> RowNode {
    let site = RowNode::start(&[]);
    site.node.operator().ok("dgt proposal create dgt.state.keep_versions=64");
    site.commit("ticks", [create("id LONG", 1, None)]);
    site
}

fn delete_the_present_state(site: &RowNode) {
    (0..66).for_each(|tick| site.commit("ticks", [put_numbers([tick])]));
}

fn rows(keys: impl IntoIterator<Item = String>) -> Vec<Row> {
    keys.into_iter().map(|key| vec![Value::Text(key)]).collect()
}

/// A container of which four rows in five are deleted while it is listed, and so is the row at which a page begins.
struct Table {
    name: &'static str,
    count: usize,
    key: fn(usize) -> String,
    /// How many rows are added beside each.
    added: usize,
}

/// The state orders only the first 8 bytes of a key, and a node indexes a group of more than 1,000 rows that share them.
const TABLES: [Table; 5] = [
    Table { name: "single", count: 50, key: |at| format!("{at:08}"), added: 0 },
    Table { name: "small", count: 50, key: |at| format!("{at:09}"), added: 1 },
    Table { name: "large", count: 1_100, key: |at| format!("customer{at:04}"), added: 1 },
    Table { name: "shrinking", count: 1_100, key: |at| format!("customer{at:04}"), added: 0 },
    Table { name: "growing", count: 600, key: |at| format!("customer{at:04}"), added: 2 },
];

/// A list of which one page has been read.
struct Begun {
    request: Request,
    items: Items<Json>,
    addresses: Vec<String>,
}

fn in_pages_of(limit: u64, items: Items<Json>) -> Items<Json> {
    items.matching(&Query { limit: Some(limit), ..Query::default() })
}

fn address(item: &Json) -> String {
    item["address"].as_str().unwrap().to_owned()
}

/// A command that waits for its reader, who has taken only its first line.
struct Held {
    command: Child,
    output: BufReader<ChildStdout>,
    text: String,
}

impl Held {
    fn start(site: &RowNode, words: &str) -> Self {
        let mut command = site.node.user().command(&format!("dgt {words}"));
        let mut command = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (mut output, mut text) = (BufReader::new(command.stdout.take().unwrap()), String::new());
        output.read_line(&mut text).unwrap();
        Self { command, output, text }
    }

    /// Whether it has succeeded, its output, and its messages.
    fn finish(mut self) -> (bool, String, String) {
        self.output.read_to_string(&mut self.text).unwrap();
        let ended = self.command.wait_with_output().unwrap();
        (ended.status.success(), self.text, String::from_utf8(ended.stderr).unwrap())
    }
}

#[test]
fn an_outlived_export_names_the_flag_with_which_it_goes_on() {
    let site = keeping_few_states();
    site.commit("notes", [create("id LONG, note STRING", 1, None)]);
    // A pipe holds less than half of this.
    let note = |id| vec![Value::Integer(id), Value::Text("n".repeat(150))];
    site.put("notes", &Vec::from_iter((0..1_500).map(note)));
    let user = site.node.user();
    let (expected, url) = (user.ok("dgt container export notes"), site.client().url());
    let commands = [
        "container export notes".to_owned(),
        "container rows notes -F csv".to_owned(),
        "state list -F csv".to_owned(),
        format!("export state --url {url}"),
    ];
    let held = commands
        .each_ref()
        .map(|words| ["", "--allow-newer"].map(|flag| Held::start(&site, &format!("{words} {flag}"))));
    site.client().commit(&tables::batch(&[tables::add("notes", "later LONG")]));
    delete_the_present_state(&site);

    let prefix = tables::name("notes").prefix().to_string();
    for (words, [strict, allowing]) in commands.iter().zip(held) {
        let (has_succeeded, _, messages) = strict.finish();
        assert!(!has_succeeded, "{words}");
        assert_says_all(&messages, &["keeps only the state of its newest blocks", "add --allow-newer"]);
        let (has_succeeded, output, messages) = allowing.finish();
        assert!(has_succeeded, "{words}: {messages}");
        assert_says(&messages, "this list is not a snapshot");
        match words.starts_with("container") {
            true => assert!(output == expected, "{words}"),
            false => {
                assert_eq!(output.lines().filter(|line| line.contains(&prefix)).count(), 1_501, "{words}");
            }
        }
        assert!(!output.contains("head block"), "{words} names one block");
    }
    assert_eq!(
        user.run("dgt container export notes --allow-newer").stderr,
        "",
        "it is a snapshot if it can be"
    );
    let too_old = user.run(&format!("dgt export state --url {url} --to 1 --allow-newer"));
    assert_says(&too_old.failed(1), "keeps only the state of its newest blocks");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_list_that_goes_on_at_a_newer_block_has_each_lasting_item_once() {
        let site = keeping_few_states();
        let client = Client::new(site.client().url()).unwrap();
        let mut requests = Vec::new();
        for Table { name, count, key, .. } in TABLES {
            site.commit(name, [create("id STRING", 1, None)]);
            site.put(name, &rows((0..count).map(key)));
            requests.push(Request::get(format!("/containers/{name}/rows")));
            requests.push(Request::get("/state").query("address", tables::name(name).prefix()));
        }
        requests.extend(requests.clone().into_iter().map(|request| request.query("reverse", "")));
        let whole = |request: &Request| {
            Vec::from_iter(in_pages_of(1_000, client.list(request.clone())).map(|it| address(&it.unwrap())))
        };
        let short_pages = |request: &Request| in_pages_of(7, client.list(request.clone()));
        let before = Vec::from_iter(requests.iter().map(whole));
        let begun = Vec::from_iter(requests.iter().map(|request| {
            let mut items = short_pages(request).allow_newer();
            let addresses = items.next_page().unwrap().unwrap().items.iter().map(address).collect();
            assert!(items.is_snapshot());
            Begun { request: request.clone(), items, addresses }
        }));
        let mut strict: Items<Json> = short_pages(&requests[0]);
        strict.next_page().unwrap().unwrap();

        for Table { name, count, key, added } in TABLES {
            site.commit(name, [Verb::Delete(rows((0..count).filter(|at| at % 5 != 0).map(key)))]);
            site.put(
                name,
                &rows((0..count).flat_map(|at| (0..added).map(move |new| format!("{}+{new}", key(at))))),
            );
        }
        delete_the_present_state(&site);

        assert!(strict.next_page().unwrap().unwrap_err().is(ErrorKind::StateNotKept));
        for (at, (Begun { request, items, mut addresses }, before)) in
            begun.into_iter().zip(before).enumerate()
        {
            let mut items = in_pages_of(500, items);
            addresses.extend(
                items.by_ref().map(|item| address(&item.unwrap_or_else(|error| panic!("{at}: {error}")))),
            );
            assert!(!items.is_snapshot(), "{at}");
            assert_eq!(BTreeSet::from_iter(&addresses).len(), addresses.len(), "list {at} repeats an item");
            let after = BTreeSet::from_iter(whole(&request));
            let lasting = Vec::from_iter(before.into_iter().filter(|it| after.contains(it)));
            addresses.retain(|it| lasting.contains(it));
            assert!(lasting.len() >= 10 && addresses == lasting, "list {at} loses an item, or its order");
        }
    }
}
