//! D1: an account's transfer id executes at most once within 7 days, and never again after it did with `once`.

use txfamilies::dec::Violation as Rule;
use txfamilies::dec::{CoinPool, Command, Execution, Order, Payload, Settlement};

use super::world::IdUse::{self, Listed, Once, RecordOnly};
use super::world::{ADMIN, ALICE, Attempt, BOB, CONSORTIUM, DAY_MS, MALLORY, World, id, label, pay};

const RENT: &str = "rent";

fn used() -> Rule {
    Rule::TidUsed { tid: label(RENT) }
}

/// Alice pays Bob 10 coins.
fn rent(world: &mut World) -> Attempt<'_> {
    world.key(ALICE, pay(BOB, 10)).tid(RENT)
}

/// One of the two approvals with which the consortium pays Bob 10 coins.
fn approval(world: &mut World, bank: u8) -> Attempt<'_> {
    world.key(bank, pay(BOB, 10)).by(CONSORTIUM).tid(RENT)
}

fn withdrawal(world: &mut World, bank: u8) -> Attempt<'_> {
    world.key(bank, Command::Cancel).by(CONSORTIUM).tid(RENT).with(RecordOnly)
}

#[test]
fn an_id_pays_once_in_a_week_whoever_repeats_it() {
    for first in IdUse::ALL {
        let mut world = World::funded_under(6);
        rent(&mut world).with(first).commits();
        for wait_ms in [0, 7 * DAY_MS - 1] {
            world.now_ms += wait_ms;
            for repeat in IdUse::ALL {
                rent(&mut world).with(repeat).breaks(&used());
                world.key(ALICE, pay(MALLORY, 1)).tid(RENT).with(repeat).breaks(&used());
            }
            world.key(ALICE, Command::Cancel).tid(RENT).with(RecordOnly).breaks(&used());
        }
        assert_eq!(world.coins(BOB), 10);
    }
}

#[test]
fn after_a_week_an_id_pays_again_unless_either_order_says_once() {
    for first in IdUse::ALL {
        let mut world = World::funded_under(6);
        rent(&mut world).with(first).commits();
        for wait_ms in [7 * DAY_MS, 3_650 * DAY_MS] {
            world.now_ms += wait_ms;
            for repeat in IdUse::ALL {
                let expected = if first == Once || repeat == Once { Err(used().to_string()) } else { Ok(()) };
                assert_eq!(
                    rent(&mut world.clone()).with(repeat).outcome(),
                    expected,
                    "{first:?}, {repeat:?}"
                );
            }
        }
    }
}

#[test]
fn an_id_from_before_the_vote_stays_used_for_its_week() {
    for first in [Listed, RecordOnly] {
        let mut world = World::funded_under(5);
        rent(&mut world).with(first).commits();
        world.adopt(6);
        assert_eq!(world.transfer(id(ALICE), RENT), None);
        world.now_ms += 7 * DAY_MS - 1;
        for repeat in IdUse::ALL {
            rent(&mut world).with(repeat).breaks(&used());
        }
        world.now_ms += 1;
        rent(&mut world).with(Once).commits();
    }
}

#[test]
fn the_rejection_of_a_repeat_names_the_id_before_any_other_rule() {
    for paid_under in [5, 6] {
        let mut world = World::funded_under(paid_under);
        let payment = rent(&mut world).payload;
        world.post(ALICE, &payment).with(RecordOnly).commits();
        world.adopt(6);
        world.key(ADMIN, Order::Govern { account: id(ALICE), limit: None, frozen: Some(true) }).commits();
        world.now_ms += DAY_MS;

        let expired = Rule::Expired { valid: payment.valid };
        for repeat in IdUse::ALL {
            rent(&mut world).with(repeat).breaks(&used());
            rent(&mut world).tid("unused").with(repeat).breaks(&Rule::Frozen { account: id(ALICE) });
            world.post(ALICE, &payment).with(repeat).breaks(&used());
            world.post(ALICE, &payment).tid("unused").with(repeat).breaks(&expired);
        }
    }
}

#[test]
fn the_repeat_of_a_released_hold_or_of_its_release_names_the_id() {
    let mut world = World::funded_under(6);
    let (name, payee, until_ms) = (label("deposit"), id(BOB), world.now_ms + DAY_MS);
    let hold = Order::Hold { name: name.clone(), payee, amount: 10.into(), until_ms, arbiter: None };
    let release = Order::Settle { how: Settlement::Release, name, payer: id(ALICE), payee, made_by: None };
    let orders = [("hold", hold), ("release", release)];
    for (tid, order) in orders.clone() {
        world.key(ALICE, order).tid(tid).with(RecordOnly).commits();
    }
    for (tid, order) in orders {
        world.key(ALICE, order).tid(tid).with(RecordOnly).breaks(&Rule::TidUsed { tid: label(tid) });
    }
    assert_eq!((world.coins(ALICE), world.coins(BOB)), (90, 10));
}

