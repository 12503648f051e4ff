//! Reads the `dec` family's records from a node, and resolves account names.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use dgt_client::api::{ErrorKind, Receipt};
use ledger_types::contract::{self, Callee, ContractSetting};
use ledger_types::receipt::Event;
use ledger_types::user::Group;
use ledger_types::{AddressPrefix, PublicKey, Rule, UnknownProtocol};
use txfamilies::dec::{
    AccountId, Alias, Coin, DecRecord, Label, Payer, RecordGroup, RecordKind, RecordName, Signers, Target,
    Token, TokenId, Transfer, Violation,
};

use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::connection::client::Connection;
use crate::connection::pages::{End, Window, read_values};
use crate::outcome::{RefusalCode, refusal};
use crate::parties::contract_keys;
use crate::parties::member_ids::{admin_keys, as_id, as_id_among};
use crate::parties::{acting, departed, names, record_lists};
use crate::reading::readable::events_of;
use dgt::home::keys::{has_standard_extension, is_public_file, read_public};

#[derive(Clone, Copy)]
pub(super) struct Lookup<'a>(pub(super) &'a Connection);

impl Lookup<'_> {
    pub(super) fn record<T: RecordKind>(self, name: &RecordName) -> Result<Option<T>> {
        let of_kind = |record| T::of(&record).cloned().ok_or(Violation::Unreadable);
        Ok(self.any_record(name)?.map(of_kind).transpose()?)
    }

    pub(super) fn any_record(self, name: &RecordName) -> Result<Option<DecRecord>> {
        let found = self.0.state(&name.address())?;
        found.map(|value| Ok(DecRecord::decode(&value)?)).transpose()
    }

    pub(super) fn has_account(self, id: AccountId) -> Result<bool> {
        Ok(self.any_record(&RecordName::Account(id))?.is_some())
    }

    /// Passes the records under a prefix to `take`, a page at a time. All pages are read as of the same block.
    pub(super) fn scan(
        self,
        prefix: AddressPrefix,
        window: &Window,
        mut take: impl FnMut(&[DecRecord]) -> Result<()>,
    ) -> Result<End> {
        read_values(self.0, &prefix.to_string(), window, |items| {
            let records = items.iter().map(|item| Ok(DecRecord::decode(&item.data.0)?));
            take(&records.collect::<Result<Vec<_>>>()?)
        })
    }

    /// Passes the records of payouts to `take`: at least all that await approval. If `issuer` is given but is not one
    /// of the coin's issuers, no record is read.
    pub(super) fn payouts(
        self,
        (coin, issuer): (&Coin, Option<AccountId>),
        window: &Window,
        mut take: impl FnMut(&[DecRecord]) -> Result<()>,
    ) -> Result<End> {
        let prefix = RecordGroup::Emissions.prefix();
        match coin.issuers.terms.keys().find(|present| issuer.is_none_or(|issuer| issuer == **present)) {
            None => Ok(End::default()),
            // Each issuer can approve all payouts.
            Some(issuer) => record_lists::naming(self.0, (*issuer, prefix), window, |records| take(&records)),
        }
    }

    /// As far as the node knows, so that no step of a payment or of its cancellation waits for a quorum.
    pub(super) fn transfer(self, payer: Payer, tid: &Label) -> Result<Transfer> {
        self.0.ask(|node| node.known_transfer(payer, tid))
    }

    pub(super) fn coin(self) -> Result<Coin> {
        self.record(&RecordName::Coin)?.context("this network has no coin yet; see `dgt dec emission --help`")
    }

    pub(super) fn token(self, id: &TokenId) -> Result<Token> {
        self.record(&RecordName::Token(id.clone()))?.with_context(|| format!("there is no token {id}"))
    }

    /// The events of a committed transaction. A node that lags behind first waits for the batch `after`.
    pub(super) fn events(self, transaction: &str, after: &str) -> Result<Vec<Event>> {
        let [receipt]: [Receipt; 1] = self.0.data("/receipts", &[("id", transaction), ("after", after)])?;
        Ok(events_of(receipt))
    }

    /// The contract that `text` names. An alias from before there were contracts may look like one, and keeps working
    /// while no contract has that name.
    fn contract(self, text: &str) -> Result<Option<String>> {
        let named = contract_keys::named_by(self.0, text);
        let is_unknown = named.as_ref().is_err_and(anyhow::Error::is::<contract_keys::Unknown>);
        if is_unknown && self.record::<Alias>(&RecordName::Alias(AccountId::of_text(text)))?.is_some() {
            return Ok(None);
        }
        named
    }

    /// The key of `member:NAME:ROLE`, or the id of `member:NAME`. An alias may look like those, and keeps working while
    /// they mean nothing else.
    fn role(
        self,
        text: &str,
        find: fn(&Connection, &str) -> Result<Option<PublicKey>>,
    ) -> Result<Option<PublicKey>> {
        let found = match text.strip_prefix(Group::PREFIX).filter(|name| !name.contains(':')) {
            Some(name) => names::member(self.0, name).map(Some),
            None => find(self.0, text),
        };
        // Neither a failed request nor a record of a newer protocol shows that the name means nothing else.
        let has_failed = |error: &anyhow::Error| {
            error.is::<UnknownProtocol>()
                || error
                    .downcast_ref::<dgt_client::Error>()
                    .is_some_and(|it| it.is_temporary() || it.may_have_arrived())
        };
        if found.as_ref().map_or_else(has_failed, Option::is_none) {
            return found;
        }
        let has_alias = self.record::<Alias>(&RecordName::Alias(AccountId::of_text(text)))?.is_some();
        if has_alias && (found.is_err() || !self.0.protocol()?.has(Rule::ActingForRoles)) {
            Ok(None)
        } else {
            found
        }
    }

    /// The account of a member, in place of that of its later admin key. An account's id is taken as it is.
    pub(super) fn of_member(self, account: AccountId, name: &str, folder: &Path) -> Result<AccountId> {
        let Some(key) = direct_key(name, folder) else { return Ok(account) };
        Ok(AccountId::of_key(&as_id(self.0, key)?))
    }

    /// Resolves an account id (0x...), a public key, a `.pub` file, `contract:NAME`, a member, a role or an alias.
    pub(super) fn account(self, name: &str) -> Result<AccountId> {
        if let Some(name) = self.contract(name)? {
            return Ok(AccountId::of_key(&contract::signer(&name)));
        }
        if let Some(key) = self.role(name, acting::role_named)? {
            return Ok(AccountId::of_key(&key));
        }
        if let Some(account) = direct_account(name, Path::new("")) {
            return self.of_member(account?, name, Path::new(""));
        }
        let alias = self.record::<Alias>(&RecordName::Alias(AccountId::of_text(name)))?;
        let alias = alias
            .with_context(|| format!("{name:?} is not an account, a public key, a .pub file or an alias"))?;
        let account = alias.account.with_context(|| format!("the alias {name:?} is disabled"))?;
        tell(format_args!("{name:?} is {account}"));
        Ok(account)
    }

    /// Resolves an account that is given something: coins, tokens or a role. A slip here cannot be undone.
    pub(super) fn party(self, name: &str) -> Result<AccountId> {
        self.party_or_payee(name, false)
    }

    /// Like [`Self::party`], for one that gets coins or tokens. Unlike an owner's, its key is expected to have an account.
    pub(super) fn payee(self, name: &str) -> Result<AccountId> {
        self.party_or_payee(name, true)
    }

    fn party_or_payee(self, name: &str, is_payee: bool) -> Result<AccountId> {
        if let Some(name) = self.contract(name)? {
            let defined = ContractSetting::find(&name, |address| self.0.state(address))?;
            if !defined.is_some_and(|it| it.calls.contains(&Callee::Dec)) {
                tell(format_args!(
                    "note: the contract {name} cannot use coins or tokens that it receives until the members deploy \
                     it with --calls dec"
                ));
            }
            return Ok(AccountId::of_key(&contract::signer(&name)));
        }
        if let Some(account) = self.receiving_group(name)? {
            return Ok(account);
        }
        let kind =
            name.split_once(':').map(|(kind, _)| kind).filter(|kind| ["contract", "member"].contains(kind));
        let is_missing_file = has_standard_extension(name) && direct_account(name, Path::new("")).is_none();
        if let Some(kind) = kind.or(is_missing_file.then_some("file")) {
            // Fails unless it is an alias.
            let account = self.account(name)?;
            return Err(refusal(
                RefusalCode::Usage,
                format_args!(
                    "{name:?} is not a {kind}, but an alias. Anyone can register an alias, so the account may belong \
                     to someone else. If you mean that account, write its id, {account}"
                ),
            ));
        }
        let bare_key = name.to_ascii_lowercase().parse::<PublicKey>().ok();
        let id = self.receiving_account(name, bare_key)?;
        self.check_owned(id)?;
        if let Some(key) = bare_key {
            account_of(&key)?;
            if (is_payee || has_person()) && !self.has_account(id)? {
                let risk = "A key has no checksum, and if it is mistyped, nobody owns that account";
                confirm_or_refuse(
                    &format!(
                        "The key {key} has no account yet; it would be {id}. {risk}.\nIs the key right?"
                    ),
                    format_args!(
                        "nothing was sent: the key {key} has no account yet. {risk}. To pay it anyway, write the \
                         account's id, {id}"
                    ),
                )?;
            }
        }
        Ok(id)
    }

    /// The account of `member:NAME` or `member:NAME:ROLE`, unless the member has left.
    fn receiving_group(self, name: &str) -> Result<Option<AccountId>> {
        let key = match self.role(name, acting::receiving_role) {
            Ok(Some(key)) => key,
            Ok(None) => return Ok(None),
            Err(error) if error.is::<dgt_client::Error>() => return Err(error),
            Err(error) => return Err(departed::refusal_of_name(self.0, name)?.unwrap_or(error)),
        };
        let account = AccountId::of_key(&key);
        match departed::owner_of_group(self.0, name)? {
            Some(owner) => Err(departed::refuse(name, &owner, account)),
            None => Ok(Some(account)),
        }
    }

    /// The account of an id, a key, a key's file or an alias. Only an id may name an owner who was removed or has left.
    fn receiving_account(self, name: &str, bare_key: Option<PublicKey>) -> Result<AccountId> {
        let key = match (bare_key, direct_account(name, Path::new(""))) {
            (Some(key), _) => Some(key),
            (None, Some(account)) => {
                let account = account?;
                let Some(key) = direct_key(name, Path::new("")) else { return Ok(account) };
                Some(key)
            }
            (None, None) => None,
        };
        let admin_keys = admin_keys(self.0)?;
        let (account, owner) = if let Some(key) = key {
            let id = as_id_among(&admin_keys, key);
            (AccountId::of_key(&id), departed::owner_of_key(self.0, &admin_keys, &id)?)
        } else {
            let account = self.account(name)?;
            (account, departed::owner_of_account(self.0, &admin_keys, account)?)
        };
        match owner {
            Some(owner) => Err(departed::refuse(name, &owner, account)),
            None => Ok(account),
        }
    }

    pub(super) fn optional_party(self, name: Option<&str>) -> Result<Option<AccountId>> {
        name.map(|name| self.party(name)).transpose()
    }

    /// Refuses the ids that look like accounts but have no key, so that anything given to them is lost.
    pub(super) fn check_owned(self, id: AccountId) -> Result<()> {
        ensure!(
            id != AccountId::of_text(&self.0.network_id()?.to_string()),
            "the network's id is not a key, so nobody owns the account {id} that is derived from that id"
        );
        ensure!(
            self.record::<Target>(&RecordName::Target(id))?.is_none(),
            "{id} is a target (an item for sale), not an account; use `dgt dec buy` to pay for it"
        );
        ensure!(
            self.record::<Alias>(&RecordName::Alias(id))?.is_none(),
            "{id} is the id of an alias, not an account; use the alias's name"
        );
        Ok(())
    }

    pub(super) fn optional_account(self, name: Option<&str>) -> Result<Option<AccountId>> {
        name.map(|name| self.account(name)).transpose()
    }

    /// Parses the arguments `M ACCOUNT...`, where M of the accounts must sign. Returns `None` if `words` is empty.
    pub(super) fn signers(self, words: &[String]) -> Result<Option<Signers>> {
        let Some((needed, members)) = words.split_first() else { return Ok(None) };
        Ok(Some(Signers {
            needed: needed
                .parse()
                .ok()
                .with_context(|| format!("expected the number of required signatures, found {needed:?}"))?,
            members: members.iter().map(|name| self.party(name)).collect::<Result<_>>()?,
        }))
    }
}

