//! Posts batches and waits for their outcome.
//!
//! A batch commits only once, no matter how often it is posted, so after a failure the same signed batches are simply
//! posted again.
//!
//! Only a node's own refusal shows that a post was not taken. After any other failure that
//! [may have arrived](Error::may_have_arrived), the outcome is open until a node reports the batch's status.

use std::collections::VecDeque;
use std::fmt::{self, Display};
use std::slice;
use std::time::{Duration, Instant};

use bytes::Bytes;
use dgt_api_types::{Accepted, BatchState, BatchStatus, Data, Position, Receipt};
use ledger_types::BatchId;
use ledger_types::proto::client::Batch;
use serde::de::DeserializeOwned;
use txfamilies::container::Identifier;
use ureq::http::StatusCode;

use crate::batch_log::Delivery;
use crate::client::Client;
use crate::error::{Error, Result};
use crate::lanes::Lane;
use crate::node::Opened;
use crate::request::{Request, TimeLimit};

/// How long one node is asked to wait for a decision before the next one is asked.
const POLL: Duration = Duration::from_secs(5);
/// The same for [`Client::wait_for`], which keeps closer to its time.
const SHORT_POLL: Duration = Duration::from_secs(2);
/// The shortest wait of a poll, even if the caller's time is over.
const LEAST_POLL: Duration = Duration::from_secs(1);
/// How long a post that awaits no verdict waits for a node's [backlog](Error::is_backlog).
pub(crate) const BACKLOG_PATIENCE: Duration = Duration::from_secs(300);
pub(crate) const IDS_PER_REQUEST: usize = 100;

/// What came of one post to one node.
pub(crate) struct Handover {
    /// The statuses, if the answer has any.
    pub(crate) answer: Result<Vec<BatchStatus>>,
    /// Whether an earlier copy may have arrived, whatever the answer is.
    pub(crate) is_repeated: bool,
}

impl Client {
    /// Posts a batch and waits until it is committed. While nodes fail or lose the batch, it is posted again. After
    /// `patience`, the current round of the nodes is finished, in which each may wait 1 s.
    ///
    /// # Errors
    /// [`Error::Undecided`] if the batch may still be committed. After any other error, such as [`Error::Rejected`],
    /// this call has had no effect so far. But unless the batch is from [`sign_final`](crate::sign_final) and the network
    /// has protocol 5, anybody can post it again until its deadline, and a copy may still be on its way.
    pub fn commit(&self, batch: &Batch, patience: Duration) -> Result<BatchId> {
        self.commit_with(batch, &[], patience)
    }

    /// Like [`Client::commit`], and returns the receipts of the batch's transactions, in order. They usually come with
    /// the answer to the post.
    ///
    /// # Errors
    /// As [`Client::commit`]. If the batch is committed but its receipts cannot be read, [`Error::Undecided`] too, so
    /// that no caller takes it for a failure. Committing the same batch again is safe.
    pub fn commit_for_receipts(&self, batch: &Batch, patience: Duration) -> Result<Vec<Receipt>> {
        let status = committed(self.decide(batch, &[], patience, true)?)?;
        self.receipts_of(batch, status, patience)
    }

    /// The receipts of a committed batch. Fails only with [`Error::Undecided`].
    pub(crate) fn receipts_of(
        &self,
        batch: &Batch,
        status: BatchStatus,
        patience: Duration,
    ) -> Result<Vec<Receipt>> {
        let ids = || batch.transactions.iter().map(|transaction| &transaction.header_signature);
        let is_whole =
            |receipts: &Vec<Receipt>| receipts.iter().map(|it| it.id.to_string()).eq(ids().cloned());
        if let Some(receipts) = status.receipts.filter(is_whole) {
            return Ok(receipts);
        }
        let nodes = self.at_newest().retrying_for(patience).after(status.id);
        let receipts = ids().filter_map(|id| id.parse().ok()).map(|id| nodes.receipt(&id));
        receipts.collect::<Result<_>>().map_err(|error| undecided(batch, Some(error)))
    }

