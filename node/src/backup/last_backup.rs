//! When a node made its last backup sets. Sets often leave the machine, so only these files tell.

use std::path::PathBuf;

use anyhow::Result;

use super::configuration::check_writer;
use crate::home::Home;
use crate::text_file::{read_text_file, write_whole};

#[derive(Clone, Copy, Debug)]
pub enum LastBackup {
    /// The last set that reached its destination.
    Arrived,
    /// The last set that had all private values.
    Whole,
    /// The last set that was to have all private values, whether or not it had.
    Private,
}

impl LastBackup {
    fn file(self, home: &Home) -> PathBuf {
        home.keys().join(match self {
            Self::Arrived => "last-backup",
            Self::Whole => "last-whole-backup",
            Self::Private => "last-private-backup",
        })
    }

    /// In milliseconds since 1970.
    pub fn read(self, home: &Home) -> Option<u64> {
        read_text_file(&self.file(home)).ok()?.trim().parse().ok()
    }

    /// The time of the last whole set, or 0, if a later one may lack private values. Rotation spares that set.
    pub fn to_spare(home: &Home) -> Option<u64> {
        let whole_ms = Self::Whole.read(home).unwrap_or(0);
        // Which time is greater says nothing, because a clock may have been wrong.
        (Self::Private.read(home)? != whole_ms).then_some(whole_ms)
    }

    pub fn write(self, home: &Home, time_ms: u64) -> Result<()> {
        check_writer(home)?;
        write_whole(&self.file(home), &format!("{time_ms}\n"))
    }
}
