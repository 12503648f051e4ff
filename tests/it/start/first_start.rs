//! Tests how a node's first start can fail. If a key or the network file is missing, the node reports this and does not
//! generate a replacement, so the next start succeeds once the file is put back.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use tests::lmdb::FILES;
use tests::node::{Home, Node, Start};
use tests::sites::network_id;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};

/// All files below a folder, with their content.
fn files(folder: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut found = BTreeMap::new();
    for entry in std::fs::read_dir(folder).into_iter().flatten() {
        let path = entry.unwrap().path();
        match path.is_dir() {
            true => found.append(&mut files(&path)),
            false => _ = found.insert(path.clone(), std::fs::read(path).unwrap()),
        }
    }
    found
}

/// Asserts that startup fails with an error that contains `words`, and that no file is changed.
fn refuses(home: &Home, start: Start, words: &[&str]) {
    let before = files(&home.path());
    assert_says_all(&start.refusal(), words);
    let after = files(&home.path());
    assert!(before == after, "{:?} became {:?}", before.keys(), after.keys());
}

fn as_settled(home: &Home) -> Start {
    Start::as_settled(home, &[])
}

fn network_of(node: &Node) -> String {
    let line = node.greeting().iter().find_map(|line| line.trim().strip_prefix("network"));
    line.unwrap().trim().to_owned()
}

/// The id of the network that a network file defines.
fn id_of(home: &Home, file: &Path) -> String {
    network_id(&home.user().ok(&format!("dgt genesis show {}", file.display())))
}

#[test]
fn a_missing_network_file_or_key_is_named_and_not_replaced() {
    let network = Testnet::create(1, 4);
    let home = network.home(0);
    let file = network.path().join("network.toml");
    let own = home.path().join("etc/network.toml");
    std::fs::remove_file(&own).unwrap();
    refuses(home, as_settled(home), &["network.peers is set", "dgt start --network"]);
    assert_says(&home.on_folder("doctor").failed(1), "problem");
    home.on_folder("doctor --network net/network.toml").ok();

    let keys = home.path().join("keys");
    let away = home.path().join("away");
    std::fs::rename(&keys, &away).unwrap();
    refuses(home, as_settled(home).arg("--network").arg(&file), &["vote.priv is missing", "put it back"]);
    let _ = std::fs::remove_dir_all(&keys);
    std::fs::rename(&away, &keys).unwrap();
    std::fs::rename(keys.join("net.priv"), home.scratch("net.priv")).unwrap();
    refuses(home, as_settled(home).arg("--network").arg(&file), &["net.priv is missing, but"]);
    std::fs::rename(home.scratch("net.priv"), keys.join("net.priv")).unwrap();

    let node = as_settled(home).arg("--network").arg(&file).serve();
    assert_eq!(network_of(&node), id_of(home, &file));
    assert!(node.greeting().iter().any(|line| line.contains("Waiting for 2 more validators")));
    node.stop();
    std::fs::remove_file(&own).unwrap();
    refuses(home, as_settled(home).arg("--set").arg("network.peers="), &["network.toml is missing, but"]);
}

#[test]
fn a_mistaken_single_node_network_can_be_replaced_only_while_it_is_empty() {
    let network = Testnet::create(1, 4);
    let home = network.home(0);
    let file = network.path().join("network.toml");
    std::fs::remove_file(home.path().join("etc/network.toml")).unwrap();
    let alone = || Start::new(home).arg("--set").arg("network.peers=").arg("--set").arg("network.address=");
    let mistaken = alone().arg("--new-network").serve();
    assert_ne!(network_of(&mistaken), id_of(home, &file));
    mistaken.stop();
    let right = as_settled(home).arg("--network").arg(&file).serve();
    assert_eq!(network_of(&right), id_of(home, &file));
    right.stop();
    as_settled(home).serve().stop();
    // The stores already belong to this network, so passing its network file again must not recreate them.
    std::fs::remove_file(home.path().join("etc/network.toml")).unwrap();
    let before = std::fs::metadata(home.file(FILES[0])).unwrap().ino();
    as_settled(home).arg("--network").arg(&file).serve().stop();
    assert_eq!(std::fs::metadata(home.file(FILES[0])).unwrap().ino(), before);

    // Once the accidental single-node network has committed a block, the node refuses to switch networks. The error
    // names the files that would be lost.
    let lone = Home::new();
    let file = network.path().join("network.toml");
    for name in ["vote", "net", "admin"] {
        for half in ["priv", "pub"] {
            let from = network.home(1).path().join(format!("keys/{name}.{half}"));
            if from.exists() {
                std::fs::create_dir_all(lone.path().join("keys")).unwrap();
                std::fs::copy(from, lone.path().join(format!("keys/{name}.{half}"))).unwrap();
            }
        }
    }
    let node = Start::new(&lone).arg("--new-network").serve();
    node.user().ok("dgt bgt set alice 1");
    node.stop();
    let settings = std::fs::read_to_string(network.home(1).path().join("etc/dgt.toml")).unwrap();
    std::fs::write(lone.path().join("etc/dgt.toml"), settings).unwrap();
    let stored = lone.path().join("etc/network.toml");
    let data = lone.data();
    let named = format!("remove {} and {}/*.lmdb", stored.display(), data.display());
    refuses(&lone, as_settled(&lone).arg("--network").arg(&file), &["the ledger in", &named]);
    std::fs::remove_file(stored).unwrap();
    FILES.iter().for_each(|name| std::fs::remove_file(data.join(name)).unwrap());
    let node = as_settled(&lone).arg("--network").arg(&file).serve();
    assert_eq!(network_of(&node), id_of(&lone, &file));
    node.stop();
}

#[test]
fn an_invalid_network_file_is_not_copied() {
    let network = Testnet::create(1, 4);
    let home = network.home(0);
    let file = network.path().join("network.toml");
    std::fs::remove_file(home.path().join("etc/network.toml")).unwrap();
    let text = std::fs::read_to_string(&file).unwrap();
    let key =
        |name: &str| std::fs::read_to_string(home.path().join("keys").join(name)).unwrap().trim().to_owned();
    let vote = key("vote.pub");
    let net = key("net.pub");
    let swapped = text.replace(&vote, "V").replace(&net, &vote).replace('V', &net);
    let time = text.lines().find_map(|line| line.strip_prefix("time_ms = ")).unwrap();
    for (text, words) in [
        (text.replace(&vote, &"5".repeat(64)), &["the vote key", "is not in the network file"][..]),
        (swapped, &["as the net_key of c1-1", "swapped"]),
        (text.replace(time, &time[..10]), &["is in seconds", "20"]),
        (text.replace("delegate = true", "delegate = false"), &["delegates"]),
    ] {
        let wrong = home.scratch("wrong.toml");
        std::fs::write(&wrong, text).unwrap();
        refuses(home, as_settled(home).arg("--network").arg(&wrong), words);
    }
    as_settled(home).arg("--network").arg(&file).serve().stop();
}
