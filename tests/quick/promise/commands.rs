//! Lists commands, arguments and flags, as the help shows them.

use std::path::Path;
use std::process::Command;

use tests::binary::{self, run};

use super::Lines;

pub(super) fn of_dgt() -> Lines {
    // Unlike the help, this script also has the hidden commands. Each has a case such as `'dgt;block;list' {`.
    let script = run(Command::new(binary::dgt()).args(["completions", "powershell"])).ok();
    let cases = script.lines().filter_map(|line| line.trim().strip_prefix('\'')?.strip_suffix("' {"));
    let commands = cases.filter(|case| !case.contains(";help"));
    commands.flat_map(|case| of(binary::dgt(), &case.replace(';', " "))).collect()
}

/// The lines of one command, whose first word stands for `program`.
pub(super) fn of(program: &Path, command: &str) -> Lines {
    // `dgt mdb dump` would pass `--help` on to its tool.
    let words = Vec::from_iter(command.split(' ').skip(1));
    let ask = if words.is_empty() { "--help" } else { "help" };
    let help = run(Command::new(program).env_clear().arg(ask).args(words)).ok();

    let mut lines = Lines::from([command.to_owned()]);
    let mut position = 0;
    for Entry { head, text } in entries(&help) {
        let mut facts = Vec::new();
        let name = if head.starts_with('-') {
            let words = Vec::from_iter(head.split([',', ' ', '[']));
            let mut spellings = words.iter().rev().filter(|word| word.starts_with('-'));
            let name = spellings.next().unwrap().trim_end_matches('.').to_owned();
            let aliases = [noted(&text, "alias"), noted(&text, "aliases")].concat();
            facts.extend(spellings.chain(&aliases).map(|other| format!(" is also {other}")));
            facts.push(if head.contains(" <") { " VALUE" } else { "" }.to_owned());
            name
        } else {
            position += 1;
            facts.push(if head.starts_with('[') { ", optional" } else { "" }.to_owned());
            format!("argument {position}")
        };
        let variables = noted(&text, "env").into_iter().map(|it| it.trim_end_matches('='));
        facts.extend(variables.map(|variable| format!(" is also ${variable}")));
        facts.extend(values(&text).map(|value| format!(" = {value}")));
        lines.extend(facts.iter().map(|fact| format!("{command} {name}{fact}")));
    }
    lines
}

/// An argument or a flag.
struct Entry<'a> {
    /// Such as `<FILE>` or `-F, --format <FORMAT>`.
    head: &'a str,
    /// Its description, as one line.
    text: String,
}

fn entries(help: &str) -> Vec<Entry<'_>> {
    let mut entries = Vec::<Entry<'_>>::new();
    // Entries follow a heading at the margin. Their descriptions are indented further than any of them.
    for line in help.lines().skip_while(|line| !line.starts_with("Usage:")).filter(|it| it.starts_with(' ')) {
        let text = line.trim_start();
        if line.len() - text.len() <= 6 && text.starts_with(['-', '<', '[']) {
            let (head, text) = text.split_once("  ").unwrap_or((text, ""));
            entries.push(Entry { head, text: text.to_owned() });
        } else if let Some(entry) = entries.last_mut() {
            entry.text += &format!(" {text}");
        }
    }
    entries
}

/// The items of a note such as `[aliases: -n, --count]`.
fn noted<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let note = text.split_once(&format!("[{name}: ")).and_then(|(_, rest)| rest.split_once(']'));
    note.into_iter().flat_map(|(items, _)| items.split(", ")).collect()
}

/// The possible values are in a note, or in a list if any has a description.
fn values(text: &str) -> impl Iterator<Item = &str> {
    let list = text.split_once("Possible values:").map_or("", |(_, list)| list);
    let listed = list.split(" - ").skip(1).filter_map(|item| item.split([':', ' ']).next());
    listed.chain(noted(text, "possible values"))
}
