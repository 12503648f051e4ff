//! Checks the links to and between all pages.

use std::path::{Path, PathBuf};

use tests::page::Page;
use tests::workspace;

/// The files below `folder` with one of the extensions, except hidden ones and those that tools have made.
fn files(folder: &Path, extensions: &[&str]) -> Vec<PathBuf> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
        let (path, name) = (entry.path(), entry.file_name().to_string_lossy().into_owned());
        let is_made = ["target", "node_modules"].contains(&name.as_str())
            || name.starts_with("released-")
            || ["CACHEDIR.TAG", "pyvenv.cfg"].iter().any(|mark| path.join(mark).exists());
        if name.starts_with('.') || is_made {
            continue;
        }
        if entry.file_type().unwrap().is_dir() {
            found.extend(files(&path, extensions));
        } else if extensions.iter().any(|extension| path.extension().is_some_and(|it| it == *extension)) {
            found.push(path);
        }
    }
    found
}

/// A page's links, except those to other sites.
fn links(page: &Path) -> Vec<String> {
    let text = Page::read(page).prose();
    let links = text.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0));
    links.filter(|link| !link.contains("://")).map(str::to_owned).collect()
}

/// The anchor of a heading, as GitHub and mdBook generate it.
fn anchor(heading: &str) -> String {
    let text = heading.trim_start_matches('#').trim().to_lowercase().replace(' ', "-");
    text.chars().filter(|c| c.is_alphanumeric() || "-_".contains(*c)).collect()
}

/// Whether the file exists and, unless `wanted` is empty, has a heading with that anchor.
fn exists(file: &Path, wanted: &str) -> bool {
    let is_wanted = |line: &str| line.starts_with('#') && anchor(line) == wanted;
    file.exists() && (wanted.is_empty() || Page::read(file).prose().lines().any(is_wanted))
}

#[test]
fn links_between_the_pages_lead_to_a_file_and_a_heading() {
    let pages = files(workspace::root(), &["md"]);
    let mut dead = Vec::new();
    for page in &pages {
        for link in links(page) {
            let (file, wanted) = link.split_once('#').unwrap_or((&link, ""));
            let target = if file.is_empty() { page.clone() } else { page.with_file_name(file) };
            if !exists(&target, wanted) {
                dead.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(pages.len() > 40 && dead.is_empty(), "{dead:#?}");
}

#[test]
fn the_summary_lists_every_page() {
    let docs = workspace::root().join("docs");
    let summary = docs.join("SUMMARY.md");
    let listed: Vec<PathBuf> = links(&summary).iter().map(|link| docs.join(link)).collect();
    let mut missing = files(&docs, &["md"]);
    missing.retain(|page| *page != summary && !listed.contains(page));
    assert!(missing.is_empty(), "docs/SUMMARY.md must list {missing:#?}");
}

/// Messages, alerts and comments cite a page by its path. A comma and a heading may follow.
#[test]
fn the_pages_and_headings_that_the_sources_cite_exist() {
    let mut cited = 0;
    let mut dead = Vec::new();
    for source in files(workspace::root(), &["rs", "js", "json", "py", "service", "sh", "toml", "yml"]) {
        let text = std::fs::read_to_string(&source).unwrap();
        for (at, _) in text.match_indices("docs/") {
            let rest = &text[at..];
            let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && !"/-_.".contains(c));
            let (page, after) = rest.split_at(end.unwrap_or(rest.len()));
            let page = page.trim_end_matches('.');
            if !page.ends_with(".md") {
                continue;
            }
            let heading = after.strip_prefix(", ").filter(|it| it.starts_with(char::is_uppercase));
            let heading = heading.and_then(|it| it.split(['"', ')', '.', '\n']).next()).unwrap_or("");
            cited += 1;
            if !exists(&workspace::root().join(page), &anchor(heading)) {
                dead.push(format!("{}: {page} {heading}", source.display()));
            }
        }
    }
    assert!(cited > 20 && dead.is_empty(), "{dead:#?}");
}
