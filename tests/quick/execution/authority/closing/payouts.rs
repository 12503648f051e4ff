//! The transfer ids of the pools have records from protocol 7 on.

use tests::money::{pay, payout};
use tests::user::assert_says;
use txfamilies::dec::{
    AccountId, Appointment, Command, Instruction, Order, Payer, PayoutApprovals, Quantity, RecordName,
    Reject, Reuse, Run, RunLine, Settlement, Ticket, TransferStatus,
};

use super::super::world::{DAY_MS, DESK, POOLS, Party, TELLER, World, account, bond, label, signers, terms};
use super::{PAYEE, TID, USED, assert_never_executes, rejecting_owners, status, vote_for, wait_days};
use crate::execution::members::OK;

fn reward() -> Command {
    payout(account(PAYEE), 1)
}

fn give(world: &mut World, issuer: Party, instruction: impl Into<Instruction>, reuse: Reuse) -> String {
    let ticket = Ticket { tid: Some(label(TID)), reuse, ..Ticket::new(instruction, world.site.now_ms) };
    world.send(issuer, ticket.transaction(account(issuer)))
}

fn reject(world: &mut World, issuer: Party) -> String {
    give(world, issuer, Reject::payout(), Reuse::Never)
}

/// Two of Ann, Bob and the desk must approve a payout, and Ann has approved one.
fn pending_under(protocol: u64, reuse: Reuse) -> World {
    let mut world = World::under(protocol);
    let issuers = Some(signers(2, &["ann", "bob", DESK]));
    world.command("admin", Command::Appoint(Appointment { issuers, ..Appointment::default() }));
    assert_eq!(give(&mut world, "ann", reward(), reuse), OK);
    world
}

/// Whether a released client, which reads no record of a payout, finds the id in use.
fn is_listed(world: &World) -> bool {
    let listed = world.record::<PayoutApprovals>(&RecordName::PayoutApprovals(label(TID)));
    listed.is_some_and(|listed| listed.approvals.is_used(&label(TID), world.site.now_ms))
}

#[test]
fn o1_a_payout_with_once_does_not_pay_again_on_day_8() {
    let mut world = pending_under(7, Reuse::Never);
    assert_eq!(give(&mut world, "bob", reward(), Reuse::AfterAWeek), OK);
    assert!(is_listed(&world));
    assert_never_executes(&mut world, "ann", None, &reward());
    let transfer = status(&world, AccountId::POOLS);
    assert_eq!((transfer.payer, transfer.status()), (Payer::Pools, TransferStatus::Done));
    let execution = transfer.execution.unwrap();
    assert_eq!((execution.instruction, execution.approved_by.len()), (reward().into(), 2));
    assert_eq!(world.coins(PAYEE), 1);
}

#[test]
fn a_payout_without_once_pays_again_after_a_week_as_before() {
    let mut world = World::under(7);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::AfterAWeek), OK);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::AfterAWeek), USED);
    wait_days(&mut world, 8);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::Never), USED);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::AfterAWeek), OK);
    assert_eq!(world.coins(PAYEE), 2);
}

#[test]
fn a_cancelled_payout_is_void_for_a_week_and_then_pays_with_once() {
    let mut world = World::under(7);
    assert_eq!(give(&mut world, "admin", Command::CancelPayout, Reuse::AfterAWeek), OK);
    assert!(is_listed(&world));
    assert_eq!(status(&world, Payer::Pools).status(), TransferStatus::Cancelled);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::Never), USED);
    wait_days(&mut world, 8);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::Never), OK);
}

#[test]
fn o1_once_does_not_repeat_a_payout_from_before_the_vote_and_an_issuer_seals_its_id() {
    let mut world = World::under(6);
    assert_says(&give(&mut world, "admin", reward(), Reuse::Never), "Only an account's order");
    assert_says(&reject(&mut world, "admin"), "Only an account's order");
    assert_eq!(give(&mut world, "admin", reward(), Reuse::AfterAWeek), OK);
    vote_for(&mut world, 7);
    wait_days(&mut world, 30);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::Never), USED);

    assert_eq!(reject(&mut world, "admin"), OK);
    assert!(!is_listed(&world), "a released client would take the rejection for a cancellation");
    assert_never_executes(&mut world, "admin", None, &reward());
    assert_eq!(status(&world, Payer::Pools).status(), TransferStatus::Done);
}

