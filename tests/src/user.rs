//! A person at a shell. Tests type commands as the manual shows them.

use std::cell::RefCell;
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::binary::{self, Ran, run};
use crate::client::Client;
use crate::node::Home;
use crate::wait::wait;

thread_local! {
    /// The commands of the manual that this test has read, each up to its first placeholder.
    static MANUAL_COMMANDS: RefCell<Vec<String>> = const { RefCell::new(Vec::new()) };
}

/// Notes that a code block comes from the manual, whose commands must run without a warning.
pub(crate) fn note_manual_block(block: &str) {
    for line in block.lines() {
        let line = line.trim().trim_start_matches("$ ");
        let fixed = line.split(|letter: char| letter.is_ascii_uppercase()).next().unwrap();
        let is_command =
            ["dgt ", "docker ", "kubectl ", "job "].iter().any(|program| fixed.contains(program));
        if is_command && fixed.split_whitespace().count() > 1 {
            MANUAL_COMMANDS.with_borrow_mut(|commands| commands.push(fixed.to_owned()));
        }
    }
}

/// A script that fails may explain itself with a warning, and `--strict=false` requests one.
#[track_caller]
fn assert_manual_has_no_warning(script: &str, ran: &Ran) {
    let is_from_manual = MANUAL_COMMANDS
        .with_borrow(|commands| commands.iter().any(|command| script.contains(command.as_str())));
    if !is_from_manual || ran.code != Some(0) || script.contains("--strict=false") {
        return;
    }
    // A transcript has both streams in one, with a control character between two commands.
    let mut lines = [&ran.stdout, &ran.stderr].into_iter().flat_map(|text| text.split(char::is_control));
    let warning = lines.find(|line| line.starts_with("warning:"));
    assert!(warning.is_none(), "a command of the manual prints {warning:?}:\n{script}");
}

/// Runs scripts in `bash`, which stops at the first command that fails. The test's folder is both `HOME` and the
/// working directory, so all users of one test share their files and keys.
#[derive(Clone)]
pub struct User {
    home: Home,
    /// The folders that come first on the `PATH`.
    programs: Vec<PathBuf>,
    /// `None` removes a variable.
    variables: Vec<(OsString, Option<OsString>)>,
    /// The command under which the shell runs. Empty if it runs directly.
    wrapper: Vec<OsString>,
}

impl User {
    pub fn at(home: &Home) -> Self {
        Self { home: home.clone(), programs: Vec::new(), variables: Vec::new(), wrapper: Vec::new() }
            .using(binary::dgt())
    }

    /// Sends the commands to this node, unless they have `--url`.
    #[must_use]
    pub fn asking(self, node: &Client) -> Self {
        self.with("DGT_API_URL", node.url())
    }

    /// Sets a variable.
    #[must_use]
    pub fn with(mut self, name: &str, value: impl AsRef<OsStr>) -> Self {
        self.variables.push((name.into(), Some(value.as_ref().to_owned())));
        self
    }

    /// Pins the network if the node is not on loopback, where commands sign only for a pinned one.
    #[must_use]
    pub fn pinning_if_remote(self, node: &Client, id: impl FnOnce() -> String) -> Self {
        if dgt_client::url::is_own_machine(node.url()) { self } else { self.with("DGT_NETWORK_ID", id()) }
    }

    /// The id in the user's `DGT_NETWORK_ID`.
    pub fn pinned_network(&self) -> Option<String> {
        let (_, id) = self.variables.iter().rfind(|(name, _)| name == "DGT_NETWORK_ID")?;
        Some(id.as_ref()?.to_string_lossy().into_owned())
    }

    /// Sets and removes the same variables as this command, but keeps the `PATH`.
    #[must_use]
    pub fn with_variables_of(mut self, command: &Command) -> Self {
        let variables = command.get_envs().filter(|(name, _)| *name != "PATH");
        self.variables.extend(variables.map(|(name, value)| (name.into(), value.map(Into::into))));
        self
    }

    /// Puts a folder first on the `PATH`.
    #[must_use]
    pub fn with_programs(mut self, folder: impl Into<PathBuf>) -> Self {
        self.programs.insert(0, folder.into());
        self
    }

    /// Lets `dgt` mean this program, such as a release.
    #[must_use]
    pub fn using(self, program: &Path) -> Self {
        self.with_programs(binary::folder_with(program))
    }

    /// Runs the shell under a wrapper command, such as `ip netns exec NAME`.
    #[must_use]
    pub fn under(self, wrapper: Vec<OsString>) -> Self {
        Self { wrapper, ..self }
    }

