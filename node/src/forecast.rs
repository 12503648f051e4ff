//! Predicts from a stopped node's files whether it will vote after its next start.

use anyhow::Result;
use ledger::store::ConsensusFile;
use ledger_types::topology::NetKey;
use ledger_types::{Lineage, NetworkId, Topology, ValidatorId};

use crate::engine::{self, OwnVotes};
use crate::home::declared_start::DeclaredStart;
use crate::home::node_keys::{self, ed25519};
use crate::home::vote_keys::VoteKeys;
use crate::home::{Home, names};
use crate::reason::SEE_DOCTOR;
use crate::validator::{founder, reached};

/// What a stopped node's files show about its votes, without a prediction.
#[derive(Clone, Copy, Debug)]
pub struct VoteOutlook {
    pub votes: OwnVotes,
    pub is_halted: bool,
    /// The newest epoch that `keys` records.
    pub reached_epoch: u64,
}

impl VoteOutlook {
    /// `has_store` says whether the folder has a readable vote store of this network, which no process is using.
    ///
    /// # Errors
    /// If the vote store or a file in `keys` is unreadable.
    pub fn read(home: &Home, lineage: &Lineage, has_store: bool) -> Result<Self> {
        Ok(Self {
            votes: engine::own_votes(home, lineage, has_store)?,
            is_halted: engine::is_halted(home, lineage),
            reached_epoch: reached::read(home, lineage.current())?,
        })
    }
}

/// Returns `None` if the node will vote right after its next start, or the reason why it will not. `committee` is the
/// newest in its blocks, that of `epoch`.
///
/// # Errors
/// Fails if the node would refuse to start.
pub fn foresee(
    votes: &ConsensusFile,
    home: &Home,
    network_id: NetworkId,
    epoch: u64,
    committee: &Topology,
) -> Result<Option<String>> {
    let of_votes = engine::foresee(votes, home, network_id, committee)?;
    let Some((place, has_key)) = seat(home, committee) else { return Ok(of_votes) };
    let name = names::both(committee, place);
    let are_keys_newer = reached::read(home, network_id)? > epoch;
    let is_alone = committee.validators().nth(1).is_none();
    let of_keys = match (are_keys_newer, has_key) {
        // It fetches the later blocks from its peers, and then needs only its newest key.
        (true, _) if !is_alone => return Ok(of_votes),
        (false, true) if is_alone && needs_consent(votes, home, network_id)? => {
            return Ok(Some(founder::OLD_COPIES.to_owned()));
        }
        (false, true) => return Ok(of_votes),
        (true, true) => {
            "this node does not continue from its stored blocks, because the committee has changed since \
                         these blocks, for example by a key rotation"
                .to_owned()
        }
        (true, false) => format!(
            "this node cannot continue from these blocks, because they list an old vote key for {name}. That key was \
             deleted after a rotation, for example by `dgt rotate --forget`"
        ),
        (false, false) => format!(
            "the vote key in {} is not the one that these blocks list for {name}. If the keys were saved before a \
             rotation, this node cannot vote",
            home.keys().display(),
        ),
    };
    // The keys come first: nothing that helps against old votes would make this node vote.
    Ok(Some(format!("{of_keys}. {SEE_DOCTOR}")))
}

fn needs_consent(votes: &ConsensusFile, home: &Home, network_id: NetworkId) -> Result<bool> {
    let history = engine::vote_history(votes, home, network_id)?;
    Ok(founder::needs_consent(history, home, DeclaredStart::read(home)?.operator()))
}

/// The place of the folder's net key, and whether the folder has a listed vote key. Missing and unreadable keys are
/// reported by those who need them.
fn seat(home: &Home, committee: &Topology) -> Option<(ValidatorId, bool)> {
    let net_key = ed25519(&node_keys::read(home, "net").ok()??).ok()?;
    let place = committee.find_by_net_key(&NetKey(net_key))?;
    let keys = VoteKeys::read(home).ok().filter(|keys| keys.current().is_some())?;
    Some((place, keys.seat_in(committee).is_some()))
}
