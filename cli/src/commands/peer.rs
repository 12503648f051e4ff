//! `dgt peer`.

use std::io::Write;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::connection::client::Connection;
use crate::output::{DocumentFormat, Format, ListStyle, print_document};
use crate::reading::node_status::{print_links, with_names};

#[derive(Debug, Args)]
pub(super) struct Peer {
    #[command(flatten)]
    connection: Connection,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the links to all peers. The CSV, JSON and YAML formats list only the endpoints of connected peers.
    List {
        #[command(flatten)]
        style: ListStyle,
    },
}

impl Peer {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Command::List { style } = self.command;
        if style.format == Format::Default {
            let status = with_names(&self.connection, self.connection.data("/status", &[])?)?;
            return print_links(out, &status.node.links);
        }
        // The machine-readable formats match the output of the `sawtooth` command.
        let mut peers: Vec<String> = self.connection.data("/peers", &[])?;
        peers.sort_unstable();
        match style.format {
            Format::Default | Format::Csv => writeln!(out, "{}", peers.join(","))?,
            Format::Json => print_document(out, DocumentFormat::Json, &peers.into())?,
            Format::Yaml => print_document(out, DocumentFormat::Yaml, &peers.into())?,
        }
        Ok(())
    }
}
