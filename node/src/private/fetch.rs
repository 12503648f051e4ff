//! Fetches the missing bodies from the other holders' nodes, in turn. Nothing is ever pushed, so this one loop also
//! serves a node that was down, was added later or has lost its store.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{PrivateError, RowVersion};
use bytes::Bytes;
use ledger::store::StoreError;
use ledger_types::topology::NetKey;
use ledger_types::{Address, TransactionId};
use tokio::sync::oneshot::{self, error::TryRecvError};
use tokio::time::timeout;
use txfamilies::container::{commitment, definition_address};

use super::chain::ChainView;
use super::holder::Holder;
use super::records::{DUE, ROW, Record as _, Records as _, RowRecord, due_key, key};
use super::update::LONGEST_WAIT_MS;
use super::wire::{Answer, Question, ROWS};
use crate::clock::wall_ms;
use crate::thread;

/// How often the queue is looked at while no block comes.
const POLL: Duration = Duration::from_millis(250);
/// After this time the next node is asked. The answer is still stored when it arrives.
const PATIENCE: Duration = Duration::from_secs(2);
/// A node that takes this long in one pass to deliver nothing is left out for a while, so that it cannot delay other
/// rows (P6).
const SLOW: Duration = Duration::from_secs(1);
const LEFT_OUT: Duration = Duration::from_secs(20);

/// The rows of one container that are due.
struct Wanted {
    id: TransactionId,
    nodes: Vec<NetKey>,
    question: Question,
}

#[derive(Default)]
struct Delivery {
    stored: BTreeSet<Address>,
    /// For how many of the rows the answer had room.
    answered: usize,
}

pub(super) struct Fetcher {
    holder: Arc<Holder>,
    /// The questions that were not answered in time. Their nodes get no other.
    late: BTreeMap<NetKey, oneshot::Receiver<Delivery>>,
    left_out: BTreeMap<NetKey, Instant>,
    /// The time in this pass that each node has taken to deliver nothing.
    wasted: BTreeMap<NetKey, Duration>,
    turn: usize,
}

impl Fetcher {
    pub(super) fn new(holder: Arc<Holder>) -> Self {
        Self { holder, late: BTreeMap::new(), left_out: BTreeMap::new(), wasted: BTreeMap::new(), turn: 0 }
    }

    pub(super) async fn run(mut self) {
        let mut progress = self.holder.progress.subscribe();
        loop {
            progress.mark_unchanged();
            // The status has the reason for an error.
            let due = self.holder.blocking(due).await.unwrap_or_default();
            self.wasted.clear();
            let mut goes_on = !due.is_empty();
            for wanted in due {
                goes_on &= self.attempt(wanted).await.is_ok();
            }
            if !goes_on {
                let _ = timeout(POLL, progress.changed()).await;
            }
        }
    }

    async fn attempt(&mut self, Wanted { id, mut nodes, mut question }: Wanted) -> Result<(), PrivateError> {
        self.late.retain(|node, answer| match answer.try_recv() {
            Err(TryRecvError::Empty) => true,
            Ok(delivery) if !delivery.stored.is_empty() => false,
            _ => {
                self.left_out.insert(*node, Instant::now());
                false
            }
        });
        self.left_out.retain(|_, since| since.elapsed() < LEFT_OUT);
        nodes.retain(|node| !self.late.contains_key(node) && !self.left_out.contains_key(node));
        self.turn = self.turn.wrapping_add(1);
        let first = self.turn.checked_rem(nodes.len()).unwrap_or(0);
        nodes.rotate_left(first);
        let mut cut_off = BTreeSet::new();
        for node in nodes {
            if question.rows.is_empty() {
                break;
            }
            let Delivery { stored, answered } = self.ask(node, id, question.clone()).await;
            if !stored.is_empty() {
                cut_off.extend(question.rows.iter().skip(answered).map(|row| row.address));
            }
            question.rows.retain(|row| !stored.contains(&row.address));
        }
        let postpone = move |holder: &Holder| {
            let has_failed = |row: &RowVersion| !cut_off.contains(&row.address);
            let done = holder
                .update(|update| question.rows.iter().try_for_each(|it| update.postpone(it, has_failed(it))));
            done.map(drop).map_err(|error| holder.failed(&error))
        };
        self.holder.blocking(postpone).await
    }

