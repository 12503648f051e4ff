//! The members in the state of a stopped node, and their names.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Error, Result, bail, ensure};
use genesis::NetworkFile;
use ledger::Reader;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::{PublicKey, setting, user};
use txfamilies::member::{self, MemberRecord, distinct_names};

use crate::families::suggestion;
use crate::parties::holders::member_key;
use dgt::home::keys::is_public_file;

/// Those who vote on settings after one block.
pub(super) struct Members {
    ids: BTreeSet<PublicKey>,
    admin_keys: AdminKeys,
    /// Only the names that cannot be mistaken for another member's.
    names: BTreeMap<PublicKey, String>,
}

impl Members {
    pub(super) fn read(reader: &Reader, height: u64, file: &NetworkFile) -> Result<Self> {
        let voters = reader.state(&setting::address(setting::AUTHORIZED_KEYS), height)?;
        let voters = voters.and_then(|value| setting::value_of(setting::AUTHORIZED_KEYS, &value));
        let ids = user::Members::parse(&voters.unwrap_or_default()).0;
        let admin_keys =
            AdminKeys::read(reader.state(&setting::address(setting::ADMIN_KEYS), height)?.as_deref());
        let mut records = Vec::new();
        for id in &ids {
            if let Some(value) = reader.state(&member::address(id), height)? {
                records.push(MemberRecord::decode(&value).map_err(Error::msg)?);
            }
        }
        // Members choose their own names, so one that is leaving may have taken the name of a founder that stays.
        let is_taken = |id: &PublicKey, name: &str| {
            let mut founders = file.members().iter().filter(|founder| ids.contains(&founder.admin_key));
            founders.any(|founder| founder.name == name && founder.admin_key != *id)
        };
        let mut names = distinct_names(&records);
        names.retain(|id, name| !is_taken(id, name));
        Ok(Self { ids, admin_keys, names })
    }

    /// The id of the member with this name, key or `.pub` file.
    pub(super) fn find(&self, typed: &str) -> Result<PublicKey> {
        // A member could call itself like another's file.
        let is_file = typed.contains('/') || typed.ends_with(".priv") || is_public_file(typed, Path::new(""));
        if is_file || typed.parse::<PublicKey>().is_ok() {
            let id = self.admin_keys.id_of(&member_key(typed)?);
            // The key is not shown: one that is no member's may be a private one.
            ensure!(
                self.ids.contains(&id),
                "the key that begins with {:.8} is not a member's admin key, and a relaunch admits nobody. {}",
                id.to_string(),
                self.listing()
            );
            return Ok(id);
        }
        match self.names.iter().find(|(_, name)| *name == typed) {
            Some((id, _)) => Ok(*id),
            None => bail!(
                "no member has recorded the name {typed:?}, or several claim it{}\nYou can also give a member's .pub \
                 file or key. {}",
                suggestion(typed, self.names.values()),
                self.listing()
            ),
        }
    }

    /// The member's name, or else its id.
    pub(super) fn label(&self, id: &PublicKey) -> String {
        self.names.get(id).cloned().unwrap_or_else(|| id.to_string())
    }

    /// The member's id, followed by its name if it has one.
    pub(super) fn in_full(&self, id: &PublicKey) -> String {
        self.names.get(id).map_or_else(|| id.to_string(), |name| format!("{id} ({name})"))
    }

    fn listing(&self) -> String {
        let lines = self.ids.iter().map(|id| format!("\n  {}", self.in_full(id)));
        format!("The members at the agreed block are:{}", String::from_iter(lines))
    }
}
