//! `/dec/accounts/{account}/statement`: an account's changes in a period, between its opening and closing balance.
//!
//! Each change names the one before it and the balance after it, so a statement needs only receipts. If the state at the
//! period's end is no longer kept, it begins at the oldest state that is, and passes the changes in between.

use std::sync::Arc;
use std::time::Instant;

use axum::extract::State;
use dgt_api_types::{List, NamedBlock, StatementLine, StatementPage, U64};
use ledger::Reader;
use ledger::reader::ReadError;
use ledger_types::{BlockId, Protocol, Rule, setting};
use txfamilies::dec::{Account, Decimal, Holding, RecordName};

use super::history::{BalanceEntry, PAGE_TIME, entries_of};
use super::records;
use crate::handlers::names::of_accounts;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::paging::{Listed as _, Page};
use crate::http::query::parse_id;
use crate::reading::committed::{StateAtHeight, ensure_header_kept, header_at};
use crate::reading::shared::{ApiContext, Pin};

/// How many changes after the period one request passes.
const PASSED_PER_PAGE: usize = 2_000;
/// A state this close to the oldest one may be deleted while a request reads it.
const PRUNING_MARGIN: u64 = 64;

/// `GET /dec/accounts/{account}/statement`.
pub(crate) async fn page(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared.heavy(move |shared| answer(shared, &call)).await
}

struct Period {
    /// The last block before it.
    opening: Option<NamedBlock>,
    closing: Pin,
}

/// The part of a period that one request has read.
#[derive(Default)]
struct Stretch {
    /// Newest first.
    entries: Vec<BalanceEntry>,
    /// The balance before the oldest change that was read or passed.
    balance: String,
    next: Option<String>,
}

fn answer(shared: &ApiContext, call: &Call) -> ApiResult {
    let (reader, request) = (&shared.api.reader, call.query.page(&shared.limits)?);
    if call.query.get("reverse").is_some_and(|value| !value.eq_ignore_ascii_case("false")) {
        return Err(ErrorKind::SortInvalid.into());
    }
    let period = Period::of(shared, call)?;
    let newest = StateAtHeight { reader, height: reader.head().height };
    // An account that was never used has a statement, too: from 0 to 0.
    let account = records::parse_account(call.segment_before_last())?;
    let token = call.query.get("token").map(|name| records::token(newest, name)).transpose()?;
    let decimals = token.as_ref().map_or(records::coin(newest)?.charter.decimals, |it| it.kind.decimals());
    if token.is_some() {
        period.check_history_of_tokens(reader)?;
    }

    let state = match reader.oldest_state()? {
        // A later page continues from a receipt, which must not be newer than this block.
        _ if request.start().is_some() => newest,
        0 => StateAtHeight { reader, height: period.closing.height },
        oldest => {
            let height = period.closing.height.max(oldest.saturating_add(PRUNING_MARGIN));
            StateAtHeight { reader, height: height.min(newest.height) }
        }
    };
    let then: Option<Account> = records::record(state, &RecordName::Account(account))?;
    let balance = match &token {
        Some(token) => records::record::<Holding>(state, &RecordName::Holding(account, token.id.clone()))?
            .map_or(Decimal::default(), |holding| holding.amount()),
        None => Decimal::of(then.as_ref().map_or(0, |it| it.balance), decimals),
    };
    let mut stretch = Stretch { balance: balance.to_string(), ..Stretch::default() };
    if let Some(then) = &then {
        let entries = entries_of(state, then, token.as_ref().map(|it| &it.id), request.start())?;
        stretch.read(entries, &period, (request.items, decimals), Instant::now() + PAGE_TIME)?;
    }

    let Stretch { entries, balance, next } = stretch;
    let is_reached = next.is_none() || !entries.is_empty();
    let closing_balance = entries.first().map_or(&balance, |newest| &newest.shape.balance).clone();
    let names = of_accounts(shared, entries.iter().map(|entry| entry.shape.with.as_str()))?;
    let line =
        |BalanceEntry { shape, .. }| StatementLine { name: names.get(&shape.with).cloned(), entry: shape };
    let lines = entries.into_iter().map(line).collect();
    let List { data, head, link, paging } =
        Page::of(lines, next, &request).into_list(call, &request, period.closing.id);
    Ok(envelope::ok(&StatementPage {
        closing_balance: is_reached.then_some(closing_balance),
        closing_block: named(reader, period.closing.height)?,
        data,
        head,
        link,
        opening_balance: is_reached.then_some(balance),
        opening_block: period.opening,
        paging,
    }))
}

impl Period {
    fn of(shared: &ApiContext, call: &Call) -> ApiResult<Self> {
        // The links to later pages have `head`.
        let last: Option<BlockId> =
            call.query.get("to").or(call.query.get("head")).map(parse_id).transpose()?;
        let closing = shared.pin(last, ErrorKind::HeadNotFound)?;
        let from = call.query.get("from").unwrap_or("0");
        let first: u64 = from.parse().map_err(|_| ApiError::invalid_height(from))?;
        if first > closing.height + 1 {
            let reason = format!("It would begin with block {first}, and end with block {}.", closing.height);
            return Err(ApiError::with_reason(ErrorKind::PeriodInvalid, reason));
        }
        ensure_header_kept(&shared.api.reader, first.saturating_sub(1))?;
        let opening = first.checked_sub(1).map(|height| named(&shared.api.reader, height)).transpose()?;
        Ok(Self { opening, closing })
    }

