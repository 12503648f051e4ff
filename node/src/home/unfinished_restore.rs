//! `keys/unfinished-restore`: marks a folder without a ledger from the beginning of a restore until it succeeds.
//!
//! A service or a script may start the node although its restore has failed. That node lacks the backup's settings, and
//! takes itself for new. The mark lasts until a restore succeeds or a start is allowed.

use std::path::PathBuf;

use anyhow::{Context as _, Result, ensure};
use consensus::store::Operator;
use ledger::durable::unless_missing;

use crate::home::Home;
use crate::home::unused::has_ledger;
use crate::text_file::{read_text_file, write_whole};

/// What the restores so far have found, from least to most.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum UnfinishedRestore {
    /// The set was missing or empty, so nothing shows whether the network has run before.
    NoSet,
    /// There is a backup, so the network has run before.
    Set,
    /// The backup also shows that the node had a login.
    SetWithLogin,
}

impl UnfinishedRestore {
    /// A mark that is unreadable or damaged counts as [`Self::Set`].
    pub fn read(home: &Home) -> Option<Self> {
        let path = Self::file(home);
        path.symlink_metadata().ok()?;
        let text = read_text_file(&path).unwrap_or_default();
        let found = [Self::NoSet, Self::SetWithLogin].into_iter().find(|found| found.text() == text);
        Some(found.unwrap_or(Self::Set))
    }

    /// Keeps what an earlier restore has found, if that is more.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn write(self, home: &Home) -> Result<()> {
        if Self::read(home) >= Some(self) { Ok(()) } else { write_whole(&Self::file(home), self.text()) }
    }

    /// # Errors
    /// If the file exists and cannot be removed.
    pub fn remove(home: &Home) -> Result<()> {
        if Self::read(home).is_none() {
            return Ok(());
        }
        let path = Self::file(home);
        unless_missing(std::fs::remove_file(&path)).with_context(|| format!("removing {}", path.display()))
    }

    /// Refuses a start without the backup, unless the operator has chosen that.
    ///
    /// # Errors
    /// The refusal, which names the steps that fix it.
    pub fn check_start(home: &Home, operator: Operator) -> Result<()> {
        if Self::read(home).is_none() || operator == Operator::Restored {
            return Ok(());
        }
        // A restore places the settings and the private values before the ledger. So a ledger means that it got that
        // far, or that the operator has taken another way, such as a snapshot.
        ensure!(
            has_ledger(&home.data()),
            "the restore of a backup did not finish, so this node lacks the backup's ledger, private values and \
             settings, including any login. Run `dgt backup restore` until it succeeds. To do without a backup, set up \
             the login again and pass --restored. For a replica, or a node that has never run, remove {} instead",
            Self::file(home).display()
        );
        Ok(())
    }

    pub(crate) fn file(home: &Home) -> PathBuf {
        home.keys().join("unfinished-restore")
    }

    fn text(self) -> &'static str {
        match self {
            Self::NoSet => "no-set\n",
            Self::Set => "set\n",
            Self::SetWithLogin => "set-with-login\n",
        }
    }
}
