//! Compares every list with the records in the state, while random orders change them.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tests::client::{Client, Outcome};
use tests::money::{Payer, batches, emission, pay, payout};
use tests::node::Home;
use tests::pruning::{add_blocks, end_epoch, installed};
use tests::testnet::Testnet;
use txfamilies::dec::{
    AccountId, AccountOptions, Appointment, Coin, Command, DecRecord, NAMESPACE, Order, Quantity, RecordKind,
    Settlement, Signers, TokenKind,
};

use super::{Signed, define, hold, item, list, order, person, records_read, through_the_index};

const TOKEN: &str = "DEED";

/// Three people who pay each other, and firms that two of them own.
struct Town {
    admin: Payer,
    people: [Payer; 3],
    firms: [Payer; 3],
    random: u64,
    orders: usize,
}

impl Town {
    fn found(network: &Testnet) -> Self {
        let [people, firms] =
            [["ann", "ben", "cy"], ["first", "second", "third"]].map(|names| names.map(person));
        let town = Self { admin: Payer::voter_of(network), people, firms, random: 1, orders: 0 };
        let admin = &town.admin;
        let mut setup =
            vec![admin.gives(emission(admin.account)), admin.gives(define(TOKEN, TokenKind::Unique).into())];
        let funded = town.people.iter().chain(&town.firms).map(|payer| payer.account);
        setup.extend(funded.chain([consortium()]).map(|account| admin.gives(payout(account, 1_000))));
        network.client(0).commit(&batches(setup)[0]);
        town
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random =
            self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        usize::try_from(self.random >> 33).unwrap() % bound
    }

    /// There are few names, so an address often gets a record again, with other parties.
    fn random_order(&mut self, records: &[DecRecord]) -> Signed<'_> {
        let (kind, first, step, pick) = (self.below(9), self.below(3), 1 + self.below(2), self.below(60));
        self.orders += 1;
        let tid = format!("order-{}", self.orders);
        let (actor, other) = (&self.people[first], self.people[(first + step) % 3].account);
        let third = self.people[(first + 2 * step) % 3].account;
        let pair = Signers { needed: 2, members: vec![actor.account, other] };
        let person = |account| self.people.iter().find(|person| person.account == account).unwrap();
        let holds = Vec::from_iter(records.iter().filter_map(txfamilies::dec::Hold::of));
        let items = records.iter().filter_map(txfamilies::dec::TokenItem::of);
        let held = Vec::from_iter(items.filter_map(|item| Some((item.holder?, item.name.clone()))));
        let token = TOKEN.parse().unwrap();
        match kind {
            0 | 1 if !holds.is_empty() => {
                let hold = holds[pick % holds.len()];
                let (name, payer, payee) = (hold.name.clone(), hold.payer, hold.payee);
                let release = Order::Settle { how: Settlement::Release, name, payer, payee, made_by: None };
                order(person(payer), payer, &tid, release)
            }
            0..=2 => {
                let arbiter = pick.is_multiple_of(3).then_some(third);
                order(actor, actor.account, &tid, hold(["a", "b"][pick % 2], other, arbiter))
            }
            3 | 4 if !held.is_empty() => {
                let (holder, name) = held[pick % held.len()].clone();
                let quantity = Quantity::Item(name);
                let instruction = if pick < 10 {
                    Order::TokenBurn { token, quantity }
                } else {
                    Order::TokenTransfer { token, to: other, quantity, price: None }
                };
                order(person(holder), holder, &tid, instruction)
            }
            3..=5 => self.admin.gives(Order::TokenMint { token, to: other, quantity: item(&tid) }.into()),
            6 if pick < 30 => self
                .admin
                .gives(Command::Appoint(Appointment { signers: Some(pair), ..Appointment::default() })),
            6 => self.firms[first]
                .gives(Command::Open { options: AccountOptions::default(), owners: Some(pair) }),
            _ => {
                let by = self.firms.get(pick % 4).map_or_else(consortium, |firm| firm.account);
                // A second approval of the same id executes the order.
                order(actor, by, &format!("shared-{}", self.orders / 25), pay(self.admin.account, 1))
            }
        }
    }

    /// Commits this many orders, each in its own block.
    fn trade(&mut self, client: &Client, count: usize) {
        let mut committed = 0;
        while committed < count {
            let records = records_at(client, &client.head().id);
            let outcome = client.decide(&batches([self.random_order(&records)])[0]);
            committed += usize::from(outcome == Outcome::Committed);
        }
    }

    /// Compares all lists at a block with its state. Adds the number of items of each route to `seen`.
    fn check(&self, client: &Client, head: &str, seen: &mut BTreeMap<&'static str, usize>) {
        let records = records_at(client, head);
        let coin = records.iter().find_map(Coin::of).unwrap();
        for party in self.people.iter().map(|person| person.account) {
            for (route, fields) in ROUTES {
                let path = route.replace("{}", &party.to_string());
                let path = format!("{path}{}head={head}&limit=2", if path.contains('?') { '&' } else { '?' });
                let select = |item: &Value| Value::from_iter(fields.iter().map(|field| item[field].clone()));
                let listed = Vec::from_iter(list(client, &path).iter().map(select));
                let expected = records.iter().flat_map(|record| expected(route, record, party, coin));
                assert_eq!(listed, Vec::from_iter(expected), "{path}");
                *seen.entry(route).or_default() += listed.len();
            }
        }
    }
}

