//! Applies random commands to both the family and the model, and compares the two after every command.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use bytes::Bytes;
use ledger_types::TransactionId;
use ledger_types::family::TransactionFamily as _;
use txfamilies::dec::{APPROVAL_EVENT, AccountId, BalanceChange, Command, Dec, DecRecord, Decimal, Payload};

use super::generator::Generator;
use super::model::{Bug, Model, Place};
use super::world::{World, id};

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

fn run(seed: u64, bug: Option<Bug>, counts: &Mutex<BTreeMap<&'static str, Counts>>) {
    let mut world = World::new();
    let mut model = Model::default();
    let mut generator = Generator::new(seed);
    model.bug = bug;
    let mut auditor = Auditor::default();
    for _ in 0..COMMANDS_PER_NETWORK {
        let (key, payload) = generator.next(&model, &mut world.now_ms);
        let expected = model.apply(id(key), &payload, world.now_ms);
        let outcome = world.post(key, &payload).outcome();
        assert_eq!(outcome.is_ok(), expected.is_some(), "seed {seed}, key {key}: {payload}: {outcome:?}");
        counts.lock().unwrap().entry(payload.command.verb()).or_default().add(expected);
        let Some((approvals, needed)) = expected else { continue };
        let waits = world.context.events().iter().any(|event| event.event_type == APPROVAL_EVENT);
        assert_eq!(waits, approvals < needed, "seed {seed}: {payload}");
        let assets = auditor.conserved_assets(&world);
        assert_eq!(assets, model.assets, "assets differ, seed {seed}: {payload}");
        auditor.check_history(&world, &assets);
        auditor.check_losses(&model, id(key), &payload, assets);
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
}

impl Auditor {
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
