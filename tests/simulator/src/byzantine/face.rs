//! An honest core inside a faulty validator. It follows the chain, votes, proposes empty blocks and accepts every
//! signature. The validator's attack strategy decides what happens to the core's outgoing messages.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use consensus::guard::{Incarnation, Standing, Start};
use consensus::message::{BlockRange, Entries};
use consensus::{
    CommittedHead, Core, Effect, Input, Message, Now, Params, Recipients, Signer, Timing, Verifier,
};
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId, Signature, ValidatorId, VoteKey};

use super::Stage;
use crate::sim::execution::{self, Order};

/// A header is dropped once it is this many blocks behind the head.
const KEPT_HEIGHTS: u64 = 16;
/// The number of final blocks kept to answer requests.
const KEPT_DECIDED: usize = 32;

/// An output of the core: either a message to send, or a peer's request that the shell must answer.
#[derive(Clone, Debug)]
pub(super) enum Word {
    Say(Recipients, Message),
    /// Answers a request for entries of a block.
    Entries(ValidatorId, BlockId, Vec<u32>),
    /// Answers a request for the final blocks starting at the given height.
    Run(ValidatorId, u64),
}

/// How a face timestamps its blocks. Two faces of one validator need different clocks to propose different blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clock {
    /// Uses the earliest time that the rules allow.
    Behind,
    /// Uses an estimate of the honest nodes' current time.
    Right,
}

/// An honest core with a minimal shell.
pub(super) struct Face {
    core: Core,
    /// The effects returned when the core was created. They are performed just before its first input is handled.
    opening: Vec<Effect>,
    clock: Clock,
    headers: BTreeMap<BlockId, BlockHeader>,
    bodies: BTreeMap<BlockId, Bytes>,
    head: BlockHeader,
    decided: VecDeque<(BlockHeader, Certificate)>,
    genesis_ms: u64,
    newest_ms: u64,
}

impl Face {
    /// Starts at the stage's genesis block. The first messages are sent at the first tick.
    pub(super) fn new(stage: &Stage<'_>, clock: Clock) -> Self {
        let head = stage.genesis.clone();
        let (core, opening) = born(stage, &head);
        Self {
            core,
            opening,
            decided: VecDeque::new(),
            clock,
            headers: BTreeMap::from([(head.id(), head.clone())]),
            bodies: BTreeMap::new(),
            genesis_ms: head.time_ms,
            newest_ms: head.time_ms,
            head,
        }
    }

    /// Validates a message, ignoring its signatures, and passes it to the core if it is valid.
    pub(super) fn hear(&mut self, stage: &Stage<'_>, from: ValidatorId, message: Message) -> Vec<Word> {
        match message.verify(stage.committee, &Gullible) {
            Ok(message) => self.feed(stage, Input::Message { from, message }),
            Err(_) => Vec::new(),
        }
    }

    pub(super) fn tick(&mut self, stage: &Stage<'_>) -> Vec<Word> {
        let mut words = self.feed(stage, Input::Pending { since_ms: Some(0) });
        words.extend(self.feed(stage, Input::Tick));
        words
    }

    pub(super) fn view(&self) -> u64 {
        self.core.status().view
    }

    /// The newest final block.
    pub(super) fn head(&self) -> &BlockHeader {
        &self.head
    }

    pub(super) fn header(&self, block: &BlockId) -> Option<&BlockHeader> {
        self.headers.get(block)
    }

    /// The most recent final blocks with their finalizations, in height order.
    pub(super) fn decided(&self) -> impl DoubleEndedIterator<Item = &(BlockHeader, Certificate)> {
        self.decided.iter()
    }

    /// The final blocks starting at `from_height`, if they are still kept.
    pub(super) fn run(&self, from_height: u64) -> Option<BlockRange> {
        let begin = self.decided.iter().position(|(header, _)| header.height == from_height)?;
        let blocks = || self.decided.iter().skip(begin);
        let is_its_own = |(header, certificate): &&(BlockHeader, Certificate)| {
            certificate.certified().candidate().is_some_and(|it| it.height == header.height)
        };
        let (_, certificate) = blocks().find(is_its_own)?;
        let end = certificate.certified().candidate()?.height;
        let headers: Vec<BlockHeader> =
            blocks().map(|(header, _)| header.clone()).take_while(|header| header.height <= end).collect();
        let bodies = headers.iter().map_while(|header| self.bodies.get(&header.id()).cloned()).collect();
        Some(BlockRange { headers, bodies, certificate: Some(certificate.clone()) })
    }

    /// Returns the requested entries of a block, if this face still has the block.
    pub(super) fn entries(&self, block: BlockId, indices: &[u32]) -> Option<Entries> {
        let batches = execution::batches(self.bodies.get(&block)?)?;
        let wanted = |index: &u32| batches.get(usize::try_from(*index).ok()?).copied();
        let wanted: Vec<u64> = indices.iter().filter_map(wanted).collect();
        Some(Entries { block, entries: execution::body(&wanted) })
    }

