//! A set without a vote would make a validator look like one that has never voted, and it could sign twice.

use std::path::Path;

use anyhow::Result;
use consensus::RecordKey;
use consensus::record::ARCHIVE_TAG;
use genesis::Genesis;

use crate::local::place::committee_in;
use dgt::home::vote_keys::VoteKeys;
use dgt::home::{Home, unused};

/// The operator decides: if all validators were restored from such sets, none could tell the others how far they have voted.
pub(super) fn problem(staged: &Path, home: Option<&Home>, genesis: &Genesis) -> Result<Option<String>> {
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
    let problem = "the backup contains no vote, so the node will assume that it has never voted. If the node has voted since \
         the backup, run `dgt next-start --restored` before you start it, or it may sign conflicting votes";
    Ok((is_validator && committee.validators().count() > 1).then(|| problem.to_owned()))
}
