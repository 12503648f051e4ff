//! `dgt contract call --pay --by`: an owner approves the hold that is named after a call. That is an order like any
//! other, so it has the same guards, notes and advice. The last approval also makes the call.

use std::io::Write;

use anyhow::{Context as _, Error, Result, ensure};
use ledger_types::Protocol;
use txfamilies::dec::{
    Account, AccountId, ContractCall, Instruction, Order, PendingTransfer, RecordName, Reuse,
};

use super::deadline::Deadline;
use super::delivery::Delivery;
use super::lookup::Lookup;
use super::wallet::Wallet;
use crate::families::require_protocol;
use crate::writing::call_approval::CallApproval;
use crate::writing::signing::Signing;

/// Approvals lapse after a week, so a longer hold would give the owners no more time.
const LASTS: &str = "7d";
/// How far the first signer's clock may be ahead. The ledger allows no more.
const CLOCK_SKEW_MS: u64 = 300_000;

pub(crate) fn send(
    out: &mut dyn Write,
    signing: &Signing,
    approval: &CallApproval<'_>,
    call: ContractCall,
) -> Result<()> {
    let &CallApproval { amount, by, tid, reuse, until } = approval;
    let until = Deadline::parse(until.unwrap_or(LASTS)).map_err(Error::msg).context("invalid --until")?;
    let most = ContractCall::PAYLOAD_BYTES;
    ensure!(call.payload.len() <= most, "a call that owners approve has at most {most} bytes");
    if reuse == Reuse::Never {
        require_protocol(&signing.connection, Protocol::V6, "--once needs")?;
    }
    let wallet = Wallet::new(signing)?.acting_for(Some(by))?;
    let (node, account, signer) = (wallet.node, wallet.account(), AccountId::of_key(&wallet.key.seen));
    let until_ms = until.time_ms(node)?;
    let hold = Instruction::from(call.hold(amount, until_ms));
    // Co-signers must repeat the first one's end.
    let (hold, reuse, is_last) = match node.transfer(account.into(), tid)?.pending {
        Some(PendingTransfer {
            instruction: Some(first), reuse: first_reuse, approved_by, needed, ..
        }) if hold.repeats(&first) && ends_by(&first, until_ms.saturating_add(CLOCK_SKEW_MS)) => {
            let others = approved_by.iter().filter(|owner| **owner != signer).count();
            (first, reuse.max(first_reuse), others + 1 >= needed)
        }
        _ => (hold, reuse, approvals_needed(node, account)? == 1),
    };
    // The call must not run after a mere approval of its hold.
    let (now, delivery) = (is_last, Some(Delivery::Approved(call)));
    Wallet { tid: Some(tid.clone()), reuse, now, delivery, ..wallet }.send(out, hold)
}

fn approvals_needed(node: Lookup<'_>, id: AccountId) -> Result<usize> {
    let account = node.record::<Account>(&RecordName::Account(id))?;
    account.map_or(Ok(1), |account| Ok(account.signers(|| node.coin())?.needed))
}

fn ends_by(hold: &Instruction, latest_ms: u64) -> bool {
    matches!(hold.order(), Some(Order::Hold { until_ms, .. }) if *until_ms <= latest_ms)
}
