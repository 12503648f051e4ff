//! The public keys of an identity provider, from a JWKS file or URL (RFC 7517).
//!
//! They are loaded when a token needs them, so a node starts and votes without its provider.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use api::LoginError;
use data_encoding::BASE64URL_NOPAD;
use dgt_client::url::{is_own_machine, masked};
use dgt_client::{Client, Request};
use parking_lot::{Mutex, MutexGuard};
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents, UnparsedPublicKey,
};
use serde_json::Value;

use crate::reason::reason;
use crate::text_file::read_text_file;
use crate::thread;

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3600);
const FETCH_TIME: Duration = Duration::from_secs(5);
const FETCH_BYTES: u64 = 1 << 20;
/// A token without `kid` is tried with every key.
const MOST_KEYS: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Algorithm {
    Rs256,
    Es256,
}

impl Algorithm {
    pub(super) fn named(name: &str) -> Option<Self> {
        match name {
            "RS256" => Some(Self::Rs256),
            "ES256" => Some(Self::Es256),
            _ => None,
        }
    }
}

enum KeyMaterial {
    Rsa(RsaPublicKeyComponents<Vec<u8>>),
    /// An uncompressed point.
    P256(Vec<u8>),
}

pub(super) struct ProviderKey {
    id: Option<String>,
    material: KeyMaterial,
}

impl ProviderKey {
    /// `None` for a key of another kind or purpose. Providers publish those in the same set.
    fn of(jwk: &Value) -> Option<Self> {
        let number =
            |name: &str| BASE64URL_NOPAD.decode(jwk[name].as_str()?.trim_end_matches('=').as_bytes()).ok();
        // Some providers write a sign byte.
        let unpadded = |name| Some(Vec::from_iter(number(name)?.into_iter().skip_while(|byte| *byte == 0)));
        let material = match (jwk["kty"].as_str()?, jwk["crv"].as_str()) {
            ("RSA", _) => KeyMaterial::Rsa(RsaPublicKeyComponents {
                n: unpadded("n").filter(|modulus| modulus.len() >= 2048 / 8)?,
                e: unpadded("e")?,
            }),
            ("EC", Some("P-256")) => KeyMaterial::P256([vec![4], number("x")?, number("y")?].concat()),
            _ => return None,
        };
        let key = Self { id: jwk["kid"].as_str().map(str::to_owned), material };
        let fits = jwk["alg"].as_str().is_none_or(|name| Algorithm::named(name) == Some(key.algorithm()));
        (fits && jwk["use"].as_str().is_none_or(|purpose| purpose == "sig")).then_some(key)
    }

    fn algorithm(&self) -> Algorithm {
        match self.material {
            KeyMaterial::Rsa(_) => Algorithm::Rs256,
            KeyMaterial::P256(_) => Algorithm::Es256,
        }
    }

    pub(super) fn verifies(&self, message: &[u8], signature: &[u8]) -> bool {
        match &self.material {
            KeyMaterial::Rsa(key) => key.verify(&RSA_PKCS1_2048_8192_SHA256, message, signature).is_ok(),
            KeyMaterial::P256(point) => {
                UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point).verify(message, signature).is_ok()
            }
        }
    }
}

enum KeySource {
    File(PathBuf),
    /// A client for the provider's host, and the path with its query.
    Url(Client, String),
}

