//! Protocol 2 is released, so its results are frozen: a node that decides a block differently, or only words a
//! rejection differently, would diverge from its peers. `tests/vectors/protocol-2` has blocks with the results of that
//! release. Its README explains the notation.

mod cbor;
mod placeholders;
mod script;
mod transactions;

use genesis::NetworkFile;
use ledger_types::hash::sha256;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{NetworkId, PrivateKey};
use tests::load::key;
use tests::money::now_ms;
use tests::refusals::Step;
use tests::workspace;

use crate::execution::chain::Chain;
use crate::execution::rejections::GOLDEN_2;
use script::Script;

/// The line that ends the part of a file that a running network can take.
const ONLY_IN_PROCESS: &str = "\n# Only in process";

fn read(file: &str) -> String {
    std::fs::read_to_string(workspace::root().join(GOLDEN_2).join(file)).unwrap()
}

/// Returns batches of the five families that protocol 2 added, for a running network on which `admin` is the only voter
/// and no coin has been issued. Submit them in order, one at a time, and within an hour, because dec commands carry the
/// time of this call. They permit all families, and change neither the committee, the voters nor anyone's permissions.
pub(crate) fn steps(admin: &PrivateKey) -> Vec<Step> {
    let mut script = Script::new(admin, NetworkId::ZERO, now_ms());
    let files = ["topology.txt", "identity.txt", "xcert.txt", "dec.txt", "container.txt"].map(read);
    let shared = files.iter().flat_map(|text| text.split_once(ONLY_IN_PROCESS).unwrap().0.lines());
    let permit_all = "admin settings propose sawtooth.validator.transaction_families [] => committed";
    let blocks = [permit_all].into_iter().chain(shared).filter_map(|line| script.read(line));
    blocks
        .map(|block| {
            let [batch] = block.batches.try_into().unwrap();
            Step { batch, is_refused: !block.result.starts_with("committed") }
        })
        .collect()
}

fn network(admin: &PrivateKey) -> NetworkFile {
    let script = Script::new(admin, NetworkId::ZERO, 0);
    NetworkFile::parse(&placeholders::expand(&script, &read("network.toml"))).unwrap()
}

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
    format!("{:?}: {}{place}", rejection.reason, rejection.message)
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
        result += &format!(" [{} {}]", &header.entries_root.to_string()[..4], &effects.to_string()[..12]);
    }
    if let Some(committee) = header.next_cfg_hash {
        result += &format!(" boundary {}", &committee.to_string()[..8]);
    }
    result
}

/// Executes a file on a new chain. Nothing ever rewrites the file: the result of a new line is copied in by hand.
fn check(file: &str) {
    let admin = key(Curve::Ed25519, "admin");
    let network = network(&admin);
    let mut chain = Chain::of(&network);
    let mut script = Script::new(&admin, network.network_id(), network.time_ms() + 1);
    let mut differences = String::new();
    for (number, line) in (1..).zip(read(file).lines()) {
        let Some(block) = script.read(line) else { continue };
        chain.commit_at(block.time_ms, &block.batches);
        let result = result(&chain, &block.batches);
        if result != block.result {
            differences += &format!("{file}:{number}: {line}\n  is now: {result}\n");
        }
    }
    assert!(differences.is_empty(), "the results in {GOLDEN_2} are frozen, but:\n{differences}");
}

macro_rules! files {
    ($($name:ident),+) => {
        $(#[test]
        fn $name() {
            check(concat!(stringify!($name), ".txt"));
        })+
    };
}

files!(executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    let admin = key(Curve::Secp256k1, "another admin");
    let mut chain = Chain::of(&network(&admin));
    let start_ms = now_ms();
    for (number, Step { batch, is_refused }) in (1..).zip(steps(&admin)) {
        chain.commit_at(start_ms + number * 5_000, std::slice::from_ref(&batch));
        assert_eq!(chain.is_committed(&batch), !is_refused, "step {number}: {:?}", chain.rejection(&batch));
        assert!(!chain.header().is_boundary(), "step {number}");
    }
}
