//! `etc/operators.toml`: the operators of a node, with their roles and the hashes of their tokens.

use std::fs::{File, Permissions};
use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::{AdminError, Authentication, OperatorAccount, OperatorRole, OperatorStore, SafeName};
use data_encoding::HEXLOWER;
use ledger::durable::TempFile;
use ledger_types::Hash;
use ledger_types::hash::sha256;
use serde::{Deserialize, Serialize};

use super::admin_error;
use crate::home::Home;
use crate::text_file::read_text_file;

const HEADING: &str =
    "# Written by `dgt operator`. While this file exists, the admin port requires a token.\n";
/// A prefix that lets people and secret scanners recognize a token.
const TOKEN_PREFIX: &str = "dgt_";

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct OperatorList {
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    operator: Vec<StoredOperator>,
}

#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct StoredOperator {
    name: SafeName,
    role: OperatorRole,
    /// The token's SHA-256 hash. A token has 256 random bits, so unlike a password it needs neither a salt nor a slow
    /// hash. The comparison need not be constant-time either: its timing does not help an attacker guess the token.
    token_sha256: Hash,
}

impl StoredOperator {
    fn has_name(&self, name: &SafeName) -> bool {
        self.name.as_str().eq_ignore_ascii_case(name.as_str())
    }

    fn into_account(self) -> OperatorAccount {
        OperatorAccount { name: self.name, role: self.role }
    }
}

/// The operators file. It is read for every request, so a change by any process takes effect at once.
pub struct OperatorFile(PathBuf);

impl OperatorFile {
    pub fn of(home: &Home) -> Self {
        Self(home.operators_file())
    }

    /// Whether the admin port requires a token. Fails if the file is invalid.
    pub(crate) fn requires_token(&self) -> Result<bool> {
        Ok(self.read()?.is_some())
    }

    /// Reads the operators. `None` disables authentication, so it is returned only if the file does not exist, and
    /// never for an empty or unreadable file or a dangling symlink.
    fn read(&self) -> Result<Option<Vec<StoredOperator>>> {
        if self.0.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Ok(None);
        }
        let text = read_text_file(&self.0)?;
        // Build a custom message: the parser's error quotes the offending line, which might contain a pasted token.
        let list: OperatorList = toml::from_str(&text).map_err(|error| {
            let before = text.bytes().take(error.span().map_or(0, |span| span.start));
            let line = 1 + before.filter(|byte| *byte == b'\n').count();
            anyhow!("{}, line {line}: {}", self.0.display(), error.message())
        })?;
        Ok(Some(list.operator))
    }

    fn update<T>(&self, change: impl FnOnce(&mut Vec<StoredOperator>) -> Result<T>) -> Result<T> {
        // Lock the folder rather than the file, because writing replaces the file.
        let folder = self.0.with_file_name("");
        let lock = File::open(&folder).and_then(|folder| folder.lock().map(|()| folder));
        let _lock = lock.with_context(|| format!("locking {}", folder.display()))?;
        let mut list = OperatorList { operator: self.read()?.unwrap_or_default() };
        let result = change(&mut list.operator)?;
        self.write(&list).with_context(|| format!("writing {}", self.0.display()))?;
        Ok(result)
    }

    fn write(&self, list: &OperatorList) -> Result<()> {
        let mut file = TempFile::create(&self.0, 0o600)?;
        write!(file, "{HEADING}\n{}", toml::to_string(list)?)?;
        // Make the file world-readable, so that the node can read it even if root wrote it with a strict umask. The
        // file contains no secrets.
        std::fs::set_permissions(file.path(), Permissions::from_mode(0o644))?;
        Ok(file.publish()?)
    }
}

impl OperatorStore for OperatorFile {
    fn authenticate(&self, token: Option<&str>) -> Result<Authentication, AdminError> {
        let Some(operators) = self.read().map_err(admin_error)? else {
            return Ok(Authentication::NotRequired);
        };
        let hash = token.map(hash_of);
        let found = operators.into_iter().find(|operator| Some(operator.token_sha256) == hash);
        Ok(found.map(StoredOperator::into_account).map_or(Authentication::Rejected, Authentication::Accepted))
    }

    fn list(&self) -> Result<Vec<OperatorAccount>, AdminError> {
        Ok(self
            .read()
            .map_err(admin_error)?
            .into_iter()
            .flatten()
            .map(StoredOperator::into_account)
            .collect())
    }

    fn add(&self, OperatorAccount { name, role }: OperatorAccount) -> Result<String, AdminError> {
        let added = self.update(|operators| {
            let is_taken = operators.iter().any(|operator| operator.has_name(&name));
            ensure!(!is_taken, AdminError::Conflict(format!("the operator {name} already exists")));
            let token = new_token()?;
            operators.push(StoredOperator { name, role, token_sha256: hash_of(&token) });
            Ok(token)
        });
        added.map_err(admin_error)
    }

    fn remove(&self, name: &SafeName) -> Result<(), AdminError> {
        let removed = self.update(|operators| {
            let count = operators.extract_if(.., |operator| operator.has_name(name)).count();
            ensure!(count > 0, AdminError::Conflict(format!("there is no operator {name}")));
            Ok(())
        });
        removed.map_err(admin_error)
    }
}

fn new_token() -> Result<String> {
    let mut random = [0; 32];
    getrandom::fill(&mut random)
        .map_err(|error| anyhow!("the system's random number generator failed: {error}"))?;
    Ok(format!("{TOKEN_PREFIX}{}", HEXLOWER.encode(&random)))
}

fn hash_of(token: &str) -> Hash {
    sha256(&[token.as_bytes()])
}
