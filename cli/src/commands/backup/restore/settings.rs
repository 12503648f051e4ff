//! Names the settings that differ from those with which the backed-up node ran.
//!
//! A backup contains `etc/dgt.toml`, but not the flags, variables or Helm values of the node's service.

use std::io::Write;

use anyhow::Result;

use crate::local::node_flags::settings_of;
use crate::output::printable;
use dgt::backup::configuration::Configuration;
use dgt::home::Home;
use dgt::home::last_settings::ChangedSetting;

pub(super) fn print_changes(out: &mut dyn Write, saved: &Configuration, home: &Home) -> Result<()> {
    // Either error keeps the node from starting, which `gaps` reports.
    let (Ok(Some(last)), Ok(settings)) = (saved.last_settings(), settings_of(home)) else { return Ok(()) };
    let changes = last.changes(&settings);
    if !changes.is_empty() {
        writeln!(
            out,
            "These settings differ from the backup's, unless the node's flags or variables set them:"
        )?;
    }
    for ChangedSetting { name, recorded, current } in changes {
        writeln!(out, "  {name} was \"{}\", and is \"{}\"", printable(&recorded), printable(&current))?;
    }
    Ok(())
}
