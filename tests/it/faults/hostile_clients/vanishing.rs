//! Clients that vanish without closing their connections: a firewall in the node's namespace drops their packets.

mod long {
    use std::io::Write as _;
    use std::net::{SocketAddr, TcpStream};
    use std::process::Command;
    use std::time::{Duration, Instant};

    use component::proto::{EventSubscription, MessageType, RegisterRequest, SubscribeRequest};
    use prost::Message as _;
    use rustix::net::{AddressFamily, SocketType, connect, socket, sockopt};
    use tests::binary::run;
    use tests::load::{set, signed};
    use tests::namespaces::Namespaces;
    use tests::testnet::Testnet;
    use tests::wait::until;
    use tests::zmtp;

    use crate::faults::hostile_clients::places::{address_of, get, kept, open, read_until};

    const A_MINUTE: Duration = Duration::from_secs(60);
    const UPGRADE: &[u8] = b"GET /subscriptions HTTP/1.1\r\nHost: node\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
                             Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";

    /// A node in a network namespace of its own.
    struct Housed {
        network: Testnet,
        rest: SocketAddr,
        component: SocketAddr,
        _namespaces: Namespaces,
    }

    impl Housed {
        fn start() -> Self {
            let mut network = Testnet::create_with_components(1, 1);
            let namespaces = Namespaces::house(&mut network);
            network.start_with(0, &["--log-level=info"]);
            network.wait_ready();
            let (rest, component) = (address_of(network.client(0).url()), address_of(&network.component(0)));
            Self { network, rest, component, _namespaces: namespaces }
        }

        fn inside(&self, words: &[&str]) -> String {
            run(Command::new("nsenter")
                .args(["--net", "--target", &self.network.pids()[0].to_string()])
                .args(words))
            .ok()
        }

        /// The line of `ss` about the node's end of a connection, if it still has one.
        fn connection(&self, client: &TcpStream) -> Option<String> {
            let peer = client.local_addr().unwrap().to_string();
            Some(self.inside(&["ss", "-Htno", "state", "established", "dst", &peer]))
                .filter(|it| !it.is_empty())
        }

        fn commit(&self, number: u32) {
            self.network.client(0).commit(&signed(&[set(&format!("key {number}"), 1)]));
        }
    }

    /// The greeting of a ZeroMQ client, and a request whose answer has the word `answered`.
    fn request(kind: MessageType, content: Vec<u8>) -> Vec<u8> {
        [zmtp::opening(1), zmtp::message(kind, "answered", content)].concat()
    }

    fn subscription() -> Vec<u8> {
        let blocks = EventSubscription { event_type: "sawtooth/block-commit".into(), filters: Vec::new() };
        let content = SubscribeRequest { subscriptions: vec![blocks], last_known_block_ids: Vec::new() };
        request(MessageType::Subscribe, content.encode_to_vec())
    }

    fn served(address: SocketAddr, request: &[u8], answer: &str) -> TcpStream {
        let mut stream = open(address, request);
        read_until(&mut stream, answer);
        stream
    }

    #[test]
    #[ignore = "needs root, and waits for a minute"]
    fn every_kind_of_client_is_missed_within_a_minute() {
        let mut node = Housed::start();
        let (rest, component) = (node.rest, node.component);
        let admin = SocketAddr::new(rest.ip(), rest.port() + 7);
        let offer = RegisterRequest { family: "f".into(), version: "1".into(), ..Default::default() };
        let mut clients = vec![
            ("long poll", open(rest, &get("/runs/1000?wait=300"))),
            ("kept connection", kept(rest)),
            ("kept connection to the admin port", kept(admin)),
            ("/events", served(rest, &get("/events"), "state-delta")),
            ("/live", served(rest, &get("/live"), "event: status")),
            ("WebSocket", served(rest, UPGRADE, "\r\n\r\n")),
            ("ZeroMQ client", served(component, &request(MessageType::PeersGet, Vec::new()), "answered")),
            ("ZeroMQ subscriber", served(component, &subscription(), "answered")),
            (
                "processor",
                served(component, &request(MessageType::Register, offer.encode_to_vec()), "answered"),
            ),
        ];
        let addresses = Vec::from_iter(clients.iter().map(|(_, stream)| stream.local_addr().unwrap()));
        let ports = Vec::from_iter(addresses.iter().map(|address| address.port().to_string())).join(", ");
        let rule = format!("type filter hook input priority 0; tcp sport {{ {ports} }} drop;");
        node.inside(&["nft", &format!("table ip vanish {{ chain vanish {{ {rule} }}; }}")]);
        let vanished_at = Instant::now();
        // With data on its way to the subscribers, TCP keepalive does nothing for them.
        node.commit(0);

        // The clients' ends stay open, as on a machine that has lost its link.
        let mut missed = Vec::new();
        let remaining = || {
            for (kind, stream) in clients.extract_if(.., |(_, stream)| node.connection(stream).is_none()) {
                eprintln!("{kind}: {:.1?}", vanished_at.elapsed());
                missed.push(stream);
            }
            let kinds = Vec::from_iter(clients.iter().map(|(kind, _)| *kind));
            assert!(kinds.is_empty() || vanished_at.elapsed() < A_MINUTE, "still connected: {kinds:?}");
            kinds
        };
        until("the node closes the connections", remaining, Vec::is_empty);
        for metric in
            ["dgt_component_subscribers", "dgt_component_connections", "dgt_port_connections{port=\"admin\"}"]
        {
            node.network.client(0).wait_for("/metrics", &format!("\n{metric} 0\n"));
        }
        let log = node.network.stop(0);
        for address in addresses {
            let is_about_it =
                |line: &&str| line.contains("has vanished") && line.contains(&address.to_string());
            assert_eq!(log.lines().filter(is_about_it).count(), 1, "{address}: {log}");
        }
        assert_eq!(log.matches("closed a connection in use").count(), 6, "{log}");
        assert!(log.contains("a transaction processor has left"), "{log}");
    }

    #[test]
    #[ignore = "needs root, and waits for three minutes"]
    fn a_living_subscriber_may_stop_reading_for_minutes() {
        /// They fill the subscribers' buffers but not the node's, or `write_timeout_ms` would end the stream of events.
        const BLOCKS: u32 = 14;
        let node = Housed::start();
        let mut subscribers =
            [(node.component, subscription(), "answered"), (node.rest, get("/events"), "state-delta")].map(
                |(address, request, answer)| {
                    let narrow = socket(AddressFamily::INET, SocketType::STREAM, None).unwrap();
                    sockopt::set_socket_recv_buffer_size(&narrow, 2_048).unwrap();
                    connect(&narrow, &address).unwrap();
                    let mut stream = TcpStream::from(narrow);
                    stream.set_read_timeout(Some(A_MINUTE)).unwrap();
                    stream.write_all(&request).unwrap();
                    read_until(&mut stream, answer);
                    stream
                },
            );
        (0..BLOCKS).for_each(|number| node.commit(number));
        for subscriber in &subscribers {
            let is_probed =
                |line: &Option<String>| line.as_ref().is_some_and(|line| line.contains("persist"));
            until("the subscriber's window is closed", || node.connection(subscriber), is_probed);
        }
        // By then the kernel's probes are over a minute apart, so the peer has been silent for longer than a vanished one.
        std::thread::sleep(3 * A_MINUTE);
        let head = node.network.client(0).head().id;
        for subscriber in &mut subscribers {
            assert!(node.connection(subscriber).is_some());
            read_until(subscriber, &head);
        }
    }
}
