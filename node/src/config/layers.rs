//! Merges settings from defaults, the settings file, the environment and flags.

use std::collections::BTreeMap;
use std::path::Path;

use strsim::levenshtein;

use super::error::ConfigError;
use super::file;
use super::keys::{KEYS, SettingKey};
use super::settings::{Settings, admin_beside};
use super::source::SettingSource;

/// Environment variables that configure CLI commands and do not correspond to a node setting.
const OTHER_VARIABLES: [&str; 11] = [
    "DGT_ACCEPT_UNVOTED",
    "DGT_ADMIN_URL",
    "DGT_API_URL",
    "DGT_CONFIG",
    "DGT_CREDENTIALS",
    "DGT_HOME",
    "DGT_NETWORK_FILE",
    "DGT_NETWORK_ID",
    "DGT_STRICT",
    "DGT_TOKEN",
    "DGT_TRUST_CHAIN_TIME",
];

/// Variables that the Compose files and the mirror's scripts read. A shell that starts a node may have them, too.
const DEPLOYMENT_VARIABLES: [&str; 8] = [
    "DGT_BIND",
    "DGT_CPUS",
    "DGT_GATEWAY_PORT",
    "DGT_GATEWAY_USER",
    "DGT_IMAGE",
    "DGT_MEMORY",
    "DGT_MONITORING",
    "DGT_PARTITION_PASSWORD",
];

/// A value from the command line.
pub struct Flag {
    pub flag: &'static str,
    pub key: String,
    pub value: String,
}

/// Settings and the source of each value.
pub struct ResolvedSettings {
    pub settings: Settings,
    sources: BTreeMap<&'static str, SettingSource>,
}

impl ResolvedSettings {
    fn set(&mut self, key: &'static SettingKey, text: &str, place: SettingSource) -> Result<(), ConfigError> {
        let refused = key.field(&mut self.settings).set(text, &key.range);
        refused.map_err(|reason| {
            let place = place.clone();
            if key.is_table() {
                ConfigError::Table { place, key: key.name, reason }
            } else {
                ConfigError::Value { place, key: key.name, value: text.to_owned(), reason }
            }
        })?;
        self.sources.insert(key.name, place);
        Ok(())
    }

    pub fn source(&self, key: &SettingKey) -> SettingSource {
        self.sources.get(key.name).cloned().unwrap_or(SettingSource::Default)
    }

    /// The value as text.
    pub fn value(&self, key: &SettingKey) -> String {
        key.value_in(&self.settings)
    }

    /// The settings, with these values in place of the defaults.
    pub(crate) fn with_fallbacks(&self, values: &BTreeMap<String, String>) -> Settings {
        let mut settings = self.settings.clone();
        for key in KEYS.iter().filter(|key| !self.sources.contains_key(key.name)) {
            if let Some(text) = values.get(key.name) {
                // Another release may have accepted a value that this one does not. The default then stays.
                let _ = key.field(&mut settings).set(text, &key.range);
            }
        }
        settings.is_login_given |= values.contains_key("api.login");
        settings
    }

    fn check(&self) -> Result<(), ConfigError> {
        let limits = &self.settings.limits;
        for (low, low_value, high, high_value) in [
            ("api.limits.body_bytes", limits.body_bytes, "api.limits.bodies_bytes", limits.bodies_bytes),
            ("api.limits.page_default", limits.page_default, "api.limits.page_max", limits.page_max),
        ] {
            if low_value > high_value {
                let low_value = low_value.to_string();
                let high_value = high_value.to_string();
                return Err(ConfigError::Order { low, low_value, high, high_value });
            }
        }
        // Whoever names an identity provider believes that the port is closed.
        let Settings { jwt, login, .. } = &self.settings;
        if !login && !jwt.issuers.is_empty() {
            return Err(ConfigError::Incomplete { given: "api.jwt.issuers", missing: "api.login = true" });
        }
        let issuers = jwt.all_issuers();
        for (index, issuer) in issuers.iter().enumerate() {
            if let Some(earlier) = issuers[..index].iter().find(|earlier| earlier.overlaps(issuer)) {
                let [first, second] = [earlier, issuer].map(|issuer| issuer.setting("audience"));
                return Err(ConfigError::SameIssuer { first, second });
            }
        }
        let parts = [
            ("api.jwt.issuer", &jwt.issuer),
            ("api.jwt.audience", &jwt.audience),
            ("api.jwt.keys", &jwt.keys),
        ];
        let first =
            |is_empty| parts.iter().find(|(_, text)| text.is_empty() == is_empty).map(|(name, _)| *name);
        match (first(false), first(true).or((!login).then_some("api.login = true"))) {
            (Some(given), Some(missing)) => Err(ConfigError::Incomplete { given, missing }),
            _ => Ok(()),
        }
    }
}

