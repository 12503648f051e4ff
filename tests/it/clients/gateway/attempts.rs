//! Attempts to make a write or an order take effect twice, or to get a wrong outcome for it.

use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::client::Outcome;
use tests::epochs::network_file;
use tests::gateway::Gateway;
use tests::load::{fresh, key_in};
use tests::membership::ADMIN;
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::network_file::begin_with;
use tests::notes::{self, NOTES};
use tests::pairs::close_at_every_mib;
use tests::pruning::{KEPT_BLOCKS, PRUNE_ALL, add_blocks, base_of, close_pair};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::wait::until;
use txfamilies::dec::ContractCall;
use txfamilies::request;

use super::bank::{
    Bank, approval_of, echo, expect, expect_saying, in_a_day, paid_call, put, put_meanwhile, send, steps,
    summary,
};
use super::tap::{Fate, Tap};

const WRITER: &str = "--key alice.priv --container prices --contract echo --order send --order hold";

/// Sends a request through a tap, and kills the gateway once it has posted the batch.
fn interrupt(bank: &Bank, gateway: &mut Gateway, fate: Fate, (path, body): (&str, &Value)) -> Tap {
    let tap = Tap::new(bank.url(), fate);
    gateway.restart_with(&format!("--url {}", tap.url));
    let request = put_meanwhile(&gateway.app(), path, body);
    tap.await_post();
    gateway.restart();
    assert!(request.join().unwrap().is_none_or(|response| response.status >= 500));
    tap
}

fn row_and_call(id: u64) -> Value {
    steps([put("prices", &json!({"id": id, "price": "1"})), echo(&json!({"n": id}))])
}

#[test]
fn i1_a_gateway_is_killed_after_signing_or_after_the_commit() {
    let bank = Bank::new().with_coin().with_prices_and_echo();
    let mut gateway = bank.gateway(WRITER);
    let payment = send(&bank.account("carol"), "1");

    for (path, body) in [("/writes?key=signed", &row_and_call(1)), ("/orders?id=signed", &payment)] {
        let tap = interrupt(&bank, &mut gateway, Fate::Swallowed, (path, body));
        let retry = expect(gateway.app().put(path, body), "200 committed");
        assert!(matches!(bank.node().outcome(&tap.deliver()), Outcome::Invalid { .. }));
        assert_eq!(expect(gateway.app().put(path, body), "200 already_done")["results"], retry["results"]);
    }
    for (path, body) in [("/writes?key=committed", &row_and_call(2)), ("/orders?id=committed", &payment)] {
        let tap = interrupt(&bank, &mut gateway, Fate::Unanswered, (path, body));
        bank.network.wait_committed(&[tap.first_batch()]);
        expect(gateway.app().put(path, body), "200 already_done");
    }
    assert_eq!(gateway.app().get("/writes?key=committed").json()["results"][0]["output"], json!({"n": 2}));
    assert_eq!((bank.count("echo"), bank.balance(&bank.account("carol"))), (2, "2".to_owned()));
}

#[test]
fn i1_two_users_of_a_role_send_each_key_and_a_removed_one_retries() {
    let bank = Bank::new().with_coin();
    bank.user.ok(&format!(
        "dgt member set alpha --no-nodes {ADMIN}
        for name in alice bob; do dgt member enrol $name.priv --role clerk {ADMIN}; done
        dgt container create prices 'id LONG PRIMARY KEY, price DECIMAL(12,2)' --as clerk --key alice.priv
        dgt dec send member:alpha:clerk 100 --tid clerk {ADMIN}"
    ));
    let mut gateways = ["alice", "bob"]
        .map(|name| bank.gateway(&format!("--key {name}.priv --as clerk --container prices --order send")));
    let requests = Vec::from_iter((0..4).flat_map(|id| {
        let row = steps([put("prices", &json!({"id": id}))]);
        [(format!("/writes?key={id}"), row), (format!("/orders?id={id}"), send(&bank.account("carol"), "1"))]
    }));
    for (path, body) in &requests {
        let both = gateways.each_ref().map(|gateway| put_meanwhile(&gateway.app(), path, body));
        let mut outcomes = both.map(|request| summary(&request.join().unwrap().unwrap()));
        outcomes.sort();
        assert_eq!(outcomes, ["200 already_done", "200 committed"], "{path}");
    }
    assert_eq!((bank.count("dgt_request"), bank.balance(&bank.account("carol"))), (4, "4".to_owned()));

    bank.user.ok(&format!("dgt member remove bob.pub {ADMIN}"));
    gateways[1].restart();
    for (path, body) in &requests[..2] {
        expect(gateways[1].app().put(path, body), "200 already_done");
        let new = gateways[1].app().put(&format!("{path}-new"), body);
        assert!((400..500).contains(&new.status), "{new:?}");
    }
}

