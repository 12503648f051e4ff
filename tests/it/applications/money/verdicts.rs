//! The node's verdict on an order, and a wallet at a node that gives none.

use dgt_client::api::{Base64, ErrorKind, Verdict};
use dgt_client::{Client, PaymentError, Request, Wallet};
use serde_json::{Value, json};
use tests::front::{response_with, serve};
use tests::load::{fresh, set};
use tests::money::{Payer, emission, pay, payout};
use tests::schema;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, AccountOptions, Command, ContractCall, Instruction, Order, Quantity, Reject, Reuse, Run,
    RunLine, Settlement, Signers, Ticket, TokenKind, Trade, TradeTerms,
};

use crate::applications::money::bank::ticket;

const HOUR_MS: u64 = 3_600_000;
const EIGHT_DAYS_MS: u64 = 8 * 24 * HOUR_MS;

/// A node at which Alice has 100 coins.
struct Ledger {
    network: Testnet,
    alice: Payer,
    bob: Payer,
    description: Value,
}

impl Ledger {
    fn on(network: Testnet) -> Self {
        let description = network.client(0).get("/openapi.json");
        let ledger = Self { network, alice: Payer::numbered(1), bob: Payer::numbered(2), description };
        let admin = Payer::voter_of(&ledger.network);
        ledger.commit(&admin, &Ticket::new(emission(admin.account), now_ms()), None);
        ledger.commit(&admin, &ticket("funds", payout(ledger.alice.account, 100)), None);
        ledger
    }

    /// Returns the id of the batch's last transaction.
    fn commit(&self, signer: &Payer, order: &Ticket, call: Option<UnsignedTransaction>) -> String {
        let batch = fresh(&signer.key, [order.transaction(signer.account)].into_iter().chain(call));
        self.network.commit(0, &batch);
        batch.transactions.last().unwrap().header_signature.clone()
    }

    fn post(&self, account: AccountId, body: &Value) -> Value {
        let client = Client::builder(self.network.client(0).url()).no_proxy().build().unwrap();
        let request = Request::post(format!("/dec/accounts/{account}/verdict"), body);
        serde_json::from_slice(&client.send(&request).unwrap().body).unwrap()
    }

    /// The data of the response, which must match its description.
    fn ask(&self, account: AccountId, body: &Value) -> Value {
        let mut response = self.post(account, body);
        assert!(response["data"].is_object(), "{body}: {response}");
        let operation = &self.description["paths"]["/dec/accounts/{account}/verdict"]["post"];
        let expected = &operation["responses"]["200"]["content"]["application/json"]["schema"];
        schema::check(&self.description, expected, &response, "verdict");
        response["data"].take()
    }

    /// The word for an order of Alice's own account.
    fn word(&self, order: &Ticket, more: &Value) -> Value {
        self.ask(self.alice.account, &question(&self.alice, order, more))["verdict"].take()
    }

    fn wallet_at(&self, url: &str) -> Wallet {
        Wallet::new(Client::builder(url).no_proxy().build().unwrap().signer(&self.alice.key).unwrap())
    }
}

fn question(signer: &Payer, order: &Ticket, more: &Value) -> Value {
    let transaction = order.transaction(signer.account);
    let mut body = more.clone();
    body["version"] = transaction.family_version.into();
    body["payload"] = json!(Base64(transaction.payload));
    body["signer"] = signer.account.to_string().into();
    body
}

fn once(order: Ticket) -> Ticket {
    Ticket { reuse: Reuse::Never, ..order }
}

fn after_eight_days(order: Ticket) -> Ticket {
    Ticket { timestamp_ms: order.timestamp_ms + EIGHT_DAYS_MS, ..order }
}

#[test]
fn the_node_says_what_a_transfer_id_means_for_an_order() {
    let ledger = Ledger::on(Testnet::start(1, 1));
    payments_are_compared_by_their_fields(&ledger);
    holds_are_compared_by_their_ends_and_calls(&ledger);
    offers_are_compared_while_they_are_open(&ledger);
    pending_orders_are_compared_with_their_approvals(&ledger);
    malformed_questions_are_refused(&ledger);
}

