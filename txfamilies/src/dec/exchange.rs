//! An exchange of tokens for coins in one batch: the seller's token transfer, then the buyer's payment. The family has
//! no special rule for exchanges. Their safety comes from what the two parties sign:
//! - Both transactions name the seller as batcher, so the buyer cannot post the transfer without the payment.
//! - The payment depends on the transfer, so the seller cannot post the payment alone.
//! - Both set `now`, so each is either executed or rejected, and never left waiting for more approvals.
//! - The payment's transfer id (its idempotency key) is derived from the id of the seller's transaction, so the buyer
//!   pays at most once per offer.

use ledger_types::{NetworkId, Transaction};

use super::command::{Command, Order, Quantity};
use super::decimal::Decimal;
use super::names::{AccountId, Label, TokenId};
use super::payload::Payload;
use super::rules::CLOCK_SKEW_MS;
use super::transfer_record::Reuse;
use crate::client::UnsignedTransaction;

/// The maximum age of an offer. It is far shorter than the week after which a transfer id can be reused, so an old
/// offer cannot be paid twice.
const OLDEST_MS: u64 = 3_600_000;

/// A seller's signed transfer of tokens, with the price.
#[derive(Clone, Debug)]
pub struct Offer {
    pub transfer: Transaction,
    pub seller: AccountId,
    pub buyer: AccountId,
    pub token: TokenId,
    pub quantity: Quantity,
    pub price: Decimal,
    payload: Payload,
}

impl Offer {
    /// Parses a seller's transfer as an offer, and checks that the buyer can safely pay for it. The error says what is
    /// wrong with the transfer.
    pub fn read(transfer: Transaction, network: NetworkId, now_ms: u64) -> Result<Self, &'static str> {
        let (payload, seller) = part(&transfer)?;
        let Command::Order(Order::TokenTransfer { token, to: buyer, quantity, price: Some(price) }) =
            payload.command.clone()
        else {
            return Err("it is not a transfer of tokens with a price");
        };
        check(seller != buyer, "seller and buyer are the same account")?;
        check(payload.network == Some(network), "it was not signed for this network")?;
        check(
            payload.timestamp_ms <= now_ms.saturating_add(CLOCK_SKEW_MS),
            "its timestamp is more than 300 s in the future",
        )?;
        check(
            now_ms.saturating_sub(payload.timestamp_ms) <= OLDEST_MS,
            "it was not signed within the last hour",
        )?;
        check(now_ms <= payload.expires_ms(), "it has expired")?;
        Ok(Self { transfer, seller, buyer, token, quantity, price, payload })
    }

    /// The buyer's payment, which expires with the offer. The buyer must sign it and name the signer of the transfer as
    /// its batcher.
    pub fn payment(&self) -> UnsignedTransaction {
        self.payment_payload()
            .recorded_transaction(self.buyer, Reuse::AfterAWeek)
            .after(self.transfer.id.to_string())
    }

    /// The deadline for the seller to post the payment.
    pub fn payment_expires_ms(&self) -> u64 {
        self.payment_payload().expires_ms()
    }

    fn payment_payload(&self) -> Payload {
        Payload {
            command: self.payment_command(),
            by: Some(self.buyer),
            tid: Some(self.tid()),
            valid: self.payload.valid.min(OLDEST_MS / 1_000),
            emitter: None,
            ..self.payload.clone()
        }
    }

    /// Checks that it is safe for the seller to post the transfer together with this payment.
    pub fn check_payment(&self, payment: &Transaction) -> Result<(), &'static str> {
        let (payload, payer) = part(payment)?;
        check(payload.command == self.payment_command(), "it does not pay the price to the seller")?;
        check(payer == self.buyer, "it is not from the buyer's account")?;
        let depends = payment.header.dependencies == [self.transfer.id.to_string()];
        check(depends && payload.tid == Some(self.tid()), "it is for another offer")
    }

    fn payment_command(&self) -> Command {
        Order::Pay { to: self.seller, amount: self.price, purchase: None }.into()
    }

    /// The payment's transfer id.
    pub fn tid(&self) -> Label {
        self.transfer.id.to_string()[..64].parse().expect("invariant: 64 bytes fit in a transfer id")
    }
}

/// Runs the checks that apply to both the transfer and the payment. Returns the transaction's payload and its acting
/// account.
fn part(transaction: &Transaction) -> Result<(Payload, AccountId), &'static str> {
    // A transaction's id is its signature. Without this check, the seller could copy the signature of another
    // transaction onto the transfer, and that other transaction would satisfy the payment's dependency.
    check(transaction.verify_signature().is_ok(), "its signature is invalid")?;
    let header = &transaction.header;
    check(header.family_name == "dec" && header.family_version == "1.0", "it is not a dec transaction")?;
    let payload = Payload::decode(&transaction.payload).map_err(|_| "its payload is invalid")?;
    check(payload.now, "it does not set `now`, so it might only count as an approval")?;
    let account = payload.by.unwrap_or_else(|| AccountId::of_key(&transaction.signer));
    Ok((payload, account))
}

fn check(is_safe: bool, problem: &'static str) -> Result<(), &'static str> {
    if is_safe { Ok(()) } else { Err(problem) }
}
