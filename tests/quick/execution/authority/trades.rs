//! Both sides of a trade move, or neither (D4), and tokens that move are seen.

use ledger::reader::StateQuery;
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::setting::{PROTOCOL, TRANSACTION_FAMILIES};
use ledger_types::transfer::{SIDE_NAMESPACE, TRADE_FAMILY};
use serde_json::json;
use tests::probe::put;
use tests::user::assert_says;
use txfamilies::dec::{
    AccountOptions, Command, Instruction, LastMove, NAMESPACE, OpenOffer, Order, Quantity, SideRecord,
    Ticket, TokenKind, Trade, TradeTerms,
};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, identity};

use super::world::{
    BONDS, CHECKER, COINS, DAY_MS, DESK, MAKER, Party, TELLER, TREASURY, World, acceptance, account, bond,
    label, terms,
};
use crate::execution::members::{OK, public};

const SELLER: Party = TREASURY;
const BUYER: Party = "joint";
const UNTOUCHED: [(u64, u64); 2] = [(COINS, BONDS); 2];
const TRADED: [(u64, u64); 2] = [(COINS + 400, BONDS - 40), (COINS - 400, BONDS + 40)];

/// The seller's maker and checker have opened the offer `sale`.
fn offered() -> World {
    let mut world = World::under(6);
    assert_eq!(world.order(SELLER, "sale", world.offer(BUYER, terms(40, 400))), OK);
    world
}

fn purchase() -> Trade {
    acceptance(SELLER, "sale", terms(40, 400))
}

fn both(world: &World) -> [(u64, u64); 2] {
    [SELLER, BUYER].map(|party| world.wealth(party))
}

fn delivery(to: Party, bonds: u64) -> Order {
    Order::TokenTransfer {
        token: bond(),
        to: account(to),
        quantity: Quantity::Amount(bonds.into()),
        price: None,
    }
}

fn options(is_on: Option<bool>, limit: Option<u64>) -> Order {
    Order::Options(AccountOptions { is_on, limit: limit.map(Into::into), spend_period: None })
}

/// The ids in a party's list of open offers, or in everybody's.
fn listed(world: &World, party: Option<Party>) -> Vec<String> {
    let (prefix, first) = OpenOffer::list(party.map(account), world.site.chain.header().time_ms);
    let height = world.site.chain.head().height;
    let query = StateQuery { prefix, height, start: Some(first), reverse: false, limit: 10 };
    let id = |value: &[u8]| match SideRecord::decode(value).unwrap() {
        SideRecord::Offer(offer) => offer.id.to_string(),
        other => panic!("{other}"),
    };
    world.site.chain.reader().state_range(&query).unwrap().iter().map(|(_, value)| id(value)).collect()
}

#[test]
fn only_the_buyers_last_approval_moves_both_sides() {
    let mut world = World::under(6);
    let offer = world.offer(BUYER, terms(40, 400));
    assert_eq!(world.approve(MAKER, (SELLER, "sale"), offer.clone()), OK);
    assert_eq!(
        world.events(&["account", "tid", "verb"]),
        [format!("dec/approval {} sale offer", account(SELLER))]
    );
    assert_says(&world.approve("ann", (BUYER, "buy"), purchase()), "has opened no offer sale");
    assert_eq!(world.approve(CHECKER, (SELLER, "sale"), offer), OK);
    assert_eq!(world.events(&["status", "price", "amount"]), ["dec/offer offered 400 40"]);
    assert_eq!(world.approve("ann", (BUYER, "buy"), purchase()), OK);
    assert_eq!(both(&world), UNTOUCHED);
    assert_eq!([Some(SELLER), Some(BUYER), None].map(|party| listed(&world, party)), [["sale"]; 3]);
    assert!(listed(&world, Some("ann")).is_empty());
    assert_eq!(world.transfer(SELLER, "sale").unwrap().execution, None, "an offer proves no payment");

    assert_eq!(world.approve(TELLER, (BUYER, "buy"), purchase()), OK);
    assert_eq!(both(&world), TRADED);
    let events = [
        "dec/balance -400 buy",
        "dec/balance 400 buy",
        "dec/holding -40 sale",
        "dec/holding 40 sale",
        "dec/offer done sale",
    ];
    assert_eq!(world.events(&["status", "change", "tid"]), events);
    assert!([Some(SELLER), Some(BUYER), None].iter().all(|party| listed(&world, *party).is_empty()));
    for (party, tid, mut owners) in
        [(SELLER, "sale", [MAKER, CHECKER].map(account)), (BUYER, "buy", ["ann", TELLER].map(account))]
    {
        let execution = world.transfer(party, tid).unwrap().execution.unwrap();
        owners.sort();
        assert_eq!(execution.transaction, world.receipt.as_ref().unwrap().transaction.0);
        assert_eq!(execution.approved_by, owners);
    }
}