    pub(crate) fn commit_with(&self, batch: &Batch, bodies: &[Bytes], patience: Duration) -> Result<BatchId> {
        self.decide(batch, bodies, patience, false).and_then(committed).map(|status| status.id)
    }

    /// Like [`Client::commit`], with the bodies of the batch's private rows. A rejection is a status, with its code.
    ///
    /// # Errors
    /// [`Error::Undecided`] if the batch may still be committed.
    pub fn verdict(&self, batch: &Batch, bodies: &[Bytes], patience: Duration) -> Result<BatchStatus> {
        self.decide(batch, bodies, patience, false)
    }

    /// Returns the status once the batch is committed or rejected.
    ///
    /// The post itself waits only briefly, so that a node that cannot commit is left almost as soon as without it.
    pub(crate) fn decide(
        &self,
        batch: &Batch,
        bodies: &[Bytes],
        patience: Duration,
        receipts: bool,
    ) -> Result<BatchStatus> {
        if !self.awaits_verdicts {
            self.post_past_backlog(batch, bodies)?;
            return Err(undecided(batch, None));
        }
        let (start, batches) = (Instant::now(), vec![batch.clone()]);
        let wait = SHORT_POLL.min(patience / 2);
        let request = |batches: &[Batch]| {
            let mut request = Request::with_bodies(batches, bodies)
                .query("verdict", wait.as_secs())
                .query("receipts", receipts || batches.len() > 1);
            request.time = TimeLimit::After(wait);
            request
        };
        let send = |node: &Self| match node.node().gathering.as_ref().filter(|_| bodies.is_empty()) {
            Some(gathering) => gathering.post(node.url(), batch, |list| node.hand_over(&request(list))),
            None => node.hand_over(&request(slice::from_ref(batch))),
        };
        let containers = if bodies.is_empty() { Vec::new() } else { request(&batches).containers };
        let mut posted = self.retrying_for(patience).post_by(send, &containers, batches, bodies)?;
        let left = patience.saturating_sub(start.elapsed());
        let status = self.retrying_for(left).settle(&mut posted, &VecDeque::new())?;
        if status.status != BatchState::Committed {
            // Its time may have been the cause.
            self.nodes.iter().for_each(|node| node.clock_check.forget());
        }
        Ok(status)
    }

    /// A backlog only sets the pace, so it does not fail a loop that posts without waiting.
    fn post_past_backlog(&self, batch: &Batch, bodies: &[Bytes]) -> Result<()> {
        match self.retrying_for(Duration::ZERO).post(vec![batch.clone()], bodies) {
            Err(error) if error.is_backlog() => {
                self.retrying_for(BACKLOG_PATIENCE).post(vec![batch.clone()], bodies).map(drop)
            }
            posted => posted.map(drop),
        }
    }

    /// Posts batches in one request. Success means only that a node has them in its memory.
    ///
    /// # Errors
    /// [`Error::Undecided`], with the first batch, if a node may have accepted them all the same.
    pub fn submit(&self, batches: &[Batch]) -> Result<()> {
        self.post(batches.to_vec(), &[]).map(drop)
    }

    /// Like [`Client::submit`], for a later [`Client::wait_for`]. Only a single batch can have `bodies` of private rows.
    pub fn post(&self, batches: Vec<Batch>, bodies: &[Bytes]) -> Result<Posted> {
        if batches.len() > 1 && !bodies.is_empty() {
            let problem = "batches with private rows must be posted one by one".to_owned();
            return Err(Error::InvalidRequest { url: self.url().to_owned(), problem });
        }
        let request = Request::with_bodies(&batches, bodies);
        self.post_by(|node| node.hand_over(&request), &request.containers, batches, bodies)
    }

