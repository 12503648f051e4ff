//! The files of operators and clients: their names, their roles, and the hashes of their tokens.

use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::marker::PhantomData;
use std::path::PathBuf;

use anyhow::{Context as _, Result, anyhow, ensure};
use api::{AdminError, SafeName};
use data_encoding::HEXLOWER;
use ledger::durable::TempFile;
use ledger_types::Hash;
use ledger_types::hash::sha256;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::home::Home;
use crate::text_file::read_text_file;

/// A prefix that lets people and secret scanners recognize a token.
pub const TOKEN_PREFIX: &str = "dgt_";

/// The content of one kind of file.
pub trait TokenList: Default + Serialize + DeserializeOwned {
    type Holder: TokenHolder;
    /// What the holder of a token is called.
    const NOUN: &str;
    const HEADING: &str;

    fn path_in(home: &Home) -> PathBuf;

    fn holders(&mut self) -> &mut Vec<Self::Holder>;
}

/// One entry of such a file. It must refuse unknown fields, so that an older `dgt` never ignores a new restriction.
pub trait TokenHolder {
    fn name(&self) -> &SafeName;

    /// Fails if the entry's fields contradict each other.
    fn check(&self) -> Result<()> {
        Ok(())
    }
}

fn has_name(holder: &impl TokenHolder, name: &SafeName) -> bool {
    holder.name().as_str().eq_ignore_ascii_case(name.as_str())
}

/// It is read whenever a token is checked, so any process can change it while the node runs.
pub struct TokenFile<List>(PathBuf, PhantomData<fn() -> List>);

impl<List: TokenList> TokenFile<List> {
    pub fn of(home: &Home) -> Self {
        Self(List::path_in(home), PhantomData)
    }

    /// `None` only if the file does not exist, and never for an empty or unreadable file or a dangling symlink.
    pub fn read(&self) -> Result<Option<Vec<List::Holder>>> {
        self.text()?.map(|text| self.parse(&text)).transpose()
    }

    pub(crate) fn text(&self) -> Result<Option<String>> {
        if self.0.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            return Ok(None);
        }
        read_text_file(&self.0).map(Some)
    }

    pub(crate) fn parse(&self, text: &str) -> Result<Vec<List::Holder>> {
        // Build a custom message: the parser's error quotes the offending line, which might contain a pasted token.
        let mut list: List = toml::from_str(text).map_err(|error| {
            let before = text.bytes().take(error.span().map_or(0, |span| span.start));
            let line = 1 + before.filter(|byte| *byte == b'\n').count();
            let message = match error.message().contains(TOKEN_PREFIX) {
                true => "a token is not allowed here; the file stores only hashes of tokens",
                false => error.message(),
            };
            anyhow!("{}, line {line}: {message}", self.0.display())
        })?;
        for holder in list.holders().iter() {
            holder
                .check()
                .with_context(|| format!("{}, {} {}", self.0.display(), List::NOUN, holder.name()))?;
        }
        Ok(std::mem::take(list.holders()))
    }

    /// Adds the entry that `holder_of` builds from a new token's hash. Returns the only copy of that token.
    pub fn issue(&self, holder_of: impl FnOnce(Hash) -> List::Holder) -> Result<String> {
        let token = new_token()?;
        let new = holder_of(hash_of(&token));
        new.check()?;
        self.update(|holders| {
            let name = new.name();
            let is_taken = holders.iter().any(|holder| has_name(holder, name));
            ensure!(!is_taken, AdminError::Conflict(format!("the {} {name} already exists", List::NOUN)));
            holders.push(new);
            Ok(token)
        })
    }

    pub fn revoke(&self, name: &SafeName) -> Result<()> {
        self.update(|holders| {
            let count = holders.extract_if(.., |holder| has_name(holder, name)).count();
            ensure!(count > 0, AdminError::Conflict(format!("there is no {} {name}", List::NOUN)));
            Ok(())
        })
    }

    fn update<T>(&self, change: impl FnOnce(&mut Vec<List::Holder>) -> Result<T>) -> Result<T> {
        // Lock the folder rather than the file, because writing replaces the file.
        let folder = self.0.with_file_name("");
        std::fs::create_dir_all(&folder).with_context(|| format!("creating {}", folder.display()))?;
        let lock = File::open(&folder).and_then(|folder| folder.lock().map(|()| folder));
        let _lock = lock.with_context(|| format!("locking {}", folder.display()))?;
        let mut list = List::default();
        *list.holders() = self.read()?.unwrap_or_default();
        let result = change(list.holders())?;
        self.write(&list).with_context(|| format!("writing {}", self.0.display()))?;
        Ok(result)
    }

    fn write(&self, list: &List) -> Result<()> {
        let mut file = TempFile::create(&self.0, 0o600)?;
        write!(file, "# {}\n\n{}", List::HEADING, toml::to_string(list)?)?;
        // Make the file world-readable, so that the node can read it even if root wrote it with a strict umask. The
        // file contains no secrets.
        file.set_mode(0o644)?;
        Ok(file.publish()?)
    }
}

pub fn new_token() -> Result<String> {
    let mut random = [0; 32];
    getrandom::fill(&mut random)
        .map_err(|error| anyhow!("the system's random number generator failed: {error}"))?;
    Ok(format!("{TOKEN_PREFIX}{}", HEXLOWER.encode(&random)))
}

/// The token's SHA-256 hash. A token has 256 random bits, so unlike a password it needs neither a salt nor a slow hash.
/// The comparison need not be constant-time either: its timing does not help an attacker guess the token.
pub fn hash_of(token: &str) -> Hash {
    sha256(&[token.as_bytes()])
}
