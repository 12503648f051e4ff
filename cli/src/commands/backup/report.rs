//! Output formatting shared by the backup commands.

use std::io::Write;

use anyhow::Result;
use ledger::backup::{Manifest, OnProgress};
use ledger::private::PRIVATE_FILE;

use crate::output::printable;
use crate::output::progress::Progress;

/// Shows a progress bar while `work` runs.
pub(super) fn with_progress<T>(work: impl FnOnce(&mut OnProgress<'_>) -> T) -> T {
    let mut bar = Progress::default();
    let result = work(&mut |progress| {
        bar.show(
            &progress.task(),
            progress.unit,
            progress.done,
            Some(progress.total).filter(|total| *total > 0),
        );
        Ok(())
    });
    bar.clear();
    result
}

pub(super) fn print_configuration(out: &mut dyn Write, is_in_set: bool) -> Result<()> {
    let state = if is_in_set { "sealed with the node's net key" } else { "not in the backup" };
    Ok(writeln!(out, "  etc      {state}")?)
}

pub(super) fn print_manifest(out: &mut dyn Write, manifest: &Manifest) -> Result<()> {
    writeln!(out, "  created  {}", printable(&manifest.time))?;
    writeln!(out, "  network  {}", manifest.network_id)?;
    writeln!(out, "  head     {} {}", manifest.height, manifest.block_id)?;
    writeln!(out, "  state    {}", manifest.state_root)?;
    if let Some(increment) = &manifest.increment {
        writeln!(out, "  dumps    up to block {}; later blocks are in runs", increment.base_height)?;
    }
    for file in &manifest.files {
        writeln!(out, "  {}  {}  {} records", file.sha256, file.file, file.records)?;
    }
    if let Some(private) = &manifest.private {
        writeln!(out, "  {}  {PRIVATE_FILE}  {} records", private.sha256, private.records)?;
    }
    for runs in manifest.runs() {
        writeln!(out, "  {}  {}", runs.sha256, printable(&runs.file))?;
    }
    Ok(())
}
