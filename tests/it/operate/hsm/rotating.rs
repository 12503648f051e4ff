//! `dgt rotate --to`, and what it checks before it announces a key.

use consensus::{Change, Record};
use ledger_types::proto::client as proto;
use tests::load::batch;
use tests::membership::ADMIN;
use tests::testnet::{Testnet, check_stopped};
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;

use super::common::{Agent, read, ssh_add};
use super::mock::{ALL, Defect, MockAgent};

const ROTATE: &str = "dgt rotate --home net/dgt_clust/c1/dgt1";

#[test]
#[ignore = "needs ssh-agent"]
fn no_key_is_announced_with_which_the_node_could_not_vote() {
    let network = Testnet::start(1, 1);
    let (home, user) = (network.home(0), network.user());
    let keys = home.path().join("keys");
    let rotate = |file: &str| user.run(&format!("{ROTATE} --to {file}"));
    let socket = home.scratch("agent.sock");
    let _agent = Agent::of_openssh(&socket);
    ["new", "other"].into_iter().for_each(|name| ssh_add(home, &socket, "ed25519", name));
    user.ok("dgt keygen next --key-dir . --agent agent.sock --agent-key new");
    user.refused("dgt keygen vote --key-dir net/dgt_clust/c1/dgt1/keys", "use `dgt rotate`");
    user.ok("dgt keygen chair --key-dir .");
    user.ok(&format!("dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat chair.pub) {ADMIN}"));
    for (file, words) in [
        ("chair.priv", "is an admin key"),
        ("next.priv", "offers other keys besides the vote key"),
        ("next.pub", "holds a public key"),
        ("net/keys/admin.priv", "a vote key must be ed25519"),
        ("net/dgt_clust/c1/dgt1/keys/net.priv", "a validator uses or has used the key"),
    ] {
        assert_says(&rotate(file).failed(1), words);
        assert!(!keys.join("vote.next.priv").exists());
    }
    user.ok("SSH_AUTH_SOCK=agent.sock ssh-add -d other");

    // An interrupted rotation may have announced its key already.
    std::fs::write(keys.join("vote.next.priv"), "07".repeat(32)).unwrap();
    assert_says(&rotate("next.priv").failed(1), "is not finished");
    assert_eq!(read(keys.join("vote.next.priv")), "07".repeat(32));
    std::fs::copy(home.scratch("next.priv"), keys.join("vote.next.priv")).unwrap();

    let public = read(home.scratch("next.pub"));
    for _ in ["rotates", "is repeated"] {
        let printed = rotate("next.priv").ok();
        assert_says_all(&printed, &[&format!("now votes with the key {public}"), "dgt keys export"]);
    }
    assert_eq!(read(keys.join("vote.priv")), read(home.scratch("next.priv")));
    network.commit(0, &batch("with the agent's key"));
}

#[test]
fn a_key_leaves_its_agent_only_on_request() {
    let mut network = Testnet::create(1, 1);
    let agent = MockAgent::for_vote_key(network.home(0));
    network.start_node(0);
    network.wait_ready();
    let user = network.user();
    user.refused(ROTATE, "the new key would be stored in a file");
    user.ok("dgt keygen plain --key-dir .");
    user.ok(&format!("{ROTATE} --to plain.priv"));
    agent.set(Defect::Refuses, ALL);
    network.commit(0, &batch("without the agent"));
    assert_eq!(agent.asked(ALL), 0);
}

/// Four validators. The first has its vote key in an agent, and is ready to rotate to a file with the returned batch.
fn about_to_rotate() -> (Testnet, MockAgent, proto::Batch) {
    let mut network = Testnet::start(1, 4);
    network.commit_until_all_vote("first");
    network.stop(0);
    let rotation = network.rotation(0);
    let agent = MockAgent::for_vote_key(network.home(0));
    (network, agent, rotation)
}

#[test]
#[ignore = "slow"]
fn copying_blocks_without_the_agent_does_not_hide_lost_votes() {
    let (mut network, agent, _) = about_to_rotate();
    let floor = Record::Floor { epoch: 0, view: 0 };
    let lost = Change::Put(floor);
    network.consensus_file(0).write(&[(lost.key(), lost.value())]).unwrap();
    network.commit(1, &batch("missed"));
    agent.set(Defect::Refuses, ALL);
    network.start_node(0);
    network.client(0).wait_same_head(network.client(1));
    network.stop_all();
    agent.repair();
    network.start_node(0);
    assert_eq!(network.status(0)["duty"], "forgot");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_node_reaches_its_rotation_without_the_old_agent() {
        let (mut network, agent, rotation) = about_to_rotate();
        network.start_node(0);
        let copies = |network: &Testnet, name: &str| {
            network.wait_ready();
            network.commit_until_all_vote(&format!("before {name}"));
            agent.set(Defect::Refuses, ALL);
            // A slow node may get a block without voting for it.
            let mut number = 0;
            let obstacle = || {
                number += 1;
                network.client(1).commit(&batch(&format!("{name} {number}")));
                network.status(0)["obstacle"]["kind"].clone()
            };
            until("the node misses its key", obstacle, |kind| kind == "no_vote_key");
            network.client(1).commit(&batch(name));
            network.client(0).wait_same_head(network.client(1));
        };
        // The agent may also come back, after the node has copied blocks.
        copies(&network, "outage");
        agent.repair();
        copies(&network, "death");
        network.commit(1, &rotation);
        network.client(0).wait_votes_in(1);
        assert!(!network.home(0).path().join("keys/vote.next.priv").exists());
        network.commit_until_all_vote("rotated");
        network.stop(3);
        network.commit(0, &batch("needs the new key"));
        network.start_node(3);
        check_stopped(network);
    }

    #[test]
    #[ignore = "needs root"]
    fn mounts_that_would_stop_the_node_are_found_beforehand() {
        tests::tools::require_root();
        let mut network = Testnet::create(1, 1);
        let home = network.home(0).beside(".");
        std::fs::create_dir(home.scratch("hidden")).unwrap();
        // Each process gets mounts of its own, which end with it.
        let hide = "mount -t tmpfs dgt-test hidden && exec \"$@\"";
        network.run_under(0, ["unshare", "--mount", "sh", "-c", hide, "sh"].map(Into::into).into());
        network.start_node(0);
        network.wait_ready();
        let user = network.user();
        let keys = "net/dgt_clust/c1/dgt1/keys";
        for (mounts, words) in [
            (
                format!("mount --bind {keys}/vote.pub {keys}/vote.pub"),
                "vote.pub cannot be replaced: the file is a mount point",
            ),
            (format!("mount --bind -o ro {keys} {keys}"), "keys cannot be replaced: Read-only file system"),
        ] {
            home.user().refused(&format!("unshare --mount sh -c '{mounts} && exec {ROTATE}'"), words);
        }
        user.ok("dgt keygen new --key-dir .");
        MockAgent::for_file(&home.scratch("new.priv"), &home.scratch("hidden/agent.sock"));
        user.refused(&format!("{ROTATE} --to new.priv"), "the node's sandbox hides");
        assert!(!home.scratch(keys).join("vote.next.priv").exists());
    }
}
