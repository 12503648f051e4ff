//! Assigns ports to the nodes of a network that runs on a single machine.

use std::net::{Ipv4Addr, SocketAddr};

use anyhow::{Result, bail};
use ledger_types::budget::Budget;
use ledger_types::{ValidatorId, limits};

use crate::membership::quorum::QuorumChoice;

/// The largest network that the fixed (default) port plan supports. In that plan, cluster 1 starts at port 8101,
/// cluster 2 at 8201, and so on.
const PLANNED_CLUSTERS: u16 = 9;
const PLANNED_NODES: u16 = 6;
const PLANNED_FIRST: u16 = 8_000;
const PLANNED_CLUSTER: u16 = 100;
/// The ports of a cluster's first node, as offsets into the cluster's range of 100 ports.
const PLANNED_NETWORK: u16 = 1;
const PLANNED_API: u16 = 8;
const PLANNED_ADMIN: u16 = 15;
/// The component port that Sawtooth's applications expect. In the fixed plan, it is that of the first node.
pub(super) const USUAL_COMPONENT: u16 = 4_004;

/// Each node has three ports: for peers, for clients and for the operator, in that order.
const PORTS_PER_NODE: u16 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct NodePorts {
    /// The address to which peers connect.
    pub(super) network: SocketAddr,
    /// The address of the REST interface, for clients.
    pub(super) api: SocketAddr,
    /// The address of the admin port, for the operator.
    pub(super) admin: SocketAddr,
    /// The address of the component port, if the nodes have one.
    pub(super) component: Option<SocketAddr>,
}

/// The layout of a test network: clusters of equal size, the quorum rule, and the nodes' ports.
#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    clusters: u16,
    nodes: u16,
    /// The first port of a consecutive range, or `None` to use the default ports.
    port_base: Option<u16>,
    has_components: bool,
    quorum: QuorumChoice,
    /// How many admin keys vote on settings.
    voters: u16,
    /// Whether only the voters and their users may write.
    is_closed: bool,
    /// The default budget.
    budget: Option<Budget>,
}

impl Plan {
    pub(super) fn new(
        clusters: u16,
        nodes: u16,
        port_base: Option<u16>,
        has_components: bool,
    ) -> Result<Self> {
        for (what, count, most) in
            [("--clusters", clusters, limits::CLUSTERS), ("--nodes", nodes, limits::VALIDATORS_PER_CLUSTER)]
        {
            if count == 0 || usize::from(count) > most {
                bail!("{what} {count}: must be between 1 and {most}");
            }
        }
        match port_base {
            None if clusters > PLANNED_CLUSTERS || nodes > PLANNED_NODES => bail!(
                "the default ports are enough for {PLANNED_CLUSTERS} clusters of {PLANNED_NODES} nodes, not \
                 for {clusters} of {nodes}; choose other ports with --port-base"
            ),
            Some(base) => {
                let each = u32::from(PORTS_PER_NODE) + u32::from(has_components);
                let last = u32::from(base) + each * u32::from(clusters) * u32::from(nodes) - 1;
                if base == 0 || last > u16::MAX.into() {
                    bail!(
                        "--port-base {base}: the ports {base} to {last} are not all between 1 and {}",
                        u16::MAX
                    );
                }
            }
            None => {}
        }
        let quorum = QuorumChoice::default();
        Ok(Self {
            clusters,
            nodes,
            port_base,
            has_components,
            quorum,
            voters: 1,
            is_closed: false,
            budget: None,
        })
    }

    pub(super) fn with_quorum(self, quorum: QuorumChoice) -> Self {
        Self { quorum, ..self }
    }

    pub(super) fn with_voters(self, voters: u16, is_closed: bool) -> Self {
        Self { voters, is_closed, ..self }
    }

    pub(super) fn with_budget(self, budget: Option<Budget>) -> Self {
        Self { budget, ..self }
    }

    pub(super) fn budget(self) -> Option<Budget> {
        self.budget
    }

    pub(super) fn is_closed(self) -> bool {
        self.is_closed
    }

    pub(super) fn voters(self) -> u16 {
        self.voters
    }

