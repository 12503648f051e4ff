//! `/orders`: every verb, makers and checkers, and what the gateway refuses to sign.

use std::ffi::OsString;

use serde_json::{Value, json};
use tests::front;
use tests::gateway::{Caller, Gateway};
use tests::membership::ADMIN;
use tests::pruning::text;
use tests::tools::at_another_time;
use txfamilies::dec::ContractCall;

use super::bank::{Bank, approval_of, echo, expect, expect_saying, in_a_day, paid_call, send, steps};
use super::tap::{Fate, Tap};

const VERBS: &str = "send burn hold release refund token_define token_mint token_transfer token_burn offer accept \
                     opts govern run pay_contract";

fn all_verbs() -> String {
    String::from_iter(VERBS.split(' ').map(|verb| format!(" --order {verb}")))
}

/// The gateways of Alice and Bob, the two owners of the account that is returned.
fn maker_and_checker(bank: &Bank, flags: &str) -> (String, [Gateway; 2]) {
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    let gateway = |name| bank.gateway(&format!("--key {name}.priv --account {joint} {flags}"));
    let gateways = ["alice", "bob"].map(gateway);
    (joint, gateways)
}

#[test]
fn a_checker_approves_every_verb_by_sending_back_what_it_has_read() {
    let bank = Bank::new().with_coin();
    let (joint, [maker, checker]) = maker_and_checker(&bank, &format!("--contract shop {}", all_verbs()));
    let (carol, until_ms) = (bank.account("carol"), in_a_day().to_string());
    let enter_and_approve = |id: &str, body: &Value| {
        let path = format!("/orders?id={id}");
        for _ in 0..2 {
            let entered = expect(maker.app().put(&path, body), "202 awaiting_approval");
            assert_eq!([&entered["approvals"], &entered["approvals_needed"]], [1, 2]);
        }
        let approval = approval_of(&bank.pending(&joint)[0]);
        let mut first = expect(checker.app().put(&path, &approval), "200 committed");
        first["outcome"] = "already_done".into();
        first["first_time_ms"] = maker.app().get(&path).json()["first_time_ms"].take();
        assert!(first["first_time_ms"].is_string(), "{first}");
        assert_eq!(expect(checker.app().put(&path, &approval), "200 already_done"), first);
        assert_eq!(expect(maker.app().put(&path, body), "200 already_done"), first);
        assert_eq!(
            expect(maker.app().get(&path), "200 already_done")["transaction_id"],
            first["transaction_id"]
        );
        first
    };
    let hold = json!({"verb": "hold", "to": carol, "amount": "2", "until_ms": until_ms});
    for (id, order) in [
        ("send", json!({"verb": "send", "to": carol, "amount": "1.50"})),
        ("h1", hold.clone()),
        ("release", json!({"verb": "release", "name": "h1", "payer": joint, "payee": carol})),
        (
            "gold",
            json!({"verb": "token_define", "token": "GLD", "kind": "fungible", "decimals": 2, "cap": "50"}),
        ),
        ("mint", json!({"verb": "token_mint", "token": "GLD", "amount": "10.25", "to": joint})),
        ("give", json!({"verb": "token_transfer", "token": "GLD", "amount": "1", "to": carol})),
        ("melt", json!({"verb": "token_burn", "token": "GLD", "amount": "0.25"})),
        ("certs", json!({"verb": "token_define", "token": "CERT", "kind": "unique"})),
        ("item", json!({"verb": "token_mint", "token": "CERT", "name": "C-1", "to": joint})),
        ("opts", json!({"verb": "opts", "limit": "90", "spend_period": 0, "on": true})),
    ] {
        assert_eq!(enter_and_approve(id, &json!({"order": order}))["transfer_status"], "done", "{id}");
    }
    let offer = json!({"verb": "offer", "token": "CERT", "name": "C-1", "price": "3", "to": carol, "until_ms": until_ms});
    assert_eq!(enter_and_approve("sale", &json!({"order": offer}))["transfer_status"], "offered");
    let call = ContractCall { contract: "shop".into(), version: "1.0".into(), payload: b"buy".into() };
    bank.deploy_shop("shop", &joint, call.hold_name());
    assert_eq!(enter_and_approve("call", &paid_call("shop", "buy", in_a_day()))["results"][0]["output"], 7);
    enter_and_approve("h2", &json!({"order": hold}));

    let buyer = maker.add("carol", &format!("--key carol.priv {}", all_verbs()));
    let accept =
        json!({"verb": "accept", "token": "CERT", "name": "C-1", "price": "3", "to": joint, "offer": "sale"});
    expect(buyer.put("/orders?id=buy", &json!({"order": accept})), "200 committed");
    assert_eq!(expect(maker.app().get("/orders?id=sale"), "200 already_done")["transfer_status"], "done");
    let made_by = maker.app().get("/orders?id=h2").json()["transaction_id"].take();
    let refund = |amount: &str| {
        json!({"order": {"verb": "refund", "name": "h2", "payer": joint, "payee": carol, "made_by": made_by,
            "amount": amount}})
    };
    expect_saying(
        buyer.put("/orders?id=back", &refund("1")),
        "422 refused invalid",
        "has the amount 2, not 1",
    );
    expect(buyer.put("/orders?id=back", &refund("2")), "200 committed");
    expect(buyer.put("/orders?id=back", &refund("2.0")), "200 already_done");
    expect(buyer.put("/orders?id=back", &refund("1")), "409 refused transfer_id_used");
    assert_eq!([bank.balance(&joint), bank.balance(&carol)], ["94.5", "0.5"]);

    let admin = maker.add("admin", &format!("{ADMIN} {}", all_verbs()));
    let freeze = json!({"order": {"verb": "govern", "account": carol, "frozen": true}});
    expect(admin.put("/orders?id=freeze", &freeze), "200 committed");
    expect(buyer.put("/orders?id=late", &send(&joint, "0.5")), "422 rejected account_blocked");
    let burn = json!({"order": {"verb": "burn", "amount": "1"}});
    expect_saying(admin.put("/orders?id=burn", &burn), "422 rejected rule", "burn");
}

