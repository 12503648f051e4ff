//! Writes the Docker Compose files for a network that runs in Docker containers.
//!
//! The files depend only on the network's name and its `Plan`, so they are reproducible and can be checked in. The
//! `create` container generates the keys in the nodes' volumes. Both docker-compose 1.29 and Compose v2 can read the
//! files.

use std::fmt::Write as _;
use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result};
use genesis::NetworkFile;
use ledger_types::ValidatorId;

use super::plan::{Plan, USUAL_COMPONENT};
use super::site;
use crate::local::compose_file::{BIND, FILE, container_anchors};
use dgt::home::network_file::write_whole;

/// The user id in the image (`docker/Dockerfile`).
const USER: u32 = 65_532;
/// The node's folder in the image. Docker containers that do not run a node mount a tmpfs at this path, so that Docker
/// does not create an anonymous volume.
const HOME: &str = "/dgt";
/// The path at which Docker containers mount the network's folder.
const NET: &str = "/net";
/// The file that lists the nodes for Prometheus, relative to the Compose file's folder.
const TARGETS: &str = "targets/dgt.json";
/// A Docker network that all clusters are attached to.
const BACKBONE: &str = "backbone";

/// Prometheus and Grafana, started by `docker-compose --profile monitoring up -d`.
const MONITORING: &str = "
  prometheus:
    profiles: [monitoring]
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.16.0}
    restart: unless-stopped
    depends_on: {c1-1: {condition: service_healthy}}
    ports: [\"127.0.0.1:9090:9090\"]
    volumes:
      - ${DGT_MONITORING:-../monitoring}:/etc/prometheus:ro,z
      - ./targets:/etc/prometheus/targets:ro,z
      - prometheus:/prometheus
    networks: [@NETWORKS@]

  grafana:
    profiles: [monitoring]
    image: ${GRAFANA_IMAGE:-grafana/grafana:13.3.1}
    restart: unless-stopped
    depends_on: [prometheus]
    ports: [\"127.0.0.1:3000:3000\"]
    volumes:
      - ${DGT_MONITORING:-../monitoring}/grafana/provisioning:/etc/grafana/provisioning:ro,z
      - ${DGT_MONITORING:-../monitoring}/grafana/dashboards:/var/lib/grafana/dashboards:ro,z
      - grafana:/var/lib/grafana
    networks: [c1]
";

/// The nodes that one member runs on its machine: a cluster, or one node if the network has a single cluster.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Share {
    Cluster(u16),
    Node(ValidatorId),
}

impl Share {
    fn of(plan: Plan, validator: ValidatorId) -> Self {
        if plan.clusters() > 1 { Self::Cluster(validator.cluster) } else { Self::Node(validator) }
    }

    fn name(self) -> String {
        match self {
            Self::Cluster(cluster) => cluster_name(cluster),
            Self::Node(validator) => validator.to_string(),
        }
    }

    /// The variable in `.env` that names the member's machine.
    fn host_variable(self) -> String {
        format!("{}_HOST", self.name().to_ascii_uppercase().replace('-', "_"))
    }
}

/// Writes a Compose project for the whole network. If there are several nodes, also writes one project per member.
pub(super) fn write(root: &Path, name: &str, plan: Plan) -> Result<()> {
    NetworkFile::check_name(name)?;
    write_file(&root.join(FILE), &project(name, plan))?;
    write_file(&root.join(TARGETS), &targets(plan))?;
    let mut firsts: Vec<ValidatorId> = plan.validators().collect();
    firsts.dedup_by_key(|validator| Share::of(plan, *validator));
    for first in firsts.iter().filter(|_| firsts.len() > 1) {
        let folder = root.join("members").join(Share::of(plan, *first).name());
        write_file(&folder.join(FILE), &member(plan, *first))?;
    }
    Ok(())
}

fn write_file(path: &Path, text: &str) -> Result<()> {
    let folder = path.parent().context("the path has no parent folder")?;
    std::fs::create_dir_all(folder).with_context(|| format!("creating {}", folder.display()))?;
    write_whole(path, text)
}

/// Prints the commands that the user should run next.
pub(super) fn tell(out: &mut dyn Write, folder: &Path) -> Result<()> {
    let folder = folder.display();
    writeln!(out, "start it     cd {folder} && docker-compose up -d")?;
    writeln!(out, "look at it   docker-compose ps; docker-compose exec c1-1 dgt status")?;
    writeln!(out, "stop it      docker-compose stop")?;
    writeln!(out, "remove it    docker-compose down (add -v to delete its keys and data too)")?;
    Ok(())
}

/// The Compose file that runs the whole network on one machine.
fn project(name: &str, plan: Plan) -> String {
    let clusters = plan.clusters();
    let nodes = plan.nodes();
    let quorum = plan.quorum().flag(" ");
    let voters = plan.voters_flag(" ");
    let base = plan.port_base().map(|base| format!(" --port-base {base}")).unwrap_or_default();
    let component = if plan.has_components() { " --component" } else { "" };
    let mut text = format!(
        "# A network of {clusters} x {nodes} nodes on one machine, written by\n\
         #   dgt testnet create --compose --clusters {clusters} --nodes {nodes}{quorum}{voters}{base}{component} --name {name}\n\
         # `docker-compose up -d` creates the keys at the first start, and returns when all nodes are ready.\n\n"
    );
    text += &container_anchors();
    text += "  depends_on: {create: {condition: service_completed_successfully}}\n";
    for cluster in 0..clusters {
        text += &peers(plan, cluster, |peer| (peer.cluster != cluster).then(|| format!("{peer}.{BACKBONE}")));
    }
    text += "\nservices:\n";
    text += &create_service(name, plan);
    text += &ready_service(plan);
    text += &testnet_service(plan);
    for validator in plan.validators() {
        text += &node_service(plan, validator, Reach::Host);
    }
    let names: Vec<String> = (0..clusters).map(cluster_name).collect();
    text += &MONITORING.replace("@NETWORKS@", &names.join(", "));
    text += "\nnetworks:\n";
    names.iter().for_each(|name| _ = writeln!(text, "  {name}:"));
    if clusters > 1 {
        _ = writeln!(text, "  {BACKBONE}: {{internal: true}}");
    }
    text += "\nvolumes:\n  network:\n";
    plan.validators().for_each(|validator| _ = writeln!(text, "  {validator}:"));
    text += "  prometheus:\n  grafana:\n";
    text
}

/// The nodes' addresses for Prometheus, which is attached to the same Docker networks as the nodes.
fn targets(plan: Plan) -> String {
    let target = |node| format!("  \"{node}:{}\"", plan.ports(node).api.port());
    let targets: Vec<String> = plan.validators().map(target).collect();
    format!("[{{\"targets\": [\n{}\n]}}]\n", targets.join(",\n"))
}

/// The Compose file of the member whose first node is `first`. Its nodes reach the others through their members' machines.
fn member(plan: Plan, first: ValidatorId) -> String {
    let share = Share::of(plan, first);
    let (name, variable) = (share.name(), share.host_variable());
    let mut text = format!(
        "# The nodes of the member that runs {name}, for its machine. This folder must contain:\n\
         # - .env with the host name of every member, including this one, in lines such as {variable}=node.example\n\
         # - network/network.toml, the network file that all members agreed on\n\
         # `docker-compose run --rm {first} init` creates a node's keys; run it once for each node.\n\n"
    );
    text += &container_anchors();
    text += &peers(plan, first.cluster, |peer| {
        let host = Some(Share::of(plan, peer)).filter(|other| *other != share)?.host_variable();
        Some(format!("${{{host}:?{host} is not set in .env}}"))
    });
    text += "\nservices:";
    let own_nodes = || plan.validators().filter(|validator| Share::of(plan, *validator) == share);
    own_nodes().for_each(|validator| text += &node_service(plan, validator, Reach::World));
    _ = writeln!(text, "\nnetworks:\n  {}:\n\nvolumes:", cluster_name(first.cluster));
    own_nodes().for_each(|validator| _ = writeln!(text, "  {validator}:"));
    text
}

/// A YAML anchor that sets `DGT_NETWORK_PEERS` to the addresses of all validators, as seen from `cluster`. `far`
/// returns the host name of a validator that is not on the cluster's Docker network.
fn peers(plan: Plan, cluster: u16, far: impl Fn(ValidatorId) -> Option<String>) -> String {
    let name = cluster_name(cluster);
    let line = |peer: ValidatorId| {
        let host = far(peer).unwrap_or_else(|| format!("{peer}.{name}"));
        format!("{peer}={host}:{}", plan.ports(peer).network.port())
    };
    let lines: Vec<String> = plan.validators().map(line).collect();
    match lines.len() {
        1 => String::new(),
        _ => format!("\nx-{name}: &{name}\n  DGT_NETWORK_PEERS: >-\n    {}\n", lines.join(",\n    ")),
    }
}

/// Who can reach a node's network port.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    /// Only Docker containers on this machine.
    Host,
    /// Other machines can reach the port too.
    World,
}

