//! Finds what is behind two kinds of hashes: the key of a role, and the account of a user or a role.
//!
//! The state has neither, so they are derived from the users' records. Each record is read once.

use std::collections::BTreeMap;

use ledger::Reader;
use ledger::reader::{ReadError, ValueWalk};
use ledger_types::acting::role_key;
use ledger_types::user::{NAMESPACE, UserRecord};
use ledger_types::{Address, PublicKey};
use parking_lot::Mutex;
use txfamilies::dec::AccountId;

/// How many records or blocks one request reads. The next request goes on from there.
const STEPS: usize = 20_000;
/// How many users and roles are remembered. Further ones are not found.
const REMEMBERED: usize = 200_000;

#[derive(Default)]
pub(crate) struct Preimages(Mutex<Index>);

#[derive(Default)]
struct Index {
    walk: Option<ValueWalk>,
    /// The member's id and the role, by the role's key.
    roles: BTreeMap<PublicKey, (PublicKey, String)>,
    keys: BTreeMap<AccountId, PublicKey>,
}

impl Preimages {
    /// Takes a bounded number of steps towards the head.
    pub(crate) fn advance(&self, reader: &Reader) -> Result<(), ReadError> {
        let Index { walk, roles, keys } = &mut *self.0.lock();
        let edge = |digit: &str| {
            Address::from_parts(NAMESPACE, &digit.repeat(64)).expect("invariant: these are 70 hex digits")
        };
        let walk = walk.get_or_insert_with(|| ValueWalk::new(reader, edge("0")..=edge("f")));
        walk.advance(reader, reader.head().height, STEPS, |_, value| {
            if keys.len() < REMEMBERED
                && let Some(user) = UserRecord::decode(value)
            {
                keys.insert(AccountId::of_key(&user.key), user.key);
                for role in user.roles {
                    roles.entry(role_key(&user.member, &role)).or_insert_with_key(|key| {
                        keys.insert(AccountId::of_key(key), *key);
                        (user.member, role)
                    });
                }
            }
            true
        })
    }

    /// The member's id and the role.
    pub(crate) fn role(&self, key: &PublicKey) -> Option<(PublicKey, String)> {
        self.0.lock().roles.get(key).cloned()
    }

    pub(crate) fn key(&self, account: &AccountId) -> Option<PublicKey> {
        self.0.lock().keys.get(account).copied()
    }
}
