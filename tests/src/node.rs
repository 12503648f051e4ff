//! A `dgt` process with its own folder. Tests synchronize with the process by waiting for a line of output or for its
//! exit.

use std::ffi::{OsStr, OsString};
use std::io::{BufRead as _, BufReader, Read};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use data_encoding::HEXLOWER;
use ledger::store::FileName;
use ledger_types::signature::Curve;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::binary::{self, Ran, run};
use crate::client::Client;
use crate::user::User;

/// How long a process may produce no output before a test fails.
const PATIENCE: Duration = Duration::from_secs(120);
/// The last line of the startup banner, printed once the node is ready to serve requests.
const SERVING: &str = "Ctrl-C stops the node.";
const KNOWN_NETWORKS: &str = ".dgt/known_networks";

/// A node's folder, removed after the test.
#[derive(Clone)]
pub struct Home {
    folder: Arc<TempDir>,
    place: PathBuf,
    /// Whether the user accepts the network of each node that the test starts, as if with `--network-id`.
    confirms_networks: bool,
}

impl Default for Home {
    fn default() -> Self {
        Self::new()
    }
}

impl Home {
    /// Creates a test's folder that has only the user's default key.
    pub fn new() -> Self {
        Self::within(&folder(), "c1/dgt1")
    }

    /// Creates an empty folder, for a user who has never run `dgt`. The tests do nothing for this user: only `dgt` makes
    /// the default key, and a network that takes the place of another is not accepted.
    pub fn of_newcomer(place: &str) -> Self {
        Self { folder: folder(), place: place.into(), confirms_networks: false }
    }

    /// Returns a home in the subfolder `place` of `folder`. Several nodes can share `folder`. The user gets a default
    /// key, as from a first start.
    pub fn within(folder: &Arc<TempDir>, place: impl AsRef<Path>) -> Self {
        provide_default_key(folder.path());
        Self { folder: folder.clone(), place: place.as_ref().to_owned(), confirms_networks: true }
    }

    /// The folder of another node, in the same test folder.
    #[must_use]
    pub fn beside(&self, place: &str) -> Self {
        Self { place: place.into(), ..self.clone() }
    }

    /// Makes the user's commands forget for which networks they have signed, as if the user had confirmed a new id with
    /// `--network-id`. [`Start`] does that by itself, if a node's port has led to another network before.
    pub fn forget_networks(&self) {
        let _ = std::fs::remove_file(self.scratch(KNOWN_NETWORKS));
    }

    fn confirm_network(&self, url: &str, greeting: &[String]) {
        let id = greeting.iter().find_map(|line| line.trim().strip_prefix("network "));
        let (Some(id), Some((_, port))) = (id, url.rsplit_once(':')) else { return };
        let known = std::fs::read_to_string(self.scratch(KNOWN_NETWORKS)).unwrap_or_default();
        let is_outdated = |line: &str| line.contains(&format!(":{port} ")) && !line.ends_with(id.trim());
        if self.confirms_networks && known.lines().any(is_outdated) {
            self.forget_networks();
        }
    }

    /// The folder to pass as `--home`.
    pub fn path(&self) -> PathBuf {
        self.folder.path().join(&self.place)
    }

    /// The folder that holds the four stores.
    pub fn data(&self) -> PathBuf {
        self.path().join("data")
    }

    /// The sorted names in the data folder, without the daily totals of usage, which are no part of the ledger.
    pub fn ledger_names(&self) -> Vec<String> {
        names(&self.data()).into_iter().filter(|name| name != "usage").collect()
    }

    /// The path of the store file `name`.
    pub fn file(&self, name: &str) -> PathBuf {
        self.data().join(name)
    }

