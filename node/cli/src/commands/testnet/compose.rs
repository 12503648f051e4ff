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
use dgt::home::network_file::write_whole;

/// The user id in the image (`docker/Dockerfile`).
const USER: u32 = 65_532;
/// The file name used for Compose files. docker-compose 1.29 does not always accept the newer name `compose.yaml`.
const FILE: &str = "docker-compose.yml";
/// The node's folder in the image. Docker containers that do not run a node mount a tmpfs at this path, so that Docker
/// does not create an anonymous volume.
const HOME: &str = "/dgt";
/// The path at which Docker containers mount the network's folder.
const NET: &str = "/net";
/// The file that lists the nodes for Prometheus, relative to the Compose file's folder.
const TARGETS: &str = "targets/dgt.json";
/// A Docker network that all clusters are attached to.
const BACKBONE: &str = "backbone";

/// The settings that all Docker containers share.
const CONTAINER: &str = "\
x-container: &container
  image: ${DGT_IMAGE:-dgt:@VERSION@}
  read_only: true
  cap_drop: [ALL]
  security_opt: [\"no-new-privileges:true\"]
  mem_limit: ${DGT_MEMORY:-4g}
  cpus: ${DGT_CPUS:-1}
  pids_limit: 1024
  logging: {driver: json-file, options: {max-size: 10m, max-file: \"5\"}}

x-node: &node
  <<: *container
  init: true
  tmpfs: [\"/tmp:size=16m\"]
  restart: unless-stopped
  stop_grace_period: 1m
";

/// Prometheus and Grafana, started by `docker-compose --profile monitoring up -d`.
const MONITORING: &str = "
  prometheus:
    profiles: [monitoring]
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v2.55.1}
    restart: unless-stopped
    depends_on: {c1-1: {condition: service_healthy}}
    ports: [\"127.0.0.1:9090:9090\"]
    volumes:
      - ${DGT_MONITORING:-../monitoring}:/etc/prometheus:ro
      - ./targets:/etc/prometheus/targets:ro
      - prometheus:/prometheus
    networks: [@NETWORKS@]

  grafana:
    profiles: [monitoring]
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.3.1}
    restart: unless-stopped
    depends_on: [prometheus]
    ports: [\"127.0.0.1:3000:3000\"]
    volumes:
      - ${DGT_MONITORING:-../monitoring}/grafana/provisioning:/etc/grafana/provisioning:ro
      - ${DGT_MONITORING:-../monitoring}/grafana/dashboards:/var/lib/grafana/dashboards:ro
      - grafana:/var/lib/grafana
    networks: [c1]
";

/// Writes a Compose project for the whole network. If there are several clusters, also writes one project per cluster,
/// for the member that runs it.
pub(super) fn write(root: &Path, name: &str, plan: Plan) -> Result<()> {
    NetworkFile::check_name(name)?;
    write_file(&root.join(FILE), &project(name, plan))?;
    write_file(&root.join(TARGETS), &targets(plan))?;
    for cluster in (0..plan.clusters()).filter(|_| plan.clusters() > 1) {
        let folder = root.join("members").join(cluster_name(cluster));
        write_file(&folder.join(FILE), &member(plan, cluster))?;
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
    let base = plan.port_base().map(|base| format!(" --port-base {base}")).unwrap_or_default();
    let component = if plan.has_components() { " --component" } else { "" };
    let mut text = format!(
        "# A network of {clusters} x {nodes} nodes on one machine, written by\n\
         #   dgt testnet create --compose --clusters {clusters} --nodes {nodes}{quorum}{base}{component} --name {name}\n\
         # `docker-compose up -d` creates the keys at the first start, and returns when all nodes are ready.\n\n"
    );
    text += &CONTAINER.replace("@VERSION@", env!("CARGO_PKG_VERSION"));
    text += "  depends_on: {create: {condition: service_completed_successfully}}\n";
    for cluster in 0..clusters {
        text +=
            &peers(plan, cluster, |other| format!("c{}-{}.{BACKBONE}", other.cluster + 1, other.node + 1));
    }
    text += "\nservices:\n";
    text += &create_service(name, plan);
    text += &ready_service(plan);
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

/// The Compose file for one member's cluster. Its nodes reach the other clusters through the other members' machines.
fn member(plan: Plan, cluster: u16) -> String {
    let own = cluster_name(cluster);
    let mut text = format!(
        "# The nodes of cluster {own}, for its member's machine. This folder must contain:\n\
         # - .env with the host name of every other cluster, in lines such as C2_HOST=node.example\n\
         # - network/network.toml, the network file that all members agreed on\n\
         # `docker-compose run --rm {own}-1 init` creates a node's keys; run it once for each node.\n\n"
    );
    text += &CONTAINER.replace("@VERSION@", env!("CARGO_PKG_VERSION"));
    text += &peers(plan, cluster, |other| {
        let host = format!("C{}_HOST", other.cluster + 1);
        format!("${{{host}:?{host} is not set in .env}}")
    });
    text += "\nservices:";
    let own_nodes = || plan.validators().filter(|validator| validator.cluster == cluster);
    own_nodes().for_each(|validator| text += &node_service(plan, validator, Reach::World));
    _ = writeln!(text, "\nnetworks:\n  {own}:\n\nvolumes:");
    own_nodes().for_each(|validator| _ = writeln!(text, "  {validator}:"));
    text
}

/// A YAML anchor that sets `DGT_NETWORK_PEERS` to the addresses of all validators, as seen from `cluster`. `far`
/// returns the host name of a validator in another cluster.
fn peers(plan: Plan, cluster: u16, far: impl Fn(ValidatorId) -> String) -> String {
    let name = cluster_name(cluster);
    let near = |peer: ValidatorId| format!("{peer}.{name}");
    let line = |peer: ValidatorId| {
        let host = if peer.cluster == cluster { near(peer) } else { far(peer) };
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
        _ = writeln!(
            text,
            "      <<: *{cluster}\n      DGT_NETWORK_ADDRESS: 0.0.0.0:{network}\n      DGT_NETWORK_ADVERTISE: {own}:{network}"
        );
    }
    _ = writeln!(
        text,
        "      DGT_API_ADDRESS: 0.0.0.0:{api}\n      DGT_ADMIN_ADDRESS: 127.0.0.1:{}\n      DGT_API_URL: http://127.0.0.1:{api}",
        ports.admin.port()
    );
    if plan.has_components() {
        _ = writeln!(text, "      DGT_COMPONENT_ADDRESS: 0.0.0.0:{USUAL_COMPONENT}");
    }
    text += "    ports:\n";
    if let Some(component) = ports.component {
        // `DGT_BIND` does not apply, because whoever reaches this port can answer as a processor.
        _ = writeln!(text, "      - \"{component}:{USUAL_COMPONENT}\"");
    }
    if reach == Reach::World {
        _ = writeln!(text, "      - \"{network}:{network}\"");
    }
    _ = writeln!(text, "      - \"${{DGT_BIND:-127.0.0.1}}:{api}:{api}\"");
    _ = writeln!(text, "    networks:\n      {cluster}: {{aliases: [{own}.{cluster}]}}");
    if reach == Reach::Host && plan.clusters() > 1 {
        _ = writeln!(text, "      {BACKBONE}: {{aliases: [{own}.{BACKBONE}]}}");
    }
    _ = writeln!(text, "    volumes:\n      - {own}:{HOME}");
    if reach == Reach::World {
        text += "      - ./network:/network:ro\n";
    }
    text
}

/// A Docker container that, on the first start, creates the keys and the network file in the volumes. It is the only
/// container that runs as root, and it has just two capabilities.
fn create_service(name: &str, plan: Plan) -> String {
    let clusters = plan.clusters();
    let nodes = plan.nodes();
    let quorum = plan.quorum().flag(", ");
    let mut text = format!(
        "  create:\n    <<: *container\n    tmpfs: [{HOME}]\n    user: \"0:0\"\n    cap_add: [CHOWN, DAC_OVERRIDE]\n    network_mode: none\n    \
         healthcheck: {{disable: true}}\n    command:\n      [testnet, create, --clusters={clusters}, --nodes={nodes}{quorum}, \
         --name={name}, --volumes={USER}, --out={NET}]\n    volumes:\n      - network:{NET}\n"
    );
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
