//! Follows the README of the example `spare-parts`.

use tests::page::Page;
use tests::postgres::Postgres;
use tests::testnet::Testnet;
use tests::{wasm, workspace};

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the WebAssembly target and PostgreSQL"]
    fn the_readme_works_word_for_word() {
        let example = workspace::root().join("txfamilies/contracts/examples/spare-parts");
        let page = Page::read(example.join("README.md"));
        // The harness creates the same network on free ports, and stops it even if the test fails.
        assert!(page.block("set-up").contains("dgt testnet create --clusters 1 --nodes 1 --out net\n"));
        let (network, postgres) = (Testnet::start(1, 1), Postgres::start());
        let test = "$ cd \"$example\" && dgt contract test\ntest result: ok. 5 passed...\n";
        let user = postgres.equip(wasm::equip(network.user())).with("example", example);
        user.follow(&(page.all("console") + test));
    }
}