/// Merges the layers in order of increasing precedence: defaults, file, environment, flags.
///
/// # Errors
/// If a value is invalid or two settings contradict each other. The error names the first problem found.
pub fn resolve(
    file: Option<&Path>,
    environment: impl IntoIterator<Item = (String, String)>,
    flags: impl IntoIterator<Item = Flag>,
) -> Result<ResolvedSettings, ConfigError> {
    let mut resolved = ResolvedSettings { settings: Settings::default(), sources: BTreeMap::new() };
    for value in file.map(file::read).transpose()?.unwrap_or_default() {
        resolved.set(value.key, &value.text, value.place)?;
    }
    let environment: BTreeMap<String, String> = environment.into_iter().collect();
    for key in KEYS {
        let variable = key.variable();
        if let Some(text) = environment.get(&variable) {
            resolved.set(key, text, SettingSource::Environment(variable))?;
        }
    }
    for Flag { flag, key: name, value } in flags {
        let place = SettingSource::Flag(flag);
        let Some(key) = SettingKey::find(&name) else {
            let nearest = SettingKey::nearest(&name);
            return Err(ConfigError::UnknownKey { place, key: name, nearest });
        };
        resolved.set(key, &value, place)?;
    }
    if !resolved.sources.contains_key("admin.address") {
        resolved.settings.admin = admin_beside(resolved.settings.api);
    }
    resolved.settings.is_login_given = resolved.sources.contains_key("api.login");
    resolved.check()?;
    Ok(resolved)
}

/// Variables that have the `DGT_` prefix but match no setting, most likely because they are misspelt.
pub fn unknown_variables(environment: impl IntoIterator<Item = (String, String)>) -> Vec<String> {
    let names: Vec<String> =
        environment.into_iter().map(|(name, _)| name).filter(|name| name.starts_with("DGT_")).collect();
    let is_known = |name: &str| {
        OTHER_VARIABLES.contains(&name)
            || DEPLOYMENT_VARIABLES.contains(&name)
            || KEYS.iter().any(|key| key.variable() == name)
            || describes_service(name, &names)
    };
    let mut unknown: Vec<String> = names.iter().filter(|name| !is_known(name)).cloned().collect();
    unknown.sort();
    unknown
}

/// For each Service of a namespace, Kubernetes sets `NAME_SERVICE_HOST`, and others that begin with `NAME_SERVICE_` or
/// `NAME_PORT`.
fn describes_service(variable: &str, all: &[String]) -> bool {
    let services = all.iter().filter_map(|name| name.strip_suffix("_SERVICE_HOST"));
    let mut endings = services.filter_map(|service| variable.strip_prefix(service));
    endings.any(|ending| ending.starts_with("_SERVICE_") || ending.starts_with("_PORT"))
}

/// A misspelt variable would leave its setting at the default, such as a login that is off.
///
/// # Errors
/// If there are [`unknown_variables`]. The error names the first.
pub fn check_variables(environment: impl IntoIterator<Item = (String, String)>) -> Result<(), ConfigError> {
    let Some(name) = unknown_variables(environment).into_iter().next() else { return Ok(()) };
    let similar = KEYS.iter().map(SettingKey::variable).filter(|known| levenshtein(known, &name) <= 3);
    let nearest = similar.min_by_key(|known| levenshtein(known, &name));
    Err(ConfigError::UnknownVariable { name, nearest })
}
