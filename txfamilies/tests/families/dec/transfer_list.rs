//! D3: an id with `record_only` stays out of the account's list, which has a cap and which every payment rewrites.

use txfamilies::dec::{Account, AccountOptions, Appointment, Command, RecordName, Violation};

use super::world::IdUse::{Listed, Once, RecordOnly};
use super::world::{ALICE, BOB, CONSORTIUM, World, id, label, pay, signers};

/// How many ids a list takes in a week.
const CAP: u64 = 1_000;

fn account_bytes(world: &World, key: u8) -> usize {
    world.context.state()[&RecordName::Account(id(key)).address()].len()
}

fn is_listed(world: &World, key: u8, tid: &str) -> bool {
    let account: Account = world.record(&RecordName::Account(id(key))).unwrap();
    account.approvals.is_used(&label(tid), world.now_ms)
}

/// Sets how many of two banks must approve the consortium's orders.
fn require_approvals(world: &mut World, needed: usize) {
    let signers = Some(signers(needed, &[0, 1]));
    world.vote(&Command::Appoint(Appointment { signers, ..Appointment::default() }));
}

#[test]
fn an_account_pays_more_ids_than_its_list_takes_and_keeps_its_size() {
    let mut world = World::funded_under(6);
    let mut first_size = None;
    for invoice in 0..CAP + 200 {
        // The balance stays the same, because its digits count towards the size.
        world.key(BOB, Command::Faucet { to: id(ALICE), amount: 1.into() }).commits();
        let id_use = if invoice % 2 == 0 { RecordOnly } else { Once };
        world.key(ALICE, pay(BOB, 1)).tid(&invoice.to_string()).with(id_use).commits();
        let size = account_bytes(&world, ALICE);
        assert_eq!(size, *first_size.get_or_insert(size), "invoice {invoice}");
    }
    assert_eq!(world.coins(BOB), CAP + 200);
    world.key(ALICE, pay(BOB, 1)).tid("0").breaks(&Violation::TidUsed { tid: label("0") });
}

#[test]
fn a_full_list_stops_only_those_who_need_it() {
    let mut world = World::funded_under(5);
    require_approvals(&mut world, 1);
    for tid in 0..CAP {
        world.key(0, Command::Cancel).by(CONSORTIUM).tid(&tid.to_string()).commits();
    }
    world.key(0, pay(BOB, 1)).by(CONSORTIUM).tid("early").with(RecordOnly).breaks(&Violation::TooManyTids);

    world.adopt(6);
    for (tid, command) in [("paid", pay(BOB, 1).into()), ("void", Command::Cancel)] {
        let payload = world.key(0, command).by(CONSORTIUM).tid(tid).payload;
        world.post(0, &payload).breaks(&Violation::TooManyTids);
        world.post(0, &payload).with(RecordOnly).commits();
        world.post(0, &payload).breaks(&Violation::TidUsed { tid: label(tid) });
    }

    require_approvals(&mut world, 2);
    for (tid, maker) in [("by-a-new-maker", RecordOnly), ("by-a-released-maker", Listed)] {
        // The consortium's spend period.
        world.now_ms += 1_000;
        let approval = world.key(0, pay(BOB, 1)).by(CONSORTIUM).tid(tid).payload;
        world.post(0, &approval).with(maker).commits();
        world.post(1, &approval).breaks(&Violation::TooManyTids);
        world.post(1, &approval).with(RecordOnly).commits();
    }
    assert_eq!(world.coins(BOB), 3);
}

#[test]
fn an_id_is_listed_unless_all_its_approvals_say_record_only() {
    for (begun_under, approvals, expected) in [
        (6, [RecordOnly, Once, RecordOnly], false),
        (6, [Listed, RecordOnly, RecordOnly], true),
        (6, [RecordOnly, Listed, RecordOnly], true),
        (6, [RecordOnly, RecordOnly, Listed], true),
        (5, [RecordOnly, RecordOnly, RecordOnly], true),
    ] {
        let mut world = World::funded_under(begun_under);
        let owners = Some(signers(3, &[0, 1, 2]));
        world.key(ALICE, Command::Open { options: AccountOptions::default(), owners }).commits();
        for (bank, id_use) in (0..).zip(approvals) {
            world.key(bank, pay(BOB, 1)).by(ALICE).tid("rent").with(id_use).commits();
            world.adopt(6);
        }
        assert_eq!(world.coins(BOB), 1);
        assert_eq!(is_listed(&world, ALICE, "rent"), expected, "protocol {begun_under}: {approvals:?}");
    }
}
