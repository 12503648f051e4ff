//! Attacks in which nodes are restored from old files. Random scenarios miss these cases, because each needs several
//! faults in a fixed order.

use super::Attack;
use crate::byzantine::Casting;
use crate::random::Random;
use crate::sim::{Cut, Delay, Family, Load, Mishap, Model, Role, Scenario, Trouble, mixing};

/// A leader proposes a block that reaches no peer, then loses its record of the proposal. It restarts before any peer
/// has given up on the view, so no peer has signed anything in that view.
pub const FORGETFUL_LEADER: Attack = Attack {
    name: "a leader forgets its last proposal, 1x4",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[4]);
        let node = pick(&mut random, 4);
        let begin_ms = random.below(3_200..4_500);
        let back_ms = begin_ms + random.below(20..400);
        copy(&mut scenario, node, begin_ms - 600);
        mute(&mut scenario, 1 << node, begin_ms, back_ms);
        happen(&mut scenario, node, back_ms, random.below(1..30), Trouble::Restored);
        heal(&mut scenario, back_ms + 4_000);
        scenario
    },
};

/// A leader is killed after proposing a block that reached no peer, and restarts at once.
pub const DYING_LEADER: Attack = Attack {
    name: "a leader is killed after proposing, 1x4",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[4]);
        let mut at_ms = 2_300;
        for _ in 0..4 {
            let node = pick(&mut random, 4);
            let begin_ms = at_ms + random.below(0..700);
            let back_ms = begin_ms + random.below(20..400);
            mute(&mut scenario, 1 << node, begin_ms, back_ms);
            happen(&mut scenario, node, back_ms, random.below(1..30), Trouble::Killed);
            at_ms = back_ms + 600;
        }
        heal(&mut scenario, at_ms);
        scenario
    },
};

/// Only one node, the witness, sees a notarization. Its FINALIZE reaches no peer. The witness is then killed and
/// restarts at once. Meanwhile one of its peers is disconnected.
pub const LONE_WITNESS: Attack = Attack {
    name: "the only node that finalized is killed, 1x4",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[4]);
        let order = shuffled(&mut random, 4);
        let witness = order[0];
        let away = 1 << order[1];
        let begin_ms = random.below(2_800..4_300);
        let back_ms = begin_ms + random.below(20..400);
        let down_ms = random.below(1..30);
        part(&mut scenario, away, !away, begin_ms, back_ms + 3_000);
        // Keep the witness muted until after its restart, so that the votes it resends are lost too.
        mute(&mut scenario, 1 << witness, begin_ms, back_ms + down_ms + 20);
        happen(&mut scenario, witness, back_ms, down_ms, Trouble::Killed);
        heal(&mut scenario, back_ms + 3_000);
        scenario
    },
};

/// One node goes permanently silent while another is disconnected.
pub const SILENCE_WHILE_AWAY: Attack =
    Attack { name: "one silent, one disconnected, 1x4", draw: |seed| fall_silent(seed, true) };

/// One node goes permanently silent, and each batch reaches only one node.
pub const SILENCE_WHILE_SCATTERED: Attack =
    Attack { name: "one silent, batches reach one node, 1x4", draw: |seed| fall_silent(seed, false) };

/// Four of seven nodes lose their vote history at the same time. One of the four loses a block that it alone had
/// finalized. Of the other three nodes, two lag and one is disconnected for a while.
pub const FOUR_FORGET: Attack = Attack {
    name: "four lose votes, two lag, 1x7",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[7]);
        let order = shuffled(&mut random, 7);
        let forgetful = &order[..4];
        let lagging = set(&order[4..6]);
        let knowing = set(&order[6..]);
        let back_ms = 3_900 + random.below(0..600);
        let lag_ms = random.below(3_000..3_300);
        part(&mut scenario, lagging, !lagging, lag_ms, back_ms);
        part(&mut scenario, knowing, !knowing, back_ms, back_ms + 1_500);
        mute(&mut scenario, 1 << order[0], back_ms - random.below(20..400), back_ms);
        for node in forgetful {
            copy(&mut scenario, *node, lag_ms);
            happen(&mut scenario, *node, back_ms, random.below(1..20), Trouble::Restored);
        }
        heal(&mut scenario, back_ms + 6_000);
        scenario
    },
};

