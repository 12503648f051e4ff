//! The routes that list pending orders, offers, tokens, their holders and their history.

use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::client::Client;
use tests::load::key;
use tests::money::{Payer, batches, emission, pay, payout};
use tests::schema;
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    AccountId, AccountOptions, ClaimPayload, ClaimVerb, Command, ContractCall, Instruction, Order, Quantity,
    Settlement, Signers, Ticket, TokenKind, Trade, TradeTerms,
};

const HOUR_MS: u64 = 3_600_000;

/// A node with a coin. The issuer of `BOND` and `NOTE` is the only member, and the maker and the checker own two firms.
struct Market {
    network: Testnet,
    issuer: Payer,
    maker: Payer,
    checker: Payer,
    firms: [Payer; 2],
}

type Signed<'a> = (&'a Payer, UnsignedTransaction);

fn order<'a>(
    signer: &'a Payer,
    (by, tid): (&Payer, &str),
    instruction: impl Into<Instruction>,
) -> Signed<'a> {
    let ticket = Ticket { by: Some(by.account), tid: tid.parse().ok(), ..Ticket::new(instruction, now_ms()) };
    (signer, ticket.transaction(signer.account))
}

fn own<'a>(payer: &'a Payer, tid: &str, instruction: impl Into<Instruction>) -> Signed<'a> {
    order(payer, (payer, tid), instruction)
}

fn mint(token: &str, to: AccountId, units: u64) -> Order {
    Order::TokenMint { token: token.parse().unwrap(), to, quantity: Quantity::Amount(units.into()) }
}

fn delivery(to: AccountId, units: u64) -> Order {
    Order::TokenTransfer {
        token: "BOND".parse().unwrap(),
        to,
        quantity: Quantity::Amount(units.into()),
        price: None,
    }
}

fn terms(units: u64) -> TradeTerms {
    TradeTerms { token: "BOND".parse().unwrap(), quantity: Quantity::Amount(units.into()), price: 70.into() }
}

fn column(items: &[Value], pointer: &str) -> Value {
    items.iter().map(|item| item.pointer(pointer).unwrap().clone()).collect()
}

impl Market {
    fn on(network: Testnet) -> Self {
        let [maker, checker, first, second] =
            ["maker", "checker", "first", "second"].map(|name| Payer::of(key(Curve::Ed25519, name)));
        let market =
            Self { issuer: Payer::voter_of(&network), network, maker, checker, firms: [first, second] };
        let issuer = &market.issuer;
        let define = |token: &str| Order::TokenDefine {
            token: token.parse().unwrap(),
            kind: TokenKind::Fungible { decimals: 0 },
            cap: Some(1_000.into()),
        };
        let mut setup = vec![issuer.gives(emission(issuer.account))];
        setup.extend([define("BOND"), define("NOTE")].map(|order| issuer.gives(order.into())));
        for firm in &market.firms {
            let owners = Some(market.four_eyes());
            setup.push(firm.gives(Command::Open { options: AccountOptions::default(), owners }));
            setup.push(issuer.gives(payout(firm.account, 1_000)));
        }
        market.commit(setup);
        market
    }

    fn four_eyes(&self) -> Signers {
        Signers { needed: 2, members: vec![self.maker.account, self.checker.account] }
    }

    fn client(&self) -> &Client {
        self.network.client(0)
    }

    fn commit<'a>(&self, transactions: impl IntoIterator<Item = Signed<'a>>) {
        batches(transactions).iter().for_each(|batch| self.client().commit(batch));
    }

    /// All items, in pages of two. Each page must fit the description of its route.
    fn list(&self, route: &str, path: &str) -> Vec<Value> {
        let document = self.client().get("/openapi.json");
        let described =
            &document["paths"][route]["get"]["responses"]["200"]["content"]["application/json"]["schema"];
        assert!(described.is_object(), "{route}");
        let mut next = Some(format!("{path}{}limit=2", if path.contains('?') { '&' } else { '?' }));
        let mut items = Vec::new();
        while let Some(path) = next {
            let page = self.client().get(&path);
            schema::check(&document, described, &page, route);
            let data = page["data"].as_array().unwrap();
            assert!(data.len() <= 2);
            items.extend_from_slice(data);
            next = page["paging"]["next"]
                .as_str()
                .map(|url| url.strip_prefix(self.client().url()).unwrap().to_owned());
        }
        items
    }

    fn error_code(&self, path: &str) -> Value {
        self.client().try_get(path).unwrap().json()["error"]["code"].clone()
    }
}

