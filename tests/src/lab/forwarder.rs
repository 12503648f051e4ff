//! Runs `forwarder.c`. It is in C because it makes system calls that need `unsafe`, and must be fast in debug builds.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};

use super::Links;
use crate::binary::run;

/// How long a packet may wait for its uplink. One that would wait longer is dropped.
const BUFFER_MS: u32 = 200;

#[derive(Debug)]
pub(super) struct Forwarder(Child);

impl Forwarder {
    /// Each host is the name of its namespace and the number of its uplink.
    pub(super) fn start(links: Links, hosts: impl Iterator<Item = (String, usize)>) -> Self {
        let folder =
            tempfile::tempdir_in(crate::workspace::cache_dir()).expect("creating a temporary folder");
        let program = folder.path().join("forwarder");
        let source = crate::workspace::root().join("tests/src/lab/forwarder.c");
        run(Command::new("cc").args(["-Wall", "-Wextra", "-Werror", "-O2", "-o"]).arg(&program).arg(source))
            .ok();
        let numbers = [links.mbit, links.delay_ms, links.loss_percent, BUFFER_MS.into()];
        let mut command = Command::new(program);
        command.args(numbers.map(|number| number.to_string()));
        command.args(hosts.flat_map(|(namespace, uplink)| [namespace, uplink.to_string()]));
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut forwarder = Self(child.expect("starting the forwarder"));
        let stdout = forwarder.0.stdout.take().expect("invariant: the stream is piped");
        assert!(BufReader::new(stdout).lines().next().is_some(), "the forwarder did not start");
        forwarder
    }

    pub(super) fn set_rate(&self, host: usize, mbit: f64) {
        let mut input = self.0.stdin.as_ref().expect("invariant: the stream is piped");
        input.write_all(format!("{host} {mbit}\n").as_bytes()).expect("the forwarder should run");
    }
}

impl Drop for Forwarder {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
