//! Checks a proposal before the user votes to accept it, and prints what a voter should know.

use std::io::Write;

use anyhow::{Result, ensure};
use clap::Args;
use ledger_types::{Protocol, Rule, setting};
use txfamilies::settings::{OPEN_PROPOSALS, check_value};

use super::topology;
use super::{admin_keys, budget, replacement, versions};
use crate::ask::{NoDoubt, confirm_or_refuse, has_person, refuse_incomplete, tell, warn};
use crate::connection::client::Connection;
use crate::connection::decodable::is_decodable_definition;
use crate::families::Review;
use crate::membership::cautions;
use crate::outcome::{RefusalCode, refusal};
use crate::output::printable;
use crate::proposals::setting_slips::slip;
use crate::reading::block_rate::BlockTimes;
use crate::reading::kept_states::{CONSEQUENCE, DURING_BACKUPS, KeptStates};
use crate::reading::open_proposals::change_in;
use crate::reading::open_proposals::{self, OpenProposal};
use crate::reading::voters::Voters;

const QUESTION: &str = "Vote for it anyway?";

/// What speaks against a proposal.
struct Findings {
    has_warned: bool,
    /// Whether the network would store the setting, but not obey it as its author expects.
    is_slip: bool,
    /// A loss that the command line does not name.
    harm: Option<&'static str>,
}

