//! Tests the dashboard with a simulated event stream from 64 validators at 10,000 tx/s, and measures how much CPU and
//! memory a browser tab uses. The stream is built from a real node's responses, scaled up to 4 clusters of 16.

use std::sync::Arc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tests::client::Client;
use tests::load::set;
use tests::measure::CpuTimes;
use tests::testnet::{Testnet, wait};

use crate::browser::Browser;
use crate::lone::Lone;
use crate::proxy::{Proxy, Reply};
use crate::sample::signed;

/// The interval between `blocks` events. Each event carries 10 new blocks of 250 transactions.
const TICK: Duration = Duration::from_millis(250);
/// The duration of each CPU measurement, in ticks.
const TICKS_MEASURED: u32 = 120;

struct LargeNetwork {
    proxy: Arc<Proxy>,
    status: Value,
    vertex: Value,
    height: u64,
}

fn validator(n: u64) -> String {
    format!("c{}-{}", n % 64 / 16 + 1, n % 16 + 1)
}

fn with(base: &Value, changes: &Value) -> Value {
    Value::Object([base, changes].into_iter().flat_map(|it| it.as_object().unwrap().clone()).collect())
}

fn view(height: u64) -> Value {
    let votes: Value =
        (0..64).map(|n| (validator(n), json!([2 + (n * 7 + height) % 12, 11 + n * 5 % 16, null]))).collect();
    json!({
        "block_id": null, "block_num": height.to_string(), "certified_ms": 8, "epoch": "0", "final_ms": 22,
        "leader": validator(height), "notarized_ms": 10, "nullified_ms": null, "outcome": "FINAL",
        "view": height.to_string(), "votes": votes,
    })
}

impl LargeNetwork {
    fn open(browser: &mut Browser, client: &Client) -> Self {
        let proxy = Proxy::to(client.url());
        browser.open(&proxy.url);
        let cluster = |c: u64| {
            let children: Value = (16 * c..16 * c + 16)
                .map(validator)
                .map(|id| (id.clone(), json!({"name": id, "validator": id})))
                .collect();
            (c.to_string(), json!({"name": format!("<i>bank {}", c + 1), "children": children}))
        };
        proxy.answer(
            "/topology",
            Reply::Json(json!({"data": {"children": (0..4).map(cluster).collect::<Value>()}})),
        );
        proxy.answer("/views", Reply::Json(json!({"data": (0..32).map(view).collect::<Value>()})));
        proxy.answer("/live", Reply::Events);
        browser.chromium.call("Page.reload", &json!({}));
        wait("the page's stream", || proxy.streams.lock().first().map(drop).ok_or_else(String::new));
        let large = json!({"validators": 64, "heard": 64, "quorum": 43, "may_fail": 11});
        let status = with(&client.get("/status")["data"]["node"], &large);
        Self { proxy, status, vertex: client.get("/dag")["data"][0].take(), height: 10_000_000 }
    }

    fn status(&self) -> Value {
        let height = self.height;
        let link = |n: u64| {
            let noise = (n + height) % 7;
            json!({"validator": validator(n), "is_up": true, "clock_offset_ms": noise, "final_height": (height - noise).to_string()})
        };
        let (links, text): (Value, _) = ((1..64).map(link).collect(), height.to_string());
        with(
            &self.status,
            &json!({"links": links, "height": text, "final_height": text, "view": text, "leader": validator(height)}),
        )
    }

    fn tick(&mut self) {
        self.height += 10;
        let block = |n: u64| {
            let changes = json!({"block_num": n.to_string(), "parents": ["0"], "proposer": validator(n), "transactions": 250, "final_ms": 20 + n % 9});
            with(&self.vertex, &changes)
        };
        let blocks: Value = (0..10).map(|n| block(self.height - n)).collect();
        let total = (250 * self.height).to_string();
        self.proxy.send(
            "blocks",
            &json!({"blocks": blocks, "finality_ms": {"p50": 24, "p99": 61}, "transactions_total": total}),
        );
        if self.height % 40 == 10 {
            self.proxy.send("status", &json!({"node": self.status()}));
            self.proxy.send("view", &view(self.height));
        }
    }

    /// Sends blocks as fast as the page draws them. Returns the final heap size in MB and the peak number of DOM
    /// elements.
    fn run(&mut self, browser: &mut Browser, blocks: u64) -> (f64, u64) {
        let mut elements = 0;
        for _ in 0..blocks / 40 {
            (0..4).for_each(|_| self.tick());
            browser.until(&format!("document.querySelector('[href=\"#/block/{}\"]')", self.height));
            elements = elements.max(browser.count("*"));
        }
        // The page may allocate between a garbage collection and the measurement, so take the smallest of several
        // measurements.
        let readings = (0..8).map(|_| {
            browser.chromium.call("HeapProfiler.collectGarbage", &json!({}));
            let heap = browser.chromium.call("Runtime.getHeapUsage", &json!({}));
            heap["usedSize"].as_f64().unwrap() / 1e6
        });
        (readings.fold(f64::INFINITY, f64::min), elements)
    }
}

