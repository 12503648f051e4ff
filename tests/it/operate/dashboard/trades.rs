//! Tests how the dashboard shows tokens, offers, pending orders and claims.

use std::collections::BTreeSet;

use ledger_types::signature::Curve;
use serde_json::json;
use tests::load::{self, fresh};
use tests::money::{Payer, emission, pay, payout};
use tests::network_file;
use tests::testnet::Testnet;
use tests::users::{self, enrolment};
use tests::wait::now_ms;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, AccountOptions, ClaimPayload, ClaimVerb, Command, ContractCall, Decimal, Instruction, Order,
    Quantity, Signers, Ticket, TokenKind, Trade, TradeTerms, TransferRecord,
};
use txfamilies::member::MemberRecord;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proxy::{Proxy, Reply};

const DAY_MS: u64 = 86_400_000;
/// Markup, and what has a meaning in a URL.
const ODD: &str = "<i>../a +%2F&#ä";
/// For each column of amounts, how many different places its units digits have.
const PLACES_OF_UNITS: &str = "[...document.querySelectorAll('main table')].flatMap(table => {
    const columns = Map.groupBy(table.querySelectorAll('.fraction'), it => it.closest('td').cellIndex);
    return [...columns.values()].map(all => new Set(all.map(it => Math.round(it.getBoundingClientRect().x))).size);
})";

/// Returns the page of the last transaction.
fn commit(network: &Testnet, signer: &Payer, all: impl IntoIterator<Item = UnsignedTransaction>) -> String {
    let batch = fresh(&signer.key, all);
    network.commit(0, &batch);
    format!("transaction/{}", batch.transactions.last().unwrap().header_signature)
}

fn give(network: &Testnet, signer: &Payer, commands: impl IntoIterator<Item = Command>) {
    commit(network, signer, commands.into_iter().map(|command| signer.gives(command).1));
}

fn bonds(amount: &str, price: &str) -> TradeTerms {
    let quantity = Quantity::Amount(amount.parse().unwrap());
    TradeTerms { token: "BOND27".parse().unwrap(), quantity, price: price.parse().unwrap() }
}

fn define(token: &str, kind: TokenKind) -> Command {
    Order::TokenDefine { token: token.parse().unwrap(), kind, cap: Some(1_000_000.into()) }.into()
}

fn mint(token: &str, to: AccountId, quantity: Quantity) -> Command {
    Order::TokenMint { token: token.parse().unwrap(), to, quantity }.into()
}

fn payer_named(bank: &str, suffix: &str) -> Payer {
    Payer::of(load::key(Curve::Ed25519, &format!("{bank}{suffix}")))
}

/// A member whose account has a maker and a checker.
struct Bank<'a> {
    network: &'a Testnet,
    member: Payer,
    maker: Payer,
    checker: Payer,
}

impl<'a> Bank<'a> {
    /// The member must vote on settings already. It signs batches, because the commands need the newest protocol.
    fn open(network: &'a Testnet, name: &str) -> Self {
        let [member, maker, checker] = ["", "-maker", "-checker"].map(|suffix| payer_named(name, suffix));
        let key = member.key.public_key();
        let record = MemberRecord { key, name: name.to_owned(), sequence: 1, nodes: BTreeSet::new() };
        let network_id = network.status(0)["network_id"].as_str().unwrap().parse().unwrap();
        let enrol = |user: &Payer, label| {
            enrolment((network_id, key), &user.key, 1, users::terms(label, &[], None)).transaction()
        };
        commit(network, &member, [record.transaction(), enrol(&maker, "maker"), enrol(&checker, "checker")]);
        let owners = Some(Signers { needed: 2, members: vec![maker.account, checker.account] });
        give(network, &member, [Command::Open { options: AccountOptions::default(), owners }]);
        Self { network, member, maker, checker }
    }

    fn account(&self) -> AccountId {
        self.member.account
    }

    fn page(&self, id: &str) -> String {
        format!("account/{}?id={id}", self.account())
    }

    fn ticket(&self, id: &str, instruction: impl Into<Instruction>) -> Ticket {
        Ticket { by: Some(self.account()), tid: id.parse().ok(), ..Ticket::new(instruction, now_ms()) }
    }

