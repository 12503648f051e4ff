//! Decides whether a holder is a former member, which gets no values although the container still lists it (P11).
//!
//! Any key can be a holder, so a key without a vote is not a former member for that reason alone. The ledger's history
//! shows whether the key once had a vote. A member's id stays among the voters when its admin key is replaced.

use ledger::store::StoreError;
use ledger_types::user::{Members, Standing};
use ledger_types::{PublicKey, setting};

use super::chain::ChainView;

/// Why a holder gets no values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exclusion {
    /// The holder is a member that has left the network, or a user of such a member.
    HasLeft,
    /// The holder is neither a member nor a user, and this node lacks the earlier lists of voters.
    MayHaveLeft,
}

/// `None` if the holder may get values from this node, which stores those of `own_member`.
pub(super) fn exclusion(
    chain: ChainView<'_>,
    holder: &PublicKey,
    own_member: Option<PublicKey>,
) -> Result<Option<Exclusion>, StoreError> {
    let (voters, admin_keys) = (chain.voters()?, chain.admin_keys()?);
    let id = admin_keys.id_of(holder);
    let is_user =
        match voters.standing(&id, chain.time_ms, |address| chain.reader.state(address, chain.height))? {
            Standing::Member(_) => return Ok(None),
            Standing::Lapsed(user, _) if !voters.0.contains(&user.member) => {
                return Ok(Some(Exclusion::HasLeft));
            }
            Standing::User(_) => true,
            Standing::Lapsed(..) | Standing::Stranger => false,
        };
    // Only members get a line of admin keys, and pruning does not remove it.
    if admin_keys.is_in_a_line(&id) {
        return Ok(Some(Exclusion::HasLeft));
    }
    // Whatever this node stores, its own member already has.
    let is_own = own_member == Some(*holder);
    Ok(match has_ever_voted(chain, &id)? {
        Some(true) => Some(Exclusion::HasLeft),
        // Pruning must not restore a former member's access.
        None if !is_user && !is_own => Some(Exclusion::MayHaveLeft),
        Some(false) | None => None,
    })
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
