//! D1 within a batch, a block and a contract's call, and after a rollback.

use ledger::execute::Executor;
use ledger_types::setting::PROTOCOL;
use txfamilies::dec::Reuse::{AfterAWeek, Never};
use txfamilies::dec::Violation;

use super::bank::{Bank, CONTRACT, call};

/// Released clients match this text.
const USED: &str = "The transfer id rent has already been used";

#[test]
fn a_batch_that_repeats_an_id_is_rejected_and_leaves_no_record() {
    let bank = Bank::under(6);
    let rent = || bank.payment("alice", "rent", Never);
    assert_eq!(bank.rejection("alice", [rent(), rent()]), USED);
    assert_eq!(bank.record("alice", "rent"), None);
    bank.commit("alice", [rent()]);
    assert_eq!(bank.paid(), 1);
}

#[test]
fn a_contract_pays_an_id_once() {
    for paid_under in [5, 6] {
        let bank = Bank::under(paid_under);
        bank.deploy(&[]).unwrap();
        let recorded = call(&bank.payment(CONTRACT, "rent", AfterAWeek).payload);
        let listed = call(&bank.listed_payment(CONTRACT, "rent").payload);
        bank.commit("alice", [recorded.clone()]);
        if paid_under == 5 {
            bank.set(PROTOCOL, "6");
        }
        for repeat in [recorded, listed] {
            assert_eq!(bank.rejection("carol", [repeat]), USED);
        }
        assert_eq!(bank.record(CONTRACT, "rent").is_some(), paid_under == 6);
        assert_eq!(bank.paid(), 1);
    }
}

#[test]
fn a_contract_cannot_repeat_an_id_within_one_call() {
    let bank = Bank::under(6);
    bank.deploy(&[("first", "(drop %call_dec)")]).unwrap();
    assert_eq!(bank.rejection("alice", [call(&bank.payment(CONTRACT, "rent", AfterAWeek).payload)]), USED);
    assert_eq!(bank.record(CONTRACT, "rent"), None);
}

#[test]
fn parallel_execution_pays_each_id_once() {
    const IDS: u64 = 40;
    let [mut serial, mut parallel] = [Bank::under(6), Bank::under(6)];
    let guessing = Executor::always_guessing(parallel.families.clone(), 3, 16);
    serial.chain.execute_with(Executor::on_one_thread(serial.families.clone()));
    parallel.chain.execute_with(guessing.clone());
    let mut batches = Vec::new();
    for tid in (0..IDS).map(|number| number.to_string()) {
        batches.push(serial.sign("alice", [serial.payment("alice", &tid, Never)]));
        batches.push(serial.sign("alice", [serial.listed_payment("alice", &tid)]));
    }
    // These cancellations leave the account as it is, so only the record shows that a guess was wrong.
    for tid in (0..IDS).map(|number| number.to_string()) {
        batches.push(serial.sign("carol", [serial.cancellation("carol", &tid)]));
        batches.push(serial.sign("carol", [serial.payment("carol", &tid, AfterAWeek)]));
    }
    for bank in [&mut serial, &mut parallel] {
        bank.chain.commit(&batches);
        assert_eq!(bank.paid(), IDS);
    }
    let (_, wrong_guesses) = guessing.guesses();
    assert!(wrong_guesses > 0);
    assert_eq!(parallel.chain.header(), serial.chain.header());
    parallel.chain.rebuild();
    assert_eq!(parallel.chain.digests(), serial.chain.digests());
}

#[test]
fn a_rollback_removes_the_records_of_what_it_undoes() {
    let mut bank = Bank::under(6);
    bank.commit("alice", [bank.payment("alice", "rent", Never)]);
    let kept = bank.chain.head();
    let foreign = Violation::ForeignNetwork { named: bank.chain.header().network_id };
    let undone = bank.sign("alice", [bank.payment("alice", "fee", Never)]);
    bank.decide(&undone).unwrap();

    bank.chain.roll_back_to(kept);
    assert_eq!(bank.record("alice", "fee"), None);
    assert_eq!(bank.decide(&undone), Err(foreign.to_string()));
    assert_eq!(bank.rejection("alice", [bank.payment("alice", "rent", Never)]), USED);
    bank.commit("alice", [bank.payment("alice", "fee", Never)]);
    assert_eq!(bank.paid(), 2);
}

#[test]
fn a_rollback_past_the_vote_brings_back_the_rules_of_protocol_5() {
    let mut bank = Bank::under(5);
    let kept = bank.chain.head();
    let foreign = Violation::ForeignNetwork { named: bank.chain.header().network_id };
    bank.set(PROTOCOL, "6");
    let undone = bank.sign("alice", [bank.payment("alice", "rent", AfterAWeek)]);
    bank.decide(&undone).unwrap();

    bank.chain.roll_back_to(kept);
    assert_eq!(bank.decide(&undone), Err(foreign.to_string()));
    let once = || bank.rejection("alice", [bank.payment("alice", "rent", Never)]);
    assert_eq!(once(), "There is no transaction family dec 1.1");
    bank.commit("alice", [bank.payment("alice", "rent", AfterAWeek)]);
    assert_eq!(bank.record("alice", "rent"), None);
    bank.set(PROTOCOL, "6");
    assert_eq!(once(), USED);
    assert_eq!(bank.paid(), 1);
}
