//! Answers the questions of peers. This is the only code by which a body gets to another node (P2, P4).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{Holdings, PrivateError, U64};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use ledger::store::StoreError;
use ledger_types::PublicKey;
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::time::timeout;
use txfamilies::container::limits::BODY_BYTES;
use txfamilies::container::{BodyStatus, Definition};

use super::chain::ChainView;
use super::former::exclusion;
use super::holder::Holder;
use super::records::{CONTAINER, ContainerRecord, ROW, Record as _, Records as _, RowRecord, key};
use super::tally::tallies;
use super::wire::{Answer, Purpose, Question, Refusal};
use crate::network::Answerer;

/// How long a question waits for the asker's newest block.
const CATCH_UP: Duration = Duration::from_millis(500);
/// A peer that keeps asking for what it must not have is logged this seldom.
const WARN_EVERY: Duration = Duration::from_secs(10);

pub(super) struct Answers {
    pub(super) holder: Arc<Holder>,
    pub(super) warned_at: Mutex<BTreeMap<NetKey, Instant>>,
}

impl Answerer for Answers {
    fn answer(self: Arc<Self>, from: NetKey, question: Bytes) -> BoxFuture<'static, Bytes> {
        Box::pin(async move {
            let answer = match Question::decode(question) {
                Ok(question) => self.to(Some(from), question).await,
                Err(_) => Answer::Refused(Refusal::Unavailable),
            };
            answer.encode().into()
        })
    }
}

impl Answers {
    /// `from` is `None` if this node asks itself.
    pub(super) async fn to(&self, from: Option<NetKey>, question: Question) -> Answer {
        let (mut head, mut progress) = (self.holder.head.clone(), self.holder.progress.subscribe());
        let Question { height, container, purpose, .. } = question;
        let is_for_report = purpose != Purpose::Bodies;
        let caught_up = async {
            match is_for_report {
                true => drop(progress.wait_for(|it| it.followed >= height && !it.is_scanning).await),
                false => drop(head.wait_for(|head| *head >= height).await),
            }
        };
        let _ = timeout(CATCH_UP, caught_up).await;
        let answer = self.holder.blocking(move |holder| answer(holder, from, &question)).await;
        if let (Some(peer), Ok(Answer::Refused(Refusal::NotListed))) = (from, &answer) {
            let mut warned_at = self.warned_at.lock();
            if warned_at.get(&peer).is_none_or(|last| last.elapsed() >= WARN_EVERY) {
                warned_at.insert(peer, Instant::now());
                let peer = self.holder.links.name(&peer);
                tracing::warn!(%peer, %container, "refused private values to a peer, because that node is not \
                     registered for any member that holds the container, or its member may have left the network; \
                     see `dgt private status`");
            }
        }
        answer.unwrap_or_else(|error| match error {
            PrivateError::NotHolder(_) => Answer::Refused(Refusal::NotHolder),
            PrivateError::Unavailable(_) => Answer::Refused(Refusal::Unavailable),
        })
    }
}

fn answer(holder: &Holder, from: Option<NetKey>, question: &Question) -> Result<Answer, PrivateError> {
    let member = holder.member()?;
    let is_following = holder.progress.borrow().is_following;
    // A node that is behind may not know that a holder was removed.
    if from.is_some() && !(is_following && holder.is_ready()) {
        return Ok(Answer::Refused(Refusal::NotReady));
    }
    let answer = || -> Result<Answer, StoreError> {
        let chain = ChainView::at_head(&holder.reader)?;
        let is_for_report = question.purpose != Purpose::Bodies;
        // A writer stops waiting after these refusals, so they must not come from an older block than its own.
        let is_behind = is_for_report && chain.height < question.height;
        let refuse = |refusal| Ok(Answer::Refused(if is_behind { Refusal::NotReady } else { refusal }));
        let Some(container) = chain.container(&question.container)? else {
            return refuse(Refusal::NotHolder);
        };
        let is_holder = container.is_holder(&member);
        let is_listed = match from {
            Some(peer) => may_receive(chain, &container, &peer, member)?,
            None => true,
        };
        // A dropped holder still reports how far it has purged.
        if !(is_holder || (is_listed && is_for_report)) {
            return refuse(Refusal::NotHolder);
        }
        if !is_listed {
            return refuse(Refusal::NotListed);
        }
        match is_for_report {
            true => report(holder, &container, question)
                .map(|it| Holdings { has_rows: it.has_rows && is_holder, ..it })
                .map(|it| Answer::Report(txfamilies::member::address(&member), it)),
            false if from.is_some() && holder.accepted.withholds(chain, &container)? => {
                Ok(Answer::Refused(Refusal::NotReady))
            }
            false => bodies(holder, chain, &container, from, question),
        }
    };
    answer().map_err(|error| holder.failed(&error))
}

