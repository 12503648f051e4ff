//! A test harness for one `Core`. The test holds the keys of all other validators and sends messages on their behalf.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use bytes::Bytes;
use consensus::guard::{Incarnation, Standing, Start};
use consensus::message::{BlockRange, GuardRequest};
use consensus::record::ARCHIVE_TAG;
use consensus::{
    CommittedHead, Committee, Core, Ed25519Verifier, Effect, Input, Message, Now, Params, PersistId, Record,
    RecordKey, Timing, Vote,
};
use ledger_types::certificate::{Candidate, Certificate, Certified, Statement, VoteKind};
use ledger_types::hash::sha256;
use ledger_types::{BlockHeader, ValidatorId};

use super::members::{committee, genesis, signer};
use super::{Store, records, write};

/// The body of every block that a test creates. Its content is arbitrary, because the core checks only headers.
pub const BODY: &[u8] = b"body";

/// The kind and view of each vote that was sent.
pub type Votes = Vec<(VoteKind, u64)>;

/// The core under test, with its vote store and the effects that it has produced.
pub struct Subject {
    pub committee: Arc<Committee>,
    pub members: Vec<ValidatorId>,
    pub own: ValidatorId,
    /// The block from which the core starts.
    pub tip: BlockHeader,
    pub now: Now,
    pub core: Core,
    pub start: Start,
    /// The vote store. Every write is immediately durable.
    pub store: Store,
    /// If set, writes are not reported as durable until the test calls `give_receipts`.
    pub holds_receipts: bool,
    /// The effects that the test has not taken yet, excluding writes.
    pub effects: Vec<Effect>,
    /// The last guard request that the node sent.
    pub question: Option<GuardRequest>,
    /// How many ticks `wait` has delivered to the core.
    pub ticks: u64,
    receipts: VecDeque<PersistId>,
}

impl Subject {
    /// A node that trusts its empty vote store. It takes the first seat that satisfies `fits`.
    pub fn new(shape: &[usize], fits: impl Fn(&Committee, ValidatorId) -> bool) -> Self {
        Self::starting(shape, fits, Standing::Trusted, Store::new())
    }

    /// Like [`Subject::new`], but with the given vote store and `standing` (how far the store can be trusted).
    pub fn starting(
        shape: &[usize],
        fits: impl Fn(&Committee, ValidatorId) -> bool,
        standing: Standing,
        store: Store,
    ) -> Self {
        let (committee, members) = committee(shape);
        let own = *members.iter().find(|place| fits(&committee, **place)).expect("no seat satisfies `fits`");
        let tip = genesis(committee.topology()).header;
        let now = Now { monotonic_ms: 0, wall_ms: tip.time_ms + 1_000 };
        let start = Start { previous: None, current: Incarnation { counter: 1, nonce: [1; 16] }, standing };
        let (core, effects) = restore(&committee, own, &members, start, &store, &tip, now);
        let mut subject = Self {
            committee,
            members,
            own,
            tip,
            now,
            core,
            start,
            store,
            holds_receipts: false,
            effects: Vec::new(),
            question: None,
            ticks: 0,
            receipts: VecDeque::new(),
        };
        subject.take_in(effects);
        subject
    }

    /// Restarts the node from its vote store. Returns the votes that it sends.
    pub fn restart(&mut self, standing: Standing) -> Votes {
        let counter = self.start.current.counter + 1;
        let current =
            Incarnation { counter, nonce: [u8::try_from(counter).expect("fewer than 256 starts"); 16] };
        self.start = Start { previous: Some(self.start.current), current, standing };
        self.receipts.clear();
        self.effects.clear();
        self.question = None;
        let (core, effects) =
            restore(&self.committee, self.own, &self.members, self.start, &self.store, &self.tip, self.now);
        self.core = core;
        self.take_in(effects)
    }

    /// Handles an input. Returns the votes that the node sends.
    pub fn feed(&mut self, input: Input) -> Votes {
        let effects = self.core.handle(self.now, input);
        self.take_in(effects)
    }

    /// Performs the effects. Returns the votes that the node sends.
    fn take_in(&mut self, effects: Vec<Effect>) -> Votes {
        let mut votes = Vec::new();
        for effect in effects {
            match &effect {
                Effect::Persist { id, changes } => {
                    write(&mut self.store, changes);
                    self.receipts.push_back(*id);
                    continue;
                }
                Effect::Send { message: Message::Vote(vote), .. } => {
                    votes.push((vote.statement.kind(), vote.statement.view()));
                }
                Effect::Send { message: Message::GuardRequest(request), .. } => {
                    self.question = Some(*request);
                }
                _ => {}
            }
            self.effects.push(effect);
        }
        if !self.holds_receipts {
            votes.extend(self.give_receipts());
        }
        votes
    }

