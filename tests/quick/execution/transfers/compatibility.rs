//! Older protocols give the blocks that they always gave (D5), and what fitted their limits fits those of protocol 6.

use ledger_types::limits::{EVENTS_PER_TRANSACTION, STATE_CHANGES};
use ledger_types::proto::client::Batch;
use ledger_types::receipt::Receipt;
use ledger_types::setting::PROTOCOL;
use ledger_types::{TransactionId, transfer};
use tests::load::set;
use tests::user::assert_says;
use txfamilies::container::{self, Column, ColumnType, Identifier, TableOptions, TableSchema, Value, Verb};
use txfamilies::dec::{Order, Payload, Quantity, TokenId, TokenKind};

use super::bank::{Bank, CONTRACT, account, call};

/// A payment changes the accounts of the payer and the payee, with an event for each.
const ACCOUNTS_PER_PAYMENT: usize = 2;

struct ContractRun {
    fuel: u64,
    /// The receipt without the record, or the message of the rejection.
    verdict: Result<Receipt, String>,
}

/// Deploys a contract that emits events and then pays with an id. Calls it with and without a vote for protocol 6, and
/// asserts that this makes no difference.
fn run_under_both_protocols(allowance: u64, events: usize) -> ContractRun {
    let emit = format!("[{events} ~(call $emit %abc %nothing %nothing)]");
    let [before, after] = ["another.setting", PROTOCOL].map(|setting| {
        let bank = Bank::under(5);
        bank.deploy(&[("allowance", &allowance.to_string()), ("first", &emit)]).unwrap();
        bank.set(setting, "6");
        let batch = bank.sign("alice", [call(&bank.listed_payment(CONTRACT, "rent").payload)]);
        let id: TransactionId = batch.transactions[0].header_signature.parse().unwrap();
        let verdict = bank.decide(&batch).map(|()| {
            assert_eq!(bank.record(CONTRACT, "rent").is_some(), setting == PROTOCOL);
            let mut receipt = bank.chain.reader().receipt(&id).unwrap().unwrap();
            receipt.state_changes.retain(|change| !transfer::is_exempt(&change.address));
            receipt
        });
        ContractRun { fuel: bank.families.take_notes().runs[&id].fuel, verdict }
    });
    assert_eq!(after.fuel, before.fuel);
    assert_eq!(after.verdict, before.verdict);
    after
}

#[test]
fn a_deployed_contract_at_its_limits_of_fuel_and_events_keeps_its_results() {
    let ample_fuel = 20_000_000;
    let most_events = EVENTS_PER_TRANSACTION - ACCOUNTS_PER_PAYMENT;
    let needed_fuel = run_under_both_protocols(ample_fuel, most_events).fuel;
    let verdict = |fuel, events| run_under_both_protocols(fuel, events).verdict;
    assert_eq!(verdict(needed_fuel, most_events).unwrap().events.len(), EVENTS_PER_TRANSACTION);
    assert_says(&verdict(needed_fuel - 1, most_events).unwrap_err(), "ran out of fuel");
    assert_says(&verdict(ample_fuel, most_events + 1).unwrap_err(), "the number of events");
}

#[test]
fn a_deployed_contract_that_moves_tokens_needs_no_more_fuel_or_events() {
    let emit = format!("[{EVENTS_PER_TRANSACTION} ~(call $emit %abc %nothing %nothing)]");
    let [before, after] = ["another.setting", PROTOCOL].map(|setting| {
        let bank = Bank::under(5);
        let (token, quantity) = ("BOND".parse::<TokenId>().unwrap(), Quantity::Amount(5.into()));
        let issue = [
            Order::TokenDefine { token: token.clone(), kind: TokenKind::Fungible { decimals: 0 }, cap: None },
            Order::TokenMint { token: token.clone(), to: account(CONTRACT), quantity: quantity.clone() },
        ];
        let now_ms = bank.chain.header().time_ms;
        bank.commit("alice", issue.map(|order| Payload::new(order, now_ms).transaction(account("alice"))));
        bank.deploy(&[("first", &emit)]).unwrap();
        bank.set(setting, "6");
        let delivery = Order::TokenTransfer { token, to: account("bob"), quantity, price: None };
        let batch = bank.sign("alice", [call(&Payload::new(delivery, now_ms).encode(account(CONTRACT)))]);
        assert_eq!(bank.decide(&batch), Ok(()));
        let id: TransactionId = batch.transactions[0].header_signature.parse().unwrap();
        (
            bank.families.take_notes().runs[&id].fuel,
            bank.chain.reader().receipt(&id).unwrap().unwrap().events.len(),
        )
    });
    assert_eq!(after, (before.0, EVENTS_PER_TRANSACTION + 2));
}

fn numbers() -> Identifier {
    "numbers".parse().unwrap()
}

/// A batch that pays with this id, and puts so many rows that it has `changes` besides the record.
fn payment_among(bank: &Bank, tid: &str, changes: usize) -> Batch {
    let rows =
        Vec::from_iter((0..).map(|key| vec![Value::Integer(key)]).take(changes - ACCOUNTS_PER_PAYMENT));
    let puts = rows.chunks(1_000).map(|some| container::Payload::new(numbers(), Verb::Put(some.to_vec())));
    bank.sign("alice", puts.map(|put| put.transaction()).chain([bank.listed_payment("alice", tid)]))
}

#[test]
#[ignore = "slow"]
fn a_record_counts_towards_the_limit_of_the_block_but_not_of_the_batch() {
    let schema = TableSchema::new(vec![Column::new(numbers(), ColumnType::Long)], &[numbers()]).unwrap();
    let creation = container::Payload::new(numbers(), Verb::Create(schema, TableOptions::default()));
    for protocol in [5, 6] {
        let mut bank = Bank::under(protocol);
        bank.commit("alice", [creation.transaction()]);
        let too_much = bank.decide(&payment_among(&bank, "rent", STATE_CHANGES + 1));
        assert_eq!(too_much.unwrap_err(), "The batch makes more than 10000 state changes");
        assert_eq!(bank.decide(&payment_among(&bank, "rent", STATE_CHANGES)), Ok(()));

        let almost_full = payment_among(&bank, "fee", STATE_CHANGES - 1);
        let next = bank.sign("carol", [set("next", 1)]);
        bank.chain.commit(&[almost_full, next.clone()]);
        assert_eq!(bank.paid(), 2);
        assert_eq!(bank.chain.is_committed(&next), protocol == 5);
    }
}
