//! Runs the commands that a page shows, and compares their output.

use std::process::Command;

use tests::binary::{self, run};

/// Ends the output of each command, before its exit code.
const END: &str = "\u{1e}";

/// The language and the text of each code block.
pub(super) fn blocks(page: &str) -> impl Iterator<Item = (&str, &str)> {
    page.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'))
}

/// Runs the text of `console` blocks in one `bash`, with the tested `dgt` first on its `PATH`.
///
/// A command follows `$ `, and continues in lines that begin with four spaces. Each other line must be among those that
/// the command prints, in this order, with anything in place of `...`. A command fails if its first begins with `error`.
pub(super) fn follow(bash: &mut Command, transcript: &str) {
    let mut examples = Vec::<(String, Vec<&str>)>::new();
    for line in transcript.lines() {
        match (line.strip_prefix("$ "), examples.last_mut()) {
            (Some(command), _) => examples.push((command.to_owned(), Vec::new())),
            (None, Some((command, _))) if line.starts_with("    ") => command.extend(["\n", line]),
            (None, last) => last.unwrap().1.push(line),
        }
    }
    let mut script = "exec 2>&1; set -o pipefail; PATH=$tested:$PATH\n".to_owned();
    script.extend(examples.iter().map(|(command, _)| format!("{command}\nprintf '{END}%s{END}' $?\n")));
    bash.args(["-c", &script]).env("tested", binary::dgt().parent().unwrap()).env("no_proxy", "*");
    let output = run(bash).ok();

    let mut outputs = output.split(END);
    for (command, shown) in examples {
        let (printed, code) = (outputs.next().unwrap(), outputs.next().unwrap());
        let fails = shown.first().is_some_and(|line| line.starts_with("error"));
        assert_eq!(code, if fails { "1" } else { "0" }, "{command}\n{printed}");
        let mut lines = printed.lines();
        for shown in shown {
            assert!(lines.any(|line| matches(line, shown)), "{command}: {shown:?} is not in\n{printed}");
        }
    }
}

fn matches(printed: &str, shown: &str) -> bool {
    let mut parts = shown.split("...");
    let rest = printed.strip_prefix(parts.next().unwrap());
    let rest = parts.fold(rest, |rest, part| Some(rest?.split_once(part)?.1));
    rest.is_some_and(|rest| rest.is_empty() || shown.ends_with("..."))
}
