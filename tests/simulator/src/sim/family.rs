//! Draws a random scenario from a seed, within the limits of a scenario family ([`Family`]).

mod callers;
mod changes;
mod clocks;
mod contracts;
mod drills;
mod limits;
mod mishaps;
mod processors;
mod rosters;
mod situations;

use consensus::Timing;

use super::batches::Flaw;
use super::crypto::Signatures;
use super::membership::Membership;
use super::network::{Cut, Delay, NetworkPlan};
use super::oracle::{Arithmetic, tolerated};
use super::scenario::{Flood, Load, Model, Role, Scenario, Slowness};
use super::{LEAST_BLOCKS, mixing};
use crate::byzantine::Casting;
use crate::random::Random;

/// How often the scenarios of a family include a given kind of fault.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Share {
    Never,
    /// In some scenarios, chosen by the seed.
    #[default]
    Drawn,
    Always,
}

impl Share {
    /// Decides whether a scenario includes the fault. For [`Share::Drawn`], the probability is `1 / one_in`.
    pub(super) fn draw(self, random: &mut Random, one_in: u64) -> bool {
        let is_drawn = random.once_in(one_in);
        match self {
            Self::Never => false,
            Self::Drawn => is_drawn,
            Self::Always => true,
        }
    }
}

/// Restricts which random scenarios are generated. The default allows all of them, except limited links.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Family {
    /// Fixed cluster sizes. They must be compatible with the fault model.
    pub shape: Option<Vec<usize>>,
    pub model: Option<Model>,
    /// The exact number of faulty validators. If `None`, `model` determines the number.
    pub liars: Option<usize>,
    /// The characters (behaviours) that faulty validators may be given. By default, all are allowed.
    pub castings: Option<Vec<Casting>>,
    /// Lost messages and long delays.
    pub losses: Share,
    pub partitions: Share,
    /// Process kills and power losses.
    pub crashes: Share,
    /// Failing and slow disks, flipped bits.
    pub disks: Share,
    /// Clocks with large errors.
    pub clocks: Share,
    /// Faults in which a node's files are replaced by old copies, in a way that the node can detect at its next start.
    pub restores: Share,
    /// Rollbacks of a whole machine. A node cannot detect such a rollback at startup, and counts as faulty after it.
    pub rollbacks: Share,
    /// Fixed sequences of faults in an idle network: see [`super::Drill`].
    pub drills: Share,
    /// A hostile client.
    pub floods: Share,
    /// Nodes that need time for each message.
    pub overloads: Share,
    /// External families, with processors that have faults.
    pub processors: Share,
    /// A client that floods a contract or an external family, with one key or many.
    pub contracts: Share,
    /// Callers that each wait for their own verdict.
    pub callers: Share,
    /// Routing through arbitrators, some of them bad. `Always` leaves out networks of one cluster.
    pub relays: Share,
    /// Limited links and imports. A seed that draws them has another scenario altogether, without drills and processors.
    pub links: Share,
    pub signatures: Option<Signatures>,
    /// Whether to draw short scenarios with committee changes instead of long ones with a fixed committee.
    pub changes: bool,
    /// Whether to draw situations instead: a steady load on limited links. Only `shape` restricts them.
    pub situations: bool,
    /// Whether clients make fresh reads. The rest of a seed's scenario stays the same.
    pub reads: bool,
}

impl Family {
    /// A scenario family with no injected faults and no faulty validators.
    #[must_use]
    pub fn calm() -> Self {
        Self { model: Some(Model::Honest), ..Self::with_faults(Share::Never) }
    }

    fn with_faults(share: Share) -> Self {
        Self {
            shape: None,
            model: None,
            liars: None,
            castings: None,
            losses: share,
            partitions: share,
            crashes: share,
            disks: share,
            clocks: share,
            restores: share,
            rollbacks: share,
            drills: share,
            floods: share,
            overloads: share,
            processors: share,
            contracts: share,
            callers: share,
            relays: share,
            links: Share::Never,
            signatures: None,
            changes: false,
            situations: false,
            reads: false,
        }
    }
}

impl Default for Family {
    fn default() -> Self {
        Self::with_faults(Share::Drawn)
    }
}

/// Network shapes (cluster sizes) with their weights. Small networks are favoured because they run faster and expose
/// most defects.
const SHAPES: [(u64, &[usize]); 21] = [
    (10, &[1]),
    (8, &[2]),
    (8, &[3]),
    (170, &[4]),
    (12, &[5]),
    (16, &[6]),
    (24, &[7]),
    (6, &[10]),
    (8, &[2, 2]),
    (32, &[4, 4]),
    (8, &[1, 4]),
    (12, &[3, 3, 3]),
    (16, &[4, 4, 4]),
    (8, &[4, 3, 5]),
    (16, &[1, 1, 1, 1]),
    (16, &[2, 2, 2, 2]),
    (10, &[3, 3, 3, 3]),
    (20, &[4, 4, 4, 4]),
    (10, &[1, 1, 1, 1, 1, 1, 1]),
    (1, &[4, 4, 4, 4, 4]),
    (1, &[6, 6, 6, 6, 6, 6]),
];

