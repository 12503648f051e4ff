//! A chain with two external families, and a node's processors with a simulated clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use ledger::execute::{Executed, Pace, ProposedEntry, Selection};
use ledger::{LedgerError, Proposed, roots};
use ledger_types::block::RejectionReason;
use ledger_types::family::Context;
use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors};
use ledger_types::proto::client as proto;
use ledger_types::{Address, BatchId, Block, Entry, Transaction};
use tests::load::{signed, signed_by};
use txfamilies::UnsignedTransaction;
use txfamilies::settings::propose;

use crate::execution::chain::{Chain, network_with, verified};
use crate::execution::one;

/// The definition of the family `jar`.
pub(super) const JAR: &str = r#"{"versions":["1.0"],"writes":["a4d219"]}"#;

pub(super) fn chain() -> Chain {
    let other = [("dgt.processor.jar", JAR), ("dgt.processor.box", JAR)];
    Chain::of(&network_with(Some(3), &other).unwrap())
}

pub(super) fn vote(chain: &Chain, setting: &str, value: &str) -> proto::Batch {
    let nonce = chain.head().height.to_string();
    signed_by("admin", &[propose(setting, value, &nonce)])
}

/// Completes an address with zeros.
pub(super) fn address(prefix: &str) -> Address {
    format!("{prefix:0<70}").parse().unwrap()
}

/// A transaction that declares all addresses. [`Node::process`] runs the script.
pub(super) fn call(family: &str, script: &str) -> UnsignedTransaction {
    static NONCE: AtomicU64 = AtomicU64::new(0);
    let nonce = NONCE.fetch_add(1, Ordering::Relaxed).to_string();
    let transaction = UnsignedTransaction::new(family, "1.0", &[], script.into()).with_nonce(nonce);
    UnsignedTransaction { inputs: vec![String::new()], outputs: vec![String::new()], ..transaction }
}

pub(super) fn jar(script: &str) -> proto::Batch {
    one(&call("jar", script))
}

pub(super) fn jars(scripts: &[&str]) -> proto::Batch {
    signed(&scripts.iter().map(|script| call("jar", script)).collect::<Vec<_>>())
}

/// The clock advances only while a script sleeps.
#[derive(Default)]
pub(crate) struct Node {
    name: &'static str,
    now_ms: AtomicU64,
    asked: AtomicU64,
}

impl Processors for Node {
    fn serves(&self, _: &str, _: &str) -> bool {
        true
    }

    /// A script has commands that end with `;`. `NAME` in it stands for the node's name, and a command that begins with a
    /// name is for that node only. Refusals are ignored, unless `insist` follows.
    fn process(
        &self,
        transaction: &Transaction,
        context: &mut dyn Context,
        within: Duration,
    ) -> Result<ProcessorVerdict, ProcessorFailure> {
        self.asked.fetch_add(1, Ordering::Relaxed);
        let script = str::from_utf8(&transaction.payload).unwrap().replace("NAME", self.name);
        let zeros = |count: &str| Bytes::from(vec![0; count.parse().unwrap()]);
        let mut last = Ok(());
        for command in script.split(';') {
            let words: Vec<&str> = command.split_whitespace().collect();
            last = match *words.strip_prefix(&[self.name]).unwrap_or(&words) {
                ["set", at, value] => context.set(address(at), value.to_owned().into()),
                ["fill", at, count] => context.set(address(at), zeros(count)),
                ["copy", from, to] => context.get(&address(from)).and_then(|value| {
                    context.set(address(to), value.unwrap_or(Bytes::from_static(b"absent")))
                }),
                ["read", at, times] => {
                    (0..times.parse::<u32>().unwrap()).try_for_each(|_| context.get(&address(at)).map(drop))
                }
                ["delete", at] => context.delete(address(at)),
                ["event", kind] => context.add_event(kind, vec![("k".into(), "v".into())], Bytes::new()),
                ["data", count] => context.add_receipt_data(zeros(count)),
                ["sleep", ms] => {
                    let ms: u64 = ms.parse().unwrap();
                    let within_ms = u64::try_from(within.as_millis()).unwrap();
                    self.now_ms.fetch_add(ms.min(within_ms), Ordering::Relaxed);
                    if ms > within_ms {
                        return Err(ProcessorFailure::Silent);
                    }
                    last
                }
                ["insist"] => match last {
                    Ok(()) => Ok(()),
                    Err(refusal) => return Ok(ProcessorVerdict::Invalid(refusal.to_string())),
                },
                ["reject", text] => return Ok(ProcessorVerdict::Invalid(text.to_owned())),
                ["error"] => return Err(ProcessorFailure::Internal("\u{1b}[2J".repeat(1_000))),
                ["crash"] => return Err(ProcessorFailure::Disconnected),
                ["panic"] => panic!("a bug in the port"),
                ["leader" | "voter", ..] | [] => last,
                _ => unreachable!("{command}"),
            };
        }
        Ok(ProcessorVerdict::Valid)
    }
}

