//! Sends proposals, votes and withdrawals, and prints what they did.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Error, Result, anyhow, ensure};
use clap::Args;
use ledger_types::{Rule, setting};
use txfamilies::settings::{CHANGED_VOTE, proposal_id, propose, proposer_nonce, vote};

use super::budget;
use super::checks::check_room;
use super::decided::{Decided, decide};
use super::first_call::set_up_tables;
use super::replacement;
use super::topology;
use crate::connection::client::Connection;
use crate::membership::words;
use crate::outcome::{self, Outcome, Report};
use crate::output::printable;
use crate::parties::admin_key::AdminKey;
use crate::parties::member_ids::id_of;
use crate::reading::open_proposals::change_in;
use crate::reading::open_proposals::{self, OpenProposal};
use crate::reading::voters::Voters;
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
    ) -> Result<Report> {
        let voters = Voters::read(connection)?;
        let signer = self.by.among(connection, &voters.keys, "change settings")?;
        check_room(connection, &voters, settings)?;
        // The nonce makes the proposal's id unique. Without it, a rejected value could not be proposed again.
        let proposer = id_of(connection, &signer)?.to_string();
        let nonces = settings
            .iter()
            .map(|_| Ok(proposer_nonce(&proposer, &dgt_client::new_nonce()?)))
            .collect::<Result<Vec<_>>>()?;
        let transactions =
            settings.iter().zip(&nonces).map(|((key, value), nonce)| propose(key, value, nonce));
        let decided = decide(out, connection, &signer, transactions, self.wait());
        let protocol =
            settings.iter().find(|(key, _)| key == setting::PROTOCOL).map(|(_, value)| value.as_str());
        let Some(decided) = decided.map_err(|error| explain_stop(error, protocol))? else {
            writeln!(out, "sent; check the result with `dgt proposal list` and `dgt settings list`")?;
            return Ok(Report::default());
        };
        let mut report = Report::default();
        for (((key, value), nonce), decided) in settings.iter().zip(&nonces).zip(&decided) {
            let matter = Matter { id: &proposal_id(key, value, nonce), key, value };
            report = matter
                .tell(out, connection, (&signer, Act::Propose), decided, voters.needed_for(key))?
                .or(report);
        }
        Ok(report)
    }

    /// Proposes a value, or accepts an open proposal of it. A second proposal would split the votes.
    ///
    /// # Errors
    /// Also if this vote is the last one, and too many of the others are against the value.
    pub(crate) fn create_or_accept(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        key: String,
        value: String,
    ) -> Result<Report> {
        let Some(proposal) =
            open_proposals::read(connection)?.into_iter().find(|open| open.is_of(&key, &value))
        else {
            return self.create(out, connection, &[(key, value)]);
        };
        let report = self.send_vote(out, connection, &proposal, true)?;
        if report.outcome() == Some(Outcome::Rejected) {
            return Err(report.failing(anyhow!("rejected: all keys have voted, and too few have accepted")));
        }
        Ok(report)
    }

    /// Succeeds if the vote counts, whatever becomes of the proposal.
    pub(crate) fn vote(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        proposal: &OpenProposal,
        accept: bool,
    ) -> Result<Report> {
        let report = self.send_vote(out, connection, proposal, accept)?;
        Ok(if report.outcome() == Some(Outcome::Rejected) { Report::default() } else { report })
    }

    fn send_vote(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        proposal: &OpenProposal,
        accept: bool,
    ) -> Result<Report> {
        let voters = Voters::read(connection)?;
        let signer = self.by.among(connection, &voters.keys, "change settings")?;
        let public = id_of(connection, &signer)?.to_string();
        // The ledger would reject the repeat, but the first vote counts.
        if proposal.has_voted(&public, accept) {
            return print_earlier_vote(out, proposal, accept, &voters);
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
    ) -> Result<Report> {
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
    ) -> Result<Report> {
        let matter = Matter { id: proposal.id(), key: proposal.key(), value: proposal.value() };
        // A withdrawal is the proposer's vote to reject, so that Sawtooth's clients can send it, too.
        let accept = act == Act::Accept;
        let is_change = proposal.has_voted(&id_of(connection, signer)?.to_string(), !accept);
        let transaction =
            vote(matter.key, matter.id, accept).with_nonce(if is_change { CHANGED_VOTE } else { "" });
        let decided = decide(out, connection, signer, [transaction], self.wait());
        let protocol = (act == Act::Accept && matter.key == setting::PROTOCOL).then_some(matter.value);
        let decided = decided.map_err(|error| explain_stop(error, protocol))?;
        let Some([decided]) = decided.as_deref() else {
            writeln!(out, "sent; check the votes with `dgt proposal list`")?;
            return Ok(Report::default());
        };
        matter.tell(out, connection, (signer, act), decided, voters.needed_for(matter.key))
    }
}

