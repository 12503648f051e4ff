//! `dgt receipt`.

use std::io::Write;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::connection::client::Connection;
use crate::output::{DocumentStyle, print_document};
use crate::reading::short_ids::{Kind, whole_id};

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
        let found = self.connection.data("/receipts", &[("id", &ids.join(","))])?;
        print_document(out, style.format, &found)
    }
}
