//! Rejections, seals and payouts, through the command and the Rust wallet.

use std::sync::atomic::{AtomicBool, Ordering};

use dgt_client::{Approval, Client, PaymentError, Wallet};
use serde_json::{Value, json};
use tests::front::{response, serve};
use tests::money::pay;
use tests::tools::at_another_time;
use tests::user::{User, assert_says, assert_says_all, suggested};
use tests::wait::now_ms;
use txfamilies::dec::{CoinPool, Payer, RunLine, Ticket, Transfer, TransferStatus};

use crate::applications::money::bank::{Bank, ticket};

const VOTER: &str = "--key net/keys/admin.priv";

/// Restarts the node with its clock moved, and returns a user with the same clock.
fn later(bank: &mut Bank, offset: &str) -> User {
    bank.0.stop(0);
    bank.0.run_under(0, at_another_time(offset));
    bank.0.start_node(0);
    bank.0.wait_ready();
    bank.0.user().under(at_another_time(offset))
}

/// The exit code, the outcome and the id's status, and then the whole object.
fn outcome(user: &User, command: &str) -> (String, Value) {
    let ran = user.run(&format!("dgt dec {command} -F json"));
    let object: Value = serde_json::from_str(&ran.stdout).unwrap_or_default();
    let words = ["outcome", "transfer_status"].map(|field| object[field].as_str().unwrap_or_default());
    (format!("{} {}", ran.code.unwrap(), words.join(" ").trim()), object)
}

fn wallet(bank: &Bank, name: &str) -> Wallet {
    Wallet::new(Client::new(bank.0.client(0).url()).unwrap().signer(&bank.private_key(name)).unwrap())
}

/// Opens the account `firm` with 100 coins, which needs both the maker bank1 and the checker bank2.
fn open_firm(bank: &Bank) {
    bank.says(
        "dgt keygen firm --key-dir .
        dgt dec account open --owners 2 bank1.pub bank2.pub --key firm.priv
        dgt dec send firm.pub 100 --tid opening --key alice.priv",
    );
}

#[test]
fn a_cancelled_idempotency_key_is_not_taken_for_a_stopped_order() {
    let bank = Bank::new();
    open_firm(&bank);
    bank.says("dgt dec send bob.pub 5 --by firm.pub --tid inv-1 --for-approval --key bank1.priv");
    for (key, is_order) in [("inv-1", true), ("inv-2", false)] {
        let ran = bank.0.user().run(&format!("dgt batch cancel-key {key} --key bank1.priv"));
        assert_eq!((ran.code, ran.stderr.contains("can still pay")), (Some(0), is_order), "{ran:?}");
    }
}

#[test]
#[ignore = "needs faketime"]
fn o1_a_rejected_invoice_does_not_pay_on_day_8() {
    let mut bank = Bank::new();
    let rejected = outcome(&bank.0.user(), "reject inv-1 --reason duplicate --key alice.priv");
    let user = later(&mut bank, "+8d");
    let (words, retry) = outcome(&user, "send bob.pub 100 --tid inv-1 --key alice.priv");
    assert_eq!(bank.balance("bob"), "0");
    assert_eq!([&*rejected.0, &*words], ["0 committed cancelled", "1 rejected cancelled"]);
    assert_eq!((&retry["void"], &retry["rejections"][0]["reason"]), (&json!(true), &json!("duplicate")));
    let message = bank.named(retry["message"].as_str().unwrap());
    assert_says_all(&message, &["inv-1 was rejected for ever at", "rejected by <alice> at", "\"duplicate\""]);
    let reusing = "send bob.pub 100 --tid inv-1 --once=false --key alice.priv";
    assert_eq!(outcome(&user, reusing).0, "1 rejected cancelled");
    assert_eq!(outcome(&user, "reject inv-1 --key alice.priv").0, "0 committed cancelled");
}

