//! Runs the examples in docs/build/money.md on two clusters of four nodes, then puts the network under load.

use std::process::Command;

use serde_json::Value;
use tests::binary::{self, Ran, run};
use tests::measure::number_from_env;
use tests::money::{Payer, batches, commit_everywhere, pay};
use tests::random::Random;
use tests::testnet::Testnet;
use txfamilies::dec::{AccountId, Decimal};

use crate::money::rest::check_schemas;
use crate::money::vectors::{list, text};

const PAGE: &str = include_str!("../../../docs/build/money.md");
pub(super) const COIN: &str = include_str!("../../../node/cli/src/commands/dec/coin.toml");
/// The index of a node in the second cluster.
const FAR: usize = 6;

/// Runs a shell command against one node. The working directory is the parent of the network's folder.
pub(super) fn shell(net: &Testnet, node: usize, line: &str) -> Ran {
    run(&mut shell_command(net, node, line))
}

pub(super) fn shell_command(net: &Testnet, node: usize, line: &str) -> Command {
    let path = format!("{}:{}", binary::dgt().parent().unwrap().display(), std::env::var("PATH").unwrap());
    let mut shell = net.home(0).at_home("sh");
    shell
        .args(["-ec", line])
        .env("PATH", path)
        .env("DGT_API_URL", net.client(node).url())
        .env("no_proxy", "*");
    shell
}

/// Runs each `$` command of a transcript. The lines below a command must appear in its output; `...` matches any text.
/// The command must fail if and only if those lines show an error.
fn follow(net: &Testnet, transcript: &str) {
    for example in transcript.split("\n$ ").skip(1) {
        let (line, shown) = example.split_once('\n').unwrap_or((example, ""));
        let ran = shell(net, 0, line);
        let printed = if shown.starts_with("error") { ran.failed(1) } else { ran.ok() };
        for shown in shown.lines() {
            let matches = |printed: &str| match shown.contains("...") {
                true => shown.split("...").all(|part| printed.contains(part)),
                false => printed == shown,
            };
            assert!(printed.lines().any(matches), "{line}: {shown:?} is not in\n{printed}");
        }
    }
}

/// An extra transcript that covers the commands for which docs/build/money.md has no example.
const OTHER_COMMANDS: &str = "
$ dgt dec hold second alice.pub 1 --until 1d --key bob.priv; dgt dec refund second --payer bob.pub --key alice.priv
$ dgt dec hold third alice.pub 1 --until 1d --key bob.priv; dgt dec account show bob.pub
...name: third
...token: GOLD
$ dgt dec sell $(cat bicycle.id) 1 --key bob.priv; dgt dec sell $(cat bicycle.id) --withdraw --key bob.priv
$ dgt dec buy $(cat bicycle.id) 1 --key alice.priv
error: ...The target is not for sale
$ dgt dec exchange accept offer.txt GOLD 2.5 --price 20 --key bob.priv
error: ...already been transferred
$ dgt dec exchange settle offer.txt GOLD 2.5 --price 20 --key alice.priv
error: ...not the output of `dgt dec exchange accept`
$ dgt dec exchange offer GOLD 1 --to bob.pub --price 2 --key alice.priv > cheap.txt
$ dgt dec exchange accept cheap.txt GOLD 5 --price 2 --key bob.priv
error: ...the offer is for 1 of GOLD, not 5 of GOLD
$ dgt dec exchange accept cheap.txt GOLD 1 --price 1 --key bob.priv
error: ...the offer's price is 2, not 1
$ dgt dec exchange accept cheap.txt GOLD 1.0 --price 2 --key bob.priv 2>&1 > paid.txt
the payment is valid until 2...; its transfer id is ...
$ dgt dec exchange settle paid.txt GOLD 1 --price 9 --key alice.priv
error: ...the offer's price is 2, not 9
$ dgt dec exchange settle paid.txt IRON 1 --price 2 --key alice.priv
error: ...the offer is for 1 of GOLD, not 1 of IRON
$ dgt dec send $(cat bicycle.id) 1 --key alice.priv
error: ...is a target, not an account
$ dgt dec token burn GOLD 1 --key bob.priv; dgt dec token show GOLD -F json; dgt dec token list -F csv
GOLD,fungible,99,...
$ dgt dec token transfer DEED --item plot-7 --to alice.pub --key bob.priv; dgt dec token list DEED
plot-7...0x
$ dgt dec alias b@example.org bob.pub --key admin.priv; dgt dec govern b@example.org --freeze --key admin.priv
$ dgt dec account set --status off --key alice.priv; dgt dec account list
...frozen
...off
$ dgt dec alias b@example.org --disable --key admin.priv; dgt dec balance b@example.org
error: ...is disabled
$ dgt dec cancel void --key alice.priv; dgt dec send bob.pub 1 --tid void --key alice.priv
error: ...has already been used
$ dgt dec faucet bob.pub 1 --key bob.priv
error: ...has no faucet
$ dgt dec account open --owners 2 alice.pub bob.pub --key bank3.priv; dgt dec account show bank3.pub
...needed: 2
$ for bank in 1 3; do dgt dec burn 5 --tid B --key bank$bank.priv; done; dgt dec supply -F json
...burnt...5
$ dgt dec appoint --issuers 1 net/keys/admin.pub --key net/keys/admin.priv
";

