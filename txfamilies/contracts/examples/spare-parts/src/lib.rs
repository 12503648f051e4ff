//! Spare parts that are registered, shipped and sold for coins. README.md plays it through.

use dgt_contract_sdk::dec::{self, Account, Amount};
use dgt_contract_sdk::{Host, Result, Row, contract, ensure};
use serde::Deserialize;

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Action {
    /// Adds a part. The signer is its maker, owner and holder.
    Register { part: String, name: String },
    /// As the holder, sends a part to another member.
    Ship { part: String, to: Account },
    /// Confirms that a part has arrived. The signer becomes its holder.
    Receive { part: String },
    /// As the owner, offers a part for sale. Without a price, withdraws the offer.
    Offer { part: String, price: Option<Amount> },
    /// Buys a part with the signer's hold for its owner, whose arbiter is this contract.
    Buy { part: String, hold: String },
}

#[derive(Row)]
#[row(table = "parts")]
struct Part {
    #[row(key)]
    id: String,
    name: String,
    maker: Account,
    #[row(index)]
    owner: Account,
    /// Who has it, or has sent it and waits for a confirmation.
    holder: Account,
    shipped_to: Option<Account>,
    #[row(type = "DECIMAL(12,2)")]
    price: Option<Amount>,
    /// The number of its rows in `part_history`.
    steps: u64,
}

#[derive(Row)]
#[row(table = "part_history", insert_only)]
struct Step {
    #[row(key)]
    part: String,
    #[row(key)]
    step: u64,
    #[row(type = "TIMESTAMP")]
    time: u64,
    action: String,
    member: Account,
    /// The other member of a shipment or a sale.
    other: Option<Account>,
    #[row(type = "DECIMAL(12,2)")]
    price: Option<Amount>,
}

contract!(apply, tables = [Part, Step]);

fn apply(host: &mut impl Host, action: Action) -> Result {
    let member = Account::of(host, &host.signer());

    let (action, mut part, other, price) = match action {
        Action::Register { part: id, name } => {
            ensure!(Part::get(host, &id)?.is_none(), "{id} is already registered");
            let [maker, owner, holder] = [(); 3].map(|()| member.clone());
            let part = Part { id, name, maker, owner, holder, shipped_to: None, price: None, steps: 0 };
            ("register", part, None, None)
        }
        Action::Ship { part: id, to } => {
            let part = find(host, &id)?;
            ensure!(part.holder == member, "Only the holder can ship {id}");
            to.check(host)?;
            ("ship", Part { shipped_to: Some(to.clone()), ..part }, Some(to), None)
        }
        Action::Receive { part: id } => {
            let part = find(host, &id)?;
            ensure!(part.shipped_to.as_ref() == Some(&member), "{id} was not shipped to the signer");
            let sender = part.holder;
            ("receive", Part { holder: member.clone(), shipped_to: None, ..part }, Some(sender), None)
        }
        Action::Offer { part: id, price } => {
            let part = find(host, &id)?;
            ensure!(part.owner == member, "Only the owner can offer {id}");
            ensure!(price != Some(Amount::from(0)), "A price must be more than 0");
            ("offer", Part { price, ..part }, None, price)
        }
        Action::Buy { part: id, hold } => {
            let part = find(host, &id)?;
            let price = part.price.ok_or_else(|| format!("{id} is not for sale"))?;
            // A hold does not name the part, so only a signer who could spend the coins alone may choose it.
            let buyer = dec::payer(host)?;
            // dec refuses unless the buyer made the hold for the owner. The rejection below undoes the payment.
            let paid = dec::release(host, &hold, &buyer, &part.owner)?;
            ensure!(paid == price, "{id} costs {price}, not {paid}");
            let seller = part.owner;
            ("buy", Part { owner: buyer, price: None, ..part }, Some(seller), Some(price))
        }
    };

    part.steps += 1;
    part.put(host)?;
    let (time, action) = (host.time_ms(), action.to_owned());
    Step { part: part.id, step: part.steps, time, action, member, other, price }.put(host)
}

fn find(host: &impl Host, id: &str) -> Result<Part> {
    Ok(Part::get(host, id)?.ok_or_else(|| format!("There is no part {id}"))?)
}

#[cfg(test)]
mod tests;
