//! Checks a proposal before the user votes to accept it, and prints what a voter should know.

use std::io::Write;

use anyhow::{Result, ensure};
use clap::Args;
use ledger_types::{Protocol, Rule, contract, setting};
use txfamilies::settings::{OPEN_PROPOSALS, check_value};

use super::topology;
use super::{admin_keys, budget, replacement, versions};
use crate::ask::{NoDoubt, confirm, doubt, warn};
use crate::connection::client::Connection;
use crate::connection::decodable::is_decodable_definition;
use crate::families::Review;
use crate::output::printable;
use crate::proposals::setting_slips::slip;
use crate::reading::block_rate::BlockTimes;
use crate::reading::kept_states::{CONSEQUENCE, DURING_BACKUPS, KeptStates};
use crate::reading::open_proposals::change_in;
use crate::reading::open_proposals::{self, OpenProposal};
use crate::reading::voters::Voters;

/// Before protocol 3, the number of open proposals from which the user is warned that they may stop governance.
const CROWDED: usize = OPEN_PROPOSALS / 4 * 3;

#[derive(Debug, Args)]
pub(crate) struct VoteChecks {
    /// Skip the safety checks and prompts. You can then vote for a dgt.protocol that this version does not support,
    /// which stops the nodes that do not support it. You can also vote to remove a validator although the evidence is
    /// invalid, or for a setting that looks mistyped or risky, or is already proposed.
    #[arg(long)]
    force: bool,
}

impl VoteChecks {
    pub(crate) fn check_open(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        proposal: &OpenProposal,
    ) -> Result<()> {
        if let Some(doubt) = proposal.doubt().filter(|_| !self.force) {
            let is_code = contract::name_in(proposal.key()).is_some();
            ensure!(
                !is_code,
                "nothing was sent: {doubt}. If the other member's node shows the same proposal, vote with --force to \
                 skip this check"
            );
            warn(NoDoubt::Asked, doubt);
            confirm("Vote for it anyway?")?;
        }
        self.check(out, connection, proposal.key(), proposal.value())
    }

    pub(crate) fn check_new(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        settings: &[(String, String)],
    ) -> Result<()> {
        let open = open_proposals::read(connection)?;
        for (index, setting @ (key, value)) in settings.iter().enumerate() {
            let twin = match open.iter().find(|it| it.is_of(key, value)) {
                Some(proposal) => Some(format!(
                    "is already proposed, and a second proposal would split the votes. To accept the first proposal, \
                     run `{}`",
                    proposal.vote_command(connection)
                )),
                None => settings[..index].contains(setting).then(|| "is given more than once".to_owned()),
            };
            if let Some(twin) = twin {
                warn(NoDoubt::Asked, format_args!("{} = {} {twin}", printable(key), printable(value)));
                self.ask("Propose it again?")?;
            }
            self.check(out, connection, key, value)?;
        }
        Ok(())
    }

    fn check(&self, out: &mut dyn Write, connection: &Connection, key: &str, value: &str) -> Result<()> {
        if let Some(change) = change_in(key, value) {
            return topology::review(out, connection, &change, self.force);
        }
        self.check_protocol(connection, key, value)?;
        // Standard output has only the result of the vote, which scripts read.
        let has_warned = describe(&mut std::io::stderr(), connection, key, value)?;
        if has_warned { self.ask("Vote for it anyway?") } else { Ok(()) }
    }

    fn ask(&self, question: &str) -> Result<()> {
        if self.force { Ok(()) } else { confirm(question) }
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
        let (newest, next) = (Protocol::NEWEST, next_protocol(connection)?);
        // The ledger rejects any other number, so --force would not help.
        let otherwise = if number == next {
            ", or use --force".to_owned()
        } else {
            format!(". The network can only be raised to {key}={next}")
        };
        ensure!(
            number <= newest.number(),
            "this version of dgt supports {key} up to {newest}, so nodes that run this version would stop at the \
             next block. Upgrade all nodes to a version that supports {number}{otherwise}"
        );
        if number <= Rule::CheckedProtocolVotes.since().number() {
            return Ok(());
        }
        let version = connection.node_state()?.version;
        ensure!(
            versions::supports(&version, number) != Some(false),
            "the node has version {version}, which does not support {key}={number}, so it would stop at the next \
             block. Upgrade all nodes first{otherwise}"
        );
        ensure!(
            connection.protocol()?.has(Rule::CheckedProtocolVotes),
            "the network runs protocol 1, where {key}={number} would have no effect. Vote for protocol 2 first: dgt \
             proposal create {key}=2{}",
            connection.flag()
        );
        Ok(())
    }
}

