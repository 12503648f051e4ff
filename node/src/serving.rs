//! Binds and serves the REST interface and the admin port.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result, bail};
use api::{ApiLimits, AuditSink, AuditedPort, Tls};
use tokio::net::TcpListener;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::config::Settings;

/// Maximum number of concurrent connections to the admin port.
const ADMIN_CONNECTIONS: usize = 32;
/// The listen backlog.
const ACCEPT_QUEUE: i32 = 4_096;

pub(crate) fn listen(address: SocketAddr) -> Result<std::net::TcpListener> {
    let listener = std::net::TcpListener::bind(address).with_context(|| format!("listening on {address}"))?;
    // `bind` sets a backlog of 128, and clients that overflow it must wait for a TCP retransmission. Call `listen`
    // again to raise the backlog. The kernel caps it at net.core.somaxconn.
    rustix::net::listen(&listener, ACCEPT_QUEUE)?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// The TLS configuration of each port; `None` for plain HTTP.
pub(crate) struct PortsTls {
    pub(crate) api: Option<Tls>,
    admin: Option<Tls>,
}

pub(crate) fn tls_of(settings: &Settings) -> Result<PortsTls> {
    let Settings { tls_certificate, tls_key, admin_tls_certificate, admin_tls_key, .. } = settings;
    Ok(PortsTls {
        api: load_tls("api", tls_certificate.as_deref(), tls_key.as_deref())?,
        admin: load_tls("admin", admin_tls_certificate.as_deref(), admin_tls_key.as_deref())?,
    })
}

/// Loads a certificate chain and its key. `table` is the section of the settings file that names them.
fn load_tls(table: &str, chain: Option<&Path>, key: Option<&Path>) -> Result<Option<Tls>> {
    let read = |path: &Path| std::fs::read(path).with_context(|| format!("reading {}", path.display()));
    match (chain, key) {
        (None, None) => Ok(None),
        (Some(chain), Some(key)) => {
            let tls = Tls::from_pem(&read(chain)?, &read(key)?);
            tls.map(Some).with_context(|| {
                format!("loading the TLS certificate {} and its key {}", chain.display(), key.display())
            })
        }
        _ => {
            bail!("{table}.tls_certificate and {table}.tls_key must be set together: one of them is missing")
        }
    }
}

/// The listeners and routers of the REST interface and the admin port.
pub(crate) struct Servers {
    pub(crate) api: (TcpListener, axum::Router),
    pub(crate) tls: PortsTls,
    pub(crate) audit: Arc<dyn AuditSink>,
    pub(crate) admin: (TcpListener, axum::Router),
}

/// The signals that stop a node gracefully.
pub(crate) struct StopSignals {
    terminate: Signal,
    interrupt: Signal,
}

impl StopSignals {
    /// Must be called within a tokio runtime.
    pub(crate) fn install() -> std::io::Result<Self> {
        Ok(Self { terminate: signal(SignalKind::terminate())?, interrupt: signal(SignalKind::interrupt())? })
    }
}

impl Servers {
    /// Serves until a stop signal arrives or a fatal fault occurs, then lets requests in progress finish.
    pub(crate) async fn run(
        self,
        limits: &ApiLimits,
        fatal: impl Future<Output = String>,
        signals: StopSignals,
    ) -> Result<()> {
        let StopSignals { mut terminate, mut interrupt } = signals;
        let stop = CancellationToken::new();
        let Self { api: (listener, router), tls, audit, admin: (admin, admin_router) } = self;
        let router = api::audited(router, AuditedPort::Rest, audit.clone());
        let admin_router = api::audited(admin_router, AuditedPort::Admin, audit);
        let admin_limits = ApiLimits { connections: ADMIN_CONNECTIONS, ..ApiLimits::default() };
        let serving = async {
            tokio::try_join!(
                api::serve(listener, router, limits, tls.api, stop.clone().cancelled_owned()),
                api::serve(admin, admin_router, &admin_limits, tls.admin, stop.clone().cancelled_owned()),
            )
            .map(drop)
        };
        tokio::pin!(serving);
        tokio::select! {
            served = &mut serving => return served.context("the REST interface"),
            _ = terminate.recv() => tracing::info!("SIGTERM: stopping"),
            _ = interrupt.recv() => tracing::info!("SIGINT: stopping"),
            reason = fatal => tracing::error!(reason, "stopping after a fault"),
        }
        stop.cancel();
        serving.await.context("the REST interface")
    }
}
