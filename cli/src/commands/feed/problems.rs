//! Warns of rows that did not arrive. A table can refuse rows for months, so the warnings about it become rarer.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use mirror::{MirrorProblems, TableProblem, Unpublished};

use crate::ask::{self, NoDoubt};

const FIRST_PAUSE: Duration = Duration::from_secs(1);
const LONGEST_PAUSE: Duration = Duration::from_secs(3600);

struct TableWarning {
    text: String,
    at: Instant,
    pause: Duration,
}

#[derive(Default)]
pub(super) struct ProblemWarnings {
    /// The last warning about each table that still has a problem.
    tables: BTreeMap<(String, bool), TableWarning>,
    refused_rows: i64,
    private: Vec<String>,
}

impl ProblemWarnings {
    /// Warns of what is new. With `is_last`, nothing is left for later.
    pub(super) fn note(&mut self, found: MirrorProblems, is_last: bool) {
        let mut before = std::mem::take(&mut self.tables);
        self.refused_rows = found.tables.iter().map(|table| table.refused_rows).sum();
        for TableProblem { container, is_received, problem, advice, .. } in found.tables {
            let text = format!("container {container}: {problem}. {advice}");
            let table = (container, is_received);
            let warning = match before.remove(&table) {
                Some(last) if last.text == text || (last.at.elapsed() < last.pause && !is_last) => last,
                last => {
                    warn(&text);
                    let pause = last.map_or(FIRST_PAUSE, |last| LONGEST_PAUSE.min(last.pause * 2));
                    TableWarning { text, at: Instant::now(), pause }
                }
            };
            self.tables.insert(table, warning);
        }
        for container in found.private.iter().filter(|it| !self.private.contains(it)) {
            warn(&format!(
                "container {container}: no holder can read the private values. The feed publishes this container's \
                 rows from a PostgreSQL table, and never sends private values. Call ledger.detach to stop \
                 publishing the table, and write the rows with `dgt container put`"
            ));
        }
        self.private = found.private;
        for Unpublished { container, rows, reason } in found.unpublished {
            warn(&format!(
                "container {container}: {} of ledger.outbox could not be published: {reason}",
                counted(rows, "row")
            ));
        }
    }

    /// What has to be added to `in step`.
    pub(super) fn exception(&self) -> String {
        match (self.tables.len(), self.refused_rows) {
            (0, _) => String::new(),
            (tables, 0) => format!(" except for {} with a problem", counted(tables as i64, "table")),
            (_, rows) => format!(" except for {}", counted(rows, "refused row")),
        }
    }
}

/// Reasons quote values that anybody may have written.
fn warn(text: &str) {
    ask::warn(NoDoubt::Certain, text.replace(char::is_control, " "));
}

fn counted(count: i64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
