use dgt_contract_sdk::{TestHost, json};

use super::{Wallet, apply, wallet};

#[test]
fn a_transfer_moves_tokens() {
    let mut host = TestHost::new(apply);
    let (payer, payee) = (TestHost::key("payer"), TestHost::key("payee"));

    host.send(&payer, json!({"transfer": {"to": payee, "amount": 25}})).unwrap();

    assert_eq!(Wallet::get(&host, &payer).unwrap().unwrap().balance, 999_975);
    let receipt = host.send(&payer, json!({"balance": {"of": payee}})).unwrap();
    assert_eq!(receipt.answer::<u64>(), 1_000_025);
}

#[test]
fn nobody_pays_more_than_they_have() {
    let mut host = TestHost::new(apply);
    let (payer, payee) = (TestHost::key("payer"), TestHost::key("payee"));
    Wallet { balance: 10, ..wallet(&host, payer.clone()).unwrap() }.put(&mut host).unwrap();

    let result = host.send(&payer, json!({"transfer": {"to": payee, "amount": 11}}));

    assert_eq!(result.unwrap_err(), "The signer has only 10");
}

#[test]
fn paying_oneself_creates_nothing() {
    let mut host = TestHost::new(apply);
    let payer = TestHost::key("payer");

    host.send(&payer, json!({"transfer": {"to": payer, "amount": 25}})).unwrap();

    assert_eq!(wallet(&host, payer).unwrap().balance, 1_000_000);
}
