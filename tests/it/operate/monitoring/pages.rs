//! One cause pages once. The metrics are those of real nodes before and during an outage. `promtool` evaluates the
//! shipped alerts on them in virtual time, as if the outage lasted for a quarter of an hour.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use serde_json::{Value, json};
use tests::faults::mount::Mount;
use tests::front;
use tests::load::batch;
use tests::node::Home;
use tests::testnet::Testnet;
use tests::wait::until;

use super::promql::Scrape;
use super::{monitoring, scrape};

const HEALTHY_MINUTES: usize = 5;
const OUTAGE_MINUTES: usize = 15;

/// The metrics of the running nodes, by their index.
type Scrapes = BTreeMap<usize, Scrape>;

fn scrape_all(network: &Testnet) -> Scrapes {
    network.running().into_iter().map(|node| (node, scrape(network, node))).collect()
}

fn wait_voting(network: &Testnet, nodes: impl IntoIterator<Item = usize>, count: u64) {
    for node in nodes {
        until("the voters are counted", || network.status(node), |status| status["voting"] == count);
    }
}

/// A node's series in the notation of `promtool`. Without `outage`, the node no longer responds.
fn series_of(node: usize, healthy: &Scrape, outage: Option<&Scrape>) -> Vec<Value> {
    let up = if outage.is_some() { 1.0 } else { 0.0 };
    let mut values = BTreeMap::new();
    values.insert(("up", String::new()), [Some(1.0), Some(up)]);
    for (phase, scrape) in [healthy].into_iter().chain(outage).enumerate() {
        for sample in scrape.0.iter().filter(|sample| !sample.name.ends_with("_bucket")) {
            let labels = sample.labels.iter().map(|(label, value)| format!(",{label}={value:?}")).collect();
            values.entry((&sample.name, labels)).or_default()[phase] = Some(sample.value);
        }
    }
    let series = |((name, labels), [before, during]): ((&str, String), [Option<f64>; 2])| {
        let before =
            before.map_or(format!("_x{}", HEALTHY_MINUTES + 1), |value| format!("{value}x{HEALTHY_MINUTES}"));
        let during = during.map_or("stale".to_owned(), |value| format!("{value}x{OUTAGE_MINUTES}"));
        json!({"series": format!(r#"{name}{{job="dgt",instance="n{node}"{labels}}}"#), "values": format!("{before} {during}")})
    };
    values.into_iter().map(series).collect()
}

/// Each case has the nodes that one Prometheus watches, and the paging alerts that it must raise. No other kind may be
/// firing or pending at any time.
fn assert_pages(healthy: &Scrapes, outage: &Scrapes, cases: &[(&[usize], &[&str])]) {
    tests::tools::require("promtool");
    let case = |(watched, alerts): &(&[usize], &[&str])| {
        let series = watched.iter().flat_map(|node| series_of(*node, &healthy[node], outage.get(node)));
        let sample = |alert: &&str| json!({"labels": format!("{{alertname={alert:?}}}"), "value": 1});
        let check = |active: &str| {
            json!({
                "expr": format!("max by (alertname) ({active})"),
                "eval_time": format!("{}m", HEALTHY_MINUTES + OUTAGE_MINUTES),
                "exp_samples": Vec::from_iter(alerts.iter().map(sample)),
            })
        };
        let checks = [
            r#"max_over_time(ALERTS{severity="page"}[1h])"#,
            r#"ALERTS{severity="page", alertstate="firing"}"#,
        ];
        json!({
            "name": format!("watching {watched:?}"), "interval": "1m",
            "input_series": Vec::from_iter(series), "promql_expr_test": checks.map(check),
        })
    };
    let tests = Vec::from_iter(cases.iter().map(case));
    let user = Home::new().user();
    user.save("alerts.yml", monitoring("alerts.yml"));
    user.save(
        "test.yml",
        json!({"rule_files": ["alerts.yml"], "evaluation_interval": "15s", "tests": tests}).to_string(),
    );
    user.ok("promtool test rules test.yml");
}

/// Two clusters of four. Nothing passes between them while `is_cut` is set.
fn two_sites(is_cut: &Arc<AtomicBool>) -> Testnet {
    let mut network = Testnet::create(2, 4);
    let addresses = |node: usize| {
        let home = network.home(node);
        let settings = home.user().json(&format!("dgt config show --home {}", home.path().display()));
        let setting = settings.as_array().unwrap().iter().find(|setting| setting["key"] == "network.address");
        let direct = setting.unwrap()["value"].as_str().unwrap().to_owned();
        let (target, is_cut) = (direct.clone(), is_cut.clone());
        let hold_back = move |_length| {
            while is_cut.load(Relaxed) {
                std::thread::sleep(Duration::from_millis(200));
            }
        };
        (network.name(node), direct, front::forward(move || target.clone(), hold_back))
    };
    let addresses = Vec::from_iter((0..8).map(addresses));
    for own in 0..8 {
        let peers = addresses.iter().enumerate().filter(|(peer, _)| *peer != own);
        let peers = peers.map(|(peer, (name, direct, across))| {
            format!("{name}={}", if peer / 4 == own / 4 { direct } else { across })
        });
        network.start_with(own, &[&format!("--set=network.peers={}", Vec::from_iter(peers).join(","))]);
    }
    network.wait_linked();
    network
}

#[test]
#[ignore = "needs promtool"]
fn stopped_nodes_page_their_own_operator_once_and_still_page_the_other_members() {
    let mut network = Testnet::start(1, 4);
    wait_voting(&network, 0..4, 4);
    let healthy = scrape_all(&network);

    network.stop(3);
    wait_voting(&network, 0..3, 3);
    let one_down = scrape_all(&network);
    network.stop(2);
    wait_voting(&network, 0..2, 2);
    let halted = scrape_all(&network);
    drop(network);

    let all = &[0, 1, 2, 3];
    let (down, last_spare) = (&["DgtNodeDown"], &["DgtLastSpareValidator"]);
    assert_pages(&healthy, &one_down, &[(all, down), (&[3], down), (&[0], last_spare)]);
    assert_pages(&healthy, &halted, &[(all, &["DgtNoQuorum", "DgtNodeDown"]), (&[0], &["DgtNoQuorum"])]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs promtool"]
    fn a_cluster_that_is_cut_off_raises_at_most_two_kinds_of_page() {
        let is_cut = Arc::new(AtomicBool::new(false));
        let network = two_sites(&is_cut);
        wait_voting(&network, 0..8, 8);
        let healthy = scrape_all(&network);
        is_cut.store(true, Relaxed);
        wait_voting(&network, 0..8, 4);
        let mut outage = scrape_all(&network);
        drop(network);

        let all = &[0, 1, 2, 3, 4, 5, 6, 7];
        assert_pages(&healthy, &outage, &[(all, &["DgtNoQuorum"]), (&[5], &["DgtNoQuorum"])]);
        // A Prometheus at the first site is cut off from the second, too.
        outage.retain(|node, _| *node < 4);
        assert_pages(&healthy, &outage, &[(all, &["DgtNoQuorum", "DgtNodeDown"])]);
    }

    #[test]
    #[ignore = "needs promtool and root"]
    fn a_full_disk_pages_its_operator_once_and_still_pages_the_other_members() {
        let mut network = Testnet::create(1, 4);
        let disk = Mount::large_disk(&network.home(3).data());
        network.start_all();
        network.wait_linked();
        wait_voting(&network, 0..4, 4);
        let healthy = scrape_all(&network);

        disk.leave_free(16);
        // A node notices a full disk when it writes.
        let mut number = 0;
        let write = || {
            number += 1;
            network.client(0).commit(&batch(&format!("write-{number}")));
            network.status(3)
        };
        until("the node has stopped", write, |status| status["obstacle"]["kind"] == "fault");
        wait_voting(&network, 0..3, 3);
        let outage = scrape_all(&network);
        network.kill_all();

        let full = &["DgtDiskFull"];
        assert_pages(
            &healthy,
            &outage,
            &[(&[0, 1, 2, 3], full), (&[3], full), (&[0], &["DgtLastSpareValidator"])],
        );
    }
}
