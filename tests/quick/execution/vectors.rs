//! The results of a released protocol are frozen: a node that decides a block differently, or only words a rejection
//! differently, would diverge from its peers. This module executes the chains in `tests/vectors/protocol-N`.

use data_encoding::HEXLOWER;
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::load::key;
use tests::node::Home;
use tests::refusals::Step;
use tests::released::PREVIOUS;
use tests::user::assert_says;
use tests::vectors::{self, Script};
use tests::wait::now_ms;

use super::chain::Chain;
use super::external::site::Node;

fn outcome(chain: &Chain, batch: &proto::Batch) -> String {
    let id = batch.header_signature.parse().unwrap();
    if chain.reader().rejection_height(&id).unwrap() != Some(chain.head().height) {
        return if chain.is_committed(batch) { "committed" } else { "left out" }.to_owned();
    }
    let rejection = chain.rejection(batch).unwrap();
    let named = rejection.transaction.to_string();
    let place = match batch.transactions.iter().position(|it| it.header_signature == named) {
        Some(0) => String::new(),
        Some(index) => format!(" (transaction {})", index + 1),
        None => " (no transaction)".to_owned(),
    };
    let finality = if rejection.is_final { " (final)" } else { "" };
    format!("{:?}: {}{place}{finality}", rejection.reason, rejection.message)
}

/// Describes the head block, which was built from these batches.
fn result(chain: &Chain, batches: &[proto::Batch]) -> String {
    let outcomes: Vec<_> = batches.iter().map(|batch| outcome(chain, batch)).collect();
    let runs = outcomes.chunk_by(String::eq).map(|run| match run.len() {
        1 => run[0].clone(),
        count => format!("{count} x {}", run[0]),
    });
    let mut result = runs.collect::<Vec<_>>().join(" | ");
    let header = chain.header();
    if header.receipt_count > 0 {
        let effects = sha256(&[&header.receipts_root.0, &header.state_root.0]);
        let ids = header.ids_hash.map(|hash| format!(" ids {:.8}", hash.to_string())).unwrap_or_default();
        result += &format!(" [{:.4} {:.12}{ids}]", header.entries_root.to_string(), effects.to_string());
    }
    if let Some(committee) = header.next_cfg_hash {
        result += &format!(" boundary {}", &committee.to_string()[..8]);
    }
    result
}

/// Answers a line that asks for the head block's events or for a value of the state.
fn observed(chain: &Chain, script: &Script, question: &str) -> Option<String> {
    if let Some(address) = question.strip_prefix("state ") {
        let value = chain.state(&script.expand(address));
        return Some(value.map_or("none".to_owned(), |value| HEXLOWER.encode(&value)));
    }
    let kind = question.strip_prefix("events ")?;
    let reader = chain.reader();
    let block = reader.block(chain.head().height).unwrap().unwrap();
    let transactions = block.batches().flat_map(|batch| &batch.transactions);
    let events = transactions.flat_map(|it| reader.receipt(&it.id).unwrap().unwrap().events);
    let shown = events.filter(|event| event.event_type == kind).map(|event| {
        Vec::from_iter(event.attributes.iter().map(|(key, value)| format!("{key}={value}"))).join(" ")
    });
    Some(shown.reduce(|all, next| format!("{all} | {next}")).unwrap_or("none".to_owned()))
}

/// Executes these lines on a new chain, and compares the results. Nothing ever rewrites a file: the result of a new
/// line is copied in by hand.
pub(super) fn check(protocol: u64, name: &str, lines: &[String]) -> Chain {
    let admin = key(Curve::Ed25519, "admin");
    let first = lines.iter().find_map(|line| line.strip_prefix("begin ")?.parse().ok());
    let network = vectors::network(first.unwrap_or(protocol), &admin);
    let mut chain = Chain::of(&network);
    let mut script = Script::new(&admin, network.network_id(), network.time_ms() + 1);
    let mut differences = String::new();
    for (number, line) in (1..).zip(lines) {
        if line == "rollback" {
            chain.roll_back();
            script.network_id = chain.slot(0).network_id;
        }
        for skipped in 0..line.strip_prefix("skip ").map_or(0, |count| count.parse().unwrap()) {
            let signer = format!("key{skipped}");
            let block = script.read(&signer).unwrap();
            chain.commit_at(block.time_ms, &block.batches);
        }
        let Some(block) = script.read(line) else {
            let (question, expected) = line.split_once(" => ").unwrap_or((line, ""));
            if let Some(answer) = observed(&chain, &script, question)
                && answer != script.expand(expected)
            {
                differences += &format!("{name}.txt:{number}: {line}\n  is now: {answer}\n");
            }
            continue;
        };
        let rules = chain.ledger().protocol_after(&chain.head().id).unwrap();
        assert!(rules.number() <= protocol, "{name}.txt:{number} would run under protocol {rules}");
        let built = Node::named("leader").propose_at(&chain, block.time_ms, &block.batches);
        chain.ledger().commit(&[built.executed]).unwrap();
        let result = result(&chain, &block.batches);
        if result != block.result {
            differences += &format!("{name}.txt:{number}: {line}\n  is now: {result}\n");
        }
    }
    assert!(differences.is_empty(), "the results of protocol {protocol} are frozen, but:\n{differences}");
    chain
}

/// Lets the previous release verify the chains of its newest protocol. It has no family `probe`, so each chain ends
/// before its first use, and before the next protocol.
pub(super) fn check_with_previous_release() {
    let protocol = PREVIOUS.protocol();
    let user = Home::new().user().using(&PREVIOUS.dgt());
    for name in vectors::names(protocol) {
        let mut lines = vectors::lines(protocol, &name);
        let is_probe = |line: &String| line.contains(" probe ") || line.starts_with("more ");
        let raising = format!("dgt.protocol {} |", protocol + 1);
        let end = lines.iter().position(|line| is_probe(line) || line.contains(&raising));
        lines.truncate(end.unwrap_or(usize::MAX));
        let mut chain = check(protocol, &name, &lines);
        let copy = chain.copy();
        let verified = user.ok(&format!("dgt verify '{}'", copy.path().display()));
        assert_says(&verified, &format!("{} {}\n", chain.head().height, chain.head().id));
        assert_says(&verified, "executed again yes");
    }
}

/// Defines a test for each of these chains.
macro_rules! chains {
    ($protocol:literal: $($name:ident),+) => {
        $(#[test]
        fn $name() {
            let name = stringify!($name);
            super::vectors::check($protocol, name, &tests::vectors::lines($protocol, name));
        })+
    };
}
pub(super) use chains;

/// Checks the steps for a running network with another admin, at today's time.
pub(super) fn check_steps(protocol: u64) {
    let admin = key(Curve::Secp256k1, "another admin");
    let network = vectors::network(protocol, &admin);
    let mut chain = Chain::of(&network);
    let start_ms = now_ms();
    for (number, Step { batch, is_refused }) in
        (1..).zip(vectors::steps(protocol, &admin, network.network_id()))
    {
        chain.commit_at(start_ms + number * 5_000, std::slice::from_ref(&batch));
        assert_eq!(chain.is_committed(&batch), !is_refused, "step {number}: {:?}", chain.rejection(&batch));
        assert!(!chain.header().is_boundary(), "step {number}");
    }
}
