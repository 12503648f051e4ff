//! The accounts as which a key can sign. The searches for a forgotten `--by` or `--as` begin with these.

use anyhow::Result;
use ledger_types::acting::role_key;
use txfamilies::dec::AccountId;

use super::lookup::Lookup;
use crate::ask::doubt;
use crate::parties::acting::Signer;
use crate::parties::users;

/// How many of a key's accounts, or of their pending orders, are looked at. Each takes requests, and anyone can open
/// accounts that name a key as an owner.
pub(super) const LOOKED_AT: usize = 100;

/// The owners that a key may be: itself, and each of its roles.
pub(super) fn own_and_role_accounts(node: Lookup<'_>, key: &Signer) -> Result<Vec<AccountId>> {
    Ok([vec![AccountId::of_key(&key.seen)], accounts_of_roles(node, key)?].concat())
}

/// With `--as`, the account that the same command would use without that flag.
pub(super) fn personal_account(key: &Signer) -> Option<AccountId> {
    key.user.as_ref().map(|_| AccountId::of_key(&key.key.public_key()))
}

/// The accounts as which the key could sign with `--as`.
fn accounts_of_roles(node: Lookup<'_>, key: &Signer) -> Result<Vec<AccountId>> {
    let Some(user) = users::record(node.0, &key.key.public_key())? else { return Ok(Vec::new()) };
    Ok(user.roles.iter().map(|role| AccountId::of_key(&role_key(&user.member, role))).collect())
}

/// A search for another payer was cut short.
pub(super) fn doubt_payer(gap: impl std::fmt::Display) -> Result<()> {
    doubt(format_args!(
        "{gap}, so dgt may have missed the order that you mean. This command uses the key's own account. To skip the \
         search, name the paying account with --by"
    ))
}
