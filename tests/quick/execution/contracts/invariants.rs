//! The rules that span transactions, blocks or protocols.

use std::process::Command;
use std::slice::from_ref;
use std::sync::Arc;

use ::contracts::Families;
use ledger::execute::{Selection, Unhurried};
use ledger_types::block::RejectionReason as Reason;
use ledger_types::contract::{self, ContractEngine, code_address};
use ledger_types::family::{ApplyError, Context, FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::hash::sha256;
use ledger_types::processor::NoProcessors;
use ledger_types::proto::client as proto;
use ledger_types::{Transaction, setting};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tests::contract_runs::{Recorder, call, deployment};
use tests::contract_vectors::{Vector, parse};
use tests::load::signed_by;
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, code};

use super::{chain_with, commit_all};
use crate::execution::chain::Chain;
use crate::execution::rejected;

/// The transactions for a contract with one part.
struct Sample {
    code: UnsignedTransaction,
    vote: UnsignedTransaction,
    call: UnsignedTransaction,
}

impl Sample {
    /// `keys` are those of a vector's case.
    fn new(keys: &str) -> Self {
        let mut vector = vector(keys);
        let [code, vote] = deployment(&mut vector, 0).1.try_into().unwrap();
        Self { code, vote, call: call(&mut vector) }
    }

    fn deployed(chain: &mut Chain, keys: &str) -> Self {
        let sample = Self::new(keys);
        commit_all(chain, &[sample.code.clone(), sample.vote.clone()]);
        sample
    }

    /// Uses exactly this much fuel, in no time: a `memory.grow` that fails is paid for.
    fn burning(chain: &mut Chain, name: &str, fuel: u64) -> Self {
        let prices = vector("pages 2; fixed base + 5 + 2*heavy");
        let (rest, page) = (fuel - prices.number("fixed"), prices.number("page"));
        let run = format!("(drop (memory.grow #{})) (memory.fill #0 #0 #{})", rest / page, rest % page * 8);
        Self::deployed(chain, &format!("name {name}; allowance 100000000; pages 2; run {run}"))
    }

    fn nth(&self, nonce: usize) -> UnsignedTransaction {
        self.call.clone().with_nonce(nonce.to_string())
    }

    fn batch(&self, nonce: usize) -> proto::Batch {
        one(&self.nth(nonce))
    }
}

fn vector(keys: &str) -> Vector {
    parse(&format!("sample\n  - {keys}")).remove(0)
}

fn one(transaction: &UnsignedTransaction) -> proto::Batch {
    signed_by("admin", from_ref(transaction))
}

/// Commits a block, and returns the message for its last batch.
fn last_of(chain: &mut Chain, batches: &[proto::Batch]) -> String {
    chain.commit(batches);
    let (last, others) = batches.split_last().unwrap();
    assert!(others.iter().all(|batch| chain.is_committed(batch)));
    if chain.is_committed(last) { "OK".into() } else { chain.rejection(last).unwrap().message }
}

