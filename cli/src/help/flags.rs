//! Arranges the flags in a command's help: first the command's own, then the shared ones under their headings.
//!
//! Only the copy of the parser that prints help is arranged, so hiding a flag here cannot change its effect.

use clap::{Arg, ArgAction, Command};

use crate::connection::network_pin;

/// The headings in their order, and the flags under each. A value's name tells a shared flag from a namesake, such as
/// `--key KEY` of `dgt block show`.
const HEADINGS: [(&str, &[&str]); 8] = [
    (
        "Paging and past blocks",
        &["start POSITION", "limit ITEMS", "limit BLOCKS", "limit CHANGES", "reverse", "head", "allow-newer"],
    ),
    ("Key and signing", &["key FILE", "as", "valid"]),
    ("Waiting", &["wait", "for-approval"]),
    ("Output", &["format", "show-batches"]),
    (CONNECTION, &["url", "fallback", "network-id", "token-file", "fresh"]),
    ("Node folder", &["home", "config"]),
    (
        "Node settings",
        &[
            "api",
            "admin ADDRESS",
            "component ADDRESS",
            "follow",
            "map-gib",
            "log-format",
            "log-level",
            "set KEY=VALUE",
        ],
    ),
    ("General", &["strict", "help"]),
];
const CONNECTION: &str = "Connection and login";

/// Commands, and the flags that they share with other commands but that have no effect there.
pub(super) const WITHOUT_EFFECT: [(&[&str], &[&str]); 4] = [
    (&["dec exchange offer"], &["wait", "now", "for-approval", "show-batches"]),
    (&["dec exchange accept"], &["wait", "for-approval", "show-batches"]),
    (&["query reindex"], &["fresh"]),
    (&["completions", "man", "version"], &["strict"]),
];

/// Gives a subcommand the flags that clap would add only while parsing, too late to arrange them.
pub(super) fn completed(mut command: Command, inherited: &[Arg]) -> Command {
    for flag in inherited {
        if command.get_arguments().all(|own| own.get_id() != flag.get_id()) {
            command = command.arg(flag);
        }
    }
    if command.is_disable_help_flag_set() {
        return command;
    }
    let help = Arg::new("help").short('h').long("help").action(ArgAction::Help).help("Print help");
    command.disable_help_flag(true).arg(help)
}

/// `path` is the command without `dgt`, such as `dec send`.
pub(super) fn arranged(mut command: Command, path: &str) -> Command {
    let shared = command.get_arguments().filter_map(|flag| Some((place(flag)?, flag.get_id().clone())));
    let mut shared = Vec::from_iter(shared);
    shared.sort_unstable();
    // clap prints headings in the order of their first flags, and `mut_arg` moves a flag to the end.
    for ((heading, order), id) in shared {
        command = command.mut_arg(id, |flag| flag.help_heading(HEADINGS[heading].0).display_order(order));
    }
    let rows = WITHOUT_EFFECT.iter().filter(|(commands, _)| commands.contains(&path));
    let hidden = Vec::from_iter(rows.flat_map(|(_, flags)| flags.iter().copied()));
    command.mut_args(|flag| {
        if flag.get_long().is_some_and(|name| hidden.contains(&name)) { flag.hide(true) } else { flag }
    })
}

/// The index of a shared flag's heading, and its position there. A required flag stays among the command's own.
fn place(flag: &Arg) -> Option<(usize, usize)> {
    let name = flag.get_long().filter(|_| !flag.is_required_set())?;
    // This kind of `--home` is another way to give `--url`, and so follows it.
    if name == "home" && flag.is_global_set() {
        return Some((HEADINGS.iter().position(|(title, _)| *title == CONNECTION)?, 1));
    }
    // A command's own flag of that name verifies a network file.
    if name == "network-id" && flag.get_id() != network_pin::FLAG {
        return None;
    }
    let with_value = flag.get_value_names().and_then(<[_]>::first).map(|value| format!("{name} {value}"));
    HEADINGS.iter().enumerate().find_map(|(heading, (_, rows))| {
        let row = rows.iter().position(|row| *row == name || Some(*row) == with_value.as_deref())?;
        Some((heading, 2 * row))
    })
}
