//! Tests the limits on how much state a batch or a block may read and change.

use ledger_types::block::RejectionReason;
use ledger_types::proto::client as proto;
use query::TableLimits;
use txfamilies::container::{Alteration, Value, Verb};
use txfamilies::sign_batch;

use super::{Site, create, put_keys, transaction};
use crate::execution::{alice, one, rejected};

fn site() -> Site {
    let mut site = Site::new(TableLimits::default());
    ["a", "b"].into_iter().for_each(|name| site.commit(name, create("k LONG PRIMARY KEY")));
    site
}

/// A batch of `count` transactions that each put the same 200 rows, followed by the command `last` if there is one.
fn puts(name: &str, nonce: usize, count: usize, last: Option<Verb>) -> proto::Batch {
    let verbs = std::iter::repeat_n(put_keys(0..200), count).chain(last).enumerate();
    let transactions =
        verbs.map(|(index, verb)| transaction(name, verb).with_nonce(format!("{nonce} {index}")));
    sign_batch(&alice(), &transactions.collect::<Vec<_>>())
}

#[test]
fn a_batch_may_make_10_000_changes_but_no_more() {
    let mut chain = site().chain;
    let message = rejected(&mut chain, &puts("a", 0, 50, Some(put_keys(0..1))), RejectionReason::Limit);
    assert_eq!(message, "The batch makes more than 10000 state changes");
    let batches = [puts("a", 0, 50, None), one(&transaction("b", put_keys(0..1)))];
    chain.commit(&batches);
    assert_eq!(batches.map(|batch| chain.is_committed(&batch)), [true, false]);
}

#[test]
fn a_full_block_takes_no_further_batch_and_voters_check_that() {
    let mut chain = site().chain;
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
    let mut chain = site().chain;
    let batches: Vec<_> =
        (0..3).map(|index| puts("a", index, 25, Some(create("k LONG PRIMARY KEY")))).collect();
    chain.commit(&batches);
    assert!(batches.iter().map(|batch| chain.rejection(batch).is_some()).eq([true, true, false]));
}

#[test]
#[ignore = "slow"]
fn small_transactions_cannot_write_unlimited_bytes() {
    let mut site = site();
    let columns: String = (1..1000).map(|index| format!(", c{index:062} LONG")).collect();
    site.commit("wide", create(&format!("k LONG PRIMARY KEY{columns}")));
    let alter =
        |index: u32| transaction("wide", Verb::Alter(Alteration::default())).with_nonce(index.to_string());
    let batch = sign_batch(&alice(), &(0..300).map(alter).collect::<Vec<_>>());
    let message = rejected(&mut site.chain, &batch, RejectionReason::Limit);
    assert_eq!(message, "The batch writes more than 16777216 bytes of state");
}

#[test]
fn small_transactions_cannot_read_unlimited_bytes() {
    let mut site = site();
    site.commit("large", create("k LONG PRIMARY KEY, data BLOB"));
    let rows = (0..15).map(|key| vec![Value::Integer(key), Value::Blob(vec![0; 65_000])]);
    site.commit("large", Verb::Put(rows.collect()));
    // Each batch reads all rows, and is then rejected because its delete command lists one key twice.
    let delete =
        transaction("large", Verb::Delete((0..16).map(|key| vec![Value::Integer(key % 15)]).collect()));
    let batches: Vec<_> = (0..150).map(|index| one(&delete.clone().with_nonce(index.to_string()))).collect();
    site.chain.commit(&batches);
    assert_eq!(site.chain.header().entry_count, (128u32 << 20).div_ceil(15 * 65_000));
}

#[test]
fn a_batch_that_waits_for_a_dependency_does_not_fill_the_block() {
    let mut chain = site().chain;
    let put = |index: u32| transaction("a", put_keys(0..1000)).with_nonce(index.to_string());
    let waiting: Vec<_> = (0..10).map(put).chain([put(10).after("0".repeat(128))]).collect();
    let batches = [sign_batch(&alice(), &waiting), one(&put(11))];
    assert_eq!(chain.build_new(&batches).len(), 1);
    assert!(chain.is_committed(&batches[1]));
}