fn node_service(plan: Plan, own: ValidatorId, reach: Reach) -> String {
    let ports = plan.ports(own);
    let cluster = cluster_name(own.cluster);
    let network = ports.network.port();
    let api = ports.api.port();
    let is_alone = plan.validators().count() == 1;
    let mut text = format!("\n  {own}:\n    <<: *node\n");
    if reach == Reach::World {
        text += "    command: [start, --network, /network/network.toml]\n";
    }
    text += "    environment:\n";
    if !is_alone {
        let host = match reach {
            Reach::Host => own.to_string(),
            // Without the variable, the node advertises the name of its service.
            Reach::World => format!("${{{}:-{own}}}", Share::of(plan, own).host_variable()),
        };
        _ = writeln!(
            text,
            "      <<: *{cluster}\n      DGT_NETWORK_ADDRESS: 0.0.0.0:{network}\n      DGT_NETWORK_ADVERTISE: {host}:{network}"
        );
    }
    _ = writeln!(
        text,
        "      DGT_API_ADDRESS: 0.0.0.0:{api}\n      DGT_ADMIN_ADDRESS: 127.0.0.1:{}\n      DGT_API_URL: http://127.0.0.1:{api}",
        ports.admin.port()
    );
    _ = writeln!(text, "      DGT_API_PUBLISHED: {BIND}\n      DGT_API_HOSTS: {own},{own}.{cluster}");
    // Compose takes a variable without a value from its own environment or `.env`, and else leaves it unset.
    text += "      DGT_API_LOGIN:\n";
    if reach == Reach::World {
        text += "      DGT_NETWORK_FILE: /network/network.toml\n";
    }
    if plan.has_components() {
        _ = writeln!(text, "      DGT_COMPONENT_ADDRESS: 0.0.0.0:{USUAL_COMPONENT}");
        text += "      DGT_COMPONENT_EXPOSED: \"true\"\n";
    }
    text += "    ports:\n";
    if let Some(component) = ports.component {
        // `DGT_BIND` does not apply, because whoever reaches this port can answer as a processor.
        _ = writeln!(text, "      - \"{component}:{USUAL_COMPONENT}\"");
    }
    if reach == Reach::World {
        _ = writeln!(text, "      - \"{network}:{network}\"");
    }
    _ = writeln!(text, "      - \"{BIND}:{api}:{api}\"");
    _ = writeln!(text, "    networks:\n      {cluster}: {{aliases: [{own}.{cluster}]}}");
    if reach == Reach::Host && plan.clusters() > 1 {
        _ = writeln!(text, "      {BACKBONE}: {{aliases: [{own}.{BACKBONE}]}}");
    }
    _ = writeln!(text, "    volumes:\n      - {own}:{HOME}");
    if reach == Reach::World {
        text += "      - ./network:/network:ro,z\n";
    }
    text
}

