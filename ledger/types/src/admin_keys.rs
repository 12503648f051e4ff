//! The keys that have replaced members' admin keys, from protocol 5 on.
//!
//! A member's *id* is its first admin key. The setting `dgt.admin_keys` has a *line* for each member that has opened
//! one: the id, and then its later keys. The last key of a line acts for the member, and all others are *retired*.
//! [`acting`](crate::acting) applies that, and has the invariants.
//!
//! Commas separate the lines, and spaces their keys. A key that the other members have voted in has `@` and the time of
//! that block after it.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use crate::{NetworkId, PublicKey, Signature, setting};

/// After so many replacements in a row, the next needs a vote. That bounds the setting.
pub const UNVOTED: usize = 64;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AdminKeys {
    /// By the members' ids.
    lines: BTreeMap<PublicKey, Vec<LaterKey>>,
    /// The id of each later key's member.
    ids: BTreeMap<PublicKey, PublicKey>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaterKey {
    pub key: PublicKey,
    /// `None` if the member has chosen it alone.
    pub voted_ms: Option<u64>,
}

impl AdminKeys {
    /// From the value at the setting's address. Earlier protocols store anything there, so it counts only with
    /// [`setting::CHECKED`] beside it.
    pub fn read(state_value: Option<&[u8]>) -> Self {
        let checked = state_value
            .filter(|it| setting::value_of(setting::CHECKED, it).as_deref() == Some(setting::ADMIN_KEYS));
        checked.and_then(|it| Self::parse(&setting::value_of(setting::ADMIN_KEYS, it)?)).unwrap_or_default()
    }

    fn parse(text: &str) -> Option<Self> {
        let mut all = Self::default();
        for line in text.split(',') {
            let mut words = line.split(' ');
            let id = words.next()?.parse().ok()?;
            all.open(id);
            for word in words {
                let (key, time) = word.split_once('@').map_or((word, None), |(key, time)| (key, Some(time)));
                all.add(
                    id,
                    LaterKey { key: key.parse().ok()?, voted_ms: time.map(str::parse).transpose().ok()? },
                );
            }
        }
        Some(all)
    }

    pub fn open(&mut self, id: PublicKey) {
        self.lines.entry(id).or_default();
    }

    pub fn add(&mut self, id: PublicKey, later: LaterKey) {
        self.ids.insert(later.key, id);
        self.lines.entry(id).or_default().push(later);
    }

    /// Each member's id with its later keys, the oldest first.
    pub fn lines(&self) -> impl Iterator<Item = (&PublicKey, &[LaterKey])> {
        self.lines.iter().map(|(id, line)| (id, &line[..]))
    }

    /// `None` if the member has not opened its line.
    pub fn line(&self, id: &PublicKey) -> Option<&[LaterKey]> {
        self.lines.get(id).map(Vec::as_slice)
    }

    /// The id of the member that has this later key. Any other key stands for itself.
    pub fn id_of(&self, key: &PublicKey) -> PublicKey {
        *self.ids.get(key).unwrap_or(key)
    }

    /// The key that signs for an id.
    pub fn present(&self, id: &PublicKey) -> PublicKey {
        self.line(id).and_then(<[_]>::last).map_or(*id, |last| last.key)
    }

    pub fn is_later(&self, key: &PublicKey) -> bool {
        self.ids.contains_key(key)
    }

    pub fn is_in_a_line(&self, key: &PublicKey) -> bool {
        self.is_later(key) || self.lines.contains_key(key)
    }

    /// Whether the key has replaced another, or was replaced. Block 0 opens lines unasked, so an open line alone must not
    /// take from a former member's key what it could do under protocol 4.
    pub fn has_had_a_replacement(&self, key: &PublicKey) -> bool {
        self.is_later(key) || self.is_retired(key)
    }

    pub fn is_retired(&self, key: &PublicKey) -> bool {
        self.present(&self.id_of(key)) != *key
    }
}

impl fmt::Display for AdminKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (place, (id, line)) in self.lines().enumerate() {
            write!(f, "{}{id}", if place == 0 { "" } else { "," })?;
            for LaterKey { key, voted_ms } in line {
                write!(f, " {key}")?;
                voted_ms.iter().try_for_each(|time_ms| write!(f, "@{time_ms}"))?;
            }
        }
        Ok(())
    }
}

/// The value of a proposal for `dgt.admin_keys`: `ID KEY CONSENT`, or only `ID` to open a line. It does not name the
/// present key, so a thief cannot void it by replacing that.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step {
    pub id: PublicKey,
    /// The new key, and its signature of the [`consent`] or the [`consent_to_vote`].
    pub new: Option<(PublicKey, Signature)>,
}

/// What a key signs to become a member's admin key.
pub fn consent(network: NetworkId, id: &PublicKey, key: &PublicKey) -> String {
    format!("dgt-admin:{network}:{id}:{key}")
}

/// Like [`consent`], for a step that the other members vote on. A thief who saw that proposal could otherwise submit it
/// as the member's own, and so avoid the pause of private values.
pub fn consent_to_vote(network: NetworkId, id: &PublicKey, key: &PublicKey) -> String {
    format!("dgt-admin-voted:{network}:{id}:{key}")
}

impl FromStr for Step {
    /// It becomes part of rejections, so its wording must not change.
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parsed = || match Vec::from_iter(text.splitn(4, ' '))[..] {
            [id] => Some(Self { id: id.parse().ok()?, new: None }),
            [id, key, consent] => {
                Some(Self { id: id.parse().ok()?, new: Some((key.parse().ok()?, consent.parse().ok()?)) })
            }
            _ => None,
        };
        parsed().ok_or(
            "a proposal for dgt.admin_keys is ID or ID KEY CONSENT; `dgt member replace-key` writes it",
        )
    }
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.id.fmt(f)?;
        self.new.iter().try_for_each(|(key, consent)| write!(f, " {key} {consent}"))
    }
}
