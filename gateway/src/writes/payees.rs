//! Refuses a payment to a contract without a call, for which the contract would record and deliver nothing.
//!
//! An account does not show that it is a contract's, and no payment waits for a lookup. So the check covers the contracts
//! that the caller may call.

use ledger_types::contract;
use txfamilies::dec::{AccountId, Instruction, Order};

use super::problem::Problem;
use crate::caller::Caller;

pub(super) fn check_payee(caller: &Caller, order: &Instruction) -> Result<(), Problem> {
    let Some(
        Order::Pay { to, purchase: None, .. } | Order::TokenMint { to, .. } | Order::TokenTransfer { to, .. },
    ) = order.order()
    else {
        return Ok(());
    };
    let mut contracts = caller.rights.contracts.iter();
    let Some(name) = contracts.find(|name| AccountId::of_key(&contract::signer(name)) == *to) else {
        return Ok(());
    };
    Err(Problem::Risky(format!(
        "this pays the contract {name} without a call, so the contract records and delivers nothing. To pay as part \
         of a call, use the verb hold with the field call. To pay anyway, set without_call to true"
    )))
}
