//! What a payment tells a program: outcomes and codes.

use dgt_client::api::RejectionCode;
use serde_json::{Value, json};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::tools;
use txfamilies::dec::{AccountId, Decimal, Label, Violation};

use crate::applications::money::bank::Bank;

/// The exit code, the outcome and its code, and then the whole object.
fn outcome(bank: &Bank, command: &str) -> (String, Value) {
    let ran = bank.run(&format!("dgt dec {command} -F json"));
    let object: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|error| panic!("{error}: {ran:?}"));
    let words = ["outcome", "code"].map(|field| object[field].as_str().unwrap_or_default()).join(" ");
    (format!("{} {}", ran.code.unwrap(), words.trim()), object)
}

#[test]
fn a_nightly_job_tells_paid_from_paid_before_rejected_and_unreachable() {
    let bank = Bank::new();
    let rent = "send bob.pub 10 --tid rent --key alice.priv";
    let (words, paid) = outcome(&bank, rent);
    assert_eq!((&*words, &paid["transfer_id"]), ("0 committed", &json!("rent")));
    let status = bank.0.client(0).get(&format!("/batch_statuses?id={}", paid["batch_id"].as_str().unwrap()));
    assert_eq!(status["data"][0]["status"], "COMMITTED");

    let nowhere = format!("--url http://127.0.0.1:{}", free_ports(1));
    for (command, expected) in [
        (rent.to_owned(), "0 already_done"),
        (rent.replace("10", "11"), "1 rejected transfer_id_used"),
        ("send bob.pub 5000 --tid much --key alice.priv".to_owned(), "1 rejected insufficient_funds"),
        (format!("{rent} {nowhere}"), "3 unreachable"),
        (rent.replace("bob.pub", "nobody.pub"), "5 refused not_comparable"),
        ("send nobody.pub 10 --tid other --key alice.priv".to_owned(), "1 refused invalid"),
        (rent.replace("--tid", "--tdi"), "2 refused usage"),
        ("send bob.pub 1 --tid quick --key alice.priv --wait 0".to_owned(), "0 pending"),
    ] {
        let (words, object) = outcome(&bank, &command);
        assert_eq!(words, expected, "{command}: {object}");
        assert_eq!(object["message"].is_string(), !expected.starts_with('0'), "{object}");
    }
}

#[test]
fn an_approval_is_no_payment_and_a_checker_names_what_it_has_checked() {
    let bank = Bank::new();
    bank.open_joint("firm");
    let order = "send bob.pub 10 --by firm.pub --tid order-1 --key bank1.priv";
    let (words, begun) = outcome(&bank, order);
    assert_eq!(
        (&*words, &begun["approvals"], &begun["approvals_needed"]),
        ("4 awaiting_approval", &json!(1), &json!(2))
    );
    assert_eq!(outcome(&bank, order).0, "4 awaiting_approval");

    let approve = "approve order-1 --by firm.pub --key bank2.priv";
    assert_eq!(outcome(&bank, approve).0, "2 refused usage");
    let batch = bank.0.client(0).get(&format!("/batches/{}", begun["batch_id"].as_str().unwrap()));
    let approve = format!("{approve} --transaction {}", batch["data"]["header"]["transaction_ids"][0]);
    assert_eq!(outcome(&bank, &approve).0, "0 committed");
    assert_eq!(outcome(&bank, &approve).0, "0 already_done");
    assert_eq!(bank.balance("bob"), "10");

    // The maker replaces the order that was checked, and another owner approves that one.
    let (_, checked) = outcome(&bank, &order.replace("order-1", "order-2"));
    let batch = bank.0.client(0).get(&format!("/batches/{}", checked["batch_id"].as_str().unwrap()));
    bank.says(
        "dgt dec cancel order-2 --withdraw --by firm.pub --key bank1.priv
         for bank in 1 3; do
             dgt dec send alice.pub 70 --by firm.pub --tid order-2 --for-approval --key bank$bank.priv
         done",
    );
    let late = format!(
        "approve order-2 --by firm.pub --key bank2.priv --transaction {}",
        batch["data"]["header"]["transaction_ids"][0]
    );
    assert_eq!(outcome(&bank, &late).0, "1 rejected transfer_id_used");
}

