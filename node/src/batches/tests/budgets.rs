//! Tests of where budgets apply, and where they do not.

use api::{BatchIntake as _, IntakeError, Metrics};
use consensus::Quorum;
use dgt_client::api::{BudgetStatus, OverBudget};
use futures_util::FutureExt as _;
use futures_util::future::join_all;
use ledger::BatchSource;
use ledger::pool::Estimates;
use ledger_types::budget::{DEFAULT_KEY, key_of};
use ledger_types::{Batch, Verified, batch_list, setting};
use txfamilies::bgt::{Payload, Verb};
use txfamilies::client::batch_of;
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, sign_batch};

use super::super::Room;
use super::super::clients::{ClientAdmission, ClientIntake};
use super::clients::intake;
use super::{Bench, occupy};
use crate::clock::wall_ms;
use crate::network::Links;
use crate::testing::{batch, commit_at, forged, key, large_batch, net_key, outbox_frame, rejected_batch};
use crate::usage::{Meter as _, Payer};

/// The key of the only member. All other keys belong to the shared payer.
const ADMIN: u8 = 200;
const VOTE_KEY: u8 = 1;

fn signed(signer: u8, transaction: UnsignedTransaction) -> Verified<Batch> {
    Batch::from_proto(sign_batch(&key(signer), &[transaction])).unwrap().verify().unwrap()
}

fn proposal(signer: u8, number: u32) -> Verified<Batch> {
    signed(signer, propose("app.flag", &number.to_string(), ""))
}

fn members_batch() -> Verified<Batch> {
    signed(ADMIN, Payload { verb: Verb::Set, name: "own".to_owned(), value: 1 }.transaction())
}

#[track_caller]
fn assert_refused_for_disks(result: &Result<(), IntakeError>, words: &str) {
    assert!(matches!(result, Err(IntakeError::DiskReserve(reason)) if reason.contains(words)), "{result:?}");
}

impl Bench {
    /// Commits a block as the node does.
    fn decide(&self, batch: Verified<Batch>) {
        let executed = commit_at(&self.ledger, &self.network, batch, wall_ms());
        self.usage.charge(&executed, Some(&self.pool));
        self.pool.remove_decided(executed.block());
    }

    fn set(&self, setting: &str, value: &str) {
        let proposal = signed(ADMIN, propose(setting, value, &self.ledger.head().height.to_string()));
        self.decide(proposal.clone());
        assert!(self.ledger.reader().batch_place(&proposal.id).unwrap().is_some(), "{setting}={value}");
    }

    fn shared(&self) -> Option<BudgetStatus> {
        self.budgets.status(Payer::Shared)
    }

    /// Leaves so many bytes free beyond the reserve.
    fn leave_spare(&self, spare_bytes: u64) {
        let topology = &self.network.topology;
        let rooms = topology.validators().map(|(validator, listed)| Room {
            validator,
            name: listed.name.clone(),
            free_bytes: (64 << 20) + spare_bytes,
            committed_cost: self.usage.stored_bytes(),
        });
        self.admission.reserve.set_rooms(&Quorum::of(topology), rooms.collect());
    }

    fn check(&self, batch: &Batch) -> Result<(), IntakeError> {
        self.admission.check_budgets([batch].into_iter()).map(drop)
    }
}

async fn post(intake: &ClientIntake, batches: &[Verified<Batch>]) -> Result<(), OverBudget> {
    let submitted = intake.submit(batches.iter().cloned().map(Verified::into_inner).collect()).await;
    submitted.map_err(|error| match error {
        IntakeError::OverBudget(refusal) => *refusal,
        other => panic!("{other}"),
    })
}

