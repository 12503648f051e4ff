//! Where nodes and commands find the tokens that they send.

use std::path::PathBuf;

use dgt_client::Credentials;

use crate::home::Home;
use crate::home::own_token_file::OwnTokenFile;

/// For a node's requests to its sources.
pub(crate) fn of_node(home: &Home) -> Credentials {
    named().unwrap_or_else(|| Credentials::default().or_file(shared_file(home)).or(Credentials::of_user()))
}

/// For a command. The user's own token comes first, so that the audit log has the user's name.
pub fn of_command(home: &Home) -> Credentials {
    Credentials::of_user().or_file(shared_file(home)).or(own(home))
}

/// Only the token with which commands reach the node in `home`.
pub fn own(home: &Home) -> Credentials {
    OwnTokenFile::of_rest_port(home).credentials()
}

fn named() -> Option<Credentials> {
    std::env::var_os(Credentials::VARIABLE).filter(|path| !path.is_empty()).map(Credentials::file)
}

fn shared_file(home: &Home) -> PathBuf {
    home.keys().join("credentials")
}
