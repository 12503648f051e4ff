//! Replays the legacy client's transactions on a running node, then checks the REST routes that wallets read.

use std::collections::BTreeMap;
use std::time::Duration;

use data_encoding::BASE64;
use ledger_types::proto::client as proto;
use prost::Message as _;
use serde_json::{Value, json};
use tests::client::{Client, Outcome};
use tests::money::Payer;
use tests::schema;
use tests::testnet::Testnet;
use tests::wait::now_ms;
use txfamilies::dec::{NAMESPACE, Payload};
use txfamilies::{UnsignedTransaction, settings, sign_batch};

use crate::applications::money::vectors::{
    self, Step, VECTORS, check_balances, list, private_key, steps, text,
};

/// The spend period (the minimum time between two payments) of the accounts in the test vectors.
const PERIOD_MS: u64 = 2_000;

/// Signs the step's batch after shifting the times in its payload to the present.
fn signed_now(step: &Step) -> proto::Batch {
    let transaction = step.unsigned();
    let mut payload = transaction.payload.to_vec();
    let shift = (now_ms() as f64 - step.time_ms() as f64) / 1e3;
    for at in 0..payload.len() {
        if payload[..at].ends_with(b"timestamp\xfb") || payload[..at].ends_with(b"available_till\xfb") {
            let double = payload[at..].first_chunk_mut().unwrap();
            *double = (f64::from_be_bytes(*double) + shift).to_be_bytes();
        }
    }
    sign_batch(&step.key(), &[UnsignedTransaction { payload: payload.into(), ..transaction }])
}

/// Replays test vectors. Steps recorded less than a spend period apart are posted together. Any other payment is
/// delayed until its payer's spend period has passed.
fn play(client: &Client, steps: &[Step]) {
    let mut played = 0;
    let mut paid_ms = BTreeMap::new();
    for group in steps.chunk_by(|first, next| next.time_ms() < first.time_ms() + PERIOD_MS) {
        let payload = Payload::decode(&group[0].signed().payload).ok();
        let payer = payload.filter(|it| ["send", "pay"].contains(&it.command.verb())).and_then(|it| it.by);
        let free_ms = payer.and_then(|payer| paid_ms.get(&payer)).map_or(0, |paid: &u64| paid + PERIOD_MS);
        std::thread::sleep(Duration::from_millis(free_ms.saturating_sub(now_ms())));
        let batches: Vec<_> = group.iter().map(signed_now).collect();
        client.submit(&batches);
        for (step, batch) in group.iter().zip(batches) {
            match client.outcome(&batch.header_signature) {
                Outcome::Committed => step.check_outcome(None),
                Outcome::Invalid { message, .. } => step.check_outcome(Some(&message)),
                undecided => panic!("{undecided:?}"),
            }
        }
        paid_ms.extend(
            payer.filter(|_| group[0].0["ours"]["balances"].is_object()).map(|payer| (payer, now_ms())),
        );
        played += group.len();
        let state = client.get(&format!("/state?address={NAMESPACE}"));
        let values =
            list(&state["data"]).iter().map(|value| BASE64.decode(text(&value["data"]).as_bytes()).unwrap());
        check_balances(&steps[..played], values);
    }
}

#[test]
#[ignore = "slow"]
fn setup_and_everyday_work_over_rest() {
    let mut net = Testnet::start(1, 1);
    let client = net.client(0);
    let proposals = vectors::settings().map(|(key, value)| settings::propose(key, value, ""));
    client.commit(&sign_batch(&Payer::voter_of(&net).key, &proposals[..1]));
    client.commit(&sign_batch(&private_key("corp"), &proposals[1..]));
    let before = client.head().id;
    let legacy = Client::new(&format!("{}/legacy", client.url()));
    play(&legacy, &steps("everyday"));

    let gates = legacy.get("/gates");
    let gate = gates["data"].as_object().unwrap().values().next().unwrap();
    assert_eq!((&gate["this"], text(&gate["addr"]).len()), (&json!(true), 46));
    assert_eq!(gate["cluster"], "c1");
    assert_eq!(client.get("/gates")["data"][0], json!({"cluster": "c1", "gate": gate["gate"]}));
    let openssl =
        proto::BatchList::decode(&vectors::bytes(&VECTORS["rejected_by_rest"]["batch_list_hex"])[..]);
    assert_eq!(legacy.try_submit(&openssl.unwrap().batches).unwrap().json()["error"]["code"], 30);
    let garbage =
        sign_batch(&private_key("bob"), &[UnsignedTransaction::new("dec", "1.0", &[], vec![0x9f; 500_000])]);
    assert!(matches!(client.decide(&garbage), Outcome::Invalid { .. }));
    check_wallet_routes(client, &before);
    net.stop_all();
}

fn check_wallet_routes(client: &Client, before_emission: &str) {
    let [alice, dave] =
        ["alice", "dave"].map(|name| format!("/dec/accounts/{}", Payer::of(private_key(name)).account));
    assert_eq!(client.get("/dec")["data"]["circulating"], "6105");
    assert_eq!(client.get(&alice)["data"]["balance"], "980.75");
    assert_eq!(list(&client.get("/dec/accounts")["data"]).len(), 6);
    let first = client.get(&format!("{alice}/history?limit=4"));
    let rest = client.get(text(&first["paging"]["next"]).strip_prefix(client.url()).unwrap());
    let changes = [&first, &rest]
        .map(|page| Value::from_iter(list(&page["data"]).iter().map(|it| it["change"].clone())));
    assert_eq!(changes, [json!(["-2.5", "-20", "12.5", "1"]), json!(["-0.25", "-10", "1000"])]);

    let newest = text(&first["data"][0]["transaction_id"]);
    let height: u64 = text(&rest["data"][0]["block_num"]).parse().unwrap();
    let blocks = client.get(&format!("/blocks?start={height:#018x}&limit=1"));
    let earlier = format!("{alice}/history?head={}", text(&blocks["data"][0]["header_signature"]));
    assert_eq!(client.get(&earlier)["data"], rest["data"]);
    for (path, code) in [
        (format!("/dec?head={before_emission}"), 118),
        (alice.replace("0xe", "0xf"), 119),
        (format!("{alice}?head={before_emission}"), 120),
        (format!("{earlier}&start={newest}"), 54),
        (format!("{dave}/history?start={newest}"), 54),
        (format!("{alice}/history?reverse"), 57),
    ] {
        assert_eq!(client.try_get(&path).unwrap().json()["error"]["code"], code, "{path}");
    }
}

/// Checks the responses of the routes under `/dec` and `/legacy` against their OpenAPI schemas.
pub(crate) fn check_schemas(client: &Client, account: &str) {
    let document = client.get("/openapi.json");
    for path in [
        "/dec",
        "/dec/accounts",
        "/dec/accounts/{account}",
        "/dec/accounts/{account}/history",
        "/legacy/gates",
    ] {
        let described =
            &document["paths"][path]["get"]["responses"]["200"]["content"]["application/json"]["schema"];
        assert!(described.is_object(), "{path}");
        schema::check(&document, described, &client.get(&path.replace("{account}", account)), path);
    }
}
