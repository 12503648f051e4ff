//! Transactions with which a member changes its users.

use ledger_types::{NetworkId, PrivateKey, PublicKey};
use txfamilies::user::{Payload, Terms, Verb, consent};

pub fn terms(label: &str, roles: &[&str], expires_ms: Option<u64>) -> Terms {
    Terms {
        label: label.to_owned(),
        roles: roles.iter().map(|role| (*role).to_owned()).collect(),
        expires_ms,
    }
}

/// An enrolment to which the user has consented.
pub fn enrolment(
    (network, member): (NetworkId, PublicKey),
    user: &PrivateKey,
    sequence: u64,
    terms: Terms,
) -> Payload {
    let key = user.public_key();
    let signature = user.sign(consent(network, &member, &key, sequence).as_bytes());
    Payload { key, sequence, verb: Verb::Enrol(terms, signature) }
}
