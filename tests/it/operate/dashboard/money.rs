//! Tests how the dashboard shows the coin, its accounts and their payments.

use crate::operate::dashboard::lone::lone;

const TERMS: &str = r#"
name = "<i>Franc"
symbol = "CHF"
total = 9000000000
decimals = 9
foundation_share = 20
minting_share = 70
burns = 3
limit = 0
spend_period = 0
admin = "bank.pub"
consortium = "consortium.pub"
issuers = { needed = 1, members = ["bank.pub"] }
signers = { needed = 1, members = ["bank.pub"] }
"#;

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn the_coin_accounts_and_payments_are_shown_with_exact_amounts() {
        let (mut browser, node) = lone();
        browser.click("Money").see("has not issued its coin");
        browser.screenshots("money-empty");
        for name in ["bank", "consortium", "alice", "bob"] {
            node.operator().ok(&format!("dgt keygen {name} --key-dir ."));
        }
        node.user().save("coin.toml", TERMS);
        for command in [
            "emission coin.toml --key $DGT_HOME/keys/admin.priv",
            // A double cannot represent this amount exactly.
            "payout sale 123456789.000000001 --to alice.pub --tid P1 --key bank.priv",
            "alias bob@example.org bob.pub --listed --key bank.priv",
            "send bob.pub 100.25 --tid rent-may --key alice.priv",
            "hold order-17 bob.pub 40 --until 14d --arbiter bank.pub --tid H1 --key alice.priv",
            "token define GOLD --decimals 3 --cap 1000 --key bank.priv",
            "token mint GOLD 2.5 --to alice.pub --tid M1 --key bank.priv",
        ] {
            node.operator().ok(&format!("dgt dec {command}"));
        }
        let [alice, bob] = ["alice", "bob"]
            .map(|name| node.operator().ok(&format!("dgt dec account id {name}.pub")).trim().to_owned());
        let balance = "123,456,648.750000001";

        browser.go("").click("Money").see("Supply 9,000,000,000 CHF");
        for text in ["<i>Franc", balance, "100.25 paid send, transfer id rent-may", "2.5 GOLD done"] {
            browser.see(text);
        }
        browser.see(&format!("bob@example.org {}", &bob[..8]));
        browser.screenshots("money");
        browser.search(&alice).see(&format!("Balance {balance}"));
        browser
            .until("/GOLD 2.5 .*-40 held .*-100.25 paid 123,456,688.750000001 send, transfer id rent-may.*order-17 40 /.test(probe.text())");
        browser.click("Check").see("Consistent");
        browser.screenshots("account");
        // Chromium logs every download over plain HTTP as an error.
        browser.requests_may_fail = true;
        let saved = browser.click("Download the statement").downloaded(&format!("statement_{alice}.csv"));
        let printed = node.operator().ok("dgt dec statement alice.pub -F csv --references");
        assert_eq!(
            saved.trim_start_matches('\u{feff}').replace(['"', '\r'], "").trim_end(),
            printed.trim_end()
        );
        browser.requests_may_fail = false;
        browser.click("send, transfer id rent").see("Status done");
        browser
            .tab_to(".facts [href^='#/transaction/']")
            .press("Enter")
            .see("123,456,789.000000001 123,456,688.750000001");
        browser.go("state/c2939e").see(&format!("GOLD {}…{} has 2.5", &alice[..10], &alice[40..]));
        browser.see("GOLD supply 2.5");

        browser.tab_to("header [href='#/money']").press("Enter").see("Circulating");
        browser.tab_to(&format!("[href='#/account/{bob}']")).press("Enter").see("Balance 100.25");
        browser.tab_to(".primary").press("Enter").see("Consistent");
        browser.tab_to("td [href^='#/transaction/']").press("Enter").see("What it changed");
    }
}
