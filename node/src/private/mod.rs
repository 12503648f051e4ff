//! The values of private columns on a holder's node (docs/build/private.md).
//!
//! A block can never be erased, and every node has it. So a row with private columns has only a *commitment* in the
//! state. Its *body*, the salt and the values, is in the *private store* of each holder's nodes. The family
//! `dgt_member` says which nodes these are. That is not a setting, so that no majority can vote itself into a member's
//! data. For the same reason, `accepted` pauses after a vote has replaced a member's key.
//!
//! # The way of a body
//!
//! 1. `POST /private/batches` checks writer, types and commitments. The bodies are synced as *drafts*, and then the
//!    batches go the usual way. A draft ends when its transaction is committed, or when a block is later than its
//!    `Until`.
//! 2. The thread `private` follows the receipts, and compares each changed row with the state. A row without its body
//!    is queued as missing, unless `policy` declines it.
//! 3. `fetch` asks the holders' nodes in turn. A row waits 1 s after a failure, doubled up to 60 s.
//! 4. A private query asks the node for pages of bodies. They stay in memory, so the SQL file needs no erasing.
//! 5. A *purge* replaces the store's file with a copy of its records, because LMDB leaves deleted values in free pages.
//!
//! # Invariants
//!
//! - **P1** Execution and consensus neither read the private store nor wait for it. If it is damaged, or less than
//!   1 GiB is free, the node takes and fetches no bodies, and keeps voting.
//! - **P2** A node sends a body to a peer only while it is ready, and only if a holder's record lists the peer's net
//!   key at its own head. The row must have that commitment there, or at the block of the question if the peer was
//!   listed then, too (P8). Only listed peers get reports.
//! - **P3** A body is stored, kept and sent only if it matches the commitment, which also binds it to the container's
//!   id. A body is found by row and commitment, never by the commitment alone, which anyone can copy into another row.
//! - **P4** The body of a row that is not committed never leaves the node.
//! - **P5** Only a committed block or a rollback erases a body, never the node's clock or a setting. The store records
//!   the newest block that it has seen, and erases nothing while the ledger is below it.
//! - **P6** A missing or invalid body delays no other row. New rows and retries lead the passes over the missing rows
//!   alternately, and containers with new rows take turns. A node is asked for about as many rows as it sends in a
//!   second, and in each pass gets no more questions after 1 s. One that is slow and delivers nothing is left out for
//!   20 s.
//! - **P7** No private value is in a log, a receipt, an event or a run. Private requests need a token with that right,
//!   are always audited, without their SQL, and are answered with `Cache-Control: no-store`.
//! - **P8** A read gets the bodies of its block, or says that they are missing. A committed body that leaves the store
//!   stays in memory for a bounded time (`replaced`), and no reported purge includes it. A read that lacks bodies asks
//!   the other holders and runs again. An empty question tells them that a read goes on.
//! - **P9** A fetched body counts against the member that signed its row. The store fetches other members' bodies only
//!   within `private.accept`, and while room remains for the holder's own writes and a purge. A declined row is not
//!   lost, is never reported as stored, and is queued once the policy permits. Declining erases nothing (P5).
//! - **P10** A missing row is *lost* unless the store knows that this node never stored its body. Only lost rows make a
//!   backup incomplete.
//! - **P11** A holder that has left the network (`former`) gets no body and no report, and counts as no copy. Its own
//!   nodes take no drafts. They still serve what they have, so that the remaining holders can fetch it. A node that
//!   lacks the history to decide this also excludes other holders that are neither members nor users, but writers
//!   still need their copies.

mod accepted;
mod answers;
mod chain;
mod continuations;
mod custody;
mod fetch;
mod former;
mod holder;
mod keeper;
mod origins;
mod policy;
mod queue;
mod reading;
mod records;
mod replaced;
mod reports;
mod search;
mod tally;
mod update;
mod usage;
mod verify;
mod wire;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use api::{
    Bodies, BodyCounts, Draft, HolderReport, PrivateError, PrivateFuture, PrivateState, PrivateStore,
    PrivateUsage, Purged, RowVersion, StatusSource, member_record,
};
use bytes::Bytes;
use genesis::Genesis;
use ledger::private::PrivateFile;
use ledger_types::topology::NetKey;
use ledger_types::{Address, PublicKey};
use tokio::sync::{mpsc, oneshot, watch};
use txfamilies::container::Definition;

