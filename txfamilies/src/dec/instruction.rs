//! What a transfer id can stand for. Programs build and match a [`Command`], so it gains no variants, and an
//! [`Instruction`] adds trades, payment runs and rejections to it.

use std::io::{self, Read, Write};

use borsh::{BorshDeserialize, BorshSerialize};

use super::approvals::digest;
use super::command::{Command, Order, Quantity, Settlement};
use super::decimal::Decimal;
use super::names::{AccountId, Label, TokenId};
use super::rejection::Reject;
use super::run::Run;
use super::violation::Violation;

/// The first byte of an encoded trade. No command or order begins with it, so no approval fits both.
const TRADE_TAG: u8 = 128;
const RUN_TAG: u8 = 129;
const REJECT_TAG: u8 = 130;

#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Instruction {
    Command(Command),
    Trade(Trade),
    Run(Run),
    Reject(Reject),
}

/// One side of a delivery against payment, from protocol 6 on. Each is an order of its account, and uses its transfer id
/// for ever. The order of fields and variants is that of the stored bytes.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Trade {
    /// Lets one buyer have the tokens for the price, before a time. It reserves nothing.
    Offer { buyer: AccountId, terms: TradeTerms, until_ms: u64 },
    /// Takes the tokens and pays for them. `offer` is the seller's transfer id.
    Accept { seller: AccountId, offer: Label, terms: TradeTerms },
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct TradeTerms {
    pub token: TokenId,
    pub quantity: Quantity,
    /// In coins, for the whole quantity.
    pub price: Decimal,
}

impl Instruction {
    /// `None` for a trade, a run and a rejection.
    pub fn command(&self) -> Option<&Command> {
        if let Self::Command(command) = self { Some(command) } else { None }
    }

    /// `None` for a trade, a run and a rejection, and for a command that is no order.
    pub fn order(&self) -> Option<&Order> {
        if let Self::Command(Command::Order(order)) = self { Some(order) } else { None }
    }

    pub fn run(&self) -> Option<&Run> {
        if let Self::Run(run) = self { Some(run) } else { None }
    }

    pub fn reject(&self) -> Option<&Reject> {
        if let Self::Reject(reject) = self { Some(reject) } else { None }
    }

    /// Whether an account's owners approve it.
    pub fn is_order(&self) -> bool {
        matches!(self, Self::Command(Command::Order(_)) | Self::Trade(_) | Self::Run(_))
    }

    pub fn is_offer(&self) -> bool {
        matches!(self, Self::Trade(Trade::Offer { .. }))
    }

    pub fn is_cancel(&self) -> bool {
        matches!(self, Self::Command(Command::Cancel | Command::CancelPayout) | Self::Reject(_))
    }

    pub fn verb(&self) -> &'static str {
        match self {
            Self::Command(command) => command.verb(),
            Self::Trade(Trade::Offer { .. }) => "offer",
            Self::Trade(Trade::Accept { .. }) => "accept",
            Self::Run(_) => "run",
            Self::Reject(_) => "reject",
        }
    }

    /// The instruction without the parts that change when a caller asks for the same again, such as an end that is
    /// given as a duration.
    #[doc(hidden)]
    #[must_use]
    pub fn as_requested(&self) -> Self {
        match self.clone() {
            Self::Command(command) => command.as_requested().into(),
            Self::Trade(Trade::Offer { buyer, terms, .. }) => {
                Trade::Offer { buyer, terms, until_ms: 0 }.into()
            }
            same @ (Self::Trade(Trade::Accept { .. }) | Self::Run(_) | Self::Reject(_)) => same,
        }
    }

    /// Whether it asks for the same as an earlier instruction with its transfer id, apart from the end of a hold or an
    /// offer. Only the caller knows whether that was given as a time or as a duration, so it must compare the ends itself.
    pub fn repeats(&self, earlier: &Self) -> bool {
        match (self, earlier) {
            (Self::Command(new), Self::Command(old)) => new.repeats(old),
            _ => self.as_requested() == earlier.as_requested(),
        }
    }

    /// The Borsh encoding, as in the record of a transfer id.
    pub fn to_bytes(&self) -> Vec<u8> {
        borsh::to_vec(self).expect("invariant: writing to a vector does not fail")
    }

    pub fn from_bytes(bytes: &[u8]) -> Result<Self, Violation> {
        borsh::from_slice(bytes).map_err(|_| Violation::Unreadable)
    }

    /// The account that is to receive coins or tokens. `None` for a refund, and for a run, whose lines have the payees.
    pub(super) fn payee(&self) -> Option<AccountId> {
        match self {
            Self::Command(
                Command::Payout { to, .. }
                | Command::Faucet { to, .. }
                | Command::Order(
                    Order::Pay { to, .. }
                    | Order::Hold { payee: to, .. }
                    | Order::Settle { how: Settlement::Release, payee: to, .. }
                    | Order::TokenMint { to, .. }
                    | Order::TokenTransfer { to, .. },
                ),
            )
            | Self::Trade(Trade::Offer { buyer: to, .. } | Trade::Accept { seller: to, .. }) => Some(*to),
            Self::Command(_) | Self::Run(_) | Self::Reject(_) => None,
        }
    }

    /// The hash that signers approve. That of an order has never covered the command around it.
    pub(super) fn digest(&self) -> [u8; 32] {
        self.order().map_or_else(|| digest(self), digest)
    }

    /// The instruction as the record of its transfer id keeps it.
    pub(super) fn abridged(self) -> Self {
        match self {
            Self::Command(command) => command.abridged().into(),
            Self::Run(run) => run.abridged().into(),
            Self::Trade(_) | Self::Reject(_) => self,
        }
    }
}

impl From<Command> for Instruction {
    fn from(command: Command) -> Self {
        Self::Command(command)
    }
}

impl From<Order> for Instruction {
    fn from(order: Order) -> Self {
        Self::Command(order.into())
    }
}

impl From<Trade> for Instruction {
    fn from(trade: Trade) -> Self {
        Self::Trade(trade)
    }
}

impl From<Run> for Instruction {
    fn from(run: Run) -> Self {
        Self::Run(run)
    }
}

impl From<Reject> for Instruction {
    fn from(reject: Reject) -> Self {
        Self::Reject(reject)
    }
}

/// A command is encoded as itself, and a run without its lines.
impl BorshSerialize for Instruction {
    fn serialize<W: Write>(&self, writer: &mut W) -> io::Result<()> {
        match self {
            Self::Command(command) => command.serialize(writer),
            Self::Trade(trade) => (TRADE_TAG, trade).serialize(writer),
            Self::Run(run) => (RUN_TAG, run).serialize(writer),
            Self::Reject(reject) => (REJECT_TAG, reject).serialize(writer),
        }
    }
}

impl BorshDeserialize for Instruction {
    fn deserialize_reader<R: Read>(reader: &mut R) -> io::Result<Self> {
        match u8::deserialize_reader(reader)? {
            TRADE_TAG => Trade::deserialize_reader(reader).map(Self::Trade),
            RUN_TAG => Run::deserialize_reader(reader).map(Self::Run),
            REJECT_TAG => Reject::deserialize_reader(reader).map(Self::Reject),
            tag => Command::deserialize_reader(&mut [tag].chain(reader)).map(Self::Command),
        }
    }
}
