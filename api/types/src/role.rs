//! The roles of operators.

use std::fmt;
use std::str::FromStr;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What an operator may do. Each role includes the permissions of the roles listed before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase", try_from = "String")]
pub enum OperatorRole {
    /// May make read-only requests to the admin port.
    View,
    /// May also create and delete backups.
    Backup,
    /// May use every route.
    Admin,
}

impl fmt::Display for OperatorRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for OperatorRole {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut roles = [Self::View, Self::Backup, Self::Admin].into_iter();
        roles.find(|role| role.to_string().eq_ignore_ascii_case(text)).ok_or("expected view, backup or admin")
    }
}

impl TryFrom<String> for OperatorRole {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}
