//! `dgt member usage`.
//!
//! The table rounds. CSV, JSON and YAML contain exact numbers, and each row states its period and whether its sums are
//! final, so that a saved file can be judged without the warnings.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::{Result, bail, ensure};
use clap::{Args, ValueEnum};
use dgt_client::api::{PayerKind, PayerUsage, Usage, UsageCoverage, UsageTotals};
use txfamilies::container::timestamp;

use super::report::{self, column, share, size};
use super::service;
use crate::ask::{refuse_incomplete, tell};
use crate::connection::client::Connection;
use crate::output::{Cell, Column, Format, List, ListStyle, Row, printable};
use crate::parties::{names, users};
use dgt::clock::{utc, wall_ms};

const BY_DAY: &[Column] = &[
    column("day", "DAY"),
    column("name", "MEMBER"),
    column("cost", "COST"),
    column("share", "SHARE"),
    column("stored_bytes", "STORED"),
    column("batches", "BATCHES"),
    column("rejected_batches", "REJECTED"),
];
const BY_SIGNER: &[Column] = &[
    column("name", "MEMBER"),
    column("label", "USER"),
    column("cost", "COST"),
    column("share", "SHARE"),
    column("signer", "SIGNER"),
];
const EXACT: &[Column] = &[
    column("from", "FROM"),
    column("to", "TO"),
    column("name", "MEMBER"),
    column("member_id", "MEMBER_ID"),
    column("kind", "KIND"),
    column("cost", "COST"),
    column("stored_bytes", "STORED_BYTES"),
    column("computation", "COMPUTATION"),
    column("batches", "BATCHES"),
    column("rejected_batches", "REJECTED_BATCHES"),
    column("transactions", "TRANSACTIONS"),
    column("unmeasured_batches", "UNMEASURED_BATCHES"),
    column("coverage", "COVERAGE"),
];
const EXACT_BY_SIGNER: &[Column] = &[
    column("from", "FROM"),
    column("to", "TO"),
    column("name", "MEMBER"),
    column("member_id", "MEMBER_ID"),
    column("kind", "KIND"),
    column("label", "USER"),
    column("signer", "SIGNER"),
    column("cost", "COST"),
    column("coverage", "COVERAGE"),
];

#[derive(Debug, Args)]
pub(crate) struct ShowUsage {
    /// A member's name, its admin key, or a .pub file with that key; or `shared` for the keys without a member
    /// [default: all members].
    #[arg(conflicts_with = "validators")]
    member: Option<String>,
    /// The period's first day in UTC, such as 2027-01-15 [default: the first day of the last day's month].
    #[arg(long, value_name = "DAY", value_parser = day)]
    from: Option<String>,
    /// The period's last day in UTC [default: today].
    #[arg(long, value_name = "DAY", value_parser = day)]
    to: Option<String>,
    /// A whole month in UTC, such as 2027-01.
    #[arg(long, value_parser = month, conflicts_with_all = ["from", "to"])]
    month: Option<Month>,
    /// What each row sums.
    #[arg(long, value_enum, default_value_t = Grouping::Member)]
    by: Grouping,
    /// Instead, show how each validator has served, as this node has observed it.
    #[arg(long)]
    validators: bool,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Grouping {
    /// One member, or one validator, for the whole period.
    #[value(alias = "validator")]
    Member,
    /// One member, or one validator, for one day.
    Day,
    /// One of a member's ten heaviest keys. These costs are lower bounds.
    Signer,
}

#[derive(Clone, Debug)]
struct Month {
    first_day: String,
    last_day: String,
}

fn day(text: &str) -> Result<String, &'static str> {
    let is_day = text.len() == 10 && timestamp::parse(text).is_some_and(|ms| ms >= 0);
    is_day.then(|| text.to_owned()).ok_or("expected a day such as 2027-01-15")
}

fn month(text: &str) -> Result<Month, &'static str> {
    let last_day = (28..=31).rev().find_map(|last| day(&format!("{text}-{last}")).ok());
    let last_day = last_day.ok_or("expected a month such as 2027-01")?;
    Ok(Month { first_day: format!("{text}-01"), last_day })
}

