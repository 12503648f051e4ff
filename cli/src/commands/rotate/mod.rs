//! `dgt rotate`. It is safe to interrupt the command at any point: the new key is written to disk before it is
//! announced, and every retry uses the same key.

mod checks;

use std::io::Write;
use std::os::unix::fs::MetadataExt as _;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use dgt_client::url::without_password;
use ledger::store::FileLock;
use ledger_types::{PublicKey, VoteKey};
use txfamilies::BatchSigner as _;
use txfamilies::topology::{Declaration, ROTATION_INTERVAL_MS, TopologyChange};

use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::connection::client::Connection;
use crate::local::local_node::Port;
use crate::local::process::{holder, wait_until};
use crate::membership::read_membership;
use crate::membership::signer::NodeSigner;
use crate::outcome::{self, Outcome, Report};
use crate::output::shell_word;
use crate::reading::open_proposals::open_changes;
use dgt::home::Home;
use dgt::home::node_keys::ed25519;
use dgt::home::signing_key::SigningKey;
use dgt::home::vote_keys::StoredVoteKey;
use dgt_client::AgentKey;

#[derive(Debug, Args)]
pub(super) struct Rotate {
    /// The folder of the running node.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
    /// URL of the node's REST interface [default: that of the node in the folder].
    #[arg(long, env = "DGT_API_URL", hide_env_values = true)]
    url: Option<String>,
    /// Rotate to the key in this file, instead of a random one. The file may refer to an agent (`dgt keygen --agent`).
    #[arg(long, value_name = "FILE", conflicts_with = "forget")]
    to: Option<PathBuf>,
    /// Instead of rotating, delete the old keys from earlier rotations. This node will then be unable to vote if the
    /// network is rolled back to a block before those rotations, and a network's only validator cannot continue from
    /// an older backup.
    #[arg(long)]
    forget: bool,
    /// Wait up to this many seconds for each step.
    #[arg(long, default_value_t = 60, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=3600))]
    wait: u64,
}

impl Rotate {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let home = Home::new(&self.home)?;
        check_node_can_read(&home)?;
        if !self.forget {
            checks::check_replaceable(&home)?;
        }
        let to = self.to.as_deref().map(checks::read_new_key).transpose()?;
        // Take a lock, because a concurrent `dgt rotate` could overwrite a key that has already been announced.
        let _lock = FileLock::take(&home.keys().join("rotate.lock"))?;
        let connection = Connection::new(match &self.url {
            Some(url) => url.clone(),
            None => Port::Rest.url_in(&home, true)?,
        });
        let signer = NodeSigner::read(&home, &connection)?;
        if self.forget {
            return forget(out, &connection, &signer).map(Report::from);
        }
        let key = rotate(&home, &connection, &signer, to.as_ref(), Duration::from_secs(self.wait))?;
        writeln!(out, "{} now votes with the key {key}", signer.name())?;
        let home = shell_word(&self.home.to_string_lossy());
        writeln!(out, "Save a new key bundle, because the older ones can no longer vote:")?;
        writeln!(out, "  dgt keys export FILE --home {home}")?;
        writeln!(
            out,
            "Then delete the older bundles, and in Kubernetes replace the Secret. Never put a copy of the folder `keys` \
             back."
        )?;
        writeln!(out, "The old key is kept for a rollback, and for older backups. To delete it, run")?;
        let url =
            self.url.map(|url| format!(" --url {}", shell_word(&without_password(&url)))).unwrap_or_default();
        writeln!(out, "  dgt rotate --forget --home {home}{url}")?;
        // The committee lists the key, so it does not matter whether this run's declaration is still undecided.
        let ending = if outcome::may_have_effect() { Outcome::Committed } else { Outcome::AlreadyDone };
        Ok(Report::of(ending).id_checked())
    }
}

/// Checks that the running node will be able to read the new key. The validator would be unable to vote if the key were
/// written to a copy of the node's folder, or if another user owned the key file.
fn check_node_can_read(home: &Home) -> Result<()> {
    let lock = home.vote_lock();
    if let Ok(owner) = lock.metadata().map(|lock| lock.uid()) {
        ensure!(
            owner == rustix::process::geteuid().as_raw(),
            "run this command as the node's user (uid {owner}). A key file is readable only by its owner. If another \
             user created the new key, the node could not read it"
        );
    }
    ensure!(holder(&lock).is_some(), "no validator is running in {}; start it first", home.path().display());
    Ok(())
}