impl KeySource {
    fn of(setting: &str) -> Result<Self> {
        let Some((scheme, rest)) = setting.split_once("://") else { return Ok(Self::File(setting.into())) };
        let is_safe = scheme == "https" || (scheme == "http" && is_own_machine(setting));
        ensure!(is_safe, "expected a file or an https URL");
        let (host, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
        let client = Client::builder(&format!("{scheme}://{host}")).no_redirects();
        Ok(Self::Url(client.timeout(FETCH_TIME).response_bytes(FETCH_BYTES).build()?, path.to_owned()))
    }

    fn load(&self) -> Result<Vec<Arc<ProviderKey>>> {
        let set: Value = match self {
            Self::File(path) => serde_json::from_str(&read_text_file(path)?).context("it is not JSON")?,
            Self::Url(client, path) => match client.send(&Request::get(path))? {
                answer if answer.status.is_success() => answer.json()?,
                answer => bail!("{} responded with {}", answer.url, answer.status),
            },
        };
        let Some(keys) = set["keys"].as_array() else {
            bail!("it has no list `keys`; a provider's openid-configuration names the right URL in jwks_uri")
        };
        let keys = Vec::from_iter(keys.iter().filter_map(ProviderKey::of).map(Arc::new));
        ensure!(keys.len() <= MOST_KEYS, "it has more than {MOST_KEYS} keys");
        Ok(keys)
    }
}

#[derive(Default)]
struct LoadedKeys {
    /// The keys, and when they were loaded. They stay in use if later attempts fail.
    keys: Option<(Vec<Arc<ProviderKey>>, Instant)>,
    /// When the last attempt began.
    tried: Option<Instant>,
    is_loading: bool,
    /// Why the last attempt failed.
    failure: Option<String>,
}

pub(super) struct ProviderKeys {
    source: KeySource,
    loaded: Mutex<LoadedKeys>,
}

impl ProviderKeys {
    /// Fails if a file has no usable key.
    pub(super) fn open(setting: &str) -> Result<Self> {
        let open = || {
            let source = KeySource::of(setting)?;
            let is_empty = matches!(source, KeySource::File(_)) && source.load()?.is_empty();
            ensure!(!is_empty, "it has no key for RS256 with at least 2,048 bits, and none for ES256");
            Ok(Self { source, loaded: Mutex::default() })
        };
        open().with_context(|| format!("api.jwt.keys = {:?}", masked(setting)))
    }

    /// The keys that may have signed a token with this header.
    pub(super) fn matching(
        self: &Arc<Self>,
        algorithm: Algorithm,
        id: Option<&str>,
    ) -> Result<Vec<Arc<ProviderKey>>, LoginError> {
        let matching = |loaded: &LoadedKeys| {
            let fits = |key: &&Arc<ProviderKey>| {
                key.algorithm() == algorithm && id.zip(key.id.as_deref()).is_none_or(|(a, b)| a == b)
            };
            Vec::from_iter(loaded.keys.iter().flat_map(|(keys, _)| keys).filter(fits).cloned())
        };
        let mut loaded = self.loaded.lock();
        let is_key_missing = matching(&loaded).is_empty();
        if self.is_due(&loaded, is_key_missing) {
            (loaded.tried, loaded.is_loading) = (Some(Instant::now()), true);
            // A token whose key is known must not wait for a slow provider.
            let (is_urgent, this) =
                (is_key_missing || matches!(self.source, KeySource::File(_)), self.clone());
            if is_urgent || thread::detach("provider keys", move || this.reload()).is_err() {
                MutexGuard::unlocked(&mut loaded, || self.reload());
            }
        }
        match matching(&loaded) {
            keys if keys.is_empty() && (loaded.is_loading || loaded.keys.is_none()) => {
                Err(LoginError::Unavailable("the identity provider's keys are not loaded".to_owned()))
            }
            keys => Ok(keys),
        }
    }

    fn reload(&self) {
        let keys = self.source.load();
        self.loaded.lock().update(keys);
    }

    fn is_due(&self, loaded: &LoadedKeys, is_key_missing: bool) -> bool {
        let (lifetime, pause) = match (&self.source, &loaded.keys) {
            (KeySource::File(_), _) => (SECOND, Duration::ZERO),
            (KeySource::Url(..), None) => (HOUR, FETCH_TIME),
            // Anybody can send a token with an unknown key.
            (KeySource::Url(..), Some(_)) => (HOUR, MINUTE),
        };
        let is_old = loaded.keys.as_ref().is_none_or(|(_, since)| since.elapsed() >= lifetime);
        (is_old || is_key_missing)
            && !loaded.is_loading
            && loaded.tried.is_none_or(|at| at.elapsed() >= pause)
    }
}

impl LoadedKeys {
    fn update(&mut self, keys: Result<Vec<Arc<ProviderKey>>>) {
        let failure = keys.as_ref().err().map(reason);
        if let Some(reason) = failure.as_ref().filter(|_| failure != self.failure) {
            tracing::warn!(reason, "cannot load api.jwt.keys; keys that were loaded before stay in use");
        }
        let keys = keys.ok().map(|keys| (keys, Instant::now())).or(self.keys.take());
        *self = Self { keys, tried: self.tried, is_loading: false, failure };
    }
}