impl ShowUsage {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (node, format) = (&self.connection, self.style.format);
        ensure!(
            !(self.validators && self.by == Grouping::Signer),
            "--by signer does not apply to --validators"
        );
        let (from, to) = match self.month {
            Some(Month { first_day, last_day }) => (Some(first_day), Some(last_day)),
            None => (self.from, self.to),
        };
        let mut usage = report::read(node, from.as_deref(), to.as_deref())?;
        let is_end_named = to.is_some();
        if is_end_named {
            check_ended(&usage)?;
        }
        if self.validators {
            return service::print(out, &usage, self.by == Grouping::Day, format);
        }
        check_coverage(&usage)?;
        let whole = Whole::of(&usage);
        if let Some(text) = &self.member {
            keep_payer(node, &mut usage, text)?;
        }
        let (columns, rows) = match (self.by, format) {
            (Grouping::Member, Format::Default) => {
                let row = |payer: &PayerUsage| rounded(payer, &payer.total, usage.total.cost.0);
                (&BY_DAY[1..], usage.payers.iter().map(row).collect())
            }
            (Grouping::Member, _) => {
                let row = |payer: &PayerUsage| exact(&usage, [&usage.from, &usage.to], payer, &payer.total);
                (EXACT, usage.payers.iter().map(row).collect())
            }
            (Grouping::Day, Format::Default) => {
                let row = |(day, payer, total): PayerDay<'_>| {
                    [vec![Cell::shown(&day)], rounded(payer, total, whole.on(day))].concat()
                };
                (BY_DAY, days(&usage).map(row).collect())
            }
            (Grouping::Day, _) => (
                EXACT,
                days(&usage).map(|(day, payer, total)| exact(&usage, [day, day], payer, total)).collect(),
            ),
            (Grouping::Signer, Format::Default) => (BY_SIGNER, signers(&usage, format)),
            (Grouping::Signer, _) => (EXACT_BY_SIGNER, signers(&usage, format)),
        };
        let progress = if usage.coverage.is_period_over {
            String::new()
        } else {
            let UsageCoverage { height, time_ms, .. } = &usage.coverage;
            format!(", so far: up to block {}, of {}", height.0, utc(time_ms.0))
        };
        let title = printable(&format!("from {} to {} (UTC){progress}", usage.from, usage.to));
        if format == Format::Default {
            writeln!(out, "Usage {title}")?;
        } else if !progress.is_empty() && !is_end_named {
            tell(format_args!("note: the period has not ended, so this is the usage {title}"));
        }
        List::new(out, format, columns).print_all(&rows)
    }
}

/// Removes all payers but the one that `text` names. A member that is called `shared` comes first, and `(shared)` is never
/// a member.
fn keep_payer(node: &Connection, usage: &mut Usage, text: &str) -> Result<()> {
    let is_member = usage.payers.iter().any(|payer| payer.name.as_deref() == Some(text));
    let is_named = |kind: &PayerKind| text == format!("({kind})") || !is_member && text == kind.to_string();
    let kinds = [PayerKind::Shared, PayerKind::Validators, PayerKind::Unknown];
    if let Some(kind) = kinds.into_iter().find(is_named) {
        usage.payers.retain(|payer| payer.kind == kind);
        return Ok(());
    }
    // The report also names members that have left.
    if is_member {
        usage.payers.retain(|payer| payer.name.as_deref() == Some(text));
        return Ok(());
    }
    let id = names::member(node, text)?;
    usage.payers.retain(|payer| payer.member == Some(id.to_string()));
    if usage.payers.is_empty() && !users::members(node)?.0.contains(&id) {
        bail!("that key is no member's, and has no cost in this period; `--by signer` lists users' keys");
    }
    Ok(())
}

/// Fails if the period has ended, but more blocks may still fall into it.
fn check_ended(usage: &Usage) -> Result<()> {
    let UsageCoverage { height, is_period_over, time_ms, .. } = &usage.coverage;
    if *is_period_over {
        return Ok(());
    }
    if usage.to[..] >= utc(wall_ms())[.."YYYY-MM-DD".len()] {
        tell("note: the period has not ended, so the sums are not final");
        return Ok(());
    }
    refuse_incomplete(format_args!(
        "the node cannot confirm yet that the period has ended, so the sums are not final. They cover the blocks up \
         to {}, of {}. Retry 15 minutes after {} has ended in UTC, while a quorum of validators is running; see \
         docs/reference/usage.md",
        height.0,
        utc(time_ms.0),
        printable(&usage.to)
    ))
}

/// The cost of all payers, by day.
struct Whole(BTreeMap<String, u64>);

impl Whole {
    fn of(usage: &Usage) -> Self {
        let mut costs = BTreeMap::<String, u64>::new();
        for (day, _, total) in days(usage) {
            let cost = costs.entry(day.to_owned()).or_default();
            *cost = cost.saturating_add(total.cost.0);
        }
        Self(costs)
    }

    fn on(&self, day: &str) -> u64 {
        self.0.get(day).copied().unwrap_or(0)
    }
}

