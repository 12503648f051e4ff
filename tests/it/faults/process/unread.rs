//! Tests that a node keeps running when nothing reads its output, as when a terminal is paused or a log collector
//! hangs.

use std::fs::File;
use std::io::{PipeReader, PipeWriter, Read as _, Write as _, pipe};
use std::net::TcpListener;
use std::os::fd::OwnedFd;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use rustix::fs::{OFlags, fcntl_getfl, fcntl_setfl};
use rustix::process::{Pid, Signal, kill_process};
use rustix::pty::{OpenptFlags, grantpt, ioctl_tiocgptpeer, openpt, unlockpt};
use tests::admin::own_authorization;
use tests::client::Client;
use tests::load::{batch, raw, signed};
use tests::node::Home;
use tests::user::assert_says;
use tests::wait::wait;
use txfamilies::settings::propose;

/// The shutdown timeout, long enough for a busy machine.
const STOP: Duration = Duration::from_secs(20);
/// Enough requests to overflow the node's queue of log lines.
const REQUESTS: usize = 1_200;
/// Ctrl-S, which pauses a terminal's output.
const PAUSE: &[u8] = b"\x13";

/// A node whose output is not read.
struct Unread {
    process: Child,
    client: Client,
    admin: String,
    home: Home,
}

impl Unread {
    fn start(home: &Home, output: &OwnedFd) -> Self {
        let listeners = [(); 2].map(|()| TcpListener::bind("127.0.0.1:0").unwrap());
        let [api, admin] = listeners.map(|listener| listener.local_addr().unwrap().to_string());
        let output = || Stdio::from(output.try_clone().unwrap());
        let mut command = home.command();
        command.args(["start", "--api", &api, "--admin", &admin, "--home"]).arg(home.path());
        let process = command.stdin(Stdio::null()).stdout(output()).stderr(output()).spawn().unwrap();
        let client = Client::new(&format!("http://{api}"));
        Self { process, client, admin: format!("http://{admin}/log"), home: home.clone() }
    }

    fn set_log_filter(&self, filter: &str) {
        ureq::put(&self.admin).header("Authorization", own_authorization(&self.home)).send(filter).unwrap();
    }

    /// Fills the node's log queue, and checks that the node commits a batch both before and after.
    fn check_progress(&self) {
        wait("the node responds", || self.client.try_get("/healthz").map_err(|error| error.to_string()));
        self.client.commit(&batch("before"));
        // Each change to the log level makes the node log a long line.
        let level = format!("debug,audit=info,{}=info", "x".repeat(1_000));
        (0..REQUESTS).for_each(|_| self.set_log_filter(&level));
        self.client.commit(&batch("after"));
        assert_eq!(self.client.head().height, 2);
    }

    fn stop(mut self) {
        let begun = Instant::now();
        let pid = Pid::from_child(&self.process);
        kill_process(pid, Signal::TERM).unwrap();
        let status = wait("the process ends", || {
            self.process.try_wait().map_err(|error| error.to_string())?.ok_or_else(|| "running".to_owned())
        });
        assert!(status.success(), "{status}");
        assert!(begun.elapsed() < STOP, "{:?}", begun.elapsed());
    }
}

impl Drop for Unread {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

fn full_pipe() -> (PipeReader, PipeWriter) {
    let (reader, mut writer) = pipe().unwrap();
    let flags = fcntl_getfl(&writer).unwrap();
    fcntl_setfl(&writer, flags | OFlags::NONBLOCK).unwrap();
    while writer.write(b"\n").is_ok() {}
    fcntl_setfl(&writer, flags).unwrap();
    (reader, writer)
}

#[test]
#[ignore = "slow"]
fn a_node_reports_how_many_log_lines_a_slow_reader_missed() {
    let home = Home::new();
    let (mut reader, writer) = full_pipe();
    let node = Unread::start(&home, &writer.into());
    node.check_progress();
    let read = std::thread::spawn(move || {
        let mut text = String::new();
        reader.read_to_string(&mut text).unwrap();
        text
    });
    node.client.commit(&batch("read"));
    node.stop();
    let text = read.join().unwrap();
    let (_, report) =
        text.split_once("log lines were dropped").expect("the log should report the dropped lines");
    let count = report.split_once("lines=").unwrap().1.split_whitespace().next().unwrap();
    assert!(count.parse::<u64>().unwrap() > 0, "{count}");
    assert!(report.contains("SIGTERM: stopping"), "logging did not resume");
}

#[test]
#[ignore = "slow"]
fn a_full_audit_log_refuses_audited_requests_but_not_governance() {
    let home = Home::new();
    let (mut reader, writer) = full_pipe();
    let node = Unread::start(&home, &writer.into());
    node.check_progress();
    let operator = home.user().asking(&node.client).with("DGT_HOME", home.path());
    operator.ok("dgt keygen teller --key-dir . && dgt member enrol teller.priv");
    let status = |path: &str| node.client.try_get(path).unwrap().status;
    assert_says(
        &node.client.try_get("/containers/notes/rows?private=true").unwrap().text,
        "audit log is full",
    );
    assert_eq!(status("/blocks"), 200);

    node.set_log_filter("info,audit=debug");
    assert_eq!(["/blocks", "/healthz", "/readyz", "/status"].map(status), [503, 200, 200, 200]);
    let lists = [signed(&[raw("dec", "1.0", "payment")]), signed(&[propose("app.flag", "1", "")])];
    assert_eq!(lists.map(|list| node.client.try_submit(&[list]).unwrap().status), [503, 202]);

    let list = |query: &str| status(&format!("/state?{query}"));
    let governed = ["address=000000", "address=00001d00", "address=00d001", "address=00d002"];
    assert_eq!(governed.map(list), [200; 4]);
    let exports = ["", "address=00", "address=c2939e", "address=c2939e&address=00d002"];
    assert_eq!(exports.map(list), [503; 4]);
    let removal = operator.run("dgt member remove teller");
    let is_removal = |line: &str| line.starts_with("removed ") && line.contains("/teller: ");
    assert!(removal.stdout.lines().any(is_removal), "{removal:?}");
    // The list of what the user leaves open is an audited read like any other.
    assert_says(&removal.failed(5), "audit log is full");

    let read = std::thread::spawn(move || reader.read_to_end(&mut Vec::new()).unwrap());
    tests::wait::until("the log has room again", || status("/blocks"), |status| *status == 200);
    node.stop();
    read.join().unwrap();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "timed"]
    fn a_node_keeps_running_in_a_paused_terminal() {
        let home = Home::new();
        let terminal = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC).unwrap();
        grantpt(&terminal).unwrap();
        unlockpt(&terminal).unwrap();
        let screen = ioctl_tiocgptpeer(&terminal, OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        let mut terminal = File::from(terminal);
        terminal.write_all(PAUSE).unwrap();
        let node = Unread::start(&home, &screen);
        node.check_progress();
        node.stop();
    }

    #[test]
    #[ignore = "timed"]
    fn a_node_keeps_running_when_its_output_pipe_is_never_read() {
        let home = Home::new();
        let (_reader, writer) = full_pipe();
        let node = Unread::start(&home, &writer.into());
        node.check_progress();
        node.stop();
    }
}
