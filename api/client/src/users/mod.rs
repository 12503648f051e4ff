//! A member enrols and removes its users. Each call reads the user's record first, and sends only what that lacks. So it
//! is safe to repeat.

mod plan;
mod request;

use ledger_types::user::{self, Members, UserRecord, check_label, check_role};
use ledger_types::{PublicKey, Rule};
use txfamilies::user::{Terms, Verb};

pub use self::plan::{Enrolment, Expiry, UserPlan};
pub use self::request::{EnrolmentRequest, check_user_label};
use crate::client::Client;
use crate::error::{Error, Result};
use crate::signer::Signer;

/// How many records are searched for a label. Otherwise a member with millions could hold up another's enrolment.
const SEARCHED_USERS: usize = 100_000;

/// A user is as a call has asked.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct UserChange {
    pub user: UserRecord,
    /// Whether it was so already.
    pub is_repeat: bool,
}

/// Why a user was not enrolled or removed. Except with `Request`, the call has changed nothing.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum UserError {
    #[error("{0} is enrolled already, but has expired; renew it with `dgt member change --expires`")]
    Expired(Terms),
    #[error("{0} is enrolled already; change its roles or expiry with `dgt member change`")]
    OtherTerms(Terms),
    #[error(
        "you have removed this key earlier. The key's owner should create a new key. If the removed key was never \
         compromised, you can set force to enrol the key again"
    )]
    Removed,
    #[error("this key belongs to {0}, which is still a voting member")]
    Taken(PublicKey),
    #[error("{0} has removed this key permanently")]
    RemovedBy(PublicKey),
    #[error(
        "this key is already enrolled by the former member {0}; to enrol the key for your member instead, set \
         force"
    )]
    OfFormerMember(PublicKey),
    #[error("the request is for another member, {0}")]
    ForOtherMember(PublicKey),
    #[error(
        "the request is for another network, or from before a rollback; its owner must run `dgt member request` again"
    )]
    ForOtherNetwork,
    #[error("the request is outdated; its owner must run `dgt member request` again")]
    Outdated,
    #[error("two keys would have the label {0}: remove the old key first, or choose another label")]
    LabelTaken(String),
    /// A [lenient](Client::lenient) client logs a warning instead.
    #[error(
        "the label may already be in use, because only the first {SEARCHED_USERS} users were searched for the label"
    )]
    LabelUnchecked,
    #[error("{0} is not a user of this member")]
    NoUser(PublicKey),
    /// The change breaks a rule of the ledger.
    #[error("{0}")]
    Invalid(String),
    #[error(transparent)]
    Request(#[from] Error),
}

impl Client {
    /// The record of a key that a member has enrolled, also if it is removed.
    pub fn user(&self, key: &PublicKey) -> Result<Option<UserRecord>> {
        self.state(&user::address(key))?.map(|value| self.user_in(&value)).transpose()
    }

    /// The users of a member, given by its name or id, also the removed ones. It reads those of all members.
    pub fn users(&self, member: &str) -> Result<impl Iterator<Item = Result<UserRecord>> + use<>> {
        let member = self.member_id(member)?;
        Ok(self.all_users()?.filter(move |it| !it.as_ref().is_ok_and(|it| it.member != member)))
    }

    fn all_users(&self) -> Result<impl Iterator<Item = Result<UserRecord>> + use<>> {
        let (client, prefix) = (self.clone(), user::NAMESPACE.parse().map_err(|it| self.unsigned(&it))?);
        Ok(self.values(prefix).map(move |value| client.user_in(&value?.data.0)))
    }

    fn user_in(&self, value: &[u8]) -> Result<UserRecord> {
        decode_user(value).ok_or_else(|| self.unexpected("/state", "expected a user's record"))
    }
}

/// The signer is the member's admin key.
impl Signer {
    /// Enrols the key that has signed a request. Make sure that it is the applicant's: anybody can write a request under
    /// any label. A repeat changes nothing, and fails if the user has other terms by now.
    pub fn enrol(&self, request: &EnrolmentRequest, enrolment: &Enrolment) -> Result<UserChange, UserError> {
        check_user_label(enrolment.label.as_ref().unwrap_or(&request.label)).map_err(UserError::Invalid)?;
        self.change_user(&request.key, |plan, old| {
            let Some(terms) = plan.terms((&request.label, old), (enrolment, None))? else { return Ok(()) };
            plan.enrol((request, old), terms, self.client.network_id()?)?;
            let mut present = Vec::new();
            let mut records = self.patient_client().all_users()?;
            for record in records.by_ref().take(SEARCHED_USERS) {
                present.extend(Some(record?).filter(|it| plan.takes_label(it)));
            }
            plan.check_labels(&present)?;
            if records.next().transpose()?.is_some() {
                if self.client.is_strict {
                    return Err(UserError::LabelUnchecked);
                }
                tracing::warn!("{}", UserError::LabelUnchecked);
            }
            Ok(())
        })
    }

    /// Removes a user, who loses the member's rights from the next block on. It takes no label, since that may be
    /// somebody else's when the call is repeated. It works from protocol 5 on.
    pub fn remove_user(&self, key: &PublicKey) -> Result<UserChange, UserError> {
        self.change_user(key, |plan, old| match old.filter(|old| old.member == plan.member) {
            None => Err(UserError::NoUser(*key)),
            Some(old) if old.removed => Ok(()),
            Some(old) => plan.change(old, Verb::Remove),
        })
    }

    fn change_user(
        &self,
        key: &PublicKey,
        decide: impl Fn(&mut UserPlan, Option<&UserRecord>) -> Result<(), UserError>,
    ) -> Result<UserChange, UserError> {
        let client = self.patient_client();
        let attempt = || {
            // A node that is behind could call a user removed who is not.
            let old = client.fresh().user(key)?;
            let members = Members::read(|address| client.state(address))?;
            let members = members.ok_or_else(|| client.unsigned(&"users need dgt.protocol 4"))?;
            let mut plan =
                UserPlan { member: self.id(), members, now_ms: client.now_ms()?, changes: Vec::new() };
            decide(&mut plan, old.as_ref())?;
            let Some((payload, user)) = plan.changes.pop() else {
                return Ok(UserChange { user: old.ok_or(UserError::NoUser(*key))?, is_repeat: true });
            };
            // Fresh reads came with this rule, so the network has it.
            self.commit_briefly(payload.transaction_under(Rule::UnblockedRemovals.since()))?;
            Ok(UserChange { user, is_repeat: false })
        };
        match attempt() {
            // The batch of a run that crashed may have come first.
            Err(UserError::Request(Error::Rejected { .. })) => attempt(),
            outcome => outcome,
        }
    }
}

/// A record's texts are printed, and only an honest node has checked them.
pub fn decode_user(value: &[u8]) -> Option<UserRecord> {
    let is_plain = |it: &UserRecord| {
        check_label(&it.label).is_ok() && it.roles.iter().all(|role| check_role(role).is_ok())
    };
    UserRecord::decode(value).filter(is_plain)
}