    fn make(&self, ticket: &Ticket) -> String {
        commit(self.network, &self.maker, [ticket.transaction(self.maker.account)])
    }

    /// Returns the pages of both approvals.
    fn order(&self, id: &str, instruction: impl Into<Instruction>) -> [String; 2] {
        let ticket = self.ticket(id, instruction);
        [self.make(&ticket), commit(self.network, &self.checker, [ticket.transaction(self.checker.account)])]
    }
}

/// Alpha has 1,000 bonds, and both have coins.
fn two_banks(network: &Testnet) -> [Bank<'_>; 2] {
    let admin = Payer::voter_of(network);
    let [alpha, beta] = ["alpha", "beta"].map(|name| payer_named(name, "").key.public_key());
    network.user_of(0).ok(&format!(
        "dgt proposal create sawtooth.settings.vote.authorized_keys={},{alpha},{beta} --key {}",
        admin.key.public_key(),
        network.path().join("keys/admin.priv").display()
    ));
    give(network, &admin, [emission(admin.account)]);
    let [alpha, beta] = ["alpha", "beta"].map(|name| Bank::open(network, name));
    give(
        network,
        &admin,
        [
            payout(alpha.account(), 10_000_000),
            payout(beta.account(), 10_070_000),
            define("BOND27", TokenKind::Fungible { decimals: 2 }),
            mint("BOND27", alpha.account(), Quantity::Amount(1_000.into())),
            define("ART", TokenKind::Unique),
            mint("ART", alpha.account(), Quantity::Item(ODD.parse().unwrap())),
        ],
    );
    [alpha, beta]
}