fn consortium() -> AccountId {
    AccountId::of_text("consortium")
}

/// The routes for an account, and the fields that are compared.
const ROUTES: [(&str, &[&str]); 8] = [
    ("/dec/accounts?owner={}", &["account"]),
    ("/dec/pending?owner={}", &["account", "id"]),
    ("/dec/holds?payee={}", &["payer", "name"]),
    ("/dec/holds?payer={}", &["payer", "name"]),
    ("/dec/holds?arbiter={}", &["payer", "name"]),
    ("/dec/accounts/{}/items", &["item"]),
    ("/dec/tokens/DEED/items?holder={}", &["item"]),
    ("/dec/tokens/DEED/holders", &["account", "amount"]),
];

/// What a record adds to a list.
fn expected(route: &str, record: &DecRecord, party: AccountId, coin: &Coin) -> Vec<Value> {
    match record {
        DecRecord::Account(account) if route.contains("?owner") => {
            let owners = account.signers(|| Ok::<_, ()>(coin.clone())).unwrap();
            let (id, mut approvals) = (account.id.to_string(), account.approvals.clone());
            approvals.prune(&owners, 0);
            if !owners.terms.contains_key(&party) {
                Vec::new()
            } else if route.starts_with("/dec/pending") {
                approvals.pending.keys().map(|tid| json!([id, tid.as_str()])).collect()
            } else {
                vec![json!([id])]
            }
        }
        DecRecord::Hold(hold) => {
            let roles =
                [("?payee", Some(hold.payee)), ("?payer", Some(hold.payer)), ("?arbiter", hold.arbiter)];
            let is_listed =
                roles.iter().any(|(role, account)| route.contains(role) && *account == Some(party));
            Vec::from_iter(is_listed.then(|| json!([hold.payer.to_string(), hold.name.as_str()])))
        }
        DecRecord::TokenItem(item) if route.contains("/items") && item.holder == Some(party) => {
            vec![json!([item.name.as_str()])]
        }
        DecRecord::Holding(holding) if route.ends_with("/holders") => {
            vec![json!([holding.account.to_string(), holding.units.to_string()])]
        }
        _ => Vec::new(),
    }
}

fn records_at(client: &Client, head: &str) -> Vec<DecRecord> {
    let decode = |value: Value| {
        let value: dgt_client::api::StateValue = serde_json::from_value(value).unwrap();
        DecRecord::decode(&value.data.0).unwrap()
    };
    list(client, &format!("/state?address={NAMESPACE}&head={head}")).into_iter().map(decode).collect()
}

#[test]
fn every_list_is_exact_at_its_block_with_and_without_the_index() {
    let mut network = Testnet::start(1, 1);
    let (mut town, mut heads, mut seen) = (Town::found(&network), Vec::new(), BTreeMap::new());
    let client = network.client(0);
    for _ in 0..10 {
        town.trade(client, 7);
        let head = client.head().id;
        assert!(through_the_index(client, || town.check(client, &head, &mut seen)) > 0);
        heads.push(head);
    }
    assert!(ROUTES.iter().all(|(route, _)| seen[route] > 2), "{seen:?}");
    // The lists above have marked the entries that are obsolete at their blocks, but earlier blocks need those.
    for head in heads.iter().skip(1).step_by(2) {
        through_the_index(client, || town.check(client, head, &mut seen));
    }

    network.kill(0);
    network.start_node(0);
    network.wait_ready();
    let client = network.client(0);
    town.check(client, &heads[4], &mut seen);
    assert!(records_read(client, "search") > 0, "a new index does not serve old blocks");
    town.trade(client, 7);
    through_the_index(client, || town.check(client, &client.head().id, &mut seen));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_lists_are_exact_on_a_replica_from_a_snapshot_and_fail_for_a_deleted_state() {
        let network = Testnet::start(1, 1);
        let (mut town, client, mut seen) = (Town::found(&network), network.client(0), BTreeMap::new());
        network.user().ok("dgt proposal create dgt.state.keep_versions=64 --key net/keys/admin.priv");
        town.trade(client, 30);
        end_epoch(&network);
        let early = client.head().id;
        through_the_index(client, || town.check(client, &early, &mut seen));
        let replica = installed(&Home::new(), &network);
        for _ in 0..2 {
            town.trade(client, 15);
            add_blocks(client, 40);
            replica.client().wait_same_head(client);
            for node in [client, replica.client()] {
                through_the_index(node, || town.check(node, &node.head().id, &mut seen));
            }
        }
        let nobody = AccountId::of_text("nobody");
        let error = client.try_get(&format!("/dec/accounts/{nobody}/items?head={early}")).unwrap().json();
        assert_eq!(error["error"]["code"], dgt_client::api::ErrorKind::StateNotKept.code(), "{error}");
    }
}
