//! Applies random commands to both the family and the model, and compares the two after every command.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Mutex;

use bytes::Bytes;
use ledger_types::TransactionId;
use ledger_types::family::TransactionFamily as _;
use txfamilies::dec::{
    APPROVAL_EVENT, AccountId, BalanceChange, Command, Dec, DecRecord, Decimal, Label, Payload,
};

use super::generator::Generator;
use super::model::{Bug, Model, Place};
use super::world::{DAY_MS, IdUse, World, id};

const NETWORKS: u64 = 400;
const COMMANDS_PER_NETWORK: u64 = 250;
const THREADS: usize = 4;

type Assets = BTreeMap<Place, u64>;

#[derive(Debug, Default)]
struct Counts {
    rejected: u64,
    waiting: u64,
    executed: u64,
    /// The number of commands that were executed after collecting several approvals.
    completed: u64,
}

impl Counts {
    fn add(&mut self, tally: Option<(usize, usize)>) {
        match tally {
            None => self.rejected += 1,
            Some((approvals, needed)) if approvals < needed => self.waiting += 1,
            Some((_, needed)) => {
                self.executed += 1;
                self.completed += u64::from(needed > 1);
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_family_agrees_with_the_model_in_a_sample() {
    (0..NETWORKS / 10).for_each(|seed| run(seed, None, &Mutex::default()));
}

#[test]
fn each_planted_bug_is_found() {
    for bug in [Bug::AmountCountedTwice, Bug::PoolNotReduced, Bug::BothSidesReadFirst] {
        let failure =
            std::panic::catch_unwind(|| (0..20).for_each(|seed| run(seed, Some(bug), &Mutex::default())));
        assert!(failure.unwrap_err().downcast_ref::<String>().unwrap().contains("assets differ"), "{bug:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_family_agrees_with_the_model_across_the_vote_for_protocol_6() {
    run_across_the_vote(0..NETWORKS / 10);
}

/// Runs a network of protocol 2.
fn run(seed: u64, bug: Option<Bug>, counts: &Mutex<BTreeMap<&'static str, Counts>>) {
    let mut both = Comparison::new(seed, 2);
    let mut generator = Generator::new(seed);
    both.model.bug = bug;
    for _ in 0..COMMANDS_PER_NETWORK {
        let (key, payload) = generator.next(&both.model, &mut both.world.now_ms);
        let tally = both.apply(key, &payload, IdUse::Listed);
        counts.lock().unwrap().entry(payload.command.verb()).or_default().add(tally);
    }
}

/// Runs networks of protocol 5, each of which votes for protocol 6 at another moment.
fn run_across_the_vote(seeds: Range<u64>) {
    let mut with_once = Counts::default();
    let mut reused_ids = 0;
    for seed in seeds {
        let mut both = Comparison::new(seed, 5);
        let mut generator = Generator::new(seed);
        let vote_at = seed % 8 * COMMANDS_PER_NETWORK / 10;
        for step in 0..COMMANDS_PER_NETWORK {
            if step == vote_at {
                both.adopt(6);
            }
            let (key, payload, id_use) =
                generator.next_or_repeat(&both.model, &both.auditor.committed, &mut both.world.now_ms);
            let tally = both.apply(key, &payload, id_use);
            if id_use == IdUse::Once {
                with_once.add(tally);
            }
        }
        reused_ids += both.auditor.reused_ids;
    }
    let cases = [with_once.rejected, with_once.waiting, with_once.completed, reused_ids];
    assert!(cases.iter().all(|count| *count >= 30), "{with_once:?}, and {reused_ids} ids were used again");
}

/// The family and the model of one network.
struct Comparison {
    seed: u64,
    world: World,
    model: Model,
    auditor: Auditor,
}

impl Comparison {
    fn new(seed: u64, protocol: u64) -> Self {
        let mut both =
            Self { seed, world: World::new(), model: Model::default(), auditor: Auditor::default() };
        both.adopt(protocol);
        both
    }

    fn adopt(&mut self, protocol: u64) {
        self.world.adopt(protocol);
        self.model.protocol = protocol;
    }

    /// Returns how many approvals the command has and how many it needs, unless it is rejected.
    fn apply(&mut self, key: u8, payload: &Payload, id_use: IdUse) -> Option<(usize, usize)> {
        let Self { seed, world, model, auditor } = self;
        let expected = model.apply(id(key), payload, id_use, world.now_ms);
        let outcome = world.post(key, payload).with(id_use).outcome();
        assert_eq!(
            outcome.is_ok(),
            expected.is_some(),
            "seed {seed}, key {key}, {id_use:?}: {payload}: {outcome:?}"
        );
        let (approvals, needed) = expected?;
        let waits = world.context.events().iter().any(|event| event.event_type == APPROVAL_EVENT);
        assert_eq!(waits, approvals < needed, "seed {seed}: {payload}");
        let assets = auditor.conserved_assets(world);
        assert_eq!(assets, model.assets, "assets differ, seed {seed}: {payload}");
        auditor.check_history(world, &assets);
        auditor.check_losses(model, id(key), payload, assets);
        if let (Some(account), Some(tid)) = (payload.by, &payload.tid) {
            let recorded_ms =
                world.transfer(account, tid.as_str()).and_then(|it| Some(it.execution?.time_ms));
            let executed_ms = model.executed_ms.get(&(Some(account), tid.clone())).copied();
            assert_eq!(recorded_ms, executed_ms, "seed {seed}: {payload}");
            if !waits && matches!(payload.command, Command::Order(_)) {
                auditor.check_execution(account, tid, id_use, world.now_ms);
            }
        }
        expected
    }
}

/// Checks invariants that must hold even if the model's rules are wrong.
#[derive(Default)]
struct Auditor {
    decoded: BTreeMap<Bytes, DecRecord>,
    assets: Assets,
    committed: Vec<(AccountId, Payload)>,
    /// For each account, the sum of its balance changes, and the id of the last transaction that changed its balance.
    histories: BTreeMap<AccountId, (u64, Option<TransactionId>)>,
    /// The time from which each transfer id that has executed may do so again.
    free_ms: BTreeMap<(AccountId, Label), u64>,
    reused_ids: u64,
}

impl Auditor {
    /// D1: an id executes at most once within 7 days, and never again after it did with `once`.
    fn check_execution(&mut self, account: AccountId, tid: &Label, id_use: IdUse, now_ms: u64) {
        let next_ms = if id_use == IdUse::Once { u64::MAX } else { now_ms + 7 * DAY_MS };
        if let Some(free_ms) = self.free_ms.insert((account, tid.clone()), next_ms) {
            assert!(free_ms <= now_ms, "{tid} of {account} was executed twice");
            self.reused_ids += 1;
        }
    }

    /// Reads all assets from state. For the coin and for each token, checks that the balances add up to the supply.
    fn conserved_assets(&mut self, world: &World) -> Assets {
        let mut assets = Assets::new();
        let mut supplies = BTreeMap::new();
        for value in world.values() {
            match self.decoded.entry(value.clone()).or_insert_with(|| DecRecord::decode(value).unwrap()) {
                DecRecord::Coin(coin) => {
                    assets.extend((0..).map(Place::Pool).zip(coin.pools).chain([(Place::Burnt, coin.burnt)]));
                    supplies.insert(None, coin.charter.total.units(2).unwrap());
                }
                DecRecord::Token(token) => {
                    assert!(token.supply <= token.cap);
                    supplies.insert(Some(token.id.clone()), token.supply);
                }
                record => assets.extend(asset(record)),
            }
        }
        assets.retain(|_, units| *units > 0);
        for (place, units) in &assets {
            let token = match place {
                Place::Item(..) | Place::Target(..) => continue,
                Place::Holding(_, token) => Some(token.clone()),
                _ => None,
            };
            let left = supplies.get_mut(&token).unwrap();
            *left = left.checked_sub(*units).expect("the assets should not exceed the supply");
        }
        assert!(supplies.values().all(|left| *left == 0), "part of the supply is missing: {supplies:?}");
        assets
    }

    /// Checks that each balance event links to the previous event of the same account, and that the changes in an
    /// account's events add up to its balance.
    fn check_history(&mut self, world: &World, assets: &Assets) {
        let cents = |text: &str| text.parse::<Decimal>().unwrap().units(2).unwrap();
        for event in world.context.events().iter().filter_map(BalanceChange::of) {
            let (sum, latest) = self.histories.entry(event.account).or_default();
            *sum = event
                .change
                .strip_prefix('-')
                .map_or_else(|| *sum + cents(&event.change), |loss| *sum - cents(loss));
            assert_eq!((cents(&event.balance), event.previous), (*sum, latest.replace(world.last_id())));
            assert_ne!(event.previous, *latest);
        }
        let sums = self
            .histories
            .iter()
            .filter(|(_, (sum, _))| *sum > 0)
            .map(|(id, (sum, _))| (Place::Account(*id), *sum));
        assert!(sums.eq(assets.clone().into_iter().filter(|(place, _)| matches!(place, Place::Account(_)))));
    }

    /// Checks that coins or tokens were debited only if the required number of owners sent exactly this command.
    fn check_losses(&mut self, model: &Model, signer: AccountId, payload: &Payload, assets: Assets) {
        self.committed.push((signer, payload.clone()));
        for (place, _) in self.assets.iter().filter(|(place, units)| assets.get(place) < Some(units)) {
            match place {
                Place::Account(loser) | Place::Holding(loser, _) | Place::Item(loser, ..) => {
                    assert_eq!(payload.by, Some(*loser));
                }
                Place::Pool(2) if matches!(payload.command, Command::Faucet { .. }) => continue,
                _ => {}
            }
            let owners = model.signers(payload.by).unwrap();
            let is_same =
                |it: &Payload| (it.by, &it.tid, &it.command) == (payload.by, &payload.tid, &payload.command);
            let senders =
                self.committed.iter().filter(|(key, sent)| is_same(sent) && owners.members.contains(key));
            assert!(senders.map(|(key, _)| key).collect::<BTreeSet<_>>().len() >= owners.needed, "{payload}");
        }
        self.assets = assets;
    }
}

fn asset(record: &DecRecord) -> Option<(Place, u64)> {
    Some(match record {
        DecRecord::Account(account) => (Place::Account(account.id), account.balance),
        DecRecord::Hold(hold) => (Place::Hold(hold.payer, hold.name.clone()), hold.units),
        DecRecord::Holding(held) => (Place::Holding(held.account, held.token.clone()), held.units),
        DecRecord::TokenItem(item) => (Place::Item(item.holder?, item.token.clone(), item.name.clone()), 1),
        DecRecord::Target(target) => (Place::Target(target.owner, target.id), 1),
        _ => return None,
    })
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_family_agrees_with_the_model_across_the_vote_for_protocol_6() {
        run_across_the_vote(0..NETWORKS);
    }

    #[test]
    #[ignore = "slow"]
    fn the_family_agrees_with_the_model() {
        let counts = &Mutex::default();
        std::thread::scope(|scope| {
            for first in 0..THREADS {
                scope.spawn(move || {
                    (0..NETWORKS).skip(first).step_by(THREADS).for_each(|seed| run(seed, None, counts));
                });
            }
        });
        let counts = counts.lock().unwrap();
        counts.iter().for_each(|(verb, counts)| println!("{verb:<15} {counts:?}"));
        let one_key = ["account", "alias", "cancel", "faucet", "invoice", "pay", "target"];
        for verb in Dec.describe().commands {
            let Counts { rejected, executed, completed, .. } = counts[verb];
            assert!(
                rejected >= 200 && executed >= 200 && (completed >= 200 || one_key.contains(verb)),
                "{verb}"
            );
        }
        assert!(
            counts.values().map(|counts| counts.rejected).sum::<u64>() < NETWORKS * COMMANDS_PER_NETWORK / 2
        );
    }
}