    /// The flags that choose the voters, close the network and set its budget, each after `separator`. Empty for the
    /// default.
    pub(super) fn voters_flag(self, separator: &str) -> String {
        let voters = (self.voters > 1).then(|| format!("{separator}--voters={}", self.voters));
        let closed = self.is_closed.then(|| format!("{separator}--closed"));
        let budget = self.budget.map(|budget| format!("{separator}'--budget={budget}'"));
        [voters, closed, budget].into_iter().flatten().collect()
    }

    pub(super) fn quorum(self) -> QuorumChoice {
        self.quorum
    }

    /// All validators, cluster by cluster.
    pub(super) fn validators(self) -> impl Iterator<Item = ValidatorId> {
        (0..self.clusters)
            .flat_map(move |cluster| (0..self.nodes).map(move |node| ValidatorId { cluster, node }))
    }

    pub(super) fn clusters(self) -> u16 {
        self.clusters
    }

    pub(super) fn nodes(self) -> u16 {
        self.nodes
    }

    /// The start of a consecutive port range; `None` for the fixed plan.
    pub(super) fn port_base(self) -> Option<u16> {
        self.port_base
    }

    pub(super) fn has_components(self) -> bool {
        self.has_components
    }

    pub(super) fn ports(self, validator: ValidatorId) -> NodePorts {
        let ValidatorId { cluster, node } = validator;
        let [network, api, admin] = match self.port_base {
            None => [PLANNED_NETWORK, PLANNED_API, PLANNED_ADMIN]
                .map(|first| PLANNED_FIRST + PLANNED_CLUSTER * (cluster + 1) + first + node),
            Some(base) => [0, 1, 2].map(|port| base + PORTS_PER_NODE * (cluster * self.nodes + node) + port),
        }
        .map(on_loopback);
        // Component ports follow all others, which are thus the same with and without them.
        let component = self.has_components.then(|| match self.port_base {
            None => USUAL_COMPONENT + PLANNED_CLUSTER * cluster + node,
            Some(base) => base + PORTS_PER_NODE * self.clusters * self.nodes + cluster * self.nodes + node,
        });
        NodePorts { network, api, admin, component: component.map(on_loopback) }
    }
}

fn on_loopback(port: u16) -> SocketAddr {
    SocketAddr::from((Ipv4Addr::LOCALHOST, port))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::Plan;

    fn ports(plan: Plan) -> Vec<[u16; 3]> {
        let ports = plan.validators().map(|validator| plan.ports(validator));
        ports.map(|ports| [ports.network, ports.api, ports.admin].map(|address| address.port())).collect()
    }

    #[test]
    fn the_fixed_plan_gives_each_cluster_a_hundred_ports() {
        let largest = ports(Plan::new(9, 6, None, false).unwrap());
        assert_eq!(largest[..2], [[8101, 8108, 8115], [8102, 8109, 8116]]);
        assert_eq!(largest[6], [8201, 8208, 8215]);
        assert_eq!(largest[53], [8906, 8913, 8920]);
        assert_eq!(largest.iter().flatten().collect::<BTreeSet<_>>().len(), 9 * 6 * 3);
    }

    #[test]
    fn a_port_base_gives_consecutive_ports() {
        let flat: Vec<u16> =
            ports(Plan::new(10, 7, Some(20_000), false).unwrap()).into_iter().flatten().collect();
        assert!(flat.into_iter().eq(20_000..20_000 + 10 * 7 * 3));
        Plan::new(1, 1, Some(65_533), false).unwrap();
    }

    #[test]
    fn errors_name_the_flag_that_does_not_fit() {
        for (clusters, nodes, base, words) in [
            (10, 1, None, "--port-base"),
            (1, 7, None, "--port-base"),
            (0, 4, None, "--clusters 0"),
            (1, 0, Some(9_000), "--nodes 0"),
            (65, 1, Some(9_000), "--clusters 65"),
            (1, 65, Some(9_000), "--nodes 65"),
            (1, 1, Some(65_534), "--port-base 65534"),
            (1, 1, Some(0), "--port-base 0"),
            (64, 64, Some(60_000), "--port-base 60000"),
        ] {
            let refusal = Plan::new(clusters, nodes, base, false).unwrap_err().to_string();
            assert!(refusal.contains(words), "{refusal}");
        }
    }
}
