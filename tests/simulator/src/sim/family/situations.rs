//! Draws situations: a steady load on limited links, from a tenth of their capacity to three times as much.

use consensus::Timing;
use ledger::outbox::LARGEST_WINDOW;
use ledger_types::limits::{BLOCK_BYTES, POOL_BYTES};

use super::super::crypto::Signatures;
use super::super::imports::Import;
use super::super::limits::{LimitedNode, Limits, Manner, Outage, RETURN_MS, Situation};
use super::super::network::{Cut, Delay, NetworkPlan};
use super::super::oracle::Arithmetic;
use super::super::scenario::{Scenario, Slowness};
use super::Family;
use super::limits::pick;
use crate::random::Random;

/// Larger networks and faster links take longer to simulate, so they are drawn less often.
const SHAPES: [(usize, &[usize]); 5] = [(24, &[4]), (2, &[2, 2]), (2, &[5]), (1, &[7]), (3, &[4, 4])];
const MBIT: [u64; 12] = [2, 2, 2, 4, 4, 10, 10, 20, 20, 50, 100, 1_000];
const DELAYS_MS: [u64; 7] = [0, 2, 10, 20, 20, 50, 100];
const LOADS_PERCENT: [u64; 9] = [10, 30, 57, 57, 80, 110, 150, 150, 300];
const LOAD_MS: u64 = 500;
/// When a fault begins. Until then, the load settles.
const FAULT_MS: u64 = 7_000;
const CALM_MS: u64 = 3_000;
/// How long a situation lasts after its faults.
const AFTER_MS: u64 = 15_000;
/// How long an absent validator is cut off. Its links go down, and the others commit many blocks without it.
const ABSENCE_MS: u64 = 10_000;
/// The loads beside an absence. Its return is checked up to the highest.
const ABSENCE_LOADS_PERCENT: [u64; 4] = [30, 50, 60, 60];
/// About as many batches are posted, unless they would be too large.
const BATCHES: u64 = 600;

enum Fault {
    Outage(Outage),
    Absence { node: usize },
}

impl Scenario {
    pub(super) fn draw_situation(seed: u64, family: &Family, random: &mut Random) -> Self {
        let shapes =
            Vec::from_iter(SHAPES.into_iter().flat_map(|(weight, shape)| std::iter::repeat_n(shape, weight)));
        let shape = family.shape.clone().unwrap_or_else(|| pick(&shapes, random).to_vec());
        let calm = Family { shape: Some(shape), signatures: Some(Signatures::Simulated), ..Family::calm() };
        let mut scenario = Self::draw_unlimited(seed, &calm);
        scenario.timing = Timing { relays: scenario.shape.len() > 1 && !random.once_in(4), ..Timing::LAN };
        scenario.slowness =
            Slowness { sync_ms: 5, execution_ms: pick(&[40, 100], random), ..scenario.slowness };
        scenario.load.batches = 0;
        let (nodes, spared) = scenario.draw_lines(random);
        let (outage, absent) = match scenario.draw_fault(spared, random) {
            Some(Fault::Outage(outage)) => (Some(outage), None),
            Some(Fault::Absence { node }) => (None, Some(node)),
            None => (None, None),
        };
        let end_ms = scenario.heal_ms + absent.map_or(0, |_| RETURN_MS) + AFTER_MS;

        let fast = Vec::from_iter((0..nodes.len()).filter(|node| spared >> node & 1 == 0));
        // A return is hardest if clients post everywhere, since then no uplink is free.
        let has_one_origin = random.once_in(if absent.is_some() { 4 } else { 2 });
        let origins = if has_one_origin { vec![pick(&fast, random)] } else { fast.clone() };
        let capacity = scenario.capacity(&nodes, &fast, &origins);
        let loads = if absent.is_some() { &ABSENCE_LOADS_PERCENT[..] } else { &LOADS_PERCENT };
        let load = capacity * pick(loads, random) / 100;
        let of_origin = load / origins.len() as u64;
        let batches = if absent.is_some() { 4 * BATCHES } else { BATCHES };
        let least_kib = (load * end_ms / 1_000 / batches).div_ceil(1_024);
        // Singles, lists, or the large batches of an import. A list takes a second at most.
        let second_kib = (of_origin.min(capacity / origins.len() as u64) >> 10).max(1);
        let (large, kib) = pick(&[(1, least_kib), (10, least_kib), (1, second_kib.max(least_kib))], random);
        let kib = kib.min(1_000);
        let large = large.min(second_kib / kib).max(1);
        let client = |node: usize, every_ms: u64, (large, kib): (u64, u64), begin_ms: u64| {
            let rounds = (end_ms / every_ms).min(4_096 / large);
            let (again, small, is_chained, is_rejected) = (None, 0, false, false);
            Import { node, again, begin_ms, every_ms, rounds, large, kib, small, is_chained, is_rejected }
        };
        let probe = Import { is_rejected: random.once_in(2), ..client(origins[0], 500, (1, 0), LOAD_MS) };
        let every_ms = (large * (kib << 10) * 1_000).div_ceil(of_origin);
        let clients = origins
            .iter()
            .map(|node| client(*node, every_ms, (large, kib), LOAD_MS + random.below(0..every_ms)));
        let imports = std::iter::once(probe).chain(clients).collect();
        let situation = Some(Situation { capacity, end_ms, absent });
        Self {
            limits: Some(Limits { nodes, room_kib: POOL_BYTES >> 10, imports, outage, situation }),
            ..scenario
        }
    }

