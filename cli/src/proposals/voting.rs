//! Sends proposals, votes and withdrawals, and prints what they did.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Error, Result, anyhow, bail, ensure};
use clap::Args;
use ledger_types::{Rule, setting};
use txfamilies::settings::{CHANGED_VOTE, proposal_id, propose, proposer_nonce, vote};
use txfamilies::topology::TopologyChange;

use super::budget;
use super::checks::check_room;
use super::decided::{Decided, decide};
use super::first_call::set_up_tables;
use super::replacement;
use super::topology;
use crate::connection::client::Connection;
use crate::membership::words;
use crate::outcome::{self, Outcome};
use crate::output::printable;
use crate::parties::admin_key::AdminKey;
use crate::parties::member_ids::id_of;
use crate::reading::open_proposals::change_in;
use crate::reading::open_proposals::{self, OpenProposal, open_changes};
use crate::reading::voters::Voters;
use crate::writing::submit::BatchRejected;
use dgt::home::signing_key::SigningKey;

#[derive(Debug, Args)]
pub(crate) struct Voting {
    #[command(flatten)]
    by: AdminKey,
    /// Wait up to this many seconds for the result; 0 does not wait.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    wait: u64,
}

/// What the user did to a proposal.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Act {
    Propose,
    Accept,
    Reject,
    Withdraw,
}

/// The proposal that a transaction concerns.
struct Matter<'a> {
    id: &'a str,
    key: &'a str,
    value: &'a str,
}

impl Voting {
    /// The user's key. Fails unless it may vote.
    pub(crate) fn key(&self, connection: &Connection) -> Result<SigningKey> {
        self.by.among(connection, &Voters::read(connection)?.keys, "change settings")
    }

    pub(crate) fn key_file(&self) -> Result<PathBuf> {
        self.by.path()
    }

    pub(crate) fn wait(&self) -> Duration {
        Duration::from_secs(self.wait)
    }

    pub(crate) fn create(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        settings: &[(String, String)],
    ) -> Result<()> {
        let voters = Voters::read(connection)?;
        let signer = self.by.among(connection, &voters.keys, "change settings")?;
        check_room(connection, &voters, settings.len())?;
        // The nonce makes the proposal's id unique. Without it, a rejected value could not be proposed again.
        let proposer = id_of(connection, &signer)?.to_string();
        settings.iter().try_for_each(|(key, value)| budget::check_voter(&proposer, key, value))?;
        let nonces = settings
            .iter()
            .map(|_| Ok(proposer_nonce(&proposer, &dgt_client::new_nonce()?)))
            .collect::<Result<Vec<_>>>()?;
        let transactions =
            settings.iter().zip(&nonces).map(|((key, value), nonce)| propose(key, value, nonce));
        let decided = decide(connection, &signer, transactions, Duration::from_secs(self.wait));
        let protocol =
            settings.iter().find(|(key, _)| key == setting::PROTOCOL).map(|(_, value)| value.as_str());
        let Some(decided) = decided.map_err(|error| explain_stop(error, protocol))? else {
            return Ok(writeln!(
                out,
                "sent; check the result with `dgt proposal list` and `dgt settings list`"
            )?);
        };
        for (((key, value), nonce), decided) in settings.iter().zip(&nonces).zip(&decided) {
            let matter = Matter { id: &proposal_id(key, value, nonce), key, value };
            matter.tell(out, connection, (&signer, Act::Propose), decided, voters.needed_for(key))?;
        }
        Ok(())
    }

    /// Proposes a value, or accepts an open proposal of it. A second proposal would split the votes.
    pub(crate) fn create_or_accept(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        key: String,
        value: String,
    ) -> Result<()> {
        let Some(proposal) = open_proposals::read(connection)?.into_iter().find(|it| it.is_of(&key, &value))
        else {
            return self.create(out, connection, &[(key, value)]);
        };
        let voters = Voters::read(connection)?;
        let signer = self.by.among(connection, &voters.keys, "change settings")?;
        if !proposal.has_voted(&id_of(connection, &signer)?.to_string(), true) {
            return self.vote(out, connection, &proposal, true);
        }
        writeln!(out, "this key has already accepted {} = {}", printable(&key), printable(&value))?;
        print_next_vote(out, &proposal, voters.needed_for(&key))
    }

    pub(crate) fn vote(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        proposal: &OpenProposal,
        accept: bool,
    ) -> Result<()> {
        let voters = Voters::read(connection)?;
        let signer = self.by.among(connection, &voters.keys, "change settings")?;
        let public = id_of(connection, &signer)?.to_string();
        if accept {
            budget::check_voter(&public, proposal.key(), proposal.value())?;
        }
        // The ledger rejects the repeat, but the first vote counts.
        if accept && proposal.has_voted(&public, true) {
            outcome::declare(Outcome::AwaitingApproval);
            outcome::add("proposal_id", proposal.id());
        }
        if proposal.has_voted(&public, !accept) {
            require_changed_votes(connection, "this key has already voted, and changing a vote", &voters)?;
        }
        let act = match accept {
            true => Act::Accept,
            false if public == proposal.proposer() => Act::Withdraw,
            false => Act::Reject,
        };
        self.cast(out, connection, &signer, proposal, act, &voters)
    }