#[test]
#[ignore = "needs faketime"]
fn o1_a_payout_with_once_does_not_pay_again_on_day_8() {
    let mut bank = Bank::new();
    let payout = |user: &User, tid: &str, flags: &str| {
        let line = |bank| format!("payout sale 500 --to bob.pub --tid {tid} {flags} --key bank{bank}.priv");
        [1, 2].map(|bank| outcome(user, &line(bank)).0)
    };
    let user = bank.0.user();
    let first = payout(&user, "wire", "");
    // An order that allows reuse does not free the id.
    payout(&user, "wire", "--once=false");
    let rejected = outcome(&user, "reject stopped --payout --key bank3.priv").0;
    let user = later(&mut bank, "+8d");
    let retries =
        [payout(&user, "wire", ""), payout(&user, "wire", "--once=false"), payout(&user, "stopped", "")];
    assert_eq!(bank.balance("bob"), "500");
    assert_eq!(first, ["4 awaiting_approval pending", "0 committed"]);
    assert_eq!(rejected, "0 committed cancelled");
    assert_eq!(
        retries,
        [["0 already_done done"; 2], ["0 already_done done"; 2], ["1 rejected cancelled"; 2]]
    );
    let proven = user.json(
        "dgt dec transfer wire --payout --proof > wire.json; dgt verify-proof wire.json --network net/network.toml",
    );
    assert_eq!((&proven["outcome"], &proven["payer"]), (&json!("paid"), &json!("pools")));
}

#[test]
fn o2_a_checker_stops_an_order_with_reject_or_cancel_but_not_by_withdrawing() {
    let bank = Bank::new();
    open_firm(&bank);
    let user = bank.0.user();
    for tid in ["inv-1", "inv-2"] {
        bank.says(&format!(
            "dgt dec send bob.pub 90 --by firm.pub --tid {tid} --for-approval --key bank1.priv"
        ));
    }
    assert_eq!(outcome(&user, "cancel inv-2 --by firm.pub --key bank2.priv").0, "0 committed cancelled");
    assert_eq!(user.json("dgt dec transfer inv-2 --by firm.pub")["void"], true);
    let withdrawn = bank.run("dgt dec cancel inv-1 --withdraw --by firm.pub --key bank2.priv");
    assert_eq!(withdrawn.code, Some(0), "{withdrawn:?}");
    assert_says_all(&withdrawn.stdout, &["inv-1 is still pending, 1 of 2", "can still pay"]);

    let reject = suggested(&withdrawn.stderr, "dgt dec reject");
    let said = bank.exits(0, &format!("{reject} --reason 'wrong \"payee\"' --key bank2.priv"));
    assert_says_all(&said, &["pending: pay 90 from <firm> to <bob>", "inv-1 is void for ever for <firm>"]);
    assert_eq!(user.json("dgt dec approvals"), json!([]));
    let late = bank.refuses("dgt dec approve inv-1 --key bank2.priv");
    assert_says_all(&late, &["was rejected for ever", "rejected by <bank2>", r#": "wrong \"payee\"""#]);
    assert_eq!(bank.balance("bob"), "0");

    let status = user.json("dgt dec transfer inv-1 --by firm.pub");
    assert_eq!((&status["status"], &status["void"]), (&json!("cancelled"), &json!(true)));
    assert_eq!(status["rejections"][0]["reason"], "wrong \"payee\"");
    assert_eq!(bank.named(status["rejected"].as_str().unwrap()), "pay 90 to <bob>");
}

#[test]
fn o2_two_of_three_owners_decide_and_a_recalled_order_cannot_be_revived() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let (user, joint) = (bank.0.user(), bank.account("joint"));
    let [second, third] = ["bank2", "bank3"].map(|name| wallet(&bank, name).of_account(joint));
    let begin = |tid| {
        bank.says(&format!(
            "dgt dec send bob.pub 10 --by joint.pub --tid {tid} --for-approval --key bank1.priv"
        ))
    };

    begin("recalled");
    let listed = second.inbox().next().unwrap().unwrap();
    let recall = outcome(&user, "reject recalled --key bank1.priv").0;
    let revivals = [&second, &third].map(|owner| owner.approve_pending(&listed));
    assert_eq!(bank.balance("bob"), "0");
    assert_eq!(recall, "0 committed cancelled");
    for revival in revivals {
        assert!(matches!(&revival, Err(PaymentError::TransferIdUsed(transfer)) if transfer.is_void()));
        assert_says(&bank.named(&revival.unwrap_err().to_string()), "was rejected for ever by <bank1>");
    }

    begin("disputed");
    assert_eq!(outcome(&user, "reject disputed --reason dear --key bank2.priv").0, "5 incomplete pending");
    assert!(matches!(second.reject("disputed", None), Err(PaymentError::StillPending { .. })));
    assert_eq!([second.inbox().count(), third.inbox().count()], [0, 1]);
    assert_eq!(user.json("dgt dec approvals --key bank2.priv"), json!([]));
    let shown = user.json("dgt dec approvals --key bank3.priv")[0].take();
    assert_eq!(shown["rejections"][0]["reason"], "dear");
    assert_eq!(shown["signers"][0]["key"], bank.key("bank1").trim());
    assert_says(&bank.refuses("dgt dec approve disputed --key bank2.priv"), "you have rejected disputed");
    assert_says_all(&bank.approve("disputed --by joint.pub", "bank3"), &["rejected by <bank2>", "\"dear\""]);
    assert_eq!(bank.balance("bob"), "10");
    let (words, too_late) = outcome(&user, "reject disputed --by joint.pub --key bank2.priv");
    assert_eq!(words, "5 incomplete done");
    assert!(!too_late["message"].as_str().unwrap().contains("rejected by"), "{too_late}");
    assert!(matches!(second.reject("disputed", None), Err(PaymentError::AlreadyPaid(_))));
    assert!(second.seal("disputed").unwrap().is_used_for_ever());

    begin("stopped");
    assert!(matches!(second.reject("stopped", Some("no")), Err(PaymentError::StillPending { .. })));
    assert_eq!(third.reject("stopped", None).unwrap().rejections.len(), 2);
}

#[test]
fn stale_approvals_do_not_enter_a_withdrawn_order_again() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let (user, joint) = (bank.0.user(), bank.account("joint"));
    let [maker, second, third] =
        ["bank1", "bank2", "bank3"].map(|name| wallet(&bank, name).of_account(joint));
    let line = RunLine { to: bank.account("bob"), amount: 10.into(), tid: "line".parse().unwrap() };
    let mut results = Vec::new();

    assert!(matches!(maker.approve(line.to, line.amount, "listed"), Ok(Approval::Pending(_))));
    let listed = second.inbox().next().unwrap().unwrap();
    maker.withdraw("listed").unwrap();
    for checker in [&second, &third] {
        results.push(match checker.approve_pending(&listed) {
            Err(PaymentError::NotPending(_)) => "not pending".to_owned(),
            other => format!("{other:?}"),
        });
    }

    // The maker withdraws after the command has shown the order, as if a person were still reading the prompt.
    assert!(matches!(maker.approve(line.to, line.amount, "order"), Ok(Approval::Pending(_))));
    assert!(!maker.approve_run("run", Some(&[line])).unwrap().is_paid);
    for tid in ["order", "run"] {
        let approval = bank.approval(&format!("{tid} --by joint.pub"));
        let (maker, node) = (maker.clone(), bank.0.client(0).url().to_owned());
        let slow = serve(move |request| {
            if request.posts_batches() {
                maker.withdraw(tid).unwrap();
            }
            request.pass_to(&node)
        });
        let approval = approval.strip_prefix("dgt dec ").unwrap();
        results.push(outcome(&user, &format!("{approval} --key bank2.priv --url {slow}")).0);
    }
    assert_eq!(results, ["not pending", "not pending", "1 rejected free", "1 rejected"]);
    assert_eq!((maker.pending().count(), bank.balance("bob").as_str()), (0, "0"));
}

