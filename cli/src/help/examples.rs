//! The examples at the end of a command's help.
//!
//! `examples.txt` has a paragraph for each command: its words and a colon, then the lines as the help prints them. The
//! test `commands::examples` runs them all.

/// Each command without `dgt`, and the lines of its examples.
pub(super) fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("examples.txt").trim_end().split("\n\n").filter_map(|paragraph| paragraph.split_once(":\n"))
}

pub(super) fn of(command: &str) -> Option<&'static str> {
    all().find_map(|(name, lines)| (name == command).then_some(lines))
}