impl Scenario {
    /// Derives all parts of a scenario from a seed, within the limits of the family.
    pub fn draw(seed: u64, family: &Family) -> Self {
        let random = &mut Random::new(mixing::mix(seed, 0x6c69_6e6b));
        let mut scenario = match family.links.draw(random, 6) {
            _ if family.situations => Self::draw_situation(seed, family, random),
            true => Self::draw_with_limits(seed, family, random),
            false => Self::draw_unlimited(seed, family),
        };
        // The other seeds stand for networks of older protocols.
        scenario.timing.compacts = family.situations || !mixing::mix(seed, 0x636f_6d70).is_multiple_of(4);
        scenario.timing.linger_ms = scenario.timing.compacts.then_some(callers::LINGER_MS);
        Self { reads_ms: family.reads.then(|| random.below(20..200)), ..scenario }
    }

    fn draw_unlimited(seed: u64, family: &Family) -> Self {
        let needs_clusters = family.relays == Share::Always && family.shape.is_none();
        let seeds = std::iter::successors(Some(seed), |seed| Some(mixing::mix(*seed, 0xc105)));
        let mut drawn = seeds.map(|seed| Self::draw_direct(seed, family));
        let fitting = drawn.find(|it| !needs_clusters || it.shape.len() > 1).expect("the seeds never end");
        Self { seed, ..fitting }.with_relays(family)
    }

    fn draw_direct(seed: u64, family: &Family) -> Self {
        if family.changes {
            let scenario = Self::draw_with_changes(seed, family);
            return scenario
                .with_strain(family)
                .with_processors(family)
                .with_contracts(family)
                .with_callers(family);
        }
        let random = &mut Random::new(mixing::mix(seed, 0x5ce0));
        let model = family.model.unwrap_or_else(|| {
            let drawn = match random.below(0..100) {
                0..=27 => Model::Honest,
                28..=58 => Model::M1,
                59..=89 => Model::M2,
                _ => Model::Beyond,
            };
            if family.shape.as_ref().is_none_or(|shape| drawn.suits(shape)) { drawn } else { Model::Honest }
        });
        let shape = family.shape.clone().unwrap_or_else(|| draw_shape(model, random));
        let size: usize = shape.iter().sum();
        let signatures = if random.once_in(100) { Signatures::Ed25519 } else { Signatures::Simulated };
        let mut scenario = Self {
            seed,
            model,
            cast: draw_cast(model, &shape, family, random),
            timing: if random.once_in(6) { Timing::WAN } else { Timing::LAN },
            network: draw_network(family, random),
            clocks: Vec::new(),
            slowness: draw_slowness(family, random),
            mishaps: Vec::new(),
            load: draw_load(random),
            heal_ms: match (draw_duration(size, random), family.links) {
                (lasts_ms, Share::Always) => 1_000 + lasts_ms / 5,
                (lasts_ms, _) => lasts_ms,
            },
            least_blocks: LEAST_BLOCKS + random.below(0..10),
            drill: None,
            membership: Membership::default(),
            flood: None,
            message_us: 0,
            reads_ms: None,
            external: None,
            arbitrators: None,
            clients: Vec::new(),
            redefined_ms: None,
            limits: None,
            signatures: family.signatures.unwrap_or(signatures),
            shape,
        };
        scenario.clocks = (0..size).map(|_| clocks::draw_good(random)).collect();
        if let Some(drill) = scenario.choose_drill(family, random) {
            scenario.draw_drill(drill, random);
            return scenario;
        }
        scenario.draw_mishaps(family, random);
        scenario.draw_clocks(family, random);
        scenario.draw_beginning(random);
        scenario.draw_cuts(family, random);
        scenario.mishaps.sort_by_key(|mishap| mishap.at_ms);
        scenario.with_strain(family).with_processors(family).with_contracts(family).with_callers(family)
    }

    /// Draws a hostile client and the cost of messages.
    fn with_strain(mut self, family: &Family) -> Self {
        let random = &mut Random::new(mixing::mix(self.seed, 0xf100d));
        if family.floods.draw(random, 4) {
            // A network that may stall for good must commit some blocks first.
            let flaws: Vec<Flaw> =
                Flaw::ALL.into_iter().filter(|it| self.must_progress() || !it.is_slow()).collect();
            let flaws = (0..random.below(1..4)).map(|_| flaws[random.index(flaws.len())]).collect();
            self.flood = Some(Flood { flaws, every_ms: random.below(50..500) });
        }
        if family.overloads.draw(random, 6) {
            self.message_us = random.below(0..60_000) / self.size() as u64;
        }
        self
    }