#[test]
#[ignore = "needs faketime"]
fn the_retry_of_an_order_without_once_fails_after_an_outage_of_8_days() {
    let mut bank = Bank::new();
    let send = "send bob.pub 1 --tid inv-1 --key alice.priv";
    let reusing = format!("dgt dec {send} --once=false");
    bank.says(&reusing);
    assert_eq!(outcome(&bank.0.user(), send).0, "0 already_done done");
    // The newest block is still that of the payment.
    let user = later(&mut bank, "+8d");
    let (_, retry) = outcome(&user, send);
    assert_eq!((&retry["exit_code"], &retry["code"]), (&json!(5), &json!("not_comparable")), "{retry}");
    assert_says_all(
        retry["message"].as_str().unwrap(),
        &["the transfer id inv-1 was used at", "--once=false"],
    );
    assert_eq!(bank.balance("bob"), "1");

    user.ok(&reusing);
    assert_eq!(bank.balance("bob"), "2");
}

#[test]
fn rejecting_a_holds_name_never_passes_for_a_stopped_payment() {
    let bank = Bank::new();
    let user = bank.0.user();
    bank.says("dgt dec hold order-18 bob.pub 40 --until 14d --tid H1 --key alice.priv");
    let advice = ["order-18 is the name of an open hold", "under the transfer id H1", "dgt dec refund"];
    for ids in ["order-18", "other order-18 --by alice.pub"] {
        assert_says_all(&bank.refuses(&format!("dgt dec reject {ids} --key alice.priv")), &advice);
    }
    assert_says_all(&bank.refuses("dgt dec cancel order-18 --key alice.priv"), &advice);
    assert_says_all(&user.run("dgt dec transfer order-18 --by alice.pub").stderr, &advice);
    assert_says(&wallet(&bank, "alice").reject("order-18", None).unwrap_err().to_string(), "use `refund`");
    assert_eq!(user.json("dgt dec transfer order-18 --by alice.pub")["status"], "free");

    // The ledger keeps nothing under the name of a released hold.
    bank.says("dgt dec release order-18 --tid R1 --key alice.priv");
    let closed = bank.exits(0, "dgt dec reject order-18 --key alice.priv");
    assert_says_all(&closed, &["no order was known under the transfer id order-18", "only closes the id"]);
    assert!(!closed.contains("nothing was paid") && !closed.contains("has not paid"), "{closed}");
    assert_eq!(bank.balance("bob"), "40");
}