    /// `send` posts the batches to one node, which must hold the `containers` of their bodies.
    fn post_by(
        &self,
        send: impl Fn(&Self) -> Handover,
        containers: &[Identifier],
        batches: Vec<Batch>,
        bodies: &[Bytes],
    ) -> Result<Posted> {
        let mut is_open = false;
        let was_open = self.batch_log.as_ref().is_some_and(|log| log.is_any_unconfirmed(&batches));
        let attempt = |node: &Self| {
            node.check_holder(containers)?;
            node.log_attempt(&batches, Delivery::Unconfirmed);
            let Handover { answer, is_repeated } = send(node);
            is_open |= is_repeated || answer.as_ref().is_err_and(Error::may_have_arrived);
            if answer.is_err() && !is_open && !was_open {
                node.log_attempt(&batches, Delivery::Unsent);
            }
            let verdicts = match answer {
                // Whoever has answered in the node's place may pass a question on.
                Err(error) if error.may_have_arrived() && !matches!(error, Error::NoAnswer { .. }) => {
                    node.statuses_if_taken(&batches).ok_or(error)?
                }
                answer => answer?,
            };
            Ok((node.url().to_owned(), verdicts))
        };
        let taken = self.retry(|error| Some(error), attempt);
        let (taker, verdicts) = taken.map_err(|error| match batches.first() {
            Some(batch) if is_open => self.undecided_after(batch, error),
            _ => error,
        })?;
        let mut verdicts = verdicts.into_iter();
        let verdict =
            |batch: &Batch| verdicts.next().filter(|it| it.id.to_string() == batch.header_signature);
        let posted = Posted {
            statuses: batches.iter().map(verdict).collect(),
            batches,
            bodies: bodies.to_vec(),
            takers: vec![taker.clone()],
            is_repeated: is_open,
        };
        self.log_statuses(&posted, &taker);
        Ok(posted)
    }

    fn undecided_after(&self, batch: &Batch, cause: Error) -> Error {
        if let Some(log) = &self.batch_log {
            log.note_failure(cause.shared(self.url()));
        }
        undecided(batch, Some(cause))
    }

    fn log_attempt(&self, batches: &[Batch], delivery: Delivery) {
        if let Some(log) = &self.batch_log {
            log.note_attempt(batches, delivery, self.url());
        }
    }

    /// `url` is the node that has taken the batches, or has last reported on them.
    fn log_statuses(&self, posted: &Posted, url: &str) {
        let Some(log) = &self.batch_log else { return };
        for (batch, status) in posted.batches.iter().zip(&posted.statuses) {
            let delivery = match status {
                Some(status) => Delivery::of(status, posted.is_repeated),
                None => Delivery::Waiting(BatchState::Pending, None),
            };
            log.note(batch, delivery, url);
        }
    }

    /// The statuses, if they show that the node has all the batches. A rejection that is not final may be an old one.
    fn statuses_if_taken(&self, batches: &[Batch]) -> Option<Vec<BatchStatus>> {
        let ids = Vec::from_iter(batches.iter().map(|batch| &batch.header_signature));
        let statuses = self.at_newest().statuses(&ids, Duration::ZERO).ok()?;
        let is_taken = |it: &BatchStatus| {
            it.is_final || matches!(it.status, BatchState::Pending | BatchState::Committed)
        };
        (!statuses.is_empty() && statuses.iter().all(is_taken)).then_some(statuses)
    }

    /// Waits until the status of each batch `is_enough`, or for `patience`, and returns the last statuses in order. While
    /// nodes fail or lose batches, these are posted again. `is_enough` sees all statuses after each node's answer.
    ///
    /// # Errors
    /// [`Error::Undecided`] if the last request has failed.
    pub fn wait_for(
        &self,
        posts: &mut [Posted],
        patience: Duration,
        is_enough: impl FnMut(&BatchStatus) -> bool,
    ) -> Result<Vec<BatchStatus>> {
        let start = Instant::now();
        // A node reports a lost batch only at the end of a wait. The other half is for posting it again.
        let poll = || SHORT_POLL.min(patience.saturating_sub(start.elapsed()) / 2);
        match self.retrying_for(patience).follow(posts, &VecDeque::new(), poll, is_enough) {
            Ok(()) | Err(Error::Undecided { cause: None, .. }) => {
                Ok(posts.iter().flat_map(|posted| posted.statuses.iter().flatten().cloned()).collect())
            }
            Err(error) => Err(error),
        }
    }