    /// Draws the time at which faults begin. If the faults could stall the network permanently, they begin late enough
    /// for some blocks to be committed first.
    fn draw_beginning(&mut self, random: &mut Random) {
        let calm_ms = match self.must_progress() {
            true if random.once_in(2) => 0,
            true => random.below(0..2_000),
            false => {
                self.load.batches += 24;
                self.load.every_ms = 450;
                self.load.is_gossiped = true;
                random.below(6_000..8_000)
            }
        };
        self.network.begin_ms = calm_ms;
        self.heal_ms += calm_ms;
        for mishap in &mut self.mishaps {
            mishap.at_ms += calm_ms;
        }
        for clock in &mut self.clocks {
            for jump in &mut clock.jumps {
                jump.0 += calm_ms;
            }
            if calm_ms > 0 && !clock.jumps.is_empty() {
                let skew_ms = std::mem::replace(&mut clock.skew_ms, 0);
                clock.jumps.insert(0, (calm_ms, skew_ms));
            }
        }
        for role in &mut self.cast {
            role.begin_ms = calm_ms;
        }
    }

    fn draw_cuts(&mut self, family: &Family, random: &mut Random) {
        if !family.partitions.draw(random, 2) || self.size() == 1 {
            return;
        }
        for _ in 0..random.below(1..5) {
            let begin_ms = random.below(self.network.begin_ms..self.heal_ms);
            let end_ms = begin_ms + random.below(200..8_000);
            let side = self.draw_side(random);
            let all = (0..self.size()).fold(0u64, |set, node| set | 1 << node);
            let mut cut = |from, to| self.network.cuts.push(Cut { from, to, begin_ms, end_ms });
            let is_one_way = random.once_in(4);
            cut(side, all & !side);
            if !is_one_way {
                cut(all & !side, side);
            }
        }
    }

    /// Randomly picks the nodes for one side of a partition.
    fn draw_side(&self, random: &mut Random) -> u64 {
        let size = self.size() as u64;
        match random.below(0..3) {
            0 => 1 << random.below(0..size),
            1 => random.below(1..(1 << size) - 1),
            _ if self.shape.len() == 1 => random.below(1..(1 << size) - 1),
            _ => {
                let chosen = random.below(1..(1 << self.shape.len()) - 1);
                let cluster_of =
                    self.shape.iter().enumerate().flat_map(|(cluster, count)| vec![cluster; *count]);
                let nodes = cluster_of.enumerate().filter(|(_, cluster)| chosen >> cluster & 1 == 1);
                nodes.fold(0, |set, (node, _)| set | 1 << node)
            }
        }
    }
}

/// Randomly picks the duration of the phase in which faults occur. It is shorter in large networks, which are slow to
/// simulate.
fn draw_duration(size: usize, random: &mut Random) -> u64 {
    random.below(match size {
        0..12 => 4_000..20_000,
        12..24 => 3_000..10_000,
        _ => 3_000..6_000,
    })
}

impl Model {
    /// Whether clusters of these sizes have room for the faulty validators of this model.
    pub fn suits(self, shape: &[usize]) -> bool {
        let in_clusters = tolerated(shape.len()) + shape.iter().map(|size| tolerated(*size)).sum::<usize>();
        match self {
            Self::Honest => true,
            Self::M1 => tolerated(shape.iter().sum()) > 0,
            Self::M2 => in_clusters > 0,
            Self::Beyond => shape.iter().sum::<usize>() >= 4,
        }
    }
}

fn draw_shape(model: Model, random: &mut Random) -> Vec<usize> {
    let fitting = || SHAPES.iter().filter(|(_, shape)| model.suits(shape));
    let mut left = random.below(0..fitting().map(|(weight, _)| weight).sum());
    for (weight, shape) in fitting() {
        if left < *weight {
            return shape.to_vec();
        }
        left -= weight;
    }
    vec![4]
}