    /// Reports all writes as durable. Returns the votes that the node sends.
    pub fn give_receipts(&mut self) -> Votes {
        let mut votes = Vec::new();
        while let Some(id) = self.receipts.pop_front() {
            let effects = self.core.handle(self.now, Input::Persisted(id));
            votes.extend(self.take_in(effects));
        }
        votes
    }

    /// Delivers a message to the node, with its signer as the sender. If the message has no single signer, or the node
    /// itself signed it, the sender is the first of the other validators.
    pub fn hear(&mut self, message: impl Said) -> Votes {
        let message = message.said();
        let first = self.others()[0];
        let from = signer_of(&message).filter(|signer| *signer != self.own).unwrap_or(first);
        self.hear_from(from, message)
    }

    /// Delivers a message to the node, with `from` as the sender.
    pub fn hear_from(&mut self, from: ValidatorId, message: impl Said) -> Votes {
        let bytes = message.said().encode();
        let message = Message::decode(bytes.into()).expect("the message should decode");
        let message =
            message.verify(&self.committee, &Ed25519Verifier).expect("the signature should be valid");
        self.feed(Input::Message { from, message })
    }

    /// Advances the time by `ms`, delivering a tick at each deadline and a last one at the end. Returns the votes that
    /// the node sends.
    pub fn wait(&mut self, ms: u64) -> Votes {
        let end_ms = self.now.monotonic_ms + ms;
        let mut votes = Vec::new();
        while self.now.monotonic_ms < end_ms {
            let next = self.core.next_deadline().unwrap_or(u64::MAX).min(end_ms);
            assert!(next > self.now.monotonic_ms, "the next deadline must be in the future");
            let passed = next - self.now.monotonic_ms;
            self.now = Now { monotonic_ms: next, wall_ms: self.now.wall_ms + passed };
            self.ticks += 1;
            votes.extend(self.feed(Input::Tick));
        }
        votes
    }

    /// Takes the effects produced since the last call.
    pub fn take_effects(&mut self) -> Vec<Effect> {
        std::mem::take(&mut self.effects)
    }

    /// Takes the effects, and returns the messages among them.
    pub fn take_messages(&mut self) -> Vec<(consensus::Recipients, Message)> {
        let sent = |effect| match effect {
            Effect::Send { to, message } => Some((to, message)),
            _ => None,
        };
        self.take_effects().into_iter().filter_map(sent).collect()
    }

    /// Takes the effects, and returns the requests among them, each with its recipients.
    pub fn take_questions(&mut self) -> Vec<(consensus::Recipients, consensus::Wanted)> {
        let asked = |(to, message)| match message {
            Message::Request(request) => Some((to, request.wanted)),
            _ => None,
        };
        self.take_messages().into_iter().filter_map(asked).collect()
    }

    /// Waits until the node requests a run. Returns the request's recipient and starting height.
    pub fn asked_for_run(&mut self) -> (ValidatorId, u64) {
        for _ in 0..100 {
            for (to, wanted) in self.take_questions() {
                if let (consensus::Recipients::One(peer), consensus::Wanted::Blocks { from_height }) =
                    (to, wanted)
                {
                    return (peer, from_height);
                }
            }
            self.wait(50);
        }
        unreachable!("the node did not request a run within 5 s")
    }

    /// The other validators, in order.
    pub fn others(&self) -> Vec<ValidatorId> {
        self.members.iter().copied().filter(|place| *place != self.own).collect()
    }

    /// Reads a record from the vote store.
    pub fn stored(&self, key: &RecordKey) -> Option<Record> {
        let key = key.encode();
        let value = self.store.get(&key)?;
        Some(Record::decode(&key, value.clone().into()).expect("a stored record should be readable"))
    }

    /// A child of `parent`, proposed at the current time by the leader of `view`.
    pub fn child(&self, parent: &BlockHeader, view: u64) -> BlockHeader {
        BlockHeader {
            view,
            height: parent.height + 1,
            parent: parent.id(),
            proposer: self.committee.leader(view),
            time_ms: self.now.wall_ms.max(parent.time_ms + 1),
            entry_count: 3,
            epoch: self.committee.epoch(),
            cfg_hash: self.committee.cfg_hash(),
            next_cfg_hash: None,
            ids_hash: None,
            entries_root: sha256(&[BODY]),
            ..parent.clone()
        }
    }

