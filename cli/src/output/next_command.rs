//! Prints the user's own command line again, with the flags that resolve a refusal.

use std::path::Path;

use anyhow::{Error, anyhow};
use dgt_client::url::without_password;
use import::ImportError;

use super::text::shell_word;

/// These flags may be repeated. Any other flag replaces its earlier value.
const REPEATABLE: [&str; 6] = ["--ignore", "--map", "--type", "--null", "--notation", "--drop-zeros"];

/// The user's own command line with these words added, quoted for a shell.
pub(crate) fn command_with(flags: &[impl AsRef<str>]) -> String {
    command_line(&arguments(), flags)
}

/// The error with the file's label as its context, followed by the whole command for each of its choices.
pub(crate) fn file_error(label: &str, error: ImportError) -> Error {
    let verb = match error.choices() {
        [] => return Error::new(error).context(label.to_owned()),
        [_] => "run",
        _ => "run one of",
    };
    let reads_pipe = arguments().iter().any(|word| word == "-");
    let condition = if reads_pipe { " with the same standard input" } else { "" };
    let mut lines = vec![format!("{label}: {error}"), format!("to continue{condition}, {verb}:")];
    lines.extend(error.choices().iter().map(|flags| format!("  {}", command_with(flags))));
    anyhow!(lines.join("\n"))
}

fn arguments() -> Vec<String> {
    std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned()).collect()
}

fn command_line(arguments: &[String], flags: &[impl AsRef<str>]) -> String {
    let end = arguments.iter().position(|word| word == "--").unwrap_or(arguments.len());
    let (mut words, positional) = (without_secrets(&arguments[..end]), &arguments[end..]);
    let mut flags = flags.iter().map(AsRef::<str>::as_ref).peekable();
    while let Some(flag) = flags.next() {
        let is_repeatable = REPEATABLE.contains(&flag);
        // A heading or the name of a sheet may itself look like a flag.
        let takes_text = is_repeatable || flag == "--sheet";
        let value = flags.next_if(|word| takes_text || !word.starts_with("--"));
        if !is_repeatable {
            remove(&mut words, flag, value.is_some());
        }
        match value {
            Some(value) if value.starts_with('-') => words.push(format!("{flag}={value}")),
            Some(value) => words.extend([flag.to_owned(), value.to_owned()]),
            None => words.push(flag.to_owned()),
        }
    }
    let quoted: Vec<String> = words.iter().chain(positional).map(|word| shell_word(word)).collect();
    format!("dgt {}", quoted.join(" "))
}

fn remove(words: &mut Vec<String>, flag: &str, takes_value: bool) {
    let joined = format!("{flag}=");
    words.retain(|word| !word.starts_with(&joined));
    if let Some(at) = words.iter().position(|word| word == flag) {
        let end = words.len().min(at + 1 + usize::from(takes_value));
        words.drain(at..end);
    }
}

/// An error is often written to a log, which more people can read than the script.
fn without_secrets(arguments: &[String]) -> Vec<String> {
    let (mut words, mut previous) = (Vec::new(), "");
    for word in arguments {
        words.push(match word.split_once('=') {
            Some((flag, value)) if flag.starts_with("--") => format!("{flag}={}", public_value(flag, value)),
            _ => public_value(previous, word),
        });
        previous = word.as_str();
    }
    words
}

fn public_value(flag: &str, value: &str) -> String {
    match flag {
        "--url" => without_password(value),
        "--fallback" => value.split(',').map(without_password).collect::<Vec<_>>().join(","),
        // The value may be the key itself, given in place of its path.
        "--key" if !Path::new(value).exists() => "KEY_FILE".to_owned(),
        _ => value.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::command_line;

    fn extended(line: &str, flags: &[&str]) -> String {
        let arguments: Vec<String> = line.split(' ').map(str::to_owned).collect();
        command_line(&arguments, flags)
    }

    #[test]
    fn a_single_value_is_replaced_and_a_repeatable_one_is_added() {
        let flags = ["--totals", "skip", "--skip-paid", "--ignore", "Cost centre"];
        for line in ["run a --totals keep --ignore B", "run a --skip-paid --totals=keep --ignore B"] {
            assert_eq!(
                extended(line, &flags),
                "dgt run a --ignore B --totals skip --skip-paid --ignore 'Cost centre'"
            );
        }
    }

    #[test]
    fn values_and_files_may_begin_with_a_dash() {
        assert_eq!(
            extended("run -- --sheet", &["--ignore", "--", "--sheet", "--old", "--null", "-"]),
            "dgt run '--ignore=--' '--sheet=--old' '--null=-' -- --sheet"
        );
    }

    #[test]
    fn secrets_and_control_characters_are_not_printed() {
        let flags = ["--ignore", "\u{1b}[2J"];
        assert_eq!(
            extended("run --url https://ann:se=cret@node --key 0123abcd", &flags),
            r"dgt run --url https://node --key KEY_FILE --ignore '\u{1b}[2J'"
        );
        assert_eq!(extended("run --fallback a:secret@one,b:secret@two", &[]), "dgt run --fallback 'one,two'");
        assert_eq!(extended("run --url=ann:secret@node", &[]), "dgt run '--url=node'");
    }
}