#[test]
fn once_is_unknown_under_protocol_5() {
    let mut world = World::funded_under(5);
    assert_eq!(rent(&mut world).with(Once).outcome(), Err("unknown family dec 1.1".into()));
}

#[test]
fn once_takes_only_an_accounts_order_with_an_id() {
    let mut world = World::funded_under(6);
    world.key(ALICE, pay(BOB, 10)).with(Once).breaks(&Rule::OnceWithoutOrder);
    let payout = Command::Payout { pool: CoinPool::Sale, to: id(BOB), amount: 1.into() };
    let faucet = Command::Faucet { to: id(BOB), amount: 1.into() };
    for command in [payout, Command::CancelPayout, Command::Cancel, faucet] {
        world.key(0, command.clone()).tid(RENT).with(Once).breaks(&Rule::OnceWithoutOrder);
        world.key(0, command).tid(RENT).with(RecordOnly).commits();
    }
}

#[test]
fn one_approval_with_once_binds_the_order() {
    for (begun_under, maker, checker) in [(6, Once, Listed), (6, Listed, Once), (5, Listed, Once)] {
        let mut world = World::funded_under(begun_under);
        approval(&mut world, 0).with(maker).commits();
        world.adopt(6);
        approval(&mut world, 1).with(checker).commits();
        assert_eq!(world.coins(BOB), 10);
        world.now_ms += 9 * DAY_MS;
        approval(&mut world, 2).breaks(&used());
    }
}

#[test]
fn an_order_with_once_that_has_lapsed_binds_no_later_one() {
    let mut world = World::funded_under(6);
    approval(&mut world, 0).with(Once).commits();
    for paid in [10, 20] {
        world.now_ms += 7 * DAY_MS;
        approval(&mut world, 1).commits();
        approval(&mut world, 2).commits();
        assert_eq!(world.coins(BOB), paid);
    }
}

#[test]
fn a_rejected_repeat_cannot_be_replayed_once_its_id_is_free() {
    let mut world = World::funded_under(6);
    rent(&mut world).with(RecordOnly).commits();
    world.now_ms += 7 * DAY_MS - 1;
    let repeat = Payload { valid: 86_400, ..rent(&mut world).payload };
    for wait_ms in [0, 1, DAY_MS - 1] {
        world.now_ms += wait_ms;
        world.post(ALICE, &repeat).with(RecordOnly).breaks(&used());
    }
    rent(&mut world).with(RecordOnly).commits();
}

#[test]
fn an_approval_cannot_be_replayed_after_its_withdrawal() {
    for id_use in IdUse::ALL {
        let mut world = World::funded_under(6);
        let signed = Payload { valid: 86_400, ..approval(&mut world, 0).payload };
        world.post(0, &signed).with(id_use).commits();
        withdrawal(&mut world, 0).commits();
        world.now_ms += DAY_MS;
        world.post(0, &signed).with(id_use).breaks(&Rule::Cancelled);
        approval(&mut world, 1).with(id_use).commits();
        assert_eq!(world.coins(BOB), 0);
    }
}

#[test]
fn a_sole_signers_cancellation_voids_the_id_for_a_week() {
    let mut world = World::funded_under(6);
    world.key(ALICE, Command::Cancel).tid(RENT).with(RecordOnly).commits();
    world.now_ms += 7 * DAY_MS - 1;
    for id_use in IdUse::ALL {
        rent(&mut world).with(id_use).breaks(&used());
    }
    world.now_ms += 1;
    rent(&mut world).with(Once).commits();
    assert_eq!(world.transfer(id(ALICE), RENT).unwrap().cancellation, None);
}

#[test]
fn a_later_approval_and_its_withdrawal_keep_the_execution() {
    let mut world = World::funded_under(6);
    approval(&mut world, 0).commits();
    approval(&mut world, 1).commits();
    let paid = world.transfer(id(CONSORTIUM), RENT).unwrap().execution.unwrap();
    let Execution { transaction, time_ms, instruction, approved_by } = paid.clone();
    assert_eq!((transaction, time_ms, instruction), (world.last_id().0, world.now_ms, pay(BOB, 10).into()));
    assert_eq!(approved_by.len(), 2);
    world.now_ms += 9 * DAY_MS;
    approval(&mut world, 0).commits();
    approval(&mut world, 1).with(Once).breaks(&used());
    withdrawal(&mut world, 0).commits();
    assert_eq!(world.transfer(id(CONSORTIUM), RENT).unwrap().execution, Some(paid));
}

#[test]
fn a_stranger_cannot_use_up_an_accounts_id() {
    let mut world = World::funded_under(6);
    world.key(MALLORY, Command::Cancel).tid(RENT).commits();
    world.key(MALLORY, Command::Cancel).by(ALICE).tid(RENT).breaks(&Rule::NotTheOwner { account: id(ALICE) });
    rent(&mut world).with(Once).commits();
}
