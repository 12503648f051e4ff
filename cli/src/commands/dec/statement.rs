//! `dgt dec statement`: an account's changes in a period, between its opening and closing balance.

use std::io::Write;

use anyhow::{Result, anyhow};
use api::moment::{Moment, Zone};
use clap::{Args, ValueEnum};
use dgt_client::api::{BalanceChange, ErrorKind, NamedBlock, StatementLine};
use dgt_client::{AccountStatement, Error, StatementRequest};
use serde_json::{Value, json};
use txfamilies::dec::{AccountId, TokenId};

use super::reports::{REFERENCE_COLUMNS, Whose, chosen_text, reference_cells};
use crate::connection::chosen_block::{check_end, note_same_second, spelt};
use crate::output::progress::Progress;
use crate::output::{Cell, Column, Format, List, Row, printable};
use dgt::clock::utc;

const COLUMNS: &[Column] = &[
    Column { key: "time", heading: "TIME" },
    Column { key: "block_num", heading: "BLOCK" },
    Column { key: "change", heading: "CHANGE" },
    Column { key: "balance", heading: "BALANCE" },
    Column { key: "verb", heading: "VERB" },
    Column { key: "with", heading: "WITH" },
    Column { key: "name", heading: "NAME" },
    Column { key: "tid", heading: "TRANSFER_ID" },
    Column { key: "item", heading: "ITEM" },
    Column { key: "transaction_id", heading: "TRANSACTION" },
    Column { key: "hold", heading: "HOLD" },
    Column { key: "invoice", heading: "INVOICE" },
    Column { key: "run", heading: "RUN" },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum StatementFormat {
    /// The account and the period, and then aligned columns.
    Default,
    /// Comma-separated values. The first and the last row have the balances.
    Csv,
    /// One object with the opening and closing balances, their blocks, and the statement's lines.
    Json,
}

#[derive(Debug, Args)]
#[allow(rustdoc::broken_intra_doc_links, reason = "this is help text")]
pub(crate) struct Statement {
    #[command(flatten)]
    whose: Whose,
    /// The period's first day, instant or block, such as 2026-12-01 in UTC, or 2026-12-01[Europe/Berlin] [default: the
    /// chain's beginning].
    #[arg(long, value_name = "BLOCK", value_parser = spelt)]
    from: Option<String>,
    /// The period's last day, instant or block [default: the newest block].
    #[arg(long, value_name = "BLOCK", value_parser = spelt)]
    to: Option<String>,
    /// Print the statement for this token instead of the coin. The period must begin after the network moved to
    /// protocol 6.
    #[arg(long)]
    token: Option<TokenId>,
    /// Print times in this zone, such as Europe/Berlin [default: in a table, the zone of --to or --from; otherwise UTC].
    #[arg(long)]
    zone: Option<Zone>,
    /// Add the columns HOLD, INVOICE and RUN to CSV. The other formats always contain them.
    #[arg(long)]
    references: bool,
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = StatementFormat::Default)]
    format: StatementFormat,
}

/// The lines of a statement, oldest first. A busy account has millions in a year, so they are never all in memory.
type Pages<'a> = &'a mut dyn Iterator<Item = Result<Vec<StatementLine>, Error>>;

