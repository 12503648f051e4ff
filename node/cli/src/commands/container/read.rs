//! `dgt container list`, `show` and `rows`.

use std::io::Write;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use dgt_client::api::{self, Container, Pinned};
use serde_json::Value;
use txfamilies::container::Identifier;

use super::edit::no_row;
use crate::client::{Connection, typed};
use crate::output::{
    Cell, Column, DocumentFormat, DocumentStyle, Format, List, ListStyle, Row, print_document, printable,
};
use crate::pages::{End, Window, read_list};

const CONTAINERS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "kind", heading: "KIND" },
    Column { key: "columns", heading: "COLUMNS" },
    Column { key: "keep", heading: "KEEP" },
    Column { key: "owner", heading: "OWNER" },
];

/// How long rows are kept, in the largest unit that gives a whole number.
fn keep(container: &Container) -> String {
    let Some(ms) = container.keep_ms else { return "forever".to_owned() };
    let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1_000, "s")];
    let (size, unit) = units.into_iter().find(|(size, _)| ms % size == 0).unwrap_or((1, "ms"));
    format!("{}{unit}", ms / size)
}

fn row(container: &Container) -> Row {
    let Container { name, kind, columns, owner, .. } = container;
    vec![
        Cell::shown(name),
        Cell::shown(kind),
        Cell::count(columns.len()),
        Cell::Text(keep(container)),
        Cell::id(owner),
    ]
}

fn print(out: &mut dyn Write, container: &Container) -> Result<()> {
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
    line("key", &container.key.join(", "))?;
    line("keep", &keep(container))?;
    line("owner", &container.owner)?;
    Ok(container.writers.iter().try_for_each(|writer| line("writer", writer))?)
}

#[derive(Debug, Args)]
pub(crate) struct ListContainers {
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
}

impl ListContainers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let mut by_name = std::collections::BTreeMap::new();
        read_list(&self.connection, "/containers", &[], &Window::default(), |items: Vec<Container>| {
            by_name
                .extend(items.iter().map(|container| (container.name.to_ascii_lowercase(), row(container))));
            Ok(())
        })?;
        List::new(out, self.style.format, CONTAINERS).print_all(&Vec::from_iter(by_name.into_values()))
    }
}

#[derive(Debug, Args)]
pub(crate) struct ShowContainer {
    /// The container's name.
    name: Identifier,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: DocumentStyle,
}

impl ShowContainer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let answer: Value = self.connection.data(&format!("/containers/{}", self.name), &[])?;
        match self.style.format {
            DocumentFormat::Default => print(out, &typed(&answer)?),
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

    /// Passes the rows to `each`, page by page.
    pub(super) fn read(&self, window: &Window, mut each: impl FnMut(&[Row]) -> Result<()>) -> Result<End> {
        let bounds = [("from", &self.from), ("to", &self.to)];
        let query: Vec<_> =
            bounds.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
        read_list(&self.connection, &self.path(), &query, window, |items| {
            each(&Vec::from_iter(items.iter().map(cells)))
        })
    }

    pub(super) fn print(&self, mut list: List<'_>, window: &Window) -> Result<()> {
        let end = self.read(window, |rows| list.print(rows))?;
        end.finish(list)
    }
}

pub(super) fn list_for(out: &mut dyn Write, format: Format, container: Container) -> List<'_> {
    List::named(out, format, container.columns.into_iter().map(|column| column.name).collect())
}

fn cells(row: &api::Row) -> Row {
    row.values.iter().cloned().map(Cell::Json).collect()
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
    #[command(flatten)]
    window: Window,
    #[command(flatten)]
    style: ListStyle,
}

impl ListRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Self { chosen, row, proof, mut window, style: ListStyle { format } } = self;
        let (container, head) = chosen.container(window.head.as_deref())?;
        if row.is_empty() {
            window.head = Some(head);
            return chosen.print(list_for(out, format, container), &window.printed(format));
        }
        let names = &container.key;
        ensure!(
            row.len() == names.len(),
            "expected one value for each column of the key: {}",
            names.join(", ")
        );
        let key = if let [only] = &row[..] { only.clone() } else { serde_json::to_string(&row)? };
        let mut query = vec![("key", key.as_str()), ("head", &head)];
        query.extend(proof.then_some(("proof", "true")));
        if proof {
            return print_document(
                out,
                DocumentFormat::Json,
                &chosen.connection.get(&chosen.path(), &query)?,
            );
        }
        let found: Vec<api::Row> = chosen.connection.data(&chosen.path(), &query)?;
        list_for(out, format, container)
            .print_all(&[cells(found.first().with_context(|| no_row(&chosen.name, &row))?)])
    }
}
