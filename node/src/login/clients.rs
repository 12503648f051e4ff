//! `etc/clients.toml`: the clients that have a token from `dgt client add`.

use std::collections::HashMap;
use std::fmt;
use std::path::PathBuf;

use anyhow::Result;
use api::{ClientRole, ContainerNames, Grant, KnownClient, LimitedWriter, LoginError, SafeName};
use ledger_types::Hash;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use txfamilies::container::timestamp;

use crate::clock::{utc, wall_ms};
use crate::home::Home;
use crate::reason::reason;
use crate::token_file::{TokenFile, TokenHolder, TokenList};

pub type ClientFile = TokenFile<ClientList>;

#[derive(Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ClientList {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    client: Vec<ListedClient>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ListedClient {
    pub name: SafeName,
    pub role: ClientRole,
    /// Whether the client may also use private values.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub private: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub containers: Option<ContainerNames>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires: Option<TokenExpiry>,
    pub token_sha256: Hash,
}

impl ListedClient {
    fn grant(&self) -> Result<Grant, LimitedWriter> {
        Grant::new(self.role, self.private, self.containers.clone())
    }
}

impl TokenHolder for ListedClient {
    fn name(&self) -> &SafeName {
        &self.name
    }

    fn check(&self) -> Result<()> {
        Ok(self.grant().map(drop)?)
    }
}

/// The first second at which a token is no longer valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(try_from = "toml::Value", into = "String")]
pub struct TokenExpiry {
    time_ms: u64,
}

#[derive(Debug, thiserror::Error)]
#[error("the expiry must be a time in the years 1970 to 9999, such as \"2031-12-31T18:00:00Z\"")]
pub struct InvalidExpiry;

impl TokenExpiry {
    /// The year 10000, which the file's format cannot express.
    const END_MS: u64 = 253_402_300_800_000;

    /// Rounds a time since 1970 down to the second.
    pub fn at(time_ms: u64) -> Result<Self, InvalidExpiry> {
        (time_ms < Self::END_MS).then_some(Self { time_ms: time_ms - time_ms % 1_000 }).ok_or(InvalidExpiry)
    }

    pub fn is_reached_at(self, time_ms: u64) -> bool {
        time_ms >= self.time_ms
    }
}

impl TryFrom<toml::Value> for TokenExpiry {
    type Error = InvalidExpiry;

    fn try_from(value: toml::Value) -> Result<Self, InvalidExpiry> {
        let text = match value {
            toml::Value::String(text) => text,
            toml::Value::Datetime(unquoted) => unquoted.to_string(),
            _ => return Err(InvalidExpiry),
        };
        Self::at(timestamp::parse(&text).and_then(|time_ms| time_ms.try_into().ok()).ok_or(InvalidExpiry)?)
    }
}

impl From<TokenExpiry> for String {
    fn from(expiry: TokenExpiry) -> Self {
        expiry.to_string()
    }
}

impl fmt::Display for TokenExpiry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&utc(self.time_ms))
    }
}

impl TokenList for ClientList {
    type Holder = ListedClient;
    const NOUN: &str = "client";
    const HEADING: &str =
        "Written by `dgt client`. It has an effect only with api.login = true, or for private values.";

    fn path_in(home: &Home) -> PathBuf {
        home.clients_file()
    }

    fn holders(&mut self) -> &mut Vec<ListedClient> {
        &mut self.client
    }
}

/// Reads the file for every check, so that a new token works at once, but parses it only when it has changed.
pub(super) struct ListedClients {
    file: ClientFile,
    last: Mutex<Reading>,
}

struct Reading {
    /// The file's text, or why it cannot be read.
    text: Result<String, String>,
    /// By their tokens' hashes. `None` if the file is unreadable or invalid.
    clients: Option<HashMap<Hash, ListedClient>>,
}

impl ListedClients {
    pub(super) fn of(home: &Home) -> Self {
        let empty = Reading { text: Ok(String::new()), clients: Some(HashMap::new()) };
        Self { file: ClientFile::of(home), last: Mutex::new(empty) }
    }

    pub(super) fn identify(&self, token: &Hash) -> Result<KnownClient, LoginError> {
        let text = self.file.text().map(Option::unwrap_or_default).map_err(|error| reason(&error));
        let mut last = self.last.lock();
        if last.text != text {
            let clients = text.as_ref().map_err(String::clone).and_then(|text| self.parse(text));
            if let Err(reason) = &clients {
                tracing::error!(reason, "cannot read the list of clients, so their tokens are refused");
            }
            *last = Reading { text, clients: clients.ok() };
        }
        let clients = last.clients.as_ref().ok_or_else(|| {
            LoginError::Unavailable("the node cannot read its list of clients; see its log".to_owned())
        })?;
        let unknown = || LoginError::Refused("the token is not one of this node's clients".to_owned());
        let client = clients.get(token).ok_or_else(unknown)?;
        if let Some(expiry) = client.expires.filter(|expiry| expiry.is_reached_at(wall_ms())) {
            return Err(LoginError::Refused(format!(
                "the token expired at {expiry}; the node's operator issues a new one with `dgt client add`"
            )));
        }
        Ok(KnownClient {
            name: client.name.to_string(),
            grants: Vec::from_iter(client.grant()),
            claimed: None,
        })
    }

    fn parse(&self, text: &str) -> Result<HashMap<Hash, ListedClient>, String> {
        let clients = self.file.parse(text).map_err(|error| reason(&error))?;
        Ok(clients.into_iter().map(|client| (client.token_sha256, client)).collect())
    }
}
