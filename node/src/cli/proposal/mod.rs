//! `dgt proposal`: proposes new values for the network's settings and votes on them, like `sawset proposal`.

mod decided;
mod topology;
mod voter;

use std::io::Write;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use clap::{Args, Subcommand, ValueEnum};
use ledger_types::proto::families::setting_vote::Vote;
use ledger_types::proto::families::{SettingCandidate, SettingCandidates};
use ledger_types::{Protocol, setting};
use txfamilies::UnsignedTransaction;
use txfamilies::settings::{decode_candidates, proposal_id, propose, vote};
use txfamilies::topology::TopologyChange;

use self::decided::{Decided, decide};
use self::topology::change_in;
use self::voter::Voters;
use super::admin_key::AdminKey;
use super::client::Connection;
use super::membership::words;
use super::output::{Cell, Column, Format, List, ListStyle, Row, printable, shell_word};
use super::settings::read_setting;
use super::submit::nonce;

/// The version that both releases before protocol 3 report.
const UP_TO_PROTOCOL_2: &str = "0.1.0";

const COLUMNS: &[Column] = &[
    Column { key: "proposal_id", heading: "PROPOSAL_ID" },
    Column { key: "key", heading: "KEY" },
    Column { key: "value", heading: "VALUE" },
    Column { key: "accept", heading: "ACCEPT" },
    Column { key: "reject", heading: "REJECT" },
    Column { key: "needed", heading: "NEEDED" },
];

#[derive(Debug, Args)]
pub(super) struct Proposal {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Propose new values for settings and vote to accept them. Either all proposals are created or none is.
    Create {
        /// The new settings. `dgt settings list` shows the keys.
        #[arg(required = true, value_name = "KEY=VALUE", value_parser = key_and_value)]
        settings: Vec<(String, String)>,
        #[command(flatten)]
        how: Voting,
        #[command(flatten)]
        checks: VoteChecks,
    },
    /// List the open proposals.
    List {
        /// List only proposals for settings with this prefix.
        #[arg(long, default_value = "", value_name = "PREFIX")]
        filter: String,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Vote on a proposal.
    Vote {
        /// The proposal's id, or a prefix of it.
        proposal_id: String,
        /// Your vote.
        vote: Answer,
        #[command(flatten)]
        how: Voting,
        #[command(flatten)]
        checks: VoteChecks,
    },
}

#[derive(Debug, Args)]
pub(super) struct Voting {
    #[command(flatten)]
    by: AdminKey,
    /// Wait up to this many seconds for the result; 0 does not wait.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    wait: u64,
}

#[derive(Debug, Args)]
struct VoteChecks {
    /// Skip two safety checks. With this flag, you can vote for execution rules (dgt.protocol) that this version does
    /// not support; nodes that do not support them will stop. You can also vote to remove a validator even if the
    /// evidence against it is invalid.
    #[arg(long)]
    force: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Answer {
    Accept,
    Reject,
}

fn key_and_value(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err("expected KEY=VALUE".to_owned()),
    }
}

impl Proposal {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let connection = &self.connection;
        match self.command {
            Command::Create { settings, how, checks } => {
                settings.iter().try_for_each(|(key, value)| checks.check(out, connection, key, value))?;
                create(out, connection, &settings, &how)
            }
            Command::List { filter, style } => list(out, connection, &filter, style),
            Command::Vote { proposal_id, vote, how, checks } => {
                answer(out, connection, &proposal_id, vote, &how, &checks)
            }
        }
    }
}

impl VoteChecks {
    /// Checks a proposal before the user votes to accept it.
    fn check(&self, out: &mut dyn Write, connection: &Connection, key: &str, value: &str) -> Result<()> {
        warn_if_mistyped(key);
        match change_in(key, value) {
            Some(change) => topology::review(out, connection, &change, self.force),
            None => self.check_protocol(connection, key, value),
        }
    }

