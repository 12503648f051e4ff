//! Programs of our own on Sawtooth's unmodified Python SDK.

use std::io::{BufRead as _, BufReader, Lines, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use ledger_types::processor::{ProcessorFailure, ProcessorVerdict, Processors as _};
use tests::load::signed;
use tests::wait::until;
use tests::{tools, workspace};
use txfamilies::UnsignedTransaction;

use super::common::{LONG, Port, address, fill};

/// A running part of `component_port.py`.
struct Program {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Program {
    fn start(port: &Port, arguments: &[&str]) -> Self {
        let mut command = Command::new(tools::installed("sawtooth-sdk/bin/python"));
        command.arg("-Bu").arg(workspace::root().join("tests/it/sawtooth/python/component_port.py"));
        command.arg(format!("tcp://{}", port.address)).args(arguments);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        Self { lines: BufReader::new(child.stdout.take().unwrap()).lines(), child }
    }

    fn line(&mut self) -> String {
        self.lines.next().expect("the program has ended").unwrap()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_sdk_submits_waits_reads_and_subscribes() {
    let port = Port::open(&[]);
    assert_eq!(Program::start(&port, &["client"]).line(), "done");
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn a_subscriber_from_zeros_and_one_that_reads_nothing_get_every_block_once_and_in_order() {
    const BLOCKS: u32 = 200;
    let port = Port::open(&[("api.limits.write_timeout_ms", "100")]);
    let mut paused = Program::start(&port, &["paused"]);
    assert_eq!(paused.line(), "subscribed");
    let mut ids = vec![port.rest.head().id];
    let mut from_zeros = None;
    for number in 1..=BLOCKS {
        // Together they are more than the buffers of a socket hold.
        port.rest.commit(&signed(&[fill(number, 64 * 1024)]));
        ids.push(port.rest.head().id);
        if number == BLOCKS / 2 {
            from_zeros = Some(Program::start(&port, &["from_zeros"]));
        }
    }
    paused.child.stdin.as_mut().unwrap().write_all(b"\n").unwrap();
    for (mut program, first) in [(from_zeros.unwrap(), 0), (paused, 1)] {
        for (height, id) in ids.iter().enumerate().skip(first) {
            assert_eq!(program.line(), format!("{height} {id}"));
        }
    }
}

fn jar(payload: &str) -> UnsignedTransaction {
    UnsignedTransaction::new("jar", "1.0", &[address(1), address(2)], payload.into())
}

fn processor(port: &Port, style: &str) -> Program {
    let program = Program::start(port, &["processor", style]);
    await_serves(port, true);
    program
}

fn await_serves(port: &Port, expected: bool) {
    let serves = || port.node.processors().serves("jar", "1.0");
    until("the processor comes or goes", serves, |it| *it == expected);
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn a_processor_of_the_sdk_uses_its_context_and_gives_verdicts() {
    let port = Port::open(&[]);
    for style in ["EXPANDED", "RAW"] {
        let program = processor(&port, style);
        let ask = |payload| port.ask(&jar(payload), LONG).join().unwrap();
        let baked = ask("bake");
        assert_eq!(baked.outcome, Ok(ProcessorVerdict::Valid));
        assert!(baked.context.state().iter().eq([(&address(1), &"oat".into())]));
        assert_eq!(baked.context.receipt_data(), ["receipt"]);
        let event = &baked.context.events()[0];
        assert_eq!((event.event_type.as_str(), &event.data[..]), ("jar/baked", &b"data"[..]));
        assert_eq!(event.attributes, [("kind".to_owned(), "oat".to_owned())]);
        assert_eq!(ask("eat").outcome, Ok(ProcessorVerdict::Invalid("the jar is empty".to_owned())));
        assert_eq!(ask("burn").outcome, Err(ProcessorFailure::Internal("the oven is on fire".to_owned())));
        let stolen = ask("steal").outcome;
        assert!(
            matches!(&stolen, Ok(ProcessorVerdict::Invalid(text)) if text.contains("unauthorized")),
            "{stolen:?}"
        );
        drop(program);
        await_serves(&port, false);
    }
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn silent_processors_are_disconnected_and_only_the_live_one_returns() {
    let port = Port::open(&[]);
    let registry = port.node.processors();
    let programs = ["crash", "hang"].map(|payload| {
        let program = processor(&port, "EXPANDED");
        let asked = port.ask(&jar(payload), Duration::from_millis(300)).join().unwrap();
        assert_eq!(asked.outcome, Err(ProcessorFailure::Silent));
        program
    });
    assert_eq!(registry.registrations()[0].connections, 2);
    until("both are disconnected", || registry.registrations(), Vec::is_empty);
    let [_crashed, mut hanging] = programs;
    hanging.child.stdin.as_mut().unwrap().write_all(b"\n").unwrap();
    await_serves(&port, true);
    assert_eq!(port.ask(&jar("bake"), LONG).join().unwrap().outcome, Ok(ProcessorVerdict::Valid));
    assert_eq!(registry.registrations()[0].connections, 1);
}