#[test]
fn names_inside_pending_orders_are_not_rejected_and_pending_ids_are_not_sealed_unasked() {
    let bank = Bank::new();
    open_firm(&bank);
    let user = bank.0.user();
    user.save("may.csv", format!("to,amount,id\n{0},1,g-1\n{0},2,g-2\n", bank.account("alice")));
    bank.says(
        "set -e
        dgt dec run may.csv --tid G --by firm.pub --for-approval --key bank1.priv
        dgt dec hold order-1 bob.pub 5 --until $(date -u -d +14days +%F) --tid H --by firm.pub \\
            --for-approval --key bank1.priv
        dgt dec send bob.pub 1 --tid C --by firm.pub --for-approval --key bank1.priv",
    );
    let reject = |arguments: &str| format!("reject {arguments} --by firm.pub --key bank2.priv");
    for (arguments, code, words) in [
        ("g-2", 1, "g-2 is a line of the pending run G"),
        ("order-1", 1, "awaits approval under the transfer id H"),
        ("--used old C g-1", 2, "which have NOT paid: C, g-1."),
    ] {
        assert_says(&bank.exits(code, &format!("dgt dec {}", reject(arguments))), words);
    }
    assert_says(&user.run("dgt dec transfer g-2 --by firm.pub").stderr, "a line of the pending run G");
    bank.says("dgt dec approve G --file may.csv --by firm.pub --key bank2.priv");
    assert_eq!(outcome(&user, &reject("g-2")).0, "5 incomplete done");

    let mistyped = bank.exits(0, &format!("dgt dec {}", reject("c")));
    assert_says_all(
        &mistyped,
        &["note: ", "stops no order or offer. These transfer ids are pending or open"],
    );
    let node = bank.0.client(0).url().to_owned();
    let without_lists = serve(move |request| {
        if request.target().starts_with("/dec/pending") {
            return tests::front::response_with("404 Not Found", "{}");
        }
        request.pass_to(&node)
    });
    let unchecked = bank.exits(5, &format!("dgt dec {} --url {without_lists}", reject("unseen")));
    assert_says(&unchecked, "The search of the pending orders is incomplete");
    assert_eq!(user.json("dgt dec transfer unseen --by firm.pub")["void"], true);

    let (words, object) = outcome(&user, &reject("H typo"));
    assert_eq!((&*words, &object["without_order"]), ("0 committed", &json!(["typo"])));
    assert_eq!(outcome(&user, &reject("--used --yes C")).0, "0 committed used");
}

