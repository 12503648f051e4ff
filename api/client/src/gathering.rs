//! Sends the batches that threads commit at the same time in one request. This is request coalescing.
//!
//! A batch leaves at once unless other callers are expected: those whose post is under way at its node, and those that
//! have just got their verdicts. Then it waits for them briefly, and leaves with all that have come. It does not wait
//! for an earlier post's verdict, or each call would take two commits.
//!
//! Each thread learns what a post of its own would have told it, so failover and verdicts work as without gathering. If
//! a list is too large for a proxy, later ones are half as large.

use std::io;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use ledger_types::proto::client::Batch;
use prost::Message as _;

use crate::error::{Error, TransportError};
use crate::lanes::{Lane, Lanes};
use crate::submit::Handover;

/// By default, how long a list waits for other callers, and how long after their verdicts these are expected back.
pub(crate) const LINGER: Duration = Duration::from_millis(15);
/// With so many posts under way, or no free connection, a list waits for one of them to end, but at most this long.
const MANY_POSTS: usize = 5;
const LONGEST_WAIT: Duration = Duration::from_millis(250);
const MOST_BATCHES: usize = 100;
/// A larger batch gains nothing, and would slow the others down.
const BATCH_BYTES: usize = 8 * 1024;
/// How long lists stay small. A node that restarts looks like a proxy that resets large requests.
const LIMIT_KEPT: Duration = Duration::from_secs(300);

pub(crate) struct Gathering {
    lanes: Arc<Lanes>,
    lists: Mutex<Lists>,
    changed: Condvar,
}

#[derive(Default)]
struct Lists {
    linger: Duration,
    under_way: usize,
    released: Option<Released>,
    /// In the order of their numbers.
    waiting: Vec<List>,
    count: u64,
    limit: Option<SizeLimit>,
    /// The size of a list that was reset, until one as large has passed.
    reset_bytes: Option<usize>,
}

/// The callers that have got their verdicts and have not come back.
#[derive(Clone, Copy)]
struct Released {
    /// Never 0.
    callers: usize,
    expected_until: Instant,
}

/// Batches that will leave together. The thread of the first one posts them.
struct List {
    number: u64,
    batches: Vec<Batch>,
    /// One for each batch.
    callers: Vec<Sender<Share>>,
    bytes: usize,
}

/// Half the size of the smallest list that was too large.
#[derive(Clone, Copy)]
struct SizeLimit {
    bytes: usize,
    since: Instant,
}

/// A post that is under way. It ends also if a token's function panics.
struct Turn<'a> {
    gathering: &'a Gathering,
    callers: usize,
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.gathering.lock().end_post(self.callers);
        self.gathering.changed.notify_all();
    }
}

/// What became of a list, for one of its batches.
enum Share {
    Answered(Handover),
    /// The node takes all or none, so another batch may be the cause.
    Refused,
    TooLarge {
        may_have_arrived: bool,
    },
}

impl Gathering {
    pub(crate) fn new(lanes: Arc<Lanes>, linger: Duration) -> Self {
        Self { lanes, lists: Mutex::new(Lists { linger, ..Lists::default() }), changed: Condvar::new() }
    }

    /// `send` posts a list to the node at `url`.
    pub(crate) fn post(&self, url: &str, batch: &Batch, send: impl Fn(&[Batch]) -> Handover) -> Handover {
        let alone = || send(std::slice::from_ref(batch));
        if batch.encoded_len() > BATCH_BYTES {
            return alone();
        }
        let mut is_repeated = false;
        let last = loop {
            match self.share(url, batch, &send) {
                Share::Answered(handover) => break handover,
                Share::Refused => break alone(),
                Share::TooLarge { may_have_arrived } => is_repeated |= may_have_arrived,
            }
        };
        Handover { is_repeated: is_repeated || last.is_repeated, ..last }
    }

    /// Joins the newest list, or begins one and posts it.
    fn share(&self, url: &str, batch: &Batch, send: impl Fn(&[Batch]) -> Handover) -> Share {
        let (caller, share) = channel();
        let mut lists = self.lock();
        let is_last_back = lists.note_return();
        let room = lists.most_bytes().saturating_sub(batch.encoded_len());
        match lists.waiting.last_mut().filter(|list| !list.is_full() && list.bytes <= room) {
            Some(list) => {
                list.add(batch, caller);
                if list.is_full() || is_last_back {
                    self.changed.notify_all();
                }
                drop(lists);
            }
            None => {
                lists.count += 1;
                let mut list =
                    List { number: lists.count, batches: Vec::new(), callers: Vec::new(), bytes: 0 };
                list.add(batch, caller);
                let list = self.await_turn(lists, list);
                let turn = Turn { gathering: self, callers: list.batches.len() };
                let handover = send(&list.batches);
                drop(turn);
                if list.batches.len() == 1 {
                    return Share::Answered(handover);
                }
                self.lock().learn_limit(&handover, list.bytes);
                for (at, caller) in list.callers.iter().enumerate() {
                    let _ = caller.send(share_of(&handover, at, url));
                }
            }
        }
        share.recv().unwrap_or_else(|_| {
            let cause =
                TransportError::new(io::Error::other("the thread that posted the batch has panicked"));
            Share::Answered(Handover {
                answer: Err(Error::NoAnswer { url: url.to_owned(), cause }),
                is_repeated: false,
            })
        })
    }

