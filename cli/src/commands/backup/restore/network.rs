//! The network against which a set is checked: that with which the node will start.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use genesis::{Genesis, NetworkFile};
use ledger::backup::Rollbacks;
use ledger_types::{Lineage, NetworkId, Rollback};

use crate::local::place::{Place, read_network};
use crate::recovery::void_votes::RestoredVotes;
use dgt::backup::configuration::{Configuration, MAX_BYTES};
use dgt::home::unused::is_dispensable;
use dgt::text_file::read_text;

pub(super) struct Network {
    pub(super) genesis: Genesis,
    pub(super) origin: Origin,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// The node's `etc/network.toml`.
    Folder,
    /// `--network`.
    Given,
    /// The set's configuration, which cannot know of later rollbacks.
    Set,
    /// The set's configuration, because it has a rollback that `--network` lacks.
    SetAhead,
}

impl Network {
    /// Of two files of the same network, takes the one that knows more rollbacks.
    pub(super) fn choose(
        place: &Place,
        given: Option<&Path>,
        saved: Option<&Configuration>,
    ) -> Result<Option<Self>> {
        let from = |origin| move |genesis| Self { genesis, origin };
        let stored = place.network_file()?;
        let saved = saved.and_then(Configuration::network_file).map(parse).transpose();
        let Some(path) = given else {
            if let Some(stored) = stored {
                return Ok(Some(from(Origin::Folder)(read_network(&stored)?)));
            }
            return Ok(saved
                .context("the backup's network file is invalid; pass --network with a valid network file")?
                .map(from(Origin::Set)));
        };
        let given = read_network(path)?;
        // As at a start, the given file replaces an invalid one.
        let Some(own) = stored.and_then(|file| read_network(&file).ok()) else {
            // A rollback changes only the node's own file, so one that is kept elsewhere is easily outdated.
            let is_ahead =
                |it: &Genesis| it.lineage != given.lineage && given.lineage.is_begin_of(&it.lineage);
            return Ok(Some(match saved.ok().flatten().filter(is_ahead) {
                Some(saved) => from(Origin::SetAhead)(addressed(&saved, &given, &saved)?),
                None => from(Origin::Given)(given),
            }));
        };
        if given.lineage.is_begin_of(&own.lineage) {
            return Ok(Some(from(Origin::Folder)(own)));
        }
        let data = place.data()?;
        ensure!(
            own.lineage.is_begin_of(&given.lineage) || is_dispensable(&data),
            "{} belongs to network {}, but the ledger in {} belongs to {}: restore into an empty folder, or onto new \
             volumes",
            path.display(),
            given.lineage.current(),
            data.display(),
            own.lineage.current()
        );
        Ok(Some(from(Origin::Given)(match own.lineage.is_begin_of(&given.lineage) {
            true => addressed(&given, &given, &own)?,
            false => given,
        })))
    }

    /// The network as it was when it had this id, which staging has checked.
    pub(super) fn as_of(&self, id: NetworkId) -> Genesis {
        let lineage = self.genesis.lineage.as_of(id).unwrap_or_else(|| self.genesis.lineage.clone());
        Genesis { lineage, ..self.genesis.clone() }
    }
}

fn parse(file: &[u8]) -> Result<Genesis> {
    Ok(NetworkFile::parse(&read_text(file, MAX_BYTES)?)?.genesis()?)
}

/// The ids of the network files that this node has used: the one in its folder, and the one in its own backup.
pub(super) fn adopted_ids(place: &Place, sealed: Option<&Configuration>) -> Vec<NetworkId> {
    let stored = place.network_file().ok().flatten().and_then(|file| read_network(&file).ok());
    let saved = sealed.and_then(Configuration::network_file).and_then(|file| parse(file).ok());
    stored.into_iter().chain(saved).map(|genesis| genesis.lineage.current()).collect()
}

/// As at a start, the `earlier` addresses stay unless the `given` file has its own.
fn addressed(network: &Genesis, given: &Genesis, earlier: &Genesis) -> Result<Genesis> {
    let source = if given.file.addresses().is_empty() { earlier } else { given };
    let file = network.file.clone().with_addresses(source.file.addresses().clone())?;
    Ok(Genesis { file, ..network.clone() })
}

/// Applies the rollbacks that were agreed between `then` and `now` to the staged files in `folder`. Returns a note for
/// the operator on each.
pub(super) fn adopt_rollbacks(folder: &Path, then: &Lineage, now: &Lineage) -> Result<Vec<String>> {
    let adopt = |(rollback, network_id): &(Rollback, NetworkId)| {
        let Rollback { height, .. } = *rollback;
        let files = Rollbacks::open(folder, 0, now)?;
        let head = files.head();
        let effect = match head.height.checked_sub(height) {
            Some(undone) => format!("{undone} of its blocks are undone"),
            // The advice applies to the newest rollback, and covers the earlier ones.
            None if *network_id != now.current() => "the backup ends below that height".to_owned(),
            None => format!(
                "the node must fetch the blocks up to that height from its peers. Fetching fails if no other node \
                 stores those blocks, as in a network with a single node. In that case, restore a later backup, or \
                 abandon the blocks with `dgt rollback --to-height {} --to-block {}`",
                head.height, head.id
            ),
        };
        files
            .adopt(rollback, &RestoredVotes)
            .with_context(|| format!("applying the rollback to height {height}"))?;
        Ok(format!(
            "The backup is older than the rollback to height {height}, which began network {network_id}: {effect}."
        ))
    };
    now.rollbacks()[then.rollbacks().len()..].iter().map(adopt).collect()
}
