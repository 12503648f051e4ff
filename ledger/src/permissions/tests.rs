use std::cell::Cell;

use ledger_types::proto::families::policy::{Entry, EntryType};
use ledger_types::user::User;
use ledger_types::{Address, PublicKey, identity};
use proptest::prelude::*;

use super::key_filter::{KeyFilter, KeyRule};
use super::roles::{CACHED_ROLES, RoleCache};

/// Resolves `role` against an empty state, and returns the number of state reads that the cache made.
fn reads(cache: &mut RoleCache, role: &str) -> usize {
    let count = Cell::new(0);
    let state = |_: &Address| {
        count.set(count.get() + 1);
        Ok(None)
    };
    assert!(cache.restriction(role, &state).unwrap().is_none());
    count.get()
}

#[test]
fn absent_roles_are_read_only_once() {
    let mut cache = RoleCache::default();
    let roles = [identity::BATCH_SIGNER, &identity::family_role("intkey"), &identity::family_role("xo")];
    assert_eq!(roles.map(|role| reads(&mut cache, role)), [3, 2, 1]);
    assert_eq!(roles.map(|role| reads(&mut cache, role)), [0, 0, 0]);
}

#[test]
fn invented_families_do_not_grow_the_cache_beyond_its_limit() {
    let mut cache = RoleCache::default();
    for family in 0..CACHED_ROLES {
        reads(&mut cache, &identity::family_role(&family.to_string()));
    }
    let role = identity::family_role("one more");
    assert_eq!([reads(&mut cache, &role), reads(&mut cache, &role)], [1, 1]);
}

fn key(number: u8) -> PublicKey {
    PublicKey::Ed25519([0xa0 + number; 32])
}

/// Key 0 is a teller of member 5, and key 1 a user of member 6 without a role.
fn user(key: PublicKey) -> Option<User> {
    let (member, roles) =
        [(5, vec!["teller".into()]), (6, vec![])].into_iter().zip(0..).find(|it| self::key(it.1) == key)?.0;
    Some(User { member: self::key(member), label: Some("it".into()), roles: roles.into_iter().collect() })
}

/// Entries of groups, with the keys in each.
fn groups() -> [(String, Vec<PublicKey>); 5] {
    [
        ("member:*".into(), vec![key(0), key(1)]),
        ("member:*:teller".into(), vec![key(0)]),
        (format!("member:{}", key(6)), vec![key(1)]),
        (format!("member:{}:teller", key(5)), vec![key(0)]),
        (format!("member:{}:teller", key(6)), vec![]),
    ]
}

fn entry() -> impl Strategy<Value = Entry> {
    let keys = [key(0).to_string(), key(1).to_string(), key(2).to_string().to_uppercase(), "*".into()];
    let keys = Vec::from_iter(keys.into_iter().chain(groups().map(|(text, _)| text)));
    (0..4, prop::sample::select(keys)).prop_map(|(r#type, key)| Entry { r#type, key })
}

proptest! {
    #[test]
    fn the_first_matching_entry_decides(entries in prop::collection::vec(entry(), 0..6)) {
        let filter = KeyFilter::new(&entries);
        for key in (0..3).map(key) {
            let includes = |entry: &Entry| groups().iter().any(|(text, keys)| *text == entry.key && keys.contains(&key));
            let matching = entries.iter().filter(|entry| {
                entry.key == "*" || entry.key == key.to_string() || (entry.r#type() == EntryType::PermitKey && includes(entry))
            });
            let first = matching.map(Entry::r#type).find(|kind| *kind != EntryType::Unset);
            let permits = match filter.rule(&key) {
                KeyRule::Permit => true,
                KeyRule::DenyAfter(groups) => user(key).is_some_and(|user| filter.admits(&user, groups)),
            };
            prop_assert_eq!(permits, first == Some(EntryType::PermitKey));
        }
    }
}
