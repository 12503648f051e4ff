//! Open proposals and the votes on them. The setting `sawtooth.settings.vote.proposals` stores them as a
//! `SettingCandidates` message in base64.
//!
//! The first vote on a proposal is its proposer's.
//!
//! A withdrawal is the proposer's vote to reject, because that needs no new payload, so Sawtooth's clients can send and
//! display it. A proposer therefore cannot vote against its proposal and leave it open.

use data_encoding::BASE64;
use ledger_types::family::{ApplyError, Context};
use ledger_types::proto::families::setting_candidate::VoteRecord;
use ledger_types::proto::families::setting_vote::Vote;
use ledger_types::proto::families::{SettingCandidate, SettingCandidates, SettingProposal};
use ledger_types::{Protocol, PublicKey, Rule, setting};
use prost::Message as _;

use super::electorate::Electorate;
use super::room::{self, Shares};
use super::{admin_keys, entries};

#[derive(Clone, Copy)]
pub(super) struct Choice {
    pub(super) accept: bool,
    /// Whether the voter means to replace an earlier vote.
    pub(super) is_change: bool,
}

/// The result of a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The votes to accept have reached the threshold.
    Accepted,
    /// The votes to reject have reached the threshold, all keys have voted without reaching a decision, or the proposer
    /// has withdrawn the proposal.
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

pub(super) struct OpenProposals {
    stored: SettingCandidates,
    protocol: Protocol,
}

impl OpenProposals {
    pub(super) fn read(context: &mut dyn Context) -> Result<Self, ApplyError> {
        let value = entries::read(context, setting::PROPOSALS)?;
        let stored = value.as_deref().map(decode_candidates).transpose()?.unwrap_or_default();
        Ok(Self { stored, protocol: context.protocol() })
    }

    pub(super) fn write(&self, context: &mut dyn Context) -> Result<(), ApplyError> {
        entries::write(context, setting::PROPOSALS, &BASE64.encode(&self.stored.encode_to_vec()))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.stored.candidates.is_empty()
    }

    /// Adds a proposal and records its proposer's vote to accept it.
    pub(super) fn open(
        &mut self,
        id: String,
        proposal: SettingProposal,
        proposer: &str,
        electorate: &Electorate,
    ) -> Result<(), ApplyError> {
        let candidates = &mut self.stored.candidates;
        if candidates.iter().any(|candidate| candidate.proposal_id == id) {
            return Err(ApplyError::invalid(format!("Duplicate proposal for \"{}\"", proposal.setting)));
        }
        let votes = vec![record(proposer, true)];
        candidates.push(SettingCandidate { proposal_id: id, proposal: Some(proposal), votes });
        if !self.protocol.has(Rule::RoomPerProposer) {
            return room::check_total(&self.stored);
        }
        let mut shares = Shares::of(electorate);
        let mut own = candidates.iter().filter(|candidate| proposer_of(candidate) == Some(proposer));
        own.try_for_each(|candidate| shares.take(proposer, candidate))
    }

