use dgt_contract_sdk::{Key, Receipt, Result, TestHost, json};

use super::{Asset, apply};

const NO_ISSUER: &str = "Only an issuer can create assets";
const NO_TRADER: &str = "Only a trader of its owner can transfer A1";

/// A ledger with the members alpha and beta, on which alpha owns A1.
fn ledger() -> (TestHost, Key, Key) {
    let mut host = TestHost::new(apply);
    let (alpha, beta) = (host.add_member("alpha"), host.add_member("beta"));
    let issuer = host.enrol(&alpha, "plant", &["issuer"]);
    create(&mut host, &issuer, "A1").unwrap();
    (host, alpha, beta)
}

#[track_caller]
fn create(host: &mut TestHost, signer: &Key, id: &str) -> Result<Receipt> {
    host.send(signer, json!({"create": {"id": id, "description": "Lathe"}}))
}

#[track_caller]
fn transfer(host: &mut TestHost, signer: &Key, to: &Key) -> Result<Receipt> {
    host.send(signer, json!({"transfer": {"id": "A1", "to": to}}))
}

fn owner(host: &TestHost, id: &str) -> Key {
    Asset::get(host, id).unwrap().unwrap().owner
}

#[test]
fn an_issuer_creates_new_assets_for_its_company() {
    let (mut host, _, beta) = ledger();
    let (issuer, trader) = (host.enrol(&beta, "plant", &["issuer"]), host.enrol(&beta, "desk", &["trader"]));
    assert_eq!(create(&mut host, &TestHost::key("stranger"), "B1").unwrap_err(), NO_ISSUER);
    assert_eq!(create(&mut host, &trader, "B1").unwrap_err(), NO_ISSUER);
    assert_eq!(create(&mut host, &issuer, "A1").unwrap_err(), "A1 already exists");
    create(&mut host, &issuer, "B1").unwrap();
    assert_eq!(owner(&host, "B1"), beta);
}

#[test]
fn a_transfer_needs_both_the_company_and_the_role() {
    let (mut host, alpha, beta) = ledger();
    let [trader, removed] = ["desk", "old-desk"].map(|label| host.enrol(&alpha, label, &["trader"]));
    host.remove_user(&removed);
    for signer in [host.enrol(&beta, "desk", &["trader"]), host.enrol(&alpha, "shop", &["issuer"]), removed] {
        assert_eq!(transfer(&mut host, &signer, &beta).unwrap_err(), NO_TRADER);
    }
    let receipt = transfer(&mut host, &trader, &beta).unwrap();
    assert_eq!(receipt.events[0].attribute("from"), Some(alpha.as_str()));
    assert_eq!(owner(&host, "A1"), beta);
    assert_eq!(transfer(&mut host, &trader, &alpha).unwrap_err(), NO_TRADER);
}

#[test]
fn only_a_company_can_receive() {
    let (mut host, alpha, beta) = ledger();
    let trader = host.enrol(&alpha, "desk", &["trader"]);
    for to in [TestHost::key("mistyped"), host.enrol(&beta, "desk", &["trader"])] {
        let error = transfer(&mut host, &trader, &to).unwrap_err();
        assert_eq!(error.message(), format!("{to} is not a member's id"));
    }
}
