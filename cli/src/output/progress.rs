//! Shows the progress of long work on standard error: in one line that changes on a terminal, and elsewhere, as under
//! cron or Kubernetes, in a new line now and then.

use std::io::{IsTerminal as _, Write as _};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use ledger::backup::Advance;

/// The interval between updates on a terminal.
const REDRAW_EVERY: Duration = Duration::from_millis(200);
/// The interval between lines in a log. A command that ends sooner writes none.
const LOG_EVERY: Duration = Duration::from_secs(30);
/// The rate is that of the last one or two such periods. A chain has stretches of large and of small blocks, so the
/// average since the beginning would mislead.
const RATE_PERIOD: Duration = Duration::from_secs(30);
/// No time left is shown before this much is done. The first blocks of a chain often load its data, and are unlike the
/// rest.
const LEAST_SHARE: f64 = 0.01;
/// The interval between updates for work that cannot say how far it has come.
const TICK: Duration = Duration::from_secs(1);
const ERASE_LINE: &str = "\r\x1b[2K";

/// Shows the progress of one task after another.
pub(crate) struct Progress {
    is_terminal: bool,
    task: Option<Task>,
    /// When the next line may be shown.
    due: Instant,
    is_drawn: bool,
}

struct Task {
    name: String,
    /// The rate is measured from this mark.
    earlier: Mark,
    /// The mark that takes its place after a period.
    later: Mark,
}

/// How much was done at some time.
#[derive(Clone, Copy)]
struct Mark {
    time: Instant,
    done: u64,
}

impl Default for Progress {
    fn default() -> Self {
        Self::new(std::io::stderr().is_terminal(), Instant::now())
    }
}

impl Progress {
    fn new(is_terminal: bool, now: Instant) -> Self {
        Self {
            is_terminal,
            task: None,
            due: if is_terminal { now } else { now + LOG_EVERY },
            is_drawn: false,
        }
    }

    /// Shows that `done` units are complete. `all` is the total, if known.
    pub(crate) fn show(&mut self, task: &str, unit: &str, done: u64, all: Option<u64>) {
        if let Some(line) = self.line_at(Mark { time: Instant::now(), done }, task, unit, all) {
            self.write(&line);
        }
    }

    /// Erases the progress line.
    pub(crate) fn clear(&self) {
        if self.is_drawn {
            let _ = write!(std::io::stderr(), "{ERASE_LINE}");
        }
    }