#[test]
fn a_post_that_was_held_back_may_commit_after_a_rejection_but_not_after_delete() {
    let bank = Bank::new().with_coin().with_prices_and_echo();
    let mut gateway = bank.gateway(WRITER);
    let carol = bank.account("carol");
    for (id, is_cancelled) in [(1, true), (2, false)] {
        let new_row =
            steps([json!({"put": {"container": "prices", "rows": [{"id": id}], "if_absent": true}})]);
        let cases = [
            (
                (format!("/writes?key={id}"), new_row),
                (format!("container put prices id={id} --key alice.priv"), "422 rejected conflict"),
                format!("container delete prices {id} --key alice.priv"),
            ),
            (
                (format!("/orders?id={id}"), send(&carol, "60")),
                (
                    format!("dec send bob.pub 50 --tid away-{id} --key alice.priv"),
                    "422 rejected insufficient_funds",
                ),
                format!("dec send alice.pub 50 --tid back-{id} --key bob.priv"),
            ),
        ];
        for ((path, body), (hinder, rejection), undo) in cases {
            let tap = interrupt(&bank, &mut gateway, Fate::Swallowed, (&path, &body));
            bank.user.ok(&format!("dgt {hinder}"));
            expect(gateway.app().put(&path, &body), rejection);
            bank.user.ok(&format!("dgt {undo}"));
            if is_cancelled {
                expect(gateway.app().delete(&path), "200 cancelled");
            }
            let has_committed = bank.node().outcome(&tap.deliver()) == Outcome::Committed;
            assert_eq!(has_committed, !is_cancelled, "{path}");
            expect(gateway.app().get(&path), if is_cancelled { "409 cancelled" } else { "200 already_done" });
        }
    }
    assert_eq!((bank.rows("prices").len(), bank.balance(&carol)), (1, "60".to_owned()));
}

#[test]
fn a_retry_with_other_content_gets_409_and_with_another_row_version_200() {
    let bank = Bank::new().with_coin().with_prices_and_echo();
    let gateway = bank.gateway(&bank.create_deals(bank.url()));
    let (dealer, app) = (gateway.app(), gateway.add("alice", WRITER));
    let (carol, until_ms) = (bank.account("carol"), in_a_day());
    let hold = |until_ms: u64| json!({"order": {"verb": "hold", "to": carol, "amount": "1", "until_ms": until_ms.to_string()}});
    let price = |price| steps([put("prices", &json!({"id": 1, "price": price}))]);
    let deal = |price| steps([put("deals", &json!({"id": "D", "price": price}))]);
    for (caller, path, first, other, code) in [
        (&app, "/orders?id=amount", send(&carol, "1"), send(&carol, "1.01"), "transfer_id_used"),
        (&app, "/orders?id=end", hold(until_ms), hold(until_ms + 1), "transfer_id_used"),
        (&app, "/writes?key=row", price("1"), price("1.01"), "key_used"),
        (&app, "/writes?key=call", steps([echo(&json!(1))]), steps([echo(&json!(2))]), "key_used"),
        (&dealer, "/writes?key=private", deal(1), deal(2), "key_used"),
    ] {
        expect(caller.put(path, &first), "200 committed");
        assert_eq!(expect(caller.put(path, &other), &format!("409 refused {code}"))["results"], Value::Null);
        expect(caller.put(path, &first), "200 already_done");
    }
    expect(dealer.put("/writes?key=later", &deal(3)), "200 committed");
    expect(dealer.put("/writes?key=private", &deal(1)), "409 refused not_comparable");

    for expected in ["200 committed", "200 already_done"] {
        let mut conditional = price("2");
        conditional["steps"][0]["put"]["if_versions"] = json!([bank.rows("prices")[0]["version"]]);
        expect(app.put("/writes?key=version", &conditional), expected);
    }
}

