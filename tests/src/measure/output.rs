//! Reads the benchmarks' arguments and prints their results.
#![allow(clippy::print_stdout, reason = "prints figures")]

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use super::{Figures, Summary};

/// The benchmark's command-line arguments, without those that cargo adds.
pub fn words() -> impl Iterator<Item = String> {
    std::env::args().filter(|word| word != "--bench")
}

/// Reads a number from an environment variable, or returns `default` if it is not set.
///
/// # Panics
/// If the environment variable is set to something other than a number.
pub fn number_from_env<T: FromStr>(name: &str, default: T) -> T {
    std::env::var(name)
        .map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{name}={text}: not a number")))
}

/// Prints summaries. If a file is given, also appends each summary to it as a line of JSON.
#[derive(Debug)]
pub struct Output {
    file: Option<(PathBuf, File)>,
    /// What is included in every JSON line, such as the name of the benchmark.
    common: Vec<(&'static str, String)>,
}

impl Output {
    /// # Panics
    /// If the file cannot be opened.
    pub fn new(bench: &'static str, path: Option<&Path>) -> Self {
        let open = |path: &Path| {
            let file = File::options().append(true).create(true).open(path);
            (path.to_owned(), file.unwrap_or_else(|error| panic!("{}: {error}", path.display())))
        };
        Self { common: vec![("bench", bench.to_owned())], file: path.map(open) }
    }

    /// Prints a setting that holds for all summaries, and includes it in their lines.
    pub fn note(&mut self, name: &'static str, value: String) {
        println!("{name}: {value}");
        self.common.push((name, value));
    }

    /// Prints the summary of several runs of the same kind, and appends it to the output file if there is one.
    ///
    /// # Panics
    /// If the file cannot be written.
    pub fn show(&mut self, title: &str, setting: &[(&str, String)], runs: &[Figures]) -> Summary {
        let named = [("title", title.to_owned())];
        let summary = Summary::of(&[self.common.as_slice(), &named, setting].concat(), runs);
        println!("  {title}\n{summary}");
        if let Some((path, file)) = &mut self.file {
            let line = serde_json::to_string(&summary).expect("invariant: a summary always serializes");
            writeln!(file, "{line}").unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        }
        summary
    }
}

#[cfg(test)]
mod tests {
    use super::{Figures, Output, Summary};

    #[test]
    fn every_summary_becomes_a_line_of_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("figures.json");
        for run in [1.0, 2.0] {
            let mut output = Output::new("some", Some(&path));
            output.show("two runs", &[("shape", "1x4".to_owned())], &[Figures::from([("tx", run)])]);
        }
        let text = std::fs::read_to_string(&path).unwrap();
        let read: Vec<Summary> = text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        assert_eq!(read.iter().map(|line| line.median("tx")).collect::<Vec<_>>(), [1.0, 2.0]);
        assert_eq!((read[0].setting["bench"].as_str(), read[0].setting["shape"].as_str()), ("some", "1x4"));
    }
}