    /// Sends a [`Request::batches`] to the node in use, without failover. Only 202 counts as success.
    pub fn deliver(&self, request: &Request) -> Result<()> {
        self.check_holder(&request.containers)?;
        self.hand_over(request).answer.map(drop)
    }

    fn hand_over(&self, request: &Request) -> Handover {
        let opened = self.open(request, None);
        let is_repeated = opened.as_ref().is_ok_and(|opened| opened.is_repeated);
        Handover { answer: opened.and_then(|opened| self.read_acceptance(opened)), is_repeated }
    }

    fn read_acceptance(&self, opened: Opened) -> Result<Vec<BatchStatus>> {
        let position = opened.header(Position::HEADER);
        if opened.response.status() != StatusCode::ACCEPTED {
            let error = opened.refuse("202 Accepted");
            self.learn(position, Some(&error));
            if !self.waits_for_budgets && error.over_budget().is_some() {
                self.node().end_rest();
            }
            return Err(error);
        }
        self.learn(position, None);
        // The batches are accepted whatever the body is. Reading it also lets the connection be used again.
        let accepted =
            opened.read().ok().and_then(|answer| serde_json::from_slice::<Accepted>(&answer.body).ok());
        Ok(accepted.and_then(|accepted| accepted.data).unwrap_or_default())
    }

    /// The statuses of up to 1,000 batches, in order. If any is pending, the node delays its response for up to `wait`.
    pub fn statuses(&self, ids: &[impl Display], wait: Duration) -> Result<Vec<BatchStatus>> {
        self.statuses_as(ids, wait)
    }

    /// Like [`Client::statuses`], but parses each status as a `T`.
    pub fn statuses_as<T: DeserializeOwned>(&self, ids: &[impl Display], wait: Duration) -> Result<Vec<T>> {
        let path = format!("/batch_statuses?wait={}", wait.as_secs());
        let mut request = Request::post(&path, &ids.iter().map(ToString::to_string).collect());
        request.time = TimeLimit::After(wait);
        match self.call::<Data<Vec<T>>>(&request).map(|answer| answer.data) {
            Ok(statuses) if statuses.len() == ids.len() => Ok(statuses),
            Ok(_) => Err(self.unexpected(&path, "expected one status per batch in the response")),
            Err(error) if error.is_too_large() && ids.len() > 1 => {
                let (start, (some, others)) = (Instant::now(), ids.split_at(ids.len() / 2));
                let mut statuses = self.statuses_as(some, wait)?;
                statuses.extend(self.statuses_as::<T>(others, wait.saturating_sub(start.elapsed()))?);
                Ok(statuses)
            }
            Err(error) => Err(error),
        }
    }

    /// Keeps several batches in flight. Each step gives up after `patience`.
    pub fn pipeline(&self, patience: Duration) -> Pipeline {
        Pipeline { client: self.retrying_for(patience), pending: VecDeque::new() }
    }

    /// Waits for the one batch of a post. `others` are in flight, too.
    fn settle(&self, posted: &mut Posted, others: &VecDeque<Posted>) -> Result<BatchStatus> {
        let start = Instant::now();
        let poll = || (self.patience.saturating_sub(start.elapsed()) / 2).clamp(LEAST_POLL, POLL);
        self.follow(slice::from_mut(posted), others, poll, is_decided)?;
        let batch = &posted.batches[0];
        posted.statuses[0].take().ok_or_else(|| undecided(batch, None))
    }

