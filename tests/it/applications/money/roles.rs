//! In a closed network, dec's commands act for a role or for a member's id, and never for the key that signs.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use ledger_types::acting::Actor;
use ledger_types::signature::Curve;
use ledger_types::{nonce, setting};
use tests::epochs::network_id;
use tests::front::{response, serve};
use tests::load::key;
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};
use tests::users::{enrolment, terms};
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, Order, Payload};
use txfamilies::sign_batch;

use crate::applications::money::network::COIN;

/// The coin's terms name a later admin key and a role.
const SET_UP: &str = r#"
$ for name in alice consortium desk; do dgt keygen $name --key-dir .; done
$ dgt member enrol alice.priv --key net/keys/admin.priv && dgt member enrol desk.priv --role sales --key net/keys/admin.priv
$ dgt member replace-key new.priv --key net/keys/admin.priv
$ sed -i 's/admin.pub/new.pub/; s/needed.*/needed = 1, members = ["member:alpha:sales"] }/' coin.toml
$ dgt dec emission coin.toml --key new.priv
$ for to in alice.pub new.pub member:alpha:sales; do dgt dec payout sale 100 --to $to --tid $to --as sales --key desk.priv; done
"#;

const COMMANDS: &str = r#"$ role='--as sales --key desk.priv' admin='--key new.priv'
$ balances() { for name in member:alpha:sales member:alpha; do dgt dec balance $name; done | xargs; }
$ dgt dec send new.pub 1 --tid R1 $role && dgt dec send member:alpha:sales 3 --tid A1 $admin && balances
102 98
$ dgt dec hold H member:alpha 5 --until 1d --tid R2 $role && dgt dec release H --tid R3 $role && balances
97 103
$ dgt dec hold H member:alpha:sales 5 --until 1d --tid A2 $admin &&
    dgt dec refund H --payer new.pub --tid R4 $role && balances
97 103
$ dgt dec token define GOLD $role && dgt dec token mint GOLD 3 --tid R5 $role &&
    dgt dec token transfer GOLD 1 --to new.pub --tid R6 $role
$ exchange() { dgt dec exchange offer GOLD $1 --price $2 --to $3 $4 > offer &&
    dgt dec exchange accept offer GOLD $1 --price $2 $5 > accepted && dgt dec exchange settle accepted GOLD $1 --price $2 $4; }
$ exchange 2 20 member:alpha "$role" "$admin" && balances
117 83
$ exchange 3 7 member:alpha:sales "$admin" "$role" && balances
110 90
$ dgt dec buy $(dgt dec sell bicycle 2 $role | tail -1) 2 --tid A3 $admin && balances
112 88
$ dgt dec sell $(dgt dec sell lamp 1 $role | tail -1) 3 $role && dgt dec appoint --admin new.pub $admin
$ dgt dec alias a@example.org alice.pub $admin && dgt dec govern a@example.org --limit 50 $admin
$ later=$(dgt dec account id --as new.pub $admin) && dgt dec send $later 4 --tid R7 $role
$ dgt dec send member:alpha 4 --tid A4 --as new.pub $admin && balances
108 92
$ for name in desk treasury-1 maker-1 checker-1; do dgt dec account id $name.pub; done > people
$ dgt dec account list -F csv | grep -cf people || true
0
$ dgt dec send member:alpha:treasury 10 --tid R8 $role
$ dgt dec send alice.pub 1 --tid T3 --as treasury --key treasury-1.priv
error: ...The signer is not authorized for this account...
$ dgt dec send alice.pub 1 --by member:alpha:treasury --tid T2 --key maker-1.priv
error: ...The signer is not authorized for this account...
$ dgt dec send alice.pub 1 --by member:alpha:treasury --tid T2 --for-approval --as maker --key maker-1.priv
$ first=$(dgt dec approvals T2 -F json | grep -oE '[0-9a-f]{128}' | sed -n 1p)
$ dgt member remove maker-1 $admin
[exit code 5]
$ dgt dec approve T2 --transaction $first --as checker --key checker-1.priv
$ dgt dec balance member:alpha:treasury
9
$ dgt dec account open --owners 2 member:alpha:books member:alpha --as books --key books.priv
$ dgt dec send member:alpha:books 5 --tid R9 $role
"#;

