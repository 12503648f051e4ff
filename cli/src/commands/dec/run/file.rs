//! Reads the file of a run into lines, and keeps the file's row numbers for messages.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use clap::Args;
use dgt_client::api::{LineEffect, LineNote, PartState, RunPlan};
use dgt_client::check_transfer_id;
use import::{
    CsvOptions, DecimalSign, FileLimits, HiddenRows, LineFault, MergedCells, PaymentList, PaymentOptions,
    PaymentRow, Separator, TextEncoding, TotalLines, WorkbookOptions,
};
use txfamilies::container::Identifier;
use txfamilies::dec::{Label, Run, RunLine};

use super::payees::{PayeeFault, Payees};
use crate::ask::tell;
use crate::commands::dec::lookup::Lookup;
use crate::local::files::open_input;
use crate::output::{file_error, printable};

/// The most lines of a run, and of one request for a plan.
pub(super) const MOST_LINES: usize = Run::LINES * Run::PARTS as usize;

/// Stands in a printed command for the prefix that only the user knows.
pub(super) const PREFIX_PLACEHOLDER: &str = "PERIOD/";

/// The flags that say how to read a file of payments. Most are those of `dgt container import`.
#[derive(Debug, Args)]
#[command(next_help_heading = "Reading the file")]
#[group(requires = "file")]
pub(super) struct FileFlags {
    /// Take the payee, the amount or the transfer id from the column with this heading, as in Netto=amount. COLUMN is
    /// to, amount or id; may be repeated [default: the usual English and German headings].
    #[arg(long, value_name = "HEADING=COLUMN", value_parser = mapping)]
    map: Vec<(String, Identifier)>,
    /// Skip the column with this heading, or with this letter, as in D:D; may be repeated. Any column other than the
    /// payee, the amount, the transfer id and the currency stops the command until it is named here.
    #[arg(long, value_name = "HEADING")]
    ignore: Vec<String>,
    /// Comma-separated column names for a file without a header, such as id,name,to,amount.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    columns: Vec<String>,
    /// The line of the header; the text above it is skipped [default: detected].
    #[arg(long, value_name = "NUMBER", conflicts_with = "columns")]
    header_line: Option<u64>,
    /// Put this text before the transfer id of each line, such as 2027-01/ before an employee's number.
    #[arg(long, value_name = "TEXT", value_parser = id_prefix)]
    id_prefix: Option<String>,
    /// Leave out the lines that other orders have paid, because the file overlaps earlier ones [default: stop].
    #[arg(long)]
    skip_paid: bool,
    /// Accept transfer ids that a spreadsheet may have changed, such as dates, or 123 if 000123 was used for another
    /// order. If 000123 has paid the same amount to the same payee, the line is still refused.
    #[arg(long)]
    ids_as_read: bool,
    /// The decimal separator: comma or point [default: decided by the whole column of amounts; stop if it can be read
    /// in both ways].
    #[arg(long, value_name = "SIGN")]
    decimal: Option<DecimalSign>,
    /// With skip, leave out notes, and totals that differ from the sum of the payments. With keep, pay lines that only
    /// look like totals [default: stop at both].
    #[arg(long, value_name = "ACTION")]
    totals: Option<TotalLines>,
    /// The character between the cells: comma, semicolon, tab, bar, or another such as ~ [default: detected].
    #[arg(long, value_name = "SIGN")]
    separator: Option<Separator>,
    /// The character encoding, such as windows-1252 [default: UTF-8, unless the file has a byte order mark].
    #[arg(long, value_name = "NAME")]
    encoding: Option<TextEncoding>,
    /// The workbook's sheet [default: the only visible one with data].
    #[arg(long, value_name = "NAME")]
    sheet: Option<String>,
    /// What to do with rows that are hidden or filtered out: include or skip [default: stop].
    #[arg(long, value_name = "ACTION")]
    hidden_rows: Option<HiddenRows>,
    /// Where the value of merged cells belongs: every-row or first-row [default: stop].
    #[arg(long, value_name = "ROWS")]
    merged_cells: Option<MergedCells>,
}

/// The lines of a run, and where they come from.
#[derive(Default)]
pub(super) struct RunList {
    pub(super) lines: Vec<RunLine>,
    /// For each of `lines`, its line in the file. For a run that was read from the node, its line in an exported file.
    pub(super) rows: Vec<u64>,
    /// The lines of the file that are missing from `lines`.
    pub(super) faults: Vec<LineFault>,
    /// The faults of lines that are in `lines` all the same, because their payees have only left.
    departed: Vec<LineFault>,
    /// `None` if the user has named no file.
    pub(super) rules: Option<IdRules>,
}

/// What the flags specify for the transfer ids of a file.
#[derive(Clone)]
pub(super) struct IdRules {
    pub(super) prefix: String,
    pub(super) takes_as_read: bool,
    pub(super) skips_paid: bool,
}

impl FromIterator<(u64, RunLine)> for RunList {
    fn from_iter<I: IntoIterator<Item = (u64, RunLine)>>(numbered: I) -> Self {
        let (rows, lines) = numbered.into_iter().unzip();
        Self { lines, rows, ..Self::default() }
    }
}

