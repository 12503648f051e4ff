//! Tests for attacks that try to steal, create or lock coins, or to replay commands. Attacks that need a ledger are in
//! the `money` tests.

use ledger_types::NetworkId;
use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS, DEC_FAUCET};
use txfamilies::MemoryContext;
use txfamilies::dec::Violation as Rule;
use txfamilies::dec::{
    AccountId, AccountOptions, Appointment, Charter, Coin, CoinPool, Command, Invoice, Listing, Order,
    Payload, Purchase, RecordName, Settlement,
};

use super::world::{
    ADMIN, ALICE, BOB, CONSORTIUM, DAY_MS, MALLORY, World, charter, id, label, pay, public, signers,
};

fn hold(world: &World, payee: u8, coins: u64, arbiter: Option<u8>) -> Order {
    let until_ms = world.now_ms + DAY_MS;
    Order::Hold {
        name: label("h"),
        payee: id(payee),
        amount: coins.into(),
        until_ms,
        arbiter: arbiter.map(id),
    }
}

fn settle(how: Settlement, payer: u8, made_by: Option<[u8; 64]>) -> Order {
    Order::Settle { how, name: label("h"), payer: id(payer), payee: id(BOB), made_by }
}

fn freeze(account: u8) -> Order {
    Order::Govern { account: id(account), limit: None, frozen: Some(true) }
}

fn open(needed: usize, owners: &[u8]) -> Command {
    Command::Open { options: AccountOptions::default(), owners: Some(signers(needed, owners)) }
}

fn emission(charter: Charter) -> Command {
    Command::Emission(Box::new(charter))
}

/// Places a hold on the consortium's coins, with Bob as the payee. Two signers approve it.
fn consortium_holds(world: &mut World, coins: u64, tid: &str) {
    world.now_ms += 1_000;
    for bank in [0, 1] {
        world.key(bank, hold(world, BOB, coins, None)).by(CONSORTIUM).tid(tid).commits();
    }
}

#[test]
fn the_family_is_unknown_under_protocol_1() {
    let payment = Payload::new(pay(BOB, 1), 0).transaction(id(ALICE));
    assert_eq!(
        crate::apply(&mut MemoryContext::new(0), ALICE, &payment),
        Err("unknown family dec 1.0".into())
    );
}

#[test]
fn a_command_of_another_network() {
    let mut world = World::new();
    let mut vote = world.key(0, emission(charter())).payload;
    vote.network = Some(NetworkId([1; 32]));
    world.post(0, &vote).breaks(&Rule::ForeignNetwork { named: NetworkId([1; 32]) });
    vote.network = Some(NetworkId::ZERO);
    world.post(0, &vote).commits();
}

#[test]
fn a_command_outside_its_time() {
    let mut world = World::funded();
    let now_ms = world.now_ms;
    let signed = |time_ms| Payload { valid: 60, ..Payload::new(pay(BOB, 1), time_ms) };
    world.post(ALICE, &signed(now_ms - 60_001)).breaks(&Rule::Expired { valid: 60 });
    world.post(ALICE, &signed(now_ms - 60_000)).commits();
    world.post(ALICE, &signed(now_ms + 300_000)).commits();
    world.post(ALICE, &signed(now_ms + 300_001)).breaks(&Rule::Postdated);
    let too_long = Rule::InvalidField { field: "valid", expected: "an integer from 0 to 86400" };
    world.post(ALICE, &Payload { valid: 86_401, ..signed(now_ms) }).breaks(&too_long);
}

#[test]
fn a_refused_payment_posted_after_its_repetition() {
    let mut world = World::funded();
    let refused = world.key(ALICE, pay(BOB, 150)).tid("rent").payload;
    world.post(ALICE, &refused).breaks(&Rule::BalanceTooLow { has: 100.into(), needs: 150.into() });
    world.key(BOB, Command::Faucet { to: id(ALICE), amount: 200.into() }).commits();
    world.key(ALICE, pay(BOB, 150)).tid("rent").commits();
    world.post(ALICE, &refused).breaks(&Rule::TidUsed { tid: label("rent") });
}

#[test]
fn a_refused_repetition_posted_once_its_transfer_id_is_free() {
    let mut world = World::funded();
    world.key(ALICE, pay(BOB, 10)).tid("rent").commits();
    world.now_ms += 7 * DAY_MS - 1;
    let repetition = Payload { valid: 86_400, ..world.key(ALICE, pay(BOB, 10)).tid("rent").payload };
    for wait_ms in [0, 1, DAY_MS - 1] {
        world.now_ms += wait_ms;
        world.post(ALICE, &repetition).breaks(&Rule::TidUsed { tid: label("rent") });
    }
    world.key(ALICE, pay(BOB, 10)).tid("rent").commits();
}