#[derive(Debug, Args)]
pub(crate) struct VoteChecks {
    /// Skip the safety checks and prompts. You can then vote for a dgt.protocol that this version does not support,
    /// which stops the nodes that do not support it. You can also vote to remove a validator although the evidence is
    /// invalid, for a retired vote key, for a setting that looks mistyped or risky, or is already proposed, or to
    /// remove a member whose key keeps other rights.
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
        if !self.force
            && let Some(mismatch) = proposal.id_mismatch()
        {
            let message = format!("nothing was sent: {mismatch}. If it does, add --force");
            return Err(refusal(RefusalCode::Usage, message));
        }
        self.require_current(connection, proposal.key())?;
        self.check(out, connection, (proposal.key(), proposal.value()), false)
    }

    pub(crate) fn check_new(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        settings: &[(String, String)],
    ) -> Result<()> {
        let open = open_proposals::read(connection)?;
        for (index, setting @ (key, value)) in settings.iter().enumerate() {
            self.require_current(connection, key)?;
            let twin = match open.iter().find(|it| it.is_of(key, value)) {
                Some(proposal) => Some(format!(
                    "is already proposed, and a second proposal would split the votes. To accept the first proposal, \
                     run `{}`",
                    proposal.vote_command(connection)
                )),
                None => settings[..index].contains(setting).then(|| "is given more than once".to_owned()),
            };
            if let Some(twin) = twin {
                warn(NoDoubt::Certain, format_args!("{} = {} {twin}", printable(key), printable(value)));
                self.prompt("Propose it again?")?;
            }
            if key == setting::AUTHORIZED_KEYS && !self.force {
                check_remaining_rights(connection, value, settings)?;
            }
            self.check(out, connection, (key, value), true)?;
        }
        Ok(())
    }

    /// No check refuses a budget for what the ledger contains, and nothing must delay the suspension of a member.
    fn require_current(&self, connection: &Connection, key: &str) -> Result<()> {
        if self.force || ledger_types::budget::is_key(key) {
            return Ok(());
        }
        connection.require_current()
    }

    fn check(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        (key, value): (&str, &str),
        is_new: bool,
    ) -> Result<()> {
        if let Some(change) = change_in(key, value) {
            topology::review(out, connection, &change, self.force)?;
            if !self.force {
                topology::confirm_retired_keys(connection, &change, "--force")?;
            }
            return Ok(());
        }
        self.check_protocol(connection, key, value)?;
        // Standard output has only the result of the vote, which scripts read.
        let findings = describe(&mut std::io::stderr(), connection, key, value)?;
        // An empty value clears a setting, and only the proposer can correct a slip.
        let objection = if findings.is_slip && is_new && !value.is_empty() {
            Some("the setting would not work as written")
        } else {
            findings.harm
        };
        if !self.force
            && let Some(objection) = objection
        {
            let message =
                format!("nothing was sent, because {objection}. To vote for it anyway, add --force");
            return confirm_or_refuse(QUESTION, message);
        }
        if findings.has_warned { self.prompt(QUESTION) } else { Ok(()) }
    }

    /// A script has named its vote, so only a person is prompted.
    fn prompt(&self, question: &str) -> Result<()> {
        if has_person() && !self.force { confirm_or_refuse(question, "") } else { Ok(()) }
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

/// Refuses to remove a member whose key would keep other rights, unless `settings` also replace those lists.
fn check_remaining_rights(
    connection: &Connection,
    admin_keys: &str,
    settings: &[(String, String)],
) -> Result<()> {
    for rights in admin_keys::remaining_rights(connection, admin_keys)? {
        if settings.iter().all(|(key, _)| key != rights.setting) {
            let problem = rights.describe("a removed admin key");
            confirm_or_refuse(
                &format!("{problem}.\n{QUESTION}"),
                format_args!(
                    "nothing was sent: {problem}. Propose that first, or in this command. To leave the key its \
                     rights, add --force"
                ),
            )?;
        }
    }
    Ok(())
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
        Ok(_) => match cautions::retired_keys_at(connection, &change) {
            Ok(problems) => {
                for problem in problems {
                    warn(NoDoubt::Certain, problem);
                }
            }
            Err(error) => refuse_incomplete(printable(&format!("{error:#}")))?,
        },
        Err(error) if error.is::<dgt_client::Error>() => {
            refuse_incomplete(format_args!("the change was not fully checked: {error:#}"))?;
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

/// Prints what a setting changes and what speaks against it.
fn describe(out: &mut dyn Write, connection: &Connection, key: &str, value: &str) -> Result<Findings> {
    // The callers have handled every change of the committee that this version can decode.
    if key == setting::TOPOLOGY || !is_decodable_definition(key, value) {
        connection
            .require_known_protocol(format_args!("cannot decode the proposed value of {}", printable(key)))?;
    }
    let voids = key == setting::AUTHORIZED_KEYS && admin_keys::describe(connection, value)?;
    let voids = voids || replacement::describe(connection, key, value);
    let protocol = connection.protocol()?;
    let mut review = review_of(connection, key, value)?;
    let mut harm = None;
    if review.intrudes {
        harm = Some("the definition interferes with another family");
    }
    if review.endangers_rows {
        harm = Some("the upgrade endangers stored rows");
    }
    // Any other value is rejected, or has no effect.
    if key == setting::PROTOCOL
        && let next = next_protocol(connection)?
        && value == next.to_string()
    {
        // Unlike the review's warnings, this applies to every such vote, so it causes no prompt.
        tell(format_args!("note: {}", versions::stopping_programs(next)));
        let (warnings, stops_validators) = versions::warnings(connection, next)?;
        review.warnings.extend(warnings);
        if stops_validators {
            harm = Some("validators would stop");
        }
    }
    review.print(out)?;
    let slip = slip(key, value, protocol).or(replacement::slip(connection, key, value)?);
    let slip = slip.inspect(|slip| warn(NoDoubt::Certain, slip));
    let is_slip = slip.is_some();
    Ok(Findings { has_warned: voids || is_slip || !review.warnings.is_empty(), is_slip, harm })
}

/// Keeps the last room that protocols 1 and 2 have for proposals free for the vote that lifts their limit.
pub(super) fn check_room(connection: &Connection, voters: &Voters, new: &[(String, String)]) -> Result<()> {
    let raises_protocol = new.iter().any(|(key, _)| key == setting::PROTOCOL);
    if raises_protocol || voters.threshold == 1 || connection.protocol()?.has(Rule::RoomPerProposer) {
        return Ok(());
    }
    ensure!(
        open_proposals::read(connection)?.len() + new.len() < OPEN_PROPOSALS,
        "nothing was sent: at most {OPEN_PROPOSALS} proposals can be open, and the last one is kept for raising \
         dgt.protocol. Decide the open proposals first, or raise the protocol to 3"
    );
    Ok(())
}
