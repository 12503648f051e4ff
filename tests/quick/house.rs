//! Tests for those rules in ARCHITECTURE.md that can be checked automatically.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::Command;

use tests::binary::run;
use tests::workspace;

use modules::Modules;

mod doubts;
mod modules;
mod writes;

/// For each package, the workspace packages that it may depend on, including in its tests. The prefix `dgt-` is left out.
const MAY_IMPORT: &[(&str, &str)] = &[
    ("types", ""),
    ("ledger", "types"),
    ("txfamilies", "types"),
    ("contracts", "types txfamilies"),
    ("consensus", "types"),
    ("genesis", "types txfamilies"),
    ("sql", "types ledger txfamilies"),
    ("import", "types txfamilies"),
    ("mirror", "types txfamilies"),
    ("dashboard", ""),
    ("api-types", "types"),
    ("api", "types ledger txfamilies dashboard api-types"),
    ("component", "types ledger api api-types"),
    ("client", "types txfamilies genesis api-types agent"),
    ("agent", ""),
    ("hsm", "agent"),
    ("node", "types ledger txfamilies contracts consensus genesis api api-types client component sql"),
    ("gateway", "types txfamilies api client node"),
    ("cli", "types ledger txfamilies contracts consensus genesis api client sql import mirror node gateway"),
    ("dgt", "types ledger txfamilies contracts genesis api client sql import mirror node gateway cli tests"),
    (
        "tests",
        "types ledger txfamilies contracts consensus genesis api api-types client component sql import mirror agent",
    ),
    (
        "it",
        "types ledger txfamilies contracts consensus genesis api client component sql node simulator tests agent",
    ),
    ("simulator", "types ledger consensus"),
    ("mutants", "types ledger mutated-consensus"),
    ("mutated-consensus", "types"),
];

/// The one crate that is exempt from the workspace lints. It is mostly generated from the consensus crate, which is
/// already linted.
const IS_GENERATED: &str = "tests/mutants/core";

/// Libraries, and the only crates that may use them.
const BELONG_TO: [(&[&str], &[&str]); 9] = [
    (&["cryptoki"], &["hsm"]),
    (&["wasmi", "wasmparser"], &["contracts"]),
    (&["rusqlite"], &["sql", "import", "api", "dgt"]),
    (&["tokio-postgres"], &["mirror", "tests"]),
    (&["tokio"], &["dgt", "cli", "node", "api", "component", "gateway", "mirror", "tests", "it"]),
    (&["heed", "rs_merkle", "jmt"], &["ledger"]),
    (&["hyper", "hyper-util", "tokio-tungstenite", "tokio-util"], &["cli", "node", "api", "tests", "it"]),
    (&["axum", "tower-http"], &["dgt", "node", "api", "gateway"]),
    // The tests need libp2p because their simulated attacker must speak the nodes' link protocol.
    (&["libp2p"], &["node", "it"]),
];

/// The only file that may use `unsafe`, which is needed to open a memory map.
const HAS_UNSAFE: &str = "ledger/src/store/env.rs";

/// The source folders of the production crates.
const PRODUCTION: &[&str] = &[
    "ledger/types/src",
    "ledger/src",
    "txfamilies/src",
    "txfamilies/contracts/src",
    "consensus/src",
    "genesis/src",
    "dashboard/src",
    "api/src",
    "api/client/src",
    "api/component/src",
    "api/types/src",
    "node/src",
    "node/agent/src",
    "cli/src",
    "gateway/src",
    "node/hsm/src",
    "node/sql/src",
    "cli/import/src",
    "cli/mirror/src",
];

/// Folders that must have no import cycles between their files.
const WITHOUT_LOOPS: [&str; 9] = [
    "ledger/src",
    "api/src",
    "api/component/src",
    "node/src/batches",
    "node/src/engine",
    "node/src/follower",
    "node/src/network",
    "node/src/runs",
    "cli/src",
];

/// The modules of the command line, from the bottom up. Each may use only those before it.
const COMMAND_LINE_LAYERS: [&str; 17] = [
    "duration",
    "output",
    "outcome",
    "ask",
    "local",
    "connection",
    "reading",
    "proof",
    "families",
    "parties",
    "writing",
    "membership",
    "proposals",
    "recovery",
    "joining",
    "help",
    "commands",
];

