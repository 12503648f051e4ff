//! Tests that the dashboard shows names in the place of keys, and only to those whose names they are.

use ledger_types::acting::role_key;
use serde_json::{Value, json};
use tests::node::Home;
use txfamilies::dec::AccountId;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::lone::lone;
use crate::operate::dashboard::proxy::{Proxy, Reply};

/// A request of the page that is being left may end on the next one, so [`LOOKUPS`] counts from the change of pages.
const FROM_NEXT_PAGE: &str =
    "addEventListener('hashchange', () => (globalThis.since = performance.now()), {once: true})";

/// The requests for names that have ended, as soon as there is one.
const LOOKUPS: &str = "new Promise(done => new PerformanceObserver(() => {
    const found = performance.getEntriesByType('resource')
        .filter(it => it.name.includes('/names?') && it.startTime >= since);
    if (found.length) done(found);
}).observe({type: 'resource', buffered: true}))";

/// Each text that stands for this key on the page, once.
fn shown_for(browser: &mut Browser, key: &str) -> Value {
    browser.eval(&format!(
        "[...new Set([...document.querySelectorAll('[title={key:?}]')].map(it => it.textContent))]"
    ))
}

fn short(key: &str) -> String {
    format!("{}…{}", &key[..10], &key[key.len() - 6..])
}

#[test]
fn the_node_names_roles_and_accounts_but_not_those_of_a_stranger() {
    let node = Home::new().start();
    let operator = node.operator();
    operator.ok(r#"
        cp "$DGT_HOME"/keys/admin.{priv,pub} .
        for name in ann stranger; do dgt keygen $name --key-dir .; done
        dgt member set alpha --no-nodes --key admin.priv
        dgt member set beta --no-nodes --force --key stranger.priv
        dgt member enrol ann.priv --role maker --key admin.priv
    "#);
    let [admin, ann, stranger] = ["admin", "ann", "stranger"].map(|name| {
        operator.read(&format!("{name}.pub")).trim().rsplit(':').next().unwrap().parse().unwrap()
    });
    let [maker, checker] = ["maker", "checker"].map(|role| role_key(&admin, role));
    let accounts = [admin, ann, maker, checker, stranger].map(|key| AccountId::of_key(&key).to_string());
    // The last has a wrong checksum.
    let path = format!("/names?key={maker},{},0x{}", accounts.join(","), "0".repeat(44));
    let names = || {
        let found = node.client().get(&path)["data"].take();
        Vec::from_iter(found.as_array().unwrap().iter().map(|it| json!([it["key"], it["kind"], it["name"]])))
    };
    let mut expected = vec![
        json!([maker.to_string(), "role", "member:alpha:maker"]),
        json!([accounts[0], "member", "alpha"]),
        json!([accounts[1], "user", "alpha/ann"]),
        json!([accounts[2], "role", "member:alpha:maker"]),
    ];
    assert_eq!(names(), expected);

    operator.ok("dgt member enrol stranger.priv --label bob --role checker --key admin.priv");
    expected.push(json!([accounts[3], "role", "member:alpha:checker"]));
    expected.push(json!([accounts[4], "user", "alpha/bob"]));
    assert_eq!(names(), expected);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn members_users_and_groups_have_names_and_a_stranger_cannot_take_one() {
        let (mut browser, node) = lone();
        let operator = node.operator();
        operator.ok(r#"
        cp "$DGT_HOME"/keys/admin.{priv,pub} .
        for name in teller-7 long stranger; do dgt keygen $name --key-dir .; done
        dgt member set alpha --no-nodes --key admin.priv
        dgt member enrol teller-7.priv --role teller --key admin.priv
        dgt member enrol long.priv --label $(printf 'W%.0s' {1..64}) --key admin.priv
        dgt container create till "id LONG PRIMARY KEY" --key admin.priv \
            --writer member:alpha:teller --writer 'member:*:audit' --writer long.pub --writer stranger.pub
        dgt container put till id=1 --key teller-7.priv
        dgt container create deals "id LONG PRIMARY KEY, price LONG PRIVATE" --key admin.priv
        dgt proposal create sawtooth.identity.allowed_keys=$(sed 's/.*://' admin.pub) --key admin.priv
        dgt identity policy create staff "PERMIT_KEY member:alpha:teller" --key admin.priv
        dgt member set alpha --no-nodes --force --key stranger.priv
    "#);
        let [admin, teller, stranger] = ["admin", "teller-7", "stranger"]
            .map(|name| operator.read(&format!("{name}.pub")).trim().rsplit(':').next().unwrap().to_owned());

        browser.go("state").see("Keys that vote alpha ");
        browser.go("state/00001d").see(r#"permit "member:alpha:teller""#);
        browser.go("container/deals").see("Holders alpha ");
        browser.go("container/till").see("Owner alpha ");
        assert_eq!(
            shown_for(&mut browser, &format!("member:{admin}:teller")),
            json!(["member:alpha:teller"])
        );
        assert_eq!(shown_for(&mut browser, &stranger), json!([short(&stranger)]));
        browser.see("member:*:audit");
        browser.screenshots("names-container");
        browser.click("alpha").see("Signer alpha ");
        assert!(browser.eval("location.hash").as_str().unwrap().ends_with(&admin));

        browser.eval(&format!("performance.clearResourceTimings(); {FROM_NEXT_PAGE}"));
        browser.go("transactions").see("key alpha key alpha/teller-7 done enrol");
        assert_eq!(browser.eval(&format!("{LOOKUPS}.then(it => it.length)")), 1);
        assert_eq!(shown_for(&mut browser, &stranger), json!([short(&stranger)]));
        browser.click("put 1 row").see("Signer alpha/teller-7 ");
        // A proof has the key, and no name.
        browser.click("Check payload").see("Consistent");
        assert_eq!(shown_for(&mut browser, &teller), json!([short(&teller), "alpha/teller-7"]));

        operator.ok("dgt member remove teller-7 --key admin.priv");
        browser
            .go("state/00d002")
            .see("user teller-7 alpha/teller-7 [removed], removed by alpha, role teller");
        browser.screenshots("names-users");
        browser.go("transactions").see("key alpha/teller-7 [removed] done put 1 row");
        browser.screenshots("names-transactions");

        let proxy = Proxy::to(node.client().url());
        browser.open(&proxy.url);
        let markup = json!({"data": [{"key": admin, "kind": "member", "name": "<img src=x>$&\u{202e}"}]});
        proxy.answer("/names", Reply::Json(markup));
        browser.go("container/till").see(r"Owner <img src=x>$&\u{202e}");

        browser.requests_may_fail = true;
        proxy.answer("/names", Reply::Error("404 Not Found", json!({})));
        browser.eval(&format!("performance.clearResourceTimings(); {FROM_NEXT_PAGE}"));
        browser.go("containers").eval(&format!("{LOOKUPS}.then(probe.settled)"));
        browser.see(&format!("forever {}", short(&admin)));
    }
}
