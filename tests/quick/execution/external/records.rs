//! Records that no honest leader writes. A replay must refuse them, even if a quorum has signed them.

use std::sync::Arc;

use bytes::Bytes;
use ledger::LedgerError;
use ledger_types::receipt::{Receipt, Record};
use ledger_types::{Entry, limits};
use tests::load::{set, signed};
use txfamilies::UnsignedTransaction;

use super::site::{Node, address, call, chain, jar, with_entries};
use crate::execution::chain::verified;
use crate::execution::one;

type Forgery = fn(&mut Vec<Receipt>);

#[test]
fn a_forged_record_is_refused() {
    let chain = chain();
    let outputs = ["00", "c2939e", "a4d21901"].map(String::from).to_vec();
    let script = "set a4d2190101 x; set a4d2190102 y; event jar/baked";
    let batches = [signed(&[UnsignedTransaction { outputs, ..call("jar", script) }, call("jar", "")])];
    let built = Node::named("leader").propose(&chain, &batches).executed;
    let Entry::External(batch, record) = &built.block().entries[0] else { panic!("no record") };
    let forgeries: [(Forgery, &str); 11] = [
        (|it| it[0].state_changes[1].address = address("c2939e"), "unauthorized address: ['c2939e"),
        (|it| it[0].state_changes[0].address = address("000000"), "unauthorized address: ['000000"),
        (|it| it[0].state_changes[1].address = address("a4d21902"), "unauthorized address: ['a4d21902"),
        (|it| it[0].events[0].event_type = "dec/balance".into(), "begin with dec/ are reserved"),
        (|it| it[0].data = vec![vec![0; limits::RECEIPT_BYTES].into()], "exceeds the limit"),
        (|it| it[0].state_changes.reverse(), "surplus or misordered"),
        (|it| it[0].state_changes[1].address = address("a4d2190101"), "surplus or misordered"),
        (|it| it.extend_from_within(1..), "surplus or misordered"),
        (|it| it.reverse(), "the record lacks transaction"),
        (|it| it.truncate(1), "the record lacks transaction"),
        (Vec::clear, "the record lacks transaction"),
    ];
    for (forge, cause) in forgeries {
        let mut receipts = record.receipts().to_vec();
        forge(&mut receipts);
        let forged = with_entries(built.block(), vec![Entry::accepted(batch.clone(), Record::of(receipts))]);
        let Err(LedgerError::Check(refusal)) = chain.ledger().replay(&forged) else { panic!("{cause}") };
        assert!(refusal.contains(cause), "{refusal}");
        let checked = Node::named("voter").check(&chain, &forged, &batches);
        assert!(matches!(checked, Err(LedgerError::Check(_) | LedgerError::Disagreement(_))), "{cause}");
    }
}

#[test]
fn a_batch_without_external_transactions_has_no_record() {
    let chain = chain();
    let batches = [one(&set("n", 1))];
    let built = Node::named("leader").propose(&chain, &batches).executed;
    let record = Record::of(vec![Receipt::decode(built.receipts()[0].1.clone()).unwrap()]);
    let forged = with_entries(built.block(), vec![Entry::accepted(verified(&batches[0]).share(), record)]);
    assert!(chain.ledger().replay(&forged).err().unwrap().to_string().contains("surplus"));
    assert!(matches!(Node::named("voter").check(&chain, &forged, &batches), Err(LedgerError::Check(_))));
}

#[test]
fn an_empty_or_oversized_record_is_not_decoded() {
    let batch = verified(&jar("")).share();
    let empty = [&[2], &Entry::Batch(Arc::clone(&batch)).encode()[1..], &[0; 4]].concat();
    assert!(Entry::decode(empty.into()).unwrap_err().to_string().contains("receipt count"));
    let decodes = |bytes: usize| {
        let data = vec![Bytes::from(vec![0; bytes - 88])];
        let receipt =
            Receipt { transaction: batch.transactions[0].id, state_changes: vec![], events: vec![], data };
        let record = Record::of(vec![receipt]).unwrap();
        assert_eq!(record.encoded_len(), bytes);
        Entry::decode(Entry::External(batch.clone(), record).encode().into()).is_ok()
    };
    assert!(decodes(limits::RECORD_BYTES) && !decodes(limits::RECORD_BYTES + 1));
}
