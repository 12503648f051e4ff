//! Sources that lie, stop, or ask for a login.

use std::collections::BTreeSet;
use std::process::Stdio;
use std::time::{Duration, Instant};

use data_encoding::BASE64;
use ledger_types::BlockHeader;
use serde_json::Value;
use tests::epochs::change_quorum;
use tests::load::batch;
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::pruning::{Past, add_blocks};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::user::assert_says;
use tests::wait::{PATIENCE, until};

use super::common::{Operator, assert_same_state, files, flip_last_byte};
use super::relay::{LISTS, Lie, Relay, Reply, bytes, json};

fn change_base64(value: &mut Value, change: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = BASE64.decode(value.as_str().unwrap().as_bytes()).unwrap();
    change(&mut bytes);
    *value = BASE64.encode(&bytes).into();
}

fn backdate(header: &mut Value) {
    change_base64(header, |bytes| {
        let header = BlockHeader::decode(bytes.clone().into()).unwrap();
        *bytes = BlockHeader { time_ms: header.time_ms - 1, ..header }.encode();
    });
}

/// The path, the lie, and the part and the cause that the command names.
fn lies(height: u64) -> Vec<(&'static str, Lie, String, &'static str)> {
    let list = |change: fn(&mut Vec<Value>)| json("/epochs", move |it| change(it.as_array_mut().unwrap()));
    let flip = |at: usize| {
        move |it: &mut Value| change_base64(it, |bytes| *bytes.iter_mut().nth_back(at).unwrap() ^= 1)
    };
    let flip_last = || bytes(|body| *body.last_mut().unwrap() ^= 1);
    let missing = || -> Lie { Box::new(|_| Reply::NotFound) };
    let without_first_value = bytes(|body| {
        let len = u32::from_be_bytes(body[35..39].try_into().unwrap());
        body.drain(..39 + len as usize);
    });
    let mut first = None;
    let repeated: Lie = Box::new(move |body| Reply::Body(first.get_or_insert(body).clone()));
    let (anchor, manifest, epochs, state) =
        ("the header of --block", "the manifest", "the epoch proofs", "state chunk root");
    let [top, second] = [height, height - LISTS].map(|height| format!("id chunk {height}"));
    let lies = [
        ("/blocks/", json("/headers/0", backdate), anchor, "sent the header of another block"),
        ("/blocks/", missing(), anchor, "the source returned 404"),
        ("/snapshot?", json("/header", backdate), manifest, "the snapshot's block"),
        ("/snapshot?", json("/certificate", |it| *it = Value::Null), manifest, "there is no certificate"),
        ("/snapshot?", json("/certificate", flip(0)), manifest, "invalid certificate"),
        ("/snapshot?", json("/manifest", flip(4)), manifest, "the state's root is"),
        ("/snapshot?", bytes(|body| body.truncate(10)), manifest, "the response is not JSON"),
        ("/network", list(|epochs| drop(epochs.remove(0))), epochs, "the node sent no proof of epoch 1"),
        ("/network", list(|epochs| drop(epochs.pop())), epochs, "the node sent no proof of epoch 2"),
        (
            "/network",
            list(|epochs| epochs.insert(0, epochs[0].clone())),
            epochs,
            "the node sent no proof of epoch 2",
        ),
        ("/network", json("/epochs/0/header", backdate), epochs, "invalid proof of epoch 1"),
        ("/snapshot/", flip_last(), state, "its values do not match the hash"),
        ("/snapshot/", without_first_value, state, "its values do not match the hash"),
        ("/snapshot/", bytes(|body| body.extend_from_within(..)), state, "order of addresses"),
        ("/snapshot/", bytes(|body| body.resize(9 << 20, 0)), state, "it exceeds"),
        ("/snapshot/", missing(), state, "the source returned 404"),
        ("/ids/", flip_last(), &top, "lists of ids do not match the hash"),
        ("/ids/", bytes(|body| body[7] += 1), &top, "lists of ids do not match the hash"),
        ("/ids/", bytes(|body| body.resize(40 << 20, 0)), &top, "larger than"),
        ("/ids/", repeated, &second, "it does not contain block"),
        ("/ids/", missing(), &top, "the source returned 404"),
    ];
    lies.into_iter().map(|(path, lie, part, cause)| (path, lie, part.to_owned(), cause)).collect()
}

