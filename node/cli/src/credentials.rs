//! The tokens with which this command logs in.
//!
//! Each command has its own kind of `--home`, so the folder is noted once for all of them. No token can reach a wrong
//! node that way, because it goes only to the URL in its line.

use std::path::Path;
use std::sync::OnceLock;

use clap::ArgMatches;
use dgt_client::Credentials;

use dgt::home::Home;
use dgt::login::credentials::{of_command, own};

/// These work on a node's folder, and must not fail because the user has an old or weak token for that node.
const OWN_TOKEN_FIRST: [&str; 2] = ["doctor", "rotate"];

/// All of the command's files, and that of the node's own token alone.
static FILES: OnceLock<(Credentials, Credentials)> = OnceLock::new();

/// Notes the `--home` of the command line.
pub(super) fn note_home(matches: &ArgMatches) {
    let levels = std::iter::successors(Some(matches), |it| it.subcommand().map(|(_, inner)| inner));
    let flag = levels.filter_map(|it| it.try_get_raw("home").ok()??.next_back()).last();
    let Ok(home) = Home::or_default(flag.map(Path::new)) else { return };
    let is_own_first = matches.subcommand_name().is_some_and(|name| OWN_TOKEN_FIRST.contains(&name));
    let first = if is_own_first { own(&home) } else { Credentials::default() };
    FILES.get_or_init(|| (first.or(of_command(&home)), own(&home)));
}

pub(super) fn all() -> Credentials {
    FILES.get().map_or_else(Credentials::of_user, |(all, _)| all.clone())
}

/// Only the token that the node of this machine has made.
pub(super) fn of_own_node() -> Credentials {
    FILES.get().map(|(_, own)| own.clone()).unwrap_or_default()
}
