//! Tests how the dashboard finds a transfer id, and shows what has become of it.

use tests::client::Client;
use tests::money::{Payer, emission, pay, payout};
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::dec::{AccountOptions, Command, Payload, Reuse, Signers, TransferRecord};
use txfamilies::sign_batch;

use crate::operate::dashboard::browser::Browser;

/// Markup, and what has a meaning in a URL.
const ODD_ID: &str = "<i>a/b +%2F&ä";
const SOME_PAYERS: &str = "Only the first 20 accounts were searched";

fn commit(client: &Client, signer: &Payer, payload: &Payload, reuse: Reuse) {
    client.commit(&sign_batch(&signer.key, &[payload.recorded_transaction(signer.account, reuse)]));
}

fn give(client: &Client, signer: &Payer, command: Command) {
    commit(client, signer, &Payload::new(command, now_ms()), Reuse::AfterAWeek);
}

fn order(payer: &Payer, id: &str, command: Command) -> Payload {
    Payload { by: Some(payer.account), tid: Some(id.parse().unwrap()), ..Payload::new(command, now_ms()) }
}

#[test]
#[ignore = "needs Chromium"]
fn the_search_finds_a_transfer_id() {
    let mut browser = Browser::start();
    let network = Testnet::start(1, 1);
    let client = network.client(0);
    let admin = Payer::voter_of(&network);
    let [shop, landlord] = [0, 1].map(Payer::numbered);
    give(client, &admin, emission(admin.account));
    give(client, &admin, payout(shop.account, 5_000));
    for (id, command) in [
        ("rent-may", pay(landlord.account, 120_050)),
        (ODD_ID, pay(landlord.account, 725)),
        ("rent-june", Command::Cancel),
    ] {
        commit(client, &shop, &order(&shop, id, command), Reuse::AfterAWeek);
    }

    browser.open(client.url());
    let found = format!("{}: done", shop.account);
    browser.search("rent-may").see(&format!("Transfer id {found} {SOME_PAYERS}"));
    browser.screenshots("transfer-search");
    browser.click(&found).see("Status done Executed pay 1200.5");
    browser.search(&format!("{} {ODD_ID}", shop.account)).see("Status done Executed pay 7.25");
    assert_eq!(browser.count("main i"), 0);
    browser.fill("[name=id]", "rent-june").see("Status cancelled Cancelled");
    for unknown in ["rent-july", &"ä".repeat(33)] {
        browser.search(unknown).see("Not found");
        browser.see(SOME_PAYERS);
    }

    // The id is the payer's, also in the payee's history.
    browser.search(&format!("{} rent-may", landlord.account)).see("Status free It may have paid");
    browser.click("send, transfer id rent-may").see("Status done Executed pay 1200.5");
    browser.click("State").click("Transfer ids").see("not executed, id cancelled 20");
    browser.see(&format!("paid 7.25 to {}…", &landlord.account.to_string()[..10]));
    assert_eq!(browser.count("main i"), 0);
    browser.screenshots("transfer-records");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn an_order_with_once_is_pending_and_then_uses_its_id_for_ever() {
        let mut browser = Browser::start();
        let network = Testnet::start(1, 1);
        let client = network.client(0);
        let admin = Payer::voter_of(&network);
        let [firm, maker, checker, supplier] = [0, 1, 2, 3].map(Payer::numbered);
        let owners = Some(Signers { needed: 2, members: vec![maker.account, checker.account] });
        give(client, &admin, emission(admin.account));
        give(client, &firm, Command::Open { options: AccountOptions::default(), owners });
        give(client, &admin, payout(firm.account, 5_000));
        let invoice = order(&firm, ODD_ID, pay(supplier.account, 120_050));
        let record = format!("value/{}", TransferRecord::address(firm.account, &ODD_ID.parse().unwrap()));
        commit(client, &maker, &invoice, Reuse::Never);

        browser.open(client.url());
        browser.go(&record).see("Value not executed After block");
        browser.go(&format!("account/{}", firm.account)).see(&format!("{ODD_ID} approval 1 of 2"));
        browser
            .click(ODD_ID)
            .see(&format!("Status pending Pending pay 1200.5 to {}, once", supplier.account));
        assert_eq!(browser.count("main i"), 0);
        browser.screenshots("transfer-pending");

        commit(client, &checker, &invoice, Reuse::Never);
        browser.fill("[name=id]", ODD_ID).see("Free again never");
        assert_eq!(browser.eval("probe.text().includes('Pending')"), false);
        browser.screenshots("transfer-done");
        browser.go("money").see(&format!("1,200.5 paid send, transfer id \"{ODD_ID}\", once"));
        browser.click("send, transfer id").see(", once Status Final");
        browser.go(&record).see(&format!(", once, paid 1,200.5 to {}", supplier.account));
        browser.click("Check").see("Consistent");
    }
}
