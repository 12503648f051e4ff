//! Accepts and serves connections, enforcing the connection limit and timeouts.

use std::convert::Infallible;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::ConnectInfo;
use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, Request, StatusCode};
use axum::middleware::from_fn;
use axum::serve::Listener;
use axum::{Extension, Router};
use futures_util::FutureExt as _;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::TokioIo;
use hyper_util::service::TowerToHyperService;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::coop::unconstrained;
use tokio::time::timeout;

use super::caching;
use super::closing::Closing;
use super::event_source::keep_reconnecting;
use super::guarded::GuardedBody;
use super::limits::ApiLimits;
use super::places::{Place, Places, PortMetrics};
use super::socket::{ClientSocket, RequestCounter};
use super::tls::{OverTls, Tls};

/// The size of a connection's buffer. It has room for the headers plus the longest request line that the parser accepts
/// (64 KiB).
const BUFFER_BYTES: usize = 128 * 1024;
/// How long a connection is safe from eviction after an answer. A client with more to ask has asked by then, so its
/// request does not cross the node's closing of the connection.
const REST_GRACE: Duration = Duration::from_secs(1);

/// Serves requests until `shutdown` completes. Then closes subscriptions, and waits up to [`ApiLimits::shutdown_grace`]
/// for requests in progress to finish. If `tls` is set, only TLS connections are served.
pub async fn serve(
    listener: TcpListener,
    router: Router,
    limits: &ApiLimits,
    tls: Option<Tls>,
    metrics: PortMetrics,
    shutdown: impl Future<Output = ()> + Send + 'static,
) -> io::Result<()> {
    tracing::debug!(address = %listener.local_addr()?, "serving");
    let (close, closing) = Closing::new();
    let router = router.layer(Extension(closing.clone()));
    let router = if tls.is_some() { router.layer(Extension(OverTls)) } else { router };
    let router = router.layer(from_fn(keep_reconnecting)).layer(from_fn(caching::label));
    let start = |stream, client, place: Place| {
        let turns = RequestCounter::new(Arc::clone(place.occupant()));
        let socket = ClientSocket::new(stream, turns.clone(), limits, closing.clone(), place);
        let (router, closing) = (router.clone(), closing.clone());
        let patience = limits.header_timeout;
        match tls.clone() {
            None => tokio::spawn(converse(socket, client, router, turns, closing)),
            Some(tls) => tokio::spawn(converse_over(tls, socket, client, patience, router, turns, closing)),
        };
    };
    let places = Places::new(limits.connections, REST_GRACE, metrics);
    accept_connections(listener, places, limits, shutdown, close, start).await;
    Ok(())
}

/// Passes connections to `start`, each with a place that it must keep until it ends. Once `shutdown` completes, begins
/// the [`Closing`] that belongs to `close`, and waits up to [`ApiLimits::shutdown_grace`] for the connections to end.
pub async fn accept_connections(
    mut listener: TcpListener,
    places: Arc<Places>,
    limits: &ApiLimits,
    shutdown: impl Future<Output = ()>,
    close: watch::Sender<bool>,
    mut start: impl FnMut(TcpStream, SocketAddr, Place),
) {
    let accepting = async {
        loop {
            // Accepting comes first, because nobody should give way unless a connection waits.
            let (stream, client) = match unconstrained(TcpListener::accept(&listener)).now_or_never() {
                Some(Ok(queued)) => queued,
                _ => {
                    places.end_crowding();
                    Listener::accept(&mut listener).await
                }
            };
            if let Err(error) = stream.set_nodelay(true) {
                tracing::debug!(%error, "cannot set TCP_NODELAY: responses may be delayed");
            }
            let place = places.take(client).await;
            start(stream, client, place);
        }
    };
    tokio::select! {
        () = shutdown => {}
        () = accepting => {}
    }
    drop(listener);
    close.send_replace(true);
    // This covers WebSockets too, because a connection keeps its place when it is upgraded.
    if timeout(limits.shutdown_grace, places.emptied()).await.is_err() {
        tracing::info!("shutting down: dropping the requests that are still in progress");
    }
}

/// Serves a connection over TLS. The handshake has the same timeout as a request header.
async fn converse_over(
    tls: Tls,
    socket: ClientSocket,
    client: SocketAddr,
    patience: Duration,
    router: Router,
    turns: RequestCounter,
    closing: Closing,
) {
    match timeout(patience, tls.acceptor().accept(socket)).await {
        Ok(Ok(stream)) => converse(stream, client, router, turns, closing).await,
        Ok(Err(error)) => tracing::debug!(%error, "TLS handshake failed"),
        Err(_elapsed) => tracing::debug!("TLS handshake timed out"),
    }
}

/// Serves the requests of one connection, one after the other.
async fn converse<S>(
    stream: S,
    client: SocketAddr,
    router: Router,
    turns: RequestCounter,
    mut closing: Closing,
) where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let router = TowerToHyperService::new(router);
    let answer = service_fn(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(ConnectInfo(client));
        request.extensions_mut().insert(turns.clone());
        let (turn, occupant) = (turns.begin(), Arc::clone(turns.occupant()));
        request.extensions_mut().insert(Arc::clone(&occupant));
        let answering = router.call(request);
        async move {
            let mut response = answering.await?;
            if response.status() == StatusCode::SWITCHING_PROTOCOLS {
                turn.never_ends();
                return Ok::<_, Infallible>(response);
            }
            if occupant.ends_turn() {
                response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
            }
            Ok(response.map(|body| Body::new(GuardedBody::new(body, turn))))
        }
    });
    let connection = http1::Builder::new()
        // Disable hyper's timeout. `ClientSocket` enforces all timeouts, including the idle timeout between requests.
        .header_read_timeout(None)
        .max_buf_size(BUFFER_BYTES)
        .serve_connection(TokioIo::new(stream), answer)
        .with_upgrades();
    tokio::pin!(connection);
    let result = tokio::select! {
        result = connection.as_mut() => result,
        () = closing.begun() => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = result {
        tracing::debug!(%error, "connection failed");
    }
}
