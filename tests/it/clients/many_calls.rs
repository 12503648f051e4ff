//! The Rust client's calls without a simulation, what its writes read first, and its shared requests.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;
use std::sync::{Arc, Barrier, Mutex, RwLock};
use std::thread;
use std::time::{Duration, Instant};

use dgt_client::{Client, Error, Wallet};
use ledger_types::proto::client as proto;
use ledger_types::{Batch, setting};
use tests::front::serve;
use tests::load::{alice, batch, fresh};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::notes::{NOTES, deploy, module, note};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::wait::PATIENCE;
use txfamilies::container::Value;
use txfamilies::settings::propose;

fn call(client: &Client, letter: u8, number: usize) -> proto::Batch {
    let payload = note("notes", letter, address("notes", &number.to_string()), &number.to_string()).payload;
    client.sign_call(&alice(), "notes", "1.0", payload).unwrap()
}

#[test]
fn calls_share_requests_and_each_has_its_own_verdict() {
    let network = Testnet::start(1, 1);
    deploy(&network, "notes", &module(NOTES));
    let (node, counts) = (network.client(0).url().to_owned(), Arc::new([0, 0].map(AtomicUsize::new)));
    let counted = counts.clone();
    let front = serve(move |request| {
        let answer = request.pass_to(&node);
        let route = ["/simulate", "/batches?"].iter().position(|route| request.target().starts_with(route));
        let before = route.map(|route| counted[route].fetch_add(1, Ordering::Relaxed));
        // The second list commits, but its answer is lost.
        if (route, before) == (Some(1), Some(1)) { Vec::new() } else { answer }
    });
    let client = Client::builder(&front).no_proxy().gathering().build().unwrap();

    let mut batches =
        Vec::from_iter((0..200).map(|number| call(&client, if number == 27 { b'r' } else { b's' }, number)));
    batches[150].header_signature = "1".repeat(128);
    let commit = |(number, batch): (usize, &proto::Batch)| match client.commit_for_receipts(batch, PATIENCE) {
        Ok(receipts) => assert_eq!(receipts[0].events[0].data.0, number.to_string().as_bytes()),
        Err(Error::Rejected { reason, .. }) => assert!(number == 27 && reason.ends_with("27"), "{reason}"),
        Err(error) => assert!(number == 150 && matches!(error, Error::Refused(_)), "{number}: {error}"),
    };
    thread::scope(|scope| {
        for first in 0..20 {
            let own = batches.iter().enumerate().skip(first).step_by(20);
            scope.spawn(move || own.for_each(commit));
        }
    });
    let [simulations, posts] = [0, 1].map(|route| counts[route].load(Ordering::Relaxed));
    assert!(simulations == 1 && posts < 120, "{simulations} simulations, {posts} posts");
}

#[test]
fn a_silent_post_holds_up_no_other_call() {
    let network = Testnet::start(1, 1);
    let (node, meeting) = (network.client(0).url().to_owned(), Arc::new(Barrier::new(2)));
    let (met, posts) = (meeting.clone(), AtomicUsize::new(0));
    let front = serve(move |request| {
        if posts.fetch_add(1, Ordering::Relaxed) == 0 {
            met.wait();
            met.wait();
        }
        request.pass_to(&node)
    });
    let client = Client::builder(&front).no_proxy().gathering().build().unwrap();
    thread::scope(|scope| {
        let first = scope.spawn(|| client.commit(&batch("first"), PATIENCE).unwrap());
        meeting.wait();
        client.commit(&batch("second"), PATIENCE).unwrap();
        assert!(!first.is_finished());
        meeting.wait();
    });
}

