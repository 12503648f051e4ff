//! What a release offered must keep working (docs/reference/stability.md).
//!
//! Each kind of thing is a function that lists what the product offers, one line for each. The releases' lines are in
//! `tests/vectors/promise`, whose README says how to add those of a new one.

mod commands;
mod examples;
mod gateway;
mod metrics;
mod probe;
mod routes;
mod schema;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use tests::node::Home;
use tests::page::Page;
use tests::postgres::Postgres;
use tests::released::FIRST;
use tests::{binary, workspace};

type Lines = BTreeSet<String>;

/// The sources of the release whose lines are to be stored. `DGT_BINARY` names its program, if that is another one.
fn new_release() -> Option<PathBuf> {
    std::env::var_os("DGT_PROMISE").map(PathBuf::from)
}

/// A path in the sources that are listed.
fn source(path: &str) -> PathBuf {
    new_release().unwrap_or_else(|| workspace::root().to_owned()).join(path)
}

fn stored(name: &str) -> PathBuf {
    workspace::root().join("tests/vectors/promise").join(name)
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// The promised lines that are not offered. What follows a comma is a guarantee, which a line may gain.
fn broken<'a>(promised: &'a str, offered: &Lines) -> Vec<&'a str> {
    let weaker = BTreeSet::from_iter(offered.iter().filter_map(|line| Some(line.split_once(", ")?.0)));
    promised.lines().filter(|line| !offered.contains(*line) && !weaker.contains(line)).collect()
}

#[track_caller]
fn assert_kept(kind: &str, offered: &Lines) {
    let path = stored(&format!("{kind}.txt"));
    if new_release().is_some() {
        let earlier = std::fs::read_to_string(&path).unwrap_or_default();
        let all = BTreeSet::from_iter(earlier.lines().chain(offered.iter().map(String::as_str)));
        std::fs::write(&path, String::from_iter(all.into_iter().flat_map(|line| [line, "\n"]))).unwrap();
    }
    let promised = read(&path);
    assert!(!promised.is_empty(), "{} is empty", path.display());
    let broken = broken(&promised, offered).join("\n");
    assert!(broken.is_empty(), "a release has promised these {kind}, but they are gone:\n{broken}");
}

/// The texts between two marks, such as quotes.
fn between(text: &str, mark: char) -> impl Iterator<Item = &str> {
    text.split(mark).skip(1).step_by(2)
}

/// The string literals in a folder of sources, from the lines that `is_wanted` accepts.
fn literals(folder: &str, is_wanted: impl Fn(&str) -> bool) -> Lines {
    let text = String::from_iter(workspace::sources(&source(folder)).iter().map(|file| read(file)));
    text.lines().filter(|line| is_wanted(line)).flat_map(|line| between(line, '"')).map(From::from).collect()
}

/// The refusal of an unknown key lists the known ones.
fn known_keys(refusal: &str) -> impl Iterator<Item = &str> {
    let (_, known) = refusal.split_once("expected").unwrap_or_else(|| panic!("{refusal}"));
    between(known.split(", in ").next().unwrap(), '`')
}

/// The words for programs in the rows of a page's tables. The last column only explains them, and commands have their own list.
fn words_in_tables(page: &str) -> Lines {
    let rows = page.lines().filter_map(|line| line.strip_prefix("| ")?.rsplit_once(" | "));
    let cells = rows.flat_map(|(cells, _)| cells.split(" | "));
    let cells = cells.filter(|cell| cell.starts_with('`') && !cell.starts_with("`dgt "));
    let words = cells.flat_map(|cell| between(cell, '`'));
    words.filter(|word| word.chars().all(|c| c.is_ascii_lowercase() || c == '_')).map(From::from).collect()
}

#[test]
fn a_line_may_gain_a_guarantee_but_not_lose_one() {
    let offered = Lines::from(["gained, always", "lost", "same", "new"].map(String::from));
    assert_eq!(broken("gained\ngone\nlost, always\nsame\n", &offered), ["gone", "lost, always"]);
}

#[test]
fn the_manual_has_the_same_releases_as_the_list() {
    let section = Page::read("docs/reference/stability.md").section("Data");
    let rows = section.text.lines().skip_while(|line| !line.starts_with("|---")).skip(1);
    let in_manual = rows.take_while(|line| line.starts_with('|')).map(|row| {
        let cells = Vec::from_iter(row.trim_matches('|').split('|').map(str::trim));
        let [name, commit, _formats, protocol] = cells[..] else { panic!("not four cells: {row}") };
        // A name may have more words, as in "the first 0.1.0".
        let version = name.rsplit(' ').next().unwrap();
        (commit.trim_matches('`'), version, protocol.parse::<u64>().unwrap())
    });
    let listed = FIRST.and_later().map(|release| (release.commit(), release.version(), release.protocol()));
    assert_eq!(Vec::from_iter(in_manual), Vec::from_iter(listed));
}

