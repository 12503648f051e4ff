//! `dgt backup`: backup sets, each with all files of a node's ledger.

mod create;
mod list;
mod remote;
mod report;
mod restore;

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Subcommand;
use ledger::backup::{StoredSet, check_set};

use crate::cli::admin_client::OptionalAdmin;
use report::{print_manifest, with_progress};

#[derive(Debug, Subcommand)]
pub(super) enum Backup {
    /// Back up a stopped node, or with --url a running one. Keys are never included.
    Create(create::Create),
    /// Check that a backup set is complete and unchanged.
    Verify {
        /// The folder of the backup set.
        set: PathBuf,
    },
    /// Verify a backup set like `dgt verify`, then restore the files of a stopped node from it.
    Restore(restore::Restore),
    /// List backup sets and the networks and heights in their manifests.
    List {
        /// Backup sets, or folders that contain them.
        #[arg(required_unless_present = "url", conflicts_with = "url")]
        folders: Vec<PathBuf>,
        #[command(flatten)]
        admin: OptionalAdmin,
    },
    /// Delete a backup set. No other set depends on it.
    Delete {
        /// The folder of the backup set; with --url, its name.
        set: PathBuf,
        #[command(flatten)]
        admin: OptionalAdmin,
    },
}

impl Backup {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Create(create) => create.run(out),
            Self::Verify { set } => {
                let manifest = with_progress(|progress| check_set(&set, progress))?;
                writeln!(out, "{}: complete and unchanged", set.display())?;
                print_manifest(out, &manifest)
            }
            Self::Restore(restore) => restore.run(out),
            Self::List { folders, admin } => match admin.client()? {
                Some(client) => list::print(out, client.get("/backups")?),
                None => list::print(out, list::find(&folders)?),
            },
            Self::Delete { set, admin } => {
                match admin.client()? {
                    Some(client) => client.delete(&format!("/backups/{}", remote::name_of(&set)?))?,
                    None => StoredSet::open(&set)?.delete()?,
                }
                Ok(writeln!(out, "{}: deleted", set.display())?)
            }
        }
    }
}
