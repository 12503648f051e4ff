//! The feed's console output. A feed runs for months, so it prints only status changes, and progress while it is
//! catching up.

use std::fmt::Display;
use std::io::{self, Write};
use std::time::{Duration, Instant};

use mirror::MirrorProblems;

use super::problems::ProblemWarnings;
use crate::ask::{NoDoubt, warn};
use dgt::progress::{CatchUpRate, Watch};

/// The interval between progress lines while the feed is catching up.
const EVERY: Duration = Duration::from_secs(5);

pub(super) struct FeedReport<'a> {
    out: &'a mut dyn Write,
    watch: Watch,
    last_line: Instant,
    said_in_step: bool,
    last_warning: String,
    problems: ProblemWarnings,
}

impl<'a> FeedReport<'a> {
    pub(super) fn new(out: &'a mut dyn Write) -> Self {
        Self {
            out,
            watch: Watch::default(),
            last_line: Instant::now(),
            said_in_step: false,
            last_warning: String::new(),
            problems: ProblemWarnings::default(),
        }
    }

    pub(super) fn line(&mut self, label: &str, text: impl Display) -> io::Result<()> {
        self.last_line = Instant::now();
        self.said_in_step = false;
        self.last_warning.clear();
        writeln!(self.out, "{label:<10} {text}")?;
        self.out.flush()
    }

    pub(super) fn warn(&mut self, reason: NoDoubt, warning: String) {
        if warning != self.last_warning {
            warn(reason, &warning);
            self.last_warning = warning;
        }
    }

    pub(super) fn inspected(&mut self, found: MirrorProblems, is_last: bool) {
        let before = self.problems.exception();
        self.problems.note(found, is_last);
        let now = self.problems.exception();
        self.said_in_step &= if is_last { before == now } else { before.is_empty() == now.is_empty() };
    }

    pub(super) fn interrupted(&mut self, cause: &anyhow::Error) {
        self.watch = Watch::default();
        self.said_in_step = false;
        self.warn(NoDoubt::Recovering, format!("database: {cause}; reconnecting"));
    }

    pub(super) fn progress(&mut self, height: u64, goal: u64, is_in_step: bool) -> io::Result<()> {
        match self.watch.note(height, goal, Instant::now()) {
            Some(CatchUpRate { blocks_per_s, remaining_s: Some(left) })
                if self.last_line.elapsed() >= EVERY =>
            {
                let left = crate::duration::format(Duration::from_secs(left as u64));
                self.line(
                    "behind",
                    format!("{} blocks: {blocks_per_s:.0} blocks/s, {left} left", goal - height),
                )?;
            }
            None if is_in_step && !self.said_in_step => {
                self.line("in step", format!("height {height}{}", self.problems.exception()))?;
                self.said_in_step = true;
            }
            _ => {}
        }
        Ok(())
    }
}