    /// Returns the nodes, and the set of those that are slower than the rest or have a manner. The rest is a quorum.
    fn draw_lines(&self, random: &mut Random) -> (Vec<LimitedNode>, u64) {
        let (kbit, delay_ms) = (pick(&MBIT, random) * 1_000, pick(&DELAYS_MS, random));
        let usual = LimitedNode { up_kbit: kbit, down_kbit: kbit, delay_ms, manner: Manner::Honest };
        let mut nodes = vec![usual; self.size()];
        if random.once_in(3) {
            for node in &mut nodes {
                let mut faster = || (kbit * pick(&[1, 1, 2, 5], random)).min(1_000_000);
                (node.up_kbit, node.down_kbit) = (faster(), faster());
                node.delay_ms = pick(&DELAYS_MS, random).min(delay_ms);
            }
        }
        let mut spared = 0;
        for _ in 0..pick(&[0, 0, 1, 2], random) {
            let at = random.index(nodes.len());
            if !Arithmetic::new(&self.shape).is_quorum(!(spared | 1 << at)) {
                continue;
            }
            spared |= 1 << at;
            let node = &mut nodes[at];
            let slower = pick(&[2_000, kbit / 5, kbit / 4, kbit / 2], random).max(2_000);
            match random.below(0..7) {
                0 | 1 => {
                    (node.up_kbit, node.down_kbit, node.delay_ms) =
                        (slower, slower, pick(&DELAYS_MS, random));
                }
                2 => node.delay_ms = 100,
                3 => node.manner = Manner::Withholds,
                4 | 5 => node.manner = Manner::Trickles { every_ms: pick(&[10, 30, 100, 300, 900], random) },
                _ => node.manner = Manner::Invents,
            }
        }
        (nodes, spared)
    }

    /// Lets packets get lost, lines stall or links go down, or none of these. Returns what the network's plan cannot say.
    fn draw_fault(&mut self, spared: u64, random: &mut Random) -> Option<Fault> {
        let delay = Delay { least_ms: 0, usual_ms: 1, slow_permille: 0, most_ms: 0 };
        let (begin_ms, cuts) = (FAULT_MS, Vec::new());
        self.network =
            NetworkPlan { loss_permille: 0, duplicate_permille: 0, bad: delay, calm: delay, begin_ms, cuts };
        let all = u64::MAX >> (64 - self.size());
        let (nodes, end_ms) = (random.below(1..all), begin_ms + random.below(500..3_001));
        self.heal_ms = end_ms;
        match random.below(0..6) {
            0 => self.network.loss_permille = pick(&[5, 20], random),
            1 => self.network.cuts.push(Cut { from: nodes, to: all & !nodes, begin_ms, end_ms }),
            2 => return Some(Fault::Outage(Outage { nodes, begin_ms, end_ms })),
            3 if spared == 0 && Arithmetic::new(&self.shape).is_quorum(!1) => {
                let node = random.index(self.size());
                self.heal_ms = begin_ms + ABSENCE_MS;
                let (from, end_ms) = (1 << node, self.heal_ms);
                self.network.cuts.push(Cut { from, to: all & !from, begin_ms, end_ms });
                return Some(Fault::Absence { node });
            }
            _ => (self.network.begin_ms, self.heal_ms) = (CALM_MS, CALM_MS),
        }
        None
    }

    /// What the `fast` nodes' lines carry if the origins post alike, in bytes per second. On the fastest lines, it is
    /// what windows and blocks carry.
    fn capacity(&self, nodes: &[LimitedNode], fast: &[usize], origins: &[usize]) -> u64 {
        let count = origins.len() as u64;
        let up = origins.iter().map(|node| nodes[*node].up_kbit * 125 * count / (nodes.len() as u64 - 1));
        let down = fast.iter().filter_map(|node| {
            (nodes[*node].down_kbit * 125 * count).checked_div(count - u64::from(origins.contains(node)))
        });
        let delay_ms = nodes.iter().map(|node| node.delay_ms).max().unwrap_or(0) + 1;
        let windows = count * LARGEST_WINDOW as u64 * 1_000 / (2 * delay_ms);
        let hops = if self.shape.len() > 1 { 6 } else { 2 };
        let blocks = BLOCK_BYTES as u64 * 1_000 / (hops * delay_ms + 2 * self.slowness.execution_ms + 200);
        up.chain(down).chain([windows, blocks]).min().unwrap_or(blocks)
    }
}
