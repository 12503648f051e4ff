//! What a leader's lingering gains and costs (SPEC 3.20). Each network runs with it and without it.

use consensus::Timing;
use simulator::sim::{
    Callee, Client, Delay, Family, Load, Mishap, Outcome, Scenario, Signatures, Trouble, Verbosity, run,
};

const SEEDS: u64 = 3;
const ALL_NODES: u64 = u64::MAX;
const LINGERING: Timing = Timing { linger_ms: Some(200), ..Timing::LAN };
const END_MS: u64 = 20_000;

/// A network without faults, whose messages take `delay_ms` and up to a quarter more.
fn network(shape: &[usize], delay_ms: u64, clients: Vec<Client>) -> Scenario {
    let shape = Some(shape.to_vec());
    let mut scenario =
        Scenario::draw(0, &Family { shape, signatures: Some(Signatures::Simulated), ..Family::calm() });
    let delay = Delay { least_ms: delay_ms, usual_ms: delay_ms + delay_ms / 4, slow_permille: 0, most_ms: 0 };
    (scenario.network.calm, scenario.network.bad) = (delay, delay);
    (scenario.slowness.execution_ms, scenario.slowness.sync_ms, scenario.timing) = (10, 2, LINGERING);
    scenario.load = Load { batches: 0, is_gossiped: true, ..scenario.load };
    Scenario { heal_ms: END_MS, clients, ..scenario }
}

fn callers(count: usize) -> Client {
    Client { list: vec![Callee::BuiltIn; count], keys: 64, rounds: Some(100), is_waiting: true, ..steady(10) }
}

/// Posts one batch at a time, whatever becomes of the others.
fn steady(every_ms: u64) -> Client {
    let (list, rounds) = (vec![Callee::BuiltIn], Some((END_MS - 2_000) / every_ms));
    // The nodes vote by then. Earlier batches would pile up, and overflow the simulator's small pools.
    let begin_ms = 1_000;
    Client { list, cost_ms: 0, keys: 1, nodes: ALL_NODES, begin_ms, every_ms, rounds, is_waiting: false }
}

/// Sums over the seeds. The waits are those of the first client.
#[derive(Debug, Default)]
struct Figures {
    blocks: u64,
    lingers: u64,
    nullifies: u64,
    mean_wait_ms: u64,
    longest_wait_ms: u64,
}

fn measure(scenario: &Scenario) -> Figures {
    let play =
        |seed| run(&Scenario { seed, ..scenario.clone() }.to_text().parse().unwrap(), Verbosity::Figures);
    let outcomes: Vec<Outcome> = (0..SEEDS).map(play).collect();
    assert!(outcomes.iter().all(|it| it.violation.is_none()), "a violation in {}", scenario.to_text());
    let count = |name| outcomes.iter().filter_map(|it| it.counters.get(name)).sum::<u64>();
    let waits = outcomes.iter().flat_map(|it| &it.waits).filter(|wait| wait.client == 0).map(|wait| wait.ms);
    let waits: Vec<u64> = waits.collect();
    Figures {
        blocks: outcomes.iter().map(|it| it.blocks).sum(),
        lingers: count("rule: lingered"),
        nullifies: count("sent: NULLIFY") + count("sent: NULLIFY of a range"),
        mean_wait_ms: waits.iter().sum::<u64>() / waits.len() as u64,
        longest_wait_ms: waits.into_iter().max().unwrap(),
    }
}

/// The figures with lingering, and without.
fn compare(scenario: &Scenario) -> (Figures, Figures) {
    let timing = Timing { linger_ms: None, ..scenario.timing };
    let figures = (measure(scenario), measure(&Scenario { timing, ..scenario.clone() }));
    println!("{figures:?}");
    figures
}

#[test]
#[ignore = "slow"]
fn waiting_callers_share_their_blocks() {
    for (delay_ms, count) in [(20, 32), (20, 8), (1, 32)] {
        let (with, without) = compare(&network(&[4], delay_ms, vec![callers(count)]));
        assert!(3 * with.blocks < 2 * without.blocks, "{with:?} {without:?}");
        assert!(10 * with.mean_wait_ms <= 12 * without.mean_wait_ms, "{with:?} {without:?}");
    }
}

