//! `dgt receipt`, and reading receipts for other commands.

use std::io::Write;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use serde_json::Value;

use crate::client::Connection;
use crate::output::{DocumentStyle, print_document};
use crate::short_ids::{Kind, whole_id};

/// Receipts per request.
const RECEIPTS: usize = 20;

#[derive(Debug, Args)]
pub(super) struct Receipt {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Show the receipts of committed transactions: state changes, events and data.
    Show {
        /// Transaction ids or id prefixes, separated by commas or spaces.
        #[arg(required = true, value_delimiter = ',')]
        transaction_ids: Vec<String>,
        #[command(flatten)]
        style: DocumentStyle,
    },
}

impl Receipt {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Command::Show { transaction_ids, style } = self.command;
        let whole = |id: &String| whole_id(&self.connection, Kind::Transaction, id);
        let ids = transaction_ids.iter().map(whole).collect::<Result<Vec<_>>>()?;
        let found = self.connection.get("/receipts", &[("id", &ids.join(","))])?;
        print_document(out, style.format, &found["data"])
    }
}

pub(crate) trait ReceiptSource {
    /// The receipts of committed transactions, in the order of `ids`.
    fn receipts(&self, ids: &[String]) -> Result<Vec<Value>>;
}

impl ReceiptSource for Connection {
    fn receipts(&self, ids: &[String]) -> Result<Vec<Value>> {
        let mut receipts = Vec::new();
        for some in ids.chunks(RECEIPTS) {
            match self.get("/receipts", &[("id", &some.join(","))]) {
                Ok(mut found) => match found["data"].take() {
                    Value::Array(found) => receipts.extend(found),
                    _ => bail!("/receipts: the response contains no list"),
                },
                // Together, several large receipts may exceed the response size limit, so request them one at a time.
                Err(_) if some.len() > 1 => {
                    for id in some {
                        receipts.extend(self.receipts(std::slice::from_ref(id))?);
                    }
                }
                Err(error) => return Err(error),
            }
        }
        Ok(receipts)
    }
}
