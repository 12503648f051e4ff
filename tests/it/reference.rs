//! Generates the manual's reference of commands and routes. `DGT_BLESS=1` updates the pages.

use std::process::Command;

use serde_json::Value;
use tests::binary::{self, run};
use tests::workspace;

const NOTE: &str = "<!-- Generated: DGT_BLESS=1 cargo test -p dgt --test it reference:: -->";

fn compare(page: &str, expected: &str) {
    let path = workspace::root().join(page);
    if std::env::var_os("DGT_BLESS").is_some() {
        std::fs::write(&path, expected).unwrap();
    }
    let found = std::fs::read_to_string(path).unwrap();
    assert!(found == expected, "{page} is out of date: run with DGT_BLESS=1 to update it");
}

/// The commands that a help text lists. The program's own help has them under several headings.
fn listed(help: &str, is_top: bool) -> Vec<&str> {
    let mut heading = "";
    let mut names = Vec::new();
    for line in help.lines().filter(|line| !line.is_empty()) {
        match line.strip_prefix("  ") {
            None => heading = line,
            Some(entry) if (is_top || heading == "Commands:") && entry.starts_with(char::is_lowercase) => {
                names.extend(entry.split(' ').next().filter(|name| *name != "help"));
            }
            Some(_) => {}
        }
    }
    names
}

/// The help of a command, followed by that of all commands below it.
fn sections(command: &[&str]) -> String {
    // The help shows the values of variables, and is wrapped at `COLUMNS`.
    let help = run(Command::new(binary::dgt()).env_clear().arg("help").args(command)).ok();
    let mut text = match command.len() {
        0 => String::new(),
        1 => format!("\n## dgt {}\n", command.join(" ")),
        _ => format!("\n### dgt {}\n", command.join(" ")),
    };
    let lines: Vec<&str> = help.trim_end().lines().map(str::trim_end).collect();
    text += &format!("```text\n{}\n```\n", lines.join("\n"));
    for name in listed(&help, command.is_empty()) {
        text += &sections(&[command, &[name]].concat());
    }
    text
}

#[test]
fn the_page_of_commands_matches_the_help() {
    let page = format!("# Commands\n\n{NOTE}\n\nThis is what `dgt help` prints.\n\n{}", sections(&[]));
    for command in ["start", "version", "dec token mint"] {
        assert!(page.contains(&format!("# dgt {command}\n")), "the walk missed `dgt {command}`");
    }
    compare("docs/reference/commands.md", &page);
}

#[test]
fn the_page_of_routes_matches_the_description() {
    let description = std::fs::read(workspace::root().join("api/tests/golden/openapi.json")).unwrap();
    let description: Value = serde_json::from_slice(&description).unwrap();
    let mut page = format!(
        "# Routes\n\n{NOTE}\n\nThese are the routes of the REST interface. Every node explains their parameters and \
         answers at `/docs`, and for programs at `/openapi.json`. The admin port has \
         [its own routes](../operate/admin-port.md#roles-and-routes).\n\n\
         | route | purpose | query parameters |\n|---|---|---|\n"
    );
    for (path, methods) in description["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            let names: Vec<String> = parameters
                .filter(|parameter| parameter["in"] == "query")
                .map(|parameter| format!("`{}`", parameter["name"].as_str().unwrap()))
                .collect();
            let summary = operation["summary"].as_str().unwrap();
            page += &format!("| `{} {path}` | {summary} | {} |\n", method.to_uppercase(), names.join(", "));
        }
    }
    compare("docs/reference/routes.md", &page);
}