/// One of four nodes loses its record of its latest votes, which no peer received. Of the other three nodes, one is
/// faulty and misreports its own votes, one lags, and one is up to date but disconnected.
pub const ONE_FORGETS: Attack = Attack {
    name: "one loses votes, one is faulty, one lags, 1x4",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[4]);
        let order = shuffled(&mut random, 4);
        let forgetful = order[0];
        let liar = order[1];
        let lagging = 1 << order[2];
        let knowing = 1 << order[3];
        scenario.model = Model::M1;
        scenario.cast = vec![Role { node: liar, casting: Casting::LiarAboutItsPast, begin_ms: 0 }];
        let back_ms = 3_900 + random.below(0..600);
        let lag_ms = random.below(3_000..3_300);
        part(&mut scenario, lagging, !lagging, lag_ms, back_ms);
        copy(&mut scenario, forgetful, lag_ms);
        mute(&mut scenario, 1 << forgetful, back_ms - random.below(20..400), back_ms);
        happen(&mut scenario, forgetful, back_ms, random.below(1..20), Trouble::Restored);
        part(&mut scenario, knowing, !knowing, back_ms, back_ms + 6_000);
        heal(&mut scenario, back_ms + 6_000);
        scenario
    },
};

/// One of four nodes loses its vote history and restarts. It is killed before it learns its bound (the view up to which
/// it must not vote). Soon afterwards, the peers that know the bound are disconnected.
pub const FORGETS_AND_DIES: Attack = Attack {
    name: "a node loses its vote history and is then killed, 1x4",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[4]);
        let order = shuffled(&mut random, 4);
        let forgetful = order[0];
        let lagging = 1 << order[1];
        let knowing = set(&order[2..]);
        let back_ms = 3_900 + random.below(0..600);
        let lag_ms = random.below(3_000..3_300);
        part(&mut scenario, lagging, !lagging, lag_ms, back_ms);
        copy(&mut scenario, forgetful, lag_ms);
        // The restored node is isolated at first, so that it learns nothing before it is killed.
        part(&mut scenario, 1 << forgetful, !(1 << forgetful), back_ms, back_ms + 200);
        happen(&mut scenario, forgetful, back_ms, 1, Trouble::Restored);
        happen(&mut scenario, forgetful, back_ms + 100, 100, Trouble::Killed);
        part(&mut scenario, knowing, !knowing, back_ms + 200 + random.below(10..300), back_ms + 6_000);
        heal(&mut scenario, back_ms + 6_000);
        scenario
    },
};

/// Two of four nodes lose their disks and are restored from backups on new machines.
pub const TWO_NEW_MACHINES: Attack =
    Attack { name: "two new machines, 1x4", draw: |seed| restore_two(seed, Trouble::RestoredElsewhere) };

/// Like [`TWO_NEW_MACHINES`], but the backups include `vote-generation`.
pub const TWO_WITH_THEIR_KEYS: Attack = Attack {
    name: "two nodes restored with their keys, 1x4",
    draw: |seed| restore_two(seed, Trouble::RestoredWithKeys),
};

/// Restores two of four nodes. Of the other two, one lags, and one has the latest final blocks but is disconnected.
fn restore_two(seed: u64, trouble: Trouble) -> Scenario {
    let (mut scenario, mut random) = busy(seed, &[4]);
    let order = shuffled(&mut random, 4);
    let lagging = 1 << order[2];
    let knowing = 1 << order[3];
    let back_ms = 3_900 + random.below(0..600);
    let lag_ms = random.below(3_000..3_300);
    part(&mut scenario, lagging, !lagging, lag_ms, back_ms);
    for node in &order[..2] {
        copy(&mut scenario, *node, lag_ms);
        happen(&mut scenario, *node, back_ms, random.below(1..20), trouble);
    }
    // Restart the other two nodes, so that they forget the votes of the restored nodes.
    for node in &order[2..] {
        happen(&mut scenario, *node, back_ms, random.below(1..20), Trouble::Killed);
    }
    part(&mut scenario, knowing, !knowing, back_ms, back_ms + 6_000);
    heal(&mut scenario, back_ms + 6_000);
    scenario
}