/// The direct dependencies (normal, dev and build) of every crate in the workspace.
fn dependencies() -> BTreeMap<String, BTreeSet<String>> {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut metadata = Command::new(cargo);
    metadata.args(["metadata", "--no-deps", "--format-version", "1"]).current_dir(workspace::root());
    let metadata: serde_json::Value = serde_json::from_str(&run(&mut metadata).ok()).unwrap();
    let name = |value: &serde_json::Value| value["name"].as_str().unwrap().replace("dgt-", "");
    let packages = metadata["packages"].as_array().unwrap().iter();
    packages
        .map(|package| {
            (name(package), package["dependencies"].as_array().unwrap().iter().map(name).collect())
        })
        .collect()
}

fn table(path: &Path) -> toml::Table {
    let text = std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    text.parse().unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn members() -> Vec<PathBuf> {
    let root = table(&workspace::root().join("Cargo.toml"));
    let members = root["workspace"]["members"].as_array().unwrap();
    let folders = members.iter().map(|member| workspace::root().join(member.as_str().unwrap()));
    folders.chain([workspace::root().to_owned()]).collect()
}

#[test]
fn crates_depend_only_on_permitted_crates() {
    let dependencies = dependencies();
    let known: BTreeSet<&str> = MAY_IMPORT.iter().map(|(name, _)| *name).collect();
    assert!(
        dependencies.keys().map(String::as_str).eq(known.iter().copied()),
        "MAY_IMPORT must list every crate: {dependencies:?}"
    );
    for &(name, may) in MAY_IMPORT {
        let forbidden = dependencies[name]
            .iter()
            .filter(|other| known.contains(other.as_str()) && !may.split(' ').any(|it| it == *other));
        assert_eq!(forbidden.collect::<Vec<_>>(), Vec::<&String>::new(), "{name} has forbidden dependencies");
    }
}

#[test]
fn libraries_are_used_only_by_permitted_crates() {
    let dependencies = dependencies();
    for (libraries, owners) in BELONG_TO {
        for (name, used) in dependencies.iter().filter(|(name, _)| !owners.contains(&name.as_str())) {
            let strayed: Vec<_> = libraries.iter().filter(|library| used.contains(**library)).collect();
            assert!(strayed.is_empty(), "{name} uses {strayed:?}, which only {owners:?} may use");
        }
    }
}

/// What `cargo tree` prints: a line for each crate, with its features.
fn tree(selection: &[&str]) -> String {
    let mut tree = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    tree.args(["tree", "--prefix", "none", "--format", "{p} {f}"]).args(selection);
    run(tree.current_dir(workspace::root())).ok().replace(" (*)", "")
}

/// Otherwise the README's second command would compile again what the first has built.
#[test]
fn the_tests_turn_on_no_feature_that_the_program_lacks() {
    let [program, tested] = [tree(&["--edges", "normal,build"]), tree(&["--workspace"])];
    let tested: BTreeSet<&str> = tested.lines().collect();
    let rebuilt: BTreeSet<&str> =
        program.lines().filter(|line| !line.is_empty() && !tested.contains(line)).collect();
    assert!(
        program.starts_with("dgt ") && rebuilt.is_empty(),
        "add features in cli/Cargo.toml: {rebuilt:#?}"
    );
}

#[test]
fn the_client_brings_no_heavy_library() {
    let tree = tree(&["--package", "dgt-client", "--edges", "normal,no-proc-macro"]);
    let used: BTreeSet<&str> = tree.lines().filter_map(|line| line.split(' ').next()).collect();
    assert!(used.contains("ureq"), "{tree}");
    for heavy in ["anyhow", "clap", "hyper", "libp2p", "libsqlite3-sys", "lmdb-master-sys", "tokio", "wasmi"]
    {
        assert!(!used.contains(heavy), "dgt-client depends on {heavy}");
    }
}

#[test]
fn every_crate_uses_the_lints_of_the_workspace() {
    for member in members().into_iter().filter(|member| !member.ends_with(IS_GENERATED)) {
        let manifest = table(&member.join("Cargo.toml"));
        let lints = manifest.get("lints").and_then(|lints| lints.get("workspace"));
        assert_eq!(lints, Some(&toml::Value::Boolean(true)), "{}", member.display());
    }
}

#[test]
fn every_published_crate_has_the_licence() {
    let licence = |folder: &Path| std::fs::read(folder.join("LICENSE")).ok();
    let is_published =
        |it: &PathBuf| table(&it.join("Cargo.toml"))["package"].get("publish") == Some(&true.into());
    let published = Vec::from_iter(members().into_iter().filter(is_published));
    assert!(!published.is_empty());
    for folder in published {
        assert!(licence(&folder) == licence(workspace::root()), "{} lacks LICENSE", folder.display());
    }
}

#[test]
fn every_dependency_is_explained_in_the_architecture() {
    let root = table(&workspace::root().join("Cargo.toml"));
    let path = workspace::root().join("ARCHITECTURE.md");
    let architecture =
        std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let named: BTreeSet<&str> =
        architecture.split(|c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c)).collect();
    let dependencies = root["workspace"]["dependencies"].as_table().unwrap();
    let foreign = dependencies.iter().filter(|(_, value)| value.get("path").is_none());
    let missing: Vec<&String> =
        foreign.map(|(name, _)| name).filter(|name| !named.contains(name.as_str())).collect();
    assert!(missing.is_empty(), "ARCHITECTURE.md must explain these dependencies: {missing:?}");
}