    /// Records a vote, and removes the proposal if it is now decided. Returns the proposal in either case.
    pub(super) fn vote(
        &mut self,
        id: &str,
        voter: &str,
        Choice { accept, is_change }: Choice,
        electorate: &Electorate,
    ) -> Result<(Outcome, SettingProposal), ApplyError> {
        let can_change = self.protocol.has(Rule::ChangedVotes);
        let candidates = &mut self.stored.candidates;
        let place = candidates
            .iter()
            .position(|candidate| candidate.proposal_id == id)
            .ok_or_else(|| ApplyError::invalid(format!("Proposal \"{id}\" does not exist")))?;
        let candidate = &mut candidates[place];
        let replaced = replaced_by(candidate, self.protocol);
        if replaced.is_some_and(|id| id.to_string() == voter) && proposer_of(candidate) != Some(voter) {
            return Err(ApplyError::invalid("A member has no vote on the replacement of its own key"));
        }
        let voters = replaced.map(|id| admin_keys::voters(electorate, &id));
        let is_withdrawn = can_change && !accept && proposer_of(candidate) == Some(voter);
        let vote = record(voter, accept);
        match candidate.votes.iter_mut().find(|earlier| earlier.public_key == voter) {
            None => candidate.votes.push(vote),
            Some(earlier) if is_withdrawn || (can_change && is_change && *earlier != vote) => *earlier = vote,
            Some(_) => return Err(ApplyError::invalid(format!("\"{voter}\" already has voted"))),
        }
        let outcome = match voters {
            _ if is_withdrawn => Outcome::Closed,
            // Under protocol 4, the member itself may have made such a proposal, or voted on it.
            Some(voters) => tally(
                &Vec::from_iter(
                    candidate.votes.iter().filter(|it| voters.is_member(&it.public_key)).cloned(),
                ),
                &voters,
            ),
            None => tally(&candidate.votes, electorate),
        };
        let proposal = candidate.proposal.clone().unwrap_or_default();
        if outcome != Outcome::Open {
            candidates.remove(place);
        }
        Ok((outcome, proposal))
    }

    /// Closes the proposals of a key for this member, and returns their ids.
    pub(super) fn close_steps_of(&mut self, id: &PublicKey) -> Vec<String> {
        let is_of = |candidate: &mut SettingCandidate| replaced_by(candidate, self.protocol) == Some(*id);
        self.stored.candidates.extract_if(.., is_of).map(|it| it.proposal_id).collect()
    }

    /// Updates the open proposals after the setting `key` has changed. `electorate` is the one after that change.
    /// Returns the ids of the proposals that are closed by rules of protocol 3.
    pub(super) fn follow(&mut self, key: &str, electorate: &Electorate) -> Vec<String> {
        let are_keys_new = key == setting::AUTHORIZED_KEYS;
        let candidates = &mut self.stored.candidates;
        let mut closed = Vec::new();
        if self.protocol.has(Rule::StaleProposalsClose) {
            let (mut shares, protocol) = (Shares::of(electorate), self.protocol);
            let may_end_a_pair = are_keys_new || key == setting::APPROVAL_THRESHOLD;
            let mut is_outdated = |candidate: &SettingCandidate| {
                // Accepting the other proposal would silently undo this change. Proposals for the topology are exempt:
                // they name their steps, and do not replace a value.
                let is_same = |other: &SettingProposal| other.setting == key && key != setting::TOPOLOGY;
                let mut has_room = |proposer: &str| {
                    electorate.is_member(proposer) && shares.take(proposer, candidate).is_ok()
                };
                // Only a pair votes on a member's own step.
                let is_own = |id: PublicKey| proposer_of(candidate) == Some(&id.to_string());
                candidate.proposal.as_ref().is_some_and(is_same)
                    || (may_end_a_pair && replaced_by(candidate, protocol).is_some_and(is_own))
                    || (are_keys_new && !proposer_of(candidate).is_some_and(&mut has_room))
            };
            closed.extend(candidates.extract_if(.., |it| is_outdated(it)).map(|it| it.proposal_id));
        }
        if are_keys_new {
            for candidate in &mut *candidates {
                candidate.votes.retain(|vote| electorate.is_member(&vote.public_key));
            }
            candidates.retain(|candidate| candidate.votes.len() < electorate.keys.len());
        }
        closed
    }
}

/// The key that can withdraw a proposal. If a proposer lost its vote before protocol 3, the next voter takes its place.
pub fn proposer_of(candidate: &SettingCandidate) -> Option<&str> {
    candidate.votes.first().map(|vote| vote.public_key.as_str())
}

