//! Runs `docker` and `docker-compose`.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use crate::binary::{Ran, run};
use crate::tools;

/// Runs `docker` with these arguments, asserts success and returns its output without the final newline.
pub fn docker(words: &[&str]) -> String {
    let ran = try_docker(words);
    assert_eq!(ran.code, Some(0), "docker {}: {ran:?}", words.join(" "));
    ran.stdout.trim_end().to_owned()
}

/// Runs `docker` with these arguments.
pub fn try_docker(words: &[&str]) -> Ran {
    run(Command::new("docker").args(words).stdin(Stdio::null()))
}

/// What to type for Compose: version 2 if it is available, otherwise Debian's `docker-compose`.
pub fn compose_program() -> &'static str {
    static PROGRAM: OnceLock<&str> = OnceLock::new();
    PROGRAM.get_or_init(|| {
        if try_docker(&["compose", "version"]).code == Some(0) {
            return "docker compose";
        }
        tools::require("docker-compose");
        "docker-compose"
    })
}

/// An address of this machine that all containers reach. It stands for a company's public one.
pub fn host_address() -> &'static str {
    static ADDRESS: OnceLock<String> = OnceLock::new();
    ADDRESS.get_or_init(|| {
        tools::require("ip");
        let bridge = run(Command::new("ip").args(["-4", "-brief", "address", "show", "docker0"])).ok();
        let address = bridge.split_whitespace().find_map(|word| word.split_once('/'));
        address.expect("Docker's bridge should have an address").0.to_owned()
    })
}

/// Builds a Compose command for a project.
pub(super) fn compose(project: &str, files: &[PathBuf]) -> Command {
    let mut words = compose_program().split(' ');
    let mut command = Command::new(words.next().expect("invariant: the program has a name"));
    command.args(words);
    command.arg("--project-name").arg(project);
    files.iter().for_each(|file| _ = command.arg("--file").arg(file));
    // Compose reads `.env` from the working directory.
    files
        .first()
        .and_then(|file| file.parent())
        .into_iter()
        .for_each(|folder| _ = command.current_dir(folder));
    // Do not inherit these variables: the caller may have set them for a different network.
    for variable in ["DGT_API_LOGIN", "DGT_MEMORY", "DGT_CPUS", "COMPOSE_FILE", "COMPOSE_PROJECT_NAME"] {
        command.env_remove(variable);
    }
    command.stdin(Stdio::null());
    command
}

/// The commands that list and remove each kind of Docker object. Containers come first, because networks and volumes
/// cannot be removed while a container uses them.
const KINDS: [[&[&str]; 2]; 3] = [
    [&["ps", "--all", "--quiet"], &["rm", "--force", "--volumes"]],
    [&["network", "ls", "--quiet"], &["network", "rm"]],
    [&["volume", "ls", "--quiet"], &["volume", "rm"]],
];
/// The label that Compose puts on every object of a project.
const PROJECT: &str = "com.docker.compose.project";

/// Removes all containers, networks and volumes of a project.
pub(super) fn remove(project: &str) {
    let mine = format!("label={PROJECT}={project}");
    for [list, remove] in KINDS {
        let found = try_docker(&[list, &["--filter", &mine]].concat()).stdout;
        let found: Vec<&str> = found.split_whitespace().collect();
        if !found.is_empty() {
            try_docker(&[remove, &found].concat());
        }
    }
}

/// Lists the Compose projects whose names start with `prefix`, including projects that have only volumes left.
pub(super) fn projects(prefix: &str) -> Vec<String> {
    let has_project = format!("label={PROJECT}");
    let format = format!("{{{{.Label \"{PROJECT}\"}}}}");
    let list = |words: &[&str]| {
        try_docker(&[words, &["--filter", &has_project, "--format", &format]].concat()).stdout
    };
    let listed = [list(&["ps", "--all"]), list(&["network", "ls"]), list(&["volume", "ls"])].concat();
    let mut names: Vec<String> =
        listed.lines().filter(|name| name.starts_with(prefix)).map(str::to_owned).collect();
    names.sort_unstable();
    names.dedup();
    names
}
