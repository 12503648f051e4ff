//! `dgt container`.

mod checking;
mod conflicts;
mod copies;
mod define;
mod dropping;
mod edit;
mod erasure;
mod existing;
mod exporting;
mod failover;
mod file_format;
mod griddb;
mod history;
mod holding;
mod importing;
mod inferring;
mod listing;
mod names;
mod omitted;
mod pipeline;
mod plain_keys;
mod read;
mod rejects;
mod remote;
mod sweep;
mod target;
mod upload;
mod writer;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

use crate::outcome::Report;

#[derive(Debug, Subcommand)]
pub(super) enum ContainerCommand {
    /// Create a container. The signing key becomes its owner.
    Create(define::CreateContainer),
    /// List the containers, with their sizes and their owners' members.
    List(listing::ListContainers),
    /// Show a container's columns, owner and options.
    Show(read::ShowContainer),
    /// List rows, or show the row with a given key.
    Rows(read::ListRows),
    /// List the changes to a row, newest first, also if it has been deleted.
    History(history::RowHistory),
    /// Write one row. To change only some columns of an existing row, pass --merge.
    Put(edit::PutRow),
    /// Delete one row.
    Delete(edit::DeleteRow),
    /// Change a container's columns, indexes, expiry, writers, holders or owner.
    Alter(define::AlterContainer),
    /// Drop containers with all their rows.
    Drop(dropping::DropContainers),
    /// Remove expired rows, and the rows of dropped containers, from the state.
    Sweep(sweep::SweepRows),
    /// Check a CSV, .xlsx or JSON file or a GridDB export, then add its rows to the container. To change stored rows,
    /// pass --merge or --replace. An import is safe to retry.
    Import(Box<importing::ImportRows>),
    /// Print or save the rows as CSV or .xlsx that `import` reads back unchanged.
    Export(exporting::ExportRows),
}

impl ContainerCommand {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Create(command) => command.run(out),
            Self::List(command) => command.run(out).map(Report::from),
            Self::Show(command) => command.run(out).map(Report::from),
            Self::Rows(command) => command.run(out).map(Report::from),
            Self::History(command) => command.run(out).map(Report::from),
            Self::Put(command) => command.run(out),
            Self::Delete(command) => command.run(out),
            Self::Alter(command) => command.run(out),
            Self::Drop(command) => command.run(out),
            Self::Sweep(command) => command.run(out),
            Self::Import(command) => command.run(out),
            Self::Export(command) => command.run(out).map(Report::from),
        }
    }
}
