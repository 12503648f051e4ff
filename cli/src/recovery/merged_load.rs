//! Refuses to prepare a start from files into which `mdb_load` has merged older dumps. The node would refuse them too.

use anyhow::{Result, bail};
use ledger::MergedLoad;

use dgt::home::Home;

/// Files that cannot be searched are left to the start that follows, which reports or rebuilds them.
pub(crate) fn refuse_merged_load(home: &Home) -> Result<()> {
    if let Ok(Some(merged)) = MergedLoad::find(&home.data()) {
        bail!("{}: {merged}", home.path().display());
    }
    Ok(())
}
