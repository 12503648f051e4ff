//! Counts what blocks cost a network without faults. It has no oracle and no disks, so it also runs hundreds of cores.
//!
//! A client posts one batch, each time to another node, and the next one as soon as all nodes have committed it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use consensus::guard::{Incarnation, Standing, Start};
use consensus::message::{BlockRange, Entries};
use consensus::{
    CommittedHead, Committee, Core, Effect, Input, Message, Now, Params, Recipients, Timing, Verifier,
};
use ledger_types::certificate::{Certificate, Statement};
use ledger_types::{BlockHeader, BlockId, Signature, ValidatorId, VoteKey};

use super::arbitrators::is_relayed;
use super::clock::WALL_START_MS;
use super::common::genesis;
use super::crypto::Signatures;
use super::execution::{self, Order};
use super::roster::Roster;

/// The delay within a cluster, in microseconds.
const NEAR_US: u64 = 250;
/// The time for a sync, and for executing a block.
const WORK_US: u64 = 1_000;
/// The first heartbeats have arrived by then.
const FIRST_POST_US: u64 = 500_000;
/// A batch that takes longer ends the run with a panic.
const PATIENCE_US: u64 = 60_000_000;

#[derive(Clone, Copy, Debug)]
pub struct Plan {
    pub clusters: usize,
    /// The validators in each cluster.
    pub nodes: usize,
    pub relays: bool,
    pub blocks: u64,
    /// The delay between clusters.
    pub between_ms: u64,
    /// The nodes of this cluster pass nothing on as arbitrators.
    pub silent_cluster: Option<u16>,
}

/// Sums over all nodes and blocks, from the first post on.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traffic {
    /// Frames of consensus, heartbeats included.
    pub frames: u64,
    pub bytes: u64,
    /// The frames between clusters.
    pub crossing_frames: u64,
    /// A node verifies each signature once.
    pub verifications: u64,
    /// From the post until the last node commits.
    pub finality_us: u64,
    /// The views that any node gave up.
    pub lost_views: usize,
    pub fallbacks: u64,
}

enum Event {
    Input(Box<Input>),
    Frame { from: ValidatorId, bytes: Bytes },
    Batch { number: u64 },
    Post,
}

struct Node {
    place: ValidatorId,
    core: Core,
    /// The newest batch that has arrived, and the newest that is committed. Earlier ones are committed everywhere.
    known: u64,
    committed: u64,
    /// The committed blocks from height 1 on.
    chain: Vec<(BlockId, Certificate)>,
    tick_us: Option<u64>,
    seen: Seen,
}

/// Accepts every signature, and remembers which it has seen.
#[derive(Default)]
struct Seen(Mutex<BTreeSet<Signature>>);

impl Seen {
    fn count(&self) -> u64 {
        self.0.lock().expect("the lock should not be poisoned").len() as u64
    }
}

impl Verifier for Seen {
    fn verify(&self, _: &VoteKey, _: &[u8], signature: &Signature) -> bool {
        self.0.lock().expect("the lock should not be poisoned").insert(*signature);
        true
    }
}

struct Network {
    plan: Plan,
    committee: Arc<Committee>,
    nodes: Vec<Node>,
    /// Each block that was built, and the newest batch in it or its ancestors.
    blocks: BTreeMap<BlockId, (BlockHeader, u64)>,
    /// By time and order of planning, each with its node.
    events: BTreeMap<(u64, u64), (usize, Event)>,
    planned: u64,
    now_us: u64,
    /// The newest batch, when it was posted, and how many nodes have not committed it.
    posted: (u64, u64, usize),
    given_up: BTreeSet<u64>,
    traffic: Traffic,
}

/// # Panics
/// If a batch is not committed everywhere within a minute.
pub fn measure(plan: Plan) -> Traffic {
    let mut network = Network::start(plan);
    let verifications = |network: &Network| network.nodes.iter().map(|node| node.seen.count()).sum::<u64>();
    let mut before = 0;
    while let Some(((at_us, _), (node, event))) = network.events.pop_first() {
        let (number, posted_us, _) = network.posted;
        assert!(at_us < posted_us + PATIENCE_US, "batch {number} is not committed");
        network.now_us = at_us;
        match event {
            Event::Post if number == plan.blocks => break,
            Event::Post if number == 0 => {
                (network.traffic, before) = (Traffic::default(), verifications(&network));
            }
            _ => {}
        }
        network.dispatch(node, event);
    }
    Traffic {
        verifications: verifications(&network) - before,
        lost_views: network.given_up.len(),
        fallbacks: network.nodes.iter().map(|node| node.core.status().fallbacks).sum(),
        ..network.traffic
    }
}