#[test]
#[ignore = "slow"]
fn from_the_emission_to_a_sale_and_thousands_of_payments() {
    let mut net = Testnet::start(2, 4);
    assert!(PAGE.contains(COIN));
    std::fs::write(net.home(0).scratch("coin.toml"), COIN).unwrap();
    let transcripts: Vec<_> = PAGE.split("```").filter_map(|block| block.strip_prefix("console")).collect();
    assert!(transcripts.len() > 5);
    transcripts.into_iter().chain([OTHER_COMMANDS]).for_each(|transcript| follow(&net, transcript));
    let to_alias = format!("dgt dec send {} 1 --key alice.priv", AccountId::of_text("b@example.org"));
    assert!(shell(&net, 0, &to_alias).failed(1).contains("is the id of an alias"));
    check_schemas(net.client(0), shell(&net, 0, "dgt dec account id bob.pub").ok().trim());

    let issuer = Payer::voter_of(&net);
    let payers = Vec::from_iter((0..150).map(Payer::numbered));
    commit_everywhere(
        &net,
        &batches(payers.iter().map(|it| issuer.gives(tests::money::payout(it.account, 1_000)))),
    );
    let mut random = Random::new(1);
    let pairs = Vec::from_iter(
        (0..number_from_env("DGT_PAYMENTS", 2_000_u32)).map(|_| [(); 2].map(|()| random.index(payers.len()))),
    );
    let payments =
        pairs.iter().map(|[from, to]| payers[*from].gives(pay(payers[*to].account, random.below(1..500))));
    commit_everywhere(&net, &batches(payments));
    assert_eq!(
        shell(&net, FAR, "dgt dec supply --check").ok(),
        "total 10000000 = accounts 154999 + holds 1 + pools 9844995 + burnt 5\n"
    );

    let ask = format!("dgt dec history {} -F json", payers[0].account);
    let history = shell(&net, 0, &ask).ok();
    let balance = shell(&net, FAR, &format!("dgt dec balance {}", payers[0].account)).ok();
    let changes = 1 + pairs.iter().filter(|[from, to]| (*from == 0) != (*to == 0)).count();
    assert_eq!(add_up(&serde_json::from_str(&history).unwrap()), (changes, cents(balance.trim())));
    net.wipe(FAR);
    net.start_node(FAR);
    net.wait_height(FAR, net.client(0).head().height);
    assert_eq!(shell(&net, FAR, &ask).ok(), history);
    net.stop_all();
    net.check_chain(FAR - 1);
}

fn cents(amount: &str) -> i64 {
    let size = amount.trim_start_matches('-').parse::<Decimal>().unwrap().units(2).unwrap().cast_signed();
    if amount.starts_with('-') { -size } else { size }
}

/// Checks the running balance in each history entry. Returns the number of balance changes and their sum.
fn add_up(history: &Value) -> (usize, i64) {
    let sum = list(history).iter().rev().fold(0, |before, entry| {
        assert_eq!(before + cents(text(&entry["change"])), cents(text(&entry["balance"])), "{entry}");
        cents(text(&entry["balance"]))
    });
    (list(history).len(), sum)
}
