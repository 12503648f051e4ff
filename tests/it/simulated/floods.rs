//! How long clients wait beside a flood, in simulated networks of four with the real pool. Each test fails without one
//! of the rules in ledger/src/pool.

use consensus::Timing;
use simulator::sim::Callee::{BothContracts, BuiltIn, ContractC, ContractD, FamilyA, FamilyB};
use simulator::sim::{
    Callee, Client, Cut, Defect, Delay, External, Family, Load, Mishap, ProcessorFault, Scenario, Signatures,
    Trouble, Verbosity, Wait, run,
};

const SEEDS: u64 = 3;
const ALL_NODES: u64 = 0b1111;
/// A client that has waited until then is starved.
const END_MS: u64 = 60_000;

/// A network without faults. Its first client is the one whose waiting is measured.
fn network(clients: &[Client]) -> Scenario {
    let family = Family { shape: Some(vec![4]), signatures: Some(Signatures::Simulated), ..Family::calm() };
    let mut scenario = Scenario::draw(0, &family);
    let delay = Delay { least_ms: 0, usual_ms: 5, slow_permille: 0, most_ms: 0 };
    (scenario.network.calm, scenario.network.bad) = (delay, delay);
    (scenario.slowness.execution_ms, scenario.timing) = (5, Timing::LAN);
    scenario.load = Load { batches: 0, is_gossiped: true, ..scenario.load };
    Scenario { heal_ms: END_MS, clients: clients.to_vec(), ..scenario }
}

/// The same with external families, of which the listed ones have a defect on all nodes.
fn with_processors(mut scenario: Scenario, defects: &[(usize, Defect, Option<u64>)]) -> Scenario {
    let fault =
        |&(family, defect, end_ms)| ProcessorFault { nodes: ALL_NODES, family, defect, begin_ms: 0, end_ms };
    scenario.external = Some(External { every_ms: END_MS / 2, faults: defects.iter().map(fault).collect() });
    scenario.timing.processor_ms = 500;
    scenario
}

fn flood(callee: Callee, keys: u64, cost_ms: u64) -> Client {
    Client {
        list: vec![callee],
        cost_ms,
        keys,
        nodes: 1,
        begin_ms: 100,
        every_ms: 50,
        rounds: None,
        is_waiting: false,
    }
}

/// Posts a quick batch now and then, to the same node as the flood.
fn other(callee: Callee) -> Client {
    Client { begin_ms: 5_000, every_ms: 2_130, rounds: Some(12), ..flood(callee, 1, 0) }
}

/// The waits of the first client, for each seed.
fn waits(scenario: &Scenario) -> impl Iterator<Item = Vec<Wait>> {
    (0..SEEDS).map(|seed| {
        let scenario: Scenario = Scenario { seed, ..scenario.clone() }.to_text().parse().unwrap();
        let mut outcome = run(&scenario, Verbosity::Figures);
        assert!(outcome.violation.is_none(), "{:?} in {}", outcome.violation, scenario.to_text());
        outcome.waits.retain(|wait| wait.client == 0);
        outcome.waits
    })
}

/// The median and the longest wait of the first client.
fn waited_ms(scenario: &Scenario) -> (u64, u64) {
    let mut all: Vec<u64> = waits(scenario).flatten().map(|wait| wait.ms).collect();
    all.sort_unstable();
    (all[all.len() / 2], all[all.len() - 1])
}

#[test]
fn batches_that_are_stuck_leave_room_for_a_call_on_all_nodes() {
    let stuck = |callee, begin_ms| Client {
        nodes: ALL_NODES,
        begin_ms,
        every_ms: 10,
        rounds: Some(200),
        ..flood(callee, Client::MOST_KEYS, 0)
    };
    let clients = [other(ContractC), stuck(FamilyA, 100), stuck(FamilyB, 2_500)];
    let absent = [0, 1].map(|family| (family, Defect::Absent, None));
    let (_, most_ms) = waited_ms(&with_processors(network(&clients), &absent));
    assert!(most_ms < 500, "{most_ms} ms");
}

