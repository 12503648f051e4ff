//! An approval with `approves` joins one pending order, and never begins another.

use ledger_types::TransactionId;
use tests::money::payout;
use tests::user::assert_says;
use txfamilies::dec::{Appointment, Command, Instruction, Payer, Run, RunLine, Ticket, TransferStatus};

use super::super::world::{DESK, Party, World, account, label, signers, terms};
use super::{FIRM, PAYEE, TID, USED, open_firm, rent, status, wait_days};
use crate::execution::members::OK;

const NOT_PENDING: &str = "The order that the approval names is not pending";
const OWNERS: [Party; 3] = ["ann", "bob", DESK];

/// All three owners must approve, both for the firm and for the pools.
fn three_of_three(protocol: u64) -> World {
    let mut world = World::under(protocol);
    open_firm(&mut world, 3, &OWNERS);
    let issuers = Some(signers(3, &OWNERS));
    world.command("admin", Command::Appoint(Appointment { issuers, ..Appointment::default() }));
    world
}

fn give(world: &mut World, owner: Party, instruction: &Instruction, first: Option<TransactionId>) -> String {
    let is_of_pools = Payer::of(instruction, account(FIRM)) == Some(Payer::Pools);
    let by = (!is_of_pools).then(|| account(FIRM));
    let ticket = Ticket { by, ..world.ticket(FIRM, TID, instruction.clone()) };
    let transaction = match first {
        Some(first) => ticket.approval_of(first, account(owner)),
        None => ticket.transaction(account(owner)),
    };
    world.send(owner, transaction)
}

fn begin(world: &mut World, instruction: &Instruction) -> Option<TransactionId> {
    world.site.now_ms += 1_000;
    assert_eq!(give(world, "ann", instruction, None), OK);
    world.receipt.as_ref().map(|receipt| receipt.transaction)
}

#[test]
fn a_bound_approval_neither_begins_an_order_nor_joins_its_successor() {
    let line = RunLine { to: account(PAYEE), amount: 1.into(), tid: label("line") };
    for kind in ["send", "payout", "run", "offer"] {
        let mut world = three_of_three(7);
        let (order, cancel): (Instruction, _) = match kind {
            "send" => (rent().into(), Command::Cancel),
            "payout" => (payout(account(PAYEE), 1).into(), Command::CancelPayout),
            "run" => (Run::new(vec![line.clone()], 1, 1).unwrap().into(), Command::Cancel),
            _ => (world.offer(PAYEE, terms(1, 1)).into(), Command::Cancel),
        };
        let withdrawn = begin(&mut world, &order);
        assert_eq!(give(&mut world, "ann", &cancel.into(), None), OK);
        assert_eq!(give(&mut world, "bob", &order, withdrawn), NOT_PENDING, "{kind}");
        let successor = begin(&mut world, &order);
        assert_eq!(give(&mut world, "bob", &order, withdrawn), NOT_PENDING, "{kind}");
        assert_eq!(["bob", DESK].map(|owner| give(&mut world, owner, &order, successor)), [OK; 2], "{kind}");
        // Clients recognise a repeat by this text.
        assert_eq!(give(&mut world, DESK, &order, successor), USED, "{kind}");
    }
}

#[test]
fn approves_is_never_ignored_under_protocol_7() {
    let mut world = three_of_three(7);
    let first = begin(&mut world, &rent().into());
    assert_eq!(give(&mut world, "ann", &Command::Cancel.into(), first), NOT_PENDING);
    let without_id = Ticket::new(rent(), world.site.now_ms).approval_of(first.unwrap(), account("ann"));
    assert_eq!(world.send("ann", without_id), NOT_PENDING);
    wait_days(&mut world, 8);
    assert_eq!(give(&mut world, "bob", &rent().into(), first), NOT_PENDING);
}

#[test]
fn protocol_6_ignores_approves_in_a_command_and_rejects_it_in_a_trade() {
    let mut world = three_of_three(6);
    let (unknown, offer) = (Some(TransactionId([7; 64])), world.offer(PAYEE, terms(1, 1)).into());
    assert_says(&give(&mut world, "ann", &offer, unknown), "a field that its verb does not take");
    assert_eq!(give(&mut world, "ann", &rent().into(), unknown), OK);
    assert_eq!(status(&world, account(FIRM)).status(), TransferStatus::Pending);
}
