//! What must hold before a new vote key is announced. Afterwards, the node cannot vote without that key.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use ledger_types::signature::Curve;
use ledger_types::{VoteKey, setting};
use rustix::fs::{Access, access};
use txfamilies::topology::Membership;

use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::local::process::holder;
use crate::membership::signer::NodeSigner;
use crate::parties::member_ids::id_of;
use dgt::home::Home;
use dgt::home::keys::{KeyFiles, read_private};
use dgt::home::signing_key::SigningKey;

const OWN_VOLUME: &str = "copy the keys into a writable volume, and mount that as the keys folder";

/// The node replaces the files of its vote key once the committee lists the new one, and cannot start until it has.
pub(super) fn check_replaceable(home: &Home) -> Result<()> {
    let folder = home.keys();
    if let Err(error) = access(&folder, Access::WRITE_OK) {
        bail!("the key files in {} cannot be replaced: {error}; {OWN_VOLUME}", folder.display());
    }
    let KeyFiles { private, public } = KeyFiles::new(&folder, "vote");
    match [private, public].iter().find(|file| is_fixed(file)) {
        Some(file) => {
            bail!(
                "{} cannot be replaced: the file is a mount point, or is immutable; {OWN_VOLUME}",
                file.display()
            )
        }
        None => Ok(()),
    }
}

#[cfg(target_os = "linux")]
fn is_fixed(file: &Path) -> bool {
    use rustix::fs::{AtFlags, CWD, StatxAttributes, StatxFlags, statx};

    let fixed = StatxAttributes::MOUNT_ROOT | StatxAttributes::IMMUTABLE | StatxAttributes::APPEND;
    let found = statx(CWD, file, AtFlags::SYMLINK_NOFOLLOW, StatxFlags::empty());
    found.is_ok_and(|found| found.stx_attributes.intersects(fixed))
}

#[cfg(not(target_os = "linux"))]
fn is_fixed(_: &Path) -> bool {
    false
}

/// Reads the key of `--to`.
pub(super) fn read_new_key(file: &Path) -> Result<SigningKey> {
    let key = read_private(file, Curve::Ed25519)?;
    let curve = key.public_key().curve();
    ensure!(curve == Curve::Ed25519, "{} is a {curve} key, but a vote key must be ed25519", file.display());
    Ok(key.for_votes())
}

/// The ledger would reject a key that is in use. A retired one may have been retired because it was stolen.
pub(super) fn check_unused(signer: &NodeSigner<'_>, key: VoteKey) -> Result<()> {
    let Membership { committee, agreed, .. } = &signer.membership;
    let listed = committee.validators().flat_map(|(_, it)| [it.vote_key.0, it.net_key.0]);
    let awaited = agreed.iter().flat_map(|it| it.change.keys());
    ensure!(
        listed.chain(awaited).all(|used| used != key.0) && !signer.keys.has_used(key),
        "a validator uses or has used the key {key}; create a new key"
    );
    Ok(())
}

/// Whoever broke into the node's machine could otherwise vote on settings and members, too.
pub(super) fn check_not_admin(connection: &Connection, key: &SigningKey) -> Result<()> {
    let admins = read_setting(connection, setting::AUTHORIZED_KEYS)?.unwrap_or_default();
    let (id, key) = (id_of(connection, key)?.to_string(), key.public_key());
    ensure!(
        admins.split(',').all(|admin| admin.trim() != id),
        "{key} is an admin key; make a new one for the node"
    );
    Ok(())
}

/// Tests the key's agent as the node will.
pub(super) fn check_agent(home: &Home, key: &SigningKey) -> Result<()> {
    let Some(key) = key.agent() else { return Ok(()) };
    key.connect().context("the node could not vote with the new key")?;
    // A service may have its own /tmp and /home.
    let root = holder(&home.vote_lock()).map(|node| format!("/proc/{}/root", node.as_raw_nonzero()));
    let root = root.filter(|root| Path::new(root).is_dir());
    let seen = root.map(|root| std::fs::metadata(format!("{root}{}", key.socket().display())));
    let is_hidden = |kind| [ErrorKind::NotFound, ErrorKind::PermissionDenied].contains(&kind);
    ensure!(
        !seen.is_some_and(|seen| seen.is_err_and(|error| is_hidden(error.kind()))),
        "the node's sandbox hides {}; move the socket, for example to a folder in /run",
        key.socket().display()
    );
    Ok(())
}
