//! Logging to standard error, as lines of text or JSON. The log level can change while the node runs.
//!
//! Nothing here blocks on standard error or standard output, because a terminal may be paused and a log collector may
//! hang.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::fs::File;
use std::io::{self, IsTerminal as _, Write as _};
use std::os::fd::AsFd;
use std::panic::PanicHookInfo;
use std::sync::mpsc::channel;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::LogLevels;
use tracing_subscriber::layer::SubscriberExt as _;
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{EnvFilter, Layer as _, Registry, fmt, reload};

use dgt::config::{LogFormat, LogSettings};
use dgt::log::{LogQueue, ProcessLog, parse_filter};
use dgt::thread;

/// How long to wait for the startup banner to be written, in case standard output is blocked.
const GREETING: Duration = Duration::from_secs(1);

/// The queue of log lines. It is initialized when logging starts.
static LINES: OnceLock<LogQueue> = OnceLock::new();

/// Changes the log level while the node runs.
struct LogLevel {
    handle: reload::Handle<EnvFilter, Registry>,
}

impl LogLevels for LogLevel {
    fn filter(&self) -> String {
        self.handle.with_current(ToString::to_string).unwrap_or_default()
    }

    fn set_filter(&self, level: &str) -> Result<(), String> {
        let filter = parse_filter(level)?;
        self.handle.reload(filter).map_err(|error| error.to_string())?;
        tracing::info!(level, "log level changed");
        Ok(())
    }
}

/// Starts logging. A process can do this only once.
pub(crate) fn start(settings: &LogSettings) -> Result<ProcessLog> {
    let filter = parse_filter(&settings.level).map_err(anyhow::Error::msg)?;
    let (filter, handle) = reload::Layer::new(filter);
    let lines = LogQueue::to(unlocked(io::stderr())?).context("starting the thread that writes the log")?;
    let written = lines.clone();
    let layer = fmt::layer().with_writer(move || written.clone());
    let layer = match settings.format {
        LogFormat::Text => layer.with_ansi(io::stderr().is_terminal()).boxed(),
        LogFormat::Json => layer.json().flatten_event(true).boxed(),
    };
    tracing_subscriber::registry().with(filter).with(layer).try_init().context("starting the log")?;
    // Replace the default panic hook, which would block if the reader of standard error stalls.
    std::panic::set_hook(Box::new(log_panic));
    let _ = LINES.set(lines.clone());
    Ok(ProcessLog { lines: Some(lines), levels: Arc::new(LogLevel { handle }) })
}

fn log_panic(panic: &PanicHookInfo<'_>) {
    let thread = std::thread::current();
    let at = panic.location().map(ToString::to_string);
    let message = panic.payload_as_str().unwrap_or("no message");
    tracing::error!(thread = thread.name(), at, "panic: {message}");
    // A backtrace is captured only if RUST_BACKTRACE is set.
    let backtrace = Backtrace::capture();
    if backtrace.status() == BacktraceStatus::Captured {
        tracing::error!("{backtrace}");
    }
}

/// Prints why the process is exiting. The text goes to standard error, after any queued log lines.
pub(crate) fn last_words(text: &str) {
    match LINES.get() {
        Some(lines) => lines.put(format!("{text}\n").as_bytes()),
        // If standard error is closed, only the exit code shows the failure.
        None => _ = writeln!(io::stderr(), "{text}"),
    }
}

/// Flushes the log, with a short timeout in case the process that reads the log has stalled.
pub(crate) fn flush() {
    LINES.get().into_iter().for_each(LogQueue::flush);
}

/// Prints the startup banner to standard output. Waits only briefly for the write to finish.
pub(crate) fn greet(greeting: Vec<u8>) -> io::Result<()> {
    let mut stdout = unlocked(io::stdout())?;
    let (tell, written) = channel();
    thread::detach("greeting", move || {
        let _ = stdout.write_all(&greeting);
        let _ = tell.send(());
    })?;
    let _ = written.recv_timeout(GREETING);
    Ok(())
}

/// Duplicates the file descriptor of stdout or stderr. This bypasses the standard library's lock, which a blocked
/// writer may hold forever.
fn unlocked(output: impl AsFd) -> io::Result<File> {
    Ok(output.as_fd().try_clone_to_owned()?.into())
}
