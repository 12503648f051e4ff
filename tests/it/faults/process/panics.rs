//! A panic in any thread must stop the whole process gracefully. Otherwise the node would look healthy but commit
//! nothing.

use std::time::{Duration, Instant};

use tests::binary::Ran;
use tests::load::batch;
use tests::node::{Home, Node, Start};

use crate::faults::process::shim;

/// `STOPPING` is the node's own deadline for stopping after a fault. `SLOWNESS` is the extra time allowed for a busy
/// machine.
const STOPPING: Duration = Duration::from_secs(20);
const SLOWNESS: Duration = Duration::from_secs(40);

/// Starts a node with the shim. The environment variables in `variables` name the thread that will panic when
/// [`trigger_panic`] is called, and optionally a thread that will hang.
fn start(home: &Home, variables: &[(&str, &str)]) -> Node {
    let trigger = home.scratch("trigger");
    let trigger = [("SHIM_TRIGGER", trigger.to_str().unwrap())];
    Start::under(home, &shim::with(home, &[variables, &trigger].concat())).serve()
}

/// Triggers the panic and submits batches until the node stops responding. Returns the node's exit code and output.
fn trigger_panic(home: &Home, node: Node) -> Ran {
    std::fs::write(home.scratch("trigger"), "").unwrap();
    (0..).find(|number| node.client().try_submit(&[batch(&format!("b{number}"))]).is_err());
    node.await_end()
}

#[test]
#[ignore = "slow"]
fn a_panic_in_any_thread_stops_the_process_and_names_the_thread() {
    let home = Home::new();
    home.start().client().commit(&batch("a"));
    for thread in ["consensus", "execute", "commit", "verify-0", "admit"] {
        let node = start(&home, &[("SHIM_PANICS", thread)]);
        let ended = trigger_panic(&home, node);
        assert_eq!(ended.code, Some(1), "{thread}: {ended:?}");
        let last = ended.stderr.lines().last().unwrap();
        assert!(last.starts_with(&format!("error: the thread {thread} panicked: ")), "{thread}: {ended:?}");
        assert!(!home.file("node.lock").exists(), "{thread}: the stores were not closed cleanly");
        std::fs::remove_file(home.scratch("trigger")).unwrap();
    }
    let node = home.start();
    assert!(node.client().head().height >= 1);
    node.client().commit(&batch("c"));
    node.stop();
}

#[test]
#[ignore = "slow"]
fn a_panic_during_verification_affects_only_that_batch() {
    let home = Home::new();
    // The shim triggers the panic on a clock read. Verification threads read the clock before each job and again during
    // it, so the second read falls inside the job.
    let node = start(&home, &[("SHIM_PANICS", "verify-"), ("SHIM_CALL", "2")]);
    std::fs::write(home.scratch("trigger"), "").unwrap();
    let client = node.client().within(SLOWNESS);
    let mut panics = 0;
    for number in 0.. {
        match client.try_submit(&[batch(&format!("b{number}"))]).unwrap().status {
            202 => {}
            503 => panics += 1,
            other => panic!("{other}"),
        }
        // Stop once every verification thread has panicked.
        if panics == std::thread::available_parallelism().unwrap().get() {
            break;
        }
    }
    node.client().commit(&batch("a"));
    node.stop();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "timed"]
    fn the_process_stops_after_a_panic_even_if_another_thread_hangs() {
        let home = Home::new();
        let node = start(&home, &[("SHIM_PANICS", "consensus"), ("SHIM_HANGS", "commit")]);
        let begun = Instant::now();
        let ended = trigger_panic(&home, node);
        assert_eq!(ended.code, Some(1), "{ended:?}");
        assert!(ended.stderr.contains("the thread consensus panicked"), "{ended:?}");
        assert!(
            begun.elapsed() >= STOPPING,
            "a hung thread should delay the exit, but the node exited after only {:?}",
            begun.elapsed()
        );
        assert!(begun.elapsed() < STOPPING + SLOWNESS, "{:?}", begun.elapsed());
    }
}
