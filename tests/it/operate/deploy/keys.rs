//! `dgt keys export` and `dgt keys import`.

use tests::node::{Home, Start};
use tests::sites::{secrets_of, texts_in};
use tests::user::assert_says;

use super::{mode, text};

fn with_two_bundles() -> Home {
    let home = Home::new();
    home.user().ok("dgt member init alpha --node a1=a.example:1 a2=a.example:2");
    home
}

#[test]
fn an_import_fills_a_new_folder_once_and_refuses_another_nodes_bundle() {
    let home = with_two_bundles();
    let user = home.user();
    assert_says(&user.ok("dgt keys import - --home new/a1 < alpha/a1.keys"), "imported");
    assert_eq!([mode(&home, "new/a1/keys/vote.priv"), mode(&home, "new/a1/keys/net.priv")], [0o600; 2]);
    let files = texts_in(&home.scratch("new/a1"));
    assert_eq!(files.len(), 5, "{files:?}");

    let again = user.run("dgt keys import alpha/a1.keys --home new/a1");
    assert_eq!(again.stderr, "");
    assert_says(&again.ok(), "has these keys already");
    user.refused("dgt keys import alpha/a2.keys --home new/a1", "another node's bundle");
    assert_eq!(texts_in(&home.scratch("new/a1")), files);
    for other in ["alpha/a2.keys", "alpha/admin.priv"] {
        let export = format!("dgt keys export {other} --force --home new/a1");
        user.refused(&export, "is not a bundle of this node");
    }
    user.ok("dgt keys export alpha/a1.keys --force --home new/a1");
    assert_eq!(user.ok("dgt keys export - --home new/a1"), text(&home, "alpha/a1.keys"));
}

#[test]
fn an_interrupted_import_is_completed_only_by_the_same_bundle() {
    let home = with_two_bundles();
    home.user().ok("dgt keys import alpha/a1.keys --home a1");
    let whole = texts_in(&home.scratch("a1"));
    for missing in [&["vote.priv"][..], &["vote.priv", "vote.pub", "net.priv"]] {
        missing.iter().for_each(|file| std::fs::remove_file(home.scratch("a1/keys").join(file)).unwrap());
        let rest = texts_in(&home.scratch("a1"));
        home.user().refused("dgt keys import alpha/a2.keys --home a1", "never overwrites a key");
        assert_eq!(texts_in(&home.scratch("a1")), rest);
        std::fs::create_dir_all(home.scratch("a1/keys/import.tmp/keys")).unwrap();
        home.user().ok("dgt keys import alpha/a1.keys --home a1");
        assert_eq!(texts_in(&home.scratch("a1")), whole);
    }
}

#[test]
fn after_a_rotation_the_old_bundle_is_outdated_and_brings_no_key_back() {
    let home = Home::new().beside("node");
    let user = home.user();
    let node = Start::new(&home).serve();
    let rotate = format!("dgt rotate --home node --url {}", node.client().url());
    let exported = user.run("dgt keys export old.keys --home node");
    assert_says(&exported.stderr, "no admin key");
    assert_eq!(mode(&home, "old.keys"), 0o600);
    user.ok(&rotate);
    user.refused("dgt keys export old.keys --home node", "--force");
    user.ok("dgt keys export new.keys --home node");
    assert_says(&user.run("dgt keys import old.keys --home node").failed(5), "the bundle is outdated");
    user.ok("dgt keys import old.keys --home node --strict=false");
    user.ok(&format!("{rotate} --forget"));
    node.stop();

    let files = texts_in(&home.scratch("node/keys"));
    let old = user.run("dgt keys import old.keys --home node");
    assert_says(&old.failed(5), "have different vote keys");
    assert_eq!(user.run("dgt keys import new.keys --home node").stderr, "");
    assert_eq!(texts_in(&home.scratch("node/keys")), files);

    user.ok("dgt keys import old.keys --home stale");
    user.refused("dgt keys import new.keys --home stale", "a newer vote key");
    user.refused("dgt keys export new.keys --force --home stale", "contains a newer vote key than the node");
    // Without the retired key, the newest bundle must not be called outdated.
    user.ok("dgt keys export newest.keys --home node");
    assert_says(
        &user.run("dgt keys import newest.keys --home stale").stderr,
        "If the node does not vote, the node may need the bundle's key",
    );
    user.refused(
        "dgt keys export newest.keys --force --home stale",
        "contains a newer vote key than the node",
    );
    user.ok("cp old.keys nightly.keys; dgt keys export nightly.keys --force --home node");
    let former = text(&home, "stale/keys/vote.priv");
    user.refused("dgt keys import /dev/null --replace --home stale", "it is empty");
    assert_says(&user.ok("dgt keys import newest.keys --replace --home stale"), "imported");
    assert_eq!(user.ok("dgt keys export - --home stale"), text(&home, "newest.keys"));
    assert_eq!(user.ok("cat stale/keys/replaced-*.priv"), former);

    user.ok("dgt keys import new.keys --home restored");
    let restored = texts_in(&home.scratch("restored/keys"));
    let names: Vec<_> =
        restored.iter().map(|(path, _)| path.file_name().unwrap().to_str().unwrap()).collect();
    assert_eq!(
        names.join(" "),
        "committee-changed has-network net.priv net.pub vote-0.priv vote-0.pub vote.priv vote.pub"
    );
}

