//! Dashboard tests that need only one node: hostile text, forged responses, paging, pruning and errors.

use ledger_types::proto::families::policy::EntryType;
use serde_json::{Value, json};
use tests::load::{alice, raw, set, signed};
use tests::node::{Home, Node};
use tests::replicas::follow;
use txfamilies::{bgt, identity, xcert, xo};

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::sample::{Sample, game, pay, signer, wallet};

/// A single-node network whose dashboard is open in the browser.
pub(crate) fn lone() -> (Browser, Node) {
    let mut browser = Browser::start();
    let node = Home::new().start();
    browser.open(node.client().url());
    (browser, node)
}

/// The values in one column of the table that a command prints.
fn column(node: &Node, command: &str, name: &str) -> Value {
    node.operator().json(command).as_array().unwrap().iter().map(|row| row[name].clone()).collect()
}

mod long {
    use crate::operate::dashboard::proxy::{Proxy, Reply};
    use crate::operate::dashboard::sample::genesis;

    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn a_node_that_lies_or_hangs_is_shown_as_such() {
        let (mut browser, node) = lone();
        let client = node.client();
        let sample = Sample::commit(client);
        let proxy = Proxy::to(client.url());
        browser.open(&proxy.url);
        browser.go("check").fill("textarea", "network 12").click("Trust").see("Paste the whole output");
        browser.trust(&genesis(node.home()).replace('\n', "\r\n"));

        // The proofs are genuine, but the proxy makes the page show a wrong value, and then a wrong signer.
        let mismatch = "Invalid. The proof does not match what the node shows";
        proxy.answer("/state", Reply::Json(client.get(&format!("/state?address={}", bgt::address("bob")))));
        browser.go(&format!("value/{}", bgt::address("alice"))).click("Check").see(mismatch);
        let path = format!("/transactions/{}", sample.payment);
        let mut transaction = client.get(&path);
        transaction["data"]["header"]["signer_public_key"] = json!("11".repeat(32));
        proxy.answer(&path, Reply::Json(transaction));
        browser.go(&format!("transaction/{}", sample.payment)).click("Check payload").see(mismatch);

        let mut network = client.get("/network");
        network["data"]["topology"]["clusters"][0]["validators"][0]["vote_key"] = json!(signer());
        proxy.answer("/network", Reply::Json(network));
        browser
            .go("block/1")
            .click("Check")
            .see("Invalid. This node’s network does not match your network file");

        proxy.answer("/dag", Reply::Events);
        browser.go("blocks").eval("Promise.all(document.getAnimations().map(it => it.finished))");
        browser.screenshots("loading");
        browser.see("did not answer within 10 seconds");
        proxy.forward_all();
        browser.click("Try again").see("Leader View Id");
        browser.requests_may_fail = true;
        browser
            .go(&format!("transaction/{}", "0".repeat(128)))
            .until("/Transaction Not Found There is no.*code 72/.test(probe.text())");
        browser.screenshots("error");
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn a_ledger_is_followed_from_empty_to_pruned() {
        let (mut browser, node) = lone();
        let client = node.client();
        assert!(node.greeting().contains(&format!("Dashboard: {}/dashboard/", client.url())));
        browser.see("dgt container create parts");
        browser.screenshots("network-empty");
        browser.go("state/449095").see("There are no values here");
        browser.screenshots("state-empty");

        Sample::commit(client);
        assert_eq!(column(&node, "dgt bgt history alice", "balance"), json!([64, 67, 69, 70, 100]));
        assert_eq!(
            column(&node, &format!("dgt transaction list --family xo --signer {}", signer()), "family"),
            json!(["xo", "xo"])
        );
        client.commit(&signed(&[game("lunch", xo::Action::Delete)]));
        assert_eq!(
            column(&node, &format!("dgt state history {}", xo::address("lunch")), "type"),
            json!(["DELETE", "SET", "SET"])
        );
        for page in ["block/1", "state/1cf126"] {
            browser
                .go(page)
                .click("Next")
                .until("probe.text().match(/meter-/g)?.length === 10 && !/Next|propose/.test(probe.text())");
        }
        browser.search(&signer()).see("delete game lunch");
        browser.search("dgt.protocol").see("Value 8");
        browser.search("449095").see("bob 36");
        let waiting = signed(&[pay(4).after("1".repeat(128))]);
        client.submit(std::slice::from_ref(&waiting));
        browser
            .search(&waiting.header_signature[..12])
            .see("PENDING The batch is waiting for a block. Reason The dependency");
        browser.screenshots("batch-pending");

        node.operator().ok("dgt proposal create dgt.state.keep_versions=64");
        (0..70).for_each(|n| client.commit(&signed(&[set(&format!("filler-{n}"), n)])));
        browser.go("blocks").click("Older").until("probe.control('Newer') && probe.control('0')");
        // The node answers such a date with an error.
        browser.requests_may_fail = true;
        browser.fill("[name=at]", "1999-03-01").see("did not exist at that time");
        browser.requests_may_fail = false;
        browser.search("alice").see("The history ends here");
        assert_eq!(column(&node, "dgt bgt history alice", "balance"), json!([64, 67, 69]));
        assert!(node.operator().run("dgt bgt history alice").stderr.contains("no longer kept"));
        browser.requests_may_fail = true;
        browser.fill("[name=at]", "3").see("(code 113)");
        browser.screenshots("value-pruned");
        browser.click("Show the state after block").see("Value 64");
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn markup_control_characters_and_a_mebibyte_of_text_stay_text() {
        const MARKUP: &str = "<img src=x onerror=console.error(1)>";
        let (mut browser, node) = lone();
        let client = node.client();
        let name = "=<i>\u{202e}a\u{0}\u{1b}[2J";
        let shown = r"=<i>\u{202e}a\u{0}\u{1b}[2J";
        // Stay 256 bytes below the limit of 1 MiB, to leave room for the game's board and the receipt.
        let huge = MARKUP.repeat(((1 << 20) - 256) / MARKUP.len());
        let batch = signed(&[wallet(name, 1).with_nonce(MARKUP), game(&huge, xo::Action::Create)]);
        client.commit(&batch);
        let mut unknown = pay(1);
        unknown.family_name = MARKUP.into();
        let rejected = signed(&[unknown]);
        client.decide(&rejected);
        for (page, text) in [
            ("block/1".into(), MARKUP),
            ("state/449095".into(), shown),
            ("state/5b7349".into(), MARKUP),
            (format!("search/{MARKUP}"), MARKUP),
            (format!("transactions?family={MARKUP}"), MARKUP),
            (format!("batch/{}", rejected.header_signature), MARKUP),
            (format!("value/{}", xo::address(&huge)), MARKUP),
            (format!("transaction/{}", batch.transactions[0].header_signature), shown),
            (format!("transaction/{}", batch.transactions[1].header_signature), MARKUP),
        ] {
            browser.go(&page).see(text);
            assert_eq!(browser.count("img, i"), 0, "{page}");
            assert_eq!(browser.eval(r"/[\0\x1b\u202e]/.test(document.body.textContent)"), false, "{page}");
        }
        browser.screenshots("hostile-text");
        browser.click("Check payload").see("Consistent");
        browser
            .click("Show all")
            .until(&format!("document.querySelector('.whole').textContent.length > {}", huge.len()));
        // Chromium logs every download over plain HTTP as an error.
        browser.requests_may_fail = true;
        let csv = browser.go("state/449095").click("CSV").downloaded("dgt.csv");
        assert!(csv.contains(&format!("\r\n\"'{name}\",\"1\",\"{}\"", bgt::address(name))), "{csv}");
        browser.requests_may_fail = false;
        super::super::calls::contracts_and_their_calls(&mut browser, &node, MARKUP);

        let flood = Vec::from_iter((0..10).map(|number| signed(&[raw(MARKUP, "1.0", vec![number])])));
        client.submit(&flood);
        browser.open(client.url());
        browser.see(&format!("rejected {}…", &alice().public_key().to_string()[..10]));
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn proposals_and_replicas_are_shown() {
        let (mut browser, node) = lone();
        let admin = std::fs::read_to_string(node.home().path().join("keys/admin.pub")).unwrap();
        let admin = admin.trim().rsplit(':').next().unwrap();
        node.operator()
            .ok(&format!("dgt proposal create sawtooth.settings.vote.authorized_keys={admin},{}", signer()));
        node.operator().ok("dgt proposal create sawtooth.settings.vote.approval_threshold=2");
        node.operator().ok("dgt proposal create example.fee=3");
        browser.go("state").until(&format!(
            "/2 of 2 votes.*propose example.fee = 3 1 of 2 votes {}.*accepts.*How many keys must accept/.test(probe.text())",
            &admin[..10]
        ));
        browser.screenshots("state-proposals");

        let replica = follow(&Home::new(), node.home(), node.client().url()).serve();
        browser.open(replica.client().url());
        browser.until("/REPLICA This copy.*Height 3 .*A replica receives no votes/.test(probe.text())");
        browser.screenshots("network-replica");
        // The REST documentation page has the same content security policy as the dashboard. The page has no favicon, so
        // Chromium's favicon request fails.
        browser.requests_may_fail = true;
        let docs = browser.eval("probe.control('REST').href");
        browser.chromium.call("Page.navigate", &json!({"url": docs}));
        browser.see("/state/{address}/history");
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn policies_roles_and_certificates_are_decoded_and_found_by_name() {
        let (mut browser, node) = lone();
        node.operator().ok(&format!("dgt proposal create sawtooth.identity.allowed_keys={}", signer()));
        let rules = [(EntryType::PermitKey, signer()), (EntryType::DenyKey, "*".to_owned())];
        node.client().commit(&signed(&[
            identity::Payload::policy("staff", rules).transaction(),
            identity::Payload::role("transactor.batch_signer", "staff").transaction(),
            xcert::Payload { verb: xcert::Verb::Set, owner: signer(), value: b"-----BEGIN".to_vec() }
                .transaction(),
        ]));
        browser.search("staff").see(&format!("Value permit {}, deny \"*\"", signer()));
        browser
            .search("transactor.batch_signer")
            .see("policy staff role transactor.batch_signer: policy staff");
        browser.search(&signer()).click(&format!("{}:", signer())).see("-----BEGIN add the certificate of");
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn the_network_page_shows_which_member_runs_a_validator() {
        let (mut browser, node) = lone();
        let name = node.client().status()["name"].as_str().unwrap().to_owned();
        let key = node.home().path().join("keys/admin.priv");
        node.operator().ok(&format!("dgt member set alpha --node {name} --key {}", key.display()));
        browser
            .click("Network")
            .until("document.querySelector('td[data-label=Member] a')?.textContent === 'alpha'");
    }
}
