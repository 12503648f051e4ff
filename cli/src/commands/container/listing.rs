//! `dgt container list`.

use std::cmp::Reverse;
use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::Args;
use dgt_client::api::{Container, ContainerSize};
use serde_json::Value;

use super::read::keep;
use crate::ask::{refuse_incomplete, tell};
use crate::connection::chosen_block::BlockFlag;
use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_list};
use crate::output::{Cell, Column, Format, List, ListStyle, Row, terminal_width};
use crate::parties::names::in_column;

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "kind", heading: "KIND" },
    Column { key: "columns", heading: "COLUMNS" },
    Column { key: "keep", heading: "KEEP" },
    Column { key: "owner", heading: "OWNER" },
    Column { key: "member", heading: "MEMBER" },
    Column { key: "rows", heading: "ROWS" },
    Column { key: "bytes", heading: "BYTES" },
];
/// Scripts may split a line of CSV or of a table into exactly this many fields.
const COLUMNS_WITHOUT_USAGE: usize = 5;
const OWNER_COLUMN: usize = 4;
/// How long `--sizes` waits for a node that is counting. The next command continues the count.
const COUNTING_TIMEOUT: Duration = Duration::from_secs(600);

#[derive(Debug, Args)]
pub(crate) struct ListContainers {
    /// List the largest containers first, and wait until the node has counted their rows. In CSV and in a pipe, this also
    /// adds the columns MEMBER, ROWS and BYTES.
    #[arg(long, conflicts_with = "head")]
    sizes: bool,
    #[command(flatten)]
    block: BlockFlag,
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
}

impl ListContainers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let format = self.style.format;
        let may_grow = match format {
            Format::Default => terminal_width().is_some(),
            Format::Csv => false,
            Format::Json | Format::Yaml => true,
        };
        // A node counts only at its newest block.
        let with_usage = self.sizes || (may_grow && self.block.head.is_none());
        let node = self.block.pin(&self.connection)?;
        let containers = if self.sizes { largest_first(&node)? } else { all(&node, with_usage)? };
        if !self.sizes && containers.iter().any(is_being_counted) {
            tell(
                "note: the node has not yet counted the rows of all containers; add --sizes to wait for that",
            );
        }
        let columns = if with_usage { COLUMNS } else { &COLUMNS[..COLUMNS_WITHOUT_USAGE] };
        let rows = containers.iter().map(|container| row(container, columns.len())).collect();
        List::new(out, format, columns).print_all(&in_column(&self.connection, format, OWNER_COLUMN, rows))
    }
}

/// All containers, by name.
pub(super) fn all(node: &Connection, with_usage: bool) -> Result<Vec<Container>> {
    let query = Vec::from_iter(with_usage.then_some(("usage", "true")));
    let mut containers = Vec::new();
    read_list(node, "/containers", &query, &Window::default(), |page: Vec<Container>| {
        containers.extend(page);
        Ok(())
    })?
    .whole("containers")?;
    containers.sort_by_cached_key(|container| container.name.to_ascii_lowercase());
    Ok(containers)
}

/// Fails if the usage is missing, which would read as an empty container without a member.
pub(super) fn all_with_usage(node: &Connection) -> Result<Vec<Container>> {
    let containers = all(node, true)?;
    ensure!(
        containers.iter().all(|container| container.usage.is_some()),
        "the node sent a container without its size and member"
    );
    Ok(containers)
}

fn largest_first(node: &Connection) -> Result<Vec<Container>> {
    let began = Instant::now();
    // Each list lets the node count for a second, so there is no need to pause.
    let mut containers = all_with_usage(node)?;
    if containers.iter().any(is_being_counted) {
        tell("note: waiting for the node to count the rows");
    }
    while containers.iter().any(is_being_counted) {
        if began.elapsed() >= COUNTING_TIMEOUT {
            refuse_incomplete(
                "some sizes are missing, because the node is still counting; repeat the command to continue",
            )?;
            break;
        }
        containers = all_with_usage(node)?;
    }
    containers.sort_by_key(|container| Reverse(size(container).map_or(u64::MAX, |size| size.bytes.0)));
    Ok(containers)
}

fn size(container: &Container) -> Option<ContainerSize> {
    container.usage.as_ref()?.size
}

fn is_being_counted(container: &Container) -> bool {
    container.usage.is_some() && size(container).is_none()
}

fn row(container: &Container, width: usize) -> Row {
    let Container { name, kind, columns, owner, private, usage, .. } = container;
    let member = usage.as_ref().and_then(|usage| {
        usage.member_name.as_ref().map(Cell::shown).or_else(|| usage.member.as_ref().map(Cell::id))
    });
    let mut row = vec![
        Cell::shown(name),
        Cell::shown(kind),
        Cell::count(columns.len() + private.as_ref().map_or(0, |private| private.columns.len())),
        Cell::Text(keep(container)),
        Cell::id(owner),
        member.unwrap_or(Cell::Json(Value::Null)),
        Cell::Json(size(container).map(|size| size.rows.0).into()),
        Cell::Json(size(container).map(|size| size.bytes.0).into()),
    ];
    row.truncate(width);
    row
}