#[test]
fn a_company_with_more_nodes_is_named_and_a_key_is_not_quoted_as_a_network() {
    let home = with_two_bundles();
    let user = home.user();
    user.ok("dgt member init beta --node b1=b.example:1");
    let created = user.ok("dgt genesis new --member alpha.pub beta.pub");
    assert_says(&created, "alpha has 2 nodes");
    assert_says(&created, "alpha: a1 a2");
    // A company must not escape that line by leaving out its addresses.
    std::fs::write(home.scratch("sly.pub"), text(&home, "alpha.pub").replace("address =", "# ")).unwrap();
    let created = user.ok("dgt genesis new --member sly.pub beta.pub --out sly.toml");
    assert_says(&created, "alpha has 2 nodes");
    let refusal = user.fails("dgt genesis show alpha/admin.priv");
    assert!(
        refusal.contains("contains a key") && !refusal.contains(&text(&home, "alpha/admin.priv")[..20]),
        "{refusal}"
    );
}

#[test]
fn a_damaged_bundle_writes_nothing_and_its_keys_are_not_quoted() {
    let home = with_two_bundles();
    let good = text(&home, "alpha/a1.keys");
    let secrets = secrets_of(&good);
    let other = &secrets_of(&text(&home, "alpha/a2.keys"))[0];
    for (bundle, words) in [
        (String::new(), "it is empty"),
        (good[..good.len() - 2].to_owned(), "expected a key bundle"),
        (good[..good.find("[keys.vote]").unwrap()].to_owned(), "no vote key"),
        (good.replace(&secrets[0], other), "damaged: net.pub is not the public key of net.priv"),
        (good.replace(&secrets[1], &secrets[1][1..]), "damaged: vote.priv"),
        (good.replace("[keys.net]", "[keys.admin]"), "admin key"),
        (good.replace("[keys.net]", "[keys.\"../net\"]"), "not a node key"),
        (format!("committee_changed = \"x\"\n{good}"), "damaged"),
        (secrets[0].clone(), "line 1"),
        (text(&home, "alpha.pub"), "expected a key bundle"),
        (" ".repeat(2 << 20), "larger than 1 MiB"),
    ] {
        std::fs::write(home.scratch("bad.keys"), bundle).unwrap();
        let refusal = home.user().fails("dgt keys import bad.keys --home a1");
        assert_says(&refusal, words);
        assert!(!secrets.iter().chain([other]).any(|key| refusal.contains(&key[1..20])), "{refusal}");
        assert!(!home.scratch("a1").exists() || texts_in(&home.scratch("a1")).is_empty());
    }
    std::fs::write(home.scratch("windows.keys"), format!("\u{feff}{}", good.replace('\n', "\r\n"))).unwrap();
    home.user().ok("dgt keys import windows.keys --home a1");
}
