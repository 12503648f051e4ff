//! Tests the transaction families, using known-answer vectors, invalid payloads and simple reference models.

mod container;
mod dec;
mod hostile_payloads;
mod identity_rules;
mod known_answers;
mod member_rules;
mod named_values;
mod protocol;
mod settings_rules;
mod settings_voting;
mod topology;
mod xcert_rules;
mod xo_game;

use ledger_types::family::ApplyError;
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, Transaction, setting};
use txfamilies::settings::propose;
use txfamilies::{MemoryContext, UnsignedTransaction, registry};

pub(crate) fn key(number: u8) -> PrivateKey {
    PrivateKey::from_bytes(Curve::Ed25519, [number; 32]).expect("any 32 bytes should be a valid ed25519 key")
}

/// The public half of [`key`], in hex.
pub(crate) fn public(number: u8) -> String {
    key(number).public_key().to_string()
}

/// A context that runs under protocol 2 and allows key 1 to change settings.
pub(crate) fn under_protocol_2() -> MemoryContext {
    let mut context = MemoryContext::new(0);
    for (key, value) in [(setting::AUTHORIZED_KEYS, &*public(1)), (setting::PROTOCOL, "2")] {
        apply(&mut context, 1, &propose(key, value, "")).expect("the setting should be accepted");
    }
    context.begin_block().expect("protocol 2 is known");
    context
}

/// Signs and applies a transaction. Returns the error message if the transaction is rejected.
pub(crate) fn apply(
    context: &mut MemoryContext,
    signer: u8,
    transaction: &UnsignedTransaction,
) -> Result<(), String> {
    let signed = transaction.sign(&key(signer), &key(signer).public_key());
    let transaction = Transaction::from_proto(signed).expect("the built transaction should be valid");
    context.apply(&registry(), &transaction).map_err(|error: ApplyError| error.to_string())
}

/// Lists of keys are parsed with `str::trim`, so a Rust version with a different set of white space characters would
/// execute blocks differently.
#[test]
fn the_unicode_table_of_white_space_is_unchanged() {
    let trimmed = (char::MIN..=char::MAX).filter(|character| character.is_whitespace()).map(u32::from);
    let expected = (0x9..=0xd).chain([0x20, 0x85, 0xa0, 0x1680]).chain(0x2000..=0x200a);
    assert!(trimmed.eq(expected.chain([0x2028, 0x2029, 0x202f, 0x205f, 0x3000])));
}
