//! What a former member, and a member's runaway job, can do to the others.

use std::process::Command;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use tests::binary::run;
use tests::client::Client;
use tests::load::{fresh, key_in};
use tests::tables::act;
use tests::user::assert_says;
use tests::wait::until;
use txfamilies::container::{Value, Verb};

use crate::operate::docker::Over;
use crate::operate::docker::companies::company::Company;
use crate::operate::docker::companies::long::years::accept;
use crate::operate::docker::companies::{commands, runbook};

/// Without TLS, private values travel only within the node's container.
const IN_NODE: &str = "docker compose exec -T a1 dgt";
const DEALER: &str = "--key /tmp/dealer.priv";
const DEFAULT_BYTES_PER_DAY: u64 = 10_000_000_000;
const ROW_BYTES: usize = 60_000;
/// The job's pause after a refusal.
const PAUSE: Duration = Duration::from_millis(50);

/// Delta is voted out. Its node stays a validator, and so stays connected to the others.
pub(super) fn check_former_member(companies: &[Company; 4]) {
    let [alpha, beta, _, delta] = companies;
    share_deals(alpha, [beta, delta]);
    alpha.run(&format!("{IN_NODE} container put deals id=1 terms=agreed-before --copies 3 {DEALER}"));
    assert!(stores(delta, "agreed-before"));

    vote_delta_out(companies);
    let write = "! dgt container create late 'id LONG PRIMARY KEY' --key ../alpha/admin.priv 2>&1";
    assert_says(&delta.run(write), "is not permitted");

    alpha.run(&format!("{IN_NODE} container put deals id=2 terms=agreed-after --copies 2 {DEALER}"));
    delta.client(0).wait_same_head(&alpha.client(0));
    // This command waits for a third copy, and so gives delta's node the time to fetch both rows.
    alpha.run(&format!(
        "! {IN_NODE} container put deals id=3 terms=agreed-after --copies 3 --wait 10 {DEALER}"
    ));
    assert!(stores(beta, "agreed-after") && !stores(delta, "agreed-after"));
}

/// Makes all three companies holders of the owner's container `deals`, to which the key [`DEALER`] may write.
fn share_deals(owner: &Company, [second, third]: [&Company; 2]) {
    for holder in [owner, second, third] {
        holder.set_variable("DGT_PRIVATE_MEMBER", &holder.admin_key());
        holder.run("docker compose up -d");
        holder.wait_votes_in(0);
    }
    owner.run(&format!(
        "{IN_NODE} keygen dealer --key-dir /tmp
         {IN_NODE} member request alpha dealer {DEALER} > dealer.request
         dgt member enrol dealer.request --role dealer --key ../alpha/admin.priv
         dgt container create deals 'id LONG PRIMARY KEY, terms STRING PRIVATE' --holder {} --holder {} \
           --writer member:alpha:dealer --key ../alpha/admin.priv",
        second.name, third.name
    ));
}

/// Whether any file in the node's `data` contains the text.
fn stores(company: &Company, text: &str) -> bool {
    let found = run(Command::new("grep").args(["-rqF", text]).arg(company.data()));
    assert!(matches!(found.code, Some(0 | 1)), "{found:?}");
    found.code == Some(0)
}

fn vote_delta_out(companies: &[Company; 4]) {
    let [alpha, beta, gamma, _] = companies;
    let keys = [alpha, beta, gamma].map(Company::admin_key).join(",");
    let [propose] = runbook("propose-admin");
    alpha.run_with(&propose, &[("KEYS", &keys)]);
    accept(&companies[1..3], "authorized_keys");
    for company in companies {
        company.client(0).wait_same_head(&gamma.client(0));
    }
}

/// Beta's job posts as fast as beta's node admits, while alpha pays two more invoices.
pub(super) fn check_runaway_job(companies: &[Company; 4]) {
    let [alpha, beta, gamma, _] = companies;
    beta.run(
        "dgt keygen meter --key-dir .
         dgt member enrol meter.priv --key ../alpha/admin.priv
         dgt container create readings 'id LONG PRIMARY KEY, reading BLOB' --key meter.priv",
    );
    let (key, node) = (key_in(Curve::Ed25519, &beta.file("site/meter.priv")), beta.client(0));
    let ([invoice], [balance]) = (commands("pay"), commands("balance"));
    let (admitted, is_over) = (AtomicU64::new(0), AtomicBool::new(false));
    std::thread::scope(|scope| {
        let _over = Over(&is_over);
        scope.spawn(|| run_job(&node, &key, &admitted, &is_over));
        for (number, total) in [("1043", "60\n"), ("1044", "90\n")] {
            let before = admitted.load(Ordering::SeqCst);
            until("the job writes", || admitted.load(Ordering::SeqCst), |count| *count >= before + 20);
            alpha.run(&invoice.replace("1042", number));
            gamma.wait_for(&balance, total);
        }
        the_job_uses_up_the_default_budget(beta);
    });
}

fn run_job(node: &Client, key: &PrivateKey, admitted: &AtomicU64, is_over: &AtomicBool) {
    while !is_over.load(Ordering::SeqCst) {
        let id = admitted.load(Ordering::SeqCst).cast_signed();
        let row = vec![Value::Integer(id), Value::Blob(vec![1; ROW_BYTES])];
        let response = node.try_submit(&[fresh(key, [act("readings", Verb::Put(vec![row]))])]).unwrap();
        if response.status == 202 {
            admitted.fetch_add(1, Ordering::SeqCst);
        } else {
            assert!([429, 503].contains(&response.status), "{response:?}");
            std::thread::sleep(PAUSE);
        }
    }
}

fn the_job_uses_up_the_default_budget(company: &Company) {
    let read_budget = || {
        let budgets: Vec<serde_json::Value> =
            serde_json::from_str(&company.run("dgt member budget -F json")).unwrap();
        budgets.into_iter().find(|budget| budget["name"] == company.name).unwrap()
    };
    let budget = until("the level falls", read_budget, |budget| {
        budget["level"].as_i64().unwrap() < budget["burst"].as_i64().unwrap() - ROW_BYTES as i64
    });
    assert_eq!(budget["per_day"], DEFAULT_BYTES_PER_DAY);
}
