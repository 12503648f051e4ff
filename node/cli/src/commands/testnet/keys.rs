//! The keys and the committee of a new test network.

use std::path::Path;

use anyhow::Result;
use genesis::{NetworkFile, NetworkSettings};
use ledger_types::signature::Curve;
use ledger_types::topology::{Cluster, NetKey, Validator};
use ledger_types::{PublicKey, ValidatorId, VoteKey};

use super::plan::Plan;
use super::site;
use dgt::clock;
use dgt::home::Home;
use dgt::home::keys::{ADMIN, KeyFiles};
use dgt::home::node_keys::ed25519;

/// Creates the nodes' folders and all keys, and returns a network file that lists the public keys.
pub(super) fn make_keys(root: &Path, name: &str, plan: Plan) -> Result<NetworkFile> {
    let admin = |number| -> Result<PublicKey> {
        let name = if number == 1 { "admin".to_owned() } else { format!("admin{number}") };
        Ok(KeyFiles::new(&site::keys(root), &name).read_or_make(ADMIN)?.0.public_key())
    };
    let admins = (1..=plan.voters()).map(admin).collect::<Result<_>>()?;
    let mut clusters: Vec<Cluster> = (1..=plan.clusters())
        .map(|number| Cluster { name: format!("c{number}"), validators: Vec::new() })
        .collect();
    for validator in plan.validators() {
        let home = Home::new(&site::node_folder(root, validator))?;
        home.create()?;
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
    let settings = NetworkSettings { approval_threshold: majority, ..NetworkSettings::new(admins) };
    Ok(plan.quorum().apply(NetworkFile::new(name, clock::wall_ms(), settings, clusters)?))
}

/// The first f + 1 nodes of a cluster are delegates, where f is the number of faulty nodes that the cluster tolerates.
pub(super) fn is_delegate(plan: Plan, validator: ValidatorId) -> bool {
    validator.node <= (plan.nodes() - 1) / 3
}