impl Network {
    fn start(plan: Plan) -> Self {
        let roster = Roster::of_shape(&vec![plan.nodes; plan.clusters]);
        let topology = roster.topology(Signatures::Simulated).expect("the shape should be valid");
        let header = genesis(&topology);
        let committee = Arc::new(Committee::new(header.network_id, 0, topology, &header.id()));
        let current = Incarnation { counter: 1, nonce: [0; 16] };
        let start = |(own, seat): (ValidatorId, super::Seat)| {
            let params = Params {
                committee: committee.clone(),
                own,
                timing: Timing { relays: plan.relays, ..Timing::LAN },
                start: Start { previous: None, current, standing: Standing::Trusted },
            };
            let head = CommittedHead { height: 0, block: header.id(), header: header.clone() };
            let now = Now { monotonic_ms: 0, wall_ms: WALL_START_MS };
            let (core, effects) =
                Core::restore(params, Signatures::Simulated.signer(seat.key()), [], head, now);
            (
                Node {
                    place: own,
                    core,
                    known: 0,
                    committed: 0,
                    chain: Vec::new(),
                    tick_us: None,
                    seen: Seen::default(),
                },
                effects,
            )
        };
        let (nodes, effects): (Vec<Node>, Vec<_>) = roster.seats().map(start).unzip();
        let mut network = Self {
            plan,
            committee,
            nodes,
            blocks: BTreeMap::from([(header.id(), (header, 0))]),
            events: BTreeMap::new(),
            planned: 0,
            now_us: 0,
            posted: (0, 0, 0),
            given_up: BTreeSet::new(),
            traffic: Traffic::default(),
        };
        effects.into_iter().enumerate().for_each(|(node, effects)| network.after(node, effects));
        network.plan_in(FIRST_POST_US, 0, Event::Post);
        network
    }

    fn plan_in(&mut self, delay_us: u64, node: usize, event: Event) {
        self.planned += 1;
        self.events.insert((self.now_us + delay_us, self.planned), (node, event));
    }

    fn answer(&mut self, node: usize, input: Input) {
        self.plan_in(WORK_US, node, Event::Input(Box::new(input)));
    }

    fn dispatch(&mut self, node: usize, event: Event) {
        let Node { core, seen, .. } = &self.nodes[node];
        match event {
            Event::Input(input) => self.handle(node, *input),
            Event::Frame { from, bytes } => {
                let message = Message::decode(bytes).expect("an honest frame should decode");
                if !core.status().has_passed(&message) {
                    let message =
                        message.verify(&self.committee, seen).expect("an honest frame should be valid");
                    self.handle(node, Input::Message { from, message });
                }
            }
            Event::Batch { number } => self.learn(node, number),
            Event::Post => {
                let number = self.posted.0 + 1;
                self.posted = (number, self.now_us, self.nodes.len());
                for (peer, delay_us, _) in self.paths(node, Recipients::Others) {
                    self.plan_in(delay_us, peer, Event::Batch { number });
                }
                self.learn(node, number);
            }
        }
    }

    fn learn(&mut self, node: usize, number: u64) {
        self.nodes[node].known = self.nodes[node].known.max(number);
        let Node { known, committed, .. } = self.nodes[node];
        self.handle(node, Input::Pending { since_ms: (known > committed).then_some(self.posted.1 / 1_000) });
    }

    fn handle(&mut self, node: usize, input: Input) {
        let monotonic_ms = self.now_us / 1_000;
        let effects =
            self.nodes[node].core.handle(Now { monotonic_ms, wall_ms: WALL_START_MS + monotonic_ms }, input);
        self.after(node, effects);
    }

    fn after(&mut self, node: usize, effects: Vec<Effect>) {
        effects.into_iter().for_each(|effect| self.perform(node, effect));
        let Some(due_us) = self.nodes[node].core.next_deadline().map(|due_ms| due_ms * 1_000) else { return };
        if self.nodes[node].tick_us.is_none_or(|planned_us| planned_us <= self.now_us || due_us < planned_us)
        {
            self.nodes[node].tick_us = Some(due_us);
            self.plan_in(due_us.saturating_sub(self.now_us), node, Event::Input(Box::new(Input::Tick)));
        }
    }

