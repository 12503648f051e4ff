//! Tests with clients that hold connections open: long polls, and subscriptions that the client never reads from.

use std::net::SocketAddr;
use std::time::Duration;

use tests::load::{set, signed_by};
use tokio::net::{TcpSocket, TcpStream};
use tokio::runtime::Runtime;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::faults::hostile_clients::connections::answer;
use crate::faults::hostile_clients::victim::{Answers, Victim};
use crate::faults::hostile_clients::wire::request;

/// The timeout for each step of a test.
const PATIENCE: Duration = Duration::from_secs(60);

/// Connects with a tiny receive buffer, so that unread data backs up in the node.
pub(crate) async fn connect(address: SocketAddr) -> TcpStream {
    let socket = TcpSocket::new_v4().unwrap();
    socket.set_recv_buffer_size(4_096).unwrap();
    socket.connect(address).await.unwrap()
}

mod long {
    use std::sync::Arc;
    use std::time::Instant;

    use serde_json::json;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Builds a client-to-server WebSocket text frame with an all-zero mask.
    fn frame(text: &str) -> Vec<u8> {
        let length = u16::try_from(text.len()).unwrap().to_be_bytes();
        [&[0x81, 0x80 | 126, length[0], length[1], 0, 0, 0, 0], text.as_bytes()].concat()
    }

    /// Requests a WebSocket upgrade, sends `frames`, and returns the connection and the HTTP status of the response.
    async fn open_stream(mut socket: TcpStream, frames: &[u8]) -> (TcpStream, u16) {
        let upgrade = "GET /subscriptions HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                       Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
        socket.write_all(upgrade.as_bytes()).await.unwrap();
        let mut line = [0; 12];
        socket.read_exact(&mut line).await.unwrap();
        let status = String::from_utf8_lossy(&line[9..]).parse().unwrap();
        // After a refusal the node may close the connection before everything is sent.
        let _ = socket.write_all(frames).await;
        (socket, status)
    }

    /// Adds well-behaved subscribers until the node refuses one, and returns the accepted connections.
    async fn subscribe_readers(address: SocketAddr, answers: &mut Answers) -> Vec<TcpStream> {
        let mut readers = Vec::new();
        loop {
            let socket = TcpStream::connect(address).await.unwrap();
            let subscribe = frame(r#"{"action": "subscribe", "address_prefixes": [""]}"#);
            let (socket, status) = open_stream(socket, &subscribe).await;
            answers.count(status.to_string());
            if status != 101 {
                assert_eq!(status, 503);
                return readers;
            }
            readers.push(socket);
        }
    }

    async fn read_to_the_end(mut socket: TcpStream) -> usize {
        let mut sink = Vec::new();
        let _ = socket.read_to_end(&mut sink).await;
        sink.len()
    }

    #[test]
    #[ignore = "slow"]
    fn subscribers_that_never_read_are_replaced_by_others() {
        const SUBSCRIBERS: usize = 30;
        /// The number of requests per subscriber. The responses must overflow the kernel's socket buffer (at most 4 MiB).
        const TIMES: usize = 100;
        let mut victim = Victim::start(&[
            &format!("api.limits.streams={SUBSCRIBERS}"),
            "api.limits.write_timeout_ms=1000",
        ]);
        let wide: Vec<_> = (0..500).map(|index| set(&format!("wide {index}"), 1)).collect();
        let wide = signed_by("bob", &wide);
        victim.client().commit(&wide);
        victim.keep(&wide);
        // Each subscriber repeatedly requests the state deltas of this large block.
        let deltas = json!({"action": "get_block_deltas", "block_id": victim.client().head().id, "address_prefixes": [""]});
        let deltas = Arc::new(frame(&deltas.to_string()).repeat(TIMES));
        let address = victim.address();
        let runtime = Runtime::new().unwrap();
        let mut answers = Answers::default();
        let never_read: Vec<TcpStream> = runtime.block_on(async {
            let mut subscribers = JoinSet::new();
            for _ in 0..SUBSCRIBERS {
                let deltas = Arc::clone(&deltas);
                subscribers.spawn(async move { open_stream(connect(address).await, &deltas).await });
            }
            let subscribers =
                timeout(PATIENCE, subscribers.join_all()).await.expect("an upgrade request timed out");
            assert!(subscribers.iter().all(|(_, status)| *status == 101));
            subscribers.into_iter().map(|(socket, _)| socket).collect()
        });
        let mut readers = JoinSet::new();
        let give_up = Instant::now() + PATIENCE;
        while readers.len() < SUBSCRIBERS {
            assert!(
                Instant::now() < give_up,
                "{} stalled subscribers were not disconnected",
                SUBSCRIBERS - readers.len()
            );
            victim.commit_one();
            for reader in runtime.block_on(subscribe_readers(address, &mut answers)) {
                readers.spawn_on(read_to_the_end(reader), runtime.handle());
            }
        }
        assert!(answers.of("503") > 0, "at least one subscriber should be refused: {answers:?}");
        victim.add(&answers);
        victim.survived("subscribers that never read");
        victim.stop();
        let received = runtime.block_on(async { timeout(PATIENCE, readers.join_all()).await });
        let received = received.expect("the node did not close its connections");
        assert!(received.iter().all(|bytes| *bytes > 0), "{received:?}");
        drop(never_read);
    }

    #[test]
    #[ignore = "timed"]
    fn waiting_clients_do_not_delay_others() {
        const WAITING: usize = 400;
        /// The number of batch ids in each request.
        const IDS: usize = 40;
        let mut victim = Victim::start(&[]);
        let never = set("never", 1).after("ab".repeat(64));
        let pending = signed_by("bob", &[never]);
        assert_eq!(victim.submit(std::slice::from_ref(&pending)).status, 202);
        let address = victim.address();
        let runtime = Runtime::new().unwrap();
        let mut waiting = JoinSet::new();
        for _ in 0..WAITING {
            let ids = vec![pending.header_signature.as_str(); IDS].join(",");
            let path = format!("GET /batch_statuses?id={ids}&wait=300");
            let task = async move {
                let mut socket = TcpStream::connect(address).await.unwrap();
                socket.write_all(&request(&path, "", b"")).await.unwrap();
                answer(&mut socket).await
            };
            waiting.spawn_on(task, runtime.handle());
        }
        // Other clients must still be served, even though each new block wakes all the long polls.
        for number in 0..20 {
            let batch = signed_by("bob", &[set(&format!("beside {number}"), 1)]);
            victim.client().commit(&batch);
            victim.keep(&batch);
        }
        assert!(waiting.try_join_next().is_none(), "a long poll returned while its batch was pending");
        victim.survived("long waits");
        // All long polls return when the node stops.
        let mut answers = Answers::default();
        victim.stop();
        runtime.block_on(async {
            while let Some(ended) = timeout(PATIENCE, waiting.join_next())
                .await
                .expect("every long poll should end when the node stops")
            {
                answers.count(ended.unwrap());
            }
        });
        assert_eq!(answers.of("closed") + answers.of("200"), WAITING, "{answers:?}");
        eprintln!("long polls that ended when the node stopped: {answers:?}");
    }
}
