//! `dgt backup`: manages backup sets. Each set contains all files of a node's ledger.

mod create;
mod fetch;
mod list;
mod remote;
mod report;
mod restore;
mod stream;
mod unpack;
mod verify;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Subcommand;

use crate::connection::admin_client::OptionalAdmin;
use dgt::backup::gap_mark;

#[derive(Debug, Subcommand)]
pub(super) enum Backup {
    /// Back up a node: its ledger, its private values and its configuration. Keys are never included.
    Create(create::Create),
    /// Check that a backup is complete and unchanged.
    Verify {
        /// The backup's folder, a tar archive of that folder, or - for an archive on standard input. For the check, an
        /// archive is unpacked next to its file, and standard input is unpacked in the current folder.
        #[arg(value_name = "BACKUP")]
        set: PathBuf,
    },
    /// Restore a stopped node from a backup, after verifying the backup as `dgt verify` would.
    Restore(restore::Restore),
    /// List backups, each with its network and height.
    List {
        /// Backups, or folders that contain them.
        #[arg(required_unless_present = "url", conflicts_with = "url")]
        folders: Vec<PathBuf>,
        #[command(flatten)]
        admin: OptionalAdmin,
    },
    /// Delete a backup. Other backups are never affected.
    Delete {
        /// The backup's folder, or its name if --url is given.
        #[arg(value_name = "BACKUP")]
        set: PathBuf,
        #[command(flatten)]
        admin: OptionalAdmin,
    },
}

impl Backup {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Create(create) => create.run(out),
            Self::Verify { set } => verify::run(out, &set),
            Self::Restore(restore) => restore.run(out),
            Self::List { folders, admin } => match admin.client()? {
                Some(client) => list::print(out, list::request(&client)?),
                None => list::print(out, list::find(&folders)?),
            },
            Self::Delete { set, admin } => {
                match admin.client()? {
                    Some(client) => client.delete(&format!("/backups/{}", remote::name_of(&set)?))?,
                    None => gap_mark::delete_set(&set)?,
                }
                Ok(writeln!(out, "{}: deleted", set.display())?)
            }
        }
    }
}