/// Whether a holder that is not excluded lists the peer (P2, P11).
fn may_receive(
    chain: ChainView<'_>,
    container: &Definition,
    peer: &NetKey,
    own_member: PublicKey,
) -> Result<bool, StoreError> {
    for holder in container.holders() {
        if chain.listed_nodes(&holder)?.contains(peer)
            && exclusion(chain, &holder, Some(own_member))?.is_none()
        {
            return Ok(true);
        }
    }
    Ok(false)
}

fn bodies(
    holder: &Holder,
    chain: ChainView<'_>,
    container: &Definition,
    from: Option<NetKey>,
    question: &Question,
) -> Result<Answer, StoreError> {
    if question.rows.is_empty() {
        holder.replaced.lock().note_read(question.container, question.height, Instant::now());
        return Ok(Answer::Bodies(Vec::new()));
    }
    let earlier = earlier(chain, from, question)?;
    holder.file.read(|view| {
        let (mut bodies, mut bytes) = (Vec::new(), 0);
        for row in &question.rows {
            let has_row = |(chain, container): (ChainView<'_>, &Definition)| {
                chain.row(container, row.address).map(|it| it == Some(*row))
            };
            let is_due = has_row((chain, container))?
                || earlier.as_ref().map_or(Ok(false), |(chain, container)| has_row((*chain, container)))?;
            let body = is_due.then(|| holder.body(view, row)).transpose()?.flatten();
            bytes += body.as_ref().map_or(0, Bytes::len);
            if bytes > BODY_BYTES {
                break;
            }
            // After a rollback, it may be the body of an undone container with the same name.
            bodies.push(body.filter(|body| container.commitment_of(&row.address, body) == row.commitment));
        }
        // The asker must not conclude that this node will never have them.
        let is_early = chain.height < question.height && bodies.iter().all(Option::is_none);
        Ok(if is_early { Answer::Refused(Refusal::NotReady) } else { Answer::Bodies(bodies) })
    })
}

/// The block of the question and the container at that block, if it is below the head and a holder listed the peer then.
fn earlier<'a>(
    head: ChainView<'a>,
    from: Option<NetKey>,
    question: &Question,
) -> Result<Option<(ChainView<'a>, Definition)>, StoreError> {
    let Some((chain, peer)) = head.back_at(question.height)?.zip(from) else { return Ok(None) };
    let Some(container) = chain.container(&question.container)? else { return Ok(None) };
    Ok(chain.nodes_of(&container)?.contains(&peer).then_some((chain, container)))
}

fn report(holder: &Holder, container: &Definition, question: &Question) -> Result<Holdings, StoreError> {
    let progress = holder.progress.borrow().clone();
    let clean_height = holder.replaced.lock().clean_height().unwrap_or(u64::MAX);
    holder.file.read(|view| {
        let record: Option<ContainerRecord> = view.record(&key(CONTAINER, &question.container))?;
        let counts = record.map(|it| it.counts).unwrap_or_default();
        let is_complete =
            progress.followed >= question.height && !progress.is_scanning && counts.missing == 0;
        let mut has_rows = is_complete || !question.rows.is_empty();
        let mut declined = 0;
        for found in tallies(view, question.container) {
            match found? {
                (of, _, tally) if of == question.container => declined += tally.declined,
                _ => break,
            }
        }
        let (prefix, mut declines_rows) = (container.rows_prefix(), question.rows.is_empty());
        for row in &question.rows {
            let found: Option<RowRecord> = view.record(&key(ROW, &row.address))?;
            declines_rows |= view.is_declined(row)?;
            has_rows &= prefix.covers(&row.address)
                && found.is_some_and(|it| it.commitment == row.commitment && it.status == BodyStatus::Ok);
        }
        Ok(Holdings {
            counts,
            declined,
            declines_rows: declines_rows && declined > 0,
            has_rows,
            height: U64(progress.followed),
            purged_height: U64(progress.purged_height.min(clean_height)),
        })
    })
}
