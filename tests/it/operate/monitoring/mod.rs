//! Checks that every query in the dashboards and alerts matches metrics that a real node exports, and that the metrics
//! have the correct values.

mod deadlines;
mod outages;
mod pages;
mod promql;
mod saturation;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;

use promql::{Matcher, Query, Scrape, parse};
use serde_json::Value;
use tests::binary::run;
use tests::load::{dec, set, signed};
use tests::notes::{NOTES, deploy, module};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::wait::{until, wait};
use tests::workspace;

/// The labels and metrics that Prometheus itself adds. The labels identify the scraped node or an alert, and `up` shows
/// whether the node responded. `ALERTS` lists the active alerts.
const ADDED_LABELS: [&str; 8] =
    ["namespace", "instance", "pod", "job", "retired", "alertname", "alertstate", "severity"];
const ADDED_METRICS: [&str; 2] = ["up", "ALERTS"];

fn monitoring(name: &str) -> String {
    let path: PathBuf = workspace::root().join("docker/monitoring").join(name);
    std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// A query and where it is used.
struct Asked {
    place: String,
    query: Query,
}

impl Asked {
    fn read(place: String, expression: &str) -> Self {
        let query = parse(expression).unwrap_or_else(|error| panic!("{place}: {error}"));
        Self { place, query }
    }
}

fn dashboard() -> Vec<Asked> {
    let dashboard: Value = serde_json::from_str(&monitoring("grafana/dashboards/dgt.json"))
        .expect("the dashboard is not valid JSON");
    let mut asked = Vec::new();
    for panel in dashboard["panels"].as_array().unwrap() {
        let title = panel["title"].as_str().unwrap();
        let targets = panel["targets"].as_array().map(Vec::as_slice).unwrap_or_default();
        assert_eq!(
            targets.is_empty(),
            panel["type"] == "row",
            "{title}: a row must have no queries, and any other panel must have at least one"
        );
        if panel["type"] != "row" {
            assert!(!panel["description"].as_str().unwrap().is_empty(), "{title} has no description");
            assert!(panel["fieldConfig"]["defaults"]["unit"].is_string(), "{title} has no unit");
        }
        for target in targets {
            // Grafana substitutes these variables.
            let expression =
                target["expr"].as_str().unwrap().replace("$__rate_interval", "1m").replace("$instance", ".*");
            assert!(!expression.contains('$'), "{title}: {expression}");
            asked.push(Asked::read(format!("panel {title}"), &expression));
        }
    }
    for variable in dashboard["templating"]["list"].as_array().unwrap() {
        if let Some(values) =
            variable["query"]["query"].as_str().and_then(|query| query.strip_prefix("label_values("))
        {
            let (metric, _) = values.split_once(',').unwrap();
            asked.push(Asked::read("a variable".to_owned(), metric));
        }
    }
    asked
}

/// Reads the name and expression of each alert and recording rule. Each name and each expression must be on a single
/// line. A recorded series stands for the metrics from which it is computed.
fn alerts() -> Vec<Asked> {
    let text = monitoring("alerts.yml");
    let value = |line: &str, key: &str| line.trim().strip_prefix(key).map(str::to_owned);
    let name = |line: &str| value(line, "- alert: ").or_else(|| value(line, "- record: "));
    let names: Vec<String> = text.lines().filter_map(name).collect();
    let expressions: Vec<String> = text.lines().filter_map(|line| value(line, "expr: ")).collect();
    assert_eq!(expressions.len(), names.len(), "every rule should have an expression");
    let count = |word: &str| text.lines().filter(|line| line.trim().starts_with(word)).count();
    for word in ["labels: {severity: ", "summary: ", "description: "] {
        assert_eq!(count(word), count("- alert: "), "every alert should have a line that starts with {word}");
    }
    let different: BTreeSet<&String> = names.iter().collect();
    assert_eq!(different.len(), names.len(), "an alert is defined twice");
    let mut rules: Vec<Asked> = Vec::new();
    for (name, expression) in names.iter().zip(&expressions) {
        let mut rule = Asked::read(name.clone(), expression);
        for selector in std::mem::take(&mut rule.query.selectors) {
            match rules.iter().find(|earlier| earlier.place == selector.metric) {
                Some(earlier) => rule.query.selectors.extend(earlier.query.selectors.clone()),
                None if selector.metric == *name => {}
                None => rule.query.selectors.push(selector),
            }
        }
        rules.push(rule);
    }
    rules
}

#[test]
fn every_alert_that_tells_nodes_apart_also_tells_namespaces_apart() {
    let text = monitoring("alerts.yml");
    let clauses = [" on (", " by ("].into_iter().flat_map(|keyword| text.split(keyword).skip(1));
    let labels = clauses.map(|rest| rest.split_once(')').unwrap().0);
    // DgtNetworkIdsDiffer compares all monitored nodes.
    assert_eq!(Vec::from_iter(labels.filter(|labels| !labels.starts_with("namespace"))), ["network_id"]);
}

/// Checks that the node exports every metric and label that the query uses. For an `=` matcher, the label's value must
/// also occur in a sample.
fn check(asked: &Asked, scrape: &Scrape) -> Result<(), String> {
    let place = &asked.place;
    let has_label = |label: &str, metric: &str| {
        scrape.samples(metric, &[]).any(|sample| sample.labels.contains_key(label))
    };
    for selector in &asked.query.selectors {
        let metric = selector.metric.as_str();
        if !ADDED_METRICS.contains(&metric) && scrape.samples(metric, &[]).next().is_none() {
            return Err(format!("{place}: no node exports {metric}"));
        }
        for Matcher { label, operator, value } in &selector.matchers {
            if ADDED_LABELS.contains(&label.as_str()) {
                continue;
            }
            if !has_label(label, metric) {
                return Err(format!("{place}: {metric} has no label {label}"));
            }
            if operator == "=" && scrape.samples(metric, &[(label, value)]).next().is_none() {
                return Err(format!("{place}: {metric} never has {label}={value}"));
            }
        }
    }
    let is_exported =
        |label: &String| asked.query.selectors.iter().any(|selector| has_label(label, &selector.metric));
    let mut groups = asked.query.groups.iter().filter(|label| !ADDED_LABELS.contains(&label.as_str()));
    groups
        .find(|label| !is_exported(label))
        .map_or(Ok(()), |label| Err(format!("{place}: no metric has the label {label}")))
}

fn scrape(network: &Testnet, node: usize) -> Scrape {
    let answer = network.client(node).try_get("/metrics").unwrap();
    assert_eq!(answer.status, 200);
    Scrape::read(&answer.text)
}

/// Asserts that `docs/reference/metrics.md` documents all the metrics that a node exports, and no others.
fn check_page(scrape: &Scrape) {
    let page = Page::read("docs/reference/metrics.md").text;
    let exported: BTreeSet<String> = scrape.0.iter().map(|sample| without_suffix(&sample.name)).collect();
    let words = page.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let explained: BTreeSet<String> =
        words.filter(|word| word.starts_with("dgt_")).map(str::to_owned).collect();
    assert_eq!(explained, exported, "left: docs/reference/metrics.md, right: /metrics");
}

#[test]
#[ignore = "needs openssl"]
fn dashboard_and_alerts_match_the_metrics_of_a_node() {
    let mut network = Testnet::create(1, 4);
    // Some metrics exist only with TLS.
    let (chain, tls_key) = tests::tls::certificate(network.home(0), "admin");
    let setting = |name: &str, path: PathBuf| format!("--set=admin.{name}={}", path.display());
    network.start_with(0, &[&setting("tls_certificate", chain), &setting("tls_key", tls_key)]);
    network.start_all();
    network.wait_ready();
    network.commit(0, &signed(&[set("a", 1), set("b", 1)]));
    // The intkey entry `nobody` does not exist, so the batch is rejected.
    let rejected = signed(&[dec("nobody", 1)]);
    network.client(0).decide(&rejected);
    let before = wait("both batches are counted", || {
        let scraped = scrape(&network, 0);
        let counted = scraped.sum("dgt_batch_decision_seconds_count", &[]);
        // Peers report their heights once a second.
        let has_reports = scraped.0.iter().any(|sample| sample.name == "dgt_peer_final_height");
        if counted >= 2.0 && has_reports { Ok(scraped) } else { Err(format!("{counted}, {has_reports}")) }
    });

    let total = |name: &str| before.sum(name, &[]) as u64;
    assert_eq!(total("dgt_transactions_committed_total"), 2);
    assert_eq!(total("dgt_batches_committed_total"), 1);
    assert_eq!(total("dgt_batches_rejected_total"), 1);
    assert_eq!(total("dgt_batch_decision_seconds_count"), 2);
    assert_eq!((total("dgt_validators"), total("dgt_quorum"), total("dgt_links_up")), (4, 3, 3));
    assert_eq!((total("dgt_ready"), total("dgt_fault"), total("dgt_votes")), (1, 0, 1));
    assert!(total("dgt_finality_seconds_count") >= total("dgt_blocks_committed_total"));
    // Each stage must be measured by at least one node; some stages occur only on the leader.
    let all: Vec<Scrape> = (0..network.len()).map(|node| scrape(&network, node)).collect();
    for stage in ["verify", "pool", "build", "check", "notarize", "finalize", "commit"] {
        let sum = |part: &str| -> f64 {
            let name = format!("dgt_stage_duration_seconds_{part}");
            all.iter().map(|scrape| scrape.sum(&name, &[("stage", stage)])).sum()
        };
        assert!(sum("count") > 0.0 && sum("sum") > 0.0, "{stage}");
    }
    // The `finalize` stage cannot take longer than the total time to finality. The `notarize` stage is not checked,
    // because its sum includes blocks that are not final yet.
    for scrape in &all {
        let finalize = scrape.sum("dgt_stage_duration_seconds_sum", &[("stage", "finalize")]);
        let whole = scrape.sum("dgt_finality_seconds_sum", &[]);
        assert!(finalize <= whole, "finalize took {finalize} s, more than the total of {whole} s");
    }

    missed_votes(&mut network);
    deploy(&network, "notes", &module(NOTES));
    // An external family comes last, because it lengthens the timers.
    network.user().ok("dgt processor enable jar --versions 1 --writes a4d219 --key net/keys/admin.priv");
    network
        .user()
        .ok("dgt keygen clerk --key-dir . && dgt member enrol clerk.priv --key net/keys/admin.priv");
    network.user().ok("dgt proposal create 'dgt.budget=10GB/day 1GB' --key net/keys/admin.priv --wait 60");
    let has_users = |scrape: &Scrape| scrape.samples("dgt_users_expiring", &[]).next().is_some();
    check_names(&until("the users are counted", || scrape(&network, 0), has_users));
    network.stop_all();
}

fn check_names(scrape: &Scrape) {
    let dashboard = dashboard();
    let alerts = alerts();
    assert!(
        dashboard.len() > 30 && alerts.len() > 15,
        "{} queries, {} alerts",
        dashboard.len(),
        alerts.len()
    );
    for asked in dashboard.iter().chain(&alerts) {
        check(asked, scrape).unwrap();
    }
    check_page(scrape);
    check_alerts_cover(scrape, &alerts);
}

/// These measure work or sizes, or repeat what a metric with an alert says. No value of theirs is trouble by itself.
const WITHOUT_ALERT: &str = "base_height batch_decision_seconds batches_committed_total batches_rejected_total \
    blocks_committed_total budget_bytes_per_day budget_refusals_total usage_batches_total \
    usage_rejected_batches_total usage_uncounted_blocks component_connections component_subscribers contract_resting contract_waiting_batches \
    final_height http_request_duration_seconds ids_height link_unsent_bytes links links_up list_records_total \
    memory_bytes memory_limit_bytes network_received_bytes_total network_received_frames_total network_sent_bytes_total \
    network_sent_frames_total peer_final_height processor_connections processor_outvoted_blocks_total processor_paused \
    processor_resting processor_waiting_batches relay_sections_total stage_duration_seconds \
    transactions_committed_total validators_heard view views_lingered_total vote_signing_seconds";

/// Whoever adds a metric must give it an alert, or say that it needs none.
fn check_alerts_cover(scrape: &Scrape, alerts: &[Asked]) {
    let watched = alerts.iter().flat_map(|alert| &alert.query.selectors).map(|it| without_suffix(&it.metric));
    let exported = BTreeSet::from_iter(scrape.0.iter().map(|sample| without_suffix(&sample.name)));
    let harmless = BTreeSet::from_iter(WITHOUT_ALERT.split_whitespace().map(|name| format!("dgt_{name}")));
    assert_eq!(&exported - &BTreeSet::from_iter(watched), harmless, "left: the metrics without an alert");
}

fn without_suffix(name: &str) -> String {
    let suffix = ["_bucket", "_count", "_sum"].iter().find_map(|suffix| name.strip_suffix(suffix));
    suffix.unwrap_or(name).to_owned()
}

/// Stops a validator and checks that the metrics attribute the missed votes to it.
fn missed_votes(network: &mut Testnet) {
    network.stop(3);
    for round in 0..12 {
        network.commit(0, &signed(&[set(&format!("w{round}"), 1)]));
    }
    let scraped = scrape(network, 0);
    let missed = |validator| scraped.sum("dgt_votes_missed_total", &[("validator", validator)]);
    assert!(missed("c1-4") >= 1.0, "{scraped:?}");
    for present in ["c1-1", "c1-2", "c1-3"] {
        assert!(missed(present) < missed("c1-4"), "{present} missed {}", missed(present));
    }
    assert!(scraped.sum("dgt_link_up", &[("validator", "c1-4")]) == 0.0);
    assert_eq!(scraped.samples("dgt_peer_clock_offset_seconds", &[("validator", "c1-4")]).count(), 0);
    // All nodes share this machine's clock, so the offset is only the network delay.
    for sample in scraped.samples("dgt_peer_clock_offset_seconds", &[]) {
        assert!(sample.value.abs() < 5.0, "{sample:?}");
    }
}

#[test]
fn the_check_finds_queries_that_match_no_metric() {
    let text = "dgt_a 1\ndgt_b_total{route=\"/x\",code=\"200\"} 1\n# EOF\n";
    let scrape = Scrape::read(text);
    let holds = |expression: &str| check(&Asked::read("a test".to_owned(), expression), &scrape).is_ok();
    for good in
        ["up == 0", "dgt_a{instance=~\"x\"}", "sum by (code, job) (rate(dgt_b_total{route=\"/x\"}[1m]))"]
    {
        assert!(holds(good), "{good}");
    }
    for bad in ["dgt_c", "dgt_a{route=\"/x\"}", "dgt_b_total{route=\"/y\"}", "sum by (file) (dgt_a)"] {
        assert!(!holds(bad), "{bad}");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs promtool"]
    fn promtool_accepts_the_configuration_and_the_alerts_fire_as_expected() {
        tests::tools::require("promtool");
        let folder = workspace::root().join("docker/monitoring");
        for arguments in [
            ["check", "config", "prometheus.yml"],
            ["test", "rules", "alerts_test.yml"],
            ["test", "rules", "alerts_days_test.yml"],
            ["test", "rules", "alerts_members_test.yml"],
            ["test", "rules", "alerts_outages_test.yml"],
        ] {
            let ran = run(Command::new("promtool").args(arguments).current_dir(&folder));
            assert_eq!(ran.code, Some(0), "{ran:?}");
        }
    }
}
