//! T4 at a node's REST interface, and in its pool.

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::client::{Client, Outcome};
use tests::load::{fresh, key, set};
use tests::user::{User, assert_says, assert_says_all};
use tests::wait::until;
use txfamilies::sign_batch;

use super::common::{ALPHA, closed};

fn enrol(user: &User, name: &str, flags: &str) {
    let key = key(Curve::Ed25519, name);
    user.save(&format!("{name}.priv"), data_encoding::HEXLOWER.encode(key.secret_bytes()));
    user.save(&format!("{name}.pub"), key.public_key().to_string());
    user.ok(&format!("dgt member enrol {name}.priv {flags} {ALPHA}"));
}

fn by(name: &str) -> proto::Batch {
    fresh(&key(Curve::Ed25519, name), [set(name, 1)])
}

/// The message with which the node refuses a batch, or an empty one.
fn refusal(client: &Client, batch: &proto::Batch) -> String {
    let answer = client.try_submit(std::slice::from_ref(batch)).unwrap().json();
    answer["error"]["message"].as_str().unwrap_or_default().to_owned()
}

#[test]
fn t4_a_node_refuses_strangers_and_removed_users_at_once_and_rejects_what_waits() {
    let (network, user) = closed(1);
    let client = network.client(0);
    let whom = "Ask the administrator of your company (alpha, beta, delta, gamma)";
    assert_says_all(&refusal(client, &by("ann")), &["no member has enrolled it", whom]);

    enrol(&user, "ann", "");
    enrol(&user, "bob", "");
    client.commit(&by("ann"));
    let awaited = by("bob");
    let waiting = set("late", 1).after(&awaited.transactions[0].header_signature);
    let waiting = sign_batch(&key(Curve::Ed25519, "ann"), &[waiting]);
    client.submit(std::slice::from_ref(&waiting));
    user.ok(&format!("dgt member remove ann {ALPHA}"));
    assert_says(&refusal(client, &by("ann")), "removed it. It is alpha/ann: ask the administrator of alpha");
    client.commit(&awaited);
    match client.outcome(&waiting.header_signature) {
        Outcome::Invalid { message, .. } => assert_says(&message, "its member has removed it"),
        outcome => panic!("{outcome:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn t4_an_idle_node_refuses_a_user_by_its_clock() {
    let (network, user) = closed(1);
    enrol(&user, "temp", "--expires 3s");
    let (client, temp) = (network.client(0), key(Curve::Ed25519, "temp").public_key());
    let height = client.head().height;
    until(
        "the user has expired",
        || client.get(&format!("/names?key={temp}")),
        |it| it["data"][0]["kind"] == "expired",
    );
    assert_says(&refusal(client, &by("temp")), "its enrolment has expired");
    assert_eq!(client.head().height, height);
}
