//! Versions of the rules by which blocks are executed. All nodes switch at the same block, after a vote on a
//! setting.
//!
//! A number above 2 counts only with the entry `dgt.protocol.before` beside it. The first release stores any value that
//! members vote for, so a number alone does not prove that a newer program agreed to it. Under that release's rules, no
//! vote can write the second entry. So block 0 of a new network sets 2 in its first batch, and raises the number by
//! ordinary votes in further batches.

use std::fmt;

use thiserror::Error;

use crate::rule::Rule;
use crate::setting;

/// The rules by which a block is executed. The setting `dgt.protocol` in the parent's state selects them.
/// [`Rule`] lists what each protocol adds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    /// The rules for networks that have no `dgt.protocol` setting, and for the first batch of every block 0.
    #[default]
    V1,
    V2,
    V3,
    V4,
    V5,
    V6,
    V7,
    V8,
}

/// The network uses newer rules than this program supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
#[error(
    "the network's setting dgt.protocol is {needed}, but this dgt supports only up to {}: install a newer version",
    Protocol::NEWEST
)]
pub struct UnknownProtocol {
    /// The protocol version that the setting requires for the next block.
    pub needed: u64,
}

impl Protocol {
    /// The rules of a network that has no valid `dgt.protocol`.
    pub const OLDEST: Self = Self::V1;
    /// The newest version of the execution rules that this program supports.
    pub const NEWEST: Self = Self::V8;

    /// Whether this protocol has the rule.
    pub const fn has(self, rule: Rule) -> bool {
        self.number() >= rule.since().number()
    }

    /// The version number that selects these rules in the `dgt.protocol` setting.
    pub const fn number(self) -> u64 {
        match self {
            Self::V1 => 1,
            Self::V2 => 2,
            Self::V3 => 3,
            Self::V4 => 4,
            Self::V5 => 5,
            Self::V6 => 6,
            Self::V7 => 7,
            Self::V8 => 8,
        }
    }

    /// The rules that have this version number, if this program supports them.
    pub fn with_number(number: u64) -> Option<Self> {
        [Self::V1, Self::V2, Self::V3, Self::V4, Self::V5, Self::V6, Self::V7, Self::V8]
            .into_iter()
            .find(|protocol| protocol.number() == number)
    }

    /// Determines the rules for a block from `state_value`, the value at the setting's address in the parent's state.
    ///
    /// A release of dgt that supports only V1 stores any value that members vote for, so a high version number alone
    /// does not prove that a newer release validated the vote. For this reason, a vote under V2 or later also stores
    /// the previous number in [`setting::PROTOCOL_BEFORE`], which no vote under V1 can write. Without that entry, the
    /// value 2 selects V2 and any other value selects V1.
    pub fn read(state_value: Option<&[u8]>) -> Result<Self, UnknownProtocol> {
        let number = |key| -> Option<u64> {
            let text = setting::value_of(key, state_value?)?;
            text.parse().ok().filter(|number: &u64| number.to_string() == text)
        };
        match (number(setting::PROTOCOL), number(setting::PROTOCOL_BEFORE)) {
            (Some(2), _) => Ok(Self::V2),
            (Some(needed), Some(before)) if before >= 2 && before.checked_add(1) == Some(needed) => {
                Self::with_number(needed).ok_or(UnknownProtocol { needed })
            }
            _ => Ok(Self::V1),
        }
    }
}

impl fmt::Display for Protocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.number().fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::{Protocol, UnknownProtocol};
    use crate::proto::families::Setting;
    use crate::proto::families::setting::Entry;
    use crate::setting::{PROTOCOL, PROTOCOL_BEFORE};

    fn read(entries: &[(&str, &str)]) -> Result<Protocol, UnknownProtocol> {
        let entry = |(key, value): &(&str, &str)| Entry { key: (*key).into(), value: (*value).into() };
        let setting = Setting { entries: entries.iter().map(entry).collect() };
        Protocol::read(Some(&setting.encode_to_vec()))
    }

    #[test]
    fn networks_without_the_setting_use_the_first_rules() {
        assert_eq!(Protocol::read(None), Ok(Protocol::V1));
        assert_eq!(read(&[]), Ok(Protocol::V1));
        assert_eq!(read(&[("dgt.protocol.", "2")]), Ok(Protocol::V1), "a colliding key must be ignored");
        assert_eq!(Protocol::read(Some(b"\xff")), Ok(Protocol::V1));
    }

    #[test]
    fn only_protocol_2_takes_effect_without_the_previous_number() {
        for value in
            ["", "0", "1", "02", "+2", " 2", "2 ", "2.0", "3", "4", "7", "18446744073709551616", "two"]
        {
            assert_eq!(read(&[(PROTOCOL, value)]), Ok(Protocol::V1), "{value:?}");
        }
        assert_eq!(read(&[(PROTOCOL, "2")]), Ok(Protocol::V2));
    }

    #[test]
    fn unknown_rules_that_a_newer_program_agreed_to_are_an_error() {
        let voted = |before, now| read(&[(PROTOCOL, now), (PROTOCOL_BEFORE, before)]);
        assert_eq!(voted("2", "3"), Ok(Protocol::V3));
        assert_eq!(voted("3", "4"), Ok(Protocol::V4));
        assert_eq!(voted("4", "5"), Ok(Protocol::V5));
        assert_eq!(voted("5", "6"), Ok(Protocol::V6));
        assert_eq!(voted("6", "7"), Ok(Protocol::V7));
        assert_eq!(voted("7", "8"), Ok(Protocol::V8));
        assert_eq!(voted("8", "9"), Err(UnknownProtocol { needed: 9 }));
        assert_eq!(voted("9", "10"), Err(UnknownProtocol { needed: 10 }));
        for (before, now) in [("1", "3"), ("2", "4"), ("0", "1"), ("18446744073709551615", "0")] {
            assert_eq!(voted(before, now), Ok(Protocol::V1), "{before} {now}");
        }
        let message = UnknownProtocol { needed: 9 }.to_string();
        assert!(message.contains("dgt.protocol is 9") && message.contains("up to 8"), "{message}");
    }
}
