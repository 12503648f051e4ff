//! Resolves the payees of a file, which are written as for `dgt dec send`.
//!
//! Nobody could answer a prompt for each of thousands of lines, so what makes `send` prompt is a fault of the line here.
//! An account id needs no request: the node's plan checks it.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Result, bail, ensure};
use ledger_types::PublicKey;
use ledger_types::admin_keys::AdminKeys;
use ledger_types::user::Group;
use txfamilies::dec::{AccountId, Alias, RecordName};

use crate::ask::tell;
use crate::commands::dec::lookup::{Lookup, direct_account, direct_key};
use crate::outcome::Report;
use crate::parties::departed::Departed;
use crate::parties::member_ids::admin_keys;
use crate::parties::{contract_keys, departed};
use dgt::home::keys::has_standard_extension;

/// The longest text that is looked up, or shown in a message. It has room for the path of a `.pub` file.
const NAME_BYTES: usize = 1_024;

/// Why a line cannot be paid.
#[derive(Clone)]
pub(super) struct PayeeFault {
    pub(super) message: String,
    /// Set if the payee has left. An earlier run may have paid the line before that.
    pub(super) departed: Option<AccountId>,
}

pub(super) struct Payees<'a> {
    node: Lookup<'a>,
    admin_keys: AdminKeys,
    known: BTreeMap<String, Result<AccountId, PayeeFault>>,
}

impl<'a> Payees<'a> {
    pub(super) fn new(node: Lookup<'a>) -> Result<Self> {
        Ok(Self { node, admin_keys: admin_keys(node.0)?, known: BTreeMap::new() })
    }

    /// The inner error is the line's fault. The outer one is a failed request, which says nothing about the line.
    pub(super) fn account(&mut self, name: &str) -> Result<Result<AccountId, PayeeFault>> {
        if let Some(known) = self.known.get(name) {
            return Ok(known.clone());
        }
        let found = match self.resolve(name) {
            Err(error) if error.is::<dgt_client::Error>() => return Err(error),
            found => found.map_err(|error| PayeeFault {
                message: format!("the payee {error:#}"),
                departed: Report::cause::<Departed>(&error).map(|departed| departed.account),
            }),
        };
        self.known.insert(name.to_owned(), found.clone());
        Ok(found)
    }

    /// An error continues "the payee".
    fn resolve(&self, name: &str) -> Result<AccountId> {
        ensure!(name.len() <= NAME_BYTES, "is longer than {NAME_BYTES} bytes");
        ensure!(
            contract_keys::name_in(name).is_none(),
            "{name:?} is a contract, which a run cannot pay; use `dgt contract call --pay`"
        );
        if name.starts_with(Group::PREFIX) {
            ensure!(
                self.alias(name)?.is_none(),
                "{name:?} is also an alias, which anyone can register; write the account id (0x...) instead"
            );
            return self.node.party(name).map_err(|error| error.context(format!("{name:?} cannot be paid")));
        }
        match direct_account(name, Path::new("")) {
            Some(Err(error)) => Err(error.context("is not valid")),
            Some(Ok(account)) if name.to_ascii_lowercase().parse::<AccountId>().is_ok() => Ok(account),
            Some(Ok(account)) => {
                direct_key(name, Path::new("")).map_or(Ok(account), |key| self.of_key(name, &key))
            }
            None => self.of_alias(name),
        }
    }

    fn of_key(&self, name: &str, key: &PublicKey) -> Result<AccountId> {
        let account = AccountId::of_key(&self.admin_keys.id_of(key));
        let fix = format!("To pay it anyway, write the account id {account}");
        if let Some(owner) = departed::owner_of_key(self.node.0, &self.admin_keys, key)? {
            bail!(Departed { account, message: format!("{name:?} is the key of {owner}. {fix}") });
        }
        let is_typed = name.to_ascii_lowercase().parse::<PublicKey>().is_ok();
        ensure!(
            !is_typed || self.node.has_account(account)?,
            "{name:?} is a key without an account. A key has no checksum, so it may be mistyped. {fix}"
        );
        Ok(account)
    }

    fn of_alias(&self, name: &str) -> Result<AccountId> {
        match self.alias(name)?.map(|alias| alias.account) {
            None => bail!("{name:?} is not an account, a public key, a .pub file or an alias"),
            Some(None) => bail!("{name:?} is a disabled alias"),
            Some(Some(account)) if has_standard_extension(name) => bail!(
                "{name:?} is not a file, but an alias, which anyone can register. To pay it anyway, write the account \
                 id {account}"
            ),
            Some(Some(account)) => {
                if let Some(owner) = departed::owner_of_account(self.node.0, &self.admin_keys, account)? {
                    let message = format!(
                        "{name:?} is an alias of {owner}. To pay it anyway, write the account id {account}"
                    );
                    bail!(Departed { account, message });
                }
                // Anyone can register an alias, so the signer must see where it leads.
                tell(format_args!("{name:?} is {account}"));
                Ok(account)
            }
        }
    }

    fn alias(&self, name: &str) -> Result<Option<Alias>> {
        self.node.record(&RecordName::Alias(AccountId::of_text(name)))
    }
}