    fn perform(&mut self, node: usize, effect: Effect) {
        let Node { place, known, .. } = self.nodes[node];
        match effect {
            Effect::BuildProposal { view, parent, time_ms, allow_empty, .. } => {
                let (on, taken) = &self.blocks[&parent];
                let batches: Vec<u64> = (taken + 1..=known).collect();
                if batches.is_empty() && !allow_empty {
                    return self.answer(node, Input::NothingToPropose { view });
                }
                let order = Order { view, proposer: place, parent, time_ms };
                let (header, body) = execution::build(&self.committee, None, order, on, &batches);
                self.blocks.insert(header.id(), (header.clone(), known.max(*taken)));
                self.answer(
                    node,
                    Input::ProposalBuilt { view, header, refs: execution::refs(&batches), body },
                );
            }
            Effect::CheckProposal { header, refs, entries, .. } => {
                let (block, batches) = (header.id(), execution::read_refs(&refs).unwrap_or_default());
                let input = match batches.iter().all(|batch| *batch <= known) || !entries.is_empty() {
                    true => Input::ProposalExecuted { block, body: execution::body(&batches) },
                    false => Input::ProposalMissing { block, missing: vec![0] },
                };
                self.answer(node, input);
            }
            Effect::SendEntries { to, block, .. } => {
                let entries = execution::body(&[self.blocks[&block].1]);
                self.send(node, Recipients::One(to), &Message::Entries(Entries { block, entries }));
            }
            Effect::Persist { id, .. } => self.answer(node, Input::Persisted(id)),
            Effect::Send { to, message } => self.send(node, to, &message),
            Effect::Commit { block, header, certificate } => {
                self.nodes[node].chain.extend(certificate.map(|certificate| (block, certificate)));
                self.commit(node, &block, header.height);
            }
            Effect::Halt { reason, .. } => unreachable!("{place} halts: {reason}"),
            Effect::Fetch { .. } => unreachable!("these cores ask for whole runs"),
            Effect::SendRun { to, wanted } => {
                let run = self.run(node, wanted.from_height).map(|run| Message::Run(Box::new(run)));
                run.into_iter().for_each(|run| self.send(node, Recipients::One(to), &run));
            }
            Effect::CheckStored { header, .. } => {
                self.answer(node, Input::ProposalChecked { block: header.id(), valid: true });
            }
            Effect::Abandon { .. }
            | Effect::Confirmed { .. }
            | Effect::ViewFailed { .. }
            | Effect::EnterView { .. } => {}
        }
    }

    /// The committed blocks from a height up to the next one that has its own finalization.
    fn run(&self, node: usize, from_height: u64) -> Option<BlockRange> {
        let mut run = BlockRange { headers: Vec::new(), bodies: Vec::new(), certificate: None };
        for (block, certificate) in self.nodes[node].chain.iter().skip(from_height.checked_sub(1)? as usize) {
            let (header, newest) = &self.blocks[block];
            run.bodies
                .push(execution::body(&(self.blocks[&header.parent].1 + 1..=*newest).collect::<Vec<_>>()));
            run.headers.push(header.clone());
            if certificate.finalizes(header) {
                return Some(BlockRange { certificate: Some(certificate.clone()), ..run });
            }
        }
        None
    }

    fn commit(&mut self, node: usize, block: &BlockId, height: u64) {
        let newest = self.blocks[block].1;
        let (number, posted_us, left) = &mut self.posted;
        if std::mem::replace(&mut self.nodes[node].committed, newest) < newest && newest == *number {
            *left -= 1;
            if *left == 0 {
                self.traffic.finality_us += self.now_us - *posted_us;
                // The step is a prime above any cluster's size, so that all nodes and clusters get their turn.
                let next = (*number as usize * 67) % self.nodes.len();
                self.plan_in(WORK_US, next, Event::Post);
            }
        }
        self.answer(node, Input::BlockDurable { height });
        self.learn(node, newest);
    }

    /// The recipients, each with the delay to it and whether it is in another cluster.
    fn paths(&self, node: usize, to: Recipients) -> Vec<(usize, u64, bool)> {
        let own = self.nodes[node].place;
        let peers = self.nodes.iter().enumerate().filter(|(_, it)| it.place != own && to.contains(it.place));
        let path = |(peer, it): (usize, &Node)| {
            let is_far = it.place.cluster != own.cluster;
            (peer, if is_far { NEAR_US.max(self.plan.between_ms * 1_000) } else { NEAR_US }, is_far)
        };
        peers.map(path).collect()
    }

    fn send(&mut self, node: usize, to: Recipients, message: &Message) {
        let from = self.nodes[node].place;
        if self.plan.silent_cluster == Some(from.cluster)
            && is_relayed(from, message, matches!(to, Recipients::Cluster(_)))
        {
            return;
        }
        if let Message::Vote(vote) = message
            && let Statement::Nullify { view, .. } = vote.statement
        {
            self.given_up.insert(view);
        }
        let bytes = Bytes::from(message.encode());
        for (peer, delay_us, is_far) in self.paths(node, to) {
            self.traffic.frames += 1;
            self.traffic.crossing_frames += u64::from(is_far);
            self.traffic.bytes += bytes.len() as u64;
            self.plan_in(delay_us, peer, Event::Frame { from, bytes: bytes.clone() });
        }
    }
}