#[tokio::test]
async fn a_list_is_checked_before_verification_and_again_at_the_pool() {
    let bench = Bench::new();
    let intake = intake(&bench, &Links::none());
    bench.set(DEFAULT_KEY, "1kB/day 3MB");
    let release = occupy(&bench.verifiers, BatchSource::Client);
    let lists = Vec::from_iter((0..10).map(|number| [batch(number)]));
    let mut posted = Box::pin(join_all(lists.iter().map(|list| post(&intake, list))));
    assert!(posted.as_mut().now_or_never().is_none());
    drop(release);
    assert_eq!(posted.await.iter().filter(|response| response.is_ok()).count(), 3);

    let _release = occupy(&bench.verifiers, BatchSource::Client);
    for count in [1, 40] {
        let refusal = post(&intake, &Vec::from_iter((100..100 + count).map(batch))).await.unwrap_err();
        assert_eq!((refusal.member, refusal.wait_ms), (None, Some(1_000)));
    }
    assert_eq!((bench.pool.size().0, bench.shared().unwrap().refusals), (3, 9));
}

#[tokio::test]
async fn forgeries_and_repeats_leave_a_suspended_members_allowance_whole() {
    let bench = Bench::new();
    let intake = intake(&bench, &Links::none());
    let rejected = signed(ADMIN, txfamilies::settings::vote("app.flag", "00", true));
    bench.decide(rejected.clone());
    bench.set(&key_of(Some(&key(ADMIN).public_key())), "0");
    let hundred = Vec::from_iter((0..100).map(|number| proposal(ADMIN, number)));
    let forgeries = intake.submit(hundred.iter().map(|batch| forged(batch)).collect()).await;
    assert!(matches!(forgeries, Err(IntakeError::Invalid { .. })), "{forgeries:?}");
    assert_eq!(post(&intake, &[rejected]).await.unwrap_err().wait_ms, None);

    post(&intake, &[&hundred[..], &hundred[..]].concat()).await.unwrap();
    post(&intake, &hundred).await.expect("pending batches need no allowance");
    let wait_ms = post(&intake, &[proposal(ADMIN, 100)]).await.unwrap_err().wait_ms;
    assert!(wait_ms.is_some_and(|wait_ms| wait_ms <= 60_000), "{wait_ms:?}");
}

#[tokio::test]
async fn large_governance_takes_more_of_the_allowance() {
    for signer in [ADMIN, VOTE_KEY] {
        let bench = Bench::new();
        let intake = intake(&bench, &Links::none());
        bench.set(DEFAULT_KEY, "0");
        let large =
            |number: u32| signed(signer, propose("app.flag", &"x".repeat(100_000), &number.to_string()));
        // Each counts 6 for its size, and 13 for each large proposal up to itself. Then a small one counts 27.
        post(&intake, &[large(0), large(1)]).await.unwrap();
        post(&intake, &[proposal(signer, 0)]).await.unwrap();
        post(&intake, &[proposal(signer, 1)]).await.unwrap_err();
    }
}

#[tokio::test]
async fn small_governance_pays_for_rewriting_the_open_proposals() {
    const DEBTOR: u8 = 201;
    let bench = Bench::new();
    let intake = intake(&bench, &Links::none());
    let [suspended, debtor] = [ADMIN, DEBTOR].map(|signer| key(signer).public_key());
    bench.set(setting::AUTHORIZED_KEYS, &format!("{suspended},{debtor}"));
    bench.set(&key_of(Some(&suspended)), "0");
    bench.set(&key_of(Some(&debtor)), "1kB/day 1kB");
    bench.set(setting::APPROVAL_THRESHOLD, "2");
    bench.decide(signed(DEBTOR, propose("app.large", &"x".repeat(150_000), "")));

    // Each proposal stores 400 kB, and so counts 21 times. Only the suspended key must have all of that in advance.
    for (signer, admitted, waits_ms) in [(ADMIN, 4, 240_000..=300_000), (DEBTOR, 5, 1..=60_000)] {
        for number in 0..admitted {
            post(&intake, &[proposal(signer, number)]).await.unwrap();
        }
        let wait_ms = post(&intake, &[proposal(signer, admitted)]).await.unwrap_err().wait_ms.unwrap();
        assert!(waits_ms.contains(&wait_ms), "{signer}: {wait_ms}");
    }
}

