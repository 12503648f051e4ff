//! The JWKS file or URL that has an identity provider's keys.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use axum::http::StatusCode;
use dgt_client::url::is_own_machine;
use dgt_client::{Client, Error, Request};
use serde_json::Value;

use super::jwk::ProviderKey;
use crate::config::issuers::Issuer;
use crate::text_file::read_text_file;

const FETCH_TIME: Duration = Duration::from_secs(5);
const FETCH_BYTES: u64 = 1 << 20;
/// A token without `kid` is tried with every key.
const MOST_KEYS: usize = 64;

/// The failures of a fetch for which `dgt doctor` knows a particular fix.
#[derive(Debug, thiserror::Error)]
pub enum FetchRefusal {
    #[error("no trusted authority has issued the provider's certificate")]
    Untrusted,
    #[error(
        "an authority has signed the provider's certificate, or another in its chain, with an algorithm that dgt cannot \
         verify, such as SHA-1"
    )]
    UnsupportedSignature,
    /// The status is 401 or 403.
    #[error("the server returned {0}")]
    Denied(StatusCode),
}

pub(super) enum KeySource {
    File(PathBuf),
    Url(KeyServer),
}

pub(super) struct KeyServer {
    /// The scheme, the host and the port.
    origin: String,
    /// The path with its query.
    path: String,
    authorities: Option<PathBuf>,
    token_file: Option<PathBuf>,
}

impl KeyServer {
    fn token(&self) -> Result<Option<String>> {
        let Some(file) = &self.token_file else { return Ok(None) };
        let text = read_text_file(file).context("keys_token_file")?;
        let token = text.trim();
        ensure!(
            !token.is_empty() && token.bytes().all(|byte| byte.is_ascii_graphic()),
            "keys_token_file: {} must contain one token and nothing else",
            file.display()
        );
        Ok(Some(token.to_owned()))
    }

    fn client(&self, token: Option<&str>) -> Result<Client> {
        let mut client =
            Client::builder(&self.origin).no_redirects().timeout(FETCH_TIME).response_bytes(FETCH_BYTES);
        if let Some(file) = &self.authorities {
            let pem = read_text_file(file).context("keys_authorities")?;
            ensure!(
                pem.contains("-----BEGIN CERTIFICATE-----"),
                "keys_authorities: {} contains no certificate in PEM format",
                file.display()
            );
            client = client.authorities(&pem);
        }
        if let Some(token) = token {
            client = client.token(token);
        }
        Ok(client.build()?)
    }

    /// Reads both files anew, because Kubernetes replaces a pod's token every hour, and may replace its authority.
    fn fetch(&self) -> Result<Value> {
        let token = self.token()?;
        let explain = |error| explain(error, token.as_deref());
        let response = self.client(token.as_deref())?.send(&Request::get(&self.path)).map_err(explain)?;
        match response.status {
            status if status.is_success() => response.json().map_err(explain),
            status @ (StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => {
                Err(FetchRefusal::Denied(status).into())
            }
            status => bail!("the server returned {status}"),
        }
    }
}

impl KeySource {
    /// Checks the issuer's files, but contacts no server.
    pub(super) fn open(issuer: &Issuer) -> Result<Self> {
        let Some((scheme, rest)) = issuer.keys.split_once("://") else {
            let source = Self::File(PathBuf::from(&issuer.keys));
            return source.count().map(|_| source);
        };
        let is_safe = scheme == "https" || (scheme == "http" && is_own_machine(&issuer.keys));
        ensure!(is_safe, "expected a file or an https URL");
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let server = KeyServer {
            origin: format!("{scheme}://{host}"),
            path: path.to_owned(),
            authorities: issuer.keys_authorities.clone(),
            token_file: issuer.keys_token_file.clone(),
        };
        server.client(server.token()?.as_deref())?;
        Ok(Self::Url(server))
    }

    /// There may be none, since that is how a provider withdraws all its keys.
    pub(super) fn load(&self) -> Result<Vec<Arc<ProviderKey>>> {
        let set: Value = match self {
            Self::File(path) => serde_json::from_str(&read_text_file(path)?).context("it is not JSON")?,
            Self::Url(server) => server.fetch()?,
        };
        let Some(keys) = set["keys"].as_array() else {
            bail!(
                "the provider's document contains no list `keys`. Use the URL in the field jwks_uri \
                 of the provider's openid-configuration"
            )
        };
        let keys = Vec::from_iter(keys.iter().filter_map(ProviderKey::of).map(Arc::new));
        ensure!(keys.len() <= MOST_KEYS, "it has more than {MOST_KEYS} keys");
        Ok(keys)
    }

    /// Loads the keys, and fails unless one is usable.
    pub(super) fn count(&self) -> Result<usize> {
        let count = self.load()?.len();
        ensure!(
            count > 0,
            "the provider's key set has no usable key. dgt needs a signing key on the curve P-256, P-384 \
             or Ed25519, or an RSA key with at least 2,048 bits"
        );
        Ok(count)
    }
}

/// Leaves out the client's advice, which is about nodes, and the token, which the target of a redirect may contain.
fn explain(error: Error, token: Option<&str>) -> anyhow::Error {
    match error {
        // The client does not show the type of its causes.
        Error::NoAnswer { cause, .. } if cause.to_string().contains("UnknownIssuer") => {
            FetchRefusal::Untrusted.into()
        }
        Error::NoAnswer { cause, .. } if cause.to_string().contains("UnsupportedSignatureAlgorithm") => {
            FetchRefusal::UnsupportedSignature.into()
        }
        Error::NoAnswer { cause, .. } => anyhow!("no answer: {cause}"),
        Error::Unexpected { problem, .. } => {
            let fact = problem.split_once("; ").map_or(&*problem, |(fact, _advice)| fact);
            anyhow!(token.map_or_else(|| fact.to_owned(), |token| fact.replace(token, "***")))
        }
        other => other.into(),
    }
}
