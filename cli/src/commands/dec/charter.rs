//! Parses the charter, the file that defines the coin's terms. Issuing the coin cannot be undone, so every term that
//! affects the coin's rules must be given explicitly. Only a coin that one account controls has terms without a file.

use std::path::Path;

use anyhow::{Context as _, Result, bail};
use ledger_types::user::Group;
use serde::Deserialize;
use toml::Spanned;
use txfamilies::dec::{AccountId, Charter, CoinDetails, Decimal, Label, Signers, Violation};

use super::lookup::{Lookup, direct_account};
use crate::families::TypedAmount;
use dgt::text_file::read_text_file;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CharterFile {
    name: String,
    symbol: Option<String>,
    link: Option<String>,
    total: Spanned<Number>,
    decimals: u8,
    foundation_share: Number,
    minting_share: Number,
    burns: u32,
    limit: Spanned<Number>,
    spend_period: u64,
    admin: String,
    consortium: String,
    issuers: SignersTable,
    signers: SignersTable,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SignersTable {
    needed: usize,
    members: Vec<String>,
}

#[derive(Deserialize)]
#[serde(try_from = "toml::Value")]
struct Number(Decimal);

impl TryFrom<toml::Value> for Number {
    type Error = Violation;

    fn try_from(value: toml::Value) -> Result<Self, Violation> {
        Ok(Self(match value {
            toml::Value::Integer(whole) => whole.to_string().parse()?,
            toml::Value::Float(double) => Decimal::from_double(double.to_bits())?,
            toml::Value::String(text) => text.parse()?,
            _ => return Err(Violation::NotANumber),
        }))
    }
}

type Resolve<'a> = &'a dyn Fn(&str) -> Result<AccountId>;

/// Reads a charter file. Paths to key files are relative to the charter's folder.
pub(super) fn read(node: Lookup<'_>, path: &Path) -> Result<Charter> {
    let (text, file_name) = (read_text_file(path)?, || path.display().to_string());
    let file = parse(&text).with_context(file_name)?;
    // Accounts are looked up at the node. If that cannot be reached, or wants a login, the file is not the cause.
    node.0.protocol()?;
    for amount in [&file.total, &file.limit] {
        // TOML's float has lost the zeros of `500.000`.
        let typed = text.get(amount.span()).unwrap_or_default().replace(['"', '\'', '_', '+'], "");
        if let Ok(typed) = typed.parse::<TypedAmount>() {
            typed.with_decimals(file.decimals)?;
        }
    }
    let account = |name: &str| account(node, name, path.parent().unwrap_or(path));
    resolve(file, &account).with_context(file_name)
}

fn parse(text: &str) -> Result<CharterFile> {
    let file: CharterFile = toml::from_str(text)?;
    anyhow::ensure!(file.decimals <= 9, "decimals must be from 0 to 9");
    file.total.get_ref().0.positive_units(file.decimals).context("total")?;
    Ok(file)
}

fn resolve(file: CharterFile, account: Resolve<'_>) -> Result<Charter> {
    let symbol = file.symbol.map(|symbol| symbol.parse()).transpose().context("symbol")?;
    Ok(Charter {
        name: file.name.parse().context("name")?,
        total: file.total.get_ref().0,
        decimals: file.decimals,
        foundation_share: file.foundation_share.0,
        minting_share: file.minting_share.0,
        burns: file.burns.into(),
        admin: account(&file.admin)?,
        issuers: signers(&file.issuers, account)?,
        consortium: account(&file.consortium)?,
        signers: signers(&file.signers, account)?,
        limit: file.limit.get_ref().0,
        spend_period: file.spend_period,
        details: CoinDetails { symbol, link: file.link, ..CoinDetails::default() },
    })
}

fn signers(table: &SignersTable, account: Resolve<'_>) -> Result<Signers> {
    let members = table.members.iter().map(|name| account(name)).collect::<Result<_>>()?;
    Ok(Signers { needed: table.needed, members })
}

fn account(node: Lookup<'_>, name: &str, folder: &Path) -> Result<AccountId> {
    match direct_account(name, folder) {
        Some(account) => node.of_member(account?, name, folder),
        None if name.starts_with(Group::PREFIX) => node.party(name),
        None => bail!("{name:?} is not an account, a public key or a .pub file"),
    }
}

/// The terms of a coin whose admin, only issuer and only signer is `owner`. All coins start in the minting pool.
pub(super) fn controlled_by(owner: AccountId, name: Label, total: Decimal, decimals: u8) -> Charter {
    let only_owner = Signers { needed: 1, members: vec![owner] };
    Charter {
        name,
        total,
        decimals,
        foundation_share: 0.into(),
        minting_share: 100.into(),
        burns: 0,
        admin: owner,
        issuers: only_owner.clone(),
        // Not the owner's own account, which would get the consortium's payment limit and spend period. The signers own
        // this account, so it needs no key.
        consortium: AccountId::of_text(&format!("the consortium of {owner}")),
        signers: only_owner,
        limit: 0.into(),
        spend_period: 0,
        details: CoinDetails::default(),
    }
}

/// The file from which [`read`] gets the same terms. It omits the details, which [`controlled_by`] leaves empty.
pub(super) fn to_toml(charter: &Charter) -> String {
    let Charter { total, decimals, foundation_share, minting_share, burns, limit, spend_period, .. } =
        charter;
    let Charter { admin, consortium, .. } = charter;
    let name = toml::Value::from(charter.name.as_str());
    let [issuers, signers] = [&charter.issuers, &charter.signers].map(|Signers { needed, members }| {
        let members = toml::Value::from(Vec::from_iter(members.iter().map(AccountId::to_string)));
        format!("{{ needed = {needed}, members = {members} }}")
    });
    format!(
        "name = {name}\ntotal = {total}\ndecimals = {decimals}\nfoundation_share = {foundation_share}\n\
         minting_share = {minting_share}\nburns = {burns}\nlimit = {limit}\nspend_period = {spend_period}\n\
         admin = \"{admin}\"\nconsortium = \"{consortium}\"\nissuers = {issuers}\nsigners = {signers}\n"
    )
}
