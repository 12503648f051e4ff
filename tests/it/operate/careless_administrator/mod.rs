//! A careless administrator does to real nodes whatever the manual offers, in any order, while a client writes.
//!
//! A [`step`] is data. [`draw`] chooses steps from a seed, [`rules`] leaves out those that the manual forbids, and
//! [`player`] performs the others on a [`fleet`] of [`machine`]s. After each step come the [`checks`], and a fleet that
//! is in trouble is mended by following the nodes' [`advice`].
//!
//! The [`outfit`] switches a network's features on. [`copies`], [`recipes`], [`deals`], [`board`], [`owners`],
//! [`history`] and [`replica`] have the steps of one subject each.
//!
//! After every step, there is no fork and no double vote, and nothing COMMITTED is gone unless all members went back
//! together. Each node either commits a write or says why not. If `dgt healthcheck --spare` succeeds on a node, the
//! others commit while that node is suspended. Each ready node can read every current private value that a ready node
//! has had, and no file in its `data` has a value that it has purged. Each running node accepts its client's token, and
//! with a login serves nobody without one.
//!
//! Every scenario ends with `mend`, which starts all members and follows their advice until each one votes. Advice that
//! does not help fails the test, and so does an error whose advice the administrator does not know.
//!
//! To add a step, add a variant to [`step::Action`], follow the compiler, and give it a chore in [`draw`].

mod advice;
mod board;
mod checks;
mod copies;
mod deals;
mod draw;
mod fleet;
mod history;
mod machine;
mod outfit;
mod owners;
mod player;
mod recipes;
mod replica;
mod rules;
mod step;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use player::Player;
use step::Scenario;
use tests::measure::number_from_env;
use tests::random::Random;
use tests::workspace;

/// After this many random steps a new network begins, so that a failure is short enough to shrink by hand.
const STEPS_PER_NETWORK: usize = 40;
/// A random run of this length also draws the features whose troubles take long to show.
const LONG_SECONDS: u64 = 120;

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn pruning_and_snapshots_do_no_harm() {
        play_all(&workspace::root().join("tests/vectors/administrator-long.txt"));
    }

    #[test]
    #[ignore = "needs the LMDB tools, root, openssl and ssh-agent"]
    fn stored_scenarios_do_no_harm() {
        let stored = || workspace::root().join("tests/vectors/administrator.txt");
        play_all(&std::env::var_os("DGT_ADMIN_SCENARIOS").map_or_else(stored, PathBuf::from));
    }

    #[test]
    #[ignore = "needs the LMDB tools, root, openssl and ssh-agent"]
    fn random_steps_do_no_harm() {
        let seconds = number_from_env("DGT_ADMIN_SECONDS", 8);
        let end = Instant::now() + Duration::from_secs(seconds);
        let mut seeds = Random::from_env();
        while Instant::now() < end {
            let mut random = seeds.fork();
            let mut player = Player::found(draw::network(&mut random, seconds >= LONG_SECONDS));
            // On a busy machine, switching the features on may use up a short run's time.
            while player.played() == 0 || player.played() < STEPS_PER_NETWORK && Instant::now() < end {
                for step in draw::chore(&mut random, player.fleet()) {
                    // The rest of a chore makes sense without a forbidden step, too.
                    let _ = player.play(&step);
                }
            }
            player.finish();
        }
    }
}

fn play_all(file: &Path) {
    let mut scenarios = Scenario::parse_all(&std::fs::read_to_string(file).unwrap());
    if let Ok(name) = std::env::var("DGT_ADMIN_NAME") {
        scenarios.retain(|scenario| scenario.name == name);
    }
    assert!(!scenarios.is_empty(), "no scenario in {}", file.display());
    for mut scenario in scenarios {
        let steps = std::mem::take(&mut scenario.steps);
        let mut player = Player::found(scenario);
        for step in steps {
            player.play(&step).unwrap_or_else(|rule| panic!("`{step}` is not allowed here: {rule}"));
        }
        player.finish();
    }
}
