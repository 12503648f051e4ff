//! A chain whose time is ahead of the clocks, because one block came from a clock that was fast.

use dgt_client::Error;
use ledger_types::nonce;
use ledger_types::proto::client::BatchList;
use prost::Message as _;
use tests::client::Outcome;
use tests::load::{inc, set, signed_by};
use tests::membership::{ADMIN, grow};
use tests::notes::module;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::user::{User, assert_says, assert_says_all};
use tests::wait::now_ms;

/// Running nodes with correct clocks, whose newest block is `offset` ahead.
fn ahead(mut network: Testnet, offset: &str) -> Testnet {
    let all = 0..network.len();
    all.clone().for_each(|index| network.run_under(index, at_another_time(offset)));
    network.start_all();
    network.wait_ready();
    network.commit(0, &signed_by("fast", &[set("fast", 1)]));
    for index in all.clone() {
        network.stop(index);
        network.run_under(index, Vec::new());
    }
    network.start_all();
    network.wait_ready();
    network
}

fn write_all_that_expires(user: &User) {
    user.save("coin.toml", include_str!("../../../cli/src/commands/dec/coin.toml"));
    user.save("rows.csv", "id\n2\n");
    user.save("idle.wasm", module(r#"(module (memory 1) (func (export "apply")))"#));
    user.ok(&format!(
        "set -e
        dgt container create t 'id LONG PRIMARY KEY'
        dgt container put t id=1
        dgt container import t rows.csv
        dgt proposal create a.b=c {ADMIN}
        dgt contract deploy idle.wasm --name idle {ADMIN}
        dgt contract call idle 1 --no-key
        dgt contract call idle 1 --idempotency-key call
        for name in bank1 bank2 bank3 admin consortium alice bob; do dgt keygen $name --key-dir .; done
        dgt dec emission coin.toml {ADMIN}
        for bank in 1 2; do dgt dec payout sale 10 --to alice.pub --tid first --for-approval --key bank$bank.priv; done
        dgt dec send bob.pub 1 --tid send --key alice.priv
        dgt dec hold order bob.pub 2 --until 10min --tid hold --key alice.priv
        dgt dec token define GOLD --key bob.priv
        dgt dec token mint GOLD 1 --tid mint --key bob.priv
        dgt dec exchange offer GOLD 1 --to alice.pub --price 3 --key bob.priv > offer
        dgt dec exchange accept offer GOLD 1 --price 3 --key alice.priv > deal
        dgt dec exchange settle deal GOLD 1 --price 3 --key bob.priv"
    ));
    assert_eq!(user.ok("dgt dec balance alice.pub"), "4\n");
}

#[test]
#[ignore = "needs faketime"]
fn commands_count_their_deadlines_from_the_newest_block() {
    let network = ahead(Testnet::create(1, 1), "+2h");
    write_all_that_expires(&network.user());
}

#[test]
#[ignore = "needs faketime"]
fn private_rows_and_changes_of_the_committee_do_not_wait_for_the_clock() {
    let network = Testnet::create(1, 1);
    network.user().ok("dgt keygen member --key-dir .");
    network.home(0).configure("private.member", format!("{:?}", network.user().read("member.pub").trim()));
    let network = ahead(network, "+2h");
    let user = network.user().with("DGT_HOME", network.home(0).path());
    user.ok("dgt member set one --node c1-1 --key member.priv");
    user.ok("dgt container create deals 'id LONG PRIMARY KEY, note STRING PRIVATE' --key member.priv");
    user.ok("dgt container put deals id=1 note=secret --key member.priv");
    grow(&network);
}

#[test]
#[ignore = "needs faketime"]
fn status_doctor_and_rejections_say_that_the_chain_is_ahead() {
    let mut network = ahead(Testnet::create(1, 1), "+2h");
    let user = network.user().with("DGT_HOME", network.home(0).path());
    let ahead_ms: u64 = network.status(0)["time_ahead_ms"].as_str().unwrap().parse().unwrap();
    assert!((6_600_000..=7_200_000).contains(&ahead_ms), "{ahead_ms}");
    let words = ["the chain's time is 1h 5", "ahead of the clock", "nothing expires"];
    assert_says_all(&user.ok("dgt status"), &words);
    assert_says_all(&user.ok("dgt doctor"), &words);

    let nonce = nonce::expiring(network.lineage(0).current(), now_ms() + 900_000, 1);
    let batches = vec![signed_by("right clock", &[set("late", 1).with_nonce(nonce)])];
    user.save("list", BatchList { batches, ..BatchList::default() }.encode_to_vec());
    assert_says_all(&user.fails("dgt batch submit list --wait 60"), &words);

    network.stop(0);
    assert_says_all(&user.ok("dgt doctor"), &words);
}

#[test]
#[ignore = "needs faketime"]
fn a_time_far_ahead_is_signed_only_on_request() {
    let network = ahead(Testnet::create(1, 1), "+30d");
    let client = dgt_client::Client::new(network.client(0).url()).unwrap();
    assert!(matches!(client.now_ms(), Err(Error::TimeAhead { .. })));
    let vote = format!("dgt proposal create a.b=c {ADMIN}");
    let height = network.client(0).head().height;
    assert_says(&network.user().fails(&vote), "DGT_TRUST_CHAIN_TIME=1");
    assert_eq!(network.client(0).head().height, height);
    network.user().ok(&format!("DGT_TRUST_CHAIN_TIME=1 {vote}"));
}

mod long {
    use super::*;

    /// Peers ignore the copies of a batch that a block has just rejected.
    #[test]
    #[ignore = "needs faketime"]
    fn a_rejected_batch_can_be_posted_again() {
        let network = ahead(Testnet::create(1, 4), "+2h");
        let batch = signed_by("early", &[inc("n", 1)]);
        network.client(0).rejection(&batch);
        network.commit(0, &signed_by("early", &[set("n", 1)]));
        let follower = (network.leader(0) + 2) % 4;
        assert_eq!(network.client(follower).decide(&batch), Outcome::Committed);
    }
}
