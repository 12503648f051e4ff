//! The rules for issuing the coin (the emission) and for taking coins out of the pools.

use ledger_types::setting::DEC_FAUCET;

use super::Act;
use crate::dec::address::RecordName;
use crate::dec::approvals::Board;
use crate::dec::book::{Applied, Book};
use crate::dec::command::{Appointment, Charter, CoinPool};
use crate::dec::decimal::Decimal;
use crate::dec::names::AccountId;
use crate::dec::records::{Account, Coin, SpendLimits};
use crate::dec::violation::{Violation, require};

/// Shares are percentages with four decimal places, so the smallest share is a millionth of the total.
const SHARE_DECIMALS: u8 = 4;
const MILLION: u64 = 1_000_000;

impl Act<'_> {
    pub(super) fn issue(&self, book: &mut Book<'_>, charter: &Charter) -> Applied {
        require!(!book.has(&RecordName::Coin)?, SecondEmission);
        charter.issuers.check()?;
        charter.signers.check()?;
        let total = charter.total.positive_units(charter.decimals)?;
        let shares = shares(total, charter)?;
        book.put(Coin {
            charter: charter.clone(),
            issuers: Board::of(&charter.issuers),
            signers: Board::of(&charter.signers),
            issued_ms: self.by.now_ms,
            total,
            shares,
            pools: shares,
            burnt: 0,
            burns_left: charter.burns,
            bounds: SpendLimits {
                limit: charter.limit.units(charter.decimals)?,
                spend_period: charter.spend_period,
            },
        })
    }

    pub(super) fn pay_out(
        &self,
        book: &mut Book<'_>,
        pool: CoinPool,
        to: AccountId,
        amount: Decimal,
    ) -> Applied {
        let mut coin = book.coin()?;
        require!(pool != CoinPool::Foundation || to == coin.charter.consortium, FoundationPayee);
        let units = take(&mut coin, pool, amount)?;
        book.put(coin)?;
        self.credit(book, to, units, &pool)
    }

    pub(super) fn faucet(&self, book: &mut Book<'_>, to: AccountId, amount: Decimal) -> Applied {
        let decimals = book.coin()?.charter.decimals;
        let most: Decimal = book.setting(DEC_FAUCET)?.and_then(|text| text.parse().ok()).unwrap_or_default();
        require!(most != Decimal::default(), NoFaucet);
        require!(
            amount.units(decimals)? <= most.truncated(decimals).unwrap_or(u64::MAX),
            FaucetLimit { most }
        );
        self.pay_out(book, CoinPool::Sale, to, amount)
    }

    pub(super) fn burn(&self, book: &mut Book<'_>, amount: Decimal) -> Applied {
        let mut coin = book.coin()?;
        require!(self.account == coin.charter.consortium, NotTheConsortium);
        coin.burns_left = coin.burns_left.checked_sub(1).ok_or(Violation::NoBurnsLeft)?;
        coin.burnt += take(&mut coin, CoinPool::Foundation, amount)?;
        book.put(coin)
    }
}

pub(super) fn appoint(book: &mut Book<'_>, appointment: &Appointment) -> Applied {
    let mut coin = book.coin()?;
    let Charter { admin, issuers, signers, .. } = &mut coin.charter;
    *admin = appointment.admin.unwrap_or(*admin);
    for (current, board, new) in [
        (issuers, &mut coin.issuers, &appointment.issuers),
        (signers, &mut coin.signers, &appointment.signers),
    ] {
        if let Some(new) = new {
            new.check()?;
            current.clone_from(new);
            board.appoint(new);
        }
    }
    // Unfreeze the new admin's account, in case the outgoing admin froze it. Only the admin can unfreeze accounts, and
    // a frozen admin cannot act.
    if let Some(admin) = appointment.admin
        && let Some(account) = book.get::<Account>(&RecordName::Account(admin))?
    {
        book.put(Account { is_frozen: false, ..account })?;
    }
    book.put(coin)
}

/// Divides the total among the pools. Fractions of a unit go to the sale pool.
fn shares(total: u64, charter: &Charter) -> Result<[u64; 3], Violation> {
    let millionths =
        [charter.foundation_share.units(SHARE_DECIMALS)?, charter.minting_share.units(SHARE_DECIMALS)?];
    require!(millionths.iter().sum::<u64>() <= MILLION, Shares);
    let [foundation, minting] =
        millionths.map(|share| total / MILLION * share + total % MILLION * share / MILLION);
    Ok([foundation, minting, total - foundation - minting])
}

/// Takes an amount out of a pool. Returns the amount in the coin's smallest units.
fn take(coin: &mut Coin, pool: CoinPool, amount: Decimal) -> Result<u64, Violation> {
    let units = amount.positive_units(coin.charter.decimals)?;
    require!(units <= coin.pool(pool), PoolTooLow { pool, has: coin.amount(coin.pool(pool)), needs: amount });
    coin.pools[pool as usize] -= units;
    Ok(units)
}
