//! Draws scenarios with limited links and imports. Their networks are small and their faults short, to save time.

use super::super::LEAST_BLOCKS;
use super::super::imports::Import;
use super::super::limits::{LimitedNode, Limits, Manner};
use super::super::scenario::{Model, Scenario};
use super::{Family, Share};
use crate::random::Random;

/// Each with its weight.
const SHAPES: [(usize, &[usize]); 8] =
    [(20, &[4]), (1, &[2]), (2, &[3]), (2, &[5]), (5, &[2, 2]), (3, &[1, 4]), (1, &[2, 2, 2]), (1, &[4, 4])];
/// Beyond the fault bounds, forks would hide what happens to bulk.
const MODELS: [Model; 6] = [Model::Honest, Model::Honest, Model::Honest, Model::Honest, Model::M1, Model::M2];
const KBIT: [u64; 5] = [2_000, 4_000, 20_000, 20_000, 100_000];
/// Version 0.2.0 resends 1 MiB to each peer every 2 s. On a slower link, its queues grow until nothing arrives in time.
const OLD_KBIT_PER_PEER: u64 = 5_000;
/// The manners that show in any node, and those that show only in one that a client posts to.
const OF_PEERS: [Manner; 5] =
    [Manner::Old, Manner::Withholds, Manner::Invents, Manner::Floods, Manner::CarriesNothing];
const OF_SENDERS: [Manner; 6] = [
    Manner::ReleasesAtOnce,
    Manner::ReleasesAtOnce,
    Manner::ReleasesAlone,
    Manner::ReleasesAlone,
    Manner::NeverReleases,
    Manner::Stalls,
];

fn pick<T: Copy>(from: &[T], random: &mut Random) -> T {
    from[random.index(from.len())]
}

impl Scenario {
    pub(super) fn draw_with_limits(seed: u64, family: &Family, random: &mut Random) -> Self {
        let mut family =
            Family { links: Share::Always, drills: Share::Never, processors: Share::Never, ..family.clone() };
        if family.contracts == Share::Drawn {
            family.contracts = Share::Never;
        }
        if family.shape.is_none() && family.liars.is_none() && !family.changes {
            let model = *family.model.get_or_insert(pick(&MODELS, random));
            let fits =
                |shape: &&[usize]| model.suits(shape) && (family.relays != Share::Always || shape.len() > 1);
            let shapes = SHAPES.into_iter().flat_map(|(weight, shape)| std::iter::repeat_n(shape, weight));
            family.shape = Some(pick(&Vec::from_iter(shapes.filter(fits)), random).to_vec());
        }
        // Few shapes have carriers, so these should relay.
        if family.relays == Share::Drawn && family.shape.is_some() && !random.once_in(2) {
            family.relays = Share::Always;
        }
        // A network that may stall takes longer to simulate, and need not commit its imports.
        let mut scenario = Self::draw_unlimited(seed, &family);
        if !scenario.must_progress() {
            scenario = Self { seed, ..Self::draw_unlimited(random.draw(), &family) };
        }
        if scenario.must_progress() {
            scenario.load.batches %= 4;
        }
        scenario.flood.take_if(|flood| flood.flaws.iter().any(|flaw| flaw.is_large()));
        let imports = Vec::from_iter((0..pick(&[1, 1, 2], random)).map(|_| scenario.draw_import(random)));
        let largest_kib = imports.iter().map(|import| import.large * import.kib).max().unwrap_or(0) as usize;
        let room_kib = if random.once_in(4) { (4 * largest_kib).max(256) } else { 64 << 10 };
        let nodes = scenario.draw_limited_nodes(&imports, random);
        Self { limits: Some(Limits { nodes, room_kib, imports }), least_blocks: LEAST_BLOCKS, ..scenario }
    }

    fn draw_import(&self, random: &mut Random) -> Import {
        let founders = self.shape.iter().sum();
        Import {
            node: random.index(founders),
            again: random.once_in(6).then(|| random.index(self.size())),
            begin_ms: random.below(20..self.heal_ms),
            every_ms: pick(&[1, 20, 150, 600], random),
            rounds: random.below(1..4),
            large: random.below(1..5),
            kib: pick(&[12, 32, 32, 64, 128, 300], random),
            small: random.below(0..3),
            is_chained: random.once_in(3),
        }
    }

    fn draw_limited_nodes(&self, imports: &[Import], random: &mut Random) -> Vec<LimitedNode> {
        let usual = LimitedNode { kbit: pick(&KBIT, random), manner: Manner::Honest };
        let mut nodes = vec![usual; self.size()];
        if random.once_in(3) {
            nodes[random.index(self.size())].kbit = pick(&KBIT, random);
        }
        for _ in 0..pick(&[0, 1, 1, 2, self.size()], random) {
            nodes[random.index(self.size())].manner = pick(&OF_PEERS, random);
        }
        for import in imports {
            if random.once_in(4) {
                nodes[import.node].manner = pick(&OF_SENDERS, random);
            }
        }
        let least_kbit = OLD_KBIT_PER_PEER * (self.size() as u64 - 1);
        for node in nodes.iter_mut().filter(|node| node.manner == Manner::Old) {
            node.kbit = node.kbit.max(least_kbit);
        }
        nodes
    }
}
