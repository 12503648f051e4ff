//! Injects disk faults into a real `dgt` process, and simulates power losses.
//!
//! The preloaded library `shim.c` intercepts the process's file operations. It makes an operation fail if it matches a
//! [`Rule`], and records everything written to the node's files ([`recording`]). From a recording, [`disk`] derives
//! what the disk may contain after a power loss at any moment. [`outcome`] then checks whether a node can recover from
//! that disk state.

pub mod disk;
pub mod mount;
pub mod outcome;
pub mod recording;

use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use crate::binary::run;
use crate::node::Home;
use crate::workspace;

/// An operation on a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    Open,
    /// `pread`.
    Read,
    /// Mapping the file into memory.
    Map,
    /// A write that becomes durable with a later sync.
    Write,
    /// A write-through: a write to a descriptor opened with `O_DSYNC`, which returns once the data is on disk. LMDB
    /// commits a transaction by writing its meta page this way.
    Through,
    /// `fdatasync` or `fsync`.
    Sync,
}

/// How an operation fails.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// The disk reports an error (EIO).
    Broken,
    /// The disk is full (ENOSPC).
    Full,
    /// The user's quota is exhausted (EDQUOT).
    OverQuota,
    /// Only half of the bytes are written, as when the disk fills up during the write.
    Short,
    /// The process is killed before the operation.
    Kill,
    /// Mapped pages cannot be read. The rule's `skip` gives the number of the first unreadable page.
    Unreadable,
}

/// Makes an operation on a file fail.
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    file: &'static str,
    operation: Operation,
    action: Action,
    skip: u32,
    count: u32,
}

impl Rule {
    /// Creates a rule that makes `operation` on `file` fail every time.
    pub fn new(file: &'static str, operation: Operation, action: Action) -> Self {
        Self { file, operation, action, skip: 0, count: 0 }
    }

    pub fn file(&self) -> &'static str {
        self.file
    }

    /// Lets the first `skip` operations succeed.
    #[must_use]
    pub fn after(self, skip: u32) -> Self {
        Self { skip, ..self }
    }

    /// Makes the operation fail only once.
    #[must_use]
    pub fn once(self) -> Self {
        Self { count: 1, ..self }
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let operation = match self.operation {
            Operation::Open => "open",
            Operation::Read => "read",
            Operation::Map => "map",
            Operation::Write => "write",
            Operation::Through => "through",
            Operation::Sync => "sync",
        };
        let action = match self.action {
            Action::Broken => "EIO",
            Action::Full => "ENOSPC",
            Action::OverQuota => "EDQUOT",
            Action::Short => "SHORT",
            Action::Kill => "KILL",
            Action::Unreadable => "BUS",
        };
        write!(f, "{} {operation} {action} {} {}", self.file, self.skip, self.count)
    }
}

/// The faults injected into one node's disk. They can be changed while the node runs.
pub struct Faults {
    rules: PathBuf,
}

impl Faults {
    /// Creates the rules file for a node, initially without any faults.
    pub fn of(home: &Home) -> Self {
        let faults = Self { rules: home.scratch("fault-rules") };
        faults.set(&[]);
        faults
    }

    /// Replaces all rules.
    pub fn set(&self, rules: &[Rule]) {
        let text: String = rules.iter().map(|rule| format!("{rule}\n")).collect();
        // Replace the file instead of rewriting it: the shim reloads the rules when the inode changes.
        let new = self.rules.with_extension("new");
        std::fs::write(&new, text).expect("writing the rules");
        std::fs::rename(&new, &self.rules).expect("renaming the new rules file");
    }

    /// The command line that runs a program with these faults.
    pub fn wrapper(&self) -> Vec<OsString> {
        wrapper("SHIM_FAULT_RULES", &self.rules)
    }
}

/// The command line that runs a program and records its writes in the file `log`.
pub fn recorder(log: &Path) -> Vec<OsString> {
    wrapper("SHIM_FAULT_LOG", log)
}

fn wrapper(variable: &str, path: &Path) -> Vec<OsString> {
    let set = |name: &str, value: &Path| {
        let mut word = OsString::from(format!("{name}="));
        word.push(value);
        word
    };
    vec!["env".into(), set("LD_PRELOAD", shim()), set(variable, path)]
}

/// The shim library, compiled once per test process.
fn shim() -> &'static Path {
    static SHIM: OnceLock<PathBuf> = OnceLock::new();
    SHIM.get_or_init(|| {
        let _lock = workspace::lock("shim");
        let library = "dgt-faults.so";
        let new = "dgt-faults.new";
        let library = workspace::cache_dir().join(library);
        let new = workspace::cache_dir().join(new);
        let source = workspace::root().join("tests/src/faults/shim.c");
        let mut cc = Command::new("cc");
        cc.args(["-Wall", "-Wextra", "-Werror", "-O1", "-fPIC", "-shared", "-pthread", "-o"])
            .arg(&new)
            .arg(source);
        run(&mut cc).ok();
        // Replace the library with an atomic rename, because another process may be using the old one.
        std::fs::rename(&new, &library).expect("failed to rename the new shim library");
        library
    })
}
