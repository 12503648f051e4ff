//! Opens a node's folder, runs the node, and shuts it down gracefully.

use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::{AdminServices, ApiState, ClientDirectory, Metrics, NodeDescription, SeatStatus};
use component::Registry;
use consensus::store::Operator;
use genesis::Genesis;
use ledger::private::PrivateFile;
use ledger::store::FileLock;
use ledger::{Ledger, OpenOptions};
use ledger_types::family::FamilyRegistry;
use ledger_types::{Quorum, Topology};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::sync::{mpsc, watch};

use crate::admin::{self, LiveBackups, OperatorFile, OwnToken};
use crate::budget::Budgets;
use crate::config::Settings;
use crate::containers::Sweeper;
use crate::exposure;
use crate::fault::Fault;
use crate::file_check::FileCheck;
use crate::follower::Follower;
use crate::home::Home;
use crate::home::identity::{Beginning, Identity, Seat};
use crate::home::last_settings::LastSettings;
use crate::home::peers::{endpoint, with_file_addresses};
use crate::home::ports_file::PortsFile;
use crate::home::unfinished_restore::UnfinishedRestore;
use crate::ledger_options;
use crate::log::{AuditFiles, AuditLog, CommandAuditor, ProcessLog};
use crate::login::{self, Clients, sources};
use crate::private::{self, Holder, PrivateService};
use crate::processors::WithProcessors;
use crate::pruning::delete_old_finalizations;
use crate::role::{RoleContext, RoleServices, RunningRole};
use crate::runs::{ChainSource, RunServer};
use crate::serving::{Listeners, Servers, Stopper};
use crate::snapshot;
use crate::sql::SqlService;
use crate::status::{Certificates, log_obstacles};
use crate::thread;
use crate::tls::PortsTls;
use crate::usage::{Accounts, Bookkeeper};
use crate::validator::RunningValidator;

/// How long the shutdown before a restart may take. After that, it is a final one.
const STOP_BEFORE_RESTART: Duration = Duration::from_secs(20);

#[derive(Clone)]
pub(crate) struct NodeSettings {
    pub home: Home,
    /// The network file to use on the first start. If it is `None`, the first start creates a single-node network.
    pub network: Option<PathBuf>,
    /// Recompute state and receipts from the blocks.
    pub rebuild: bool,
    /// What the operator asserts about the votes in the vote store.
    pub operator: Operator,
    /// This node's own settings, as opposed to the network's.
    pub own: Settings,
    pub families: Arc<dyn FamilyRegistry>,
    /// The program that answers queries. Without one, SQL is off.
    pub sql_worker: Option<PathBuf>,
    pub log: ProcessLog,
}

/// A node that is ready to run: its keys and network file are loaded, and its ledger is open.
struct OpenNode {
    home: Home,
    genesis: Genesis,
    /// `None` for a replica.
    seat: Option<Seat>,
    settings: Settings,
    ledger: Ledger,
    listener: std::net::TcpListener,
    tls: PortsTls,
    clients: Option<Clients>,
    own_token: OwnToken,
    admin: std::net::TcpListener,
    component: Option<std::net::TcpListener>,
    beginning: Beginning,
    operator: Operator,
    families: Arc<dyn FamilyRegistry>,
    sql_worker: Option<PathBuf>,
    log: ProcessLog,
    audit: Option<AuditFiles>,
    ports: Arc<PortsFile>,
    // Held while the node runs, so that no other process can use the vote key, even one with a different data folder.
    key_lock: FileLock,
}

/// The information that is reported once the node is up.
pub struct Started<'a> {
    pub home: &'a Home,
    pub genesis: &'a Genesis,
    /// The current committee.
    pub topology: &'a Topology,
    pub seat: &'a SeatStatus,
    pub sources: &'a [ChainSource],
    pub api: SocketAddr,
    pub admin: SocketAddr,
    pub component: Option<SocketAddr>,
    pub processors: &'a Arc<Registry>,
    pub scheme: &'static str,
    pub has_dashboard: bool,
    pub has_login: bool,
    pub height: u64,
    pub beginning: Beginning,
    /// How many more validators must vote before there is a quorum.
    pub shortfall: usize,
    pub is_quorum_heard: bool,
    /// Why the node is not taking part in consensus, or `None` if it is.
    pub refusal: Option<String>,
    pub stopper: Stopper,
}

