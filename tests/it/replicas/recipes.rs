//! Runs the commands in docs/operate/replicas.md, changing only the ports. A local folder stands in for the host
//! `stats.example`.

use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::process::{Child, Command};

use tests::binary::{self, run};
use tests::node::{self, Home, Node, Start};
use tests::testnet::Testnet;
use tests::{tools, workspace};

use crate::replicas::common::{assert_equal, batch, wait_for_words, wait_ready, wait_same_head};

/// A four-node network, and a folder that simulates a second machine for the replica.
struct Sites {
    network: Testnet,
    stats: Home,
}

impl Sites {
    fn start() -> Self {
        let network = Testnet::start(1, 4);
        network.commit(0, &batch("first"));
        let stats = Home::within(&node::folder(), "stats");
        std::fs::create_dir(stats.scratch("bin")).unwrap();
        symlink(binary::dgt(), stats.scratch("bin/dgt")).unwrap();
        symlink(network.path(), stats.scratch("net")).unwrap();
        symlink(network.path().join("network.toml"), stats.scratch("network.toml")).unwrap();
        Self { network, stats }
    }

    /// Returns the commands under `heading` in docs/operate/replicas.md, each as a shell script.
    fn recipe<const N: usize>(&self, heading: &str) -> [String; N] {
        let page = std::fs::read_to_string(workspace::root().join("docs/operate/replicas.md")).unwrap();
        let section = page.split("\n## ").find(|section| section.starts_with(heading)).unwrap();
        let section = section.replace("127.0.0.1:8108", &self.network.client(0).url().replace("http://", ""));
        let section = section.replace("--api 127.0.0.1:8308", "--api 127.0.0.1:0");
        let lines = section.split("```").skip(1).step_by(2).flat_map(|block| block.trim().lines());
        let scripts =
            lines.map(|line| format!("PATH={}:$PATH; exec {line}", self.stats.scratch("bin").display()));
        scripts.collect::<Vec<_>>().try_into().unwrap()
    }

    fn start_node(&self, script: &str) -> Node {
        Start::under(&self.stats, &["sh", "-c", script].map(Into::into)).serve()
    }

    /// Makes `ssh stats.example` connect through a pipe to this test's own sshd.
    fn set_up_ssh(&self) {
        tools::require("sshd");
        let script = workspace::root().join("tests/it/replicas/ssh.sh");
        run(self.stats.at_home("sh").arg(script)).ok();
    }

    fn finish(mut self, replica: Node) {
        wait_same_head(replica.client(), self.network.client(0));
        replica.stop();
        self.network.stop_all();
        assert_equal(&self.stats, self.network.home(0));
    }
}

fn shell(home: &Home, script: &str) -> Command {
    let mut shell = home.at_home("sh");
    shell.args(["-c", script]);
    shell
}

struct Tunnel(Child);

impl Drop for Tunnel {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_first_replica_equals_its_source_and_replaces_a_dead_validator() {
    tests::tools::require("mdb_dump");
    let mut sites = Sites::start();
    let [_create, _up, start, set, show, status, _down, sums @ ..] = sites.recipe::<9>("A first replica");
    let [copy_keys, copy_settings, promote] = sites.recipe("Replacing a dead validator");
    let replica = sites.start_node(&start);
    wait_ready(replica.client());
    for (script, words) in [(set, "COMMITTED"), (show, "100"), (status, "observer, follows")] {
        let script = script.replace("http://127.0.0.1:8308", replica.client().url());
        let output = run(&mut shell(&sites.stats, &script)).ok();
        assert!(output.contains(words), "{output}");
    }
    sites.network.wait_same_head();
    wait_same_head(replica.client(), sites.network.client(0));
    replica.stop();
    sites.network.stop_all();
    let [ours, theirs] = sums.map(|script| run(&mut shell(&sites.stats, &script)));
    assert_eq!((ours.stderr.as_str(), &ours.stdout), ("", &theirs.stdout));

    (0..3).for_each(|index| sites.network.start_node(index));
    symlink(sites.network.home(3).path(), sites.stats.scratch("saved")).unwrap();
    for script in [copy_keys, copy_settings] {
        run(&mut shell(&sites.stats, &script)).ok();
    }
    let promoted = sites.start_node(&promote);
    wait_for_words(promoted.client(), "/status", "\"votes\"");
    sites.network.stop(2);
    sites.network.commit(0, &batch("needs its vote"));
    assert_eq!(sites.network.status(0)["offenders"], serde_json::json!([]));
    sites.finish(promoted);
}

#[test]
#[ignore = "needs the LMDB tools and sshd"]
fn a_replica_follows_through_an_ssh_tunnel() {
    let sites = Sites::start();
    sites.set_up_ssh();
    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let [tunnel, start] = sites.recipe("Over ssh");
    let tunnel = tunnel.replace("-R 9108", &format!("-R {port}"));
    let _tunnel = Tunnel(shell(sites.network.home(0), &tunnel).spawn().unwrap());
    let replica = sites.start_node(&start.replace(":9108", &format!(":{port}")));
    sites.finish(replica);
}

#[test]
#[ignore = "needs the LMDB tools, rsync and sshd"]
fn a_replica_follows_files_that_rsync_moves() {
    tools::require("rsync");
    let sites = Sites::start();
    sites.set_up_ssh();
    let [archive, rsync, start] = sites.recipe("Through files");
    let replica = sites.start_node(&start);
    for name in ["second", "third"] {
        sites.network.commit(0, &batch(name));
        sites.network.wait_same_head();
        for script in [&archive, &rsync] {
            run(&mut shell(sites.network.home(0), script)).ok();
        }
    }
    assert_eq!(std::fs::read_dir(sites.stats.scratch("fifo")).unwrap().count(), 2);
    sites.finish(replica);
}
