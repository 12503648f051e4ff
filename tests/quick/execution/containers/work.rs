//! Tests the limits on how much state a batch or a block may read and change.

use ledger_types::block::RejectionReason;
use ledger_types::proto::client as proto;
use query::TableLimits;
use tests::load::signed;
use txfamilies::container::{Alteration, Column, ColumnType, Value, Verb};

use super::{SqlChain, create, put_keys, transaction};
use crate::execution::chain::Chain;
use crate::execution::{one, rejected};

fn tables() -> SqlChain {
    tables_with_protocol(3)
}

fn tables_with_protocol(protocol: u64) -> SqlChain {
    let mut tables =
        SqlChain { chain: Chain::with_protocol(Some(protocol)), ..SqlChain::new(TableLimits::default()) };
    ["a", "b"].into_iter().for_each(|name| tables.commit(name, create("k LONG PRIMARY KEY")));
    tables
}

/// Creates a container of 1,000 columns with the longest names.
fn create_wide() -> Verb {
    let columns: String = (1..1000).map(|index| format!(", c{index:062} LONG")).collect();
    create(&format!("k LONG PRIMARY KEY{columns}"))
}

/// Puts rows with 1,000 values of one byte each, apart from the key.
fn put_full_rows(keys: std::ops::Range<i64>) -> Verb {
    let row = |key| std::iter::once(key).chain([1; 999]).map(Value::Integer).collect();
    Verb::Put(keys.map(row).collect())
}

fn batch(name: &str, nonce: &str, verbs: impl IntoIterator<Item = Verb>) -> proto::Batch {
    let transactions = verbs
        .into_iter()
        .zip(0..)
        .map(|(verb, index)| transaction(name, verb).with_nonce(format!("{nonce} {index}")));
    signed(&transactions.collect::<Vec<_>>())
}

/// A batch of `count` transactions that each put the same 200 rows, followed by the command `last` if there is one.
fn puts(name: &str, nonce: usize, count: usize, last: Option<Verb>) -> proto::Batch {
    batch(name, &nonce.to_string(), std::iter::repeat_n(put_keys(0..200), count).chain(last))
}

#[test]
fn a_batch_may_make_10_000_changes_but_no_more() {
    let mut chain = tables().chain;
    let message = rejected(&mut chain, &puts("a", 0, 50, Some(put_keys(0..1))), RejectionReason::Limit);
    assert_eq!(message, "The batch makes more than 10000 state changes");
    let batches = [puts("a", 0, 50, None), one(&transaction("b", put_keys(0..1)))];
    chain.commit(&batches);
    assert_eq!(batches.map(|batch| chain.is_committed(&batch)), [true, false]);
}

#[test]
fn a_full_block_takes_no_further_batch_and_voters_check_that() {
    let mut chain = tables().chain;
    // Use two containers, so that batches execute in parallel. The block is full before all twelve have been executed.
    let batches: Vec<_> = (0..12).map(|index| puts(["a", "b"][index % 2], index, 15, None)).collect();
    chain.check_proposal(&batches[..4]).unwrap();
    let refusal = chain.check_proposal(&batches[..5]).unwrap_err().to_string();
    assert!(refusal.contains("entry 4: exceeds the block's limits"), "{refusal}");
    chain.commit(&batches);
    assert_eq!(chain.header().entry_count, 4);
    let digests = chain.digests();
    chain.rebuild();
    assert_eq!(chain.digests(), digests);
}

#[test]
fn the_changes_of_rejected_batches_fill_a_block_too() {
    let mut chain = tables().chain;
    let batches: Vec<_> =
        (0..3).map(|index| puts("a", index, 25, Some(create("k LONG PRIMARY KEY")))).collect();
    chain.commit(&batches);
    assert!(batches.iter().map(|batch| chain.rejection(batch).is_some()).eq([true, true, false]));
}

#[test]
#[ignore = "slow"]
fn small_transactions_cannot_write_unlimited_bytes() {
    for (protocol, count, words) in [(2, 300, "16777216 bytes of state"), (3, 60, "that its size allows")] {
        let mut tables = tables_with_protocol(protocol);
        tables.commit("wide", create_wide());
        let alters = batch("wide", "", vec![Verb::Alter(Alteration::default()); count]);
        let message = rejected(&mut tables.chain, &alters, RejectionReason::Limit);
        assert!(message.starts_with("The batch writes") && message.ends_with(words), "{message}");
    }
}

#[test]
fn a_batch_decodes_a_definition_only_once() {
    let mut tables = tables();
    tables.commit("wide", create_wide());
    // Decoding this definition takes a million steps, and a batch or a block has 250 million.
    let deletes = || (0..300).map(|key| Verb::Delete(vec![vec![Value::Integer(key)]]));
    let together = batch("wide", "together", deletes());
    tables.chain.commit(std::slice::from_ref(&together));
    assert_eq!(tables.chain.rejection(&together), None);
    assert!(tables.chain.is_committed(&together));
    let apart: Vec<_> = deletes().map(|verb| batch("wide", "apart", [verb])).collect();
    tables.chain.commit(&apart);
    let taken = tables.chain.header().entry_count;
    assert!((200..=250).contains(&taken), "the block took {taken} batches");
}

