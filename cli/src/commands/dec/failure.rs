//! Says what a command's error means for its payment, which may have been made before, or may still be.

use anyhow::{Error, Result, anyhow, ensure};
use dgt_client::Standing;
use dgt_client::api::RejectionCode;
use txfamilies::dec::{Payer, Transfer};

use super::conclusion::Conclusion;
use super::outcome::{SignedCommand, has_price, is_payment};
use super::standing::{self, command_line};
use super::wallet::Wallet;
use crate::connection::client::postdated_ms;
use crate::outcome::Outcome;
use crate::writing::attempt::{AlreadyDone, Attempt};
use crate::writing::open_orders::{OpenOrders, can_store_notes};
use crate::writing::submit::{Fate, NotCommitted, Reach};
use dgt::clock::utc;

const CHECK_KEY: &str = "only an owner of the account can approve or reject: compare --key, --as and --by with the owners in `dgt dec \
     account show`";
const CHECK_ISSUER: &str = "only an issuer of the coin can pay from a pool: pass an issuer's key with --key";
/// The unfinished run had another transfer id, so the lookup of this run's id shows nothing about that run.
const LAST_RUN_UNKNOWN: &str =
    "the outcome is unknown: before a retry, look for the last run in `dgt dec history`";
const ID_TAKEN: &str = "nothing was sent: the previous run of this command already used this transfer id";

/// The next step for a signer whom the ledger has not authorized.
pub(super) fn key_advice(is_payout: bool) -> &'static str {
    if is_payout { CHECK_ISSUER } else { CHECK_KEY }
}

