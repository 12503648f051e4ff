//! The tokens with which this command logs in, and the certificates that it knows from a node's folder.
//!
//! Neither can reach a wrong node: a token goes only to the URL in its line, and a certificate counts only at the
//! address of its node.

use std::sync::{Arc, OnceLock};

use clap::ArgMatches;
use dgt_client::Credentials;
use dgt_client::url::without_password;

use crate::ask::{NoDoubt, warn};
use crate::local::own_node::{FolderPins, OwnNode};
use dgt::home::Home;
use dgt::login::credentials::{of_command, own};

/// These work on a node's folder, and must not fail because the user has an old or weak token for that node.
const OWN_TOKEN_FIRST: [&str; 2] = ["doctor", "rotate"];

static ALL: OnceLock<Credentials> = OnceLock::new();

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

/// For a command that has set up a node without `api.login` from these nodes. The node's own start cannot warn of that
/// if it runs without this user's tokens, as a service does.
pub(crate) fn warn_of_lost_login<'a>(urls: impl IntoIterator<Item = &'a String>) {
    let credentials = all();
    if let Some(url) =
        urls.into_iter().find(|url| without_password(url) != **url || credentials.has_token_for(url))
    {
        warn(
            NoDoubt::TooLate,
            format_args!(
                "this command logged in at {}, but a new node does not inherit a login. Set api.login before the node \
                 starts, or anybody who reaches it can read the ledger; see docs/operate/login.md",
                without_password(url)
            ),
        );
    }
}

/// Only the token and the certificates of the node in this folder.
pub(crate) fn of_node(home: &Home) -> Credentials {
    own(home).or(pins_of(home))
}

/// Only the certificates of the node in this folder.
pub(crate) fn pins_of(home: &Home) -> Credentials {
    Credentials::pinning(Arc::new(FolderPins(home.clone())))
}
