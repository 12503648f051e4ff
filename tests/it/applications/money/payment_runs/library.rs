//! The Rust wallet's runs, when the ledger changes under a call or a node's plan is wrong.

use std::sync::atomic::{AtomicUsize, Ordering};

use dgt_client::{Client, PaymentError, Wallet};
use serde_json::Value;
use tests::front::{response_with, serve};
use txfamilies::dec::{Decimal, RunLine};

use super::{assert_paid_once, employee, salary_cents};
use crate::applications::money::bank::Bank;

fn wallet_at(bank: &Bank, url: &str) -> Wallet {
    Wallet::new(Client::builder(url).no_proxy().build().unwrap().signer(&bank.private_key("alice")).unwrap())
}

fn salaries(employees: u64) -> Vec<RunLine> {
    let line = |number| RunLine {
        to: employee(number),
        amount: Decimal::of(salary_cents(number), 2),
        tid: format!("L-{number}").parse().unwrap(),
    };
    (0..employees).map(line).collect()
}

/// Alice's wallet, whose `nth` batch reaches the node only after `meanwhile` has used her account.
fn overtaken(bank: &Bank, nth: usize, meanwhile: impl Fn(&Wallet) + Send + Sync + 'static) -> Wallet {
    let (node, posts) = (bank.0.client(0).url().to_owned(), AtomicUsize::new(0));
    let direct = wallet_at(bank, &node);
    let url = serve(move |request| {
        if request.target().starts_with("/batches?") && posts.fetch_add(1, Ordering::Relaxed) == nth {
            meanwhile(&direct);
        }
        request.pass_to(&node)
    });
    wallet_at(bank, &url)
}

#[test]
fn a_line_that_is_paid_between_the_plan_and_the_run_is_left_out() {
    let bank = Bank::new();
    let pay_one =
        |wallet: &Wallet| _ = wallet.pay(employee(1), Decimal::of(salary_cents(1), 2), "L-1").unwrap();
    let run = overtaken(&bank, 0, pay_one).pay_run("may", &salaries(3)).unwrap();
    assert_eq!((run.is_paid, run.count, &run.left_out[..]), (true, 2, &[1][..]));
    assert_paid_once(&bank, 3);
}

#[test]
fn a_failure_after_the_first_part_is_incomplete_and_a_retry_pays_the_rest() {
    let bank = Bank::new();
    let lines = Vec::from_iter(salaries(501).into_iter().map(|line| RunLine { amount: 1.into(), ..line }));
    let bob = bank.account("bob");
    let wallet =
        overtaken(&bank, 1, move |wallet| _ = wallet.pay(bob, wallet.balance().unwrap(), "all").unwrap());
    let error = wallet.pay_run("may", &lines).unwrap_err();
    assert!(matches!(error, PaymentError::RunIncomplete { paid_parts: 1, parts: 2, .. }), "{error}");
    let error = wallet.pay_run("may", &lines).unwrap_err();
    assert!(
        matches!(error, PaymentError::RunRefused(_)) && error.to_string().contains("paid earlier"),
        "{error}"
    );
    bank.says("dgt dec send alice.pub 300 --tid back --key bob.priv");
    assert!(!wallet.pay_run("may", &lines).unwrap().is_repeat);
    assert!(wallet.pay_run("may", &lines).unwrap().is_repeat);
    let balance = |name| bank.balance(name).parse::<u64>().unwrap();
    assert_eq!(balance("alice") + balance("bob"), 1_000 - 501);
}

#[test]
fn a_plan_that_drops_or_reorders_lines_is_not_signed() {
    let bank = Bank::new();
    for indexes in [&[0, 1][..], &[0, 1, 1], &[0, 1, 9], &[2, 1, 0]] {
        let node = bank.0.client(0).url().to_owned();
        let url = serve(move |request| {
            let response = request.pass_to(&node);
            if !request.target().contains("/run-plan") {
                return response;
            }
            let body = response.iter().position(|byte| *byte == b'{').unwrap();
            let mut plan: Value = serde_json::from_slice(&response[body..]).unwrap();
            plan["data"]["parts"][0]["lines"] = indexes.into();
            response_with("200 OK", plan.to_string())
        });
        let error = wallet_at(&bank, &url).pay_run("may", &salaries(3)).unwrap_err();
        assert!(error.to_string().contains("the plan does not fit"), "{error}");
    }
    assert_paid_once(&bank, 0);
}

#[test]
fn a_rejected_part_is_not_final_while_another_part_is_pending() {
    let bank = Bank::new();
    bank.says(
        "dgt keygen team --key-dir .; dgt dec account open --owners 2 alice.pub bob.pub --key team.priv",
    );
    bank.says("dgt dec send team.pub 600 --tid opening --key alice.priv");
    let (team, bob) = (bank.account("team"), bank.private_key("bob"));
    let client = Client::builder(bank.0.client(0).url()).no_proxy().build().unwrap();
    let other = Wallet::new(client.signer(&bob).unwrap());
    // Another order takes the id of the second part's only line.
    let take_id = move |wallet: &Wallet| {
        for owner in [wallet, &other] {
            _ = owner.of_account(team).approve(employee(0), 2.into(), "L-500").unwrap();
        }
    };
    let lines = Vec::from_iter(salaries(501).into_iter().map(|line| RunLine { amount: 1.into(), ..line }));
    let error = overtaken(&bank, 1, take_id).of_account(team).approve_run("may", Some(&lines)).unwrap_err();
    assert!(matches!(error, PaymentError::Rejected { is_final: false, .. }), "{error:?}");
}

#[test]
fn a_checker_approves_a_run_only_with_its_lines() {
    let bank = Bank::new();
    bank.says(
        "dgt keygen team --key-dir .; dgt dec account open --owners 2 alice.pub bob.pub --key team.priv
         dgt dec send team.pub 600 --tid opening --key alice.priv",
    );
    let (team, node) = (bank.account("team"), bank.0.client(0).url().to_owned());
    let client = Client::builder(&node).no_proxy().build().unwrap();
    let maker = Wallet::new(client.signer(&bank.private_key("bob")).unwrap()).of_account(team);
    assert!(!maker.approve_run("may", Some(&salaries(2))).unwrap().is_paid);
    let checker = wallet_at(&bank, &node).of_account(team);
    let error = checker.approve_run("may", None).unwrap_err();
    assert!(error.to_string().contains("must name the run's lines"), "{error}");
    assert_paid_once(&bank, 0);
    let lines = checker.run_lines(&checker.run("may").unwrap()).unwrap().unwrap();
    assert!(checker.approve_run("may", Some(&lines)).unwrap().is_paid);
    assert_paid_once(&bank, 2);
}
