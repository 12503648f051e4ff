//! The nodes that a test network has left behind, as a relaunch does. Their own files do not show that.

use std::time::Duration;

use anyhow::Result;
use genesis::Genesis;
use ledger::store::FileLock;
use ledger_types::{Topology, ValidatorId};

use super::site::Member;
use crate::connection::client::Connection;
use crate::joining::ServedNetwork;
use crate::local::place::{committee_in, read_network};

const TIMEOUT: Duration = Duration::from_secs(2);

/// The nodes that have missed a rollback, and have no place in the committee that continues after it. A node whose
/// files cannot be read counts as present, so that its start reports the problem.
pub(super) fn find(members: &[Member]) -> Vec<ValidatorId> {
    let with_network = |member| Some((member, network_of(member)?));
    let nodes = Vec::from_iter(members.iter().filter_map(with_network));
    let Some((newest, current)) = nodes.iter().max_by_key(|(_, network)| network.lineage.rollbacks().len())
    else {
        return Vec::new();
    };
    let is_behind = |network: &Genesis| {
        network.lineage != current.lineage && network.lineage.is_begin_of(&current.lineage)
    };
    let mut behind = Vec::from_iter(
        nodes.iter().filter(|(_, network)| is_behind(network)).map(|(member, _)| member.validator),
    );
    if !behind.is_empty() {
        let committee = committee_of(newest, current);
        behind
            .retain(|place| committee.as_ref().is_ok_and(|committee| committee.validator(*place).is_none()));
    }
    behind
}

fn network_of(member: &Member) -> Option<Genesis> {
    read_network(&member.home.network_file()).ok()
}

fn committee_of(member: &Member, network: &Genesis) -> Result<Topology> {
    if member.process().is_some() {
        let node = member.connection().probe(TIMEOUT, |client| Ok(Connection::of(client)))?;
        return Ok(ServedNetwork::fetch(&node, network.lineage.current(), None)?.committee);
    }
    let data = member.home.data();
    let _lock = FileLock::take(&data.join("node.lock"))?;
    committee_in(&data, network)
}