#[test]
fn a_payment_posted_after_its_cancellation() {
    let mut world = World::funded();
    world.key(ALICE, Command::Cancel).tid("t").commits();
    world.key(ALICE, pay(BOB, 10)).tid("t").breaks(&Rule::TidUsed { tid: label("t") });
}

#[test]
fn strangers_using_ones_transfer_id() {
    let mut world = World::funded();
    world.key(0, pay(BOB, 10)).by(CONSORTIUM).tid("t").commits();
    world.key(ALICE, pay(MALLORY, 1)).tid("t").commits();
    world.key(MALLORY, Command::Cancel).tid("t").commits();
    world.key(MALLORY, Command::Cancel).by(CONSORTIUM).tid("t").breaks(&Rule::NotASigner);
    world.key(MALLORY, Command::CancelPayout).tid("t").breaks(&Rule::NotASigner);
    world.key(2, Command::Cancel).by(CONSORTIUM).tid("t").commits();
    world.key(1, pay(BOB, 10)).by(CONSORTIUM).tid("t").commits();
    assert_eq!(world.coins(BOB), 10);
}

#[test]
fn one_owner_filling_the_record_with_approvals() {
    let mut world = World::funded();
    (0..100).for_each(|tid| world.key(0, pay(MALLORY, 1)).by(CONSORTIUM).tid(&tid.to_string()).commits());
    world.key(0, pay(MALLORY, 1)).by(CONSORTIUM).tid("t").breaks(&Rule::TooManyPending);
    [1, 0].into_iter().for_each(|bank| world.key(bank, pay(BOB, 10)).by(CONSORTIUM).tid("t").commits());
    assert_eq!(world.coins(BOB), 10);
}

#[test]
fn an_account_filling_its_record_with_transfer_ids() {
    let mut world = World::funded();
    (0..1_000).for_each(|tid| world.key(ALICE, Command::Cancel).tid(&tid.to_string()).commits());
    world.key(ALICE, pay(BOB, 1)).tid("t").breaks(&Rule::TooManyTids);
    world.key(ALICE, pay(BOB, 1)).commits();
    world.now_ms += 7 * DAY_MS;
    world.key(ALICE, pay(BOB, 1)).tid("t").commits();
}

#[test]
fn a_signer_replaced_between_two_approvals_of_a_release() {
    let mut world = World::funded();
    consortium_holds(&mut world, 10, "hold");
    let release = world.key(0, settle(Settlement::Release, CONSORTIUM, None)).by(CONSORTIUM).tid("t").payload;
    world.post(0, &release).commits();
    world.vote(&Command::Appoint(Appointment {
        signers: Some(signers(2, &[1, 2])),
        ..Appointment::default()
    }));
    world.post(1, &release).commits();
    world.post(0, &release).breaks(&Rule::NotASigner);
    assert_eq!(world.coins(BOB), 0);
    world.post(2, &release).commits();
    assert_eq!(world.coins(BOB), 10);
}

#[test]
fn an_approval_revived_by_appointing_its_signer_again() {
    let mut world = World::funded();
    world.key(0, pay(MALLORY, 10)).by(CONSORTIUM).tid("t").commits();
    for keys in [[1, 2], [0, 1]] {
        world.vote(&Command::Appoint(Appointment {
            signers: Some(signers(2, &keys)),
            ..Appointment::default()
        }));
    }
    world.key(1, pay(MALLORY, 10)).by(CONSORTIUM).tid("t").commits();
    assert_eq!(world.coins(MALLORY), 0);
}

#[test]
fn a_hold_created_again_between_two_approvals_of_its_release() {
    let mut world = World::funded();
    consortium_holds(&mut world, 1, "small");
    let refund = settle(Settlement::Refund, CONSORTIUM, Some(world.last_id().0));
    let release = world.key(0, settle(Settlement::Release, CONSORTIUM, None)).by(CONSORTIUM).tid("t").payload;
    world.post(0, &release).commits();
    world.key(BOB, refund.clone()).commits();
    consortium_holds(&mut world, 99, "large");
    world.post(1, &release).breaks(&Rule::DifferentCommand { tid: label("t") });
    world.key(BOB, refund).breaks(&Rule::DifferentHold);
}

