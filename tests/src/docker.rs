//! A network in Docker containers, created with `dgt testnet create --compose`. Everything is removed after the test.
//! If a test process is killed, the next one removes whatever was left behind.

mod commands;
mod image;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use ledger_types::ValidatorId;
use ledger_types::proto::client as proto;
use serde_json::Value;
use tempfile::TempDir;

use crate::binary::run;
use crate::client::{Client, HeadBlock, Outcome};
use crate::crowd::Crowd;
use crate::node::{self, Home};
use crate::testnet::{FOLDER, PORTS_PER_NODE, Testnet, free_ports};
use crate::tools;
use crate::wait::wait;

pub use commands::{compose_program, docker, host_address, try_docker};
pub use image::{Release, image};

/// The prefix of all Compose project names. It is followed by the test's process id.
const PREFIX: &str = "dgt-test-";
/// The request timeout of the clients in a [`Crowd`].
const CROWD_PATIENCE: Duration = Duration::from_secs(10);
/// The node's folder in the image.
pub const HOME: &str = "/dgt";
/// The id of the image's user, and of its group.
pub const USER: u32 = 65532;

/// Asserts that Docker containers can run on this machine. Also cleans up after test processes that were killed.
pub fn require_docker() {
    tools::require("docker");
    docker(&["info"]);
    let owner = |name: &str| name.strip_prefix(PREFIX)?.split('-').next()?.parse::<u32>().ok();
    let is_gone = |pid: u32| !Path::new("/proc").join(pid.to_string()).exists();
    let leftovers = commands::projects(PREFIX).into_iter().filter(|name| owner(name).is_some_and(is_gone));
    leftovers.for_each(|project| commands::remove(&project));
}

/// A Compose project. Dropping it removes its containers, networks and volumes.
pub struct Project {
    name: String,
    /// The Compose files. Later ones override earlier ones.
    files: Vec<PathBuf>,
    release: Release,
    /// The local address on which the project's nodes publish their REST ports.
    address: &'static str,
    _folder: Arc<TempDir>,
}

impl Project {
    /// Creates a project from the Compose file `file` in `folder`.
    pub fn new(folder: &Arc<TempDir>, file: &str) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name = format!("{PREFIX}{}-{}", std::process::id(), COUNT.fetch_add(1, Ordering::Relaxed));
        let files = vec![folder.path().join(file)];
        Self { name, files, release: Release::This, address: "127.0.0.1", _folder: folder.clone() }
    }

    pub fn name(&self) -> &str {
        &self.name
    }

    /// Adds a Compose file that overrides the others.
    pub fn change(&mut self, text: &str) {
        let file = self.files[0].with_file_name(format!("change-{}.yml", self.files.len()));
        std::fs::write(&file, text).expect("writing a Compose file");
        self.files.push(file);
    }

    /// Runs docker-compose with these arguments, asserts success and returns the standard output.
    pub fn compose(&self, words: &[&str]) -> String {
        let mut command = commands::compose(&self.name, &self.files);
        command.env("DGT_IMAGE", image(self.release)).env("DGT_BIND", self.address);
        let ran = run(command.args(words));
        if ran.code != Some(0) {
            let logs = run(commands::compose(&self.name, &self.files).args(["logs", "--tail=20"]));
            panic!("docker-compose {}: {ran:?}\n{}", words.join(" "), logs.stdout);
        }
        ran.stdout
    }

    /// Selects the image for all containers that are created from now on.
    pub fn use_release(&mut self, release: Release) {
        self.release = release;
    }

    /// The id of a service's Docker container.
    pub fn container(&self, service: &str) -> String {
        let project = format!("label=com.docker.compose.project={}", self.name);
        let service = format!("label=com.docker.compose.service={service}");
        docker(&["ps", "--all", "--quiet", "--filter", &project, "--filter", &service])
    }

    /// The name that Docker uses for a network or volume of this project.
    pub fn full_name(&self, name: &str) -> String {
        format!("{}_{name}", self.name)
    }

    pub fn disconnect(&self, service: &str, network: &str) {
        docker(&["network", "disconnect", &self.full_name(network), &self.container(service)]);
    }

    /// Reconnects a service to a network, under its alias from the Compose file.
    pub fn connect(&self, service: &str, network: &str) {
        let alias = format!("{service}.{network}");
        let container = self.container(service);
        docker(&["network", "connect", "--alias", &alias, &self.full_name(network), &container]);
    }

    /// Waits until Docker reports a service as healthy.
    pub fn wait_healthy(&self, service: &str) {
        let container = self.container(service);
        wait(&format!("{service} is healthy"), || {
            let health = docker(&["inspect", "--format", "{{.State.Health.Status}}", &container]);
            if health == "healthy" { Ok(()) } else { Err(health) }
        });
    }

    /// Copies a file or folder from a service's container to the host. The container does not need to be running.
    pub fn copy_out(&self, service: &str, path: &str, to: &Path) {
        docker(&["cp", &format!("{}:{path}", self.container(service)), &to.display().to_string()]);
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        commands::remove(&self.name);
    }
}

