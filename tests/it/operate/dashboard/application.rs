//! Tests how the dashboard shows an application: a role's money and rows, a contract's payments, and an upgrade.

use ledger_types::acting::role_key;
use ledger_types::contract::{self, Callee, Contract};
use tests::load::{fresh, signed};
use tests::money::{Payer, emission, pay, payout};
use tests::notes::{NOTES, call, define, definition, module, store};
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, Payload};

use crate::operate::dashboard::browser::Browser;

const COLUMNS: &str = "id LONG PRIMARY KEY, applicant STRING, issuer STRING, officer STRING, beneficiary STRING, \
    amount LONG, currency STRING, state STRING, goods STRING, documents STRING, escrow STRING, days LONG, fee LONG, \
    port STRING";

#[test]
#[ignore = "needs Chromium"]
fn a_vote_on_an_admin_key_shows_the_votes_that_it_needs() {
    let mut browser = Browser::start();
    let network = Testnet::start(1, 1);
    network.user_of(0).ok(&format!(
        r#"
        key() {{ sed 's/.*://' $1.pub; }}
        ADMIN={}
        dgt keygen beta --key-dir .
        dgt keygen gamma --key-dir .
        dgt member set alpha --no-nodes --key $ADMIN
        dgt member replace-key --open --key $ADMIN
        dgt proposal create sawtooth.settings.vote.authorized_keys={},$(key beta),$(key gamma) --key $ADMIN
        eval "$(dgt member replace-key second.priv --lost alpha) --key beta.priv"
        "#,
        network.path().join("keys/admin.priv").display(),
        Payer::voter_of(&network).key.public_key()
    ));
    browser.open(network.client(0).url());
    // The threshold is 1, but a replacement takes at least two votes.
    browser.go("state").until("/replace the admin key of .* 1 of 2 votes.*accepts/.test(probe.text())");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn tables_and_accounts_have_names_and_a_contract_shows_its_payments_and_its_upgrade() {
        let mut browser = Browser::start();
        let network = Testnet::start(1, 1);
        let (client, user, admin) = (network.client(0), network.user_of(0), Payer::voter_of(&network));
        let code = module(include_str!("../../applications/contracts/relay.wat"));
        let relay = Contract { calls: Callee::ALL.into(), ..definition("credit", &code) };
        store(&network, &code);
        store(&network, &module(NOTES));
        define(&network, "credit", &relay);
        let (id, escrow) = (admin.key.public_key(), contract::signer("credit"));
        let role = role_key(&id, "treasurer");
        let [escrow_account, role_account] = [escrow, role].map(|key| AccountId::of_key(&key));
        let commands = [emission(admin.account), payout(escrow_account, 9_000)];
        client.commit(&fresh(&admin.key, commands.map(|it| admin.gives(it).1)));

        let hash = "5e".repeat(32);
        user.ok(&format!(
        r#"
        key() {{ sed 's/.*://' $1.pub; }}
        ADMIN={}
        dgt keygen ann --key-dir .
        dgt member set alpha --no-nodes --key $ADMIN
        dgt member enrol ann.priv --role treasurer --key $ADMIN
        dgt member replace-key second.priv --key $ADMIN
        dgt member replace-key third.priv --key second.priv
        dgt container create credits '{COLUMNS}' --key ann.priv --as treasurer
        for issuer in 1:{id} 2:$(key second) 3:$(key third); do
            dgt container put credits id=${{issuer%:*}} applicant={role} issuer=${{issuer#*:}} officer=$(key ann) \
                beneficiary={} amount=2500 currency=CHF state=open goods=pumps documents={hash} escrow={escrow} \
                days=90 fee=12 port=Basel --key ann.priv --as treasurer
        done
        "#,
        network.path().join("keys/admin.priv").display(),
        admin.account
    ));
        let payments = [pay(admin.account, 1_200), pay(role_account, 250_000)].map(|command| {
            let payload = Payload::new(command, now_ms()).transaction(escrow_account).payload;
            [b"d", &u16::try_from(payload.len()).unwrap().to_le_bytes()[..], &payload].concat()
        });
        let paying = signed(&[call("credit", payments.concat())]);
        client.commit(&paying);
        let upgrade = Contract { fuel: 1_000_000, code: definition("credit", &module(NOTES)).code, ..relay };
        user.ok(&format!(
            "dgt proposal create sawtooth.settings.vote.authorized_keys={id},{} --key third.priv
        dgt proposal create sawtooth.settings.vote.approval_threshold=2 --key third.priv
        dgt proposal create dgt.contract.credit='{}' --key third.priv",
            Payer::numbered(0).key.public_key(),
            upgrade.to_json()
        ));

        browser.open(client.url());
        browser.go("container/credits").see("Owner member:alpha:treasurer");
        for (row, issuer) in (1..).zip(["alpha", "alpha [retired]", "alpha"]) {
            browser.see(&format!(
                "{row} member:alpha:treasurer {issuer} alpha/ann alpha 2500 CHF open pumps 5e5e5e5e5e…5e5e5e \
             contract:credit"
            ));
        }
        assert_eq!(browser.count(&format!("td [title='{hash}']")), 3);
        browser.screenshots("application-table");
        browser.click("History").see("alpha/ann as member:alpha:treasurer");

        browser.go("transactions").see("contract:credit member:alpha:treasurer 2,500 paid");
        browser.see("key alpha/ann as member:alpha:treasurer done put 1 row");
        browser.see("propose to replace the admin key of alpha with alpha [retired]");
        browser.screenshots("application-transactions");
        browser.click("put 1 row").see("Signer alpha/ann as member:alpha:treasurer");
        browser.go(&format!("transaction/{}", paying.transactions[0].header_signature));
        browser.see(&format!("To member:alpha:treasurer {role_account} Amount 2,500"));
        browser.see("contract:credit alpha 12 paid");
        browser.screenshots("application-call");
        browser.go(&format!("account/{role_account}")).see("Account member:alpha:treasurer 0x");
        browser.screenshots("application-account");
        browser.go("contracts").see("credit An upgrade is proposed. It changes: code, fuel. 1 of 2 votes");
        browser.screenshots("application-contracts");
    }
}
