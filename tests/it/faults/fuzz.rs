//! Runs the fuzz bodies (the functions behind the cargo-fuzz target) on stable Rust. Each is called with its seed
//! inputs, mutations of those seeds, and random bytes.
//!
//! `DGT_FUZZ_EXECUTIONS` sets the number of inputs per body (default 200). `DGT_SEED` reproduces a run's random
//! choices.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::time::Instant;

use data_encoding::HEXLOWER;
use tests::fuzz_bodies::{BODIES, Body, mutate, named};
use tests::measure::number_from_env;
use tests::random::Random;

/// On average, one input in this many consists of random bytes instead of being a mutated input.
const RANDOM_ONCE_IN: u64 = 10;
/// The length limit for random inputs.
const RANDOM_BYTES: u64 = 200;
fn executions() -> u64 {
    number_from_env("DGT_FUZZ_EXECUTIONS", 200)
}

/// Statistics from running one fuzz body.
struct Fuzzed {
    executions: u64,
    accepted: u64,
    seconds: f64,
}

/// Runs a fuzz body on its seeds and on `executions` generated inputs. If it panics, the error shows the input in hex.
fn fuzz(body: &Body, executions: u64, random: &mut Random) -> Result<Fuzzed, String> {
    let seeds = (body.seeds)();
    let start = Instant::now();
    let run = |input: &[u8]| {
        catch_unwind(AssertUnwindSafe(|| (body.run)(input)))
            .map_err(|_| format!("{} panics on {}", body.name, HEXLOWER.encode(input)))
    };
    let mut accepted = 0;
    for seed in &seeds {
        if !run(seed)? {
            return Err(format!("{} refuses its seed {}", body.name, HEXLOWER.encode(seed)));
        }
        accepted += 1;
    }
    let mut last = seeds[0].clone();
    for _ in 0..executions {
        let input = if random.once_in(RANDOM_ONCE_IN) {
            (0..random.below(0..RANDOM_BYTES)).map(|_| random.draw() as u8).collect()
        } else {
            // Sometimes mutate the last accepted input instead of a seed, so that mutations accumulate.
            let from =
                if random.once_in(4) { &last } else { &seeds[random.below(0..seeds.len() as u64) as usize] };
            let mut input = from.clone();
            mutate(&mut input, &seeds, random);
            input
        };
        if run(&input)? {
            accepted += 1;
            last = input;
        }
    }
    let executions = executions + seeds.len() as u64;
    Ok(Fuzzed { executions, accepted, seconds: start.elapsed().as_secs_f64() })
}

#[test]
#[ignore = "slow"]
fn no_body_panics() {
    let mut random = Random::from_env();
    let executions = executions();
    // Each fuzz body gets its own random generator, so that its inputs do not depend on the order in which the bodies
    // run.
    let queue: Vec<_> = BODIES.iter().map(|body| (body, random.fork())).collect();
    let queue = Mutex::new(queue);
    let results = Mutex::new(Vec::new());
    std::thread::scope(|scope| {
        for _ in 0..std::thread::available_parallelism().map_or(1, usize::from) {
            scope.spawn(|| {
                loop {
                    let Some((body, mut random)) = queue.lock().unwrap().pop() else { return };
                    let result = fuzz(body, executions, &mut random);
                    results.lock().unwrap().push((body.name, result));
                }
            });
        }
    });
    let mut results = results.into_inner().unwrap();
    results.sort_by_key(|(name, _)| *name);
    let mut total = 0;
    for (name, result) in &results {
        let Fuzzed { executions, accepted, seconds } =
            result.as_ref().unwrap_or_else(|error| panic!("{error}"));
        println!("{name:<20} {executions:>9} executions  {accepted:>9} accepted  {seconds:>6.1} s");
        assert!(accepted < executions, "{name} should refuse at least one input");
        total += executions;
    }
    println!("{:<20} {total:>9} executions of {} bodies", "all", results.len());
    assert_eq!(results.len(), BODIES.len());
}

#[test]
fn the_driver_finds_planted_bugs() {
    fn seeds() -> Vec<Vec<u8>> {
        vec![b"length 0004 ....".to_vec()]
    }
    let body = |run| Body { name: "planted", run, seeds };
    let found = |run| fuzz(&body(run), 2_000, &mut Random::new(1)).map(|_| ()).unwrap_err();
    let panics = found(|input| input.first() == Some(&b'l') && input[11] != 0);
    assert!(panics.starts_with("planted panics on 6c"), "{panics}");
    let second = found(|input| {
        assert!(input.len() != 17, "a non-canonical encoding was accepted");
        true
    });
    assert!(second.starts_with("planted panics on "), "{second}");
    assert!(found(|_| false).starts_with("planted refuses its seed"));
}

#[test]
fn every_body_has_a_cargo_fuzz_target() {
    let refusal = named("").map(|body| body.name).unwrap_err();
    for body in BODIES {
        assert_eq!(named(body.name).map(|found| found.name), Ok(body.name));
        assert!(refusal.split([' ', ',']).any(|word| word == body.name), "{refusal}");
    }
}
