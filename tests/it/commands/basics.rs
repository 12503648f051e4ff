//! Tests the main commands of `dgt` by running them as a user would in a shell.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use ledger_types::PublicKey;
use ledger_types::signature::Curve;
use tests::governance::keygen;
use tests::lmdb::FILES;
use tests::node::{Home, Node, Start};
use tests::user::{assert_says, assert_says_all};

fn mode(path: &Path) -> u32 {
    std::fs::metadata(path).unwrap().permissions().mode() & 0o777
}

fn line(path: &Path) -> String {
    let text = std::fs::read_to_string(path).unwrap();
    let line = text.strip_suffix('\n').unwrap();
    assert!(!line.contains('\n'), "{text:?}");
    line.to_owned()
}

#[test]
fn version_and_help_succeed_and_invalid_arguments_give_exit_code_2() {
    let home = Home::new();
    let version = home.user().ok("dgt version");
    assert_eq!(version, home.user().ok("dgt --version"));
    assert!(version.starts_with("dgt ") && version.trim().split('.').count() == 3, "{version}");
    let help = home.user().ok("dgt --help");
    for command in ["start", "keygen", "genesis", "bgt", "digest", "verify", "version"] {
        assert!(help.contains(&format!("\n  {command}")), "{command} is missing from {help}");
    }
    assert!(help.contains("\n\nRun a node:\n  start ") && !help.contains("Commands:"), "{help}");
    for same in [home.user().ok("dgt help"), home.user().ok("dgt -h")] {
        assert_eq!(same, help);
    }
    for wrong in ["dgt nonsense", "dgt", "dgt start --no-such", "dgt bgt set alice", "dgt bgt set a -1"] {
        let ran = home.user().run(wrong);
        assert_eq!((ran.code, ran.stdout.as_str()), (Some(2), ""), "{wrong:?}: {ran:?}");
        assert!(ran.stderr.contains("Usage"), "{wrong:?}: {ran:?}");
    }
}

#[test]
fn keygen_writes_a_key_pair_and_replaces_it_only_with_force() {
    let home = Home::of_newcomer("node");
    let keys = home.scratch("keys");
    let folder = keys.to_str().unwrap();
    for (kind, curve) in [("ed25519", Curve::Ed25519), ("secp256k1", Curve::Secp256k1)] {
        let printed = home.dgt(["keygen", kind, "--key-type", kind, "--key-dir", folder]).ok();
        let private = keys.join(format!("{kind}.priv"));
        let public = keys.join(format!("{kind}.pub"));
        let secret = line(&private);
        let key = line(&public);
        assert_eq!(mode(&private), 0o600);
        assert_eq!(key.parse::<PublicKey>().unwrap().curve(), curve);
        assert!(printed.contains(&key) && !printed.contains(&secret), "{printed}");
        let secret = data_encoding::HEXLOWER.decode(secret.as_bytes()).unwrap().try_into().unwrap();
        let derived = ledger_types::PrivateKey::from_bytes(curve, secret).unwrap().public_key();
        assert_eq!(derived.to_string(), key);

        assert_says(&home.dgt(["keygen", kind, "--key-dir", folder]).failed(1), "--force");
        assert_eq!(line(&public), key, "the key was overwritten without --force");
        home.dgt(["keygen", kind, "--key-dir", folder, "--force"]).ok();
        assert_ne!(line(&public), key);
        assert_eq!(mode(&private), 0o600);
    }
    home.user().ok("dgt keygen");
    assert_eq!(mode(&home.scratch(".dgt/keys/default.priv")), 0o600);
    for bad in ["", "../x", "a/b", ".hidden"] {
        home.dgt(["keygen", bad, "--key-dir", folder]).failed(1);
    }
}

#[test]
fn the_first_start_creates_a_node_and_prints_its_folder_and_address() {
    let home = Home::new();
    let node = home.start();
    let greeting = node.greeting().join("\n");
    let url = node.client().url();
    assert!(greeting.starts_with("dgt ") && greeting.contains("c1-1"), "{greeting}");
    assert_says_all(
        &greeting,
        &["new keys", "height   0", home.data().to_str().unwrap(), url, "container create notes"],
    );
    if tests::binary::dgt().starts_with(tests::workspace::profile_dir()) {
        let says_so = greeting.contains("not optimized; for full speed, use `cargo run --release");
        assert_eq!(says_so, cfg!(debug_assertions), "{greeting}");
    }
    for folder in ["etc", "keys", "data", "logs", "backup"] {
        assert!(home.path().join(folder).is_dir(), "{folder}");
    }
    assert!(FILES.iter().all(|name| home.file(name).is_file()));
    for entry in std::fs::read_dir(home.path().join("keys")).unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|extension| extension == "priv") {
            assert_eq!(mode(&path), 0o600, "{}", path.display());
        }
    }
    assert!(
        greeting.contains("--home"),
        "the greeting must mention --home, since a node in the wrong folder looks empty: {greeting}"
    );
    // The commands that the greeting suggests must work exactly as printed.
    let attempts = node.greeting().iter().filter(|line| line.contains(" notes"));
    let printed = Vec::from_iter(attempts.map(|attempt| home.user().ok(attempt)));
    assert!(printed[1] == "wrote 1 row to notes\n" && printed[2].contains("hello"), "{printed:?}");
    let network =
        |node: &Node| node.greeting().iter().find(|line| line.trim().starts_with("network")).cloned();
    let first = network(&node);
    assert_says(&node.stop(), "stopping");
    let again = home.start();
    assert_eq!(network(&again), first);
    let greeting = again.greeting().join("\n");
    assert!(greeting.contains("height   2") && !greeting.contains("new keys"), "{greeting}");
    assert!(!greeting.contains(" notes"), "the example must not be suggested again: {greeting}");
    again.stop();
}

