//! dgt_user 1.0: a member enrols, changes and removes its own [users](ledger_types::user), without a vote.
//!
//! A key has one record, and stays with its member as long as that is one. So no other member can change the record,
//! or bring a removed key back. Each change has the record's next sequence number, so none can be replayed.
//!
//! A key signs its own enrolment, so no member can take or block another's user by enrolling it first. This is no
//! governance family, because enrolments would crowd the votes' room in the pool.
//!
//! Version 1.1, from protocol 5 on, only removes. It is a governance family, so that nothing blocks a removal.

use std::collections::BTreeSet;
use std::fmt;

use ledger_types::family::{ApplyError, Context, FamilyDescription, TransactionFamily};
use ledger_types::user::{self, Members, NAMESPACE, ROLES, UserRecord, check_label, check_role};
use ledger_types::{NetworkId, Protocol, PublicKey, Rule, Signature, Transaction, setting};

use crate::cbor_writer::{encode, map};
use crate::client::UnsignedTransaction;
use crate::container::codec::TypedReader;
use crate::container::timestamp;

pub const FAMILY: &str = user::FAMILY;
pub const VERSION: &str = "1.0";
pub const REMOVAL_VERSION: &str = "1.1";
/// The steps to verify a signature.
const CONSENT_STEPS: usize = 100_000;

/// A change of one key's record. The member signs the transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Payload {
    pub key: PublicKey,
    /// One more than the record's, or 1 if the key has none.
    pub sequence: u64,
    pub verb: Verb,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verb {
    /// With the key's signature of its [`consent`].
    Enrol(Terms, Signature),
    /// Replaces the terms of a user, also of an expired one.
    Change(Terms),
    Remove,
}

/// What a member says about its user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Terms {
    pub label: String,
    pub roles: BTreeSet<String>,
    pub expires_ms: Option<u64>,
}

impl From<&UserRecord> for Terms {
    fn from(record: &UserRecord) -> Self {
        Self { label: record.label.clone(), roles: record.roles.clone(), expires_ms: record.expires_ms }
    }
}

/// What a key signs to become a member's user. It is good for one enrolment on one network.
pub fn consent(network: NetworkId, member: &PublicKey, key: &PublicKey, sequence: u64) -> String {
    format!("dgt-enrol:{network}:{member}:{key}:{sequence}")
}

impl Payload {
    pub fn transaction(&self) -> UnsignedTransaction {
        UnsignedTransaction::new(FAMILY, VERSION, &[user::address(&self.key)], self.encode())
    }

    /// Like [`Self::transaction`], but a removal gets the version that nothing blocks, if the protocol has it.
    pub fn transaction_under(&self, protocol: Protocol) -> UnsignedTransaction {
        let version = if protocol.has(Rule::UnblockedRemovals) && self.verb == Verb::Remove {
            REMOVAL_VERSION
        } else {
            VERSION
        };
        UnsignedTransaction { family_version: version.to_owned(), ..self.transaction() }
    }

    pub fn encode(&self) -> Vec<u8> {
        let (verb, terms, signature) = self.parts();
        encode(&map! {
            "Verb" => verb,
            "Key" => self.key.to_string(),
            "Sequence" => self.sequence,
            "Label" => terms.map(|it| it.label.as_str()),
            "Roles" => terms.map(|it| Item::from_iter(it.roles.iter().map(String::as_str))),
            "Expires" => terms.and_then(|it| it.expires_ms),
            "Consent" => signature.map(Signature::to_string),
        })
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, String> {
        let (mut verb, mut key, mut sequence, mut signature) = (None, None, None, None);
        let (mut label, mut roles, mut expires_ms) = (None, None, None);
        let checked = |reader: &mut TypedReader<'_>, check: fn(&str) -> Result<(), String>| {
            reader.text().and_then(|text| check(&text).map(|()| text))
        };
        let read = |reader: &mut TypedReader<'_>, field: &str| {
            match field {
                "Verb" => verb = Some(reader.text()?),
                "Key" => key = Some(reader.text()?.parse().map_err(|_| "expected a public key")?),
                "Sequence" => sequence = Some(reader.unsigned()?),
                "Label" => label = Some(checked(reader, check_label)?),
                "Roles" => roles = Some(reader.list(ROLES, |reader| checked(reader, check_role))?),
                "Expires" => expires_ms = Some(time(reader.unsigned()?)?),
                "Consent" => signature = Some(reader.text()?.parse().map_err(|_| "expected a signature")?),
                _ => return Err("unknown key".to_owned()),
            }
            Ok(())
        };
        let fields = TypedReader::whole(bytes, |reader| reader.map(read))?;
        let (Some(verb), Some(key), Some(sequence)) = (verb, key, sequence) else {
            return Err("expected Verb, Key and Sequence".to_owned());
        };
        let roles = roles.into_iter().flatten().collect();
        let verb = match (verb.as_str(), label.map(|label| Terms { label, roles, expires_ms }), signature) {
            ("enrol", Some(terms), Some(signature)) => Verb::Enrol(terms, signature),
            ("change", Some(terms), None) => Verb::Change(terms),
            ("remove", ..) if fields.len() == 3 => Verb::Remove,
            _ => {
                return Err(
                    "expected enrol with Label and Consent, change with Label, or remove alone".to_owned()
                );
            }
        };
        Ok(Self { key, sequence, verb })
    }

    fn parts(&self) -> (&'static str, Option<&Terms>, Option<&Signature>) {
        match &self.verb {
            Verb::Enrol(terms, signature) => ("enrol", Some(terms), Some(signature)),
            Verb::Change(terms) => ("change", Some(terms), None),
            Verb::Remove => ("remove", None, None),
        }
    }

    /// The record after `member` has made this change, in a block of this time. It does not verify the consent.
    pub fn record(
        &self,
        old: Option<&UserRecord>,
        (member, members): (PublicKey, &Members),
        time_ms: u64,
    ) -> Result<UserRecord, String> {
        let Self { key, sequence, verb } = self;
        if !members.0.contains(&member) {
            return Err(format!("{member} is no member: only keys that vote on settings have users"));
        }
        let own = old.filter(|old| old.member == member && !old.removed);
        let Terms { label, roles, expires_ms } = match (verb, own) {
            (Verb::Enrol(..), Some(_)) => return Err(format!("{key} is enrolled already")),
            (Verb::Enrol(..), None) if members.0.contains(key) => return Err(format!("{key} is a member")),
            (Verb::Enrol(terms, _), None) => match old.filter(|old| old.member != member) {
                Some(old) if old.removed || members.0.contains(&old.member) => {
                    return Err(format!("{key} belongs to {}: enrol a new key", old.member));
                }
                _ => terms.clone(),
            },
            (Verb::Change(terms), Some(_)) => terms.clone(),
            (Verb::Remove, Some(own)) => own.into(),
            (Verb::Change(_) | Verb::Remove, None) => return Err(format!("{key} is no user of {member}")),
        };
        let next = old.map_or(1, |old| old.sequence.saturating_add(1));
        if *sequence != next {
            return Err(format!("the next Sequence of {key} is {next}"));
        }
        let removed = *verb == Verb::Remove;
        if let Some(past_ms) = expires_ms.filter(|expires_ms| *expires_ms < time_ms && !removed) {
            return Err(format!("the expiry {} is in the past", timestamp::format(past_ms.cast_signed())));
        }
        Ok(UserRecord { key: *key, member, sequence: next, label, roles, expires_ms, removed })
    }
}

