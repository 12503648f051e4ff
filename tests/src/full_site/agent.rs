//! OpenSSH's agent, with a vote key. In its company's folder, the key is `vote_ssh` and the socket `agent/socket`.

use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use parking_lot::Mutex;

use super::{Company, Form};
use crate::docker::USER;
use crate::tools;
use crate::user::User;
use crate::wait::wait;

/// Where a container sees the folder with the socket. A mount of the socket itself would not survive the agent.
pub(super) const MOUNT: &str = "/agent";
const SOCKET: &str = "agent/socket";

pub struct Agent {
    form: Form,
    user: User,
    process: Mutex<Option<Child>>,
}

impl Agent {
    pub fn new(form: Form, user: &User) -> Self {
        tools::require("ssh-agent");
        Self { form, user: user.clone(), process: Mutex::default() }
    }

    /// Starts the agent anew, and gives it the key.
    pub fn start(&self) {
        self.stop();
        self.user.ok("mkdir -p agent");
        let socket = self.user.file(SOCKET);
        let mut command = Command::new("ssh-agent");
        command.args(["-D", "-a"]).arg(&socket).stdin(Stdio::null()).stdout(Stdio::null());
        if self.form == Form::Compose {
            // The agent serves only its own user and root.
            self.user.ok(&format!("chmod a+x .; chown {USER} agent"));
            command.uid(USER).gid(USER);
        }
        *self.process.lock() = Some(command.spawn().expect("starting ssh-agent"));
        wait("the agent listens", || UnixStream::connect(&socket).map_err(|error| error.to_string()));
        self.user.ok(&format!("SSH_AUTH_SOCK={SOCKET} ssh-add vote_ssh"));
    }

    /// Kills the agent with `kill -9`.
    pub fn stop(&self) {
        if let Some(mut process) = self.process.lock().take() {
            let _ = process.kill();
            let _ = process.wait();
            let _ = std::fs::remove_file(self.user.file(SOCKET));
        }
    }

    /// Makes the key, and names it in `node/keys/vote.priv`. So it is the vote key of the node that `dgt init` creates
    /// there.
    pub fn make_key(&self) {
        self.user.ok("ssh-keygen -q -t ed25519 -N '' -C vote -f vote_ssh");
        self.start();
        self.user.ok(&format!("dgt keygen vote --key-dir node/keys --agent {SOCKET}"));
    }

    /// Writes the socket's present path into the node's key file and bundle.
    pub(super) fn tell(&self, company: &Company) {
        let socket = match self.form {
            Form::Folders => self.user.file(SOCKET).display().to_string(),
            Form::Compose => format!("{MOUNT}/socket"),
        };
        self.user.ok(&format!(
            "echo agent $(cat node/keys/vote.pub) '{socket}' > node/keys/vote.priv
             dgt keys export {} --force --home node",
            company.bundle()
        ));
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        self.stop();
    }
}
