//! Renders the records of the dec family for the REST interface. Amounts are rendered as decimal strings, because many
//! JSON parsers round large numbers.

use api::{AccountChange, CoinError, CoinSource, StateAtHeight};
use ledger::reader::{ReadError, StateQuery};
use ledger_types::receipt::Receipt;
use ledger_types::{AddressPrefix, TransactionId, VoteKey};
use serde_json::{Value, json};
use txfamilies::dec::{
    Account, AccountId, BalanceChange, Board, Coin, CoinPool, DecRecord, Hold, Holding, Label, RecordGroup,
    RecordKind, RecordName,
};

use crate::aliases::AliasFinder;

/// The response for an account lists at most this many holds and this many tokens. A limit is needed because anyone can
/// send an account any number of different tokens.
const LISTED: usize = 1_000;

#[derive(Default)]
pub(crate) struct DecRecords {
    aliases: AliasFinder,
}

impl CoinSource for DecRecords {
    fn coin(&self, state: StateAtHeight<'_>) -> Result<Value, CoinError> {
        let coin = coin(state)?;
        let charter = &coin.charter;
        let amount = |units| coin.amount(units).to_string();
        let supply = coin.total - coin.burnt;
        Ok(json!({
            "admin": charter.admin.to_string(),
            "burns_left": coin.burns_left,
            "burnt": amount(coin.burnt),
            "circulating": amount(supply - coin.pools.iter().sum::<u64>()),
            "consortium": charter.consortium.to_string(),
            "decimals": charter.decimals,
            "issued_ms": coin.issued_ms.to_string(),
            "issuers": signers(&coin.issuers),
            "limit": charter.limit.to_string(),
            "name": charter.name.as_str(),
            "pools": Value::from_iter(CoinPool::ALL.map(|pool| (pool.to_string(), amount(coin.pool(pool))))),
            "signers": signers(&coin.signers),
            "spend_period": charter.spend_period,
            "supply": amount(supply),
            "symbol": charter.details.symbol.as_ref().map(Label::as_str),
            "total": amount(coin.total),
        }))
    }

    fn account(&self, state: StateAtHeight<'_>, name: &str) -> Result<Value, CoinError> {
        let account = account(state, name)?;
        let holds: Vec<Hold> = records_of(state, RecordGroup::Holds, account.id)?;
        let holdings: Vec<Holding> = records_of(state, RecordGroup::Holdings, account.id)?;
        let mut shown = summary(&account);
        shown["owners"] = signers(&account.signers(|| coin(state))?);
        // Filter by owner: an address prefix contains only 88 bits of the account id, so an attacker could craft two
        // accounts with the same prefix.
        let own_holds = holds.iter().take(LISTED).filter(|it| it.payer == account.id);
        let own_holdings = holdings.iter().take(LISTED).filter(|it| it.account == account.id);
        shown["holds"] = own_holds.map(|it| hold(it, &account)).collect();
        shown["tokens"] = own_holdings.map(holding).collect();
        shown["truncated"] = (holds.len().max(holdings.len()) > LISTED).into();
        Ok(shown)
    }

    fn aliases(&self, state: StateAtHeight<'_>, accounts: &[&str]) -> Result<(Value, bool), CoinError> {
        let accounts = accounts.iter().map(|name| name.parse().map_err(|_| CoinError::InvalidAccount));
        let found = self.aliases.of_accounts(state, &accounts.collect::<Result<_, _>>()?)?;
        let shapes = found.aliases.iter().map(|(alias, name)| {
            json!({
                "account": alias.account.map(|account| account.to_string()),
                "id": alias.id.to_string(),
                "name": name.as_ref().map(Label::as_str),
            })
        });
        Ok((shapes.collect(), found.is_truncated))
    }

    fn accounts_prefix(&self) -> AddressPrefix {
        RecordGroup::Accounts.prefix()
    }

    fn account_summary(&self, value: &[u8]) -> Result<Value, CoinError> {
        Ok(summary(&decode(value)?))
    }

    fn last_change(&self, state: StateAtHeight<'_>, name: &str) -> Result<Option<TransactionId>, CoinError> {
        Ok(account(state, name)?.last_transaction.map(TransactionId))
    }

    fn change(&self, receipt: &Receipt, account: &str) -> Option<AccountChange> {
        let BalanceChange { change, balance, with, verb, tid, previous, .. } =
            BalanceChange::find(receipt, account.parse().ok()?)?;
        let fields = json!({"balance": balance, "change": change, "tid": tid, "verb": verb, "with": with});
        Some(AccountChange { fields, previous })
    }

    fn account_of(&self, key: &VoteKey) -> String {
        AccountId::of_text(&key.to_string()).to_string()
    }
}

fn summary(account: &Account) -> Value {
    json!({
        "account": account.id.to_string(),
        "address": RecordName::Account(account.id).address(),
        "balance": account.amount(account.balance).to_string(),
        "frozen": account.is_frozen,
        "limit": account.amount(account.limits.limit).to_string(),
        "on": account.is_on,
        "spend_period": account.limits.spend_period,
    })
}

fn hold(hold: &Hold, payer: &Account) -> Value {
    json!({
        "amount": payer.amount(hold.units).to_string(),
        "arbiter": hold.arbiter.map(|arbiter| arbiter.to_string()),
        "name": hold.name.as_str(),
        "payee": hold.payee.to_string(),
        "until_ms": hold.until_ms.to_string(),
    })
}

fn holding(holding: &Holding) -> Value {
    json!({"amount": holding.amount().to_string(), "kind": holding.kind.as_str(), "token": holding.token.to_string()})
}

fn signers(signers: &Board) -> Value {
    json!({"members": Value::from_iter(signers.terms.keys().map(AccountId::to_string)), "needed": signers.needed})
}

fn coin(state: StateAtHeight<'_>) -> Result<Coin, CoinError> {
    record(state, &RecordName::Coin)?.ok_or(CoinError::NoCoin)
}

fn account(state: StateAtHeight<'_>, name: &str) -> Result<Account, CoinError> {
    let id = name.parse().map_err(|_| CoinError::InvalidAccount)?;
    record(state, &RecordName::Account(id))?.ok_or(CoinError::NoAccount)
}

fn record<T: RecordKind>(state: StateAtHeight<'_>, name: &RecordName) -> Result<Option<T>, ReadError> {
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

fn decode<T: RecordKind>(value: &[u8]) -> Result<T, ReadError> {
    DecRecord::decode_as(value).map_err(|error| ReadError::damaged("state", "of the dec family", error))
}
