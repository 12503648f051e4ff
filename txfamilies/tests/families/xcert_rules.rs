//! Tests how the xcert family stores certificates, and who may replace them.

use data_encoding::HEXLOWER;
use ledger_types::hash::sha512;
use txfamilies::xcert::{Payload, Verb, address, decode_certificates};
use txfamilies::{MemoryContext, UnsignedTransaction, describe};

use crate::{apply, public, under_protocol_2};

fn store(verb: Verb, owner: &str, value: &[u8]) -> UnsignedTransaction {
    Payload { verb, owner: owner.to_owned(), value: value.to_vec() }.transaction()
}

fn stored(context: &MemoryContext, owner: &str) -> Vec<u8> {
    decode_certificates(&context.state()[&address(owner)]).expect("the value should decode")[owner]
        .xcert
        .to_vec()
}

#[test]
fn address_and_value_are_those_that_clients_read() {
    let mut context = under_protocol_2();
    apply(&mut context, 1, &store(Verb::Set, "o", b"PEM")).unwrap();
    let hash = |text: &[u8]| HEXLOWER.encode(&sha512(&[text]));
    let address = format!("{}{}", &hash(b"xcert")[..6], &hash(b"o")[64..]).parse().unwrap();
    let value = [b"\xa1\x61o\x58\x4a\x0a\x01o\x12\x03PEM\x1a\x40", public(1).as_bytes()].concat();
    assert_eq!(context.state()[&address], value);
    assert_eq!(describe::state(&address, &value).unwrap(), "xcert: o has a certificate");
}

#[test]
fn set_adds_upd_replaces_and_crt_does_both() {
    let mut context = under_protocol_2();
    for (verb, owner, action) in [
        (Verb::Set, "a", "add"),
        (Verb::Upd, "a", "replace"),
        (Verb::Crt, "a", "add or replace"),
        (Verb::Crt, "b", "add or replace"),
    ] {
        let transaction = store(verb, owner, action.as_bytes());
        apply(&mut context, 1, &transaction).unwrap();
        assert_eq!(stored(&context, owner), action.as_bytes());
        let text = describe::transaction("xcert", "1.0", &transaction.payload).unwrap();
        assert_eq!(text, format!("xcert: {action} the certificate of {owner}"));
    }
    let mut refusal = |verb, owner| apply(&mut context, 1, &store(verb, owner, b"")).unwrap_err();
    assert_eq!(refusal(Verb::Set, "a"), r#"Verb is "set", but "a" already has a certificate"#);
    assert_eq!(refusal(Verb::Upd, "c"), r#"Verb is "upd", but "c" has no certificate"#);
}

#[test]
fn only_the_owner_and_the_first_signer_may_replace_a_certificate() {
    let mut context = under_protocol_2();
    let notary = public(1);
    let owner = public(2);
    apply(&mut context, 1, &store(Verb::Set, &owner, b"first")).unwrap();
    for verb in [Verb::Upd, Verb::Crt] {
        let results = [2, 1, 3].map(|signer| apply(&mut context, signer, &store(verb, &owner, b"next")));
        let refusal = format!("Only the owner and {notary} may replace the certificate of \"{owner}\"");
        assert_eq!(results, [Ok(()), Ok(()), Err(refusal)]);
    }
}

#[test]
fn an_envelope_is_opened_and_any_other_value_stored_as_it_is() {
    let mut context = under_protocol_2();
    for (value, content) in [
        (&b"\xa1\x67payload\xa1\x65xcert\x6650454d"[..], Some(&b"PEM"[..])),
        (b"\xa2\x61s\x41\x00\x67payload\xa2\x61t\xfb\x41\xd9\0\0\0\0\0\0\x65xcert\x6650454D", Some(b"PEM")),
        (b"\xa1\x67payload\xa1\x65xcert\x66no hex", None),
        (b"\xa1\x67payload\x01", None),
        (b"-----BEGIN CERTIFICATE-----", None),
    ] {
        apply(&mut context, 1, &store(Verb::Crt, "o", value)).unwrap();
        assert_eq!(stored(&context, "o"), content.unwrap_or(value));
    }
}

#[test]
fn invalid_payloads_are_rejected_with_the_cause() {
    for (payload, message) in [
        (&b""[..], "Invalid payload serialization"),
        (b"\xa0", "Verb is required"),
        (b"\xa1\x64Verb\x63del", r#"Verb must be "set", "upd", or "crt""#),
        (b"\xa1\x64Verb\x63set", "Owner is required"),
        (b"\xa2\x64Verb\x63set\x65Owner\x01", "Owner must be a string"),
        (b"\xa2\x64Verb\x63set\x65Owner\x61o", "Value is required"),
        (b"\xa3\x64Verb\x63set\x65Owner\x61o\x65Value\x60", "Value must be a byte string"),
    ] {
        let transaction = UnsignedTransaction::new("xcert", "1.0", &[address("o")], payload.to_vec());
        assert_eq!(apply(&mut under_protocol_2(), 1, &transaction), Err(message.to_owned()));
    }
}

#[test]
fn the_size_of_a_value_is_limited() {
    let with_size = |bytes| apply(&mut under_protocol_2(), 1, &store(Verb::Set, "o", &vec![0; bytes]));
    assert_eq!(with_size(65_536), Ok(()));
    assert_eq!(with_size(65_537), Err("Value must have at most 65536 bytes".to_owned()));
}
