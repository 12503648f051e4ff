//! A machine with little memory and a cloud disk, on which scripts run and are measured.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use rustix::process::{Pid, Signal, kill_process_group};
use tempfile::{NamedTempFile, TempDir};
use tests::aged::AgedNetwork;
use tests::control_group::{ControlGroup, DiskGroup, DiskUse, Limits};
use tests::measure::Figures;
use tests::node::Home;
use tests::user::User;

const POLL: Duration = Duration::from_millis(10);
/// The last line that a node prints when it has started.
const SERVING: &str = "Ctrl-C stops the node.";

/// What is measured, and under which limits.
pub(crate) struct Setup {
    pub(crate) network: AgedNetwork,
    pub(crate) program: PathBuf,
    pub(crate) memory_bytes: u64,
    pub(crate) patience: Duration,
}

impl Setup {
    pub(crate) fn home(&self) -> Home {
        self.network.homes().remove(0)
    }

    /// A temporary folder on the ledger's disk.
    pub(crate) fn scratch(&self) -> Result<TempDir> {
        Ok(TempDir::with_prefix_in("scratch-", self.network.folder())?)
    }

    /// Somebody whose commands work on this node's folder, outside of all limits.
    pub(crate) fn user(&self, home: &Path) -> User {
        Home::new().user().using(&self.program).with("DGT_HOME", home).with("NETWORK", self.network.folder())
    }
}

pub(crate) struct Machine {
    pub(crate) disk: DiskGroup,
    pub(crate) user: User,
    patience: Duration,
}

impl Machine {
    /// A machine for the node in `home`. Its disk is fast until [`Self::make_cold`].
    pub(crate) fn new(setup: &Setup, home: &Path) -> Self {
        let group = ControlGroup::new(Limits { memory_bytes: setup.memory_bytes, processors: None });
        let disk = DiskGroup::new(group, setup.network.folder());
        let user = setup.user(home).under(disk.group.wrapper());
        Self { disk, user, patience: setup.patience }
    }

    /// Drops the files in a folder from the page cache, and limits the disk.
    pub(crate) fn make_cold(&self, folder: &Path) {
        let evict = "-type f -exec sync {} + -exec dd if={} iflag=nocache count=0 status=none ';'";
        Home::new().user().ok(&format!("find {folder:?} {evict}"));
        self.disk.group.evict_files();
        self.disk.limit_like_cloud_disk();
    }

    pub(crate) fn stopwatch(&self) -> Stopwatch<'_> {
        Stopwatch { disk: &self.disk, began: Instant::now(), before: self.disk.used() }
    }

    pub(crate) fn spawn(&self, script: &str) -> Result<Script> {
        Script::spawn(&self.user, script, self.patience)
    }

    /// Measures a script on this machine, until its end.
    pub(crate) fn measure(&self, script: &str) -> Result<Figures> {
        self.measure_beside(&self.user, script)
    }

    /// Measures this machine while a script runs as `user`, who may be on another.
    pub(crate) fn measure_beside(&self, user: &User, script: &str) -> Result<Figures> {
        let stopwatch = self.stopwatch();
        let is_finished = Script::spawn(user, script, self.patience)?.await_end()?;
        Ok(stopwatch.figures(is_finished))
    }
}

pub(crate) struct Stopwatch<'a> {
    disk: &'a DiskGroup,
    began: Instant,
    before: DiskUse,
}

impl Stopwatch<'_> {
    pub(crate) fn used(&self) -> DiskUse {
        self.disk.used().since(self.before)
    }

    pub(crate) fn figures(&self, is_finished: bool) -> Figures {
        let used = self.used();
        let mut figures = Figures::from([
            ("seconds", self.began.elapsed().as_secs_f64()),
            ("requests", used.requests as f64),
            ("read_mb", used.read_bytes as f64 / 1e6),
            ("written_mb", used.written_bytes as f64 / 1e6),
        ]);
        if !is_finished {
            figures.add("unfinished", 1.0);
        }
        figures
    }
}

/// A running script. Dropping it ends all its processes.
pub(crate) struct Script {
    shell: Child,
    output: NamedTempFile,
    deadline: Instant,
}

impl Script {
    pub(crate) fn spawn(user: &User, script: &str, patience: Duration) -> Result<Self> {
        let output = NamedTempFile::with_prefix("dgt-aged-")?;
        let mut command = user.command(script);
        command.stdout(output.as_file().try_clone()?).stderr(output.as_file().try_clone()?);
        Ok(Self { shell: command.process_group(0).spawn()?, output, deadline: Instant::now() + patience })
    }

    pub(crate) fn output(&self) -> Result<String> {
        Ok(fs::read_to_string(&self.output)?)
    }

    /// Returns `false` if the patience ends first, like the other methods that wait.
    pub(crate) fn await_end(&mut self) -> Result<bool> {
        self.wait_until(|script| Ok(script.shell.try_wait()?.is_some_and(|status| status.success())))
    }

    pub(crate) fn await_serving(&mut self) -> Result<bool> {
        self.wait_until(|script| Ok(script.output()?.contains(SERVING)))
    }

    pub(crate) fn wait_until(&mut self, mut is_done: impl FnMut(&mut Self) -> Result<bool>) -> Result<bool> {
        loop {
            let ended = self.shell.try_wait()?;
            if is_done(self)? {
                return Ok(true);
            }
            if let Some(status) = ended {
                bail!("a script ended with {status}: {}", self.output()?);
            }
            if Instant::now() > self.deadline {
                println!("  unfinished: {}", self.output()?.lines().last().unwrap_or_default());
                return Ok(false);
            }
            std::thread::sleep(POLL);
        }
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        if matches!(self.shell.try_wait(), Ok(None)) {
            let _ = kill_process_group(Pid::from_child(&self.shell), Signal::TERM);
            let _ = self.shell.wait();
        }
    }
}
