//! Names a node in a command that is suggested to the user.

use dgt_client::{Pins as _, url};

use crate::connection::network_pin;
use crate::local::local_node::Port;
use crate::local::own_node::{FolderPins, Naming, OwnNode};
use crate::output::shell_word;

const DEFAULT_URL: &str = Port::Rest.default_url();

/// Returns ` --url URL`, without any password, for appending to a command that is suggested to the user. Returns an
/// empty string for the default URL. This command's `--network-id` follows.
pub(crate) fn url_flag(url: &str) -> String {
    let node = match url::base(url) {
        url if url == DEFAULT_URL => String::new(),
        url => format!(
            " --url {}{}",
            shell_word(&url::without_password(&url)),
            home_flag(&url).unwrap_or_default()
        ),
    };
    node + &network_pin::repeated_flag()
}

/// Repeats this command's `--home`, if the certificate at `url` is known from that folder.
fn home_flag(url: &str) -> Option<String> {
    let (own, url) = (OwnNode::noted().filter(|own| own.naming == Naming::Flag)?, url::parsed(url)?);
    let is_pinned = !FolderPins(own.home.clone()).certificates(url.host()?, url.port_u16()?).is_empty();
    is_pinned.then(|| format!(" --home {}", shell_word(&own.home.path().to_string_lossy())))
}