/// The member whose admin key a proposal is to replace.
fn replaced_by(candidate: &SettingCandidate, protocol: Protocol) -> Option<PublicKey> {
    Some(admin_keys::step_in(candidate.proposal.as_ref()?, protocol)?.ok()?.id)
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
    use ledger_types::proto::families::SettingProposal;
    use ledger_types::{Protocol, limits, setting};
    use prost::Message as _;

    use super::{Choice, OpenProposals, Outcome, SettingCandidates};
    use crate::settings::electorate::Electorate;
    use crate::settings::{AUTHORIZED_KEYS_MAX, OPEN_PROPOSALS, OPEN_PROPOSALS_BYTES};

    const ACCEPT: Choice = Choice { accept: true, is_change: false };

    fn keys(count: usize) -> Vec<String> {
        (0..count).map(|n| format!("{n:066}")).collect()
    }

    fn stored_bytes(ballot: &OpenProposals) -> usize {
        BASE64.encode_len(ballot.stored.encoded_len())
    }

    #[test]
    fn the_largest_ballot_fits_into_a_state_value() {
        let electorate = Electorate { threshold: AUTHORIZED_KEYS_MAX, keys: keys(AUTHORIZED_KEYS_MAX) };
        let mut ballot = OpenProposals { stored: SettingCandidates::default(), protocol: Protocol::V2 };
        for n in 0..OPEN_PROPOSALS {
            let value = "v".repeat(OPEN_PROPOSALS_BYTES / OPEN_PROPOSALS - 200);
            let proposal = SettingProposal { setting: "a".into(), value, nonce: String::new() };
            ballot.open(format!("{n:064}"), proposal, &electorate.keys[0], &electorate).unwrap();
        }
        for n in 0..OPEN_PROPOSALS {
            for voter in &electorate.keys[1..AUTHORIZED_KEYS_MAX - 1] {
                let (outcome, _) = ballot.vote(&format!("{n:064}"), voter, ACCEPT, &electorate).unwrap();
                assert_eq!(outcome, Outcome::Open);
            }
        }
        let stored = stored_bytes(&ballot);
        assert!(stored < limits::STATE_VALUE_BYTES / 3 * 2, "{stored}");
    }

    #[test]
    fn a_minority_that_fills_its_room_leaves_room_to_replace_the_keys() {
        for count in [3, 10, 40, 41, 70, AUTHORIZED_KEYS_MAX] {
            let electorate = Electorate { threshold: count / 2 + 1, keys: keys(count) };
            let (majority, minority) = electorate.keys.split_at(electorate.threshold);
            let mut ballot = OpenProposals { stored: SettingCandidates::default(), protocol: Protocol::V3 };
            let mut ids = (0..).map(|n| format!("{n:064}"));
            for proposer in minority {
                for bytes in (0..18).rev().map(|bits| 1 << bits) {
                    let id = ids.next().unwrap();
                    let proposal = SettingProposal { value: "v".repeat(bytes), ..SettingProposal::default() };
                    if ballot.open(id.clone(), proposal, proposer, &electorate).is_err() {
                        ballot.stored.candidates.pop();
                        continue;
                    }
                    for voter in minority.iter().filter(|voter| *voter != proposer) {
                        ballot.vote(&id, voter, ACCEPT, &electorate).unwrap();
                    }
                }
            }
            let id = ids.next().unwrap();
            let value = keys(AUTHORIZED_KEYS_MAX).join(",");
            let proposal =
                SettingProposal { setting: setting::AUTHORIZED_KEYS.into(), value, nonce: id.clone() };
            ballot.open(id.clone(), proposal, &majority[0], &electorate).unwrap();
            let mut outcome = Outcome::Open;
            for voter in &majority[1..] {
                assert!(stored_bytes(&ballot) < limits::STATE_VALUE_BYTES / 10 * 9, "{count} keys");
                (outcome, _) = ballot.vote(&id, voter, ACCEPT, &electorate).unwrap();
            }
            assert_eq!(outcome, Outcome::Accepted, "{count} keys");
        }
    }
}
