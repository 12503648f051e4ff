//! Tests `dgt rollback` on whole networks of real nodes. Also tests moving and copying a network, and the advice that
//! nodes give when too many of them were restored from backups.
//!
//! `DGT_ROLLBACK_KILLS` sets how many times the kill tests interrupt `dgt rollback` (default 6). Set `DGT_SEED` to
//! reproduce the timing of the kills.

use std::process::Stdio;
use std::time::{Duration, Instant};

use ledger_types::{Lineage, Rollback};
use serde_json::Value;
use tests::binary::Ran;
use tests::client::{Client, HeadBlock};
use tests::load::{batch, set, signed};
use tests::measure::number_from_env;
use tests::node::{Home, Start, copy_files};
use tests::pairs::{self, Layout};
use tests::random::Random;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;

/// The id of the block at this height.
fn block_at(client: &Client, height: u64) -> String {
    let blocks = client.get("/blocks?limit=1000");
    let blocks = blocks["data"].as_array().unwrap();
    let number = height.to_string();
    let is_at = |block: &&Value| block["header"]["block_num"] == number.as_str();
    let block = blocks.iter().find(is_at).unwrap_or_else(|| panic!("no block {height}"));
    block["header_signature"].as_str().unwrap().to_owned()
}

fn rollback(home: &Home, height: u64, block: &str) -> String {
    format!("dgt rollback --to-height {height} --to-block {block} --undo-safeguards --home {:?}", home.path())
}

fn roll_back(home: &Home, height: u64, block: &str) -> Ran {
    home.user().run(&rollback(home, height, block))
}

/// Returns the value that follows `label` in a command's output. The label must start a line and be followed by at
/// least two spaces.
fn shown(text: &str, label: &str) -> String {
    let mut found = text.lines().filter_map(|line| line.strip_prefix(label)?.strip_prefix("  "));
    found.next().unwrap_or_else(|| panic!("no {label} in {text}")).trim().to_owned()
}

/// Rolls back stopped nodes, checks that they all get the same network id, and returns that id.
fn roll_all_back(network: &Testnet, nodes: impl IntoIterator<Item = usize>, to: (u64, &str)) -> String {
    let roll = |index| shown(&roll_back(network.home(index), to.0, to.1).ok(), "network");
    let networks: Vec<String> = nodes.into_iter().map(roll).collect();
    assert!(networks.windows(2).all(|pair| pair[0] == pair[1]), "{networks:?}");
    networks[0].clone()
}

fn empty(home: &Home) {
    std::fs::remove_dir_all(home.data()).unwrap();
    std::fs::create_dir(home.data()).unwrap();
}

/// Stops a network and checks its files.
fn check_stopped(network: &mut Testnet) {
    network.wait_same_head();
    network.stop_all();
    network.check_same_files();
    network.check_votes();
    (0..network.len()).for_each(|index| network.check_chain(index));
}

