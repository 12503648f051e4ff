//! A source of runs, as configured by the operator.

use std::fmt;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use dgt_client::url::{check_credentials, masked, parsed, without_password};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ChainSource {
    /// The URL of a REST interface, without a trailing slash.
    Node(String),
    /// A folder of files written by `dgt archive`.
    Folder(PathBuf),
}

impl FromStr for ChainSource {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        let start = text.split('/').next().unwrap_or(text);
        let is_endpoint = |(host, port): (&str, &str)| !host.contains('/') && port.parse::<u16>().is_ok();
        let url = match text.trim_end_matches('/') {
            "" => return Err("expected a URL or a folder".to_owned()),
            _ if is_end_of_password(text) => {
                return Err(
                    "a comma in a password must be written as %2C, and a new folder with @ as ./NAME"
                        .to_owned(),
                );
            }
            url if url.rsplit_once(':').is_some_and(is_endpoint) => format!("http://{url}"),
            // Do not treat a mistyped URL as a folder name: folder names are logged in full, which could reveal a
            // password in the URL.
            url if text.contains(":/") || masked(start) != start => url.to_owned(),
            _ => return Ok(Self::Folder(text.into())),
        };
        check_credentials(&url)?;
        match parsed(&url)
            .is_some_and(|url| matches!(url.scheme_str(), Some("http" | "https")) && url.query().is_none())
        {
            true => Ok(Self::Node(url)),
            false => {
                Err("expected an http or https URL such as http://127.0.0.1:8108, or a folder".to_owned())
            }
        }
    }
}

/// Whether the text looks like the `REST@HOST` that remains when a list of sources is split inside a password.
fn is_end_of_password(text: &str) -> bool {
    text.split_once('@').is_some_and(|(rest, _)| !rest.contains([':', '/'])) && !Path::new(text).is_dir()
}

/// Formats a source. URLs are shown without the username and password, because sources appear in the log and in
/// `/status`.
impl fmt::Display for ChainSource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(path) => path.display().fmt(f),
            Self::Node(url) => f.write_str(&without_password(url)),
        }
    }
}