    /// A child of the genesis block.
    pub fn child_of_genesis(&self, view: u64) -> BlockHeader {
        self.child(&self.tip, view)
    }

    /// Delivers a proposal to the node, then reports the block as assembled and valid.
    pub fn hear_block(&mut self, header: &BlockHeader) -> Votes {
        let mut votes = self.hear(self.propose(header));
        votes.extend(self.assemble(header));
        votes
    }

    /// Reports a block as assembled and valid.
    pub fn assemble(&mut self, header: &BlockHeader) -> Votes {
        self.feed(Input::ProposalExecuted { block: header.id(), body: Bytes::from_static(BODY) })
    }

    /// Builds a chain of `count` blocks on top of `on`, one per view, starting at `first_view`.
    pub fn chain(&self, on: &BlockHeader, first_view: u64, count: u64) -> Vec<BlockHeader> {
        let mut chain: Vec<BlockHeader> = Vec::new();
        for view in first_view..first_view + count {
            chain.push(self.child(chain.last().unwrap_or(on), view));
        }
        chain
    }

    /// A run of these blocks, with the finalization of the last one.
    pub fn run(&self, chain: &[BlockHeader]) -> Message {
        let certificate = Some(self.certificate(Certified::Finalization(candidate(&chain[chain.len() - 1]))));
        let bodies = vec![Bytes::from_static(BODY); chain.len().min(consensus::message::RUN_BODIES)];
        Message::Run(Box::new(BlockRange { headers: chain.to_vec(), bodies, certificate }))
    }

    /// A certificate signed by all other validators, for a single view.
    pub fn certificate(&self, certified: Certified) -> Certificate {
        self.certificate_from(certified, certified.view())
    }

    /// A certificate signed by all other validators, for the views starting at `from_view`.
    pub fn certificate_from(&self, certified: Certified, from_view: u64) -> Certificate {
        self.certificate_by(certified, from_view, &self.others())
    }

    /// Moves the node to `view` by delivering a nullification of all earlier views. Returns the votes that the node
    /// sends.
    pub fn skip_to(&mut self, view: u64) -> Votes {
        let nullification = self.certificate_from(Certified::Nullification { view: view - 1 }, 1);
        self.hear(nullification)
    }

    pub fn vote(&self, signer: ValidatorId, statement: Statement) -> Vote {
        let signature = self.key_of(signer).sign(&self.committee.statement_bytes(&statement));
        Vote { signer, statement, signature }
    }
}

/// Anything that can be sent as a message.
pub trait Said {
    fn said(self) -> Message;
}

impl Said for Message {
    fn said(self) -> Message {
        self
    }
}

impl Said for Certificate {
    fn said(self) -> Message {
        Message::Certificate(self)
    }
}

impl Said for Vote {
    fn said(self) -> Message {
        Message::Vote(self)
    }
}

pub fn candidate(header: &BlockHeader) -> Candidate {
    Candidate { view: header.view, height: header.height, block: header.id() }
}

/// The signer of a message, if the message has exactly one signer.
pub fn signer_of(message: &Message) -> Option<ValidatorId> {
    match message {
        Message::Propose(propose) | Message::Relay(propose) => Some(propose.header.proposer),
        Message::Vote(vote) => Some(vote.signer),
        Message::Request(request) => Some(request.signer),
        Message::Heartbeat(heartbeat) => Some(heartbeat.signer),
        Message::GuardRequest(request) => Some(request.signer),
        Message::GuardAnswer(answer) => Some(answer.signer),
        Message::Certificate(_) | Message::Section(_) | Message::Entries(_) | Message::Run(_) => None,
        Message::Ask { .. } | Message::Locked { .. } | Message::Fetch(_) => None,
    }
}

fn restore(
    committee: &Arc<Committee>,
    own: ValidatorId,
    members: &[ValidatorId],
    start: Start,
    store: &BTreeMap<Vec<u8>, Vec<u8>>,
    tip: &BlockHeader,
    now: Now,
) -> (Core, Vec<Effect>) {
    let params = Params { committee: Arc::clone(committee), own, timing: Timing::LAN, start };
    let index = members.iter().position(|place| *place == own).expect("the node must be in the committee");
    let tip = CommittedHead { height: tip.height, block: tip.id(), header: tip.clone() };
    let live = records(store).into_iter().filter(|record| record.key().encode()[0] < ARCHIVE_TAG);
    Core::restore(params, signer(index), live, tip, now)
}
