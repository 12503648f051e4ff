//! Follows the README of the example `spare-parts`.

use tests::postgres::{self, Postgres};
use tests::testnet::Testnet;
use tests::{binary, wasm, workspace};

use super::transcript::{blocks, follow};

#[test]
#[ignore = "needs the WebAssembly target and PostgreSQL"]
fn the_readme_works_word_for_word() {
    let example = workspace::root().join("txfamilies/contracts/examples/spare-parts");
    let page = std::fs::read_to_string(example.join("README.md")).unwrap();
    // The harness creates the same network on free ports, and stops it even if the test fails.
    assert!(page.contains("dgt testnet create --clusters 1 --nodes 1 --out net\n"));
    let (network, postgres) = (Testnet::start(1, 1), Postgres::start());
    let mut transcript = "$ PATH=$programs:$PATH\n".to_owned();
    transcript.extend(blocks(&page).filter_map(|(language, text)| (language == "console").then_some(text)));
    transcript += "$ cd \"$example\" && dgt contract test\ntest result: ok. 5 passed...\n";

    let programs = std::env::join_paths([binary::dgt().parent().unwrap(), &postgres::programs()]).unwrap();
    let mut bash = network.home(0).at_home("bash");
    bash.envs(wasm::environment()).env("programs", programs).env("example", example);
    follow(postgres.set_environment(bash.env("DGT_API_URL", network.client(0).url())), &transcript);
}
