//! Decides what a member must send to enrol or remove a user. It sends nothing, so that `dgt member` can check a long
//! list before it begins.

use std::collections::BTreeSet;

use ledger_types::user::{Members, UserRecord};
use ledger_types::{NetworkId, PublicKey};
use txfamilies::user::{Payload, Terms, Verb};

use super::{EnrolmentRequest, UserError};

/// When a user's rights end, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expiry {
    Never,
    /// From now on. A user who is enrolled already keeps the expiry that it has.
    After(u64),
    /// Since 1970.
    At(u64),
}

/// What a member gives a user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Enrolment {
    pub roles: BTreeSet<String>,
    pub expires: Option<Expiry>,
    /// Replaces the one that the request suggests.
    pub label: Option<String>,
    /// Also enrols a key that the member has removed, or that a former member had enrolled.
    pub force: bool,
}

impl Enrolment {
    /// `terms`, with what this gives instead.
    #[doc(hidden)]
    pub fn over(&self, terms: Terms, now_ms: u64) -> Terms {
        Terms {
            label: self.label.clone().unwrap_or(terms.label),
            roles: if self.roles.is_empty() { terms.roles } else { self.roles.clone() },
            expires_ms: self.expires.map_or(terms.expires_ms, |expiry| match expiry {
                Expiry::Never => None,
                Expiry::After(ms) => Some(now_ms.saturating_add(ms)),
                Expiry::At(ms) => Some(ms),
            }),
        }
    }

    /// The record does not tell whether a duration is the one that it was enrolled with.
    #[doc(hidden)]
    pub fn keeps_expiry_of(&self, user: &UserRecord) -> bool {
        matches!(self.expires, Some(Expiry::After(_))) && user.expires_ms.is_some()
    }
}

/// A member, and the changes that it is about to make. `old` is always the key's present record.
pub struct UserPlan {
    pub member: PublicKey,
    pub members: Members,
    pub now_ms: u64,
    /// Each with the record that it will leave.
    pub changes: Vec<(Payload, UserRecord)>,
}

impl UserPlan {
    /// Checks a change by the ledger's own rules, and adds it.
    pub fn add(&mut self, payload: Payload, old: Option<&UserRecord>) -> Result<(), UserError> {
        Payload::decode(&payload.encode()).map_err(UserError::Invalid)?;
        let record = payload.record(old, (self.member, &self.members), self.now_ms);
        self.changes.push((payload, record.map_err(UserError::Invalid)?));
        Ok(())
    }

    pub fn change(&mut self, old: &UserRecord, verb: Verb) -> Result<(), UserError> {
        self.add(Payload { key: old.key, sequence: old.sequence.saturating_add(1), verb }, Some(old))
    }

    /// The terms on which to enrol a key, or `None` if it is enrolled on them already. The users of the former member
    /// `from` keep theirs.
    pub fn terms(
        &self,
        (label, old): (&str, Option<&UserRecord>),
        (enrolment, from): (&Enrolment, Option<PublicKey>),
    ) -> Result<Option<Terms>, UserError> {
        let base = match old {
            Some(old) if old.member == self.member && !old.removed => {
                return self.check_same(enrolment, old).map(|()| None);
            }
            Some(old) if old.member == self.member && !enrolment.force => return Err(UserError::Removed),
            Some(old) if old.member == self.member => None,
            Some(old) if self.members.0.contains(&old.member) => return Err(UserError::Taken(old.member)),
            Some(old) if old.removed => return Err(UserError::RemovedBy(old.member)),
            Some(old) if Some(old.member) == from => Some(old.into()),
            Some(old) if !enrolment.force => return Err(UserError::OfFormerMember(old.member)),
            _ => None,
        };
        let new = || Terms { label: label.to_owned(), roles: [].into(), expires_ms: None };
        Ok(Some(enrolment.over(base.unwrap_or_else(new), self.now_ms)))
    }

    pub fn enrol(
        &mut self,
        (request, old): (&EnrolmentRequest, Option<&UserRecord>),
        terms: Terms,
        network: NetworkId,
    ) -> Result<(), UserError> {
        if request.member != self.member {
            return Err(UserError::ForOtherMember(request.member));
        }
        if request.network != network {
            return Err(UserError::ForOtherNetwork);
        }
        if request.sequence <= old.map_or(0, |old| old.sequence) {
            return Err(UserError::Outdated);
        }
        let verb = Verb::Enrol(terms, request.signature);
        self.add(Payload { key: request.key, sequence: request.sequence, verb }, old)
    }

    /// Whether no new user of the member can have this record's label.
    pub fn takes_label(&self, record: &UserRecord) -> bool {
        record.member == self.member && !record.removed
    }

    /// Fails if a planned label is that of another user. `present` has those that [take one](Self::takes_label).
    pub fn check_labels(&self, present: &[UserRecord]) -> Result<(), UserError> {
        let changed = BTreeSet::from_iter(self.changes.iter().map(|(payload, _)| payload.key));
        let others = present.iter().filter(|it| !changed.contains(&it.key));
        let mut taken = BTreeSet::from_iter(others.map(|it| it.label.to_ascii_lowercase()));
        match self.changes.iter().find(|(_, record)| !taken.insert(record.label.to_ascii_lowercase())) {
            Some((_, record)) => Err(UserError::LabelTaken(record.label.clone())),
            None => Ok(()),
        }
    }

    /// Fails unless a repeat of this enrolment would have left the record as it is.
    fn check_same(&self, enrolment: &Enrolment, old: &UserRecord) -> Result<(), UserError> {
        let (present, mut wanted) = (Terms::from(old), enrolment.over(old.into(), self.now_ms));
        if enrolment.keeps_expiry_of(old) {
            wanted.expires_ms = old.expires_ms;
        }
        if self.members.lapse(old, self.now_ms).is_some() {
            return Err(UserError::Expired(present));
        }
        if wanted == present { Ok(()) } else { Err(UserError::OtherTerms(present)) }
    }
}
