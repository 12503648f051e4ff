//! The end of the validators' disks is reserved for governance, so a flood stops no validator.

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use tests::client::Client;
use tests::faults::mount::Mount;
use tests::load::{batch, fresh, key_in, set, signed};
use tests::page::Page;
use tests::relaunched::Consortium;
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;

/// Between the level at which a node stops and the top of the reserve.
const IN_RESERVE_MIB: u64 = 48;

fn on_own_disks() -> (Vec<Mount>, Testnet) {
    let mut network = Testnet::create(1, 4);
    let disks = (0..4).map(|node| Mount::large_disk(&network.home(node).data())).collect();
    network.start_all();
    network.wait_linked();
    (disks, network)
}

/// A batch of 70 kB for each transaction.
fn large(name: &str, transactions: usize) -> proto::Batch {
    let padded = |index| {
        let mut transaction = set(&format!("{name}-{index}"), 1);
        transaction.inputs = vec![transaction.inputs[0].clone(); 1_000];
        transaction
    };
    signed(&Vec::from_iter((0..transactions).map(padded)))
}

/// Posts a batch. Returns the message if the reserve refuses it, and fails for any other refusal.
fn refusal(client: &Client, batch: &proto::Batch) -> Option<String> {
    let answer = client.try_submit(std::slice::from_ref(batch)).unwrap();
    (answer.status != 202).then(|| {
        let error = &answer.json()["error"];
        assert_eq!((answer.status, error["cause"].as_str()), (429, Some("disk_reserve")), "{answer:?}");
        error["message"].as_str().unwrap().to_owned()
    })
}

fn wait_for_report(network: &Testnet, node: usize, link: usize, most_mib: u64) {
    let reported = || network.status(node)["links"][link]["disk_free_bytes"].as_str()?.parse::<u64>().ok();
    until("the peer reports its disk", reported, |free| free.is_some_and(|free| free >> 20 <= most_mib));
}

fn wait_for_reserve(client: &Client, is_reached: bool) {
    until(
        &format!("the reserve is reached: {is_reached}"),
        || client.status()["obstacle"].clone(),
        |obstacle| (obstacle["kind"] == "disk_reserve") == is_reached,
    );
}