#[track_caller]
pub(super) fn assert_blames(printed: &str, source: &str, part: &str, cause: &str) {
    let beginning = format!("warning: {source}: {part}: ");
    let is_blame = |line: &str| line.starts_with(&beginning) && line.contains(cause);
    assert!(printed.lines().any(is_blame), "no {beginning:?} with {cause:?} in:\n{printed}");
}

#[test]
#[ignore = "slow"]
fn a_source_that_lies_is_named_at_that_part_and_another_completes_the_download() {
    let home = Home::new();
    let node = home.start();
    let client = node.client();
    let past = Past::commit(client);
    change_quorum(&home, client, "nodes");
    change_quorum(&home, client, "clusters");
    add_blocks(client, LISTS);
    let height = client.head().height;
    let operator = Operator::of(&home, client);
    let relay = Relay::to(client.url());
    // From now on the node has a snapshot, so the relay never has to let the next source go first.
    operator.save("honest", client.url()).ok();
    for (number, (path, lie, part, cause)) in lies(height).into_iter().enumerate() {
        relay.lie(path, lie);
        let folder = format!("snapshot-{number}");
        let ran = operator.save(&folder, &format!("{},{}", relay.url, client.url()));
        assert_blames(&ran.stderr, &relay.url, &part, cause);
        assert_says(&ran.ok(), &format!("block   {height} {}", operator.block));
    }
    let refusal = operator.save("alone", &relay.url).failed(1);
    assert_says(&refusal, &format!("no source has a complete snapshot ({}: id chunk {height}: ", relay.url));

    // No hash proves a list above the height that was asked for, so it must not reach the log.
    relay.lie(
        "/ids/",
        bytes(|body| {
            body[43] += 1;
            body.extend([&[0, 0, 0, 24][..], &[7; 24]].concat());
        }),
    );
    operator.save("padded", &relay.url).ok();
    for file in files(&home.scratch("padded/ids")) {
        let stored = std::fs::read(&file).unwrap();
        assert!(!stored.ends_with(&[7; 24]), "{file:?} has a list that nothing proves");
    }
    let installed = home.beside("installed");
    operator.install(&installed, &relay.url).ok();
    let replica = follow(&installed, &home, client.url()).serve();
    replica.client().wait_ready();
    past.assert_remembered(replica.client());
    replica.client().wait_same_head(node.client());
    for node in [replica, node] {
        node.stop();
    }
    assert_same_state(&installed, &home);
}

