//! Tests how the dashboard shows payment runs, rejections, the users who signed, and an account's paged lists.

use ledger_types::acting::{Actor, role_key};
use ledger_types::signature::Curve;
use ledger_types::{NetworkId, nonce};
use tests::load::key_in;
use tests::money::{Payer, batches, emission, pay, payout};
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::dec::{
    AccountId, AccountOptions, Command, Decimal, Instruction, Order, Quantity, Reject, Run, RunLine,
    Settlement, Signers, Ticket, TokenKind, TransferRecord,
};
use txfamilies::sign_batch;

use crate::operate::dashboard::browser::Browser;

/// Markup, and what has a meaning in a URL.
const ODD: &str = "<i>../a +%2F&#ä";
const USERS: [(&str, &str); 3] = [("anna", "maker"), ("ben", "checker"), ("cleo", "director")];

fn give(network: &Testnet, signer: &Payer, commands: impl IntoIterator<Item = Command>) {
    for batch in batches(commands.into_iter().map(|command| signer.gives(command))) {
        network.commit(0, &batch);
    }
}

/// An account for which two of the three roles in [`USERS`] sign.
struct Firm {
    network: Testnet,
    admin: Payer,
    account: AccountId,
    users: [Payer; 3],
}

impl Firm {
    fn open() -> Self {
        let network = Testnet::start(1, 1);
        let (admin, firm, user) = (Payer::voter_of(&network), Payer::numbered(0), network.user());
        user.ok("dgt member set alpha --no-nodes --key net/keys/admin.priv");
        let users = USERS.map(|(name, role)| {
            user.ok(&format!(
                "dgt keygen {name} --key-dir . && dgt member enrol {name}.priv --role {role} --key net/keys/admin.priv"
            ));
            Payer::of(key_in(Curve::Ed25519, &user.file(&format!("{name}.priv"))))
        });
        let members =
            USERS.map(|(_, role)| AccountId::of_key(&role_key(&admin.key.public_key(), role))).into();
        give(&network, &admin, [emission(admin.account)]);
        let owners = Some(Signers { needed: 2, members });
        give(&network, &firm, [Command::Open { options: AccountOptions::default(), owners }]);
        give(&network, &admin, [payout(firm.account, 1_000_000)]);
        Self { network, admin, account: firm.account, users }
    }

    /// The user of this name signs for its role. Returns the transaction's page.
    fn sign(&self, name: &str, id: &str, instruction: impl Into<Instruction>) -> String {
        let index = USERS.iter().position(|(user, _)| *user == name).unwrap();
        let (member, role) = (self.admin.key.public_key(), USERS[index].1);
        let ticket =
            Ticket { by: Some(self.account), tid: id.parse().ok(), ..Ticket::new(instruction, now_ms()) };
        let network: NetworkId = self.network.status(0)["network_id"].as_str().unwrap().parse().unwrap();
        let nonce = nonce::acting_as(network, &Actor::Role { member, role: role.to_owned() }, "1");
        let transaction = ticket.transaction(AccountId::of_key(&role_key(&member, role))).with_nonce(nonce);
        let batch = sign_batch(&self.users[index].key, &[transaction]);
        self.network.commit(0, &batch);
        format!("transaction/{}", batch.transactions[0].header_signature)
    }

    fn record(&self, id: &str) -> String {
        format!("value/{}", TransferRecord::address(self.account, &id.parse().unwrap()))
    }
}