/// Prints what a vote to accept the proposal would print, but neither asks nor refuses.
pub(crate) fn print_notes(
    out: &mut dyn Write,
    connection: &Connection,
    key: &str,
    value: &str,
) -> Result<()> {
    out.flush()?;
    let Some(change) = change_in(key, value) else { return describe(out, connection, key, value).map(drop) };
    match topology::describe(out, connection, &change, true) {
        Ok(_) => {}
        Err(error) if error.is::<dgt_client::Error>() => {
            doubt(format_args!("the change was not fully checked: {error:#}"))?;
        }
        Err(error) => warn(NoDoubt::Certain, format_args!("{error:#}")),
    }
    Ok(())
}

/// The only number to which the network's protocol can be raised.
fn next_protocol(connection: &Connection) -> Result<u64> {
    let present = connection.exact_protocol()?.map_or_else(|unknown| unknown.needed, Protocol::number);
    Ok(present.saturating_add(1))
}

/// What a voter should know about a proposed value.
pub(crate) fn review_of(connection: &Connection, key: &str, value: &str) -> Result<Review> {
    if ledger_types::budget::is_key(key) {
        return budget::review(connection, key, value);
    }
    let is_limit = key == setting::KEEP_VERSIONS && check_value(key, value, Protocol::NEWEST).is_ok();
    let Some(kept) = KeptStates::parse(value).filter(|_| is_limit) else {
        return Review::of_setting(connection, key, value);
    };
    let coverage =
        BlockTimes::of_node(connection).and_then(|times| kept.coverage(&times, times.recent_rate()?));
    // An estimate must not keep anybody from voting.
    let coverage = coverage.unwrap_or_else(|error| kept.assumed_coverage(&format!("{error:#}")));
    let facts =
        vec![("keeps", coverage), ("effect", CONSEQUENCE.to_owned()), ("backups", DURING_BACKUPS.to_owned())];
    Ok(Review { facts, ..Review::default() })
}

/// Prints what a setting changes and what speaks against it. Returns whether anything does.
fn describe(out: &mut dyn Write, connection: &Connection, key: &str, value: &str) -> Result<bool> {
    // The callers have handled every change of the committee that this version can decode.
    if key == setting::TOPOLOGY || !is_decodable_definition(key, value) {
        connection
            .require_known_protocol(format_args!("cannot decode the proposed value of {}", printable(key)))?;
    }
    let voids = key == setting::AUTHORIZED_KEYS && admin_keys::describe(connection, value)?;
    let voids = voids || replacement::describe(connection, key, value)?;
    let protocol = connection.protocol()?;
    let mut review = review_of(connection, key, value)?;
    // Any other value is rejected, or has no effect.
    if key == setting::PROTOCOL
        && let next = next_protocol(connection)?
        && value == next.to_string()
    {
        // Unlike the review's warnings, this one applies to every such vote, so it must not make `--strict` refuse.
        warn(NoDoubt::Certain, versions::stopping_programs(next));
        review.warnings.extend(versions::warnings(connection, next)?);
    }
    review.print(out)?;
    let slip = slip(key, value, protocol).inspect(|slip| warn(NoDoubt::Asked, slip));
    Ok(voids || slip.is_some() || !review.warnings.is_empty())
}

/// Warns before new proposals take the last room that protocols 1 and 2 have for them.
pub(super) fn check_room(connection: &Connection, voters: &Voters, new: usize) -> Result<()> {
    if voters.threshold == 1 || connection.protocol()?.has(Rule::RoomPerProposer) {
        return Ok(());
    }
    let open = open_proposals::read(connection)?.len() + new;
    if open >= CROWDED {
        warn(
            NoDoubt::Certain,
            format_args!(
                "{open} of at most {OPEN_PROPOSALS} proposals would be open. Before dgt.protocol 3, proposals cannot \
                 be withdrawn to make room. Stay below the limit, so that a proposal to raise dgt.protocol is \
                 still possible"
            ),
        );
    }
    Ok(())
}