#[test]
fn issuers_approve_and_reject_payouts_with_the_wallet() {
    let bank = Bank::new();
    let [first, second, third] = ["bank1", "bank2", "bank3"].map(|name| wallet(&bank, name));
    let payout =
        |issuer: &Wallet, tid| issuer.approve_payout(CoinPool::Sale, bank.account("bob"), 5.into(), tid);
    assert!(matches!(payout(&first, "P1"), Ok(Approval::Pending(_))));
    assert!(matches!(payout(&second, "P1"), Ok(Approval::Paid(payment)) if !payment.is_repeat));
    assert!(matches!(payout(&third, "P1"), Ok(Approval::Paid(payment)) if payment.is_repeat));

    assert!(matches!(payout(&first, "P2"), Ok(Approval::Pending(_))));
    assert!(matches!(second.reject_payout("P2", Some("no wire")), Err(PaymentError::StillPending { .. })));
    let listed = bank.0.user().json("dgt dec approvals --key bank3.priv")[0].take();
    assert_eq!((&listed["once"], &listed["rejections"][0]["reason"]), (&json!(true), &json!("no wire")));
    let void = third.reject_payout("P2", None).unwrap();
    assert_eq!((void.payer, void.status()), (Payer::Pools, TransferStatus::Cancelled));
    assert_eq!(bank.balance("bob"), "5");
}

#[test]
fn rejecting_a_split_run_rejects_all_parts_and_reports_what_had_paid() {
    let bank = Bank::new();
    open_firm(&bank);
    let (user, bob) = (bank.0.user(), bank.account("bob"));
    let [maker, checker] =
        ["bank1", "bank2"].map(|name| wallet(&bank, name).of_account(bank.account("firm")));
    let begin = |id: &str| {
        let line = |number| RunLine {
            to: bob,
            amount: "0.01".parse().unwrap(),
            tid: format!("{id}-{number}").parse().unwrap(),
        };
        let outcome = maker.approve_run(id, Some(&Vec::from_iter((0..501).map(line)))).unwrap();
        assert_eq!(outcome.parts.len(), 2);
    };
    let status = |id: &str| user.json(&format!("dgt dec transfer {id} --by firm.pub"));

    begin("may");
    let listed = user.json("dgt dec approvals may")[0]["run"].take();
    assert_eq!([&listed["count"], &listed["total"], &listed["parts"]], [&json!(500), &json!("5"), &json!(2)]);
    assert_says(&bank.exits(0, "dgt dec reject may --key bank2.priv"), "all 2 parts of the run may are void");
    assert_eq!((checker.pending().count(), &status("may")["status"]), (0, &json!("cancelled")));

    assert_eq!(status("may")["void"], true);

    // The second part is paid, and only the first is void.
    begin("july");
    let second = checker.pending().map(Result::unwrap).find(|part| part.tid.as_str() == "july.2").unwrap();
    assert!(matches!(checker.approve_pending(&second), Ok(Approval::Paid(_))));
    assert!(matches!(checker.reject("july", None), Err(PaymentError::PartlyPaid { .. })));
    let july = status("july");
    assert_eq!((&july["status"], &july["void"]), (&json!("incomplete"), &json!(false)));

    begin("june");
    let first = checker.pending().map(Result::unwrap).find(|part| part.tid.as_str() == "june").unwrap();
    assert!(matches!(checker.approve_pending(&first), Ok(Approval::Paid(_))));
    let half_paid = status("june");
    assert_eq!(
        [&half_paid["status"], &half_paid["run"]["paid"], &half_paid["run"]["total"]],
        ["pending", "5", "5.01"]
    );
    let proven = bank.says(
        "dgt dec transfer june --by firm.pub --proof > june.json; dgt verify-proof june.json --network net/network.toml",
    );
    assert_says(&proven, "this proves only part 1 of 2");

    let (words, object) = outcome(&user, "reject june --key bank2.priv");
    assert_eq!(words, "5 incomplete incomplete");
    assert_says_all(
        object["message"].as_str().unwrap(),
        &["too late for 1 of 2 parts", "paid 5 from", "with 500 lines", "june.2 is void"],
    );
    let Err(PaymentError::PartlyPaid { parts }) = maker.reject("june", None) else {
        panic!("part 1 has paid")
    };
    assert_eq!(
        Vec::from_iter(parts.iter().map(Transfer::status)),
        [TransferStatus::Done, TransferStatus::Cancelled]
    );
    assert_eq!((&status("june")["status"], &*bank.balance("bob")), (&json!("incomplete"), "5.01"));
}

