//! Injects faults into Docker containers and their networks while the nodes are under load.

use std::ops::Range;
use std::time::{Duration, Instant};

use tests::client::Outcome;
use tests::crowd::Crowd;
use tests::docker::Containers;
use tests::random::Random;
use tests::wait::{now_ms, wait};

use crate::operate::docker::new_batch;

/// The duration of each fault.
const TROUBLE: Duration = Duration::from_secs(4);

/// The node indices of the two clusters, which have four nodes each.
const FIRST: Range<usize> = 0..4;
const SECOND: Range<usize> = 4..8;

/// Under load, isolates clusters and single nodes, then kills, pauses, stops and replaces nodes. Checks that no
/// committed batch is lost, that no validator equivocates, and that all nodes end up with the same files.
#[test]
#[ignore = "needs Docker"]
fn a_network_of_containers_survives_failures_of_nodes_and_links() {
    tests::docker::require_docker();
    let network = Containers::up(2, 4);
    let begun = Instant::now();
    for index in network.all() {
        network.commit(index, &new_batch(), network.all());
    }
    let crowd = network.crowd();
    let mut random = Random::from_env();
    crowd.submit_during(&mut random, || {
        let scene = Scene { network: &network, crowd: &crowd };
        scene.disturb("an isolated node", &[5], |node| cut(&network, node, &["c2", "backbone"]));
        scene.disturb("a cluster's network is down", &[], |_| cut_cluster(&network, "c2"));
        scene.disturb("a partition between the clusters", &[], |_| cut_backbone(&network));
        scene.disturb("a killed node", &[2], |node| {
            network.docker("kill", node);
            Box::new(move |network| network.docker("start", node))
        });
        scene.disturb("a paused node", &[0], |node| {
            network.docker("pause", node);
            Box::new(move |network| network.docker("unpause", node))
        });
        scene.disturb("a stopped node", &[6], |node| {
            network.docker("stop", node);
            assert_eq!(network.inspect(node, "{{.State.ExitCode}}"), "0");
            Box::new(move |network| network.docker("start", node))
        });
        scene.disturb("a new container on the same volume", &[3], |node| {
            let old = network.inspect(node, "{{.Id}}");
            network.recreate(node);
            assert_ne!(network.inspect(node, "{{.Id}}"), old);
            Box::new(|_| ())
        });
    });
    network.wait_ready(network.all());
    let head = network.wait_same_head();
    eprintln!("{:?}, height {}, after {:?}", crowd.check(), head.height, begun.elapsed());
    let stopped = network.bring_out();
    stopped.check_same_files();
    stopped.check_votes();
    stopped.check_chain(0);
}

/// Removes an injected fault.
type Cure = Box<dyn FnOnce(&Containers)>;

/// The network and its clients.
struct Scene<'a> {
    network: &'a Containers,
    crowd: &'a Crowd,
}

impl Scene<'_> {
    /// Injects a fault and removes it after [`TROUBLE`] has elapsed. In the meantime, clients avoid the nodes in
    /// `away`. Once the fault is removed, a new batch must commit on all nodes.
    fn disturb(&self, what: &str, away: &[usize], begin: impl FnOnce(usize) -> Cure) {
        away.iter().for_each(|node| self.crowd.avoid(*node, true));
        let undo = begin(away.first().copied().unwrap_or_default());
        // Sleep for a fixed time, because there is no event to wait for.
        std::thread::sleep(TROUBLE);
        undo(self.network);
        let ended = Instant::now();
        away.iter().for_each(|node| self.crowd.avoid(*node, false));
        let node = away.first().copied().unwrap_or_default();
        let batch = new_batch();
        // Retry the submission. A node that was paused may only now notice that its links are down, and refuse batches
        // until it has reconnected.
        wait("the batch is accepted", || {
            match self.network.client(node).try_submit(std::slice::from_ref(&batch)) {
                Ok(answer) if answer.status == 202 => Ok(()),
                answer => Err(format!("{answer:?}")),
            }
        });
        let id = [batch.header_signature];
        for node in self.network.all() {
            let client = self.network.client(node);
            wait("the batch is committed", || match client.try_outcomes(&id, 1) {
                Ok(outcomes) if outcomes == [Outcome::Committed] => Ok(()),
                outcomes => Err(format!("{}: {outcomes:?}", self.network.name(node))),
            });
        }
        eprintln!("{what}: progress after {:?}", ended.elapsed());
    }
}

/// Disconnects a node from the given Docker networks.
fn cut(network: &Containers, node: usize, networks: &'static [&'static str]) -> Cure {
    let project = network.project();
    networks.iter().for_each(|name| project.disconnect(network.name(node), name));
    Box::new(move |network| {
        networks.iter().for_each(|name| network.project().connect(network.name(node), name));
    })
}

/// Disconnects all nodes of the second cluster from the Docker network `name`.
fn cut_cluster(network: &Containers, name: &'static str) -> Cure {
    SECOND.for_each(|node| network.project().disconnect(network.name(node), name));
    Box::new(move |network| {
        SECOND.for_each(|node| network.project().connect(network.name(node), name));
    })
}

/// Disconnects the second cluster from the backbone, the Docker network that links the clusters. Neither side has a
/// quorum, so no block that is proposed afterwards commits.
fn cut_backbone(network: &Containers) -> Cure {
    let undo = cut_cluster(network, "backbone");
    let cut_ms = now_ms();
    wait("neither side can reach a quorum", || {
        let hears = |node: usize| network.status(node)["is_quorum_heard"] == true;
        match [FIRST.start, SECOND.start].into_iter().filter(|node| hears(*node)).count() {
            0 => Ok(()),
            some => Err(format!("{some} of the two sides can still reach a quorum")),
        }
    });
    let batch = new_batch();
    for node in [FIRST.start, SECOND.start] {
        let answer = network.client(node).try_submit(std::slice::from_ref(&batch)).unwrap();
        assert_eq!(answer.status, 503, "{answer:?}");
    }
    Box::new(move |network| {
        // A height may still rise: a node can learn late of a block that got its votes before the cut.
        for node in [FIRST.start, SECOND.start] {
            let newest = network.client(node).get("/dag?limit=1")["data"][0].take();
            let proposed_ms: u64 = newest["time_ms"].as_str().unwrap().parse().unwrap();
            assert!(proposed_ms <= cut_ms, "a block was committed without a quorum after {cut_ms}: {newest}");
        }
        undo(network);
    })
}