#[test]
fn a_call_declares_all_addresses_only_where_the_network_permits_that() {
    let network = Testnet::start(1, 1);
    let prefix = deploy(&network, "notes", &module(NOTES)).writes[0].to_string();
    let outputs = |number| {
        let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
        let batch = call(&client, b's', number);
        client.commit(&batch, PATIENCE).unwrap();
        Batch::from_proto(batch).unwrap().transactions.remove(0).header.outputs
    };
    assert_eq!(outputs(1), [""]);
    let list = format!(r#"[{{"family":"notes","version":"1.0","namespaces":["{prefix}"]}}]"#);
    network.commit(0, &fresh(&network.admin_key(), [propose(setting::TRANSACTION_FAMILIES, &list, "")]));
    assert_eq!(outputs(2), [prefix]);
}

#[test]
fn a_call_does_not_wait_for_the_verdicts_of_earlier_posts() {
    let network = Testnet::start(1, 1);
    let (node, gate, (arrival, arrivals)) =
        (network.client(0).url().to_owned(), Arc::new(RwLock::new(())), channel());
    let awaited = gate.clone();
    let front = serve(move |request| {
        let _ = arrival.send(());
        drop(awaited.read());
        request.pass_to(&node)
    });
    let client = Client::builder(&front).no_proxy().gathering().build().unwrap();
    thread::scope(|scope| {
        let _closed = gate.write();
        let delay = |number: usize| {
            let (began, client) = (Instant::now(), &client);
            scope.spawn(move || client.commit(&batch(&number.to_string()), PATIENCE).unwrap());
            arrivals.recv_timeout(PATIENCE).unwrap();
            began.elapsed()
        };
        let delays = Vec::from_iter((0..8).map(delay));
        assert!(delays[1..].iter().any(|it| *it < Duration::from_millis(200)), "{delays:?}");
    });
}

/// A client whose requests are listed by their targets.
fn watched(network: &Testnet) -> (Client, impl Fn(&str) -> usize) {
    let (node, targets) = (network.client(0).url().to_owned(), Arc::new(Mutex::new(Vec::new())));
    let noted = targets.clone();
    let front = serve(move |request| {
        noted.lock().unwrap().push(request.target().to_owned());
        request.pass_to(&node)
    });
    let count = move |route: &str| targets.lock().unwrap().iter().filter(|it| it.starts_with(route)).count();
    (Client::builder(&front).no_proxy().gathering().build().unwrap(), count)
}

#[test]
fn threads_share_a_definition_but_never_remember_it() {
    let network = Testnet::start(1, 1);
    let container =
        |words: &str| network.user_of(0).ok(&format!("dgt container {words} --key net/keys/admin.priv"));
    let (client, count) = watched(&network);
    let signer = client.signer(&network.admin_key()).unwrap();
    let prepare =
        |id: usize| client.prepare_put("deals", vec![vec![Value::Text(id.to_string()), Value::Integer(9)]]);
    let put = |id| client.commit(&signer.sign([prepare(id).unwrap()]).unwrap(), PATIENCE).unwrap();

    container("create deals 'id STRING PRIMARY KEY, price LONG'");
    let together = &Barrier::new(32);
    thread::scope(|scope| {
        for first in 0..32 {
            scope.spawn(move || {
                for id in (first..96).step_by(32) {
                    together.wait();
                    put(id);
                }
            });
        }
    });
    assert_eq!(client.rows("deals").count(), 96);
    assert!(count("/state/") < 48 && count("/dag") < 48, "{} {}", count("/state/"), count("/dag"));

    container("drop deals");
    container("create deals 'id STRING PRIMARY KEY, count LONG'");
    put(1);
    container("drop deals");
    container("create deals 'id STRING PRIMARY KEY, price LONG PRIVATE'");
    assert!(prepare(1).unwrap_err().to_string().contains("has private columns"));
}

#[test]
fn payments_remember_the_time_until_one_is_rejected() {
    let network = Testnet::start(1, 1);
    let (issuer, payer) = (Payer::voter_of(&network), Payer::numbered(0));
    commit_everywhere(&network, &batches([issuer.gives(emission(issuer.account))]));
    commit_everywhere(&network, &batches([issuer.gives(payout(payer.account, 100))]));
    let (client, count) = watched(&network);
    let wallet = Wallet::new(client.signer(&payer.key).unwrap());
    let pay = |coins: u64, id: usize| wallet.pay(issuer.account, coins.into(), &id.to_string());

    (0..20).for_each(|id| drop(pay(1, id).unwrap()));
    let reads = count("/dag");
    assert!(reads < 10, "{reads}");
    wallet.withdraw("never").unwrap();
    assert_eq!(count("/dag"), reads + 1);
    pay(1_000, 20).unwrap_err();
    let reads = count("/dag");
    pay(1, 21).unwrap();
    assert_eq!(count("/dag"), reads + 1);
}
