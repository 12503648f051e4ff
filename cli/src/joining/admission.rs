//! The step of a change that admits a machine to the committee.

use anyhow::{Context as _, Result, bail};
use ledger_types::topology::NetKey;
use ledger_types::{Topology, VoteKey};
use txfamilies::topology::{ChangeStep, check_name};

use crate::output::printable;
use dgt::config::parse_validator;

pub(crate) struct NewValidator {
    pub(crate) name: String,
    pub(crate) address: String,
    pub(crate) vote_key: VoteKey,
    pub(crate) net_key: NetKey,
}

impl NewValidator {
    /// Replaces the validator of the same name, if there is one. `cluster` is the value of `--cluster`.
    pub(crate) fn step(self, committee: &Topology, cluster: Option<&str>) -> Result<ChangeStep> {
        let Self { name, address, vote_key, net_key } = self;
        if committee.validators().any(|(_, validator)| validator.name == name) {
            return Ok(ChangeStep::Replace { name, vote_key, net_key, address });
        }
        check_name(&name).map_err(anyhow::Error::msg).context("--name")?;
        let cluster = cluster.map_or_else(|| default_cluster(committee, &name), |it| Ok(it.to_owned()))?;
        Ok(ChangeStep::Add { name, cluster, vote_key, net_key, address, delegate: true })
    }
}

fn default_cluster(committee: &Topology, name: &str) -> Result<String> {
    let clusters = committee.clusters();
    let occupied: Vec<&str> = clusters.iter().filter(|it| it.size() > 0).map(|it| it.name.as_str()).collect();
    Ok(match (parse_validator(name).map(|id| usize::from(id.cluster)), &occupied[..]) {
        (Some(index), _) => {
            clusters.get(index).map_or_else(|| format!("c{}", index + 1), |it| it.name.clone())
        }
        (_, [only]) => (*only).to_owned(),
        _ => bail!("choose a cluster with --cluster: {}, or a new one", printable(&occupied.join(", "))),
    })
}
