//! Tests that every page tells a payment from an approval and a rejection, and names the parties safely.

use serde_json::json;
use tests::client::{Client, Outcome};
use tests::load::signed;
use tests::money::{Payer, emission, pay, payout};
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, AccountOptions, Command, Payload, RecordName, Signers};
use txfamilies::sign_batch;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proxy::{Proxy, Reply};
use crate::operate::dashboard::sample::wallet;

const APPROVAL: &str = "approval 1 of 2, nothing paid";
const TID: &str = "<i>S1";

/// Returns the ids of the transaction and its batch.
fn commit(client: &Client, signer: &Payer, payload: &Payload, nonce: &str) -> [String; 2] {
    let batch = sign_batch(&signer.key, &[payload.transaction(signer.account).with_nonce(nonce)]);
    client.commit(&batch);
    [batch.transactions[0].header_signature.clone(), batch.header_signature]
}

fn short(account: AccountId) -> String {
    let id = account.to_string();
    format!("{}…{}", &id[..8], &id[40..])
}

#[test]
#[ignore = "needs Chromium"]
fn an_approval_a_payment_and_a_rejection_never_look_alike() {
    let mut browser = Browser::start();
    let network = Testnet::start(1, 1);
    let client = network.client(0);
    let admin = Payer::voter_of(&network);
    let [firm, first, second, alice, mallory] = [0, 1, 2, 3, 4].map(Payer::numbered);
    let give = |signer, command, nonce: &str| commit(client, signer, &Payload::new(command, now_ms()), nonce);
    give(&admin, emission(admin.account), "");
    let owners = Some(Signers { needed: 2, members: vec![first.account, second.account] });
    give(&firm, Command::Open { options: AccountOptions::default(), owners }, "");
    give(&admin, payout(firm.account, 5_000), "");
    for (name, published, owner) in [("alice", "alice", &alice), ("firm", "", &firm), ("m", "bank", &mallory)]
    {
        let alias = Command::Alias { alias: AccountId::of_text(name), account: Some(owner.account) };
        give(&admin, alias, &format!("1:alias={published}"));
    }
    let order = Payload {
        by: Some(firm.account),
        tid: Some(TID.parse().unwrap()),
        ..Payload::new(pay(alice.account, 120_050), now_ms())
    };
    let [approval, batch] = commit(client, &first, &order, "");
    let [payment, _] = commit(client, &second, &order, "");
    let overdraft = sign_batch(&alice.key, &[alice.gives(pay(firm.account, 999_999)).1]);
    assert!(matches!(client.decide(&overdraft), Outcome::Invalid { .. }));
    let height = client.head().height;

    browser.open(client.url());
    let parties = format!("{} alice {} 1,200.5", short(firm.account), short(alice.account));
    let [pending, paid] = [APPROVAL, "paid"].map(|it| format!("{parties} {it} send, transfer id \"{TID}\""));
    for page in
        ["transactions".into(), "money".into(), format!("block/{}", height - 2), format!("batch/{batch}")]
    {
        browser.go(&page).see("Time From To Amount Outcome Action");
        browser.see(&pending);
        browser.screenshots(&format!("outcomes-{}", page.split('/').next().unwrap()));
    }
    browser.click("Check").see(&format!("Outcome {APPROVAL}"));
    browser.go(&format!("block/{height}")).see("rejected, nothing done");
    browser.go(&format!("batch/{}", overdraft.header_signature)).see("rejected, nothing done");
    browser.go(&format!("account/{}", alice.account)).see(&format!("{parties} paid 1,200.5 send"));
    browser.screenshots("outcomes-account");
    browser.go(&format!("value/{}", RecordName::Account(firm.account).address()));
    browser.see(&format!("{APPROVAL}: send 1200.5"));

    browser.eval("performance.clearResourceTimings()");
    browser.go("transactions").see(&paid);
    // The page does not wait for names, so their request may still be open.
    let requests =
        "performance.getEntriesByType('resource').filter(it => !it.name.includes('/names?')).length";
    assert_eq!(browser.eval(requests), 3);
    assert_eq!(browser.count("main i"), 0);
    // The nonce claims the name "bank", which does not have the alias's hash.
    assert_eq!(browser.eval("probe.text().includes('bank')"), false);
    browser.search("firm").see("Balance 3,799.5");
    browser.go("transactions").see(&format!("firm {pending}"));

    for (name, id, outcome) in [("approval", &approval, APPROVAL), ("payment", &payment, "paid")] {
        browser.go(&format!("transaction/{id}")).see(&format!("Details Outcome {outcome} From firm"));
        browser.see("send.val \"1200.5\"");
        for button in ["Check", "Check payload"] {
            browser.click(button).see(&format!("to prove it Outcome {outcome} "));
        }
        browser.screenshots(&format!("outcomes-{name}"));
    }
    let mut proof = client.get(&format!("/transactions/{approval}/proof"));
    browser.go("check").choose_file(proof.to_string().as_bytes()).see("Outcome outcome not proven");
    proof["receipt"] = client.get(&format!("/receipts/{approval}/proof"))["data"].take();
    browser.choose_file(proof.to_string().as_bytes()).see(&format!("Outcome {APPROVAL}"));
    browser.screenshots("outcomes-check");
    let swapped = json!({"data": proof["receipt"], "receipt": proof["data"]});
    browser.choose_file(swapped.to_string().as_bytes()).see("Invalid. The proof belongs to another");

    let aliases = client.get(&format!("/dec/aliases?account={}", mallory.account))["data"].take();
    let id = AccountId::of_text("m").to_string();
    assert_eq!(aliases, json!([{"account": mallory.account.to_string(), "id": id, "name": null}]));
    for name in [format!("<img src=x> {}", short(alice.account)), "\u{430}lice\u{202e}".into()] {
        let alias = Command::Alias { alias: AccountId::of_text(&name), account: Some(mallory.account) };
        give(&admin, alias, &format!("1:alias={name}"));
    }
    give(&alice, pay(mallory.account, 1), "");
    client.commit(&signed(&[wallet("sale pool", 1)]));
    browser.go(&format!("account/{}", mallory.account)).see(r#""\u{430}lice\u{202e}""#);
    browser.go("transactions").see(&format!(
        "\"<img src=x> {}\" {}",
        short(alice.account),
        short(mallory.account)
    ));
    browser.see("\"sale pool\" 1 bgt done");
    assert_eq!(browser.count("main img"), 0);
    browser.screenshots("outcomes-hostile");

    // A node that passes the approval off as a payment is caught.
    let proxy = Proxy::to(client.url());
    let mut receipts = client.get(&format!("/receipts?id={approval}"));
    receipts["data"][0]["events"] = json!([]);
    proxy.answer("/receipts", Reply::Json(receipts));
    browser.open(&proxy.url);
    browser.go(&format!("transaction/{approval}")).click("Check").see("Invalid. The proof does not match");
}
