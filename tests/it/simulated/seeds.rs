//! Runs thousands of simulated networks whose nodes use the real consensus core. An oracle checks each run for protocol
//! violations. These tests also prove that the oracle detects violations.

use std::ops::Range;
use std::time::Instant;

use simulator::random::Random;
use simulator::sim::traffic::{Plan, measure};
use simulator::sim::{Family, Load, Model, Scenario, Share, Signatures, Step, Summary, Verbosity, play, run};
use tests::measure::number_from_env;

/// The default number of seeds, and the fewest in which every wanted event occurs. `DGT_SIM_SEEDS` can raise it.
const SEEDS: u64 = 1_000;
/// The number of seeds for networks with more faulty validators than the protocol tolerates.
const BEYOND_SEEDS: u64 = 150;
const JOBS: usize = 2;

/// Scenarios that once revealed a bug or reach a rare event, one per line. They are stored as text, because a seed means another scenario
/// once the generator changes.
const STORED: &str = include_str!("../../vectors/scenarios.jsonl");

/// The events that the stored scenarios with external families must reach, from line [`EXTERNAL_LINE`] on.
const EXTERNAL: [&[&str]; 6] = [
    &["forged a record with a cluster certificate", "processor: did not confirm"],
    &["processor: restarted between check and vote"],
    &["withheld FINALIZE", "processor: followed", "rule: empty block built"],
    &["processor: certified during a check that failed", "processor: followed"],
    &["processor: followed for a descendant's certificate"],
    &["processor: followed in a boundary's later view"],
];
const EXTERNAL_LINE: usize = 14;
/// Each of these events must occur in at least one of the runs that have no committee changes.
const WITH_ONE_COMMITTEE: &[&str] = &[
    "drill: damage",
    "drill: move",
    "drill: restore",
    "drill: rollback",
    "fault: bit flipped",
    "fault: block backdated",
    "fault: cut off",
    "fault: delayed more than a second",
    "fault: duplicated",
    "fault: generation file lost",
    "fault: killed",
    "fault: lost",
    "fault: machine rolled back",
    "fault: no room",
    "fault: executed late",
    "fault: old files restored",
    "fault: old files restored on a new machine",
    "fault: power lost",
    "fault: selective arbitrator",
    "fault: silent arbitrator",
    "fault: slow arbitrator",
    "fault: sync failed",
    "fault: unsynced writes lost",
    "processor: batches of a lost view left behind",
    "processor: did not confirm",
    "processor: failed for the leader",
    "processor: followed",
    "refused: no room in the pool",
    "refused: unreadable",
    "refused: unverified",
    "rule: assembled with a peer's entries",
    "rule: block abandoned",
    "rule: empty block built",
    "rule: entries served",
    "rule: executed and refused",
    "rule: execution abandoned",
    "rule: lingered",
    "rule: replayed without a rejected batch",
    "rule: run served",
    "rule: slow batch left behind",
    "rule: stored block checked",
    "rule: unassemblable",
    "sent: NULLIFY of a range",
    "sent: RELAY",
    "sent: SECTION",
    "sent: REQUEST blocks",
    "sent: REQUEST entries",
    "sent: REQUEST proposal",
    "sent: REQUEST range",
    "start: copied",
    "start: observer",
    "start: old",
    "start: unproven",
];
const WITH_CHANGES: &[&str] = &[
    "act: forking leader: built on a boundary",
    "epoch: after a repeated vote",
    "epoch: down to one validator",
    "epoch: from one validator",
    "epoch: key rotated",
    "epoch: quorum rule changed",
    "epoch: under M2 but not M1",
    "epoch: validators added",
    "epoch: validators removed",
    "epoch: validators replaced",
    "epoch: with an empty cluster",
    "fault: cut off",
    "fault: files of an earlier epoch restored",
    "fault: old block store restored",
    "fault: old vote store restored",
    "fault: rollback below a boundary",
    "fault: rollback to a boundary",
    "processor: followed",
    "rule: boundary served",
    "rule: early frame held",
    "rule: older boundary served",
    "rule: removed validator switched off",
    "rule: stranded validator follows",
    "sent: SECTION",
    "start: newcomer trusted",
];
const WITH_LIMITED_LINKS: &[&str] = &[
    "epochs begun",
    "fault: acknowledgement delayed",
    "fault: acknowledgement made up",
    "fault: acknowledgement withheld",
    "fault: link broken",
    "import: posted again",
    "link: answer not repeated",
    "outbox: late copy",
    "outbox: no room for a client's list",
    "outbox: no room for a peer's batch",
    "outbox: peer left out",
];