/// A whole network that runs as one Compose project. Its nodes are numbered from 0, cluster by cluster.
pub struct Containers {
    project: Project,
    nodes: Vec<(String, Client)>,
}

impl Containers {
    /// Creates a project with `clusters` clusters of `nodes` nodes each, without starting it.
    pub fn create(clusters: u16, nodes: u16) -> Self {
        let folder = node::folder();
        write_project(&folder, clusters, nodes);
        Self::of(Project::new(&folder, &format!("{FOLDER}/docker-compose.yml")))
    }

    /// Creates a second network from the same Compose file, but does not start it. The new network has its own keys and
    /// a different local address.
    pub fn another(&self) -> Self {
        let folder = node::folder();
        let mut project = Project::new(&folder, "docker-compose.yml");
        std::fs::copy(&self.project.files[0], &project.files[0]).expect("copying the Compose file");
        project.address = "127.0.0.2";
        Self::of(project)
    }

    fn of(project: Project) -> Self {
        let text = std::fs::read_to_string(&project.files[0]).expect("the Compose file");
        Self { nodes: nodes(&text, project.address), project }
    }

    /// Creates a network and starts it with `docker-compose up`.
    pub fn up(clusters: u16, nodes: u16) -> Self {
        let network = Self::create(clusters, nodes);
        network.project.compose(&["up", "--detach"]);
        network
    }

    pub fn project(&self) -> &Project {
        &self.project
    }

    pub fn project_mut(&mut self) -> &mut Project {
        &mut self.project
    }

    /// The indices of all nodes.
    pub fn all(&self) -> std::ops::Range<usize> {
        0..self.nodes.len()
    }

    /// A node's name, such as `c1-2`. It is also the name of its Compose service.
    pub fn name(&self, index: usize) -> &str {
        &self.nodes[index].0
    }

    pub fn client(&self, index: usize) -> &Client {
        &self.nodes[index].1
    }

    /// Creates a [`Crowd`] of clients for all nodes. The clients use a short timeout, because Docker's proxy keeps a
    /// connection open even when the node behind it is disconnected.
    pub fn crowd(&self) -> Crowd {
        let impatient = |(name, client): &(String, Client)| (name.clone(), client.within(CROWD_PATIENCE));
        Crowd::at(self.nodes.iter().map(impatient).collect())
    }

    /// The `data.node` part of a node's `/status`.
    pub fn status(&self, index: usize) -> Value {
        self.client(index).get("/status")["data"]["node"].take()
    }

    /// Runs `docker COMMAND CONTAINER` for a node, such as `docker pause`.
    pub fn docker(&self, command: &str, index: usize) {
        docker(&[command, &self.project.container(self.name(index))]);
    }

    /// Runs `docker inspect` on a node's Docker container and returns the output of the `format` template.
    pub fn inspect(&self, index: usize, format: &str) -> String {
        docker(&["inspect", "--format", format, &self.project.container(self.name(index))])
    }

    /// Recreates a node's Docker container, keeping its volume.
    pub fn recreate(&self, index: usize) {
        self.project.compose(&["up", "--detach", "--no-deps", "--force-recreate", self.name(index)]);
    }

    /// Waits until these nodes are ready.
    pub fn wait_ready(&self, nodes: impl IntoIterator<Item = usize>) {
        for index in nodes {
            wait(&format!("{} is ready", self.name(index)), || match self.client(index).try_get("/readyz") {
                Ok(answer) if answer.status == 200 => Ok(()),
                answer => Err(format!("{answer:?}")),
            });
        }
    }

