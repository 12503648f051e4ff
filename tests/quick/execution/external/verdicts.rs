//! What becomes of a processor's answers.

use ledger::LedgerError;
use ledger::execute::Difference;
use ledger_types::block::RejectionReason as Reason;
use ledger_types::setting::BLOCK_MAX_BYTES;
use ledger_types::{Entry, Rejection};
use tests::load::{inc, set, signed};
use txfamilies::{UnsignedTransaction, intkey};

use super::site::{Node, address, call, chain, decide, jar, jars, rejected, vote, with_entries};
use crate::execution::{id_of, one};

#[test]
fn a_mixed_batch_is_atomic_and_records_only_its_external_transactions() {
    let mut chain = chain();
    let copy = call("jar", &format!("copy {} a4d219; event jar/baked; data 3", intkey::address("n")));
    let mixed = signed(&[set("n", 1), copy, inc("n", 1), call("box", "copy a4d219 a4d21901")]);
    let spoiled = signed(&[call("jar", "delete a4d219"), inc("missing", 1)]);
    let built = decide(&chain, &[mixed.clone(), spoiled.clone(), one(&set("m", 1))]);
    let [Entry::External(batch, record), Entry::Rejection(_), Entry::Batch(_)] =
        &built.executed.block().entries[..]
    else {
        panic!("{:?}", built.executed.block().entries);
    };
    let reader = chain.reader();
    let stored = [1, 3].map(|index| reader.receipt(&batch.transactions[index].id).unwrap().unwrap());
    assert_eq!(record.receipts(), stored);
    assert_eq!(reader.batch(&batch.id).unwrap().unwrap().transactions.len(), 4);
    for at in ["a4d219", "a4d21901"] {
        assert_eq!(chain.state(&address(at).to_string()).unwrap(), b"\xa1\x61n\x01"[..]);
    }
    drop(reader);
    let before = chain.digests();
    chain.rebuild();
    assert_eq!(chain.digests(), before);
}

#[test]
fn external_batches_keep_their_place_among_parallel_ones() {
    let source = |index: usize| intkey::address(&format!("n{index}"));
    let mut batches: Vec<_> = (0..120).map(|index| one(&set(&format!("n{index}"), 1))).collect();
    batches.insert(60, jar(&format!("copy {} a4d21901; copy {} a4d21902", source(59), source(60))));
    let [together, in_turn] = [chain(), chain()];
    let leader = Node::named("leader");
    leader.propose(&together, &batches);
    assert_eq!(leader.asked(), 1);
    assert_eq!(decide(&together, &batches).executed.block().batches().count(), 121);
    // Blocks of fewer than 50 transactions are executed sequentially.
    for few in batches.chunks(40) {
        decide(&in_turn, few);
    }
    assert_eq!(together.head().state_root, in_turn.head().state_root);
    assert_eq!(together.state(&address("a4d21902").to_string()).unwrap(), "absent");
}

#[test]
fn changes_that_no_built_in_family_makes_are_replayed_alike() {
    let mut chain = chain();
    let empty = "fill a4d21901 0; fill a4d21902 0; delete a4d21903; set a4d21904 x; delete a4d21904";
    decide(&chain, &[jar(empty), jars(&["delete a4d21905; fill a4d21905 0", ""])]);
    decide(&chain, &[jar("fill a4d21901 0; delete a4d21902; delete a4d21903")]);
    let values = [1, 2, 3, 4, 5].map(|index| chain.state(&address(&format!("a4d2190{index}")).to_string()));
    assert_eq!(values.map(|value| value.map(|it| it.len())), [Some(0), None, None, None, Some(0)]);
    let before = chain.digests();
    chain.rebuild();
    assert_eq!(chain.digests(), before);
}

#[test]
fn a_detached_batch_does_not_keep_its_record_in_memory() {
    let built = Node::named("leader").propose(&chain(), &[jar("fill a4d219 1000")]).executed;
    let stored = bytes::Bytes::from(built.block().entries[0].encode());
    let mut batch = Entry::decode(stored.clone()).unwrap().into_batch().unwrap();
    assert!(!stored.is_unique());
    batch.detach();
    assert!(stored.is_unique());
}

#[test]
fn a_refused_address_leaves_the_verdict_to_the_processor() {
    let chain = chain();
    for target in ["c2939e", "000000", "a4d218"] {
        for (command, verb) in [(format!("set {target} x"), "set"), (format!("delete {target}"), "delete")] {
            let message = rejected(&chain, &jar(&format!("{command}; insist")), Reason::Family);
            assert_eq!(message, format!("Tried to {verb} unauthorized address: ['{}']", address(target)));
        }
    }
    let script = "set c2939e x; set a4d21901 x; set a4d21902 x";
    let outputs = vec!["c2939e".into(), "a4d21902".into()];
    let built = decide(&chain, &[one(&UnsignedTransaction { outputs, ..call("jar", script) })]);
    assert_eq!(Vec::from_iter(built.executed.changes().keys()), [&address("a4d21902")]);
}