#[test]
fn start_refuses_an_address_in_use() {
    let home = Home::new();
    let other = Home::new();
    let node = home.start();
    let address = node.client().url().strip_prefix("http://").unwrap();
    assert_says(&other.on_folder(&format!("start --api {address}")).failed(1), address);
    node.stop();
    Start::new(&other).serve().stop();
}

#[test]
fn bgt_creates_changes_transfers_and_shows_wallets() {
    let home = Home::new();
    let node = home.start();
    let user = node.user();
    let committed = user.ok("dgt bgt set alice 100 --show-batches");
    let id = committed.trim().strip_prefix("opened alice with 100\nCOMMITTED ").unwrap();
    assert!(node.client().outcome(id) == tests::client::Outcome::Committed && id.len() == 128, "{committed}");
    user.ok("dgt bgt set bob 5");
    user.ok("dgt bgt inc alice 10");
    user.ok("dgt bgt dec alice 1");
    assert_eq!(user.ok("dgt bgt trans alice bob 9"), "paid 9 from alice to bob\n");
    assert_eq!(user.ok("dgt bgt show alice"), "alice 100\n");
    assert_eq!(user.ok("dgt bgt show bob"), "bob 14\n");
    let list = user.ok("dgt bgt list");
    let owner = line(&home.scratch(".dgt/keys/default.pub"));
    let mut rows: Vec<Vec<&str>> = list.lines().map(|row| row.split_whitespace().collect()).collect();
    assert_eq!(rows.remove(0), ["NAME", "VALUE", "OWNER"]);
    rows.sort();
    assert_eq!(rows, [["alice", "100", &owner], ["bob", "14", &owner]]);

    user.refused("dgt bgt set alice 1", "already exists");
    user.refused("dgt bgt dec alice 101", "error: rejected: ");
    user.refused("dgt bgt trans alice nobody 1", "nobody");
    user.refused("dgt bgt show nobody", "nobody");
    assert_eq!(user.ok("dgt bgt show alice"), "alice 100\n");
    node.stop();
}

#[test]
fn only_the_owner_can_change_a_wallet_with_keys_of_either_curve() {
    let home = Home::new();
    let node = home.start();
    let user = node.user();
    for kind in ["ed25519", "secp256k1"] {
        keygen(&home, kind, kind);
    }
    for (wallet, stranger) in [("ed25519", "secp256k1"), ("secp256k1", "ed25519")] {
        user.ok(&format!("dgt bgt set {wallet} 10 --key keys/{wallet}.priv"));
        for change in
            [format!("inc {wallet} 1"), format!("dec {wallet} 1"), format!("trans {wallet} {wallet} 1")]
        {
            user.refused(&format!("dgt bgt {change} --key keys/{stranger}.priv"), "does not own");
            user.ok(&format!("dgt bgt {change} --key keys/{wallet}.priv"));
        }
        assert_eq!(user.ok(&format!("dgt bgt show {wallet}")), format!("{wallet} 10\n"));
    }
    node.stop();
}

#[test]
fn mistaken_keys_are_reported() {
    let home = Home::new();
    let keys = home.scratch("keys");
    let path = |name: &str| keys.join(name).to_str().unwrap().to_owned();
    for kind in ["ed25519", "secp256k1"] {
        keygen(&home, kind, kind);
    }
    // The URL points to a closed port, so every message comes from the command itself and not from a node.
    let set = |key: &str| home.dgt(["bgt", "set", "a", "1", "--url", "http://127.0.0.1:1", "--key", key]);
    assert!(set(&path("ed25519.pub")).failed(1).contains("ed25519.priv"));
    std::fs::copy(path("ed25519.pub"), path("ed25519.priv")).unwrap();
    assert!(set(&path("ed25519.priv")).failed(1).contains("holds the same public key"));

    // Given a Sawtooth private key without its `.pub` file, the command assumes a signature scheme and prints a
    // warning.
    std::fs::copy(path("secp256k1.priv"), path("joe.priv")).unwrap();
    let message = set(&path("joe.priv")).failed(3);
    let right = line(&keys.join("secp256k1.pub"));
    assert_says_all(&message, &["scheme ed25519", &right, "joe.pub"]);
    std::fs::write(path("joe.pub"), format!("{right}\n")).unwrap();
    assert!(!set(&path("joe.priv")).failed(3).contains("scheme"));
}

#[test]
fn an_unreachable_node_is_reported() {
    let home = Home::new();
    home.user().refused("dgt bgt show alice --url http://127.0.0.1:1", "is the node running?");
    home.user().refused("DGT_API_URL=http://127.0.0.1:2 dgt bgt show alice", "127.0.0.1:2");
}

#[test]
fn digest_and_verify_need_a_stopped_node() {
    let home = Home::new();
    let data = home.data();
    let data = data.to_str().unwrap();
    home.dgt(["digest", data]).failed(1);
    let node = home.start();
    node.user().ok("dgt bgt set alice 1");
    let pid = node.pid().to_string();
    for command in [&["digest", data][..], &["verify", "--quick", data]] {
        assert!(home.dgt(command).failed(1).contains(&pid), "{command:?}");
    }
    node.stop();
    let digests = home.dgt(["digest", data]).ok();
    assert_eq!(digests.lines().count(), 5);
    assert_says_all(&digests, &FILES);
    home.dgt(["verify", "--quick", data]).ok();
    home.dgt(["verify", data]).ok();
    home.on_folder("verify").ok();
    assert_eq!(home.dgt(["digest", data]).ok(), digests, "`digest` or `verify` modified the files");
}