fn assert_amounts_line_up(browser: &mut Browser) {
    let places = browser.eval(PLACES_OF_UNITS);
    let places = places.as_array().unwrap();
    assert!(!places.is_empty() && places.iter().all(|it| it == 1), "{places:?}");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn a_claim_is_shown_to_the_owners_and_lists_are_paged() {
        let mut browser = Browser::start();
        let network = &Testnet::start(1, 1);
        let client = network.client(0);
        let [alpha, beta] = &two_banks(network);
        let verb = ClaimVerb::Claim(Some(Signers::only(beta.maker.account)));
        let claim = ClaimPayload { member: beta.member.key.public_key(), role: None, verb }.transaction();
        let claimed = commit(network, &beta.member, [claim.clone()]);

        browser.open(client.url());
        browser.go(&beta.page("")).see("Account Its member has claimed this account.");
        browser.see("New owners 1 of 1 must sign: beta/maker Votes 1 of 2: beta Without more votes");
        browser.screenshots("claim-account");
        browser
            .go("state/00d004")
            .see("beta claims the account beta for the owners beta/maker, of whom 1 must sign, since");
        browser.screenshots("claim-state");
        browser.go(&claimed).see("Outcome claim pending, owners unchanged To beta");
        browser.see("the claim to beta is pending, votes so far: 1");
        browser.go(&commit(network, &alpha.member, [claim])).see("the claim has given beta new owners");
        browser.go(&beta.page("")).see("Owners 1 of 1 must sign: beta/maker");
        assert_eq!(browser.count(".notice"), 0);

        let holders = (0..55).map(|it| Payer::numbered(it).account);
        let cent = || Quantity::Amount(Decimal::of(1, 2));
        give(network, &Payer::voter_of(network), holders.map(|to| mint("BOND27", to, cent())));
        let orders = (0..12).map(|it| alpha.ticket(&format!("R-{it}"), pay(beta.account(), 100)));
        commit(network, &alpha.maker, orders.map(|it| it.transaction(alpha.maker.account)));
        let orders_or_holders =
            "document.querySelectorAll('td:is([data-label=Lapses], [data-label=Account])').length";
        let rows = |count: usize| format!("probe.text() && {orders_or_holders} === {count}");
        browser.go("token/BOND27").until(&rows(50));
        browser.click("Next").until(&rows(6));
        browser.go(&alpha.page("")).until(&rows(10));
        browser.click("Next").until(&rows(2));
        browser.click("First").until(&rows(12));
        browser.go(&format!("offers?account={}", alpha.account())).see("There are none");
        for page in ["token/..".into(), "token/BOND27?account=..".into(), format!("token/{ODD}")] {
            browser.go(&page).see("Not found");
        }

        // A long search ends with an empty page.
        let proxy = Proxy::to(client.url());
        browser.open(&proxy.url);
        for (page, route) in
            [(alpha.page(""), "/dec/pending"), ("token/BOND27".into(), "/dec/tokens/BOND27/holders")]
        {
            let mut empty = client.get(&format!("{route}?limit=1"));
            empty["data"] = json!([]);
            proxy.answer(route, Reply::Json(empty));
            browser.go(&page).see("None so far");
            proxy.forward_all();
            browser.click("Search on").until(&format!("probe.text() && {orders_or_holders} > 0"));
        }
        browser.requests_may_fail = true;
        browser.go("token/GOLD").see("No account has defined this token");
        browser.go("orders?account=<i>").see("(code ");
        assert_eq!(browser.count("main i"), 0);
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn two_banks_settle_a_bond_and_nothing_looks_paid_before_it_is() {
        let mut browser = Browser::start();
        let network = &Testnet::start(1, 1);
        let [alpha, beta] = &two_banks(network);
        let offer = |terms, until_ms| Trade::Offer { buyer: beta.account(), terms, until_ms };
        let (terms, tomorrow) = (bonds("40.5", "40100.25"), now_ms() + DAY_MS);
        let item = Quantity::Item(ODD.parse().unwrap());
        let art = TradeTerms { token: "ART".parse().unwrap(), quantity: item, price: 900.into() };
        let [half_offered, offered] = alpha.order("sale-1", offer(terms.clone(), tomorrow));
        alpha.order(ODD, offer(art, tomorrow + 1_000));
        let accept = Trade::Accept { seller: alpha.account(), offer: "sale-1".parse().unwrap(), terms };
        let purchase = beta.ticket("purchase-1", accept);
        let half_accepted = beta.make(&purchase);
        let payload = br#"{"open":{"beneficiary":"<i>Pumps AG"}}"#.to_vec();
        let call = ContractCall { contract: "credit".into(), version: "1.0".into(), payload };
        let hold = call.hold(250_000.into(), tomorrow);
        beta.make(&Ticket { call: Some(call), ..beta.ticket("credit-1", hold.clone()) });
        beta.make(&beta.ticket("credit-2", hold));
        beta.make(&beta.ticket(ODD, pay(alpha.account(), 120_050)));

        browser.open(network.client(0).url());
        browser.go(&format!("account/{}", beta.account()));
        for text in [
            "purchase-1 approval 1 of 2 beta/maker beta alpha 40,100.25 buy 40.5 BOND27 for 40,100.25",
            r#"250,000 hold for a call call credit 1.0 with {"open":{"beneficiary":"<i>Pumps AG"}}"#,
            "250,000 hold for a call the call is not shown",
            &format!("{ODD} approval 1 of 2 beta/maker beta alpha 1,200.5 send"),
            "sale-1 alpha beta BOND27 40.5 40,100.25",
            &format!("{ODD} alpha beta ART {ODD} 1 900"),
        ] {
            browser.see(text);
        }
        assert_eq!(browser.count("main i"), 0);
        assert_amounts_line_up(&mut browser);
        browser.screenshots("trades-account");
        browser
            .click("credit-1")
            .until("/Status pending .* call credit 1.0 with .* Address/.test(probe.text())");
        browser.click("sale-1").see("Status offered Nothing moves until");
        browser.see("Approved by alpha/");
        browser.click("Money").click("Pending orders").see("purchase-1 approval 1 of 2");
        browser.screenshots("trades-orders");
        browser.click("Open offers").click(ODD).see("Status offered");
        for (page, outcome) in [
            (&half_offered, "approval 1 of 2, nothing offered"),
            (&half_accepted, "approval 1 of 2, nothing paid"),
            (&offered, "offered, nothing paid"),
        ] {
            browser.go(page).see(&format!("Details Outcome {outcome} From"));
            for button in ["Check", "Check payload"] {
                browser
                    .click(button)
                    .until("/to prove it Outcome (approval 1 of 2|offered), nothing/.test(probe.text())");
            }
        }
        browser.see("alpha offers 40.5 BOND27 to beta for 40,100.25 until 20");
        browser.click("State").click("Side records").see("offer sale-1 alpha offers 40.5 BOND27 to beta");
        browser.see("BOND27 the holding of alpha last changed in transaction");
        let record = |bank: &Bank<'_>, id: &str| {
            format!("value/{}", TransferRecord::address(bank.account(), &id.parse().unwrap()))
        };
        let sale = format!("40.5 BOND27 to {} for 40,100.25", beta.account());
        browser.go(&record(alpha, "sale-1")).see(&format!("Value not executed, once, offered {sale} until"));

        let settled = commit(network, &beta.checker, [purchase.transaction(beta.checker.account)]);
        browser.go(&settled).see("Details Outcome paid From beta");
        for text in [
            "beta alpha 40,100.25 paid",
            "alpha beta 40.5 BOND27 paid",
            "alpha gave 40.5 BOND27 to beta, and now has 959.5",
            "beta gave 40,100.25 coins to alpha, and now has 10,029,899.75",
            "alpha has sold 40.5 BOND27 to beta for 40,100.25",
        ] {
            browser.see(text);
        }
        assert_amounts_line_up(&mut browser);
        browser.screenshots("trades-transaction");
        browser.go(&record(alpha, "sale-1")).see(&format!(", once, sold {sale}, approved by 0x"));
        browser.go(&record(beta, "purchase-1")).see("for 40,100.25, offer sale-1, approved by 0x");
        browser.go("money").see("beta 10,029,899.75");
        browser.see("beta alpha 40,100.25 paid buy 40.5 BOND27 for 40,100.25, transfer id purchase-1");
        assert_amounts_line_up(&mut browser);
        browser.screenshots("trades-money");
        browser.click("Tokens").see("BOND27 fungible");
        browser.screenshots("trades-tokens");
        browser.search("BOND27").see("Supply 1,000 Cap 1,000,000");
        browser.see("alpha 959.5 History");
        browser.screenshots("trades-token");
        browser.go(&alpha.page("")).see("BOND27 959.5 History");
        browser.screenshots("trades-seller");
        browser.fill("[name=token]", "bond27");
        browser.see("alpha beta -40.5 BOND27 paid 959.5 trade, transfer id sale-1");
        browser.see("supply alpha 1,000 BOND27 done 1,000 token mint");
        browser.screenshots("trades-history");
        browser
            .click("trade, transfer id")
            .until("/Status done Offered .*Approved by .* Accepted/.test(probe.text())");
        browser.screenshots("trades-transfer");

        let route = format!("/dec/accounts/{}/transfer", alpha.account());
        alpha.order("late", offer(bonds("1", "990"), tomorrow));
        let mut transfer = network.client(0).get(&format!("{route}?id=late"));
        transfer["data"]["status"] = json!("expired");
        let proxy = Proxy::to(network.client(0).url());
        proxy.answer(&route, Reply::Json(transfer));
        browser.open(&proxy.url);
        browser.go(&alpha.page("late")).see("Status expired The buyer did not accept in time");
    }

    #[test]
    #[ignore = "needs Chromium"]
    fn before_protocol_6_all_is_shown_but_a_tokens_history() {
        let mut browser = Browser::start();
        let mut network = Testnet::create(1, 1);
        network_file::begin_with(&network.home(0).path().join("etc/network.toml"), 5);
        network.start_all();
        browser.open(network.client(0).url());
        for page in ["tokens", "offers", "orders"] {
            browser.go(page).see("There are none");
        }
        let [alpha, beta] = &two_banks(&network);
        alpha.make(&alpha.ticket("rent", pay(beta.account(), 120_050)));

        browser.go(&alpha.page("")).see("rent approval 1 of 2 alpha/maker alpha beta 1,200.5 send");
        browser.click("BOND27").see("alpha 1,000 History");
        browser.requests_may_fail = true;
        browser.click("History").see("for which the members have not voted yet");
        assert_eq!(browser.count(".notice.bad"), 0);
        browser.screenshots("trades-older");
    }
}
