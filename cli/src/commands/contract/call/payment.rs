//! `dgt contract call --pay`: one batch has a hold whose payee and arbiter is the contract, and the call that takes it.
//! With `--by`, that is the batch of the last [approval](CallApproval).

use std::time::Duration;

use anyhow::{Error, Result};
use clap::{ArgAction, Args};
use dgt_client::{Coins, HoldName};
use txfamilies::dec::{AccountId, Decimal, Label, RecordName, Reuse};

use crate::ask::{self, NoDoubt, tell, warn};
use crate::connection::client::Connection;
use crate::families::TypedAmount;
use crate::outcome::Report;
use crate::parties::acting::Signer;
use crate::writing::call_approval::CallApproval;
use crate::writing::governance::LIFETIME_MS;
use crate::writing::new_ids::new_transfer_id;
use dgt::clock::utc;

#[derive(Debug, Args)]
pub(super) struct PaymentFlags {
    /// Pay the contract this amount with the call. The coins go into a hold (an escrow), from which the contract must
    /// take them. If the contract rejects the call, nothing is paid. Give either --hold, or --by and --tid.
    #[arg(long, value_name = "AMOUNT", requires = "cover", conflicts_with = "dry_run")]
    pay: Option<TypedAmount>,
    /// The name of the hold for --pay, under which the contract looks for the coins. The signer must be able to spend
    /// without other approvals.
    #[arg(long, value_name = "NAME", group = "cover", requires = "pay")]
    hold: Option<Label>,
    /// Pay from this account, whose owners approve the payment and the call together. The last approval executes the
    /// call.
    #[arg(long, value_name = "ACCOUNT", group = "cover", requires_all = ["pay", "tid"])]
    by: Option<String>,
    /// The transfer id with which the other owners approve the payment. An id pays only once, so the command is
    /// safe to retry.
    #[arg(long, requires = "by", conflicts_with = "hold", value_parser = new_transfer_id)]
    tid: Option<Label>,
    /// With false, the transfer id is free again after 7 days, and a later retry pays a second time [default: true].
    #[arg(
        long,
        value_name = "BOOL",
        requires = "by",
        conflicts_with = "hold",
        default_missing_value = "true"
    )]
    #[arg(action = ArgAction::Set, num_args = 0..=1, require_equals = true, value_parser = ask::flag_value)]
    once: Option<bool>,
    /// When the hold for --pay ends: a day, a time or a duration. All approvals must arrive before then. Afterwards,
    /// the account can take back any coins that the contract has not taken [default: 7d].
    #[arg(long, value_name = "TIME", requires = "by", conflicts_with = "hold")]
    until: Option<String>,
}

impl PaymentFlags {
    pub(super) fn pays(&self) -> bool {
        self.pay.is_some()
    }

    pub(super) fn needs_owners(&self) -> bool {
        self.by.is_some()
    }

    pub(super) fn of_signer(&self, node: &Connection) -> Result<Option<Payment>> {
        let (Some(pay), Some(hold)) = (self.pay, self.hold.clone()) else { return Ok(None) };
        Ok(Some(Payment { pay: pay.coins(node)?, hold }))
    }

    pub(super) fn of_owners(&self, node: &Connection) -> Result<Option<CallApproval<'_>>> {
        let (Some(pay), Some(by), Some(tid)) = (self.pay, self.by.as_deref(), self.tid.as_ref()) else {
            return Ok(None);
        };
        let reuse = if self.once == Some(false) { Reuse::AfterAWeek } else { Reuse::Never };
        Ok(Some(CallApproval { amount: pay.coins(node)?, by, tid, reuse, until: self.until.as_deref() }))
    }
}

/// A payment from the signer's own account.
pub(super) struct Payment {
    pay: Decimal,
    hold: Label,
}

impl Payment {
    /// What follows the words "call NAME".
    pub(super) fn words(&self) -> String {
        format!(" with {} in the hold {}", self.pay, self.hold)
    }

    /// The same payment, for a write with an idempotency key.
    pub(super) fn coins(&self) -> Coins {
        Coins::new(self.pay)
            .lasting(Duration::from_millis(LIFETIME_MS))
            .named(HoldName::Other(self.hold.clone()))
    }

    /// Points the way if the signer's account has other owners.
    pub(super) fn explain(connection: &Connection, key: &Signer, error: Error) -> Error {
        let account = AccountId::of_key(&key.seen);
        let is_shared = || {
            let owners = connection.ask(|node| node.account(&account)).map(|it| it.owners);
            owners.is_ok_and(|it| it.needed > 1 || !it.members.contains(&account.to_string()))
        };
        if Report::of_error(&error).rejection().is_none() || !is_shared() {
            return error;
        }
        let advice = format!(
            "this account has other owners, who must approve the call too. To collect their approvals, \
             run the command again with `--by {account} --tid ID` in place of --hold and any --idempotency-key"
        );
        Report::default().and(advice).failing(error)
    }

    pub(super) fn warn_if_left(&self, connection: &Connection, key: &Signer, until_ms: u64) {
        let address = RecordName::Hold(AccountId::of_key(&key.seen), self.hold.clone()).address();
        let (hold, until) = (&self.hold, utc(until_ms));
        match connection.state(&address) {
            Ok(None) => {}
            Ok(Some(_)) => tell(format_args!(
                "note: the contract has not taken the hold {hold}, but can still take it. From {until} on, you can \
                 take the coins back with `dgt dec refund`"
            )),
            Err(error) => warn(
                NoDoubt::TooLate,
                format_args!("cannot tell whether the contract has taken the hold {hold}: {error:#}"),
            ),
        }
    }
}
