//! Starts and stops a gateway. Signals, the log and the exit are left to the caller, as with a node.

use std::net::{SocketAddr, TcpListener};
use std::sync::{Arc, OnceLock};

use anyhow::{Context as _, Result, bail, ensure};
use api::gateway::TokenLogin;
use api::{ApiLimits, AuditCategory, AuditEvent, AuditSink};
use dgt::Stopper;
use dgt::home::network_file::read_network_text;
use dgt::log::{AuditFiles, AuditLog, LogQueue};
use dgt::tls::PortTls;
use dgt_client::proof::Anchor;
use tokio::sync::mpsc;

use crate::capacity::{Capacity, Lane};
use crate::directory::Directory;
use crate::metrics::Metrics;
use crate::readiness::{NodeStates, Readiness};
use crate::routes::{ProofChecker, Shared, router};
use crate::settings::{NETWORK_FILE, Settings, SettingsFile, check_nodes};

/// The port's name in the log and the metrics.
const PORT: &str = "gateway";
/// Several callers can use all of their slots, and others still get a connection.
const CONNECTIONS: usize = 2_048;
/// Blocking threads beyond those of the lanes, so that checking a token never waits for one.
const SPARE_THREADS: usize = 32;

/// A gateway that has read its files and listens, but does not serve yet.
pub struct Gateway {
    listener: TcpListener,
    tls: Option<PortTls>,
    shared: Arc<Shared>,
    audit: GatewayAudit,
    /// Dropping them writes the last lines.
    _audit_files: Option<AuditFiles>,
    stopper: Stopper,
    stops: mpsc::Receiver<String>,
    /// The panic of a thread, which stops the gateway.
    fault: Arc<OnceLock<String>>,
}

impl Gateway {
    /// This needs no node. `settings` are those of `file`, with the changes that the command line has made. `log` takes
    /// the lines of the audit log, unless that has a folder.
    pub fn open(
        file: SettingsFile,
        settings: &Settings,
        log: Option<LogQueue>,
        checker: ProofChecker,
    ) -> Result<Self> {
        check_nodes(&settings.nodes)?;
        let tls = load_tls(&file, settings)?;
        let anchor = load_anchor(&file, settings)?;
        let open_audit =
            |folder| AuditFiles::open(&file.folder().join(folder), settings.log.audit_files, log.clone());
        let audit_files = settings.log.audit.as_ref().map(open_audit).transpose()?;
        let lines = audit_files.as_ref().map(AuditFiles::lines).or(log);
        let node_states = Arc::new(NodeStates::default());
        let directory = Arc::new(Directory::open(file, settings, Arc::clone(&node_states))?);
        let listener = dgt::listen("listen", settings.address())?;

        let ((stopper, stops), fault) = (Stopper::new(), Arc::new(OnceLock::new()));
        let on_panic = {
            let (stopper, fault) = (stopper.clone(), Arc::clone(&fault));
            move |reason: String| stopper.stop(fault.get_or_init(|| reason))
        };
        directory.watch(on_panic.clone())?;
        let metrics = Metrics::default();
        if let Some(tls) = &tls {
            tls.watch(&metrics.tls, on_panic.clone())?;
        }
        let shared = Arc::new(Shared {
            login: TokenLogin::new(directory.clone()),
            directory,
            accepts_plain_http: settings.plain_http,
            capacity: Capacity::default(),
            readiness: Readiness::watch(settings, &node_states, &metrics, &on_panic)?,
            metrics,
            anchor,
            accept_unvoted: settings.accept_unvoted.as_ref().map(|id| id.0),
            checker,
        });
        let audit = GatewayAudit(AuditLog { node: format!("gateway {}", listener.local_addr()?), lines });
        Ok(Self { listener, tls, shared, audit, _audit_files: audit_files, stopper, stops, fault })
    }

    pub fn address(&self) -> std::io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    pub fn has_tls(&self) -> bool {
        self.tls.is_some()
    }

    pub fn stopper(&self) -> Stopper {
        self.stopper.clone()
    }

    /// Serves until a stop is requested, and then gives the requests in progress a few seconds to finish.
    pub fn serve(mut self) -> Result<()> {
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .max_blocking_threads(Lane::threads() + SPARE_THREADS)
            .enable_all()
            .build()
            .context("starting the runtime")?;
        let stop = async move {
            if let Some(reason) = self.stops.recv().await {
                tracing::info!("{reason}: stopping");
            }
        };
        let served = runtime.block_on(async {
            let listener = tokio::net::TcpListener::from_std(self.listener)?;
            let limits = ApiLimits { connections: CONNECTIONS, ..ApiLimits::default() };
            let (tls, metrics) = (self.tls.map(|tls| tls.served), self.shared.metrics.connections.of(PORT));
            api::serve(listener, router(self.shared, Arc::new(self.audit)), &limits, tls, metrics, stop).await
        });
        // A write may wait for its verdict for a minute. Its caller has no response, and so retries.
        runtime.shutdown_background();
        served.context("serving")?;
        self.fault.get().map_or(Ok(()), |reason| bail!("{reason}"))
    }
}

fn load_tls(file: &SettingsFile, settings: &Settings) -> Result<Option<PortTls>> {
    let [chain, key] =
        [&settings.tls_certificate, &settings.tls_key].map(|path| Some(file.folder().join(path.as_ref()?)));
    ensure!(
        chain.is_some() == key.is_some(),
        "tls_certificate and tls_key must be set together: one of them is missing"
    );
    let address = settings.address();
    ensure!(
        chain.is_some() || settings.plain_http || address.ip().to_canonical().is_loopback(),
        "the gateway would listen on {address} without TLS, so tokens would cross the network unencrypted. Set \
         tls_certificate and tls_key. In a container whose port is published only on loopback, use --plain-http"
    );
    PortTls::load(PORT, chain.as_deref(), key.as_deref())
}

fn load_anchor(file: &SettingsFile, settings: &Settings) -> Result<Anchor> {
    let path = file.folder().join(settings.network.as_deref().unwrap_or(NETWORK_FILE.as_ref()));
    let anchor = Anchor::with_file(&read_network_text(&path)?).with_context(|| path.display().to_string())?;
    ensure!(
        anchor.network_id() == settings.network_id.0,
        "{} defines the network {}, but network_id is {}. Confirm the right id with the members",
        path.display(),
        anchor.network_id(),
        settings.network_id.0
    );
    Ok(anchor)
}

/// A node's audit log, except that writes are always recorded: only the gateway knows which caller had a key sign.
struct GatewayAudit(AuditLog);

impl AuditSink for GatewayAudit {
    fn is_enabled(&self, category: AuditCategory) -> bool {
        category == AuditCategory::Write || self.0.is_enabled(category)
    }

    fn is_full(&self) -> bool {
        self.0.is_full()
    }

    fn record(&self, event: &AuditEvent) {
        self.0.record(event);
    }
}
