//! Assets that companies own, and that their users create and transfer. README.md plays it through.

use dgt_contract_sdk::{Host, Key, Result, Row, contract, ensure};
use serde::Deserialize;

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Call {
    /// As an issuer, adds an asset that your company owns.
    Create { id: String, description: String },
    /// As a trader of the owner, gives an asset to the company with this id.
    Transfer { id: String, to: Key },
}

#[derive(Row)]
#[row(table = "assets")]
struct Asset {
    #[row(key)]
    id: String,
    description: String,
    /// A company's id, so that the asset stays when its users and admin keys come and go.
    #[row(index)]
    owner: Key,
}

contract!(apply, tables = [Asset]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    match call {
        Call::Create { id, description } => create(host, id, description),
        Call::Transfer { id, to } => transfer(host, &id, to),
    }
}

fn create(host: &mut impl Host, id: String, description: String) -> Result {
    let issuer =
        host.user().filter(|user| user.has_role("issuer")).ok_or("Only an issuer can create assets")?;
    ensure!(Asset::get(host, &id)?.is_none(), "{id} already exists");
    Asset { id, description, owner: issuer.member }.put(host)
}

fn transfer(host: &mut impl Host, id: &str, to: Key) -> Result {
    let asset = Asset::get(host, id)?.ok_or_else(|| format!("There is no asset {id}"))?;
    // Every company can call its users traders, so the role alone proves nothing.
    let is_trader = host.user().is_some_and(|user| user.is(&asset.owner, "trader"));
    ensure!(is_trader, "Only a trader of its owner can transfer {id}");
    ensure!(host.user_of(&to).is_some_and(|user| user.member == to), "{to} is not a member's id");
    host.emit("transferred", &[("id", id), ("from", asset.owner.as_str()), ("to", to.as_str())], &[]);
    Asset { owner: to, ..asset }.put(host)
}

#[cfg(test)]
mod tests;
