//! Tests the dashboard on a network of 2 clusters with 4 nodes each. The test uses the dashboard to answer ten user
//! questions, visits every page, and checks how node failures are shown.

use std::time::Instant;

use serde_json::Value;
use tests::client::Client;
use tests::load::{set, signed};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::wait;
use txfamilies::bgt;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proofs;
use crate::operate::dashboard::proxy::Proxy;
use crate::operate::dashboard::sample::{Sample, genesis, signer};

#[test]
#[ignore = "needs Chromium; timed"]
fn a_network_is_browsed_verified_and_watched_through_failures() {
    let mut browser = Browser::start();
    let mut network = Testnet::create(2, 4);
    network.rename("c2-4", "omega");
    network.start_node(0);
    let client = network.client(0).clone();
    browser.open(client.url());
    browser.see("INIT_WAIT No quorum");
    browser.screenshots("network-init-wait");
    network.start_all();
    network.wait_ready();
    let sample = Sample::commit(&client);
    let network_file = network.path().join("network.toml");

    browser.open(client.url());
    let times = browser
        .eval("[performance.getEntriesByType('paint')[0]?.startTime, performance.now()].map(Math.round)");
    println!("first paint after {} ms, first data after {} ms", times[0], times[1]);
    assert_eq!(browser.eval("isSecureContext"), false);
    watch_a_view(&mut browser);
    browser.search("alice").click("Check").see("Consistent, but this node supplied the keys.");
    browser.screenshots("value-consistent");
    browser.trust(&genesis(network.home(0)));
    ten_questions(&mut browser, &client, &sample);
    every_page(&mut browser, &sample);
    network.wait_same_head();
    proofs::check_files(&mut browser, network.client(5), &sample);

    browser.open(&Proxy::to(client.url()).url);
    by_keyboard(&mut browser, &sample);
    browser.open(client.url());
    lose_the_quorum(&mut browser, &mut network);
    lose_the_node(&mut browser, &mut network);
    proofs::compare(&mut browser, network.client(0), &network_file, 1_000);
}

fn watch_a_view(browser: &mut Browser) {
    let rings = |outer: &str, inner: &str| format!("document.querySelector('.ring.{outer} + .ring.{inner}')");
    // On a busy machine the newest view may have been nullified, so step back to one that was finalized.
    browser.see("in slow motion");
    step_back_to(browser, "both rings double");
    browser.until(&rings("final", "final"));
    browser.screenshots("network");
    browser.click("Replay").until(&rings("open", "open"));
    browser.until("document.querySelector('.ring + .ring.closed') && !probe.control('Pause')?.click()");
    browser.screenshots("network-paused");
    let view = "Number(/View (\\d+) in slow/.exec(probe.text())[1])";
    let shown = browser.eval(view);
    browser.click("← Earlier").until(&format!("{view} < {shown}"));
    browser.click("Resume").until(&format!("{view} >= {shown}"));
}

fn step_back_to(browser: &mut Browser, story: &str) {
    wait(story, || {
        let text = browser.eval("document.querySelector('.story').innerText").to_string();
        if text.contains(story) {
            return Ok(());
        }
        browser.click("← Earlier").until(&format!("document.querySelector('.story').innerText !== {text}"));
        Err(text)
    });
}

fn ten_questions(browser: &mut Browser, client: &Client, sample: &Sample) {
    let block = client.get(&format!("/dag?limit=1&start={:#x}", sample.payment_height))["data"][0].take();
    let date = browser.eval(&format!("new Date(Number({})).toISOString()", block["time_ms"]));
    let votes = client.get(&format!("/votes?height={}", sample.payment_height))["data"].take();
    let alice = format!("value/{}", bgt::address("alice"));
    let mut ask = |question: &str, from: &str, answer: &dyn Fn(&mut Browser)| {
        browser.go(from).see("dgt");
        let began = Instant::now();
        answer(browser);
        println!("{:>5} ms  {question}", began.elapsed().as_millis());
    };
    ask("Is my node healthy?", "check", &|it| {
        it.click("Network").see("This node, c1-1, is healthy and votes.");
    });
    ask("Can the network decide, and how many more nodes may fail?", "check", &|it| {
        it.click("Network").see("STABLE The network has a quorum and can tolerate 1 more failure. 8 of 8");
    });
    ask("Who is down, behind, Byzantine, or has a wrong clock?", "check", &|it| {
        it.click("Network").until(r"probe.text().match(/(voter|leader) up 0 -?\d/g)?.length === 7");
        it.see("No validator is known to be Byzantine.");
    });
    ask("Is my transaction final?", "", &|it| {
        it.search(&sample.payment[..9])
            .see(&format!("alice pays bob 30 Status Final in block {}", sample.payment_height));
    });
    ask("  Why was my batch rejected?", "", &|it| it.search(&sample.rejected.0).see(&sample.rejected.1));
    ask("How fast is it now?", "check", &|it| {
        it.click("Network").until(r"/\d tx.s .*Final after \d/.test(probe.text())");
    });
    ask("What was this value at that time, and who changed it?", &alice, &|it| {
        it.fill("[name=at]", date.as_str().unwrap()).see("alice Value 70 ");
        it.see(&format!("70 alice pays bob 30 {}", &signer()[..10]));
    });
    ask("Who decided this block?", "", &|it| {
        it.search(&sample.payment_height.to_string()).see("of 8 validators signed");
        let names: Value = votes.as_array().unwrap().iter().map(|vote| vote["name"].clone()).collect();
        assert_eq!(
            it.eval("[...document.querySelectorAll('.columns td .good')].map(it => it.textContent)"),
            names
        );
    });
    ask("Can I prove it without trusting this node?", &alice, &|it| {
        it.click("Check").see("Proven by your network file.");
    });
    ask("What are the rules, and who votes on a change?", "", &|it| {
        it.click("State").until(
            r"/A change needs \d of \d votes Keys that vote \w{10}.*dgt.protocol 8/.test(probe.text())",
        );
    });
    ask("How do these nodes agree?", "check", &|it| it.click("Network").see("in slow motion"));
}