#[test]
fn with_64_validators_the_page_stays_small() {
    let (mut browser, lone) = Lone::start();
    let mut network = LargeNetwork::open(&mut browser, lone.node.client());
    let nodes = |browser: &mut Browser| {
        browser.chromium.call("Memory.getDOMCounters", &json!({}))["nodes"].as_u64().unwrap()
    };
    // Warm up first, because the heap grows while the browser compiles the page's code.
    let ((before, _), nodes_before) = (network.run(&mut browser, 2_000), nodes(&mut browser));
    let (after, elements) = network.run(&mut browser, 10_000);
    println!(
        "64 validators: {elements} elements; heap {before:.2} MB, after 10,000 more blocks {after:.2} MB"
    );
    assert!(elements <= 1_500 && after < 20.0 && after < before + 0.3);
    assert!(nodes(&mut browser) < 2 * nodes_before, "the page must not leak removed DOM nodes");
    browser.see("c4-16 <i>bank 4");
    browser.requests_may_fail = true;
    browser.screenshots("network-64");

    let troubles = json!({
        "height": "9000000", "lag": "1012000", "fault": "the disk has less than 32 MiB free",
        "catching_up": {"blocks_per_second": 1_690, "remaining_seconds": 600}, "offenders": [{"name": "c1-3"}],
    });
    let mut status = with(&network.status(), &troubles);
    status["links"][0]["clock_offset_ms"] = json!(-4_200);
    status["links"][2]["final_height"] = json!("5");
    // Override `/status` too. If the screenshots took a long time, the page will have given up on the idle event stream
    // and switched to polling.
    network.proxy.answer("/status", Reply::Json(json!({"data": {"node": status}})));
    network.proxy.send("status", &json!({"node": status}));
    browser.see("at block 9,000,000 of 10,012,000, 1,690 blocks per second. Time left: 10 min.");
    browser
        .until("/has a fault.*32 MiB.*Byzantine: c1-3.*clock is off on c1-2.*-4.2 sec/.test(probe.text())");
    browser.see("Lagging: c1-4.");
    browser.screenshots("network-catching-up-with-faults");
}

/// Calls `step` once per tick. Returns the factor that converts CPU seconds spent during this call to a percentage of
/// one core.
fn paced(mut step: impl FnMut(u32)) -> f64 {
    let began = Instant::now();
    for tick in 1..=TICKS_MEASURED {
        step(tick);
        std::thread::sleep((TICK * tick).saturating_sub(began.elapsed()));
    }
    100.0 / began.elapsed().as_secs_f64()
}

/// Measures the CPU use of the tab's process and of Chromium as a whole, each as a percentage of one core. Chromium
/// renders without a GPU in these tests.
fn tab_percent(browser: &mut Browser, step: impl FnMut(u32)) -> [f64; 2] {
    let mut seconds = || {
        let info = browser.chromium.call_browser("SystemInfo.getProcessInfo", &json!({}));
        let all = info["processInfo"].as_array().unwrap().iter();
        let time = |process: &Value| process["cpuTime"].as_f64().unwrap();
        [
            all.clone().filter(|process| process["type"] == "renderer").map(time).sum::<f64>(),
            all.map(time).sum(),
        ]
    };
    let before = seconds();
    let factor = paced(step);
    let after = seconds();
    [0, 1].map(|at| factor * (after[at] - before[at]))
}

/// Measures a node's CPU use as a percentage of one core. Meanwhile, submits one batch per tick and simulates the
/// requests of `tabs` open dashboard tabs.
fn node_percent(network: &Testnet, tabs: u32) -> f64 {
    let client = network.client(0);
    for _ in 0..tabs {
        let listener = client.within(TICK * TICKS_MEASURED);
        std::thread::spawn(move || listener.try_get("/live"));
    }
    let before = CpuTimes::of(network.pids()[0]);
    let factor = paced(|tick| {
        network.client(1).submit(&[signed(&[set(&format!("{tabs}-{tick}"), 1)])]);
        for _ in (0..tabs).filter(|tab| tab % 20 == tick % 20) {
            client.get("/views");
            client.get("/topology");
        }
    });
    factor * CpuTimes::of(network.pids()[0]).since(&before).total()
}

#[test]
#[ignore = "a three-minute measurement; run it with a release build on an idle machine"]
fn cpu_of_tabs_and_node() {
    let mut browser = Browser::start();
    browser.chromium.call("Network.disable", &json!({}));
    let network = Testnet::start(2, 4);
    (0..32).for_each(|n| network.commit(0, &signed(&[set(&format!("first-{n}"), n)])));
    let [none, one, hundred] = [0, 1, 100].map(|tabs| node_percent(&network, tabs));
    println!(
        "node: {none:.2} % of a core; 1 tab adds {:.2} (goal 0.1), 100 tabs add {:.2} (goal 2)",
        one - none,
        hundred - none
    );
    browser.open(network.client(0).url());
    browser.until("document.querySelector('.ring.final')");
    let [tab, all] = tab_percent(&mut browser, drop);
    println!("idle tab: {tab:.2} % of a core (goal 0.5 %); all of Chromium: {all:.2} %");
    let mut large = LargeNetwork::open(&mut browser, network.client(0));
    large.run(&mut browser, 400);
    let [tab, all] = tab_percent(&mut browser, |_| large.tick());
    println!("busy tab: {tab:.2} % of a core (goal 5 %); all of Chromium: {all:.2} %");
    browser.until(r"/Throughput (9,\d{3}|10,\d{3}) tx/.test(probe.text())");
}