#[test]
fn nothing_moves_if_either_side_fails_at_the_last_approval() {
    type Obstacle = fn(&mut World) -> String;
    fn frozen(world: &mut World, party: Party) -> String {
        world.freeze(party, true);
        OK.to_owned()
    }
    let obstacles: [(Obstacle, &str); 9] = [
        (|world| frozen(world, SELLER), "is frozen"),
        (|world| frozen(world, BUYER), "is frozen"),
        (
            |world| world.order(SELLER, "off", options(Some(false), None)),
            "The seller's account is switched off",
        ),
        (|world| world.order(BUYER, "off", options(Some(false), None)), "The account is switched off"),
        (|world| world.order(SELLER, "away", delivery(DESK, 61)), "The seller does not have 40 of BOND"),
        (|world| world.order(BUYER, "away", tests::money::pay(account(DESK), 60_100)), "has 399, not 400"),
        (|world| world.order(BUYER, "limit", options(None, Some(399))), "limit of 399"),
        (|world| world.approve(CHECKER, (SELLER, "sale"), Command::Cancel), "The offer sale was cancelled"),
        (
            |world| {
                world.site.now_ms += DAY_MS;
                OK.to_owned()
            },
            "The offer sale has expired",
        ),
    ];
    for (obstacle, rejection) in obstacles {
        let mut world = offered();
        assert_eq!(world.approve("ann", (BUYER, "buy"), purchase()), OK);
        assert_eq!(obstacle(&mut world), OK);
        let before = both(&world);
        assert_says(&world.approve("bob", (BUYER, "buy"), purchase()), rejection);
        assert_eq!(both(&world), before, "{rejection}");
        assert_eq!(listed(&world, None).is_empty(), rejection.starts_with("The offer"), "{rejection}");
    }
}

#[test]
fn an_offer_is_accepted_once_by_its_buyer_on_its_terms() {
    let mut world = offered();
    let other_token = TradeTerms { token: "GOLD".parse().unwrap(), ..terms(40, 400) };
    for other in [terms(41, 400), terms(40, 399), terms(20, 200), other_token] {
        let rejection = world.order(BUYER, "buy", acceptance(SELLER, "sale", other));
        assert_eq!(rejection, "The offer is 40 of BOND for 400 coins");
    }
    assert_says(&world.order(DESK, "buy", purchase()), "has opened no offer sale for this account");
    assert_says(&world.order(SELLER, "buy", purchase()), "must be different accounts");
    assert_says(&world.approve("joint", (BUYER, "buy"), purchase()), "not authorized");
    assert_eq!(both(&world), UNTOUCHED);

    assert_eq!(world.order(BUYER, "buy", purchase()), OK);
    assert_says(&world.order(BUYER, "again", purchase()), "The offer sale has already been accepted");
    assert_says(&world.approve(MAKER, (SELLER, "sale"), Command::Cancel), "has already been used");
    world.site.now_ms += 9 * DAY_MS;
    assert_says(&world.order(BUYER, "buy", delivery(DESK, 1)), "has already been used");
    assert_eq!(both(&world), TRADED);
}