#[test]
fn no_command_or_flag_disappears() {
    let mut offered = commands::of_dgt();
    let promised = read(&stored("commands.txt"));
    let hidden = broken(&promised, &offered);
    offered.extend(hidden.into_iter().filter(|line| probe::is_accepted(line)).map(str::to_owned));
    assert_kept("commands", &offered);
}

#[test]
#[ignore = "needs dgt-hsm"]
fn no_flag_of_dgt_hsm_disappears() {
    assert_kept("hsm", &commands::of(&binary::dgt().with_file_name("dgt-hsm"), "dgt-hsm"));
}

#[test]
fn no_route_parameter_or_field_disappears() {
    assert_kept("routes", &routes::served());
}

#[test]
fn no_field_of_the_admin_port_or_of_a_subscription_disappears() {
    assert_kept("messages", &routes::messages());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn no_metric_or_label_disappears() {
    assert_kept("metrics", &metrics::exported());
}

/// A test of `dgt-api` generates the page from the table of errors.
#[test]
fn no_error_code_disappears() {
    let page = read(&source("docs/reference/errors.md"));
    let rows = page.lines().filter_map(|line| line.strip_prefix("| "));
    let rows = rows.filter(|row| row.starts_with(|first: char| first.is_ascii_digit()));
    assert_kept("errors", &rows.map(|row| Vec::from_iter(row.split(" | ").take(3)).join(" ")).collect());
}

#[test]
fn no_setting_disappears() {
    let user = Home::new().user();
    let mut offered = Lines::new();
    for setting in user.json("dgt config show").as_array().unwrap() {
        offered.insert(format!("node {}", setting["key"].as_str().unwrap()));
    }
    let mut keys = literals("ledger/types/src", |line| line.starts_with("pub const "));
    keys.retain(|key| key.starts_with("dgt.") || key.starts_with("sawtooth."));
    offered.extend(keys.iter().map(|key| format!("network {key}")));
    let validators = "[[clusters]]\n[[clusters.validators]]";
    for table in ["", "[settings]", "[[clusters]]", validators, "[[members]]", "[[rollback]]"] {
        user.save("network.toml", format!("{table}\nunknown = 0\n"));
        let refusal = user.fails("dgt genesis show network.toml");
        let table = table.lines().last().unwrap_or("[]");
        offered.extend(known_keys(&refusal).map(|key| format!("network.toml {table} {key}")));
    }
    for (table, issuer) in [("NAME", "{unknown = 0}"), ("NAME.grants", "{grants = [{unknown = 0}]}")] {
        let refusal = user.fails(&format!("dgt config show --set 'api.jwt.issuers={{a = {issuer}}}'"));
        offered.extend(known_keys(&refusal).map(|key| format!("node api.jwt.issuers.{table}.{key}")));
    }
    assert_kept("settings", &offered);
}

#[test]
fn no_field_or_code_of_an_outcome_disappears() {
    assert_kept("outcomes", &words_in_tables(&read(&source("docs/reference/outcomes.md"))));
}

#[test]
fn nothing_of_the_gateway_disappears() {
    assert_kept("gateway", &gateway::offered());
}

#[test]
fn no_value_of_the_chart_disappears() {
    let schema = serde_json::from_str(&read(&source("docker/chart/values.schema.json"))).unwrap();
    assert_kept("chart", &schema::fields(&schema, &schema, schema::Written, "Values"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn no_object_of_the_mirror_disappears() {
    const OBJECTS: &str = "
        SELECT format('ledger.%s %s: %s', table_name, column_name, udt_name)
        FROM information_schema.columns WHERE table_schema = 'ledger'
        UNION SELECT format('ledger.%s (%s)', proname, pg_get_function_arguments(oid))
        FROM pg_proc WHERE pronamespace = 'ledger'::regnamespace";
    let (home, postgres) = (Home::new(), Postgres::start());
    let node = home.start();
    let (database, url) = (postgres.create_database("mirror"), node.client().url());
    let network = home.path().join("etc/network.toml");
    home.user().ok(&format!("dgt feed '{database}' --from {url} --network '{}' --once", network.display()));

    let page = read(&source("docs/reference/mirror.md"));
    let words = page.split(|c: char| !c.is_alphanumeric() && !"._".contains(c));
    let named = BTreeSet::from_iter(words.map(|word| word.trim_end_matches('.')));
    let objects = postgres.psql("mirror", OBJECTS);
    let offered = objects.lines().filter(|line| named.contains(line.split(' ').next().unwrap()));
    assert_kept("mirror", &offered.map(From::from).collect());
}