    /// Adds a setting that `etc/dgt.toml` does not have yet. `value` is TOML.
    pub fn configure(&self, name: &str, value: impl std::fmt::Display) {
        let folder = self.path().join("etc");
        std::fs::create_dir_all(&folder).expect("cannot create the folder");
        let settings = std::fs::read_to_string(folder.join("dgt.toml")).unwrap_or_default();
        let (table, key) = name.split_once('.').expect("a setting's name has a dot");
        let settings = match settings.split_once(&format!("\n[{table}]\n")) {
            Some((before, after)) => format!("{before}\n[{table}]\n{key} = {value}\n{after}"),
            None => format!("{name} = {value}\n{settings}"),
        };
        std::fs::write(folder.join("dgt.toml"), settings).expect("writing the settings");
    }

    /// A path for the test's own scratch files.
    pub fn scratch(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// A `dgt` command whose `HOME` and working directory are the test's folder.
    pub fn command(&self) -> Command {
        self.at_home(binary::dgt())
    }

    /// Like [`Self::command`], for any program.
    pub fn at_home(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.env("HOME", self.folder.path()).current_dir(self.folder.path());
        // `dgt` would take the tests' variables for mistyped settings, and a developer's `DGT_HOME` for its folder.
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"DGT_"))
        {
            command.env_remove(name);
        }
        command
    }

    /// Runs `dgt` without a shell, for arguments that one would change.
    pub fn dgt<A: AsRef<OsStr>>(&self, arguments: impl IntoIterator<Item = A>) -> Ran {
        run(self.command().args(arguments))
    }

    /// A user who has not said which node to ask.
    pub fn user(&self) -> User {
        User::at(self)
    }

    /// Runs `dgt WORDS` with this folder as `--home`.
    pub fn on_folder(&self, words: &str) -> Ran {
        self.user().run(&format!("dgt {words} --home '{}'", self.path().display()))
    }

    /// Like [`Self::on_folder`], for an operator who accepts the relaunches in the folder's network file.
    pub fn on_relaunched_folder(&self, words: &str) -> Ran {
        self.on_folder(&format!("{words} {}", crate::epochs::accept_unvoted(self)))
    }

    /// Starts a node in this folder.
    pub fn start(&self) -> Node {
        Start::new(self).serve()
    }

    /// Starts a node that is expected to refuse to run, and returns its standard error.
    pub fn refusal(&self) -> String {
        Start::new(self).refusal()
    }

    /// Runs `dgt digest` on a stopped node. Returns the digests of the four stores, in the order of
    /// [`crate::lmdb::FILES`].
    pub fn digests(&self) -> [String; 4] {
        let printed = self.dgt([OsStr::new("digest"), self.data().as_os_str()]).ok();
        let digests = printed.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned);
        digests.take(4).collect::<Vec<_>>().try_into().expect("four digests")
    }
}

/// The command that starts a node.
pub struct Start {
    command: Command,
    home: Home,
}

impl Start {
    /// Runs `dgt start` with an API port chosen by the system.
    pub fn new(home: &Home) -> Self {
        Self::under(home, &[])
    }

    /// Like [`Self::new`], but runs the node under a wrapper program such as strace.
    pub fn under(home: &Home, wrapper: &[OsString]) -> Self {
        Self::command(home, wrapper, &["--api", "127.0.0.1:0"])
    }

    /// Runs `dgt start` without overriding the addresses in the node's settings. `wrapper` may be empty.
    pub fn as_settled(home: &Home, wrapper: &[OsString]) -> Self {
        Self::command(home, wrapper, &[])
    }

    fn command(home: &Home, wrapper: &[OsString], arguments: &[&str]) -> Self {
        let mut command = match wrapper.split_first() {
            None => home.command(),
            Some((program, words)) => {
                let mut command = home.at_home(program);
                command.args(words).arg(binary::dgt());
                command
            }
        };
        command.arg("start").args(arguments).arg("--home").arg(home.path());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        Self { command, home: home.clone() }
    }

    #[must_use]
    pub fn arg(mut self, argument: impl AsRef<OsStr>) -> Self {
        self.command.arg(argument);
        self
    }

    /// Adds `--set` for each `KEY=VALUE`.
    #[must_use]
    pub fn set(self, settings: &[&str]) -> Self {
        settings.iter().fold(self, |start, setting| start.arg("--set").arg(setting))
    }

