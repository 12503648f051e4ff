//! Decides which private store a node has after a restore.

use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use clap::ValueEnum;
use ledger::backup::{Staged, digest};
use ledger::private::{PRIVATE_FILE, PrivateFile};
use ledger_types::PublicKey;

use crate::ask::{confirm_or_refuse, has_person};
use crate::commands::backup::report::with_progress;
use dgt::backup::configuration::check_writer;
use dgt::backup::last_backup::LastBackup;
use dgt::clock::wall_ms;
use dgt::home::Home;
use dgt::private::member_in_set;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum PrivateStore {
    /// Keep the node's own private store, if there is one.
    Node,
    /// Load the backup's private store. If the node has another one, this needs --discard-private.
    Set,
    /// Load no private store, and delete the node's own values.
    None,
}

/// Which node made a set.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Maker {
    This,
    /// This node holds the values of the member `own`.
    Other {
        own: Option<PublicKey>,
    },
    Unknown,
}

pub(super) struct PrivateChoice {
    store: PrivateStore,
    is_in_folder: bool,
    is_in_set: bool,
    /// Whether the node's store already has exactly the set's records.
    is_loaded: bool,
    maker: Maker,
    /// Whose values the set has, if that is not this node's member.
    stranger: Option<PublicKey>,
}

impl PrivateChoice {
    pub(super) fn new(
        asked: Option<PrivateStore>,
        may_discard: bool,
        staged: &Staged,
        set: &Path,
        data: &Path,
        maker: Maker,
    ) -> Result<Self> {
        let is_in_folder = PrivateFile::in_folder(data).exists();
        let is_in_set = staged.manifest().private.is_some();
        let is_stranger = |member: &PublicKey| matches!(maker, Maker::Other { own } if own != Some(*member));
        let stranger = member_in_set(staged, set)?.filter(is_stranger);
        // Even an empty store stays: a purge may have emptied it, and the set would bring the values back.
        let is_wanted = is_in_set && !is_in_folder && stranger.is_none();
        let store = asked.unwrap_or(if is_wanted { PrivateStore::Set } else { PrivateStore::Node });
        ensure!(
            is_in_set || store != PrivateStore::Set,
            "--private set: the backup contains no private values"
        );
        let is_loaded = is_in_folder && store != PrivateStore::None && has_records_of(staged, data);
        // The value `none` names the loss itself, so a script needs no flag for it.
        let needs_consent = match store {
            PrivateStore::Node => false,
            PrivateStore::Set => !is_loaded,
            PrivateStore::None => has_person(),
        };
        if is_in_folder && needs_consent && !may_discard {
            let question = format!("{PRIVATE_FILE} may contain the only copy of its values. Delete them?");
            let refusal = format!(
                "--private set would delete {PRIVATE_FILE}, which may contain the only copy of newer values. Export \
                 them first with `dgt container export --private`, and then add --discard-private"
            );
            confirm_or_refuse(&question, refusal)?;
        }
        Ok(Self { store, is_in_folder, is_in_set, is_loaded, maker, stranger })
    }

    pub(super) fn apply(&self, staged: &Staged, set: &Path, home: Option<&Home>) -> Result<()> {
        if self.store != PrivateStore::Node
            && let Some(home) = home
        {
            // Without the record, --keep could delete the backups that have newer values than the restored store.
            match check_writer(home) {
                Ok(()) => {
                    LastBackup::note_replacement(home, wall_ms()).context("recording the replacement")?;
                }
                Err(error) if self.is_in_folder => return Err(error),
                Err(_) => {}
            }
        }
        match self.store {
            PrivateStore::Node => {}
            PrivateStore::Set => with_progress(|progress| staged.load_private(set, progress))?,
            PrivateStore::None => staged.remove_private()?,
        }
        Ok(())
    }

    pub(super) fn report(&self, out: &mut dyn Write) -> Result<()> {
        if self.is_loaded && self.store == PrivateStore::Node {
            return Ok(writeln!(out, "{PRIVATE_FILE} already contains the backup's private values.")?);
        }
        match self.store {
            PrivateStore::Set if self.maker != Maker::Unknown => writeln!(out, "{PRIVATE_FILE} was loaded.")?,
            PrivateStore::Set => writeln!(
                out,
                "{PRIVATE_FILE} was loaded. If the backup is from another member's node, restore again with \
                 --replace --private none."
            )?,
            PrivateStore::None if self.is_in_folder => writeln!(out, "{PRIVATE_FILE} was deleted.")?,
            PrivateStore::Node if self.is_in_folder => {
                writeln!(
                    out,
                    "{PRIVATE_FILE} was kept, because it may contain the only copy of newer values."
                )?;
            }
            PrivateStore::Node | PrivateStore::None => {}
        }
        if self.is_in_set && self.store != PrivateStore::Set {
            if let Some(member) = self.stranger {
                writeln!(
                    out,
                    "The backup is from a node of the member {member}, which is not this node's private.member."
                )?;
            }
            writeln!(
                out,
                "The backup's private values were NOT loaded. To load them instead of the node's, restore again with \
                 --replace --private set. If the node has values, export the newer ones first, and add \
                 --discard-private, which deletes them."
            )?;
        }
        Ok(())
    }
}

/// A store that cannot be read counts as different.
fn has_records_of(staged: &Staged, data: &Path) -> bool {
    let Some(saved) = &staged.manifest().private else { return false };
    digest(&data.join(PRIVATE_FILE)).is_ok_and(|found| found.sha256 == saved.sha256)
}
