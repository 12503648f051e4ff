//! Users: the keys that a member has enrolled, from protocol 4 on. A *member* is a key that votes on settings.
//!
//! [`Members::standing`] decides whose user a key is, for admission, policies, containers and contracts alike.
//!
//! The family `dgt_user` keeps one record for each enrolled key (docs/operate/users.md). Execution reads it from the
//! parent's state without a declaration.
//!
//! **T4** A removed user, and a user of a removed member, has no right from the next block on. An expired user has none
//! in any block after its time. `tests/quick/execution/users.rs` and `tests/it/operate/users` check this.

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::hash::sha256;
use crate::{Address, Protocol, PublicKey, Rule, identity, setting};

pub const FAMILY: &str = "dgt_user";
pub const NAMESPACE: &str = "00d002";
pub const LABEL_BYTES: usize = 64;
pub const ROLE_BYTES: usize = 32;
/// How many roles one user can have.
pub const ROLES: usize = 16;

/// The address of a key's [`UserRecord`].
pub fn address(user: &PublicKey) -> Address {
    let hash = sha256(&[user.to_string().as_bytes()]);
    Address::from_parts(NAMESPACE, &hash.to_string())
        .expect("invariant: a namespace and a hash make an address")
}

/// Only ASCII, and neither `/` nor `:`, so that `MEMBER/LABEL` cannot pass for another member's user.
pub fn check_label(label: &str) -> Result<(), String> {
    let is_plain = label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
    match is_plain && (1..=LABEL_BYTES).contains(&label.len()) {
        true => Ok(()),
        false => Err(format!("a label has 1 to {LABEL_BYTES} characters from A-Z a-z 0-9 _ . -")),
    }
}

/// Only lower case, so that each role has one spelling.
pub fn check_role(role: &str) -> Result<(), String> {
    let is_plain = role.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'.' | b'-'));
    match is_plain && (1..=ROLE_BYTES).contains(&role.len()) {
        true => Ok(()),
        false => Err(format!("a role has 1 to {ROLE_BYTES} characters from a-z 0-9 _ . -")),
    }
}

/// The value in the state, as JSON. It outlasts a removal, so that its sequence never starts again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserRecord {
    #[serde(with = "hex_key")]
    pub key: PublicKey,
    /// The admin key that enrolled it.
    #[serde(with = "hex_key")]
    pub member: PublicKey,
    /// Counts the changes from 1.
    pub sequence: u64,
    pub label: String,
    pub roles: BTreeSet<String>,
    /// The latest time of a block in which the key is a user.
    pub expires_ms: Option<u64>,
    pub removed: bool,
}

impl UserRecord {
    pub fn encode(&self) -> Vec<u8> {
        serde_json::to_vec(self).expect("invariant: a record always serializes")
    }

    pub fn decode(value: &[u8]) -> Option<Self> {
        serde_json::from_slice(value).ok()
    }
}

/// A key that acts for a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct User {
    /// The member's admin key.
    pub member: PublicKey,
    /// `None` for the admin key itself, which has no roles.
    pub label: Option<String>,
    pub roles: BTreeSet<String>,
}

impl User {
    /// All groups that include it.
    pub fn groups(&self) -> impl Iterator<Item = Group> {
        let roles = [None].into_iter().chain(self.roles.iter().cloned().map(Some));
        roles.flat_map(|role| [Some(self.member), None].map(|member| Group { member, role: role.clone() }))
    }
}

/// The member, the label and the roles, separated by spaces. Contracts get this text.
impl fmt::Display for User {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.member.fmt(f)?;
        self.label.iter().chain(&self.roles).try_for_each(|word| write!(f, " {word}"))
    }
}

/// The users of a member, or those with one role. Its text is `member:KEY` or `member:KEY:ROLE`, with `*` for any member.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Group {
    /// `None` for any member.
    pub member: Option<PublicKey>,
    /// Without a role, the group also has the admin key.
    pub role: Option<String>,
}

impl Group {
    /// What tells a group from a key.
    pub const PREFIX: &str = "member:";
    /// All members and their users.
    pub const EVERYBODY: Self = Self { member: None, role: None };
}

