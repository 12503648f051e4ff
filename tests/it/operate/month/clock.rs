//! One wall clock for all processes of the month, which jumps while they run. It is a file that libfaketime reads.

use std::ffi::OsString;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use jiff::Timestamp;
use tests::tools;
use tests::user::User;

pub(super) struct Clock {
    file: PathBuf,
    variables: Vec<(&'static str, String)>,
    /// A `faketime` that owns the library's shared memory, and removes it at its end. The other processes only load the
    /// library: under `faketime` they would be children, and survive a kill.
    owner: Child,
}

impl Clock {
    pub(super) fn start(file: PathBuf, now: Timestamp) -> Self {
        let mut words = tools::at_another_time("+0");
        // Only this variant of the library may read the file from several threads.
        words.insert(words.len() - 2, "-m".into());
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).args(["sh", "-c", "printenv LD_PRELOAD FAKETIME_SHARED; exec cat"]);
        let mut owner = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut lines = BufReader::new(owner.stdout.take().unwrap()).lines();
        let mut variables =
            Vec::from(["LD_PRELOAD", "FAKETIME_SHARED"].map(|name| (name, lines.next().unwrap().unwrap())));
        variables.push(("FAKETIME_TIMESTAMP_FILE", file.display().to_string()));
        let switches = ["FAKETIME_NO_CACHE", "FAKETIME_DONT_FAKE_MONOTONIC", "NO_FAKE_STAT"];
        variables.extend(switches.map(|name| (name, "1".to_owned())));
        let clock = Self { file, variables, owner };
        clock.set(now);
        clock
    }

    pub(super) fn set(&self, now: Timestamp) {
        let new = self.file.with_extension("new");
        std::fs::write(&new, format!("{:+}\n", now.as_second() - Timestamp::now().as_second())).unwrap();
        std::fs::rename(new, &self.file).unwrap();
    }

    /// Gives a user's commands this clock.
    pub(super) fn equip(&self, user: User) -> User {
        self.variables.iter().fold(user, |user, (name, value)| user.with(name, value))
    }

    /// A command prefix that gives a program this clock.
    pub(super) fn wrapper(&self) -> Vec<OsString> {
        let assignments = self.variables.iter().map(|(name, value)| format!("{name}={value}").into());
        ["env".into()].into_iter().chain(assignments).collect()
    }
}

impl Drop for Clock {
    fn drop(&mut self) {
        // This closes the input of `cat`.
        let _ = self.owner.wait();
    }
}