fn payments_are_compared_by_their_fields(ledger: &Ledger) {
    let (alice, bob, plain) = (&ledger.alice, ledger.bob.account, json!({}));
    let (rent, invoice) = (ticket("rent", pay(bob, 100)), once(ticket("invoice", pay(bob, 100))));
    let line = RunLine { to: bob, amount: 1.into(), tid: "line".parse().unwrap() };
    let run = ticket("run", Run::new(vec![line], 1, 1).unwrap());
    assert_eq!(ledger.word(&rent, &plain), "unused");
    let paid_by = ledger.commit(alice, &rent, None);
    for order in [&invoice, &run, &ticket("void", Reject::order()), &ticket("old", Reject::order().used())] {
        ledger.commit(alice, order, None);
    }
    for (order, word) in [
        (rent.clone(), "already_done"),
        (once(rent.clone()), "already_done"),
        (ticket("rent", pay(bob, 101)), "used"),
        (after_eight_days(once(rent.clone())), "lapsed"),
        (after_eight_days(once(ticket("rent", pay(bob, 101)))), "used"),
        (after_eight_days(invoice), "already_done"),
        (run, "already_done"),
        (ticket("line", pay(bob, 100)), "already_done"),
        (ticket("void", pay(bob, 100)), "cancelled"),
    ] {
        assert_eq!(ledger.word(&order, &plain), word, "{order:?}");
    }
    let repeat = ledger.ask(alice.account, &question(alice, &rent, &plain));
    let status = ledger.network.client(0).get(&format!("/dec/accounts/{}/transfer?id=rent", alice.account));
    assert_eq!(repeat["transfer"]["execution"], status["data"]["execution"]);
    assert_eq!(repeat["transfer"]["execution"]["transaction_id"], paid_by);

    let sealed = ledger.ask(alice.account, &question(alice, &ticket("old", pay(bob, 100)), &plain));
    assert_eq!(sealed["verdict"], Verdict::Unknown.name());
    assert_says(sealed["reason"].as_str().unwrap(), "sealed");
    let funds =
        question(&Payer::voter_of(&ledger.network), &ticket("funds", payout(alice.account, 100)), &plain);
    assert_eq!(ledger.ask(AccountId::POOLS, &funds)["verdict"], "already_done");
}

fn holds_are_compared_by_their_ends_and_calls(ledger: &Ledger) {
    let (alice, payee, plain) = (&ledger.alice, ledger.bob.account, json!({}));
    let (name, end_ms) = (|| "deposit".parse().unwrap(), now_ms() + HOUR_MS);
    let hold = |until_ms| {
        ticket("deposit", Order::Hold { name: name(), payee, amount: 5.into(), until_ms, arbiter: None })
    };
    let call = set("deposit", 1);
    let called_by = ledger.commit(alice, &hold(end_ms), Some(call.clone()));
    let payload = Base64(call.payload);
    let lasting = |hours: u64| json!({"lasts_ms": (hours * HOUR_MS).to_string()});
    for (until_ms, more, word) in [
        (end_ms, plain.clone(), "already_done"),
        (end_ms + 1, plain.clone(), "used"),
        (end_ms + 1, lasting(1), "already_done"),
        (end_ms + 2 * HOUR_MS, lasting(3), "used"),
        (end_ms, json!({"call": {"contract": "intkey", "payload": ""}}), "not_called"),
        (end_ms, json!({"call": {"contract": "intkey", "payload": payload, "version": "9.0"}}), "not_called"),
    ] {
        assert_eq!(ledger.word(&hold(until_ms), &more), word, "{more}");
    }
    let with_call = json!({"call": {"contract": "intkey", "payload": payload}});
    let repeat = ledger.ask(alice.account, &question(alice, &hold(end_ms), &with_call));
    assert_eq!([&repeat["verdict"], &repeat["call_transaction_id"]], ["already_done", called_by.as_str()]);

    let release = |tid, name, payee| {
        ticket(
            tid,
            Order::Settle { how: Settlement::Release, name, payer: alice.account, payee, made_by: None },
        )
    };
    let settlement = release("settlement", name(), payee);
    ledger.commit(alice, &settlement, None);
    assert_eq!(ledger.word(&settlement, &json!({"hold_amount": "5.0"})), "already_done");
    assert_eq!(ledger.word(&settlement, &json!({"hold_amount": "4"})), "used");

    let purchase = ContractCall { contract: "shop".into(), version: "1.0".into(), payload: b"buy".into() };
    let for_call = ticket("purchase", purchase.hold(5.into(), end_ms));
    ledger.commit(alice, &for_call, None);
    assert_eq!(ledger.word(&for_call, &plain), "held_without_call");
}

fn offers_are_compared_while_they_are_open(ledger: &Ledger) {
    let (alice, plain, until_ms) = (&ledger.alice, json!({}), now_ms() + HOUR_MS);
    let (token, quantity) = (|| "GOLD".parse().unwrap(), || Quantity::Amount(1.into()));
    let define = Order::TokenDefine { token: token(), kind: TokenKind::Fungible { decimals: 0 }, cap: None };
    let mint = Order::TokenMint { token: token(), to: alice.account, quantity: quantity() };
    let offer = |price: u64| {
        let terms = TradeTerms { token: token(), quantity: quantity(), price: price.into() };
        ticket("sale", Trade::Offer { buyer: ledger.bob.account, terms, until_ms })
    };
    for order in [ticket("define", define), ticket("mint", mint), offer(3)] {
        ledger.commit(alice, &order, None);
    }
    assert_eq!(ledger.word(&offer(3), &plain), "still_offered");
    assert_eq!(ledger.word(&offer(4), &plain), "other_offer");
}