    /// Asks one node after another, each of which may wait for `poll`, until every status `is_enough`. A node that has
    /// lost a batch gets `others` again, too. Fails only with [`Error::Undecided`].
    fn follow(
        &self,
        posts: &mut [Posted],
        others: &VecDeque<Posted>,
        poll: impl Fn() -> Duration,
        mut is_enough: impl FnMut(&BatchStatus) -> bool,
    ) -> Result<()> {
        let ask = |node: &Self| {
            let end = Instant::now() + poll();
            for posted in posts.iter_mut() {
                let is_lost = posted.ask(node, end)?;
                node.log_statuses(posted, node.url());
                if is_lost {
                    others
                        .iter()
                        .try_for_each(|it| node.deliver(&Request::with_bodies(&it.batches, &it.bodies)))?;
                }
            }
            let all = posts.iter().flat_map(|posted| posted.batches.iter().zip(&posted.statuses));
            let open = Vec::from_iter(all.filter(|(_, status)| !status.as_ref().is_some_and(&mut is_enough)));
            open.first().map_or(Ok(()), |(batch, _)| Err(undecided(batch, None)))
        };
        let followed = self.at_newest().retry(|error| Some(error), ask);
        let open = posts.iter().find_map(|posted| Some(&posted.batches[posted.open().next()?]));
        followed.map_err(|error| match (error, open) {
            (error @ Error::Undecided { .. }, _) | (error, None) => error,
            (error, Some(batch)) => self.undecided_after(batch, error),
        })
    }
}

/// The batches of one request that a node has accepted, and what is known of them.
pub struct Posted {
    batches: Vec<Batch>,
    bodies: Vec<Bytes>,
    /// One for each batch.
    statuses: Vec<Option<BatchStatus>>,
    /// The URLs of the nodes that have had the open batches since they were posted.
    takers: Vec<String>,
    is_repeated: bool,
}

impl Posted {
    /// Whether a batch was posted more than once. A rejection may then be that of one copy, while another still commits.
    pub fn is_repeated(&self) -> bool {
        self.is_repeated
    }

    /// The positions of the batches that are not known to be decided.
    fn open(&self) -> impl Iterator<Item = usize> {
        (0..self.batches.len()).filter(|at| !self.statuses[*at].as_ref().is_some_and(is_decided))
    }

    /// Updates the statuses, for which the node may wait until `end`, and posts the batches that it lacks. Returns whether
    /// it did not know one: it has lost its pool, or the client has failed over to it.
    fn ask(&mut self, node: &Client, end: Instant) -> Result<bool> {
        let is_taker = self.takers.iter().any(|url| url == node.url());
        let (mut lacking, mut is_lost, mut is_doubted) = (Vec::new(), false, false);
        for some in Vec::from_iter(self.open()).chunks(IDS_PER_REQUEST) {
            let ids = Vec::from_iter(some.iter().map(|at| &self.batches[*at].header_signature));
            // A node waits whole seconds.
            let seconds = end.saturating_duration_since(Instant::now()).as_millis().div_ceil(1_000);
            // Other long polls may keep their places for minutes. A question without a wait needs none of these.
            let seconds = if node.node().lanes.has_room(Lane::Polls) { seconds } else { 0 };
            for (at, status) in some.iter().zip(node.statuses(&ids, Duration::from_secs(seconds as u64))?) {
                // A node that has not seen this post may report the rejection of an earlier one.
                let is_stale = status.status == BatchState::Invalid && !status.is_final && !is_taker;
                let is_unknown = status.status == BatchState::Unknown;
                lacking.extend((is_stale || is_unknown).then(|| self.batches[*at].clone()));
                (is_lost, is_doubted) = (is_lost | is_unknown, is_doubted | is_stale);
                self.statuses[*at] = (!is_stale).then_some(status);
            }
        }
        if !lacking.is_empty() {
            self.is_repeated = true;
            node.deliver(&Request::with_bodies(&lacking, &self.bodies))?;
            self.takers.extend((!is_taker).then(|| node.url().to_owned()));
        }
        Ok(if is_doubted { self.ask(node, end)? | is_lost } else { is_lost })
    }
}

