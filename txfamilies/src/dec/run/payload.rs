//! A payload of `dgt_run` is one flat CBOR map (docs/reference/payment-runs.md). An unknown field is an error, so that a
//! later protocol can add one without being misunderstood.

use ledger_types::transfer::RUN_FAMILY;
use ledger_types::{Rule, TransactionId};

use super::{Run, RunLine};
use crate::cbor::Item;
use crate::cbor_writer::{encode, map, merged};
use crate::client::UnsignedTransaction;
use crate::dec::address::{RecordGroup, RecordName};
use crate::dec::names::AccountId;
use crate::dec::payload::fields::{Decoded, PayloadField, PayloadMap};
use crate::dec::ticket::{DecodedTicket, Ticket};
use crate::dec::violation::{Violation, require};

pub(in crate::dec) const RUN_VERSION: &str = "1.0";
/// The longest lines take 69 KB.
const PAYLOAD_BYTES: usize = 128 * 1024;

pub(in crate::dec) fn decode(bytes: &[u8]) -> Decoded<DecodedTicket> {
    let mut fields = PayloadMap::read_up_to(bytes, PAYLOAD_BYTES).ok_or(Violation::RunMalformed)?;
    let verb = fields.required("verb")?;
    if verb.as_str()? != "run" {
        return Err(verb.invalid("run"));
    }
    let mut number = |name| fields.required(name)?.at_most(Run::PARTS.into(), "an integer from 1 to 100");
    let (part, parts) = (number("part")?, number("parts")?);
    let lines = fields.required("lines")?.list(Ok)?;
    require!(lines.len() <= Run::LINES, RunLength);
    let lines = lines.into_iter().enumerate();
    let lines = lines.map(|(index, field)| line(field).map_err(|cause| cause.in_line(index)));
    let run = Run::new(lines.collect::<Decoded<_>>()?, part, parts)?;
    let summary = *run.summary();
    let decoded = Ticket::of_flat_map(run.into(), fields, Rule::PaymentRuns.since())?;
    require!(decoded.ticket.tid.as_ref().and_then(|tid| summary.run_id(tid)).is_some(), PartId { part });
    Ok(decoded)
}

fn line(field: PayloadField<'_>) -> Decoded<RunLine> {
    let invalid = field.invalid("a list of [to, amount, tid]");
    let [to, amount, tid] = field.list(Ok).ok().and_then(|items| items.try_into().ok()).ok_or(invalid)?;
    Ok(RunLine { to: to.parse()?, amount: amount.decimal()?, tid: tid.parse()? })
}

/// Declares the prefix of all accounts. The payees' addresses would make the transaction three times as large, and
/// execution goes by the addresses that are really used.
pub(in crate::dec) fn transaction(
    ticket: &Ticket,
    run: &Run,
    by: AccountId,
    approves: Option<TransactionId>,
) -> UnsignedTransaction {
    let line = |line: &RunLine| Item::Array(vec![line.to.into(), line.amount.into(), (&line.tid).into()]);
    let own = map! {
        "lines" => Item::Array(run.lines().unwrap_or_default().iter().map(line).collect()),
        "part" => u64::from(run.summary.part),
        "parts" => u64::from(run.summary.parts),
    };
    let payload = encode(&merged(ticket.flat_map(by, approves), own));
    let accounts = RecordGroup::Accounts.prefix().to_string();
    UnsignedTransaction {
        inputs: vec![RecordName::Coin.address().to_string(), accounts.clone()],
        outputs: vec![accounts],
        ..UnsignedTransaction::new(RUN_FAMILY, RUN_VERSION, &[], payload)
    }
}
