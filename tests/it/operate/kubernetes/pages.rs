//! Takes commands from the manual.

use tests::page::Page;

/// A code block of docs/operate/four-companies.md, by its name.
pub(super) fn companies(name: &str) -> String {
    Page::read("docs/operate/four-companies.md").block(name)
}

/// A code block of docs/operate/runbook.md, by its name.
pub(super) fn runbook(name: &str) -> String {
    Page::read("docs/operate/runbook.md").block(name)
}

/// A code block of docs/operate/backup.md, by its name, without the indentation of the list that contains it.
pub(super) fn backup(name: &str) -> String {
    let block = Page::read("docs/operate/backup.md").block(name);
    let indentation = &block[..block.len() - block.trim_start().len()];
    block.lines().map(|line| format!("{}\n", line.strip_prefix(indentation).unwrap_or(line))).collect()
}

/// A code block of docs/operate/kubernetes.md, by its name.
pub(super) fn kubernetes(name: &str) -> String {
    Page::read("docs/operate/kubernetes.md").block(name)
}

/// The calls of `job` in a code block of that page.
pub(super) fn jobs<const N: usize>(name: &str) -> [String; N] {
    Page::read("docs/operate/kubernetes.md").commands(name)
}
