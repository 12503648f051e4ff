//! Writes with an idempotency key, by the library and by the commands that use it.

mod commands;
mod faults;
mod omitted;
mod private_values;
mod shop;

use std::sync::{Arc, Mutex};

use data_encoding::HEXLOWER;
use dgt_client::api::{Data, IdempotencyKey};
use dgt_client::{Call, Client, Coins, Delete, KeyState, Put, Request, Step, Wallet, WriteError};
use serde_json::Value as Json;
use tests::front::serve;
use tests::governance::governed_under;
use tests::load::alice;
use tests::node::Home;
use tests::notes::{self, NOTES};
use tests::user::assert_says;
use txfamilies::container::{Column, Row, Value};
use txfamilies::dec::AccountId;

use self::shop::{Shop, assert_writes, count, order, outcome, payload, read_counter, row};

#[test]
fn a_retry_has_the_first_attempts_results_and_no_effect() {
    let shop = Shop::open();
    shop.user.ok("dgt container create stock 'id LONG PRIMARY KEY, item STRING' --key ann.priv");
    assert_writes(&shop.ann, "stock", [Put::new("stock", vec![row(7, &["tea"])]).into()], "committed");
    let steps = |put: Put| -> Vec<Step> {
        vec![
            put.into(),
            Delete::new("stock", vec![row(7, &[])]).into(),
            count().into(),
            read_counter().into(),
        ]
    };
    let first = shop.ann.write("Miete März/..", steps(order(1, "tea").if_absent())).unwrap();
    let calls = first.calls.as_ref().unwrap();
    assert_eq!(Vec::from_iter(calls.iter().map(|call| call.output())), [None, Some(&b"1.0"[..])]);
    assert_eq!((shop.item("orders", 1).as_deref(), shop.item("stock", 7)), (Some("tea"), None));

    assert_writes(&shop.ann, "later", [order(1, "coffee").into(), count().into()], "committed");
    let version = Some(shop.client.row("orders", "1").unwrap().unwrap().version.unwrap());
    for put in [order(1, "tea"), order(1, "tea").if_absent(), order(1, "tea").if_versions(vec![version])] {
        let retry = shop.ann.write("Miete März/..", steps(put)).unwrap();
        assert!(retry.is_repeat && !first.is_repeat);
        assert_eq!(
            (retry.transaction, retry.batch, &retry.calls),
            (first.transaction, first.batch, &first.calls)
        );
    }
    let KeyState::Done(status) = shop.ann.write_status("Miete März/..").unwrap() else { panic!("not done") };
    assert_eq!(status.calls, first.calls);

    assert_writes(&shop.ann, "Miete März/..", steps(order(1, "milk")), "key_used");
    assert_writes(&shop.ann, "Miete März/..", [count().into()], "key_used");
    assert_eq!((shop.counted(), shop.item("orders", 1).as_deref()), (2, Some("coffee")));
    // Another signer has keys of its own.
    assert_writes(&shop.client.signer(&alice()).unwrap(), "later", [count().into()], "committed");
}

#[test]
fn a_failed_write_has_no_effect_and_leaves_its_key_unused() {
    let shop = Shop::open();
    assert_writes(&shop.ann, "first", [order(1, "tea").into()], "committed");
    let failing: [(Step, &str); 9] = [
        (order(1, "milk").if_absent().into(), "rejected conflict"),
        (Delete::new("orders", vec![row(1, &[])]).if_versions(vec![None]).into(), "rejected conflict"),
        (Call::new("notes", payload(b'r', "sold out")).into(), "rejected rule"),
        (Put::new("typo", vec![row(1, &[])]).into(), "refused: steps[1]: there is no container \"typo\""),
        (
            Put::new("orders", vec![row(2, &[]), row(3, &["a", "b"])]).into(),
            "refused: steps[1]: rows[1]: too many",
        ),
        (Put::new("orders", Vec::new()).into(), "refused: steps[1]: the step contains no row"),
        (order(2, "tea").if_versions(Vec::new()).into(), "refused: steps[1]: expected one version"),
        (Call::new("typo", "").into(), "refused: steps[1]: there is no contract"),
        (Call::new("sawtooth_settings", "").version("1.0").into(), "refused: steps[1]: there is no contract"),
    ];
    for (step, expected) in failing {
        assert_writes(&shop.ann, "k", [count().into(), step], expected);
    }
    assert_writes(&shop.ann, "k", [], "refused: a write needs at least one step");
    for key in ["", "k ", "k\u{200b}", &"k".repeat(256)] {
        assert_writes(&shop.ann, key, [count().into()], "refused: an idempotency key must be");
    }
    assert_eq!((shop.counted(), shop.ann.write_status("k").unwrap()), (0, KeyState::Unused));
    assert_writes(&shop.ann, "k", [count().into()], "committed");
}

