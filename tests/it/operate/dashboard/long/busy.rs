//! Tests that a tab stays small while it shows a large and busy network.

use serde_json::json;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::large::{LargeNetwork, with};
use crate::operate::dashboard::lone::lone;
use crate::operate::dashboard::proxy::Reply;

#[test]
#[ignore = "needs Chromium"]
fn with_64_validators_the_page_stays_small() {
    let (mut browser, node) = lone();
    let mut network = LargeNetwork::open(&mut browser, node.client());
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
    browser.see("c4-16 unknown unknown unknown <i>bank 4");
    browser.requests_may_fail = true;
    browser.screenshots("network-64");

    let troubles = json!({
        "height": "9000000", "lag": "1012000", "fault": "the disk has less than 32 MiB free",
        "catching_up": {"blocks_per_second": 1_690, "remaining_seconds": 600}, "offenders": [{"name": "c1-3"}],
    });
    let mut status = with(&network.status(), &troubles);
    status["links"][0]["clock_offset_ms"] = json!(-4_200);
    status["links"][2]["final_height"] = json!("5");
    status["processors"] = json!([{
        "dropped_batches": "4", "enabled": {"is_paused": false, "versions": ["1.0"], "writes": ["a4d219"]},
        "last_failure": {"cause": "<b>too slow", "time_ms": "0"}, "name": "jar", "state": "unserved",
        "registered": [{"connections": 1, "is_answering": false, "version": "1.0"}], "waiting_batches": 3,
    }]);
    status["backlogs"] = json!([{
        "batches": 1_200, "family": "<b>board", "queue": "contract", "waited_ms": 38_000,
        "signers": [{"batches": 1_100, "signer": "5d".repeat(32)}],
    }]);
    // Override `/status` too. If the screenshots took a long time, the page will have given up on the idle event stream
    // and switched to polling.
    network.proxy.answer("/status", Reply::Json(json!({"data": {"node": status}})));
    network.proxy.send("status", &json!({"node": status}));
    browser.see("at block 9,000,000 of 10,012,000, 1,690 blocks per second. Time left: 10 min.");
    browser
        .until("/has a fault.*32 MiB.*Byzantine: c1-3.*clock is off on c1-2.*-4.2 sec/.test(probe.text())");
    browser.see("Lagging: c1-4.");
    browser.until("/contract <b>board 5d5d.* 1,100 38 sec/.test(probe.text())");
    browser.until("/No processor answers for jar.*a4d219 1.0 .silent. 3 4 .*<b>too slow/.test(probe.text())");
    browser.screenshots("network-catching-up-with-faults");
}
