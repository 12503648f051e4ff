//! A maker rejects its order while the checker gives the last approval. The order is then paid or void, and both clients
//! report the same.

use std::sync::Barrier;

use serde_json::{Value, json};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::testnet::Testnet;
use txfamilies::dec::{AccountId, AccountOptions, Command, Signers};

use super::customer::Customer;
use super::drivers::{self, CLIENTS, Driver, Options};

const COINS: u64 = 100;

fn word(answer: &Value) -> &str {
    answer["ok"].as_str().or(answer["error"].as_str()).unwrap()
}

/// Returns whether the order has paid.
fn race(maker: &mut Driver, checker: &mut Driver, order: &Value) -> bool {
    let about_id = |op: &str| json!({"op": op, "account": order["account"], "id": order["id"]});
    assert_eq!(word(&maker(order)), "pending");
    let start = Barrier::new(2);
    let (rejected, approved) = std::thread::scope(|scope| {
        let approval = scope.spawn(|| {
            start.wait();
            checker(order)
        });
        start.wait();
        (maker(&about_id("reject")), approval.join().unwrap())
    });
    let (is_paid, status) = match (word(&rejected), word(&approved)) {
        ("too late", "paid") => (true, "done"),
        ("void", "id used") => (false, "cancelled"),
        ("void", "refused" | "not paid") if order["op"] == "approve_run" => (false, "cancelled"),
        _ => panic!("{order}: the maker got {rejected}, and the checker {approved}"),
    };
    for client in [maker, checker] {
        assert_eq!(word(&client(&about_id("transfer"))), status, "{order}");
    }
    is_paid
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the libraries' tools"]
    fn a_rejection_that_races_the_last_approval_ends_paid_or_void_for_both_clients() {
        let network = Testnet::start(1, 1);
        let (admin, node) = (Payer::voter_of(&network), network.client(0));
        commit_everywhere(&network, &batches([admin.gives(emission(admin.account))]));
        let customers = CLIENTS.map(|_| Customer::at(node));
        let options = Options { urls: vec![node.url().to_owned()], ..Options::default() };
        let start = |(kind, customer): (_, &Customer)| drivers::start(kind, &customer.user, &options);
        let mut clients = Vec::from_iter(CLIENTS.into_iter().zip(&customers).map(start));

        let places = 0..CLIENTS.len();
        let pairs = places.clone().flat_map(|maker| places.clone().map(move |checker| [maker, checker]));
        let (payee, mut paid) = (AccountId::of_text("payee").to_string(), 0);
        for (number, pair) in pairs.filter(|[maker, checker]| maker != checker).enumerate() {
            let firm = Payer::numbered(number);
            let owners =
                Some(Signers { needed: 2, members: pair.map(|at| customers[at].payer.account).into() });
            let open = Command::Open { options: AccountOptions::default(), owners };
            commit_everywhere(
                &network,
                &batches([firm.gives(open), admin.gives(payout(firm.account, COINS))]),
            );
            let (account, id) = (firm.account.to_string(), format!("{:?}", pair.map(|at| CLIENTS[at])));
            let line = json!({"to": payee, "amount": 1, "id": "line"});
            let [maker, checker] = clients.get_disjoint_mut(pair).unwrap();
            for order in [
                json!({"op": "approve", "account": account, "id": id, "to": payee, "amount": 1}),
                json!({"op": "approve_run", "account": account, "id": format!("run {id}"), "lines": [line]}),
            ] {
                paid += u64::from(race(maker, checker, &order));
            }
        }
        println!("{paid} orders have paid");
        let history = node.get(&format!("/dec/accounts/{payee}/history"));
        assert_eq!(history["data"].as_array().unwrap().len() as u64, paid);
    }
}
