//! A stored script, and whether a run keeps its promise. The README beside the scripts has the format.

use std::fmt;

use tests::binary::Ran;

/// The release printed these before the id of each batch. The exit code shows the same.
const BATCH_STATUSES: [&str; 2] = ["COMMITTED", "INVALID"];

/// What a command did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Outcome {
    code: u8,
    /// Those of its standard output. Spaces and the punctuation of JSON and CSV are layout.
    words: Vec<String>,
}

impl Outcome {
    fn new(code: u8, printed: &str) -> Self {
        let words = printed.split(|c: char| c.is_whitespace() || ",\"{}[]".contains(c));
        Self { code, words: words.filter(|word| !word.is_empty()).map(From::from).collect() }
    }

    pub(super) fn of(ran: &Ran) -> Self {
        Self::new(ran.code.unwrap().try_into().unwrap(), &ran.stdout)
    }

    pub(super) fn is_success(&self) -> bool {
        self.code == 0
    }

    /// Leaves out what differs from run to run, such as keys, ids and times.
    pub(super) fn common(&self, again: &Self) -> Option<Self> {
        let same = self.words.iter().zip(&again.words).filter(|(first, second)| first == second);
        (self.code == again.code && self.words.len() == again.words.len())
            .then(|| Self { code: self.code, words: same.map(|(word, _)| word.clone()).collect() })
    }

    /// Output may grow.
    fn has_words_of(&self, promised: &Self) -> bool {
        let mut words = self.words.iter();
        let mut wanted = promised.words.iter().filter(|word| !BATCH_STATUSES.contains(&word.as_str()));
        wanted.all(|word| words.any(|printed| printed == word))
    }

    fn keeps(&self, promised: &Self) -> bool {
        self.code == promised.code && self.has_words_of(promised)
    }
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Expected {
    /// The command merely has to succeed.
    Success,
    /// Its exit code and output count, but the release has not run it yet.
    Unrecorded,
    /// What the release did.
    Record(Outcome),
}

/// How a command differs from the release on purpose.
#[derive(Debug)]
pub(super) struct ListedBreak {
    code: u8,
    /// The command prints this, and the changelog has it.
    pub(super) message: String,
    /// Runs next, and does what the original did in the release.
    upgraded: Option<String>,
}

#[derive(Debug)]
pub(super) struct Step {
    comments: String,
    pub(super) command: String,
    pub(super) expected: Expected,
    pub(super) listed_break: Option<ListedBreak>,
}

impl Step {
    /// What today's code runs: the original command, and the upgraded one if there is one.
    pub(super) fn commands(&self) -> Vec<&str> {
        let mut commands = vec![self.command.as_str()];
        if let Some(listed) = &self.listed_break {
            commands.extend(listed.upgraded.as_deref());
        }
        commands
    }

    /// `runs` has the result of each of the step's [commands](Self::commands).
    pub(super) fn is_kept(&self, runs: &[Ran]) -> bool {
        let success = Outcome::new(0, "");
        let promised = match &self.expected {
            Expected::Success => &success,
            Expected::Unrecorded => return false,
            Expected::Record(promised) => promised,
        };
        let (original, outcome) = (&runs[0], Outcome::of(&runs[0]));
        let Some(ListedBreak { code, message, upgraded }) = &self.listed_break else {
            return outcome.keeps(promised);
        };
        let has_message = original.stdout.contains(message) || original.stderr.contains(message);
        if outcome.code != *code || !has_message {
            return false;
        }
        if upgraded.is_some() {
            return Outcome::of(&runs[1]).keeps(promised);
        }
        outcome.has_words_of(promised)
    }
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.expected == Expected::Success { '+' } else { '$' };
        writeln!(out, "{}{mark} {}", self.comments, self.command.replace('\n', "\n> "))?;
        if let Expected::Record(Outcome { code, words }) = &self.expected {
            writeln!(out, "{}", format!("= {code} {}", words.join(" ")).trim_end())?;
        }
        if let Some(ListedBreak { code, message, upgraded }) = &self.listed_break {
            writeln!(out, "! {code} {message}")?;
            if let Some(upgraded) = upgraded {
                writeln!(out, "~ {upgraded}")?;
            }
        }
        Ok(())
    }
}

