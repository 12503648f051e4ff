//! A sale whose price only the two parties know. README.md plays it through.
//!
//! The terms are a row of a private container, of which a contract sees only the commitment: a salted hash.

use dgt_contract_sdk::container::Container;
use dgt_contract_sdk::{Host, Key, Result, Row, contract, ensure};
use serde::Deserialize;

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Call {
    /// Adds an asset that your company owns.
    Register { asset: String },
    /// As the owner, approves a sale on the terms in the row `deal` of a container. Replaces an earlier offer.
    Offer { asset: String, buyer: Key, container: String, deal: String, commitment: String },
    /// As the owner, takes the offer back.
    Withdraw { asset: String },
    /// As the buyer, approves the same terms, and gets the asset.
    Accept { asset: String, commitment: String },
}

#[derive(Row)]
#[row(table = "sale_assets")]
struct Asset {
    #[row(key)]
    id: String,
    owner: Key,
}

/// The seller's approval.
#[derive(Row)]
#[row(table = "sale_offers")]
struct Offer {
    #[row(key)]
    asset: String,
    buyer: Key,
    container: String,
    deal: String,
    commitment: String,
}

/// Terms that both have approved.
#[derive(Row)]
#[row(table = "sales", insert_only)]
struct Sale {
    #[row(key)]
    asset: String,
    #[row(key)]
    commitment: String,
    seller: Key,
    buyer: Key,
}

contract!(apply, tables = [Asset, Offer, Sale]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    let company = host.user().filter(|user| user.has_role("trader")).ok_or("Only a trader can call")?.member;
    match call {
        Call::Register { asset: id } => {
            ensure!(Asset::get(host, &id)?.is_none(), "{id} is already registered");
            Asset { id, owner: company }.put(host)
        }
        Call::Offer { asset, buyer, container, deal, commitment } => {
            ensure!(owner(host, &asset)? == company, "Only its owner can offer {asset}");
            let offer = Offer { asset, buyer, container, deal, commitment };
            check_terms(host, &offer)?;
            offer.put(host)
        }
        Call::Withdraw { asset } => {
            ensure!(owner(host, &asset)? == company, "Only its owner can withdraw {asset}");
            Offer::delete(host, &asset)
        }
        Call::Accept { asset, commitment } => {
            let offer = Offer::get(host, &asset)?.filter(|offer| offer.buyer == company);
            let offer = offer.ok_or_else(|| format!("{asset} is not offered to your company"))?;
            // The buyer names what it has read. Otherwise the seller could slip in another price just before.
            ensure!(offer.commitment == commitment, "The seller has approved other terms");
            check_terms(host, &offer)?;
            let seller = owner(host, &asset)?;
            Offer::delete(host, &asset)?;
            Asset { id: asset.clone(), owner: company }.put(host)?;
            Sale { asset, commitment, seller, buyer: offer.buyer }.put(host)
        }
    }
}

fn owner(host: &impl Host, asset: &str) -> Result<Key> {
    Ok(Asset::get(host, asset)?.ok_or_else(|| format!("There is no asset {asset}"))?.owner)
}

/// The holders erase the values of a replaced row, so nobody could show afterwards what was agreed.
fn check_terms(host: &impl Host, Offer { container, deal, commitment, .. }: &Offer) -> Result {
    #[derive(Deserialize)]
    struct Terms {
        commitment: String,
    }
    let terms: Option<Terms> = Container::open(host, container)?.get(host, deal)?;
    ensure!(terms.is_some_and(|it| it.commitment == *commitment), "{deal} does not have this commitment");
    Ok(())
}

#[cfg(test)]
mod tests;
