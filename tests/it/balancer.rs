//! Tests for clients that connect through a load balancer. The balancer assigns connections to the nodes round-robin,
//! so reads and writes reach different nodes.

use tests::client::Client;
use tests::testnet::Testnet;
use tests::{tools, workspace};
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;

const EXAMPLES: usize = 8;

/// A round-robin balancer in front of a network. It runs until it is dropped.
struct Balancer {
    url: String,
    _runtime: Runtime,
}

impl Balancer {
    fn start(network: &Testnet) -> Self {
        let urls = (0..network.len()).map(|index| network.client(index).url());
        let nodes: Vec<String> = urls.map(|url| url.strip_prefix("http://").unwrap().to_owned()).collect();
        let runtime = Runtime::new().unwrap();
        let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        runtime.spawn(async move {
            for node in nodes.iter().cycle() {
                let (mut client, _) = listener.accept().await.unwrap();
                let node = node.clone();
                tokio::spawn(async move {
                    let mut node = TcpStream::connect(node).await.unwrap();
                    // Ignore the error: if either side resets its connection, both connections are simply closed.
                    let _ = copy_bidirectional(&mut client, &mut node).await;
                });
            }
        });
        Self { url, _runtime: runtime }
    }

    /// Returns a new client, which will open its own connection to the balancer.
    fn client(&self) -> Client {
        Client::new(&self.url)
    }
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_documented_example_works_behind_a_balancer() {
    let network = Testnet::start(1, 4);
    let balancer = Balancer::start(&network);
    let script = workspace::root().join("docs/examples/first_transaction.py");
    for _ in 0..EXAMPLES {
        let python = tools::python_with_sdk();
        let printed =
            network.user().ok(&format!("'{}' -B '{}' {}", python.display(), script.display(), balancer.url));
        assert!(printed.trim().ends_with(" is 42"));
    }
}

mod long {
    use tests::client::Outcome;
    use tests::load::{set, signed};
    use tests::measure::number_from_env;

    use super::{Balancer, Testnet};

    #[test]
    #[ignore = "slow"]
    fn every_batch_commits_and_is_readable_on_every_node() {
        let network = Testnet::start(1, 4);
        let balancer = Balancer::start(&network);
        for number in 0..number_from_env("DGT_BALANCER_BATCHES", 200_u32) {
            let name = number.to_string();
            let batch = signed(&[set(&name, 7)]);
            balancer.client().submit(std::slice::from_ref(&batch));
            let id = batch.header_signature;
            let outcomes = balancer.client().try_outcomes(std::slice::from_ref(&id), 30).unwrap();
            assert_eq!(outcomes, [Outcome::Committed], "{name}");
            let address = txfamilies::intkey::address(&name);
            let value = balancer.client().get(&format!("/state/{address}?after={id}"));
            assert!(value["data"].is_string(), "{name}: {value}");
        }
    }
}
