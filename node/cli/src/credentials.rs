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

static HOME: OnceLock<Option<Home>> = OnceLock::new();

/// Notes the `--home` of the command line.
pub(super) fn note_home(matches: &ArgMatches) {
    let levels = std::iter::successors(Some(matches), |it| it.subcommand().map(|(_, inner)| inner));
    let flag = levels.filter_map(|it| it.try_get_raw("home").ok()??.next_back()).last();
    HOME.get_or_init(|| Home::or_default(flag.map(Path::new)).ok());
}

pub(super) fn all() -> Credentials {
    HOME.get().and_then(Option::as_ref).map_or_else(Credentials::of_user, of_command)
}

/// Only the token that the node of this machine has made.
pub(super) fn of_own_node() -> Credentials {
    HOME.get().and_then(Option::as_ref).map(own).unwrap_or_default()
}
