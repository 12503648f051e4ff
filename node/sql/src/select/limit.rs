//! Keeps the query of a limited token within its containers.
//!
//! Such a query gets views only for those containers. But the file's own tables can be named, too, so SQLite's
//! authorizer denies every table that is not behind one of the views. That alone is not enough: SQLite does not consult
//! the authorizer for the columns of `USING` and `NATURAL`, so `(SELECT 'guess' AS c1) JOIN _7 USING (c1)` would confirm
//! a value in any table. A table must be named to be read, so each name in the statement is first tried on its own.

use std::collections::BTreeSet;

use rusqlite::Connection;
use rusqlite::hooks::{AuthAction, AuthContext};
use serde::{Deserialize, Serialize};
use txfamilies::container::Definition;

use super::error::SelectError;
use crate::lexer::split;
use crate::sqlite::{identifier, message};

/// The table-valued functions that read only their arguments.
const JSON_TABLES: [&str; 4] = ["json_each", "json_tree", "jsonb_each", "jsonb_tree"];
/// SQLite accepts a string as a table's name, but not after one of these.
const COMPARISONS: [&str; 5] = ["=", "<", ">", "LIKE", "GLOB"];

/// The containers that a query may read, each as its name and the number of earlier drops of that name. `None` stands
/// for all.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct ContainerLimit {
    pub public: Option<Vec<(String, u64)>>,
    /// The containers whose private values the query may read, if it has a source of bodies.
    pub private: Option<Vec<(String, u64)>>,
}

impl ContainerLimit {
    pub(super) fn shows(&self, container: &Definition) -> bool {
        includes(self.public.as_deref(), container)
    }

    pub(super) fn shows_private(&self, container: &Definition) -> bool {
        includes(self.private.as_deref(), container)
    }

    /// Adds the limit to the error for a missing table. The error is the same whether or not that table exists.
    pub(super) fn explain(&self, error: SelectError) -> SelectError {
        match (error, &self.public) {
            (SelectError::Invalid(reason), Some(names)) if reason.starts_with("no such table: ") => {
                let names: Vec<&str> = names.iter().map(|(name, _)| name.as_str()).collect();
                SelectError::Invalid(format!(
                    "{reason}; the token is limited to the containers {}",
                    names.join(", ")
                ))
            }
            (error, _) => error,
        }
    }
}

fn includes(limit: Option<&[(String, u64)]>, container: &Definition) -> bool {
    let Some(limit) = limit else { return true };
    limit.iter().any(|(name, drops)| container.name.matches(name) && container.drops == *drops)
}

/// The tables of the file that a limited query may read.
#[derive(Clone)]
pub(super) struct ReadableTables(pub(super) BTreeSet<String>);

impl ReadableTables {
    pub(super) fn permits(&self, context: &AuthContext<'_>) -> bool {
        let AuthAction::Read { table_name, .. } = context.action else { return true };
        match context.database_name {
            // This schema contains only the query's own views and copies.
            Some("temp") => true,
            // No column is read, and the name may be that of a WITH clause. `check_names` has refused any other.
            None => true,
            Some(_) => {
                self.0.contains(table_name)
                    || JSON_TABLES.iter().any(|name| name.eq_ignore_ascii_case(table_name))
            }
        }
    }
}

/// Fails if the statement contains the name of a table that the connection's authorizer denies.
pub(super) fn check_names(db: &Connection, sql: &str) -> Result<(), SelectError> {
    let lexemes = split(sql).map_err(SelectError::Invalid)?;
    let candidates =
        lexemes.windows(2).filter(|pair| !(pair[0].is_any(&COMPARISONS) && pair[1].text.starts_with('\'')));
    for name in BTreeSet::from_iter(candidates.filter_map(|pair| pair[1].name())) {
        let probe = || db.prepare(&format!("SELECT 1 FROM main.{}", identifier(name)));
        if is_reserved(name) || probe().is_err_and(|error| !message(error).starts_with("no such table: ")) {
            return Err(SelectError::Invalid(format!(
                "no such table: {name:.64} (the name is reserved; pass such a text as a parameter)"
            )));
        }
    }
    Ok(())
}

/// The names that are refused whether or not they exist. Probing for the tables `_1`, `_2` and so on would reveal their
/// number, and would break a working query when another container is created. The temporary schema contains the views.
fn is_reserved(name: &str) -> bool {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    name.strip_prefix('_').is_some_and(is_number) || name.to_ascii_lowercase().starts_with("sqlite_temp_")
}