#[test]
fn many_or_large_rows_share_one_batch() {
    let shop = Shop::open();
    let large = "x".repeat(60_000);
    let rows = Vec::from_iter((0..1_020).map(|id| row(id, &[if id < 20 { &large } else { "tea" }])));
    assert_writes(&shop.ann, "k", [Put::new("orders", rows.clone()).if_absent().into()], "committed");
    assert_eq!(shop.item("orders", 1_019).as_deref(), Some("tea"));
    let halves = rows.chunks(510).map(|half| Put::new("orders", half.to_vec()).into());
    assert_writes(&shop.ann, "k", halves, "already_done");
}

#[test]
fn a_retry_is_compared_as_long_as_its_rows_fit_the_container() {
    let shop = Shop::open();
    let steps = || [order(1, "tea").into(), read_counter().into()];
    assert_writes(&shop.ann, "k", steps(), "committed");
    shop.user.ok("dgt container alter orders --add 'unit STRING' --index item --key ann.priv");
    assert_writes(&shop.ann, "k", steps(), "already_done");

    shop.user.ok("dgt container drop orders --force --key ann.priv");
    let retry = shop.ann.write("k", steps().into());
    let Err(WriteError::NotComparable { reason, first }) = retry else { panic!("{retry:?}") };
    assert_says(&reason, "there is no container");
    assert_eq!(first.calls.unwrap().len(), 1);

    // The caller's own error stands only if the key is unused.
    let declined = |key| shop.ann.write_with(key, |_| Err(WriteError::Caller("not mine"))).unwrap_err();
    assert!(matches!(declined("other"), WriteError::Caller("not mine")));
    assert_eq!(declined("k").key_code(), Some("not_comparable"));
}

