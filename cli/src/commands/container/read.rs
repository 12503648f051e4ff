//! `dgt container show` and `rows`.

use std::io::{IsTerminal as _, Write};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use data_encoding::HEXLOWER;
use dgt_client::api::{self, Container, Pinned};
use serde_json::Value;
use txfamilies::container::{BodyStatus, COMMITMENT, Identifier, STATUS_COLUMN};

use super::edit::{VALUE_ONLY, names_column, no_row};
use crate::ask::accepts_incomplete;
use crate::connection::chosen_block::BlockFlag;
use crate::connection::client::{Connection, typed};
use crate::connection::pages::{End, Window, read_list};
use crate::output::{
    Cell, DocumentFormat, DocumentStyle, Format, Formulas, FormulasFlag, List, ListStyle, Row,
    print_document, printable,
};
use crate::parties::holders::refuse_unreadable;
use crate::parties::names::Names;

/// How long rows are kept, in the largest unit that gives a whole number.
pub(super) fn keep(container: &Container) -> String {
    let Some(ms) = container.keep_ms else { return "forever".to_owned() };
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    let (size, unit) = units.into_iter().find(|(size, _)| ms % size == 0).unwrap_or((1, "ms"));
    format!("{}{unit}", ms / size)
}

fn print(out: &mut dyn Write, connection: &Connection, container: &Container) -> Result<()> {
    let holders = || container.private.iter().flat_map(|it| &it.holders);
    let names = Names::of(connection, holders().chain(&container.writers).chain([&container.owner]));
    let mut line = |label: &str, text: &str| writeln!(out, "{label:<8}{}", printable(text));
    let flag = |is_set, text| if is_set { text } else { "" };
    line("name", &container.name)?;
    line("kind", &format!("{}{}", container.kind, flag(container.insert_only, ", insert-only")))?;
    for api::Column { name, kind, not_null, indexed } in &container.columns {
        line(
            "column",
            &format!("{name} {kind}{}{}", flag(*not_null, " NOT NULL"), flag(*indexed, ", indexed")),
        )?;
    }
    for api::Column { name, kind, not_null, .. } in container.private.iter().flat_map(|it| &it.columns) {
        line("column", &format!("{name} {kind}{} PRIVATE", flag(*not_null, " NOT NULL")))?;
    }
    line("key", &container.key.join(", "))?;
    line("keep", &keep(container))?;
    let of_table = |name: &String| format!("{} (contract:{name}, whose table it is)", container.owner);
    line("owner", &container.contract.as_ref().map_or_else(|| names.beside(&container.owner), of_table))?;
    holders().try_for_each(|holder| line("holder", &names.beside(holder)))?;
    Ok(container.writers.iter().try_for_each(|writer| line("writer", &names.beside(writer)))?)
}

#[derive(Debug, Args)]
pub(crate) struct ShowContainer {
    /// The container's name.
    name: Identifier,
    #[command(flatten)]
    block: BlockFlag,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: DocumentStyle,
}

