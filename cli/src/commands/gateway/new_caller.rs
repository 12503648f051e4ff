//! Turns the flags of `init` and `caller add` into a caller. All lookups come first, so a mistake leaves no file behind.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Error, Result, anyhow, ensure};
use api::SafeName;
use clap::Args;
use dgt::home::keys::{KeyFiles, generate, read_private};
use dgt::home::signing_key::SigningKey;
use dgt::text_file::{read_text_file, write_with_mode};
use dgt::token_file::{hash_of, new_token};
use dgt_client::{Client, Credentials, Expiry, StatusCode};
use gateway::settings::{CallerSettings, Parsed, SettingsFile};
use ledger_types::contract::ContractSetting;
use ledger_types::signature::Curve;
use ledger_types::{NetworkId, PublicKey};
use txfamilies::container::Identifier;
use txfamilies::dec::AccountId;

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::connection::credentials;
use crate::parties::acting::role_named;
use crate::parties::expiry::{expiry, token_expiry};
use crate::parties::member_ids::as_id_if_known;
use crate::parties::{names, users};

/// The commands need no running node, so they wait only briefly for one that could give advice.
const ADVICE_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Args)]
pub(crate) struct CallerFlags {
    /// Copy this private key file into the folder. It may name an agent or HSM [default: create a key].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Sign for this role of the key's member, such as treasurer.
    #[arg(long = "as", value_name = "ROLE")]
    role: Option<String>,
    /// The name or id of that member, if the key is not enrolled yet.
    #[arg(long, requires = "role")]
    member: Option<String>,
    /// Give orders for this account, of which the signer is an owner [default: the signer's own account].
    #[arg(long)]
    account: Option<AccountId>,
    /// Allow orders with this verb, such as send. pay_contract allows paying the listed contracts, and reject allows
    /// rejecting any order. Can be repeated.
    #[arg(long = "order", value_name = "VERB", value_delimiter = ',')]
    orders: Vec<String>,
    /// Allow calls of this contract. Can be repeated.
    #[arg(long = "contract", value_name = "NAME", value_delimiter = ',')]
    contracts: Vec<String>,
    /// Allow writes to this container while OWNER owns it. OWNER is by default the present owner, or the signer if the
    /// container does not exist yet. Can be repeated.
    #[arg(long = "container", value_name = "NAME[=OWNER]", value_delimiter = ',')]
    containers: Vec<String>,
    /// Copy this file of `URL TOKEN` lines into the folder, as the caller's login at the nodes.
    #[arg(long, value_name = "FILE")]
    credentials: Option<PathBuf>,
    /// When the token stops working: after a duration such as 90d or 6mo, at a time in UTC, or `never`, which is the
    /// default.
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expires: Option<Expiry>,
}

/// A caller of which nothing is written yet. It has no `Debug`, so that its secrets cannot be printed.
pub(super) struct NewCaller {
    pub(super) settings: CallerSettings,
    token: String,
    public_key: PublicKey,
    /// `None` if the folder already contains it.
    key: Option<SigningKey>,
    credentials: Option<String>,
}

impl CallerFlags {
    /// The nodes for this command's lookups, with the caller's login or else the user's.
    pub(super) fn connect(&self, urls: &[String], network: Option<NetworkId>) -> Result<Connection> {
        let (first, others) = urls.split_first().context("no node is listed")?;
        let tokens =
            self.credentials.as_ref().map(Credentials::file).unwrap_or_default().or(credentials::all());
        let client = Connection::new(first.clone()).client_with(|builder| {
            let builder =
                others.iter().fold(builder.credentials(tokens), |builder, url| builder.fallback(url));
            network.into_iter().fold(builder, dgt_client::Builder::network_id)
        })?;
        Ok(Connection::of(&client))
    }

    pub(super) fn resolve(self, name: SafeName, folder: &Path, node: &Connection) -> Result<NewCaller> {
        let files = KeyFiles::new(folder, name.as_str());
        let kept = files.read(Curve::Ed25519)?;
        let given = self.key.as_deref().map(|path| read_private(path, Curve::Ed25519)).transpose()?;
        if let (Some(kept), Some(given)) = (&kept, &given) {
            ensure!(
                kept.line() == given.line(),
                "{} contains another key, and dgt never overwrites a key. Choose another name for the caller",
                files.private.display()
            );
        }
        let is_new = kept.is_none() && given.is_none();
        let key = kept.clone().or(given).map_or_else(|| generate(Curve::Ed25519), Ok)?;
        let (public_key, token) = (key.public_key(), new_token()?);
        let credentials = self.credentials.as_deref().map(read_credentials).transpose()?;
        let mut settings = CallerSettings {
            token_sha256: Parsed(hash_of(&token)),
            expires: self.expires.map(token_expiry).transpose()?.flatten(),
            key: format!("{name}.priv").into(),
            member: self.member_of(public_key, is_new, node)?.map(Parsed),
            role: self.role,
            account: self.account.map(Parsed),
            credentials: credentials.as_ref().map(|_| format!("{name}.credentials").into()),
            orders: self.orders.into_iter().collect(),
            contracts: self.contracts.into_iter().collect(),
            containers: BTreeMap::new(),
            name,
        };
        for text in &self.containers {
            let (container, owner) = owned_container(text, settings.signer(public_key), node)
                .with_context(|| format!("--container {}", text.split('=').next().unwrap_or_default()))?;
            let earlier = settings.containers.insert(container.to_string(), Parsed(owner));
            ensure!(earlier.is_none(), "the container {container} is listed twice");
        }
        settings.check()?;
        Ok(NewCaller { settings, token, public_key, key: kept.is_none().then_some(key), credentials })
    }

