//! Repetitions, large snapshots, and scenarios that have to wait.

use std::collections::BTreeSet;
use std::ffi::OsStr;

use tests::binary::Ran;
use tests::faults::Operation::{Open, Sync, Through, Write};
use tests::faults::{Action, Faults, Rule};
use tests::lmdb::{BLOCK, CONSENSUS, MERKLE, RECEIPTS};
use tests::load::batch;
use tests::node::{Home, Start};
use tests::pruning::{self, KEPT_BLOCKS, PRUNE_ALL, Past, add_blocks, base_of, close_pair, end_epoch};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::assert_says;

use super::common::{Operator, assert_same_state, files, recipe};
use super::joining::join_after;
use super::relay::{Relay, Reply};
use super::sources::assert_blames;

#[test]
#[ignore = "slow"]
fn a_fifth_validator_joins_after_ten_boundaries_when_old_states_are_gone() {
    join_after(10, 150);
}

#[test]
#[ignore = "slow"]
fn a_kill_at_any_step_leaves_the_old_ledger_or_the_new_one_or_names_the_command() {
    let network = Testnet::start(1, 1);
    let (member, source) = (network.home(0), network.client(0));
    let [home, old] = ["replica", "old"].map(|name| member.beside(name));
    let past = Past::commit(source);
    let replica = follow(&old, member, source.url()).serve();
    replica.client().wait_same_head(source);
    replica.stop();
    end_epoch(&network);
    add_blocks(source, 3);
    let height = source.head().height;
    let operator = Operator::of(member, source);
    let relay = Relay::to(source.url());
    // A source without blocks, so that a started node shows what it has on its disk.
    let silent = member.scratch("empty");
    std::fs::create_dir(&silent).unwrap();
    let faults = Faults::of(&home);
    let (user, wrapper) = (home.user(), faults.wrapper().join(OsStr::new(" ")));
    let names = [BLOCK, RECEIPTS, "ids-01.lmdb", MERKLE, CONSENSUS, "data"];
    let rules = names.into_iter().flat_map(|file| [Open, Write, Through, Sync].map(|it| (file, it)));
    let mut outcomes = Vec::new();
    for ((file, operation), has_ledger) in rules.flat_map(|rule| [(rule, true), (rule, false)]) {
        let words = format!("{}{}", relay.url, if has_ledger { " --replace" } else { "" });
        for skip in 0.. {
            user.copy(old.path(), home.path());
            if !has_ledger {
                std::fs::remove_dir_all(home.data()).unwrap();
            }
            relay.take_served();
            let rule = Rule::new(file, operation, Action::Kill).after(skip);
            faults.set(&[rule]);
            let install = operator.line(&format!("install {words} --home replica"));
            if let ended @ Ran { code: Some(_), .. } = user.run(&format!("{} {install}", wrapper.display())) {
                ended.ok();
                break;
            }
            // The start works on a copy, so that the repeated command finds what the kill has left.
            let tried = member.beside("tried");
            user.copy(home.path(), tried.path());
            outcomes.push(match Start::new(&tried).arg("--follow").arg(&silent).spawn().serving() {
                Ok(node) => match (node.client().head().height, base_of(node.client())) {
                    (head, None) if head == if has_ledger { past.height } else { 0 } => "old",
                    found if found == (height, Some(height)) => "new",
                    found => panic!("{rule}: {found:?}"),
                },
                Err(refused) => {
                    assert_says(&refused.failed(1), "dgt snapshot install");
                    "refused"
                }
            });
            // After a complete installation, --replace asks for another one.
            if outcomes.last() == Some(&"new") && !home.data().join("download/snapshot.json").exists() {
                relay.take_served();
            }
            operator.install(&home, &words).ok();
            let served = relay.take_served();
            assert_eq!(BTreeSet::from_iter(&served).len(), served.len(), "{rule}: {served:?}");
            assert!(!home.data().join("download").exists(), "{rule}");
            assert_says(&home.on_folder("verify").ok(), &operator.block);
        }
    }
    println!("{} kills", outcomes.len());
    assert_eq!(BTreeSet::from_iter(outcomes), ["new", "old", "refused"].into());
}

#[test]
#[ignore = "slow"]
fn a_large_state_is_completed_although_its_first_source_goes_silent() {
    let home = Home::new();
    let node = home.start();
    let url = node.client().url();
    let rows: String =
        (0..200).map(|id| format!("{id},{}\n", format!("row {id:03} ").repeat(7_000))).collect();
    node.user().save("rows.csv", format!("id,text\n{rows}"));
    node.user().ok("dgt container import rows rows.csv --create --key c1/dgt1/keys/admin.priv");
    let operator = Operator::of(&home, node.client());
    operator.save("whole", url).ok();
    assert_eq!(files(&home.scratch("whole/state")).len(), 16);

    let relay = Relay::to(url);
    let path = format!("/snapshot/{}/5", node.client().head().height);
    for (name, lie) in [("silent", (|_| Reply::Silence) as fn(_) -> _), ("closed", |_| Reply::Nothing)] {
        relay.lie(&path, Box::new(lie));
        let ran = operator.install(&home.beside(name), &format!("{},{url}", relay.url));
        assert_blames(&ran.stderr, &relay.url, "state chunk 5", "no answer");
        ran.ok();
        assert_eq!(relay.take_served().len(), 5, "the source must lose its turn");
    }
    node.stop();
    assert_same_state(&home.beside("silent"), &home);
}

#[test]
#[ignore = "slow"]
fn a_validator_whose_peers_have_pruned_its_next_block_votes_after_a_replacement() {
    let mut network = pruning::start(4);
    let user = network.home(0).user();
    let past = Past::commit(network.client(0));
    network.wait_same_head();
    network.stop(2);
    end_epoch(&network);
    close_pair(network.client(0));
    add_blocks(network.client(0), KEPT_BLOCKS + 8);
    let head = network.wait_same_head();
    let [archive, prune] = recipe("prune", &network);
    user.ok(&archive);
    network.stop_all();
    let prune = format!("{} --force", prune.replace("HEIGHT", &head.height.to_string()));
    assert_says(&user.ok(&prune), "deleted the blocks 0 to");
    for index in [1, 3] {
        network.home(index).on_folder(PRUNE_ALL).ok();
    }
    network.start_all();
    network.client(2).wait_for("/status", "dgt snapshot install --replace");
    network.stop(2);
    let [replace] = recipe("replace", &network);
    user.ok(&replace);
    network.start_node(2);
    network.commit_until_all_vote("back");
    network.stop(3);
    network.commit(2, &batch("needs it"));
    past.assert_remembered(network.client(2));
    network.wait_same_head();
    network.stop_all();
    network.check_votes();
    assert_same_state(network.home(2), network.home(0));
}
