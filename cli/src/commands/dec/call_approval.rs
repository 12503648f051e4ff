//! `dgt contract call --pay --by`: an owner approves the hold that is named after a call. That is an order like any
//! other, so it has the same guards, notes and advice. The last approval also makes the call.

use std::io::Write;

use anyhow::Result;
use dgt_client::Approval;
use dgt_client::api::Receipt;
use txfamilies::dec::{ContractCall, Instruction};

use super::deadline::Deadline;
use super::delivery::Delivery;
use super::wallet::Wallet;
use crate::outcome::{RefusalCode, Report, refusal};
use crate::writing::call_approval::CallApproval;
use crate::writing::signing::Signing;

/// Approvals lapse after a week, so a longer hold would give the owners no more time.
const LASTS: &str = "7d";

pub(crate) fn send(
    out: &mut dyn Write,
    signing: &Signing,
    approval: &CallApproval<'_>,
    call: ContractCall,
) -> Result<(Report, Option<Receipt>)> {
    let &CallApproval { amount, by, tid, reuse, until } = approval;
    let until = Deadline::parse(until.unwrap_or(LASTS))
        .map_err(|problem| refusal(RefusalCode::Usage, format_args!("invalid --until: {problem}")))?;
    let most = ContractCall::PAYLOAD_BYTES;
    if call.payload.len() > most {
        let message = format!(
            "the call is too large: a call that needs the owners' approval may have at most {most} bytes"
        );
        return Err(refusal(RefusalCode::Usage, message));
    }
    let mut wallet = Wallet { tid: Some(tid.clone()), reuse, ..Wallet::new(signing)?.acting_for(Some(by))? };
    let hold = Instruction::from(call.hold(amount, wallet.end_ms(until)?));
    // Co-signers must repeat the first one's end.
    let pending = wallet.pending_like(hold.clone())?;
    wallet.delivery = Some(Delivery::Approved(call));
    let given = wallet.give(out, pending.and_then(|pending| pending.instruction).unwrap_or(hold))?;
    let receipt = match given.approval {
        Some(Approval::Paid(payment)) => payment.receipt,
        _ => None,
    };
    Ok((given.report, receipt))
}