impl FromStr for Group {
    /// It becomes part of rejections, so its wording must not change.
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let malformed = || "a group is member:KEY or member:KEY:ROLE, with a public key or *".to_owned();
        let rest = text.strip_prefix(Self::PREFIX).ok_or_else(malformed)?;
        let (member, role) = rest.split_once(':').map_or((rest, None), |(member, role)| (member, Some(role)));
        let member = (member != identity::ANY_KEY).then(|| member.parse().map_err(|_| malformed()));
        role.into_iter().try_for_each(check_role)?;
        Ok(Self { member: member.transpose()?, role: role.map(str::to_owned) })
    }
}

impl fmt::Display for Group {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.member {
            Some(member) => write!(f, "{}{member}", Self::PREFIX),
            None => write!(f, "{}{}", Self::PREFIX, identity::ANY_KEY),
        }?;
        self.role.iter().try_for_each(|role| write!(f, ":{role}"))
    }
}

/// Why a key that was enrolled is no user now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lapse {
    Removed,
    /// The key that enrolled it is no longer a member.
    Void,
    Expired,
}

/// What a key is to the network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
    Member(PublicKey),
    User(UserRecord),
    Lapsed(UserRecord, Lapse),
    Stranger,
}

impl Standing {
    /// `None` unless the key has the rights of a group.
    pub fn into_user(self) -> Option<User> {
        match self {
            Self::Member(member) => Some(User { member, label: None, roles: BTreeSet::new() }),
            Self::User(UserRecord { member, label, roles, .. }) => {
                Some(User { member, label: Some(label), roles })
            }
            Self::Lapsed(..) | Self::Stranger => None,
        }
    }
}

/// The keys that vote on settings in one version of the state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Members(pub BTreeSet<PublicKey>);

impl Members {
    /// From the value of [`setting::AUTHORIZED_KEYS`].
    pub fn parse(list: &str) -> Self {
        Self(identity::allowed_keys(list).filter_map(|key| key.parse().ok()).collect())
    }

    /// `None` if the state's protocol has no users.
    pub fn read<E>(state: impl Fn(&Address) -> Result<Option<Bytes>, E>) -> Result<Option<Self>, E> {
        let protocol = Protocol::read(state(&setting::address(setting::PROTOCOL))?.as_deref());
        if protocol.is_ok_and(|protocol| !protocol.has(Rule::Users)) {
            return Ok(None);
        }
        let value = state(&setting::address(setting::AUTHORIZED_KEYS))?;
        let list = value.and_then(|value| setting::value_of(setting::AUTHORIZED_KEYS, &value));
        Ok(Some(Self::parse(&list.unwrap_or_default())))
    }

    /// What `key` is in a block of this time. `state` reads the state from which the members were read, at most once.
    pub fn standing<E>(
        &self,
        key: &PublicKey,
        time_ms: u64,
        state: impl FnOnce(&Address) -> Result<Option<Bytes>, E>,
    ) -> Result<Standing, E> {
        if self.0.contains(key) {
            return Ok(Standing::Member(*key));
        }
        let record = state(&address(key))?.and_then(|value| UserRecord::decode(&value));
        Ok(match record.map(|record| (self.lapse(&record, time_ms), record)) {
            Some((None, record)) => Standing::User(record),
            Some((Some(lapse), record)) => Standing::Lapsed(record, lapse),
            None => Standing::Stranger,
        })
    }

    /// `None` if the record is in force.
    pub fn lapse(&self, record: &UserRecord, time_ms: u64) -> Option<Lapse> {
        if record.removed {
            Some(Lapse::Removed)
        } else if !self.0.contains(&record.member) {
            Some(Lapse::Void)
        } else {
            record.expires_ms.is_some_and(|expires_ms| expires_ms < time_ms).then_some(Lapse::Expired)
        }
    }
}

/// A public key as lower-case hex.
#[doc(hidden)]
pub mod hex_key {
    use serde::de::Error as _;
    use serde::{Deserialize as _, Deserializer, Serializer};

    use crate::PublicKey;

    pub fn serialize<S: Serializer>(key: &PublicKey, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(key)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<PublicKey, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(D::Error::custom)
    }
}
