//! The dashboard of a node with a login.

use serde_json::json;
use tests::chromium::HOST;
use tests::load::batch;
use tests::login::Closed;
use tests::node::Home;
use tests::wait::{PATIENCE, until};

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proxy::{Proxy, Reply};

#[test]
#[ignore = "needs Chromium"]
fn the_browser_needs_the_token_once() {
    let node = Closed::start(&[]);
    let mut browser = Browser::start();
    browser.log_in(&node.url, &node.add("auditor", "read"));
    browser.open(&node.url);
    let client = dgt_client::Client::builder(&node.url).token(&node.add("teller", "write")).build().unwrap();
    client.commit(&batch("a"), PATIENCE).unwrap();
    browser.see("Height 1 Waiting");
}

#[test]
#[ignore = "needs Chromium"]
fn a_limited_token_is_shown_its_limit_instead_of_the_dashboard() {
    let node = Closed::start(&[]);
    let mut browser = Browser::start();
    let user = format!("anybody:{}@{HOST}", node.add("auditor", "read --container deals"));
    browser
        .chromium
        .call("Page.navigate", &json!({"url": node.url.replace("127.0.0.1", &user) + "/dashboard/"}));
    let text = || {
        browser
            .chromium
            .call("Runtime.evaluate", &json!({"expression": "document.body?.innerText"}))
            .to_string()
    };
    until("the refusal is shown", text, |text| text.contains("the token is limited to the containers deals"));
}

mod long {
    use super::*;

    /// The browser asks for another token, and meanwhile lets the page's requests time out.
    #[test]
    #[ignore = "needs Chromium"]
    fn a_revoked_token_is_not_shown_as_a_lost_node() {
        let node = Closed::start(&[]);
        let mut browser = Browser::start();
        browser.log_in(&node.url, &node.add("auditor", "read"));
        browser.open(&node.url);
        browser.requests_may_fail = true;
        node.site.home.on_folder("client remove auditor").ok();
        browser.see("Login Required");
        browser.until("!/unreachable|No answer/.test(probe.text())");
        assert_eq!(browser.count(".stale .health"), 1);
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn a_refusal_is_shown_with_its_reason() {
        let node = Home::new().start();
        let proxy = Proxy::to(node.client().url());
        let mut browser = Browser::start();
        browser.open(&proxy.url);
        browser.requests_may_fail = true;
        let expired =
            json!({"error": {"code": 136, "title": "Login Required", "message": "It has <b>expired"}});
        for (status, body, words) in [
            ("401 Unauthorized", expired, "Login Required It has <b>expired"),
            ("502 Bad Gateway", json!({}), "The node is unreachable"),
            ("403 Forbidden", json!({}), "HTTP 403"),
        ] {
            ["/live", "/status"]
                .iter()
                .for_each(|path| proxy.answer(path, Reply::Error(status, body.clone())));
            // The page connects again at once.
            browser.eval("document.dispatchEvent(new Event('visibilitychange'))");
            browser.see(words);
            assert_eq!(browser.count(".stale .health"), 1);
        }
    }
}