/// One of three parts. Employee n gets 2,000 coins and n quarters.
fn salaries(part: u8, employees: std::ops::Range<u64>) -> Run {
    let line = |number: u64| RunLine {
        to: AccountId::of_text(&format!("employee {number}")),
        amount: Decimal::of(200_000 + 25 * number, 2),
        tid: if number == 70 { ODD.to_owned() } else { format!("salary-{number}") }.parse().unwrap(),
    };
    Run::new(employees.map(line).collect(), part, 3).unwrap()
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn o3_a_run_shows_its_parts_and_lines_and_looks_paid_only_when_all_parts_are() {
        let (mut browser, firm) = (Browser::start(), Firm::open());
        let parts =
            [("may", salaries(1, 0..60)), ("may.2", salaries(2, 60..72)), ("may.3", salaries(3, 72..73))];
        let sign = |name, part: usize| firm.sign(name, parts[part].0, parts[part].1.clone());
        let page = format!("run/{}?id=may", firm.account);
        let approval = sign("anna", 0);
        let payment = sign("ben", 0);
        sign("anna", 1);

        browser.open(firm.network.client(0).url());
        browser.go(&approval).see("approval 1 of 2, nothing paid");
        browser.see("Amount 120,442.5 Payment run may");
        browser.click("may").see("Incomplete.");
        browser.see("may.3 missing");
        sign("anna", 2);
        browser
            .go(&format!("account/{}?id=may", firm.account))
            .see("done This is the status of only one part");
        browser.click("run of 12 payments, part 2 of 3").see("Pending. A part pays nothing");
        browser.see("Payments 73 Sum 146,657 Paid 120,442.5");
        browser.until("/may paid 60 120,442.5 (alpha.(anna as member:alpha:maker|ben as member:alpha:checker) ){2}/.test(probe.text())");
        browser.see("alpha/ben as member:alpha:checker");
        browser.see("may.2 approval 1 of 2 12 24,196.5 alpha/anna as member:alpha:maker may.3");
        browser.see("Payments of part 2 of 3 This part has paid nothing.");
        browser.see(ODD);
        assert_eq!(browser.count("main i"), 0);
        browser.screenshots("run");

        browser.click("60").see("salary-49");
        assert_eq!(browser.eval("probe.text().includes('salary-50')"), false);
        browser.click("Next").see("salary-59");
        browser.click("salary-59").see("Status done Executed pay 2014.75");
        browser.go(&payment).see("Outcome paid");
        browser
            .go(&firm.record("may"))
            .see("paid 120,442.5 in a run of 60 payments, part 1 of 3, approved by");

        sign("cleo", 1);
        sign("cleo", 2);
        let employee = AccountId::of_text("employee 72");
        browser.go(&format!("account/{employee}")).click("send, transfer id salary-72, run may.3");
        browser.see("Paid. Every payment was made.");
        browser.see("Payments 73 Sum 146,657 Paid 146,657");
        browser.see("Payments of part 3 of 3 Transfer id");
        browser.go(&page.replace("may", "june")).see("No run with this id");
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn o6_o7_an_account_s_holds_tokens_and_items_are_paged_and_its_history_names_the_hold() {
        let (mut browser, network) = (Browser::start(), &Testnet::start(1, 1));
        let (admin, shop) = (Payer::voter_of(network), Payer::numbered(1).account);
        give(network, &admin, [emission(admin.account), payout(admin.account, 1_000)]);
        let name =
            |number| if number == 0 { ODD.to_owned() } else { format!("order-{number}") }.parse().unwrap();
        let twelve = (0..12).flat_map(|number| {
            let (token, until_ms) = (|| format!("ART{number}").parse().unwrap(), now_ms() + 86_400_000);
            [
                Order::Hold { name: name(number), payee: shop, amount: 5.into(), until_ms, arbiter: None },
                Order::TokenDefine { token: token(), kind: TokenKind::Unique, cap: None },
                Order::TokenMint { token: token(), to: shop, quantity: Quantity::Item(name(number)) },
            ]
        });
        let release = Order::Settle {
            how: Settlement::Release,
            name: name(7),
            payer: admin.account,
            payee: shop,
            made_by: None,
        };
        give(network, &admin, twelve.chain([release]).map(Command::from));

        browser.open(network.client(0).url());
        for (list, all) in [("incoming", 11), ("holdings", 12), ("items", 12)] {
            browser.go(&format!("account/{shop}")).see("release order-7");
            let next = format!("a.button[href^='#/{list}?']");
            let rows = format!(
                "document.querySelector(\"{next}\").closest('.card').querySelectorAll('tbody tr').length"
            );
            assert_eq!(browser.eval(&rows), 10, "{list}");
            browser.eval(&format!("document.querySelector(\"{next}\").click()"));
            browser.see("First");
            assert_eq!(browser.count("main tbody tr"), all - 10, "{list}");
            browser
                .click("First")
                .until(&format!("document.querySelectorAll('main tbody tr').length === {all}"));
            assert_eq!(browser.count("main i"), 0);
        }
        browser.go(&format!("account/{shop}")).see("Incoming holds Nothing is paid until");
        browser.screenshots("account-lists");
        browser
            .go("token/ART0")
            .see(&format!("Items Name Token Holder {ODD} ART0 {}", &shop.to_string()[..8]));
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn o2_a_rejected_order_shows_who_rejected_it_when_and_why() {
        let (mut browser, firm) = (Browser::start(), Firm::open());
        let because = |reason| Reject::order().because(reason).unwrap();
        firm.sign("anna", "invoice-4711", pay(Payer::numbered(1).account, 90_000_000));
        let first =
            firm.sign("ben", "invoice-4711", because("The supplier's account has changed; please call them"));

        browser.open(firm.network.client(0).url());
        browser.go(&first).see("Outcome order still pending");
        browser.see("Action reject");
        browser
            .go("orders")
            .see("invoice-4711 approval 1 of 2 rejected by 1 alpha/anna as member:alpha:maker");
        browser.screenshots("orders-rejected");
        browser.click("invoice-4711").see("Rejected, but still pending.");

        let second = firm.sign("cleo", "invoice-4711", because(ODD));
        browser
            .go(&format!("transfer/{}?id=invoice-4711", firm.account))
            .see("Rejected. This id can never pay");
        browser.see("Status cancelled Order pay 900000 to");
        browser.until("/member:alpha:checker .*\\d:\\d\\d.* The supplier's account .* member:alpha:director /.test(probe.text())");
        browser.see(ODD);
        assert_eq!(browser.count("main i"), 0);
        browser.screenshots("rejected");
        browser.go(&second).see("Outcome id void for ever");
        browser.see("closed for ever");
        assert_eq!(browser.count("main i"), 0);
        browser.go("orders").see("There are none.");

        firm.sign("anna", "old", Reject::order().used());
        browser.go(&format!("account/{}?id=old", firm.account)).see("Sealed. This id may have paid");
        browser.go(&firm.record("old")).see("sealed, may have paid");

        firm.sign("anna", "june", salaries(1, 0..2));
        firm.sign("anna", "june", because("Wrong month"));
        browser.go(&format!("run/{}?id=june", firm.account)).see("Stopped.");
        browser.see("Wrong month");
        browser.screenshots("run-rejected");
    }
}
