//! A transfer id does not pay again after 7 days.

use dgt_client::PaymentError;
use tests::node::Home;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::user::{User, assert_says, assert_says_all};
use tests::wait::now_ms;

use super::{SEND, wallet_of};
use crate::applications::money::bank::{Bank, issue_coin};

const PAST: &str = "-8d";
const WEEK_MS: u64 = 7 * 86_400_000;
const ORDER: &str = "dgt dec send bank1.pub 1 --by joint.pub --for-approval --key bank1.priv";

/// A bank whose clocks are 8 days behind, and a user with the same clock.
fn bank_in_the_past() -> (Bank, User) {
    let user = Home::new().user();
    let words: Vec<String> =
        at_another_time(PAST).iter().map(|word| format!("'{}'", word.display())).collect();
    let (wrapper, dgt) = (words.join(" "), tests::binary::dgt().display());
    user.save("script", format!("#!/bin/sh\nexec {wrapper} '{dgt}' \"$@\"\n"));
    user.ok("install script past-dgt");
    let mut network = Testnet::create_by(&user.file("past-dgt"), 1, 1);
    network.run_under(0, at_another_time(PAST));
    network.start_all();
    network.wait_ready();
    let user = network.user().under(at_another_time(PAST));
    issue_coin(&user);
    (Bank(network), user)
}

#[test]
#[ignore = "needs faketime"]
fn w1_an_id_is_permanent_and_one_that_has_lapsed_needs_a_person() {
    let (mut bank, past) = bank_in_the_past();
    past.ok(&format!(
        "{SEND} --tid invoice
        for tid in rent fee; do {SEND} --tid $tid --once=false; done
        dgt dec cancel void --key alice.priv
        dgt keygen joint --key-dir .
        dgt dec account open --owners 2 bank1.pub bank2.pub --key joint.priv
        dgt dec send joint.pub 100 --tid opening --key alice.priv
        {ORDER} --tid permanent
        {ORDER} --tid weekly --once=false"
    ));
    for tid in ["permanent", "weekly"] {
        let transaction = past.json(&format!("dgt dec approvals {tid}"))[0]["transaction"].take();
        past.ok(&format!("dgt dec approve {tid} --transaction {transaction} --key bank2.priv"));
    }
    let first_time = past.json(&format!("{SEND} --tid invoice"))["executed"].as_str().unwrap().to_owned();

    bank.0.stop(0);
    bank.0.run_under(0, Vec::new());
    bank.0.start_all();
    bank.0.wait_ready();
    the_command_pays_again_only_if_told_to(&bank, &first_time);
    the_library_pays_again_only_if_told_to(&bank);
}

fn the_command_pays_again_only_if_told_to(bank: &Bank, first_time: &str) {
    assert_eq!(
        bank.exits(0, &format!("{SEND} --tid invoice")),
        format!("already paid at {first_time}: 10 from <alice> to <bob>, transfer id invoice\n")
    );
    assert_eq!(bank.0.user().json(&format!("{SEND} --tid invoice"))["executed"], first_time);
    assert_says_all(
        &bank.exits(5, &format!("{SEND} --tid rent")),
        &["nothing was paid by this run", "choose a new --tid, or add --once=false"],
    );
    bank.expect_outcomes(&[
        (&format!("{SEND} --tid invoice --once"), "0 already_done"),
        (&format!("{SEND} --tid invoice --once=false"), "0 already_done"),
        (&format!("{SEND} --tid rent"), "5 refused not_comparable"),
        (&format!("{SEND} --tid void --once=false"), "1 rejected transfer_id_used"),
        // The checker has left it to the maker whether the id is permanent.
        (&format!("{ORDER} --tid permanent"), "0 already_done"),
        (&format!("{ORDER} --tid weekly"), "5 refused not_comparable"),
        (&format!("{ORDER} --tid weekly --once=false"), "0 awaiting_approval"),
    ]);
    assert_eq!([bank.balance("bob"), bank.balance("bank1")], ["30", "2"]);

    let next_rent = format!("{SEND} --tid rent --once=false");
    assert_says(&bank.prints(&next_rent), "transfer id rent, free again after 7 days");
    assert_says(&bank.prints(&next_rent), "already paid");
    assert_eq!(bank.balance("bob"), "40");
}

fn the_library_pays_again_only_if_told_to(bank: &Bank) {
    let (wallet, bob) = (wallet_of(bank, "alice"), bank.account("bob"));
    let repeat = wallet.pay(bob, 10.into(), "invoice").unwrap();
    assert!(repeat.is_repeat && repeat.first_time_ms.unwrap() < now_ms() - WEEK_MS, "{repeat:?}");
    let lapsed = wallet.pay(bob, 10.into(), "fee");
    assert!(matches!(lapsed, Err(PaymentError::TransferIdLapsed(_))), "{lapsed:?}");
    assert_eq!(bank.balance("bob"), "40");

    assert!(!wallet.reusing_ids().pay(bob, 10.into(), "fee").unwrap().is_repeat);
    assert!(!wallet.pay(bob, 10.into(), "new").unwrap().is_repeat);
    assert_eq!(["fee", "new"].map(|tid| wallet.transfer(tid).unwrap().is_used_for_ever()), [false, true]);
    assert_eq!(bank.balance("bob"), "60");
}
