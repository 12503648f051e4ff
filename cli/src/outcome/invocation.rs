//! The flags that all writing commands share, and what the command line specifies for the outcome. The writing commands
//! are those with `--wait`, which none can do without.

use std::ffi::OsString;

use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use txfamilies::dec::Label;
use txfamilies::request::Key;

use crate::output::DocumentFormat;

const FORMAT: &str = "format";
const FOR_APPROVAL: &str = "for_approval";
const SHOW_BATCHES: &str = "show_batches";
/// These wait for something else than a batch of their own.
const READERS: [&[&str]; 2] = [&["batch", "status"], &["contract", "events"]];
/// It posts no batch, but prints the same object on request.
const BACKUP: &[&str] = &["backup", "create"];
/// Nobody has to approve the writes of these commands, or the command is itself only an approval.
const WITHOUT_APPROVALS: [&[&str]; 5] =
    [&["batch"], &["bgt"], &["container"], &["dec", "approve"], &["proposal"]];

/// How a command is to report its outcome.
#[derive(Clone, Debug, Default)]
pub(crate) struct Invocation {
    pub(crate) is_write: bool,
    /// Whether the exit code follows from the outcome. Otherwise a failure has the code 1, 2 or 5.
    pub(super) has_outcome: bool,
    /// The format of the object that the command owes its caller, however it ends.
    pub(crate) format: Option<DocumentFormat>,
    pub(super) is_for_approval: bool,
    /// Whether the command posts nothing in any case, and so claims no effect.
    pub(super) only_prepares: bool,
    pub(super) waits: bool,
    pub(crate) shows_batches: bool,
    pub(super) transfer_id: Option<Label>,
    pub(super) idempotency_key: Option<Key>,
    /// Whether the ledger recognises a retry of the command.
    pub(crate) has_id: bool,
}

impl Invocation {
    pub(crate) fn of(program: &Command, matches: &ArgMatches) -> Self {
        let Some((path, command, matches)) = chosen(program, matches) else { return Self::default() };
        let waits = value::<u64>(matches, "wait").is_some_and(|seconds| seconds > 0);
        if !is_writer(&path, command) {
            let has_outcome = path == ["verify-proof"] || (path == ["batch", "status"] && waits);
            return Self { has_outcome, waits, ..Self::default() };
        }
        let format = value(matches, FORMAT).filter(|format| *format != DocumentFormat::Default);
        if path == BACKUP {
            return Self { is_write: format.is_some(), format, ..Self::default() };
        }
        let mut transfer_ids: Vec<Label> = match matches.try_get_many("tids") {
            Ok(Some(tids)) => tids.cloned().collect(),
            // The id of an offer is also the default id of its acceptance.
            _ => value(matches, "tid").or_else(|| value(matches, "offer")).into_iter().collect(),
        };
        let idempotency_key = value(matches, "idempotency_key");
        Self {
            is_write: true,
            has_outcome: true,
            format,
            is_for_approval: value(matches, FOR_APPROVAL).unwrap_or(false),
            only_prepares: value::<bool>(matches, "dry_run").unwrap_or(false)
                || matches!(path[..], ["dec", "exchange", "offer" | "accept"]),
            waits,
            shows_batches: value(matches, SHOW_BATCHES).unwrap_or(false),
            // A rejection may have its ids in a file.
            has_id: !transfer_ids.is_empty() || idempotency_key.is_some() || path == ["dec", "reject"],
            transfer_id: if transfer_ids.len() == 1 { transfer_ids.pop() } else { None },
            idempotency_key,
        }
    }

    /// The same for a command line that has an error, at which the parser stops.
    pub(crate) fn despite_error(program: Command, words: &[OsString]) -> Self {
        let mut lenient = program.ignore_errors(true);
        let Ok(matches) = lenient.try_get_matches_from_mut(words) else { return Self::default() };
        if !chosen(&lenient, &matches).is_some_and(|(path, command, _)| is_writer(&path, command)) {
            return Self::default();
        }
        let line: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
        let has_value = |value: &str| {
            let joined = [format!("-F{value}"), format!("-F={value}"), format!("--format={value}")];
            line.windows(2).any(|pair| ["-F", "--format"].contains(&&*pair[0]) && pair[1] == value)
                || line.iter().any(|word| joined.iter().any(|form| form == word))
        };
        let formats = [("json", DocumentFormat::Json), ("yaml", DocumentFormat::Yaml)];
        let format = formats.into_iter().find(|(name, _)| has_value(name)).map(|(_, format)| format);
        Self { is_write: true, has_outcome: true, format, ..Self::default() }
    }
}

/// Gives every writing command the flags about its outcome.
pub(crate) fn with_outcome_flags(program: Command) -> Command {
    with_flags_below(program, &[])
}

fn with_flags_below(parent: Command, path: &[&str]) -> Command {
    parent.mut_subcommands(|command| {
        let name = command.get_name().to_owned();
        let path = [path, &[name.as_str()]].concat();
        let command = if is_writer(&path, &command) { with_flags(command, &path) } else { command };
        with_flags_below(command, &path)
    })
}

fn with_flags(mut command: Command, path: &[&str]) -> Command {
    if !has(&command, FORMAT) {
        let flag = Arg::new(FORMAT).short('F').long(FORMAT).value_name("FORMAT");
        let help = "With json or yaml, print one object with the outcome and the batch's id, even if the command fails";
        command =
            command.arg(flag.value_parser(value_parser!(DocumentFormat)).default_value("default").help(help));
    }
    if path == BACKUP {
        return command;
    }
    if !WITHOUT_APPROVALS.iter().any(|start| path.starts_with(start)) {
        let flag = Arg::new(FOR_APPROVAL).long("for-approval").action(ArgAction::SetTrue);
        command = command.arg(flag.help("Exit with 0 instead of 4 if others must still approve or vote"));
    }
    let flag = Arg::new(SHOW_BATCHES).long("show-batches").action(ArgAction::SetTrue);
    command.arg(flag.help("Also print the status and the id of each batch"))
}

/// The names of the chosen subcommand, its definition and its arguments.
fn chosen<'c, 'm>(
    mut command: &'c Command,
    mut matches: &'m ArgMatches,
) -> Option<(Vec<&'m str>, &'c Command, &'m ArgMatches)> {
    let mut path = Vec::new();
    while let Some((name, inner)) = matches.subcommand() {
        (command, matches) = (command.find_subcommand(name)?, inner);
        path.push(name);
    }
    Some((path, command, matches))
}

fn is_writer(path: &[&str], command: &Command) -> bool {
    has(command, "wait") && !READERS.contains(&path)
}

fn has(command: &Command, id: &str) -> bool {
    command.get_arguments().any(|argument| argument.get_id() == id)
}

/// `None` if the command has no such argument.
fn value<T: Clone + Send + Sync + 'static>(matches: &ArgMatches, id: &str) -> Option<T> {
    matches.try_get_one(id).ok()?.cloned()
}
