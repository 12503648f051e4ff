//! The Rust client's calls without a simulation, and in shared requests.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Barrier};
use std::thread;

use dgt_client::{Client, Error};
use ledger_types::proto::client as proto;
use ledger_types::{Batch, setting};
use tests::front::serve;
use tests::load::{alice, batch, fresh};
use tests::notes::{NOTES, deploy, module, note};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::wait::PATIENCE;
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
