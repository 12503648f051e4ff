//! Who may use the REST interface: the clients in `etc/clients.toml`, those of identity providers, and commands that
//! can read the node's keys. Also the tokens with which this machine logs in elsewhere.

mod claims;
mod clients;
pub mod credentials;
mod jwk;
mod jwt;
mod key_source;
mod provider_keys;
mod providers;
pub mod sources;

use std::net::TcpListener;
use std::sync::Arc;

use anyhow::Result;
use api::{ClientDirectory, ClientRole, Grant, KnownClient, LoginError, Metrics};
use dgt_client::url::masked;
use ledger_types::Hash;

pub use crate::config::JwtSettings;
use crate::config::Settings;
use crate::home::Home;
use crate::home::own_token_file::OwnTokenFile;
use crate::reason::reason;
use crate::token_file::{TOKEN_PREFIX, hash_of, new_token};
use clients::ListedClients;
pub use clients::{ClientFile, ListedClient, TokenExpiry};
pub use key_source::FetchRefusal;
use providers::{IdentityProvider, IdentityProviders};

/// The name under which the audit log lists the node's own token.
const OWN_NAME: &str = "(own)";

pub(crate) struct Clients {
    listed: ListedClients,
    providers: IdentityProviders,
    own: Hash,
    guards_all: bool,
}

impl Clients {
    /// Makes the token of this start, and saves it for commands that reach the node at `listener`. Returns `None` if no
    /// request needs a token.
    pub(crate) fn open(home: &Home, settings: &Settings, listener: &TcpListener) -> Result<Option<Self>> {
        let file = OwnTokenFile::of_rest_port(home);
        file.remove();
        if !settings.login && settings.private_member.is_none() {
            return Ok(None);
        }
        let token = new_token()?;
        if let Err(error) = file.save(listener, settings.tls_certificate.is_some(), &token) {
            tracing::warn!(
                reason = reason(&error),
                "cannot save the node's own token. dgt commands on this machine normally log in with that token, and \
                 now need a token of their own"
            );
        }
        let providers = IdentityProviders::of(&settings.jwt)?;
        Ok(Some(Self {
            listed: ListedClients::of(home),
            providers,
            own: hash_of(&token),
            guards_all: settings.login,
        }))
    }

    /// Keeps the identity providers' keys current.
    pub(crate) fn watch(
        &self,
        metrics: &Arc<Metrics>,
        on_panic: impl FnOnce(String) + Clone + Send + 'static,
    ) -> Result<()> {
        self.providers.watch(metrics, on_panic)
    }
}

impl ClientDirectory for Clients {
    fn identify(&self, token: &str) -> Result<KnownClient, LoginError> {
        let hash = hash_of(token);
        if hash == self.own {
            let grants = vec![Grant::unlimited(ClientRole::Write, true)];
            Ok(KnownClient { name: OWN_NAME.to_owned(), grants, claimed: None })
        } else if self.providers.is_empty() || token.starts_with(TOKEN_PREFIX) {
            self.listed.identify(&hash)
        } else {
            self.providers.identify(token)
        }
    }

    fn guards_all(&self) -> bool {
        self.guards_all
    }
}

/// The result of loading one identity provider's keys, for `dgt doctor`.
pub struct KeyCount {
    /// The issuer's name in `api.jwt.issuers`. `None` for the one of `api.jwt.issuer`.
    pub label: Option<String>,
    /// The name of the setting that contains `source`.
    pub setting: String,
    /// The file or the URL, without its password.
    pub source: String,
    /// How many keys are usable.
    pub count: Result<usize>,
}

/// Loads the keys of each identity provider as the node does. Empty if [`exposure`] fails for a provider.
pub fn count_provider_keys(settings: &Settings) -> Vec<KeyCount> {
    let count = |IdentityProvider { issuer, keys, .. }| KeyCount {
        setting: issuer.setting("keys"),
        source: masked(&issuer.keys),
        label: issuer.label,
        count: keys.source.count(),
    };
    IdentityProviders::of(&settings.jwt).into_iter().flat_map(|providers| providers.0).map(count).collect()
}

/// Returns a warning if the REST interface is more open than it seems meant to be, or closed to all other machines.
///
/// # Errors
/// Fails if the login is on, and the file of the clients or a file of an identity provider is invalid.
pub fn exposure(home: &Home, settings: &Settings) -> Result<Option<String>> {
    if settings.login || settings.private_member.is_some() {
        ClientFile::of(home).read()?;
        IdentityProviders::of(&settings.jwt)?;
    }
    let clients = ClientFile::of(home).read().ok().flatten().unwrap_or_default();
    let problem = if settings.login {
        if settings.tls_certificate.is_some() || settings.api.ip().to_canonical().is_loopback() {
            return Ok(None);
        }
        "without TLS, the login refuses clients on other machines"
    } else if clients.iter().any(|client| client.containers.is_some()) {
        "etc/clients.toml limits clients to containers, but api.login is off, so the limits protect only private values"
    } else if clients.iter().any(|client| !client.private) {
        "etc/clients.toml lists clients, but api.login is off, so nobody needs a token"
    } else {
        return Ok(None);
    };
    Ok(Some(format!("api.address is {}: {problem}", settings.api)))
}
