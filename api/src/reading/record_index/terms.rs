//! What records are indexed by.

use ledger_types::hash::sha256;
use txfamilies::dec::{Account, AccountId, DecRecord, Owners, TokenId, TransferRecord};

/// Something that records have in common, and by which a list finds them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Term {
    /// The record names this account, for example as an owner, a payee or a holder.
    Party(AccountId),
    /// The account or payout stores approvals, which may have lapsed.
    Pending,
    /// The same, for an account with this owner.
    PendingFor(AccountId),
    /// This owner has approved an order of the shared account. The account's record shows that while the order is
    /// pending, and the record of its transfer id afterwards.
    SignedBy(AccountId),
    /// The record is a holding of this token.
    Token(TokenId),
}

/// A term's hash, as the index stores it.
pub(super) type TermKey = [u8; 16];

impl Term {
    pub(super) fn key(&self) -> TermKey {
        let text = match self {
            Self::Party(account) => format!("party {account}"),
            Self::Pending => "pending".to_owned(),
            Self::PendingFor(owner) => format!("pending {owner}"),
            Self::SignedBy(owner) => format!("signed {owner}"),
            Self::Token(token) => format!("token {token}"),
        };
        let hash = sha256(&[text.as_bytes()]).0;
        std::array::from_fn(|position| hash[position])
    }

    /// The terms under which the index has a record.
    pub(crate) fn of(record: &DecRecord) -> Vec<Self> {
        match record {
            DecRecord::Account(account) => Self::of_account(account),
            DecRecord::PayoutApprovals(payout) if !payout.approvals.pending.is_empty() => vec![Self::Pending],
            DecRecord::Hold(hold) => {
                [hold.payer, hold.payee].into_iter().chain(hold.arbiter).map(Self::Party).collect()
            }
            DecRecord::Holding(holding) => {
                vec![Self::Party(holding.account), Self::Token(holding.token.clone())]
            }
            DecRecord::Token(token) => vec![Self::Party(token.issuer)],
            DecRecord::TokenItem(item) => item.holder.into_iter().map(Self::Party).collect(),
            DecRecord::Target(target) => vec![Self::Party(target.owner)],
            DecRecord::PayoutApprovals(_)
            | DecRecord::Coin(_)
            | DecRecord::CoinVotes(_)
            | DecRecord::Alias(_) => Vec::new(),
        }
    }

    /// The terms that the record of a transfer id gives to its account.
    pub(super) fn of_transfer(record: &TransferRecord) -> Vec<Self> {
        let orders = record.execution.iter().chain(&record.offer);
        orders.flat_map(|order| &order.approved_by).copied().map(Self::SignedBy).collect()
    }

    /// The terms whose entries a record keeps. An account does not show who has approved its earlier orders.
    pub(super) fn kept_by(record: &DecRecord) -> Vec<Self> {
        let mut terms = Self::of(record);
        if let DecRecord::Account(account) = record
            && let Owners::Several(owners) = &account.owners
        {
            terms.extend(owners.members.iter().copied().map(Self::SignedBy));
        }
        terms
    }

    /// Two accounts are candidates for every owner without an entry: the owner's own account, so that most accounts
    /// need no entry, and the consortium's account, whose owners change without a write to its record.
    fn of_account(account: &Account) -> Vec<Self> {
        let owners = match &account.owners {
            Owners::Several(owners) => &owners.members[..],
            Owners::Key | Owners::Consortium => &[],
        };
        let mut terms = Vec::from_iter(owners.iter().copied().map(Self::Party));
        if !account.approvals.pending.is_empty() {
            terms.push(Self::Pending);
            terms.extend(owners.iter().copied().map(Self::PendingFor));
            for owner in owners {
                if account.approvals.pending.values().any(|order| order.approved_by.contains_key(owner)) {
                    terms.push(Self::SignedBy(*owner));
                }
            }
        }
        terms
    }

    pub(super) fn account(&self) -> Option<AccountId> {
        match self {
            Self::Party(account) | Self::PendingFor(account) => Some(*account),
            Self::Pending | Self::SignedBy(_) | Self::Token(_) => None,
        }
    }
}
