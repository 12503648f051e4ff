//! What the login needs to know about clients.

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;

/// Says whose a token is. The node implements this trait.
pub trait ClientDirectory: Send + Sync + 'static {
    /// May wait for a disk, but not for a network: few checks run at once.
    fn identify(&self, token: &str) -> Result<KnownClient, LoginError>;

    /// Whether all requests need a token. Otherwise only the private ones do.
    fn guards_all(&self) -> bool;
}

/// The owner of a valid token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownClient {
    pub name: String,
    /// `None` if an identity provider knows the client, but gives it no role here.
    pub role: Option<ClientRole>,
    /// Whether its role also applies to private values.
    pub private: bool,
    /// What a JWT says about roles, in words, for a refusal.
    pub claimed: Option<String>,
}

/// Marks a request to an open route of a node with a login.
#[derive(Clone, Copy)]
pub(crate) struct Anonymous;

/// What a request needs.
#[derive(Clone, Copy)]
pub(crate) struct Rights {
    pub(crate) role: ClientRole,
    pub(crate) private: bool,
}

impl KnownClient {
    pub(crate) fn has(&self, rights: Rights) -> bool {
        self.role >= Some(rights.role) && (self.private || !rights.private)
    }
}

/// The reasons go to clients that have not logged in, so they name no file and quote no secret.
#[derive(Clone, Debug)]
pub enum LoginError {
    Refused(String),
    /// The token may be valid.
    Unavailable(String),
    /// The directory is fetching what it needs for this token, and then closes the channel.
    Pending(watch::Receiver<()>),
}

/// What a client may do. Each role includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "lowercase", try_from = "String")]
pub enum ClientRole {
    Read,
    Write,
}

impl ClientRole {
    pub const ALL: [Self; 2] = [Self::Read, Self::Write];
}

impl fmt::Display for ClientRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for ClientRole {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut roles = Self::ALL.into_iter();
        roles.find(|role| role.to_string().eq_ignore_ascii_case(text)).ok_or("expected read or write")
    }
}

impl TryFrom<String> for ClientRole {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}
