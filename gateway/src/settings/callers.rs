//! One `[[caller]]` of the settings.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use anyhow::{Context as _, Error, Result, ensure};
use api::SafeName;
use dgt::login::TokenExpiry;
use ledger_types::acting::Actor;
use ledger_types::user::check_role;
use ledger_types::{Hash, PublicKey};
use serde::Deserialize;
use toml::Value;
use txfamilies::container::Identifier;
use txfamilies::dec::AccountId;

use super::parsed::Parsed;
use crate::caller::Rights;
use crate::writes::order_rights;

/// It refuses unknown keys, so that an older `dgt` never ignores a new restriction.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CallerSettings {
    pub name: SafeName,
    pub token_sha256: Parsed<Hash>,
    pub expires: Option<TokenExpiry>,
    pub key: PathBuf,
    /// Without a role, the key is a later admin key of this member.
    pub member: Option<Parsed<PublicKey>>,
    pub role: Option<String>,
    pub account: Option<Parsed<AccountId>>,
    pub credentials: Option<PathBuf>,
    #[serde(default)]
    pub orders: BTreeSet<String>,
    #[serde(default)]
    pub contracts: BTreeSet<String>,
    /// The owner that each must have.
    #[serde(default)]
    pub containers: BTreeMap<String, Parsed<PublicKey>>,
}

impl CallerSettings {
    /// Names become file names, and some file systems ignore case.
    pub fn has_name(&self, name: &SafeName) -> bool {
        self.name.as_str().eq_ignore_ascii_case(name.as_str())
    }

    /// What families and contracts see as the signer, if `key` is the caller's public key.
    pub fn signer(&self, key: PublicKey) -> PublicKey {
        self.actor().map(|actor| actor.key()).or(self.member.map(|member| member.0)).unwrap_or(key)
    }

    /// The account of its orders.
    pub fn paying_account(&self, key: PublicKey) -> AccountId {
        self.account.map_or_else(|| AccountId::of_key(&self.signer(key)), |account| account.0)
    }

    pub(crate) fn actor(&self) -> Option<Actor> {
        Some(Actor::Role { member: self.member?.0, role: self.role.clone()? })
    }

    /// Checks what the types cannot.
    pub fn check(&self) -> Result<()> {
        // An error about a missing file would quote the secret.
        let is_secret =
            self.key.to_str().is_some_and(|key| key.parse::<Hash>().is_ok() || key.contains("PRIVATE KEY"));
        ensure!(!is_secret, "`key` must be the path of a key file, not the key itself");
        if let Some(role) = &self.role {
            check_role(role).map_err(Error::msg)?;
            ensure!(self.member.is_some(), "`role` needs `member`, the id of the member whose role it is");
        }
        self.rights().map(drop)
    }

    pub(crate) fn rights(&self) -> Result<Rights> {
        for verb in &self.orders {
            ensure!(
                order_rights().any(|right| right == verb),
                "{verb:?} is not a verb of orders; the verbs are {}",
                Vec::from_iter(order_rights()).join(", ")
            );
        }
        for contract in &self.contracts {
            let is_name = !contract.is_empty() && !contract.contains(['*', ',', ' ']);
            ensure!(
                is_name,
                "{contract:?} is not the name of a contract; list each contract by its full name"
            );
        }
        let mut containers = BTreeMap::new();
        for (name, owner) in &self.containers {
            let identifier: Identifier = name.parse().map_err(Error::msg).context("`containers`")?;
            ensure!(containers.insert(identifier, owner.0).is_none(), "the container {name} is listed twice");
        }
        Ok(Rights { orders: self.orders.clone(), contracts: self.contracts.clone(), containers })
    }

    /// The entry as one table without subtables. A line that somebody appends to the file is then refused by its name.
    pub(super) fn to_toml(&self) -> String {
        let text = |value: &dyn ToString| Value::from(value.to_string());
        let list = |items: &BTreeSet<String>| Value::from(Vec::from_iter(items.iter().cloned()));
        let owners = self.containers.iter().map(|(name, owner)| (name.clone(), text(&owner.0)));
        let fields = [
            ("name", Some(text(&self.name))),
            ("token_sha256", Some(text(&self.token_sha256.0))),
            ("expires", self.expires.map(|expiry| text(&expiry))),
            ("key", Some(text(&self.key.display()))),
            ("member", self.member.map(|member| text(&member.0))),
            ("role", self.role.as_ref().map(|role| text(role))),
            ("account", self.account.map(|account| text(&account.0))),
            ("credentials", self.credentials.as_ref().map(|path| text(&path.display()))),
            ("orders", Some(list(&self.orders))),
            ("contracts", Some(list(&self.contracts))),
            ("containers", Some(Value::Table(owners.collect()))),
        ];
        let lines = fields.into_iter().filter_map(|(key, value)| Some(format!("{key} = {}\n", value?)));
        format!("[[caller]]\n{}", String::from_iter(lines))
    }
}
