//! The page of commands, from their help.

use std::collections::BTreeMap;
use std::process::Command;

use tests::binary::{self, run};

use super::{NOTE, compare};

/// An option that this many commands have is described only once.
const SHARED_BY: usize = 3;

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

/// A line at the margin of a help text, and the indented lines below it.
struct Paragraph {
    /// All lines before the first option. Above options, that is their heading.
    text: String,
    /// The lines of each option.
    options: Vec<String>,
}

/// The help of one command.
struct Help {
    /// Such as `dgt block list`.
    command: String,
    paragraphs: Vec<Paragraph>,
}

impl Help {
    fn parse(command: String, help: &str) -> Self {
        let mut paragraphs = Vec::<Paragraph>::new();
        for line in help.lines().map(str::trim_end) {
            let indent = line.len() - line.trim_start().len();
            if indent == 0 && !line.is_empty() {
                paragraphs.push(Paragraph { text: String::new(), options: Vec::new() });
            }
            let Paragraph { text, options } = paragraphs.last_mut().unwrap();
            // Descriptions are indented further than any option.
            if (1..=6).contains(&indent) && line.trim_start().starts_with('-') {
                options.push(String::new());
            }
            options.last_mut().unwrap_or(text).extend([line, "\n"]);
        }
        Self { command, paragraphs }
    }

    fn options(&self) -> impl Iterator<Item = &str> {
        self.paragraphs.iter().flat_map(|it| &it.options).map(|option| option.trim_end())
    }
}

fn help_of(command: &[&str]) -> String {
    // The help shows the values of variables, and is wrapped at `COLUMNS`.
    run(Command::new(binary::dgt()).env_clear().arg("help").args(command)).ok()
}

/// The help of all commands below `command`, whose own help is `help`.
fn below(command: &[&str], help: &str) -> Vec<Help> {
    let mut all = Vec::new();
    for name in listed(help, command.is_empty()) {
        let command = [command, &[name]].concat();
        let help = help_of(&command);
        all.push(Help::parse(format!("dgt {}", command.join(" ")), &help));
        all.extend(below(&command, &help));
    }
    all
}

/// An option's text without its layout, which depends on the command's other options.
fn words(option: &str) -> Vec<&str> {
    option.split_whitespace().collect()
}

fn flag(option: &str) -> &str {
    option.split([' ', '\n', '[']).find(|word| word.starts_with("--")).unwrap()
}

fn is_universal(option: &str) -> bool {
    ["--help", "--strict"].contains(&flag(option))
}

/// A link to a heading of the same page.
fn link(text: &str, heading: &str) -> String {
    format!("[`{text}`](#{})", heading.replace(['`', ','], "").replace(' ', "-"))
}

/// An option that many commands describe in the same words.
struct Shared<'a> {
    option: &'a str,
    /// The heading under which the help lists it, such as `Output`.
    group: &'a str,
    heading: String,
}

/// The shared options, in the order of their groups and flags.
fn shared(helps: &[Help]) -> Vec<Shared<'_>> {
    let mut uses = BTreeMap::<_, Vec<_>>::new();
    for help in helps {
        for paragraph in &help.paragraphs {
            let group = paragraph.text.trim_end().trim_end_matches(':');
            let options = paragraph.options.iter().map(|option| option.trim_end());
            for option in options.filter(|option| !is_universal(option)) {
                uses.entry((flag(option), words(option))).or_default().push((option, group, &help.command));
            }
        }
    }
    let firsts = Vec::from_iter(uses.values().filter(|it| it.len() >= SHARED_BY).map(|it| it[0]));
    let named = firsts.iter().map(|&(option, group, command)| {
        let name = flag(option);
        let has_namesake = firsts.iter().filter(|(other, ..)| flag(other) == name).count() > 1;
        let heading = if has_namesake { format!("`{name}`, as in {command}") } else { format!("`{name}`") };
        Shared { option, group: if group == "Options" { "Other options" } else { group }, heading }
    });
    let mut named = Vec::from_iter(named);
    named.sort_by_key(|shared| (shared.group == "Other options", shared.group));
    named
}

/// A command's help, with links in place of what another section has.
fn section(help: &Help, all: &[Help], shared: &[Shared<'_>]) -> String {
    let find = |option: &str| shared.iter().find(|it| words(it.option) == words(option));
    let mut text = String::new();
    let mut links = String::new();
    let options = help.options().filter_map(find).map(|it| link(flag(it.option), &it.heading));
    let options = Vec::from_iter(options).join(", ");
    if !options.is_empty() {
        links += &format!("\nShared options: {options}.\n");
    }
    for member in all.iter().filter(|it| it.command.rsplit_once(' ').is_some_and(|it| it.0 == help.command)) {
        let purpose = member.paragraphs[0].text.trim_end();
        links += &format!("\n- {}: {purpose}", link(&member.command, &member.command));
    }
    if !links.is_empty() && !links.ends_with('\n') {
        links += "\n";
    }
    for paragraph in help.paragraphs.iter().filter(|it| !it.text.starts_with("Commands:")) {
        if paragraph.text.starts_with("Similar commands:") {
            let first = all.iter().find(|it| it.paragraphs.iter().any(|it| it.text == paragraph.text));
            if let Some(first) = first.filter(|it| it.command != help.command) {
                links += &format!("\nSimilar commands: see {}.\n", link(&first.command, &first.command));
                continue;
            }
        }
        let own = paragraph.options.iter().filter(|it| !is_universal(it) && find(it).is_none());
        let own = String::from_iter(own.map(String::as_str));
        if paragraph.options.is_empty() {
            text += &paragraph.text;
        } else if !own.is_empty() {
            text += &format!("{}{}\n\n", paragraph.text, own.trim_end());
        }
    }
    let level = if help.command.split(' ').count() == 2 { "##" } else { "###" };
    format!("\n{level} {}\n```text\n{}\n```\n{links}", help.command, text.trim_end())
}

#[test]
fn the_page_of_commands_matches_the_help() {
    let top = help_of(&[]);
    let helps = below(&[], &top);
    let shared = shared(&helps);
    let mut page = format!(
        "# Commands\n\n{NOTE}\n\nThis is what `dgt help` prints, for the program and for each command. \
         Options that many commands share are described once, under [Shared options](#shared-options), and each command links to \
         its own. `--help` and [`--strict`](../build/scripts.md) are left out, because all commands accept them, except the tools of `dgt mdb`. \
         The help also omits flags that a command accepts but that have no effect there, such as `--wait` of `dgt dec exchange offer`.\n\n\
         ```text\n{}\n```\n",
        Vec::from_iter(top.trim_end().lines().map(str::trim_end)).join("\n")
    );
    page.extend(helps.iter().map(|help| section(help, &helps, &shared)));
    page += "\n## Shared options\nWhere commands describe a flag differently, each description has its own heading.\n";
    for group in shared.chunk_by(|first, second| first.group == second.group) {
        page += &format!("\n### {}\n", group[0].group);
        for Shared { option, heading, .. } in group {
            page += &format!("\n#### {heading}\n```text\n{option}\n```\n");
        }
    }

    for command in ["start", "version", "dec token mint"] {
        assert!(page.contains(&format!("# dgt {command}\n")), "the walk missed `dgt {command}`");
    }
    let all_words = words(&page).join(" ");
    for option in helps.iter().flat_map(Help::options).filter(|option| !is_universal(option)) {
        assert!(all_words.contains(&words(option).join(" ")), "the page lacks {option}");
    }
    assert_eq!(all_words.matches("else http://127.0.0.1:8108] [env: DGT_API_URL]").count(), 1);
    compare("docs/reference/commands.md", &page);
}
