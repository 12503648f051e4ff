//! The keys of all callers together, and the accounts as which they can approve orders (I5).

use std::collections::BTreeSet;

use dgt_client::api::{KeyKind, KeyName};
use dgt_client::{Client, Error};
use ledger_types::PublicKey;
use ledger_types::acting::role_key;
use parking_lot::RwLock;
use txfamilies::dec::AccountId;

/// One caller's key, and the signer that the settings make of it.
#[derive(Clone, Copy)]
pub(crate) struct HeldKey {
    pub(crate) key: PublicKey,
    pub(crate) signer: PublicKey,
}

#[derive(Default)]
pub(crate) struct HeldKeys(RwLock<Vec<HeldKey>>);

impl HeldKeys {
    pub(crate) fn replace(&self, keys: Vec<HeldKey>) {
        *self.0.write() = keys;
    }

    /// Whoever controls the gateway is not bound by its settings, so this adds what the ledger lets each key act for.
    pub(crate) fn accounts(&self, client: &Client) -> Result<BTreeSet<AccountId>, Error> {
        let held = self.0.read().clone();
        let keys = Vec::from_iter(BTreeSet::from_iter(held.iter().map(|held| held.key)));
        let on_ledger = client.names(&keys)?.into_iter().flat_map(signers_of);
        let configured = held.iter().flat_map(|held| [held.key, held.signer]);
        Ok(configured.chain(on_ledger).map(|signer| AccountId::of_key(&signer)).collect())
    }
}

/// The signers other than itself for which a key can act.
fn signers_of(name: KeyName) -> Vec<PublicKey> {
    let member = name.member.and_then(|member| member.parse().ok());
    match (name.kind, member) {
        (KeyKind::Member, Some(member)) => vec![member],
        (KeyKind::User, Some(member)) => name.roles.iter().map(|role| role_key(&member, role)).collect(),
        _ => Vec::new(),
    }
}