    /// Starts the process, but does not wait for it to serve requests.
    pub fn spawn(mut self) -> Process {
        let mut child = self.command.spawn().unwrap_or_else(|error| panic!("{:?}: {error}", self.command));
        let stdout = lines(child.stdout.take().expect("invariant: the stream is piped"));
        let stderr = lines(child.stderr.take().expect("invariant: the stream is piped"));
        Process { child, stdout, stderr, seen: String::new(), home: self.home }
    }

    /// Starts a node and waits until it serves requests.
    pub fn serve(self) -> Node {
        self.spawn().serving().unwrap_or_else(|ended| panic!("the node did not start: {ended:?}"))
    }

    /// Starts a node that is expected to refuse to run, and returns its standard error.
    pub fn refusal(self) -> String {
        match self.spawn().serving() {
            Ok(node) => panic!("the node should have refused to start: {:?}", node.greeting()),
            Err(ended) => ended.failed(1),
        }
    }
}

/// A node process that may still be starting up.
pub struct Process {
    child: Child,
    stdout: Receiver<String>,
    stderr: Receiver<String>,
    /// The lines of standard error already consumed by [`Self::await_warning`].
    seen: String,
    home: Home,
}

impl Process {
    /// Waits until the node serves requests.
    ///
    /// # Errors
    /// Returns the output and exit code if the process exits before it serves requests.
    pub fn serving(mut self) -> Result<Node, Ran> {
        let mut greeting = Vec::new();
        loop {
            match self.stdout.recv_timeout(PATIENCE) {
                Ok(line) if line == SERVING => break,
                Ok(line) => greeting.push(line),
                Err(RecvTimeoutError::Disconnected) => return Err(self.ended(greeting.join("\n"))),
                Err(RecvTimeoutError::Timeout) => {
                    let _ = self.child.kill();
                    panic!("no output from the node for {PATIENCE:?}: {:?}", self.ended(greeting.join("\n")));
                }
            }
        }
        let url = greeting.iter().find_map(|line| line.trim().strip_prefix("API"));
        let url = url.unwrap_or_else(|| panic!("no API address in {greeting:?}")).trim().to_owned();
        self.home.confirm_network(&url, &greeting);
        let pid = std::fs::read_to_string(self.home.file("node.lock")).expect("reading the node's lock file");
        let pid =
            pid.trim().parse().ok().and_then(Pid::from_raw).expect("node.lock should contain a process id");
        Ok(Node { client: Client::new(&url), process: self, greeting, pid })
    }

    /// Waits for a line of standard error that contains `words`.
    pub fn await_warning(&mut self, words: &str) {
        loop {
            let line = self.stderr.recv_timeout(PATIENCE);
            let line = line.unwrap_or_else(|_| panic!("no {words:?} in standard error: {}", self.seen));
            self.seen += &format!("{line}\n");
            if line.contains(words) {
                return;
            }
        }
    }

    /// Kills the process with `kill -9`.
    pub fn kill(mut self) {
        self.child.kill().expect("cannot kill the process");
        self.ended(String::new());
    }