fn pending_orders_are_compared_with_their_approvals(ledger: &Ledger) {
    let (maker, checker, firm) = (&ledger.alice, &ledger.bob, Payer::numbered(0));
    let owners = Some(Signers { needed: 2, members: [maker.account, checker.account].into() });
    let open = Command::Open { options: AccountOptions::default(), owners };
    ledger.commit(&firm, &Ticket::new(open, now_ms()), None);
    ledger.commit(maker, &ticket("capital", pay(firm.account, 1_000)), None);
    let bill = |cents| Ticket { by: Some(firm.account), ..ticket("bill", pay(checker.account, cents)) };
    ledger.commit(maker, &bill(100), None);
    let (repeated, unfunded) = (Some("already_approved"), Some("insufficient_funds"));
    for (signer, order, code, expected) in [
        (maker, bill(100), repeated, json!(["approved", true, true])),
        (maker, once(bill(100)), None, json!(["pending", true, false])),
        (maker, bill(101), Some("transfer_id_pending"), json!(["pending", false, false])),
        (checker, bill(100), None, json!(["pending", true, false])),
        (checker, bill(100), unfunded, json!(["blocked", true, false])),
        (maker, bill(100), unfunded, json!(["blocked", true, true])),
    ] {
        let found = ledger.ask(firm.account, &question(signer, &order, &json!({"rejection_code": code})));
        assert_eq!(json!([found["verdict"], found["same_order"], found["approved"]]), expected, "{order:?}");
    }
}

fn malformed_questions_are_refused(ledger: &Ledger) {
    let (alice, bob) = (&ledger.alice, ledger.bob.account);
    let rent = ticket("rent", pay(bob, 100));
    let of_order = |order: &Ticket| question(alice, order, &json!({}));
    let with = |field: &str, value: &str| {
        let mut body = of_order(&rent);
        body[field] = value.into();
        body
    };
    for (body, reason) in [
        (json!({}), "missing field"),
        (with("lasts", "1"), "unknown field"),
        (with("payload", "AAAA"), "the payload is not valid"),
        (with("version", "2.0"), "the payload is not valid"),
        (with("signer", "alice"), "the signer must be an account"),
        (with("hold_amount", "ten"), "hold_amount must be an amount"),
        (of_order(&Ticket { tid: None, ..rent.clone() }), "no transfer id"),
        (of_order(&Ticket { by: Some(bob), ..rent.clone() }), "not an order of this account"),
        (of_order(&ticket("rent", Instruction::from(Command::Cancel))), "a cancellation has no verdict"),
    ] {
        let error = ledger.post(alice.account, &body)["error"].take();
        assert_eq!(error["code"], ErrorKind::VerdictRequestInvalid.code(), "{body}: {error}");
        assert_says(error["message"].as_str().unwrap(), reason);
    }
}

/// First attempts and withdrawals need no verdict.
fn assert_only_retries_are_unknown(ledger: &Ledger, url: &str) {
    let wallet = ledger.wallet_at(url);
    let pay_bob = |coins: u64, tid| wallet.pay(ledger.bob.account, coins.into(), tid);
    assert!(!pay_bob(10, "invoice").unwrap().is_repeat);
    for coins in [10, 11] {
        let error = pay_bob(coins, "invoice").unwrap_err();
        assert!(matches!(error, PaymentError::Unknown { .. }), "{error:?}");
        let advice = "cannot say what this retry means; upgrade that node to 0.7.0, or ask another";
        assert_says(&error.to_string(), &format!("{url} {advice}"));
    }
    assert!(matches!(pay_bob(1_000, "too much"), Err(PaymentError::Rejected { .. })));
    assert!(matches!(wallet.withdraw("invoice"), Err(PaymentError::AlreadyPaid(_))));
    assert_eq!(wallet.balance().unwrap().to_string(), "90");
}

#[test]
fn a_rejected_retry_is_unknown_at_a_node_without_verdicts() {
    let ledger = Ledger::on(Testnet::start(1, 1));
    let node = ledger.network.client(0).url().to_owned();
    let without_verdicts = serve(move |request| {
        if request.target().contains("/verdict") {
            response_with("404 Not Found", "404: Not Found")
        } else {
            request.pass_to(&node)
        }
    });
    assert_only_retries_are_unknown(&ledger, &without_verdicts);

    let urls = [without_verdicts.as_str(), ledger.network.client(0).url()];
    let with_both = Client::builder(urls[0]).fallback(urls[1]).no_proxy().build().unwrap();
    let wallet = Wallet::new(with_both.signer(&ledger.alice.key).unwrap());
    assert!(wallet.pay(ledger.bob.account, 10.into(), "invoice").unwrap().is_repeat);
}

mod long {
    use tests::released::PREVIOUS;

    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn a_rejected_retry_is_unknown_at_a_released_node() {
        let mut network = Testnet::create_by(&PREVIOUS.dgt(), 1, 1);
        network.run_under(0, PREVIOUS.instead());
        network.start_all();
        network.wait_ready();
        let ledger = Ledger::on(network);
        assert_only_retries_are_unknown(&ledger, ledger.network.client(0).url());
    }
}