#[test]
fn files_do_not_import_each_other_in_a_loop() {
    let mut parsed = BTreeMap::new();
    for folder in WITHOUT_LOOPS {
        let sources = PRODUCTION.iter().find(|sources| folder.starts_with(*sources)).unwrap();
        let modules = parsed.entry(sources).or_insert_with(|| Modules::of(sources));
        let is_inside = |(from, to): &(&Path, &Path)| from.starts_with(folder) && to.starts_with(folder);
        let imports: BTreeSet<_> = modules.imports().filter(is_inside).collect();
        assert!(!imports.is_empty(), "expected at least one import between the files in {folder}");
        let files = import_loop(imports);
        assert!(files.is_empty(), "import cycle (each file imports the next one): {files:#?}");
    }
}

#[test]
fn the_folders_of_the_node_and_of_the_api_do_not_import_each_other_in_a_loop() {
    for (sources, example) in [("node/src", ("wiring", "home")), ("api/src", ("reading", "http"))] {
        let modules = Modules::of(sources);
        let imports = modules.imports_between_parts();
        assert!(imports.contains(&example), "{imports:?}");
        let parts = import_loop(imports);
        assert!(parts.is_empty(), "import cycle in {sources} (each imports the next one): {parts:?}");
    }
}

#[test]
fn no_import_inside_the_command_line_runs_upwards() {
    let sources = workspace::root().join("cli/src");
    let height = |layer: &str| {
        let found = COMMAND_LINE_LAYERS.iter().position(|known| *known == layer);
        found.unwrap_or_else(|| panic!("add {layer} to COMMAND_LINE_LAYERS"))
    };
    let mut upwards = BTreeSet::new();
    for (from, to) in Modules::of("cli/src").imports_between_parts() {
        if height(to) > height(from) {
            upwards.insert(format!("{from} imports {to}"));
        }
    }
    // A path can also stand in the code, or in a re-export.
    for file in workspace::sources(&sources) {
        let path = file.strip_prefix(&sources).unwrap().with_extension("");
        let layer = path.iter().next().unwrap().to_str().unwrap();
        if layer == "lib" {
            continue;
        }
        let text = std::fs::read_to_string(&file).unwrap();
        for higher in &COMMAND_LINE_LAYERS[height(layer) + 1..] {
            if text.contains(&format!("crate::{higher}::")) {
                upwards.insert(format!("{} names {higher}", path.display()));
            }
        }
    }
    assert!(upwards.is_empty(), "move what a lower layer needs down to it: {upwards:#?}");
}

/// Outside the table of rules, `protocol.has(Rule::FinalRejections)` stands for a comparison with a number.
#[test]
fn product_code_compares_no_protocol_with_a_number() {
    let mut found = Vec::new();
    for file in PRODUCTION.iter().flat_map(|folder| workspace::sources(&workspace::root().join(folder))) {
        let text = std::fs::read_to_string(&file).unwrap();
        if ["< ", "> ", "<= ", ">= "].iter().any(|sign| text.contains(&format!(" {sign}Protocol::V"))) {
            found.push(file);
        }
    }
    assert!(found.is_empty(), "name the rule in ledger/types/src/rule.rs: {found:#?}");
}

#[test]
fn no_file_imports_from_another_command() {
    let commands = Path::new("cli/src/commands");
    let command = |file: &Path| Some(file.strip_prefix(commands).ok()?.iter().next()?.to_owned());
    let dispatcher = commands.join("mod.rs");
    let modules = Modules::of("cli/src");
    let is_borrowed = |&(from, to): &(&Path, &Path)| {
        from != dispatcher && command(to).is_some() && command(to) != command(from)
    };
    let borrowed: BTreeSet<_> = modules.imports().filter(is_borrowed).collect();
    assert!(borrowed.is_empty(), "move what commands share into a module beside `commands`: {borrowed:#?}");
}