#[test]
fn the_open_items_of_a_removed_user_show_runs_and_rejections() {
    let bank = Bank::new();
    let user = bank.0.user();
    user.save("may.csv", format!("to,amount,id\n{0},1,a\n{0},2,b\n", bank.account("alice")));
    bank.says(&format!(
        "set -e
        for name in anna firm; do dgt keygen $name --key-dir .; done
        dgt member set alpha --no-nodes {VOTER}
        dgt member enrol anna.priv --role maker {VOTER}
        dgt dec account open --owners 2 member:alpha:maker bank2.pub bank3.pub --key firm.priv
        dgt dec send firm.pub 100 --tid opening --key alice.priv
        dgt dec run may.csv --tid may --by firm.pub --as maker --for-approval --key anna.priv"
    ));
    bank.exits(5, "dgt dec reject may --reason early --key bank2.priv");
    assert_eq!(user.json("dgt dec transfer may --by firm.pub")["signers"][0]["user"], "alpha/anna");
    let removal = format!("dgt member remove anna {VOTER}");
    let open = bank.says(&format!("{removal} >&2 || test $? = 5"));
    assert_says_all(
        &open,
        &[
            "approves the pending order may of <firm> (",
            "pay 3 in a run of 2 payments",
            "(rejected by <bank2>: \"early\")",
            "removed alpha/anna",
            "dgt dec reject ID --by ACCOUNT",
        ],
    );

    // The removal is incomplete until a successor has rejected the order.
    user.run(&removal).failed(5);
    user.ok(&format!("dgt keygen heir --key-dir .; dgt member enrol heir.priv --role maker {VOTER}"));
    user.ok("dgt dec reject may --by firm.pub --as maker --key heir.priv");
    user.ok(&removal);
}