fn draw_cast(model: Model, shape: &[usize], family: &Family, random: &mut Random) -> Vec<Role> {
    let size: usize = shape.iter().sum();
    let mut nodes = match (model, family.liars) {
        (Model::Honest, _) => Vec::new(),
        (_, Some(count)) => some_of(&(0..size).collect::<Vec<_>>(), count, random),
        (Model::M1, None) => {
            let most = tolerated(size);
            let count = if random.once_in(2) { most } else { index(random, 1, most + 1) };
            some_of(&(0..size).collect::<Vec<_>>(), count, random)
        }
        (Model::M2, None) => draw_m2(shape, random),
        (Model::Beyond, None) => draw_beyond(shape, random),
    };
    nodes.sort_unstable();
    let choice = family.castings.clone().unwrap_or_else(|| match model {
        // The faulty behaviours that are most likely to cause a fork.
        Model::Beyond => Casting::FORKING.to_vec(),
        _ => Casting::ALL.to_vec(),
    });
    let one = choice[index(random, 0, choice.len())];
    let acts_together = random.once_in(2) || model == Model::Beyond;
    let mut casting = || if acts_together { one } else { choice[index(random, 0, choice.len())] };
    nodes.into_iter().map(|node| Role { node, casting: casting(), begin_ms: 0 }).collect()
}

/// Picks faulty nodes at random, within the limits of fault model M2: some entirely faulty clusters, plus some nodes in
/// the other clusters. Returns at least one node.
fn draw_m2(shape: &[usize], random: &mut Random) -> Vec<usize> {
    let is_full = random.once_in(2);
    let upto = |most: usize, random: &mut Random| if is_full { most } else { index(random, 0, most + 1) };
    loop {
        let count = upto(tolerated(shape.len()), random);
        let wholly = some_of(&(0..shape.len()).collect::<Vec<_>>(), count, random);
        let mut nodes = Vec::new();
        let mut first = 0;
        for (cluster, size) in shape.iter().enumerate() {
            let members: Vec<usize> = (first..first + size).collect();
            first += size;
            let count = if wholly.contains(&cluster) { *size } else { upto(tolerated(*size), random) };
            nodes.extend(some_of(&members, count, random));
        }
        if !nodes.is_empty() {
            return nodes;
        }
    }
}

/// Randomly picks just enough faulty nodes to violate both M1 and M2, or a few more.
fn draw_beyond(shape: &[usize], random: &mut Random) -> Vec<usize> {
    let arithmetic = Arithmetic::new(shape);
    let size = shape.iter().sum();
    let everybody: Vec<usize> = (0..size).collect();
    loop {
        let count = tolerated(size) + 1 + index(random, 0, 3);
        let nodes = some_of(&everybody, count.min(size - 2), random);
        let set = nodes.iter().fold(0u64, |set, node| set | 1 << node);
        if !arithmetic.is_m1(set) && !arithmetic.is_m2(set) {
            return nodes;
        }
    }
}

/// Picks up to `count` members of a group at random.
fn some_of(group: &[usize], count: usize, random: &mut Random) -> Vec<usize> {
    let mut left = group.to_vec();
    (0..count.min(group.len())).map(|_| left.swap_remove(index(random, 0, left.len()))).collect()
}

fn index(random: &mut Random, from: usize, to: usize) -> usize {
    usize::try_from(random.below(from as u64..to as u64)).unwrap_or(from)
}

fn draw_network(family: &Family, random: &mut Random) -> NetworkPlan {
    let usual_ms = if random.once_in(8) { random.below(20..150) } else { random.below(1..20) };
    let calm = Delay { least_ms: 0, usual_ms, slow_permille: 0, most_ms: 0 };
    let is_bad = family.losses.draw(random, 2);
    let slow_permille = if random.once_in(2) { random.below(1..100) } else { 0 };
    let most_ms = if random.once_in(3) { 10_000 } else { 1_000 };
    let bad = Delay { least_ms: 0, usual_ms: usual_ms + random.below(0..60), slow_permille, most_ms };
    let loss_permille = if random.once_in(2) { random.below(0..301) } else { random.below(0..50) };
    NetworkPlan {
        loss_permille: if is_bad { loss_permille } else { 0 },
        duplicate_permille: if is_bad && random.once_in(3) { random.below(1..200) } else { 0 },
        bad: if is_bad { bad } else { calm },
        calm,
        begin_ms: 0,
        cuts: Vec::new(),
    }
}

fn draw_slowness(family: &Family, random: &mut Random) -> Slowness {
    let is_slow = family.disks.draw(random, 4);
    Slowness {
        sync_ms: random.below(0..8),
        slow_permille: if is_slow { random.below(1..100) } else { 0 },
        slow_sync_ms: 2_000,
        execution_ms: if random.once_in(4) { random.below(20..140) } else { random.below(0..10) },
        chain_sync_ms: random.below(50..3_000),
    }
}

fn draw_load(random: &mut Random) -> Load {
    Load {
        batches: random.below(6..24),
        every_ms: random.below(100..1_500),
        reach_permille: random.below(0..1_000),
        is_gossiped: !random.once_in(4),
    }
}
