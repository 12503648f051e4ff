//! Applies mutants to source text. Each patch adds a condition that is false until its mutant is switched on, so one
//! build contains all mutants.

use std::collections::BTreeMap;

use super::table::Patch;

/// Applies patches in order. A patch may match text that an earlier one inserted, so several mutants can change the
/// same place.
///
/// # Errors
/// Fails if the file to patch is missing, or if the `find` text does not occur in the file exactly once.
pub fn apply(name: &str, patches: &[Patch], files: &mut BTreeMap<String, String>) -> Result<(), String> {
    let switch = format!("crate::mutant::is_on({name:?})");
    for Patch { file, find, replace } in patches {
        let at_fault = |problem: &str| format!("{name}: {file}: {problem}: {find}");
        let text = files.get_mut(*file).ok_or_else(|| at_fault("file not found"))?;
        let found = occurrences(text, find);
        let [range] = found.as_slice() else {
            return Err(at_fault(if found.is_empty() { "not found" } else { "found more than once" }));
        };
        text.replace_range(range.clone(), &replace.replace("MUTANT", &switch));
    }
    Ok(())
}

/// The byte ranges at which `find` occurs in `text`. White space is ignored, so patches still match after rustfmt
/// rewraps a line.
fn occurrences(text: &str, find: &str) -> Vec<std::ops::Range<usize>> {
    let solid: Vec<(usize, char)> = text.char_indices().filter(|(_, it)| !it.is_whitespace()).collect();
    let wanted: Vec<char> = find.chars().filter(|it| !it.is_whitespace()).collect();
    let windows = solid.windows(wanted.len().max(1));
    let matching = windows.filter(|window| window.iter().map(|(_, it)| it).eq(&wanted));
    let range = |window: &[(usize, char)]| {
        let (first, (last, end)) = (window[0].0, window[window.len() - 1]);
        first..last + end.len_utf8()
    };
    matching.map(range).collect()
}

/// Removes a crate root's inner attributes and inner documentation, because `include!` does not accept them.
pub fn without_inner_lines(text: &str) -> String {
    let is_inner = |line: &&str| line.starts_with("#![") || line.starts_with("//!");
    text.lines().filter(|line| !is_inner(line)).map(|line| format!("{line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const PATCHES: &[Patch] =
        &[Patch { file: "a.rs", find: "left < right", replace: "(MUTANT || left < right)" }];

    fn patched(text: &str) -> Result<String, String> {
        let mut files = BTreeMap::from([("a.rs".to_owned(), text.to_owned())]);
        apply("m", PATCHES, &mut files).map(|()| files["a.rs"].clone())
    }

    #[test]
    fn a_patch_needs_its_text_exactly_once() {
        let once = patched("if left\n    < right {}").unwrap();
        assert_eq!(once, "if (crate::mutant::is_on(\"m\") || left < right) {}");
        assert!(patched("if left > right {}").unwrap_err().contains("not found"));
        assert!(patched("left < right; left < right").unwrap_err().contains("more than once"));
    }

    #[test]
    fn only_inner_lines_are_removed_from_a_crate_root() {
        assert_eq!(without_inner_lines("//! x\n#![forbid(y)]\n#[z]\nmod a;\n"), "#[z]\nmod a;\n");
    }
}
