//! Tests the dashboard after a committee change and after a rollback.

use tests::load::{set, signed};
use tests::testnet::Testnet;
use tests::wait::until;

use crate::operate::dashboard::browser::Browser;
use crate::operate::dashboard::proofs;
use crate::operate::dashboard::sample::genesis;

#[test]
#[ignore = "needs Chromium"]
fn the_network_file_proves_blocks_of_later_committees_and_after_a_rollback() {
    let mut browser = Browser::start();
    let mut network = Testnet::start(1, 1);
    let client = network.client(0).clone();
    let file = network.home(0).path().join("etc/network.toml");
    browser.open(client.url());
    browser.trust(&genesis(network.home(0)));
    network.commit(0, &network.rotation(0));
    until("epoch 1", || network.epoch(0), |epoch| *epoch == 1);
    (0..2).for_each(|n| network.commit(0, &signed(&[set(&format!("meter-{n}"), n)])));
    browser.go("").see("proposes block 3");
    browser.go("block/1").see("change the vote key to");
    browser.go("block/2").click("Check").see("Proven by");
    let without_epochs = client.get(&format!("/blocks/{}/certificate?from_epoch=2", client.head().id));
    browser.go("check").choose_file(without_epochs.to_string().as_bytes()).see("Incomplete");

    browser.leave();
    let block = client.get("/dag?start=0x2")["data"][0]["id"].take();
    network.stop(0);
    network.home(0).on_folder(&format!("rollback --to-height 2 --to-block {block} --undo-safeguards")).ok();
    network.start_node(0);
    network.commit(0, &signed(&[set("meter-2", 2)]));
    browser.open(client.url());
    browser.go("block/3").click("Check").see("After a rollback, use the new file");
    browser.go("check").click("Forget").trust(&genesis(network.home(0)));
    proofs::compare(&mut browser, network.client(0), &file, 60);
}