impl ShowContainer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let answer: Value =
            self.block.pin(&self.connection)?.data(&format!("/containers/{}", self.name), &[])?;
        match self.style.format {
            DocumentFormat::Default => print(out, &self.connection, &typed(&answer)?),
            format => print_document(out, format, &answer),
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct ChosenRows {
    /// The container's name.
    name: Identifier,
    /// Only rows whose first key column is at least this value.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    from: Option<String>,
    /// Only rows whose first key column is at most this value.
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    to: Option<String>,
    /// Include the private columns. The node must belong to a holder, and your token must permit reading private
    /// values.
    #[arg(long)]
    pub(super) private: bool,
    #[command(flatten)]
    csv: FormulasFlag,
    #[command(flatten)]
    connection: Connection,
}

impl ChosenRows {
    /// Fetches the container's description. Also returns the id of the block whose state was read.
    pub(super) fn container(&self, head: Option<&str>) -> Result<(Container, String)> {
        let query = Vec::from_iter(head.map(|head| ("head", head)));
        let answer: Pinned<Container> = self.connection.get(&format!("/containers/{}", self.name), &query)?;
        Ok((answer.data, answer.head.to_string()))
    }

    fn path(&self) -> String {
        format!("/containers/{}/rows", self.name)
    }

    /// The columns that a command shows.
    pub(super) fn view(&self, container: &Container, gaps: Gaps) -> Result<RowView> {
        let mut columns = container.columns.clone();
        let public = RowView {
            columns: columns.clone(),
            public_values: columns.len(),
            private_values: 0,
            commitment: None,
            gaps,
            unreadable: 0,
            has_versions: false,
            formulas: self.csv.formulas,
        };
        if !self.private {
            return Ok(public);
        }
        let private =
            container.private.as_ref().with_context(|| format!("{} has no private columns", self.name))?;
        let commitment = columns.iter().position(|column| column.name == COMMITMENT);
        commitment.into_iter().for_each(|at| drop(columns.remove(at)));
        columns.extend(private.columns.iter().cloned());
        let status = api::Column {
            indexed: false,
            name: STATUS_COLUMN.to_owned(),
            not_null: true,
            kind: "STRING".to_owned(),
        };
        columns.extend((gaps != Gaps::Impossible).then_some(status));
        Ok(RowView { columns, private_values: private.columns.len() + 1, commitment, ..public })
    }

    fn query(&self) -> Vec<(&str, &str)> {
        let private = self.private.then_some("true");
        let given = [("from", self.from.as_deref()), ("to", self.to.as_deref()), ("private", private)];
        given.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    /// Passes the rows to `each`, page by page.
    pub(super) fn read(
        &self,
        view: &mut RowView,
        window: &Window,
        mut each: impl FnMut(&[Row]) -> Result<()>,
    ) -> Result<End> {
        read_list(&self.connection, &self.path(), &self.query(), window, |items: Vec<api::Row>| {
            each(&items.into_iter().map(|row| view.cells(row)).collect::<Result<Vec<_>>>()?)
        })
    }

    fn print(&self, out: &mut dyn Write, format: Format, mut view: RowView, window: &Window) -> Result<()> {
        let mut list = view.list(out, format);
        self.read(&mut view, window, |rows| list.print(rows))?.finish(list)?;
        refuse_unreadable(view.unreadable)
    }
}

/// What becomes of a row whose private values the node cannot read.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Gaps {
    /// The column `_private` marks it, and the command fails after the last row.
    Marked,
    Refused,
    /// The output has no such column, so its NULLs could be taken for the values.
    Impossible,
}

pub(super) struct RowView {
    pub(super) columns: Vec<api::Column>,
    /// How many values a row has at the block at which the list began. The private ones end with their status.
    public_values: usize,
    private_values: usize,
    /// If private values are shown: the position of the commitment, which is not.
    commitment: Option<usize>,
    gaps: Gaps,
    unreadable: u64,
    has_versions: bool,
    formulas: Formulas,
}

impl RowView {
    pub(super) fn list<'a>(&self, out: &'a mut dyn Write, format: Format) -> List<'a> {
        let names = self.columns.iter().map(|column| column.name.clone());
        let headings = names.chain(self.has_versions.then(|| "_version".to_owned())).collect();
        List::named(out, format, headings, self.formulas)
    }

    fn values(&mut self, api::Row { address, mut values, .. }: api::Row) -> Result<Vec<Value>> {
        // A list that has gone on at a newer block keeps the columns of its heading.
        let added = self.public_values..values.len().saturating_sub(self.private_values);
        if !added.is_empty() {
            values.drain(added);
        }
        let Some(commitment) = self.commitment.filter(|at| *at < values.len()) else { return Ok(values) };
        values.remove(commitment);
        let is_readable = values.last().is_some_and(|status| status == BodyStatus::Ok.name());
        self.unreadable += u64::from(!is_readable);
        ensure!(
            is_readable || self.gaps == Gaps::Marked,
            "the private values of the row at {address} are missing or invalid; see `dgt private status`"
        );
        values.pop_if(|_| self.gaps == Gaps::Impossible);
        Ok(values)
    }

    fn cells(&mut self, row: api::Row) -> Result<Row> {
        let version =
            self.has_versions.then(|| row.version.context("the node sent a row without its version"));
        let version = version.transpose()?.map(|version| version.to_string().into());
        Ok(self.values(row)?.into_iter().chain(version).map(Cell::Json).collect())
    }
}