#[test]
fn the_users_of_a_role_share_its_keys_even_after_their_removal() {
    let shop = Shop::open();
    shop.user.ok("for name in bob eve; do
           dgt keygen $name --key-dir .
           dgt member request net/keys/admin.pub $name --key $name.priv > $name.request
           dgt member enrol $name.request --role clerk --key net/keys/admin.priv
         done");
    let member = shop.user.read("net/keys/admin.pub");
    let [bob, eve] =
        ["bob", "eve"].map(|name| shop.client.act_as(&shop.key(name), &member, "clerk").unwrap());
    let mut outcomes = std::thread::scope(|scope| {
        let writes = [&bob, &eve].map(|user| scope.spawn(|| outcome(&user.write("k", vec![count().into()]))));
        writes.map(|write| write.join().unwrap())
    });
    outcomes.sort();
    assert_eq!(outcomes, ["already_done", "committed"]);

    shop.user.ok("dgt member remove bob --key net/keys/admin.priv");
    assert_writes(&bob, "k", [count().into()], "already_done");
    assert!(bob.write("new", vec![count().into()]).is_err_and(|error| error.key_code().is_none()));
    assert!(matches!(bob.cancel_write("new"), Err(WriteError::Unknown { .. })));
    shop.user.save("count", payload(b'a', ""));
    let call = "dgt contract call notes --binary count --as clerk --key bob.priv --idempotency-key";
    assert_eq!(shop.user.json(&format!("{call} k"))["outcome"], "already_done");
    shop.user.refused(&format!("{call} new"), "nothing was sent");
    assert_eq!(shop.counted(), 1);
}

#[test]
fn a_new_admin_key_finds_its_members_keys_although_its_signer_is_older() {
    let shop = Shop::open();
    shop.user.ok("dgt keygen heir --key-dir .");
    let heir = shop.client.signer(&shop.key("heir")).unwrap();
    assert_writes(
        &shop.client.signer(&shop.network.admin_key()).unwrap(),
        "k",
        [count().into()],
        "committed",
    );
    shop.user.ok("dgt member replace-key heir.priv --key net/keys/admin.priv");
    assert_writes(&heir, "k", [count().into()], "already_done");
    assert!(matches!(heir.write_status("k"), Ok(KeyState::Done(_))));
}

#[test]
fn paid_calls_pay_once_and_do_not_block_each_other() {
    let shop = Shop::open();
    shop.issue_coins();
    let paid = |amount: u64| [count().paying(Coins::new(amount.into())).into()];
    // The contract leaves the coins in their holds, so equal names would collide.
    for key in ["a", "b"] {
        assert_writes(&shop.ann, key, paid(10), "committed");
        assert_writes(&shop.ann, key, paid(10), "already_done");
    }
    assert_writes(&shop.ann, "a", paid(11), "key_used");
    assert_writes(&shop.ann, "c", paid(81), "rejected insufficient_funds");
    let holds = Wallet::new(shop.ann.clone()).holds().map(|hold| hold.unwrap().name);
    let mut names = Vec::from_iter(holds);
    names.sort();
    assert_eq!((names, &*shop.balance("ann")), (vec!["a".to_owned(), "b".to_owned()], "80"));

    shop.user.ok("for name in bob joint; do dgt keygen $name --key-dir .; done
         dgt dec account open --owners 2 $(dgt dec account id ann.pub) bob.pub --key joint.priv
         dgt dec send joint.pub 30 --tid joint --key ann.priv");
    let joint = Coins::new(5.into()).from_account(AccountId::of_text(&shop.user.read("joint.pub")));
    assert_writes(&shop.ann, "d", [count().paying(joint).into()], "rejected");
    assert_eq!((shop.counted(), &*shop.balance("joint")), (2, "30"));
}

#[test]
fn the_usual_call_needs_only_its_post() {
    let shop = Shop::open();
    let targets = Arc::new(Mutex::new(Vec::new()));
    let (seen, node) = (Arc::clone(&targets), shop.url());
    let signer = shop.ann_at(&[&serve(move |request| {
        seen.lock().unwrap().push(request.target().split('?').next().unwrap().to_owned());
        request.pass_to(&node)
    })]);
    assert_writes(&signer, "first", [count().into()], "committed");
    targets.lock().unwrap().clear();
    assert_writes(&signer, "second", [count().into()], "committed");
    let mut targets = targets.lock().unwrap().clone();
    // The clock is checked once a second, and a loaded machine may commit only after the post's own wait.
    targets.retain(|target| !["/dag", "/batch_statuses", "/receipts"].contains(&&**target));
    assert_eq!(targets, ["/batches"]);
}

#[test]
fn protocol_6_refuses_keys_and_names_the_vote() {
    let home = Home::new();
    let admin = tests::governance::keygen(&home, "admin", "ed25519");
    let node = governed_under("6", &home, &[&admin], "1");
    let (user, signer) = (node.user(), Client::new(node.client().url()).unwrap().signer(&alice()).unwrap());
    let height = node.client().head().height;
    let put = "dgt container put orders id=1 --idempotency-key k";
    let refusals = [
        signer.write("k", vec![order(1, "tea").into()]).unwrap_err().to_string(),
        signer.cancel_write("k").unwrap_err().to_string(),
        user.run(put).failed(3),
        user.run("dgt batch cancel-key k").failed(3),
    ];
    refusals.iter().for_each(|refusal| assert_says(refusal, "`dgt proposal create dgt.protocol=7`"));
    assert_eq!(node.client().head().height, height);

    user.ok("dgt proposal create dgt.protocol=7 --key keys/admin.priv");
    user.ok("dgt container create orders 'id LONG PRIMARY KEY, item STRING'");
    user.ok(put);
    assert!(!signer.cancel_write("k").unwrap().is_repeat);
}

#[test]
fn protocol_7_refuses_long_keys_and_names_the_vote() {
    let home = Home::new();
    let admin = tests::governance::keygen(&home, "admin", "ed25519");
    let node = governed_under("7", &home, &[&admin], "1");
    let (user, signer) = (node.user(), Client::new(node.client().url()).unwrap().signer(&alice()).unwrap());
    let (short, long) = ("k".repeat(64), "k".repeat(65));
    user.ok("dgt container create orders 'id LONG PRIMARY KEY, item STRING'");
    user.ok(&format!("dgt container put orders id=1 --idempotency-key {short}"));
    signer.cancel_write(&short).unwrap();

    let height = node.client().head().height;
    let put = format!("dgt container put orders id=2 --idempotency-key {long}");
    let refusals = [
        signer.write(&long, vec![order(2, "tea").into()]).unwrap_err().to_string(),
        signer.cancel_write(&long).unwrap_err().to_string(),
        user.run(&put).failed(1),
        user.run(&format!("dgt batch cancel-key {long}")).failed(1),
    ];
    let advice = "idempotency keys of more than 64 bytes need dgt.protocol 8, but the network runs 7. Upgrade all nodes, \
                  then vote with `dgt proposal create dgt.protocol=8`: see";
    for refusal in &refusals {
        assert_says(refusal, advice);
    }
    assert_eq!(signer.write_status(&long).unwrap(), KeyState::Unused);
    assert_eq!(node.client().head().height, height);

    user.ok("dgt proposal create dgt.protocol=8 --key keys/admin.priv");
    for expected in ["committed", "already_done"] {
        let printed = user.json(&put);
        assert_eq!([&printed["outcome"], &printed["idempotency_key"]], [expected, long.as_str()]);
    }
    assert_eq!(user.json(&format!("dgt batch key-status {long}"))["status"], "done");
    assert!(!signer.cancel_write(&long).unwrap().is_repeat);
}

#[test]
fn the_recorded_digests_are_those_of_the_vectors() {
    let vectors: Json =
        serde_json::from_str(include_str!("../../../../vectors/idempotency-keys.json")).unwrap();
    let shop = Shop::open();
    notes::deploy(&shop.network, "assets", &notes::module(&NOTES.replace("(unreachable)", "")));
    shop.user.ok(
        "dgt container create Parts --key ann.priv 'id LONG PRIMARY KEY, name STRING, ok BOOL, tiny BYTE, small SHORT,
           count INTEGER, weight FLOAT, ratio DOUBLE, photo BLOB, seen TIMESTAMP, price DECIMAL(12,2)'
         dgt container create offers --key ann.priv 'seller STRING, day TIMESTAMP, note STRING,
           price DECIMAL(12,2) PRIVATE, PRIMARY KEY (seller, day)'",
    );
    let schema = |name: &str| shop.definition(name).whole().schema;
    let step = |operation: &Json| -> Option<Step> {
        if let Some(name) = operation["put"].as_str() {
            let mut row = parsed(schema(name).columns().iter(), &operation["row"]);
            row.resize(schema(name).columns().len(), Value::Null);
            return Some(Put::new(shop.definition(name), vec![row]).into());
        }
        if let Some(name) = operation["delete"].as_str() {
            return Some(
                Delete::new(name, vec![parsed(schema(name).key_columns(), &operation["key"])]).into(),
            );
        }
        let bytes = HEXLOWER.decode(operation["payload_hex"].as_str()?.as_bytes()).unwrap();
        Some(Call::new(operation["call"].as_str()?, bytes).into())
    };
    let mut checked = 0;
    for request in vectors["requests"].as_array().unwrap() {
        // No key of this test owns the account of the vector with a hold.
        let Some(steps) = request["operations"].as_array().unwrap().iter().map(step).collect() else {
            continue;
        };
        let key = request["name"].as_str().unwrap();
        shop.ann.write(key, steps).unwrap_or_else(|error| panic!("{key}: {error}"));
        let lookup = Request::get("/idempotency_key").query("signer", shop.ann.id()).query("key", key);
        let record = shop.client.call::<Data<IdempotencyKey>>(&lookup).unwrap().data;
        assert_eq!(record.digest.unwrap().to_string(), request["digest"], "{key}");
        checked += 1;
    }
    assert!(checked >= 13, "{checked}");
}

fn parsed<'a>(columns: impl Iterator<Item = &'a Column>, texts: &Json) -> Row {
    let value = |(column, text): (&Column, &Json)| {
        text.as_str().map_or(Value::Null, |text| column.kind.parse(text).unwrap())
    };
    columns.zip(texts.as_array().unwrap()).map(value).collect()
}
