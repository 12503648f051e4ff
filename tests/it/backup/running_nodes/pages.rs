//! Runs the shell recipes in the documentation, changing only the node's folder and port.

use std::os::unix::fs::MetadataExt as _;

use tests::admin::{Administered, set_in};
use tests::node::names;
use tests::page::Page;
use tests::tools;
use tests::user::assert_says;

/// Runs code blocks of a documentation page as one script.
fn run_recipes(site: &Administered, blocks: &str) -> String {
    let script = blocks.replace("http://127.0.0.1:8115", &site.admin);
    site.home.user().with("DGT_HOME", site.home.path()).with("DGT_ADMIN_URL", &site.admin).ok(&script)
}

#[test]
#[ignore = "needs curl"]
fn the_recipes_for_backups_and_operators_work() {
    tools::require("curl");
    let site = Administered::start();
    assert_says(
        &run_recipes(&site, &Page::read("docs/operate/backup.md").block("running-node")),
        "first: deleted",
    );
    assert_says(&run_recipes(&site, &Page::read("docs/operate/admin-port.md").all("sh")), "audit=debug");
    assert_eq!(names(&set_in(&site.home, "")), ["nightly", "second"]);
    let file = site.home.path().join("etc/operators.toml").metadata().unwrap();
    assert_eq!(file.mode() & 0o777, 0o644, "the node must be able to read the file despite the umask");
}
