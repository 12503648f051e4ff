use dgt_contract_sdk::dec::{self, Account, Amount, Hold, Limits};
use dgt_contract_sdk::{Host as _, Key, Receipt, Result, TestHost, json};

use super::{Credit, apply};

const EXPIRES: u64 = 60_000;

/// A ledger at the time 0, with alpha's treasurer, and the accounts of that role and of the contract.
fn ledger() -> (TestHost, Key, [Account; 2]) {
    let mut host = TestHost::new(apply);
    host.set_time_ms(0);
    let alpha = host.add_member("alpha");
    let officer = host.enrol(&alpha, "officer", &["treasurer"]);
    let keys = [TestHost::role_key(&alpha, "treasurer"), host.contract_key()];
    let accounts = keys.map(|key| Account::of(&host, &key));
    (host, officer, accounts)
}

fn account(host: &TestHost, name: &str) -> Account {
    Account::of(host, &TestHost::key(name))
}

#[track_caller]
fn open(host: &mut TestHost, officer: &Key) -> Result<Receipt> {
    let [beta, bank] = ["beta", "bank"].map(|name| account(host, name));
    let terms = json!({"id": "L1", "amount": "250", "beneficiary": beta, "examiner": bank, "seconds": 60});
    host.send_as(officer, "treasurer", json!({"open": terms}))
}

#[track_caller]
fn present(host: &mut TestHost, name: &str) -> Result<Receipt> {
    host.send(&TestHost::key(name), json!({"present": {"id": "L1", "documents": "B/L 7"}}))
}

#[track_caller]
fn refund(host: &mut TestHost) -> Result<Receipt> {
    host.send(&TestHost::key("anybody"), json!({"refund": {"id": "L1"}}))
}

#[test]
fn only_the_whole_amount_from_the_signer_to_the_contract_is_cover() {
    let (mut host, officer, [role, own]) = ledger();
    host.add_hold("L1", &Account::of(&host, &officer), &own, "250");
    assert!(open(&mut host, &officer).unwrap_err().message().starts_with("There is no hold L1"));
    host.add_hold("L1", &role, &account(&host, "beta"), "250");
    assert!(open(&mut host, &officer).unwrap_err().message().starts_with("There is no hold L1"));
    host.set_hold("L1", &role, &Hold { payee: own.clone(), arbiter: None, amount: 250.into(), until_ms: 1 });
    assert_eq!(open(&mut host, &officer).unwrap_err(), "The contract may not release the hold L1");
    host.add_hold("L1", &role, &own, "0.01");
    assert_eq!(open(&mut host, &officer).unwrap_err(), "L1 needs a cover of 250, not 0.01");
    assert!(Credit::get(&host, "L1").unwrap().is_none());

    host.add_hold("L1", &role, &own, "250");
    open(&mut host, &officer).unwrap();
    assert_eq!((host.balance(&own), dec::hold(&host, "L1", &role)), (Amount::from(250), Ok(None)));
    assert_eq!(open(&mut host, &officer).unwrap_err(), "L1 already exists");
}

#[test]
fn the_examiner_pays_once_and_only_in_time() {
    let (mut host, officer, [role, own]) = ledger();
    host.add_hold("L1", &role, &own, "250");
    open(&mut host, &officer).unwrap();
    host.set_time_ms(EXPIRES - 1);
    assert_eq!(refund(&mut host).unwrap_err(), "L1 has not expired");
    assert_eq!(present(&mut host, "beta").unwrap_err(), "Only its examiner can present L1");
    present(&mut host, "bank").unwrap();
    assert_eq!(host.balance(&account(&host, "beta")), Amount::from(250));
    assert_eq!(present(&mut host, "bank").unwrap_err(), "L1 is settled");
    host.set_time_ms(EXPIRES);
    assert_eq!(refund(&mut host).unwrap_err(), "L1 is settled");
}

#[test]
fn an_expired_credit_goes_back_to_the_role_once() {
    let (mut host, officer, [role, own]) = ledger();
    host.add_hold("L1", &role, &own, "250");
    open(&mut host, &officer).unwrap();
    host.remove_user(&officer);
    host.set_time_ms(EXPIRES);
    assert_eq!(present(&mut host, "bank").unwrap_err(), "L1 has expired");
    refund(&mut host).unwrap();
    assert_eq!(host.balance(&role), Amount::from(250));
    assert_eq!(refund(&mut host).unwrap_err(), "L1 is settled");
}

#[test]
fn a_shared_account_opens_only_the_credit_that_its_owners_have_approved() {
    let (mut host, officer, [role, own]) = ledger();
    let [maker, checker, beta, bank] = ["maker", "checker", "beta", "bank"].map(|name| account(&host, name));
    host.set_owners(&role, 2, &[maker, checker]);
    host.add_hold("L1", &role, &own, "250");
    assert!(open(&mut host, &officer).unwrap_err().message().starts_with("The signer alone cannot spend"));

    let call = |beneficiary: &Account| {
        json!({"open": {
            "id": "L1", "amount": "250", "applicant": role, "beneficiary": beneficiary, "examiner": bank, "seconds": 60,
        }})
    };
    host.add_hold_for_call(&role, "250", call(&beta));
    let diverted = host.send_as(&officer, "treasurer", call(&Account::of(&host, &officer)));
    assert!(diverted.unwrap_err().message().contains("approved no coins for exactly this call"));
    host.send(&TestHost::key("checker"), call(&beta)).unwrap();
    host.set_time_ms(EXPIRES);
    refund(&mut host).unwrap();
    assert_eq!(host.balance(&role), Amount::from(250));
}

#[test]
fn a_credit_that_could_not_be_paid_out_is_not_opened() {
    let (mut host, officer, [role, own]) = ledger();
    host.add_hold("L1", &role, &own, "250");
    let free = Limits::default();
    for limits in [Limits { limit: Some(249.into()), ..free }, Limits { spend_period: 1, ..free }] {
        host.set_limits(&own, limits);
        assert!(
            open(&mut host, &officer)
                .unwrap_err()
                .message()
                .starts_with("The contract could not pay out 250")
        );
    }
    host.set_limits(&own, Limits { limit: Some(250.into()), ..free });
    open(&mut host, &officer).unwrap();
    present(&mut host, "bank").unwrap();
    assert_eq!(host.balance(&account(&host, "beta")), Amount::from(250));
}
