//! What a committed command did. A command that lacks approvals is committed like any other, so its payload alone does
//! not show whether anybody was paid.

use super::approvals::Tally;
use super::command::{Command, Order, Settlement};
use super::payload::Payload;

impl Payload {
    /// Whether only the receipt can tell if the command was executed.
    pub fn may_be_approval(&self) -> bool {
        match self.command {
            _ if self.now => false,
            Command::Emission(_) | Command::Appoint(_) => true,
            // Without a transfer id, the command is rejected unless one approval is enough.
            Command::Payout { .. } | Command::Order(_) => self.tid.is_some(),
            _ => false,
        }
    }

    /// A few words such as `paid`. `tally` is from the [receipt](Tally::of).
    pub fn outcome(&self, tally: Option<Tally>) -> String {
        let done = match &self.command {
            Command::Order(Order::Pay { to, .. }) if self.by == Some(*to) && tally.is_none() => {
                "nothing paid, the payee is the payer"
            }
            Command::Payout { .. }
            | Command::Faucet { .. }
            | Command::Order(
                Order::Pay { .. }
                | Order::TokenTransfer { .. }
                | Order::Settle { how: Settlement::Release, .. },
            ) => "paid",
            Command::Order(Order::Settle { how: Settlement::Refund, .. }) => "refunded",
            Command::Order(Order::Hold { .. }) => "held",
            _ => "done",
        };
        match tally {
            Some(Tally { approvals, needed }) => format!("approval {approvals} of {needed}, nothing {done}"),
            None => done.to_owned(),
        }
    }

    /// Describes the committed command. The outcome of an approval comes first, where nobody can overlook it or cut it
    /// off.
    pub fn summary(&self, tally: Option<Tally>) -> String {
        match tally {
            Some(_) => format!("dec: {}: {self}", self.outcome(tally)),
            None => format!("dec: {self}"),
        }
    }
}
