//! Keeps the query of a limited token within its containers.
//!
//! A query can name only containers, and gets views only for those that its limit shows.

use serde::{Deserialize, Serialize};
use txfamilies::container::Definition;

use super::error::SelectError;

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