    /// Refuses a value of `dgt.protocol` that this build does not support. If that value were adopted, nodes running
    /// this build would stop, and no vote could undo that.
    ///
    /// Also refuses the vote if the node that takes it is known to be too old. And refuses to skip protocol 2: protocol 1
    /// would store the number, and stay in force.
    fn check_protocol(&self, connection: &Connection, key: &str, value: &str) -> Result<()> {
        let number = match value.parse::<u64>() {
            Ok(number) if key == setting::PROTOCOL && !self.force => number,
            _ => return Ok(()),
        };
        let newest = Protocol::NEWEST;
        ensure!(
            number <= newest.number(),
            "this version of dgt supports {key} up to {newest}, so nodes running it would stop at the next \
             block. Upgrade all nodes to a version that supports {number}, or use --force"
        );
        if number <= Protocol::V2.number() {
            return Ok(());
        }
        ensure!(
            connection.get("/status", &[])?["data"]["node"]["version"] != UP_TO_PROTOCOL_2,
            "the node has version {UP_TO_PROTOCOL_2}, which does not support {key}={number}, so it would stop at the \
             next block. Upgrade all nodes first, or use --force"
        );
        ensure!(
            connection.protocol()? >= Protocol::V2,
            "the network runs protocol 1, where {key}={number} would have no effect. Vote for 2 first: \
             dgt proposal create {key}=2{}",
            connection.flag()
        );
        Ok(())
    }
}

/// Warns about an unknown `dgt.` setting, and about a name that resembles a known one. The network accepts any setting
/// name, so a mistyped one would be adopted and silently have no effect.
fn warn_if_mistyped(key: &str) {
    let lower = key.to_ascii_lowercase();
    if setting::DGT_KEYS.contains(&key) {
        return;
    }
    let similarity = |known: &str| strsim::normalized_levenshtein(&lower, known);
    let nearest = setting::DGT_KEYS
        .into_iter()
        .filter(|known| strsim::levenshtein(&lower, known) <= 3 || known.strip_prefix("dgt.") == Some(&lower))
        .max_by(|a, b| similarity(a).total_cmp(&similarity(b)));
    if nearest.is_none() && !lower.starts_with("dgt.") {
        return;
    }
    let suggestion = nearest.map(|known| format!("; did you mean {known}?")).unwrap_or_default();
    eprintln!("warning: this version of dgt ignores the setting {key:?}{suggestion}");
}

impl Voting {
    /// Signs and submits the transactions. See [`decide`].
    fn decide(
        &self,
        connection: &Connection,
        voters: &Voters,
        transactions: &[UnsignedTransaction],
    ) -> Result<Option<Vec<Decided>>> {
        decide(
            connection,
            &self.by.among(&voters.keys, "change settings")?,
            transactions,
            Duration::from_secs(self.wait),
        )
    }
}

/// An open proposal to change the committee.
pub(super) struct OpenChange {
    id: String,
    pub(super) change: TopologyChange,
    /// The tally as text, for example `1 of 2 required votes`.
    pub(super) votes: String,
}

impl OpenChange {
    pub(super) fn vote_command(&self, connection: &Connection) -> String {
        format!("dgt proposal vote {} accept{}", shell_word(&self.id), connection.flag())
    }
}

pub(super) fn open_changes(connection: &Connection) -> Result<Vec<OpenChange>> {
    let needed = Voters::read(connection)?.threshold;
    let open_change = |candidate: &SettingCandidate| {
        let (key, value) = setting_of(candidate);
        let votes = format!("{} of {needed} required votes", count(candidate, Vote::Accept));
        Some(OpenChange { id: candidate.proposal_id.clone(), change: change_in(key, value)?, votes })
    };
    Ok(open_proposals(connection)?.candidates.iter().filter_map(open_change).collect())
}

pub(super) fn propose_change(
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
    create(out, connection, &[(setting::TOPOLOGY.to_owned(), change.to_json())], how)
}

fn create(
    out: &mut dyn Write,
    connection: &Connection,
    settings: &[(String, String)],
    how: &Voting,
) -> Result<()> {
    let voters = Voters::read(connection)?;
    let mut transactions = Vec::new();
    let mut ids = Vec::new();
    for (key, value) in settings {
        // The nonce makes the proposal's id unique. Without it, a rejected value could not be proposed again.
        let nonce = nonce()?;
        ids.push(proposal_id(key, value, &nonce));
        transactions.push(propose(key, value, &nonce));
    }
    let Some(decided) = how.decide(connection, &voters, &transactions)? else {
        writeln!(out, "sent; check the result with `dgt proposal list` and `dgt settings list`")?;
        return Ok(());
    };
    for ((key, value), (id, decided)) in settings.iter().zip(ids.iter().zip(&decided)) {
        tell(out, connection, key, value, decided, id, &voters)?;
    }
    Ok(())
}

