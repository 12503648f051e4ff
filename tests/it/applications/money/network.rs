//! Runs the examples in docs/build/money.md and tokens.md on two clusters of four nodes, then puts the network under load.
//! A network has only one coin, so docs/build/coin.md gets a network of its own.

use serde_json::Value;
use tests::measure::number_from_env;
use tests::money::{Payer, batches, commit_everywhere, pay};
use tests::page::Page;
use tests::random::Random;
use tests::testnet::Testnet;
use tests::tools;
use txfamilies::dec::{AccountId, Decimal};

use crate::applications::money::rest::check_schemas;
use crate::applications::money::vectors::{list, text};

pub(super) const COIN: &str = include_str!("../../../../cli/src/commands/dec/coin.toml");
/// The index of a node in the second cluster.
const FAR: usize = 6;

/// The transcripts of the pages on money and on tokens from top to bottom, then the reference's, which continues them.
pub(super) fn examples() -> String {
    tools::require("jq");
    let [money, tokens, trades] = ["build/money.md", "build/tokens.md", "reference/trades.md"]
        .map(|page| Page::read(format!("docs/{page}")));
    // The harness starts this network itself, so that it uses free ports and is stopped if a test fails.
    let start = "dgt testnet create --clusters 1 --nodes 1 --out net\ndgt testnet up net\n";
    let pin = "export DGT_NETWORK_ID=$(dgt genesis id net/network.toml)\n";
    let not_run =
        Vec::from_iter(money.blocks().chain(tokens.blocks()).filter(|(language, _)| *language != "console"));
    assert_eq!(not_run, [("sh", &*format!("{start}{pin}"))], "every other block must be a transcript");
    format!("$ {pin}{}", [money, tokens, trades].map(|page| page.all("console")).concat())
}

/// An extra transcript that covers the commands for which the pages have no example.
pub(super) const OTHER_COMMANDS: &str = "\
$ dgt dec hold second alice.pub 1 --until 1d --tid second --key bob.priv
$ dgt dec refund second --payer bob.pub --tid second-back --key alice.priv
$ dgt dec hold third alice.pub 1 --until 1d --tid third --key bob.priv && dgt dec account show bob.pub
...name: third...
...token: GOLD...
$ dgt dec sell $(cat bicycle.id) 1 --key bob.priv && dgt dec sell $(cat bicycle.id) --withdraw --key bob.priv
$ dgt dec buy $(cat bicycle.id) 1 --tid withdrawn --key alice.priv
error: ...The target is not for sale...
$ dgt dec exchange accept offer.txt GOLD 2.5 --price 20 --key bob.priv
error: ...already been transferred...
$ dgt dec exchange settle offer.txt GOLD 2.5 --price 20 --key alice.priv
error: ...not the output of `dgt dec exchange accept`...
$ dgt dec exchange offer GOLD 1 --to bob.pub --price 2 --key alice.priv > cheap.txt
$ dgt dec exchange accept cheap.txt GOLD 5 --price 2 --key bob.priv
error: ...the offer is for 1 of GOLD, but this command expects 5 of GOLD...
$ dgt dec exchange accept cheap.txt GOLD 1 --price 1 --key bob.priv
error: ...the offer's price is 2, not 1...
$ dgt dec exchange accept cheap.txt GOLD 1.0 --price 2 --key bob.priv 2>&1 > paid.txt
the payment is valid until 2...; its transfer id is ...
$ dgt dec exchange settle paid.txt GOLD 1 --price 9 --key alice.priv
error: ...the offer's price is 2, not 9...
$ dgt dec exchange settle paid.txt IRON 1 --price 2 --key alice.priv
error: ...the offer is for 1 of GOLD, but this command expects 1 of IRON...
$ dgt dec send $(cat bicycle.id) 1 --tid target --key alice.priv
error: ...is a target (an item for sale), not an account...
$ dgt dec token burn GOLD 1 --tid worn --key bob.priv && dgt dec token show GOLD -F json && dgt dec token list -F csv
GOLD,fungible,99,...
$ dgt dec token transfer DEED --item plot-7 --to alice.pub --tid plot-back --key bob.priv && dgt dec token list DEED
plot-7...0x...
$ dgt dec alias b@example.org bob.pub --key net/keys/admin.priv && dgt dec govern b@example.org --freeze --key net/keys/admin.priv
$ dgt dec account set --status off --key alice.priv && dgt dec account list
...frozen...
$ dgt dec account list
...off...
$ dgt dec alias b@example.org --disable --key net/keys/admin.priv && dgt dec balance b@example.org
error: ...is disabled...
$ dgt dec cancel void --key alice.priv && dgt dec send bob.pub 1 --tid void --key alice.priv
error: nothing was paid: the transfer id void was rejected for ever ...
$ dgt dec faucet bob.pub 1 --key bob.priv
error: ...has no faucet...
$ dgt keygen bank3 --key-dir .
$ dgt dec account open --owners 2 alice.pub bob.pub --key bank3.priv && dgt dec account show bank3.pub
...needed: 2...
";

