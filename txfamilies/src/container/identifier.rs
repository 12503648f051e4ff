//! The names of containers and columns.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use super::limits::NAME_CHARACTERS;
use super::value::quoted;

/// A valid name. Its case is preserved, but comparisons are case-insensitive. It never contains quotes or spaces.
#[derive(Clone, Debug)]
pub struct Identifier(String);

impl Identifier {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    pub fn to_lowercase(&self) -> String {
        self.0.to_ascii_lowercase()
    }

    pub fn matches(&self, text: &str) -> bool {
        self.0.eq_ignore_ascii_case(text)
    }

    fn folded(&self) -> impl Iterator<Item = u8> {
        self.0.bytes().map(|byte| byte.to_ascii_lowercase())
    }
}

impl FromStr for Identifier {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let is_valid = text.len() <= NAME_CHARACTERS
            && text.starts_with(|first: char| first.is_ascii_alphabetic())
            && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
        if !is_valid {
            return Err(format!(
                "invalid name {}: use up to {NAME_CHARACTERS} characters from A-Z a-z 0-9 _ . - and begin with a letter",
                quoted(text)
            ));
        }
        if text.get(..7).is_some_and(|start| start.eq_ignore_ascii_case("sqlite_")) {
            return Err(format!("the name {text} is reserved by SQLite"));
        }
        Ok(Self(text.to_owned()))
    }
}

impl fmt::Display for Identifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0)
    }
}

impl PartialEq for Identifier {
    fn eq(&self, other: &Self) -> bool {
        self.matches(&other.0)
    }
}

impl Eq for Identifier {}

impl Ord for Identifier {
    fn cmp(&self, other: &Self) -> Ordering {
        self.folded().cmp(other.folded())
    }
}

impl PartialOrd for Identifier {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}