/// The machines of two of the four nodes are reset to an earlier state, including all their files. Of the other two
/// nodes, one lags, and one is up to date but connected only for a moment.
pub const TWO_ROLLED_BACK: Attack = Attack {
    name: "two machines rolled back, 1x4",
    draw: |seed| {
        let (mut scenario, mut random) = busy(seed, &[4]);
        let order = shuffled(&mut random, 4);
        let lagging = 1 << order[2];
        let knowing = 1 << order[3];
        scenario.model = Model::Beyond;
        let back_ms = 3_900 + random.below(0..600);
        let lag_ms = random.below(3_000..3_300);
        part(&mut scenario, lagging, !lagging, lag_ms, back_ms);
        for node in &order[..2] {
            happen(&mut scenario, *node, lag_ms, 0, Trouble::Copied);
            happen(&mut scenario, *node, back_ms, random.below(1..20), Trouble::MachineRolledBack);
        }
        part(&mut scenario, knowing, !knowing, back_ms + random.below(20..200), back_ms + 6_000);
        heal(&mut scenario, back_ms + 6_000);
        scenario
    },
};

/// One node goes permanently silent while another is disconnected or lacks batches. A quorum then needs all three
/// remaining nodes, so each must quickly fetch whatever it missed.
fn fall_silent(seed: u64, is_away: bool) -> Scenario {
    let (mut scenario, mut random) = busy(seed, &[4]);
    let order = shuffled(&mut random, 4);
    let begin_ms = random.below(3_200..4_500);
    scenario.model = Model::M1;
    scenario.cast = vec![Role { node: order[0], casting: Casting::Silent, begin_ms }];
    if is_away {
        part(&mut scenario, 1 << order[1], !(1 << order[1]), begin_ms - 100, begin_ms + 1_500);
    } else {
        // Every block waits for its entries. With the usual load, a new batch would queue for more views than the
        // oracle allows.
        scenario.load = Load { batches: 40, every_ms: 240, reach_permille: 0, is_gossiped: false };
    }
    heal(&mut scenario, begin_ms + 1_500);
    scenario
}

/// Returns a fault-free scenario in which batches arrive almost continuously for 4.8 s. Also returns a random number
/// generator for the attack's own choices.
fn busy(seed: u64, shape: &[usize]) -> (Scenario, Random) {
    let family = Family { shape: Some(shape.to_vec()), ..Family::calm() };
    let mut scenario = Scenario::draw(seed, &family);
    let wire = Delay { least_ms: 0, usual_ms: 10, slow_permille: 0, most_ms: 0 };
    (scenario.network.calm, scenario.network.bad, scenario.network.begin_ms) = (wire, wire, 0);
    scenario.load = Load { batches: 160, every_ms: 60, reach_permille: 1_000, is_gossiped: true };
    scenario.least_blocks = 0;
    let slowness = &mut scenario.slowness;
    (slowness.sync_ms, slowness.execution_ms, slowness.chain_sync_ms) = (3, 5, 50);
    (scenario, Random::new(mixing::mix(seed, 0xa77c)))
}

fn heal(scenario: &mut Scenario, at_ms: u64) {
    scenario.heal_ms = at_ms;
    scenario.mishaps.sort_by_key(|mishap| mishap.at_ms);
}

/// Copies a node's files while the node is stopped. If the copy is restored later, the node can tell from
/// `keys/vote-generation` that the copy is out of date.
fn copy(scenario: &mut Scenario, node: usize, at_ms: u64) {
    scenario.mishaps.push(Mishap { at_ms, node, trouble: Trouble::CopiedAtRest, down_ms: 5 });
}

fn happen(scenario: &mut Scenario, node: usize, at_ms: u64, down_ms: u64, trouble: Trouble) {
    scenario.mishaps.push(Mishap { at_ms, node, trouble, down_ms });
}

/// Drops all messages that these nodes send to others.
fn mute(scenario: &mut Scenario, nodes: u64, begin_ms: u64, end_ms: u64) {
    scenario.network.cuts.push(Cut { from: nodes, to: !nodes, begin_ms, end_ms });
}

/// Cuts the links between two sets of nodes, in both directions.
fn part(scenario: &mut Scenario, one: u64, other: u64, begin_ms: u64, end_ms: u64) {
    for (from, to) in [(one, other), (other, one)] {
        scenario.network.cuts.push(Cut { from, to, begin_ms, end_ms });
    }
}

fn pick(random: &mut Random, count: usize) -> usize {
    usize::try_from(random.below(0..count as u64)).unwrap_or(0)
}

fn shuffled(random: &mut Random, count: usize) -> Vec<usize> {
    let mut left: Vec<usize> = (0..count).collect();
    (0..count).map(|_| left.swap_remove(pick(random, left.len()))).collect()
}

fn set(nodes: &[usize]) -> u64 {
    nodes.iter().fold(0, |set, node| set | 1 << node)
}
