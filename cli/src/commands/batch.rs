//! `dgt batch`.

mod list_file;
mod status;
mod submit;

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Subcommand};
use dgt_client::{CallResult, KeyState, api, check_idempotency_key};
use serde_json::{Value, json};
use txfamilies::request::Key;

use crate::ask::refuse_incomplete;
use crate::connection::client::Connection;
use crate::connection::pages::{Window, path_of, read_list};
use crate::outcome::Report;
use crate::output::{Cell, Column, DocumentStyle, List, ListStyle, Row, print_document};
use crate::parties::acting::library_signer;
use crate::parties::names;
use crate::reading::readable::{annotate, part};
use crate::reading::short_ids::{Kind, whole_id};
use crate::writing::keyed::KeyedWriter;
use crate::writing::role_keys::RoleKeys;
use crate::writing::signing::{Signing, existing_client_key};

const COLUMNS: &[Column] = &[
    Column { key: "batch_id", heading: "BATCH_ID" },
    Column { key: "txns", heading: "TXNS" },
    Column { key: "signer", heading: "SIGNER" },
];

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
    #[command(mut_arg("allow_newer", |needless| needless.hide(true)))]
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
        /// Wait up to this many seconds until no batch is PENDING. The exit code is then 0 if all are COMMITTED, and
        /// otherwise 1 for INVALID, 3 for UNKNOWN or 4 for PENDING.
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
    /// Show whether an idempotency key is unused, done or cancelled, and the outputs of its calls.
    KeyStatus {
        /// The value of --idempotency-key.
        #[arg(value_parser = check_idempotency_key)]
        idempotency_key: Key,
        /// The private key file of the signer that the idempotency key belongs to [default: ~/.dgt/keys/default.priv].
        #[arg(long, value_name = "FILE")]
        key: Option<PathBuf>,
        /// Show the idempotency key of this role.
        #[arg(long = "as", value_name = "ROLE")]
        acting: Option<String>,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// Cancel an idempotency key, so that no write with that key ever takes effect. Fail if one already has.
    CancelKey {
        /// The value of --idempotency-key.
        #[arg(value_parser = check_idempotency_key)]
        idempotency_key: Key,
        #[command(flatten)]
        signing: Box<Signing>,
    },
}

impl Batch {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.connection;
        match self.command {
            Command::List { window, style } => {
                let window = window.printed(style.format);
                let mut list = List::new(out, style.format, COLUMNS);
                let end = read_list(connection, "/batches", &[], &window, |batches| {
                    list.print(&names::in_column(
                        connection,
                        style.format,
                        2,
                        batches.iter().map(row).collect(),
                    ))
                })?;
                end.finish(list).map(Report::from)
            }
            Command::Show { batch_id, key, style } => {
                let id = whole_id(connection, Kind::Batch, &batch_id)?;
                let mut found = connection.data(&path_of("batches", &id)?, &[])?;
                annotate(std::slice::from_mut(&mut found), connection)?;
                names::of_signers(connection, &mut found);
                print_document(out, style.format, &part(&found, key.as_deref())?).map(Report::from)
            }
            Command::Status { batch_ids, wait, style } => {
                status::run(out, connection, &batch_ids, Duration::from_secs(wait), style.format)
            }
            Command::Submit { file, wait } => submit::run(out, connection, &file, Duration::from_secs(wait)),
            Command::KeyStatus { idempotency_key, key, acting, style } => {
                let key = existing_client_key(key.as_deref())?;
                let user = key.public_key();
                let signer = library_signer(connection, key, acting.as_deref())?;
                let status = key_status(&signer, &idempotency_key)?;
                if status["status"] != json!(api::KeyStatus::Done) {
                    let roles = RoleKeys::read(connection, user, signer.id(), &idempotency_key)?;
                    roles.describe_use(&idempotency_key).map_or(Ok(()), refuse_incomplete)?;
                }
                print_document(out, style.format, &status).map(Report::from)
            }
            Command::CancelKey { idempotency_key, signing } => {
                signing.require_existing_key()?;
                KeyedWriter::new(&idempotency_key, &signing)?.cancel(out)
            }
        }
    }
}

fn key_status(signer: &dgt_client::Signer, key: &Key) -> Result<Value> {
    let (status, written) = match signer.waiting_for(Duration::ZERO).write_status(key.as_str())? {
        KeyState::Unused => (api::KeyStatus::Unused, None),
        KeyState::Cancelled => (api::KeyStatus::Cancelled, None),
        KeyState::Done(written) => (api::KeyStatus::Done, Some(written)),
    };
    let mut document =
        json!({"idempotency_key": key.as_str(), "signer": signer.id().to_string(), "status": status});
    if let Some(written) = written {
        // As in `dgt contract call`, an output that is not text is null.
        let shown = |call: &CallResult| {
            let output = Value::from_iter(call.receipt.data.iter().map(|data| str::from_utf8(&data.0).ok()));
            json!({"contract": call.contract, "output": output})
        };
        document["batch_id"] = json!(written.batch);
        document["calls"] = json!(written.calls.map(|calls| Vec::from_iter(calls.iter().map(shown))));
        document["transaction_id"] = json!(written.transaction);
    }
    Ok(document)
}

fn row(batch: &api::Batch) -> Row {
    vec![
        Cell::id(&batch.header_signature),
        Cell::count(batch.transactions.len()),
        Cell::id(&batch.header.signer_public_key),
    ]
}