#[test]
fn callers_stay_in_step_while_a_validator_is_down() {
    let mut scenario = network(&[4], 20, vec![Client { nodes: 0b111, begin_ms: 7_000, ..callers(32) }]);
    scenario.mishaps = vec![Mishap { at_ms: 500, node: 3, trouble: Trouble::Destroyed, down_ms: 0 }];
    let (with, without) = compare(&scenario);
    assert!(3 * with.blocks < 2 * without.blocks, "{with:?} {without:?}");
}

#[test]
fn nobody_lingers_for_a_few_callers_or_with_a_setting_at_0() {
    for count in [1, 2, 3] {
        assert_eq!(measure(&network(&[4], 20, vec![callers(count)])).lingers, 0);
    }
    for timing in [Timing { linger_ms: Some(0), ..LINGERING }, Timing { block_interval_ms: 0, ..LINGERING }] {
        assert_eq!(measure(&Scenario { timing, ..network(&[4], 20, vec![callers(8)]) }).lingers, 0);
    }
}

/// A client that would wait, but posts nothing, gives the blocks their room.
fn with_room(client: Client) -> Vec<Client> {
    vec![client, Client { rounds: Some(0), ..callers(64) }]
}

#[test]
fn sparse_arrivals_are_not_delayed() {
    for delay_ms in [2, 20] {
        assert_eq!(measure(&network(&[4], delay_ms, with_room(steady(50)))).lingers, 0);
    }
}

/// Each of these crowds is a little too slow, so that leaders often linger to the end.
fn dawdlers(delay_ms: u64) -> impl Iterator<Item = Client> {
    [40, 80, 120].into_iter().map(move |more_ms| Client {
        every_ms: delay_ms + more_ms,
        rounds: Some(50),
        ..callers(24)
    })
}

#[test]
#[ignore = "slow"]
fn a_crowd_delays_another_client_by_the_setting_at_most() {
    for crowd in dawdlers(20) {
        let mut scenario = network(&[4], 20, vec![steady(310), crowd]);
        scenario.timing = Timing { linger_ms: Some(150), block_interval_ms: 500, ..LINGERING };
        let (with, without) = compare(&scenario);
        assert!(with.lingers > 0, "{with:?}");
        assert!(with.longest_wait_ms <= without.longest_wait_ms + 150, "{with:?} {without:?}");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn independent_arrivals_share_their_blocks_and_wait_for_half_of_the_interval() {
        for (delay_ms, every_ms) in [(2, 7), (2, 5), (20, 17), (20, 7)] {
            let (with, without) = compare(&network(&[4], delay_ms, with_room(steady(every_ms))));
            assert!(3 * with.blocks < 2 * without.blocks, "{with:?} {without:?}");
            let interval_ms = LINGERING.block_interval_ms + 3 * delay_ms;
            assert!(with.mean_wait_ms <= without.mean_wait_ms + interval_ms / 2, "{with:?} {without:?}");
            assert!(with.longest_wait_ms <= without.longest_wait_ms + interval_ms, "{with:?} {without:?}");
            assert_eq!(with.nullifies, 0);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn lingering_costs_no_view() {
        for (shape, delay_ms, relays) in [(&[4][..], 40, false), (&[7], 30, false), (&[3, 3, 3], 15, true)] {
            for crowd in dawdlers(delay_ms) {
                let mut scenario = network(shape, delay_ms, vec![crowd]);
                scenario.timing =
                    Timing { linger_ms: Some(500), block_interval_ms: 500, relays, ..LINGERING };
                scenario.slowness.execution_ms = Timing::LAN.execution_ms - 10;
                let (with, without) = compare(&scenario);
                assert!(with.lingers > 0, "{with:?}");
                assert_eq!((with.nullifies, without.nullifies), (0, 0), "{}", scenario.to_text());
            }
        }
    }
}