#[test]
fn an_approval_after_the_maker_has_withdrawn_enters_no_order() {
    let bank = Bank::new().with_coin();
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    let tap = Tap::new(bank.url(), Fate::Stalled);
    let checker = bank.gateway_at(&tap.url, &format!("--key bob.priv --account {joint} --order send"));
    let maker = |command: &str| bank.user.ok(&format!("dgt dec {command} --by {joint} --key alice.priv"));
    let enter = |id: &str| {
        maker(&format!("send carol.pub 1 --tid {id} --for-approval"));
        approval_of(&bank.pending(&joint)[0])
    };

    // The maker withdraws after the gateway has checked that the order is pending.
    let request = put_meanwhile(&checker.app(), "/orders?id=racing", &enter("racing"));
    tap.await_post();
    maker("cancel racing --withdraw");
    tap.set(Fate::Passed);
    expect(request.join().unwrap().unwrap(), "409 refused not_pending");
    assert!(bank.pending(&joint).is_empty());

    for (id, stop, code) in
        [("withdrawn", "cancel --withdraw", "not_pending"), ("rejected", "reject", "transfer_id_cancelled")]
    {
        let approval = enter(id);
        maker(&format!("{stop} {id}"));
        expect(checker.app().put(&format!("/orders?id={id}"), &approval), &format!("409 refused {code}"));
        assert!(bank.pending(&joint).is_empty());
    }
    assert_eq!(bank.balance(&joint), "100");
}

#[test]
fn an_earlier_approval_does_not_enter_a_withdrawn_order_anew() {
    let bank = Bank::new().with_coin();
    let joint = bank.open_joint("joint", 3, "alice.pub bob.pub carol.pub");
    let tap = Tap::new(bank.url(), Fate::Stalled);
    let checker = bank.gateway_at(&tap.url, &format!("--key bob.priv --account {joint} --order send"));
    bank.user.ok(&format!("dgt dec send carol.pub 1 --tid a --for-approval --by {joint} --key alice.priv"));
    let request = put_meanwhile(&checker.app(), "/orders?id=a", &approval_of(&bank.pending(&joint)[0]));
    tap.await_post();
    bank.user.ok(&format!("dgt dec cancel a --withdraw --by {joint} --key alice.priv"));
    tap.set(Fate::Passed);
    expect(request.join().unwrap().unwrap(), "409 refused not_pending");
    assert!(bank.pending(&joint).is_empty());
}

#[test]
fn the_retry_of_a_paid_call_that_has_left_its_coins_is_already_done() {
    let bank = Bank::new().with_coin();
    bank.deploy_idle_shop("shop");
    let gateway = bank.gateway("--key alice.priv --order pay_contract --contract shop");
    let (app, body) = (gateway.app(), paid_call("shop", "8", in_a_day()));
    expect(app.put("/orders?id=a", &body), "200 committed");
    assert_eq!(expect(app.put("/orders?id=a", &body), "200 already_done")["results"][0]["output"], 8);
    expect(app.get("/orders?id=a"), "200 already_done");
    assert_eq!(bank.count("shop"), 1);
}

#[test]
fn two_owners_who_enter_a_paid_call_at_once_get_200_only_if_the_call_ran() {
    let bank = Bank::new().with_coin();
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    let call = ContractCall { contract: "shop".into(), version: "1.0".into(), payload: b"buy".into() };
    bank.deploy_shop("shop", &joint, call.hold_name());
    let flags = format!("--account {joint} --order pay_contract --contract shop");
    let alice = bank.gateway(&format!("--key alice.priv {flags}"));
    let mut bob = bank.gateway(&format!("--key bob.priv {flags}"));

    // Bob finds no pending order, so he signs a mere approval. Alice's comes first, and his then makes the hold.
    let mut race = |path: &str, body: &Value| {
        let tap = Tap::new(bank.url(), Fate::Stalled);
        bob.restart_with(&format!("--url {}", tap.url));
        let request = put_meanwhile(&bob.app(), path, body);
        tap.await_post();
        expect(alice.app().put(path, body), "202 awaiting_approval");
        tap.set(Fate::Passed);
        request.join().unwrap().unwrap()
    };
    let good = paid_call("shop", "buy", in_a_day());
    assert_eq!(expect(race("/orders?id=good", &good), "200 committed")["results"][0]["output"], 7);
    assert_eq!(
        expect(alice.app().put("/orders?id=good", &good), "200 already_done")["results"][0]["output"],
        7
    );

    // The contract finds no hold for this call, and is rejected.
    let bad = paid_call("shop", "something else", in_a_day());
    expect_saying(race("/orders?id=bad", &bad), "503 unknown", "the coins are held");
    expect(alice.app().put("/orders?id=bad", &bad), "409 refused held_without_call");
    expect(alice.app().get("/orders?id=bad"), "409 refused held_without_call");
    assert_eq!(bank.count("shop"), 1);
}

