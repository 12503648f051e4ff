//! Stops a run whose signer has forgotten `--by` or `--as`.

use anyhow::{Result, bail};
use dgt_client::api::LineNoteKind;
use txfamilies::dec::RunLine;

use crate::commands::dec::run_lines::other_accounts;
use crate::commands::dec::wallet::Wallet;

/// Refuses a run from the key's own account if another of the key's accounts has paid one of its lines, or is about to.
pub(super) fn check_own_lines(wallet: &Wallet<'_>, lines: &[RunLine]) -> Result<()> {
    if lines.is_empty() {
        return Ok(());
    }
    // Under the run's own id, a plan would take the other account's lines for those of this run, and note nothing.
    let unused_id = format!("auto-{}", &dgt_client::new_nonce()?[..16]);
    for account in other_accounts(wallet.node, &wallet.key)? {
        let plan = wallet.of_library()?.of_account(account).plan_run(&unused_id, lines)?;
        for note in &plan.notes {
            let state = match note.kind {
                LineNoteKind::Paid => "has already paid",
                LineNoteKind::Pending => "is about to pay",
                _ => continue,
            };
            let Some(line) = lines.get(note.index) else { continue };
            bail!(
                "nothing was signed: --by or --as may be missing. This key also signs for {account}, which {state} the \
                 transfer id {}. To pay the list from that account, add --by {account}, and --as if needed\nTo pay it \
                 from the key's own account as well, add --by {}",
                line.tid,
                wallet.account()
            );
        }
    }
    Ok(())
}
