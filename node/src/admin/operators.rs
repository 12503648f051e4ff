//! `etc/operators.toml`: the operators of a node.

use std::path::PathBuf;

use api::{AdminError, OperatorAccount, OperatorRole, OperatorStore, SafeName};
use ledger_types::Hash;
use serde::{Deserialize, Serialize};

use super::admin_error;
use crate::home::Home;
use crate::token_file::{TokenFile, TokenHolder, TokenList, hash_of};

pub type OperatorFile = TokenFile<OperatorList>;

#[derive(Default, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct OperatorList {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    operator: Vec<ListedOperator>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ListedOperator {
    name: SafeName,
    role: OperatorRole,
    /// Has no effect, but stored files may have it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    private: bool,
    token_sha256: Hash,
}

impl TokenHolder for ListedOperator {
    fn name(&self) -> &SafeName {
        &self.name
    }
}

impl TokenList for OperatorList {
    type Holder = ListedOperator;
    const NOUN: &str = "operator";
    const HEADING: &str = "Written by `dgt operator`. These operators may use the admin port.";

    fn path_in(home: &Home) -> PathBuf {
        home.operators_file()
    }

    fn holders(&mut self) -> &mut Vec<ListedOperator> {
        &mut self.operator
    }
}

fn account_of(operator: ListedOperator) -> OperatorAccount {
    OperatorAccount { name: operator.name, role: operator.role }
}

impl OperatorStore for OperatorFile {
    fn authenticate(&self, token: &str) -> Result<Option<OperatorAccount>, AdminError> {
        let hash = hash_of(token);
        let mut operators = self.read().map_err(admin_error)?.into_iter().flatten();
        Ok(operators.find(|operator| operator.token_sha256 == hash).map(account_of))
    }

    fn list(&self) -> Result<Vec<OperatorAccount>, AdminError> {
        Ok(self.read().map_err(admin_error)?.into_iter().flatten().map(account_of).collect())
    }

    fn add(&self, OperatorAccount { name, role }: OperatorAccount) -> Result<String, AdminError> {
        self.issue(|token_sha256| ListedOperator { name, role, private: false, token_sha256 })
            .map_err(admin_error)
    }

    fn remove(&self, name: &SafeName) -> Result<(), AdminError> {
        self.revoke(name).map_err(admin_error)
    }
}
