//! The home folders that a script's commands may have. Such a command names its key with `--key`.

use crate::binary::Ran;
use crate::user::User;
use crate::{node, tools};

const READ_ONLY: &str = "read-only-home";
/// Takes away root's right to write whatever the permissions are.
const OBEYING_PERMISSIONS: &str = "setpriv --inh-caps=-dac_override --bounding-set=-dac_override";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HomeFolder {
    Kept,
    ReadOnly,
    /// As in a container that is replaced for each run.
    New,
}

impl HomeFolder {
    /// Runs a single command with this home folder, in the user's working directory.
    pub fn run(self, user: &User, command: &str) -> Ran {
        match self {
            Self::Kept => user.run(command),
            Self::New => user.run(&format!("export HOME=$(mktemp -d \"$PWD/home-XXXXXX\")\n{command}")),
            Self::ReadOnly => run_read_only(user, command),
        }
    }
}

fn run_read_only(user: &User, command: &str) -> Ran {
    let mut wrapper = "";
    if rustix::process::geteuid().is_root() {
        tools::require("setpriv");
        wrapper = OBEYING_PERMISSIONS;
    }
    let ran =
        user.run(&format!("mkdir -p -m 555 {READ_ONLY}\nexport HOME=$PWD/{READ_ONLY}\n{wrapper} {command}"));
    assert!(node::names(&user.file(READ_ONLY)).is_empty(), "the home folder should be read-only");
    ran
}

/// Gives each command another kind of home folder than the one before, so that no retry can rely on what is stored there.
#[derive(Default)]
pub struct ChangingHomes {
    runs: usize,
}

impl ChangingHomes {
    /// See [`HomeFolder::run`].
    pub fn run(&mut self, user: &User, command: &str) -> Ran {
        let folders = [HomeFolder::Kept, HomeFolder::ReadOnly, HomeFolder::New];
        let folder = folders[self.runs % folders.len()];
        self.runs += 1;
        folder.run(user, command)
    }
}
