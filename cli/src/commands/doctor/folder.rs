//! Checks the node's folder and keys: owners, permissions and contents.

use std::io::{ErrorKind, Write};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::report::{Finding, Severity};
use crate::output::printable;
use dgt::config::{file_values, has_password};
use dgt::home::Home;
use dgt::home::keys::{ADMIN, KeyFiles};
use dgt::home::node_keys::{read, unreadable};
use dgt::home::ownership::Part;
use dgt::home::vote_keys::VoteKeys;

/// The permission bits for owner, group and others.
const ALL: u32 = 0o777;
/// The permission bits for group and others.
const STRANGERS: u32 = 0o077;
const EVERYBODY_READS: u32 = 0o004;
const EVERYBODY_WRITES: u32 = 0o002;
const STRANGERS_WRITE: u32 = 0o022;

/// Checks that the folder exists, that one user owns everything the node uses, and that nobody else can write to it.
pub(super) fn folder(home: &Home) -> Vec<Finding> {
    let path = home.path().display();
    match std::fs::metadata(home.path()) {
        Ok(_) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let fix =
                format!("create it with `dgt init --home {path}`, or pass your node's folder with --home");
            return vec![Finding::error(format!("{path} does not exist"), fix)];
        }
        Err(error) => {
            let what = format!("{path}: {error}");
            let fix = home.fix_for_access(&error.into());
            return vec![Finding::error(
                what,
                fix.unwrap_or_else(|| "pass your node's folder with --home".to_owned()),
            )];
        }
    };
    let Some(ownership) = home.ownership() else { return Vec::new() };
    let (uid, foreign) = (ownership.user, ownership.foreign());
    let mut findings = Vec::new();
    if let Some(Part { path: first, .. }) = foreign.first() {
        let what = match foreign.len() - 1 {
            0 => format!("{} belongs to another user, not the node's user", first.display()),
            more => {
                format!(
                    "{} and {more} other files belong to another user, not the node's user",
                    first.display()
                )
            }
        };
        findings.push(Finding::error(what, ownership.fix()));
    }
    let is_open = |part: &Part| {
        part.found.is_dir() && part.found.mode() & EVERYBODY_WRITES != 0 && part.path.starts_with(home.path())
    };
    for Part { path, .. } in ownership.parts().into_iter().filter(is_open) {
        let path = path.display();
        findings.push(Finding::error(format!("all users can write to {path}"), format!("chmod o-w {path}")));
    }
    let user = rustix::process::geteuid();
    if !user.is_root() && user.as_raw() != uid {
        let what = format!(
            "the node belongs to user {uid}, but this command runs as user {} and cannot check everything",
            user.as_raw()
        );
        findings.push(Finding::warning(what, "run `dgt doctor` as the user that runs the node"));
    }
    // Skip the access check if an error has been found. Otherwise files with the wrong owner would be reported twice.
    if findings.iter().all(|finding| finding.severity == Severity::Warning) {
        findings.extend(home.check_access().err().map(Finding::from));
    }
    findings
}

/// Gives the node's user what [`folder`] finds to be another user's.
pub(super) fn fix_owners(out: &mut dyn Write, home: &Home) -> Result<()> {
    let ownership = home.ownership().with_context(|| format!("{} does not exist", home.path().display()))?;
    ensure!(
        ownership.user != 0 || ownership.parts().iter().all(|part| part.found.uid() == 0),
        "the node's user is unknown, because root owns {} but another user owns some of its contents. First use \
         chown to give the folder to the user who runs the node",
        home.path().display()
    );
    let (results, mut failures) = (ownership.give_back(), 0);
    for (path, result) in &results {
        let path = path.to_string_lossy();
        match result {
            Ok(()) => writeln!(out, "{}: given to user {}", printable(&path), ownership.user)?,
            Err(error) => {
                eprintln!("{}: {error}", printable(&path));
                failures += 1;
            }
        }
    }
    ensure!(
        failures == 0,
        "{failures} of {} files are unchanged; as root, {}",
        results.len(),
        ownership.fix()
    );
    if results.is_empty() {
        writeln!(
            out,
            "{}: user {} already owns everything that the node needs",
            home.path().display(),
            ownership.user
        )?;
    }
    Ok(())
}

/// Checks that each key is readable, that only the owner can access private keys, and that each private key matches its
/// public key. Missing keys are left for `Identity` to report, because the set of required keys depends on the network.
pub(super) fn keys(home: &Home) -> Vec<Finding> {
    let mut findings = Vec::new();
    let is_volume = home.ownership().is_some_and(|it| it.is_own_volume(&home.keys()));
    let forbidden = if is_volume { EVERYBODY_WRITES } else { STRANGERS_WRITE };
    if let Ok(metadata) = std::fs::metadata(home.keys())
        && metadata.mode() & forbidden != 0
    {
        let path = home.keys();
        let mode = metadata.mode() & ALL;
        let what = format!("other users can write to {} (mode {mode:04o})", path.display());
        findings.push(Finding::error(what, format!("chmod 700 {}", path.display())));
    }
    for name in ["vote", "net", "admin"] {
        let files = KeyFiles::new(&home.keys(), name);
        findings.extend(open_to_others(&files.private));
        let read = match name {
            "admin" => files.read_of(ADMIN).map(drop).map_err(|error| unreadable(home, &error)),
            _ => read(home, name).map(drop),
        };
        findings.extend(read.err().map(Finding::from));
    }
    let rotated = VoteKeys::read(home).map(|keys| keys.rotation_files()).unwrap_or_default();
    findings.extend(rotated.iter().filter_map(|private| open_to_others(private)));
    findings
}

/// Reports a settings file that has a password and that all users can read.
pub(super) fn readable_password(settings: &Path) -> Option<Finding> {
    let is_open = std::fs::metadata(settings).ok()?.mode() & EVERYBODY_READS != 0;
    let path = settings.display();
    (is_open && has_password(&file_values(settings).ok()?)).then(|| {
        Finding::warning(format!("all users can read the password in {path}"), format!("chmod o-r {path}"))
    })
}

/// Reports a private key that other users can access.
fn open_to_others(private: &Path) -> Option<Finding> {
    let mode = std::fs::metadata(private).ok()?.mode() & ALL;
    let path = private.display();
    (mode & STRANGERS != 0).then(|| {
        let what = format!("other users can access {path} (mode {mode:04o})");
        let fix = format!(
            "chmod 600 {path}; if other users could log in to this machine, they may have copied the key"
        );
        Finding::error(what, fix)
    })
}
