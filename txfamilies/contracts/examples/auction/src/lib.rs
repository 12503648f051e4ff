//! A sealed-bid auction among invited companies. README.md plays it through.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use dgt_contract_sdk::{Host, Key, Result, Row, contract, ensure};
use serde::Deserialize;

/// Each invitation is a row, and all must fit into the fuel of one call.
const MOST_BIDDERS: usize = 50;

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Call {
    /// Invites companies by their ids. The deadlines are in milliseconds since 1970.
    Open { lot: String, bidders: BTreeSet<Key>, bid_until: u64, reveal_until: u64 },
    /// Bids once. The seal is the SHA-256 of `LOT:COMPANY_ID:AMOUNT:SALT`, in lower-case hex.
    Bid { lot: String, seal: String },
    /// Shows your company's bid, once all have bid or `bid_until` has come.
    Reveal { lot: String, amount: u64, salt: String },
    /// Names the winner, once all bids are revealed or `reveal_until` has come.
    Close { lot: String },
}

#[derive(Row)]
#[row(table = "auctions")]
struct Auction {
    #[row(key)]
    lot: String,
    seller: Key,
    #[row(type = "TIMESTAMP")]
    bid_until: u64,
    #[row(type = "TIMESTAMP")]
    reveal_until: u64,
    // With these counts and the best bid so far, no call has to go through the bids.
    invited: u32,
    sealed: u32,
    revealed: u32,
    best_bidder: Option<Key>,
    closed: bool,
}

#[derive(Row)]
#[row(table = "auction_bids")]
struct Bid {
    #[row(key)]
    lot: String,
    #[row(key)]
    bidder: Key,
    seal: Option<String>,
    /// 1 for the first bid that was sealed.
    position: Option<u32>,
    amount: Option<u64>,
}

contract!(apply, tables = [Auction, Bid]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    let company = host.user().filter(|user| user.has_role("trader")).ok_or("Only a trader can call")?.member;
    match call {
        Call::Open { lot, bidders, bid_until, reveal_until } => {
            ensure!(Auction::get(host, &lot)?.is_none(), "{lot} already exists");
            ensure!((1..=MOST_BIDDERS).contains(&bidders.len()), "Invite 1 to {MOST_BIDDERS} companies");
            ensure!(!bidders.contains(&company), "The seller cannot bid");
            ensure!(host.time_ms() < bid_until && bid_until < reveal_until, "The deadlines are out of order");
            let invited = bidders.len() as u32;
            for bidder in bidders {
                Bid { lot: lot.clone(), bidder, seal: None, position: None, amount: None }.put(host)?;
            }
            Auction {
                lot,
                seller: company,
                bid_until,
                reveal_until,
                invited,
                sealed: 0,
                revealed: 0,
                best_bidder: None,
                closed: false,
            }
            .put(host)
        }
        Call::Bid { lot, seal } => Auction::find(host, &lot)?.bid(host, &company, seal),
        Call::Reveal { lot, amount, salt } => {
            Auction::find(host, &lot)?.reveal(host, &company, amount, &salt)
        }
        Call::Close { lot } => Auction::find(host, &lot)?.close(host),
    }
}

impl Auction {
    fn find(host: &impl Host, lot: &str) -> Result<Self> {
        let auction = Self::get(host, lot)?.ok_or_else(|| format!("There is no auction {lot}"))?;
        ensure!(!auction.closed, "{lot} is closed");
        Ok(auction)
    }

    fn bid(mut self, host: &mut impl Host, bidder: &Key, seal: String) -> Result {
        let bid = self.bid_of(host, bidder)?;
        ensure!(bid.seal.is_none(), "Your company has already bid");
        ensure!(self.takes_bids(host), "The bidding is over");
        self.sealed += 1;
        Bid { seal: Some(seal), position: Some(self.sealed), ..bid }.put(host)?;
        self.put(host)
    }

    fn reveal(mut self, host: &mut impl Host, bidder: &Key, amount: u64, salt: &str) -> Result {
        ensure!(!self.takes_bids(host), "The bidding is not over");
        ensure!(host.time_ms() < self.reveal_until, "It is too late to reveal");
        let mut bid = self.bid_of(host, bidder)?;
        ensure!(bid.amount.is_none(), "Your company has already revealed its bid");
        ensure!(bid.seal == Some(seal(host, &self.lot, bidder, amount, salt)), "That is not what you sealed");
        bid.amount = Some(amount);
        // A tie goes to the bid that was sealed first, so nobody gains by the order of the reveals.
        let rank = |bid: &Bid| (bid.amount, Reverse(bid.position));
        let best = self.best_bidder.as_ref().map(|key| self.bid_of(host, key)).transpose()?;
        if best.is_none_or(|best| rank(&bid) > rank(&best)) {
            self.best_bidder = Some(bidder.clone());
        }
        self.revealed += 1;
        bid.put(host)?;
        self.put(host)
    }

    fn close(self, host: &mut impl Host) -> Result {
        ensure!(!self.takes_bids(host), "The bidding is not over");
        ensure!(self.revealed == self.sealed || host.time_ms() >= self.reveal_until, "Not all have revealed");
        let winner = self.best_bidder.as_ref().map_or("", Key::as_str);
        host.emit("closed", &[("lot", &self.lot), ("winner", winner)], &[]);
        Self { closed: true, ..self }.put(host)
    }

    fn takes_bids(&self, host: &impl Host) -> bool {
        self.sealed < self.invited && host.time_ms() < self.bid_until
    }

    fn bid_of(&self, host: &impl Host, bidder: &Key) -> Result<Bid> {
        Ok(Bid::get(host, &self.lot, bidder)?.ok_or("Your company is not invited")?)
    }
}

/// The salt keeps others from trying all amounts. The lot and the bidder make a copied seal useless.
fn seal(host: &impl Host, lot: &str, bidder: &Key, amount: u64, salt: &str) -> String {
    let hash = host.sha256(format!("{lot}:{bidder}:{amount}:{salt}").as_bytes());
    hash.map(|byte| format!("{byte:02x}")).concat()
}

#[cfg(test)]
mod tests;
