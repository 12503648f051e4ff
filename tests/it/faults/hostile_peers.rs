//! Runs attacks on real nodes, both from outside the network and from one faulty validator out of four. Checks that
//! batches still commit, memory stays bounded, no honest node crashes, and all honest nodes have the same chain.
//!
//! Each attack lasts a few seconds; set `DGT_ATTACK_SECONDS` for longer attacks. Latencies depend on the machine, so
//! they are printed, and only very long delays fail a test.

use std::fmt::Debug;
use std::sync::Arc;

use simulator::byzantine::Casting;
use tests::testnet::Testnet;

use crate::hostile::Acts;
use crate::hostile::liar::Liar;
use crate::hostile::members::Member;
use crate::hostile::siege::{Outcomes, Siege, phase};

const MIB: u64 = 1 << 20;
/// How much extra memory an honest node may use because of a faulty validator. This covers the honest node's outbound
/// queues (16 + 32 + 32 MiB, plus the same amount in transit), its inbound queue (32 MiB), three partly read frames,
/// and the faulty validator's batches in the pool (64 MiB).
const LIAR_BYTES: u64 = 320 * MIB;
/// How many extra files and sockets an honest node may have open under attack.
const FILES: u64 = 128;
/// Under attack, the p99 commit latency may reach `SLOWER` times its normal value or `SLOW_MS`, whichever is greater.
const SLOWER: u128 = 10;
const SLOW_MS: u128 = 2_000;

/// A network under attack. Failures are collected and reported at the end, so that the remaining attacks still run
/// after one exceeds the limits.
struct Trial {
    siege: Siege,
    failures: Vec<String>,
}

impl Trial {
    fn of(siege: Siege) -> Self {
        eprintln!("without an attack: {}", siege.peace());
        Self { siege, failures: Vec::new() }
    }

    /// Prints an attack's effects, and records a failure if they exceed the limits.
    fn judge(&mut self, attack: impl Debug, outcomes: &Outcomes, most_bytes: u64, most_ms: u128) {
        let Outcomes { acts, latency, grown } = outcomes;
        let bytes = grown.anonymous / MIB;
        let files = grown.files;
        let report =
            format!("{attack:?}: {acts} actions; {latency}; peak growth: {bytes} MiB, {files} open files");
        eprintln!("{report}");
        let is_held =
            *acts > 0 && grown.anonymous <= most_bytes && grown.files <= FILES && latency.p99() <= most_ms;
        if !is_held {
            self.failures.push(report);
        }
    }

    /// The longest acceptable commit latency under attack.
    fn most_ms(&self) -> u128 {
        (self.siege.peace().p99() * SLOWER).max(SLOW_MS)
    }

    fn end(self) {
        let peace = self.siege.peace().clone();
        self.siege.end();
        assert!(
            self.failures.is_empty(),
            "latency without an attack: {peace}; failures: {:#?}",
            self.failures
        );
    }
}

/// Starts a network of three honest nodes and one faulty validator, which uses the fourth node's keys.
fn three_nodes_and_a_faulty_validator() -> (Trial, Arc<Liar>) {
    let mut network = Testnet::create(1, 4);
    let liar = Arc::new(Liar::instead_of(&network, 3));
    (0..3).for_each(|index| network.start_node(index));
    network.wait_ready();
    let siege = Siege::of(network, Member::Passive.attack(liar.clone(), Acts::default()));
    (Trial::of(siege), liar)
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_faulty_validator_can_neither_stop_the_others_nor_split_their_chain() {
    let (mut trial, liar) = three_nodes_and_a_faulty_validator();
    let most_ms = trial.most_ms();
    for casting in Casting::ALL {
        let outcomes = trial.siege.under(phase() / 2, |acts| liar.clone().play(casting, acts));
        trial.judge(casting, &outcomes, LIAR_BYTES, most_ms);
    }
    trial.end();
}

mod long {
    use crate::hostile::liar::{doors, network_file};
    use crate::hostile::strangers::Stranger;

    use super::*;

    /// How much extra memory an honest node may use under attack by outsiders. The limit is low because pending handshakes
    /// are few and small.
    const STRANGERS_BYTES: u64 = 64 * MIB;

    #[test]
    #[ignore = "needs the LMDB tools; timed"]
    fn outsiders_do_not_stop_a_network() {
        let network = Testnet::start(1, 4);
        let doors = doors(&network);
        let id = network_file(&network).network_id();
        let mut trial = Trial::of(Siege::of(network, async {}));
        let most_ms = trial.most_ms();
        for attack in
            [Stranger::Floods, Stranger::StopsHalfway, Stranger::HasNoKey, Stranger::IsOfAnotherNetwork]
        {
            let outcomes = trial.siege.under(phase(), |acts| attack.attack(doors.clone(), id, acts));
            trial.judge(attack, &outcomes, STRANGERS_BYTES, most_ms);
        }
        trial.end();
    }

    #[test]
    #[ignore = "needs the LMDB tools; timed"]
    fn a_validator_that_violates_the_link_protocol_does_not_stop_the_others() {
        let (mut trial, liar) = three_nodes_and_a_faulty_validator();
        let most_ms = trial.most_ms();
        for attack in [
            Member::OpensStreams,
            Member::BreaksFrames,
            Member::SaysUseless,
            Member::IsDeaf,
            Member::IsRestless,
            Member::FillsSockets,
            Member::SeemsFarAway,
        ] {
            let outcomes = trial.siege.under(phase(), |acts| attack.attack(liar.clone(), acts));
            trial.judge(attack, &outcomes, LIAR_BYTES, most_ms);
        }
        // Large batches wait for acknowledgements, and neither missing nor invented ones may hold them up or take memory.
        trial.siege.transactions = 80;
        for attack in [Member::Passive, Member::InventsNotes] {
            let outcomes = trial.siege.under(phase(), |acts| attack.attack(liar.clone(), acts));
            trial.judge(attack, &outcomes, LIAR_BYTES, 5 * most_ms);
        }
        trial.siege.transactions = 1;
        // No latency limit here: the faulty validator's valid batches have the same priority as any others, so a pool full
        // of them delays honest clients.
        let attack = Member::SendsBatches;
        let outcomes = trial.siege.under(phase(), |acts| attack.attack(liar.clone(), acts));
        trial.judge(attack, &outcomes, LIAR_BYTES, u128::MAX);
        trial.end();
    }
}
