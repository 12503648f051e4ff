//! Decides for whom a signer acts, from protocol 5 on. Families and contracts see that key as the signer, while blocks
//! keep the real one.
//!
//! | who signs | families see |
//! |---|---|
//! | a member's present [admin key](crate::admin_keys) | the member's id |
//! | a retired admin key | nothing: the batch is rejected |
//! | a key whose [nonce](crate::nonce::acting_as) names an [`Actor`] | that actor's key |
//! | anybody else | the signer |
//!
//! Vote keys in `dgt_topology` and the signers of external families stay as they are.
//!
//! # Invariants
//!
//! - **A1** A member's id never changes, and exactly one key acts for it.
//! - **A2** From the next block on, a retired key signs nothing. It never becomes a user or an admin key again.
//! - **A3** A replacement changes only its setting and the open proposals.
//! - **A4** A key acts for a member only by its own consent. A vote replaces only a member that has opened its line.
//! - **A5** The replaced key can neither close nor overtake a voted replacement.
//! - **A6** No vote alone makes an honest node send private values.
//! - **A7** Only a present user with the role acts for it, or a former member's present key.
//! - **A8** Resolving reads only the parent's state and the block's time, undeclared, and costs no fuel.
//! - **A9** No policy or list of families blocks the removal of a user.
//! - **A10** No upgrade makes the ledger refuse an indexed value that stays as it is.

use std::fmt;
use std::str::FromStr;

use crate::PublicKey;
use crate::admin_keys::AdminKeys;
use crate::hash::sha256;
use crate::user::{Members, Standing, User, check_role};

/// For whom a transaction acts in place of its signer. Its text is `ID.ROLE` or `KEY`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Actor {
    Role {
        member: PublicKey,
        role: String,
    },
    /// A later key of the signer's own line. Others may have paid it by mistake.
    LaterKey(PublicKey),
}

/// The key that owns what a role owns. It is a hash, so nobody can sign with it.
pub fn role_key(member: &PublicKey, role: &str) -> PublicKey {
    PublicKey::Ed25519(sha256(&[format!("dgt.role.{member}.{role}").as_bytes()]).0)
}

impl Actor {
    /// What families see as the signer.
    pub fn key(&self) -> PublicKey {
        match self {
            Self::Role { member, role } => role_key(member, role),
            Self::LaterKey(key) => *key,
        }
    }

    /// Checks that the signer with this `id` and `standing` may act so. Returns the user that [`Self::key`] then is: the
    /// signer, with only that role. The error becomes part of a rejection, so its wording must not change.
    pub fn admit(
        &self,
        (id, standing): (PublicKey, Standing),
        members: &Members,
        admin_keys: &AdminKeys,
    ) -> Result<Option<User>, String> {
        // A user with roles of its own would have signers that its removal does not name.
        let is_former_member = !members.0.contains(&id)
            && (admin_keys.is_in_a_line(&id) || matches!(standing, Standing::Stranger));
        match self {
            Self::LaterKey(key) if admin_keys.is_later(key) && admin_keys.id_of(key) == id => Ok(None),
            Self::LaterKey(key) => Err(format!("{key} is no later admin key of the signer's member")),
            // Its users are void, so nobody else could reach what its roles own.
            Self::Role { member, .. } if *member == id && is_former_member => Ok(None),
            Self::Role { member, role } => {
                let user =
                    standing.into_user().filter(|user| user.member == *member && user.roles.contains(role));
                let user =
                    user.ok_or_else(|| format!("The signer is no user of {member} with the role {role}"))?;
                Ok(Some(User { roles: [role.clone()].into(), ..user }))
            }
        }
    }
}

impl FromStr for Actor {
    /// It becomes part of rejections, so its wording must not change.
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let actor = match text.split_once('.') {
            Some((member, role)) => {
                let member = member.parse().ok().filter(|_| check_role(role).is_ok());
                member.map(|member| Self::Role { member, role: role.to_owned() })
            }
            None => text.parse().ok().map(Self::LaterKey),
        };
        actor.ok_or("To act for another, name a member's id and its role as ID.ROLE, or a later admin key")
    }
}

impl fmt::Display for Actor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Role { member, role } => write!(f, "{member}.{role}"),
            Self::LaterKey(key) => key.fmt(f),
        }
    }
}