    fn feed(&mut self, stage: &Stage<'_>, input: Input) -> Vec<Word> {
        let mut words = Vec::new();
        let mut inputs = VecDeque::from([input]);
        for effect in std::mem::take(&mut self.opening) {
            self.perform(stage, effect, &mut inputs, &mut words);
        }
        while let Some(input) = inputs.pop_front() {
            let now = Now { monotonic_ms: stage.now_ms, wall_ms: self.wall_ms(stage.now_ms) };
            for effect in self.core.handle(now, input) {
                self.perform(stage, effect, &mut inputs, &mut words);
            }
        }
        words
    }

    fn perform(
        &mut self,
        stage: &Stage<'_>,
        effect: Effect,
        inputs: &mut VecDeque<Input>,
        words: &mut Vec<Word>,
    ) {
        match effect {
            Effect::BuildProposal { view, parent, time_ms, .. } => {
                let Some(on) = self.headers.get(&parent) else { return };
                let order = Order { view, proposer: stage.own, parent, time_ms };
                let change = stage.handover.map(|handover| handover.batch);
                let (header, body) =
                    execution::build(stage.committee, stage.handover, order, on, change.as_slice());
                let refs = execution::refs(change.as_slice());
                self.learn(&header, &body);
                inputs.push_back(Input::ProposalBuilt { view, header, refs, body });
            }
            Effect::CheckProposal { header, scrutiny, refs, .. } => {
                let block = header.id();
                // A simulated batch is just a number, so the body can be rebuilt from the refs without requesting
                // entries.
                let body = execution::body(&execution::read_refs(&refs).unwrap_or_default());
                self.learn(&header, &body);
                // Treat a boundary block as invalid if no committee change is pending. Accepting the block would stop
                // the core from proposing.
                let valid = !header.is_boundary() || stage.handover.is_some();
                inputs.push_back(match valid {
                    true => Input::ProposalExecuted { block, body },
                    false => Input::ProposalFailed { block, scrutiny },
                });
            }
            Effect::CheckStored { header, body } => {
                let block = header.id();
                self.learn(&header, &body);
                inputs.push_back(Input::ProposalChecked { block, valid: true });
            }
            Effect::Persist { id, .. } => inputs.push_back(Input::Persisted(id)),
            Effect::Send { to, message } => words.push(Word::Say(to, message)),
            Effect::SendEntries { to, block, indices } => words.push(Word::Entries(to, block, indices)),
            Effect::SendRun { to, wanted } => words.push(Word::Run(to, wanted.from_height)),
            Effect::Fetch { .. } => unreachable!("a character asks for whole runs"),
            Effect::Commit { header, certificate, .. } => {
                let height = header.height;
                self.headers.retain(|_, known| known.height.saturating_add(KEPT_HEIGHTS) > height);
                if self.decided.len() >= KEPT_DECIDED
                    && let Some((oldest, _)) = self.decided.pop_front()
                {
                    self.bodies.remove(&oldest.id());
                }
                self.decided.extend(certificate.map(|certificate| (header.clone(), certificate)));
                self.head = header;
                inputs.push_back(Input::BlockDurable { height });
            }
            Effect::ViewFailed { .. } | Effect::Confirmed { .. } => {}
            Effect::Abandon { block } => {
                self.headers.remove(&block);
                self.bodies.remove(&block);
            }
            Effect::EnterView { .. } | Effect::Halt { .. } => {}
        }
    }

    fn learn(&mut self, header: &BlockHeader, body: &Bytes) {
        self.newest_ms = self.newest_ms.max(header.time_ms);
        self.headers.insert(header.id(), header.clone());
        self.bodies.insert(header.id(), body.clone());
    }

    fn wall_ms(&self, now_ms: u64) -> u64 {
        match self.clock {
            // This clock is always behind the parent's time, so a proposal gets the earliest valid timestamp: 1 ms
            // after its parent's. Honest nodes accept that timestamp as long as new blocks keep coming.
            Clock::Behind => now_ms,
            Clock::Right => self.newest_ms.saturating_add(2).max(self.genesis_ms.saturating_add(now_ms)),
        }
    }
}

fn born(stage: &Stage<'_>, head: &BlockHeader) -> (Core, Vec<Effect>) {
    let current = Incarnation { counter: 1, nonce: [0; 16] };
    let params = Params {
        committee: stage.committee.clone(),
        own: stage.own,
        // Accept proposals no matter how far in the future they are dated.
        // The character chooses its own recipients, so as an arbitrator it relays nothing.
        timing: Timing { drift_ms: u64::MAX / 2, relays: false, compacts: false, ..stage.timing },
        // The character sends votes that this core is unaware of. The rollback guard must not react to those votes.
        start: Start { previous: None, current, standing: Standing::Trusted },
    };
    let signer = (stage.signer)(stage.own).unwrap_or_else(|| Box::new(Keyless));
    let tip = CommittedHead { height: head.height, block: head.id(), header: head.clone() };
    let now = Now { monotonic_ms: stage.now_ms, wall_ms: head.time_ms };
    Core::restore(params, signer, [], tip, now)
}

/// Accepts every signature.
struct Gullible;

impl Verifier for Gullible {
    fn verify(&self, _: &VoteKey, _: &[u8], _: &Signature) -> bool {
        true
    }
}

/// A signer whose signatures are all zeros.
struct Keyless;

impl Signer for Keyless {
    fn sign(&self, _: &[u8]) -> Signature {
        Signature::ZERO
    }
}
