//! `dgt member init`, key bundles, addresses in the network file, and the files of `dgt deploy`. `docker::companies`
//! runs those files.

mod addresses;
mod exposure;
mod files;
mod keys;
mod member;

use std::os::unix::fs::PermissionsExt as _;

use tests::node::Home;
use tests::sites::network_id;

fn text(home: &Home, file: &str) -> String {
    std::fs::read_to_string(home.scratch(file)).unwrap_or_else(|error| panic!("{file}: {error}"))
}

fn mode(home: &Home, file: &str) -> u32 {
    home.scratch(file).metadata().unwrap().permissions().mode() & 0o777
}

/// Writes `network.toml` from these members' files, and returns the network's id.
fn found(home: &Home, members: &str) -> String {
    network_id(&home.user().ok(&format!("dgt genesis new --name banks --member {members}")))
}
