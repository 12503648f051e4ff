//! Runs the shell recipes in the documentation, changing only the node's folder and port.

use std::os::unix::fs::MetadataExt as _;

use tests::binary::{self, run};
use tests::{tools, workspace};

use crate::operations::common::{Site, assert_says, names, set_in};

fn page(name: &str) -> String {
    std::fs::read_to_string(workspace::root().join("docs").join(name)).unwrap()
}

/// Runs the `sh` code blocks of a documentation page as one script.
fn run_recipes(site: &Site, name: &str) -> String {
    let script: String = page(name).split("```").filter_map(|block| block.strip_prefix("sh\n")).collect();
    let script =
        format!("dgt() {{ \"$0\" \"$@\"; }}\n{}", script.replace("http://127.0.0.1:8115", &site.admin));
    let mut shell = site.home.at_home("sh");
    shell.env("DGT_HOME", site.home.path()).env("DGT_ADMIN_URL", &site.admin).env("no_proxy", "*");
    run(shell.args(["-ec", &script]).arg(binary::dgt())).ok()
}

#[test]
#[ignore = "needs curl"]
fn the_recipes_for_backups_and_operators_work() {
    tools::require("curl");
    let site = Site::start();
    assert_says(&run_recipes(&site, "operate/backup.md"), "monday: deleted");
    assert_says(&run_recipes(&site, "operate/admin-port.md"), "audit=debug");
    assert_eq!(names(&set_in(&site.home, "")), ["nightly", "tuesday"]);
    let file = site.home.path().join("etc/operators.toml").metadata().unwrap();
    assert_eq!(file.mode() & 0o777, 0o644, "the node must be able to read the file despite the umask");
}
