//! The JSON forms of an account's orders.

use dgt_api_types::{self as shape, Base64, U64};
use ledger::reader::ReadError;
use ledger_types::{Hash, TransactionId};
use txfamilies::dec::{
    Coin, Command, Execution, Hold, Instruction, Label, Order, OrderRejection, PendingTransfer, Quantity,
    RecordName, Reuse, Run, Settlement, TokenId, Trade,
};

use super::records::{kind_shape, record, text, texts};
use crate::reading::committed::StateAtHeight;

pub(super) fn pending_shape(
    state: StateAtHeight<'_>,
    pending: &PendingTransfer,
) -> Result<shape::PendingOrder, ReadError> {
    let mut order = pending.instruction.as_ref().filter(|asked| is_single_order(asked)).map(order_shape);
    let asked = pending.instruction.as_ref().and_then(Instruction::order);
    if let Some((shape, Order::Settle { name, payer, made_by, .. })) = order.as_mut().zip(asked) {
        let hold = record::<Hold>(state, &RecordName::Hold(*payer, name.clone()))?;
        let hold = hold.filter(|hold| made_by.is_none_or(|id| id == hold.made_by));
        let coin = record::<Coin>(state, &RecordName::Coin)?;
        shape.amount = hold.zip(coin).map(|(hold, coin)| coin.amount(hold.units).to_string());
    }
    let run = pending.instruction.as_ref().and_then(Instruction::run);
    Ok(shape::PendingOrder {
        account: pending.payer.account().to_string(),
        approved_by: texts(&pending.approved_by),
        call: pending.call.clone().map(|call| shape::HeldCall {
            contract: call.contract,
            payload: Base64(call.payload.into()),
            version: call.version,
        }),
        id: text(&pending.tid),
        lapses_ms: U64(pending.lapses_ms),
        needed: pending.needed,
        once: pending.reuse == Reuse::Never,
        order,
        rejections: pending.rejections.iter().map(rejection_shape).collect(),
        run: run.map(|run| run_shape(run, &pending.tid, None)),
        signers: Vec::new(),
        transaction_id: pending.transaction,
    })
}

/// A run is no order in a response: it has a field of its own.
pub(super) fn is_single_order(instruction: &Instruction) -> bool {
    instruction.run().is_none()
}

/// `tid` is the transfer id of this part, and `payment` its execution.
pub(super) fn run_shape(run: &Run, tid: &Label, payment: Option<&Execution>) -> shape::RunSummary {
    let summary = run.summary();
    shape::RunSummary {
        count: summary.count,
        digest: Hash(summary.digest).to_string(),
        encoded: Base64(Instruction::from(run.clone()).to_bytes().into()),
        id: text(summary.run_id(tid).as_ref().unwrap_or(tid)),
        part: summary.part,
        parts: summary.parts,
        payment: payment.map(|payment| shape::RunPayment {
            approved_by: texts(&payment.approved_by),
            time_ms: U64(payment.time_ms),
            transaction_id: TransactionId(payment.transaction),
        }),
        text: summary.to_string(),
        total: summary.total.to_string(),
    }
}

pub(super) fn rejection_shape(rejection: &OrderRejection) -> shape::OrderRejection {
    shape::OrderRejection {
        owner: rejection.owner.to_string(),
        reason: rejection.reason.clone(),
        time_ms: U64(rejection.time_ms),
        transaction_id: rejection.transaction,
    }
}

/// The command line gives the same fields, also at nodes that do not send them.
pub fn order_shape(instruction: &Instruction) -> shape::Order {
    let fields = match instruction {
        Instruction::Trade(trade) => of_trade(trade),
        Instruction::Command(Command::Payout { to, amount, .. }) => {
            shape::Order { amount: some(amount), to: some(to), ..shape::Order::default() }
        }
        Instruction::Run(run) => {
            shape::Order { amount: some(&run.summary().total), ..shape::Order::default() }
        }
        other => other.order().map(of_order).unwrap_or_default(),
    };
    shape::Order {
        encoded: Base64(instruction.to_bytes().into()),
        text: instruction.to_string(),
        verb: instruction.verb().to_owned(),
        ..fields
    }
}

fn of_trade(trade: &Trade) -> shape::Order {
    let (Trade::Offer { buyer: party, terms, .. } | Trade::Accept { seller: party, terms, .. }) = trade;
    let both = shape::Order {
        price: some(&terms.price),
        to: some(party),
        ..of_tokens(&terms.token, &terms.quantity)
    };
    match trade {
        Trade::Offer { until_ms, .. } => shape::Order { until_ms: Some(U64(*until_ms)), ..both },
        Trade::Accept { offer, .. } => shape::Order { offer: Some(text(offer)), ..both },
    }
}

fn of_order(order: &Order) -> shape::Order {
    let none = shape::Order::default();
    match order {
        Order::Options(options) => shape::Order {
            limit: options.limit.as_ref().and_then(some),
            on: options.is_on,
            spend_period: options.spend_period,
            ..none
        },
        Order::Pay { to, amount, .. } => shape::Order { amount: some(amount), to: some(to), ..none },
        Order::Target { .. } => none,
        Order::Burn { amount } => shape::Order { amount: some(amount), ..none },
        Order::Govern { account, limit, frozen } => shape::Order {
            account: some(account),
            frozen: *frozen,
            limit: limit.as_ref().and_then(some),
            ..none
        },
        Order::Hold { name, payee, amount, until_ms, arbiter } => shape::Order {
            amount: some(amount),
            arbiter: arbiter.as_ref().and_then(some),
            name: Some(text(name)),
            to: some(payee),
            until_ms: Some(U64(*until_ms)),
            ..none
        },
        Order::Settle { how, name, payer, payee, made_by } => shape::Order {
            made_by: made_by.map(TransactionId),
            name: Some(text(name)),
            payee: some(payee),
            payer: some(payer),
            to: some(if *how == Settlement::Release { payee } else { payer }),
            ..none
        },
        Order::TokenDefine { token, kind, cap } => shape::Order {
            cap: cap.as_ref().and_then(some),
            decimals: Some(kind.decimals()),
            kind: Some(kind_shape(*kind)),
            token: some(token),
            ..none
        },
        Order::TokenMint { token, to, quantity } => {
            shape::Order { to: some(to), ..of_tokens(token, quantity) }
        }
        Order::TokenTransfer { token, to, quantity, price } => {
            shape::Order { price: price.as_ref().and_then(some), to: some(to), ..of_tokens(token, quantity) }
        }
        Order::TokenBurn { token, quantity } => of_tokens(token, quantity),
    }
}

fn of_tokens(token: &TokenId, quantity: &Quantity) -> shape::Order {
    shape::Order {
        amount: quantity.amount().as_ref().and_then(some),
        name: quantity.item().map(text),
        token: some(token),
        ..shape::Order::default()
    }
}

#[allow(clippy::unnecessary_wraps, reason = "every field of an order is optional")]
fn some(value: &impl ToString) -> Option<String> {
    Some(value.to_string())
}