/// Reports a vote that the user's key has cast before.
pub(super) fn print_earlier_vote(
    out: &mut dyn Write,
    proposal: &OpenProposal,
    accept: bool,
    voters: &Voters,
) -> Result<Report> {
    let setting = format!("{} = {}", printable(proposal.key()), printable(proposal.value()));
    if !accept {
        writeln!(out, "this key has already voted to reject {setting}")?;
        return Ok(Report::of(Outcome::Unchanged));
    }
    writeln!(out, "this key has already accepted {setting}")?;
    print_next_vote(out, proposal, voters.needed_for(proposal.key()))
}

fn print_next_vote(out: &mut dyn Write, proposal: &OpenProposal, threshold: u64) -> Result<Report> {
    writeln!(out, "{}; to accept it with another key, run", proposal.tally(threshold))?;
    writeln!(out, "  dgt proposal vote {} accept", printable(proposal.id()))?;
    Ok(Report::of(Outcome::AwaitingApproval).with("proposal_id", proposal.id()))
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
    let Some(number) = number else { return error };
    if !outcome::may_have_effect() {
        return error;
    }
    let cause = format!(
        "The vote may have been counted and put {}={} into effect. A node that does not support this setting stops \
         at once, possibly before it responds. Such a node logs the reason, and continues once it is upgraded",
        setting::PROTOCOL,
        printable(number)
    );
    Report::default().and(cause).failing(error)
}

impl Matter<'_> {
    /// Prints the status of the proposal after the user's transaction, and completes a contract's deployment. The
    /// outcome is `rejected` if the proposal has failed although the user has accepted it.
    fn tell(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        (signer, act): (&SigningKey, Act),
        decided: &Decided,
        threshold: u64,
    ) -> Result<Report> {
        let Self { id, key, value } = *self;
        let setting = match change_in(key, value) {
            Some(change) => format!("the change: {}", words::summary(&change)),
            None => replacement::summary(connection, key, value)
                .or_else(|| budget::summary(connection, key, value))
                .unwrap_or_else(|| format!("{} = {}", printable(key), printable(value))),
        };
        let mut report = Report::default();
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
                report = print_next_vote(out, open, threshold)?;
            }
        } else if decided.is_change_agreed {
            writeln!(out, "agreed on {setting}")?;
            topology::print_awaited(out, connection, id)?;
        } else if decided.updated.iter().any(|updated| updated == key) {
            writeln!(out, "applied {setting}")?;
            set_up_tables(out, connection, signer, (key, value))?;
            report = replacement::advise(connection, key, value);
        } else {
            writeln!(out, "{} {setting}", if act == Act::Withdraw { "withdrew" } else { "rejected" })?;
            if act == Act::Accept {
                // The receipt shows the proposal's end, which the vote's own commit must not hide.
                report = Report::of(Outcome::Rejected).id_checked();
            }
        }
        for closed in &decided.closed {
            writeln!(out, "closed the outdated proposal {}", printable(closed))?;
        }
        Ok(report)
    }
}
