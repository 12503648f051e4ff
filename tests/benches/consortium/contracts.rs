//! Measures the peak throughput of the contract that `dgt contract new` writes, and of intkey on the same network.

use ledger_types::signature::Curve;
use tests::binary::run;
use tests::lab::Links;
use tests::measure::{Output, Shape, Stand, number_from_env};
use tests::testnet::Testnet;
use tests::wasm;

use super::{Full, Kind, runs};

/// The default number of accounts. `DGT_BENCH_ACCOUNTS` overrides it.
const ACCOUNTS: u32 = 20_000;

pub(super) fn measure(full: &Full, shape: Shape, output: &mut Output) {
    let mut stand = prepare(shape, full.shaping.links());
    for &curve in &full.curves {
        for &batch_size in &full.batch_sizes {
            let kind = Kind { shape, curve, batch_size };
            let ceiling = full.ceiling(kind, output);
            let [intkey, token] = ["intkey", "token"].map(|family| {
                let words = format!("--family {family} {}", kind.window(1));
                kind.show_as("contracts", &words, &mut stand, output, runs(), ceiling)
                    .median("committed_per_second")
            });
            println!(
                "  {shape} {}, batches of {batch_size}: intkey {intkey:.0} /s, JSON transfer {token:.0} /s, ratio {:.2}\n",
                Curve::from(curve),
                token / intkey
            );
        }
    }
}

fn prepare(shape: Shape, links: Option<Links>) -> Stand {
    let mut stand = Stand::start(Testnet::create(shape.clusters, shape.nodes), links);
    let network = &*stand.network();
    let folder = tempfile::tempdir().expect("creating a folder for the project");
    let dgt = |words: &[&str]| {
        let mut command = network.home(0).command();
        command.envs(wasm::environment()).current_dir(&folder).args(words);
        command
    };
    run(&mut dgt(&["contract", "new", "token"])).ok();
    let admin = network.path().join("keys/admin.priv");
    run(dgt(&["contract", "deploy", "token", "--url", network.client(0).url(), "--key"]).arg(admin)).ok();
    stand.fill(number_from_env("DGT_BENCH_ACCOUNTS", ACCOUNTS));
    stand.lay_aside();
    stand
}