#[test]
#[ignore = "slow"]
fn rolled_back_nodes_continue_and_exclude_those_that_were_not() {
    let mut network = Testnet::start(1, 4);
    for number in 0..6 {
        network.commit(number % 4, &batch(&format!("early {number}")));
    }
    let head = network.wait_same_head();
    let first = network.status(0)["network_id"].clone();
    let low = 2;
    let high = head.height - 2;
    let [low_block, high_block] = [low, high].map(|height| block_at(network.client(0), height));
    let refused = roll_back(network.home(0), high, &high_block).failed(1);
    assert_says_all(&refused, &["is held by process", "node.lock"]);
    network.stop_all();

    // A refused command or a dry run changes nothing.
    let before = network.home(0).digests();
    let refused = roll_back(network.home(0), head.height + 1, &high_block).failed(1);
    assert_says(&refused, &format!("newest block is {}", head.height));
    let refused = roll_back(network.home(0), high, &low_block).failed(1);
    assert_says_all(&refused, &[&high_block, &low_block]);
    let tried = network.user().ok(&(rollback(network.home(0), high, &high_block) + " --dry-run"));
    assert!(tried.contains("would roll back") && shown(&tried, "undone").starts_with("2 blocks"), "{tried}");
    assert_eq!((network.home(0).digests(), network.lineage(0).rollbacks().len()), (before, 0));

    // Roll back three nodes, which is enough for a quorum. The fourth is not rolled back, so its peers refuse its
    // connections.
    let second = roll_all_back(&network, 0..3, (high, &high_block));
    assert_eq!(second, shown(&tried, "network"));
    assert_ne!(first, *second);
    network.start_all();
    (0..3).for_each(|index| network.wait_node_ready(index));
    assert_eq!(network.status(0)["network_id"], *second);
    let after = batch("after the first");
    network.client(0).commit(&after);
    assert!(network.client(0).head().height > high);
    let link = |seen_by: usize, other: usize| {
        let links = network.status(seen_by)["links"].as_array().unwrap().clone();
        let of_other = |link: &&Value| link["validator"] == network.name(other);
        links.iter().find(of_other).unwrap_or_else(|| panic!("no link in {links:?}")).clone()
    };
    assert_eq!([link(0, 1), link(0, 3), link(3, 0)].map(|it| it["is_up"].clone()), [true, false, false]);
    for (seen_by, other) in [(0, 3), (3, 0)] {
        let trouble = || link(seen_by, other)["trouble"].to_string();
        until("the reason for the missing link is shown", trouble, |why| why.contains("dgt rollback"));
    }
    let outside = network.client(3).try_get("/readyz").unwrap();
    assert!(outside.status == 503 && outside.text.contains("1 of 4"), "{outside:?}");
    assert_eq!(network.client(3).head(), head, "the excluded node must keep its chain");

    // Roll back the fourth node too. Then wipe another node, which must sync the blocks from both before and after the
    // rollback.
    network.stop(3);
    assert_eq!(roll_all_back(&network, [3], (high, &high_block)), second);
    network.start_node(3);
    network.wait_committed(&[after.header_signature]);
    network.wipe(1);
    network.start_node(1);
    network.commit_until_all_vote("after the first");
    check_stopped(&mut network);

    // Roll back again, to a lower block. Repeating the command changes nothing.
    let third = roll_all_back(&network, 0..4, (low, &low_block));
    assert_eq!(roll_all_back(&network, 0..4, (low, &low_block)), third);
    let rollbacks = [(high, high_block), (low, low_block)];
    let rollbacks = rollbacks.map(|(height, block)| Rollback { height, block: block.parse().unwrap() });
    let lineage = Lineage::new(first.as_str().unwrap().parse().unwrap(), rollbacks);
    assert_eq!((network.lineage(2), lineage.current().to_string()), (lineage, third));
    (0..4).for_each(|index| network.check_chain(index));
    empty(network.home(2));
    network.start_all();
    network.wait_ready();
    network.commit_until_all_vote("after the second");
    check_stopped(&mut network);
}

#[test]
#[ignore = "slow"]
fn a_start_with_old_files_does_not_hide_the_votes_since_a_rollback() {
    let mut network = Testnet::start(1, 2);
    network.commit(0, &batch("kept"));
    let agreed = network.wait_same_head();
    network.stop_all();
    let home = network.home(1).clone();
    let user = home.user().with("DGT_HOME", home.path());
    user.ok("mkdir old; cp -a $DGT_HOME/data $DGT_HOME/etc old");
    (0..2).for_each(|index| drop(network.home(index).on_folder(&agreed.rollback()).ok()));
    network.start_all();
    network.wait_ready();
    network.commit(0, &batch("voted for"));
    network.stop_all();

    user.ok("rm -r ${DGT_HOME:?}/data; cp -a old/. $DGT_HOME");
    network.start_node(1);
    network.stop(1);
    home.on_folder(&agreed.rollback()).ok();
    // No peer is there to remind it of its votes.
    network.start_node(1);
    network.client(1).wait_status("duty", "forgot");
}