#[test]
fn a_call_commits_although_its_origin_has_lost_it_and_one_peer_alone_holds_it() {
    for (origin, holder) in [(0, 1), (1, 2), (2, 3), (3, 0)] {
        let mut scenario = network(&[Client { nodes: 1 << origin, rounds: Some(1), ..other(ContractC) }]);
        let to = ALL_NODES & !(1 << origin | 1 << holder);
        scenario.network.cuts = vec![Cut { from: 1 << origin, to, begin_ms: 4_900, end_ms: 5_100 }];
        scenario.mishaps =
            vec![Mishap { at_ms: 5_050, node: origin, trouble: Trouble::Killed, down_ms: 200 }];
        let (_, most_ms) = waited_ms(&scenario);
        assert!(most_ms < 10_000, "{most_ms} ms with origin {origin}");
    }
}

#[test]
fn a_new_definition_ends_the_rest_of_a_family() {
    let before = Client { rounds: Some(8), ..flood(FamilyA, 1, 0) };
    let after = Client { begin_ms: 10_100, rounds: Some(1), ..other(FamilyA) };
    let mended = with_processors(network(&[after, before]), &[(0, Defect::Stuck, Some(10_000))]);
    assert!(waited_ms(&mended).0 > 5_000, "the family should rest");
    let (_, most_ms) = waited_ms(&Scenario { redefined_ms: Some(10_000), ..mended });
    assert!(most_ms < 1_000, "{most_ms} ms");
}

#[test]
fn a_quiet_network_keeps_the_order_of_a_list() {
    let list = vec![BuiltIn, ContractD, FamilyB, ContractC, BuiltIn, FamilyA, BothContracts, ContractD];
    let scenario = with_processors(network(&[Client { list, nodes: ALL_NODES, ..other(BuiltIn) }]), &[]);
    for waits in waits(&scenario) {
        assert_eq!(Vec::from_iter(waits.iter().map(|wait| wait.index)), Vec::from_iter(0..12 * 8));
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_flood_delays_another_client_by_a_few_turns_at_most() {
        let many = Client::MOST_KEYS;
        let everywhere = Client { nodes: ALL_NODES, ..flood(FamilyA, 1, 0) };
        let rows = [
            ("one key, 800 ms calls", flood(ContractC, 1, 800), None, ContractC, 1_500),
            ("one key, 800 ms calls", flood(ContractC, 1, 800), None, BuiltIn, 1_500),
            ("one key, 90 ms calls", flood(ContractC, 1, 90), None, ContractC, 1_000),
            ("one key, 1.7 s calls", flood(ContractC, 1, 1_700), None, BuiltIn, 3_000),
            ("one key, 6 s calls", flood(ContractC, 1, 6_000), None, ContractC, 10_000),
            ("one key, 800 ms mixes", flood(BothContracts, 1, 800), None, BothContracts, 1_500),
            ("one key, slow processor", flood(FamilyA, 1, 0), Some(Defect::Slow), FamilyA, 2_500),
            ("the same on all nodes", everywhere, Some(Defect::Slow), FamilyA, 2_500),
            ("one key, 800 ms built-in batches", flood(BuiltIn, 1, 800), None, BuiltIn, 1_500),
            ("one key, 800 ms built-in batches", flood(BuiltIn, 1, 800), None, ContractC, 1_500),
            ("20 keys, 130 ms calls", flood(ContractC, 20, 130), None, BuiltIn, 500),
            ("a new key for each 130 ms call", flood(ContractC, many, 130), None, BuiltIn, 500),
            ("a new key for each 130 ms call", flood(ContractC, many, 130), None, ContractD, 1_000),
            ("many keys, stuck processor", flood(FamilyA, many, 0), Some(Defect::Stuck), BuiltIn, 100),
            ("many keys, stuck processor", flood(FamilyA, many, 0), Some(Defect::Stuck), FamilyB, 100),
        ];
        let mut too_long = Vec::new();
        for (name, flood, defect, callee, limit_ms) in rows {
            let mut scenario = network(&[other(callee), flood]);
            if let Some(defect) = defect {
                scenario = with_processors(scenario, &[(0, defect, None)]);
            }
            let (median_ms, most_ms) = waited_ms(&scenario);
            println!("{name}: {callee:?} waits {median_ms} ms in the median, and {most_ms} ms at most");
            too_long.extend((median_ms > limit_ms).then_some((name, callee, median_ms)));
        }
        assert_eq!(too_long, []);
    }
}
