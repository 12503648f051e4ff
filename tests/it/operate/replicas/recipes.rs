//! Runs the commands in docs/operate/replicas.md, changing only the ports. A local folder stands in for the host
//! `stats.example`.

use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::process::Child;

use tests::load::batch;
use tests::node::{self, Home, Node, Start};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::{tools, workspace};

use crate::operate::replicas::common::assert_equal;

/// A four-node network, and a folder that simulates a second machine for the replica.
struct TwoMachines {
    network: Testnet,
    stats: Home,
}

impl TwoMachines {
    fn start() -> Self {
        let network = Testnet::start(1, 4);
        network.commit(0, &batch("first"));
        let stats = Home::within(&node::folder(), "stats");
        symlink(network.path(), stats.scratch("net")).unwrap();
        symlink(network.path().join("network.toml"), stats.scratch("network.toml")).unwrap();
        Self { network, stats }
    }

    fn recipe<const N: usize>(&self, name: &str) -> [String; N] {
        let source = self.network.client(0).url().replace("http://", "");
        let lines = Page::read("docs/operate/replicas.md").commands(name);
        lines.map(|line| {
            line.replace("127.0.0.1:8108", &source).replace("--api 127.0.0.1:8308", "--api 127.0.0.1:0")
        })
    }

    fn start_node(&self, line: &str) -> Node {
        // The wrapper's first argument is the program.
        let script = line.replacen("dgt", "exec \"$0\"", 1);
        Start::under(&self.stats, &["sh", "-c", &script].map(Into::into)).serve()
    }

    /// A user on the validator's machine, whose `ssh stats.example` connects through a pipe to this test's own sshd.
    fn user_with_ssh(&self) -> User {
        tools::require("sshd");
        self.stats
            .user()
            .ok(&format!("mkdir bin; sh {:?}", workspace::root().join("tests/it/operate/replicas/ssh.sh")));
        self.network.home(0).user().with_programs(self.stats.scratch("bin"))
    }

    fn finish(mut self, replica: Node) {
        replica.client().wait_same_head(self.network.client(0));
        replica.stop();
        self.network.stop_all();
        assert_equal(&self.stats, self.network.home(0));
    }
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
    tools::require("mdb_dump");
    let mut both = TwoMachines::start();
    let user = both.stats.user();
    let [start] = both.recipe("start");
    let [create, put, rows, status] = both.recipe("use");
    let [_down, sums @ ..] = Page::read("docs/reference/lmdb.md").commands::<3>("compare-replica");
    let [copy_keys, copy_settings, promote] = both.recipe("promote");
    let replica = both.start_node(&start);
    replica.client().wait_ready();
    for (script, words) in [
        (create, "created the container"),
        (put, "wrote 1 row"),
        (rows, "Bolt"),
        (status, "observer, follows"),
    ] {
        let script = script.replace("http://127.0.0.1:8308", replica.client().url());
        assert_says(&user.ok(&script), words);
    }
    both.network.wait_same_head();
    replica.client().wait_same_head(both.network.client(0));
    replica.stop();
    both.network.stop_all();
    let [ours, theirs] = sums.map(|script| user.run(&script));
    assert_eq!((ours.stderr.as_str(), &ours.stdout), ("", &theirs.stdout));

    (0..3).for_each(|index| both.network.start_node(index));
    symlink(both.network.home(3).path(), both.stats.scratch("saved")).unwrap();
    user.ok(&format!("{copy_keys}; {copy_settings}"));
    let promoted = both.start_node(&promote);
    promoted.client().wait_for("/status", "\"votes\"");
    both.network.stop(2);
    both.network.commit(0, &batch("needs its vote"));
    assert_eq!(both.network.status(0)["offenders"], serde_json::json!([]));
    both.finish(promoted);
}

#[test]
#[ignore = "needs the LMDB tools and sshd"]
fn a_replica_follows_through_an_ssh_tunnel() {
    let both = TwoMachines::start();
    let user = both.user_with_ssh();
    let port = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().port();
    let [tunnel] = both.recipe("tunnel");
    let [start] = both.recipe("follow-tunnel");
    let tunnel = tunnel.replace("-R 9108", &format!("-R {port}"));
    let _tunnel = Tunnel(user.command(&tunnel).spawn().unwrap());
    let replica = both.start_node(&start.replace(":9108", &format!(":{port}")));
    both.finish(replica);
}

#[test]
#[ignore = "needs the LMDB tools, rsync and sshd"]
fn a_replica_follows_files_that_rsync_moves() {
    tools::require("rsync");
    let both = TwoMachines::start();
    let user = both.user_with_ssh();
    let [archive, rsync] = both.recipe("archive");
    let [start] = both.recipe("follow-files");
    let replica = both.start_node(&start);
    for name in ["second", "third"] {
        both.network.commit(0, &batch(name));
        both.network.wait_same_head();
        user.ok(&format!("{archive}; {rsync}"));
    }
    assert_eq!(std::fs::read_dir(both.stats.scratch("fifo")).unwrap().count(), 2);
    both.finish(replica);
}
