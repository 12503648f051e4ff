//! While one key floods a queue, another key's batch in the same queue does not wait for the flood.

use std::time::Instant;

use ledger_types::contract::{Contract, sabre};
use tests::client::Outcome;
use tests::membership::ADMIN;
use tests::notes::{self, module, note};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::wait::until;
use txfamilies::UnsignedTransaction;

use super::common::{batch, count, deploy, ids, quick, serve, task};

/// A module with Sabre's ABI that loops for ever, unless its payload has a single byte.
const SABRE: &str = r#"(module
  (import "env" "get_ptr_len" (func $length (param i32) (result i32)))
  (memory 1)
  (func (export "entrypoint") (param $payload i32) (param i32 i32) (result i32)
    (if (i32.ne (call $length (local.get $payload)) (i32.const 1)) (then (loop (br 0))))
    (i32.const 1)))"#;

/// The batches of a flood, and what each costs a contract or a processor.
struct Flood {
    batches: usize,
    fuel: u64,
    processor_ms: u64,
}

fn endless(contract: &str) -> UnsignedTransaction {
    note(contract, b'l', address(contract, "note"), "")
}

fn through_sabre(payload: &'static str) -> UnsignedTransaction {
    let execution = sabre::Execution { name: "old".into(), version: "1.0".into(), payload: payload.into() };
    UnsignedTransaction::new(sabre::FAMILY, "1", &[], execution.into_payload())
}

/// Floods each kind of queue in turn, on one network of four. The other key's batch must commit within these seconds,
/// while most of the flood is still pending.
fn flood_each_queue(flood: &Flood, seconds: u64) {
    let network = Testnet::start_with_components(1, 4);
    deploy(&network, &["single", "left", "right"], flood.fuel);
    let old = module(SABRE);
    notes::store(&network, &old);
    notes::define(
        &network,
        "old",
        &Contract { fuel: flood.fuel, sabre: true, ..notes::definition("old", &old) },
    );
    serve(&network, &["outside"]);

    let outside = |ms| vec![task("outside", ms, "valid")];
    let cases = [
        ("contract", "single", vec![endless("single")], vec![quick("single")]),
        ("contract", "old", vec![through_sabre("endless")], vec![through_sabre("1")]),
        ("contract", "left", vec![quick("left"), endless("right")], vec![quick("left"), quick("right")]),
        ("processor", "outside", outside(flood.processor_ms), outside(0)),
    ];
    let are_fair = cases.map(|(kind, name, slow, ordinary)| {
        let slow = Vec::from_iter((0..flood.batches).map(|_| batch("flooder", slow.clone())));
        network.client(0).submit(&slow);
        for node in (1..4).map(|index| network.client(index)) {
            until("the flood has arrived", || count(node, &slow, &Outcome::Unknown), |it| *it == 0);
        }
        let (node, ordinary, posted) = (network.client(2), [batch("customer", ordinary)], Instant::now());
        node.submit(&ordinary);
        let outcome = node.try_outcomes(&ids(&ordinary), seconds).unwrap().remove(0);
        let (waited, overtaken) = (posted.elapsed(), count(node, &slow, &Outcome::Pending));
        println!("{name}: {outcome:?} after {waited:.1?}, with {overtaken} of {} still pending", slow.len());
        network.user().ok(&format!("dgt {kind} pause {name} {ADMIN}"));
        network.wait_same_head();
        outcome == Outcome::Committed && overtaken > slow.len() / 2
    });
    assert_eq!(are_fair, [true; 4]);
}

#[test]
#[ignore = "slow"]
fn another_key_overtakes_a_flood_of_any_queue() {
    flood_each_queue(&Flood { batches: 500, fuel: 1_000_000, processor_ms: 30 }, 60);
}

mod long {
    use super::{Flood, flood_each_queue};

    #[test]
    #[ignore = "timed"]
    fn another_key_commits_within_ten_seconds() {
        flood_each_queue(&Flood { batches: 1_000, fuel: 1_000_000, processor_ms: 30 }, 10);
        flood_each_queue(&Flood { batches: 100, fuel: 20_000_000, processor_ms: 400 }, 10);
    }
}
