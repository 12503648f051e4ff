//! Decides whether a holder is a former member, which gets no values although the container still lists it (P11).
//!
//! Any key can be a holder, so a key without a vote is not a former member for that reason alone. The ledger must show
//! that the key once had a vote. A member's id stays among the voters when its admin key is replaced.

use ledger::store::StoreError;
use ledger_types::identity::{
    ANY_KEY, DEFAULT_POLICY, TRANSACTOR, policy_address, policy_of, role_address, role_of,
};
use ledger_types::proto::families::policy::EntryType;
use ledger_types::user::{Members, Standing};
use ledger_types::{PublicKey, setting};

use super::chain::ChainView;

/// Whether the holder is a member that has left the network, or a user of such a member.
pub(super) fn has_left(chain: ChainView<'_>, holder: &PublicKey) -> Result<bool, StoreError> {
    let (voters, admin_keys) = (chain.voters()?, chain.admin_keys()?);
    let id = admin_keys.id_of(holder);
    let is_user =
        match voters.standing(&id, chain.time_ms, |address| chain.reader.state(address, chain.height))? {
            Standing::Member(_) => return Ok(false),
            Standing::Lapsed(user, _) if !voters.0.contains(&user.member) => return Ok(true),
            Standing::User(_) => true,
            Standing::Lapsed(..) | Standing::Stranger => false,
        };
    // Only members get a line of admin keys, and pruning does not remove it.
    if admin_keys.is_in_a_line(&id) {
        return Ok(true);
    }
    match has_ever_voted(chain, &id)? {
        Some(has_voted) => Ok(has_voted),
        // Pruning must not restore a former member's access. In a closed network, such a key can no longer write.
        None => Ok(!is_user && !permits_stranger(chain, &id)?),
    }
}

/// `None` if the key is in none of the lists of voters that this node still has, but older lists are pruned.
fn has_ever_voted(chain: ChainView<'_>, key: &PublicKey) -> Result<Option<bool>, StoreError> {
    let (address, mut height) = (setting::address(setting::AUTHORIZED_KEYS), chain.height);
    while let Some(change) = chain.reader.revision(&address, height)? {
        let list = change.value.and_then(|value| setting::value_of(setting::AUTHORIZED_KEYS, &value));
        if Members::parse(&list.unwrap_or_default()).0.contains(key) {
            return Ok(Some(true));
        }
        if change.height == 0 {
            return Ok(Some(false));
        }
        height = change.height - 1;
    }
    Ok(None)
}

/// Whether the network's policy lets a key write that is neither a member nor a user.
fn permits_stranger(chain: ChainView<'_>, key: &PublicKey) -> Result<bool, StoreError> {
    let role = chain.reader.state(&role_address(TRANSACTOR), chain.height)?;
    let name = match role.and_then(|value| role_of(TRANSACTOR, &value)) {
        Some(role) => role.policy_name,
        None => DEFAULT_POLICY.to_owned(),
    };
    let policy = chain.reader.state(&policy_address(&name), chain.height)?;
    let Some(policy) = policy.and_then(|value| policy_of(&name, &value)) else { return Ok(true) };
    let key = key.to_string();
    let entry = policy.entries.iter().find(|entry| entry.key == key || entry.key == ANY_KEY);
    Ok(entry.is_some_and(|entry| entry.r#type() == EntryType::PermitKey))
}
