//! `dgt dec statement`: an account's changes in a period, between its opening and closing balance.

use std::fs::File;
use std::io::Write;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;

use anyhow::{Context as _, Result, anyhow};
use clap::{Args, ValueEnum};
use dgt_client::api::{BalanceChange, ErrorKind, NamedBlock, StatementLine};
use dgt_client::{AccountStatement, Error, StatementRequest};
use serde_json::{Value, json};
use txfamilies::dec::TokenId;

use super::reports::{Whose, chosen_text};
use crate::output::progress::Progress;
use crate::output::{Cell, Column, Format, List, Row};
use crate::reading::chosen_block::spelt;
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
];

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum StatementFormat {
    /// Aligned columns.
    Default,
    /// Comma-separated values. The first and the last row have the balances.
    Csv,
    /// One object with the balances, their blocks and the lines.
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
    /// The statement of this token, instead of the coins. Its period must begin under protocol 6.
    #[arg(long)]
    token: Option<TokenId>,
    /// Output format.
    #[arg(short = 'F', long, value_enum, default_value_t = StatementFormat::Default)]
    format: StatementFormat,
}

impl Statement {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let account = self.whose.id()?;
        let request = self.whose.connection.client()?.statement(&account);
        let request = self.from.iter().fold(request, StatementRequest::from);
        let request = self.to.iter().fold(request, StatementRequest::to);
        let request = self.token.iter().fold(request, StatementRequest::of_token);
        let (mut spool, mut progress) = (Spool::new()?, Progress::default());
        let statement = request.read_backwards(|lines| {
            progress.show("statement", "lines", spool.lines, None);
            spool.add(lines)
        });
        progress.clear();
        let statement = statement.map_err(|error: anyhow::Error| match error.downcast_ref::<Error>() {
            Some(cause) if cause.is(ErrorKind::HistoryNotKept) => {
                anyhow!("{cause}; or choose a later --from")
            }
            _ => error,
        });
        match self.format {
            StatementFormat::Default => print_table(out, Format::Default, &statement?, &spool),
            StatementFormat::Csv => print_table(out, Format::Csv, &statement?, &spool),
            StatementFormat::Json => {
                let token = self.token.as_ref().map(TokenId::to_string);
                print_json(out, json!({"account": account.to_string(), "token": token}), statement?, &spool)
            }
        }
    }
}

/// Keeps the lines in a temporary file. They arrive newest first, and a busy account has millions in a year.
struct Spool {
    file: File,
    /// The bytes of each page.
    pages: Vec<Range<u64>>,
    lines: u64,
}

impl Spool {
    fn new() -> Result<Self> {
        Ok(Self {
            file: tempfile::tempfile().context("creating a temporary file")?,
            pages: Vec::new(),
            lines: 0,
        })
    }

    fn add(&mut self, mut newest_first: Vec<StatementLine>) -> Result<()> {
        newest_first.reverse();
        let (page, start) =
            (serde_json::to_vec(&newest_first)?, self.pages.last().map_or(0, |page| page.end));
        self.file.write_all(&page).context("writing a temporary file")?;
        self.pages.push(start..start + page.len() as u64);
        self.lines += newest_first.len() as u64;
        Ok(())
    }

    fn oldest_first(&self) -> impl Iterator<Item = Result<Vec<StatementLine>>> {
        self.pages.iter().rev().map(|page| {
            let mut bytes = vec![0; usize::try_from(page.end - page.start)?];
            self.file.read_exact_at(&mut bytes, page.start).context("reading a temporary file")?;
            Ok(serde_json::from_slice(&bytes)?)
        })
    }
}

fn print_table(
    out: &mut dyn Write,
    format: Format,
    statement: &AccountStatement,
    spool: &Spool,
) -> Result<()> {
    let mut list = List::new(out, format, COLUMNS);
    let mut rows = vec![balance_row("opening balance", &statement.opening_balance, statement.opening_block)];
    for lines in spool.oldest_first() {
        // A table takes the widths of its columns from the rows that it is given first.
        if rows.len() > 1 {
            list.print(&std::mem::take(&mut rows))?;
        }
        rows.extend(lines?.iter().map(|line| row(line, format)));
    }
    rows.push(balance_row("closing balance", &statement.closing_balance, Some(statement.closing_block)));
    list.print_all(&rows)
}

fn balance_row(what: &str, balance: &str, block: Option<NamedBlock>) -> Row {
    let (time, height) = block.map(|it| (utc(it.time_ms.0), it.block_num.to_string())).unwrap_or_default();
    let mut row =
        Vec::from([time, height, String::new(), balance.to_owned(), what.to_owned()].map(Cell::Text));
    row.resize(COLUMNS.len(), Cell::Json(Value::Null));
    row
}

fn row(StatementLine { entry, name }: &StatementLine, format: Format) -> Row {
    let BalanceChange { time_ms, block_num, change, balance, verb, with, tid, item, transaction_id, .. } =
        entry;
    let texts = [&utc(time_ms.0), &block_num.to_string(), change, balance, verb, with].map(Cell::shown);
    let chosen = [name, tid, item].map(|text| chosen_text(text.as_deref(), format));
    texts.into_iter().chain(chosen).chain([Cell::id(transaction_id)]).collect()
}

fn print_json(
    out: &mut dyn Write,
    mut head: Value,
    statement: AccountStatement,
    spool: &Spool,
) -> Result<()> {
    head["opening_balance"] = statement.opening_balance.into();
    head["opening_block"] = json!(statement.opening_block);
    head["closing_balance"] = statement.closing_balance.into();
    head["closing_block"] = json!(statement.closing_block);
    // The object stays open, so that the lines need not all be in memory.
    let head = head.to_string();
    write!(out, "{},\"lines\":[", head.strip_suffix('}').unwrap_or(&head))?;
    let mut separator = "\n";
    for lines in spool.oldest_first() {
        for line in lines? {
            write!(out, "{}{}", std::mem::replace(&mut separator, ",\n"), json!(line))?;
        }
    }
    Ok(writeln!(out, "\n]}}")?)
}
