//! Compares the settings family with a simple model, using random proposals and votes. Some proposals change the
//! authorized keys or the threshold.

use std::collections::{BTreeMap, BTreeSet};

use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS, PROPOSALS, PROTOCOL, address, value_of};
use proptest::prelude::*;
use txfamilies::MemoryContext;
use txfamilies::settings::{CHANGED_VOTE, decode_candidates, proposal_id, propose, proposer_nonce, vote};

use crate::{apply, public};

/// How many keys take part.
const KEYS: u8 = 6;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Change {
    Free(u8),
    Keys(BTreeSet<u8>),
    Threshold(usize),
}

impl Change {
    fn key(&self) -> &'static str {
        match self {
            Self::Free(_) => "some.setting",
            Self::Keys(_) => AUTHORIZED_KEYS,
            Self::Threshold(_) => APPROVAL_THRESHOLD,
        }
    }

    fn value(&self) -> String {
        match self {
            Self::Free(value) => value.to_string(),
            Self::Keys(keys) => keys.iter().map(|key| public(*key)).collect::<Vec<_>>().join(","),
            Self::Threshold(threshold) => threshold.to_string(),
        }
    }
}

/// The key that proposes or votes. It is usually an authorized one, since otherwise nearly every step would be
/// rejected.
#[derive(Clone, Copy, Debug)]
enum Actor {
    Authorized(usize),
    Anybody(u8),
}

impl Actor {
    fn key(self, model: &Model) -> u8 {
        match self {
            Self::Anybody(key) => key,
            Self::Authorized(index) => {
                let key = model.keys.iter().nth(index % model.keys.len());
                *key.expect("there is always an authorized key")
            }
        }
    }
}

#[derive(Clone, Debug)]
enum Step {
    Propose(Actor, Change, u8),
    /// A vote on an earlier proposal. The index counts back from the newest proposal.
    Vote(Actor, usize, bool),
}

/// A proposal: the proposed change and a nonce.
type Proposal = (Change, u8);

/// The reference model.
#[derive(Clone, Debug, Default)]
struct Model {
    keys: BTreeSet<u8>,
    threshold: usize,
    free: Option<u8>,
    open: BTreeMap<Proposal, BTreeMap<u8, bool>>,
    has_protocol_3: bool,
    /// The key that last opened each proposal.
    proposers: BTreeMap<Proposal, u8>,
}

impl Model {
    fn allows(&self, change: &Change) -> bool {
        match change {
            Change::Free(_) => true,
            Change::Keys(keys) => !keys.is_empty() && keys.len() >= self.threshold,
            Change::Threshold(threshold) => (1..=self.keys.len()).contains(threshold),
        }
    }

    fn set(&mut self, change: Change) {
        if self.has_protocol_3 {
            self.open.retain(|proposal, _| {
                let is_orphan =
                    matches!(&change, Change::Keys(keys) if !keys.contains(&self.proposers[proposal]));
                proposal.0.key() != change.key() && !is_orphan
            });
        }
        match change {
            Change::Free(value) => self.free = Some(value),
            Change::Threshold(threshold) => self.threshold = threshold,
            Change::Keys(keys) => {
                for votes in self.open.values_mut() {
                    votes.retain(|key, _| keys.contains(key));
                }
                self.open.retain(|_, votes| keys.iter().any(|key| !votes.contains_key(key)));
                self.keys = keys;
            }
        }
    }

    fn propose(&mut self, by: u8, proposal: Proposal) -> bool {
        let open = self.threshold > 1;
        if !self.keys.contains(&by)
            || !self.allows(&proposal.0)
            || (open && self.open.contains_key(&proposal))
        {
            return false;
        }
        if open {
            self.proposers.insert(proposal.clone(), by);
            self.open.insert(proposal, BTreeMap::from([(by, true)]));
        } else {
            self.set(proposal.0);
        }
        true
    }

    fn vote(&mut self, by: u8, proposal: &Proposal, accept: bool) -> bool {
        let Some(mut votes) = self.open.get(proposal).cloned() else { return false };
        let earlier = votes.insert(by, accept);
        if !self.keys.contains(&by)
            || earlier.is_some_and(|earlier| earlier == accept || !self.has_protocol_3)
        {
            return false;
        }
        if self.has_protocol_3 && self.proposers[proposal] == by {
            return self.open.remove(proposal).is_some();
        }
        let accepted = votes.values().filter(|accept| **accept).count();
        let rejected = votes.values().filter(|accept| !**accept).count();
        if accepted >= self.threshold {
            if !self.allows(&proposal.0) {
                return false;
            }
            self.open.remove(proposal);
            self.set(proposal.0.clone());
        } else if rejected >= self.threshold || self.keys.iter().all(|key| votes.contains_key(key)) {
            self.open.remove(proposal);
        } else {
            self.open.insert(proposal.clone(), votes);
        }
        true
    }
}

fn value(context: &MemoryContext, key: &str) -> Option<String> {
    value_of(key, context.state().get(&address(key))?)
}

/// The open proposals in state, by id. Each has a map from a voter's key to whether that voter accepted.
fn stored(context: &MemoryContext) -> BTreeMap<String, BTreeMap<String, bool>> {
    let value = value(context, PROPOSALS).unwrap_or_default();
    let candidates =
        decode_candidates(&value).expect("the list of open proposals should be valid").candidates;
    let votes = candidates.into_iter().map(|candidate| {
        let votes = candidate.votes.into_iter().map(|vote| (vote.public_key, vote.vote == 1));
        (candidate.proposal_id, votes.collect())
    });
    votes.collect()
}

