//! Tests what the first screen says about a network of four. With `DGT_BLESS=1`, the test loads the network for
//! three minutes, and saves the picture for the README. `.ci/figures picture` does that with optimized nodes.

use std::time::Duration;

use clap::Parser as _;
use serde_json::json;
use tests::client::Client;
use tests::load_generator::{self, Options};
use tests::money::{Payer, batches, emission, pay, payout};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::wait::until;
use tests::workspace;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proxy::{Proxy, Reply};

const NAMES: [&str; 4] = ["north", "east", "south", "west"];

#[test]
#[ignore = "needs Chromium"]
fn the_first_screen_has_the_state_the_validators_and_the_chart() {
    let mut browser = Browser::start();
    let mut network = Testnet::create(1, 4);
    NAMES.iter().zip(1..).for_each(|(name, place)| network.rename(&format!("c1-{place}"), name));
    network.start_all();
    network.wait_ready();
    let (voter, [alice, bob]) = (Payer::voter_of(&network), [1, 2].map(Payer::numbered));
    let issue = [emission(voter.account), payout(alice.account, 1_000_000)];
    network.commit(0, &batches(issue.map(|command| voter.gives(command)))[0]);
    let mut random = Random::new(1);
    let payments = (0..5).map(|_| alice.gives(pay(bob.account, 1 + random.index(9_999) as u64)));
    network.commit(0, &batches(payments)[0]);

    browser.open(network.client(0).url());
    let version = network.status(0)["version"].as_str().unwrap().to_owned();
    for name in NAMES {
        browser.until(&format!(
            r"/{name} \S+ \S+ {version} [\d.]+ (sec|min) [\d.,]+ [MGT]iB c1/.test(probe.text())"
        ));
    }
    browser.until(
        "[...document.querySelectorAll('.chart .values')].filter(it => it.getBBox().height).length === 2",
    );
    let speed = network.client(0).get("/speed")["data"]["intervals"].take();
    let counted: u64 = speed.as_array().unwrap().iter().map(|it| it["transactions"].as_u64().unwrap()).sum();
    assert!((2..=7).contains(&counted), "{speed}");
    let is_in_sight = "['.health', '.chart', 'table', '.card:has(.player)'].map(it => \
                       document.querySelector(it).getBoundingClientRect().bottom <= innerHeight)";
    assert_eq!(browser.eval(is_in_sight), json!([true, true, true, false]));
    browser.screenshots("first-screen");

    if std::env::var_os("DGT_BLESS").is_some() {
        save_the_picture(&mut browser, &network);
    }

    network.stop(3);
    browser.see("west (place c1-4) unknown unknown unknown c1");
    browser.screenshots("first-screen-down");
    see_a_saturation_come_and_go(&mut browser, network.client(0));
}

/// The README's caption names this load.
fn save_the_picture(browser: &mut Browser, network: &Testnet) {
    let urls = (0..NAMES.len()).flat_map(|node| ["--url", network.client(node).url()]);
    let load = "--rate 1000 --batch-size 100 --accounts 10000 --seconds 195".split(' ');
    let options = Options::parse_from(["load"].into_iter().chain(urls).chain(load));
    let (begin, has_begun) = std::sync::mpsc::channel();
    std::thread::scope(|scope| {
        let load = load_generator::run_watched(options, move || begin.send(()).unwrap());
        scope.spawn(|| tokio::runtime::Runtime::new().unwrap().block_on(load).unwrap());
        has_begun.recv().unwrap();
        // The chart spans three minutes.
        std::thread::sleep(Duration::from_secs(185));
        std::fs::write(workspace::root().join("docs/operate/dashboard.png"), browser.picture(1280, 800))
            .unwrap();
    });
}

/// A proxy adds it to the node's status. The topic `monitoring` saturates a real link.
fn see_a_saturation_come_and_go(browser: &mut Browser, client: &Client) {
    let proxy = Proxy::to(client.url());
    browser.open(&proxy.url);
    proxy.answer("/live", Reply::Events);
    browser.chromium.call("Page.reload", &json!({}));
    until("the page's stream", || proxy.streams.lock().len(), |count| *count > 0);
    let mut status = client.status();
    status["links"][0]["saturation"] = json!({"unsent_bytes": "2621440", "waited_ms": 3_200});
    proxy.send("status", &json!({"node": status}));
    browser.see("Saturated link to east.");
    browser.see("saturated 2.5 MiB unsent for up to 3.2 sec");
    browser.screenshots("first-screen-saturated");
    proxy.send("status", &json!({"node": client.status()}));
    browser.until("/No link to west/.test(probe.text()) && !/saturated/i.test(probe.text())");
}
