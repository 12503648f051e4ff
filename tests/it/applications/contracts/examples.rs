//! Follows the READMEs of the examples `assets`, `private-sale` and `auction`, each on four nodes.

use tests::page::Page;
use tests::testnet::Testnet;
use tests::{wasm, workspace};

/// The harness creates and starts the same network on free ports, and stops it even if the test fails.
const CREATE: &str = "dgt testnet create --clusters 1 --nodes 4 --out net\n";
const START: &str = "dgt testnet up net\n";
const TEST: &str = "$ cd \"$example\" && dgt contract test\nThe module agrees with the tests...\n";

fn follow_readme(name: &str) {
    let example = workspace::root().join("txfamilies/contracts/examples").join(name);
    let page = Page::read(example.join("README.md"));
    let set_up = page.block("set-up");
    let before_start = set_up.split_once(CREATE).and_then(|(_, rest)| rest.strip_suffix(START)).unwrap();
    let mut network = Testnet::create(1, 4);
    // Without a URL, so that `--home` can name another node.
    let user = network.user();
    user.ok(before_start);
    network.start_all();
    network.wait_linked();
    let user = wasm::equip(user).with("DGT_HOME", network.home(0).path()).with("example", example);
    user.follow(&(page.all("console") + TEST));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn an_asset_is_sold_for_a_private_price() {
        follow_readme("private-sale");
    }

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn the_highest_sealed_bid_wins() {
        follow_readme("auction");
    }

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn users_with_roles_create_and_transfer_assets() {
        follow_readme("assets");
    }
}
