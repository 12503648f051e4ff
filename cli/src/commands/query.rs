//! `dgt query`: SQL on containers.

use std::collections::HashSet;
use std::io::Write;

use anyhow::{Context as _, Result, anyhow};
use clap::{Args, Subcommand};
use dgt_client::Request;
use dgt_client::api::{Container, ErrorKind, Position, ResultSet};
use serde_json::{Value, json};
use txfamilies::container::{Identifier, timestamp};

use crate::ask::accepts_incomplete;
use crate::connection::admin_client::AdminConnection;
use crate::connection::client::Connection;
use crate::outcome::Report;
use crate::output::{Cell, Format, Formulas, FormulasFlag, List, ListStyle, printable};
use crate::parties::holders::refuse_unreadable;
use dgt::text_file::read_text;

/// The maximum allowed value of the setting `query.request_bytes`.
const SQL_BYTES: u64 = 1 << 20;

#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
// A global `--url` would clash with the `--url` of `reindex`.
#[command(mut_arg("url", |url| url.global(false)))]
// It is there for the answer of the node, which says where SQL on the past can be had.
#[command(mut_arg("head", |head| head.hide(true)))]
pub(super) struct Query {
    /// A SELECT statement, or - to read it from standard input.
    #[arg(required = true)]
    sql: Option<String>,
    /// The value for the next ? in the statement. Like a quoted literal, it takes the type of what it meets, so 007 is
    /// a number beside a number, and that exact text beside a STRING. The value null is NULL, and a JSON string in
    /// double quotes, such as '"null"', is its text.
    #[arg(short, long = "parameter", value_name = "VALUE", allow_hyphen_values = true)]
    parameters: Vec<String>,
    /// Include the private columns, and `_private`. The node must belong to a holder, and your token must permit
    /// reading private values.
    #[arg(long)]
    private: bool,
    /// Fail if private values are missing or invalid, even with --strict=false.
    #[arg(long, requires = "private")]
    complete: bool,
    /// Print one JSON object with `columns`, `rows` and `position`. To follow changes to the result, read the events
    /// after that position.
    #[arg(long, conflicts_with = "format")]
    with_position: bool,
    #[command(flatten)]
    block: crate::connection::chosen_block::BlockFlag,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
    #[command(flatten)]
    csv: FormulasFlag,
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Build missing indexes on large containers. Queries may be refused during the build.
    Reindex(AdminConnection),
}

impl Query {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        if let Some(Command::Reindex(admin)) = &self.command {
            return reindex(admin, out);
        }
        let sql = match self.sql.filter(|sql| sql != "-") {
            Some(sql) => sql,
            None => read_text(std::io::stdin(), SQL_BYTES).context("standard input")?,
        };

        let parameters: Vec<Value> = self.parameters.into_iter().map(parameter).collect();
        let connection = self.block.pin(&self.connection)?;
        let mut request = Request::sql(&sql, &parameters);
        if let Some(block) = connection.chosen_block() {
            request = request.query("head", block);
        }
        if self.private {
            // Only the node's own refusal names a row and its writer.
            request =
                request.query("private", true).query("complete", self.complete || !accepts_incomplete());
        }
        let answer = connection.ask(|node| node.call::<ResultSet>(&request)).map_err(|error| {
            let is_incomplete =
                Report::client_error(&error).is_some_and(|cause| cause.is(ErrorKind::ResultIncomplete));
            if is_incomplete && !self.complete {
                return anyhow!("{error}. In this command, add --strict=false for that");
            }
            if self.private || !lacks_private_column(&self.connection, &sql, &error.to_string()) {
                return error;
            }
            anyhow!("{error}; it is a private column. To read private columns, add --private")
        })?;
        refuse_unreadable(answer.unreadable_rows.unwrap_or(0))?;
        if self.with_position {
            let position = Position { height: answer.height, block: answer.head, network: None };
            let mut document = json!(answer);
            document["position"] = json!(position);
            return Ok(writeln!(out, "{document}")?);
        }
        print(answer, self.style.format, self.csv.formulas, out)
    }
}

