//! Decides whether the gateway may sign something for a caller (I2 and I5).

use dgt_client::{Client, Wallet};
use txfamilies::container::{Definition, Identifier};
use txfamilies::dec::{AccountId, Instruction, Order, Transfer, is_hold_name};

use super::order_request::ORDER_VERBS;
use super::problem::Problem;
use crate::caller::Caller;

/// The right to hold coins for a call of one of the caller's contracts. The verb `hold` can pay anybody.
pub(super) const PAY_CONTRACT: &str = "pay_contract";
/// The right to reject every id of the account, whatever its order.
const REJECT: &str = "reject";
const RUN: &str = "run";

/// What a caller's `orders` can list.
pub(crate) fn order_rights() -> impl Iterator<Item = &'static str> {
    ORDER_VERBS.iter().copied().chain([PAY_CONTRACT, REJECT])
}

/// Only the contract can take a hold that is named after a call.
pub(super) fn is_hold_for_call(order: &Instruction) -> bool {
    matches!(order.order(), Some(Order::Hold { name, .. }) if is_hold_name(name))
}

pub(super) fn right_to(order: &Instruction) -> &'static str {
    if is_hold_for_call(order) { PAY_CONTRACT } else { order.verb() }
}

pub(super) fn check_order_right(caller: &Caller, right: &str) -> Result<(), Problem> {
    if caller.rights.may_order(right) {
        return Ok(());
    }
    Err(Problem::NotAllowed(format!("sign this order, which needs the right {right}")))
}

/// A token may reject the orders that it could sign, and the ids on which no order depends. A rejection moves no coins,
/// so I5 does not apply.
pub(super) fn check_right_to_reject(caller: &Caller, wallet: &Wallet, id: &str) -> Result<(), Problem> {
    if caller.rights.may_order(REJECT) {
        return Ok(());
    }
    if caller.rights.orders.is_empty() {
        return Err(Problem::NotAllowed("reject orders".to_owned()));
    }
    let wallet = wallet.fresh();
    let transfer = wallet.transfer(id)?;
    let needed = match order_of(&transfer) {
        Some(order) => right_to(order),
        // The node cannot show the order.
        None if transfer.pending.is_some() => REJECT,
        None if caller.rights.may_order(RUN) => return Ok(()),
        // A run's id stands for its later parts, even while the first is not pending.
        None if !wallet.run(id)?.parts.is_empty() || wallet.may_be_pending_line(&transfer.tid)? => RUN,
        None => return Ok(()),
    };
    if caller.rights.may_order(needed) {
        return Ok(());
    }
    Err(Problem::NotAllowed(format!("reject this id, which needs the right {needed}")))
}

/// The order that is pending under an id, or else the one that has used the id.
pub(super) fn order_of(transfer: &Transfer) -> Option<&Instruction> {
    if let Some(pending) = &transfer.pending {
        return pending.instruction.as_ref();
    }
    let used_by = transfer.offer.as_ref().or(transfer.execution.as_ref());
    used_by.map(|execution| &execution.instruction).or(transfer.rejected.as_ref())
}

pub(super) fn check_contract(caller: &Caller, contract: &str) -> Result<(), Problem> {
    if caller.rights.may_call(contract) {
        return Ok(());
    }
    Err(Problem::NotAllowed(format!("call the contract {contract:?}")))
}

/// The definition of a container to which the caller may write. The write names this definition's id, so the ledger
/// rejects it if the container is replaced meanwhile.
pub(super) fn writable_container(
    caller: &Caller,
    client: &Client,
    name: &Identifier,
) -> Result<Definition, Problem> {
    let Some(owner) = caller.rights.owner_of(name) else {
        return Err(Problem::NotAllowed(format!("write to the container {name}")));
    };
    let Some(definition) = client.definition(name)? else {
        return Err(Problem::Misfit(format!("there is no container {name}")));
    };
    if definition.owner != owner {
        return Err(Problem::WrongOwner(format!(
            "the container {name} belongs to {}, but this token may write to it only while it belongs to {owner}",
            definition.owner
        )));
    }
    Ok(definition)
}

/// Whoever controls a gateway with the keys of two owners is both maker and checker.
pub(super) fn check_owners(caller: &Caller) -> Result<(), Problem> {
    if caller.allows_several_owners {
        return Ok(());
    }
    let owners = caller.wallet.owners()?;
    if owners.len() < 2 {
        return Ok(());
    }
    let held = Vec::from_iter(caller.held_accounts()?.intersection(&owners).map(AccountId::to_string));
    if held.len() < 2 {
        return Ok(());
    }
    Err(Problem::SeveralOwners(format!(
        "this gateway can sign for several owners of the account {}: {}. Give each owner a gateway of its own",
        caller.wallet.account(),
        held.join(", ")
    )))
}