#[test]
fn nothing_is_sent_to_a_node_that_is_no_holder_or_to_a_strangers_container() {
    let bank = Bank::new().with_prices_and_echo();
    let home = bank.network.home(0);
    let replica = follow(&home.beside("replica"), home, bank.url()).serve();
    let tap = Tap::new(replica.client().url(), Fate::Passed);
    let flags = bank.create_deals(bank.url());
    replica.client().wait_same_head(bank.node());
    replica.client().wait_ready();
    let deal = steps([put("deals", &json!({"id": "D", "note": "public", "price": 1}))]);
    let gateway = bank.impatient_gateway_at(&tap.url, &flags);
    expect_saying(gateway.app().put("/writes?key=a", &deal), "403 refused node", "nothing was sent");
    assert_eq!(tap.post_count(), 0);

    let tap = Tap::new(bank.url(), Fate::Passed);
    let gateway = bank.gateway_at(&tap.url, WRITER);
    expect(gateway.app().put("/writes?key=before", &row_and_call(1)), "200 committed");
    bank.user.ok("dgt container drop prices --key alice.priv
        dgt container create prices 'id LONG PRIMARY KEY, price DECIMAL(12,2)' --writer '*' --key bob.priv");
    let posts = tap.post_count();
    expect(gateway.app().put("/writes?key=after", &row_and_call(2)), "403 refused wrong_owner");
    expect(gateway.app().put("/writes?key=before", &row_and_call(1)), "409 refused not_comparable");
    assert_eq!(tap.post_count(), posts);
}

#[test]
fn a_retry_at_a_lagging_or_pruned_node_is_done_or_unknown() {
    let network = Testnet::create(1, 1);
    close_at_every_mib(network.home(0));
    let mut bank = Bank::of(network).with_coin().with_prices_and_echo();
    let (link, home) = (Tap::new(bank.url(), Fate::Passed), bank.network.home(0));
    let lagging = follow(&home.beside("lagging"), home, &link.url).serve();
    lagging.client().wait_same_head(bank.node());
    lagging.client().wait_ready();
    link.set(Fate::Cut);

    let gateway = bank.gateway(WRITER);
    let requests = [("/writes?key=a", row_and_call(1)), ("/orders?id=a", send(&bank.account("carol"), "1"))];
    let behind = bank.impatient_gateway_at(lagging.client().url(), WRITER);
    let mut retries = Vec::new();
    for (path, body) in &requests {
        expect(gateway.app().put(path, body), "200 committed");
        retries.push(put_meanwhile(&behind.app(), path, body));
    }
    expect(behind.app().get("/writes?key=a"), "503 unknown");
    for retry in retries {
        expect(retry.join().unwrap().unwrap(), "503 unknown");
    }

    let base = close_pair(bank.node());
    add_blocks(bank.node(), KEPT_BLOCKS);
    bank.network.stop(0);
    bank.network.home(0).on_folder(PRUNE_ALL).ok();
    bank.network.start_node(0);
    bank.network.wait_ready();
    assert_eq!(base_of(bank.node()), Some(base));
    let [write, _] = requests.map(|(path, body)| expect(gateway.app().put(path, &body), "200 already_done"));
    assert_eq!(write["results"], Value::Null);
    assert_eq!((bank.count("echo"), bank.balance(&bank.account("carol"))), (0, "1".to_owned()));
}

#[test]
fn a_retry_at_a_restored_node_is_unknown_until_the_node_has_caught_up() {
    let mut bank = Bank::of(Testnet::create(1, 4)).with_prices_and_echo();
    let flags = "--key alice.priv --container prices --contract echo";
    let (gateway, url) = (bank.gateway(flags), bank.network.client(3).url().to_owned());
    let impatient = bank.impatient_gateway_at(&url, flags);
    let patient = bank.gateway_at(&url, flags);
    bank.network.wait_same_head();
    bank.network.stop(3);
    let (data, backup) = (bank.network.home(3).data(), bank.user.file("backup"));
    bank.user.copy(&data, &backup);
    bank.network.start_node(3);
    let first = expect(gateway.app().put("/writes?key=a", &row_and_call(1)), "200 committed");

    bank.network.stop_all();
    std::fs::remove_dir_all(&data).unwrap();
    bank.user.copy(&backup, &data);
    bank.network.start_node(3);
    expect(impatient.app().put("/writes?key=a", &row_and_call(1)), "503 unknown");
    bank.network.start_all();
    let retry = until(
        "the retry is decided",
        || patient.app().put("/writes?key=a", &row_and_call(1)),
        |response| response.status < 500,
    );
    assert_eq!(expect(retry, "200 already_done")["results"], first["results"]);
    assert_eq!(bank.count("echo"), 1);
}

#[test]
fn nobody_else_can_use_up_a_signers_key() {
    let bank = Bank::new().with_prices_and_echo();
    let gateway = bank.gateway(WRITER);
    let bob = gateway.add("bob", "--key bob.priv --contract echo");
    expect(bob.put("/writes?key=used", &steps([echo(&json!(1))])), "200 committed");
    expect(bob.delete("/writes?key=cancelled"), "200 cancelled");

    let alice = bank.user.read("alice.pub").trim().parse().unwrap();
    let forged = request::Payload { key: "forged".parse().unwrap(), request: None };
    let bobs_key = key_in(Curve::Ed25519, &bank.user.file("bob.priv"));
    bank.node().rejection(&fresh(&bobs_key, [forged.transaction(&alice)]));
    notes::deploy(&bank.network, "notes", &notes::module(NOTES));
    let note = notes::note("notes", b's', request::address(&alice, &forged.key), "x");
    bank.node().rejection(&fresh(&bobs_key, [note]));

    for (id, key) in (1..).zip(["used", "cancelled", "forged"]) {
        expect(gateway.app().put(&format!("/writes?key={key}"), &row_and_call(id)), "200 committed");
    }
}

#[test]
fn under_protocol_6_nothing_is_signed_until_the_vote() {
    let network = Testnet::create(1, 1);
    begin_with(&network_file(network.home(0)), 6);
    let bank = Bank::of(network);
    let admin = Payer::voter_of(&bank.network);
    let funding = [emission(admin.account), payout(bank.account("alice").parse().unwrap(), 100)];
    commit_everywhere(&bank.network, &batches(funding.map(|command| admin.gives(command))));
    let gateway = bank.gateway(WRITER);
    let (app, vote) = (gateway.app(), "dgt proposal create dgt.protocol=7");
    let (payment, height) = (send(&bank.account("carol"), "1"), bank.node().head().height);
    expect_saying(app.put("/writes?key=a", &row_and_call(1)), "422 refused invalid", vote);
    expect_saying(app.put("/orders?id=a", &payment), "422 refused invalid", vote);
    for path in ["/writes?key=a", "/orders?id=a"] {
        expect_saying(app.delete(path), "422 refused invalid", vote);
    }
    assert_eq!(bank.node().head().height, height);

    bank.user.ok(&format!("{vote} {ADMIN}"));
    let _bank = bank.with_prices_and_echo();
    expect(app.put("/writes?key=a", &row_and_call(1)), "200 committed");
    expect(app.put("/orders?id=a", &payment), "200 committed");
}

#[test]
fn an_epcis_event_id_is_a_key_from_protocol_8_on_and_takes_effect_once() {
    let hash = "df7bb3c352fef055578554f09f5e2aa41782150ced7bd0b8af24dd3ccb30ba69";
    let event_id = format!("ni:///sha-256;{hash}?ver=CBV2.0");
    assert_eq!(event_id.len(), 89);
    let path = format!("/writes?key=ni%3A%2F%2F%2Fsha-256%3B{hash}%3Fver%3DCBV2.0");

    let network = Testnet::create(1, 1);
    begin_with(&network_file(network.home(0)), 7);
    let bank = Bank::of(network).with_coin().with_prices_and_echo();
    let gateway = bank.gateway(&format!("{WRITER} --order pay_contract"));
    let (app, vote) = (gateway.app(), "dgt proposal create dgt.protocol=8");
    expect(app.put("/writes?key=short", &row_and_call(1)), "200 committed");
    let height = bank.node().head().height;
    expect_saying(app.put(&path, &row_and_call(2)), "422 refused invalid", vote);
    expect_saying(app.delete(&path), "422 refused invalid", vote);
    assert_eq!(bank.node().head().height, height);

    bank.user.ok(&format!("{vote} {ADMIN}"));
    let paid = json!({"call": {"contract": "echo", "payload": {}, "pay": {"amount": "1"}}});
    expect_saying(app.put(&path, &steps([paid])), "422 refused invalid", "Give the hold a name");
    let first = expect(app.put(&path, &row_and_call(2)), "200 committed");
    assert_eq!(first["key"], event_id);
    for response in [app.put(&path, &row_and_call(2)), app.get(&path)] {
        let repeat = expect(response, "200 already_done");
        assert_eq!(repeat["transaction_id"], first["transaction_id"]);
        assert_eq!(repeat["results"], first["results"]);
    }
    expect(app.put(&path, &row_and_call(3)), "409 refused key_used");
}
