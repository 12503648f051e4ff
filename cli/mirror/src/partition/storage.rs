//! Reads the settings that specify where a partition is stored.

use std::num::NonZeroU16;
use std::path::{Component, Path, PathBuf};

use serde_json::{Value, json};

use super::sections::{PartitionResult, PartitionSection};

/// Pairs of mutually exclusive keys. `Home` is a folder on the database server itself.
const CONFLICTS: [(&str, &str); 4] =
    [("Home", "Tablespace"), ("Home", "Host"), ("Home", "Server"), ("Host", "Server")];

/// Checks a section's disk and server settings, and returns them as fields for `replace_table.sql`.
pub(super) fn read(section: &PartitionSection<'_>) -> PartitionResult<Value> {
    check_combination(section)?;
    Ok(json!({
        "folder": section.parse("Home", "an absolute path", normal_path)?,
        "tablespace": section.text("Tablespace"),
        "server": section.text("Server"),
        "host": section.text("Host"),
        "port": section.parse("Port", "1 to 65535", |text| text.parse::<NonZeroU16>().ok())?,
        "database": section.text("Database"),
        "login": section.text("User"),
    }))
}

fn check_combination(section: &PartitionSection<'_>) -> PartitionResult<()> {
    let has = |key: &str| section.text(key).is_some();
    if let Some((one, other)) = CONFLICTS.iter().find(|(one, other)| has(one) && has(other)) {
        return Err(section.error(format!("{one} and {other} cannot be combined")));
    }
    match (section.flag("IsRemote")?, has("Host") || has("Server")) {
        (Some(true), false) => Err(section.error("it is remote, but has no address; add Host or Server")),
        (Some(false), true) => Err(section.error("it has an address, but IsRemote is No")),
        _ => Ok(()),
    }
}

/// Normalizes a path to the form in which PostgreSQL reports a tablespace's location.
fn normal_path(text: &str) -> Option<PathBuf> {
    let path = Path::new(text);
    let is_plain = path.is_absolute() && path.components().all(|part| part != Component::ParentDir);
    is_plain.then(|| path.components().collect())
}
