//! A contract calls `dec` and `container` many times in one transaction. All that reads those families must follow.

use ledger_types::contract::{self, Callee, Contract};
use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS};
use tests::binary::run;
use tests::feed::feed_command;
use tests::load::fresh;
use tests::money::{Payer, emission, pay, payout};
use tests::notes::{call, define, definition, module, store};
use tests::postgres::Postgres;
use tests::tables::{act, delete};
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::wait::now_ms;
use txfamilies::container::{Value, Verb};
use txfamilies::dec::{self, AccountId, Command};
use txfamilies::{UnsignedTransaction, settings};

use crate::applications::contracts::batch;

const RELAY: &str = "relay";

fn start() -> (Testnet, User, Contract) {
    let network = Testnet::start(1, 1);
    let code = module(include_str!("relay.wat"));
    let relay = Contract { calls: Callee::ALL.into(), ..definition(RELAY, &code) };
    store(&network, &code);
    define(&network, RELAY, &relay);
    let user = network.user_of(0);
    (network, user, relay)
}

/// One transaction in which the contract gives all these commands.
fn relayed(commands: impl IntoIterator<Item = UnsignedTransaction>) -> UnsignedTransaction {
    let part = |UnsignedTransaction { family_name, payload, .. }| {
        [&family_name.as_bytes()[..1], &u16::try_from(payload.len()).unwrap().to_le_bytes(), &payload]
            .concat()
    };
    call(RELAY, Vec::from_iter(commands.into_iter().flat_map(part)))
}

fn put(name: &str, rows: &[(i64, &str)]) -> UnsignedTransaction {
    let rows = rows.iter().map(|&(key, text)| vec![Value::Integer(key), Value::Text(text.into())]);
    act(name, Verb::Put(rows.collect()))
}

/// Leaves `t` with the rows 1 and 3, and `u` with the row 1.
fn write_rows(network: &Testnet, user: &User) {
    user.ok("dgt container create t 'k LONG PRIMARY KEY, v STRING' --writer contract:relay");
    user.ok(&format!(
        "dgt container create u 'k LONG PRIMARY KEY, v STRING' --writer {}",
        contract::signer(RELAY)
    ));
    // Once SQL has the tables, it must follow the calls, and cannot copy their result from the state.
    assert_eq!(user.ok("dgt query -F csv 'SELECT count(*) AS n FROM t, u'"), "n\n0\n");
    let commands = [
        put("t", &[(1, "a"), (2, "b")]),
        put("t", &[(1, "c")]),
        put("u", &[(1, "other")]),
        delete("t", 2),
        delete("t", 1),
        put("t", &[(3, "d"), (1, "e")]),
    ];
    network.commit(0, &batch([relayed(commands)]));
}

