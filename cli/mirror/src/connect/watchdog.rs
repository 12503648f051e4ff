//! Tells a slow statement from a lost connection, and says which it is.
//!
//! Both are silent, so a time limit would cut off the first. TCP's timeouts miss the second behind a proxy, which goes
//! on acknowledging after the server has vanished. So the watchdog asks the same server, on a second connection, whether
//! it is working for the feed. It closes the connection if the server is unreachable, or is itself waiting for the
//! feed. In doubt it waits.
//!
//! It also ends the session of a feed that has vanished in the middle of a COPY, and whose lock this one needs. Behind a
//! proxy, none of the server's own limits would.
//!
//! The session must never be idle for long. The feed reads its cursor every few seconds.

use std::time::Duration;

use tokio::time::{Instant, sleep_until, timeout, timeout_at};
use tokio_postgres::{Client, SimpleQueryMessage};

use super::destination::Destination;
use super::error::explain;
use super::servers::DatabaseServer;
use super::socket::SocketControl;

/// After this silence, the watchdog begins to ask.
const QUIET: Duration = Duration::from_secs(5);
/// How often it asks, and how long a question may take.
const ROUND: Duration = Duration::from_secs(10);
/// A single finding may be about the moment between two statements.
const LEAST_ROUNDS: u32 = 2;
const FIND_WORK: &str = include_str!("../../sql/queries/find_work.sql");

enum Finding {
    /// The server runs a statement of a feed. The text says what that waits for.
    Working(String),
    /// No answer will come, for this reason.
    Lost(String),
    /// Something has answered the second connection, but not the question: a server or a pooler that is full, say.
    Unknown(String),
}

/// Another feed's COPY, which is waiting for rows.
struct WaitingCopy {
    session: i32,
    /// Changes whenever it gets some.
    progress: String,
    since: Instant,
}

pub(super) struct Watchdog {
    pub(super) destination: Destination,
    pub(super) server: DatabaseServer,
    pub(super) socket: SocketControl,
    /// `tcp_user_timeout`. Without one, the watchdog only reports.
    pub(super) patience: Option<Duration>,
    pub(super) warn: fn(&str),
}

impl Watchdog {
    /// Runs until the connection ends.
    pub(super) async fn run(self) {
        let mut traffic = self.socket.traffic.clone();
        loop {
            match timeout(QUIET, traffic.changed()).await {
                Ok(Ok(())) => continue,
                Ok(Err(_)) => return,
                Err(_) => {}
            }
            let mut said = None;
            tokio::select! {
                biased;
                moved = traffic.changed() => if moved.is_err() { return },
                () = self.investigate(&mut said) => return self.socket.close(),
            }
            self.socket.set_user_timeout(self.patience);
            if said.is_some() {
                (self.warn)(&format!("{} has answered", self.server));
            }
        }
    }

    /// Asks in rounds, and returns once the connection is lost. `said` is the last warning.
    async fn investigate(&self, said: &mut Option<String>) {
        let mut lost_rounds = 0;
        let mut copy = None;
        loop {
            let end = Instant::now() + ROUND;
            let finding = self.ask(end, &mut copy).await;
            // Linux also applies the timeout to a living server that is too busy to read.
            self.socket.set_user_timeout(self.patience.filter(|_| !matches!(finding, Finding::Working(_))));
            lost_rounds = if matches!(finding, Finding::Lost(_)) { lost_rounds + 1 } else { 0 };
            let (Finding::Working(text) | Finding::Lost(text) | Finding::Unknown(text)) = finding;
            if said.as_ref() != Some(&text) {
                (self.warn)(&format!("waiting for {}: {text}", self.server));
                *said = Some(text);
            }
            sleep_until(end).await;
            let silence = QUIET + ROUND * lost_rounds;
            if lost_rounds >= LEAST_ROUNDS && self.patience.is_some_and(|patience| silence >= patience) {
                return;
            }
        }
    }

    /// `copy` is what the feed was waiting for in the last round.
    async fn ask(&self, deadline: Instant, copy: &mut Option<WaitingCopy>) -> Finding {
        let unreachable = |cause: &str| Finding::Lost(format!("a second connection fails, too: {cause}"));
        let unknown = |cause: &str| {
            Finding::Unknown(format!(
                "dgt tried to find the cause over a second connection, but that check failed: {cause}"
            ))
        };
        let second = match timeout_at(deadline, self.destination.connect_to(&self.server)).await {
            Ok(Ok(second)) => second,
            Ok(Err(error)) if error.is_unreachable() => return unreachable(&error.to_string()),
            Ok(Err(error)) => return unknown(&error.to_string()),
            Err(_) => return unreachable("no answer"),
        };
        let answer = match timeout_at(deadline, second.client.simple_query(FIND_WORK)).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(error)) => return unknown(&explain(&error)),
            Err(_) => return unknown("no answer"),
        };
        let row = answer.iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => Some(row),
            _ => None,
        });
        let [work, session, progress] = [0, 1, 2].map(|column| row?.try_get(column).ok()?);
        let before = copy.take();
        if let Some((session, progress)) = session.and_then(|it| it.parse().ok()).zip(progress) {
            let same = before.filter(|it| it.session == session && it.progress == progress);
            let new = || WaitingCopy { session, progress: progress.to_owned(), since: Instant::now() };
            let waiting = copy.insert(same.unwrap_or_else(new));
            // The next round tries again.
            let _ = timeout_at(deadline, self.end_if_abandoned(waiting, &second.client)).await;
        }
        match work {
            Some(work) => Finding::Working(work.replace(char::is_control, " ")),
            None => Finding::Lost(
                "the server is running no statement from the feed, so the connection seems lost".to_owned(),
            ),
        }
    }

    async fn end_if_abandoned(&self, WaitingCopy { session, since, .. }: &WaitingCopy, client: &Client) {
        if self.patience.is_none_or(|patience| since.elapsed() < patience) {
            return;
        }
        let end = format!("SET LOCAL ROLE NONE; SELECT pg_terminate_backend({session})");
        (self.warn)(&match client.batch_execute(&end).await {
            Ok(()) => format!("ended session {session}, which a disconnected feed left behind"),
            Err(error) => {
                format!(
                    "cannot end session {session}, which a disconnected feed left behind: {}",
                    explain(&error)
                )
            }
        });
    }
}