/// Rotates the vote key, and returns the new key once the node has switched to it.
fn rotate(
    home: &Home,
    connection: &Connection,
    signer: &NodeSigner<'_>,
    to: Option<&SigningKey>,
    wait: Duration,
) -> Result<VoteKey> {
    let listed = signer.validator.vote_key;
    let new = match (to, signer.keys.next()) {
        (None, Some(next)) if next.public == listed => listed,
        (Some(to), next)
            if to.public_key() == PublicKey::Ed25519(listed.0)
                && next.is_none_or(|it| it.public == listed) =>
        {
            let [given, used] = [to, &signer.key].map(|key| key.agent().map(AgentKey::socket));
            ensure!(
                given == used,
                "{} already votes with this key, but reads it from another place. To move the key, copy the file to \
                 keys/vote.priv and restart the node",
                signer.name()
            );
            // An earlier, interrupted attempt has succeeded.
            listed
        }
        _ => {
            to.map_or(Ok(()), |to| checks::check_not_admin(connection, to))?;
            announce(connection, signer, &prepare_next_key(home, connection, signer, to)?, wait)?
        }
    };
    ensure!(
        wait_until(Instant::now() + wait, || Ok(!signer.keys.is_next_on_disk()))?,
        "the committee lists the new key, but the node has not reached the block with that change yet. The node will \
         switch to the new key by itself; see `dgt status`"
    );
    Ok(new)
}

/// Writes `vote.next`, unless anything speaks against the rotation.
fn prepare_next_key(
    home: &Home,
    connection: &Connection,
    signer: &NodeSigner<'_>,
    to: Option<&SigningKey>,
) -> Result<StoredVoteKey> {
    if let Some(last_ms) = signer.membership.rotated_ms.get(&signer.validator.name) {
        let left_ms = last_ms.saturating_add(ROTATION_INTERVAL_MS).saturating_sub(connection.now_ms()?);
        ensure!(
            left_ms == 0,
            "{} has already rotated its key, and may do so again in {} s",
            signer.name(),
            left_ms.div_ceil(1_000)
        );
    }
    if let Some(current) = signer.key.agent() {
        current.connect().context("the current key must sign the rotation")?;
    }
    match (to, signer.keys.next()) {
        (Some(to), _) => {
            checks::check_unused(signer, VoteKey(ed25519(to)?))?;
            checks::check_agent(home, to)?;
            signer.keys.write_next(to)
        }
        (None, Some(next)) => {
            checks::check_agent(home, &next.private)?;
            signer.keys.read_or_make_next()
        }
        (None, None) if signer.key.agent().is_some() => bail!(
            "the vote key is in an agent. Without --to, the new key would be stored in a file instead of the agent. \
             Create the new key with `dgt keygen`, and pass its file with --to"
        ),
        (None, None) => signer.keys.read_or_make_next(),
    }
}

fn announce(
    connection: &Connection,
    signer: &NodeSigner<'_>,
    next: &StoredVoteKey,
    wait: Duration,
) -> Result<VoteKey> {
    let proof =
        next.private.try_sign(&Declaration::rotation_bytes(signer.network_id, signer.validator.vote_key))?;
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
    if membership.committee.validators().count() == 1 && !signer.keys.rotation_files().is_empty() {
        tell(
            "note: this node is the only validator, so without the old keys it cannot continue from a backup that is older \
             than its last rotation. Make sure that you have a newer backup",
        );
        if has_person() {
            confirm_or_refuse("Delete the old keys?", "nothing was deleted")?;
        }
    }
    let deleted = signer.keys.forget(&membership.committee, &awaited)?;
    match deleted.is_empty() {
        true => Ok(writeln!(out, "there are no retired keys to delete")?),
        false => Ok(writeln!(out, "deleted {}; delete your copies, too", deleted.join(", "))?),
    }
}
