//! The builder that starts a node, and the handle of a running one.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, mpsc};
use std::thread::JoinHandle;

use anyhow::{Context as _, Result, bail, ensure};
use component::Registry;
use consensus::store::Operator;
use ledger_types::family::TransactionFamily;

use crate::config::{Flag, Settings, resolve};
use crate::families::Families;
use crate::home::Home;
use crate::home::declared_start::DeclaredStart;
use crate::log::ProcessLog;
use crate::reason::reason;
use crate::serving::Stopper;
use crate::thread;
use crate::wiring::{NodeSettings, Started, run_node};

/// Describes a node before it starts. [`Node::builder`] makes one.
#[must_use]
pub struct NodeBuilder {
    home: PathBuf,
    /// `None` reads the folder's settings file, and applies `changes`.
    settings: Option<Settings>,
    changes: Vec<Flag>,
    network: Option<PathBuf>,
    families: Vec<Box<dyn TransactionFamily>>,
    sql_worker: Option<PathBuf>,
    rebuild: bool,
    operator: Operator,
    log: ProcessLog,
    on_failure: Box<dyn FnOnce() + Send>,
}

impl NodeBuilder {
    /// Overrides a setting, as `dgt start --set KEY=VALUE` does. The others come from `etc/dgt.toml` in the node's
    /// folder, or have their defaults. `DGT_` variables are not read.
    pub fn set(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.changes.push(Flag { flag: "NodeBuilder::set", key: key.into(), value: value.into() });
        self
    }

    /// The network file to use at the first start. Without one, the first start creates a single-node network.
    pub fn network_file(self, file: impl Into<PathBuf>) -> Self {
        Self { network: Some(file.into()), ..self }
    }

    /// Adds a transaction family. Every node of the network must have the same families, with the same behaviour.
    ///
    /// The family can write only to its namespaces. The start fails if its name or a namespace is that of a built-in
    /// family.
    pub fn family(mut self, family: impl TransactionFamily + 'static) -> Self {
        self.families.push(Box::new(family));
        self
    }

    /// Turns SQL on. Queries run in child processes, and `program` is the path of a `dgt` of this library's version.
    pub fn sql_worker(self, program: impl Into<PathBuf>) -> Self {
        Self { sql_worker: Some(program.into()), ..self }
    }

    /// Whether to rebuild state and receipts from the blocks, as `dgt start --rebuild` does.
    pub fn rebuild(self, rebuild: bool) -> Self {
        Self { rebuild, ..self }
    }

    /// What the operator declares about the vote store, as with `dgt start --restored` or `--trust-vote-store`.
    pub fn operator(self, operator: Operator) -> Self {
        Self { operator, ..self }
    }

    /// Calls `hook` when the node begins to stop after a fault. One of its threads may hang then, and only the end of
    /// the process frees the folder, so this is the place to set a deadline. The hook must not block. A restart after a
    /// full disk calls it only if its shutdown takes too long, and is then abandoned.
    pub fn on_failure(self, hook: impl FnOnce() + Send + 'static) -> Self {
        Self { on_failure: Box::new(hook), ..self }
    }

    /// Replaces the settings file and all calls of [`Self::set`].
    #[doc(hidden)]
    pub fn settings(self, settings: Settings) -> Self {
        Self { settings: Some(settings), ..self }
    }

    #[doc(hidden)]
    pub fn log(self, log: ProcessLog) -> Self {
        Self { log, ..self }
    }

