//! The tokens with which this command logs in, and the certificates that it knows from a node's folder.
//!
//! Neither can reach a wrong node: a token goes only to the URL in its line, and a certificate counts only at the
//! address of its node.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::sync::{Arc, OnceLock};

use clap::ArgMatches;
use dgt_client::Credentials;

use crate::local::own_node::{FolderPins, OwnNode};
use dgt::home::Home;
use dgt::login::credentials::{of_command, own};

/// These work on a node's folder, and must not fail because the user has an old or weak token for that node.
const OWN_TOKEN_FIRST: [&str; 2] = ["doctor", "rotate"];

static ALL: OnceLock<Credentials> = OnceLock::new();

/// Removes other users' access to `~/.dgt/credentials`, which a shell's `>>` creates readable for all.
pub(crate) fn protect_user_file() {
    let Some(home) = std::env::home_dir() else { return };
    let file = home.join(".dgt").join("credentials");
    // A link's target, or another user's file, may be shared on purpose.
    let Ok(metadata) = file.symlink_metadata() else { return };
    let is_own = metadata.is_file() && metadata.uid() == rustix::process::geteuid().as_raw();
    if is_own && metadata.mode() & 0o077 != 0 {
        // A file on a read-only mount must remain usable.
        _ = fs::set_permissions(&file, Permissions::from_mode(metadata.mode() & 0o700));
    }
}

/// Notes the `--home` of the command line.
pub(crate) fn note_home(matches: &ArgMatches) {
    let Some(OwnNode { home, .. }) = OwnNode::note(matches) else { return };
    let is_own_first = matches.subcommand_name().is_some_and(|name| OWN_TOKEN_FIRST.contains(&name));
    let first = if is_own_first { own(home) } else { Credentials::default() };
    ALL.get_or_init(|| first.or(of_command(home)).or(pins_of(home)));
}

pub(crate) fn all() -> Credentials {
    ALL.get().cloned().unwrap_or_else(Credentials::of_user)
}

/// Only the token and the certificates of the node in this folder.
pub(crate) fn of_node(home: &Home) -> Credentials {
    own(home).or(pins_of(home))
}

/// Only the certificates of the node in this folder.
pub(crate) fn pins_of(home: &Home) -> Credentials {
    Credentials::pinning(Arc::new(FolderPins(home.clone())))
}
