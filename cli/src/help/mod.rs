//! Leads people to the right command: a short page for `dgt` alone, groups in `dgt help`, headings for shared flags,
//! examples and tips. clap itself has only one list of commands.

mod common;
mod examples;
mod flags;
mod guesses;
mod neighbours;

use clap::builder::{StyledStr, Styles};
use clap::{Arg, Command};

use self::common::{COMMON, FIRST_STEPS};
pub(super) use self::guesses::with_tips;
use self::neighbours::NEIGHBOURS;

/// The most columns that help takes.
pub(super) const WIDTH: usize = 100;

/// Each heading, and the names of its commands.
pub(super) const GROUPS: [(&str, &str); 6] = [
    ("Run a node", "start init config status peer doctor healthcheck log operator client"),
    (
        "Use the ledger",
        "container query private contract dec bgt batch block transaction receipt state export feed gateway",
    ),
    (
        "Set up and govern a network",
        "testnet keygen member genesis deploy join topology rotate settings proposal processor identity",
    ),
    ("Back up and recover", "backup keys snapshot archive prune rollback relaunch next-start dump load mdb"),
    ("Audit", "verify verify-proof verify-certificate digest"),
    ("About dgt", "completions man version help"),
];

/// Replaces the list of commands in the help of `program` with the groups.
pub(super) fn grouped(program: Command) -> Command {
    let groups = GROUPS.map(|(title, names)| group(&program, title, names.split(' '))).join("\n\n");
    program.before_help(groups).help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{{before-help}}{}\n{{options}}",
        heading("Options")
    ))
}

/// Replaces the help of `program` with what a new user needs.
pub(super) fn for_beginners(program: Command) -> Command {
    let steps = format!("{}\n  {}", heading("To begin"), FIRST_STEPS.join("\n  "));
    let common = group(&program, "Common commands", COMMON.into_iter());
    program.help_template(format!(
        "{{about}}\n\n{{usage-heading}} {{usage}}\n\n{steps}\n\n{common}\n\n\
         `dgt --help` lists all commands, and `dgt help COMMAND` explains one."
    ))
}

/// Arranges the flags in the help of every subcommand, and ends the help with the subcommand's examples and with how it
/// differs from its neighbours.
pub(super) fn annotated(program: Command) -> Command {
    annotated_below(program, "")
}

fn annotated_below(parent: Command, parent_path: &str) -> Command {
    let inherited =
        Vec::<Arg>::from_iter(parent.get_arguments().filter(|flag| flag.is_global_set()).cloned());
    parent.mut_subcommands(|command| {
        let path = format!("{parent_path} {}", command.get_name());
        let path = path.trim_start();
        let command = annotated_below(flags::completed(command, &inherited), path);
        with_ending(flags::arranged(command, path), path)
    })
}

fn with_ending(command: Command, path: &str) -> Command {
    let own = command.get_after_help().map(ToString::to_string);
    let examples = examples::of(path).map(|lines| format!("{}\n{lines}", heading("Examples")));
    let is_top_level = !path.contains(' ');
    let neighbours = NEIGHBOURS.iter().find(|set| is_top_level && set.iter().any(|(name, _)| *name == path));
    let similar = neighbours.map(|set| {
        listing("Similar commands", set.iter().map(|&(name, difference)| (name, difference.into())))
    });
    let parts = Vec::from_iter(own.into_iter().chain(examples).chain(similar));
    if parts.is_empty() { command } else { command.after_help(parts.join("\n\n")) }
}

fn heading(title: &str) -> String {
    let style = *Styles::default().get_header();
    format!("{style}{title}:{style:#}")
}

/// Lists some commands of `program`, with their descriptions.
fn group(program: &Command, title: &str, names: impl Iterator<Item = &'static str>) -> String {
    let about = |name| match name {
        // clap adds this command only when it parses.
        "help" => Some("Print this message or the help of the given subcommand(s)".into()),
        _ => program.find_subcommand(name)?.get_about().cloned(),
    };
    listing(title, names.filter_map(|name| Some((name, about(name)?))))
}

fn listing(title: &str, entries: impl Iterator<Item = (&'static str, StyledStr)>) -> String {
    // A program that has only these commands lets clap align and wrap them.
    let mut part = Command::new("dgt")
        .subcommands(entries.map(|(name, about)| Command::new(name).about(about)))
        .disable_help_subcommand(true)
        .max_term_width(WIDTH)
        .help_template(format!("{}\n{{subcommands}}", heading(title)));
    part.render_help().ansi().to_string().trim_end().to_owned()
}

/// Every command and flag that the tables of the help name, and every guess, without `dgt`.
#[cfg(test)]
pub(super) fn named_and_guessed() -> (Vec<String>, Vec<&'static str>) {
    let neighbours = NEIGHBOURS.into_iter().flatten();
    let texts = guesses::GUESSES.iter().chain(neighbours.clone()).map(|(_, text)| *text);
    let quoted = texts.flat_map(|text| text.split('`').filter_map(|part| part.strip_prefix("dgt ")));
    let named = quoted.chain(neighbours.map(|(name, _)| *name)).chain(COMMON);
    let named = named.chain(examples::all().map(|(name, _)| name)).map(str::to_owned);
    let hidden = flags::WITHOUT_EFFECT.into_iter().flat_map(|(commands, flags)| {
        commands.iter().flat_map(move |command| flags.iter().map(move |flag| format!("{command} --{flag}")))
    });
    (
        named.chain(hidden).collect(),
        guesses::GUESSES.iter().flat_map(|(guesses, _)| guesses.split(", ")).collect(),
    )
}
