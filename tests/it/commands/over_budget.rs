//! Commands of a member that is in debt or suspended: how long they wait, and what they print when they stop.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use ledger_types::Protocol;
use ledger_types::proto::client as proto;
use prost::Message as _;
use rustix::process::{Pid, Signal, kill_process};
use tests::governance::{governed_under, keygen};
use tests::load::batch;
use tests::node::{Home, Node};
use tests::user::{User, assert_says, assert_says_all};

const AS_BETA: &str = "--key keys/beta.priv";

/// A node whose only member is beta, which owns the container `notes`.
fn one_member() -> (Node, User) {
    let home = Home::new();
    let beta = keygen(&home, "beta", "secp256k1");
    let node = governed_under(&Protocol::NEWEST.to_string(), &home, &[&beta], "1");
    let user = node.operator();
    user.ok(&format!("dgt member set beta --no-nodes {AS_BETA}"));
    user.ok(&format!("dgt container create notes 'id LONG PRIMARY KEY, text STRING' {AS_BETA}"));
    (node, user)
}

/// Sends SIGTERM to a command once it waits for a budget, and returns what the command prints afterwards.
fn interrupted(user: &User, line: &str, code: i32) -> String {
    let mut command = user.command(&format!("exec {line}")).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(command.stderr.take().unwrap()).lines().map(Result::unwrap);
    assert!(lines.any(|line| line.contains("waiting, because")));
    kill_process(Pid::from_child(&command), Signal::TERM).unwrap();
    assert_eq!(command.wait().unwrap().code(), Some(code), "{line}");
    Vec::from_iter(lines).join("\n")
}

#[test]
fn a_write_in_debt_fails_at_once_with_a_wait_of_0_and_names_its_outcome_when_interrupted() {
    let (_node, user) = one_member();
    user.ok(&format!("dgt dec emission --name Credit --total 100 --yes {AS_BETA}"));
    user.ok(&format!(
        "dgt keygen payee --key-dir keys; dgt member budget set --default '1kB/day 1B' {AS_BETA}"
    ));
    let pay = |amount: u8| format!("dgt dec send keys/payee.pub {amount} --tid P-{amount} {AS_BETA}");
    user.ok(&format!("{}; dgt bgt set stranger 1", pay(1)));

    let put = format!("dgt container put notes id=1 text=one {AS_BETA}");
    user.save("list", proto::BatchList { batches: vec![batch("n")], ..Default::default() }.encode_to_vec());
    for command in [&pay(2), &put, "dgt batch submit list"] {
        assert_says(&user.run(&format!("timeout 20 {command} --wait 0")).failed(3), "over its budget");
    }
    assert_says_all(&interrupted(&user, &pay(3), 3), &["interrupted", "Run the same command again"]);
    assert_says(&interrupted(&user, "dgt bgt set another 1", 3), "run the command with --nonce");
    assert_says(&interrupted(&user, "dgt batch submit list", 3), "0 of 1 batches were accepted");

    for name in ["shared", "'(shared)'"] {
        let rows = user.json(&format!("dgt --strict member usage {name}"));
        assert!(rows.as_array().unwrap().len() == 1 && rows[0]["kind"] == "shared", "{rows}");
    }
}

#[test]
#[ignore = "slow"]
fn an_import_in_debt_keeps_to_a_given_wait_and_advises_another_run_when_interrupted() {
    let (_node, user) = one_member();
    let rows = String::from_iter((0..500).map(|id| format!("{id},{}\n", "x".repeat(1_000))));
    user.save("rows.csv", format!("id,text\n{rows}"));
    user.ok(&format!("dgt member budget set beta '1MB/day 100kB' {AS_BETA}"));
    let import = format!("dgt container import notes rows.csv {AS_BETA}");
    let printed = interrupted(&user, &import, 3);
    assert_says(&printed, "of 500 rows; run the import again to continue");
    let error = user.run(&format!("timeout 60 {import} --wait 2")).failed(3);
    assert_says(&error, "run the import again to continue");
}

#[test]
fn a_suspended_member_can_stop_a_hundred_orders_and_still_vote() {
    let (_node, user) = one_member();
    user.ok(&format!(
        "dgt dec emission --name Credit --total 100 --yes {AS_BETA}
         dgt keygen payee --key-dir keys
         dgt member budget suspend beta --force {AS_BETA}"
    ));
    let as_payer = format!("--by keys/beta.pub {AS_BETA} --wait 10");
    // The word in the id does not make a payment a stop.
    let payment = user.run(&format!("dgt dec send keys/payee.pub 1 --tid cancel {as_payer}"));
    assert_says(&payment.failed(3), "suspended");
    user.ok(&format!("dgt dec cancel a --withdraw {as_payer}; dgt dec reject $(seq 60) {as_payer}"));
    let too_many = user.run(&format!("dgt dec reject $(seq 101 160) --by keys/beta.pub {AS_BETA} --wait 0"));
    assert_says(&too_many.failed(3), "beta");
    user.ok(&format!("dgt dec reject $(seq 201 239) {as_payer}"));
    user.ok(&format!("dgt member budget resume beta {AS_BETA} --wait 10"));
}

#[test]
fn doctor_names_a_suspended_member_and_a_misspelt_name_in_private_accept() {
    let (node, user) = one_member();
    user.ok(&format!("dgt member budget suspend beta --force {AS_BETA}"));
    let doctor = |accept: &str| user.run(&format!("DGT_PRIVATE_ACCEPT={accept} dgt doctor")).stdout;
    assert_says_all(&doctor("btea=10GB"), &["beta is suspended", "private.accept lists btea"]);
    assert!(!doctor("Beta=10GB").contains("private.accept"));
    let _home = node.home().clone();
    node.stop();
    assert_says(&doctor("btea=10GB"), "private.accept lists btea");
    assert!(!doctor("Beta=10GB").contains("private.accept"));
}

#[test]
fn the_advice_on_a_first_budget_of_0_needs_no_network() {
    let user = Home::new().user();
    user.ok("dgt member init alpha --node a1=alpha.example:8101");
    assert_says(&user.run("dgt genesis new --member alpha.pub --budget 0").failed(2), "use `unlimited`");
    user.ok("dgt --strict genesis new --member alpha.pub --budget unlimited");
}
