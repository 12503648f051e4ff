//! `dgt rotate`. It is safe to interrupt the command at any point: the new key is written to disk before it is
//! announced, and every retry uses the same key.

use std::io::Write;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use ledger::store::FileLock;
use ledger_types::VoteKey;
use txfamilies::topology::{Declaration, ROTATION_INTERVAL_MS, TopologyChange};

use crate::client::Connection;
use crate::local_node::Port;
use crate::membership::read_membership;
use crate::membership::signer::NodeSigner;
use crate::node_flags::settings_of;
use crate::output::shell_word;
use crate::process::{holder, wait_until};
use crate::proposals::open_changes;
use dgt::clock;
use dgt::home::Home;

#[derive(Debug, Args)]
pub(super) struct Rotate {
    /// The folder of the running node.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
    /// URL of the node's REST interface [default: taken from the node's settings].
    #[arg(long, env = "DGT_API_URL", hide_env_values = true)]
    url: Option<String>,
    /// Instead of rotating, delete the old keys from earlier rotations. This node will then be unable to vote if the
    /// network is rolled back to a block before those rotations.
    #[arg(long)]
    forget: bool,
    /// Wait up to this many seconds for each step.
    #[arg(long, default_value_t = 60, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=3600))]
    wait: u64,
}

impl Rotate {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let home = Home::new(&self.home)?;
        check_node_can_read(&home)?;
        // Take a lock, because a concurrent `dgt rotate` could overwrite a key that has already been announced.
        let _lock = FileLock::take(&home.keys().join("rotate.lock"))?;
        let connection = Connection::new(match &self.url {
            Some(url) => url.clone(),
            None => Port::Rest.url(&settings_of(&home)?),
        });
        let signer = NodeSigner::read(&home, &connection)?;
        if self.forget {
            return forget(out, &connection, &signer);
        }
        let key = rotate(&connection, &signer, Duration::from_secs(self.wait))?;
        writeln!(out, "{} now votes with the key {key}", signer.name())?;
        let keys = home.keys();
        writeln!(out, "Save all files in {} again, except vote-generation.", keys.display())?;
        writeln!(out, "The old key is kept in case of a rollback. To delete it, run")?;
        let url = self.url.map(|_| connection.flag()).unwrap_or_default();
        Ok(writeln!(out, "  dgt rotate --forget --home {}{url}", shell_word(&self.home.to_string_lossy()))?)
    }
}

/// Checks that the running node will be able to read the new key. The validator would be unable to vote if the key were
/// written to a copy of the node's folder, or if another user owned the key file.
fn check_node_can_read(home: &Home) -> Result<()> {
    let lock = home.vote_lock();
    if let Ok(owner) = lock.metadata().map(|lock| lock.uid()) {
        ensure!(
            owner == rustix::process::geteuid().as_raw(),
            "run this command as the node's user (uid {owner}): a key file is readable only by its owner"
        );
    }
    ensure!(holder(&lock).is_some(), "no validator is running in {}; start it first", home.path().display());
    Ok(())
}

/// Rotates the vote key, and returns the new key once the node has switched to it.
fn rotate(connection: &Connection, signer: &NodeSigner<'_>, wait: Duration) -> Result<VoteKey> {
    let listed = signer.validator.vote_key;
    let new = match signer.keys.next() {
        Some(next) if next.public == listed => listed,
        _ => announce_next_key(connection, signer, wait)?,
    };
    ensure!(
        wait_until(Instant::now() + wait, || Ok(!signer.keys.is_next_on_disk()))?,
        "the committee lists the new key, but the node has not reached that block yet. It will switch by itself; \
         see `dgt status`"
    );
    Ok(new)
}

fn announce_next_key(connection: &Connection, signer: &NodeSigner<'_>, wait: Duration) -> Result<VoteKey> {
    if let Some(last_ms) = signer.membership.rotated_ms.get(&signer.validator.name) {
        let left_ms = last_ms.saturating_add(ROTATION_INTERVAL_MS).saturating_sub(clock::wall_ms());
        ensure!(
            left_ms == 0,
            "{} has already rotated its key, and may do so again in {} s",
            signer.name(),
            left_ms.div_ceil(1_000)
        );
    }
    let next = signer.keys.read_or_make_next()?;
    let proof = next.private.sign(&Declaration::rotation_bytes(signer.network_id, signer.validator.vote_key));
    let declared = signer.declare(&Declaration::Rotate { vote_key: next.public, proof }, wait);
    // Ignore a failure if the committee already lists the new key: the declaration of an earlier, interrupted attempt
    // may have been committed first.
    let is_listed = || read_membership(connection).is_ok_and(|it| it.committee.find(&next.public).is_some());
    declared
        .or_else(|error| is_listed().then_some(()).ok_or(error))
        .context("the rotation is not finished; keep keys/vote.next.priv and run this command again")?;
    Ok(next.public)
}

fn forget(out: &mut dyn Write, connection: &Connection, signer: &NodeSigner<'_>) -> Result<()> {
    // A key first appears in a proposal, then in an agreed change, and finally in the committee. Read them in that
    // order, so that a key is not missed if it advances between two reads.
    let proposed = open_changes(connection)?;
    let membership = read_membership(connection)?;
    let changes =
        proposed.iter().map(|open| &open.change).chain(membership.agreed.iter().map(|it| &it.change));
    let awaited: Vec<VoteKey> = changes.flat_map(TopologyChange::keys).map(VoteKey).collect();
    let deleted = signer.keys.forget(&membership.committee, &awaited)?;
    match deleted.is_empty() {
        true => Ok(writeln!(out, "there are no retired keys to delete")?),
        false => Ok(writeln!(out, "deleted {}; delete your copies, too", deleted.join(", "))?),
    }
}
