//! Open proposals and the votes on them. The setting `sawtooth.settings.vote.proposals` stores them as a
//! `SettingCandidates` message in base64.
//!
//! The total size of the open proposals is limited so that there is always room for another vote. Otherwise one
//! authorized key could fill the setting that stores them, and no proposal could ever be decided again.

use data_encoding::BASE64;
use ledger_types::family::{ApplyError, Context};
use ledger_types::proto::families::setting_candidate::VoteRecord;
use ledger_types::proto::families::setting_vote::Vote;
use ledger_types::proto::families::{SettingCandidate, SettingCandidates, SettingProposal};
use ledger_types::setting;
use prost::Message as _;

use super::electorate::Electorate;
use super::entries;

/// The maximum number of proposals that can be open at the same time.
pub const OPEN_PROPOSALS: usize = 32;
/// The size limit for open proposals and their votes. It is checked only when a proposal is added, so later votes may
/// push the size past it. Even with 100 votes on each of 32 proposals, the stored value stays below two thirds of the
/// limit for a state value.
pub const OPEN_PROPOSALS_BYTES: usize = 256 * 1024;

/// The result of a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The votes to accept have reached the threshold.
    Accepted,
    /// The votes to reject have reached the threshold, or all keys have voted without reaching a decision.
    Closed,
    /// More votes are needed.
    Open,
}

/// Decodes the open proposals from the setting's value.
pub fn decode_candidates(value: &str) -> Result<SettingCandidates, ApplyError> {
    let unreadable = || ApplyError::invalid(format!("Cannot decode {}", setting::PROPOSALS));
    let bytes = BASE64.decode(value.as_bytes()).map_err(|_| unreadable())?;
    SettingCandidates::decode(bytes.as_slice()).map_err(|_| unreadable())
}

pub(super) struct OpenProposals(SettingCandidates);

impl OpenProposals {
    pub(super) fn read(context: &mut dyn Context) -> Result<Self, ApplyError> {
        let value = entries::read(context, setting::PROPOSALS)?;
        value.map_or_else(|| Ok(SettingCandidates::default()), |value| decode_candidates(&value)).map(Self)
    }

    pub(super) fn write(&self, context: &mut dyn Context) -> Result<(), ApplyError> {
        entries::write(context, setting::PROPOSALS, &BASE64.encode(&self.0.encode_to_vec()))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.candidates.is_empty()
    }

    /// Adds a proposal and records its proposer's vote to accept it.
    pub(super) fn open(
        &mut self,
        id: String,
        proposal: SettingProposal,
        proposer: &str,
    ) -> Result<(), ApplyError> {
        if self.0.candidates.iter().any(|candidate| candidate.proposal_id == id) {
            return Err(ApplyError::invalid(format!("Duplicate proposal for \"{}\"", proposal.setting)));
        }
        let votes = vec![record(proposer, true)];
        self.0.candidates.push(SettingCandidate { proposal_id: id, proposal: Some(proposal), votes });
        if self.0.candidates.len() > OPEN_PROPOSALS || self.0.encoded_len() > OPEN_PROPOSALS_BYTES {
            return Err(ApplyError::invalid(format!(
                "open proposals may be at most {OPEN_PROPOSALS} and {OPEN_PROPOSALS_BYTES} bytes"
            )));
        }
        Ok(())
    }

    /// Adds a vote, and removes the proposal if it is now decided. Returns the proposal in either case.
    pub(super) fn vote(
        &mut self,
        id: &str,
        voter: &str,
        accept: bool,
        electorate: &Electorate,
    ) -> Result<(Outcome, SettingProposal), ApplyError> {
        let candidates = &mut self.0.candidates;
        let place = candidates
            .iter()
            .position(|candidate| candidate.proposal_id == id)
            .ok_or_else(|| ApplyError::invalid(format!("Proposal \"{id}\" does not exist")))?;
        let votes = &mut candidates[place].votes;
        if votes.iter().any(|vote| vote.public_key == voter) {
            return Err(ApplyError::invalid(format!("\"{voter}\" already has voted")));
        }
        votes.push(record(voter, accept));
        let outcome = tally(votes, electorate);
        let proposal = candidates[place].proposal.clone().unwrap_or_default();
        if outcome != Outcome::Open {
            candidates.remove(place);
        }
        Ok((outcome, proposal))
    }

    /// Updates the open proposals after the authorized keys have changed. Removes votes from keys that are no longer
    /// authorized, then closes proposals on which every authorized key has voted.
    pub(super) fn adopt(&mut self, electorate: &Electorate) {
        for candidate in &mut self.0.candidates {
            candidate.votes.retain(|vote| electorate.is_member(&vote.public_key));
        }
        self.0.candidates.retain(|candidate| candidate.votes.len() < electorate.keys.len());
    }
}

fn record(voter: &str, accept: bool) -> VoteRecord {
    let vote = if accept { Vote::Accept } else { Vote::Reject };
    VoteRecord { public_key: voter.to_owned(), vote: vote.into() }
}

fn tally(votes: &[VoteRecord], electorate: &Electorate) -> Outcome {
    let accepted = votes.iter().filter(|record| record.vote() == Vote::Accept).count();
    let rejected = votes.len() - accepted;
    if accepted >= electorate.threshold {
        Outcome::Accepted
    } else if rejected >= electorate.threshold || votes.len() >= electorate.keys.len() {
        Outcome::Closed
    } else {
        Outcome::Open
    }
}

#[cfg(test)]
mod tests {
    use data_encoding::BASE64;
    use ledger_types::limits;
    use ledger_types::proto::families::SettingProposal;
    use prost::Message as _;

    use super::{OPEN_PROPOSALS, OPEN_PROPOSALS_BYTES, OpenProposals, Outcome, SettingCandidates};
    use crate::settings::AUTHORIZED_KEYS_MAX;
    use crate::settings::electorate::Electorate;

    #[test]
    fn the_largest_ballot_fits_into_a_state_value() {
        let keys: Vec<String> = (0..AUTHORIZED_KEYS_MAX).map(|n| format!("{n:066}")).collect();
        let electorate = Electorate { threshold: keys.len(), keys };
        let mut ballot = OpenProposals(SettingCandidates::default());
        for n in 0..OPEN_PROPOSALS {
            let value = "v".repeat(OPEN_PROPOSALS_BYTES / OPEN_PROPOSALS - 200);
            let proposal = SettingProposal { setting: "a".into(), value, nonce: String::new() };
            ballot.open(format!("{n:064}"), proposal, &electorate.keys[0]).unwrap();
        }
        for n in 0..OPEN_PROPOSALS {
            for voter in &electorate.keys[1..AUTHORIZED_KEYS_MAX - 1] {
                let (outcome, _) = ballot.vote(&format!("{n:064}"), voter, true, &electorate).unwrap();
                assert_eq!(outcome, Outcome::Open);
            }
        }
        let stored = BASE64.encode_len(ballot.0.encoded_len());
        assert!(stored < limits::STATE_VALUE_BYTES / 3 * 2, "{stored}");
    }
}
