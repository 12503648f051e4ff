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
/// Beyond the fault bounds, forks would hide what happens to imports.
const MODELS: [Model; 6] = [Model::Honest, Model::Honest, Model::Honest, Model::Honest, Model::M1, Model::M2];
const KBIT: [u64; 5] = [2_000, 4_000, 20_000, 20_000, 100_000];
const MANNERS: [Manner; 3] = [Manner::Withholds, Manner::Trickles { every_ms: 300 }, Manner::Invents];

pub(super) fn pick<T: Copy>(from: &[T], random: &mut Random) -> T {
    from[random.index(from.len())]
}

impl Scenario {
    pub(super) fn draw_with_limits(seed: u64, family: &Family, random: &mut Random) -> Self {
        let mut family =
            Family { links: Share::Always, drills: Share::Never, processors: Share::Never, ..family.clone() };
        if family.callers == Share::Drawn {
            family.callers = Share::Never;
        }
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
        // Few shapes have several clusters, so these should relay.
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
        let nodes = scenario.draw_limited_nodes(random);
        Self {
            limits: Some(Limits { nodes, room_kib, imports, outage: None, situation: None }),
            least_blocks: LEAST_BLOCKS,
            ..scenario
        }
    }

    fn draw_import(&self, random: &mut Random) -> Import {
        let (founders, is_chained) = (self.shape.iter().sum(), random.once_in(3));
        Import {
            node: random.index(founders),
            again: random.once_in(6).then(|| random.index(self.size())),
            begin_ms: random.below(20..self.heal_ms),
            every_ms: pick(&[1, 20, 150, 600], random),
            rounds: random.below(1..4),
            large: random.below(1..5),
            kib: pick(&[12, 32, 32, 64, 128, 300], random),
            small: random.below(0..3),
            is_chained,
            is_rejected: !is_chained && random.once_in(2),
        }
    }

    fn draw_limited_nodes(&self, random: &mut Random) -> Vec<LimitedNode> {
        let node = |kbit| LimitedNode { up_kbit: kbit, down_kbit: kbit, delay_ms: 0, manner: Manner::Honest };
        let mut nodes = vec![node(pick(&KBIT, random)); self.size()];
        if random.once_in(3) {
            nodes[random.index(self.size())] = node(pick(&KBIT, random));
        }
        // A node that does not acknowledge counts as faulty: without a quorum that does, the outbox only trickles.
        let mut acknowledging = self.live();
        for _ in 0..pick(&[0, 1, 1, 2, self.size()], random) {
            let (node, manner) = (random.index(self.size()), pick(&MANNERS, random));
            let rest = acknowledging & !(u64::from(manner != Manner::Invents) << node);
            if rest == acknowledging
                || self.rosters().iter().all(|roster| roster.arithmetic().is_quorum(rest))
            {
                (nodes[node].manner, acknowledging) = (manner, rest);
            }
        }
        nodes
    }
}
