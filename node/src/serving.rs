//! Binds and serves the REST interface, the admin port and the component port.

use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::service::ClientService;
use api::{ApiLimits, ApiState, AuditSink, AuditedPort, Metrics};
use component::Registry;
use futures_util::FutureExt as _;
use futures_util::future::OptionFuture;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::admin::OwnToken;
use crate::config::Settings;
use crate::home::Home;
use crate::tls::PortsTls;

/// Maximum number of concurrent connections to the admin port.
const ADMIN_CONNECTIONS: usize = 32;
/// How long an operator's command may wait for its answer. A backup is cancelled when its connection is closed.
const ADMIN_WAIT: Duration = Duration::from_secs(7 * 24 * 3_600);
/// The listen backlog.
const ACCEPT_QUEUE: i32 = 4_096;

pub fn listen(setting: &str, address: SocketAddr) -> Result<std::net::TcpListener> {
    let listener =
        std::net::TcpListener::bind(address).with_context(|| format!("{setting}: listening on {address}"))?;
    // `bind` sets a backlog of 128, and clients that overflow it must wait for a TCP retransmission. Call `listen`
    // again to raise the backlog. The kernel caps it at net.core.somaxconn.
    rustix::net::listen(&listener, ACCEPT_QUEUE)?;
    listener.set_nonblocking(true)?;
    Ok(listener)
}

/// The bound ports of a node.
pub(crate) struct Listeners {
    /// The first field, so that the token is void before another program can take the admin port.
    pub(crate) own_token: OwnToken,
    pub(crate) api: std::net::TcpListener,
    pub(crate) admin: std::net::TcpListener,
    pub(crate) component: Option<std::net::TcpListener>,
}

impl Listeners {
    pub(crate) fn bind(home: &Home, settings: &Settings) -> Result<Self> {
        Ok(Self {
            own_token: OwnToken::new(home)?,
            api: listen("api.address", settings.api)?,
            admin: listen("admin.address", settings.admin)?,
            component: settings.component.map(|address| listen("component.address", address)).transpose()?,
        })
    }

    /// Keeps the ports bound after their servers have stopped. New connections wait in the listen backlog.
    pub(crate) fn duplicate(
        own_token: OwnToken,
        api: &TcpListener,
        admin: &TcpListener,
        component: Option<&TcpListener>,
    ) -> std::io::Result<Self> {
        let duplicate =
            |port: &TcpListener| port.as_fd().try_clone_to_owned().map(std::net::TcpListener::from);
        Ok(Self {
            own_token,
            api: duplicate(api)?,
            admin: duplicate(admin)?,
            component: component.map(duplicate).transpose()?,
        })
    }
}

/// The listeners of the ports, and what each serves.
pub(crate) struct Servers {
    pub(crate) api: (TcpListener, axum::Router),
    pub(crate) tls: PortsTls,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) audit: Arc<dyn AuditSink>,
    pub(crate) admin: (TcpListener, axum::Router),
    pub(crate) component: Option<(TcpListener, ApiState, Arc<Registry>)>,
}

/// Asks a node to stop, from any thread. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Stopper(mpsc::Sender<String>);

impl Stopper {
    /// Also returns the receiver of the reasons.
    #[doc(hidden)]
    pub fn new() -> (Self, mpsc::Receiver<String>) {
        let (sender, reasons) = mpsc::channel(1);
        (Self(sender), reasons)
    }

    /// Asks for a graceful stop, and returns at once. The node logs the reason. Further requests have no effect.
    pub fn stop(&self, reason: &str) {
        let _ = self.0.try_send(reason.to_owned());
    }
}

impl Servers {
    /// Serves until a stop is requested or `fault` returns a reason to stop, then lets requests in progress finish.
    pub(crate) async fn run(
        self,
        limits: &ApiLimits,
        fault: impl Future<Output = String>,
        stops: &mut mpsc::Receiver<String>,
    ) -> Result<()> {
        let stop = CancellationToken::new();
        let Self { api: (listener, router), tls, metrics, audit, admin: (admin, admin_router), component } =
            self;
        let component = component.map(|(listener, state, processors)| {
            let clients = ClientService::new(state, limits.clone(), audit.clone());
            component::serve(listener, clients, processors, stop.clone().cancelled_owned())
        });
        let router = api::audited(router, AuditedPort::Rest, audit.clone());
        let admin_router = api::audited(admin_router, AuditedPort::Admin, audit);
        let admin_limits =
            ApiLimits { connections: ADMIN_CONNECTIONS, wait_max: ADMIN_WAIT, ..ApiLimits::default() };
        let [api_tls, admin_tls] = [tls.api, tls.admin].map(|port| port.map(|port| port.served));
        let [api_metrics, admin_metrics] = ["api", "admin"].map(|port| metrics.connections.of(port));
        let serving = async {
            tokio::try_join!(
                api::serve(listener, router, limits, api_tls, api_metrics, stop.clone().cancelled_owned()),
                api::serve(
                    admin,
                    admin_router,
                    &admin_limits,
                    admin_tls,
                    admin_metrics,
                    stop.clone().cancelled_owned()
                ),
                OptionFuture::from(component).map(Ok),
            )
            .map(drop)
        };
        tokio::pin!(serving);
        tokio::select! {
            served = &mut serving => return served.context("the REST interface"),
            Some(reason) = stops.recv() => tracing::info!("{reason}: stopping"),
            reason = fault => tracing::error!(reason, "stopping after a fault"),
        }
        stop.cancel();
        serving.await.context("the REST interface")
    }
}
