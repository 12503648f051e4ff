//! Sends the batches that threads commit at the same time in one request.
//!
//! A batch leaves at once unless a post is under way at its node. Then it waits for the end of that post, but never
//! long, and leaves with all that have come meanwhile. Each thread learns what a post of its own would have told it, so
//! failover and verdicts work as without gathering.

use std::io;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use dgt_api_types::BatchStatus;
use ledger_types::proto::client::Batch;
use prost::Message as _;

use crate::error::{Error, Result, TransportError};

/// How long a slow post can hold up the next one.
const LONGEST_WAIT: Duration = Duration::from_millis(250);
const MOST_BATCHES: usize = 100;
/// A larger batch gains nothing, and would slow the others down.
const BATCH_BYTES: usize = 8 * 1024;

#[derive(Default)]
pub(crate) struct Gathering {
    lists: Mutex<Lists>,
    changed: Condvar,
}

#[derive(Default)]
struct Lists {
    under_way: usize,
    /// The lists that wait, each with its number and without its first batch, whose thread will post it.
    waiting: Vec<(u64, Vec<Follower>)>,
    count: u64,
}

/// A post that is under way. It ends also if a token's function panics.
struct Turn<'a>(&'a Gathering);

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.0.lock().under_way -= 1;
        self.0.changed.notify_all();
    }
}

type Follower = (Batch, Sender<Share>);

/// What became of a list, for one of its batches.
enum Share {
    Taken(Option<BatchStatus>),
    /// The node takes all or none, so another batch may be the cause.
    Refused,
    Lost(String),
}

impl Gathering {
    /// Returns the batch's status, if the answer has one. `send` posts a list to the node at `url`.
    pub(crate) fn post(
        &self,
        url: &str,
        batch: &Batch,
        send: impl Fn(&[Batch]) -> Result<Vec<BatchStatus>>,
    ) -> Result<Vec<BatchStatus>> {
        let alone = || send(std::slice::from_ref(batch));
        if batch.encoded_len() > BATCH_BYTES {
            return alone();
        }
        let (sender, share) = channel();
        let mut lists = self.lock();
        match lists.waiting.last_mut().filter(|(_, followers)| !is_full(followers)) {
            Some((_, followers)) => {
                followers.push((batch.clone(), sender));
                if is_full(followers) {
                    self.changed.notify_all();
                }
                drop(lists);
            }
            None => {
                let (mut batches, mut senders): (Vec<_>, Vec<_>) = self.await_turn(lists).into_iter().unzip();
                batches.insert(0, batch.clone());
                senders.insert(0, sender);
                let turn = Turn(self);
                let answer = send(&batches);
                drop(turn);
                if batches.len() == 1 {
                    return answer;
                }
                senders.iter().zip(shares(answer)).for_each(|(sender, share)| _ = sender.send(share));
            }
        }
        match share
            .recv()
            .unwrap_or_else(|_| Share::Lost("the thread that posted the batch has panicked".into()))
        {
            Share::Taken(status) => Ok(Vec::from_iter(status)),
            Share::Refused => alone(),
            Share::Lost(cause) => Err(Error::NoAnswer {
                url: url.to_owned(),
                cause: TransportError::new(io::Error::other(cause)),
            }),
        }
    }

    /// Begins a list, and returns those that have joined it by the time that it may leave.
    fn await_turn(&self, mut lists: MutexGuard<'_, Lists>) -> Vec<Follower> {
        lists.count += 1;
        let number = lists.count;
        lists.waiting.push((number, Vec::new()));
        let place = |lists: &Lists| lists.waiting.partition_point(|(other, _)| *other < number);
        let must_wait = |lists: &mut Lists| lists.under_way > 0 && !is_full(&lists.waiting[place(lists)].1);
        let waited = self.changed.wait_timeout_while(lists, LONGEST_WAIT, must_wait);
        let (mut lists, _) = waited.unwrap_or_else(PoisonError::into_inner);
        lists.under_way += 1;
        let place = place(&lists);
        lists.waiting.remove(place).1
    }

    fn lock(&self) -> MutexGuard<'_, Lists> {
        self.lists.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_full(followers: &[Follower]) -> bool {
    followers.len() + 1 >= MOST_BATCHES
}

/// One for each batch of the list, and more.
fn shares(answer: Result<Vec<BatchStatus>>) -> impl Iterator<Item = Share> {
    let mut answer = answer.map(Vec::into_iter);
    std::iter::repeat_with(move || match &mut answer {
        Ok(statuses) => Share::Taken(statuses.next()),
        Err(error) if !error.may_have_arrived() => Share::Refused,
        Err(Error::NoAnswer { cause, .. }) => Share::Lost(cause.to_string()),
        Err(error) => Share::Lost(error.to_string()),
    })
}
