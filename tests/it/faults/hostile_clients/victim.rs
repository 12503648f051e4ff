//! The node that the abuse tests target, and the assertions that check that it is unharmed.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use ledger_types::proto::client as proto;
use serde_json::Value;
use tests::client::{Answer, Client, Outcome};
use tests::load::{set, signed};
use tests::memory::{self, Memory};
use tests::node::{Home, Node, Start};

use crate::faults::hostile_clients::wire::Reply;

/// The cap on peak memory. The default limits are designed for 1 GiB, and the cap is half of that. The peak is read
/// from `VmHWM`, because sampling anonymous memory could miss a spike. `VmHWM` also counts the executable and the
/// stores' resident pages, but the stores are small in these tests.
pub(crate) const MEMORY_CAP: u64 = 512 << 20;

/// The node under test. Its committed batches must survive the abuse.
pub(crate) struct Victim {
    node: Node,
    /// The ids of batches that were reported as COMMITTED.
    committed: Vec<String>,
    answers: Answers,
}

/// The number of responses of each [`kind`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Answers(BTreeMap<String, usize>);

impl Answers {
    pub(crate) fn count(&mut self, kind: String) {
        *self.0.entry(kind).or_default() += 1;
    }

    /// Adds the counts of `other`.
    pub(crate) fn extend(&mut self, other: &Self) {
        for (kind, count) in &other.0 {
            *self.0.entry(kind.clone()).or_default() += count;
        }
    }

    pub(crate) fn of(&self, kind: &str) -> usize {
        self.0.get(kind).copied().unwrap_or(0)
    }
}

/// Returns a label for a response: its HTTP status, followed by `/` and the error code if the body has one, as in
/// `400/30`.
pub(crate) fn kind(status: u16, body: &str) -> String {
    let body: Option<Value> = serde_json::from_str(body).ok();
    match body.as_ref().and_then(|body| body.pointer("/error/code")?.as_u64()) {
        Some(code) => format!("{status}/{code}"),
        None => status.to_string(),
    }
}

impl Victim {
    /// Starts a node with these settings (`KEY=VALUE`) and commits a few batches.
    pub(crate) fn start(settings: &[&str]) -> Self {
        let node = Start::new(&Home::new()).set(settings).serve();
        let mut victim = Self { node, committed: Vec::new(), answers: Answers::default() };
        (0..3).for_each(|_| victim.commit_one());
        victim
    }

    pub(crate) fn client(&self) -> &Client {
        self.node.client()
    }

    pub(crate) fn address(&self) -> SocketAddr {
        let url = self.client().url();
        url.strip_prefix("http://")
            .and_then(|address| address.parse().ok())
            .expect("the URL should contain a socket address")
    }

    /// Posts the batches as one list and adds the response to the counts.
    pub(crate) fn submit(&mut self, batches: &[proto::Batch]) -> Answer {
        let answer = self.client().try_submit(batches).unwrap();
        self.answers.count(kind(answer.status, &answer.text));
        answer
    }

    /// Waits up to a minute for the outcomes of accepted batches.
    pub(crate) fn outcomes(&self, batches: &[proto::Batch]) -> Vec<Outcome> {
        self.outcomes_within(60, batches)
    }

    /// Whether this batch is unknown to the node.
    pub(crate) fn has_forgotten(&self, batch: proto::Batch) -> bool {
        self.outcomes_within(0, &[batch]) == [Outcome::Unknown]
    }

    fn outcomes_within(&self, seconds: u64, batches: &[proto::Batch]) -> Vec<Outcome> {
        let ids: Vec<String> = batches.iter().map(|batch| batch.header_signature.clone()).collect();
        self.client().try_outcomes(&ids, seconds).unwrap()
    }

    /// Records a committed batch, so that [`Self::survived`] can check that it was not lost.
    pub(crate) fn keep(&mut self, batch: &proto::Batch) {
        self.committed.push(batch.header_signature.clone());
    }

    /// Counts the responses to a raw request. The node may close the connection without responding, but must not
    /// respond with 5xx.
    pub(crate) fn count(&mut self, replies: &[Reply]) {
        if replies.is_empty() {
            self.answers.count("closed".to_owned());
        }
        for reply in replies {
            assert!(reply.status < 500, "{reply:?}");
            self.answers.count(reply.kind());
        }
    }

    pub(crate) fn add(&mut self, answers: &Answers) {
        self.answers.extend(answers);
    }

    /// Checks that the node is unharmed, and prints its peak memory and the response counts.
    pub(crate) fn survived(&mut self, abuse: &str) {
        let head = self.client().head();
        self.commit_one();
        assert!(self.client().head().height > head.height, "{abuse}");
        for ids in self.committed.chunks(1_000) {
            let outcomes = self.client().try_outcomes(ids, 0).unwrap();
            let lost = ids.iter().zip(&outcomes).find(|(_, outcome)| **outcome != Outcome::Committed);
            assert_eq!(lost, None, "{abuse}: a committed batch was lost");
        }
        let memory = self.memory();
        let mib = |bytes: u64| bytes >> 20;
        let peak = mib(memory.peak);
        let anonymous = mib(memory.anonymous);
        let mapped = mib(memory.mapped);
        eprintln!(
            "{abuse}: peak memory {peak} MiB (now {anonymous} + {mapped} mapped), answers {:?}",
            self.answers.0
        );
        assert!(memory.peak < MEMORY_CAP, "{abuse}: {peak} MiB exceeds the cap of {} MiB", mib(MEMORY_CAP));
    }

    pub(crate) fn memory(&self) -> Memory {
        memory::of(self.node.pid())
    }

    /// Stops the node and checks its log for panics and errors.
    pub(crate) fn stop(self) {
        let log = self.node.stop();
        for word in ["panicked", "ERROR"] {
            assert!(!log.contains(word), "{log}");
        }
    }

    pub(crate) fn commit_one(&mut self) {
        let name = format!("lone {}", self.committed.len());
        let batch = signed(&[set(&name, 1)]);
        self.client().commit(&batch);
        self.keep(&batch);
    }
}
