//! Reads the records of the dec family, and converts them to their JSON forms.

use std::convert::Infallible;

use dgt_api_types::{self as shape, AccountSummary, Pools, Signers, U64};
use ledger::reader::{ReadError, StateQuery};
use ledger_types::{Address, setting};
use txfamilies::dec::{
    Account, AccountId, Board, Coin, CoinPool, DecRecord, Hold, Holding, Label, PendingClaim, RecordGroup,
    RecordKind, RecordName, SideRecord, Token, TokenKind, Violation, Voters,
};

use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::committed::StateAtHeight;

/// The response for an account lists at most this many holds and this many tokens. A limit is needed because anyone can
/// send an account any number of different tokens.
const LISTED: usize = 1_000;

pub(super) fn coin_shape(state: StateAtHeight<'_>) -> ApiResult<shape::Coin> {
    let coin = coin(state)?;
    let charter = &coin.charter;
    let amount = |units| coin.amount(units).to_string();
    let supply = coin.total - coin.burnt;
    let [foundation, minting, sale] = CoinPool::ALL.map(|pool| amount(coin.pool(pool)));
    Ok(shape::Coin {
        admin: charter.admin.to_string(),
        burns_left: coin.burns_left,
        burnt: amount(coin.burnt),
        circulating: amount(supply - coin.pools.iter().sum::<u64>()),
        consortium: charter.consortium.to_string(),
        decimals: charter.decimals,
        issued_ms: U64(coin.issued_ms),
        issuers: signers(&coin.issuers),
        limit: charter.limit.to_string(),
        name: text(&charter.name),
        pools: Pools { foundation, minting, sale },
        signers: signers(&coin.signers),
        spend_period: charter.spend_period,
        supply: amount(supply),
        symbol: charter.details.symbol.as_ref().map(text),
        total: amount(coin.total),
    })
}

pub(super) fn account_shape(state: StateAtHeight<'_>, name: &str) -> ApiResult<shape::Account> {
    let account = account(state, name)?;
    let holds: Vec<Hold> = records_of(state, RecordGroup::Holds, account.id)?;
    let holdings: Vec<Holding> = records_of(state, RecordGroup::Holdings, account.id)?;
    let AccountSummary { account: id, address, balance, frozen, limit, on, spend_period } = summary(&account);
    // Filter by owner: an address prefix contains only 88 bits of the account id, so an attacker could craft two
    // accounts with the same prefix.
    let own_holds = holds.iter().take(LISTED).filter(|it| it.payer == account.id);
    let own_holdings = holdings.iter().take(LISTED).filter(|it| it.account == account.id);
    let owners = account.signers(|| coin(state))?;
    Ok(shape::Account {
        account: id,
        address,
        balance,
        claim: claim(state, account.id)?,
        frozen,
        holds: own_holds.map(|it| hold(it, &account)).collect(),
        limit,
        on,
        owners: signers(&owners),
        pending: pending(&account, &owners, state.block_time_ms()?),
        spend_period,
        tokens: own_holdings.map(holding).collect(),
        truncated: holds.len().max(holdings.len()) > LISTED,
    })
}

pub(super) fn summary(account: &Account) -> AccountSummary {
    AccountSummary {
        account: account.id.to_string(),
        address: RecordName::Account(account.id).address(),
        balance: account.amount(account.balance).to_string(),
        frozen: account.is_frozen,
        limit: account.amount(account.limits.limit).to_string(),
        on: account.is_on,
        spend_period: account.limits.spend_period,
    }
}

pub(super) fn is_owner(owner: AccountId, account: &Account, coin: &Coin) -> bool {
    let Ok(owners) = account.signers(|| Ok::<_, Infallible>(coin.clone()));
    owners.terms.contains_key(&owner)
}

fn pending(account: &Account, owners: &Board, time_ms: u64) -> Vec<shape::PendingSummary> {
    let mut approvals = account.approvals.clone();
    approvals.prune(owners, time_ms);
    let summaries = approvals.pending.iter().map(|(tid, pending)| shape::PendingSummary {
        approved_by: pending.approved_by.keys().map(AccountId::to_string).collect(),
        id: text(tid),
        lapses_ms: U64(pending.lapses_ms),
    });
    summaries.collect()
}

fn hold(hold: &Hold, payer: &Account) -> shape::Hold {
    shape::Hold {
        amount: payer.amount(hold.units).to_string(),
        arbiter: hold.arbiter.map(|arbiter| arbiter.to_string()),
        name: text(&hold.name),
        payee: hold.payee.to_string(),
        until_ms: U64(hold.until_ms),
    }
}