    /// Waits until standard output and standard error are closed and the process has exited.
    fn ended(&mut self, mut stdout: String) -> Ran {
        let mut stderr = std::mem::take(&mut self.seen);
        for (lines, text) in [(&self.stdout, &mut stdout), (&self.stderr, &mut stderr)] {
            loop {
                match lines.recv_timeout(PATIENCE) {
                    Ok(line) => *text += &format!("{line}\n"),
                    Err(RecvTimeoutError::Disconnected) => break,
                    Err(RecvTimeoutError::Timeout) => panic!("the process did not exit: {text}"),
                }
            }
        }
        let status = self.child.wait().expect("waiting for the process");
        Ran { code: status.code(), stdout, stderr }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A node that serves requests. Its process is killed on drop.
pub struct Node {
    process: Process,
    greeting: Vec<String>,
    client: Client,
    pid: Pid,
}

impl Node {
    pub fn home(&self) -> &Home {
        &self.process.home
    }

    /// A user whose commands go to this node.
    pub fn user(&self) -> User {
        self.home().user().asking(&self.client)
    }

    /// A [user](Self::user) who also has this node's folder, with its admin key and its token.
    pub fn operator(&self) -> User {
        self.user().with("DGT_HOME", self.home().path())
    }

    /// See [`Process::await_warning`].
    pub fn await_warning(&mut self, words: &str) {
        self.process.await_warning(words);
    }

    /// The lines that the node printed at startup.
    pub fn greeting(&self) -> &[String] {
        &self.greeting
    }

    pub fn client(&self) -> &Client {
        &self.client
    }

    pub fn pid(&self) -> i32 {
        self.pid.as_raw_nonzero().get()
    }

    /// Stops the node with SIGTERM, asserts exit code 0 and returns its standard error.
    pub fn stop(self) -> String {
        self.stop_by(Signal::TERM)
    }

    /// Stops the node with a signal, asserts exit code 0 and returns its standard error.
    pub fn stop_by(mut self, signal: Signal) -> String {
        self.signal(signal);
        let ended = self.process.ended(String::new());
        assert_eq!(ended.code, Some(0), "{ended:?}");
        ended.stderr
    }

    /// Stops the node with SIGTERM and returns its output, whatever the exit code is.
    pub fn terminate(self) -> Ran {
        self.signal(Signal::TERM);
        self.await_end()
    }

    /// Waits for the node to exit on its own, then returns the node's output.
    pub fn await_end(mut self) -> Ran {
        self.process.ended(String::new())
    }

    pub fn signal(&self, signal: Signal) {
        kill_process(self.pid, signal).expect("cannot send the signal");
    }

    /// Kills the node with `kill -9` and returns its standard error.
    pub fn kill(mut self) -> String {
        self.signal(Signal::KILL);
        self.process.ended(String::new()).stderr
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        // Kill the node by its own process id: if it runs under a tracer, killing the tracer would not end it.
        if matches!(self.process.child.try_wait(), Ok(None)) {
            let _ = kill_process(self.pid, Signal::KILL);
        }
    }
}

/// Creates an empty folder, removed after the test.
pub fn folder() -> Arc<TempDir> {
    Arc::new(TempDir::with_prefix("dgt-").expect("cannot create a temporary folder"))
}

/// Writes `.dgt/keys/default.priv` and its `.pub` file, unless the folder has had keys.
fn provide_default_key(folder: &Path) {
    let keys = folder.join(".dgt/keys");
    if keys.exists() || std::fs::create_dir_all(&keys).is_err() {
        return;
    }
    let key = dgt_client::new_key(Curve::Ed25519).expect("making a key");
    let private = keys.join("default.priv");
    std::fs::write(&private, HEXLOWER.encode(key.secret_bytes()) + "\n").expect("writing the key");
    std::fs::set_permissions(&private, std::fs::Permissions::from_mode(0o600)).expect("protecting the key");
    std::fs::write(keys.join("default.pub"), format!("{}\n", key.public_key())).expect("writing the key");
}

/// The names in a folder, sorted.
pub fn names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).unwrap();
    let mut names: Vec<_> = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Reads the lines of a stream on a separate thread, so that the process never blocks on a full pipe.
fn lines(stream: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        for line in BufReader::new(stream).split(b'\n').map_while(Result::ok) {
            if sender.send(String::from_utf8_lossy(&line).into_owned()).is_err() {
                break;
            }
        }
    });
    receiver
}

/// Copies the stores into a folder, replacing any stores that are already there.
pub fn copy_files(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("creating the folder");
    let [names, old] = [from, to].map(|folder| FileName::all_in(folder).expect("listing the folder"));
    for name in old.iter().filter(|name| !names.contains(name)) {
        name.remove_from(to).expect("removing a file that the source folder lacks");
    }
    for name in names {
        std::fs::copy(name.path_in(from), name.path_in(to))
            .unwrap_or_else(|error| panic!("copying {name}: {error}"));
    }
}