#[test]
fn a_late_approval_after_7_days() {
    for (wait_ms, paid) in [(7 * DAY_MS - 1, 10), (7 * DAY_MS, 0)] {
        let mut world = World::funded();
        world.key(0, pay(BOB, 10)).by(CONSORTIUM).tid("t").commits();
        world.now_ms += wait_ms;
        world.key(1, pay(BOB, 10)).by(CONSORTIUM).tid("t").commits();
        assert_eq!(world.coins(BOB), paid);
    }
}

#[test]
fn a_vote_counted_twice_or_after_7_days() {
    let mut world = World::new();
    for (voter, wait_ms, is_issued) in [(0, 0, false), (0, 0, false), (1, 7 * DAY_MS, false), (2, 0, true)] {
        world.now_ms += wait_ms;
        world.key(voter, emission(charter())).commits();
        assert_eq!(world.record::<Coin>(&RecordName::Coin).is_some(), is_issued);
    }
}

#[test]
fn an_emission_that_would_lock_the_coins() {
    for (charter, rule) in [
        (Charter { issuers: signers(3, &[0, 1]), ..charter() }, Rule::InvalidSigners),
        (Charter { signers: signers(2, &[0, 0]), ..charter() }, Rule::InvalidSigners),
        (Charter { signers: signers(0, &[0, 1]), ..charter() }, Rule::InvalidSigners),
        (Charter { minting_share: 81.into(), ..charter() }, Rule::Shares),
        (Charter { total: 0.into(), ..charter() }, Rule::Zero),
        (Charter { limit: "0.001".parse().unwrap(), ..charter() }, Rule::TooFine { decimals: 2 }),
        (
            Charter { spend_period: 86_401, ..charter() },
            Rule::InvalidField { field: "spend_period", expected: "an integer from 0 to 86400" },
        ),
    ] {
        World::new().key(0, emission(charter)).breaks(&rule);
    }
}

#[test]
fn amounts_at_2_to_the_63() {
    let most = (1 << 63) - 1;
    let of = |total: u64| Charter {
        total: total.into(),
        decimals: 0,
        foundation_share: 0.into(),
        minting_share: 100.into(),
        ..charter()
    };
    let mut world = World::new();
    world.key(0, emission(of(most + 1))).breaks(&Rule::OutOfRange);
    world.vote(&emission(of(most)));
    for bank in [0, 1] {
        world
            .key(bank, Command::Payout { pool: CoinPool::Minting, to: id(ALICE), amount: most.into() })
            .tid("t")
            .commits();
    }
    world.key(ALICE, pay(BOB, most + 1)).breaks(&Rule::OutOfRange);
    world.key(ALICE, pay(BOB, u64::MAX)).breaks(&Rule::OutOfRange);
    world.key(ALICE, pay(ALICE, most)).commits();
    world.key(ALICE, pay(BOB, most)).commits();
    assert_eq!((world.coins(ALICE), world.coins(BOB)), (0, most));
}

#[test]
fn the_faucet_of_a_real_network() {
    for faucet in [(DEC_FAUCET, "0"), ("unrelated", "1")] {
        let mut world = World::with(
            public(0),
            [(AUTHORIZED_KEYS, &public(0).to_string()), faucet, (APPROVAL_THRESHOLD, "1")],
        );
        world.key(0, emission(charter())).commits();
        world.key(MALLORY, Command::Faucet { to: id(MALLORY), amount: 1.into() }).breaks(&Rule::NoFaucet);
    }
}

#[test]
fn dust_sent_before_an_account_opens() {
    let mut world = World::funded();
    world.key(ALICE, pay(BOB, 1)).commits();
    world.key(BOB, open(2, &[0, 1])).commits();
    assert_eq!(world.coins(BOB), 1);
    world.key(BOB, pay(MALLORY, 1)).breaks(&Rule::NotASigner);
    world.key(BOB, open(1, &[BOB])).breaks(&Rule::AlreadyOpen);
    world.key(ALICE, open(1, &[MALLORY])).breaks(&Rule::AlreadyOpen);
}

#[test]
fn the_consortiums_account_opened_by_its_key_or_frozen_by_the_admin() {
    let mut world = World::new();
    world.key(CONSORTIUM, open(1, &[MALLORY])).breaks(&Rule::NoCoin);
    world.vote(&emission(charter()));
    world.key(CONSORTIUM, open(1, &[MALLORY])).breaks(&Rule::OpensConsortium);
    world.key(ADMIN, freeze(CONSORTIUM)).breaks(&Rule::Ungovernable);
}

#[test]
fn a_hold_for_oneself() {
    let mut world = World::funded();
    for (payee, arbiter) in [(ALICE, None), (BOB, Some(ALICE)), (BOB, Some(BOB))] {
        let hold = hold(&world, payee, 1, arbiter);
        world.key(ALICE, hold).breaks(&Rule::HoldParties);
    }
}

