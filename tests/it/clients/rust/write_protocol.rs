//! The library signs writes only under the protocol that they need.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use dgt_client::api::{ErrorKind, Position};
use dgt_client::{Client, Error, PaymentError, Wallet, sign_final};
use ledger_types::{BlockId, setting};
use tests::epochs::network_file;
use tests::front::serve;
use tests::load::{alice, set};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::network_file::begin_with;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::PATIENCE;
use txfamilies::container::Condition;
use txfamilies::dec::TransferStatus;
use txfamilies::{settings, user};

#[test]
fn an_old_protocol_allows_only_votes_withdrawals_removals_and_signed_batches() {
    let mut network = Testnet::create(1, 1);
    begin_with(&network_file(network.home(0)), 5);
    network.start_all();
    network.wait_ready();
    let (admin, payer) = (Payer::voter_of(&network), Payer::of(alice()));
    let funding = [admin.gives(emission(admin.account)), admin.gives(payout(payer.account, 100))];
    commit_everywhere(&network, &batches(funding));
    let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
    let signer = client.signer(&alice()).unwrap();
    let wallet = Wallet::new(signer.clone());
    let pay = || wallet.pay(admin.account, 1.into(), "rent");

    let height = network.client(0).head().height;
    let Err(PaymentError::NotSent(refused_payment)) = pay() else { panic!("the payment should be refused") };
    let condition = Condition { name: "orders".parse().unwrap(), was: None, rows: Vec::new() };
    let refusals = [
        refused_payment,
        signer.sign([set("a", 1)]).unwrap_err(),
        client.sign_call(&alice(), "notes", "1.0", "call").unwrap_err(),
        client.sign_if(&alice(), &condition, set("a", 1)).unwrap_err(),
    ];
    for refusal in refusals {
        assert!(matches!(refusal, Error::Unsupported { protocol: 5, needed: 7, .. }), "{refusal}");
        assert_says(
            &refusal.to_string(),
            "`dgt proposal create dgt.protocol=6` and then `dgt proposal create dgt.protocol=7`",
        );
    }
    assert_eq!(network.client(0).head().height, height);

    assert_eq!(wallet.withdraw("other").unwrap().status(), TransferStatus::Cancelled);
    client.commit(&sign_final(&alice(), [set("a", 1)]).unwrap(), PATIENCE).unwrap();
    let removal = user::Payload { key: admin.key.public_key(), sequence: 2, verb: user::Verb::Remove };
    signer.sign([removal.transaction()]).unwrap();

    let voter = client.signer(&admin.key).unwrap();
    for protocol in ["6", "7"] {
        let vote = voter.sign([settings::propose(setting::PROTOCOL, protocol, protocol)]).unwrap();
        client.commit(&vote, PATIENCE).unwrap();
    }
    assert!(!pay().unwrap().is_repeat);
}

#[test]
fn a_client_and_its_clones_read_the_protocol_once_and_again_after_a_rollback() {
    let network = Testnet::start(1, 1);
    let (url, reads) = (network.client(0).url().to_owned(), Arc::new(AtomicUsize::new(0)));
    let (counter, address) = (reads.clone(), setting::address(setting::PROTOCOL).to_string());
    let proxy = serve(move |request| {
        if request.target().contains(&address) {
            counter.fetch_add(1, Ordering::SeqCst);
        }
        request.pass_to(&url)
    });
    let client = Client::builder(&proxy).no_proxy().build().unwrap();
    for name in ["a", "b"] {
        let batch = client.signer(&alice()).unwrap().sign([set(name, 1)]).unwrap();
        client.commit(&batch, PATIENCE).unwrap();
    }
    assert_eq!(reads.load(Ordering::SeqCst), 1);

    // To the node, a position that its chain lacks was undone.
    client.see(Position { block: BlockId::ZERO, ..client.position().unwrap() });
    assert!(client.head().unwrap_err().is(ErrorKind::PositionUndone));
    client.signer(&alice()).unwrap().sign([set("c", 1)]).unwrap();
    assert_eq!(reads.load(Ordering::SeqCst), 2);
}