/// The fixed seeds: the same in every run.
fn fixed_seeds() -> Range<u64> {
    let seeds = number_from_env("DGT_SIM_SEEDS", SEEDS);
    assert!(seeds >= SEEDS, "DGT_SIM_SEEDS must be at least {SEEDS}; `sim run` takes fewer");
    0..seeds
}

/// Runs the seeds and checks that no run violates the protocol.
fn play_all(seeds: Range<u64>, family: &Family) -> Summary {
    let began = Instant::now();
    let summary = play(seeds.clone(), family, JOBS);
    println!("{summary}");
    summary.shrink(family).for_each(|shrunk| println!("{shrunk}"));
    println!("seeds {seeds:?} in {:.0} s", began.elapsed().as_secs_f64());
    assert_eq!(summary.violations.len(), 0, "violations found (see above); `sim replay` shows the events");
    summary
}

/// These seeds take ten times as long as those with changes, so the first tier runs only a sample.
#[test]
fn no_seed_of_a_sample_violates_the_protocol() {
    play_all(0..SEEDS / 40, &Family::default());
}

#[test]
#[ignore = "slow"]
fn fresh_reads_hold_in_a_sample() {
    for changes in [false, true] {
        let summary = play_all(0..SEEDS / 40, &Family { reads: true, changes, ..Family::default() });
        assert_occur(&summary, &["read: fresh"]);
    }
}

fn limited(changes: bool) -> Family {
    Family { links: Share::Always, changes, ..Family::default() }
}

#[test]
fn no_seed_of_a_sample_with_limited_links_violates_the_protocol() {
    for changes in [false, true] {
        play_all(0..SEEDS / 100, &limited(changes));
    }
}

/// Every run tries new seeds. The gate derives them from the commit, so that a failure can be repeated.
#[test]
#[ignore = "slow"]
fn no_new_seed_violates_the_protocol() {
    let first = match std::env::var("DGT_SIM_FIRST_SEED") {
        Ok(text) => text.parse().expect("DGT_SIM_FIRST_SEED must be a number"),
        Err(_) => Random::from_env().below(0..1 << 32),
    };
    let seeds = fixed_seeds().end / 4;
    play_all(first..first + seeds / 5, &Family::default());
    play_all(first + seeds / 5..first + seeds, &Family { changes: true, ..Family::default() });
    for changes in [false, true] {
        play_all(first..first + seeds / 20, &limited(changes));
    }
}

/// Checks coverage: each of the two fault models is used by at least a fifth of the seeds, and every event in `wanted`
/// occurred.
fn assert_reach(summary: &Summary, wanted: &[&str]) {
    let seeds = summary.get("seeds");
    assert!(summary.get("not run") * 100 <= seeds, "over 1% of the seeds produced too few blocks");
    for model in ["model: m1", "model: m2"] {
        assert!(summary.get(model) * 5 >= seeds, "fewer than a fifth of all seeds use {model}");
    }
    assert_occur(summary, wanted);
}

fn assert_occur(summary: &Summary, wanted: &[&str]) {
    let never: Vec<&str> = wanted.iter().copied().filter(|name| summary.get(name) == 0).collect();
    assert!(never.is_empty(), "these events never occurred: {never:?}");
}