#[test]
fn i3_no_field_of_an_order_is_ignored_and_i4_a_payee_is_an_account() {
    let bank = Bank::new().with_coin();
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    let carol = bank.account("carol");
    bank.user.ok(&format!(
        "dgt dec send carol.pub 1 --by {joint} --tid small --for-approval --key alice.priv
        dgt dec send carol.pub 90 --by {joint} --tid large --for-approval --key alice.priv"
    ));
    let listed = |id: &str| bank.pending(&joint).into_iter().find(|item| item["id"] == id).unwrap();
    let (small, large) = (listed("small"), listed("large"));
    let tap = Tap::new(bank.url(), Fate::Passed);
    let gateway = bank.gateway_at(&tap.url, &format!("--key bob.priv --account {joint} {}", all_verbs()));
    let app = gateway.app();

    let call_hold = format!("call-{}", "0".repeat(56));
    for (change, words) in [
        (json!({"token": "GLD"}), "the verb send has no field token"),
        (json!({"until_ms": "1"}), "the verb send has no field until_ms"),
        (json!({"tid": "x"}), "unknown field `tid`"),
        (json!({"text": large["order"]["text"]}), "order.text does not fit"),
        (json!({"encoded": large["order"]["encoded"]}), "order.encoded does not fit"),
        (json!({"amount": "90", "text": null}), "order.encoded does not fit"),
        (json!({"amount": true}), "order.amount: the value is not a number"),
        (json!({"amount": null}), "needs the field amount"),
        (json!({"to": "member:alpha"}), "order.to"),
        (json!({"to": bank.user.read("carol.pub").trim()}), "order.to"),
        (json!({"verb": "pay"}), "does not sign the verb pay"),
        (json!({"verb": "target"}), "does not sign the verb target"),
        (json!({"verb": "cancel"}), "unknown verb"),
        (json!({"verb": "token_transfer", "token": "GLD", "price": "5"}), "use the verb offer"),
        (
            json!({"verb": "token_mint", "token": "GLD", "name": "x"}),
            "exactly one of the fields amount and name",
        ),
        (json!({"verb": "hold", "until_ms": "1", "name": call_hold}), "needs that call"),
    ] {
        let mut body = approval_of(&small);
        body["order"].as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        expect_saying(app.put("/orders?id=small", &body), "400 refused invalid", words);
    }
    let twice = format!(r#"{{"order": {{"verb": "send", "to": "{carol}", "amount": "1", "amount": "90"}}}}"#);
    expect_saying(app.send("PUT", "/orders?id=small", &twice), "400 refused invalid", "duplicate field");
    expect_saying(app.put("/orders?id=P+%201", &send(&carol, "1")), "400 refused invalid", "%2B");
    assert_eq!(expect(app.get("/orders?id=P%2B%201"), "404 unused")["id"], "P+ 1");
    let mut with_call = paid_call("shop", "buy", in_a_day());
    with_call["order"]["to"] = carol.as_str().into();
    expect_saying(app.put("/orders?id=new", &with_call), "400 refused invalid", "not the hold for this call");
    with_call["order"] = small["order"].clone();
    expect_saying(app.put("/orders?id=new", &with_call), "400 refused invalid", "not the hold for this call");

    // A checker that has read one order cannot approve another.
    let mut swapped = approval_of(&small);
    expect(app.put("/orders?id=large", &swapped), "409 refused not_pending");
    swapped["approves"] = large["transaction_id"].clone();
    expect(app.put("/orders?id=large", &swapped), "409 refused transfer_id_pending");
    assert_eq!(tap.post_count(), 0);
}

#[test]
fn an_order_that_fails_or_is_rejected_has_the_status_of_what_happened() {
    let bank = Bank::new().with_coin();
    let (joint, [maker, checker]) = maker_and_checker(&bank, "--order send");
    let (maker, checker, carol) = (maker.app(), checker.app(), bank.account("carol"));
    expect(maker.put("/orders?id=a", &send(&carol, "101")), "422 rejected insufficient_funds");
    expect_saying(
        maker.put("/orders?id=a", &send(&joint, "1")),
        "422 refused invalid",
        "the payee is the payer",
    );
    expect(maker.get("/orders?id=a"), "404 unused");

    for id in ["a", "b"] {
        expect(maker.put(&format!("/orders?id={id}"), &send(&carol, "60")), "202 awaiting_approval");
    }
    expect(maker.put("/orders?id=a", &send(&carol, "61")), "409 refused transfer_id_pending");
    let listed = |id: &str| bank.pending(&joint).into_iter().find(|item| item["id"] == id).unwrap();
    expect(checker.put("/orders?id=a", &approval_of(&listed("a"))), "200 committed");
    let approval = approval_of(&listed("b"));
    let blocked = expect(checker.put("/orders?id=b", &approval), "422 rejected insufficient_funds");
    assert_eq!(blocked["transfer_status"], "pending");
    expect(checker.get("/orders?id=b"), "202 awaiting_approval");

    for _ in 0..2 {
        expect(checker.delete("/orders?id=b&reason=too%20much"), "200 cancelled");
    }
    let transfer = bank.node().get(&format!("/dec/accounts/{joint}/transfer?id=b"));
    assert_eq!(transfer["data"]["rejections"][0]["reason"], "too much");
    expect(maker.get("/orders?id=b"), "409 cancelled");
    expect(maker.put("/orders?id=b", &send(&carol, "1")), "409 refused transfer_id_cancelled");
    expect(checker.delete("/orders?id=a"), "409 refused too_late");
    assert_eq!(bank.balance(&joint), "40");

    // One checker cannot stop an order of an account that needs 2 of 3 owners.
    let board = bank.open_joint("board", 2, "alice.pub bob.pub carol.pub");
    bank.user.ok(&format!("dgt dec send alice.pub 1 --by {board} --tid c --for-approval --key alice.priv"));
    let member = bank.gateway(&format!("--key carol.priv --account {board} --order send"));
    expect(member.app().delete("/orders?id=c"), "202 awaiting_approval");
}

#[test]
fn i2_a_token_signs_and_rejects_only_its_verbs_for_its_account() {
    let bank = Bank::new().with_coin();
    let (joint, [maker, checker]) = maker_and_checker(&bank, "--order send --order pay_contract");
    let carol = bank.account("carol");
    let minter = checker.add("minter", &format!("--key bob.priv --account {joint} --order token_mint"));
    let reader = checker.add("reader", &format!("--key bob.priv --account {joint}"));
    expect(maker.app().put("/orders?id=a", &send(&carol, "1")), "202 awaiting_approval");
    let approval = approval_of(&bank.pending(&joint)[0]);
    for caller in [&minter, &reader] {
        expect(caller.put("/orders?id=a", &approval), "403 refused not_allowed");
        expect(caller.delete("/orders?id=a"), "403 refused not_allowed");
    }
    expect(reader.delete("/orders?id=unused"), "403 refused not_allowed");
    let call = paid_call("shop", "buy", in_a_day());
    expect_saying(maker.app().put("/orders?id=b", &call), "403 refused not_allowed", "contract \"shop\"");
    let mut of_another = send(&carol, "1");
    of_another["order"]["account"] = bank.account("alice").into();
    expect(maker.app().put("/orders?id=b", &of_another), "400 refused invalid");
    assert_eq!(bank.pending(&joint).len(), 1);

    // A caller that has lost its right must not conclude that the order is unpaid.
    expect(checker.app().put("/orders?id=a", &approval), "200 committed");
    expect(minter.put("/orders?id=a", &approval), "200 already_done");
    assert_eq!([bank.balance(&joint), bank.balance(&bank.account("alice"))], ["99", "100"]);
}

#[test]
fn the_id_of_a_split_run_stands_for_all_parts_and_only_a_right_to_runs_can_stop_one() {
    let bank = Bank::new().with_coin();
    let (joint, carol) = (bank.open_joint("joint", 2, "alice.pub bob.pub"), bank.account("carol"));
    let lines = String::from_iter((1..=501).map(|line| format!("{carol},0.01,line-{line}\n")));
    bank.user.save("run.csv", format!("to,amount,id\n{lines}"));
    bank.user.ok(&format!("dgt dec run run.csv --tid pay --for-approval --by {joint} --key alice.priv"));
    let flags = |right: &str| format!("--key bob.priv --account {joint} --order {right}");
    let gateway = bank.gateway(&flags("run"));
    let (checker, sender) = (gateway.app(), gateway.add("sender", &flags("send")));

    let first = bank.pending(&joint).into_iter().find(|item| item["id"] == "pay").unwrap();
    expect(checker.put("/orders?id=pay", &approval_of(&first)), "200 committed");
    expect_saying(checker.get("/orders?id=pay"), "202 awaiting_approval", "1 of the run's 2 parts");
    for id in ["pay", "pay.2", "line-501"] {
        expect_saying(sender.delete(&format!("/orders?id={id}")), "403 refused not_allowed", "right run");
    }
    expect(sender.delete("/orders?id=unrelated"), "200 cancelled");
    expect(gateway.add("stopper", &flags("reject")).delete("/orders?id=pay"), "409 incomplete too_late");
    expect(checker.get("/orders?id=pay"), "409 incomplete");
}

#[test]
fn i4_no_node_chooses_the_network_or_the_lines_of_a_run() {
    let bank = Bank::new().with_coin().with_prices_and_echo();
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    let (alice, carol) = (bank.account("alice"), bank.account("carol"));

    let foreign = bank.network.home(0).beside("foreign").start();
    let tap = Tap::new(foreign.client().url(), Fate::Passed);
    let misled = bank.impatient_gateway_at(&tap.url, "--key alice.priv --order send --contract echo");
    expect(misled.app().put("/orders?id=a", &send(&carol, "1")), "503 unknown");
    expect(misled.app().put("/writes?key=a", &steps([echo(&json!(1))])), "503 unknown");
    assert_eq!(tap.post_count(), 0);

    for id in ["paid", "stopped"] {
        bank.user.save("run.csv", format!("to,amount,id\n{carol},1,{id}-1\n{carol},2,{id}-2\n"));
        bank.user.ok(&format!("dgt dec run run.csv --tid {id} --for-approval --by {joint} --key alice.priv"));
    }
    let listed = bank.pending(&joint).into_iter().find(|item| item["id"] == "paid").unwrap();
    let (approval, flags) = (approval_of(&listed), format!("--key bob.priv --account {joint} --order run"));
    let tap = Tap::new(bank.url(), Fate::Passed);
    let (node, payee, thief) = (tap.url.clone(), carol.clone(), alice);
    let liar = front::serve(move |request| {
        let response = request.pass_to(&node);
        if !request.target().contains("/run?") {
            return response;
        }
        String::from_utf8(response).unwrap().replace(&payee, &thief).into_bytes()
    });
    let deceived = bank.gateway_at(&liar, &flags);
    let response = deceived.app().put("/orders?id=paid", &approval);
    expect_saying(response, "503 unknown", "the lines are not those of the run");
    assert_eq!(tap.post_count(), 0);

    let checker = bank.gateway(&flags);
    for (field, value) in [("total", json!("2")), ("count", json!(1)), ("id", json!("stopped"))] {
        let mut changed = approval.clone();
        changed["run"][field] = value;
        expect_saying(checker.app().put("/orders?id=paid", &changed), "400 refused invalid", field);
    }
    expect(checker.app().put("/orders?id=paid", &json!({"run": listed["run"]})), "400 refused invalid");
    expect(checker.app().put("/orders?id=paid", &approval), "200 committed");
    expect(checker.app().put("/orders?id=paid", &approval), "200 already_done");
    expect(checker.app().delete("/orders?id=stopped"), "200 cancelled");
    assert_eq!(bank.balance(&carol), "3");
}

#[test]
fn i5_a_gateway_with_two_owners_signs_no_order_unless_that_is_allowed() {
    let bank = Bank::new().with_coin().with_prices_and_echo();
    let joint = bank.open_joint("joint", 2, "alice.pub bob.pub");
    let payment = send(&bank.account("carol"), "1");
    let flags = format!("--account {joint} --order send --order pay_contract --contract echo");
    let mut gateway = bank.gateway(&format!("--key alice.priv {flags}"));
    expect(gateway.app().put("/orders?id=a", &payment), "202 awaiting_approval");

    let second = gateway.add("second", &format!("--key bob.priv {flags}"));
    expect(second.put("/orders?id=a", &payment), "403 refused several_owners");
    expect(gateway.app().put("/orders?id=b", &payment), "403 refused several_owners");
    let paying = steps([json!({"call": {"contract": "echo", "payload": 1, "pay": {"amount": "1"}}})]);
    expect(second.put("/writes?key=a", &paying), "403 refused several_owners");
    assert_eq!(bank.balance(&joint), "100");
    // The consortium's account has owners before it has a record.
    bank.user.ok(&format!("dgt dec appoint --signers 2 alice.pub bob.pub {ADMIN}"));
    let consortium = bank.node().get("/dec")["data"]["consortium"].take();
    let signer =
        gateway.add("signer", &format!("--key bob.priv --account {} --order send", text(&consortium)));
    expect(signer.put("/orders?id=a", &payment), "403 refused several_owners");
    // Other accounts are not concerned.
    let own = gateway.add("own", "--key alice.priv --order send");
    expect(own.put("/orders?id=a", &payment), "200 committed");

    gateway.configure("allow_several_owners = true");
    gateway.restart();
    expect(Caller::new(&gateway.url(), second.token()).put("/orders?id=a", &payment), "200 committed");
}

#[test]
#[ignore = "needs faketime"]
fn an_id_is_permanent_and_one_that_has_lapsed_is_not_comparable() {
    let mut bank = Bank::new().with_coin();
    let carol = bank.account("carol");
    let (flags, payment) = ("--key alice.priv --order send", send(&carol, "10"));
    bank.user.ok("dgt dec send carol.pub 10 --tid rent --once=false --key alice.priv");
    let rent = bank.node().get(&format!("/dec/accounts/{}/transfer?id=rent", bank.account("alice")));
    let paid_ms = &rent["data"]["execution"]["time_ms"];
    let today = bank.gateway(flags);
    assert_eq!(
        expect(today.app().put("/orders?id=invoice", &payment), "200 committed")["first_time_ms"],
        Value::Null
    );
    assert_eq!(
        &expect(today.app().put("/orders?id=rent", &payment), "200 already_done")["first_time_ms"],
        paid_ms
    );
    drop(today);

    bank.network.stop(0);
    bank.network.run_under(0, at_another_time("+8d"));
    bank.network.start_node(0);
    bank.network.wait_ready();
    // `faketime` would stand between the test and the gateway's process, so only its library is used.
    let library = bank.user.clone().under(at_another_time("+8d")).ok("printenv LD_PRELOAD");
    let preload = format!("LD_PRELOAD={}", library.trim());
    let day_8 =
        ["env", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME=+8d", preload.as_str()].map(OsString::from);
    let mut gateway = Gateway::start(&bank.user.clone().under(day_8.to_vec()), &[bank.url()], flags);
    let app = gateway.app();
    assert!(expect(app.put("/orders?id=invoice", &payment), "200 already_done")["first_time_ms"].is_string());
    let lapsed = expect(app.put("/orders?id=rent", &payment), "409 refused not_comparable");
    assert_eq!(&lapsed["first_time_ms"], paid_ms);
    expect(app.get("/orders?id=rent"), "409 refused not_comparable");
    expect(app.put("/orders?id=rent", &send(&carol, "11")), "409 refused transfer_id_used");
    assert_eq!(bank.balance(&carol), "20");
    gateway.stop();
}
