//! `dgt private`.

use std::io::Write;

use anyhow::{Result, anyhow};
use clap::Subcommand;
use dgt_client::api::{Data, HolderReport, Holdings, PrivateUsage, Purged, StoredRows};
use dgt_client::{Client, Request};
use serde_json::json;
use txfamilies::container::Identifier;

use crate::ask::{refuse_incomplete, tell};
use crate::connection::admin_client::AdminConnection;
use crate::connection::client::Connection;
use crate::outcome::{Outcome, Report};
use crate::output::{Cell, Column, List, ListStyle, Row, printable};
use crate::parties::holders::{member_key, member_of};

const COLUMNS: &[Column] = &[
    Column { key: "member", heading: "MEMBER" },
    Column { key: "node", heading: "NODE" },
    Column { key: "ok", heading: "OK" },
    Column { key: "missing", heading: "MISSING" },
    Column { key: "invalid", heading: "INVALID" },
    Column { key: "height", heading: "HEIGHT" },
    Column { key: "purged_height", heading: "PURGED" },
    Column { key: "trouble", heading: "TROUBLE" },
    Column { key: "declined", heading: "DECLINED" },
];

/// The first column is shown only with `--containers`.
const USAGE_COLUMNS: &[Column] = &[
    Column { key: "container", heading: "CONTAINER" },
    Column { key: "member", heading: "MEMBER" },
    Column { key: "id", heading: "ID" },
    Column { key: "bytes", heading: "BYTES" },
    Column { key: "stored", heading: "STORED" },
    Column { key: "missing", heading: "MISSING" },
    Column { key: "lost", heading: "LOST" },
    Column { key: "declined", heading: "DECLINED" },
    Column { key: "declines", heading: "CAUSE" },
];

#[derive(Debug, Subcommand)]
pub(super) enum Private {
    /// Show each holder's nodes: how many rows they store, are missing and decline, and up to which block they have
    /// purged. Dropped holders are listed until they have purged.
    Status {
        /// The container's name.
        name: Identifier,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show what each member's private values take on one node, and how many rows are missing, lost or declined there.
    Usage {
        /// Print a line for each container and member.
        #[arg(long)]
        containers: bool,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Trust a member's new admin key after a vote has replaced the old one. Until you accept the key, the node sends
    /// no private values to that member.
    Accept {
        /// The new key, or its .pub file. Get it from that member itself, not from the ledger.
        key: String,
        #[command(flatten)]
        admin: AdminConnection,
    },
    /// Rewrite a running node's private store now, so that its file has no trace of erased values.
    Purge(AdminConnection),
}

impl Private {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Status { name, connection, style } => {
                let request = Request::post("/private/reports", &json!({"container": name.as_str()}));
                let request = request.query("dropped", true);
                let mut reports = connection.ask(|node| node.call::<Data<Vec<HolderReport>>>(&request))?.data;
                reports
                    .sort_by(|one, other| (member_of(one), &one.node).cmp(&(member_of(other), &other.node)));
                // Reports have only numbers, and this node may be why the others lack rows.
                if reports.iter().any(|it| it.holding.is_some_and(|it| it.counts.missing > 0))
                    && let Some(trouble) = connection.node_state().ok().and_then(|it| it.private?.trouble)
                {
                    tell(format_args!("note: {}", printable(&trouble)));
                }
                List::new(out, style.format, COLUMNS).print_all(&Vec::from_iter(reports.iter().map(row)))
            }
            Self::Usage { containers, connection, style } => {
                let mut members = connection.ask(Client::private_usage)?;
                members.sort_by_key(|usage| std::cmp::Reverse(usage.total.bytes));
                if !containers {
                    let rows =
                        Vec::from_iter(members.iter().map(|usage| usage_row(None, usage, usage.total)));
                    return List::new(out, style.format, &USAGE_COLUMNS[1..]).print_all(&rows);
                }
                let rows = members.iter().flat_map(|usage| {
                    usage.containers.iter().map(move |(name, rows)| usage_row(Some(name), usage, *rows))
                });
                let unlisted: u64 = members.iter().map(|usage| usage.unlisted_containers).sum();
                if unlisted > 0 {
                    refuse_incomplete(format_args!(
                        "the node lists at most 1,000 containers for each member, and left out {unlisted}; the \
                         totals without --containers include them"
                    ))?;
                }
                List::new(out, style.format, USAGE_COLUMNS).print_all(&Vec::from_iter(rows))
            }
            Self::Accept { key, admin } => {
                let (key, node) = (member_key(&key)?, admin.client()?);
                let nodes: Vec<String> = node.put("/private/accepted", &key.to_string())?;
                let nodes =
                    if nodes.is_empty() { "no node".to_owned() } else { printable(&nodes.join(", ")) };
                Ok(writeln!(
                    out,
                    "accepted {key}: the node at {} sends that member's values to {nodes}",
                    node.url()
                )?)
            }
            Self::Purge(admin) => {
                let node = admin.client()?;
                let purged: Purged = node.post("/private/purge", &())?;
                if let Some(gap) = purged.gap() {
                    return Err(Report::of(Outcome::Incomplete).failing(anyhow!("{}", printable(&gap))));
                }
                let Purged { drafts, height, .. } = purged;
                if drafts > 0 {
                    tell(format_args!(
                        "note: some rows were posted but never committed. The node keeps their private values until \
                         the deadline (Until) of their transactions has passed. Rows affected: {drafts}"
                    ));
                }
                Ok(writeln!(
                    out,
                    "purged: the private store of the node at {} has no value that was erased up to block {height}; \
                     older backup sets still do",
                    node.url()
                )?)
            }
        }
    }
}

fn row(report: &HolderReport) -> Row {
    let numbers = report.holding.map(|Holdings { counts, height, purged_height, .. }| {
        [counts.ok, counts.missing, counts.invalid, height.0, purged_height.0]
    });
    let numbers = (0..5).map(|at| Cell::Json(numbers.map(|numbers| numbers[at]).into()));
    let text = |text: &Option<String>| Cell::Text(text.clone().unwrap_or_default());
    [Cell::shown(&member_of(report)), text(&report.node)]
        .into_iter()
        .chain(numbers)
        .chain([text(&report.trouble), Cell::Json(report.holding.map(|holding| holding.declined).into())])
        .collect()
}

fn usage_row(container: Option<&String>, usage: &PrivateUsage, rows: StoredRows) -> Row {
    let name =
        if usage.member.is_some() { usage.member_name.as_deref().unwrap_or_default() } else { "(no member)" };
    let numbers = [rows.bytes.0, rows.stored, rows.missing, rows.lost, rows.declined];
    (container.cloned().map(Cell::Text).into_iter())
        .chain([Cell::Text(name.to_owned()), Cell::Id(usage.member.clone().unwrap_or_default())])
        .chain(numbers.map(Cell::Number))
        .chain([Cell::Json(json!(usage.declines))])
        .collect()
}