/// Fails if the node's sums omit some of the period's cost.
fn check_coverage(usage: &Usage) -> Result<()> {
    let UsageCoverage { gaps, is_complete, is_counting, unmeasured_batches, .. } = &usage.coverage;
    if *is_complete {
        return Ok(());
    }
    let omitted = match (gaps.first(), gaps.last()) {
        (Some(first), Some(last)) => format!(
            "this node has not counted some blocks from {} to {}, so the sums are too low. {}",
            first.first_day,
            last.last_day,
            if *is_counting {
                "It is still counting, so retry later"
            } else {
                "Query another validator with --url"
            }
        ),
        _ => format!(
            "this node has not executed {} of the period's batches as a validator, so their computation is missing. \
             Bill by the stored bytes, or query another validator with --url",
            unmeasured_batches.0
        ),
    };
    let problem = format!("{}; see docs/reference/usage.md", printable(&omitted));
    // Any validator that has briefly lagged has unmeasured batches, and nobody bills a period that is still running.
    if gaps.is_empty() && !usage.coverage.is_period_over {
        tell(format_args!("note: {problem}"));
        return Ok(());
    }
    refuse_incomplete(problem)
}

/// Whether the sums of the days from `first` to `last` are `final`, may still grow, or omit some cost.
fn coverage(usage: &Usage, [first, last]: [&str; 2], unmeasured_batches: u64) -> Cell {
    let UsageCoverage { gaps, is_period_over, time_ms, .. } = &usage.coverage;
    let has_gap = gaps.iter().any(|gap| gap.first_day.as_str() <= last && first <= gap.last_day.as_str());
    let is_over = *is_period_over || utc(time_ms.0).split('T').next().is_some_and(|newest| last < newest);
    Cell::shown(&match (has_gap || unmeasured_batches > 0, is_over) {
        (true, _) => "partial",
        (false, false) => "so_far",
        (false, true) => "final",
    })
}

type PayerDay<'u> = (&'u str, &'u PayerUsage, &'u UsageTotals);

/// The oldest day first, and within a day the payers in the report's order.
fn days(usage: &Usage) -> impl Iterator<Item = PayerDay<'_>> {
    let payers = usage.payers.iter();
    let mut days = Vec::from_iter(
        payers.flat_map(|payer| payer.days.iter().map(move |sums| (sums.day.as_str(), payer, &sums.total))),
    );
    days.sort_by_key(|(day, ..)| *day);
    days.into_iter()
}

fn rounded(payer: &PayerUsage, total: &UsageTotals, whole_cost: u64) -> Row {
    vec![
        Cell::Text(payer.title()),
        Cell::Text(size(total.cost.0)),
        Cell::Text(share(total.cost.0, whole_cost)),
        Cell::Text(size(total.stored_bytes.0)),
        Cell::Number(total.batches.0),
        Cell::Number(total.rejected_batches.0),
    ]
}

fn exact(usage: &Usage, period: [&str; 2], payer: &PayerUsage, total: &UsageTotals) -> Row {
    let UsageTotals {
        cost,
        stored_bytes,
        computation,
        batches,
        rejected_batches,
        transactions,
        unmeasured_batches,
    } = total;
    let sums = [cost, stored_bytes, computation, batches, rejected_batches, transactions, unmeasured_batches];
    // A rejected batch whose payer is unknown may be this payer's.
    let unmeasured = unmeasured_batches.0.saturating_add(usage.coverage.unattributed_batches.0);
    let head = period.map(|day| Cell::shown(&day)).into_iter().chain(report::identity(payer));
    head.chain(sums.map(|sum| Cell::Number(sum.0))).chain([coverage(usage, period, unmeasured)]).collect()
}

fn signers(usage: &Usage, format: Format) -> Vec<Row> {
    let period = [usage.from.as_str(), usage.to.as_str()];
    let mut rows = Vec::new();
    for payer in &usage.payers {
        for signer in &payer.signers {
            let (label, key, cost) =
                (Cell::Json(signer.label.clone().into()), Cell::shown(&signer.signer), signer.cost.0);
            rows.push(if format == Format::Default {
                let share = Cell::Text(share(cost, usage.total.cost.0));
                vec![Cell::Text(payer.title()), label, Cell::Text(size(cost)), share, key]
            } else {
                let head = period.map(|day| Cell::shown(&day)).into_iter().chain(report::identity(payer));
                let coverage = coverage(usage, period, usage.coverage.unmeasured_batches.0);
                head.chain([label, key, Cell::Number(cost), coverage]).collect()
            });
        }
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::{day, month};

    #[test]
    fn a_month_ends_on_its_own_last_day() {
        for last in ["2027-01-31", "2027-02-28", "2028-02-29", "2027-04-30"] {
            assert_eq!(month(&last[..7]).unwrap().last_day, last);
        }
        assert!(["2027-13", "2027-1", "2027", "2027-01-01", ""].iter().all(|text| month(text).is_err()));
        assert!(["2027-02-30", "27-01-01", "01/02/2027", "2027-01-0é"].iter().all(|text| day(text).is_err()));
    }
}