#[test]
fn a_limit_or_a_reserved_event_rejects_whatever_the_processor_says() {
    let chain = chain();
    let three_values = "fill a4d21901 700000; fill a4d21902 700000; fill a4d21903 700000; delete a4d21903";
    for (script, reason, cause) in [
        ("event dec/balance", Reason::Unauthorized, "Event types that begin with dec/ are reserved"),
        ("fill a4d219 1048577", Reason::Limit, "a state value"),
        ("data 1048576", Reason::Limit, "the receipt's events and data"),
        (&"event a;".repeat(1_001), Reason::Limit, "the number of events"),
        (three_values, Reason::Limit, "processors wrote, in bytes, exceeds the limit of 2097152"),
    ] {
        for ending in ["", "reject no", "error"] {
            let message = rejected(&chain, &jar(&format!("{script}; {ending}")), reason);
            assert!(message.contains(cause), "{message}");
        }
    }
}

#[test]
fn only_recorded_writes_count_as_work() {
    let chain = chain();
    // A built-in family could neither read this much, nor take the steps to decode it.
    let reading = jars(&[&"fill a4d219 1000000;".repeat(3), "read a4d219 200"]);
    // These would use up the 16 MiB that a block may write.
    let mut batches: Vec<_> = (0..20).map(|_| jar("voter fill a4d219 1000000; reject no")).collect();
    batches.push(reading.clone());
    decide(&chain, &batches);
    assert!(chain.is_committed(&reading));
}

#[test]
fn a_record_waits_for_a_block_that_has_room() {
    let chain = chain();
    for (bytes, limit) in [(700_000, None), (25_000, Some("65536"))] {
        if let Some(limit) = limit {
            decide(&chain, &[vote(&chain, BLOCK_MAX_BYTES, limit)]);
        }
        let scripts = [1, 2, 3].map(|index| format!("fill a4d2190{index} {bytes}"));
        let batches = scripts.each_ref().map(|script| jar(script));
        let [first, last] = [&batches[..], &batches[2..]].map(|it| Node::named("leader").propose(&chain, it));
        assert_eq!((first.executed.block().entries.len(), first.executed.changes().len()), (2, 2));

        let block = first.executed.block();
        let overfull = with_entries(block, [&block.entries[..], &last.executed.block().entries].concat());
        let refusal = Node::named("voter").check(&chain, &overfull, &batches).err().unwrap().to_string();
        assert!(refusal.contains("entry 2: exceeds the block's limits"), "{refusal}");

        decide(&chain, &batches);
        decide(&chain, &batches);
        assert!(batches.iter().all(|batch| chain.is_committed(batch)));
        let too_large = jars(&scripts.each_ref().map(String::as_str));
        assert!(rejected(&chain, &too_large, Reason::Limit).contains("the record of what processors wrote"));
    }
}

#[test]
fn only_the_text_of_a_processors_rejection_is_the_leaders() {
    let chain = chain();
    assert_eq!(rejected(&chain, &jar("reject NAME"), Reason::Family), "leader");
    let long = jar(&format!("reject {}", "€".repeat(400)));
    assert_eq!(rejected(&chain, &long, Reason::Family), "€".repeat(341));
    for batch in [signed(&[call("jar", ""), inc("missing", 1)]), jar("event dgt/call")] {
        let batches = [batch];
        let built = Node::named("leader").propose(&chain, &batches).executed;
        let rejection = built.block().rejections().next().unwrap().clone();
        let reworded = Entry::Rejection(Rejection { message: "other".into(), ..rejection });
        let checked =
            Node::named("voter").check(&chain, &with_entries(built.block(), vec![reworded]), &batches);
        assert!(matches!(checked, Err(LedgerError::Check(_) | LedgerError::Disagreement(_))));
    }
}

#[test]
fn a_disagreement_names_the_first_difference_and_does_not_hinder_a_replay() {
    let chain = chain();
    for (script, difference) in [
        ("set a4d21901 x; set a4d21902 NAME; event NAME", Difference::Address(address("a4d21902"))),
        ("leader delete a4d21901; set a4d21902 x", Difference::Address(address("a4d21901"))),
        ("event same; leader event more", Difference::Event { index: 1, event_type: "more".into() }),
        ("voter data 1", Difference::Data),
        ("voter reject no", Difference::Verdict),
        ("leader reject no", Difference::Verdict),
    ] {
        let batches = [signed(&[call("box", ""), call("jar", script), call("box", "")])];
        let built = Node::named("leader").propose(&chain, &batches).executed;
        let Err(LedgerError::Disagreement(found)) =
            Node::named("voter").check(&chain, built.block(), &batches)
        else {
            panic!("no disagreement on {script}");
        };
        assert_eq!((found.transaction.to_string(), &*found.family), (id_of(&batches[0], 1), "jar"));
        assert_eq!(found.difference, difference);
        assert_eq!(chain.ledger().replay(built.block()).unwrap().id(), built.id());
    }
}