#[test]
fn a_batch_sees_its_own_changes_of_a_definition() {
    let mut tables = tables();
    let add = vec![Column::new("v".parse().unwrap(), ColumnType::Long)];
    let pair = || Verb::Put(vec![vec![Value::Integer(1), Value::Integer(2)]]);
    let verbs =
        [put_keys(0..1), Verb::Alter(Alteration { add, ..Alteration::default() }), pair(), Verb::Drop];
    let changes = batch("a", "", verbs.into_iter().chain([create("k LONG PRIMARY KEY"), pair()]));
    let message = rejected(&mut tables.chain, &changes, RejectionReason::Family);
    assert_eq!(message, "row 1: too many values: got 2, expected at most 1");
    let last = &changes.transactions[5].header_signature;
    assert_eq!(tables.chain.rejection(&changes).unwrap().transaction.to_string(), *last);
}

#[test]
#[ignore = "slow"]
fn a_batch_of_millions_of_values_is_stopped_at_its_limit() {
    let mut tables = tables();
    tables.commit("wide", create_wide());
    let puts = batch("wide", "", (0..1000).map(|index| put_full_rows(7 * index..7 * index + 7)));
    let next = one(&transaction("a", put_keys(0..1)));
    tables.chain.commit(&[puts.clone(), next.clone()]);
    let rejection = tables.chain.rejection(&puts).expect("the batch should be rejected");
    assert_eq!(rejection.message, "The batch takes more than 250000000 steps to execute");
    let stopped_at =
        puts.transactions.iter().position(|it| it.header_signature == rejection.transaction.to_string());
    assert!(stopped_at.is_some_and(|index| index < 600), "{stopped_at:?}");
    assert!(!tables.chain.is_committed(&next), "the rejected batch should fill its block");
}

#[test]
fn small_transactions_cannot_read_unlimited_bytes() {
    let mut tables = tables_with_protocol(2);
    tables.commit("large", create("k LONG PRIMARY KEY, data BLOB"));
    let rows = (0..15).map(|key| vec![Value::Integer(key), Value::Blob(vec![0; 65_000])]);
    tables.commit("large", Verb::Put(rows.collect()));
    // Each batch reads all rows, and is then rejected because its delete command lists one key twice.
    let delete =
        transaction("large", Verb::Delete((0..16).map(|key| vec![Value::Integer(key % 15)]).collect()));
    let batches: Vec<_> = (0..150).map(|index| one(&delete.clone().with_nonce(index.to_string()))).collect();
    tables.chain.commit(&batches);
    assert_eq!(tables.chain.header().entry_count, (128u32 << 20).div_ceil(15 * 65_000));
}

#[test]
fn a_batch_that_waits_for_a_dependency_does_not_fill_the_block() {
    let mut chain = tables().chain;
    let put = |index: u32| transaction("a", put_keys(0..1000)).with_nonce(index.to_string());
    let waiting: Vec<_> = (0..10).map(put).chain([put(10).after("0".repeat(128))]).collect();
    let batches = [signed(&waiting), one(&put(11))];
    assert_eq!(chain.build_new(&batches).len(), 1);
    assert!(chain.is_committed(&batches[1]));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_largest_batches_of_the_feed_and_of_a_sweep_are_within_the_limits() {
        let mut tables = tables();
        tables.commit("wide", create_wide());
        // The feed takes 6 MiB of text, in which a value needs two bytes. The second time, it also reads the stored rows.
        for nonce in ["new", "repeated"] {
            let puts =
                batch("wide", nonce, (0..4).map(|index| put_full_rows(787 * index..787 * (index + 1))));
            tables.chain.commit(std::slice::from_ref(&puts));
            assert_eq!(tables.chain.rejection(&puts), None, "{nonce}");
        }
        // A sweep reads 1,000 rows of the largest size, and so does an import that replaces them.
        let columns: String = (2..1000).map(|index| format!(", c{index} LONG")).collect();
        tables.commit("large", create(&format!("k LONG PRIMARY KEY, data BLOB{columns}")));
        let row = |key| {
            [vec![Value::Integer(key), Value::Blob(vec![0; 64_500])], vec![Value::Integer(1); 998]].concat()
        };
        let rows: Vec<_> = (0..1000).map(row).collect();
        for rows in rows.chunks(100) {
            let puts = batch("large", "", rows.chunks(10).map(|rows| Verb::Put(rows.to_vec())));
            tables.chain.commit_at(tables.chain.header().time_ms + 1, &[puts]);
        }
        tables.commit("large", put_keys(0..1000));
    }
}
