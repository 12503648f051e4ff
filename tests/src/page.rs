//! The manual's pages, whose commands tests run.
//!
//! A `console` block is a *transcript*: commands with what they print. [`User::follow`] checks it. Any other block has
//! only code, and a test that runs it says itself what must come of it. A test finds a block by the name that follows
//! its language, as in `sh name=back-up`, so a page can be rearranged without changing its tests.
//!
//! [`User::run`] checks that no command of a block prints a warning.

use crate::user::{User, note_manual_block};
use crate::workspace;

/// Ends the output of each command, before its exit code.
const END: &str = "\u{1e}";

/// A Markdown file, or a section of one.
pub struct Page {
    pub text: String,
}

impl Page {
    /// `path` begins at the workspace's root.
    pub fn read(path: impl AsRef<std::path::Path>) -> Self {
        let path = workspace::root().join(path);
        let text = std::fs::read_to_string(&path);
        Self { text: text.unwrap_or_else(|error| panic!("{}: {error}", path.display())) }
    }

    /// The section whose heading, of level 2, begins with these words.
    #[must_use]
    #[track_caller]
    pub fn section(&self, heading: &str) -> Self {
        let section = self.text.split("\n## ").find(|section| section.starts_with(heading));
        Self { text: section.unwrap_or_else(|| panic!("no heading {heading:?}")).to_owned() }
    }

    /// The text outside the code blocks.
    pub fn prose(&self) -> String {
        self.text.split("```").step_by(2).collect()
    }

    /// The language, the name and the text of each code block.
    fn fenced(&self) -> impl Iterator<Item = (&str, Option<&str>, &str)> {
        let blocks = self.text.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
        blocks.map(|(tag, text)| match tag.split_once(" name=") {
            Some((language, name)) => (language, Some(name), text),
            None => (tag, None, text),
        })
    }

    /// The language and the text of each code block, for a test that follows the whole page.
    pub fn blocks(&self) -> impl Iterator<Item = (&str, &str)> {
        self.fenced().map(|(language, _, text)| {
            note_manual_block(text);
            (language, text)
        })
    }

    /// The one code block with this name.
    #[track_caller]
    pub fn block(&self, name: &str) -> String {
        let found = Vec::from_iter(self.fenced().filter(|(_, it, _)| *it == Some(name)));
        let [(_, _, text)] = found[..] else { panic!("{} blocks have the name {name:?}", found.len()) };
        note_manual_block(text);
        text.to_owned()
    }

    /// The lines of a named block, which must be `N`.
    #[track_caller]
    pub fn commands<const N: usize>(&self, name: &str) -> [String; N] {
        Vec::from_iter(self.block(name).trim().lines().map(str::to_owned)).try_into().unwrap()
    }

    /// All code blocks of a language as one text. There must be one, or a test of a changed page would run nothing and
    /// pass.
    #[track_caller]
    pub fn all(&self, language: &str) -> String {
        let text = String::from_iter(self.blocks().filter(|(it, _)| *it == language).map(|(_, text)| text));
        assert!(!text.is_empty(), "no block of {language:?} in:\n{}", self.text);
        text
    }
}

/// A command of a transcript.
#[derive(Debug, Default)]
pub struct Example {
    pub command: String,
    /// What the page shows below it.
    pub shown: String,
    /// What it wrote to both streams.
    pub printed: String,
}

impl User {
    /// Runs a transcript in one shell, and compares the output.
    ///
    /// A command follows `$ `, and continues in lines that begin with four spaces. Each other line must be among those
    /// that the command prints, in this order, with anything in place of `...`. The exit code must be 0, or 1 if the
    /// first line begins with `error`. A line such as `[exit code 5]` names another code.
    pub fn follow(&self, transcript: &str) -> Vec<Example> {
        let mut examples = Vec::<Example>::new();
        for line in transcript.lines() {
            match (line.strip_prefix("$ "), examples.last_mut()) {
                (Some(command), _) => {
                    examples.push(Example { command: command.into(), ..Example::default() });
                }
                (None, Some(last)) if line.starts_with("    ") && last.shown.is_empty() => {
                    last.command.extend(["\n", line]);
                }
                (None, last) => last.expect("a transcript begins with a command").shown.extend([line, "\n"]),
            }
        }
        let mut script = "set +e; exec 2>&1\n".to_owned();
        script.extend(examples.iter().map(|it| format!("{}\nprintf '{END}%s{END}' $?\n", it.command)));
        let output = self.ok(&script);

        let mut outputs = output.split(END);
        for Example { command, shown, printed } in &mut examples {
            outputs.next().unwrap().clone_into(printed);
            let usual_code = if shown.starts_with("error") { "1" } else { "0" };
            let code = shown.lines().find_map(exit_code_in).unwrap_or(usual_code);
            assert_eq!(outputs.next(), Some(code), "{command}\n{printed}");
            let mut lines = printed.lines();
            for shown in shown.lines().filter(|line| exit_code_in(line).is_none()) {
                assert!(lines.any(|line| matches(line, shown)), "{command}: {shown:?} is not in\n{printed}");
            }
        }
        examples
    }
}

fn exit_code_in(line: &str) -> Option<&str> {
    line.strip_prefix("[exit code ")?.strip_suffix(']')
}

fn matches(printed: &str, shown: &str) -> bool {
    let mut parts = shown.split("...");
    let rest = printed.strip_prefix(parts.next().unwrap());
    let rest = parts.fold(rest, |rest, part| Some(rest?.split_once(part)?.1));
    rest.is_some_and(|rest| rest.is_empty() || shown.ends_with("..."))
}