    /// Before protocol 6, tokens moved without the events that a statement is made of.
    fn check_history_of_tokens(&self, reader: &Reader) -> ApiResult<()> {
        let (address, height) =
            (setting::address(setting::PROTOCOL), self.opening.map_or(0, |it| it.block_num.0));
        let stored = match reader.state(&address, height) {
            Err(ReadError::NoState { .. }) => match reader.revision(&address, height)? {
                Some(revision) => revision.value,
                // The setting is older than the node's base, unless it has changed since the period began.
                None if reader.revision(&address, reader.head().height)?.is_none() => {
                    reader.state_at_head(&address)?
                }
                None => None,
            },
            stored => stored?,
        };
        match Protocol::read(stored.as_deref()) {
            Ok(protocol) if !protocol.has(Rule::TokenHistory) => Err(ApiError::with_reason(
                ErrorKind::TokenHistoryUnsupported,
                ", and the period begins before the members voted for it.",
            )),
            _ => Ok(()),
        }
    }
}

impl Stretch {
    /// Reads up to `most` changes of the period. Amounts have so many `decimals`.
    fn read(
        &mut self,
        entries: impl Iterator<Item = Result<BalanceEntry, ReadError>>,
        period: &Period,
        (most, decimals): (usize, u8),
        deadline: Instant,
    ) -> Result<(), ReadError> {
        let opening = period.opening.map(|block| block.block_num.0);
        let mut passed = 0;
        for entry in entries {
            let entry = match entry {
                Err(ReadError::Pruned { base, .. }) if Some(base) <= opening => break,
                entry => entry?,
            };
            let height = entry.shape.block_num.0;
            if Some(height) <= opening {
                self.balance = entry.shape.balance;
                break;
            }
            // The first change is always read, so that every page makes progress.
            let is_late = self.entries.len() + passed > 0 && Instant::now() >= deadline;
            if is_late || self.entries.len() >= most || passed >= PASSED_PER_PAGE {
                self.next = Some(entry.position());
                break;
            }
            self.balance = balance_before(&entry, decimals)?;
            if height > period.closing.height {
                passed += 1;
            } else {
                self.entries.push(entry);
            }
        }
        Ok(())
    }
}

fn balance_before(BalanceEntry { shape, .. }: &BalanceEntry, decimals: u8) -> Result<String, ReadError> {
    let units =
        |text: &str| text.parse::<Decimal>().and_then(|it| it.units(decimals)).map_err(records::damaged);
    let after = units(&shape.balance)?;
    let before = match shape.change.strip_prefix('-') {
        Some(paid) => after.saturating_add(units(paid)?),
        None => after.saturating_sub(units(shape.change.trim_start_matches('+'))?),
    };
    Ok(Decimal::of(before, decimals).to_string())
}

fn named(reader: &Reader, height: u64) -> Result<NamedBlock, ReadError> {
    let header = header_at(reader, height)?;
    Ok(NamedBlock { block_num: U64(height), id: header.id(), time_ms: U64(header.time_ms) })
}

#[cfg(test)]
mod tests {
    use ledger_types::TransactionId;

    use super::{BalanceEntry, BlockId, Instant, PAGE_TIME, Period, Pin, Stretch, U64};

    /// An account receives one coin in each block.
    fn entry(height: u8) -> BalanceEntry {
        let shape = dgt_api_types::BalanceChange {
            balance: height.to_string(),
            block_num: U64(height.into()),
            change: "1".to_owned(),
            hold: None,
            invoice: None,
            item: None,
            run: None,
            tid: None,
            time_ms: U64(0),
            token: None,
            transaction_id: TransactionId([height; 64]),
            verb: "release".to_owned(),
            with: String::new(),
        };
        BalanceEntry { shape, newer: 0 }
    }

    #[test]
    fn a_statement_that_runs_out_of_time_makes_progress_and_links_to_the_rest() {
        let read = |height, deadline| {
            let period = Period { opening: None, closing: Pin { id: BlockId([0; 64]), height } };
            let mut stretch = Stretch::default();
            stretch.read([3, 2, 1].map(entry).map(Ok).into_iter(), &period, (9, 0), deadline).unwrap();
            (stretch.entries.len(), stretch.balance, stretch.next)
        };
        let second = Some(TransactionId([2; 64]).to_string());
        assert_eq!(read(3, Instant::now() + PAGE_TIME), (3, "0".to_owned(), None));
        assert_eq!(read(3, Instant::now()), (1, "2".to_owned(), second.clone()));
        assert_eq!(read(1, Instant::now()), (0, "2".to_owned(), second));
    }
}