#[test]
fn an_offers_id_is_never_anything_else() {
    let mut world = World::under(6);
    let offer = world.offer(BUYER, terms(40, 400));
    assert_eq!(world.approve(MAKER, (SELLER, "sale"), offer.clone()), OK);
    let quantity = Quantity::Amount(40.into());
    let priced =
        Order::TokenTransfer { token: bond(), to: account(BUYER), quantity, price: Some(400.into()) };
    for plain in [delivery(BUYER, 40), priced] {
        assert_says(
            &world.approve(CHECKER, (SELLER, "sale"), plain),
            "belongs to a different pending command",
        );
    }
    assert_eq!(world.approve(CHECKER, (SELLER, "sale"), offer), OK);
    for stranger in [TREASURY, DESK, "ann"] {
        assert_says(&world.approve(stranger, (SELLER, "sale"), Command::Cancel), "not authorized");
    }
    world.freeze(SELLER, true);
    assert_eq!(world.approve(MAKER, (SELLER, "sale"), Command::Cancel), OK);
    world.freeze(SELLER, false);
    world.site.now_ms += 9 * DAY_MS;
    let reuses: [Instruction; 3] =
        [world.offer(BUYER, terms(40, 400)).into(), delivery(BUYER, 40).into(), Command::Cancel.into()];
    for reuse in reuses {
        assert_says(&world.order(SELLER, "sale", reuse), "The transfer id sale has already been used");
    }
    assert_says(&world.order(BUYER, "buy", purchase()), "was cancelled");
    assert_eq!(both(&world), UNTOUCHED);
}

#[test]
fn an_offer_that_nobody_could_accept_is_not_opened() {
    let mut world = World::under(6);
    let until = |until_ms| Trade::Offer { buyer: account("ann"), terms: terms(1, 1), until_ms };
    let item = TradeTerms { quantity: Quantity::Item(label("one")), ..terms(1, 1) };
    for (offer, rejection) in [
        (until(world.site.now_ms), "must end in the future"),
        (until(world.site.now_ms + 367 * DAY_MS), "within 366 days"),
        (world.offer(DESK, terms(1, 1)), "must be different accounts"),
        (world.offer("ann", terms(1, 0)), "more than 0"),
        (world.offer("ann", terms(0, 1)), "more than 0"),
        (world.offer("ann", item), "needs an amount"),
        (world.offer("ann", TradeTerms { token: "GOLD".parse().unwrap(), ..terms(1, 1) }), "no token GOLD"),
    ] {
        assert_says(&world.order(DESK, "sale", offer), rejection);
    }
    let without_id =
        Ticket::new(world.offer("ann", terms(1, 1)), world.site.now_ms).transaction(account(DESK));
    assert_says(&world.send(DESK, without_id), "needs a transfer id");
    // One more entry in the map, at its end.
    let valid = world.ticket(DESK, "sale", world.offer("ann", terms(1, 1))).transaction(account(DESK));
    let payload = [&[valid.payload[0] + 1], &valid.payload[1..], b"\x67zpartly\xf5"].concat().into();
    assert_says(
        &world.send(DESK, UnsignedTransaction { payload, ..valid }),
        "a field that its verb does not take",
    );
}

#[test]
fn an_item_is_sold_on_before_it_is_bought() {
    let mut world = World::under(6);
    let (token, quantity) = ("DEED".parse().unwrap(), Quantity::Item(label("plot-7")));
    let deed = TradeTerms { token, quantity, price: 5.into() };
    let TradeTerms { token, quantity, .. } = deed.clone();
    world.command("ann", Order::TokenDefine { token: token.clone(), kind: TokenKind::Unique, cap: None });
    world.command("ann", Order::TokenMint { token: token.clone(), to: account("ann"), quantity });
    assert_eq!(world.order(TELLER, "out", world.offer(DESK, deed.clone())), OK);
    assert_eq!(world.order("ann", "in", world.offer(TELLER, deed.clone())), OK);
    let resale = acceptance(TELLER, "out", deed.clone());
    assert_says(&world.order(DESK, "buy", resale.clone()), "The seller does not have item plot-7 of DEED");
    assert_eq!(world.order(TELLER, "buy", acceptance("ann", "in", deed)), OK);
    assert_eq!(world.order(DESK, "buy", resale), OK);
    assert_eq!(
        world.events(&["item"])[2..],
        ["dec/holding plot-7", "dec/holding plot-7", "dec/offer plot-7"]
    );
    assert_eq!(["ann", TELLER, DESK].map(|party| world.tokens(party, token.clone())), [0, 0, 1]);
}