/// Every client can show such a time, and hold it in a double.
fn time(ms: u64) -> Result<u64, &'static str> {
    let is_time = i64::try_from(ms).is_ok_and(|ms| timestamp::RANGE.contains(&ms));
    is_time.then_some(ms).ok_or("expected milliseconds since 1970, before the year 10000")
}

impl fmt::Display for Payload {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (verb, terms, _) = self.parts();
        write!(f, "{verb} {:.16}", self.key.to_string())?;
        terms.iter().try_for_each(|terms| write!(f, " as {terms}"))
    }
}

impl fmt::Display for Terms {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.label)?;
        if !self.roles.is_empty() {
            write!(f, " ({})", Vec::from_iter(self.roles.iter().map(String::as_str)).join(", "))?;
        }
        self.expires_ms.iter().try_for_each(|ms| write!(f, " until {}", timestamp::format(ms.cast_signed())))
    }
}

#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct UserFamily;

impl TransactionFamily for UserFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription {
            names: &[FAMILY],
            version: VERSION,
            namespaces: &[NAMESPACE],
            commands: &["enrol", "change", "remove"],
        }
    }

    fn since(&self) -> Protocol {
        Rule::Users.since()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        let payload = Payload::decode(&transaction.payload)
            .map_err(|reason| ApplyError::Invalid(format!("invalid payload: {reason}")))?;
        let members = Members::parse(&context.setting(setting::AUTHORIZED_KEYS)?.unwrap_or_default());
        let (member, address) = (transaction.signer, user::address(&payload.key));
        let old = context.get(&address)?.and_then(|value| UserRecord::decode(&value));
        let record = payload.record(old.as_ref(), (member, &members), context.block_time_ms());
        let record = record.map_err(ApplyError::Invalid)?;
        if let Payload { key, sequence, verb: Verb::Enrol(_, signature) } = &payload {
            if context.admin_keys()?.has_had_a_replacement(key) {
                return Err(ApplyError::Invalid(format!("{key} is or was an admin key, and can be no user")));
            }
            context.count_steps(CONSENT_STEPS)?;
            let consent = consent(context.network_id(), &member, key, *sequence);
            key.verify(consent.as_bytes(), signature).map_err(|_| {
                ApplyError::Invalid(format!("Consent is not the key's signature of {consent}"))
            })?;
        }
        Ok(context.set(address, record.encode().into())?)
    }
}

pub(crate) struct RemovalFamily;

impl TransactionFamily for RemovalFamily {
    fn describe(&self) -> FamilyDescription {
        FamilyDescription { version: REMOVAL_VERSION, commands: &["remove"], ..UserFamily.describe() }
    }

    fn since(&self) -> Protocol {
        Rule::UnblockedRemovals.since()
    }

    fn apply(&self, transaction: &Transaction, context: &mut dyn Context) -> Result<(), ApplyError> {
        if Payload::decode(&transaction.payload).is_ok_and(|payload| payload.verb != Verb::Remove) {
            return Err(ApplyError::invalid("version 1.1 only removes users"));
        }
        UserFamily.apply(transaction, context)
    }
}