#[test]
fn each_seed_gives_one_reproducible_and_distinct_run() {
    let trace = |seed| {
        let family = Family { changes: seed >= 10, links: Share::Drawn, ..Family::default() };
        let outcome = run(&Scenario::draw(seed, &family), Verbosity::Figures);
        (outcome.trace, outcome.counters)
    };
    let first: Vec<_> = (0..20).map(trace).collect();
    let again: Vec<_> = (0..20).map(trace).collect();
    assert_eq!(first, again);
    let mut traces: Vec<u64> = first.iter().map(|(trace, _)| *trace).collect();
    traces.sort_unstable();
    traces.dedup();
    assert_eq!(traces.len(), first.len());
}

#[test]
fn a_given_shape_gets_only_the_models_that_fit_it() {
    let family = Family { shape: Some(vec![2, 2, 1]), ..Family::default() };
    let models = Vec::from_iter((0..50).map(|seed| Scenario::draw(seed, &family).model));
    assert!(models.contains(&Model::M1) && !models.contains(&Model::M2), "{models:?}");
}

#[test]
fn verbosity_does_not_affect_a_run() {
    let scenario = Scenario::draw(7, &Family::default());
    let short = run(&scenario, Verbosity::Figures);
    let long = run(&scenario, Verbosity::Story);
    assert_eq!(short.trace, long.trace);
    assert!(short.story.is_empty() && long.story.len() > 100);
}

#[test]
fn stored_scenarios_pass() {
    for (index, text) in STORED.lines().enumerate() {
        let outcome = run(&text.parse().unwrap(), Verbosity::Figures);
        assert!(outcome.violation.is_none(), "line {}: {:?}", index + 1, outcome.violation);
    }
}

/// Any further message changes the course of a run, so this test tries further seeds. None may violate the protocol.
#[test]
fn stored_scenarios_with_external_families_reach_their_events() {
    for (line, wanted) in (EXTERNAL_LINE..).zip(EXTERNAL) {
        let stored: Scenario = STORED.lines().nth(line - 1).unwrap().parse().unwrap();
        let reaches = |seed| {
            let outcome = run(&Scenario { seed, ..stored.clone() }, Verbosity::Figures);
            assert!(outcome.violation.is_none(), "line {line}, seed {seed}: {:?}", outcome.violation);
            let acts = outcome.acts.keys().map(|(_, act)| act);
            let seen: Vec<&str> = outcome.counters.keys().chain(acts).copied().collect();
            wanted.iter().all(|event| seen.contains(event))
        };
        assert!((stored.seed..).take(200).any(reaches), "line {line} never reaches {wanted:?}");
    }
}

/// Each node needs so long for a message that a round takes ten times `delta_ms`.
#[test]
fn overloaded_nodes_do_not_flood_each_other_with_repeats() {
    let mut scenario = Scenario::draw(0, &Family { shape: Some(vec![8; 4]), ..Family::calm() });
    scenario.timing = consensus::Timing::LAN;
    scenario.signatures = Signatures::Simulated;
    scenario.load = Load { batches: 20, every_ms: 4_000, reach_permille: 0, is_gossiped: true };
    (scenario.message_us, scenario.heal_ms) = (5_000, 40_000);
    let outcome = run(&scenario, Verbosity::Figures);
    assert!(outcome.violation.is_none(), "{:?}", outcome.violation);
    let sent =
        |kind: &str| outcome.counters.get(kind).copied().unwrap_or(0) as f64 / (32 * outcome.blocks) as f64;
    let votes = sent("sent: NOTARIZE") + sent("sent: FINALIZE") + sent("sent: NULLIFY");
    let certificates = sent("sent: CERT");
    println!(
        "for each of {} blocks, a node sent {votes:.1} votes and {certificates:.1} certificates",
        outcome.blocks
    );
    assert!(votes < 2.5 && certificates < 25.0, "a block needs 2 votes and 1 certificate");
}

const RELAYING: Plan =
    Plan { clusters: 8, nodes: 8, relays: true, blocks: 8, between_ms: 30, silent_cluster: None };

#[test]
fn arbitrators_carry_a_tenth_of_the_frames_in_little_more_time() {
    let [direct, relayed] = [false, true].map(|relays| measure(Plan { relays, ..RELAYING }));
    println!("{direct:?}\n{relayed:?}");
    assert!(relayed.crossing_frames * 10 <= direct.crossing_frames);
    assert_eq!((relayed.fallbacks, relayed.lost_views), (0, 0));
    assert!(relayed.finality_us * 10 <= direct.finality_us * 11);
}

