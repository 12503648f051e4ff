//! Payment runs in real blocks: limits, charges, permissions and the vote. `txfamilies` tests their rules.

use ledger::execute::{BatchKind, Charge};
use ledger::pool::Estimates;
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::setting::{PROTOCOL, TRANSACTION_FAMILIES};
use prost::Message as _;
use serde_json::json;
use tests::load::fresh;
use tests::money::pay;
use tests::user::assert_says;
use txfamilies::dec::{AccountId, Decimal, NAMESPACE, Order, Run, RunLine};
use txfamilies::identity;
use txfamilies::settings::propose;

use super::world::{CHECKER, COINS, DESK, MAKER, TELLER, TREASURY, World, account, label};
use crate::execution::members::{OK, named, public};

fn run_of(lines: Vec<RunLine>) -> Run {
    Run::new(lines, 1, 1).unwrap()
}

fn to_operator(tid: &str) -> Run {
    run_of(vec![RunLine { to: account("operator"), amount: 1.into(), tid: label(tid) }])
}

/// A full part that pays new accounts. Its ids have this many bytes.
fn full(name: &str, id_bytes: usize) -> Vec<RunLine> {
    let line = |number| RunLine {
        to: AccountId::of_text(&format!("{name} {number}")),
        amount: Decimal::of(1_234_567, 7),
        tid: label(&format!("{name}{number:0>digits$}", digits = id_bytes - name.len())),
    };
    (0..Run::LINES).map(line).collect()
}

fn newest_charges(world: &World) -> Vec<Charge> {
    let chain = &world.site.chain;
    let block = chain.reader().block(chain.head().height).unwrap().unwrap();
    chain.ledger().measure_charges(&block).unwrap()
}

#[test]
fn o3_the_largest_run_of_two_roles_fits_every_limit_and_is_replayed() {
    let mut world = World::under(7);
    let (tid, lines) = ("r".repeat(64), full("x", 64));
    assert_eq!(world.approve(MAKER, (TREASURY, &tid), run_of(lines.clone())), OK);
    assert_eq!(world.events(&["approvals", "verb"]), ["dec/approval 1 run"]);
    assert_eq!(world.approve(CHECKER, (TREASURY, &tid), run_of(lines.clone())), OK);
    let receipt = world.receipt.as_ref().unwrap();
    assert_eq!((receipt.events.len(), receipt.state_changes.len()), (1_000, 1_002));
    assert_eq!(world.events(&["balance"])[998], "dec/balance 938.27165");
    let execution = world.transfer(TREASURY, lines[499].tid.as_str()).unwrap().execution.unwrap();
    assert_eq!(execution.approved_by.len(), 2);
    let digests = world.site.chain.digests();
    world.site.chain.rebuild();
    assert_eq!(world.site.chain.digests(), digests);
}

#[test]
fn a_run_is_charged_as_a_payment_for_each_line_and_less_than_single_payments() {
    let mut world = World::under(7);
    let batch =
        fresh(&named("ann"), [world.ticket("ann", "run", run_of(full("x", 12))).transaction(account("ann"))]);
    assert_eq!(world.site.block(std::slice::from_ref(&batch)), [OK]);
    let run = newest_charges(&world).remove(0);
    assert_eq!(run.origin.unwrap().kind, BatchKind::Payment);
    let receipt = world.site.chain.reader().receipt(&batch.transactions[0].header_signature.parse().unwrap());
    assert!(run.stored_bytes > receipt.unwrap().unwrap().encoded_len() as u64, "{run:?}");
    let estimate = Estimates::of_batch(batch.encoded_len());
    assert!((run.cost() / 2..run.cost() * 2).contains(&estimate), "{estimate}, {run:?}");

    let single = |line: &RunLine| {
        let order = Order::Pay { to: line.to, amount: line.amount, purchase: None };
        fresh(&named("ann"), [world.ticket("ann", line.tid.as_str(), order).transaction(account("ann"))])
    };
    let singles = Vec::from_iter(full("y", 12).iter().take(50).map(single));
    assert!(world.site.block(&singles).iter().all(|outcome| outcome == OK));
    let single = newest_charges(&world).iter().map(Charge::cost).sum::<u64>() / 50;
    assert!((single / 4..single).contains(&(run.cost() / 500)), "{single}, {run:?}");
}

#[test]
fn d8_runs_with_a_shared_id_in_one_block_pay_it_once_also_in_parallel() {
    let mut world = World::under(7);
    world.site.chain.guess_always();
    let batch = |(tid, line)| {
        fresh(&named("ann"), [world.ticket("ann", tid, to_operator(line)).transaction(account("ann"))])
    };
    let batches = [("first", "shared"), ("second", "shared"), ("third", "own")].map(batch);
    assert_eq!(world.site.block(&batches), [OK, "Line 1 of the run: The id shared is used or void", OK]);
    assert_eq!([world.coins("ann"), world.coins("operator")], [COINS - 2, 2]);
}

#[test]
fn the_permissions_of_dec_decide_on_runs() {
    let mut world = World::under(7);
    let only = |family| json!([{"family": family, "version": "1.0", "namespaces": [NAMESPACE]}]).to_string();
    world.site.ok("admin", propose(ALLOWED_KEYS, &public("admin").to_string(), ""));
    let entries = [(DenyKey, public("bob").to_string()), (PermitKey, "*".to_owned())];
    world.site.ok("admin", identity::Payload::policy("payers", entries).transaction());
    world
        .site
        .ok("admin", identity::Payload::role("transactor.transaction_signer.dec", "payers").transaction());
    world.site.ok("admin", propose(TRANSACTION_FAMILIES, &only("intkey"), ""));
    let outcome = world.approve("ann", ("joint", "run"), to_operator("a"));
    assert!(outcome.contains("do not permit family dgt_run"), "{outcome}");
    world.site.ok("admin", propose(TRANSACTION_FAMILIES, &only("dec"), ""));
    assert_eq!(world.approve("ann", ("joint", "run"), to_operator("a")), OK);
    let outcome = world.approve("bob", ("joint", "run"), to_operator("a"));
    assert!(outcome.contains("is not permitted by policy \"payers\""), "{outcome}");
}

#[test]
fn runs_begin_with_the_vote_and_no_contract_sends_one() {
    let mut world = World::under(6);
    assert_eq!(world.order(DESK, "run", to_operator("a")), "There is no transaction family dgt_run 1.0");
    let of_contract = world.order(TELLER, "run", to_operator("a"));
    assert_eq!(of_contract, "Contract teller may not call dgt_run");
    world.site.ok("admin", propose(PROTOCOL, "7", ""));
    assert_eq!(world.order(DESK, "run", to_operator("a")), OK);
    assert_eq!(world.order(TELLER, "run", to_operator("a")), of_contract);
    assert_eq!(world.coins("operator"), 1);
}

#[test]
fn a_later_part_does_not_pay_while_only_the_accounts_list_shows_that_the_runs_id_is_used() {
    let mut world = World::under(5);
    assert_eq!(world.approve("ann", ("ann", "may"), pay(account("bob"), 100)), OK);
    ["6", "7"].into_iter().for_each(|next| world.site.ok("admin", propose(PROTOCOL, next, "")));
    let second = Run::new(full("line", 8)[..1].to_vec(), 2, 2).unwrap();
    assert_says(&world.approve("ann", ("ann", "may.2"), second), "is void or used for something else");
}