#[tokio::test]
async fn a_vote_key_cannot_carry_other_keys_governance_past_its_allowance() {
    let bench = Bench::new();
    let intake = intake(&bench, &Links::none());
    bench.set(DEFAULT_KEY, "10GB/day 1GB");
    let mixed = |number: u32| {
        let (unsigned, batcher) = (propose("app.flag", &number.to_string(), ""), key(VOTE_KEY));
        let transactions = [VOTE_KEY, 77].map(|signer| unsigned.sign(&key(signer), &batcher.public_key()));
        Batch::from_proto(batch_of(&batcher, transactions.into())).unwrap().verify().unwrap()
    };
    post(&intake, &Vec::from_iter((0..100).map(mixed))).await.unwrap();
    post(&intake, &[mixed(100)]).await.unwrap_err();
}

#[tokio::test]
async fn repeats_of_a_vote_keys_governance_count_while_they_wait() {
    let bench = Bench::new();
    let intake = intake(&bench, &Links::none());
    let rejected = [0, 1].map(|number| proposal(VOTE_KEY, number));
    rejected.iter().for_each(|batch| bench.decide(batch.clone()));
    bench.set(DEFAULT_KEY, "1kB/day 1MB");
    post(&intake, &rejected[..1]).await.unwrap();
    assert_eq!(post(&intake, &rejected[1..]).await.unwrap_err().wait_ms, Some(1_000));
}

#[tokio::test]
async fn a_suspension_stops_only_the_new_batches_of_clients() {
    let bench = Bench::new();
    let (links, broadcast) = (Links::none(), bench.broadcast(&Links::none()));
    let (intake, peers) = (intake(&bench, &links), bench.peers(broadcast.clone()));
    bench.decide(batch(1));
    post(&intake, &[batch(2)]).await.unwrap();
    bench.set(DEFAULT_KEY, "0");
    assert_eq!(post(&intake, &[batch(1), batch(2), batch(3)]).await.unwrap_err().budget, "0");

    peers.take_from_outbox(net_key(2), outbox_frame(0, &batch_list::encode([&*batch(3)]))).await.unwrap();
    bench.admission.arriving.settle();
    assert!(bench.pool.contains(&batch(3).id), "B2: a peer's batch was refused");
    post(&intake, &[batch(1), batch(2), batch(3)]).await.unwrap();

    // A stranger can sign governance, but has no allowance. A vote key has one, and the node itself needs none.
    assert_eq!(post(&intake, &[proposal(77, 0)]).await.unwrap_err().wait_ms, None);
    post(&intake, &Vec::from_iter((0..100).map(|number| proposal(VOTE_KEY, number)))).await.unwrap();
    post(&intake, &[proposal(VOTE_KEY, 100)]).await.unwrap_err();
    let (engine, pipeline) = (bench.hooks(), Metrics::default().pipeline());
    let own = ClientAdmission {
        admission: bench.admission.clone(),
        engine,
        broadcast,
        pipeline,
        backlog: std::time::Duration::MAX,
    };
    own.admit_own(proposal(VOTE_KEY, 100)).unwrap();
}

#[tokio::test]
async fn a_peers_batches_count_until_a_block_charges_them() {
    let bench = Bench::new();
    let (intake, peers) = (intake(&bench, &Links::none()), bench.peers(bench.broadcast(&Links::none())));
    bench.set(&key_of(None), "1kB/day 2MB");
    peers
        .take_from_outbox(net_key(2), outbox_frame(0, &batch_list::encode([&*batch(1), &*rejected_batch(2)])))
        .await
        .unwrap();
    bench.admission.arriving.settle();
    post(&intake, &[batch(3)]).await.unwrap_err();
    assert_eq!((bench.shared().unwrap().level, bench.pool.check_invariants()), (2_000_000, Ok(())));

    let mut level = 2_000_000;
    for decided in [batch(1), rejected_batch(2)] {
        bench.decide(decided);
        let before = std::mem::replace(&mut level, bench.shared().unwrap().level);
        assert!((before - 20_000..before - 1_000).contains(&level), "from {before} to {level}");
    }
    assert_eq!(bench.pool.estimates(), Estimates::default());
    post(&intake, &[batch(3)]).await.unwrap();
}

