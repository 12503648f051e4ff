//! Decodes the arguments of the `emission` verb. Each argument has the form `{val: ...}`.

use std::collections::BTreeMap;

use ledger_types::PublicKey;

use super::fields::{Decoded, PayloadField, PayloadMap};
use crate::dec::approvals::Signers;
use crate::dec::command::{Charter, CoinDetails};
use crate::dec::decimal::Decimal;
use crate::dec::names::{AccountId, Label};
use crate::dec::violation::require;

const LINK_BYTES: usize = 1_024;
const TABLE_ENTRIES: usize = 16;

pub(super) fn decode(fields: &mut PayloadMap<'_>) -> Decoded<Charter> {
    let mut details = details(fields)?;
    let mut val = |name| fields.required(name)?.val();
    let mut issuers = val("emission")?.map()?;
    let mut consortium = val("corporate_account")?.map()?;
    let mut bounds = val("account")?.map()?;
    Ok(Charter {
        name: val("name")?.parse()?,
        total: val("supply_total")?.decimal()?,
        decimals: val("granularity")?.decimals()?,
        foundation_share: val("corporate_share")?.decimal()?,
        minting_share: val("minting_share")?.decimal()?,
        burns: val("nBurn")?.integer()?,
        admin: val("admin_pub_key")?.parse()?,
        issuers: Signers {
            needed: issuers.required("sign_min")?.integer()?,
            members: issuers.required("signers_pub_key")?.list(|it| issuer(it, &mut details.issuer_keys))?,
        },
        consortium: consortium.required("account")?.parse()?,
        signers: Signers {
            needed: consortium.required("sign_min")?.integer()?,
            members: val("corporate_pub_key")?.list(PayloadField::parse)?,
        },
        limit: bounds.required("limit")?.decimal()?,
        // Cap the minimum time between payments. It cannot be lowered later, so a huge value would block all payments
        // permanently.
        spend_period: bounds.required("spend_period")?.at_most(86_400, "an integer from 0 to 86400")?,
        details,
    })
}

/// Decodes an issuer, given as an account id or as a public key. If it is a public key, also records it in `keys`.
fn issuer(field: PayloadField<'_>, keys: &mut BTreeMap<AccountId, String>) -> Decoded<AccountId> {
    let Ok(key) = field.as_str()?.parse::<PublicKey>() else { return field.parse() };
    let account = AccountId::of_key(&key);
    keys.insert(account, key.to_string());
    Ok(account)
}

fn details(fields: &mut PayloadMap<'_>) -> Decoded<CoinDetails> {
    let link = fields.optional("link", |it| it.val()?.text())?;
    let link_bytes = link.as_ref().map_or(0, String::len);
    require!(link_bytes <= LINK_BYTES, InvalidField { field: "link", expected: "at most 1024 bytes long" });
    Ok(CoinDetails {
        symbol: fields.optional("symbol", |it| it.val()?.parse())?,
        link,
        nominal: fields.optional("nominal", |it| it.val()?.decimal())?,
        nominal_name: fields.optional("nominal_name", |it| it.val()?.parse())?,
        fee: fields.optional("fee", |it| it.val()?.decimal())?,
        tips: table(fields, "tips")?,
        mint_param: table(fields, "mint_param")?,
        issuer_keys: BTreeMap::new(),
    })
}

fn table(fields: &mut PayloadMap<'_>, field: &'static str) -> Decoded<BTreeMap<Label, Decimal>> {
    let table =
        fields.optional(field, |it| it.val()?.map()?.rest(field, PayloadField::decimal))?.unwrap_or_default();
    require!(table.len() <= TABLE_ENTRIES, InvalidField { field, expected: "a map of at most 16 numbers" });
    Ok(table)
}
