//! `dgt batch`.

use std::io::Write;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::Result;
use clap::{Args, Subcommand};
use serde_json::Value;

use crate::client::Connection;
use crate::item::{count_of, id_at, part};
use crate::output::{Cell, Column, DocumentStyle, List, ListStyle, Row, print_document};
use crate::pages::{Window, path_of, read_list};
use crate::readable::annotate;
use crate::short_ids::{Kind, whole_id};
use crate::submit;

const COLUMNS: &[Column] = &[
    Column { key: "batch_id", heading: "BATCH_ID" },
    Column { key: "txns", heading: "TXNS" },
    Column { key: "signer", heading: "SIGNER" },
];
/// Batch ids per status request.
const IDS_PER_REQUEST: usize = 100;
/// The longest wait of one status request, in seconds.
const LONGEST_WAIT: u128 = 300;

#[derive(Debug, Args)]
pub(super) struct Batch {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List committed batches, newest first.
    List {
        #[command(flatten)]
        window: Window,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show one committed batch.
    Show {
        /// The batch's id, or a prefix of it.
        batch_id: String,
        /// Print only this field of the batch or of its header.
        #[arg(short, long)]
        key: Option<String>,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// Show the status of batches.
    Status {
        /// Batch ids, separated by commas or spaces.
        #[arg(required = true, value_delimiter = ',')]
        batch_ids: Vec<String>,
        /// Wait up to this many seconds until no batch is PENDING.
        #[arg(long, default_value_t = 0, value_name = "SECONDS")]
        wait: u64,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// Submit signed batches from a file that contains an encoded BatchList.
    Submit {
        /// The file, or - for standard input.
        file: PathBuf,
        /// Wait up to this many seconds for the batches, and fail unless all are COMMITTED; 0 means do not wait.
        #[arg(long, default_value_t = 0, value_name = "SECONDS")]
        wait: u64,
    },
}

impl Batch {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let connection = &self.connection;
        match self.command {
            Command::List { window, style } => {
                let window = window.printed(style.format);
                let mut list = List::new(out, style.format, COLUMNS);
                let end = read_list(connection, "/batches", &[], &window, &mut |batches| {
                    list.print(&batches.iter().map(row).collect::<Result<Vec<_>>>()?)
                })?;
                list.finish(None)?;
                end.hint();
                Ok(())
            }
            Command::Show { batch_id, key, style } => {
                let id = whole_id(connection, Kind::Batch, &batch_id)?;
                let mut found = connection.get(&path_of("batches", &id)?, &[])?["data"].take();
                annotate(std::slice::from_mut(&mut found), connection)?;
                print_document(out, style.format, &part(&found, key.as_deref())?)
            }
            Command::Status { batch_ids, wait, style } => {
                let statuses = statuses(connection, &batch_ids, Duration::from_secs(wait))?;
                print_document(out, style.format, &statuses.into())
            }
            Command::Submit { file, wait } => submit::run(out, connection, &file, Duration::from_secs(wait)),
        }
    }
}

/// Fetches the statuses of any number of batches. `wait` limits the total time spent waiting for them to be decided.
pub(crate) fn statuses(connection: &Connection, ids: &[String], wait: Duration) -> Result<Vec<Value>> {
    let start = Instant::now();
    let mut statuses = Vec::with_capacity(ids.len());
    for some in ids.chunks(IDS_PER_REQUEST) {
        loop {
            // A node waits whole seconds.
            let left = wait.saturating_sub(start.elapsed()).as_millis().div_ceil(1_000).min(LONGEST_WAIT);
            let found = connection.statuses(some, Duration::from_secs(left as u64))?;
            // The node may respond before the requested wait is over, so poll again if time remains.
            let is_pending = found.iter().any(|status| status["status"] == "PENDING");
            if is_pending && start.elapsed() < wait {
                continue;
            }
            statuses.extend(found);
            break;
        }
    }
    Ok(statuses)
}

fn row(batch: &Value) -> Result<Row> {
    Ok(vec![
        id_at(batch, "/header_signature")?,
        Cell::Number(count_of(batch, "transactions")),
        id_at(batch, "/header/signer_public_key")?,
    ])
}
