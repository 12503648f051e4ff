//! Compares what payers were told with the chain's own history.
//!
//! Each client has its own key, and all have the clock of the nodes. So a payment's signer and timestamp show which call
//! has made it.

use std::collections::BTreeMap;

use txfamilies::dec::AccountId;

use super::surroundings::Party;
use crate::clients::guarantees::drivers::Kind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Told {
    Paid,
    PaidBefore,
    /// No call that this process has made so far pays. Each command is a process of its own.
    NotPaid,
    /// Nobody's call pays this amount with this id.
    IdUsed,
    /// Nobody's call pays with this id.
    Cancelled,
    TooLate,
    /// This call does not pay. It says nothing about others.
    NotSent,
    Unknown,
}

#[derive(Clone, Debug)]
pub(super) struct Call {
    pub(super) party: Party,
    pub(super) signer: AccountId,
    pub(super) id: String,
    /// `None` for a cancellation.
    pub(super) amount: Option<u64>,
    pub(super) begun_ms: u64,
    pub(super) ended_ms: u64,
    pub(super) told: Told,
    /// The driver's whole answer.
    pub(super) answer: serde_json::Value,
}

/// A payment on the chain.
#[derive(Clone, Debug)]
pub(super) struct Payment {
    pub(super) id: String,
    pub(super) amount: u64,
    pub(super) transaction: String,
    pub(super) signer: AccountId,
    pub(super) signed_ms: u64,
    pub(super) block_ms: u64,
}

#[derive(Clone)]
pub(super) struct Books {
    pub(super) calls: Vec<Call>,
    pub(super) payments: Vec<Payment>,
}

impl Books {
    pub(super) fn audit(&self) -> Result<(), String> {
        let mut by_id = BTreeMap::new();
        for payment in &self.payments {
            if let Some(other) = by_id.insert(&payment.id, payment) {
                return Err(format!("D1: an id has paid twice: {other:?} and {payment:?}"));
            }
        }
        for call in &self.calls {
            let payment = by_id.get(&call.id).copied();
            if !is_true(call, payment) {
                let related = Vec::from_iter(self.calls.iter().filter(|other| other.id == call.id));
                return Err(format!(
                    "{:?} is false: {call:?}\nthe chain: {payment:?}\nall calls: {related:#?}",
                    call.told
                ));
            }
        }
        Ok(())
    }

    /// Breaks each rule once, in copies of these books.
    pub(super) fn assert_refuses_forgeries(&self) {
        let first = |told| self.calls.iter().find(|call| call.told == told).unwrap();
        let refuses = |mut books: Self, call: Call, words: &str| {
            books.calls = vec![call];
            tests::user::assert_says(&books.audit().expect_err(words), words);
        };
        let refuses_call =
            |call: Call| refuses(self.clone(), call.clone(), &format!("{:?} is false", call.told));
        let (paid, cancelled) = (first(Told::Paid), first(Told::Cancelled));

        let mut twice = self.clone();
        twice.payments.push(self.payments[0].clone());
        refuses(twice, paid.clone(), "paid twice");

        for told in [Told::NotPaid, Told::IdUsed, Told::Cancelled] {
            refuses_call(Call { told, ..paid.clone() });
        }
        for told in [Told::Paid, Told::PaidBefore, Told::TooLate] {
            refuses_call(Call { told, id: cancelled.id.clone(), ..paid.clone() });
        }
        refuses_call(Call { told: Told::NotSent, begun_ms: 0, ..paid.clone() });
        refuses_call(Call { amount: Some(0), ..paid.clone() });
        refuses_call(Call { answer: serde_json::json!({"transaction": "another"}), ..paid.clone() });
        let later = Call { signer: AccountId::of_text("another client"), begun_ms: u64::MAX, ..paid.clone() };
        refuses_call(Call { told: Told::NotPaid, ..later.clone() });
        refuses_call(later);
    }
}

/// `payment` is the only one with the call's id.
fn is_true(call: &Call, payment: Option<&Payment>) -> bool {
    let Some(payment) = payment else {
        return !matches!(call.told, Told::Paid | Told::PaidBefore | Told::TooLate);
    };
    let is_same_order = call.amount == Some(payment.amount);
    let is_as_told =
        is_same_order && call.answer.get("transaction").is_none_or(|it| *it == payment.transaction);
    let is_own = payment.signer == call.signer;
    let is_by_this_call = is_own && call.begun_ms < payment.signed_ms && payment.signed_ms < call.ended_ms;
    let knows_earlier_calls = call.party != Party::Client(Kind::Commands);
    match call.told {
        Told::Paid => is_as_told && is_own && call.begun_ms <= payment.signed_ms,
        Told::PaidBefore => is_as_told,
        Told::NotPaid if is_own && knows_earlier_calls => call.ended_ms <= payment.signed_ms,
        // Another process's attempt may have been on its way, but not on the chain (D2).
        Told::NotPaid => !is_by_this_call && call.begun_ms <= payment.block_ms,
        Told::NotSent => !is_by_this_call,
        Told::IdUsed => !is_same_order,
        Told::Cancelled => false,
        Told::TooLate | Told::Unknown => true,
    }
}
