//! An administrator who copies the lines `run` and `then` from the report of `dgt doctor` into a shell.

use crate::wait::wait;

/// More steps mean that the advice goes in a circle.
const MOST_STEPS: usize = 12;

/// Begins with the command `call`, and returns the commands that were advised until no step was left. `shell` runs a
/// line that must succeed, and returns its output. `answers` are the values of `--answer` that the administrator knows.
#[allow(clippy::print_stdout, reason = "the transcript explains a failed test")]
pub fn follow(shell: impl Fn(&str) -> String, call: &str, answers: &[&str]) -> Vec<String> {
    let mut call = call.to_owned();
    let mut commands = Vec::new();
    loop {
        let command = wait("the advice leads to a next step", || {
            // The exit code depends only on the checks.
            let report = shell(&format!("{call} 2>&1 || true"));
            println!("$ {call}\n{report}");
            if !report.contains("\nerrors: ") {
                // The container or the pod may not be running yet.
                return Err(report);
            }
            let line =
                |label: &str| report.lines().find_map(|line| line.strip_prefix(&format!("{label:<9}")));
            if let Some(flag) = line("answer") {
                let is_asked =
                    |answer: &&&str| flag.contains(&format!(" {}=", answer.split('=').next().unwrap()));
                let answer = answers.iter().find(is_asked).unwrap_or_else(|| panic!("no answer: {report}"));
                call += &format!(" --answer {answer}");
                return Err(report);
            }
            let Some(then) = line("then") else {
                assert_eq!(line("next"), None);
                return Ok(None);
            };
            then.clone_into(&mut call);
            line("run").map(|command| Some(command.to_owned())).ok_or_else(|| report.clone())
        });
        let Some(command) = command else { return commands };
        println!("$ {command}\n{}", shell(&command));
        commands.push(command);
        assert!(commands.len() < MOST_STEPS, "the advice goes in a circle: {commands:#?}");
    }
}
