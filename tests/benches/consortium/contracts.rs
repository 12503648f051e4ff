//! Measures the peak throughput of contracts, and of intkey on the same network.

use std::time::UNIX_EPOCH;

use ledger_types::signature::Curve;
use tests::lab::Links;
use tests::measure::{Output, Shape, Stand, number_from_env};
use tests::testnet::Testnet;
use tests::{binary, notes, wasm};

use super::{Full, Kind, runs};

/// The default number of accounts. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 20_000;
pub(super) const FAMILIES: [&str; 4] = ["intkey", "token", "assets", "busy"];

pub(super) fn measure(full: &Full, shape: Shape, output: &mut Output) {
    let families = Vec::from_iter(full.families.iter().map(String::as_str));
    let mut stand = prepare(shape, full.shaping.links(), &families, true);
    for &curve in &full.curves {
        for &batch_size in &full.batch_sizes {
            let kind = Kind { shape, curve, batch_size };
            let ceiling = full.ceiling(kind, output);
            let rate = |family: &String| {
                let words = format!("--family {family} --hot-share {} {}", full.hot_share, kind.window(1));
                kind.show_as("contracts", &words, &mut stand, output, runs(), ceiling)
                    .median("committed_per_second")
            };
            let rates: Vec<f64> = full.families.iter().map(rate).collect();
            let (true, &[intkey, token, assets]) = (families == FAMILIES[..3], &rates[..]) else { continue };
            println!(
                "  {shape} {}, batches of {batch_size}: intkey {intkey:.0} /s, JSON transfer {token:.0} /s, ratio {:.2}; \
                 update of a row {assets:.0} /s, ratio {:.2}\n",
                Curve::from(curve),
                token / intkey,
                assets / intkey
            );
        }
    }
}

/// Deploys the contracts among these families, and creates their accounts if it `fills`.
pub(super) fn prepare(shape: Shape, links: Option<Links>, families: &[&str], fills: bool) -> Stand {
    let mut stand = Stand::start(Testnet::create(shape.clusters, shape.nodes), links);
    for family in families {
        match *family {
            "intkey" => {}
            "busy" => drop(notes::deploy(stand.network(), "busy", &notes::module(notes::BUSY))),
            name => deploy(stand.network(), name),
        }
    }
    if fills {
        stand.fill(number_from_env("DGT_BENCH_ACCOUNTS", ACCOUNTS));
        families.contains(&"assets").then(|| stand.fill_family("assets"));
    }
    stand.lay_aside();
    stand
}

fn deploy(network: &Testnet, name: &str) {
    let user = wasm::equip(network.user_of(0));
    match name {
        "token" => drop(user.ok("dgt contract new token")),
        _ => wasm::project_of_sdk_test(&user, name),
    }
    // Each `dgt` has its own SDK. In a folder that stays, cargo builds that only for the first run.
    let built = std::fs::metadata(binary::dgt()).and_then(|it| it.modified()).expect("the time of dgt");
    let stamp = built.duration_since(UNIX_EPOCH).unwrap_or_default().as_nanos();
    let folder = wasm::target_dir().join(format!("projects/{stamp}"));
    // The load is signed in advance, for any network.
    user.with("CARGO_TARGET_DIR", folder.join("target")).with("KEPT", folder).ok(&format!(
        r#"[ -d "$KEPT/{name}" ] || {{ mkdir -p "$KEPT" && cp -r {name} "$KEPT"; }}
        dgt contract deploy "$KEPT/{name}" --deadline=false --key net/keys/admin.priv"#
    ));
}
