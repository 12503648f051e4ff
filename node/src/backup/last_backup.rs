//! When a node made its last backup sets. Sets often leave the machine, so only these files tell.

use std::ops::Range;
use std::path::PathBuf;

use anyhow::Result;
use ledger::durable::unless_missing;
use ledger::private::PrivateFile;

use super::configuration::check_writer;
use crate::home::Home;
use crate::text_file::{read_text_file, write_whole};

#[derive(Clone, Copy, Debug)]
pub enum LastBackup {
    /// The last set that reached its destination.
    Arrived,
    /// The last set that had all private values.
    Whole,
    /// The first set or start after that at which the node may have lacked some.
    Lacking,
}

impl LastBackup {
    fn file(self, home: &Home) -> PathBuf {
        home.keys().join(match self {
            Self::Arrived => "last-backup",
            Self::Whole => "last-whole-backup",
            Self::Lacking => "lacking-since-backup",
        })
    }

    /// In milliseconds since 1970.
    pub fn read(self, home: &Home) -> Option<u64> {
        read_text_file(&self.file(home)).ok()?.trim().parse().ok()
    }

    /// The period in which a node that lacks private values at `now_ms` has lost them.
    pub(crate) fn loss_ms(home: &Home, now_ms: u64) -> Range<u64> {
        Self::Whole.read(home).unwrap_or(0)..Self::Lacking.read(home).unwrap_or(now_ms)
    }

    /// The same for a stopped node, which counts no values. It goes by these files, and by whether its store is gone.
    pub fn known_loss_ms(home: &Home, now_ms: u64) -> Option<Range<u64>> {
        let has_lost_store =
            Self::Whole.read(home).is_some() && !PrivateFile::in_folder(&home.data()).exists();
        (has_lost_store || Self::Lacking.read(home).is_some()).then(|| Self::loss_ms(home, now_ms))
    }

    /// A starting node calls this before it creates a new private store, which would hide the loss of the old one.
    pub(crate) fn note_loss(home: &Home, now_ms: u64) {
        if let Some(loss_ms) = Self::known_loss_ms(home, now_ms)
            && let Err(error) = Self::Lacking.write(home, loss_ms.end)
        {
            tracing::warn!(error = %format_args!("{error:#}"), "cannot note that private values may be lost");
        }
    }

    pub(crate) fn forget(self, home: &Home) -> Result<()> {
        Ok(unless_missing(std::fs::remove_file(self.file(home)))?)
    }

    pub fn write(self, home: &Home, time_ms: u64) -> Result<()> {
        check_writer(home)?;
        write_whole(&self.file(home), &format!("{time_ms}\n"))
    }
}
