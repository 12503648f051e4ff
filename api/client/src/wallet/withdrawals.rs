//! Takes back the signer's own approval of an order.

use dgt_api_types::RejectionCode;
use txfamilies::dec::{Command, Label, Payer, Transfer};

use super::giving::{unknown, used_for_unknown};
use super::{PaymentError, Standing, Wallet};
use crate::submit::rejection_in;

impl Wallet {
    /// Withdraws the signer's own approval, and succeeds only if the transfer id has not paid. It is safe to repeat, and
    /// works under any protocol. The order stays `pending` if other owners have approved it; [`Wallet::reject`] stops it.
    ///
    /// If the account needs one approval, the id is void for 7 days. Otherwise this also voids all approvals that the
    /// signer has signed with an earlier time and that are not counted yet, whatever their id. An open offer is closed
    /// for good.
    pub fn withdraw(&self, transfer_id: &str) -> Result<Transfer, PaymentError> {
        // It voids only what was signed with an earlier time, perhaps by another process. So it reads the time.
        self.withdraw_at(self.account().into(), &self.checked(transfer_id)?, self.client().now_ms()?)
    }

    /// The same for any id that the ledger accepts, also of the pools.
    #[doc(hidden)]
    pub fn withdraw_at(&self, payer: Payer, tid: &Label, now_ms: u64) -> Result<Transfer, PaymentError> {
        let command = if payer == Payer::Pools { Command::CancelPayout } else { Command::Cancel };
        let ticket = self.ticket(command.into(), Some(tid.clone()), now_ms)?;
        let status = self.decide(&self.signer.sign([ticket.transaction(self.account())])?)?;
        let (standing, transfer) =
            self.look_up((payer, tid), &ticket.into(), Some(&status), &[]).map_err(unknown)?;
        let rejection = rejection_in(&status);
        let code = status.rejected_for().unwrap_or(RejectionCode::Rule);
        match standing {
            Standing::Cancelled(_) => Ok(transfer),
            Standing::Executed(_)
            | Standing::Repeated(_)
            | Standing::Lapsed(_)
            | Standing::HeldWithoutCall(_)
            | Standing::NotCalled(_) => Err(PaymentError::AlreadyPaid(transfer.into())),
            Standing::Unknown => Err(used_for_unknown(&transfer)),
            Standing::Pending(_) | Standing::Approved(_) | Standing::Blocked { .. } => {
                let signer = self.signer.account();
                let counts = transfer.pending.iter().any(|pending| pending.approved_by.contains(&signer));
                if rejection.is_none() && !counts {
                    return Ok(transfer);
                }
                let reason = rejection.unwrap_or("the signer has approved it again").to_owned();
                Err(PaymentError::StillPending { reason, transfer: transfer.into() })
            }
            Standing::Offered(_) | Standing::StillOffered(_) => {
                let reason = rejection.unwrap_or("other owners have opened the offer since").to_owned();
                Err(PaymentError::Rejected { code, reason, is_final: false })
            }
            Standing::Unused | Standing::Contested => match rejection {
                None => Ok(transfer),
                // Nothing was withdrawn, so nothing about the payment is final.
                Some(reason) => {
                    Err(PaymentError::Rejected { code, reason: reason.to_owned(), is_final: false })
                }
            },
        }
    }
}