/// Sections of exactly a cluster's quorum are no quorum in 4x6, and 2x5 and 3x4 need every cluster.
#[test]
fn a_cluster_whose_arbitrators_relay_nothing_costs_no_view() {
    for (clusters, nodes) in [(4, 4), (4, 6), (2, 5), (3, 4)] {
        for between_ms in [0, 30] {
            let plan = Plan { clusters, nodes, between_ms, blocks: 70, ..RELAYING };
            assert_eq!(measure(Plan { blocks: 8, ..plan }).fallbacks, 0, "{plan:?}");
            let traffic = measure(Plan { silent_cluster: Some(1), ..plan });
            assert_eq!(traffic.lost_views, 0, "{plan:?}");
            // Nodes try their arbitrators again in each stretch of views.
            assert!(
                (2 * nodes..=4 * clusters * nodes).contains(&(traffic.fallbacks as usize)),
                "{plan:?}: {traffic:?}"
            );
        }
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn no_seed_with_changes_of_the_committee_violates_the_protocol() {
        let summary = play_all(fixed_seeds(), &Family { changes: true, ..Family::default() });
        assert_eq!(summary.get("seeds with a boundary"), summary.get("seeds"));
        assert_reach(&summary, &[WITH_CHANGES, &Step::ALL.map(Step::counter)].concat());
    }

    #[test]
    #[ignore = "slow"]
    fn no_seed_with_limited_links_violates_the_protocol() {
        let mut summary = play_all(fixed_seeds(), &limited(false));
        summary.merge(play_all(fixed_seeds(), &limited(true)));
        assert_occur(&summary, WITH_LIMITED_LINKS);
    }

    #[test]
    #[ignore = "slow"]
    fn no_seed_violates_the_protocol() {
        assert_reach(&play_all(fixed_seeds(), &Family::default()), WITH_ONE_COMMITTEE);
    }

    #[test]
    #[ignore = "slow"]
    fn too_many_faulty_validators_can_fork_the_chain_and_the_fork_is_detected() {
        let family = Family { model: Some(Model::Beyond), ..Family::default() };
        let summary = play(0..BEYOND_SEEDS, &family, JOBS);
        let forked = summary.get("beyond: forked seeds");
        let halted = summary.get("beyond: seeds with a halted node");
        println!("{BEYOND_SEEDS} seeds with too many faults: {forked} forked, {halted} halted a node");
        assert_eq!(summary.violations.len(), 0, "{summary}");
        assert!(forked > 0 && halted > 0, "too many faulty validators must be able to fork the chain");
    }

    /// An event that is too rare for [`SEEDS`] seeds. The stored scenario in line [`RARE_LINE`] makes it likely.
    const RARE: &str = "rule: built on a block that was abandoned";
    const RARE_LINE: usize = 7;

    /// Any further message changes the course of a run, so this test tries the scenario with further seeds if its own
    /// fails.
    #[test]
    #[ignore = "slow"]
    fn a_stored_scenario_reaches_a_rare_event() {
        let stored: Scenario = STORED.lines().nth(RARE_LINE - 1).unwrap().parse().unwrap();
        let mut outcomes = (stored.seed..)
            .take(2_000)
            .map(|seed| run(&Scenario { seed, ..stored.clone() }, Verbosity::Figures));
        let outcome = outcomes.find(|outcome| outcome.counters.contains_key(RARE)).expect(RARE);
        assert!(outcome.violation.is_none(), "seed {}: {:?}", outcome.seed, outcome.violation);
    }

    #[test]
    #[ignore = "slow"]
    fn fresh_reads_see_every_final_block_and_succeed() {
        let seeds = fixed_seeds().end;
        for (changes, seeds) in [(false, seeds / 10), (true, seeds / 4)] {
            let summary = play_all(0..seeds, &Family { reads: true, changes, ..Family::default() });
            assert_occur(&summary, &["read: fresh", "read: lied to"]);
        }
    }
}