#[test]
#[ignore = "slow"]
fn an_empty_marker_does_not_stop_the_start() {
    let mut network = Testnet::start(1, 1);
    network.commit(0, &batch("kept"));
    let head = network.wait_same_head();
    network.stop_all();
    let id = roll_all_back(&network, [0], (head.height, &head.id));
    std::fs::write(network.home(0).path().join(format!("keys/ran-in-{id}")), "").unwrap();
    network.start_node(0);
    assert_eq!(network.status(0)["network_id"], *id);
}

#[test]
#[ignore = "slow"]
fn an_emptied_node_fetches_the_blocks_up_to_the_rollback_and_votes() {
    // When the wiped node starts, no block has been finalized under the new network id. Node 2 stays down at first, so
    // the first new block needs the wiped node's vote.
    let mut network = Testnet::start(1, 4);
    for number in 0..3 {
        network.commit(number, &batch(&format!("early {number}")));
    }
    let head = network.wait_same_head();
    let block = block_at(network.client(0), head.height - 1);
    network.stop_all();
    roll_all_back(&network, 0..4, (head.height - 1, &block));
    empty(network.home(3));
    std::fs::remove_file(network.home(3).path().join("keys/vote-generation")).unwrap();
    [0, 1, 3].into_iter().for_each(|index| network.start_node(index));
    network.wait_height(3, head.height - 1);
    network.commit(0, &batch("needs it"));
    network.start_node(2);
    network.commit_until_all_vote("all");
    check_stopped(&mut network);
}

#[test]
#[ignore = "slow"]
fn a_killed_rollback_has_no_effect_or_can_be_completed() {
    check_killed_rollbacks(Layout::OnePair);
}

