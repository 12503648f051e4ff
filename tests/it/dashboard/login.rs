//! The dashboard of a node with a login.

use ledger_types::signature::Curve;
use tests::load::{key, set};

use crate::dashboard::browser::Browser;
use crate::login::Closed;

#[test]
#[ignore = "needs Chromium"]
fn the_browser_needs_the_token_once() {
    let node = Closed::start(&[]);
    let mut browser = Browser::start();
    browser.log_in(&node.url, &node.add("auditor", "read"));
    browser.open(&node.url);
    let client = dgt_client::Client::builder(&node.url).token(&node.add("teller", "write")).build().unwrap();
    let batch = txfamilies::sign_batch(&key(Curve::Ed25519, "alice"), &[set("a", 1)]);
    client.commit(&batch, std::time::Duration::from_secs(60)).unwrap();
    browser.see("Height 1 Waiting");
}
