//! A stored script, and whether a run keeps its promise. The README beside the scripts has the format.

use std::fmt;

/// What a command did.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Outcome {
    code: u8,
    /// Those of its standard output. Spaces and the punctuation of JSON and CSV are layout.
    words: Vec<String>,
}

impl Outcome {
    pub(super) fn new(code: u8, printed: &str) -> Self {
        let words = printed.split(|c: char| c.is_whitespace() || ",\"{}[]".contains(c));
        Self { code, words: words.filter(|word| !word.is_empty()).map(From::from).collect() }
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
    fn keeps(&self, promised: &Self) -> bool {
        let mut words = self.words.iter();
        self.code == promised.code && promised.words.iter().all(|word| words.any(|it| it == word))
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

#[derive(Debug)]
pub(super) struct Step {
    comments: String,
    pub(super) command: String,
    pub(super) expected: Expected,
}

impl Step {
    pub(super) fn is_kept(&self, outcome: &Outcome) -> bool {
        match &self.expected {
            Expected::Success => outcome.is_success(),
            Expected::Unrecorded => false,
            Expected::Record(promised) => outcome.keeps(promised),
        }
    }
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.expected == Expected::Success { '+' } else { '$' };
        writeln!(out, "{}{mark} {}", self.comments, self.command.replace('\n', "\n> "))?;
        if let Expected::Record(Outcome { code, words }) = &self.expected {
            writeln!(out, "{}", format!("= {code} {}", words.join(" ")).trim_end())?;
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
            }),
            ((">", more), Some(step)) => step.command.extend(["\n", more]),
            (("=", record), Some(step)) if step.expected == Expected::Unrecorded => {
                let (code, words) = record.split_once(' ').unwrap_or((record, ""));
                step.expected = Expected::Record(Outcome::new(code.parse().unwrap(), words));
            }
            _ => unreachable!("a script cannot have the line {line:?}"),
        }
    }
    steps
}

#[test]
fn a_run_has_the_exit_code_and_the_words_of_the_release() {
    let is_kept = |script, code, printed| parse(script)[0].is_kept(&Outcome::new(code, printed));
    assert!(is_kept("$ dgt\n= 0 id 7", 0, r#"{"id", 7, "new"}"#));
    assert!(!is_kept("$ dgt\n= 0 id 7", 0, "id 8"));
    assert!(!is_kept("$ dgt\n= 0 1 2", 0, "2 1"));
    assert!(!is_kept("$ dgt\n= 0", 1, ""));
    assert!(!is_kept("$ dgt\n= 1", 0, ""));
    assert!(!is_kept("$ dgt", 0, ""), "it was never recorded");
    assert!(is_kept("+ dgt", 0, "anything"));
    assert!(!is_kept("+ dgt", 1, ""));
}
