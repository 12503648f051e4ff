//! A set without a vote would make a validator look like one that has never voted, and it could sign twice.

use std::path::Path;

use anyhow::Result;
use consensus::record::ARCHIVE_TAG;
use consensus::{Record, RecordKey};
use genesis::Genesis;
use ledger::store::epochs;

use crate::place::committee_in;
use dgt::clusters::has_spare;
use dgt::home::vote_keys::VoteKeys;
use dgt::home::{Home, unused};

/// Marks such a set's staged vote store as outdated, so that the node asks its peers, as after any other restore.
/// Returns a warning instead if the peers could never answer.
pub(super) fn guard(staged: &Path, home: Option<&Home>, genesis: &Genesis) -> Result<Option<String>> {
    // That file shows whether the node has run since.
    if home.is_some_and(|home| home.vote_generation_file().exists()) {
        return Ok(None);
    }
    let (votes, _) = unused::votes(staged)?;
    let committee = committee_in(staged, genesis)?;
    let is_validator = match &votes.only_records_below(ARCHIVE_TAG)?.sound[..] {
        [(key, _)] if *key == RecordKey::Incarnation.encode() => true,
        // A replica's set, which a validator can restore, too.
        [] => home.is_some_and(|home| VoteKeys::read(home).is_ok_and(|it| it.seat_in(&committee).is_some())),
        _ => return Ok(None),
    };
    if !is_validator || committee.validators().count() == 1 {
        return Ok(None);
    }
    if !has_spare(&committee) {
        return Ok(Some(
            "the set has no vote, so the node takes itself for new. If it has voted since the backup, it may sign \
             twice: then run `dgt next-start --restored` before you start it"
                .to_owned(),
        ));
    }
    let epoch = epochs::newest_in(staged)?.map_or(0, |epoch| epoch.number);
    let guard = Record::Guard { epoch, bound: None };
    votes.write(&[(guard.key().encode(), Some(guard.value()))])?;
    Ok(None)
}