#[test]
fn the_permissions_of_dec_decide_on_trades() {
    let mut world = offered();
    let only = |family| json!([{"family": family, "version": "1.0", "namespaces": [NAMESPACE]}]).to_string();
    world.site.ok("admin", propose(ALLOWED_KEYS, &public("admin").to_string(), ""));
    let entries = [(DenyKey, public("bob").to_string()), (PermitKey, "*".to_owned())];
    world.site.ok("admin", identity::Payload::policy("payers", entries).transaction());
    world
        .site
        .ok("admin", identity::Payload::role("transactor.transaction_signer.dec", "payers").transaction());
    world.site.ok("admin", propose(TRANSACTION_FAMILIES, &only("intkey"), ""));
    assert_says(&world.approve("ann", (BUYER, "buy"), purchase()), "do not permit family dgt_trade");
    world.site.ok("admin", propose(TRANSACTION_FAMILIES, &only("dec"), ""));
    assert_eq!(world.approve("ann", (BUYER, "buy"), purchase()), OK);
    assert_says(&world.approve("bob", (BUYER, "buy"), purchase()), "is not permitted by policy \"payers\"");
    assert_eq!(world.order("ann", "sale", world.offer(DESK, terms(1, 2))), OK);
    assert_eq!(world.order(DESK, "buy", acceptance("ann", "sale", terms(1, 2))), OK);
    assert_eq!(world.wealth(DESK), (COINS - 2, BONDS + 1));
}

#[test]
fn trades_and_their_events_begin_with_the_vote() {
    let mut world = World::under(5);
    let offer = world.offer("ann", terms(1, 1));
    assert_eq!(
        world.order(DESK, "sale", offer.clone()),
        format!("There is no transaction family {TRADE_FAMILY} 1.0")
    );
    assert_says(&world.order(TELLER, "sale", offer.clone()), "may not call");
    assert_eq!(world.approve(MAKER, (TREASURY, "out"), delivery("ann", 5)), OK);
    assert_eq!(world.events(&["approvals", "account"]), ["dec/approval 1"]);
    assert_eq!(world.order(DESK, "out", delivery("ann", 5)), OK);
    assert!(world.events(&[]).is_empty());

    world.site.ok("admin", propose(PROTOCOL, "6", ""));
    assert_eq!(world.order(DESK, "sale", offer), OK);
    assert_eq!(world.approve(CHECKER, (TREASURY, "out"), delivery("ann", 5)), OK);
    assert_eq!(world.events(&["change", "balance", "previous"]), ["dec/holding -5 95", "dec/holding 5 110"]);
}

#[test]
fn each_change_of_a_holding_names_the_one_before() {
    let mut world = World::under(6);
    assert_eq!(world.order(DESK, "all", delivery("ann", BONDS)), OK);
    let emptied = world.receipt.as_ref().unwrap().transaction;
    assert_eq!(
        world.order(DESK, "none", Order::TokenBurn { token: bond(), quantity: Quantity::Amount(1.into()) }),
        "The account has 0, not 1"
    );
    world.command(
        "admin",
        Order::TokenMint { token: bond(), to: account(DESK), quantity: Quantity::Amount(7.into()) },
    );
    assert_eq!(
        world.events(&["change", "balance", "with", "previous"]),
        [format!("dec/holding 7 7 supply {emptied}")]
    );
    assert_eq!(world.order(DESK, "self", delivery(DESK, 7)), OK);
    assert!(world.events(&[]).is_empty());

    let address = LastMove::address(account(DESK), &bond());
    assert!(address.to_string().starts_with(SIDE_NAMESPACE));
    assert_says(&world.send("ann", put(address, b"forged")), "Tried to set unauthorized address");
}

#[test]
fn a_contract_gets_from_dec_what_it_got_before_the_vote() {
    let returned = |protocol| {
        let mut world = World::under(protocol);
        [(TELLER, "own"), ("joint", "shared")].map(|id| {
            assert_eq!(world.approve(TELLER, id, delivery("ann", 5)), OK);
            (world.receipt.clone().unwrap().data, world.events(&["tid"]))
        })
    };
    let ([own, shared], [old_own, old_shared]) = (returned(6), returned(5));
    assert_eq!([own.0, shared.0], [old_own.0, old_shared.0]);
    assert_eq!([own.1, shared.1].concat(), ["dec/holding own", "dec/holding own", "dec/approval shared"]);
}