fn expected(model: &Model) -> BTreeMap<String, BTreeMap<String, bool>> {
    let votes = model.open.iter().map(|((change, nonce), votes)| {
        let id = proposal_id(change.key(), &change.value(), &nonce.to_string());
        (id, votes.iter().map(|(key, accept)| (public(*key), *accept)).collect())
    });
    votes.collect()
}

fn actor() -> impl Strategy<Value = Actor> {
    prop_oneof![
        8 => (0..12usize).prop_map(Actor::Authorized),
        1 => (0..KEYS).prop_map(Actor::Anybody),
    ]
}

fn change() -> impl Strategy<Value = Change> {
    prop_oneof![
        2 => (0..3u8).prop_map(Change::Free),
        3 => proptest::collection::btree_set(0..KEYS, 0..5).prop_map(Change::Keys),
        2 => (0..5usize).prop_map(Change::Threshold),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        2 => (actor(), change(), 0..2u8).prop_map(|(by, change, nonce)| Step::Propose(by, change, nonce)),
        5 => (actor(), 0..4usize, proptest::bool::weighted(0.6))
            .prop_map(|(by, back, accept)| Step::Vote(by, back, accept)),
    ]
}

/// Creates a state and a model with the same initial settings.
fn start(keys: BTreeSet<u8>, threshold: usize, protocol: u8) -> (MemoryContext, Model) {
    let first = *keys.first().expect("there should be at least one key");
    let mut context = MemoryContext::new(0);
    let mut set = |key: &str, value: String| {
        apply(&mut context, first, &propose(key, &value, "")).expect("setup succeeds");
        context.begin_block().expect("the protocol is known");
    };
    set(AUTHORIZED_KEYS, Change::Keys(keys.clone()).value());
    (2..=protocol).for_each(|number| set(PROTOCOL, number.to_string()));
    set(APPROVAL_THRESHOLD, threshold.to_string());
    (context, Model { keys, threshold, has_protocol_3: protocol == 3, ..Model::default() })
}

#[test]
fn a_repeated_vote_cannot_undo_a_later_change() {
    let (mut context, _) = start((0..5).collect(), 3, 3);
    apply(&mut context, 0, &propose("a", "1", "")).unwrap();
    let id = proposal_id("a", "1", "");
    let repeated = vote("a", &id, true).with_nonce("again");
    apply(&mut context, 1, &vote("a", &id, true)).unwrap();
    let rejection = apply(&mut context, 1, &repeated).unwrap_err();
    apply(&mut context, 1, &vote("a", &id, false).with_nonce(CHANGED_VOTE)).unwrap();
    assert_eq!(apply(&mut context, 1, &repeated), Err(rejection));
    assert!(!stored(&context)[&id][&public(1)]);
}

#[test]
fn from_protocol_3_on_only_the_named_key_can_make_a_proposal() {
    let proposal = propose("a", "1", &proposer_nonce(&public(0), "n"));
    for protocol in 1..=3 {
        let (mut context, _) = start((0..3).collect(), 2, protocol);
        assert_eq!(apply(&mut context, 1, &proposal).is_err(), protocol == 3);
        assert_eq!(apply(&mut context, 0, &proposal).is_ok(), protocol == 3);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    #[ignore = "slow"]
    fn votes_have_the_same_results_as_in_the_model(
        keys in proptest::collection::btree_set(0..KEYS, 1..6),
        threshold in 1..5usize,
        protocol in 1..=3u8,
        steps in proptest::collection::vec(step(), 0..80),
    ) {
        let threshold = threshold.min(keys.len());
        let (mut context, mut model) = start(keys, threshold, protocol);
        let mut made = Vec::<Proposal>::new();
        for step in steps {
            let (result, allowed) = match &step {
                Step::Propose(actor, change, nonce) => {
                    let by = actor.key(&model);
                    made.push((change.clone(), *nonce));
                    let transaction = propose(change.key(), &change.value(), &nonce.to_string());
                    (apply(&mut context, by, &transaction), model.propose(by, (change.clone(), *nonce)))
                }
                Step::Vote(actor, back, accept) => {
                    let Some(proposal) = made.iter().rev().nth(*back) else { continue };
                    let by = actor.key(&model);
                    let (change, nonce) = proposal;
                    let id = proposal_id(change.key(), &change.value(), &nonce.to_string());
                    let transaction = vote(change.key(), &id, *accept).with_nonce(CHANGED_VOTE);
                    (apply(&mut context, by, &transaction), model.vote(by, proposal, *accept))
                }
            };
            prop_assert_eq!(result.is_ok(), allowed, "{:?}: {:?}", step, result);
            prop_assert_eq!(value(&context, "some.setting"), model.free.map(|value| value.to_string()));
            prop_assert_eq!(value(&context, AUTHORIZED_KEYS), Some(Change::Keys(model.keys.clone()).value()));
            prop_assert_eq!(value(&context, APPROVAL_THRESHOLD), Some(model.threshold.to_string()));
            prop_assert_eq!(stored(&context), expected(&model));
        }
    }
}
