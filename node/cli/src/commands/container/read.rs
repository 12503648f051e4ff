//! `dgt container list`, `show` and `rows`.

use std::io::Write;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use serde::Deserialize;
use serde_json::Value;
use txfamilies::container::Identifier;

use super::edit::no_row;
use crate::client::Connection;
use crate::item::text_at;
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

/// A container's description, as returned by the REST interface.
#[derive(Deserialize)]
pub(super) struct ListedContainer {
    pub(super) name: String,
    kind: String,
    owner: String,
    writers: Vec<String>,
    pub(super) columns: Vec<ListedColumn>,
    key: Vec<String>,
    keep_ms: Option<u64>,
    insert_only: bool,
}

#[derive(Deserialize)]
pub(super) struct ListedColumn {
    pub(super) name: String,
    pub(super) r#type: String,
    not_null: bool,
    indexed: bool,
}

impl ListedContainer {
    fn of(item: &Value) -> Result<Self> {
        Self::deserialize(item).context("the response does not describe a container")
    }

    /// How long rows are kept, in the largest unit that gives a whole number.
    fn keep(&self) -> String {
        let Some(ms) = self.keep_ms else { return "forever".to_owned() };
        let units = [(86_400_000, "d"), (3_600_000, "h"), (60_000, "min"), (1_000, "s")];
        let (size, unit) = units.into_iter().find(|(size, _)| ms % size == 0).unwrap_or((1, "ms"));
        format!("{}{unit}", ms / size)
    }

    fn row(self) -> Row {
        let columns = Cell::Number(self.columns.len() as u64);
        let keep = Cell::Text(self.keep());
        vec![Cell::Text(self.name), Cell::Text(self.kind), columns, keep, Cell::Id(self.owner)]
    }

    fn print(&self, out: &mut dyn Write) -> Result<()> {
        let mut line = |label: &str, text: &str| writeln!(out, "{label:<8}{}", printable(text));
        let flag = |is_set, text| if is_set { text } else { "" };
        line("name", &self.name)?;
        line("kind", &format!("{}{}", self.kind, flag(self.insert_only, ", insert-only")))?;
        for ListedColumn { name, r#type: kind, not_null, indexed } in &self.columns {
            line(
                "column",
                &format!("{name} {kind}{}{}", flag(*not_null, " NOT NULL"), flag(*indexed, ", indexed")),
            )?;
        }
        line("key", &self.key.join(", "))?;
        line("keep", &self.keep())?;
        line("owner", &self.owner)?;
        Ok(self.writers.iter().try_for_each(|writer| line("writer", writer))?)
    }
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
        read_list(&self.connection, "/containers", &[], &Window::default(), &mut |items| {
            for item in items {
                let container = ListedContainer::of(item)?;
                by_name.insert(container.name.to_ascii_lowercase(), container.row());
            }
            Ok(())
        })?;
        let mut list = List::new(out, self.style.format, CONTAINERS);
        list.print(&Vec::from_iter(by_name.into_values()))?;
        list.finish(None)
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
        let answer = self.connection.get(&format!("/containers/{}", self.name), &[])?;
        match self.style.format {
            DocumentFormat::Default => ListedContainer::of(&answer["data"])?.print(out),
            format => print_document(out, format, &answer["data"]),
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
    pub(super) fn container(&self, head: Option<&str>) -> Result<(ListedContainer, String)> {
        let query = Vec::from_iter(head.map(|head| ("head", head)));
        let answer = self.connection.get(&format!("/containers/{}", self.name), &query)?;
        Ok((ListedContainer::of(&answer["data"])?, text_at(&answer, "/head")?.to_owned()))
    }

    fn path(&self) -> String {
        format!("/containers/{}/rows", self.name)
    }

    /// Passes the rows to `each`, page by page.
    pub(super) fn read(&self, window: &Window, mut each: impl FnMut(&[Row]) -> Result<()>) -> Result<End> {
        let bounds = [("from", &self.from), ("to", &self.to)];
        let query: Vec<_> =
            bounds.iter().filter_map(|(name, value)| Some((*name, value.as_deref()?))).collect();
        read_list(&self.connection, &self.path(), &query, window, &mut |items| {
            each(&items.iter().map(cells).collect::<Result<Vec<_>>>()?)
        })
    }

    pub(super) fn print(&self, mut list: List<'_>, window: &Window) -> Result<()> {
        let end = self.read(window, |rows| list.print(rows))?;
        list.finish(None)?;
        end.hint();
        Ok(())
    }
}

pub(super) fn list_for(out: &mut dyn Write, format: Format, container: ListedContainer) -> List<'_> {
    List::named(out, format, container.columns.into_iter().map(|column| column.name).collect())
}

fn cells(item: &Value) -> Result<Row> {
    let values = item["values"].as_array().context("the response has a row without values")?;
    Ok(values.iter().cloned().map(Cell::Json).collect())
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
        let answer = chosen.connection.get(&chosen.path(), &query)?;
        if proof {
            return print_document(out, DocumentFormat::Json, &answer);
        }
        let mut list = list_for(out, format, container);
        list.print(&[cells(answer["data"].get(0).with_context(|| no_row(&chosen.name, &row))?)?])?;
        list.finish(None)
    }
}
