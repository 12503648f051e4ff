//! Checks a family against the network's list of permitted families.

use anyhow::Result;
use ledger_types::setting::{PermittedFamily, TRANSACTION_FAMILIES};
use serde_json::{Value, json};

use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::output::shell_word;

/// If the list lacks one of these versions of the family, says so, with the command that adds them.
pub(crate) fn unpermitted(
    connection: &Connection,
    family: &str,
    versions: &[String],
) -> Result<Option<String>> {
    let json = read_setting(connection, TRANSACTION_FAMILIES)?.unwrap_or_default();
    // A list that is invalid or empty permits everything.
    let rules: Vec<PermittedFamily> = serde_json::from_str(&json).unwrap_or_default();
    let is_listed = |version: &str| rules.iter().any(|it| it.family == family && it.version == version);
    let missing = Vec::from_iter(versions.iter().map(String::as_str).filter(|it| !is_listed(it)));
    if rules.is_empty() || missing.is_empty() {
        return Ok(None);
    }
    let mut list: Vec<Value> = serde_json::from_str(&json)?;
    list.extend(missing.iter().map(|version| json!({"family": family, "version": version})));
    Ok(Some(format!(
        "{TRANSACTION_FAMILIES} does not permit {family} {}; add it with `dgt proposal create {}{}`",
        missing.join(", "),
        shell_word(&format!("{TRANSACTION_FAMILIES}={}", Value::from(list))),
        connection.flag()
    )))
}
