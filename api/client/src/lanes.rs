//! Bounds the connections to one node. Further requests wait for their turn, in order.
//!
//! Reads, posts and long polls each have their own share, so that slow ones cannot starve the others. This is the
//! bulkhead pattern.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::request::Request;

pub(crate) struct Lanes {
    reads: Arc<Lane>,
    posts: Arc<Lane>,
    polls: Arc<Lane>,
}

impl Lanes {
    /// Posts get half of the connections, because each keeps its own until a block decides it.
    pub(crate) fn new(connections: usize) -> Self {
        Self {
            reads: Lane::new(connections / 4),
            posts: Lane::new(connections / 2),
            polls: Lane::new(connections / 4),
        }
    }

    pub(crate) fn of(&self, request: &Request) -> &Arc<Lane> {
        match request.is_submission() {
            true => &self.posts,
            false if request.asked_wait().is_zero() => &self.reads,
            false => &self.polls,
        }
    }
}

/// A fair semaphore.
pub(crate) struct Lane(Mutex<Queue>);

struct Queue {
    free: usize,
    /// Each thread has its own signal, so that a free place wakes only the first.
    waiting: VecDeque<Arc<Condvar>>,
    /// When the node last answered a request of this lane.
    answered: Instant,
}

/// A place in a lane, until it is dropped.
pub(crate) struct Turn {
    lane: Arc<Lane>,
    /// The request's time counts from here. Waiting is free while the node answers others.
    pub(crate) began: Instant,
}

impl Lane {
    fn new(places: usize) -> Arc<Self> {
        let queue = Queue { free: places.max(1), waiting: VecDeque::new(), answered: Instant::now() };
        Arc::new(Self(Mutex::new(queue)))
    }

    /// Returns `None` once the node has answered nobody for `patience`.
    pub(crate) fn enter(self: &Arc<Self>, patience: Duration) -> Option<Turn> {
        let (arrived, own) = (Instant::now(), Arc::new(Condvar::new()));
        let mut queue = self.lock();
        queue.waiting.push_back(own.clone());
        let turn = loop {
            let began = arrived.max(queue.answered);
            if queue.free > 0 && queue.waiting.front().is_some_and(|first| Arc::ptr_eq(first, &own)) {
                queue.free -= 1;
                queue.waiting.pop_front();
                break Some(Turn { lane: self.clone(), began });
            }
            let left = patience.saturating_sub(began.elapsed());
            if left.is_zero() {
                queue.waiting.retain(|other| !Arc::ptr_eq(other, &own));
                break None;
            }
            queue = own.wait_timeout(queue, left).unwrap_or_else(PoisonError::into_inner).0;
        };
        queue.wake_first();
        turn
    }

    fn lock(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Queue {
    fn wake_first(&self) {
        if let Some(first) = self.waiting.front().filter(|_| self.free > 0) {
            first.notify_one();
        }
    }
}

impl Turn {
    pub(crate) fn note_answer(&self) {
        self.lane.lock().answered = Instant::now();
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut queue = self.lane.lock();
        queue.free += 1;
        queue.wake_first();
    }
}
