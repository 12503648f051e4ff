//! Errors from reading and validating settings.

use std::path::PathBuf;

use dgt_client::url::masked;
use thiserror::Error;

use super::source::SettingSource;

#[derive(Debug, Error)]
pub enum ConfigError {
    #[error("reading {}", path.display())]
    Read { path: PathBuf, source: std::io::Error },
    /// The line is not quoted, because it may have a password.
    #[error("{place}: invalid TOML: {message}")]
    Syntax { place: SettingSource, message: String },
    #[error("{place}: unknown setting {:?}{}", masked(key), suggestion(*nearest))]
    UnknownKey { place: SettingSource, key: String, nearest: Option<&'static str> },
    #[error(
        "the environment variable {name} is not a known setting, so correct its name or unset it{}",
        suggestion(nearest.as_deref())
    )]
    UnknownVariable { name: String, nearest: Option<String> },
    #[error("{place}: {key}: expected {expected}, found {found}")]
    Type { place: SettingSource, key: &'static str, expected: &'static str, found: &'static str },
    #[error("{place}: {key} = {:?}: {reason}", masked(value))]
    Value { place: SettingSource, key: &'static str, value: String, reason: String },
    /// The value is not quoted, because it is long.
    #[error("{place}: {key}: {reason}")]
    Table { place: SettingSource, key: &'static str, reason: String },
    #[error(
        "{first} and {second} contain the same audience for the same issuer, so a JWT would match both; use \
         different audiences, or one issuer with all the rows"
    )]
    SameIssuer { first: String, second: String },
    #[error("{low} ({low_value}) must not be above {high} ({high_value})")]
    Order { low: &'static str, low_value: String, high: &'static str, high_value: String },
    #[error("{given} has no effect without {missing}")]
    Incomplete { given: &'static str, missing: &'static str },
}

fn suggestion(nearest: Option<&str>) -> String {
    nearest.map(|nearest| format!("; did you mean {nearest}?")).unwrap_or_default()
}
