//! Warns before a start from files into which `mdb_load` has merged older dumps.

use anyhow::Result;
use ledger::MergedLoad;

use crate::ask::doubt;
use dgt::home::Home;

/// Files that cannot be searched are left to the start that follows, which reports or rebuilds them.
pub(crate) fn doubt_merged_load(home: &Home) -> Result<()> {
    match MergedLoad::find(&home.data()) {
        Ok(Some(merged)) => doubt(format_args!("{}: {merged}", home.path().display())),
        Ok(None) | Err(_) => Ok(()),
    }
}