impl FileFlags {
    pub(super) fn read(&self, node: Lookup<'_>, path: &Path) -> Result<RunList> {
        let (label, source) = open_input(path, FileLimits::PAYMENTS.bytes)?;
        let charter = node.coin()?.charter;
        let options = PaymentOptions {
            format: self.format(),
            takes_ids_as_read: self.ids_as_read,
            coin: charter.name.as_str().to_owned(),
            decimals: charter.decimals,
            most_lines: MOST_LINES,
        };
        let PaymentList { rows, faults, notes } =
            PaymentList::read(&source, &options).map_err(|error| file_error(&label, error))?;
        notes.iter().for_each(|note| tell(format_args!("note: {}", printable(note))));

        let connection = node.0.kept()?;
        let mut payees = Payees::new(Lookup(&connection))?;
        let rules = IdRules {
            prefix: self.id_prefix.clone().unwrap_or_default(),
            takes_as_read: self.ids_as_read,
            skips_paid: self.skip_paid,
        };
        let mut list = RunList { faults, rules: Some(rules), ..RunList::default() };
        for PaymentRow { line, payee, amount, id } in rows {
            let to = payee.map(|name| payees.account(&name)).transpose()?;
            let to = match to {
                Some(Err(PayeeFault { message, departed: Some(account) })) => {
                    list.departed.push(LineFault { line, message });
                    Some(account)
                }
                Some(to) => list.unless_faulty(line, to.map_err(|fault| fault.message)),
                None => None,
            };
            let tid = id.and_then(|id| list.unless_faulty(line, self.transfer_id(&id)));
            if let (Some(to), Some(amount), Some(tid)) = (to, amount, tid) {
                list.lines.push(RunLine { to, amount, tid });
                list.rows.push(line);
            }
        }
        Ok(list)
    }

    fn transfer_id(&self, cell: &str) -> Result<Label, String> {
        let id = format!("{}{cell}", self.id_prefix.as_deref().unwrap_or_default());
        let start = &id[..id.floor_char_boundary(80)];
        check_transfer_id(&id).map_err(|problem| format!("the transfer id {start:?} is invalid: {problem}"))
    }

    fn format(&self) -> CsvOptions {
        CsvOptions {
            encoding: self.encoding,
            separator: self.separator,
            workbook: WorkbookOptions {
                sheet: self.sheet.clone(),
                hidden_rows: self.hidden_rows,
                merged_cells: self.merged_cells,
                cells: None,
            },
            decimal: self.decimal,
            header_line: self.header_line,
            totals: self.totals,
            headings: self.columns.clone(),
            mapped: self.map.clone(),
            ignored: self.ignore.clone(),
            ..CsvOptions::default()
        }
    }
}

impl RunList {
    /// The lines of a run that was read from the node. They have the numbers and the rules of the checker's own list if
    /// there is one. Otherwise they are numbered as in an exported file, whose first line is the header.
    pub(super) fn numbered_like(lines: Vec<RunLine>, own: Option<&Self>) -> Self {
        let own_rows = own.into_iter().flat_map(|own| own.lines.iter().zip(&own.rows));
        let own_rows = BTreeMap::from_iter(own_rows.map(|(line, row)| (&line.tid, *row)));
        let numbered =
            (2..).zip(lines).map(|(row, line)| (own_rows.get(&line.tid).copied().unwrap_or(row), line));
        Self { rules: own.and_then(|own| own.rules.clone()), ..numbered.collect() }
    }

    /// The plan's notes with this effect, each with its line in the file.
    pub(super) fn noted<'p>(
        &'p self,
        plan: &'p RunPlan,
        effect: LineEffect,
    ) -> impl Iterator<Item = (u64, &'p LineNote)> {
        let notes = plan.notes.iter().filter(move |note| note.effect == effect);
        notes.filter_map(|note| Some((*self.rows.get(note.index)?, note)))
    }

    /// The text of a [noted](Self::noted) line. It names the payment, since the maker's line numbers may differ from the
    /// checker's.
    pub(super) fn explain(&self, note: &LineNote) -> String {
        let RunLine { to, amount, tid } = &self.lines[note.index];
        format!("{} ({tid}: {amount} to {to})", note.message)
    }

    /// The faults of the lines whose payees have left, unless an earlier command has entered or paid those lines.
    pub(super) fn departed_payees(&self, plan: &RunPlan) -> Vec<LineFault> {
        let begun =
            plan.parts.iter().filter(|part| part.state != PartState::New).flat_map(|part| &part.lines);
        let mut known: BTreeSet<u64> = begun.filter_map(|index| self.rows.get(*index).copied()).collect();
        known.extend(self.noted(plan, LineEffect::LeftOut).map(|(row, _)| row));
        self.departed.iter().filter(|fault| !known.contains(&fault.line)).cloned().collect()
    }

    fn unless_faulty<T>(&mut self, line: u64, value: Result<T, String>) -> Option<T> {
        value.map_err(|message| self.faults.push(LineFault { line, message })).ok()
    }
}

/// Parses `--id-prefix`. A command that was copied unread would pay every line again.
fn id_prefix(text: &str) -> Result<String, &'static str> {
    if text == PREFIX_PLACEHOLDER {
        return Err("replace it with a prefix that names the period of these payments, such as 2027-02/");
    }
    Ok(text.to_owned())
}

fn mapping(text: &str) -> Result<(String, Identifier), &'static str> {
    let pair = text.rsplit_once('=').filter(|(_, column)| ["to", "amount", "id"].contains(column));
    let pair = pair.and_then(|(heading, column)| Some((heading.to_owned(), column.parse().ok()?)));
    pair.ok_or("expected HEADING=to, HEADING=amount or HEADING=id")
}
