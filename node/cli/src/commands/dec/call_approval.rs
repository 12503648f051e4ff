//! `dgt contract call --pay --by`: an owner approves the hold that is named after a call. That is an order like any
//! other, so it has the same guards, notes and advice. The last approval also makes the call.

use std::io::Write;

use anyhow::{Result, ensure};
use ledger_types::Protocol;
use txfamilies::dec::{
    Account, AccountId, ContractCall, Decimal, Instruction, Label, Order, PendingTransfer, RecordName, Reuse,
    Signers,
};

use super::delivery::Delivery;
use super::lookup::Lookup;
pub(crate) use super::wallet::Deadline;
use super::wallet::Wallet;
use crate::client::Connection;
use crate::families::require_protocol;
use crate::signing::Signing;

/// Approvals lapse after a week, so a longer hold would give the owners no more time.
const LASTS: Deadline = Deadline::After(7 * 86_400_000);
/// How far the first signer's clock may be ahead. The ledger allows no more.
const CLOCK_SKEW_MS: u64 = 300_000;

pub(crate) struct CallApproval<'a> {
    pub(crate) amount: Decimal,
    pub(crate) by: &'a str,
    pub(crate) tid: &'a Label,
    pub(crate) reuse: Reuse,
    pub(crate) until: Option<Deadline>,
}

impl CallApproval<'_> {
    pub(crate) fn parse_until(text: &str) -> Result<Deadline, &'static str> {
        Deadline::parse(text)
    }

    pub(crate) fn send(&self, out: &mut dyn Write, signing: &Signing, call: ContractCall) -> Result<()> {
        let most = ContractCall::PAYLOAD_BYTES;
        ensure!(call.payload.len() <= most, "a call that owners approve has at most {most} bytes");
        if self.reuse == Reuse::Never {
            require_protocol(&signing.connection, Protocol::V6, "--once needs")?;
        }
        let wallet = Wallet::new(signing)?.acting_for(Some(self.by))?;
        let (node, account, signer) = (wallet.node, wallet.account(), AccountId::of_key(&wallet.key.seen));
        let until_ms = self.until.unwrap_or(LASTS).time_ms(node)?;
        let hold = Instruction::from(call.hold(self.amount, until_ms));
        let pending = node.transfer(account.into(), self.tid)?.pending;
        // Co-signers must repeat the first one's end.
        let (hold, reuse, is_last) = match pending {
            Some(PendingTransfer { instruction: Some(first), reuse, approved_by, needed, .. })
                if hold.repeats(&first) && ends_by(&first, until_ms.saturating_add(CLOCK_SKEW_MS)) =>
            {
                let others = approved_by.iter().filter(|owner| **owner != signer).count();
                (first, reuse.max(self.reuse), others + 1 >= needed)
            }
            _ => (hold, self.reuse, owners(node, account)?.needed == 1),
        };
        // The call must not run after a mere approval of its hold.
        let (now, delivery) = (is_last, Some(Delivery::Approved(call)));
        Wallet { tid: Some(self.tid.clone()), reuse, now, delivery, ..wallet }.send(out, hold)
    }
}

/// Whether the key from which an account's id derives needs other owners for its orders.
pub(crate) fn is_shared(connection: &Connection, account: AccountId) -> Result<bool> {
    let Signers { needed, members } = owners(Lookup(connection), account)?;
    Ok(needed > 1 || !members.contains(&account))
}

fn owners(node: Lookup<'_>, id: AccountId) -> Result<Signers> {
    let Some(account) = node.record::<Account>(&RecordName::Account(id))? else {
        return Ok(Signers::only(id));
    };
    let board = account.signers(|| node.coin())?;
    Ok(Signers { needed: board.needed, members: board.terms.into_keys().collect() })
}

fn ends_by(hold: &Instruction, latest_ms: u64) -> bool {
    matches!(hold.order(), Some(Order::Hold { until_ms, .. }) if *until_ms <= latest_ms)
}