#[test]
fn a_checker_finds_each_order_that_awaits_it() {
    let market = Market::on(Testnet::start(1, 1));
    let Market { issuer, maker, checker, firms: [first, second], .. } = &market;
    let call = ContractCall { contract: "escrow".into(), version: "1.0".into(), payload: b"{}".to_vec() };
    let name = || "goods".parse().unwrap();
    let (payee, until_ms) = (issuer.account, now_ms() + HOUR_MS);
    let hold = Order::Hold { name: name(), payee, amount: 40.into(), until_ms, arbiter: None };
    market.commit([maker, checker].map(|owner| order(owner, (first, "held"), hold.clone())));
    let release =
        Order::Settle { how: Settlement::Release, name: name(), payer: first.account, payee, made_by: None };
    let (_, plain) = order(maker, (first, "d"), call.hold(9.into(), until_ms));
    let for_call = Ticket { call: Some(call), ..Ticket::decode("dec", "1.0", &plain.payload).unwrap() };
    market.commit([
        order(maker, (first, "a"), pay(payee, 777)),
        order(maker, (first, "b"), release),
        order(maker, (first, "c"), Trade::Offer { buyer: payee, terms: terms(3), until_ms }),
        (maker, for_call.transaction(maker.account)),
        order(checker, (second, "a"), pay(payee, 1)),
    ]);

    let pending = |query: String| market.list("/dec/pending", &format!("/dec/pending?{query}"));
    let of_first = pending(format!("account={}", first.account));
    assert_eq!(column(&of_first, "/id"), json!(["a", "b", "c", "d"]));
    assert_eq!(column(&of_first, "/order/verb"), json!(["send", "release", "offer", "hold"]));
    assert_eq!(column(&of_first, "/order/amount"), json!(["7.77", "40", "3", "9"]));
    assert_eq!(column(&of_first[..3], "/order/to"), json!(vec![payee.to_string(); 3]));
    assert_eq!(column(&of_first, "/approved_by"), json!(vec![[maker.account.to_string()]; 4]));
    assert_eq!(of_first[3]["call"], json!({"contract": "escrow", "payload": "e30=", "version": "1.0"}));
    assert_eq!(pending(format!("owner={}", checker.account)).len(), 5);
    assert_eq!(pending(format!("owner={}", first.account)).len(), 0);
    assert_eq!(pending(format!("account={}", maker.account)).len(), 0);

    market
        .commit([order(checker, (first, "a"), pay(payee, 777)), order(maker, (first, "b"), Command::Cancel)]);
    assert_eq!(pending(String::new()).len(), 3);
    for (query, code) in [("account=0x1", 119), ("owner=maker", 119), ("start=1", 54)] {
        assert_eq!(market.error_code(&format!("/dec/pending?{query}")), code, "{query}");
    }
}

