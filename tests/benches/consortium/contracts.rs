//! Measures the peak throughput of two contracts, and of intkey on the same network.

use ledger_types::signature::Curve;
use tests::lab::Links;
use tests::measure::{Output, Shape, Stand, number_from_env};
use tests::testnet::Testnet;
use tests::wasm;

use super::{Full, Kind, runs};

/// The default number of accounts. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 20_000;
pub(super) const FAMILIES: [&str; 3] = ["intkey", "token", "assets"];

pub(super) fn measure(full: &Full, shape: Shape, output: &mut Output) {
    let mut stand = prepare(shape, full.shaping.links());
    for &curve in &full.curves {
        for &batch_size in &full.batch_sizes {
            let kind = Kind { shape, curve, batch_size };
            let ceiling = full.ceiling(kind, output);
            let rate = |family: &String| {
                let words = format!("--family {family} {}", kind.window(1));
                kind.show_as("contracts", &words, &mut stand, output, runs(), ceiling)
                    .median("committed_per_second")
            };
            let rates: Vec<f64> = full.families.iter().map(rate).collect();
            let (true, &[intkey, token, assets]) = (full.families == FAMILIES, &rates[..]) else { continue };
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

pub(super) fn prepare(shape: Shape, links: Option<Links>) -> Stand {
    let mut stand = Stand::start(Testnet::create(shape.clusters, shape.nodes), links);
    let network = &*stand.network();
    let user = wasm::equip(network.user_of(0));
    user.ok("dgt contract new token");
    wasm::project_of_sdk_test(&user, "assets");
    // The load is signed in advance, for any network.
    user.ok(
        "for it in token assets; do dgt contract deploy $it --deadline=false --key net/keys/admin.priv; done",
    );
    stand.fill(number_from_env("DGT_BENCH_ACCOUNTS", ACCOUNTS));
    stand.fill_family("assets");
    stand.lay_aside();
    stand
}