use self::accepted::AcceptedKeys;
use self::answers::Answers;
use self::chain::ChainView;
use self::custody::Witness;
use self::fetch::Fetcher;
use self::holder::Halt;
pub(crate) use self::holder::Holder;
use self::keeper::{Keeper, PurgeAnswer};
use self::records::Records as _;
pub(crate) use self::search::PATIENCE;
pub use self::verify::{member_in_set, verify};
use crate::backup::last_backup::LastBackup;
use crate::clock::wall_ms;
use crate::config::Settings;
use crate::home::Home;
use crate::network::Links;
use crate::role::RoleContext;
use crate::thread::{self, Joined};

pub(crate) struct PrivateService {
    pub(crate) holder: Arc<Holder>,
    answers: Arc<Answers>,
    // Must be dropped before `_thread`: closing the channel ends it.
    purges: mpsc::Sender<PurgeAnswer>,
    _thread: Joined,
}

/// Fails if the settings ask a replica to hold private values.
pub fn check_settings(settings: &Settings) -> Result<()> {
    ensure!(
        settings.private_member.is_none() || settings.follow.is_empty(),
        "private.member is set, but a replica cannot receive private values: remove the setting"
    );
    Ok(())
}

impl PrivateService {
    /// Also starts without the setting if there is a store, whose values must still be erased. Must be called within a
    /// tokio runtime.
    pub(crate) fn start(
        file: Arc<PrivateFile>,
        (home, settings, genesis): (&Home, &Settings, &Genesis),
        role: &RoleContext,
        status: Arc<dyn StatusSource>,
        validator: Option<(NetKey, Links)>,
    ) -> Result<Option<Self>> {
        if settings.private_member.is_none() && !file.exists() {
            return Ok(None);
        }
        if let Err(error) = LastBackup::note_store(home, wall_ms()) {
            tracing::warn!(error = %format_args!("{error:#}"), "cannot record the private store for backups");
        }
        let (net_key, links) = validator.unzip();
        let founders = genesis.file.members().iter().map(|founder| (founder.admin_key, founder.name.clone()));
        let holder = Arc::new(Holder {
            file,
            reader: role.ledger.reader(),
            epochs: role.epochs.clone(),
            head: role.head.subscribe(),
            status,
            links: links.unwrap_or_else(Links::none),
            net_key,
            setting: settings.private_member,
            accepted: AcceptedKeys::read(home.accepted_keys_files()),
            acceptance: settings.private_accept.clone(),
            names: api::NameCache::new(founders.collect()),
            origins: Default::default(),
            progress: watch::Sender::default(),
            has_new_drafts: false.into(),
            started_ms: wall_ms(),
            replaced: Default::default(),
            queries: Default::default(),
            damage: None.into(),
        });
        let answers = Arc::new(Answers { holder: holder.clone(), warned_at: Default::default() });
        holder.links.answer_with(Arc::downgrade(&answers) as _);
        let on_panic = |holder: Arc<Holder>| {
            move |reason: String| {
                tracing::error!("private values are unavailable until the node restarts: {reason}");
                holder.progress.send_modify(|it| (it.is_following, it.has_caught_up) = (false, false));
                *holder.damage.lock() = Some(reason);
            }
        };
        thread::spawn_task("fetch", Fetcher::new(holder.clone()).run(), on_panic(holder.clone()));
        let purge_after = Duration::from_secs(settings.purge_hours as u64 * 3_600);
        let witness = Witness::new(home.keys().join("private-custody"));
        let keeper = Keeper::new(holder.clone(), role.lineage.clone(), home.backup(), witness, purge_after);
        let (purges, queue) = mpsc::channel(1);
        let run = move || match tokio::runtime::Builder::new_current_thread().enable_time().build() {
            Ok(runtime) => runtime.block_on(keeper.run(queue)),
            Err(error) => tracing::error!(%error, "private values are unavailable until the node restarts"),
        };
        let thread = Joined::spawn("private", on_panic(holder.clone()), run).context("starting a thread")?;
        Ok(Some(Self { holder, answers, purges, _thread: thread }))
    }

    fn unaccepted(&self) -> Option<String> {
        let admin_keys = ChainView::at_head(&self.holder.reader).and_then(ChainView::admin_keys).ok()?;
        let key = self.holder.accepted.awaited(&admin_keys).first()?.present;
        Some(format!(
            "a vote has replaced a member's admin key, so this node withholds some private values. This affects that \
             member's containers, and all containers that were altered after the vote. Confirm the new key with \
             that member, check `dgt member list` and the containers' holders, and run `dgt private accept {key}`"
        ))
    }