#[test]
fn o1_a_plain_cancel_does_not_make_once_forget_a_payout_from_before_the_vote() {
    let mut world = World::under(6);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::AfterAWeek), OK);
    vote_for(&mut world, 7);
    wait_days(&mut world, 8);
    assert_eq!(give(&mut world, "admin", Command::CancelPayout, Reuse::AfterAWeek), OK);
    assert_eq!(status(&world, Payer::Pools).status(), TransferStatus::Cancelled);
    wait_days(&mut world, 8);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::Never), USED);

    assert_eq!(reject(&mut world, "admin"), OK);
    assert!(status(&world, Payer::Pools).is_sealed(), "an id that has paid must not be reported as void");
    assert_eq!(world.coins(PAYEE), 1);
}

#[test]
fn d6_issuers_void_a_payout_that_was_begun_before_the_vote() {
    let mut world = pending_under(6, Reuse::AfterAWeek);
    vote_for(&mut world, 7);
    assert_says(&reject(&mut world, "admin"), "not authorized");
    assert_eq!([reject(&mut world, "bob"), reject(&mut world, DESK)], [OK; 2]);
    assert_eq!(world.events(&["account", "status"]), ["dec/rejection pools void"]);
    assert!(is_listed(&world));
    assert_never_executes(&mut world, "ann", None, &reward());
    let transfer = status(&world, Payer::Pools);
    assert!(transfer.is_void());
    assert_eq!(rejecting_owners(&transfer), ["bob", DESK].map(account));
}

#[test]
fn d7_one_issuer_of_three_does_not_stop_a_payout() {
    let mut world = pending_under(7, Reuse::Never);
    assert_eq!(reject(&mut world, "bob"), OK);
    assert_eq!(rejecting_owners(&status(&world, Payer::Pools)), [account("bob")]);
    assert_says(&give(&mut world, "bob", reward(), Reuse::Never), "has rejected the order");
    assert_eq!(give(&mut world, DESK, reward(), Reuse::Never), OK);
    assert_eq!(world.coins(PAYEE), 1);
}

#[test]
fn nobody_reaches_a_payouts_record_as_the_reserved_account() {
    assert_eq!(AccountId::POOLS.to_string().parse(), Ok(AccountId::POOLS));
    let mut world = World::under(6);
    world.command("admin", payout(AccountId::POOLS, 5));
    vote_for(&mut world, 7);
    for instruction in [Reject::order().into(), Command::Cancel.into(), pay(account(PAYEE), 1).into()] {
        let ticket = Ticket {
            by: Some(AccountId::POOLS),
            ..world.ticket("admin", TID, Instruction::clone(&instruction))
        };
        assert_says(&world.send("admin", ticket.transaction(account("admin"))), "does not own");
    }
    assert_eq!(world.approve("admin", ("admin", TID), Reject::order()), OK);
    assert_eq!(give(&mut world, "admin", reward(), Reuse::Never), OK);
}

#[test]
fn from_protocol_7_on_only_a_contract_can_lose_coins_to_the_reserved_account() {
    const REFUSED: &str = "The payee is the reserved account of the pools, which nobody owns";
    let mut world = World::under(6);
    let (to, amount, quantity) = (AccountId::POOLS, 1.into(), Quantity::Amount(1.into()));
    let until_ms = world.site.now_ms + DAY_MS;
    let hold = |name| Order::Hold { name: label(name), payee: to, amount, until_ms, arbiter: None };
    let settle =
        |how| Order::Settle { how, name: label("old"), payer: account("ann"), payee: to, made_by: None };
    world.command("ann", pay(to, 100));
    world.command("ann", hold("old"));
    vote_for(&mut world, 7);

    let orders: [(Party, Instruction); 7] = [
        ("ann", pay(to, 100).into()),
        ("ann", hold("new").into()),
        ("ann", settle(Settlement::Release).into()),
        ("ann", Order::TokenTransfer { token: bond(), to, quantity: quantity.clone(), price: None }.into()),
        ("ann", world.offer(POOLS, terms(1, 1)).into()),
        ("admin", Order::TokenMint { token: bond(), to, quantity }.into()),
        ("admin", payout(to, 1).into()),
    ];
    for (signer, order) in orders {
        let ticket = Ticket { tid: Some(label(TID)), ..Ticket::new(order.clone(), world.site.now_ms) };
        assert_eq!(world.send(signer, ticket.transaction(account(signer))), REFUSED, "{order}");
    }
    let run = Run::new(vec![RunLine { to, amount, tid: label("line") }], 1, 1).unwrap();
    assert_eq!(world.approve("ann", ("ann", TID), run), format!("Line 1 of the run: {REFUSED}"));

    wait_days(&mut world, 2);
    world.command("ann", settle(Settlement::Refund));
    assert_eq!(world.approve(TELLER, (TELLER, TID), pay(to, 100)), OK);
    assert_eq!(world.coins(POOLS), 2);
}
