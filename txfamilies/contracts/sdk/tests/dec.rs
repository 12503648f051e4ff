//! Who can take which hold, and what the contract's account can pay. tests/ledger.rs compares with the real records.

use dgt_contract_sdk::dec::{self, Account, Amount, Limits};
use dgt_contract_sdk::{Host, Result, TestHost};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
enum Call {
    Take(String),
    TakeApproved { payer: Account, terms: u8 },
    Release { hold: String, payer: Account },
    Arbitrate { hold: String, payer: Account, payee: Account },
    Refund { hold: String, payer: Account },
    Pay(Amount),
}

fn apply(host: &mut impl Host, call: Call) -> Result {
    let own = Account::of(host, &host.contract_key());
    match call {
        Call::Take(hold) => dec::take(host, &hold)?,
        Call::TakeApproved { payer, .. } => dec::take_approved(host, &payer)?,
        Call::Release { hold, payer } => dec::release(host, &hold, &payer, &own)?,
        Call::Arbitrate { hold, payer, payee } => dec::release(host, &hold, &payer, &payee)?,
        Call::Refund { hold, payer } => dec::refund(host, &hold, &payer, &own)?,
        Call::Pay(amount) => dec::pay(host, &Account::of(host, &host.signer()), amount)[0].amount,
    };
    Ok(())
}

/// With the accounts of the contract, the treasury, a maker and a checker.
fn ledger() -> (TestHost, [Account; 4]) {
    let host = TestHost::new(apply);
    let [treasury, maker, checker] = ["treasury", "maker", "checker"].map(TestHost::key);
    let accounts = [host.contract_key(), treasury, maker, checker].map(|key| Account::of(&host, &key));
    (host, accounts)
}

/// The rejection, or an empty text.
fn refusal(host: &mut TestHost, signer: &str, call: &Call) -> String {
    host.send(&TestHost::key(signer), call).err().map(|error| error.to_string()).unwrap_or_default()
}

#[test]
fn only_a_signer_who_could_spend_alone_has_its_hold_taken() {
    for (needed, is_owner) in [(1, true), (1, false), (2, true), (2, false)] {
        let (mut host, [own, treasury, maker, checker]) = ledger();
        host.set_owners(&treasury, needed, &[maker, if is_owner { treasury.clone() } else { checker }]);
        host.add_hold("H", &treasury, &own, "40");
        let refusal = refusal(&mut host, "treasury", &Call::Take("H".into()));
        let is_taken = needed == 1 && is_owner;
        assert_eq!(refusal.starts_with("The signer alone cannot spend"), !is_taken, "{refusal}");
        assert_eq!(host.balance(&own), Amount::from(if is_taken { 40 } else { 0 }));
    }
}

#[test]
fn a_hold_for_a_call_is_taken_once_and_in_no_other_call() {
    let (mut host, [own, payer, maker, _]) = ledger();
    let call = |payer: &Account, terms| Call::TakeApproved { payer: payer.clone(), terms };
    let hold = host.add_hold_for_call(&payer, "40", call(&payer, 1));
    let is_unapproved =
        |host: &mut TestHost, call| refusal(host, "treasury", &call).contains("approved no coins");
    assert!(is_unapproved(&mut host, call(&payer, 2)));
    assert!(is_unapproved(&mut host, call(&maker, 1)));
    host.set_version("2.0");
    assert!(is_unapproved(&mut host, call(&payer, 1)));
    host.set_version("1.0");
    for other in [Call::Take(hold.clone()), Call::Release { hold: hold.clone(), payer: payer.clone() }] {
        assert_eq!(refusal(&mut host, "treasury", &other), format!("The hold {hold} is for another call"));
    }
    assert_eq!(refusal(&mut host, "anybody", &call(&payer, 1)), "");
    assert!(is_unapproved(&mut host, call(&payer, 1)));
    assert_eq!(host.balance(&own), Amount::from(40));
}

#[test]
fn a_hold_for_a_call_can_be_refunded_and_a_similar_name_is_an_ordinary_one() {
    let (mut host, [own, payer, ..]) = ledger();
    let hold = host.add_hold_for_call(&payer, "40", ());
    for similar in [format!("{hold}00"), hold[..60].to_owned(), format!("call-{}", "A".repeat(56))] {
        host.add_hold(&similar, &payer, &own, "1");
        assert_eq!(refusal(&mut host, "treasury", &Call::Take(similar)), "");
    }
    assert_eq!(refusal(&mut host, "anybody", &Call::Refund { hold, payer: payer.clone() }), "");
    assert_eq!(host.balance(&payer), Amount::from(40));
}

#[test]
fn a_payer_cannot_bind_an_arbiter_by_the_name_of_a_hold() {
    let (mut host, [_, payer, payee, _]) = ledger();
    let hold = host.call_hold_name(b"a call that nobody knows");
    host.add_hold(&hold, &payer, &payee, "40");
    assert_eq!(refusal(&mut host, "anybody", &Call::Arbitrate { hold, payer, payee: payee.clone() }), "");
    assert_eq!(host.balance(&payee), Amount::from(40));
}

#[test]
fn an_amount_is_payable_if_no_limit_stops_a_second_payment_of_it() {
    let free = Limits::default();
    for (limits, cause) in [
        (free, None),
        (Limits { limit: Some(10.into()), ..free }, None),
        (Limits { limit: Some(Amount::from_units(999, 2)), ..free }, Some("limit of 9.99")),
        (Limits { spend_period: 60, ..free }, Some("60 s")),
        (Limits { is_frozen: true, ..free }, Some("frozen")),
        (Limits { is_on: false, ..free }, Some("switched off")),
    ] {
        let (mut host, [own, ..]) = ledger();
        host.set_balance(&own, "20");
        assert_eq!(refusal(&mut host, "maker", &Call::Pay(10.into())), "");
        host.set_limits(&own, limits);
        assert_eq!(dec::limits(&host, &own), Ok(limits));
        let foreseen = dec::ensure_payable(&host, 10.into()).err().map(|error| error.to_string());
        for said in [foreseen.unwrap_or_default(), refusal(&mut host, "maker", &Call::Pay(10.into()))] {
            assert!(cause.map_or(said.is_empty(), |cause| said.contains(cause)), "{limits:?}: {said}");
        }
    }
}
