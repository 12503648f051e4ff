//! Follows docs/start/first-contract.md, and tests `dgt contract build` and `test` on its project.

use std::fs;
use std::path::Path;

use tests::binary::run;
use tests::node::{Home, folder};
use tests::{wasm, workspace};

use super::transcript::{blocks, follow};

fn source(path: &str) -> String {
    fs::read_to_string(workspace::root().join(path)).unwrap()
}

/// Applies a diff to the one source file that has its old lines.
fn patch(project: &Path, diff: &str) {
    let without = |sign| diff.lines().filter(move |line| !line.starts_with(sign));
    let [old, new] =
        ['+', '-'].map(|sign| String::from_iter(without(sign).flat_map(|line| [&line[1..], "\n"])));
    let mut files = workspace::sources(&project.join("src"));
    files.retain(|file| fs::read_to_string(file).unwrap().contains(&old));
    assert_eq!(files.len(), 1, "{diff}");
    fs::write(&files[0], fs::read_to_string(&files[0]).unwrap().replacen(&old, &new, 1)).unwrap();
}

#[test]
fn the_readme_shows_the_six_commands_of_the_tutorial() {
    let (readme, tutorial) = (source("README.md"), source("docs/start/first-contract.md"));
    let (_, shown) = blocks(&readme).find(|(_, text)| text.contains("dgt contract new")).unwrap();
    let shown = Vec::from_iter(shown.lines().map(|line| line.split('#').next().unwrap().trim()));
    let first = blocks(&tutorial).take(2).flat_map(|(language, text)| {
        text.lines()
            .filter_map(move |line| if language == "console" { line.strip_prefix("$ ") } else { Some(line) })
    });
    assert_eq!(shown, Vec::from_iter(first));
    assert_eq!(shown.len(), 6);
}

#[test]
fn a_missing_cargo_is_named_with_the_way_to_install_it() {
    let home = Home::new();
    home.dgt(["contract", "new", "token"]).ok();
    let error =
        run(home.command().args(["contract", "build", "token"]).env("PATH", home.scratch("empty"))).failed(1);
    assert!(error.contains("cargo is not on the PATH") && error.contains("rustup.rs"), "{error}");
}

#[test]
#[ignore = "needs the WebAssembly target"]
fn the_tutorial_works_and_another_folder_gives_the_same_module() {
    // Where `dgt start` puts it.
    let home = Home::within(&folder(), "dgt_clust/c1/dgt1");
    let node = home.start();
    let (project, elsewhere) = (home.scratch("token"), home.scratch("else where"));
    let dgt = |folder: &Path, arguments: &[&str]| {
        let mut dgt = home.command();
        dgt.current_dir(folder).envs(wasm::environment()).arg("contract").args(arguments);
        dgt
    };
    // Its files are older than all that is built from the tutorial's, which cargo alone would take for its own.
    fs::create_dir(&elsewhere).unwrap();
    run(&mut dgt(&elsewhere, &["new", "token"])).ok();

    let mut modules = Vec::new();
    for (language, text) in blocks(&source("docs/start/first-contract.md")) {
        match language {
            "diff" => patch(&project, text),
            "console" => {
                let mut bash = home.at_home("bash");
                if project.exists() {
                    bash.current_dir(&project);
                }
                follow(bash.envs(wasm::environment()).env("DGT_API_URL", node.client().url()), text);
                modules.push(home.dgt(["contract", "show", "token", "--url", node.client().url()]).ok());
            }
            _ => assert_eq!(text, "dgt start\n"),
        }
    }

    let mut build = dgt(&elsewhere, &["build", "token", "--output", "token.wasm"]);
    let built = run(build.env("RUSTFLAGS", "-Copt-level=1").env("CARGO_PROFILE_RELEASE_LTO", "off")).ok();
    let hash = built.split_whitespace().last().unwrap();
    assert_eq!(
        hash,
        ledger_types::hash::sha256(&[&fs::read(elsewhere.join("token.wasm")).unwrap()]).to_string()
    );
    assert!(modules[0].contains(hash) && !modules.last().unwrap().contains(hash), "{built}\n{modules:?}");

    let url = node.client().url();
    let old = home.scratch("old.wasm");
    for (module, words) in [
        (fs::read(elsewhere.join("token.wasm")).unwrap(), "has this module already"),
        (
            wat::parse_str(r#"(module (memory (export "memory") 1) (func (export "apply")))"#).unwrap(),
            "has no schema",
        ),
    ] {
        fs::write(&old, module).unwrap();
        let said = home.dgt([
            "contract",
            "deploy",
            old.to_str().unwrap(),
            "--name",
            "token",
            "--dry-run",
            "--url",
            url,
        ]);
        assert!(said.stderr.contains(words), "{said:?}");
    }

    let other = elsewhere.join("token");
    fs::write(other.join("src/lib.rs"), source("txfamilies/contracts/sdk/tests/every_function.rs")).unwrap();
    let manifest = fs::read_to_string(other.join("Cargo.toml")).unwrap();
    fs::write(other.join("Cargo.toml"), manifest.replace("calls = []", "calls = ['dec']")).unwrap();
    let error = run(&mut dgt(&other, &["test"])).failed(1);
    for words in
        ["the module: outputs 32", "32 KiB of stack", "may not call container", "3 of 13 transactions"]
    {
        assert!(error.contains(words), "{words}: {error}");
    }

    // Like a restored file, it is older than the last build.
    fs::File::create(other.join("src/lib.rs")).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
    let error = run(&mut dgt(&other, &["build"])).failed(1);
    assert!(
        error.contains("nodes would refuse the module") && error.contains("contract!(apply);"),
        "{error}"
    );
}
