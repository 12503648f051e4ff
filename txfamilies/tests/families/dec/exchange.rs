//! Tests the checks that the buyer and the seller perform before they sign an exchange.

use ledger_types::{NetworkId, Transaction};
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{Offer, Order, Payload, Quantity};

use super::world::{ALICE, BOB, DAY_MS, MALLORY, id, pay, public};

/// Alice offers Bob 3 GOLD for 50 coins.
fn transfer() -> Payload {
    let token = "GOLD".parse().unwrap();
    let quantity = Quantity::Amount(3.into());
    let order = Order::TokenTransfer { token, to: id(BOB), quantity, price: Some(50.into()) };
    Payload { now: true, network: Some(NetworkId::ZERO), ..Payload::new(order, DAY_MS) }
}

fn signed(key: u8, transaction: &UnsignedTransaction) -> Transaction {
    Transaction::from_proto(transaction.sign(&crate::key(key), &public(ALICE))).unwrap()
}

fn read(transfer: &Payload) -> Result<Offer, &'static str> {
    Offer::read(signed(ALICE, &transfer.transaction(id(ALICE))), NetworkId::ZERO, DAY_MS)
}

#[test]
fn the_buyer_refuses_an_unsafe_offer() {
    for (transfer, problem) in [
        (
            Payload { now: false, ..transfer() },
            "it does not set `now`, so it might only count as an approval",
        ),
        (Payload { network: None, ..transfer() }, "it was not signed for this network"),
        (Payload { by: Some(id(BOB)), ..transfer() }, "seller and buyer are the same account"),
        (Payload { timestamp_ms: 1, valid: 86_400, ..transfer() }, "it was not signed within the last hour"),
        (
            Payload { command: pay(BOB, 3).into(), ..transfer() },
            "it is not a transfer of tokens with a price",
        ),
    ] {
        assert_eq!(read(&transfer).err(), Some(problem));
    }
}

#[test]
fn the_buyer_refuses_an_offer_that_another_transaction_would_satisfy() {
    let transfer = transfer().transaction(id(ALICE));
    let other = signed(ALICE, &UnsignedTransaction { family_name: "intkey".into(), ..transfer.clone() });
    let mut forged = signed(ALICE, &transfer);
    forged.id = other.id;
    assert_eq!(Offer::read(forged, NetworkId::ZERO, DAY_MS).err(), Some("its signature is invalid"));
    assert_eq!(Offer::read(other, NetworkId::ZERO, DAY_MS).err(), Some("it is not a dec transaction"));
}

#[test]
fn the_seller_refuses_any_other_payment() {
    let offer = read(&transfer()).unwrap();
    assert_eq!(offer.check_payment(&signed(BOB, &offer.payment())), Ok(()));
    let honest = || Payload::decode(&offer.payment().payload).unwrap();
    for (payment, problem) in [
        (Payload { now: false, ..honest() }, "it does not set `now`, so it might only count as an approval"),
        (Payload { command: pay(ALICE, 49).into(), ..honest() }, "it does not pay the price to the seller"),
        (Payload { command: pay(MALLORY, 50).into(), ..honest() }, "it does not pay the price to the seller"),
        (Payload { by: Some(id(ALICE)), ..honest() }, "it is not from the buyer's account"),
        (Payload { tid: None, ..honest() }, "it is for another offer"),
    ] {
        let payment = payment.transaction(id(BOB)).after(offer.transfer.id.to_string());
        assert_eq!(offer.check_payment(&signed(BOB, &payment)), Err(problem));
    }
}

#[test]
fn an_offer_may_be_dated_at_most_300_s_ahead() {
    let ahead = |ms| read(&Payload { timestamp_ms: DAY_MS + ms, valid: 86_400, ..transfer() });
    assert_eq!(ahead(300_000_u64).unwrap().payment_expires_ms(), DAY_MS + 3_900_000);
    assert_eq!(ahead(300_001).err(), Some("its timestamp is more than 300 s in the future"));
}
