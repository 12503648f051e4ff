//! Limits on open proposals. They are all stored in one state value, which must keep room for further votes.

use std::collections::BTreeMap;

use ledger_types::family::ApplyError;
use ledger_types::proto::families::{SettingCandidate, SettingCandidates};
use prost::Message;

use super::electorate::Electorate;

/// The maximum number of open proposals: of each key from protocol 3 on, and of all keys together before.
pub const OPEN_PROPOSALS: usize = 32;
/// The size limit for open proposals and their votes before protocol 3. It is checked only when a proposal is added, so
/// later votes may push the size past it. Even with 100 votes on each of 32 proposals, the stored value stays below two
/// thirds of the limit for a state value.
pub const OPEN_PROPOSALS_BYTES: usize = 256 * 1024;

/// The room that the keys share equally. In base64 it takes five sixths of a state value.
const SHARED_BYTES: usize = 640 * 1024;
/// The smallest share, enough to propose the longest list of authorized keys. More than 40 such shares exceed
/// [`SHARED_BYTES`], but the keys that could do harm with that are fewer than half, and their shares still fit.
const LEAST_SHARE_BYTES: usize = 16 * 1024;
/// The encoded size of a vote with the longest kind of key.
const VOTE_BYTES: usize = 72;
/// The encoded size of a proposal's id, and of the fields around the proposal.
const FRAME_BYTES: usize = 74;

/// The limit before protocol 3, which one key can use up.
pub(super) fn check_total(all: &SettingCandidates) -> Result<(), ApplyError> {
    if all.candidates.len() > OPEN_PROPOSALS || all.encoded_len() > OPEN_PROPOSALS_BYTES {
        return Err(ApplyError::invalid(format!(
            "open proposals may be at most {OPEN_PROPOSALS} and {OPEN_PROPOSALS_BYTES} bytes"
        )));
    }
    Ok(())
}

/// Counts how much of its room each key uses.
pub(super) struct Shares {
    keys: usize,
    /// The number of proposals and their bytes, by proposer.
    used: BTreeMap<String, (usize, usize)>,
}

impl Shares {
    pub(super) fn of(electorate: &Electorate) -> Self {
        Self { keys: electorate.keys.len().max(1), used: BTreeMap::new() }
    }

    /// Counts a proposal, with room for the votes of all keys, unless it exceeds its proposer's share.
    pub(super) fn take(&mut self, proposer: &str, candidate: &SettingCandidate) -> Result<(), ApplyError> {
        let share = (SHARED_BYTES / self.keys).max(LEAST_SHARE_BYTES);
        let proposal = candidate.proposal.as_ref().map_or(0, Message::encoded_len);
        let needed = FRAME_BYTES + proposal + self.keys * VOTE_BYTES;
        let (count, bytes) = self.used.entry(proposer.to_owned()).or_default();
        if *count >= OPEN_PROPOSALS || *bytes + needed > share {
            return Err(ApplyError::invalid(format!(
                "The open proposals of one key may be at most {OPEN_PROPOSALS} and {share} bytes, including votes"
            )));
        }
        *count += 1;
        *bytes += needed;
        Ok(())
    }
}
