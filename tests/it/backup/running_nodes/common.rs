//! How backup sets are restored.

use std::path::Path;

use tests::binary::Ran;
use tests::node::Home;

pub(crate) fn restore(set: &Path, home: &Home) -> Ran {
    // A folder without keys cannot get the configuration.
    let has_keys = home.path().join("keys/net.priv").exists();
    home.on_folder(&format!("backup restore --replace --strict={has_keys} {}", set.display()))
}

/// Creates a node folder that contains only a copy of `home`'s network file.
pub(crate) fn elsewhere(home: &Home) -> Home {
    let other = Home::new();
    std::fs::create_dir_all(other.path().join("etc")).unwrap();
    std::fs::copy(home.path().join("etc/network.toml"), other.path().join("etc/network.toml")).unwrap();
    other
}
