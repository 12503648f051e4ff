//! Takes commands from the manual.

use tests::workspace;

/// A code block of docs/operate/four-companies.md, by its section and its number there.
pub(super) fn companies(heading: &str, index: usize) -> String {
    block("four-companies.md", heading, index)
}

/// Likewise of docs/operate/kubernetes.md.
pub(super) fn kubernetes(heading: &str, index: usize) -> String {
    block("kubernetes.md", heading, index)
}

/// The call of `job` that the page's table has for a task.
pub(super) fn job(task: &str) -> String {
    let page = read("kubernetes.md");
    let row = page.lines().find(|line| line.contains(task) && line.contains("| `job ")).unwrap();
    row.rsplit('`').nth(1).unwrap().to_owned()
}

fn block(page: &str, heading: &str, index: usize) -> String {
    let page = read(page);
    let section = page.split("\n## ").find(|section| section.starts_with(heading)).unwrap();
    section.split("```").filter_map(|block| block.strip_prefix("sh\n")).nth(index).unwrap().to_owned()
}

fn read(page: &str) -> String {
    std::fs::read_to_string(workspace::root().join("docs/operate").join(page)).unwrap()
}