#[test]
fn a_bank_sees_offers_holders_and_each_token_that_passed_through() {
    let market = Market::on(Testnet::start(1, 1));
    let Market { issuer, maker, checker, firms: [first, second], .. } = &market;
    let offer = |buyer: &Payer, hours: u64| Trade::Offer {
        buyer: buyer.account,
        terms: terms(7),
        until_ms: now_ms() + hours * HOUR_MS,
    };
    market.commit([
        own(issuer, "issue", mint("BOND", issuer.account, 100)),
        own(issuer, "notes", mint("NOTE", maker.account, 5)),
        own(issuer, "late", offer(first, 3)),
        own(issuer, "soon", offer(first, 1)),
        own(issuer, "other", offer(second, 2)),
    ]);
    let offers = |query: String| market.list("/dec/offers", &format!("/dec/offers?{query}"));
    assert_eq!(column(&offers(String::new()), "/id"), json!(["soon", "other", "late"]));
    let to_first = offers(format!("account={}", first.account));
    assert_eq!(column(&to_first, "/id"), json!(["soon", "late"]));
    assert_eq!(
        [&to_first[0]["amount"], &to_first[0]["price"], &to_first[0]["issuer"]],
        [&json!("7"), &json!("70"), &json!(issuer.account.to_string())]
    );

    let accept = Trade::Accept { seller: issuer.account, offer: "soon".parse().unwrap(), terms: terms(7) };
    market.commit([maker, checker].map(|owner| order(owner, (first, "buy"), accept.clone())));
    // The maker's holding is empty before and after this block, so it has no revision.
    market.commit([
        own(issuer, "in", delivery(maker.account, 3)),
        own(maker, "on", delivery(checker.account, 2)),
        own(maker, "rest", delivery(second.account, 1)),
        own(issuer, "late", Command::Cancel),
    ]);
    assert_eq!(column(&offers(String::new()), "/id"), json!(["other"]));
    let status = |id| {
        market.client().get(&format!("/dec/accounts/{}/transfer?id={id}", issuer.account))["data"]["status"]
            .clone()
    };
    assert_eq!(["soon", "other", "late"].map(status), ["done", "offered", "cancelled"]);

    let history = |of: &Payer| {
        market.list(
            "/dec/accounts/{account}/history",
            &format!("/dec/accounts/{}/history?token=BOND", of.account),
        )
    };
    assert_eq!(column(&history(maker), "/change"), json!(["-1", "-2", "3"]));
    assert_eq!(column(&history(maker), "/balance"), json!(["0", "1", "3"]));
    assert_eq!(column(&history(issuer), "/tid"), json!(["in", "soon", "issue"]));
    assert_eq!(column(&history(first), "/with"), json!([issuer.account.to_string()]));

    let holders = market.list("/dec/tokens/{token}/holders", "/dec/tokens/BOND/holders");
    let amount = |of: &Payer| {
        holders.iter().find(|it| it["account"] == of.account.to_string()).unwrap()["amount"].clone()
    };
    assert_eq!(
        (holders.len(), [issuer, first, checker, second].map(amount)),
        (4, ["90", "7", "2", "1"].map(Value::from))
    );
    assert_eq!(market.list("/dec/tokens", "/dec/tokens").len(), 2);
    assert_eq!(market.client().get("/dec/tokens/BOND")["data"]["supply"], "100");
    for (path, code) in [("tokens/bond", 157), ("tokens/GOLD/holders", 158), ("offers?start=00", 54)] {
        assert_eq!(market.error_code(&format!("/dec/{path}")), code, "{path}");
    }
}

#[test]
fn the_owners_see_a_claim_to_their_account() {
    let network = Testnet::start(1, 1);
    let (member, client) = (Payer::voter_of(&network), network.client(0));
    let owners = Some(Signers::only(Payer::numbered(1).account));
    let claim =
        |verb| (&member, ClaimPayload { member: member.key.public_key(), role: None, verb }.transaction());
    let open = Command::Open { options: AccountOptions::default(), owners };
    let shown = || client.get(&format!("/dec/accounts/{}", member.account))["data"]["claim"].clone();
    client.commit(
        &batches([member.gives(emission(member.account)), member.gives(open), claim(ClaimVerb::Claim(None))])
            [0],
    );

    let (pending, own) = (shown(), [member.account.to_string()]);
    assert_eq!(
        [&pending["votes"], &pending["owners"]["members"], &pending["needed"]],
        [&json!(own), &json!(own), &json!(2)]
    );
    let time_ms = |field: &str| pending[field].as_str().unwrap().parse::<u64>().unwrap();
    assert_eq!(time_ms("alone_from_ms") - time_ms("made_ms"), 7 * 24 * HOUR_MS);
    client.commit(&batches([claim(ClaimVerb::Withdraw)])[0]);
    assert_eq!(shown(), Value::Null);
}

#[test]
fn an_older_network_lists_orders_and_holders_but_says_that_it_has_no_history_of_tokens() {
    let mut network = Testnet::create(1, 1);
    tests::network_file::begin_with(&network.home(0).path().join("etc/network.toml"), 5);
    network.start_all();
    network.wait_ready();
    let market = Market::on(network);
    let Market { issuer, maker, firms: [first, _], .. } = &market;
    market.commit([
        own(issuer, "issue", mint("BOND", first.account, 9)),
        order(maker, (first, "a"), delivery(maker.account, 4)),
    ]);
    assert_eq!(column(&market.list("/dec/pending", "/dec/pending"), "/order/amount"), json!(["4"]));
    assert_eq!(
        column(&market.list("/dec/tokens/{token}/holders", "/dec/tokens/BOND/holders"), "/amount"),
        json!(["9"])
    );
    assert_eq!(market.error_code(&format!("/dec/accounts/{}/history?token=BOND", first.account)), 159);
}
