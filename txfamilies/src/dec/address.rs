//! State addresses of records. An address is the namespace followed by truncated SHA-256 hashes of the record's group
//! (1 byte), scope (11 bytes) and name (20 bytes).

use ledger_types::hash::sha256;
use ledger_types::{Address, AddressPrefix};

use super::names::{AccountId, Label, TokenId};

/// The first 6 hex characters of SHA-512("dec").
pub const NAMESPACE: &str = "c2939e";
const NAMESPACE_BYTES: [u8; 3] = [0xc2, 0x93, 0x9e];
/// The scope of every record that the legacy client (DGT's `dec` command) uses.
pub(super) const DID: &str = "did:notary:30563010:000000000";
pub(super) const COIN_NAME: &str = "_DEC_EMISSION_KEY_";

const GROUP_END: usize = 4;
const SCOPE_END: usize = 15;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecordGroup {
    Emissions,
    Accounts,
    Aliases,
    Targets,
    Holds,
    Tokens,
    Holdings,
    Items,
}

impl RecordGroup {
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Emissions => "emissions",
            Self::Accounts => "accounts",
            Self::Aliases => "aliases",
            Self::Targets => "targets",
            Self::Holds => "holds",
            Self::Tokens => "tokens",
            Self::Holdings => "holdings",
            Self::Items => "items",
        }
    }

    /// The address prefix of all records of the group.
    pub fn prefix(self) -> AddressPrefix {
        prefix(self.address("", ""), GROUP_END)
    }

    /// The address prefix of the group's records in one scope. The scope is an account (for holds and holdings) or a
    /// token (for items).
    pub fn prefix_within(self, scope: &impl ToString) -> AddressPrefix {
        prefix(self.address(&scope.to_string(), ""), SCOPE_END)
    }

    fn address(self, scope: &str, name: &str) -> Address {
        let mut bytes = [0; Address::LEN];
        bytes[..3].copy_from_slice(&NAMESPACE_BYTES);
        for (range, text) in
            [(3..GROUP_END, self.as_str()), (GROUP_END..SCOPE_END, scope), (SCOPE_END..Address::LEN, name)]
        {
            let len = range.len();
            bytes[range].copy_from_slice(&sha256(&[text.as_bytes()]).0[..len]);
        }
        Address(bytes)
    }
}

fn prefix(address: Address, bytes: usize) -> AddressPrefix {
    address.to_string()[..2 * bytes]
        .parse()
        .expect("invariant: an address's leading bytes are a valid prefix")
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecordName {
    Coin,
    CoinVotes,
    /// Keyed by transfer id.
    PayoutApprovals(Label),
    Account(AccountId),
    Alias(AccountId),
    Target(AccountId),
    /// Keyed by the payer and the hold's name.
    Hold(AccountId, Label),
    Token(TokenId),
    Holding(AccountId, TokenId),
    TokenItem(TokenId, Label),
}

impl RecordName {
    pub fn address(&self) -> Address {
        let (group, name) = self.in_group();
        match self {
            Self::Hold(account, _) | Self::Holding(account, _) => group.address(&account.to_string(), &name),
            Self::TokenItem(token, _) => group.address(&token.to_string(), &name),
            _ => group.address(DID, &name),
        }
    }

    /// The record's group, and its name within that group.
    pub(super) fn in_group(&self) -> (RecordGroup, String) {
        match self {
            Self::Coin => (RecordGroup::Emissions, COIN_NAME.to_owned()),
            Self::CoinVotes => (RecordGroup::Emissions, "_DEC_EMISSION_SIG_".to_owned()),
            Self::PayoutApprovals(tid) => (RecordGroup::Emissions, format!("_DEC_TRANS_{}", tid.as_str())),
            Self::Account(id) => (RecordGroup::Accounts, id.to_string()),
            Self::Alias(id) => (RecordGroup::Aliases, id.to_string()),
            Self::Target(id) => (RecordGroup::Targets, id.to_string()),
            Self::Hold(_, name) => (RecordGroup::Holds, name.as_str().to_owned()),
            Self::Token(token) => (RecordGroup::Tokens, token.to_string()),
            Self::Holding(_, token) => (RecordGroup::Holdings, token.to_string()),
            Self::TokenItem(_, item) => (RecordGroup::Items, item.as_str().to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::NAMESPACE;
    use super::RecordGroup::{Accounts, Aliases, Emissions, Holdings, Holds, Items, Targets, Tokens};

    #[test]
    fn each_group_has_its_own_prefix_in_the_namespace() {
        let groups = [Accounts, Aliases, Emissions, Holdings, Holds, Items, Targets, Tokens];
        let prefixes = BTreeSet::from(groups.map(|group| group.prefix().to_string()));
        assert_eq!(prefixes.iter().filter(|prefix| prefix.starts_with(NAMESPACE)).count(), groups.len());
    }
}
