//! Follows the README of the example `letter-of-credit`, then tries to get a credit without cover.

use tests::page::Page;
use tests::testnet::Testnet;
use tests::{wasm, workspace};

/// A hold is always of coins, so tokens can only be given to the contract outright.
const WITHOUT_COVER: &str = r#"$ role='--as treasurer --key successor.priv' escrow=contract:letter-of-credit
$ open() { dgt contract call letter-of-credit "$(terms LC-3 86400)" --no-key "$@"; }
$ hold() { dgt dec hold LC-3 $1 $2 --until $3 --arbiter $escrow --tid LC-3 "${@:4}"; }
$ open $role
error: ...The payer has no hold LC-3...
$ hold $escrow 0.01 1d $role --call "$(terms LC-3 86400)"
error: ...LC-3 needs a cover of 250000, not 0.01...
$ hold member:beta:treasurer 250000 1d $role --call "$(terms LC-3 86400)"
error: ...The hold has another payee...
$ hold $escrow 250000 1d --as treasurer --key sales.priv && open $role
error: ...The payer has no hold LC-3...
$ dgt dec token define GOLD $role && dgt dec token mint GOLD 250000 --to $escrow --without-call --tid gold $role && open $role
error: ...The payer has no hold LC-3...
$ dgt dec hold LC-3 $escrow 250000 --until 1d --tid plain $role && open $role
error: ...Only the payer or the arbiter can release a hold...
$ dgt dec release LC-3 --without-call --tid release $role && open $role
error: ...The payer has no hold LC-3...
$ dgt query -F csv "SELECT count(*) FROM credits"
3
$ dgt dec payout sale 250000 --to member:alpha:treasurer --tid cover --key bank.priv
$ hold $escrow 250000 3s $role --call "$(terms LC-3 86400)"
letter-of-credit paid 250000 from 0x...
$ dgt dec refund LC-3 --tid refund $role
error: ...has no hold named LC-3...
$ dgt dec balance $escrow
500000
$ cd "$example" && dgt contract test
The module agrees with the tests...
"#;

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the WebAssembly target and jq"]
    fn the_readme_works_and_no_credit_lacks_its_cover() {
        let example = workspace::root().join("txfamilies/contracts/examples/letter-of-credit");
        let page = Page::read(example.join("README.md"));
        // The harness creates the same network on free ports, and stops it even if the test fails.
        assert!(
            page.block("set-up").contains("dgt testnet create --clusters 1 --nodes 1 --closed --out net\n")
        );
        let network = Testnet::start_closed();
        wasm::equip(network.user()).with("example", example).follow(&(page.all("console") + WITHOUT_COVER));
    }
}