#[test]
fn no_verified_chunk_is_fetched_twice_after_a_kill_or_a_move_to_a_newer_snapshot() {
    let mut network = Testnet::start(1, 1);
    add_blocks(network.client(0), 4 * LISTS - 1);
    let height = network.client(0).head().height;
    let relay = Relay::to(network.client(0).url());
    let (member, home) = (network.home(0).beside("net/dgt_clust/c1/dgt1"), network.home(0).beside("new"));
    let operator = Operator::of(&member, network.client(0));
    let download = home.data().join("download");
    let kill_at = |height: u64| {
        relay.lie(&format!("/ids/{height}"), Box::new(|_| Reply::Silence));
        let before = relay.silences();
        let install = operator.line(&format!("install {} --home new", relay.url));
        let mut child = member.user().command(&install).stderr(Stdio::null()).spawn().unwrap();
        until("the command asks for the chunk", || relay.silences(), |now| *now > before);
        assert_says(&operator.install(&home, &relay.url).failed(1), "is held by process");
        child.kill().unwrap();
        child.wait().unwrap();
        relay.take_served()
    };
    let [first, second, third, fourth] =
        [0, 1, 2, 3].map(|chunks| format!("/ids/{}", height - chunks * LISTS));
    assert_eq!(kill_at(height - LISTS), [format!("/snapshot/{height}/root"), first.clone()]);
    assert_eq!(kill_at(height - 2 * LISTS), [second]);
    flip_last_byte(files(&download.join("ids")).last().unwrap());
    assert_eq!(kill_at(height - 3 * LISTS), [first, third], "only a damaged file is fetched again");

    // A restart deletes the node's snapshot, of which the command now lacks a chunk.
    flip_last_byte(&download.join("state/root"));
    network.commit(0, &batch("newer"));
    network.stop(0);
    network.start_node(0);
    relay.be_honest();
    let ran = operator.install(&home, &relay.url);
    assert_blames(&ran.stderr, &relay.url, "state chunk root", "no snapshot of that height");
    assert_says(&ran.ok(), "chunks  6, of which 3 were fetched now");
    let newer = [format!("/snapshot/{}/root", height + 1), format!("/ids/{}", height + 1), fourth];
    assert_eq!(BTreeSet::from_iter(relay.take_served()), newer.into());
    assert!(!download.exists());
    network.stop(0);
    assert_same_state(&home, &member);
}

#[test]
#[ignore = "needs faketime"]
fn a_snapshot_that_is_much_older_than_the_trusted_block_is_refused() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("early"));
    Operator::of(&home, node.client()).save("old", node.client().url()).ok();
    node.stop();
    let node = Start::under(&home, &at_another_time("+2h")).serve();
    node.client().commit(&batch("late"));
    let operator = Operator::of(&home, node.client());
    let ran = operator.save("new", &format!("old,{}", node.client().url()));
    assert_blames(
        &ran.stderr,
        "old",
        "the manifest",
        "more than an hour older than the block that --block names",
    );
    assert_says(&ran.ok(), &operator.block);
}

#[test]
fn a_source_with_a_login_gets_the_token_of_the_credentials() {
    let closed = Closed::start(&[]);
    let home = &closed.site.home;
    let token = closed.add("writer", "write");
    let client = dgt_client::Client::builder(&closed.url).token(&token).build().unwrap();
    client.commit(&batch("one"), PATIENCE).unwrap();
    let block = client.blocks().next().unwrap().unwrap().header_signature.to_string();
    let operator = Operator { member: home, block };
    assert_says(&operator.save("snapshot", &closed.url).failed(1), "needs a valid token");
    closed.save(format!("{} {}\n", closed.url, closed.add("reader", "read")));
    operator.save("snapshot", &closed.url).ok();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_busy_source_is_asked_again_and_one_with_tiny_chunks_loses_its_turn() {
        const TURN_PARTS: u64 = 100;
        let home = Home::new();
        let node = home.start();
        let client = node.client();
        add_blocks(client, (TURN_PARTS + 5) * LISTS);
        let operator = Operator::of(&home, client);
        let relay = Relay::to(client.url());
        let mut since = None;
        // Longer than an unreachable source is waited for.
        let mut is_busy = move || since.get_or_insert_with(Instant::now).elapsed() < Duration::from_secs(3);
        relay
            .lie("/snapshot/", Box::new(move |body| if is_busy() { Reply::Busy } else { Reply::Body(body) }));
        let ran = operator.save("patient", &relay.url);
        assert!(!ran.stderr.contains("warning"), "{ran:?}");
        ran.ok();
        assert!(relay.take_served().len() as u64 > TURN_PARTS + 5);

        operator.save("shared", &format!("{},{}", relay.url, client.url())).ok();
        assert!((1..=TURN_PARTS).contains(&(relay.take_served().len() as u64)));
    }
}
