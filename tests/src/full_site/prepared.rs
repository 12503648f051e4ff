//! Keeps one stopped site in the build folder, from which all tests copy theirs.

use std::path::Path;
use std::process::Command;
use std::time::UNIX_EPOCH;

use super::{FullSite, history};
use crate::binary::{self, run};
use crate::workspace;

/// Copies the prepared site into the companies' folders. If there is none, one test makes it while the others wait.
pub(super) fn copy_to(site: &FullSite) {
    let _lock = workspace::lock("full-site");
    let kept = workspace::cache_dir().join("full-site");
    let (stamp, sources) = (kept.with_extension("sources"), sources());
    if !kept.exists() || !std::fs::read_to_string(&stamp).is_ok_and(|made_by| made_by == sources) {
        // The stamp goes first and comes last, so nobody copies what an interrupted test has left.
        std::fs::write(&stamp, "").expect("clearing the stamp");
        run(Command::new("rm").arg("-rf").arg(&kept)).ok();
        std::fs::create_dir(&kept).expect("creating a folder");
        let made = history::make(None);
        made.companies().iter().for_each(|it| copy(&it.user().file(""), &kept.join(it.name())));
        std::fs::write(&stamp, sources).expect("writing the stamp");
    }
    site.companies().iter().for_each(|it| copy(&kept.join(it.name()), &it.user().file("")));
}

/// What a prepared site depends on. That includes the day, because some commands treat old blocks differently.
fn sources() -> String {
    let test = std::env::current_exe().expect("locating the test executable");
    let modified = |path: &Path| path.metadata().and_then(|file| file.modified()).expect("a file's time");
    let day = UNIX_EPOCH.elapsed().expect("reading the clock").as_secs() / (24 * 60 * 60);
    format!("{:?} on day {day}", [binary::dgt(), &test].map(|path| (path, modified(path))))
}

fn copy(from: &Path, to: &Path) {
    run(Command::new("cp").args(["-aT", "--sparse=always"]).arg(from).arg(to)).ok();
}