    /// Submits a batch to the node at `index` and asserts that it is accepted. Then waits until all of `nodes` have
    /// committed the batch.
    pub fn commit(&self, index: usize, batch: &proto::Batch, nodes: impl IntoIterator<Item = usize>) {
        self.client(index).submit(std::slice::from_ref(batch));
        let id = [batch.header_signature.clone()];
        for node in nodes {
            wait(&format!("{} commits", self.name(node)), || match self.client(node).try_outcomes(&id, 1) {
                Ok(outcomes) if outcomes == [Outcome::Committed] => Ok(()),
                Ok(outcomes) if matches!(outcomes[0], Outcome::Invalid { .. }) => panic!("{outcomes:?}"),
                outcomes => Err(format!("{outcomes:?}")),
            });
        }
    }

    /// Waits until all nodes have the same head and no pending batches, and returns that head.
    pub fn wait_same_head(&self) -> HeadBlock {
        wait("all nodes are at the same block", || {
            let is_idle = self.all().all(|index| self.status(index)["pool_batches"] == 0);
            let heads: Vec<HeadBlock> = self.all().map(|index| self.client(index).head()).collect();
            match is_idle && heads.windows(2).all(|pair| pair[0] == pair[1]) {
                true => Ok(heads[0].clone()),
                false => Err(format!("idle: {is_idle}, {heads:?}")),
            }
        })
    }

    /// Stops all nodes cleanly, copies their folders out of the volumes, and returns the copies as a stopped
    /// [`Testnet`] for inspection.
    pub fn bring_out(self) -> Testnet {
        self.project.compose(&["stop"]);
        for index in self.all() {
            assert_eq!(self.inspect(index, "{{.State.ExitCode}}"), "0", "{}", self.name(index));
        }
        let folder = node::folder();
        let net = folder.path().join(FOLDER);
        std::fs::create_dir(&net).expect("creating a folder");
        self.project.copy_out("create", "/net/network.toml", &net);
        for (name, _) in &self.nodes {
            let place = net.join("dgt_clust").join(name.replace('-', "/dgt"));
            std::fs::create_dir_all(&place).expect("creating a folder");
            self.project.copy_out(name, &format!("{HOME}/."), &place);
        }
        Testnet::read(folder)
    }
}

/// Writes the Compose files of a network into a folder, using free host ports.
pub fn write_project(folder: &Arc<TempDir>, clusters: u16, nodes: u16) {
    let base = free_ports(u64::from(clusters) * u64::from(nodes) * PORTS_PER_NODE);
    let numbers = [clusters, nodes, base].map(|number| number.to_string());
    let [clusters, nodes, base] = numbers.each_ref().map(String::as_str);
    let create =
        ["testnet", "create", "--compose", "--out", FOLDER, "--clusters", clusters, "--nodes", nodes];
    Home::within(folder, FOLDER).dgt([&create[..], &["--port-base", base]].concat()).ok();
}

/// Parses the text of a Compose file. Returns each node's name and a client for the port that the node publishes on
/// `address`.
pub fn nodes(text: &str, address: &str) -> Vec<(String, Client)> {
    let mut found = Vec::new();
    let mut service = "";
    for line in text.lines() {
        let key = line.strip_prefix("  ").and_then(|line| line.strip_suffix(':'));
        service = key.filter(|key| place(key).is_some()).unwrap_or(service);
        let published = line.trim().strip_prefix("- \"${DGT_BIND:-127.0.0.1}:");
        if let Some((port, _)) = published.and_then(|ports| ports.split_once(':')) {
            found.push((service.to_owned(), Client::new(&format!("http://{address}:{port}"))));
        }
    }
    found
}

/// Parses a node's name, such as `c1-2`, into its place.
pub fn place(name: &str) -> Option<ValidatorId> {
    let (cluster, node) = name.strip_prefix('c')?.split_once('-')?;
    let index = |text: &str| text.parse::<u16>().ok()?.checked_sub(1);
    Some(ValidatorId { cluster: index(cluster)?, node: index(node)? })
}