#[test]
fn a_rejection_is_unknown_if_its_result_cannot_be_read() {
    let bank = Bank::new();
    let (user, node) = (bank.0.user(), bank.0.client(0).url().to_owned());
    let has_posted = AtomicBool::new(false);
    let failing_later = serve(move |request| {
        let is_later = has_posted.fetch_or(request.posts_batches(), Ordering::SeqCst);
        if is_later && request.target().contains("/transfer?") {
            response("400 Bad Request")
        } else {
            request.pass_to(&node)
        }
    });
    let (words, object) = outcome(&user, &format!("reject B --key alice.priv --url {failing_later}"));
    assert_eq!(words, "3 unknown", "{object}");
    assert_says(object["message"].as_str().unwrap(), "B is not confirmed as closed");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs script"]
    fn a_rejection_never_guesses_its_payer_and_refuses_bad_input() {
        let bank = Bank::new();
        open_firm(&bank);
        bank.says("dgt dec send bob.pub 9 --by firm.pub --tid inv-1 --for-approval --key bank1.priv");
        assert_says(
            &bank.exits(2, "dgt dec reject inv-1 --key bob.priv"),
            "name the paying account with --by",
        );
        let stranger = bank.fails("dgt dec reject inv-1 --by firm.pub --key alice.priv");
        assert_says_all(&stranger, &["only an owner of the account", "may still pay"]);
        let of_stranger = wallet(&bank, "alice").of_account(bank.account("firm")).reject("inv-1", None);
        assert!(matches!(of_stranger, Err(PaymentError::StillPending { .. })), "{of_stranger:?}");

        bank.says("dgt dec send bank1.pub 1 --tid own --key alice.priv");
        let user = bank.0.user();
        user.save("table.csv", "inv-1;9,00\n");
        user.save("spaces.txt", "inv-0\ninv-1 \n");
        user.save("latin.txt", b"M\xe4rz\n");
        user.save("empty.txt", "\n");
        for (arguments, code, words) in [
            ("inv-1", 2, "inv-1 may belong to 2 payers"),
            ("inv-1 inv-2", 2, "name the payer with --by or --payout"),
            ("inv-1 --by firm.pub --reason \"$(printf 'a\\033b')\"", 2, "without control characters"),
            ("--file table.csv --by firm.pub", 2, "line 1 contains a separator"),
            ("--file spaces.txt --by firm.pub", 2, "line 2: a transfer id cannot begin or end with a space"),
            ("--file latin.txt --by firm.pub", 2, "not UTF-8"),
            ("--file empty.txt --by firm.pub", 2, "no transfer ids"),
        ] {
            assert_says(&bank.exits(code, &format!("dgt dec reject {arguments} --key bank1.priv")), words);
        }
        let declined = user.at_terminal("dgt dec reject inv-1 --by firm.pub --key bank2.priv", "n\n");
        assert_says_all(&declined.stdout, &["pending: pay 9", "for ever? [y/N]", "cancelled"]);
        assert_eq!(user.json("dgt dec transfer inv-1 --by firm.pub")["rejections"], json!([]));

        bank.approve("inv-1 --by firm.pub", "bank2");
        let mixed = bank.exits(5, "dgt dec reject inv-1 inv-2 --by firm.pub --key bank2.priv");
        assert_says_all(&mixed, &["1 of 2 transfer ids are not void", "too late to reject: already paid"]);
        assert_eq!(user.json("dgt dec transfer inv-2 --by firm.pub")["void"], true);
    }

    #[test]
    #[ignore = "needs faketime"]
    fn o1_a_sealed_id_from_before_protocol_6_neither_pays_again_nor_is_called_unpaid() {
        let mut bank = Bank::under_protocol(5);
        let nightly = "send bob.pub 100 --tid bob-2001 --by alice.pub --key alice.priv";
        let by = Some(bank.account("alice"));
        bank.commit("alice", &Ticket { by, ..ticket("bob-2001", pay(bank.account("bob"), 10_000)) });
        bank.says(&format!("dgt proposal create dgt.protocol=6 {VOTER}"));
        let too_early =
            ["reject bob-2001 --key alice.priv", "payout sale 1 --to bob.pub --tid p --key bank1.priv"]
                .map(|command| bank.run(&format!("dgt dec {command}")));
        let in_library = wallet(&bank, "alice").seal("bob-2001").unwrap_err().to_string();

        // The account's next order makes its list forget the id.
        let user = later(&mut bank, "+9d");
        let timestamp_ms = now_ms() + 9 * 86_400_000;
        bank.commit("alice", &Ticket { timestamp_ms, ..ticket("next", pay(bank.account("bank1"), 100)) });
        user.run(&format!("dgt proposal create dgt.protocol=7 {VOTER}"));
        let ids = String::from_iter((2001..=2150).map(|number| format!("bob-{number}\r\n")));
        user.save("paid.txt", format!("\u{feff}{ids}\r\n"));
        let (sealed, object) =
            outcome(&user, "reject --used --file - < paid.txt --by alice.pub --key alice.priv");
        let (words, retry) = outcome(&user, nightly);
        assert_eq!(bank.balance("bob"), "100");

        assert_eq!([&*sealed, &*words], ["0 committed", "5 unknown used"]);
        assert_eq!(["transfers", "batches"].map(|field| object[field].as_array().unwrap().len()), [150, 2]);
        let message = retry["message"].as_str().unwrap();
        assert!(
            message.contains("sealed as already used") && !message.contains("nothing was paid"),
            "{message}"
        );
        assert_eq!(outcome(&user, "reject bob-2001 --key alice.priv").0, "5 unknown used");
        assert_says_all(&too_early[0].stderr, &["the order can still pay", "dgt dec cancel --withdraw"]);
        let [rejection, payout] = too_early;
        for refusal in [rejection.failed(2), payout.failed(3), in_library] {
            assert_says_all(&refusal, &["writes need dgt.protocol 7", "dgt proposal create dgt.protocol=7"]);
        }
    }

    #[test]
    #[ignore = "needs faketime"]
    fn a_forgotten_by_is_noticed_after_the_other_accounts_id_is_free_again() {
        let mut bank = Bank::new();
        bank.open_joint("firm");
        bank.says(
            "dgt dec send bank1.pub 5 --tid own-1 --key alice.priv
            for bank in 1 2; do
                dgt dec send bob.pub 1 --tid inv-1 --once=false --by firm.pub --for-approval --key bank$bank.priv
            done",
        );
        let user = later(&mut bank, "+8d");
        user.ok("dgt dec send bank1.pub 5 --tid own-2 --key alice.priv");
        let retry = user.run("dgt dec send bob.pub 1 --tid inv-1 --key bank1.priv");
        assert_says(&retry.failed(2), "--by may be missing. The transfer id inv-1 is already used by");
        assert_says(&user.run("dgt dec reject inv-1 --key bank1.priv").failed(2), "may belong to 2 payers");
        user.ok("dgt dec send bob.pub 2 --tid inv-1 --by bank1.pub --key bank1.priv");
        assert_eq!(bank.balance("bob"), "3");
    }
}