    /// The shell that would run the script. If that is a single command, the shell's process becomes that command, so
    /// a signal reaches it.
    pub fn command(&self, script: &str) -> Command {
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let path = self.programs.iter().cloned().chain(std::env::split_paths(&inherited));
        let words = [self.wrapper.as_slice(), &["bash".into()]].concat();
        let mut shell = self.home.at_home(&words[0]);
        shell.args(&words[1..]);
        shell.args(["-euo", "pipefail", "-c", script]).env("PATH", std::env::join_paths(path).unwrap());
        shell.env("no_proxy", "*");
        for (name, value) in &self.variables {
            match value {
                Some(value) => shell.env(name, value),
                None => shell.env_remove(name),
            };
        }
        shell
    }

    /// Panics if the script has a command from a page of the manual, and succeeds with a warning.
    #[track_caller]
    pub fn run(&self, script: &str) -> Ran {
        let ran = run(&mut self.command(script));
        assert_manual_has_no_warning(script, &ran);
        ran
    }

    /// Cleans up the test network in `net`. The kill prints a warning, which is no fault of the manual.
    pub fn kill_testnet(&self) {
        run(&mut self.command("dgt testnet down net --timeout 0"));
    }

    /// The standard output of a script that must succeed.
    #[track_caller]
    pub fn ok(&self, script: &str) -> String {
        let ran = self.run(script);
        assert_eq!(ran.code, Some(0), "{script}: {ran:?}");
        ran.stdout
    }

    /// The standard error of a script that must end with exit code 1.
    #[track_caller]
    pub fn fails(&self, script: &str) -> String {
        let ran = self.run(script);
        assert_eq!(ran.code, Some(1), "{script}: {ran:?}");
        ran.stderr
    }

    /// Asserts that a script ends with exit code 1, and that its standard error has these words.
    #[track_caller]
    pub fn refused(&self, script: &str, words: &str) {
        assert_says(&self.fails(script), words);
    }

    /// What a command prints with `-F json`.
    #[track_caller]
    pub fn json(&self, command: &str) -> Value {
        let printed = self.ok(&format!("{command} -F json"));
        serde_json::from_str(&printed).unwrap_or_else(|error| panic!("{command}: {error}: {printed}"))
    }

    /// Repeats a script until it succeeds and prints these words, and returns its standard output.
    pub fn wait_for(&self, script: &str, words: &str) -> String {
        wait(&format!("`{script}` says {words:?}"), || match self.run(script) {
            Ran { code: Some(0), stdout, .. } if stdout.contains(words) => Ok(stdout),
            ran => Err(format!("{ran:?}")),
        })
    }

    /// Runs a script at a terminal, at which the user has typed this. All output is in `stdout`.
    pub fn at_terminal(&self, script: &str, typed: &str) -> Ran {
        crate::tools::require("script");
        self.save("typed", typed);
        self.clone()
            .with("SCRIPT", script)
            .run("script --quiet --return --command \"$SCRIPT\" /dev/null < typed")
    }

    /// The path of a file in the working directory.
    pub fn file(&self, name: &str) -> PathBuf {
        self.home.scratch(name)
    }

    pub fn save(&self, name: &str, content: impl AsRef<[u8]>) {
        std::fs::write(self.file(name), content).unwrap_or_else(|error| panic!("{name}: {error}"));
    }

    /// Replaces the folder `to` with a copy of `from`.
    pub fn copy(&self, from: impl AsRef<Path>, to: impl AsRef<Path>) {
        let (from, to) = (from.as_ref(), to.as_ref());
        self.ok(&format!("rm -rf {to:?}; cp -a --sparse=always {from:?} {to:?}"));
    }

    /// The text of a file, without the white space around it.
    pub fn read(&self, name: &str) -> String {
        let text = std::fs::read_to_string(self.file(name));
        text.unwrap_or_else(|error| panic!("{name}: {error}")).trim().to_owned()
    }
}

#[track_caller]
pub fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is missing from:\n{text}");
}

#[track_caller]
pub fn assert_says_all(text: &str, all: &[&str]) {
    for words in all {
        assert_says(text, words);
    }
}

/// The command that a message suggests: its first line that begins with these words.
#[track_caller]
pub fn suggested<'a>(text: &'a str, beginning: &str) -> &'a str {
    let found = text.lines().map(str::trim).find(|line| line.starts_with(beginning));
    found.unwrap_or_else(|| panic!("no `{beginning}` in:\n{text}"))
}