    /// Starts the node on threads of its own. Blocks until the ledger is recovered and the ports accept requests.
    ///
    /// # Errors
    /// If a setting or a family is invalid, the folder or a port is in use, or the files cannot be trusted. Also if a
    /// port listens beyond loopback without `api.login` or `component.exposed`, or if the folder is on a network file
    /// system without `store.network_file_system`.
    pub fn start(self) -> Result<Node> {
        let (report, reported) = mpsc::channel();
        let started = move |started: &Started<'_>| {
            let Started { api, admin, component, scheme, .. } = *started;
            let (processors, stopper) = (started.processors.clone(), started.stopper.clone());
            let node = Node { api, admin, component, processors, scheme, stopper, thread: None };
            report.send(node).ok().context("nobody waits for the node")
        };
        let thread =
            thread::spawn_for_result("node", move || self.run(started)).context("starting a thread")?;
        let Ok(mut node) = reported.recv() else {
            thread::join(thread)?;
            bail!("the node stopped before it was up");
        };
        node.thread = Some(thread);
        Ok(node)
    }

    /// Runs the node on this thread until it has stopped. Calls `started` before the first request is answered.
    #[doc(hidden)]
    pub fn run(self, started: impl FnOnce(&Started<'_>) -> Result<()>) -> Result<()> {
        let Self {
            home,
            settings,
            changes,
            network,
            families,
            sql_worker,
            rebuild,
            operator,
            log,
            on_failure,
        } = self;
        contracts::check_stack()?;
        let home = Home::new(&home)?;
        let own = match settings {
            Some(settings) => settings,
            None => resolve(home.existing_settings_file().as_deref(), [], changes)?.settings,
        };
        ensure!(
            own.follow.is_empty() || operator == Operator::Silent,
            "a replica has no votes to restore or trust, so --restored and --trust-vote-store do not apply. To make \
             this node a validator, remove --follow or network.follow"
        );
        let declared =
            if own.follow.is_empty() { DeclaredStart::read(&home)? } else { DeclaredStart::Nothing };
        if declared == DeclaredStart::Void {
            tracing::warn!(
                "ignoring `dgt next-start --trust-vote-store`, because the node's files were changed or copied after \
                 that command was run"
            );
        }
        let operator = if operator == Operator::Silent { declared.operator() } else { operator };
        let families = Arc::new(Families::with(families)?);
        let settings = NodeSettings { home, network, rebuild, operator, own, families, sql_worker, log };
        // By then the vote store has recorded the consequences. A start that fails earlier does not count.
        let started = |report: &Started<'_>| {
            if declared != DeclaredStart::Nothing {
                DeclaredStart::remove(report.home)?;
            }
            started(report)
        };
        run_node(settings, started, on_failure)
    }
}

/// A running validator or replica. Dropping it stops the node, as [`Self::stop`] does.
#[derive(Debug)]
#[must_use = "dropping a node stops it"]
pub struct Node {
    api: SocketAddr,
    admin: SocketAddr,
    component: Option<SocketAddr>,
    processors: Arc<Registry>,
    scheme: &'static str,
    stopper: Stopper,
    /// `None` once it is joined.
    thread: Option<JoinHandle<Result<()>>>,
}

impl Node {
    /// Describes the node whose folder is `home`. The first start creates the folder and the keys.
    pub fn builder(home: impl Into<PathBuf>) -> NodeBuilder {
        NodeBuilder {
            home: home.into(),
            settings: None,
            changes: Vec::new(),
            network: None,
            families: Vec::new(),
            sql_worker: None,
            rebuild: false,
            operator: Operator::Silent,
            log: ProcessLog::default(),
            on_failure: Box::new(|| {}),
        }
    }

    /// The address of the REST interface. If `api.address` has port 0, this has the port that the system chose.
    pub fn api_address(&self) -> SocketAddr {
        self.api
    }

    /// The address of the admin port.
    pub fn admin_address(&self) -> SocketAddr {
        self.admin
    }

    /// The address of the port for transaction processors and ZeroMQ clients, if `component.address` opens it.
    pub fn component_address(&self) -> Option<SocketAddr> {
        self.component
    }

    #[doc(hidden)]
    pub fn processors(&self) -> &Arc<Registry> {
        &self.processors
    }

    /// The URL of the REST interface, such as `http://127.0.0.1:8108`.
    pub fn url(&self) -> String {
        format!("{}://{}", self.scheme, self.api)
    }

    /// Lets another thread ask for a stop while this one is in [`Self::wait`].
    pub fn stopper(&self) -> Stopper {
        self.stopper.clone()
    }

    /// Blocks until the node has stopped, at the request of a [`Stopper`] or after a fatal fault.
    ///
    /// # Errors
    /// The fault, if the node had one.
    pub fn wait(mut self) -> Result<()> {
        self.thread.take().map_or(Ok(()), thread::join)
    }

    /// Lets requests in progress finish, stops voting, and closes the files. The folder can then be used again.
    ///
    /// # Errors
    /// The fault, if the node had one.
    pub fn stop(mut self) -> Result<()> {
        self.end()
    }

    fn end(&mut self) -> Result<()> {
        self.stopper.stop("requested by the program");
        self.thread.take().map_or(Ok(()), thread::join)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        if let Err(error) = self.end() {
            tracing::error!(reason = reason(&error), "the node stopped with an error");
        }
    }
}