    /// The member for which the key acts, unless it acts for itself.
    fn member_of(&self, key: PublicKey, is_new: bool, node: &Connection) -> Result<Option<PublicKey>> {
        let Some(role) = &self.role else {
            let id = if is_new { key } else { as_id_if_known(node, key)? };
            return Ok(Some(id).filter(|id| *id != key));
        };
        if let Some(member) = &self.member {
            return member.parse().map_or_else(|_| names::member(node, member), Ok).map(Some);
        }
        let user = users::record(node, &key)?.filter(|user| !user.removed && user.roles.contains(role));
        let user = user.with_context(|| {
            format!("the key is not a user with the role {role}. If it will be enrolled later, add --member MEMBER")
        })?;
        Ok(Some(user.member))
    }
}

/// Parses `NAME[=OWNER]`.
fn owned_container(text: &str, signer: PublicKey, node: &Connection) -> Result<(Identifier, PublicKey)> {
    let (name, owner) = text.split_once('=').map_or((text, None), |(name, owner)| (name, Some(owner)));
    let name: Identifier = name.parse().map_err(Error::msg)?;
    if let Some(owner) = owner {
        let named = || role_named(node, owner)?.map_or_else(|| names::member(node, owner), Ok);
        return Ok((name, owner.parse().or_else(|_| named())?));
    }
    let definition = node.ask(|node| node.definition(&name));
    let definition = definition
        .context("cannot look up the owner; without a node, write NAME=OWNER with the owner's key")?;
    match &definition {
        Some(found) if found.owner == signer => {}
        Some(found) => tell(format_args!("note: the container {name} belongs to {}", found.owner)),
        None => tell(format_args!(
            "note: the container {name} does not exist yet, so the caller's signer must create it"
        )),
    }
    Ok((name, definition.map_or(signer, |found| found.owner)))
}

/// The output of `dgt client add` alone is easily mistaken for such a file.
fn read_credentials(path: &Path) -> Result<String> {
    let text = read_text_file(path)?;
    let has_url = |line: &str| line.split_whitespace().next().is_some_and(|word| word.contains("://"));
    ensure!(text.lines().any(has_url), "{} must contain a line `URL TOKEN` for each node", path.display());
    Ok(text)
}

impl NewCaller {
    /// Notes what would make the caller's requests fail. Nothing is noted if the first node is unreachable.
    pub(super) fn advise(&self, urls: &[String], node: &Connection) {
        let Some(url) = urls.first() else { return };
        let without_login =
            Client::builder(url).timeout(ADVICE_TIMEOUT).build().and_then(|client| client.head());
        match without_login.map_err(|error| error.status()) {
            Err(None) => return,
            Err(Some(StatusCode::UNAUTHORIZED)) if self.credentials.is_none() => tell(format_args!(
                "note: {url} requires a login, so the caller can neither read nor write without --credentials FILE"
            )),
            _ => {}
        }
        for name in &self.settings.contracts {
            let deployed = node.ask(|node| ContractSetting::find(name, |address| node.state(address)));
            if deployed.is_ok_and(|contract| contract.is_none()) {
                tell(format_args!("note: no contract {name:?} is deployed yet"));
            }
        }
    }

    /// Whether `listed` differs at most in its token, and in that token's expiry.
    pub(super) fn has_terms_of(&self, listed: &CallerSettings) -> bool {
        *listed
            == CallerSettings {
                token_sha256: listed.token_sha256,
                expires: listed.expires,
                ..self.settings.clone()
            }
    }

    /// Writes the caller's files and its entry, and prints its token. The folder must be locked.
    pub(super) fn save(self, file: &SettingsFile, out: &mut dyn Write) -> Result<()> {
        let name = &self.settings.name;
        if let Some(key) = &self.key {
            KeyFiles::new(file.folder(), name.as_str()).write(key, false)?;
        }
        if let Some((path, text)) = self.settings.credentials.as_ref().zip(self.credentials.as_ref()) {
            write_with_mode(&file.folder().join(path), text, 0o600)?;
        }
        file.add(&self.settings)?;
        if let Err(error) = writeln!(out, "{}", self.token).and_then(|()| out.flush()) {
            // Nobody has the token, and the name would be taken at the next attempt.
            file.remove(name)?;
            return Err(anyhow!("{name} was not added, because its token cannot be written: {error}"));
        }
        tell(format_args!(
            "Added the caller {name}. Save the token: it is shown only once.\n  key      {}\n  signer   {}\n  account  {}",
            file.folder().join(&self.settings.key).display(),
            self.settings.signer(self.public_key),
            self.settings.paying_account(self.public_key),
        ));
        Ok(())
    }
}