/// A Docker container that, on the first start, creates the keys and the network file in the volumes. It is the only
/// container that runs as root, and it has just two capabilities.
fn create_service(name: &str, plan: Plan) -> String {
    let clusters = plan.clusters();
    let nodes = plan.nodes();
    let quorum = plan.quorum().flag(", ");
    let voters = plan.voters_flag(", ");
    let text = format!(
        "  create:\n    <<: *container\n    tmpfs: [{HOME}]\n    user: \"0:0\"\n    cap_add: [CHOWN, DAC_OVERRIDE]\n    network_mode: none\n    \
         healthcheck: {{disable: true}}\n    command:\n      [testnet, create, --clusters={clusters}, --nodes={nodes}{quorum}{voters}, \
         --name={name}, --volumes={USER}, --out={NET}]\n"
    );
    text + &all_volumes(plan)
}

/// A Docker container that runs `dgt testnet` on the volumes, for saved states. Its profile keeps `up` from starting it.
fn testnet_service(plan: Plan) -> String {
    let text = format!(
        "\n  testnet:\n    <<: *container\n    profiles: [tools]\n    tmpfs: [{HOME}]\n    network_mode: none\n    \
         healthcheck: {{disable: true}}\n    working_dir: {NET}\n    entrypoint: [dgt, testnet]\n    command: [states, .]\n"
    );
    text + &all_volumes(plan)
}

/// Mounts the volumes so that they look like the folder of a test network.
fn all_volumes(plan: Plan) -> String {
    let mut text = format!("    volumes:\n      - network:{NET}\n");
    for validator in plan.validators() {
        _ = writeln!(text, "      - {validator}:{NET}/{}", site::node_place(validator));
    }
    text
}

/// A Docker container that starts only when all nodes are healthy. Its purpose is to make `docker-compose up` wait for
/// the nodes.
fn ready_service(plan: Plan) -> String {
    // The `ready` service does not query the nodes, since they may be behind a proxy or use TLS.
    let mut text = format!("\n  ready:\n    <<: *container\n    tmpfs: [{HOME}]\n    command: [version]\n");
    text += "    network_mode: none\n    healthcheck: {disable: true}\n    depends_on:\n";
    plan.validators()
        .for_each(|validator| _ = writeln!(text, "      {validator}: {{condition: service_healthy}}"));
    text
}

fn cluster_name(cluster: u16) -> String {
    format!("c{}", cluster + 1)
}
