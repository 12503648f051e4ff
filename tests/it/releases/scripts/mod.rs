//! The commands of the previous release's manual do today what they did then, or print a message that the changelog
//! lists.

mod script;

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use tests::binary::{self, Ran};
use tests::node::{Home, names};
use tests::released::{PREVIOUS, Released};
use tests::{tools, workspace};

use script::{Expected, Outcome, Step};

fn stored() -> PathBuf {
    workspace::root().join(format!("tests/vectors/manual-{}", PREVIOUS.version()))
}

fn path_of(name: &str) -> PathBuf {
    stored().join(format!("{name}.txt"))
}

fn steps_in(path: &Path) -> Vec<Step> {
    script::parse(&std::fs::read_to_string(path).unwrap())
}

/// Runs the commands in one shell, with the programs and libraries of a release, or else with today's.
fn run(commands: &[&str], release: Option<Released>) -> Vec<Ran> {
    tools::require_root();
    ["ip", "curl", "jq", "node", "mdb_dump"].into_iter().for_each(tools::require);
    let home = Home::of_newcomer("c1/dgt1");
    let mut user = home.user().with_programs(tools::installed("python-client/bin"));
    let mut sources = workspace::root().to_owned();
    if let Some(release) = release {
        sources = home.scratch("release");
        release.unpack("api", &sources);
        user = user.using(&release.dgt());
    }
    let mut shell = format!("set +eu; mkdir .steps; . '{}'\n", stored().join("prelude.sh").display());
    for (n, command) in commands.iter().enumerate() {
        shell +=
            &format!("{{ {command}\n}} >~/.steps/{n}.out 2>~/.steps/{n}.err; echo $? >~/.steps/{n}.code\n");
    }
    user.save(".script", shell);
    // The default ports are free only in a network of the test's own, and nodes end with their process namespace.
    let alone = "unshare --net --pid --fork --mount-proc --kill-child";
    user.clone()
        .with("SOURCES", &sources)
        .with("MODULES", workspace::root().join("tests/vectors/modules"))
        .under(alone.split(' ').map(OsString::from).collect())
        .ok("bash .script");
    let ran = |n| {
        let [code, stdout, stderr] = ["code", "out", "err"].map(|it| user.read(&format!(".steps/{n}.{it}")));
        Ran { code: code.parse().ok(), stdout, stderr }
    };
    (0..commands.len()).map(ran).collect()
}

/// The release runs no upgraded command.
fn run_with_release(steps: &[Step]) -> Vec<Ran> {
    let commands: Vec<&str> = steps.iter().map(|step| step.command.as_str()).collect();
    run(&commands, Some(PREVIOUS))
}

/// Only the release is ever recorded, so this cannot hide a break. Existing records stay, since words may have been
/// removed from them.
fn record(path: &Path, steps: &mut [Step]) {
    let [first, second] = [(); 2].map(|()| run_with_release(steps));
    for (step, (first, second)) in steps.iter_mut().zip(first.iter().zip(&second)) {
        let failure = format!("{}:\n{step}{first:?}\n{second:?}", path.display());
        let (first, second) = (Outcome::of(first), Outcome::of(second));
        match step.expected {
            Expected::Success => assert!(first.is_success() && second.is_success(), "{failure}"),
            Expected::Unrecorded => step.expected = Expected::Record(first.common(&second).expect(&failure)),
            Expected::Record(_) => {}
        }
    }
    std::fs::write(path, steps.iter().map(Step::to_string).collect::<String>()).unwrap();
}

fn assert_kept(name: &str) {
    let path = path_of(name);
    let mut steps = steps_in(&path);
    let is_unrecorded = |step: &Step| step.expected == Expected::Unrecorded;
    if std::env::var_os("DGT_BLESS").is_some() && steps.iter().any(is_unrecorded) {
        record(&path, &mut steps);
    }
    assert!(!steps.is_empty() && !steps.iter().any(is_unrecorded), "{} lacks records", path.display());
    let commands: Vec<&str> = steps.iter().flat_map(Step::commands).collect();
    let mut results = run(&commands, None).into_iter();
    let mut broken = String::new();
    for step in &steps {
        let runs: Vec<Ran> = results.by_ref().take(step.commands().len()).collect();
        if !step.is_kept(&runs) {
            broken += &format!("\n{step}today: {runs:?}\n");
        }
    }
    assert!(broken.is_empty(), "{} breaks {}:\n{broken}", binary::dgt().display(), path.display());
}

#[test]
#[ignore = "needs root"]
fn the_script_money_is_kept() {
    assert_kept("money");
}

#[test]
#[ignore = "needs root and the LMDB tools"]
fn the_script_node_is_kept() {
    assert_kept("node");
}

#[test]
#[ignore = "needs root, Python and Node.js"]
fn the_script_start_is_kept() {
    assert_kept("start");
}

#[test]
#[ignore = "needs root"]
fn a_script_that_follows_the_five_rules_keeps_its_exit_codes() {
    // This refusal keeps its exit code and its outcome. Only its code in the JSON object differs.
    let breaks = steps_in(&path_of("five-rules")).into_iter().filter_map(|step| step.listed_break);
    let messages: Vec<_> = breaks.map(|listed| listed.message).collect();
    assert_eq!(messages, ["this is labelled as a total"]);
    assert_kept("five-rules");
}

#[test]
fn the_changelog_has_the_message_of_each_listed_break() {
    let changelog = std::fs::read_to_string(workspace::root().join("CHANGELOG.md")).unwrap();
    let (unreleased, _) = changelog.split_once(&format!("\n## {} ", PREVIOUS.version())).unwrap();
    for file in names(&stored()) {
        let Some(name) = file.strip_suffix(".txt") else { continue };
        for listed in steps_in(&path_of(name)).into_iter().filter_map(|step| step.listed_break) {
            assert!(unreleased.contains(&listed.message), "{file}: CHANGELOG.md lacks {:?}", listed.message);
        }
    }
}

#[test]
fn each_stored_script_has_a_test() {
    let tests = include_str!("mod.rs");
    for file in names(&stored()) {
        if let Some(name) = file.strip_suffix(".txt") {
            assert!(tests.contains(&format!("assert_kept({name:?});")), "{file} has no test");
        }
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs root and the previous release"]
    fn the_release_runs_the_script_that_follows_the_five_rules() {
        let steps = steps_in(&path_of("five-rules"));
        for (step, ran) in steps.iter().zip(run_with_release(&steps)) {
            assert!(Outcome::of(&ran).is_success(), "{step}{ran:?}");
        }
    }

    #[test]
    #[ignore = "needs root"]
    fn the_script_coin_is_kept() {
        assert_kept("coin");
    }

    #[test]
    #[ignore = "needs root"]
    fn the_script_companies_is_kept() {
        assert_kept("companies");
    }

    #[test]
    #[ignore = "needs root"]
    fn the_script_gateway_is_kept() {
        assert_kept("gateway");
    }

    #[test]
    #[ignore = "needs root and PostgreSQL"]
    fn the_script_mirror_is_kept() {
        assert_kept("mirror");
    }

    #[test]
    #[ignore = "needs root and Python"]
    fn the_script_network_is_kept() {
        assert_kept("network");
    }

    #[test]
    #[ignore = "needs root and Python"]
    fn the_script_tables_is_kept() {
        assert_kept("tables");
    }
}
