//! Lets reads share the rounds in which a node asks how far the network is. One runs at a time, and a read needs
//! one that began after it arrived.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Mutex;

use super::fresh::Confirmation;

pub(crate) struct Rounds {
    begin: Box<dyn Fn() -> Confirmation + Send + Sync>,
    begun: AtomicU64,
    /// The last one that has begun. Whoever holds the lock drives it, so it outlives a read that gives up.
    last: Mutex<Round>,
}

enum Round {
    Running(Confirmation),
    Ended(Result<u64, String>),
}

impl Rounds {
    pub(crate) fn new(begin: impl Fn() -> Confirmation + Send + Sync + 'static) -> Self {
        Self {
            begin: Box::new(begin),
            begun: AtomicU64::new(0),
            last: Mutex::new(Round::Ended(Err(String::new()))),
        }
    }

    pub(crate) async fn confirm(&self) -> Result<u64, String> {
        let earlier = self.begun.load(Ordering::SeqCst);
        let mut last = self.last.lock().await;
        loop {
            *last = match &mut *last {
                Round::Running(round) => Round::Ended(round.await),
                Round::Ended(result) if self.begun.load(Ordering::SeqCst) > earlier => return result.clone(),
                Round::Ended(_) => {
                    self.begun.fetch_add(1, Ordering::SeqCst);
                    Round::Running((self.begin)())
                }
            };
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::sync::watch;

    use super::*;

    /// A round gives its own number, once `ended` has reached that.
    struct Counting {
        begun: AtomicU64,
        ended: watch::Receiver<u64>,
    }

    impl Counting {
        fn confirm(&self) -> Confirmation {
            let (number, mut ended) = (self.begun.fetch_add(1, Ordering::SeqCst) + 1, self.ended.clone());
            Box::pin(
                async move { Ok(ended.wait_for(|ended| *ended >= number).await.map(|_| number).unwrap()) },
            )
        }
    }

    #[test]
    fn reads_that_arrive_during_a_round_share_the_next_even_if_others_give_up() {
        let (end, ended) = watch::channel(0);
        let source = Counting { begun: AtomicU64::new(0), ended };
        let rounds = Rounds::new(move || source.confirm());
        let [mut first, mut second, mut third, mut late] = [(); 4].map(|()| Box::pin(rounds.confirm()));
        for read in [&mut first, &mut second, &mut third] {
            assert_eq!(read.now_or_never(), None);
        }
        drop(first);
        end.send_replace(1);
        assert_eq!(((&mut second).now_or_never(), (&mut late).now_or_never()), (None, None));
        end.send_replace(2);
        assert_eq!((second.now_or_never(), third.now_or_never()), (Some(Ok(2)), Some(Ok(2))));
        assert_eq!((&mut late).now_or_never(), None);
        end.send_replace(3);
        assert_eq!(late.now_or_never(), Some(Ok(3)));
    }
}
