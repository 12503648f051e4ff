//! Transfer ids that are closed for ever: rejections (D6, D7), seals, and payouts with `once`.

mod bound_approvals;
mod cost;
mod orders;
mod payouts;
mod seals;

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::setting::PROTOCOL;
use ledger_types::{Address, TransactionId};
use tests::money::{pay, payout};
use txfamilies::dec::{
    AccountId, AccountOptions, Command, Payer, Payload, Reject, Reuse, Ticket, Transfer, TransferSource,
    Violation,
};
use txfamilies::settings::propose;

use super::world::{COINS, DAY_MS, Party, World, account, label, signers};
use crate::execution::chain::Chain;
use crate::execution::members::OK;

/// Released clients match this text.
const USED: &str = "The transfer id rent has already been used";
const TID: &str = "rent";
/// It begins without coins.
const PAYEE: Party = "bob";
/// The account that [`open_firm`] opens.
const FIRM: Party = "operator";

fn rent() -> Command {
    pay(account(PAYEE), 100)
}

fn open_firm(world: &mut World, needed: usize, owners: &[Party]) {
    let owners = Some(signers(needed, owners));
    world.command(FIRM, Command::Open { options: AccountOptions::default(), owners });
    world.command("admin", payout(account(FIRM), COINS));
}

fn vote_for(world: &mut World, protocol: u64) {
    world.site.ok("admin", propose(PROTOCOL, &protocol.to_string(), ""));
}

/// Also commits a block, since a status is that of the newest block's time.
fn wait_days(world: &mut World, days: u64) {
    world.site.now_ms += days * DAY_MS;
    world.site.ok("admin", propose("waited.until", &world.site.now_ms.to_string(), ""));
}

#[track_caller]
fn reject(world: &mut World, signer: Party, by: Party) {
    assert_eq!(world.approve(signer, (by, TID), Reject::order()), OK);
}

fn status(world: &World, payer: impl Into<Payer>) -> Transfer {
    Transfer::find(&world.site.chain, payer.into(), &label(TID)).unwrap()
}

fn rejecting_owners(transfer: &Transfer) -> Vec<AccountId> {
    transfer.rejections.iter().map(|rejection| rejection.owner).collect()
}

/// D6: the order is refused in the form of every client, now and after the week for which `cancel` lasts.
#[track_caller]
fn assert_never_executes(world: &mut World, signer: Party, by: Option<Party>, command: &Command) {
    let coins = world.coins(PAYEE);
    for days in [0, 8, 400] {
        wait_days(world, days);
        let payload = Payload {
            by: by.map(account),
            tid: Some(label(TID)),
            ..Payload::new(command.clone(), world.site.now_ms)
        };
        let own = account(signer);
        let recorded =
            [Reuse::AfterAWeek, Reuse::Never].map(|reuse| payload.recorded_transaction(own, reuse));
        for transaction in recorded.into_iter().chain([payload.transaction(own)]) {
            assert_eq!(world.send(signer, transaction), USED, "after {days} days");
        }
    }
    assert_eq!(world.coins(PAYEE), coins);
}

impl TransferSource for Chain {
    type Error = Violation;

    fn height(&self) -> u64 {
        self.header().height
    }

    fn time_ms(&self) -> Result<u64, Violation> {
        Ok(self.header().time_ms)
    }

    fn state(&self, address: &Address) -> Result<Option<Bytes>, Violation> {
        Ok(self.state(&address.to_string()))
    }

    /// The wanted value names its block's time, so no earlier block has written it.
    fn first_write(
        &self,
        _: u64,
        address: &Address,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) -> Result<Option<Receipt>, Violation> {
        let mut receipts = Vec::new();
        for height in 0..=self.header().height {
            let collect = |encoded: &[u8]| {
                receipts.push(Receipt::decode(Bytes::copy_from_slice(encoded)).unwrap());
                Ok::<(), ledger::reader::ReadError>(())
            };
            self.reader().for_each_receipt(height, collect).unwrap();
        }
        Ok(receipts.into_iter().find(|receipt| {
            let mut changes = receipt.state_changes.iter().filter(|change| change.address == *address);
            changes.any(|change| change.value.as_deref().is_some_and(&is_wanted))
        }))
    }

    fn ticket(&self, id: TransactionId) -> Result<Option<Ticket>, Violation> {
        let found = self.reader().transaction(&id).unwrap().unwrap();
        Ok(Ticket::decode(&found.header.family_name, &found.header.family_version, &found.payload))
    }

    fn unreadable(&self, violation: Violation) -> Violation {
        violation
    }
}