impl Wallet<'_> {
    pub(super) fn after_failure(
        &self,
        signed: &SignedCommand,
        attempt: Option<&Attempt>,
        error: Error,
    ) -> Conclusion {
        if error.is::<AlreadyDone>() {
            return match self.unless_done_by_last_run(signed) {
                Some(conclusion) => conclusion.failing(anyhow!(ID_TAKEN)),
                None => Conclusion::of(Outcome::AlreadyDone).failing(error),
            };
        }
        let mut conclusion = match self.look_up(signed, Reach::of(&error)) {
            Ok(Some((standing, transfer))) if !standing.is_free() => {
                standing::conclude(self.node, &transfer, &standing, Some(&signed.ticket.instruction))
            }
            Ok(Some((Standing::Contested, _))) => self.unexecuted(signed, &error, Fate::Open, true),
            Ok(_) if attempt.is_some_and(Attempt::follows_unknown_run) => {
                Conclusion::of(Outcome::Unknown).and(LAST_RUN_UNKNOWN)
            }
            Ok(_) => self.unexecuted(signed, &error, NotCommitted::fate(&error), true),
            Err(cause) => self
                .unexecuted(signed, &error, NotCommitted::fate(&error), false)
                .and(format!("the lookup of the transfer id failed: {cause:#}")),
        };
        if NotCommitted::rejection(&error) == Some(RejectionCode::NotAuthorized) {
            let is_payout = matches!(signed.transfer(), Some((Payer::Pools, _)));
            conclusion.lines.insert(0, key_advice(is_payout).to_owned());
        }
        conclusion.failing(error)
    }

    /// `None` if the committed batch of an unfinished run has executed this very order. That batch may instead have been
    /// an approval, or a hold with another end, which its note does not record.
    pub(super) fn unless_done_by_last_run(&self, signed: &SignedCommand) -> Option<Conclusion> {
        let (payer, tid) = signed.transfer()?;
        let decide = || {
            let (transfer, intent) = (self.node.transfer(payer, tid)?, self.intent(signed.ticket.clone()));
            let standing = self.of_library()?.standing(&transfer, &intent, None, &[])?;
            ensure!(
                !standing.is_free(),
                "the order's batch is committed, but the ledger shows the transfer id {tid} \
                 as unused"
            );
            let conclusion =
                standing::conclude(self.node, &transfer, &standing, Some(&intent.ticket.instruction));
            Ok(match standing {
                Standing::Repeated(_) | Standing::StillOffered(_) => None,
                Standing::Approved(_) => Some(conclusion),
                _ => Some(conclusion.failing(anyhow!(ID_TAKEN))),
            })
        };
        decide().unwrap_or_else(|error: Error| Some(Conclusion::unknown("what the previous run did", &error)))
    }

    /// The library's decision on the command's transfer id, unless there is nothing to learn from the node. The repeat of
    /// a payment that was made may fail for any reason, for example because of a policy.
    fn look_up(&self, signed: &SignedCommand, reach: Reach<'_>) -> Result<Option<(Standing, Transfer)>> {
        let Some(id @ (payer, tid)) = signed.transfer() else { return Ok(None) };
        let is_noted = is_payment(&signed.ticket.instruction, signed.account);
        let orders = is_noted.then(|| OpenOrders::of(payer, tid, &signed.ticket)).flatten();
        let earlier = orders.as_ref().map(OpenOrders::attempts).transpose()?.unwrap_or_default();
        let verdict = match reach {
            Reach::Rejected(verdict) => Some(verdict),
            Reach::Untaken if self.tid.is_some() || !earlier.is_empty() => None,
            Reach::Untaken | Reach::Undecided => return Ok(None),
        };
        let found = self.of_library()?.look_up(id, &self.intent(signed.ticket.clone()), verdict, &earlier)?;
        if let (Standing::Unused, Some(orders)) = (&found.0, orders) {
            earlier.iter().for_each(|attempt| orders.remove(&attempt.batch));
        }
        Ok(Some(found))
    }

    /// For a command whose transfer id is free, or whose lookup has failed, in which case `is_known` is false.
    fn unexecuted(&self, signed: &SignedCommand, error: &Error, fate: Fate, is_known: bool) -> Conclusion {
        let (command, rejection) = (&signed.ticket.instruction, NotCommitted::rejection(error));
        let (is_rejected, is_undecided) = (rejection.is_some(), matches!(Reach::of(error), Reach::Undecided));
        let is_payment = is_payment(command, signed.account);
        let [noun, made, paid] =
            if command.is_offer() { ["offer", "opened", "offered"] } else { ["payment", "made", "paid"] };
        let unpaid = match fate {
            _ if !is_known => {
                format!(
                    "the outcome is unknown: an earlier {noun} with this transfer id may have been {made}"
                )
            }
            Fate::Never if self.tid.is_some() && !can_store_notes() => format!(
                "nothing is {paid} so far, but dgt cannot check earlier runs of this command, because ~/.dgt is not \
                 writable. To be certain that no earlier run takes effect later, reject the transfer id with \
                 `dgt dec reject`"
            ),
            Fate::Never => format!("nothing was {paid}"),
            Fate::IfPostedAgain if postdated_ms().is_none() => format!("nothing is {paid} so far"),
            _ => format!("this {noun} may still be {made}"),
        };
        let hint = match signed.transfer() {
            Some((_, tid)) if is_rejected && command.is_cancel() => Some(format!(
                "{tid} was not cancelled, so a signed payment with this id can still be made until that \
                 payment expires"
            )),
            Some((payer, tid)) if fate == Fate::Open && is_rejected && self.tid.is_some() => Some(format!(
                "{unpaid}. Retry with the same transfer id, or reject the id by running the following command \
                     with the same --key and --as:\n  {}",
                command_line(self.node, "reject", payer, tid)
            )),
            _ if is_known && rejection == Some(RejectionCode::OfferAccepted) => Some(
                "the offer was already paid for under another transfer id, and not paid again".to_owned(),
            ),
            _ if rejection == Some(RejectionCode::TransferIdMissing) && !has_price(command) => Some(format!(
                "{unpaid}: co-signers are needed for this order. Co-signers approve an order by its transfer id, so \
                 choose an id with --tid"
            )),
            Some((_, tid)) if is_rejected && fate != Fate::Never && self.tid.is_none() && is_payment => {
                Some(format!("{unpaid}; to pay at most once, try again with --tid {tid}"))
            }
            // A gateway's error reads like a refusal.
            _ if is_undecided => error.is::<dgt_client::Error>().then(|| "the outcome is unknown".to_owned()),
            _ => is_payment.then_some(unpaid),
        };
        // Even a batch that was refused may have been seen.
        let validity = (fate != Fate::Never).then(|| {
            let expires = utc(signed.ticket.expires_ms());
            format!("the signed order stays valid until {expires}, and anyone with a copy of the order can post it \
                 again")
        });
        Conclusion {
            outcome: (is_rejected && (!is_known || fate == Fate::Open)).then_some(Outcome::Unknown),
            lines: hint.into_iter().chain(validity).collect(),
            ..Conclusion::default()
        }
    }
}
