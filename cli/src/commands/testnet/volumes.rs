//! `dgt testnet create --volumes`: creates a network in Docker volumes.

use std::io::Write;
use std::os::unix::fs::lchown;
use std::path::Path;

use anyhow::{Context as _, Result};
use ledger_types::signature::Curve;

use super::keys::make_keys;
use super::plan::Plan;
use super::site;
use dgt::home::Home;
use dgt::home::keys::KeyFiles;
use dgt::home::network_file::write_whole;

/// Creates the keys and the network file in the volumes, unless an earlier run has already done so. No settings files
/// are written, because the Docker containers have their own settings.
///
/// The network file is copied to `root` last, so its presence shows that the volumes are complete. After an
/// interruption, the next run continues with the existing keys.
pub(super) fn fill(out: &mut dyn Write, root: &Path, name: &str, plan: Plan, user: u32) -> Result<()> {
    let done = site::network_file(root);
    if done.exists() {
        writeln!(out, "{} already exists: nothing to do", done.display())?;
        return Ok(());
    }
    let network = make_keys(root, name, plan)?;
    let text = network.to_toml();
    network.genesis()?;
    for validator in plan.validators() {
        let folder = site::node_folder(root, validator);
        write_whole(&Home::new(&folder)?.network_file(), &text)?;
        // In the node's container, this folder is also the home of the commands that `docker-compose exec` runs.
        KeyFiles::new(&folder.join(".dgt/keys"), "default").read_or_make(Curve::Ed25519)?;
    }
    give(root, user)?;
    write_whole(&done, &text)?;
    writeln!(out, "network   {} {}", network.name(), network.network_id())?;
    Ok(())
}

/// Recursively changes a folder's owner to `user`, which is both the user id and the group id.
fn give(path: &Path, user: u32) -> Result<()> {
    let context = || format!("changing the owner of {} to user {user}", path.display());
    lchown(path, Some(user), Some(user)).with_context(context)?;
    if path.symlink_metadata().with_context(context)?.is_dir() {
        for entry in path.read_dir().with_context(context)? {
            give(&entry.with_context(context)?.path(), user)?;
        }
    }
    Ok(())
}
