//! The laboratory delivers what it is asked for. Otherwise the other tests would pass on fast links.

use std::ffi::OsStr;

use tests::lab::{Lab, Links};
use tests::measure::Spread;
use tests::testnet::Testnet;
use tests::{tools, workspace};

/// The size of the packets of `probe.py`.
const PACKET_BYTES: u64 = 1_250;

/// Two clusters of two stopped nodes, and one extra host.
struct Probed {
    network: Testnet,
    lab: Lab,
}

impl Probed {
    fn behind(links: Links) -> Self {
        tools::require("python3");
        let mut network = Testnet::create(2, 2);
        let lab = Lab::house(&mut network, links, 1);
        Self { network, lab }
    }

    /// Each sender sends `count` packets at once. Returns when those that arrived were sent and received, in ms.
    fn burst(&self, senders: &[usize], receiver: usize, count: u64) -> Vec<[f64; 2]> {
        let Self { network, lab } = self;
        let probe = workspace::root().join("tests/it/faults/slow_links/probe.py");
        let prefixes: String =
            senders.iter().map(|host| format!(" {:?}", lab.enter(*host).join(OsStr::new(" ")))).collect();
        let script = format!("python3 {probe:?} {} {count}{prefixes}", lab.address(receiver));
        serde_json::from_str(&lab.on(receiver, network.user()).ok(&script)).unwrap()
    }

    /// The whole packets that each host has sent into its uplink.
    fn counted(&self) -> Vec<u64> {
        self.lab.sent().iter().map(|bytes| bytes / PACKET_BYTES).collect()
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs iproute2, Python and root"]
    fn uplinks_have_their_rate_delay_buffer_and_loss() {
        // Two laboratories at once. In the first, a packet takes 10 ms, so the buffer holds 20.
        let slow =
            Probed::behind(Links { mbit: 1.0, delay_ms: 100.0, loss_percent: 0.0, is_per_cluster: true });
        let lossy = Probed::behind(Links { mbit: 0.0, loss_percent: 20.0, ..Links::SLOW });

        let arrived = slow.burst(&[0, 1], 2, 100);
        let gaps = Spread::of(arrived.windows(2).map(|pair| pair[1][1] - pair[0][1]).collect()).unwrap();
        assert!((8.5..11.5).contains(&gaps.median), "a cluster shares one rate: {gaps:?}");
        let took = Spread::of(arrived.iter().map(|[sent, received]| received - sent).collect()).unwrap();
        assert!((110.0..200.0).contains(&took.min), "the first packet only has the delay: {took:?}");
        assert!(took.max >= 300.0 && arrived.len() < 100, "the buffer fills and overflows: {took:?}");
        assert_eq!(slow.burst(&[0], 1, 100).len(), 100, "within a cluster nothing is dropped");
        assert_eq!(slow.counted(), [100, 100, 0, 0, 0]);

        // 1,600 are expected, with a standard deviation of 18.
        let arrived = lossy.burst(&[4], 0, 2_000).len();
        assert!((1_490..1_710).contains(&arrived), "{arrived}");
        assert_eq!(lossy.counted(), [0, 0, 0, 0, 2_000]);
    }
}