    pub(crate) fn withdraw(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        proposal: &OpenProposal,
    ) -> Result<()> {
        let voters = Voters::read(connection)?;
        require_changed_votes(connection, "withdrawing a proposal", &voters)?;
        let signer =
            self.by.among(connection, &[proposal.proposer().to_owned()], "withdraw this proposal")?;
        self.cast(out, connection, &signer, proposal, Act::Withdraw, &voters)
    }

    fn cast(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        signer: &SigningKey,
        proposal: &OpenProposal,
        act: Act,
        voters: &Voters,
    ) -> Result<()> {
        let matter = Matter { id: proposal.id(), key: proposal.key(), value: proposal.value() };
        // A withdrawal is the proposer's vote to reject, so that Sawtooth's clients can send it, too.
        let accept = act == Act::Accept;
        let is_change = proposal.has_voted(&id_of(connection, signer)?.to_string(), !accept);
        let transaction =
            vote(matter.key, matter.id, accept).with_nonce(if is_change { CHANGED_VOTE } else { "" });
        let decided = decide(connection, signer, [transaction], Duration::from_secs(self.wait));
        let protocol = (act == Act::Accept && matter.key == setting::PROTOCOL).then_some(matter.value);
        match decided.map_err(|error| explain_stop(error, protocol))? {
            Some(decided) => decided.iter().try_for_each(|it| {
                matter.tell(out, connection, (signer, act), it, voters.needed_for(matter.key))
            }),
            None => Ok(writeln!(out, "sent; check the votes with `dgt proposal list`")?),
        }
    }
}

pub(crate) fn propose_change(
    out: &mut dyn Write,
    connection: &Connection,
    change: &TopologyChange,
    how: &Voting,
) -> Result<()> {
    // Refuse to propose the same change twice, because that would split the votes.
    if let Some(open) = open_changes(connection)?.iter().find(|open| open.change == *change) {
        bail!(
            "this change is already proposed and has {}; accept it with `{}`",
            open.votes,
            open.vote_command(connection)
        );
    }
    topology::review(out, connection, change, false)?;
    how.create(out, connection, &[(setting::TOPOLOGY.to_owned(), change.to_json())])
}

fn print_next_vote(out: &mut dyn Write, proposal: &OpenProposal, threshold: u64) -> Result<()> {
    outcome::declare(Outcome::AwaitingApproval);
    outcome::add("proposal_id", proposal.id());
    writeln!(out, "{}; to accept it with another key, run", proposal.tally(threshold))?;
    Ok(writeln!(out, "  dgt proposal vote {} accept", printable(proposal.id()))?)
}

fn require_changed_votes(connection: &Connection, action: &str, voters: &Voters) -> Result<()> {
    let protocol = connection.protocol()?;
    ensure!(
        protocol.has(Rule::ChangedVotes),
        "{action} needs dgt.protocol 3, but the network runs {protocol}. Until the members raise the protocol, a \
         proposal is closed only by votes. Either {} keys must reject the proposal, or all keys must vote",
        voters.threshold
    );
    Ok(())
}

/// Adds the probable cause if the outcome of a vote for the protocol `number` is unknown.
fn explain_stop(error: Error, number: Option<&str>) -> Error {
    outcome::note_cause(&error);
    match number {
        Some(number) if !error.is::<BatchRejected>() => anyhow!(
            "{error:#}. The vote may have been counted and put {}={} into effect. A node that does not support this \
             setting stops at once, possibly before it responds. Such a node logs the reason, and continues once \
             it is upgraded",
            setting::PROTOCOL,
            printable(number)
        ),
        _ => error,
    }
}

impl Matter<'_> {
    /// Prints the status of the proposal after the user's transaction, and completes a contract's deployment.
    fn tell(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        (signer, act): (&SigningKey, Act),
        decided: &Decided,
        threshold: u64,
    ) -> Result<()> {
        let Self { id, key, value } = *self;
        let setting = match change_in(key, value) {
            Some(change) => format!("the change: {}", words::summary(&change)),
            None => replacement::summary(connection, key, value)
                .or_else(|| budget::summary(connection, key, value))
                .unwrap_or_else(|| format!("{} = {}", printable(key), printable(value))),
        };
        if let Some(open) = decided.open.iter().find(|open| open.id() == id) {
            if matches!(act, Act::Reject | Act::Withdraw) {
                let tally = open.tally(threshold);
                writeln!(out, "voted to reject {setting}")?;
                writeln!(
                    out,
                    "{tally}; it is closed when {threshold} keys have rejected it or all have voted"
                )?;
            } else {
                writeln!(
                    out,
                    "{} {setting}",
                    if act == Act::Propose { "proposed" } else { "voted to accept" }
                )?;
                print_next_vote(out, open, threshold)?;
            }
        } else if decided.is_change_agreed {
            writeln!(out, "agreed on {setting}")?;
            topology::print_awaited(out, connection, id)?;
        } else if decided.updated.iter().any(|updated| updated == key) {
            writeln!(out, "applied {setting}")?;
            set_up_tables(out, connection, signer, (key, value))?;
            replacement::advise(connection, key, value);
        } else {
            writeln!(out, "{} {setting}", if act == Act::Withdraw { "withdrew" } else { "rejected" })?;
        }
        for closed in &decided.closed {
            writeln!(out, "closed the outdated proposal {}", printable(closed))?;
        }
        Ok(())
    }
}
