//! `dgt member budget`.

use std::io::Write;

use anyhow::{Result, bail, ensure};
use clap::{ArgGroup, Args, Subcommand};
use dgt_client::api::{BudgetStatus, PayerKind, PayerUsage};
use ledger_types::budget::{Budget, DEFAULT_KEY, key_of};
use serde_json::Value;

use super::report::{self, column};
use crate::ask::{NoDoubt, tell, warn};
use crate::connection::client::{Connection, UrlFlag};
use crate::connection::settings::read_setting;
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::output::{Cell, Column, Format, List, ListStyle, Row};
use crate::parties::{names, users};
use crate::proposals::{VoteChecks, Voting, budget, repeated_vote};
use crate::reading::open_proposals;

const TABLE: &[Column] = &[
    column("name", "MEMBER"),
    column("budget", "BUDGET"),
    column("source", "SOURCE"),
    column("level", "LEVEL"),
    column("state", "STATE"),
    column("member_id", "ID"),
];
const EXACT: &[Column] = &[
    column("name", "MEMBER"),
    column("member_id", "MEMBER_ID"),
    column("kind", "KIND"),
    column("budget", "BUDGET"),
    column("source", "SOURCE"),
    column("state", "STATE"),
    column("per_day", "PER_DAY"),
    column("burst", "BURST"),
    column("level", "LEVEL"),
    column("payment_level", "PAYMENT_LEVEL"),
    column("wait_ms", "WAIT_MS"),
];

#[derive(Debug, Args)]
pub(crate) struct Budgets {
    #[command(flatten)]
    url: UrlFlag,
    #[command(flatten)]
    style: ListStyle,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List each member's budget, level and state. This is the default.
    List {
        #[command(flatten)]
        home: HomeFlag,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Propose a budget for one member, or the default for all.
    #[command(allow_missing_positional = true)]
    Set {
        #[command(flatten)]
        target: Target,
        /// A rate and a burst, such as "10GB/day 1GB". Without a burst, it is a tenth of the daily rate. `unlimited`
        /// exempts a member from the default.
        budget: Budget,
        #[command(flatten)]
        vote: Vote,
    },
    /// Propose to suspend a member. Nodes then admit only its votes, removals of its users, and rejections of orders.
    #[command(mut_arg("default", |flag| flag.hide(true)))]
    Suspend {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        vote: Vote,
    },
    /// Propose to end a member's suspension. The default budget then applies to the member.
    #[command(mut_arg("default", |flag| flag.hide(true)))]
    Resume {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        vote: Vote,
    },
    /// Propose to remove a member's own budget, so that the default applies, or to remove the default.
    Remove {
        #[command(flatten)]
        target: Target,
        #[command(flatten)]
        vote: Vote,
    },
}

// Whose budget a proposal changes.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("payer").required(true).args(["member", "default", "shared"])))]
struct Target {
    /// A member's name, its admin key, or a .pub file with that key.
    member: Option<String>,
    /// Change the default, which applies to each member without a budget of its own.
    #[arg(long)]
    default: bool,
    /// Change the one budget that all keys without a member share.
    #[arg(long)]
    shared: bool,
}

impl Target {
    fn key(&self, node: &Connection) -> Result<String> {
        if self.default {
            return Ok(DEFAULT_KEY.to_owned());
        }
        let member = self.member.as_deref().map(|text| names::member(node, text)).transpose()?;
        // The key is not shown: one that is no member's may be a private one.
        if let Some(id) = member
            && !users::members(node)?.0.contains(&id)
            && read_setting(node, &key_of(Some(&id)))?.is_none_or(|value| value.is_empty())
        {
            bail!(
                "that key is no member's, so it cannot have a budget; `dgt member budget` lists the members"
            );
        }
        Ok(key_of(member.as_ref()))
    }
}

#[derive(Debug, Args)]
struct Vote {
    #[command(flatten)]
    how: Voting,
    #[command(flatten)]
    checks: VoteChecks,
}

impl Vote {
    /// Proposes the budget, or accepts an open proposal of it. `None` removes the setting.
    fn cast(
        &self,
        out: &mut dyn Write,
        node: &Connection,
        key: String,
        new: Option<Budget>,
    ) -> Result<Report> {
        let value = new.map(|budget| budget.to_string()).unwrap_or_default();
        if read_setting(node, &key)?.unwrap_or_default() == value {
            writeln!(out, "unchanged: {}", budget::summary(node, &key, &value).unwrap_or(key))?;
            return Ok(Report::default());
        }
        match open_proposals::read(node)?.iter().find(|proposal| proposal.is_of(&key, &value)) {
            Some(proposal) => {
                if let Some(report) = repeated_vote(out, node, proposal, &self.how)? {
                    return Ok(report);
                }
                self.checks.check_open(out, node, proposal)?;
            }
            None => self.checks.check_new(out, node, &[(key.clone(), value.clone())])?,
        }
        self.how.create_or_accept(out, node, key, value)
    }
}

impl Budgets {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let node = &self.url.or(HomeFlag::default());
        ensure!(
            self.command.is_none() || self.style.format == Format::Default,
            "--format must follow the subcommand"
        );
        match self.command {
            None => list(out, node, self.style.format).map(Report::from),
            Some(Command::List { home, style }) => {
                list(out, &self.url.or(home), style.format).map(Report::from)
            }
            Some(Command::Set { target, budget, vote }) => {
                vote.cast(out, node, target.key(node)?, Some(budget))
            }
            Some(Command::Suspend { target, vote }) => {
                vote.cast(out, node, target.key(node)?, Some(Budget::Suspended))
            }
            Some(Command::Resume { target, vote }) => {
                let key = target.key(node)?;
                let (own, default) = (stored(node, &key)?, stored(node, DEFAULT_KEY)?);
                if own.or(default) != Some(Budget::Suspended) {
                    writeln!(out, "unchanged: there is no suspension to end")?;
                    return Ok(Report::default());
                }
                if key != DEFAULT_KEY && default == Some(Budget::Suspended) {
                    bail!(
                        "the default budget is 0, so the member needs a budget of its own; propose one with \
                         `dgt member budget set`"
                    );
                }
                vote.cast(out, node, key, None)
            }
            Some(Command::Remove { target, vote }) => vote.cast(out, node, target.key(node)?, None),
        }
    }
}