#[test]
fn a_frozen_payee() {
    let mut world = World::funded();
    let hold = hold(&world, BOB, 10, None);
    world.key(ALICE, hold).commits();
    world.key(ADMIN, freeze(BOB)).commits();
    let frozen = Rule::Frozen { account: id(BOB) };
    world.key(BOB, settle(Settlement::Refund, ALICE, None)).breaks(&frozen);
    world.key(BOB, open(1, &[MALLORY])).breaks(&frozen);
    world.key(ALICE, settle(Settlement::Release, ALICE, None)).commits();
    world.key(BOB, pay(MALLORY, 10)).breaks(&frozen);
    assert_eq!(world.coins(BOB), 10);
}

#[test]
fn a_frozen_seller() {
    let mut world = World::funded();
    let target = AccountId::of_target(&public(BOB), &label("house"));
    let listing = Listing { name: label("house"), price: 5.into(), texts: [].into() };
    let create = Order::Target { id: target, listing, invoice: None };
    world.key(MALLORY, create.clone()).breaks(&Rule::ForeignTargetId);
    world.key(BOB, create).commits();
    world.key(ADMIN, freeze(BOB)).commits();
    let invoice = Invoice { price: 1.into(), number: None, customer: None, until_ms: None };
    world.key(BOB, Command::Invoice { target, invoice }).commits();
    let buy = Order::Pay { to: id(BOB), amount: 1.into(), purchase: Some(Purchase { target, number: None }) };
    world.key(ALICE, buy).breaks(&Rule::Frozen { account: id(BOB) });
}

#[test]
fn a_rejected_retry_posted_after_the_approval_is_cancelled() {
    let payout = Command::Payout { pool: CoinPool::Sale, to: id(BOB), amount: 10.into() };
    for (by, command, cancel) in
        [(Some(id(CONSORTIUM)), pay(BOB, 10).into(), Command::Cancel), (None, payout, Command::CancelPayout)]
    {
        let mut world = World::funded();
        let approval = Payload { by, valid: 86_400, ..world.key(0, command).tid("t").payload };
        world.post(0, &approval).commits();
        world.post(0, &approval).breaks(&Rule::ApprovedTwice);
        world.post(0, &Payload { command: cancel, ..approval.clone() }).commits();
        world.now_ms += DAY_MS;
        world.post(0, &approval).breaks(&Rule::Cancelled);
        world.post(1, &approval).commits();
        assert_eq!(world.coins(BOB), 0);
        world.post(0, &Payload { timestamp_ms: approval.timestamp_ms + 1, ..approval }).commits();
        assert_eq!(world.coins(BOB), 10);
    }
}

#[test]
fn a_rejected_first_approval_posted_after_its_cancellation() {
    let mut world = World::funded();
    let approval = world.key(0, pay(BOB, 150)).by(CONSORTIUM).tid("t").payload;
    world.post(0, &approval).breaks(&Rule::BalanceTooLow { has: 100.into(), needs: 150.into() });
    // An older cancellation must not undo a newer one.
    for timestamp_ms in [world.now_ms, world.now_ms - 1] {
        world.post(0, &Payload { command: Command::Cancel, timestamp_ms, ..approval.clone() }).commits();
    }
    world.key(BOB, Command::Faucet { to: id(CONSORTIUM), amount: 50.into() }).commits();
    world.post(0, &approval).breaks(&Rule::Cancelled);
}

#[test]
fn the_next_admin_frozen_between_two_votes() {
    let mut world = World::funded();
    let appoint = Command::Appoint(Appointment { admin: Some(id(BOB)), ..Appointment::default() });
    world.key(0, appoint.clone()).commits();
    world.key(ADMIN, freeze(BOB)).commits();
    world.key(0, appoint.clone()).commits();
    world.key(BOB, pay(ALICE, 1)).breaks(&Rule::Frozen { account: id(BOB) });
    world.key(1, appoint).commits();
    world.key(BOB, freeze(ADMIN)).commits();
}

#[test]
fn a_label_that_versions_of_unicode_classify_differently() {
    for (tid, shown) in
        [("a-1_.", "a-1_."), ("é\u{10940}", r#""\u{e9}\u{10940}""#), ("a \"\n", r#""a \"\n""#)]
    {
        let mut world = World::funded();
        world.key(ALICE, Command::Cancel).tid(tid).commits();
        let rejection = world.key(ALICE, pay(BOB, 1)).tid(tid).outcome();
        assert_eq!(rejection, Err(format!("The transfer id {shown} has already been used")));
    }
}
