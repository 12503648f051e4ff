//! Fuzz bodies for the transaction families' payloads and state. Every payload must either change the state or be
//! rejected with a reason.

use std::sync::OnceLock;

use bytes::Bytes;
use data_encoding::HEXLOWER;
use ledger_types::family::ApplyError;
use ledger_types::hash::sha512;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Protocol, Transaction, TransactionId, setting};
use prost::Message as _;
use txfamilies::{MemoryContext, bgt, intkey, registry, settings, xo};

use crate::load::key;

pub fn intkey_payload(input: &[u8]) -> bool {
    let applied = apply("intkey", input);
    let decode = |protocol| intkey::Payload::decode(input, protocol);
    let read = accepted_or_refused(decode(Protocol::V1), &applied);
    let Ok(payload) = accepted_later(&read, decode(Protocol::V2)) else { return false };
    assert_eq!(intkey::Payload::decode(&payload.encode(), Protocol::V1), Ok(payload));
    true
}

pub fn bgt_payload(input: &[u8]) -> bool {
    let applied = apply("bgt", input);
    let decode = |protocol| bgt::Payload::decode(input, protocol);
    let read = accepted_or_refused(decode(Protocol::V1), &applied);
    let Ok(payload) = accepted_later(&read, decode(Protocol::V2)) else { return false };
    assert_eq!(bgt::Payload::decode(&payload.encode(), Protocol::V1), Ok(payload));
    true
}

pub fn xo_payload(input: &[u8]) -> bool {
    let applied = apply("xo", input);
    let Ok(payload) = accepted_or_refused(xo::Payload::decode(input), &applied) else { return false };
    assert_eq!(xo::Payload::decode(&payload.encode()), Ok(payload));
    true
}

pub fn settings_payload(input: &[u8]) -> bool {
    let applied = apply("sawtooth_settings", input);
    accepted_or_refused(settings::Payload::decode(input), &applied).is_ok()
}

pub fn bgt_wallets(input: &[u8]) -> bool {
    bgt::decode_wallets(input).is_ok()
}

/// The input is the value of the setting that stores the open proposals.
pub fn settings_proposals(input: &[u8]) -> bool {
    std::str::from_utf8(input).is_ok_and(|text| settings::decode_candidates(text).is_ok())
}

/// The input is a setting in the form `key=value`. Derives the setting's address, validates the value, and also decodes
/// the value as if it had been read from state.
pub fn setting_value(input: &[u8]) -> bool {
    let Some((key, value)) = std::str::from_utf8(input).ok().and_then(|text| text.split_once('=')) else {
        return false;
    };
    assert!(setting::address(key).to_string().starts_with(setting::NAMESPACE));
    let _ = setting::value_of(key, value.as_bytes());
    let later = settings::check_value(key, value, Protocol::V2);
    match settings::check_value(key, value, Protocol::V1) {
        Ok(()) => {
            assert!(later.is_ok() || key == setting::PROTOCOL, "{key}: {later:?}");
            true
        }
        Err(reason) => {
            assert!(!reason.is_empty(), "the value was rejected without a reason");
            false
        }
    }
}

/// Newer protocol versions must accept everything that version 1 accepts, with the same result.
fn accepted_later<T: PartialEq + std::fmt::Debug>(
    read: &Result<T, ApplyError>,
    later: Result<T, ApplyError>,
) -> Result<T, ApplyError> {
    if read.is_ok() {
        assert_eq!(&later, read);
    }
    later
}

/// If decoding a payload fails, applying it must fail with the same error. Every error must have a message.
pub(super) fn accepted_or_refused<T>(
    decoded: Result<T, ApplyError>,
    applied: &Result<(), ApplyError>,
) -> Result<T, ApplyError> {
    if let Err(error) = &decoded {
        assert_eq!(applied.as_ref(), Err(error));
    }
    if let Err(error) = applied {
        assert!(!error.to_string().is_empty(), "the payload was rejected without a reason");
    }
    decoded
}

/// Applies a payload to a state that contains data of every family.
fn apply(family: &str, payload: &[u8]) -> Result<(), ApplyError> {
    static STATE: OnceLock<MemoryContext> = OnceLock::new();
    let state = STATE.get_or_init(|| {
        let mut state = MemoryContext::new(0);
        let signer = key(Curve::Ed25519, "fuzz").public_key().to_string();
        let authorize = settings::propose(setting::AUTHORIZED_KEYS, &signer, "");
        for (family, payload) in [
            ("intkey", intkey::Payload { verb: intkey::Verb::Set, name: "a".into(), value: 7 }.encode()),
            ("bgt", bgt::Payload { verb: bgt::Verb::Set, name: "a".into(), value: 7 }.encode()),
            ("bgt", bgt::Payload { verb: bgt::Verb::Set, name: "b".into(), value: 7 }.encode()),
            ("xo", xo::Payload { name: "a".into(), action: xo::Action::Create }.encode()),
            ("sawtooth_settings", authorize.payload.to_vec()),
        ] {
            let applied = state.apply(&registry(), &transaction(family, &payload));
            applied.expect("the initial payloads should be valid");
        }
        state
    });
    state.clone().apply(&registry(), &transaction(family, payload))
}

/// Creates a transaction that may read and write all addresses.
pub(super) fn transaction(family: &str, payload: &[u8]) -> Transaction {
    transaction_of_version(family, "1.0", payload)
}

pub(super) fn transaction_of_version(family: &str, version: &str, payload: &[u8]) -> Transaction {
    let signer = key(Curve::Ed25519, "fuzz").public_key().to_string();
    let header = proto::TransactionHeader {
        batcher_public_key: signer.clone(),
        family_name: family.to_owned(),
        family_version: version.to_owned(),
        inputs: vec![String::new()],
        outputs: vec![String::new()],
        payload_sha512: HEXLOWER.encode(&sha512(&[payload])),
        signer_public_key: signer,
        ..proto::TransactionHeader::default()
    };
    let header = header.encode_to_vec().into();
    let payload = Bytes::copy_from_slice(payload);
    Transaction::from_parts(TransactionId::ZERO, header, payload)
        .expect("a fuzz payload should be below the size limit")
}
