//! What `dgt join` and `dgt deploy --join` share.

mod admission;
mod network;
mod peers;

pub(super) use admission::NewValidator;
pub(super) use network::ServedNetwork;
pub(super) use peers::peers;

use dgt::runs::ChainSource;

/// The name of the file that is written as input for `dgt topology change`.
pub(super) const CHANGE_FILE: &str = "change.json";

pub(super) fn node_url(text: &str) -> Result<String, String> {
    match text.parse()? {
        ChainSource::Node(url) => Ok(url),
        ChainSource::Folder(_) => Err("expected a URL such as http://node.example:8108".to_owned()),
    }
}
