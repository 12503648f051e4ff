//! The family `dgt_claim`, by which a member regains its own account or a role's, when the owners are gone.
//!
//! The member's admin key makes the claim, and names the new owners. One key must not undo four eyes at once. So the claim
//! needs as many members' votes as a setting does, and at least two. Where one vote changes a setting, a claim without a
//! second one waits a week instead, in which the present owners see it.
//!
//! A payload is one flat CBOR map (docs/reference/trades.md). The nonce gives it its network and its expiry.

use std::collections::BTreeSet;

use borsh::{BorshDeserialize, BorshSerialize};
use ledger_types::PublicKey;
use ledger_types::acting::role_key;
use ledger_types::transfer::CLAIM_FAMILY;
use ledger_types::user::check_role;

use super::address::RecordName;
use super::approvals::{DAY_MS, Signers, WEEK_MS};
use super::names::AccountId;
use super::payload::addresses::declaring;
use super::payload::decode::signers;
use super::payload::encode::owners_fields;
use super::payload::fields::{PayloadField, PayloadMap};
use super::violation::Violation;
use super::voters::Voters;
use crate::cbor_writer::{encode, map};
use crate::client::UnsignedTransaction;

/// Long enough for the members to convene, and for a lone claim's week.
const LIFETIME_MS: u64 = 30 * DAY_MS;
const FEWEST_VOTES: usize = 2;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClaimPayload {
    /// The id of the member whose account it is.
    pub member: PublicKey,
    /// `None` for the member's own account.
    pub role: Option<String>,
    pub verb: ClaimVerb,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClaimVerb {
    /// Makes the claim, votes for it, or completes it after its week. Without owners, the account returns to the role or
    /// the member itself.
    Claim(Option<Signers>),
    /// The account's member ends the claim. Another member only takes its vote back.
    Withdraw,
}

/// A claim that has not taken effect yet.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PendingClaim {
    pub account: AccountId,
    /// The own account of the member that made it.
    pub claimant: AccountId,
    /// The new owners.
    pub owners: Option<Signers>,
    pub made_ms: u64,
    /// The accounts of the members who have voted for it, with the one that made it.
    pub votes: BTreeSet<AccountId>,
}

impl ClaimPayload {
    pub fn account(&self) -> AccountId {
        AccountId::of_key(&self.role.as_ref().map_or(self.member, |role| role_key(&self.member, role)))
    }

    pub fn decode(bytes: &[u8]) -> Result<Self, Violation> {
        let mut fields = PayloadMap::read(bytes)?;
        let verb = fields.required("verb")?;
        let payload = Self {
            member: fields.required("member")?.hex_id()?,
            role: fields.optional("role", role)?,
            verb: match verb.as_str()? {
                "claim" => ClaimVerb::Claim(fields.optional("owners", signers)?),
                "withdraw" => ClaimVerb::Withdraw,
                _ => return Err(verb.invalid("claim or withdraw")),
            },
        };
        fields.end()?;
        Ok(payload)
    }

    pub fn transaction(&self) -> UnsignedTransaction {
        let (verb, owners) = match &self.verb {
            ClaimVerb::Claim(owners) => ("claim", owners.as_ref()),
            ClaimVerb::Withdraw => ("withdraw", None),
        };
        let payload = encode(&map! {
            "member" => self.member.to_string(),
            "owners" => owners.map(owners_fields),
            "role" => self.role.clone(),
            "verb" => verb,
        });
        let transaction = UnsignedTransaction::new(CLAIM_FAMILY, "1.0", &[], payload);
        declaring(transaction, vec![RecordName::Account(self.account())], None)
    }
}

impl PendingClaim {
    /// The claim with the votes that still count. `None` once it has lapsed, or its member no longer votes.
    #[doc(hidden)]
    pub fn in_force(mut self, voters: &Voters, now_ms: u64) -> Option<Self> {
        self.votes.retain(|voter| voters.members.contains(voter));
        (now_ms < self.lapses_ms() && self.votes.contains(&self.claimant)).then_some(self)
    }

    /// How many votes complete a claim at once.
    #[doc(hidden)]
    pub fn votes_needed(voters: &Voters) -> usize {
        voters.needed.max(FEWEST_VOTES)
    }

    /// The time from which the member's own vote is enough. `None` if it never is.
    #[doc(hidden)]
    pub fn alone_from_ms(&self, voters: &Voters) -> Option<u64> {
        (voters.needed < FEWEST_VOTES).then(|| self.made_ms.saturating_add(WEEK_MS))
    }

    pub fn lapses_ms(&self) -> u64 {
        self.made_ms.saturating_add(LIFETIME_MS)
    }
}

fn role(field: PayloadField<'_>) -> Result<String, Violation> {
    check_role(field.as_str()?).map_err(|_| field.invalid("the name of a role"))?;
    field.text()
}