/// Resolves an account id, a public key, or a public key file relative to `folder`. Returns `None` only if the name looks
/// like none of these, so that a mistyped id or a missing file is never looked up as an alias.
pub(super) fn direct_account(name: &str, folder: &Path) -> Option<Result<AccountId>> {
    let lower = name.to_ascii_lowercase();
    if lower.ends_with(".pub") || is_public_file(name, folder) {
        Some(
            read_public(&folder.join(name)).and_then(|key| account_of(&key).with_context(|| name.to_owned())),
        )
    } else if lower.starts_with("0x") {
        Some(lower.parse().with_context(|| format!("{name:?}")))
    } else {
        lower.parse::<PublicKey>().ok().map(|key| account_of(&key))
    }
}

/// The key that `name` is, or that its file has.
pub(super) fn direct_key(name: &str, folder: &Path) -> Option<PublicKey> {
    name.to_ascii_lowercase().parse().ok().or_else(|| read_public(&folder.join(name)).ok())
}

/// The error does not quote the key, which may be a private one.
fn account_of(key: &PublicKey) -> Result<AccountId> {
    ensure!(
        key.has_private_key(),
        "this is not a valid {} public key: it is mistyped, or is some other id. Use the .pub file, or the \
         account id (0x...), which has a checksum",
        key.curve()
    );
    Ok(AccountId::of_key(key))
}

/// `None` for an item that is committed, but in a block that the node no longer has.
pub(super) fn unless_pruned<T>(answer: dgt_client::Result<T>) -> dgt_client::Result<Option<T>> {
    match answer {
        Err(error) if error.is(ErrorKind::HistoryNotKept) => Ok(None),
        answer => answer.map(Some),
    }
}