    async fn ask(&mut self, node: NetKey, id: TransactionId, question: Question) -> Delivery {
        let (holder, began) = (self.holder.clone(), Instant::now());
        let (sender, mut delivery) = oneshot::channel();
        let fetch = async move {
            let answer = holder.links.ask(&node, question.encode().into()).await.map(Answer::of_peer);
            let Some(Answer::Bodies(bodies)) = answer else { return };
            let stored = holder.blocking(move |holder| store(holder, node, id, &question.rows, bodies)).await;
            let _ = sender.send(stored.unwrap_or_default());
        };
        thread::spawn_task("fetch", fetch, |reason| tracing::error!("{reason}"));
        let Ok(answered) = timeout(PATIENCE, &mut delivery).await else {
            self.late.insert(node, delivery);
            return Delivery::default();
        };
        let delivery = answered.unwrap_or_default();
        let wasted = self.wasted.entry(node).or_default();
        *wasted += if delivery.stored.is_empty() { began.elapsed() } else { Duration::ZERO };
        if *wasted > SLOW {
            self.left_out.insert(node, Instant::now());
        }
        delivery
    }
}

/// The first missing rows whose time has come. New rows come before all that have failed.
fn due(holder: &Holder) -> Result<Vec<Wanted>, PrivateError> {
    let progress = holder.progress.borrow().clone();
    if progress.counts.missing == 0 || !progress.is_following {
        return Ok(Vec::new());
    }
    holder.check_writable()?;
    let now_ms = wall_ms();
    let mut containers = BTreeMap::<Address, Vec<RowVersion>>::new();
    holder.read(|view| {
        let later = due_key(now_ms + 1, &Address::ZERO);
        let early = view
            .starting_at(vec![DUE])
            .take_while(|it| it.as_ref().map_or(true, |(key, _)| **key < later[1..]));
        // These were postponed by a clock that was ahead.
        let far = view.starting_at(due_key(now_ms + 2 * LONGEST_WAIT_MS, &Address::ZERO));
        for found in early.chain(far).take(ROWS) {
            let address = Address::stored(found?.0.get(size_of::<u64>()..).unwrap_or_default())?;
            let row: Option<RowRecord> = view.record(&key(ROW, &address))?;
            let row = row.map(|row| RowVersion { address, commitment: row.commitment });
            containers.entry(definition_address(&address)).or_default().extend(row);
        }
        Ok(())
    })?;
    if containers.is_empty() || !holder.is_ready() {
        return Ok(Vec::new());
    }
    let wanted = || {
        let chain = ChainView::at_head(&holder.reader)?;
        let mut wanted = Vec::new();
        for (address, rows) in containers {
            let Some(container) = chain.container(&address)? else { continue };
            let nodes =
                chain.nodes_of(&container)?.into_iter().filter(|node| holder.links.is_up(node)).collect();
            let question = Question { is_for_report: false, height: chain.height, container: address, rows };
            wanted.push(Wanted { id: container.id, nodes, question });
        }
        Ok::<_, StoreError>(wanted)
    };
    wanted().map_err(|error| holder.failed(&error))
}

/// Stores the bodies that match their commitments (P3).
fn store(
    holder: &Holder,
    node: NetKey,
    id: TransactionId,
    rows: &[RowVersion],
    bodies: Vec<Option<Bytes>>,
) -> Result<Delivery, PrivateError> {
    let answered = bodies.len();
    let sent = rows.iter().zip(bodies).filter_map(|(row, body)| Some((row, body?)));
    let (right, wrong): (Vec<_>, Vec<_>) =
        sent.partition(|(row, body)| commitment(&id, &row.address, body) == row.commitment);
    if let Some((row, _)) = wrong.first() {
        let (peer, rows) = (holder.links.name(&node), wrong.len());
        tracing::warn!(%peer, rows, first = %row.address, "a peer sent bodies that do not match their commitments");
    }
    if !right.is_empty() {
        holder.check_writable()?;
        let stored =
            holder.update(|update| right.iter().try_for_each(|(row, body)| update.deliver(row, body)));
        let ((), position) = stored.map_err(|error| holder.failed(&error))?;
        holder.progress.send_modify(|progress| progress.counts = position.counts);
    }
    Ok(Delivery { stored: right.iter().map(|(row, _)| row.address).collect(), answered })
}
