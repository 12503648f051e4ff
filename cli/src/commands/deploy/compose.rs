//! A member's Compose project.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use ledger_types::hash::sha256;

use super::deployment::{DeployedNode, Deployment};
use super::gateway_service::GatewayService;
use super::site::SiteFile;
use crate::local::compose_file::{BIND, FILE, container_anchors, literal};
use dgt::home::network_file::read_network;

/// The ports in the container.
const PEER_PORT: u16 = 8101;
const API_PORT: u16 = 8108;

pub(super) fn files(
    deployment: &Deployment,
    gateway: Option<&GatewayService>,
    site: &Path,
) -> Result<Vec<SiteFile>> {
    let (present, new) = (site.join("network.toml"), deployment.network.lineage());
    let old = read_network(&present);
    if let Err(error) = &old
        && present.exists()
    {
        bail!(
            "cannot check whether the site's network file has a later rollback: {error:#}. Repair or delete {}",
            present.display()
        );
    }
    ensure!(
        !old.is_ok_and(|old| new != old.lineage() && new.is_begin_of(&old.lineage())),
        "{} contains a rollback that is missing from the given network file, so the given file is outdated. Pass the \
         newer file with --network, and its network id with --network-id",
        present.display()
    );
    let project = format!("{}-{}", deployment.member, deployment.network.name().replace('.', "-"));
    let variables = format!(
        "# The volumes are named after the project, so this folder can be moved.\n\
         COMPOSE_PROJECT_NAME={}\n\n\
         # DGT_IMAGE=dgt:{}\n\
         # DGT_MEMORY=4g\n\
         # DGT_CPUS=1\n\
         # The address of this machine on which the REST interface is published. Beyond loopback, the node needs\n\
         # a login: see docs/operate/runbook.md#the-login\n\
         # DGT_BIND=127.0.0.1\n",
        project.to_ascii_lowercase(),
        env!("CARGO_PKG_VERSION")
    );
    Ok(vec![
        SiteFile::public("network.toml", deployment.network.to_toml()),
        SiteFile::initial(".env", variables),
        SiteFile::derived(FILE, services(deployment, gateway)?, deployment.has_password()),
    ])
}

pub(super) fn commands(deployment: &Deployment, bundle: impl Fn(&str) -> String) -> Vec<String> {
    let import = |DeployedNode { name, .. }: &DeployedNode| {
        format!("docker compose run --rm -T {name} keys import - < {}", bundle(name))
    };
    deployment.nodes.iter().map(import).chain(["docker compose up -d".to_owned()]).collect()
}

fn services(deployment: &Deployment, gateway: Option<&GatewayService>) -> Result<String> {
    let mut text = format!(
        "# The nodes of {} in the network {}, written by `dgt deploy compose`.\n\
         # Put your own changes into .env and docker-compose.override.yml.\n\n{}\nservices:",
        deployment.member,
        deployment.network.name(),
        container_anchors()
    );
    let mut volumes = String::new();
    let network = sha256(&[deployment.network.to_toml().as_bytes()]);
    let any = if deployment.has_ipv6 { "[::]" } else { "0.0.0.0" };
    for (node, api_port) in deployment.nodes.iter().zip(api_ports(&deployment.nodes)?) {
        let DeployedNode { name, port, .. } = node;
        writeln!(text, "\n  \"{name}\":\n    <<: *node\n    command: [start, --network, /network.toml]")?;
        // Compose does not look into a mounted file, so this is what makes `up` apply a new one.
        writeln!(text, "    labels: {{dgt.network-file: \"{network}\"}}")?;
        writeln!(text, "    environment:\n      DGT_NETWORK_FILE: /network.toml")?;
        writeln!(text, "      DGT_API_PUBLISHED: {BIND}")?;
        let own = [
            ("api.address", format!("{any}:{API_PORT}")),
            // The project's other containers, such as a gateway, use the service's name.
            ("api.hosts", name.clone()),
            ("network.address", format!("{any}:{PEER_PORT}")),
            ("network.advertise", node.address()),
        ];
        for (setting, value) in own.iter().chain(&deployment.settings) {
            writeln!(
                text,
                "      DGT_{}: {}",
                setting.replace('.', "_").to_ascii_uppercase(),
                literal(value)
            )?;
        }
        writeln!(text, "    ports:\n      - \"{port}:{PEER_PORT}\"")?;
        writeln!(text, "      - \"{BIND}:{api_port}:{API_PORT}\"")?;
        writeln!(text, "    volumes:\n      - {name}_data:/dgt\n      - {name}_keys:/dgt/keys")?;
        writeln!(text, "      - ./network.toml:/network.toml:ro,z")?;
        writeln!(volumes, "  {name}_data:\n  {name}_keys:")?;
    }
    if let Some(gateway) = gateway {
        gateway.write(&mut text, &deployment.nodes, API_PORT)?;
    }
    if deployment.has_ipv6 {
        let subnet = private_subnet(deployment);
        writeln!(
            text,
            "\nnetworks:\n  default:\n    enable_ipv6: true\n    ipam: {{config: [{{subnet: \"{subnet}\"}}]}}"
        )?;
    }
    text += "\n# Never snapshot a volume with keys, and copy it only to move the node: it shows that data is old.\n";
    Ok(text + "volumes:\n" + &volumes)
}

/// Before version 27, Docker has no IPv6 addresses of its own to give out. These differ for each project, and stay the
/// same when it is written again.
fn private_subnet(deployment: &Deployment) -> String {
    let names = String::from_iter(deployment.nodes.iter().map(|node| node.name.as_str()));
    let [a, b, c, d, e, ..] = sha256(&[&deployment.network.lineage().first().0, names.as_bytes()]).0;
    format!("fd{a:02x}:{b:02x}{c:02x}:{d:02x}{e:02x}::/64")
}

/// The machine's port for each node's REST interface: as far above its port for peers as in the container, or else the
/// next one that the project does not use.
fn api_ports(nodes: &[DeployedNode]) -> Result<Vec<u16>> {
    let mut used = BTreeMap::new();
    for DeployedNode { name, port, .. } in nodes {
        if let Some(other) = used.insert(*port, name) {
            bail!(
                "{other} and {name} both need port {port}, so they cannot run on one machine. Run this command once \
                 for each machine, and select that machine's node with --node NAME"
            );
        }
    }
    let mut ports = Vec::new();
    for node in nodes {
        let usual = node.port.checked_add(API_PORT - PEER_PORT).unwrap_or(API_PORT);
        let free = (usual..=u16::MAX).chain(API_PORT..usual).find(|port| !used.contains_key(port));
        let port = free.context("no port is left for the REST interface")?;
        used.insert(port, &node.name);
        ports.push(port);
    }
    Ok(ports)
}