pub(super) fn parse(text: &str) -> Vec<Step> {
    let (mut steps, mut comments) = (Vec::<Step>::new(), String::new());
    for line in text.lines() {
        match (line.split_once(' ').unwrap_or((line, "")), steps.last_mut()) {
            (("" | "#", _), _) => comments.extend([line, "\n"]),
            ((mark @ ("$" | "+"), command), _) => steps.push(Step {
                comments: std::mem::take(&mut comments),
                command: command.into(),
                expected: if mark == "$" { Expected::Unrecorded } else { Expected::Success },
                listed_break: None,
            }),
            ((">", more), Some(step)) if step.listed_break.is_none() => step.command.extend(["\n", more]),
            (("=", record), Some(step)) if step.expected == Expected::Unrecorded => {
                let (code, words) = record.split_once(' ').unwrap_or((record, ""));
                step.expected = Expected::Record(Outcome::new(code.parse().unwrap(), words));
            }
            (("!", listed), Some(step)) if step.listed_break.is_none() => {
                let (code, message) = listed.split_once(' ').expect("a break should have a message");
                let code = code.parse().unwrap();
                step.listed_break = Some(ListedBreak { code, message: message.into(), upgraded: None });
            }
            (("~", command), Some(Step { listed_break: Some(listed), .. })) if listed.upgraded.is_none() => {
                listed.upgraded = Some(command.into());
            }
            _ => unreachable!("a script cannot have the line {line:?}"),
        }
    }
    steps
}

fn ran(code: i32, stdout: &str, stderr: &str) -> Ran {
    Ran { code: Some(code), stdout: stdout.into(), stderr: stderr.into() }
}

#[test]
fn a_run_has_the_exit_code_and_the_words_of_the_release() {
    let is_kept = |script, code, printed| parse(script)[0].is_kept(&[ran(code, printed, "")]);
    assert!(is_kept("$ dgt\n= 0 id 7", 0, r#"{"id", 7, "new"}"#));
    assert!(!is_kept("$ dgt\n= 0 id 7", 0, "id 8"));
    assert!(!is_kept("$ dgt\n= 0 1 2", 0, "2 1"));
    assert!(!is_kept("$ dgt\n= 0", 1, ""));
    assert!(!is_kept("$ dgt\n= 1", 0, ""));
    assert!(!is_kept("$ dgt", 0, ""), "it was never recorded");
    assert!(is_kept("+ dgt", 0, "anything"));
    assert!(!is_kept("+ dgt", 1, ""));
    assert!(is_kept("$ dgt\n= 0 COMMITTED id 7", 0, "id 7"));
    assert!(!is_kept("$ dgt\n= 1 INVALID", 0, ""));
}

#[test]
fn a_listed_break_has_its_exit_code_its_message_and_the_recorded_words() {
    let step = parse("$ dgt\n= 0 id 7\n! 4 not yet").remove(0);
    assert!(step.is_kept(&[ran(4, "id 7", "note: not yet")]));
    assert!(!step.is_kept(&[ran(0, "id 7", "note: not yet")]));
    assert!(!step.is_kept(&[ran(4, "id 7", "")]), "the break is silent");
    assert!(!step.is_kept(&[ran(4, "id 8", "note: not yet")]));
}

#[test]
fn an_upgraded_command_does_what_the_release_did() {
    let text = "$ dgt\n= 0 id 7\n! 2 add --tid\n~ dgt --tid 7\n";
    let step = parse(text).remove(0);
    assert_eq!(step.to_string(), text);
    assert_eq!(step.commands(), ["dgt", "dgt --tid 7"]);
    let refused = || ran(2, "", "error: add --tid");
    assert!(step.is_kept(&[refused(), ran(0, "id 7", "")]));
    assert!(!step.is_kept(&[refused(), ran(0, "id 8", "")]));
    assert!(!step.is_kept(&[refused(), ran(4, "id 7", "")]));
    assert!(!step.is_kept(&[ran(0, "id 7", ""), ran(0, "id 7", "")]), "the original has run too");
}