#[test]
fn a_payment_whose_answer_is_lost_is_unknown_and_names_its_batch() {
    let bank = Bank::new();
    let url = bank.relay_that_loses_responses();
    let rent = "send bob.pub 10 --tid rent --key alice.priv";
    let (words, lost) = outcome(&bank, &format!("{rent} --wait 2 --url {url}"));
    assert_eq!(words, "3 unknown", "{lost}");
    bank.0.wait_committed(&[lost["batch_id"].as_str().unwrap().to_owned()]);
    assert_eq!(outcome(&bank, rent).0, "0 already_done");
    assert_eq!(bank.balance("bob"), "10");
}

#[test]
fn the_rules_that_programs_branch_on_have_their_codes() {
    use RejectionCode::*;
    let (id, account) = (|| "a b".parse::<Label>().unwrap(), AccountId::of_text("alice"));
    for (violation, code) in [
        (Violation::Expired { valid: 3_600 }, Expired),
        (Violation::AboveLimit { limit: Decimal::of(5, 1) }, AboveLimit),
        (Violation::TooSoon { period: 60 }, AboveLimit),
        (Violation::Frozen { account }, AccountBlocked),
        (Violation::SwitchedOff, AccountBlocked),
        (Violation::SellerSwitchedOff, AccountBlocked),
        (Violation::SellerLacks { lot: "1 of GOLD".to_owned() }, InsufficientFunds),
        (Violation::TidUsed { tid: id() }, TransferIdUsed),
        (Violation::NoTid, TransferIdMissing),
        (Violation::ApprovedTwice, AlreadyApproved),
        (Violation::NotNow { approvals: 1, needed: 2 }, ApprovalsMissing),
        (Violation::Cancelled, ApprovalVoid),
        (Violation::NotPending, ApprovalVoid),
        (Violation::OfferAccepted { id: id() }, OfferAccepted),
        (Violation::OfferCancelled { id: id() }, OfferClosed),
        (Violation::OfferExpired { id: id() }, OfferClosed),
        (Violation::NotASigner, NotAuthorized),
        (Violation::NotTheOwner { account }, NotAuthorized),
        (Violation::TooManyTids, Rule),
    ] {
        assert_eq!(RejectionCode::of_text(&violation.to_string()), code, "{violation}");
    }
    // A contract chooses what follows its name.
    for text in ["shop: is not a writer of x", "conflict: no", "shop: The account is switched off"] {
        assert_eq!(RejectionCode::of_text(text), Rule, "{text}");
    }
}

#[test]
#[ignore = "needs jq"]
fn the_page_on_scripts_runs_as_shown() {
    tools::require("jq");
    let (bank, page) = (Bank::new(), Page::read("docs/build/scripts.md"));
    bank.0.user().follow(&page.all("console"));
    for _ in 0..2 {
        assert_eq!(bank.run(&page.block("nightly")).ok(), "paid\n");
    }
    let too_much = bank.run(&page.block("nightly").replace(" 20 --tid bob-2001", " 2000 --tid other"));
    assert_eq!((too_much.code, &*too_much.stdout), (Some(1), "not paid\n"));
    let without_key = bank.run(&page.block("nightly").replace("alice.priv", "missing.priv"));
    assert_eq!((without_key.code, &*without_key.stdout), (Some(3), "try again later\n"));
    assert_eq!(bank.balance("bob"), "20");
}

#[test]
fn a_repeat_is_no_failure_and_a_buyer_names_the_issuer() {
    let bank = Bank::new();
    bank.open_joint("firm");
    bank.says(
        "dgt dec token define GOLD --key bob.priv && dgt dec token mint GOLD 5 --tid M1 --key bob.priv
         dgt dec trade offer GOLD 4 --to alice.pub --price 40 --until 1d --tid O1 --key bob.priv",
    );
    let hold = "hold h1 bob.pub 40 --until 14d --tid H1 --by firm.pub --key bank1.priv";
    let accept = "trade accept bob.pub O1 GOLD 4 --price 40 --key alice.priv";
    for (command, expected) in [
        (hold, "4 awaiting_approval"),
        (hold, "4 awaiting_approval"),
        ("cancel void --key alice.priv", "0 committed"),
        ("cancel void --key alice.priv", "0 committed"),
        ("send alice.pub 1 --tid own --key alice.priv", "1 refused invalid"),
        (accept, "2 refused usage"),
        (&format!("{accept} --issuer alice.pub"), "1 refused invalid"),
        (&format!("{accept} --issuer bob.pub"), "0 committed"),
        (&format!("{accept} --issuer bob.pub"), "0 already_done"),
    ] {
        let (words, object) = outcome(&bank, command);
        assert_eq!(words, expected, "{command}: {object}");
    }
}