/// A topic is a module in one of the folders of `tests/it`, such as `backup::dumps`. It may use that folder's `mod.rs`,
/// and `hostile`.
#[test]
fn no_topic_of_these_tests_imports_another() {
    let topic = |file: &Path| {
        let path = PathBuf::from_iter(file.strip_prefix("tests/it").unwrap().iter().take(2));
        path.with_extension("").display().to_string().replace('/', "::")
    };
    let is_foreign = |(from, to): &(String, String)| {
        from != to
            && !to.starts_with("hostile::")
            && to.split_once("::") != from.split_once("::").map(|(folder, _)| (folder, "mod"))
    };
    let files = workspace::sources(&workspace::root().join("tests/it"));
    let topic_of = |file: &PathBuf| topic(file.strip_prefix(workspace::root()).unwrap());
    let topics: BTreeSet<_> = files.iter().map(topic_of).collect();
    assert!(topics.contains("backup::dumps"), "{topics:?}");
    let modules = Modules::of("tests/it");
    let mut imports = BTreeSet::from_iter(modules.imports().map(|(from, to)| (topic(from), topic(to))));
    // A path can also stand in the code, without a `use`.
    for file in &files {
        let text = std::fs::read_to_string(file).unwrap();
        let named = topics.iter().filter(|it| text.contains(&format!("crate::{it}::")));
        imports.extend(named.map(|other| (topic_of(file), other.clone())));
    }
    imports.retain(is_foreign);
    assert!(imports.is_empty(), "move what topics share into tests/src: {imports:?}");
}

/// The files of one import cycle, each of which imports the next. Empty if there is no cycle.
fn import_loop<T: Copy + Ord>(mut imports: BTreeSet<(T, T)>) -> Vec<T> {
    // A file that imports nothing cannot be part of a cycle, so drop the edges to it.
    let mut before = usize::MAX;
    while imports.len() < before {
        before = imports.len();
        let importing: BTreeSet<T> = imports.iter().map(|(from, _)| *from).collect();
        imports.retain(|(_, to)| importing.contains(to));
    }
    // Every remaining file imports another one, so following the imports must eventually revisit a file.
    let next: BTreeMap<T, T> = imports.into_iter().collect();
    let mut walked: Vec<T> = next.keys().take(1).copied().collect();
    while let Some(file) = walked.last().map(|last| next[last]) {
        if let Some(start) = walked.iter().position(|earlier| *earlier == file) {
            return walked.split_off(start);
        }
        walked.push(file);
    }
    walked
}

#[test]
fn the_search_for_import_loops_finds_them() {
    let [a, b, c] = ["a", "b", "c"].map(Path::new);
    assert_eq!(import_loop([(a, b), (b, c), (c, b)].into()), [b, c]);
    assert!(import_loop([(a, b), (a, c), (b, c)].into()).is_empty());
}

#[test]
fn unsafe_code_is_confined_to_one_file() {
    let mut with_unsafe = Vec::new();
    for member in members() {
        // The root's other folders are packages of their own, or the build folder.
        let folder = if member == workspace::root() { member.join("src") } else { member.clone() };
        for path in workspace::sources(&folder) {
            let text = std::fs::read_to_string(&path).unwrap();
            if text.lines().any(has_unsafe_code) {
                with_unsafe.push(path.strip_prefix(workspace::root()).unwrap().display().to_string());
            }
        }
        let root = ["src/lib.rs", "src/main.rs", "main.rs"].map(|name| member.join(name));
        let root = std::fs::read_to_string(root.iter().find(|path| path.exists()).unwrap()).unwrap();
        let level =
            if member.ends_with("ledger") { "#![deny(unsafe_code)]" } else { "#![forbid(unsafe_code)]" };
        assert!(root.contains(level), "{} has no {level}", member.display());
    }
    assert_eq!(with_unsafe, [HAS_UNSAFE]);
}

/// Whether a line uses `unsafe` outside comments, strings and lint names.
fn has_unsafe_code(line: &str) -> bool {
    let code = line.split("//").next().unwrap_or_default();
    let outside_texts = code.split('"').step_by(2);
    let mut words = outside_texts.flat_map(|part| part.split(|c: char| !c.is_alphanumeric() && c != '_'));
    words.any(|word| word == "unsafe")
}

#[test]
fn the_search_for_unsafe_code_finds_it() {
    assert!(has_unsafe_code("    unsafe {"));
    assert!(has_unsafe_code("unsafe impl Send for X {}"));
    assert!(has_unsafe_code("let x = \"text\"; unsafe { f() }"));
    for harmless in ["#![forbid(unsafe_code)]", "// unsafe is not used", "let x = \"unsafe\";"] {
        assert!(!has_unsafe_code(harmless), "{harmless}");
    }
}