/// Leaves out the bodies, which are private values.
impl fmt::Debug for Posted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.batches.iter().map(|batch| &batch.header_signature)).finish()
    }
}

pub(crate) fn is_decided(status: &BatchStatus) -> bool {
    matches!(status.status, BatchState::Committed | BatchState::Invalid)
}

/// Turns a rejection into an error.
fn committed(status: BatchStatus) -> Result<BatchStatus> {
    match rejection_in(&status) {
        Some(reason) => Err(Error::Rejected { batch: status.id.to_string(), reason: reason.to_owned() }),
        None => Ok(status),
    }
}

/// The reason, unless this decided batch is committed.
pub fn rejection_in(status: &BatchStatus) -> Option<&str> {
    let mut reasons = status.invalid_transactions.iter().map(|it| it.message.as_str());
    let reason = reasons.find(|it| !it.is_empty()).unwrap_or("no reason given");
    (status.status != BatchState::Committed).then_some(reason)
}

fn undecided(batch: &Batch, cause: Option<Error>) -> Error {
    Error::Undecided { batch: batch.header_signature.clone(), cause: cause.map(Box::new) }
}

/// Batches in flight, each of which is tracked as by [`Client::commit`]. They may commit in any order.
#[derive(Debug)]
pub struct Pipeline {
    client: Client,
    /// Oldest first.
    pending: VecDeque<Posted>,
}

impl Pipeline {
    /// Posts a batch. If that fails, the batch is not tracked. It waits for a node's [backlog](Error::is_backlog) for as
    /// long as earlier batches are being decided.
    pub fn push(&mut self, batch: &Batch) -> Result<()> {
        self.push_private(batch, &[])
    }

    /// Like [`Pipeline::push`], with the bodies of the batch's private rows.
    pub fn push_private(&mut self, batch: &Batch, bodies: &[Bytes]) -> Result<()> {
        loop {
            match self.client.post(vec![batch.clone()], bodies) {
                Err(error) if error.is_backlog() && self.has_advanced() => {}
                posted => return posted.map(|posted| self.pending.push_back(posted)),
            }
        }
    }

    /// Whether more of the batches in flight are decided than was known.
    fn has_advanced(&mut self) -> bool {
        let open = |posts: &VecDeque<Posted>| posts.iter().flat_map(Posted::open).count();
        let before = open(&self.pending);
        let _ = self.client.retrying_for(Duration::ZERO).wait_for(
            self.pending.make_contiguous(),
            Duration::ZERO,
            |_| true,
        );
        open(&self.pending) < before
    }

    /// For `dgt`, which reports why an import is slow. Whether the newest batch has yet to leave its node.
    #[doc(hidden)]
    pub fn waits_for_links(&self) -> bool {
        let Some(newest) = self.pending.back() else { return false };
        let ids = [&newest.batches[0].header_signature];
        let client = self.client.retrying_for(Duration::ZERO);
        let statuses = client.statuses(&ids, Duration::ZERO).unwrap_or_default();
        statuses.iter().any(|status| status.waits_for() == Some(dgt_api_types::WaitingCode::Unsent))
    }

    /// The number of batches that are posted and not settled.
    pub fn in_flight(&self) -> usize {
        self.pending.len()
    }

    /// Waits for the oldest batch, and returns it with its outcome. Returns `None` if no batch is in flight.
    pub fn settle(&mut self) -> Option<(Batch, Result<BatchId>)> {
        let (batch, verdict) = self.next_verdict()?;
        Some((batch, verdict.and_then(committed).map(|status| status.id)))
    }

    /// Like [`Pipeline::settle`], but a rejection is a status, with its code.
    pub fn next_verdict(&mut self) -> Option<(Batch, Result<BatchStatus>)> {
        let mut posted = self.pending.pop_front()?;
        let verdict = self.client.settle(&mut posted, &self.pending);
        Some((posted.batches.pop()?, verdict))
    }
}
