//! Bounds the connections to one node. Further requests wait for their turn, in order.
//!
//! Reads, posts and long polls each have a few places of their own, so that slow ones cannot starve the others, and
//! share the rest. This is the bulkhead pattern.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use crate::request::Request;

/// It leaves some of the 512 connections that a node has by default for streams and other clients.
pub(crate) const DEFAULT_CONNECTIONS: usize = 448;
/// One in so many places is reserved for each lane. By default, that is 16, and 400 are shared.
const RESERVED_ONE_IN: usize = 28;

#[derive(Clone, Copy)]
pub(crate) enum Lane {
    Reads,
    Posts,
    Polls,
}

impl Lane {
    const ALL: [Self; 3] = [Self::Reads, Self::Posts, Self::Polls];

    pub(crate) fn of(request: &Request) -> Self {
        match request.is_submission() {
            true => Self::Posts,
            false if request.is_long_poll() => Self::Polls,
            false => Self::Reads,
        }
    }
}

/// A fair semaphore with a queue for each lane.
pub(crate) struct Lanes(Mutex<Places>);

struct Places {
    /// For each lane.
    reserved: usize,
    shared: usize,
    queues: [Queue; Lane::ALL.len()],
}

struct Queue {
    under_way: usize,
    /// Each thread has its own signal, so that a free place wakes only the one that gets it.
    waiting: VecDeque<Arc<Condvar>>,
    /// When the node last answered a request of this lane.
    answered: Instant,
}

/// A place in a lane, until it is dropped.
pub(crate) struct Turn {
    lanes: Arc<Lanes>,
    lane: Lane,
    /// The request's time counts from here. Waiting is free while the node answers others.
    pub(crate) began: Instant,
}

impl Lanes {
    pub(crate) fn new(connections: usize) -> Self {
        let reserved = (connections / RESERVED_ONE_IN).max(1);
        let queues =
            Lane::ALL.map(|_| Queue { under_way: 0, waiting: VecDeque::new(), answered: Instant::now() });
        let shared = connections.saturating_sub(reserved * queues.len());
        Self(Mutex::new(Places { reserved, shared, queues }))
    }

    /// Whether a request would leave at once.
    pub(crate) fn has_room(&self, lane: Lane) -> bool {
        self.lock().has_room(lane)
    }

    /// Returns `None` once the node has answered nobody in the lane for `patience`.
    pub(crate) fn enter(self: &Arc<Self>, lane: Lane, patience: Duration) -> Option<Turn> {
        let (arrived, own) = (Instant::now(), Arc::new(Condvar::new()));
        let mut places = self.lock();
        places.queue(lane).waiting.push_back(own.clone());
        places.admit();
        loop {
            let queue = places.queue(lane);
            let began = arrived.max(queue.answered);
            let Some(at) = queue.waiting.iter().position(|other| Arc::ptr_eq(other, &own)) else {
                return Some(Turn { lanes: self.clone(), lane, began });
            };
            let left = patience.saturating_sub(began.elapsed());
            if left.is_zero() {
                queue.waiting.remove(at);
                return None;
            }
            places = own.wait_timeout(places, left).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Places> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Places {
    fn queue(&mut self, lane: Lane) -> &mut Queue {
        &mut self.queues[lane as usize]
    }

    fn has_room(&self, lane: Lane) -> bool {
        let borrowed: usize = self.queues.iter().map(|it| it.under_way.saturating_sub(self.reserved)).sum();
        self.queues[lane as usize].under_way < self.reserved || borrowed < self.shared
    }

    /// Gives a free place to the lane that has the fewest, among those that can use it.
    fn admit(&mut self) {
        let can_use = |lane: &Lane| !self.queues[*lane as usize].waiting.is_empty() && self.has_room(*lane);
        let neediest =
            Lane::ALL.into_iter().filter(can_use).min_by_key(|it| self.queues[*it as usize].under_way);
        if let Some(queue) = neediest.map(|lane| self.queue(lane))
            && let Some(first) = queue.waiting.pop_front()
        {
            queue.under_way += 1;
            first.notify_one();
        }
    }
}

impl Turn {
    pub(crate) fn note_answer(&self) {
        self.lanes.lock().queue(self.lane).answered = Instant::now();
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut places = self.lanes.lock();
        places.queue(self.lane).under_way -= 1;
        places.admit();
    }
}
