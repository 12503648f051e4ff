//! A command can warn only through `ask.rs`, which makes its author state why a warning is enough, and no refusal is due.

use std::path::PathBuf;

use tests::workspace;

/// The command line's files, each without its unit tests.
pub(super) fn sources() -> Vec<(PathBuf, String)> {
    let read = |path: PathBuf| {
        let text = std::fs::read_to_string(&path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap().to_owned();
        (path.strip_prefix(workspace::root()).unwrap().to_owned(), code)
    };
    workspace::sources(&workspace::root().join("cli/src")).into_iter().map(read).collect()
}

/// A constant may have the bare prefix, to recognize a warning that is read back.
fn warns(line: &str) -> bool {
    let line = line.trim_start();
    let is_prefix = line.contains("const ") && line.contains(r#""warning: ""#);
    let warnings = [r#""warning:"#, r"\nwarning:", "note: could not", "note: cannot", "note: only the first"];
    !line.starts_with("//") && !is_prefix && warnings.iter().any(|start| line.to_lowercase().contains(start))
}

#[test]
fn only_ask_prints_warnings() {
    let mut found = Vec::new();
    for (path, code) in sources().into_iter().filter(|(path, _)| !path.ends_with("src/ask.rs")) {
        let lines = code.lines().zip(1..).filter(|(line, _)| warns(line));
        found.extend(lines.map(|(_, number)| format!("{}:{number}", path.display())));
    }
    assert!(found.is_empty(), "fail, or call ask::warn with its reason: {found:#?}");
}

#[test]
fn the_search_for_warnings_finds_them() {
    for line in [
        r#"eprintln!("warning: {error}");"#,
        r#"    "Warning: only {count} \"#,
        r#"tell("note: could not ask")"#,
    ] {
        assert!(warns(line), "{line}");
    }
    for line in ["    warning: Option<String>,", r#"// "warning: x""#, r#"const OWN: &str = "warning: ";"#] {
        assert!(!warns(line), "{line}");
    }
}

#[test]
fn every_amount_in_a_command_line_is_checked_for_a_thousands_separator() {
    let mut found = Vec::new();
    for (path, code) in sources() {
        for item in code.split("\n#[derive(").skip(1) {
            let (derived, rest) = item.split_once(")]").unwrap();
            let fields = rest.split("\n}").next().unwrap();
            let is_command = derived.split(", ").any(|name| ["Args", "Subcommand", "Parser"].contains(&name));
            if is_command && [": Decimal,", "<Decimal>"].iter().any(|amount| fields.contains(amount)) {
                found.push(path.clone());
            }
        }
    }
    assert!(found.is_empty(), "use TypedAmount for an argument, not Decimal: {found:#?}");
}
