//! What a node and its commands say while a link is too slow for the load.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread;
use std::time::Duration;

use ledger_types::proto::client as proto;
use prost::Message as _;
use tests::client::Outcome;
use tests::front;
use tests::load::{inc, set, signed, signed_by};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::until;

/// 200 kB/s. Heartbeats wait behind a stream's window, so a much slower link would count as silent.
const PER_BYTE: Duration = Duration::from_micros(5);

/// Returns an address that leads to `target`, slowly while `is_slow` is set.
fn throttled(target: String, is_slow: Arc<AtomicBool>) -> String {
    let delay = move |length: usize| {
        if is_slow.load(Relaxed) {
            thread::sleep(PER_BYTE * u32::try_from(length).unwrap());
        }
    };
    front::forward(move || target.clone(), delay)
}

/// Either node may dial, so both get a throttled address.
fn throttled_pair(is_slow: &Arc<AtomicBool>) -> Testnet {
    let mut network = Testnet::create(1, 2);
    for (own, other) in [(0, 1), (1, 0)] {
        let home = network.home(other);
        let settings = home.user().json(&format!("dgt config show --home {}", home.path().display()));
        let setting = settings.as_array().unwrap().iter().find(|it| it["key"] == "network.address").unwrap();
        let address = throttled(setting["value"].as_str().unwrap().to_owned(), is_slow.clone());
        network.start_with(own, &[&format!("--set=network.peers={}={address}", network.name(other))]);
    }
    network.wait_linked();
    network
}

/// A full request of about 4 MB.
fn bulk() -> Vec<proto::Batch> {
    let padded = |number: u32| {
        let mut transaction = set(&format!("n{number}"), 1);
        transaction.inputs.extend((0..45).map(|at| format!("{at:070}")));
        signed(&[transaction])
    };
    (0..1_000).map(padded).collect()
}

#[test]
#[ignore = "slow"]
fn a_saturated_link_is_shown_while_it_lasts_and_a_file_keeps_its_order() {
    let is_slow = Arc::new(AtomicBool::new(true));
    let mut network = throttled_pair(&is_slow);
    let (user, client) = (network.user_of(0), network.client(0).clone());
    let link = || client.status()["links"][0].take();
    let metric = |name: &str| client.metric(&format!("dgt_link_{name}{{validator=\"c1-2\",name=\"c1-2\"}}"));

    // It needs the first request, and would overtake it, being small and of another signer.
    let last = signed_by("bob", &[inc("n999", 1)]);
    let last_id = [last.header_signature.clone()];
    let batches = [bulk(), vec![last]].concat();
    user.save("list", proto::BatchList { batches, ..proto::BatchList::default() }.encode_to_vec());
    let submitter = user.clone();
    let submitting = thread::spawn(move || submitter.run("dgt batch submit list --wait 100"));

    until("the link is saturated", link, |link| link["saturation"].is_object());
    assert_says(&user.ok("dgt status"), "up     saturated: ");
    assert_says(&network.home(0).on_folder("doctor").stdout, "the link to c1-2 is saturated: ");
    assert!(metric("wait_seconds") >= 1.0 && metric("unsent_bytes") > 0.0);
    assert_eq!(network.status(1)["links"][0].get("saturation"), None, "the other direction is idle");
    // The command learns after 2 s why its batches are pending.
    until("the bulk has waited 3 s", link, |link| link["saturation"]["waited_ms"].as_u64() >= Some(3_000));
    assert_eq!(client.try_outcomes(&last_id, 0).unwrap(), [Outcome::Unknown]);

    is_slow.store(false, Relaxed);
    let submitted = submitting.join().unwrap();
    assert_eq!((submitted.code, submitted.stderr.as_str()), (Some(0), ""));
    until("the saturation ends", link, |link| link["is_up"] == true && link.get("saturation").is_none());
    until("nothing waits", || metric("wait_seconds") + metric("unsent_bytes"), |sum| *sum == 0.0);
    let status = user.ok("dgt status");
    assert!(!status.contains("saturated"), "{status}");
    network.stop_all();
}