fn every_page(browser: &mut Browser, sample: &Sample) {
    for (name, page, text) in [
        ("block", format!("block/{}", sample.payment_height), "take space 5 in game lunch"),
        ("block-0", "block/0".into(), "Block 0 has no certificate"),
        ("batch", format!("batch/{}", sample.large_batch), "1 to 50 of 60"),
        ("value", format!("value/{}", bgt::address("alice")), "and 1 more in this block"),
        ("value-absent", format!("value/{}", bgt::address("carol")), "no value"),
        ("transaction", format!("transaction/{}", sample.payment), "alice 100 70"),
    ] {
        browser.go(&page).see(text);
        browser.screenshots(name);
        browser.click("Check").see("Proven by");
    }
    browser.click("Check payload").until("/Proven by.*alice pays bob 30.*Details/.test(probe.text())");
    browser.screenshots("transaction-proven");
    for (name, page, text) in [
        ("blocks", "blocks".into(), "Leader View Id"),
        ("transactions", format!("transactions?family=bgt&signer={}", signer()), "open bob with 0"),
        ("state-settings", "state".into(), "dgt.topology"),
        ("state-wallets", "state/449095".into(), "bob 36"),
        ("search", "search/c2".into(), "c2-4, AB.ab4"),
        ("search-nothing", "search/carol".into(), "Not found"),
        ("batch-rejected", format!("batch/{}", sample.rejected.0), "INVALID"),
    ] {
        browser.go(&page).see(text);
        browser.screenshots(name);
    }
    browser.eval("document.querySelector('dd a').click()");
    browser.see("Rejected batches");
    browser.screenshots("block-rejections");
}

fn by_keyboard(browser: &mut Browser, sample: &Sample) {
    browser.press("g b").see("Leader View Id");
    assert_eq!(browser.count("h1:focus"), 1);
    browser.press("j j k Enter").see("Who decided it");
    browser.tab_to("header [href='#/transactions']").press("Enter").see("open bob");
    browser.press("j Enter").see("What it changed");
    browser.tab_to(".primary").press("Enter").see("Consistent");
    browser.press("g s").see("Who votes on a change");
    browser.tab_to("[href='#/state/5b7349']").press("Enter").see("lunch --- / -X- / ---, P2-NEXT");
    browser.press("j Enter").see("create game lunch");
    browser.search(&sample.large_batch).see("COMMITTED");
    browser.search("AB.ab1").see("c2-1, AB.ab1");
    assert_eq!(browser.count("[type=search]:placeholder-shown"), 1);
    browser.tab_to("header [href='#/money']").press("Enter").see("has not issued its coin");
    browser.tab_to("header [href='#/check']").press("Enter").see("A proof from another node");
    browser.screenshots("check");
    browser.press("?").see("Next row");
    browser.screenshots("shortcuts");
    browser.press("Escape g n").see("8 of 8");
}

fn lose_the_quorum(browser: &mut Browser, network: &mut Testnet) {
    network.stop(7);
    browser.see("UNSTABLE The network has a quorum, but the next failure can stop it. 7 of 8");
    browser.see("No link to omega.");
    // Commit enough blocks for the stopped node's turn as leader to come up.
    let view: u64 = network.status(0)["view"].as_str().unwrap().parse().unwrap();
    (0..16).for_each(|n| network.commit(0, &signed(&[set(&format!("unstable-{n}"), n)])));
    // The story in slow motion lags behind, and must have passed that turn.
    browser.until(&format!(r"Number(/View (\d+) in slow/.exec(probe.text())[1]) > {}", view + 8));
    browser.until(r"/ down .*– – [1-9]/.test(probe.text())");
    browser.screenshots("network-unstable");
    browser.click("Pause");
    step_back_to(browser, "omega leads, but no block");
    browser.click("Replay").until("/Nullified.*Silent: [^.]*omega/.test(probe.text())");
    browser.until("document.querySelector('.story .done:last-child')");
    browser.screenshots("network-nullified");
    browser.click("Resume");
    network.stop(6);
    browser.see(" WAIT No quorum: writes are refused, reads still work. 6 of 8 validators are reachable.");
    browser.see("Not ready: 6 of 8 validators are heard");
    browser.see("Missing: c2-3, omega (place c2-4)");
    browser.screenshots("network-wait");
    let status = network.user_of(0).ok("dgt status");
    assert_says(&status, "\nstate      WAIT\n");
    browser.search("alice").see("Value 64");
    browser.go("").see("No quorum");
    network.start_all();
    browser.see(" STABLE The network has a quorum");
}

fn lose_the_node(browser: &mut Browser, network: &mut Testnet) {
    browser.requests_may_fail = true;
    network.kill(0);
    browser.see("The node is unreachable. What you see is at least");
    assert_eq!(browser.count(".stale .health"), 1);
    browser.until("!/healthy|STABLE/.test(probe.text())");
    browser.screenshots("network-unreachable");
    network.start_node(0);
    network.commit(1, &signed(&[set("back", 1)]));
    browser.see(&format!("Height {} ", network.wait_same_head().height));
    browser.see(" STABLE The network has a quorum");
    assert_eq!(browser.count(".stale, aside *"), 0);
}
