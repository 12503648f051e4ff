//! The main process of a PostgreSQL server, and the user that it runs as.

use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};
use std::thread::JoinHandle;

use rustix::process::{Pid, Signal, geteuid, kill_process};

use crate::binary::run;

/// PostgreSQL refuses to run as root, so tests running as root start it as this user. Debian's package creates the
/// user.
const SYSTEM_USER: &str = "postgres";

/// Builds a command that runs as the server's user. The process receives SIGQUIT when the thread that spawned it ends.
pub(super) fn server_command(program: &Path) -> Command {
    let mut command = Command::new("setpriv");
    if geteuid().is_root() {
        command.args(["--reuid", SYSTEM_USER, "--regid", SYSTEM_USER, "--clear-groups"]);
    }
    command.args(["--pdeathsig", "QUIT"]).arg(program);
    command.env_clear().env("PATH", "/usr/bin:/bin").current_dir("/").stdin(Stdio::null());
    command
}

pub(super) fn give_to_server(path: &Path) {
    if geteuid().is_root() {
        run(Command::new("chown").arg(SYSTEM_USER).arg(path)).ok();
    }
}

/// A running server process. Dropping this value shuts the server down immediately.
pub(super) struct Postmaster {
    pid: Pid,
    /// The thread that spawns the server and waits for it. The server receives SIGQUIT when its spawning thread ends,
    /// so a dedicated thread is needed for the server to outlive the caller's thread.
    parent: Option<JoinHandle<()>>,
}

impl Postmaster {
    pub(super) fn spawn(program: &Path, data: &Path, log: &Path) -> Self {
        let log = File::options().create(true).append(true).open(log).expect("opening the log");
        let mut command = server_command(program);
        command.arg("-D").arg(data).stdout(Stdio::null()).stderr(log);
        let (sender, receiver) = std::sync::mpsc::channel();
        let parent = std::thread::spawn(move || {
            let mut child = command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}"));
            let _ = sender.send(Pid::from_child(&child));
            let _ = child.wait();
        });
        Self {
            pid: receiver.recv().expect("the thread should send the server's process id"),
            parent: Some(parent),
        }
    }

    pub(super) fn is_running(&self) -> bool {
        self.parent.as_ref().is_some_and(|parent| !parent.is_finished())
    }

    /// Kills the postmaster and its children. They are killed one by one, because each has its own process group.
    pub(super) fn kill(mut self) {
        // Suspend the postmaster first. Otherwise it could respawn its children, or reap them and free their process
        // ids for reuse.
        kill_process(self.pid, Signal::STOP).expect("suspending the postmaster");
        for child in children(self.pid) {
            let _ = kill_process(child, Signal::KILL);
        }
        self.end(Signal::KILL);
    }

    fn end(&mut self, signal: Signal) {
        if self.is_running() {
            let _ = kill_process(self.pid, signal);
        }
        let _ = self.parent.take().map(JoinHandle::join);
    }
}

impl Drop for Postmaster {
    fn drop(&mut self) {
        self.end(Signal::QUIT);
    }
}

fn children(parent: Pid) -> impl Iterator<Item = Pid> {
    crate::process::children(parent.as_raw_pid()).filter_map(|stat| Pid::from_raw(stat.pid))
}
