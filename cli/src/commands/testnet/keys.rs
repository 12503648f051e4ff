//! The keys and the committee of a new test network.

use std::path::Path;

use anyhow::Result;
use genesis::{Founder, NetworkFile, NetworkSettings};
use ledger_types::signature::Curve;
use ledger_types::topology::{Cluster, NetKey, Validator};
use ledger_types::{PublicKey, ValidatorId, VoteKey};
use txfamilies::member::NODES;

use super::plan::Plan;
use super::site;
use crate::proposals::budget;
use dgt::clock;
use dgt::home::Home;
use dgt::home::keys::{ADMIN, KeyFiles};
use dgt::home::node_keys::ed25519;

/// Creates the nodes' folders and all keys, and returns a network file that lists the public keys.
pub(super) fn make_keys(root: &Path, name: &str, plan: Plan) -> Result<NetworkFile> {
    let admin = |number| -> Result<PublicKey> {
        Ok(KeyFiles::new(&site::keys(root), &admin_file(number)).read_or_make(ADMIN)?.0.public_key())
    };
    let admins = (1..=plan.voters()).map(admin).collect::<Result<Vec<_>>>()?;
    let members = if plan.is_closed() { founders(plan, &admins) } else { Vec::new() };
    let mut clusters: Vec<Cluster> = (1..=plan.clusters())
        .map(|number| Cluster { name: format!("c{number}"), validators: Vec::new() })
        .collect();
    for validator in plan.validators() {
        let home = Home::new(&site::node_folder(root, validator))?;
        home.create()?;
        site::mark(&home)?;
        let public = |name| -> Result<[u8; 32]> {
            let (key, _) = KeyFiles::new(&home.keys(), name).read_or_make(Curve::Ed25519)?;
            Ok(ed25519(&key)?)
        };
        clusters[usize::from(validator.cluster)].validators.push(Validator {
            name: validator.to_string(),
            vote_key: VoteKey(public("vote")?),
            net_key: NetKey(public("net")?),
            delegate: is_delegate(plan, validator),
        });
    }
    let majority = u32::from(plan.voters() / 2 + 1);
    let other = budget::first_settings(plan.budget())?;
    let settings = NetworkSettings { approval_threshold: majority, other, ..NetworkSettings::new(admins) };
    let network = NetworkFile::new(name, clock::wall_ms(), settings, clusters)?;
    Ok(plan.quorum().apply(network.with_members(members, plan.is_closed())?))
}

/// The name of a voter's key files. Voters are numbered from 1.
pub(super) fn admin_file(number: u16) -> String {
    if number == 1 { "admin".to_owned() } else { format!("admin{number}") }
}

/// The members have the names of the manual's companies, and share the nodes in their order.
fn founders(plan: Plan, admins: &[PublicKey]) -> Vec<Founder> {
    const NAMES: [&str; 5] = ["alpha", "beta", "gamma", "delta", "epsilon"];
    let count = plan.validators().count();
    let founder = |(index, admin_key): (usize, &PublicKey)| {
        let own =
            plan.validators().enumerate().filter(|(at, _)| at * admins.len().min(count) / count == index);
        Founder {
            name: NAMES.get(index).map_or_else(|| format!("member{}", index + 1), |name| (*name).to_owned()),
            admin_key: *admin_key,
            nodes: own.take(NODES).map(|(_, node)| node.to_string()).collect(),
        }
    };
    admins.iter().enumerate().map(founder).collect()
}

/// The first f + 1 nodes of a cluster are delegates, where f is the number of faulty nodes that the cluster tolerates.
pub(super) fn is_delegate(plan: Plan, validator: ValidatorId) -> bool {
    validator.node <= (plan.nodes() - 1) / 3
}