/// The budget in a setting. A value that nodes ignore gets a warning, since its author expects a limit.
fn stored(node: &Connection, key: &str) -> Result<Option<Budget>> {
    let value = read_setting(node, key)?.unwrap_or_default();
    let budget = Budget::read(Some(&value));
    if budget.is_none()
        && let Some(slip) = budget::slip(key, &value)
    {
        warn(NoDoubt::Certain, slip);
    }
    Ok(budget)
}

/// Budgets come from the settings and levels from the node, because a node may have no levels.
fn list(out: &mut dyn Write, node: &Connection, format: Format) -> Result<()> {
    let mut payers = report::read(node, None, None)?.payers;
    payers.retain(|payer| matches!(payer.kind, PayerKind::Member | PayerKind::Shared));
    // The month's report also contains former members, whose keys now belong to the shared payer.
    let members = Vec::from_iter(users::members(node)?.0.iter().map(ToString::to_string));
    payers.retain(|payer| payer.member.as_ref().is_none_or(|id| members.contains(id)));
    payers.sort_by_cached_key(|payer| (payer.member.is_none(), payer.title()));
    let default = stored(node, DEFAULT_KEY)?;
    let mut rows = Vec::new();
    for payer in &payers {
        let member = payer.member.as_deref().map(str::parse).transpose()?;
        let own = stored(node, &key_of(member.as_ref()))?;
        let source = own.map(|_| "own").or(default.map(|_| "default"));
        rows.push(row(payer, own.or(default).unwrap_or_default(), source, format));
    }
    List::new(out, format, if format == Format::Default { TABLE } else { EXACT }).print_all(&rows)?;
    if format == Format::Default && default.is_none() {
        tell("note: there is no default budget; see docs/operate/budgets.md");
    }
    Ok(())
}

fn row(payer: &PayerUsage, budget: Budget, source: Option<&str>, format: Format) -> Row {
    let status = payer.budget.as_ref();
    let wait_ms = status.and_then(|status| status.wait_ms);
    let state = match (budget, status) {
        (Budget::Suspended, _) => "suspended",
        (Budget::Unlimited, _) => "ok",
        (_, None) => "unknown",
        (_, Some(BudgetStatus { wait_ms: Some(0), .. })) => "ok",
        (_, Some(_)) => "over_budget",
    };
    let (text, source) = (Cell::shown(&budget), Cell::Json(source.into()));
    if format == Format::Default {
        let level = status.filter(|_| budget != Budget::Suspended).map(|status| {
            format!(
                "{}{}",
                if status.level < 0 { "-" } else { "" },
                report::size(status.level.unsigned_abs())
            )
        });
        let state = match wait_ms {
            Some(wait_ms @ 1..) => format!("over budget for {}", report::duration(wait_ms.div_ceil(1_000))),
            _ => state.to_owned(),
        };
        let id = Cell::Id(payer.member.clone().unwrap_or_default());
        return vec![
            Cell::Text(payer.title()),
            text,
            source,
            Cell::Json(level.into()),
            Cell::Text(state),
            id,
        ];
    }
    let (per_day, burst) = match budget {
        Budget::Unlimited => (None, None),
        Budget::Limited { per_day, burst } => (Some(per_day), Some(burst)),
        Budget::Suspended => (Some(0), Some(0)),
    };
    let numbers: [Value; 5] = [
        per_day.into(),
        burst.into(),
        status.map(|status| status.level).into(),
        status.map(|status| status.payment_level).into(),
        wait_ms.into(),
    ];
    let words = [text, source, Cell::shown(&state)];
    report::identity(payer).into_iter().chain(words).chain(numbers.map(Cell::Json)).collect()
}