/// Runs a node until a request to stop or a fatal fault, then shuts it down gracefully. Calls `started` once the API is
/// listening, and `failing` as soon as a shutdown that follows a fault is known to be final.
///
/// A node that a full disk has stopped is shut down once there is room, and opened again from its files. Nothing in
/// memory outlives the failed write, so for consensus this is an ordinary crash and restart.
pub(crate) fn run_node(
    mut settings: NodeSettings,
    started: impl FnOnce(&Started<'_>) -> Result<()>,
    mut failing: impl FnOnce() + Send,
) -> Result<()> {
    let (stopper, mut stops) = Stopper::new();
    let mut started = Some(started);
    let mut opened = OpenNode::open(settings.clone(), None)?;
    // These apply to one start only. Above all, the operator has not vouched for a later vote store.
    (settings.network, settings.rebuild, settings.operator) = (None, false, Operator::Silent);
    loop {
        let (mut node, service) = opened.start()?;
        let fault = node.fault.clone();
        let report_once = |report: &Started<'_>| started.take().map_or(Ok(()), |started| started(report));
        let serving = || node.serve(service, stopper.clone(), &mut stops, report_once);
        let served = catch_unwind(AssertUnwindSafe(serving)).unwrap_or_else(|panic| {
            fault.set_fatal(format!("the main thread panicked: {}", thread::message(&*panic)));
            Ok(None)
        });
        let listeners = match served {
            Ok(Some(listeners)) if !fault.is_fatal() => listeners,
            served => {
                if fault.get().is_some() {
                    failing();
                }
                let stopped = node.stop();
                return served.and(stopped);
            }
        };
        let mut stopped = Ok(());
        let (listeners, uncalled) =
            thread::with_deadline(STOP_BEFORE_RESTART, (listeners, failing), abandon_restart, || {
                stopped = node.stop();
            })
            .context("stopping after a full disk")?;
        failing = uncalled;
        // `stopped` has the fault of the full disk, or a worse one from the last sync.
        if fault.is_fatal() {
            return stopped;
        }
        if let Ok(reason) = stops.try_recv() {
            tracing::info!("{reason}: stopping");
            return stopped;
        }
        opened = OpenNode::open(settings.clone(), Some(listeners)).context("restarting after a full disk")?;
    }
}

/// Joining a thread may hang after a fault. Clients must not wait at the kept ports meanwhile.
fn abandon_restart((listeners, failing): (Listeners, impl FnOnce())) {
    drop(listeners);
    failing();
    tracing::error!(
        "shutdown is taking more than {} s, so the node will not restart",
        STOP_BEFORE_RESTART.as_secs()
    );
}

impl OpenNode {
    /// Opens a node's folder. A first start without a network file creates keys and a single-node network.
    /// `kept` has the ports if this process has run the node before.
    fn open(settings: NodeSettings, kept: Option<Listeners>) -> Result<Self> {
        let home = settings.home;
        home.check_access()?;
        // A node runs without some of its files, such as the private store and the SQL file.
        if let Some((path, ownership)) = home.ownership().and_then(|it| Some((it.first_unusable()?, it))) {
            tracing::warn!("{} belongs to another user: {}", path.display(), ownership.fix());
        }
        private::check_settings(&settings.own)?;
        // A restart after a full disk has the same settings, and must not fail for a token that has appeared since.
        if kept.is_none() {
            exposure::check(&home, &settings.own)?;
        }
        // `Identity::read` writes nothing, so a refused start leaves no new files behind.
        let identity = Identity::read(&home, &settings.own, settings.network.as_deref(), settings.operator)?;
        UnfinishedRestore::check_start(&home, settings.operator)?;
        home.create()?;
        let key_lock = FileLock::take(&home.vote_lock())?;
        home.keep_from_others();
        let tls = PortsTls::load(&settings.own)?;
        let exposures = [login::exposure(&home, &settings.own)?, admin::exposure(&home, &settings.own)?];
        for warning in exposures.into_iter().flatten() {
            tracing::warn!("{warning}");
        }
        if settings.own.query.enabled && settings.sql_worker.is_none() {
            tracing::warn!("SQL is off: the program that embeds this node has not configured a SQL worker");
        }
        let open_audit = |folder| {
            AuditFiles::open(&home.path().join(folder), settings.own.audit_files, settings.log.lines.clone())
        };
        let audit = settings.own.log.audit.as_deref().map(open_audit).transpose()?;
        // Bind before opening the ledger, which can be slow, so that a port conflict is reported immediately.
        let Listeners { own_token, api: listener, admin, component } = match kept {
            Some(listeners) => listeners,
            None => Listeners::bind(&home, &settings.own)?,
        };
        identity.settle(&home)?;
        LastSettings::record(&home, &settings.own)?;
        sources::forget_login(&home);
        let clients = Clients::open(&home, &settings.own, &listener)?;
        own_token.save(&admin, tls.admin.is_some());
        let ports = Arc::new(tls.publish(&home, listener.local_addr()?, admin.local_addr()?));
        let beginning = identity.beginning();
        let Identity { genesis, seat, .. } = identity;
        let ledger = Ledger::open(&OpenOptions {
            map_bytes: settings.own.map_gib << 30,
            file_bytes: (settings.own.file_mib as u64) << 20,
            check_bytes: settings.own.check_bytes(),
            rebuild: settings.rebuild,
            registry: settings.families.clone(),
            ..ledger_options(&home.data(), &genesis)
        })?;
        // They only take room. A damaged vote store or a full disk is reported by those who need the file.
        if let Err(error) = delete_old_finalizations(&ledger) {
            tracing::warn!(%error, "cannot delete the stored finalizations of blocks that were already pruned");
        }
        Ok(Self {
            home,
            settings: with_file_addresses(&settings.own, &genesis.file),
            genesis,
            seat,
            ledger,
            listener,
            admin,
            component,
            tls,
            clients,
            own_token,
            beginning,
            operator: settings.operator,
            families: settings.families,
            sql_worker: settings.sql_worker,
            log: settings.log,
            audit,
            ports,
            key_lock,
        })
    }

    /// Starts the threads of a validator or a replica.
    fn start(self) -> Result<(RunningNode, Service)> {
        let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
        let entered = runtime.enter();
        let ledger = Arc::new(self.ledger);
        let listener = TcpListener::from_std(self.listener)?;
        let admin = TcpListener::from_std(self.admin)?;
        let component = self.component.map(TcpListener::from_std).transpose()?;
        let epochs = ledger.reader().epochs(self.genesis.topology.clone())?;
        let metrics = Arc::new(Metrics::default());
        let (head_sender, head) = watch::channel(ledger.head().height);
        let fault = Arc::new(Fault::none());
        let usage = Accounts::open(&self.home.data(), &ledger);
        let budgets = Arc::new(Budgets::new(ledger.reader(), usage.payers().clone()));
        usage.attach(budgets.clone());
        let context = RoleContext {
            ledger: ledger.clone(),
            epochs: epochs.clone(),
            lineage: self.genesis.lineage.clone(),
            head: head_sender,
            pipeline: metrics.pipeline(),
            usage: usage.clone(),
            budgets,
            fault: fault.clone(),
            checkpoint: self
                .settings
                .checkpoint
                .map(|it| it.above(&ledger.reader(), &self.genesis.lineage))
                .transpose()?
                .flatten(),
            processors: Arc::default(),
            credentials: sources::credentials(&self.home, &self.settings),
        };
        let processors = context.processors.clone();
        let bookkeeper = Bookkeeper::start(usage.clone(), ledger.clone())?;
        let (role, RoleServices { intake, status, fresh }) = match self.seat {
            Some(seat) => boxed(RunningValidator::start(
                context.clone(),
                seat.net_key,
                &self.home,
                &self.settings,
                self.operator,
                self.beginning,
            )?),
            None => boxed(Follower::start(context.clone(), &self.settings.follow, None)?),
        };
        let on_panic = {
            let fault = fault.clone();
            move |reason| fault.set_fatal(reason)
        };
        self.tls.watch(&metrics, &self.ports, on_panic.clone())?;
        if let Some(clients) = &self.clients {
            clients.watch(&metrics, on_panic.clone())?;
        }
        thread::spawn_task("obstacles", log_obstacles(status.clone()), on_panic.clone());
        let private_file = Arc::new(PrivateFile::in_folder(&self.home.data()));
        let own = (&self.home, &self.settings, &self.genesis);
        let private =
            PrivateService::start(private_file.clone(), own, &context, status.clone(), role.links())?;
        let holder = private.as_ref().map(|it| it.holder.clone());
        let registry = component.is_some().then(|| processors.clone());
        let status = Arc::new(WithProcessors { role: status, reader: ledger.reader(), registry });
        let start_sql = |program| {
            SqlService::start(
                self.settings.query,
                program,
                &self.home.data(),
                ledger.reader(),
                head.clone(),
                holder.clone(),
            )
        };
        let sql = self.sql_worker.filter(|_| self.settings.query.enabled).map(start_sql).transpose()?;
        let origin = self.genesis.lineage.origin();
        let state = ApiState {
            reader: ledger.reader(),
            families: self.families.clone(),
            intake,
            fresh,
            head,
            finality: Arc::new(Certificates(ledger.clone())),
            runs: Arc::new(RunServer::start(ledger.clone(), on_panic.clone())?),
            snapshots: snapshot::serve::start(
                self.settings.serve_snapshots,
                &self.home.data(),
                ledger.clone(),
                origin,
                on_panic,
            )?,
            status,
            usage,
            metrics,
            sql: sql.map(|sql| Arc::new(sql) as _),
            private: private.map(|private| Arc::new(private) as _),
            scratch: self.home.data(),
            description: Arc::new(NodeDescription {
                endpoint: endpoint(&self.settings, listener.local_addr()?),
                lineage: self.genesis.lineage.clone(),
                network_file: self.genesis.file.without_addresses().to_toml(),
                founders: (self.genesis.file.members().iter())
                    .map(|founder| (founder.admin_key, founder.name.clone()))
                    .collect(),
                epochs,
                families: self.families.describe_all(),
            }),
        };
        drop(entered);
        let log = ProcessLog {
            lines: self.audit.as_ref().map(AuditFiles::lines).or(self.log.lines),
            levels: self.log.levels,
        };
        let node = RunningNode {
            runtime,
            check: None,
            role,
            bookkeeper,
            fault,
            ledger,
            audit: self.audit,
            ports: self.ports,
            key_lock: self.key_lock,
        };
        let service = Service {
            home: self.home,
            genesis: self.genesis,
            beginning: self.beginning,
            settings: self.settings,
            listener,
            tls: self.tls,
            clients: self.clients.map(|clients| Arc::new(clients) as _),
            own_token: self.own_token,
            admin,
            component,
            processors,
            private_file,
            holder,
            state,
            log,
        };
        Ok((node, service))
    }
}

fn boxed(
    (role, services): (impl RunningRole + 'static, RoleServices),
) -> (Box<dyn RunningRole>, RoleServices) {
    (Box::new(role), services)
}

/// Everything that a running node needs to serve its ports.
struct Service {
    home: Home,
    genesis: Genesis,
    beginning: Beginning,
    settings: Settings,
    listener: TcpListener,
    tls: PortsTls,
    clients: Option<Arc<dyn ClientDirectory>>,
    own_token: OwnToken,
    admin: TcpListener,
    component: Option<TcpListener>,
    processors: Arc<Registry>,
    private_file: Arc<PrivateFile>,
    holder: Option<Arc<Holder>>,
    state: ApiState,
    /// Its lines are those of the audit files, if there are any.
    log: ProcessLog,
}

/// A started node. Only [`Self::stop`] stops its threads in the right order.
struct RunningNode {
    runtime: Runtime,
    check: Option<FileCheck>,
    role: Box<dyn RunningRole>,
    bookkeeper: Bookkeeper,
    fault: Arc<Fault>,
    ledger: Arc<Ledger>,
    audit: Option<AuditFiles>,
    ports: Arc<PortsFile>,
    key_lock: FileLock,
}

impl RunningNode {
    /// Waits for recovery to finish, then serves requests until a stop is requested, a fatal fault occurs, or a full disk
    /// has room again. In the last case, it returns the ports for the restart.
    fn serve(
        &mut self,
        service: Service,
        stopper: Stopper,
        stops: &mut mpsc::Receiver<String>,
        started: impl FnOnce(&Started<'_>) -> Result<()>,
    ) -> Result<Option<Listeners>> {
        // The links to peers are already up during recovery, because a block whose stored record is damaged must be
        // fetched from a peer.
        self.runtime.block_on(self.recovered(service.state.head.clone()))?;
        let check_bytes = service.settings.check_bytes();
        self.check = Some(FileCheck::start(self.ledger.clone(), check_bytes, self.fault.clone())?);
        let _sweeper = service.settings.sweep.then(|| self.start_sweeper(&service)).transpose()?;
        let admin = service.admin.local_addr()?;
        tracing::info!(address = %admin, "admin port");
        let component = service.component.as_ref().map(TcpListener::local_addr).transpose()?;
        if let Some(address) = component {
            tracing::info!(%address, "component port");
        }
        let status = service.state.status.status();
        started(&Started {
            home: &service.home,
            genesis: &service.genesis,
            topology: &service.state.description.epochs.current().topology,
            seat: &status.seat,
            sources: &service.settings.follow,
            api: service.listener.local_addr()?,
            admin,
            component,
            processors: &service.processors,
            scheme: if service.tls.api.is_some() { "https" } else { "http" },
            has_login: service.settings.login,
            has_dashboard: service.settings.limits.dashboard,
            height: self.ledger.head().height,
            beginning: service.beginning,
            shortfall: Quorum::of(&service.state.description.epochs.current().topology)
                .shortfall(status.voting_peers().chain(status.seat.place)),
            is_quorum_heard: status.is_quorum_heard,
            refusal: status.fault().map(str::to_owned),
            stopper,
        })?;
        let limits = &service.settings.limits;
        let place = status.seat.place.map(|place| place.to_string());
        let node = place.unwrap_or_else(|| service.state.description.endpoint.clone());
        let audit = Arc::new(AuditLog { node, lines: service.log.lines });
        let fault = self.fault.clone();
        let _auditor =
            CommandAuditor::start(service.home.keys(), audit.clone(), move |reason| fault.set_fatal(reason))?;
        let data = service.home.data();
        let listeners = Listeners::duplicate(
            service.own_token,
            &service.listener,
            &service.admin,
            service.component.as_ref(),
        )?;
        let services = AdminServices {
            levels: service.log.levels,
            own_token: listeners.own_token.downgrade(),
            address: admin.ip(),
            operators: Arc::new(OperatorFile::of(&service.home)),
            backups: Arc::new(LiveBackups::new(
                service.home,
                self.ledger.clone(),
                service.private_file,
                service.holder,
                service.genesis.lineage,
                service.state.metrics.clone(),
            )),
        };
        let mut rest = api::router(service.state.clone(), limits.clone(), service.clients);
        if let Some(names) = exposure::accepted_hosts(&service.settings) {
            rest = api::restrict_hosts(rest, names);
        }
        let servers = Servers {
            audit,
            metrics: service.state.metrics.clone(),
            admin: (service.admin, api::admin_router(service.state.clone(), services)),
            component: service.component.map(|port| (port, service.state, service.processors)),
            api: (service.listener, rest),
            tls: service.tls,
        };
        let mut kept = None;
        // This future owns the duplicates, so any other stop voids the own token and closes the ports at once.
        let fault = async {
            let room = async { self.fault.full_disk().await.wait_for_room(&data).await };
            tokio::select! {
                reason = self.fault.fatal() => return reason,
                () = room => {}
            }
            kept = Some(listeners);
            "the disk has room again, so the node restarts".to_owned()
        };
        self.runtime.block_on(servers.run(limits, fault, stops))?;
        Ok(kept)
    }

    fn start_sweeper(&self, service: &Service) -> Result<Sweeper> {
        let runtime = self.runtime.handle().clone();
        let fault = self.fault.clone();
        Sweeper::start(&service.home, service.state.clone(), runtime, move |reason| fault.set_fatal(reason))
    }

    /// Waits until every block that was final before the restart is committed, or until a fault occurs.
    async fn recovered(&self, mut head: watch::Receiver<u64>) -> Result<()> {
        tokio::select! {
            _ = head.wait_for(|height| *height >= self.role.recovered_height()) => Ok(()),
            reason = self.fault.any() => Err(anyhow::anyhow!(reason)),
        }
    }

    /// Closes the links, ends all requests, stops voting, syncs and closes the files, and removes the lock files.
    ///
    /// # Errors
    /// Returns the fault that stopped the node, if any.
    fn stop(self) -> Result<()> {
        let Self { runtime, check, role, bookkeeper, fault, ledger, audit, ports, key_lock } = self;
        role.disconnect();
        // Dropping the runtime ends all requests. They may still be reading the ledger, so they must end before the
        // ledger is closed.
        drop(runtime);
        if let Some(check) = check {
            check.stop();
        }
        let fault = fault.get();
        ledger.stop_waiting();
        drop(role);
        // After the role, so that its last blocks are saved.
        drop(bookkeeper);
        drop(ledger);
        drop(ports);
        // Release the lock last, because another process can vote with this key as soon as the lock is free.
        drop(key_lock);
        drop(audit);
        fault.map_or(Ok(()), |fault| Err(anyhow::anyhow!(fault)))
    }
}
