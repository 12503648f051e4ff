//! Fuzzes the messages and records of validators.

use bytes::Bytes;
use consensus::{Ed25519Verifier, Frame, Record, Route};
use ledger_types::certificate::{Certificate, Statement};
use ledger_types::codec::{Decoder, Encoder};

use super::{has_one_encoding, seeds};

/// Decodes the statement of a vote.
pub fn statement(input: &[u8]) -> bool {
    let mut reader = Decoder::new(Bytes::copy_from_slice(input));
    let statement = Statement::decode(&mut reader).ok().filter(|_| reader.finish().is_ok());
    has_one_encoding(input, statement, |statement| {
        assert!(statement.from_view() <= statement.view());
        let mut writer = Encoder::new();
        statement.encode(&mut writer);
        writer.finish()
    })
}

/// Decodes a certificate and verifies it against a committee of four validators.
pub fn certificate(input: &[u8]) -> bool {
    let certificate = Certificate::from_bytes(Bytes::copy_from_slice(input)).ok();
    has_one_encoding(input, certificate, |certificate| {
        assert!(certificate.from_view() <= certificate.view());
        let _ = consensus::certificates::check(certificate, seeds::committee(), &Ed25519Verifier);
        certificate.to_bytes()
    })
}

/// Decodes a message frame, then routes it and verifies it against a committee of four validators.
pub fn consensus_message(input: &[u8]) -> bool {
    let frame = Frame::decode(Bytes::copy_from_slice(input)).ok();
    has_one_encoding(input, frame, |frame| {
        assert_ne!(frame.route(seeds::committee(), false), Route::Core);
        let _ = frame.route(seeds::committee(), true);
        let _ = frame.message.clone().verify(seeds::committee(), &Ed25519Verifier);
        frame.message.encode_frame(frame.epoch)
    })
}

/// Decodes a vote store record. The input is the key's length (one byte), then the key, then the value.
pub fn consensus_record(input: &[u8]) -> bool {
    let Some((len, rest)) = input.split_first() else { return false };
    let Some((key, value)) = rest.split_at_checked((*len).into()) else { return false };
    let record = Record::decode(key, Bytes::copy_from_slice(value)).ok();
    has_one_encoding(input, record, |record| {
        let key = record.key().encode();
        [&[*len], &key[..], &record.value()].concat()
    })
}