#[test]
fn empty_and_unreadable_values_count_as_absent() {
    let bench = Bench::new();
    let budget = || bench.shared().map(|status| (status.text, status.is_default));
    bench.set(DEFAULT_KEY, "ten gigabytes");
    bench.set("dgt.budget.beta", "0");
    assert_eq!((budget(), bench.admission.budgets_in_force().unwrap().is_some()), (None, false));
    bench.set(DEFAULT_KEY, "10 gb/day");
    let default = Some(("10GB/day 1GB".to_owned(), true));
    for (value, expected) in
        [("0", Some(("0".to_owned(), false))), ("", default.clone()), ("unlimited", None), ("1GB", default)]
    {
        bench.set(&key_of(None), value);
        assert_eq!(budget(), expected, "{value:?}");
    }
}

#[test]
fn a_budget_pays_for_no_block_from_before_its_vote() {
    let bench = Bench::new();
    let earlier = commit_at(&bench.ledger, &bench.network, batch(1), wall_ms());
    commit_at(
        &bench.ledger,
        &bench.network,
        signed(ADMIN, propose(DEFAULT_KEY, "1kB/day 1MB", "")),
        wall_ms(),
    );
    assert!(bench.shared().is_some());
    bench.usage.charge(&earlier, None);
    assert_eq!(bench.shared().unwrap().level, 1_000_000);
}

#[test]
fn a_payer_within_its_budget_gets_only_a_share_of_small_disks() {
    let bench = Bench::new();
    bench.set(DEFAULT_KEY, "10GB/day 1GB");
    let before = bench.usage.stored_bytes();
    for number in 0..40 {
        bench.decide(batch(number));
    }
    let next = batch(40);
    // Beside the next batch, the share is half of what the job has stored.
    bench.leave_spare(100 * next.encoded_len() as u64 + bench.usage.stored_bytes() - before);
    assert_refused_for_disks(&bench.check(&next), "the keys without a member is used up; retry in");
    bench.check(&members_batch()).unwrap();
    bench.leave_spare(99 * next.encoded_len() as u64);
    assert_refused_for_disks(&bench.check(&next), "Post smaller lists");
    bench.set(&key_of(None), "unlimited");
    bench.check(&next).unwrap();
}

#[test]
fn another_payers_backlog_does_not_shrink_a_share() {
    let bench = Bench::new();
    bench.set(DEFAULT_KEY, "10GB/day 1GB");
    let (backlog, own) = (large_batch(1, 100), members_batch());
    bench.leave_spare(50 * (backlog.encoded_len() + own.encoded_len()) as u64);
    drop(bench.admission.admit(vec![backlog]).unwrap());
    bench.check(&own).unwrap();
}

#[tokio::test]
async fn within_the_reserve_a_member_with_a_budget_has_only_its_allowance_of_governance() {
    let bench = Bench::new();
    let intake = intake(&bench, &Links::none());
    bench.set(DEFAULT_KEY, "10GB/day 1GB");
    bench.leave_spare(0);
    assert_refused_for_disks(&bench.check(&members_batch()), "reserved for governance");
    let hundred: Vec<_> = (0..100).map(|number| proposal(ADMIN, number)).collect();
    post(&intake, &hundred).await.unwrap();
    assert_refused_for_disks(&bench.check(&proposal(ADMIN, 100)), "retry in 1 min");
}
