//! `dgt contract call --pay --by`: an owner approves the hold that is named after a call. That is an order like any
//! other, so it has the same guards, notes and advice. The last approval also makes the call.

use std::io::Write;

use anyhow::{Context as _, Error, Result, ensure};
use txfamilies::dec::{ContractCall, Instruction};

use super::deadline::Deadline;
use super::delivery::Delivery;
use super::wallet::Wallet;
use crate::writing::call_approval::CallApproval;
use crate::writing::signing::Signing;

/// Approvals lapse after a week, so a longer hold would give the owners no more time.
const LASTS: &str = "7d";

pub(crate) fn send(
    out: &mut dyn Write,
    signing: &Signing,
    approval: &CallApproval<'_>,
    call: ContractCall,
) -> Result<Option<String>> {
    let &CallApproval { amount, by, tid, reuse, until } = approval;
    let until = Deadline::parse(until.unwrap_or(LASTS)).map_err(Error::msg).context("invalid --until")?;
    let most = ContractCall::PAYLOAD_BYTES;
    ensure!(
        call.payload.len() <= most,
        "the call is too large: a call that needs the owners' approval may have at \
         most {most} bytes"
    );
    let mut wallet = Wallet { tid: Some(tid.clone()), ..Wallet::new(signing)?.acting_for(Some(by))? };
    let hold = Instruction::from(call.hold(amount, wallet.end_ms(until)?));
    // Co-signers must repeat the first one's end.
    let pending = wallet.pending_like(hold.clone())?;
    let reuse = pending.as_ref().map_or(reuse, |pending| reuse.max(pending.reuse));
    // The call must not run after a mere approval of its hold.
    let now = wallet.of_library()?.is_last_approval(pending.as_ref())?;
    let wallet = Wallet { reuse, now, delivery: Some(Delivery::Approved(call)), ..wallet };
    let mut conclusion = wallet.give(out, pending.and_then(|pending| pending.instruction).unwrap_or(hold))?;
    let batch = conclusion.batch.take();
    conclusion.publish().map(|()| batch)
}