/// A repeat and a mistake, made while the consortium's payment S1 is pending.
const MISTAKES: &str = "\
$ dgt dec emission coin.toml --key net/keys/admin.priv
already issued: 10000000 DEC. Nothing was changed
$ dgt dec send alice.pub 300 --tid S1 --key bank3.priv
error: nothing was sent: --by may be missing. The transfer id S1 is pending for 0x...
[exit code 2]
";

/// The commands of a consortium's offices for which the page on its coin has no example.
const OFFICES: &str = "\
$ dgt dec burn 5 --tid B --for-approval --key bank1.priv
$ dgt dec burn 5 --tid B --key bank3.priv && dgt dec supply -F json
...burnt...5...
$ dgt dec alias a@example.org alice.pub --key admin.priv && dgt dec govern a@example.org --freeze --key admin.priv
$ dgt dec appoint --issuers 1 net/keys/admin.pub --key net/keys/admin.priv
$ dgt dec payout sale 1 --to bank1.pub --tid sale-1 --key net/keys/admin.priv && dgt dec supply --check
total 10000000 = accounts 5001 + holds 0 + pools 9994994 + burnt 5
";

#[test]
#[ignore = "needs jq"]
fn the_page_on_a_consortiums_coin_works() {
    tools::require("jq");
    let network = Testnet::start(1, 1);
    let (user, page) = (network.user(), Page::read("docs/build/coin.md"));
    assert_eq!(page.block("terms"), COIN);
    user.save("coin.toml", COIN);
    let (transcript, approve) = (page.all("console"), "$ dgt dec approve S1");
    let (before, after) = transcript.split_once(approve).unwrap();
    user.follow(&[before, MISTAKES, approve, after, OFFICES].concat());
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

mod long {
    use super::*;

    #[test]
    #[ignore = "timed"]
    fn from_the_emission_to_a_sale_and_thousands_of_payments() {
        let mut net = Testnet::start(2, 4);
        let (user, far) = (net.user(), net.user_of(FAR));
        user.follow(&(examples() + OTHER_COMMANDS));
        let to_alias =
            format!("dgt dec send {} 1 --tid alias --key alice.priv", AccountId::of_text("b@example.org"));
        user.refused(&to_alias, "is the id of an alias");
        check_schemas(net.client(0), user.ok("dgt dec account id bob.pub").trim());

        let issuer = Payer::voter_of(&net);
        let payers = Vec::from_iter((0..150).map(Payer::numbered));
        commit_everywhere(
            &net,
            &batches(payers.iter().map(|payer| issuer.gives(pay(payer.account, 100_000)))),
        );
        let mut random = Random::new(1);
        let pairs = Vec::from_iter(
            (0..number_from_env("DGT_PAYMENTS", 2_000_u32))
                .map(|_| [(); 2].map(|()| random.index(payers.len()))),
        );
        let payments = pairs
            .iter()
            .map(|[from, to]| payers[*from].gives(pay(payers[*to].account, random.below(1..500))));
        commit_everywhere(&net, &batches(payments));
        assert_eq!(
            far.ok("dgt dec supply --check"),
            "total 1000000 = accounts 999999 + holds 1 + pools 0 + burnt 0\n"
        );

        let ask = format!("dgt dec history {} -F json", payers[0].account);
        let history = user.ok(&ask);
        let balance = far.ok(&format!("dgt dec balance {}", payers[0].account));
        let changes = 1 + pairs.iter().filter(|[from, to]| (*from == 0) != (*to == 0)).count();
        assert_eq!(add_up(&serde_json::from_str(&history).unwrap()), (changes, cents(balance.trim())));
        net.wipe(FAR);
        net.start_node(FAR);
        net.wait_height(FAR, net.client(0).head().height);
        assert_eq!(far.ok(&ask), history);
        net.stop_all();
        net.check_chain(FAR - 1);
    }
}