    /// Lets others join a new list, and returns it when it may leave.
    fn await_turn(&self, mut lists: MutexGuard<'_, Lists>, list: List) -> List {
        let (number, began) = (list.number, Instant::now());
        lists.waiting.push(list);
        let place = |lists: &Lists| lists.waiting.partition_point(|other| other.number < number);
        while !lists.waiting[place(&lists)].is_full()
            && let departure = lists.departure(began, self.lanes.has_room(Lane::Posts))
            && let Some(left) = departure.checked_duration_since(Instant::now())
            && !left.is_zero()
        {
            (lists, _) = self.changed.wait_timeout(lists, left).unwrap_or_else(PoisonError::into_inner);
        }
        lists.under_way += 1;
        let place = place(&lists);
        lists.waiting.remove(place)
    }

    fn lock(&self) -> MutexGuard<'_, Lists> {
        self.lists.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Lists {
    /// When a list that `began` then leaves, unless something changes.
    fn departure(&self, began: Instant, has_connection: bool) -> Instant {
        match (self.under_way, self.released) {
            (1..MANY_POSTS, _) if has_connection => began + self.linger,
            (1.., _) => began + LONGEST_WAIT,
            (0, Some(released)) => released.expected_until.min(began + self.linger),
            (0, None) => began,
        }
    }

    fn end_post(&mut self, callers: usize) {
        let now = Instant::now();
        let earlier = self.released.filter(|it| now < it.expected_until).map_or(0, |it| it.callers);
        self.released = Some(Released { callers: callers + earlier, expected_until: now + self.linger });
        self.under_way -= 1;
    }

    /// Counts a caller as one of the released ones. Returns whether it was the last.
    fn note_return(&mut self) -> bool {
        let Some(released) = self.released else { return false };
        self.released =
            (released.callers > 1).then(|| Released { callers: released.callers - 1, ..released });
        self.released.is_none()
    }

    fn most_bytes(&self) -> usize {
        self.limit.filter(|limit| limit.since.elapsed() < LIMIT_KEPT).map_or(usize::MAX, |limit| limit.bytes)
    }

    /// A single reset may have any cause, so only the second one limits the lists.
    fn learn_limit(&mut self, handover: &Handover, list_bytes: usize) {
        match &handover.answer {
            Ok(_) => {
                self.reset_bytes.take_if(|reset_bytes| *reset_bytes <= list_bytes);
            }
            Err(error) if is_reset(error) && self.reset_bytes.is_none() => {
                self.reset_bytes = Some(list_bytes);
            }
            Err(error) if may_be_too_large(error) => self.shrink_below(list_bytes),
            Err(_) => {}
        }
    }

    fn shrink_below(&mut self, failed_bytes: usize) {
        self.limit =
            Some(SizeLimit { bytes: self.most_bytes().min(failed_bytes / 2), since: Instant::now() });
    }
}

impl List {
    fn add(&mut self, batch: &Batch, caller: Sender<Share>) {
        self.bytes += batch.encoded_len();
        self.batches.push(batch.clone());
        self.callers.push(caller);
    }

    fn is_full(&self) -> bool {
        self.batches.len() >= MOST_BATCHES
    }
}

/// Some proxies close the connection while a request that they refuse is still being sent.
fn may_be_too_large(error: &Error) -> bool {
    error.is_too_large() || is_reset(error)
}

fn is_reset(error: &Error) -> bool {
    matches!(error, Error::NoAnswer { cause, .. } if cause.is_reset())
}

fn share_of(handover: &Handover, at: usize, url: &str) -> Share {
    let answer = match &handover.answer {
        Ok(statuses) => Ok(Vec::from_iter(statuses.get(at).cloned())),
        Err(error) if may_be_too_large(error) => {
            return Share::TooLarge { may_have_arrived: error.may_have_arrived() };
        }
        Err(error) if !error.may_have_arrived() => return Share::Refused,
        Err(error) => Err(error.shared(url)),
    };
    Share::Answered(Handover { answer, is_repeated: handover.is_repeated })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reset() -> Handover {
        let cause = TransportError::new(io::Error::from(io::ErrorKind::ConnectionReset));
        Handover { answer: Err(Error::NoAnswer { url: String::new(), cause }), is_repeated: false }
    }

    fn accepted() -> Handover {
        Handover { answer: Ok(Vec::new()), is_repeated: false }
    }

    #[test]
    fn lists_shrink_only_after_two_resets_with_no_equally_large_list_between() {
        let mut lists = Lists::default();
        lists.learn_limit(&reset(), 4000);
        lists.learn_limit(&accepted(), 4000);
        lists.learn_limit(&reset(), 4000);
        assert_eq!(lists.most_bytes(), usize::MAX);

        lists.learn_limit(&accepted(), 1000);
        lists.learn_limit(&reset(), 4000);
        assert_eq!(lists.most_bytes(), 2000);
    }
}
