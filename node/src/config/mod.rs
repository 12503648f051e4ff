//! A node's local settings. Network-wide settings are stored in the ledger.
//!
//! Every setting is one of [`KEYS`] and has a dotted name such as `api.limits.body_bytes`. In order of
//! precedence, its value comes from a flag, the environment (`DGT_API_LIMITS_BODY_BYTES`), the TOML file, or
//! the default. [`resolve`] merges these layers into validated [`Settings`] and records the source of each
//! value. Unknown names are refused, so that a misspelt setting is never silently ignored.

pub(crate) mod acceptance;
mod error;
mod field;
mod file;
pub(crate) mod issuers;
mod keys;
mod layers;
mod peers;
mod settings;
mod source;
pub mod template;
#[cfg(test)]
mod tests;

pub use crate::network::Transport;
pub use file::{FileValues, file_values, has_password};
pub use keys::KEYS;
pub use layers::{Flag, ResolvedSettings, check_variables, resolve, unknown_variables};
pub use peers::{format_peers, parse_endpoint, parse_peers, parse_validator};
pub use settings::{JwtSettings, LogFormat, LogSettings, Settings, SqlSettings};
pub use template::{template, template_with};