/// Whether the failure is about a missing column that is private in a container which the statement names.
fn lacks_private_column(connection: &Connection, sql: &str, failure: &str) -> bool {
    fn names(text: &str) -> impl Iterator<Item = &str> {
        text.split(|it: char| !it.is_ascii_alphanumeric() && !"_.-".contains(it)).filter(|it| !it.is_empty())
    }
    let missing = failure.split_once("no such column: ").and_then(|(_, rest)| names(rest).next());
    let Some(missing) = missing else { return false };
    // The name may follow that of a table.
    let missing = format!(".{}", missing.to_ascii_lowercase());
    // One page must do for a hint, because a node can make up pages without end.
    let page = connection.data::<Vec<Container>>("/containers", &[("limit", "1000")]);
    page.unwrap_or_default()
        .into_iter()
        .filter(|container| names(sql).any(|name| name.eq_ignore_ascii_case(&container.name)))
        .filter_map(|container| container.private)
        .flat_map(|private| private.columns)
        .any(|column| missing.ends_with(&format!(".{}", column.name.to_ascii_lowercase())))
}

/// Digits stay text, because only the node can tell whether they are a number or a code such as a GTIN.
fn parameter(text: String) -> Value {
    match serde_json::from_str(&text) {
        Ok(value @ (Value::Null | Value::String(_))) => value,
        _ => text.into(),
    }
}

fn reindex(admin: &AdminConnection, out: &mut dyn Write) -> Result<()> {
    let built: Vec<String> = admin.client()?.post("/query/reindex", &())?;
    if built.is_empty() {
        writeln!(out, "no index was missing")?;
    }
    built.iter().try_for_each(|index| Ok(writeln!(out, "built the index on {}", printable(index))?))
}

fn print(
    ResultSet { columns, mut rows, .. }: ResultSet,
    format: Format,
    formulas: Formulas,
    out: &mut dyn Write,
) -> Result<()> {
    let names = match format {
        Format::Default => {
            rows.iter_mut().flatten().for_each(shorten_time);
            headings(columns)
        }
        Format::Csv => columns,
        Format::Json | Format::Yaml => distinct(columns),
    };
    let rows: Vec<Vec<Cell>> =
        rows.into_iter().map(|row| row.into_iter().map(Cell::Json).collect()).collect();
    List::named(out, format, names, formulas).print_all(&rows)
}

fn shorten_time(value: &mut Value) {
    if let Some(short) = value.as_str().and_then(|text| text.strip_suffix(".000Z"))
        && timestamp::parse(short).is_some()
    {
        *value = short.into();
    }
}

/// Shortens a heading such as `max(value)` to `value`, as GridDB's shell does, unless two columns would then have the
/// same heading.
fn headings(columns: Vec<String>) -> Vec<String> {
    let aggregated = |name: &str| {
        let (function, column) = name.strip_suffix(')')?.split_once('(')?;
        let is_aggregate = ["avg", "max", "min", "sum"].contains(&function.to_ascii_lowercase().as_str());
        (is_aggregate && column.parse::<Identifier>().is_ok()).then(|| column.to_owned())
    };
    let short: Vec<String> =
        columns.iter().map(|name| aggregated(name).unwrap_or_else(|| name.clone())).collect();
    if short.iter().collect::<HashSet<_>>().len() == short.len() { short } else { columns }
}

/// Appends a number to duplicate column names, because a JSON object can have only one value per name.
fn distinct(mut columns: Vec<String>) -> Vec<String> {
    let mut seen = HashSet::new();
    for (number, name) in (1..).zip(&mut columns) {
        while !seen.insert(name.clone()) {
            *name += &format!(":{number}");
        }
    }
    columns
}
