//! A client whose network id is pinned.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use dgt_client::{Client, Error, Wallet, WriteError};
use ledger_types::NetworkId;
use tests::front::{response, serve};
use tests::load::{alice, batch, set};
use tests::node::{Home, Node};
use tests::user::assert_says;
use tests::wait::PATIENCE;

fn id_of(node: &Node) -> NetworkId {
    Client::new(node.client().url()).unwrap().network_id().unwrap()
}

/// It would retry for ever, so a call that returns shows that waiting for a foreign node is not tried.
fn pinned(id: NetworkId, urls: &[&str]) -> Client {
    let builder = urls[1..].iter().fold(Client::builder(urls[0]), |builder, url| builder.fallback(url));
    builder.network_id(id).build().unwrap().retrying_for(Duration::MAX)
}

#[test]
fn a_node_of_another_network_is_skipped_and_gets_no_batch() {
    let (own, other) = (Home::new().start(), Home::new().start());
    let (id, own_url) = (id_of(&own), own.client().url());
    let targets = Arc::new(Mutex::new(Vec::new()));
    let (seen, other_url) = (Arc::clone(&targets), other.client().url().to_owned());
    let foreign = serve(move |request| {
        seen.lock().unwrap().push(request.target().to_owned());
        request.pass_to(&other_url)
    });

    pinned(id, &[&foreign, own_url]).commit(&batch("first"), PATIENCE).unwrap();
    assert_eq!(pinned(id, &[&foreign, own_url]).status().unwrap().node.network_id, id);

    let lost = pinned(id, &[&foreign]);
    let errors = [lost.commit(&batch("second"), PATIENCE).unwrap_err(), lost.head().unwrap_err()];
    for error in errors {
        assert!(
            matches!(error, Error::OtherNetwork { found, .. } if found == Some(id_of(&other))),
            "{error}"
        );
        assert!(!error.may_have_arrived() && !error.is_temporary());
        assert_says(&error.to_string(), &format!("pinned to the network {id}"));
    }
    assert_eq!((lost.network_id().unwrap(), lost.position()), (id, None));
    let subscriber = pinned(id, &[other.client().url()]).subscribe().next().unwrap();
    assert!(matches!(subscriber, Err(Error::OtherNetwork { .. })), "{subscriber:?}");
    let targets = targets.lock().unwrap();
    assert!(!targets.iter().any(|target| target.contains("batches")), "{targets:?}");
}

#[test]
fn a_response_that_names_no_network_is_not_believed() {
    for status in ["200 OK", "404 Not Found"] {
        let error = pinned(NetworkId::ZERO, &[&serve(move |_| response(status))]).ready().unwrap_err();
        assert!(matches!(error, Error::OtherNetwork { found: None, .. }), "{status}: {error}");
    }
}

#[test]
fn the_new_id_after_a_rollback_is_not_adopted() {
    let home = Home::new();
    let node = home.start();
    let (id, target) = (id_of(&node), Arc::new(Mutex::new(node.client().url().to_owned())));
    let current = Arc::clone(&target);
    let url = serve(move |request| {
        let url = current.lock().unwrap().clone();
        request.pass_to(&url)
    });
    let (client, unpinned) = (pinned(id, &[&url]), Client::new(&url).unwrap());
    let signer = client.signer(&alice()).unwrap();
    client.commit(&batch("kept"), PATIENCE).unwrap();
    let kept = node.client().head();
    client.commit(&batch("undone"), PATIENCE).unwrap();
    node.stop();
    home.on_folder(&kept.rollback()).ok();
    let node = home.start();
    node.client().url().clone_into(&mut target.lock().unwrap());

    let new_id = unpinned.network_id().unwrap();
    assert_ne!(new_id, id);
    // The post comes first, while the client still takes the node for a member of its network.
    let errors = [client.commit(&batch("late"), PATIENCE).err(), client.head().err(), client.status().err()];
    for error in errors {
        assert!(
            matches!(error, Some(Error::OtherNetwork { found, .. }) if found == Some(new_id)),
            "{error:?}"
        );
    }
    assert_says(&signer.cancel_write("k").unwrap_err().to_string(), "After a rollback");
    assert_eq!((client.network_id().unwrap(), node.client().head().height), (id, kept.height));
}

#[test]
fn a_client_reads_beyond_loopback_but_signs_there_only_for_a_pinned_network() {
    let node = Home::new().start();
    // This short form of 127.0.0.1 is not recognized as loopback.
    let (near, far) = (node.client().url(), node.client().url().replace("127.0.0.1", "127.1"));
    for builder in [Client::builder(&far), Client::builder(near).fallback(&far)] {
        let client = builder.no_proxy().build().unwrap();
        let signer = client.signer(&alice()).unwrap();
        let errors = [
            signer.sign([set("a", 1)]).err(),
            client.sign_call(&alice(), "token", "1.0", "{}").err(),
            client.network_id().err(),
        ];
        for error in errors {
            assert!(matches!(&error, Some(Error::Unpinned { url }) if *url == far), "{error:?}");
        }
        assert!(matches!(signer.cancel_write("k"), Err(WriteError::NotSent(Error::Unpinned { .. }))));
        let wallet = Wallet::new(signer.clone());
        for error in [wallet.pay(signer.account(), 1.into(), "t").err(), wallet.withdraw("t").err()] {
            assert_says(&error.unwrap().to_string(), "Builder::network_id");
        }
        assert_eq!(client.head().unwrap().block_num.0, 0);
    }
    let client = Client::builder(&far).no_proxy().network_id(id_of(&node)).build().unwrap();
    client.commit(&client.signer(&alice()).unwrap().sign([set("a", 1)]).unwrap(), PATIENCE).unwrap();
}
