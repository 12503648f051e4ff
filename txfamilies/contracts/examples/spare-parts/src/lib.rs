//! Spare parts that are registered, shipped and sold for coins. README.md plays it through.

use dgt_contract_sdk::container::Container;
use dgt_contract_sdk::dec::{self, Account, Amount};
use dgt_contract_sdk::{Host, Result, contract, ensure};
use serde::{Deserialize, Serialize};

/// A call, and where and how long it is valid. Anyone can post a rejected call again: without these, an offer that was
/// rejected today could take effect next year, or on another network.
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields)]
struct Call {
    /// The network's id.
    network: String,
    /// The deadline, in seconds since 1970.
    until: u64,
    action: Action,
}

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

/// A row of the container `parts`.
#[derive(Serialize, Deserialize)]
struct Part {
    id: String,
    name: String,
    maker: Account,
    owner: Account,
    /// Who has it, or has sent it and waits for a confirmation.
    holder: Account,
    shipped_to: Option<Account>,
    price: Option<Amount>,
    /// The number of its rows in `part_history`.
    steps: u64,
}

/// A row of the container `part_history`.
#[derive(Serialize, Deserialize)]
struct Step {
    part: String,
    step: u64,
    time: u64,
    action: String,
    member: Account,
    /// The other member of a shipment or a sale.
    other: Option<Account>,
    price: Option<Amount>,
}

contract!(apply);

fn apply(host: &mut impl Host, Call { network, until, action }: Call) -> Result {
    ensure!(network == host.network_id(), "The call is for another network");
    ensure!(host.time_ms() / 1_000 <= until, "The call's deadline has passed");
    let parts = Container::open_own(host, "parts")?;
    let history = Container::open_own(host, "part_history")?;
    let member = Account::of(host, &host.signer());

    let (action, mut part, other, price) = match action {
        Action::Register { part: id, name } => {
            ensure!(parts.get::<Part>(host, &id)?.is_none(), "{id} is already registered");
            let [maker, owner, holder] = [(); 3].map(|()| member.clone());
            let part = Part { id, name, maker, owner, holder, shipped_to: None, price: None, steps: 0 };
            ("register", part, None, None)
        }
        Action::Ship { part: id, to } => {
            let part = find(host, &parts, &id)?;
            ensure!(part.holder == member, "Only the holder can ship {id}");
            to.check(host)?;
            ("ship", Part { shipped_to: Some(to.clone()), ..part }, Some(to), None)
        }
        Action::Receive { part: id } => {
            let part = find(host, &parts, &id)?;
            ensure!(part.shipped_to.as_ref() == Some(&member), "{id} was not shipped to the signer");
            let sender = part.holder;
            ("receive", Part { holder: member.clone(), shipped_to: None, ..part }, Some(sender), None)
        }
        Action::Offer { part: id, price } => {
            let part = find(host, &parts, &id)?;
            ensure!(part.owner == member, "Only the owner can offer {id}");
            ensure!(price != Some(Amount::from(0)), "A price must be more than 0");
            ("offer", Part { price, ..part }, None, price)
        }
        Action::Buy { part: id, hold } => {
            let part = find(host, &parts, &id)?;
            let price = part.price.ok_or_else(|| format!("{id} is not for sale"))?;
            // dec refuses unless the signer made the hold for the owner. The rejection below undoes the payment.
            let paid = dec::release(host, &hold, &member, &part.owner)?;
            ensure!(paid == price, "{id} costs {price}, not {paid}");
            let seller = part.owner;
            ("buy", Part { owner: member.clone(), price: None, ..part }, Some(seller), Some(price))
        }
    };

    part.steps += 1;
    parts.put(host, &part)?;
    let (time, action) = (host.time_ms(), action.to_owned());
    history.put(host, &Step { part: part.id, step: part.steps, time, action, member, other, price })
}

fn find(host: &impl Host, parts: &Container, id: &str) -> Result<Part> {
    Ok(parts.get(host, id)?.ok_or_else(|| format!("There is no part {id}"))?)
}

#[cfg(test)]
mod tests;
