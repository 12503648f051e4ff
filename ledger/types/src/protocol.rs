//! Versions of the rules by which blocks are executed. All nodes switch at the same block, after a vote on a
//! setting.
//!
//! A number above 2 counts only with the entry `dgt.protocol.before` beside it. The first release stores any value that
//! members vote for, so a number alone does not prove that a newer program agreed to it. Under that release's rules, no
//! vote can write the second entry. So block 0 of a new network sets 2 in its first batch, and raises the number by
//! ordinary votes in further batches.

use std::fmt;

use thiserror::Error;

use crate::setting;

/// The rules by which a block is executed. The setting `dgt.protocol` in the parent's state selects them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Protocol {
    /// The rules for networks that have no `dgt.protocol` setting, and for the first batch of every block 0.
    #[default]
    V1,
    /// Adds committee changes, signer permissions, more transaction families, indefinite-length CBOR in payloads, and
    /// the setting values that Sawtooth documents.
    V2,
    /// Adds to V2:
    /// - limits on the steps of a batch and of a block, and a limit on a batch's writes that depends on its size.
    /// - [nonces](crate::nonce) that name the only network on which a transaction is valid. After a rollback, governance
    ///   transactions must name it, and earlier declarations of readiness are void.
    /// - nonces that let a transaction expire, and proposals that name the only key that can make them.
    /// - changed votes on settings, and withdrawn proposals. Each key has its own room for open proposals, and a
    ///   proposal closes when its setting changes or its proposer is no longer authorized.
    /// - checks that `sawtooth.identity.allowed_keys` lists public keys, and that no key below `dgt.protocol` or
    ///   `dgt.topology` is set.
    /// - the column type `DECIMAL(p,s)`.
    /// - a rejection of its own for a payment that gives a target by name.
    /// - [external families](crate::external), the checks of their settings, and entries with a
    ///   [record](crate::receipt::Record).
    /// - [contracts](crate::contract), the checks of their settings, the limits on fuel, and the families `dgt_code` and
    ///   `sabre`.
    /// - the cofactor in the rule for clients' ed25519 [signatures](crate::signature).
    /// - private columns of containers, and the family `dgt_member`.
    /// - the [ids hash](crate::BlockHeader::ids_hash) in headers.
    V3,
    /// Adds to V3:
    /// - a final dot in the host of a validator's address.
    /// - [users](crate::user): the family `dgt_user`, groups in policies and writers, and members' records in block 0.
    /// - [`block_info`](crate::block_info), capital letters in the name of an external family, and Sabre modules that
    ///   import `invoke_smart_permission`.
    V4,
    /// Adds to V4:
    /// - the number with which a network begins is part of its id.
    /// - [final rejections](crate::Rejection::is_final).
    /// - conditions on rows: version 1.1 of the family `container`.
    /// - the messages with which validators confirm a fresh read.
    /// - [replaced admin keys](crate::admin_keys), and [acting](crate::acting) for a role.
    /// - removals of users that no policy blocks: version 1.1 of the family `dgt_user`.
    /// - a hold whose payee is its arbiter.
    /// - indexed values of any size that stay as they are, and tables that their contract no longer lists.
    V5,
    /// Adds to V5:
    /// - a record for each transfer id of an account. A used id is named before any other rule of the family `dec`.
    /// - orders that use their transfer id for ever: version 1.1 of the family `dec`.
    /// - cancellations by a frozen account.
    /// - offers of tokens and their acceptance: the family `dgt_trade`, also for contracts that may call `dec`.
    /// - a member's claim to an account of its own or of its roles: the family `dgt_claim`.
    /// - holds that only one call of a contract can release.
    /// - the event `dec/holding`, and the account and transfer id in the event `dec/approval`.
    V6,
    /// Adds to V6:
    /// - rejections, which close a transfer id for ever: `cancel` with version 1.1 of the family `dec`, and the event
    ///   `dec/rejection`.
    /// - a record for each transfer id of the pools, and payouts that use their id for ever.
    /// - approvals that name the pending order that they join.
    /// - the refusal of the pools' reserved account as a payee, except in a contract's command.
    /// - payment runs: the family `dgt_run`, and the refusal of a `cancel` that would not stop a pending run.
    /// - idempotency keys: the family `dgt_request`.
    V7,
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
    /// The newest version of the execution rules that this program supports.
    pub const NEWEST: Self = Self::V7;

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
        }
    }

    /// The rules that have this version number, if this program supports them.
    pub fn with_number(number: u64) -> Option<Self> {
        [Self::V1, Self::V2, Self::V3, Self::V4, Self::V5, Self::V6, Self::V7]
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
        assert_eq!(voted("7", "8"), Err(UnknownProtocol { needed: 8 }));
        assert_eq!(voted("8", "9"), Err(UnknownProtocol { needed: 9 }));
        for (before, now) in [("1", "3"), ("2", "4"), ("0", "1"), ("18446744073709551615", "0")] {
            assert_eq!(voted(before, now), Ok(Protocol::V1), "{before} {now}");
        }
        let message = UnknownProtocol { needed: 8 }.to_string();
        assert!(message.contains("dgt.protocol is 8") && message.contains("up to 7"), "{message}");
    }
}