fn check_killed_rollbacks(layout: Layout) {
    let mut random = Random::from_env();
    let home = layout.new_home();
    let node = home.start();
    for number in 0..30 {
        if layout == Layout::PairPerMib && number % 10 == 0 {
            node.client().commit(&pairs::filling(&format!("full{number}")));
        }
        let transactions: Vec<_> = (0..20).map(|index| set(&format!("{number}-{index}"), 1)).collect();
        node.client().commit(&signed(&transactions));
    }
    let head = node.client().head();
    let block = block_at(node.client(), 3);
    node.stop();
    let kept = home.scratch("kept");
    let network = home.path().join("etc/network.toml");
    let lives = home.path().join("keys/vote-generation");
    copy_files(&home.data(), &kept);
    let [text, last_life] = [&network, &lives].map(|file| std::fs::read_to_string(file).unwrap());
    let began = Instant::now();
    roll_back(&home, 3, &block).ok();
    let length = began.elapsed();
    let done = home.digests();
    assert_eq!(pairs::count(&home), if layout == Layout::OnePair { 1 } else { 2 });
    let mut stages = [0; 3];
    for _ in 0..number_from_env("DGT_ROLLBACK_KILLS", 6) {
        copy_files(&kept, &home.data());
        std::fs::write(&network, &text).unwrap();
        std::fs::write(&lives, &last_life).unwrap();
        let mut command = home.user().command(&rollback(&home, 3, &block));
        let mut process = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        // Sleep for a random time before killing the process. There is no event to wait for.
        let micros = u64::try_from(length.as_micros()).unwrap();
        std::thread::sleep(Duration::from_micros(random.below(0..micros)));
        process.kill().unwrap();
        process.wait().unwrap();
        // The files that were put back count as copies.
        match Start::new(&home).arg("--trust-vote-store").spawn().serving() {
            Err(refused) => {
                assert_says(&refused.failed(1), &format!("dgt rollback --to-height 3 --to-block {block}"));
                stages[1] += 1;
            }
            Ok(node) => {
                let found: HeadBlock = node.client().head();
                assert!(found == head || (found.height, &found.id) == (3, &block), "{found:?}");
                stages[if found == head { 0 } else { 2 }] += 1;
                node.stop();
            }
        }
        roll_back(&home, 3, &block).ok();
        assert_eq!(home.digests()[..3], done[..3]);
        home.on_folder("verify").ok();
    }
    eprintln!("killed rollbacks [no effect, incomplete, complete]: {stages:?}");
    let node = home.start();
    node.client().commit(&batch("afterwards"));
    node.stop();

    // Restore the files from before the rollback. The node must refuse to start, because `keys/vote-generation` records
    // that it has voted under the new network id.
    copy_files(&kept, &home.data());
    assert_says(&home.refusal(), "a rollback that this node has not finished");
    roll_back(&home, 3, &block).ok();
    let node = home.start();
    assert_eq!(node.client().status()["duty"], "forgot");
    let answer = node.client().try_get("/readyz").unwrap();
    assert!(answer.status == 503 && answer.text.contains("as the only validator"), "{answer:?}");
    node.stop();
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_network_can_be_moved_and_a_rolled_back_copy_is_a_separate_network() {
    let mut network = Testnet::start(1, 4);
    network.commit(0, &batch("in the old place"));
    let head = network.wait_same_head();
    network.stop_all();

    // Move the network to other folders and ports.
    let mut moved = network.moved("moved");
    (0..3).for_each(|index| moved.start_node(index));
    until("a quorum is heard", || moved.status(0), |status| status["is_quorum_heard"] == true);
    let advice = moved.client(0).wait_refusal("keys/vote-generation is a copy");
    assert!(advice.contains("Missing: c1-4") && !advice.contains("dgt rollback"), "{advice}");
    moved.start_node(3);
    moved.wait_ready();
    assert_eq!(moved.wait_same_head(), head);
    moved.commit_until_all_vote("in the new place");
    check_stopped(&mut moved);

    // Run a copy of the network, with the same keys, alongside the original, as an operator might for experiments.
    let mut trial = moved.moved("trial");
    roll_all_back(&trial, 0..4, (head.height, &head.id));
    moved.start_all();
    trial.start_all();
    moved.wait_ready();
    trial.wait_ready();
    assert_ne!(moved.status(0)["network_id"], trial.status(0)["network_id"]);
    trial.commit_until_all_vote("tried");
    moved.commit_until_all_vote("meant");
    check_stopped(&mut trial);
    check_stopped(&mut moved);
}

mod long {
    use super::{
        Layout, Testnet, assert_says, batch, check_killed_rollbacks, check_stopped, copy_files, roll_all_back,
    };

    #[test]
    #[ignore = "slow"]
    fn nodes_recommend_a_rollback_when_too_many_are_restored() {
        let mut network = Testnet::start(1, 4);
        network.commit(0, &batch("before the copy"));
        let old = network.wait_same_head();
        network.stop_all();
        let copy = |index: usize| network.home(index).scratch(&format!("older {index}"));
        (0..3).for_each(|index| copy_files(&network.home(index).data(), &copy(index)));
        let copies: Vec<_> = (0..3).map(copy).collect();
        network.start_all();
        network.wait_ready();
        for number in 0..3 {
            network.commit(number, &batch(&format!("lost {number}")));
        }
        network.stop_all();
        for (index, copied) in copies.iter().enumerate() {
            copy_files(copied, &network.home(index).data());
        }
        network.start_all();
        for index in 0..4 {
            let client = network.client(index);
            client.wait_refusal("dgt rollback");
            let fault = network.status(index)["fault"].to_string();
            assert!(fault.contains("dgt rollback"), "/status: {fault}");
            let refused = client.try_submit(&[batch("refused")]).unwrap();
            assert!(refused.status == 503 && refused.text.contains("dgt rollback"), "{refused:?}");
        }
        let status = network.user_of(3).ok("dgt status");
        assert_says(&status, "\nstate      WAIT\nquorum     not reached: 4 of 4 heard, ");
        assert_says(&status, " of 4 can vote, 3 must vote");
        assert!(network.stop(0).contains("dgt rollback"), "the log must also recommend `dgt rollback`");
        network.stop_all();

        roll_all_back(&network, 0..4, (old.height, &old.id));
        network.start_all();
        network.wait_ready();
        network.commit_until_all_vote("after");
        check_stopped(&mut network);
    }

    #[test]
    #[ignore = "slow"]
    fn a_killed_rollback_across_pairs_has_no_effect_or_can_be_completed() {
        check_killed_rollbacks(Layout::PairPerMib);
    }
}
