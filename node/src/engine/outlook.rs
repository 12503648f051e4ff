//! What a stopped node's files show about its votes, for `dgt doctor`.

use anyhow::{Context as _, Result};
use consensus::Record;
use consensus::guard::{Standing, Start};
use ledger_types::Lineage;

use super::halt::HaltFile;
use super::vote_generation::{VoteGeneration, last_ran_before_rollback};
use super::vote_store::{host, is_guarded};
use crate::home::{Home, unused};
use crate::votes::load;

/// How the vote store relates to the votes that the node has cast under the current network id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OwnVotes {
    /// The node has not run since the vote store was last written.
    Complete,
    /// Nothing shows whether the node has run. A start assumes that it has not.
    Blank,
    /// The vote store and `keys` are copies from the same moment.
    Moved,
    /// Votes may be missing, but the files do not show that the node has run since they were saved.
    Restored,
    /// The files prove that the node ran while or after the vote store was saved.
    Outdated,
    Damaged,
}

/// `has_store` says whether the folder has a readable vote store of this network.
pub(crate) fn own_votes(home: &Home, lineage: &Lineage, has_store: bool) -> Result<OwnVotes> {
    let (file, network_id) = (home.vote_generation_file(), lineage.current());
    let unused = if last_ran_before_rollback(&file, lineage) { OwnVotes::Complete } else { OwnVotes::Blank };
    if !has_store {
        return Ok(VoteGeneration::last(&file, network_id)?.map_or(unused, |_| OwnVotes::Outdated));
    }
    let (votes, _) = unused::votes(&home.data())?;
    let host = host(&votes, &file, network_id, true)?;
    let loaded = load(&votes).context("loading the vote store")?;
    let stored = loaded.incarnation();
    let has_votes = loaded.records.iter().any(|record| !matches!(record, Record::Incarnation(_)));
    let has_guard = loaded.records.iter().any(is_guarded);
    // A backup of a running node has a blank nonce, and so has a restored incremental backup. A copy that is guarded
    // before its first start was built from an older vote store, as by the restore of a backup from before a rollback.
    let was_running = stored.is_some_and(|incarnation| {
        incarnation.nonce == [0; 16] || (has_guard && incarnation.nonce[8..] != host.store_id)
    });
    let has_later_start =
        host.file.is_some_and(|last| stored.is_none_or(|stored| last.counter > stored.counter));
    Ok(match Start::new(stored, has_votes, &host).standing {
        _ if !loaded.damaged.is_empty() => OwnVotes::Damaged,
        _ if was_running || has_later_start => OwnVotes::Outdated,
        _ if has_guard => OwnVotes::Restored,
        Standing::Current => OwnVotes::Complete,
        Standing::Copied => OwnVotes::Moved,
        Standing::Unproven if host.file.is_some() => OwnVotes::Complete,
        Standing::Unproven if stored.is_none() => unused,
        Standing::Unproven => OwnVotes::Blank,
        Standing::Old | Standing::Observer | Standing::Trusted => OwnVotes::Restored,
    })
}

/// An unreadable proof of a halt counts too, because it also prevents a start.
pub(crate) fn is_halted(home: &Home, lineage: &Lineage) -> bool {
    HaltFile::new(&home.keys(), lineage.current()).check().is_err()
}