fn answer(
    out: &mut dyn Write,
    connection: &Connection,
    id: &str,
    answer: Answer,
    how: &Voting,
    checks: &VoteChecks,
) -> Result<()> {
    let open = open_proposals(connection)?;
    let mut meant = open.candidates.iter().filter(|candidate| candidate.proposal_id.starts_with(id));
    let (candidate, id) = match (meant.next(), meant.next()) {
        (Some(candidate), None) if !id.is_empty() => (candidate, &candidate.proposal_id),
        (Some(_), _) => bail!("several open proposals have ids that begin with {id:?}"),
        _ => bail!("there is no open proposal {id:?}; list them with `dgt proposal list`"),
    };
    let (key, value) = setting_of(candidate);
    if answer == Answer::Accept {
        checks.check(out, connection, key, value)?;
    }
    let voters = Voters::read(connection)?;
    let transaction = vote(key, id, answer == Answer::Accept).with_nonce(nonce()?);
    match how.decide(connection, &voters, &[transaction])? {
        Some(decided) => {
            decided.iter().try_for_each(|one| tell(out, connection, key, value, one, id, &voters))
        }
        None => Ok(writeln!(out, "sent; check the votes with `dgt proposal list`")?),
    }
}

/// Prints the status of a proposal after the user's vote.
fn tell(
    out: &mut dyn Write,
    connection: &Connection,
    key: &str,
    value: &str,
    decided: &Decided,
    id: &str,
    voters: &Voters,
) -> Result<()> {
    let setting = match change_in(key, value) {
        Some(change) => format!("the change: {}", words::summary(&change)),
        None => format!("{} = {}", printable(key), printable(value)),
    };
    if let Some(candidate) = decided.open.iter().find(|candidate| candidate.proposal_id == id) {
        let accepted = count(candidate, Vote::Accept);
        writeln!(out, "proposed {setting}")?;
        writeln!(
            out,
            "{accepted} of {} required votes; to accept it with another key, run",
            voters.threshold
        )?;
        writeln!(out, "  dgt proposal vote {id} accept")?;
    } else if decided.is_change_agreed {
        writeln!(out, "agreed on {setting}")?;
        topology::print_awaited(out, connection, id)?;
    } else if decided.updated.iter().any(|updated| updated == key) {
        writeln!(out, "applied {setting}")?;
    } else {
        writeln!(out, "rejected {setting}")?;
    }
    Ok(())
}

fn list(out: &mut dyn Write, connection: &Connection, filter: &str, style: ListStyle) -> Result<()> {
    let needed = Voters::read(connection)?.threshold;
    let open = open_proposals(connection)?;
    let mut list = List::new(out, style.format, COLUMNS);
    let shown = open.candidates.iter().filter(|candidate| setting_of(candidate).0.starts_with(filter));
    list.print(&shown.map(|candidate| row(candidate, needed, style.format)).collect::<Vec<_>>())?;
    list.finish(None)
}

fn row(candidate: &SettingCandidate, needed: u64, format: Format) -> Row {
    let (key, value) = setting_of(candidate);
    let change = change_in(key, value).filter(|_| format == Format::Default);
    vec![
        Cell::Id(candidate.proposal_id.clone()),
        Cell::Text(key.to_owned()),
        Cell::Text(change.as_ref().map_or_else(|| value.to_owned(), words::summary)),
        Cell::Number(count(candidate, Vote::Accept)),
        Cell::Number(count(candidate, Vote::Reject)),
        Cell::Number(needed),
    ]
}

fn setting_of(candidate: &SettingCandidate) -> (&str, &str) {
    let proposal = candidate.proposal.as_ref();
    proposal.map_or(("", ""), |proposal| (proposal.setting.as_str(), proposal.value.as_str()))
}

fn count(candidate: &SettingCandidate, vote: Vote) -> u64 {
    candidate.votes.iter().filter(|record| record.vote() == vote).count() as u64
}

fn open_proposals(connection: &Connection) -> Result<SettingCandidates> {
    candidates(read_setting(connection, setting::PROPOSALS)?)
}

/// Decodes the setting that contains the open proposals.
fn candidates(value: Option<String>) -> Result<SettingCandidates> {
    let Some(value) = value else { return Ok(SettingCandidates::default()) };
    decode_candidates(&value).map_err(|error| anyhow::anyhow!("{error}"))
}
