//! Measures the CPU time that open dashboards cost a node and a browser: `cargo bench --bench dashboard`.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    clippy::panic,
    reason = "a benchmark prints its results and panics on failure"
)]
#![allow(clippy::disallowed_methods, reason = "the list in clippy.toml is for the node's own code")]
#![allow(dead_code, reason = "the benchmark uses only a part of the tests' browser")]

#[path = "../it/operate/dashboard/browser.rs"]
mod browser;
#[path = "../it/operate/dashboard/large.rs"]
mod large;
#[path = "../it/operate/dashboard/proxy.rs"]
mod proxy;

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use tests::load::set;
use tests::load::signed;
use tests::measure::CpuTimes;
use tests::testnet::Testnet;

use browser::Browser;
use large::LargeNetwork;

/// The interval between `blocks` events. Each event carries 10 new blocks of 250 transactions.
const TICK: Duration = Duration::from_millis(250);
/// The duration of each CPU measurement, in ticks.
const TICKS_MEASURED: u32 = 120;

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

fn main() {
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
    // This fails unless the page still draws the stream.
    large.run(&mut browser, 40);
}
