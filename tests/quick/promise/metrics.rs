//! Lists the metrics of a node that has all of them: it has a peer, TLS, a contract, an external family and a budget.

use tests::testnet::Testnet;

use super::{Lines, stored};

/// The labels whose values are fixed words, which queries rely on.
const WORDS: [&str; 6] = ["kind", "outcome", "port", "source", "stage", "status"];

pub(super) fn exported() -> Lines {
    let mut network = Testnet::create(1, 2);
    let admin = network.home(0).user();
    let pair = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
    admin.save("tls_certificate", pair.cert.pem());
    admin.save("tls_key", pair.signing_key.serialize_pem());
    let set = |name| format!("--set=admin.{name}={}", admin.file(name).display());
    network.start_with(0, &[&set("tls_certificate"), &set("tls_key")]);
    network.start_all();
    network.wait_ready();

    let admin = admin.asking(network.client(0)).with("key", network.path().join("keys/admin.priv"));
    admin.with("module", stored("token.wasm")).ok(r#"dgt contract deploy "$module" --name token --key "$key"
           dgt processor enable jar --versions 1 --writes a4d219 --key "$key"
           dgt proposal create 'dgt.budget=10GB/day 1GB' --key "$key""#);
    // These appear a moment later.
    let late = [
        "dgt_budget_level_bytes{",
        "dgt_usage_batches_total{",
        "dgt_contract_resting{",
        "dgt_processor_paused{",
        "dgt_peer_final_height{",
    ];
    let [.., scrape] = late.map(|metric| network.client(0).wait_for("/metrics", metric));
    network.stop_all();
    scrape.lines().flat_map(facts).collect()
}

pub(super) fn facts(line: &str) -> Vec<String> {
    if let Some(comment) = line.strip_prefix("# ") {
        return Vec::from_iter(comment.strip_prefix("TYPE ").map(|it| it.replace(' ', " is a ")));
    }
    let (metric, labels) = line.split_once(['{', ' ']).unwrap();
    let labels = labels.split("\",").filter_map(|label| label.split_once("=\""));
    let labels = labels.map(|(name, value)| match value.split('"').next().unwrap() {
        word if WORDS.contains(&name) => format!("{metric} has {name} = {word}"),
        _ => format!("{metric} has {name}"),
    });
    labels.chain([metric.to_owned()]).collect()
}
