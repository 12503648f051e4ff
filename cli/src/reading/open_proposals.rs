//! The open proposals, as a node reports them.

use anyhow::{Result, anyhow, bail};
use ledger_types::proto::families::SettingCandidate;
use ledger_types::proto::families::setting_vote::Vote;
use ledger_types::setting;
use txfamilies::settings::{decode_candidates, proposal_id, proposer_of};
use txfamilies::topology::TopologyChange;

use super::voters::Voters;
use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::output::shell_word;

pub(crate) struct OpenProposal(SettingCandidate);

impl OpenProposal {
    pub(crate) fn id(&self) -> &str {
        &self.0.proposal_id
    }

    pub(crate) fn key(&self) -> &str {
        self.0.proposal.as_ref().map_or("", |proposal| &proposal.setting)
    }

    pub(crate) fn value(&self) -> &str {
        self.0.proposal.as_ref().map_or("", |proposal| &proposal.value)
    }

    /// Why the key and the value cannot be trusted. A vote names only the id, which is their hash, so a node that showed
    /// others could get a vote for any proposal.
    pub(crate) fn id_mismatch(&self) -> Option<String> {
        let nonce = self.0.proposal.as_ref().map_or("", |proposal| &proposal.nonce);
        (self.id() != proposal_id(self.key(), self.value(), nonce)).then(|| {
            format!(
                "the id {:?} is not the hash of the proposal that the node returned. Either the node is wrong, or \
                 the proposer's client uses an unusual encoding. Check whether another member's node shows the \
                 same proposal",
                self.id()
            )
        })
    }

    /// Whether a vote for it is a vote for this value.
    pub(crate) fn is_of(&self, key: &str, value: &str) -> bool {
        let is_same_change =
            || change_in(key, value).is_some_and(|it| change_in(key, self.value()) == Some(it));
        self.key() == key && (self.value() == value || is_same_change()) && self.id_mismatch().is_none()
    }

    pub(crate) fn vote_command(&self, connection: &Connection) -> String {
        vote_command(self.id(), connection)
    }

    pub(crate) fn proposer(&self) -> &str {
        proposer_of(&self.0).unwrap_or_default()
    }

    /// The public keys that have cast this vote.
    pub(crate) fn voters(&self, vote: Vote) -> Vec<&str> {
        let records = self.0.votes.iter().filter(|record| record.vote() == vote);
        records.map(|record| record.public_key.as_str()).collect()
    }

    pub(crate) fn has_voted(&self, key: &str, accept: bool) -> bool {
        self.voters(if accept { Vote::Accept } else { Vote::Reject }).contains(&key)
    }

    /// The tally as text, for example `1 of 2 required votes`.
    pub(crate) fn tally(&self, threshold: u64) -> String {
        let against = match self.voters(Vote::Reject).len() {
            0 => String::new(),
            rejected => format!(", {rejected} against"),
        };
        format!("{} of {threshold} required votes{against}", self.voters(Vote::Accept).len())
    }
}

pub(crate) fn read(connection: &Connection) -> Result<Vec<OpenProposal>> {
    decode(read_setting(connection, setting::PROPOSALS)?)
}

/// Decodes the setting that contains the open proposals.
pub(crate) fn decode(value: Option<String>) -> Result<Vec<OpenProposal>> {
    let stored = decode_candidates(&value.unwrap_or_default()).map_err(|error| anyhow!("{error}"))?;
    Ok(stored.candidates.into_iter().map(OpenProposal).collect())
}

/// The open proposal whose id begins with `id`.
pub(crate) fn find(connection: &Connection, id: &str) -> Result<OpenProposal> {
    let mut meant = read(connection)?.into_iter().filter(|proposal| proposal.id().starts_with(id));
    match (meant.next(), meant.next()) {
        (Some(proposal), None) if !id.is_empty() => Ok(proposal),
        (Some(_), _) => bail!("several open proposals have ids that begin with {id:?}"),
        _ => bail!("there is no open proposal {id:?}; list them with `dgt proposal list`"),
    }
}

/// The topology change that a proposal contains, if any.
pub(crate) fn change_in(key: &str, value: &str) -> Option<TopologyChange> {
    TopologyChange::parse(value).ok().filter(|_| key == setting::TOPOLOGY)
}

/// An open proposal to change the committee.
pub(crate) struct OpenChange {
    id: String,
    pub(crate) change: TopologyChange,
    /// The tally as text.
    pub(crate) votes: String,
}

impl OpenChange {
    pub(crate) fn vote_command(&self, connection: &Connection) -> String {
        vote_command(&self.id, connection)
    }
}

fn vote_command(id: &str, connection: &Connection) -> String {
    format!("dgt proposal vote {} accept{}", shell_word(id), connection.flag())
}

pub(crate) fn open_changes(connection: &Connection) -> Result<Vec<OpenChange>> {
    let needed = Voters::read(connection)?.threshold;
    let open_change = |proposal: &OpenProposal| {
        let change = change_in(proposal.key(), proposal.value())?;
        Some(OpenChange { id: proposal.id().to_owned(), change, votes: proposal.tally(needed) })
    };
    Ok(read(connection)?.iter().filter_map(open_change).collect())
}