impl Pace for Node {
    fn elapsed_ms(&self) -> u64 {
        self.now_ms.load(Ordering::Relaxed)
    }

    fn is_abandoned(&self) -> bool {
        false
    }

    fn executed(&self, _: &BatchId, _: u64) {}
}

impl Node {
    pub(crate) fn named(name: &'static str) -> Self {
        Self { name, ..Self::default() }
    }

    /// About how many transactions the processors were asked.
    pub(super) fn asked(&self) -> u64 {
        self.asked.load(Ordering::Relaxed)
    }

    pub(super) fn propose(&self, chain: &Chain, batches: &[proto::Batch]) -> Proposed {
        self.propose_at(chain, chain.header().time_ms + 1, batches)
    }

    pub(crate) fn propose_at(&self, chain: &Chain, time_ms: u64, batches: &[proto::Batch]) -> Proposed {
        let selection = Selection { main: chain.candidates(batches, true), ..Selection::default() };
        chain
            .ledger()
            .propose(&chain.head().id, &chain.slot(time_ms), &selection, usize::MAX, self, self)
            .unwrap()
    }

    pub(super) fn check(
        &self,
        chain: &Chain,
        block: &Block,
        batches: &[proto::Batch],
    ) -> Result<Arc<Executed>, LedgerError> {
        let proposed = |entry: &Entry| {
            let id = entry.batch_id().to_string();
            let batch = Arc::new(verified(batches.iter().find(|it| it.header_signature == id).unwrap()));
            ProposedEntry { batch, rejection: entry.rejection().cloned(), record: entry.record().cloned() }
        };
        chain.ledger().check(
            &block.header,
            &block.entries.iter().map(proposed).collect::<Vec<_>>(),
            self,
            self,
        )
    }
}

/// Builds a block, checks it with other processors, replays it from its bytes, and commits it.
pub(super) fn decide(chain: &Chain, batches: &[proto::Batch]) -> Proposed {
    let built = Node::named("leader").propose(chain, batches);
    let block = Block::decode(built.executed.body().clone()).unwrap();
    assert!(block.entries.iter().all(|entry| entry.encode().len() == entry.encoded_len()));
    let checked = Node::named("voter").check(chain, &block, batches).unwrap();
    let replayed = chain.ledger().replay(&block).unwrap();
    for other in [&checked, &replayed] {
        assert_eq!((other.body(), other.receipts()), (built.executed.body(), built.executed.receipts()));
    }
    chain.ledger().commit(&[replayed]).unwrap();
    built
}

/// Decides a block for this batch alone, which must be rejected for `reason`. Returns the message.
pub(super) fn rejected(chain: &Chain, batch: &proto::Batch, reason: RejectionReason) -> String {
    decide(chain, std::slice::from_ref(batch));
    let rejection = chain.rejection(batch).unwrap_or_else(|| panic!("not rejected, expected {reason:?}"));
    assert_eq!(rejection.reason, reason, "{rejection:?}");
    rejection.message
}

/// The block with other entries, which its header names.
pub(super) fn with_entries(block: &Block, entries: Vec<Entry>) -> Block {
    let mut header = block.header.clone();
    header.entries_root = roots::of_entries(&entries);
    Block { header, entries }
}