    /// Shows the progress that `work` reports.
    pub(crate) fn of<T>(work: impl FnOnce(&mut dyn FnMut(Advance<'_>)) -> T) -> T {
        let mut progress = Self::default();
        let result = work(&mut |advance| progress.advance(advance));
        progress.clear();
        result
    }

    pub(crate) fn advance(&mut self, Advance { task, unit, done, total }: Advance<'_>) {
        self.show(task, unit, done, Some(total));
    }

    /// Shows for how long `work` has run, since it cannot say how far it has come. It must print nothing itself.
    pub(crate) fn during<T>(task: &str, work: impl FnOnce() -> T) -> T {
        let (running, ended) = mpsc::channel::<()>();
        let tick = move || {
            let (mut progress, began) = (Self::default(), Instant::now());
            while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
                if progress.take_turn(Instant::now()) {
                    progress.write(&format!("{task}, {} so far", span(began.elapsed().as_secs())));
                }
            }
            progress.clear();
        };
        std::thread::scope(|scope| {
            // If there is no thread to spare, the work is silent.
            let _ = std::thread::Builder::new().spawn_scoped(scope, tick);
            let _running = running;
            work()
        })
    }

    /// The line to show, if one is due.
    fn line_at(&mut self, now: Mark, name: &str, unit: &str, all: Option<u64>) -> Option<String> {
        let task = match &mut self.task {
            Some(task) if task.name == name && task.later.done <= now.done => task,
            other => other.insert(Task { name: name.to_owned(), earlier: now, later: now }),
        };
        if now.time.duration_since(task.later.time) >= RATE_PERIOD {
            task.earlier = std::mem::replace(&mut task.later, now);
        }
        let earlier = task.earlier;
        if !self.take_turn(now.time) {
            return None;
        }
        let done = now.done;
        let rate =
            (done - earlier.done) as f64 / now.time.duration_since(earlier.time).as_secs_f64().max(0.001);
        let Some(all) = all else { return Some(format!("{name} {done} {unit}, {rate:.0}/s")) };
        let share = done.min(all) as f64 / all.max(1) as f64;
        let bar = if self.is_terminal { bar(share) } else { String::new() };
        let left = match rate > 0.0 && (LEAST_SHARE..1.0).contains(&share) {
            true => format!(", {} left", span(((all - done) as f64 / rate).ceil() as u64)),
            false => String::new(),
        };
        Some(format!("{name} {bar}{:.0} %, {done} of {all} {unit}, {rate:.0}/s{left}", share * 100.0))
    }

    /// Whether a line is due. If so, the next one has to wait.
    fn take_turn(&mut self, now: Instant) -> bool {
        let is_due = now >= self.due;
        if is_due {
            self.due = now + if self.is_terminal { REDRAW_EVERY } else { LOG_EVERY };
        }
        is_due
    }

    /// Hours of work must not fail because nobody reads its progress any more.
    fn write(&mut self, line: &str) {
        self.is_drawn = self.is_terminal;
        let _ = match self.is_terminal {
            // Wrapping is off meanwhile, because only the last row of a wrapped line could be erased.
            true => write!(std::io::stderr(), "{ERASE_LINE}\x1b[?7l{line}\x1b[?7h"),
            false => writeln!(std::io::stderr(), "{line}"),
        };
    }
}

fn bar(share: f64) -> String {
    const WIDTH: usize = 10;
    let filled = (share * WIDTH as f64) as usize;
    format!("[{}{}] ", "#".repeat(filled), ".".repeat(WIDTH - filled))
}

fn span(seconds: u64) -> String {
    let minutes = seconds.div_ceil(60);
    match seconds {
        ..100 => format!("{seconds} s"),
        100..6_000 => format!("{minutes} min"),
        _ => format!("{} h {} min", minutes / 60, minutes % 60),
    }
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::{Mark, Progress};

    /// The lines for a task that has done so much at these seconds.
    fn lines(is_terminal: bool, all: Option<u64>, marks: &[(u64, u64)]) -> Vec<String> {
        let start = Instant::now();
        let mut progress = Progress::new(is_terminal, start);
        let line = |(seconds, done): &(u64, u64)| {
            let now = Mark { time: start + Duration::from_secs(*seconds), done: *done };
            progress.line_at(now, "dump", "records", all)
        };
        marks.iter().filter_map(line).collect()
    }

    #[test]
    fn a_terminal_shows_progress_rate_and_time_left() {
        assert_eq!(
            lines(true, Some(5000), &[(0, 0), (2, 1200), (4, 9000)]),
            [
                "dump [..........] 0 %, 0 of 5000 records, 0/s",
                "dump [##........] 24 %, 1200 of 5000 records, 600/s, 7 s left",
                "dump [##########] 100 %, 9000 of 5000 records, 2250/s",
            ]
        );
        assert_eq!(lines(true, None, &[(0, 0), (2, 8)])[1], "dump 8 records, 4/s");
        assert!(lines(true, Some(5000), &[(0, 0), (2, 8)])[1].ends_with("records, 4/s"));
        assert!(lines(true, Some(0), &[(0, 0)])[0].contains(" 0 %, 0 of 0 records"));
    }

    #[test]
    fn a_log_gets_a_plain_line_every_half_minute_with_the_recent_rate() {
        assert_eq!(
            lines(false, Some(100_000), &[(0, 1000), (29, 1290), (30, 1300), (59, 4000), (60, 4300)]),
            [
                "dump 1 %, 1300 of 100000 records, 10/s, 2 h 45 min left",
                "dump 4 %, 4300 of 100000 records, 100/s, 16 min left",
            ]
        );
    }

    #[test]
    fn a_task_that_begins_again_gets_a_new_rate() {
        let lines = lines(true, Some(100), &[(0, 50), (1, 90), (2, 0), (3, 10)]);
        assert!(lines[3].ends_with("10/s, 9 s left"), "{lines:?}");
    }
}