#[test]
#[ignore = "needs root"]
fn one_full_disk_refuses_nothing_until_the_quorum_needs_it() {
    let (disks, mut network) = on_own_disks();
    disks[3].leave_free(IN_RESERVE_MIB);
    wait_for_report(&network, 0, 2, IN_RESERVE_MIB);
    // Each round takes a block, so the last ones come after the report has reached the reserve.
    for round in 0..8 {
        network.commit(round % 2 * 3, &batch(&format!("round{round}")));
    }
    assert_eq!(network.status(3)["obstacle"], serde_json::Value::Null);

    network.stop(1);
    wait_for_reserve(network.client(0), true);
    let message = refusal(network.client(0), &batch("refused")).unwrap();
    assert!(message.contains("c1-4 (") && !message.contains("c1-1"), "{message}");
    network.start_node(1);
    wait_for_reserve(network.client(0), false);
    network.commit(0, &batch("refused"));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs root"]
    fn a_runaway_job_leaves_room_for_payments_on_disks_that_are_smaller_than_the_default_budget() {
        let mut consortium = Consortium::create("");
        let disks = consortium.partners().map(|partner| Mount::large_disk(&partner.home.data()));
        consortium.start_all();
        let Consortium { alpha, beta, gamma, .. } = &consortium;
        alpha.user().save("coin.toml", Page::read("docs/operate/four-companies.md").block("terms"));
        for partner in [alpha, beta, gamma] {
            partner.as_admin("dgt dec emission coin.toml");
            consortium.wait_same_head();
        }
        // Gamma pays, because alpha has the consortium's account, which must pause between payments.
        alpha.as_admin("dgt dec payout sale 100 --to member:gamma --tid funds");
        consortium.wait_same_head();
        disks.iter().for_each(|disk| disk.leave_free(80));
        for link in 0..3 {
            let reported =
                || beta.client().status()["links"][link]["disk_free_bytes"].as_str()?.parse::<u64>().ok();
            until("the peer reports its disk", reported, |free| free.is_some_and(|free| free >> 20 <= 80));
        }

        // The job uses smaller batches once the larger ones are refused.
        let key = key_in(Curve::Secp256k1, &beta.user().file("beta/admin.priv"));
        let mut number = 0;
        for inputs in [1_000, 100, 10] {
            let message = loop {
                number += 1;
                let mut transaction = set(&format!("job-{number}"), 1);
                transaction.inputs = vec![transaction.inputs[0].clone(); inputs];
                let batch = fresh(&key, [transaction]);
                if let Some(message) = refusal(beta.client(), &batch) {
                    break message;
                }
                beta.client().commit(&batch);
            };
            assert_says(&message, "the share of the member");
        }
        for number in 0..40 {
            gamma.as_admin(&format!("dgt dec send member:alpha 1 --tid after-{number}"));
        }
        consortium.stop_all();
    }

    #[test]
    #[ignore = "needs root"]
    fn a_flood_stops_no_validator_and_the_members_can_still_vote() {
        let (disks, network) = on_own_disks();
        let replica =
            follow(&network.home(0).beside("replica"), network.home(0), network.client(0).url()).serve();
        disks.iter().for_each(|disk| disk.leave_free(128));
        // Until its next report, a validator counts with the space that it had before.
        (0..4).for_each(|node| (0..3).for_each(|link| wait_for_report(&network, node, link, 128)));
        // The flood goes to all nodes, and uses smaller batches whenever the larger ones no longer fit.
        let mut admitted = Vec::new();
        for transactions in [15, 15, 6, 6, 3, 3] {
            let mut is_refused = [false; 4];
            while is_refused.contains(&false) {
                for (node, is_refused) in is_refused.iter_mut().enumerate() {
                    let batch = large(&format!("flood{}", admitted.len()), transactions);
                    *is_refused = refusal(network.client(node), &batch).is_some();
                    admitted.extend((!*is_refused).then_some(batch));
                }
            }
            network.wait_same_head();
        }
        network.wait_committed(&Vec::from_iter(admitted.iter().map(|batch| batch.header_signature.clone())));
        let free_mib = network.client(0).metric("dgt_disk_free_bytes") as u64 >> 20;
        assert!((64..100).contains(&free_mib), "{free_mib} MiB are free after {} batches", admitted.len());

        disks.iter().for_each(|disk| disk.leave_free(IN_RESERVE_MIB));
        let mut probes = (0..).map(|number| batch(&format!("probe{number}")));
        replica.client().wait_same_head(network.client(0));
        for client in [network.client(0), network.client(1), replica.client()] {
            let look = || refusal(client, &probes.next().unwrap());
            // The reports of two other validators suffice for a refusal.
            let names_third =
                |message: &Option<String>| message.as_ref().is_some_and(|text| text.contains("c1-3 ("));
            let message = until("small batches are refused", look, names_third).unwrap();
            assert_says_all(&message, &["reserved for governance", "docs/operate/budgets.md"]);
            assert_eq!(refusal(client, &admitted[0]), None, "a committed batch");
            client.wait_ready();
        }
        assert_says(&network.home(0).on_folder("doctor").stdout, "reserved for governance");
        let user = network.user();
        user.ok("dgt proposal create 'dgt.budget=100GB/day 1GB' --key net/keys/admin.priv --wait 60");
        assert_says(&user.ok("dgt settings list"), "100GB/day 1GB");

        disks.iter().for_each(Mount::grow);
        wait_for_reserve(network.client(0), false);
        network.commit(0, &large("resumed", 15));
        assert!((0..4).all(|node| network.client(node).metric("dgt_fault") == 0.0));
    }
}
