//! Tests the rules that depend on the network's protocol version.

use ledger_types::contract::Tables;
use ledger_types::setting::{AUTHORIZED_KEYS, PROPOSALS, PROTOCOL, TRANSACTION_FAMILIES, address, value_of};
use ledger_types::{Protocol, TransactionId, UnknownProtocol};
use txfamilies::container::{Column, OpenTable, Opener, Payload, TableOptions, TableSchema, Verb};
use txfamilies::settings::propose;
use txfamilies::{MemoryContext, UnsignedTransaction, bgt, intkey};

use crate::{apply, public};

/// An execution context for a network's first block, in which one key is authorized.
fn governed() -> MemoryContext {
    let mut context = MemoryContext::new(0);
    apply(&mut context, 1, &propose(AUTHORIZED_KEYS, &public(1), ""))
        .expect("setting the first key should succeed");
    context
}

fn propose_protocol(context: &mut MemoryContext, value: &str) -> Result<(), String> {
    apply(context, 1, &propose(PROTOCOL, value, ""))
}

fn protocol(context: &MemoryContext) -> Result<Protocol, UnknownProtocol> {
    Protocol::read(context.state().get(&address(PROTOCOL)).map(|value| &value[..]))
}

#[test]
fn under_protocol_1_any_value_is_stored_and_only_2_has_an_effect() {
    let mut context = governed();
    for value in ["3", "7", "", "no number", "1"] {
        assert_eq!(propose_protocol(&mut context, value), Ok(()), "{value:?}");
        let stored = context.state()[&address(PROTOCOL)].clone();
        assert_eq!(value_of(PROTOCOL, &stored).as_deref(), Some(value));
        assert_eq!(protocol(&context), Ok(Protocol::V1), "{value:?}");
        assert_eq!(context.begin_block(), Ok(()));
    }
    propose_protocol(&mut context, "2").unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V2));
    // The rest of the block still runs under protocol 1, because the parent block's state determines the protocol.
    propose_protocol(&mut context, "5").unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V1));
}

#[test]
fn from_protocol_2_on_a_vote_can_only_raise_it_by_one() {
    let mut context = governed();
    propose_protocol(&mut context, "2").unwrap();
    context.begin_block().unwrap();
    for value in ["1", "2", "4", "", "x"] {
        let refusal = "dgt.protocol is 2 and can only be raised to 3";
        assert_eq!(propose_protocol(&mut context, value), Err(refusal.to_owned()), "{value:?}");
    }
    assert_eq!(protocol(&context), Ok(Protocol::V2));
    propose_protocol(&mut context, "3").unwrap();
    assert!(propose_protocol(&mut context, "4").is_err(), "the protocol may be raised only once per block");
    context.begin_block().unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V3));
    propose_protocol(&mut context, "4").unwrap();
    context.begin_block().unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V4));
    propose_protocol(&mut context, "5").unwrap();
    context.begin_block().unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V5));
    propose_protocol(&mut context, "6").unwrap();
    context.begin_block().unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V6));
    propose_protocol(&mut context, "7").unwrap();
    context.begin_block().unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V7));
    propose_protocol(&mut context, "8").unwrap();
    context.begin_block().unwrap();
    assert_eq!(protocol(&context), Ok(Protocol::V8));
    propose_protocol(&mut context, "9").unwrap();
    assert_eq!(protocol(&context), Err(UnknownProtocol { needed: 9 }));
    assert_eq!(context.begin_block(), Err(UnknownProtocol { needed: 9 }));
}

/// A later protocol will accept more in a declaration, as protocol 3 did with DECIMAL.
#[test]
fn a_table_is_declared_by_the_rules_of_the_block() {
    let column = |(name, kind): (&str, &str)| Column::new(name.parse().unwrap(), kind.parse().unwrap());
    let columns = [("k", "LONG"), ("price", "DECIMAL(4,2)")].map(column);
    let schema = TableSchema::new(columns.into(), &["k".parse().unwrap()]).unwrap();
    let declaration =
        Payload::new("t".parse().unwrap(), Verb::Create(schema, TableOptions::default())).encode();
    let mut context = governed();
    let [second, third] = ["2", "3"].map(|number| {
        propose_protocol(&mut context, number).unwrap();
        context.begin_block().unwrap();
        let by =
            Opener { contract: "c", tables: &Tables::default(), transaction: TransactionId::ZERO, now_ms: 0 };
        OpenTable::open(&mut context, &declaration, by, |_| true).err().unwrap().to_string()
    });
    assert!(second.starts_with("invalid declaration of a table: "), "{second}");
    assert_eq!(third, "table t: it is open already");
}

#[test]
fn a_restriction_of_families_can_be_lifted_from_protocol_2_on() {
    let mut context = governed();
    let lift = propose(TRANSACTION_FAMILIES, "[]", "");
    let refusal =
        "sawtooth.validator.transaction_families must permit sawtooth_settings 1.0 with namespace 000000";
    assert_eq!(apply(&mut context, 1, &lift), Err(refusal.to_owned()));
    propose_protocol(&mut context, "2").unwrap();
    context.begin_block().unwrap();
    apply(&mut context, 1, &lift).unwrap();
}

#[test]
fn a_single_voter_need_not_declare_the_open_proposals_under_protocol_3() {
    let mut context = governed();
    for protocol in ["2", "3"] {
        propose_protocol(&mut context, protocol).unwrap();
        context.begin_block().unwrap();
    }
    let mut proposal = propose("a", "1", "");
    for declared in [&mut proposal.inputs, &mut proposal.outputs] {
        declared.retain(|declared| *declared != address(PROPOSALS).to_string());
    }
    assert_eq!(apply(&mut context, 1, &proposal), Ok(()));
}

/// Re-encodes the payload as an indefinite-length CBOR map, which is the form that the Jackson library writes.
fn with_indefinite_length(transaction: UnsignedTransaction) -> UnsignedTransaction {
    let payload = [&[0xbf], &transaction.payload[1..], &[0xff]].concat();
    UnsignedTransaction { payload: payload.into(), ..transaction }
}

#[test]
fn payloads_of_indefinite_length_are_valid_from_protocol_2_on() {
    let number = intkey::Payload { verb: intkey::Verb::Set, name: "a".into(), value: 7 }.transaction();
    let wallet = bgt::Payload { verb: bgt::Verb::Set, name: "a".into(), value: 7 }.transaction();
    for transaction in [number, wallet] {
        let mut context = governed();
        let indefinite = with_indefinite_length(transaction.clone());
        let refusal = Err("Invalid payload serialization".to_owned());
        assert_eq!(apply(&mut context, 1, &indefinite), refusal);
        propose_protocol(&mut context, "2").unwrap();
        context.begin_block().unwrap();
        let mut other = context.clone();
        apply(&mut context, 1, &indefinite).unwrap();
        apply(&mut other, 1, &transaction).unwrap();
        assert_eq!(context.state(), other.state());
    }
}