#[test]
#[ignore = "slow"]
fn a_read_that_fails_never_turns_a_payment_to_the_account_of_a_later_admin_key() {
    let network = Testnet::start_closed();
    let user = network.user();
    user.save("coin.toml", COIN);
    user.follow(&[&Page::read("docs/build/money.md").block("users"), SET_UP.trim_start()].concat());
    let (node, admin_keys) =
        (network.client(0).url().to_owned(), setting::address(setting::ADMIN_KEYS).to_string());
    let failing = |nth: usize| {
        let (node, admin_keys, count) = (node.clone(), admin_keys.clone(), AtomicUsize::new(0));
        serve(move |request| {
            match request.target().contains(&admin_keys) && count.fetch_add(1, Relaxed) == nth {
                true => response("502 Bad Gateway"),
                false => request.pass_to(&node),
            }
        })
    };
    let paid = (0..4).filter(|nth| {
        let send = format!("dgt dec send new.pub 1 --tid P{nth} --key alice.priv --url {}", failing(*nth));
        user.run(&send).code == Some(0)
    });
    let paid = paid.count();
    assert!((1..4).contains(&paid), "{paid}");
    assert_eq!(user.ok("dgt dec balance member:alpha"), format!("{}\n", 100 + paid));
    user.refused(&format!("dgt dec balance --key new.priv --url {}", failing(0)), "502");
    let offline = user.ok("dgt dec account id alice.pub --url http://127.0.0.1:1");
    assert_eq!(offline, user.ok("dgt dec account id alice.pub"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_role_and_a_replaced_admin_key_pay_and_are_paid() {
        let network = Testnet::start_closed();
        let (user, page, admin) = (network.user(), Page::read("docs/build/money.md"), network.admin_key());
        let (books, member) = (key(Curve::Ed25519, "books"), admin.public_key());
        let id = network_id(network.client(0)).parse().unwrap();
        let enrolment = enrolment((id, member), &books, 1, terms("books", &["books"], None));
        network.commit(0, &sign_batch(&admin, &[enrolment.transaction()]));
        user.save("books.priv", data_encoding::HEXLOWER.encode(books.secret_bytes()));
        user.save("coin.toml", COIN);
        let company = page.block("company") + &page.block("approve");
        user.follow(&[&page.block("users"), SET_UP.trim_start(), &company, COMMANDS].concat());

        let treasury =
            format!("--by {} --as checker", user.ok("dgt dec account id member:alpha:treasury").trim());
        let slip = user.run("dgt dec send alice.pub 10 --tid T1 --key checker-1.priv");
        assert_says_all(&slip.failed(2), &["T1 is already used by", &treasury]);
        assert_says(
            &user.run("dgt dec cancel T1 --as checker --key checker-1.priv").failed(5),
            "already paid",
        );
        assert_says(&user.run("dgt dec cancel T0 --key checker-1.priv").failed(2), "has never had coins");

        // A program may leave out `by`. Its command then seems to be for the account of the key that signed it.
        let role = Actor::Role { member, role: "books".into() };
        let (name, payee, until_ms) =
            ("H".parse().unwrap(), AccountId::of_key(&member), now_ms() + 3_600_000);
        let payload =
            Payload::new(Order::Hold { name, payee, amount: 2.into(), until_ms, arbiter: None }, now_ms());
        let hold = Payload { tid: "B1".parse().ok(), ..payload }.transaction(AccountId::of_key(&role.key()));
        network.commit(0, &sign_batch(&books, &[hold.with_nonce(nonce::acting_as(id, &role, "1"))]));
        let first = user.json("dgt dec approvals B1")[0]["transaction"].take();
        user.ok(&format!("dgt dec approve B1 --transaction {} --key new.priv", first.as_str().unwrap()));
        assert_eq!(user.ok("dgt dec balance member:alpha:books --strict"), "3\n");
        let unused = user.run("dgt dec balance member:alpha:unused");
        assert_eq!((unused.stdout.as_str(), unused.stderr.as_str()), ("0\n", ""));
    }
}
