//! What the commands say and prove about a transfer id.

use serde_json::{Value, json};
use tests::epochs::network_id;
use tests::front::{response, serve};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};
use txfamilies::dec::TransferRecord;

use crate::applications::money::bank::{Bank, ticket};
use crate::applications::money::network::{OTHER_COMMANDS, examples};

#[test]
#[ignore = "slow"]
fn the_repeat_of_a_pending_payment_says_that_it_is_pending() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let send = "dgt dec send bob.pub 40 --by joint.pub --tid R-7 --key bank1.priv";
    let first = bank.exits(4, send);
    assert_says(&first, "1 of 2 have approved R-7, nothing paid yet: pay 40 from <joint> to <bob>");
    assert_eq!(bank.exits(4, send), first);
    let error = bank.refuses(&send.replace(" 40 ", " 41 "));
    assert!(!error.contains("nothing was paid"), "{error}");
    assert_says(&error, "R-7 is still pending, 1 of 2: pay 40 from <joint> to <bob>");
    bank.says("dgt dec govern joint.pub --freeze --key admin.priv");
    assert_eq!(bank.exits(4, send), first);
    let shown = bank.0.user().json("dgt dec transfer R-7 --by joint.pub --fresh");
    assert_eq!([&shown["status"], &shown["pending"]["needed"]], [&json!("pending"), &json!(2)]);
    assert_says(&bank.refuses("dgt dec transfer R-7 --by joint.pub --proof"), "is pending");

    // The record of a mere approval can be proven too, but not passed off as a payment.
    let address = TransferRecord::address(bank.account("joint"), &"R-7".parse().unwrap());
    bank.0
        .user()
        .save("record.json", bank.0.client(0).get(&format!("/state/{address}?proof=true")).to_string());
    let checked = bank.run("dgt verify-proof record.json --network net/network.toml");
    assert_says(&checked.stdout, "executed: false");
    assert_says(&checked.failed(4), "this proves no payment");
}

#[test]
#[ignore = "slow"]
fn the_history_has_the_transfer_ids_and_its_csv_keeps_its_columns() {
    let bank = Bank::new();
    bank.says("for tid in R-1042 =1+1; do dgt dec send bob.pub 1 --tid $tid --key alice.priv; done");
    let history = |flags: &str| bank.run(&format!("dgt dec history bob.pub {flags}")).ok();
    let entries: Value = serde_json::from_str(&history("-F json")).unwrap();
    assert_eq!([&entries[0]["tid"], &entries[1]["tid"]], ["=1+1", "R-1042"]);
    assert_says(&history(""), "R-1042");
    let plain = history("-F csv");
    assert!(plain.lines().all(|line| line.split(',').count() == 6), "{plain}");
    assert_says_all(&history("-F csv --ids"), &["TRANSACTION,TRANSFER_ID\n", ",'=1+1\n", ",R-1042\n"]);
}

#[test]
#[ignore = "slow"]
fn a_payment_that_a_policy_refuses_fails_only_if_its_id_has_not_paid() {
    let bank = Bank::new();
    let (send, admin) = ("dgt dec send bob.pub 1 --key alice.priv", "--key net/keys/admin.priv");
    bank.says(&format!(
        "{send} --tid R-1
        dgt proposal create sawtooth.identity.allowed_keys=$(cat net/keys/admin.pub) {admin}
        dgt identity policy create denied \"DENY_KEY $(cat alice.pub)\" 'PERMIT_KEY *' {admin}
        dgt identity role create transactor denied {admin}"
    ));
    bank.expect_outcomes(&[
        (&format!("{send} --tid R-2"), "1 refused node"),
        (&format!("{send} --tid R-1"), "0 already_done"),
    ]);
    assert_eq!(bank.balance("bob"), "1");
}

#[test]
#[ignore = "slow"]
fn a_rejection_is_explained_by_the_node_or_not_at_all() {
    let bank = Bank::new();
    let failing =
        |status: &'static str| {
            let node = bank.0.client(0).url().to_owned();
            serve(move |request| {
                if request.target().contains("/transfer?") {
                    response(status)
                } else {
                    request.pass_to(&node)
                }
            })
        };
    let send = "dgt dec send bob.pub 1 --by alice.pub --tid R-1 --key alice.priv";
    bank.says(send);
    assert_says(&bank.prints(send), "already paid");
    for status in ["404 Not Found", "400 Bad Request"] {
        let error = bank.exits(3, &format!("{send} --url {}", failing(status)));
        assert!(error.contains("the outcome is unknown") && !error.contains("nothing was paid"), "{error}");
    }
    assert_says(&bank.exits(2, &send.replace("R-1", "\u{feff}R-1")), "must be printable");
}

#[test]
#[ignore = "slow"]
fn a_node_that_can_neither_write_nor_confirm_its_head_calls_no_id_unpaid() {
    let bank = Bank::new();
    let node = bank.0.client(0).url().to_owned();
    let cut_off =
        serve(move |request| match request.posts_batches() || request.target().contains("fresh=true") {
            true => response("503 Service Unavailable"),
            false => request.pass_to(&node),
        });
    let send = format!("dgt dec send bob.pub 1 --tid R-1 --key alice.priv --wait 1 --url {cut_off}");
    assert_says(&bank.exits(3, &send), "the outcome is unknown");
}

#[test]
#[ignore = "slow"]
fn a_payment_without_a_record_is_proven_by_its_transaction() {
    let bank = Bank::under_protocol(5);
    bank.commit("alice", &ticket("R-1", tests::money::pay(bank.account("bob"), 100)));
    let network = bank.0.status(0)["network_id"].take();
    for id in ["R-1 --key alice.priv", "first --payout"] {
        let claim = bank
            .0
            .user()
            .json(&format!("dgt dec transfer {id} --proof | dgt verify-proof --network-id {network}"));
        assert_eq!([&claim["kind"], &claim["outcome"]], ["transaction", "paid"]);
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs jq"]
    fn the_pages_on_money_and_tokens_work() {
        let network = Testnet::start(1, 1);
        let user = network.user();
        user.follow(&examples());
        assert_says(&user.ok("dgt dec supply --check"), "accounts 1000000 + holds 0");
        let paid = user.json("dgt dec transfer bob-1042 --by alice.pub");
        let proof = Page::read("docs/build/proofs.md")
            .block("prove-transaction")
            .replace("TRANSACTION_ID", paid["execution"]["transaction"].as_str().unwrap())
            .replace("NETWORK_ID", &network_id(network.client(0)));
        user.follow(&proof);
        user.follow(OTHER_COMMANDS);
    }
}