pub(super) fn holding(holding: &Holding) -> shape::Holding {
    shape::Holding {
        amount: holding.amount().to_string(),
        kind: kind_shape(holding.kind),
        token: holding.token.to_string(),
    }
}

pub(super) fn kind_shape(kind: TokenKind) -> shape::TokenKind {
    match kind {
        TokenKind::Fungible { .. } => shape::TokenKind::Fungible,
        TokenKind::Unique => shape::TokenKind::Unique,
    }
}

fn claim(state: StateAtHeight<'_>, account: AccountId) -> Result<Option<shape::Claim>, ReadError> {
    let Some(SideRecord::Claim(claim)) = side_record(state, &PendingClaim::address(account))? else {
        return Ok(None);
    };
    let voters = Voters::read(|key| {
        let value = state.reader.state(&setting::address(key), state.height)?;
        Ok::<_, ReadError>(value.and_then(|value| setting::value_of(key, &value)))
    })?;
    let Some(claim) = claim.in_force(&voters, state.block_time_ms()?) else { return Ok(None) };
    let owners = claim.owners.clone().unwrap_or_else(|| txfamilies::dec::Signers::only(account));
    Ok(Some(shape::Claim {
        alone_from_ms: claim.alone_from_ms(&voters).map(U64),
        lapses_ms: U64(claim.lapses_ms()),
        made_ms: U64(claim.made_ms),
        needed: PendingClaim::votes_needed(&voters),
        owners: Signers { members: texts(&owners.members), needed: owners.needed },
        votes: texts(&claim.votes),
    }))
}

pub(super) fn texts<'a>(accounts: impl IntoIterator<Item = &'a AccountId>) -> Vec<String> {
    accounts.into_iter().map(AccountId::to_string).collect()
}

fn signers(signers: &Board) -> Signers {
    Signers { members: signers.terms.keys().map(AccountId::to_string).collect(), needed: signers.needed }
}

pub(super) fn text(label: &Label) -> String {
    label.as_str().to_owned()
}

pub(super) fn coin(state: StateAtHeight<'_>) -> ApiResult<Coin> {
    Ok(record(state, &RecordName::Coin)?.ok_or(ErrorKind::CoinNotFound)?)
}

pub(super) fn account(state: StateAtHeight<'_>, name: &str) -> ApiResult<Account> {
    Ok(record(state, &RecordName::Account(parse_account(name)?))?.ok_or(ErrorKind::AccountNotFound)?)
}

pub(super) fn token(state: StateAtHeight<'_>, name: &str) -> ApiResult<Token> {
    let id = name.parse().map_err(|_| ErrorKind::TokenIdInvalid)?;
    Ok(record(state, &RecordName::Token(id))?.ok_or(ErrorKind::TokenNotFound)?)
}

pub(super) fn side_record(
    state: StateAtHeight<'_>,
    address: &Address,
) -> Result<Option<SideRecord>, ReadError> {
    let value = state.reader.proven_state(address, state.height)?;
    value.map(|value| SideRecord::decode(&value).map_err(damaged)).transpose()
}

pub(super) fn parse_account(name: &str) -> Result<AccountId, ErrorKind> {
    name.parse().map_err(|_| ErrorKind::AccountInvalid)
}

pub(super) fn record<T: RecordKind>(
    state: StateAtHeight<'_>,
    name: &RecordName,
) -> Result<Option<T>, ReadError> {
    state.reader.proven_state(&name.address(), state.height)?.map(|value| decode(&value)).transpose()
}

/// Reads an account's records in `group`. Returns up to `LISTED + 1` of them, so that the caller can tell whether the
/// list is truncated.
fn records_of<T: RecordKind>(
    state: StateAtHeight<'_>,
    group: RecordGroup,
    account: AccountId,
) -> Result<Vec<T>, ReadError> {
    let prefix = group.prefix_within(&account);
    let query = StateQuery { prefix, height: state.height, start: None, reverse: false, limit: LISTED + 1 };
    state.reader.state_range(&query)?.iter().map(|(_, value)| decode(value)).collect()
}

pub(super) fn decode<T: RecordKind>(value: &[u8]) -> Result<T, ReadError> {
    DecRecord::decode_as(value).map_err(damaged)
}

pub(super) fn damaged(violation: Violation) -> ReadError {
    ReadError::damaged("state", "of the dec family", violation)
}
