//! A stored script, and whether a run keeps its promise. `tests/vectors/promise/README.md` has the format.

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

#[derive(Debug)]
pub(super) struct Step {
    comments: String,
    pub(super) command: String,
    /// What each release did. `None` if the command merely has to succeed.
    pub(super) records: Option<Vec<(String, Outcome)>>,
}

impl Step {
    pub(super) fn lacks_record_of(&self, commit: &str) -> bool {
        self.records.as_ref().is_some_and(|records| records.iter().all(|(release, _)| release != commit))
    }

    /// A refusal is a promise only if all releases refused. Where releases succeeded in different ways, no version can
    /// do both, so it must warn.
    pub(super) fn is_kept(&self, outcome: &Outcome, has_warned: bool) -> bool {
        let Some(records) = &self.records else { return outcome.is_success() };
        let mut promised = Vec::from_iter(records.iter().map(|(_, it)| it));
        if promised.iter().any(|it| it.is_success()) {
            promised.retain(|it| it.is_success());
        }
        let kept = promised.iter().filter(|it| outcome.keeps(it)).count();
        kept > 0 && (kept == promised.len() || has_warned)
    }
}

impl fmt::Display for Step {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.records.is_some() { '$' } else { '+' };
        writeln!(out, "{}{mark} {}", self.comments, self.command.replace('\n', "\n> "))?;
        self.records.iter().flatten().try_for_each(|(release, Outcome { code, words })| {
            writeln!(out, "{}", format!("= {release} {code} {}", words.join(" ")).trim_end())
        })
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
                records: (mark == "$").then(Vec::new),
            }),
            ((">", more), Some(step)) => step.command.extend(["\n", more]),
            (("=", record), Some(Step { records: Some(records), .. })) => {
                let [release, code, words] = {
                    let mut fields = record.splitn(3, ' ');
                    [(); 3].map(|()| fields.next().unwrap_or_default())
                };
                records.push((release.into(), Outcome::new(code.parse().unwrap(), words)));
            }
            _ => unreachable!("a script cannot have the line {line:?}"),
        }
    }
    steps
}

#[test]
fn a_run_does_what_every_release_did_or_warns() {
    let is_kept = |records: &str, code, printed, has_warned| {
        parse(&format!("$ dgt\n{records}"))[0].is_kept(&Outcome::new(code, printed), has_warned)
    };
    assert!(is_kept("= a 0 id 7", 0, r#"{"id", 7, "new"}"#, false));
    assert!(!is_kept("= a 0 id 7", 0, "id 8", true));
    assert!(!is_kept("= a 0 1 2", 0, "2 1", true));
    assert!(!is_kept("= a 0\n= b 1", 1, "", true));
    assert!(is_kept("= a 0\n= b 1", 0, "", false));
    assert!(!is_kept("= a 1\n= b 1", 0, "", true));
    assert!(!is_kept("= a 0 here\n= b 0 there", 0, "there", false));
    assert!(is_kept("= a 0 here\n= b 0 there", 0, "there", true));
    assert!(!is_kept("", 0, "", true), "it was never recorded");
}
