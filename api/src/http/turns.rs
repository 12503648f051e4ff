//! Shares a few slots among clients, so that nobody gets more by sending more requests at once.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::ConnectInfo;
use axum::http::Extensions;
use parking_lot::Mutex;
use tokio::sync::oneshot;

/// Whose request it is: the client, and then ever finer parts of its work. Clients take turns, and the parts of each
/// share its turns in the same way. So a client gains nothing by making up parts, and users behind one proxy still
/// differ.
#[derive(Clone, Debug)]
pub struct Claimant(Vec<String>);

impl Claimant {
    /// The owner of a token. The login adds it to the request.
    pub(crate) fn named(name: &str) -> Self {
        Self(vec![format!("client {name}")])
    }

    /// The owner of the request's token, or else its address.
    pub(crate) fn of(request: &Extensions) -> Self {
        let address = request.get::<ConnectInfo<SocketAddr>>().map(|it| it.ip().to_string());
        request.get().cloned().unwrap_or_else(|| Self(vec![address.unwrap_or_default()]))
    }

    pub(crate) fn part(mut self, name: String) -> Self {
        self.0.push(name);
        self
    }

    fn likeness(&self, other: &Self) -> usize {
        self.0.iter().zip(&other.0).take_while(|(own, other)| own == other).count()
    }
}

/// Slots, and the line of requests that wait for one. Each request has a connection, which bounds the line.
pub struct Turns(Arc<Mutex<Line>>);

struct Line {
    free: usize,
    waiting: Vec<(Claimant, oneshot::Sender<Turn>)>,
}

/// A slot. Dropping it passes it on.
pub struct Turn(Arc<Mutex<Line>>);

impl Turns {
    pub fn new(slots: usize) -> Self {
        Self(Arc::new(Mutex::new(Line { free: slots, waiting: Vec::new() })))
    }

    /// Waits for a slot. Dropping the future leaves the line.
    pub async fn take(&self, claimant: Claimant) -> Turn {
        let (sender, called) = oneshot::channel();
        {
            let mut line = self.0.lock();
            if line.free > 0 {
                line.free -= 1;
                return Turn(self.0.clone());
            }
            line.forget_gone();
            line.waiting.push((claimant, sender));
        }
        called.await.expect("invariant: a request that still waits leaves the line only with a turn")
    }
}

impl Line {
    fn forget_gone(&mut self) {
        self.waiting.retain(|(_, sender)| !sender.is_closed());
    }

    fn call_next(&mut self) -> Option<oneshot::Sender<Turn>> {
        self.forget_gone();
        if self.waiting.is_empty() {
            self.free += 1;
            return None;
        }
        let (served, sender) = self.waiting.remove(0);
        // The more a request has in common with the served one, the further back it goes. The sort is stable.
        self.waiting.sort_by_cached_key(|(claimant, _)| claimant.likeness(&served));
        Some(sender)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        // Not under the lock: if the request has just gone, the new turn is dropped here, and so passed on again.
        let next = self.0.lock().call_next();
        if let Some(sender) = next {
            drop(sender.send(Self(self.0.clone())));
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::{Claimant, Turns};

    fn claimant(letters: &str) -> Claimant {
        Claimant(letters.chars().map(String::from).collect())
    }

    /// The order in which these get the only slot.
    fn order(arrivals: &str) -> String {
        let turns = Turns::new(1);
        let running = turns.take(claimant("")).now_or_never();
        let mut waiting =
            Vec::from_iter(arrivals.split(' ').map(|it| (it, Box::pin(turns.take(claimant(it))))));
        assert!(waiting.iter_mut().all(|(_, turn)| turn.now_or_never().is_none()));
        drop(running);
        let mut served = Vec::new();
        while let Some(at) = waiting.iter_mut().position(|(_, turn)| turn.now_or_never().is_some()) {
            served.push(waiting.remove(at).0);
        }
        served.join(" ")
    }

    #[test]
    fn clients_take_turns_and_their_parts_share_them() {
        assert_eq!(order("a a a b b c"), "a b c a b a");
        assert_eq!(order("ax ay az bx bx"), "ax bx ay bx az");
        assert_eq!(order("ax ax ax ay bx bx"), "ax bx ay bx ax ax");
    }

    #[test]
    fn a_request_that_gives_up_loses_no_slot() {
        let turns = Turns::new(1);
        let running = turns.take(claimant("a")).now_or_never();
        assert!((0..100).all(|_| turns.take(claimant("b")).now_or_never().is_none()));
        let mut called = Box::pin(turns.take(claimant("c")));
        assert!(called.as_mut().now_or_never().is_none());
        assert_eq!(turns.0.lock().waiting.len(), 1);
        drop((running, called));
        assert_eq!(turns.0.lock().free, 1);
    }
}
