//! What a token stands for: one signer, one account, a login at the nodes, and the rights to write (I2).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use api::SafeName;
use dgt_client::{Client, Signer, Wallet};
use ledger_types::PublicKey;
use tokio::sync::Semaphore;
use txfamilies::container::Identifier;
use txfamilies::dec::AccountId;

use crate::held_keys::HeldKeys;
use crate::values::ValueQuota;

/// An application that has logged in. Building one needs no node.
pub(crate) struct Caller {
    pub(crate) name: SafeName,
    /// Pinned to the network, and with this caller's own login. It tries each node once.
    pub(crate) client: Client,
    pub(crate) signer: Signer,
    /// For the caller's account. Its transfer ids are used for ever.
    pub(crate) wallet: Wallet,
    pub(crate) rights: Rights,
    /// The key that really signs. [`Signer::id`] differs from it for a role or a later admin key.
    pub(crate) key: PublicKey,
    pub(crate) member: Option<PublicKey>,
    pub(crate) role: Option<String>,
    /// Whether the operator has turned I5 off.
    pub(crate) allows_several_owners: bool,
    pub(crate) held_keys: Arc<HeldKeys>,
    pub(crate) values: ValueQuota,
    /// How long a write may take. The signer and the wallet have the same.
    pub(crate) timeout: Duration,
    /// The places for writes that wait for their member's budget.
    pub(crate) budget_waits: Semaphore,
}

impl Caller {
    /// The accounts as which this gateway could approve an order (I5): those of all callers' keys, of the members whose
    /// admin keys they are, and of all roles that the ledger lists for them, even roles that no caller uses.
    ///
    /// This may query a node, so call it only for an account that has several owners.
    pub(crate) fn held_accounts(&self) -> dgt_client::Result<BTreeSet<AccountId>> {
        self.held_keys.accounts(&self.client)
    }
}

/// What a caller may write. The default is nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Rights {
    /// Verbs as `/dec/pending` lists them, and the further rights of [`crate::writes::order_rights`].
    pub(crate) orders: BTreeSet<String>,
    pub(crate) contracts: BTreeSet<String>,
    /// With their owners, because anybody can create a container with the name of a dropped one.
    pub(crate) containers: BTreeMap<Identifier, PublicKey>,
}

impl Rights {
    pub(crate) fn may_order(&self, verb: &str) -> bool {
        self.orders.contains(verb)
    }

    pub(crate) fn may_call(&self, contract: &str) -> bool {
        self.contracts.contains(contract)
    }

    /// The owner that a container must have. `None` if the caller may not write to it.
    pub(crate) fn owner_of(&self, container: &Identifier) -> Option<PublicKey> {
        self.containers.get(container).copied()
    }
}