impl Statement {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        self.to.as_deref().map_or(Ok(()), check_end)?;
        let (account, connection) = (self.whose.id()?, &self.whose.connection);
        let request = connection.client()?.statement(&account);
        let request = self.from.iter().fold(request, StatementRequest::from);
        let request = self.to.iter().fold(request, StatementRequest::to);
        let request = self.token.iter().fold(request, StatementRequest::of_token);
        let mut progress = Progress::default();
        let read = request.read_forwards(&mut |lines| progress.show("statement", "lines", lines, None));
        progress.clear();
        let (statement, mut pages) = read.map_err(|error| {
            if error.is(ErrorKind::HistoryNotKept) {
                anyhow!("{error}; or choose a later --from")
            } else {
                error.into()
            }
        })?;
        if let Some(last) = &self.to {
            note_same_second(connection, last, statement.closing_block.block_num.0)?;
        }
        match self.format {
            StatementFormat::Default => {
                writeln!(out, "{}\n", self.title(account, &statement))?;
                let of_period =
                    || [&self.to, &self.from].into_iter().flatten().find_map(|end| Zone::of_moment(end));
                let zone = self.zone.clone().or_else(of_period);
                print_table(out, Format::Default, COLUMNS, zone.as_ref(), &statement, &mut pages)
            }
            StatementFormat::Csv => {
                // Scripts count the columns. They also read the times, so a zone in the period does not change those.
                let left_out = if self.references { 0 } else { REFERENCE_COLUMNS };
                let columns = &COLUMNS[..COLUMNS.len() - left_out];
                print_table(out, Format::Csv, columns, self.zone.as_ref(), &statement, &mut pages)
            }
            StatementFormat::Json => {
                let token = self.token.as_ref().map(TokenId::to_string);
                let head =
                    json!({"account": account.to_string(), "from": self.from, "to": self.to, "token": token});
                print_json(out, head, statement, &mut pages)
            }
        }
    }

    fn title(&self, account: AccountId, statement: &AccountStatement) -> String {
        let unit = self.token.as_ref().map_or_else(|| "coins".to_owned(), TokenId::to_string);
        let end = |text: &str| {
            if Moment::looks_like_time(text) { text.to_owned() } else { format!("block {text}") }
        };
        let first = self.from.as_deref().map_or_else(|| "the chain's beginning".to_owned(), end);
        let last = end(self.to.as_ref().unwrap_or(&statement.closing_block.block_num.to_string()));
        printable(&format!("Statement of {account}, in {unit}, from {first} to {last}"))
    }
}

fn print_table(
    out: &mut dyn Write,
    format: Format,
    columns: &'static [Column],
    zone: Option<&Zone>,
    statement: &AccountStatement,
    pages: Pages<'_>,
) -> Result<()> {
    let mut list = List::new(out, format, columns);
    let fitted = |mut row: Row| {
        row.resize(columns.len(), Cell::Json(Value::Null));
        row
    };
    let opening = balance_row("opening balance", &statement.opening_balance, statement.opening_block, zone);
    let mut rows = vec![fitted(opening)];
    for lines in pages {
        // A table takes the widths of its columns from the rows that it is given first.
        if rows.len() > 1 {
            list.print(&std::mem::take(&mut rows))?;
        }
        rows.extend(lines?.iter().map(|line| fitted(row(line, format, zone))));
    }
    let closing =
        balance_row("closing balance", &statement.closing_balance, Some(statement.closing_block), zone);
    rows.push(fitted(closing));
    list.print_all(&rows)
}

fn time_text(time_ms: u64, zone: Option<&Zone>) -> String {
    zone.map_or_else(|| utc(time_ms), |zone| zone.format(time_ms))
}

fn balance_row(what: &str, balance: &str, block: Option<NamedBlock>, zone: Option<&Zone>) -> Row {
    let (time, height) = block
        .map(|block| (time_text(block.time_ms.0, zone), block.block_num.to_string()))
        .unwrap_or_default();
    Vec::from([time, height, String::new(), balance.to_owned(), what.to_owned()].map(Cell::Text))
}

fn row(StatementLine { entry, name }: &StatementLine, format: Format, zone: Option<&Zone>) -> Row {
    let BalanceChange { time_ms, block_num, change, balance, verb, with, tid, item, transaction_id, .. } =
        entry;
    let texts =
        [&time_text(time_ms.0, zone), &block_num.to_string(), change, balance, verb, with].map(Cell::shown);
    let chosen = [name, tid, item].map(|text| chosen_text(text.as_deref(), format));
    texts
        .into_iter()
        .chain(chosen)
        .chain([Cell::id(transaction_id)])
        .chain(reference_cells(entry, format))
        .collect()
}

fn print_json(
    out: &mut dyn Write,
    mut head: Value,
    statement: AccountStatement,
    pages: Pages<'_>,
) -> Result<()> {
    head["opening_balance"] = statement.opening_balance.into();
    head["opening_block"] = json!(statement.opening_block);
    head["closing_balance"] = statement.closing_balance.into();
    head["closing_block"] = json!(statement.closing_block);
    // The object stays open, so that the lines need not all be in memory.
    let head = head.to_string();
    write!(out, "{},\"lines\":[", head.strip_suffix('}').unwrap_or(&head))?;
    let mut separator = "\n";
    for lines in pages {
        for line in lines? {
            write!(out, "{}{}", std::mem::replace(&mut separator, ",\n"), json!(line))?;
        }
    }
    Ok(writeln!(out, "\n]}}")?)
}
