//! What the commands do on a network that has not voted for the protocol of writes.

use serde_json::json;
use tests::money::pay;
use tests::notes::{self, NOTES};
use tests::user::{assert_says, assert_says_all};
use tests::wait::now_ms;
use txfamilies::dec::{AccountOptions, Command, Signers, Ticket};

use crate::applications::money::bank::{Bank, ticket};

const VOTER: &str = "--key net/keys/admin.priv";
const SEND: &str = "dgt dec send bob.pub 10 --tid S --key alice.priv";

#[test]
fn writes_wait_for_the_vote_but_reads_and_withdrawals_do_not() {
    let bank = Bank::under_protocol(6);
    let user = bank.0.user();
    bank.says("dgt keygen joint --key-dir .");
    let owners = Some(Signers { needed: 2, members: vec![bank.account("bank1"), bank.account("bank2")] });
    bank.commit(
        "joint",
        &Ticket::new(Command::Open { options: AccountOptions::default(), owners }, now_ms()),
    );
    bank.commit("alice", &ticket("funds", pay(bank.account("joint"), 10_000)));
    let order = Ticket { by: Some(bank.account("joint")), ..ticket("T", pay(bank.account("bob"), 500)) };
    bank.commit("bank1", &order);
    user.save("notes.wasm", notes::module(NOTES));
    user.save("list.csv", "id,to,amount\nL-1,bob.pub,1\n");
    let head = bank.0.client(0).head();

    // A command with an id has not read what its earlier runs have done.
    for (line, code) in [
        (SEND, 3),
        ("dgt dec approve T --key bank2.priv", 3),
        ("dgt dec run list.csv --tid may --key alice.priv", 3),
        ("dgt container put notes id=1 --key alice.priv", 1),
        ("dgt container put notes id=1 --idempotency-key K --key alice.priv", 3),
        ("dgt contract call notes 1 --no-key --key alice.priv", 1),
        ("dgt contract call notes 1 --idempotency-key K --key alice.priv", 3),
        ("dgt bgt set anna 1 --key alice.priv", 1),
    ] {
        let advice = ["nothing was sent: writes need dgt.protocol 7", "`dgt proposal create dgt.protocol=7`"];
        assert_says_all(&bank.exits(code, line), &advice);
        bank.expect_outcomes(&[(line, &format!("{code} refused invalid"))]);
    }
    let deploy = format!("dgt contract deploy notes.wasm --name notes {VOTER}");
    assert_says(&bank.refuses(&deploy), "nothing was sent: writes need dgt.protocol 7");
    for verb in ["reject", "cancel"] {
        let refusal = bank.exits(2, &format!("dgt dec {verb} T --by joint.pub --key bank2.priv"));
        assert_says_all(&refusal, &["the order can still pay", "`dgt dec cancel --withdraw`"]);
    }
    assert_eq!(bank.0.client(0).head(), head);

    assert_eq!(user.json("dgt dec transfer T --by joint.pub")["status"], "pending");
    assert_eq!(user.json("dgt dec approvals --mine --key bank2.priv")[0]["tid"], "T");
    assert_eq!(user.json("dgt dec statement alice.pub")["closing_balance"], "900");
    bank.says("dgt dec cancel T --withdraw --by joint.pub --key bank1.priv");
    assert_eq!(user.json("dgt dec approvals"), json!([]));

    bank.says(&format!("dgt proposal create dgt.protocol=7 {VOTER}"));
    bank.says(SEND);
    assert_eq!(bank.balance("bob"), "10");
}

#[test]
fn a_refusal_names_each_missing_vote_and_a_read_names_only_its_own() {
    let bank = Bank::under_protocol(4);
    let steps = ["runs 4", "dgt.protocol=5", "dgt.protocol=6", "dgt.protocol=7", "seal them after the vote"];
    assert_says_all(&bank.exits(3, SEND), &steps);
    for command in ["trade list", "history bob.pub --token BOND"] {
        assert_says(&bank.refuses(&format!("dgt dec {command}")), "needs dgt.protocol 6");
    }
    bank.commit("alice", &ticket("paid", pay(bank.account("bob"), 100)));
    bank.says("dgt dec cancel unpaid --withdraw --key alice.priv");
    let status =
        |tid: &str| bank.0.user().json(&format!("dgt dec transfer {tid} --key alice.priv"))["status"].take();
    assert_eq!([status("paid"), status("unpaid")], ["done", "cancelled"]);
}
