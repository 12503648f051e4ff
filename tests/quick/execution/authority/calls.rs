//! A contract takes a hold for one call in no other, whatever its code. `crossing` has the calls that work.

use tests::user::assert_says;
use txfamilies::dec::{ContractCall, Order, Settlement, Ticket};

use super::world::{COINS, DAY_MS, MAKER, TELLER, TREASURY, World, account};
use crate::execution::members::OK;

fn call() -> ContractCall {
    ContractCall { contract: TELLER.to_owned(), version: "1.0".to_owned(), payload: b"approved".to_vec() }
}

fn settlement(how: Settlement) -> Order {
    Order::Settle {
        how,
        name: call().hold_name(),
        payer: account(TREASURY),
        payee: account(TELLER),
        made_by: None,
    }
}

#[test]
fn no_other_call_takes_it() {
    for protocol in [5, 6] {
        let mut world = World::under(protocol);
        assert_eq!(world.order(TREASURY, "hold", call().hold(250.into(), world.site.now_ms + DAY_MS)), OK);
        let taken = world.order(TELLER, "take", settlement(Settlement::Release));
        if protocol == 5 {
            assert_eq!(taken, OK, "a block of protocol 5 must stay as it was");
            continue;
        }
        assert_says(&taken, "only by the call that its owners have approved");
        assert_eq!(world.order(TELLER, "back", settlement(Settlement::Refund)), OK);
        assert_eq!([TREASURY, TELLER].map(|party| world.coins(party)), [COINS; 2]);
    }
}

#[test]
fn a_payer_cannot_disable_an_arbiter_by_giving_its_hold_such_a_name() {
    let mut world = World::under(6);
    for (tid, (payee, arbiter)) in
        ["a", "b", "c"].into_iter().zip([("bob", "beta"), ("bob", TELLER), ("bob", "bob")])
    {
        let (name, until_ms) = (call().hold_name(), world.site.now_ms + DAY_MS);
        let (payee, arbiter_id) = (account(payee), Some(account(arbiter)));
        let hold = Order::Hold { name: name.clone(), payee, amount: 5.into(), until_ms, arbiter: arbiter_id };
        assert_eq!(world.order("ann", tid, hold), OK);
        let release =
            Order::Settle { how: Settlement::Release, name, payer: account("ann"), payee, made_by: None };
        assert_eq!(world.order(arbiter, tid, release), OK);
    }
    assert_eq!(world.coins("bob"), 15);
}

#[test]
fn a_maker_can_show_only_the_call_that_the_hold_is_for() {
    let mut world = World::under(6);
    let hold = world.ticket(TREASURY, "hold", call().hold(250.into(), world.site.now_ms + DAY_MS));
    let shown = |call: ContractCall| {
        let transaction = Ticket { call: Some(call), ..hold.clone() }.transaction(account(TREASURY));
        Ticket::decode("dec", "1.0", &transaction.payload).unwrap().call
    };
    assert_eq!(shown(call()), Some(call()));
    assert_eq!(shown(ContractCall { payload: b"harmless".to_vec(), ..call() }), None);
    assert_eq!(shown(ContractCall { version: "2.0".to_owned(), ..call() }), None);
    assert_eq!(shown(ContractCall { contract: "other".to_owned(), ..call() }), None);

    for family in ["dec", "dgt_trade", "sawtooth_settings", "sabre"] {
        let call = ContractCall { contract: family.to_owned(), ..call() };
        assert!(!call.is_for(&call.hold(1.into(), 0)), "{family} is no contract");
    }

    let largest = ContractCall { payload: vec![0; ContractCall::PAYLOAD_BYTES], ..call() };
    let hold = world.ticket(TREASURY, &"x".repeat(64), largest.hold(250.into(), world.site.now_ms + DAY_MS));
    assert_eq!(world.send(MAKER, Ticket { call: Some(largest), ..hold }.transaction(account(TREASURY))), OK);
}