    fn unlisted(&self, member: &PublicKey) -> Option<String> {
        let record = member_record(&self.holder.reader, member).ok()?;
        let Some(record) = record else {
            return Some(
                "the key in private.member is not that of a registered member; correct it, or register the member \
                 with `dgt member set`"
                    .to_owned(),
            );
        };
        let chain = ChainView::at_head(&self.holder.reader).ok()?;
        if former::exclusion(chain, member, Some(*member)).ok()?.is_some() {
            return Some(
                "this node's member has left the network, so the node gets no new private values. Write through the \
                 node of another holder"
                    .to_owned(),
            );
        }
        let is_listed = self.holder.net_key.is_some_and(|own| record.nodes.contains(&own));
        (!is_listed).then(|| {
            "this node is not registered for its member, so it exchanges no private values with other nodes; register \
             it with `dgt member set`"
                .to_owned()
        })
    }
}

impl PrivateStore for PrivateService {
    fn member(&self) -> Result<PublicKey, PrivateError> {
        self.holder.member()
    }

    fn begin_read(&self, container: &Definition, height: u64) {
        self.holder.begin_read(container, height);
    }

    fn body(&self, row: &RowVersion) -> Result<Option<Bytes>, PrivateError> {
        self.holder.read(|view| self.holder.body(view, row))
    }

    fn is_declined(&self, row: &RowVersion) -> Result<bool, PrivateError> {
        self.holder.read(|view| view.is_declined(row))
    }

    fn usage(&self) -> Result<Vec<PrivateUsage>, PrivateError> {
        self.holder.usage()
    }

    fn fetch(&self, height: u64, rows: Vec<RowVersion>) -> PrivateFuture<'_, Bodies> {
        Box::pin(self.holder.search(height, rows, tokio::time::Instant::now() + PATIENCE))
    }

    fn accept(&self, drafts: &[Draft]) -> Result<(), PrivateError> {
        // No other holder would ever ask this node for them.
        match self.unlisted(&self.holder.member()?) {
            Some(reason) => Err(PrivateError::NotHolder(reason)),
            None => self.holder.accept(drafts),
        }
    }

    fn reports(
        &self,
        container: Definition,
        rows: Vec<Address>,
        with_dropped: bool,
    ) -> PrivateFuture<'_, Vec<HolderReport>> {
        Box::pin(reports::collect(&self.answers, container, rows, with_dropped))
    }

    fn await_copies(
        &self,
        container: Definition,
        rows: Vec<Address>,
        wanted: Option<usize>,
        patience: Duration,
    ) -> PrivateFuture<'_, Vec<HolderReport>> {
        Box::pin(reports::await_copies(&self.answers, Arc::new((container, rows)), wanted, patience))
    }

    fn purge(&self) -> PrivateFuture<'_, Purged> {
        Box::pin(async {
            let (answer, answered) = oneshot::channel();
            let _ = self.purges.send(answer).await;
            let purged = answered.await.unwrap_or_else(|_| Err("see the node's log".to_owned()));
            let purged = purged.map_err(PrivateError::Unavailable)?;
            // A running query may have erased values in its process.
            let queries = std::mem::take(&mut *self.holder.queries.lock());
            queries.send_replace(());
            queries.closed().await;
            self.holder.replaced.lock().purge(purged.height.0);
            Ok(purged)
        })
    }

    fn accept_key(&self, key: PublicKey) -> Result<(), PrivateError> {
        self.holder.accepted.add(key).map_err(|error| PrivateError::Unavailable(format!("{error:#}")))
    }

    fn state(&self) -> PrivateState {
        let progress = self.holder.progress.borrow().clone();
        let trouble = self.holder.check_writable().err().map(|error| error.to_string());
        let unlisted = progress.member.and_then(|member| self.unlisted(&member));
        let unknown_name = progress.unknown_name.filter(|_| progress.has_counted).map(|name| {
            format!(
                "private.accept lists {name:.16}, which is not the distinct name of a voting member, so this node \
                 declines the values of all members that are not listed; use the id from `dgt member list`"
            )
        });
        PrivateState {
            // Clients skip their check for an erasure if no row is missing.
            counts: BodyCounts {
                missing: progress.counts.bodies.missing + progress.counts.declined,
                ..progress.counts.bodies
            },
            declined: progress.counts.declined,
            is_short_of_room: progress.is_short_of_room,
            lost: Some(progress.counts.lost),
            is_unlisted: unlisted.is_some(),
            member: progress.member.map(|key| key.to_string()),
            trouble: trouble
                .or(progress.halt.as_ref().map(Halt::to_string))
                .or(unlisted)
                .or(progress.purge_failure)
                .or(unknown_name)
                .or_else(|| self.unaccepted()),
        }
    }
}