#[test]
fn sql_and_proofs_follow_a_contracts_rows() {
    let (network, user, relay) = start();
    write_rows(&network, &user);
    let rows = user.ok("dgt query -F csv 'SELECT * FROM t UNION ALL SELECT * FROM u ORDER BY v'");
    assert_eq!(rows, "k,v\n3,d\n1,e\n1,other\n");
    let proven = user.ok("dgt container rows u 1 --proof | dgt verify-proof --network net/network.toml");
    assert_says(&proven, "other");

    // A proposed contract's key is accepted, too, but no other that cannot be anybody's.
    let alter = "dgt container alter t --drop-writer contract:relay --writer";
    user.refused(&format!("{alter} contract:later"), "no contract \"later\" is deployed");
    let later = contract::signer("later");
    assert!(!later.has_private_key() && !contract::signer(RELAY).has_private_key());
    user.refused(&format!("{alter} {later}"), "is it mistyped?");
    let admin = network.admin_key();
    let voters = format!("{},{}", admin.public_key(), Payer::numbered(1).key.public_key());
    for (key, value) in [(AUTHORIZED_KEYS, &voters[..]), (APPROVAL_THRESHOLD, "2")] {
        network.commit(0, &fresh(&admin, [settings::propose(key, value, "")]));
    }
    define(&network, "later", &relay);
    user.ok(&format!("{alter} contract:later"));
    assert_says(&user.ok("dgt container show t"), &later.to_string());
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_mirror_has_each_call_in_order() {
    let (network, user, _) = start();
    write_rows(&network, &user);
    let postgres = Postgres::start();
    let url = postgres.create_database("mirror");
    run(feed_command(network.home(0), network.client(0).url(), &url).arg("--once")).ok();
    assert_eq!(
        postgres.psql("mirror", "TABLE containers.t ORDER BY k; TABLE containers.u"),
        "1|e\n3|d\n1|other"
    );
    let versions = "SELECT verb, fields, family FROM ledger.journal JOIN ledger.transactions USING (height, position) \
                    WHERE container = (SELECT container FROM ledger.containers WHERE name = 't') AND key = '{1}' \
                    ORDER BY step";
    assert_eq!(
        postgres.psql("mirror", versions),
        "put|{1,a}|relay\nput|{1,c}|relay\ndelete|{}|relay\nput|{1,e}|relay"
    );
}

#[test]
fn histories_and_the_wallet_follow_a_contracts_payments() {
    let (network, user, _) = start();
    let (bank, own) = (Payer::voter_of(&network), AccountId::of_key(&contract::signer(RELAY)));
    let by_bank = |command| network.commit(0, &fresh(&bank.key, [bank.gives(command).1]));
    let by_relay = |command: Command| dec::Payload::new(command, now_ms()).transaction(own);
    let dec = |words: &str| user.run(&format!("dgt dec {words}"));
    user.ok("for name in alice joint; do dgt keygen $name --key-dir .; done");
    let account = |name| dec(&format!("account id {name}")).ok().trim().parse::<AccountId>().unwrap();
    let (alice, joint) = (account("alice.pub"), account("joint.pub"));
    by_bank(emission(bank.account));
    by_bank(payout(own, 100));
    for cents in [&[100, 200, 300][..], &[400], &[500, 600]] {
        network.commit(0, &batch([relayed(cents.iter().map(|cents| by_relay(pay(alice, *cents))))]));
    }

    let (node, path) = (network.client(0), format!("/dec/accounts/{own}/history"));
    for limit in [1, 2, 4, 100] {
        let (mut next, mut balances) = (Some(format!("{path}?limit={limit}")), Vec::new());
        while let Some(page) = next.map(|path| node.get(&path)) {
            balances.extend(page["data"].as_array().unwrap().iter().map(|entry| entry["balance"].clone()));
            assert!(balances.len() <= 7, "{balances:?}");
            next = page["paging"]["next"].as_str().map(|link| link.replace(node.url(), ""));
        }
        assert_eq!(balances, ["79", "85", "90", "94", "97", "99", "100"], "limit {limit}");
    }
    let newest = node.get(&path)["data"][0]["transaction_id"].as_str().unwrap().to_owned();
    for suffix in ["-2", "-", "--1", "-99999999999999999999"] {
        assert_eq!(
            node.try_get(&format!("{path}?start={newest}{suffix}")).unwrap().json()["error"]["code"],
            54
        );
    }
    assert_eq!(dec("history alice.pub -F csv | cut -d, -f2 | xargs").ok(), "CHANGE 6 5 4 3 2 1\n");
    assert_eq!(dec("balance contract:relay").ok(), "79\n");
    assert_says(&dec("send contract:rely 1 --key alice.priv").failed(1), "no contract \"rely\"");
    // Earlier versions made such aliases. They keep working, but cannot stand in for a contract.
    for alias in ["contract:old", "contract:relay"] {
        by_bank(Command::Alias { alias: AccountId::of_text(alias), account: Some(alice) });
    }
    assert_eq!(["old", "relay"].map(|name| dec(&format!("balance contract:{name}")).ok()), ["21\n", "79\n"]);

    // The contract is one of two owners, and begins a payment. Only the record of its id shows it.
    dec("account open --owners 2 alice.pub contract:relay --key joint.priv").ok();
    dec("send joint.pub 10 --tid opening --key alice.priv").ok();
    let approval = |tid: &str| {
        let payload = dec::Payload::new(pay(alice, 300), now_ms());
        let payload = dec::Payload { by: Some(joint), tid: tid.parse().ok(), ..payload };
        network.commit(0, &batch([relayed([payload.transaction(own)])]));
    };
    // The contract's order has no `once`.
    let same =
        |tid| dec(&format!("send alice.pub 3 --by joint.pub --tid {tid} --once=false --key alice.priv"));
    approval("T1");
    assert_says(&dec("approvals").ok(), &format!("pay 3 to {alice}"));
    let first = user.json("dgt dec transfer T1 --by joint.pub")["pending"]["transaction"].take();
    dec(&format!("approve T1 --transaction {first} --key alice.priv")).ok();
    assert_eq!(same("T2").code, Some(4));
    approval("T2");
    assert_says(&same("T2").ok(), "already paid");
    assert_eq!(dec("balance joint.pub").ok(), "4\n");

    let hold = "hold H joint.pub 1 --until 5min --tid H --key alice.priv --arbiter";
    assert_says(
        &dec(&format!("{hold} {own} --call '{{}}'")).failed(1),
        "--call needs --arbiter contract:NAME",
    );
    assert_says(&dec(&format!("{hold} contract:relay --call '{{'")).failed(1), "--call is not JSON");
    assert_says(
        &dec(&format!("{hold} contract:relay --call '{{}}' 2>&1")).ok(),
        "the coins stay in the hold",
    );
    let paid =
        user.ok("dgt contract call relay '{}' --pay 1 --hold G --idempotency-key G --key alice.priv 2>&1");
    assert_says(&paid, "the contract has not taken the hold G");
}
