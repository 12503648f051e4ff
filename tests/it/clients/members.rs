//! The Rust client acts for a role and for a member, pays a contract, and asks for enrolment.

use std::time::Duration;

use dgt_client::{Client, Error, Signer, Wallet, parse_key};
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, contract};
use tests::front;
use tests::load::{alice, fresh, key};
use tests::money::{Payer, emission, payout};
use tests::notes::{NOTES, definition, module, note, store};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::PATIENCE;
use txfamilies::dec::{AccountId, Order};
use txfamilies::settings::propose;

/// The member alpha has 100 coins, and has replaced its admin key by the returned one. `notes` takes calls for roles.
fn start() -> (Testnet, Client, PrivateKey) {
    let network = Testnet::start(1, 1);
    let (admin, notes) = (Payer::voter_of(&network), module(NOTES));
    store(&network, &notes);
    let terms = definition("notes", &notes).to_json().replacen('{', r#"{"roles":true,"#, 1);
    let money = [emission(admin.account), payout(admin.account, 100)].map(|it| admin.gives(it).1);
    network.commit(0, &fresh(&admin.key, money));
    network.commit(0, &fresh(&admin.key, [propose(&contract::key("notes"), &terms, "")]));
    network.user().ok("dgt member set alpha --no-nodes --key net/keys/admin.priv
        dgt keygen later --key-dir .
        dgt member replace-key later.priv --key net/keys/admin.priv");
    let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
    let later = parse_key(Curve::Ed25519, &network.user().read("later.priv")).unwrap();
    (network, client, later)
}

#[test]
fn a_later_admin_key_enrols_and_pays_a_role_which_pays_a_contract_once() {
    let (network, client, later) = start();
    let (user, officer) = (network.user(), key(Curve::Ed25519, "officer"));
    let enrol = "dgt member enrol request --role treasurer --force --key later.priv";
    for (member, then) in
        [("alpha", "dgt member remove officer --key later.priv"), (&later.public_key().to_string(), "")]
    {
        user.save("request", client.enrolment_request(&officer, member, "officer").unwrap());
        user.ok(&format!("{enrol}\n{then}"));
    }
    assert_says(&client.role_key("Alpha", "treasurer").unwrap_err().to_string(), r#"["alpha"]"#);

    let (alpha, treasurer) =
        (client.signer(&later).unwrap(), client.act_as(&officer, "alpha", "treasurer").unwrap());
    assert_eq!(alpha.id(), network.admin_key().public_key());
    let to = AccountId::of_key(&client.role_key("alpha", "treasurer").unwrap());
    let payment =
        alpha.sign_order(Order::Pay { to, amount: 50.into(), purchase: None }, "a".parse().unwrap());
    client.commit(&payment.unwrap(), PATIENCE).unwrap();

    let payload = |letter| note("notes", letter, address("notes", "order"), "order").payload;
    let hold = |letter| {
        let (name, lasts) = ("order".parse().unwrap(), Duration::from_secs(600));
        treasurer.sign_hold(20.into(), name, lasts, ("notes", "1.0", payload(letter))).unwrap()
    };
    let rejection = |batch| match client.commit(&batch, PATIENCE) {
        Err(Error::Rejected { reason, .. }) => reason,
        other => panic!("{other:?}"),
    };
    assert_says(&rejection(hold(b'r')), "order");
    client.commit(&hold(b's'), PATIENCE).unwrap();
    assert_says(&rejection(hold(b's')), "has already been used");
    let account = client.account(&treasurer.account()).unwrap();
    let notes = AccountId::of_key(&contract::signer("notes")).to_string();
    let holds = Vec::from_iter(account.holds.iter().map(|it| (&*it.amount, &it.payee, it.arbiter.as_ref())));
    assert_eq!(holds, [("20", &notes, Some(&notes))]);

    let wallet = Wallet::new(treasurer.clone()).once();
    let hold =
        |id| wallet.hold(20.into(), id, Duration::from_secs(60), ("notes", "1.0", payload(b's'))).unwrap();
    assert!(hold("order").is_repeat);
    assert!(hold("second order").receipt.is_some());
    assert_eq!(wallet.balance().unwrap(), 10.into());

    let stranger = client.act_as(&alice(), "alpha", "treasurer").unwrap();
    let call = |signer: &Signer| signer.sign_call("notes", "1.0", payload(b's')).unwrap();
    client.commit(&call(&treasurer), PATIENCE).unwrap();
    assert_says(&rejection(call(&stranger)), "with the role treasurer");
    let simulation = stranger.simulate("notes", "1.0", payload(b's')).unwrap();
    assert_says(&simulation.rejection.unwrap().message, "with the role treasurer");
}

#[test]
fn a_strict_client_does_not_guess_the_id_behind_a_key() {
    let barring = front::serve(|_| front::response("403 Forbidden"));
    let (client, key) = (Client::builder(&barring).no_proxy().build().unwrap(), alice().public_key());
    assert_eq!(client.lenient().id_of(&key).unwrap(), key);
    assert!(matches!(client.id_of(&key), Err(Error::Http { .. })));
}