#[derive(Debug, Args)]
pub(crate) struct ListRows {
    #[command(flatten)]
    chosen: ChosenRows,
    /// Show only the row with this key: one value for each key column.
    #[arg(value_name = "VALUE", allow_negative_numbers = true, conflicts_with_all = ["from", "to", "start"])]
    row: Vec<String>,
    /// Print a proof that the row does or does not exist. Check the proof with `dgt verify-proof`.
    #[arg(long, requires = "row")]
    proof: bool,
    /// Print only this column's value, without formatting: the bytes of a blob, or the text of any other value.
    #[arg(long, value_name = "COLUMN", requires = "row", conflicts_with = "proof")]
    raw: Option<Identifier>,
    /// Stop at the first row whose private values are missing or invalid, even with --strict=false.
    #[arg(long, requires = "private")]
    complete: bool,
    /// Add the column `_version`, for the --if-version of `put` and `delete`.
    #[arg(long, conflicts_with_all = ["proof", "raw"])]
    versions: bool,
    #[command(flatten)]
    window: Window,
    #[command(flatten)]
    style: ListStyle,
}

impl ListRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Self { chosen, row, proof, raw, complete, versions, mut window, style: ListStyle { format } } =
            self;
        let (container, head) = chosen.container(window.block.head.as_deref())?;
        let gaps = if complete { Gaps::Refused } else { Gaps::Marked };
        let mut view = chosen.view(&container, raw.as_ref().map_or(gaps, |_| Gaps::Impossible))?;
        view.has_versions = versions;
        if row.is_empty() {
            window.block.head = Some(head);
            return chosen.print(out, format, view, &window.printed(format));
        }
        let key = key_text(&container, &row)?;
        let mut query = [&chosen.query()[..], &[("key", key.as_str()), ("head", &head)]].concat();
        query.extend(proof.then_some(("proof", "true")));
        if proof && chosen.private && (complete || !accepts_incomplete()) {
            query.push(("complete", "true"));
        }
        if proof {
            return print_document(
                out,
                DocumentFormat::Json,
                &chosen.connection.get(&chosen.path(), &query)?,
            );
        }
        let mut found: Vec<api::Row> = chosen.connection.data(&chosen.path(), &query)?;
        let found = found.pop().with_context(|| no_row(&chosen.name, &row))?;
        if let Some(name) = raw {
            let is_private =
                container.private.iter().flat_map(|it| &it.columns).any(|it| name.matches(&it.name));
            ensure!(chosen.private || !is_private, "{name} is a private column; add --private");
            let values = view.values(found)?;
            let found = view.columns.iter().zip(&values).find(|(column, _)| name.matches(&column.name));
            let (column, value) = found.with_context(|| format!("there is no column {name}"))?;
            return print_raw(out, column, value);
        }
        let cells = view.cells(found)?;
        view.list(out, format).print_all(&[cells])?;
        refuse_unreadable(view.unreadable)
    }
}

/// A key as the REST interface takes it.
pub(super) fn key_text(container: &Container, values: &[String]) -> Result<String> {
    let names = &container.key;
    ensure!(
        values.len() == names.len(),
        "expected one value for each column of the key: {}",
        names.join(", ")
    );
    for (name, text) in names.iter().zip(values) {
        let is_string = container.columns.iter().any(|it| it.name == *name && it.kind == "STRING");
        ensure!(is_string || !names_column(text), "{text:?}: {VALUE_ONLY}");
    }
    Ok(if let [only] = values { only.clone() } else { serde_json::to_string(values)? })
}

fn print_raw(out: &mut dyn Write, column: &api::Column, value: &Value) -> Result<()> {
    let bytes = match value {
        Value::Null => bail!("{} is NULL in that row", column.name),
        Value::String(hex) if column.kind == "BLOB" => {
            HEXLOWER.decode(hex.as_bytes()).context("unexpected response")?
        }
        Value::String(text) => text.clone().into_bytes(),
        other => other.to_string().into_bytes(),
    };
    // A terminal would interpret control characters.
    ensure!(
        !std::io::stdout().is_terminal(),
        "--raw does not print to a terminal; redirect the output to a file"
    );
    Ok(out.write_all(&bytes)?)
}