#[test]
fn earlier_protocols_know_no_contracts_and_their_definitions_stay_void() {
    let sample = Sample::new(r#"name c; define ,"sabre":true"#);
    let through_sabre = Sample::new("name c; family sabre; version 1; wrapped 1.0");
    let unknown = |family| format!("There is no transaction family {family}");
    let mut chain = Chain::with_first_protocol();
    for next in ["2", "3"] {
        let votes = [sample.vote.clone().with_nonce(next), propose("dgt.contract.Junk", "junk", next)];
        commit_all(&mut chain, &votes);
        for (transaction, family) in
            [(&sample.code, "dgt_code 1.0"), (&sample.call, "c 1.0"), (&through_sabre.call, "sabre 1")]
        {
            let batch = one(&transaction.clone().with_nonce(next));
            assert_eq!(rejected(&mut chain, &batch, Reason::UnknownFamily), unknown(family));
        }
        commit_all(&mut chain, &[propose(setting::PROTOCOL, next, "")]);
    }
    commit_all(&mut chain, from_ref(&sample.code));
    assert_eq!(last_of(&mut chain, &[sample.batch(0)]), unknown("c 1.0"));
    assert_eq!(last_of(&mut chain, &[through_sabre.batch(0)]), unknown("c 1.0"));
    commit_all(&mut chain, from_ref(&sample.vote));
    commit_all(&mut chain, &[sample.nth(1), through_sabre.nth(1)]);
    let digests = chain.digests();
    chain.rebuild();
    assert_eq!(chain.digests(), digests);
}

#[test]
fn definition_and_code_come_from_the_parent() {
    let first = Sample::new("name c");
    let second = Sample::new("name c; run (call $reject %abc)");
    let paused = Sample::new(r#"name c; define ,"paused":true"#);
    let external = propose("dgt.processor.c", r#"{"versions":["1.0"],"writes":[],"paused":true}"#, "");
    let steps = [
        (vec![&first.vote], "There is no transaction family c 1.0"),
        (vec![&first.code, &external], "Contract c has no valid code"),
        (vec![&second.code, &second.vote], "OK"),
        (vec![&paused.vote], "c: abc"),
    ];
    let mut chain = Chain::new();
    for (nonce, (before, outcome)) in steps.into_iter().enumerate() {
        let batches: Vec<_> = before.into_iter().map(one).chain([first.batch(nonce)]).collect();
        assert_eq!(last_of(&mut chain, &batches), outcome);
    }
    let removal = one(&propose(&contract::key("c"), "", ""));
    assert_eq!(last_of(&mut chain, &[removal, first.batch(4)]), "Contract c is paused");
    assert_eq!(last_of(&mut chain, &[first.batch(5)]), "Family c is paused");
}

#[test]
fn a_module_in_the_cache_does_not_replace_a_missing_part() {
    let mut vector = vector("name c; size 1048577");
    let [first, second, vote] = deployment(&mut vector, 0).1.try_into().unwrap();
    let call = one(&call(&mut vector));
    let recorder = Arc::new(Recorder::default());
    let [mut complete, mut lacking] = [(); 2].map(|()| chain_with(recorder.clone()));
    commit_all(&mut complete, &[first.clone(), second.clone(), vote.clone()]);
    commit_all(&mut lacking, &[first, vote]);
    assert_eq!(last_of(&mut complete, from_ref(&call)), "OK");
    assert_eq!(recorder.take_notes().parts_read, 2);
    assert_eq!(last_of(&mut lacking, from_ref(&call)), "Contract c has no valid code");
    commit_all(&mut lacking, &[second]);
    assert_eq!(last_of(&mut lacking, &[call]), "OK");
    assert_eq!(recorder.take_notes().parts_read, 0);
}

#[test]
fn code_is_stored_under_its_hash_and_votes_are_checked() {
    let mut chain = Chain::new();
    let (hash, part) = code::parts(b"no module").remove(0);
    commit_all(&mut chain, &[part.clone(), part.clone().with_nonce("again")]);
    assert_eq!(chain.state(&format!("00c0de{hash}")).unwrap(), &b"no module"[..]);

    let other = UnsignedTransaction { payload: "other".into(), ..part.clone() };
    let refusal = format!("Tried to set unauthorized address: ['{}']", code_address(&sha256(&[b"other"])));
    assert_eq!(rejected(&mut chain, &one(&other), Reason::Unauthorized), refusal);
    let empty = UnsignedTransaction { payload: "".into(), ..part };
    assert_eq!(rejected(&mut chain, &one(&empty), Reason::Family), "A part of a module cannot be empty");

    let reserved = ["00", "176c20", "449095", "55621a", "5b7349", "c2939e"].map(|space| {
        let reason = format!("c: writes must avoid {space}, which is reserved for built-in families");
        (format!(r#"name c; writes "{space:f<8}""#), reason)
    });
    let others = [
        ("name sabre", "sabre: the name is reserved for built-in families"),
        ("name c; allowance 100000001", "c: fuel must be a whole number from 1 to 100000000"),
        (r#"name c; define ,"calls":["intkey"]"#, "c: calls may list only dec and container"),
    ];
    for (keys, reason) in reserved.into_iter().chain(others.map(|(keys, it)| (keys.into(), it.into()))) {
        let message = rejected(&mut chain, &one(&Sample::new(&keys).vote), Reason::Family);
        assert_eq!(message, format!("Invalid setting dgt.contract.{reason}"));
    }
}

#[test]
fn a_batch_may_use_100_million_fuel() {
    let mut chain = Chain::new();
    let half = Sample::burning(&mut chain, "half", 50_000_000);
    let more = Sample::burning(&mut chain, "more", 50_000_001);
    let endless = Sample::deployed(&mut chain, "name endless; run (drop (memory.grow #-1))");
    let batch = |transactions: &[UnsignedTransaction]| signed_by("admin", transactions);
    assert_eq!(last_of(&mut chain, &[batch(&[half.nth(0), half.nth(1)])]), "OK");
    for beyond in [&[half.nth(2), more.nth(0)][..], &[half.nth(2), half.nth(3), endless.nth(0)]] {
        let message = rejected(&mut chain, &batch(beyond), Reason::Limit);
        assert_eq!(message, "The batch uses more than 100000000 fuel");
    }
}

#[test]
fn a_block_is_full_at_500_million_fuel_and_rejected_batches_count() {
    let mut chain = Chain::new();
    let all = Sample::burning(&mut chain, "all", 100_000_000);
    let nearly = Sample::burning(&mut chain, "nearly", 99_999_999);
    let endless =
        Sample::deployed(&mut chain, "name endless; allowance 100000000; run (drop (memory.grow #-1))");
    let six: Vec<_> = (0..6).map(|nonce| all.batch(nonce)).collect();
    let refusal = chain.check_proposal(&six).unwrap_err().to_string();
    assert!(refusal.contains("entry 5: exceeds the block's limits"), "{refusal}");
    // With 50 batches, the block is executed in parallel.
    for count in [7, 50] {
        let with = |fifth: &Sample, first: usize| -> Vec<_> {
            let samples = [&endless; 4].into_iter().chain([fifth]).chain(std::iter::repeat(&all));
            let apart = |(sample, nonce): (&Sample, _)| UnsignedTransaction {
                outputs: Vec::new(),
                ..sample.nth(nonce)
            };
            samples.zip(first..first + count).map(|it| one(&apart(it))).collect()
        };
        chain.commit(&with(&all, 100 * count));
        assert_eq!(chain.header().entry_count, 5);
        // The block has 1 left, but its last transaction gets the whole allowance.
        let not_quite = with(&nearly, 101 * count);
        chain.commit(&not_quite);
        assert_eq!(chain.header().entry_count, 6);
        assert!(chain.is_committed(&not_quite[5]));
    }
}

/// Its `dec` panics.
#[derive(Default)]
struct Buggy(Families);

impl TransactionFamily for Buggy {
    fn describe(&self) -> FamilyDescription {
        txfamilies::dec::Dec.describe()
    }

    fn apply(&self, _: &Transaction, _: &mut dyn Context) -> Result<(), ApplyError> {
        panic!("a family's bug")
    }
}

impl FamilyRegistry for Buggy {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        if name == "dec" { Some(self) } else { self.0.find(name, version) }
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        self.0.describe_all()
    }

    fn contracts(&self) -> Option<&dyn ContractEngine> {
        self.0.contracts()
    }
}

#[test]
fn a_panic_in_the_node_costs_the_whole_allowance() {
    let mut chain = chain_with(Arc::new(Buggy::default()));
    let keys =
        r#"name c; allowance 100000000; define ,"calls":["dec"]; run (drop (call $call %dec %nothing))"#;
    let sample = Sample::deployed(&mut chain, keys);
    let batches: Vec<_> = (0..6).map(|nonce| sample.batch(nonce)).collect();
    chain.commit(&batches);
    assert_eq!(chain.header().entry_count, 5);
    let rejection = chain.rejection(&batches[4]).unwrap();
    assert_eq!((rejection.reason, &*rejection.message), (Reason::Panic, "Family c 1.0 failed"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_failed_allocation_is_a_fault_of_the_node() {
    // The limit on memory applies to the whole process, so the test needs its own.
    const IS_ALONE: &str = "DGT_TEST_IS_ALONE";
    if std::env::var_os(IS_ALONE).is_none() {
        let mut alone = Command::new(std::env::current_exe().unwrap());
        let name = "execution::contracts::invariants::a_failed_allocation_is_a_fault_of_the_node";
        let output = alone.args(["--exact", name]).env(IS_ALONE, "1").output().unwrap();
        let printed = String::from_utf8_lossy(&output.stdout);
        return assert!(printed.contains("1 passed"), "{printed}{}", String::from_utf8_lossy(&output.stderr));
    }
    let mut chain = Chain::new();
    let batches = [
        "name initial; pages 256",
        "name grown; run (if (i32.ne (memory.grow #255) #1) (then unreachable))",
        "name buffer; module %sabre; run (drop (call $alloc #16000000)) #1",
    ]
    .map(|keys| Sample::deployed(&mut chain, keys).batch(0));
    let used_kib = tests::process::status(std::process::id().cast_signed()).unwrap().vmdata.unwrap();
    let before = getrlimit(Resource::Data);
    setrlimit(Resource::Data, Rlimit { current: Some((used_kib + 8 * 1024) * 1024), ..before }).unwrap();
    let slot = chain.slot(chain.header().time_ms + 1);
    let built = batches.each_ref().map(|batch| {
        let selection = Selection { side: chain.candidates(from_ref(batch), true), ..Selection::default() };
        chain.ledger().propose(&chain.head().id, &slot, &selection, 1, &Unhurried, &NoProcessors).unwrap()
    });
    setrlimit(Resource::Data, before).unwrap();
    for built in built {
        assert!(built.executed.block().entries.is_empty());
        let fault = built.failed[0].to_string();
        assert!(fault.contains("cannot run on this node"), "{fault}");
    }
    assert_eq!(last_of(&mut chain, &batches), "OK");
}
