//! Gives `-F` to every command that writes to the ledger. Those are the ones with `--wait`, which none can do without.

use std::ffi::OsString;

use clap::{Arg, ArgMatches, Command, value_parser};

use crate::output::DocumentFormat;

const FORMAT: &str = "format";
/// These wait for what others write.
const READERS: [[&str; 2]; 2] = [["batch", "status"], ["contract", "events"]];

pub(crate) fn offered(program: Command) -> Command {
    program.mut_subcommands(|command| {
        if !has(&command, "wait") || has(&command, FORMAT) {
            return offered(command);
        }
        let flag = Arg::new(FORMAT).short('F').long(FORMAT).value_name("FORMAT");
        let help =
            "With json or yaml, print one object with the outcome and the batch's id, even if the command fails";
        offered(
            command.arg(flag.value_parser(value_parser!(DocumentFormat)).default_value("default").help(help)),
        )
    })
}

/// The format of the outcome, if the command writes and is asked for one.
pub(crate) fn requested(program: &Command, matches: &ArgMatches) -> Option<DocumentFormat> {
    let format = writer(program, matches)?.try_get_one(FORMAT).ok()??;
    Some(*format).filter(|format| *format != DocumentFormat::Default)
}

/// The same for a command line that has an error, at which the parser stops.
pub(crate) fn requested_despite_error(program: Command, words: &[OsString]) -> Option<DocumentFormat> {
    let mut lenient = program.ignore_errors(true);
    let matches = lenient.try_get_matches_from_mut(words).ok()?;
    writer(&lenient, &matches)?;
    let line = Vec::from_iter(words.iter().map(|word| word.to_string_lossy()));
    let has_value = |value: &str| {
        let joined = [format!("-F{value}"), format!("-F={value}"), format!("--format={value}")];
        line.windows(2).any(|pair| ["-F", "--format"].contains(&&*pair[0]) && pair[1] == value)
            || line.iter().any(|word| joined.iter().any(|it| it == word))
    };
    [("json", DocumentFormat::Json), ("yaml", DocumentFormat::Yaml)]
        .into_iter()
        .find_map(|(value, format)| has_value(value).then_some(format))
}

/// The arguments of the chosen subcommand, if that writes.
fn writer<'m>(mut command: &Command, mut matches: &'m ArgMatches) -> Option<&'m ArgMatches> {
    let mut path = Vec::new();
    while let Some((name, inner)) = matches.subcommand() {
        (command, matches) = (command.find_subcommand(name)?, inner);
        path.push(name);
    }
    (has(command, "wait") && !READERS.iter().any(|reader| path == reader)).then_some(matches)
}

fn has(command: &Command, id: &str) -> bool {
    command.get_arguments().any(|argument| argument.get_id() == id)
}
