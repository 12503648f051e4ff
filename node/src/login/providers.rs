//! Assigns a JWT to one of the node's identity providers, and checks it with that provider's keys and rules alone.

use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};
use api::{KnownClient, LoginError, Metrics};
use serde_json::Value;

use super::jwt::{Jwt, quote, refused, refused_for, require};
use super::provider_keys::ProviderKeys;
use crate::clock::wall_ms;
use crate::config::JwtSettings;
use crate::config::issuers::Issuer;
use crate::thread;

pub(super) struct IdentityProviders(pub(super) Vec<IdentityProvider>);

pub(super) struct IdentityProvider {
    pub(super) issuer: Issuer,
    pub(super) keys: Arc<ProviderKeys>,
}

impl IdentityProviders {
    /// Fails if a file that the settings name is invalid. It contacts no provider.
    pub(super) fn of(settings: &JwtSettings) -> Result<Self> {
        ensure!(
            settings.issuer.is_empty() || !settings.roles.is_empty(),
            "api.jwt.roles must be the name of a claim, or a JSON pointer such as /realm_access/roles"
        );
        let open = |issuer: Issuer| {
            let keys = Arc::new(ProviderKeys::open(&issuer, settings.keys_max_age_hours)?);
            Ok(IdentityProvider { issuer, keys })
        };
        settings.all_issuers().into_iter().map(open).collect::<Result<_>>().map(Self)
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn identify(&self, token: &str) -> Result<KnownClient, LoginError> {
        let jwt = Jwt::parse(token)?;
        self.provider_for(&jwt.claims)?.identify(&jwt)
    }

    /// The claims are not verified yet, so the provider checks them again after the signature.
    fn provider_for(&self, claims: &Value) -> Result<&IdentityProvider, LoginError> {
        if let [only] = &self.0[..] {
            return Ok(only);
        }
        // Kubernetes clusters often have the same `iss`, and then differ in their audiences.
        let candidates = || self.0.iter().filter(|provider| claims["iss"] == provider.issuer.iss);
        candidates()
            .find(|provider| provider.issuer.is_audience_of(claims))
            .or_else(|| candidates().next())
            .ok_or_else(|| {
                refused_for("is not from an issuer in api.jwt.issuers or api.jwt.issuer", claims, "iss")
            })
    }

    /// Keeps the keys current. Reading a file may hang, so each provider has its own thread, and none is joined.
    pub(super) fn watch(
        &self,
        metrics: &Arc<Metrics>,
        on_panic: impl FnOnce(String) + Clone + Send + 'static,
    ) -> Result<()> {
        let all = Arc::<[_]>::from_iter(self.0.iter().map(|provider| provider.keys.clone()));
        for (keys, on_panic) in all.iter().cloned().zip(std::iter::repeat(on_panic)) {
            let all = all.clone();
            let export = move |metrics: &Metrics| {
                metrics.set_jwt_keys_reload_failed(all.iter().any(|keys| keys.has_failed()));
            };
            let run = move |metrics: &_| keys.keep_current(metrics, export);
            thread::spawn("jwt", Arc::downgrade(metrics), run, on_panic).context("starting a thread")?;
        }
        Ok(())
    }
}

impl IdentityProvider {
    fn identify(&self, jwt: &Jwt<'_>) -> Result<KnownClient, LoginError> {
        let algorithm = jwt.algorithm()?;
        let keys = self.keys.matching(algorithm, jwt.header["kid"].as_str())?;
        if !keys.iter().any(|key| key.verifies(algorithm, jwt.signed.as_bytes(), &jwt.signature)) {
            let problem = if keys.is_empty() {
                "names no key of the identity provider"
            } else {
                "has an invalid signature"
            };
            // These reveal a token of another realm, or one that Entra ID made for Microsoft Graph.
            let (key, origin) = (quote(&jwt.header, &["alg", "kid"]), quote(&jwt.claims, &["iss", "aud"]));
            return Err(refused(&format!("{problem}: it has {key}, {origin}")));
        }
        jwt.check_kind()?;
        let client = self.issuer.client_in(&jwt.claims, wall_ms() as f64 / 1000.0)?;
        self.check_binding(&jwt.claims)?;
        Ok(client)
    }

    /// The claim `cnf` binds a token to a certificate (RFC 8705) or a DPoP key (RFC 9449). Only a proxy can verify that.
    fn check_binding(&self, claims: &Value) -> Result<(), LoginError> {
        if claims["cnf"].is_null() {
            return Ok(());
        }
        let setting = self.issuer.setting("refuse_bound");
        let problem = format!(
            "is bound to a certificate or a DPoP key, which the node cannot verify; if a proxy does, set {setting} = false"
        );
        require(!self.issuer.refuse_bound, &problem, claims, "cnf")
    }
}
