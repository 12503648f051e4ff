//! A set is checked against the network file with which the node will start.

use tests::node::Start;
use tests::user::{assert_says, assert_says_all};

use super::{on_new_machine, owner};

#[test]
fn the_network_file_of_a_site_refuses_a_foreign_set() {
    let (_home, user) = owner();
    user.ok("dgt backup create set
             dgt member init beta --node b1=b.example:1
             dgt genesis new --member beta.pub --out other.toml");
    let new = on_new_machine(&user, "new").with("DGT_NETWORK_FILE", "other.toml");
    new.refused("dgt backup restore set", "the backup belongs to network");
    new.refused("dgt backup restore set new", "pass the folder with --home");
    new.refused("dgt backup restore typo", "no such file or folder");
    new.refused(
        "dgt client add a --role read --home c1/dgt1 > a; dgt backup restore set --network a",
        "contains a token",
    );
    assert_eq!(new.ok("find new -name '*.lmdb' -o -name '*.toml'"), "");
    user.refused("dgt backup restore set --replace --network other.toml", "restore into an empty folder");
}

#[test]
fn after_an_import_or_a_failed_restore_no_start_creates_a_network() {
    const REFUSAL: &str = "keys belong to an existing network";
    let (home, user) = owner();
    user.ok("dgt backup create - > set.tar; head -c 2000 set.tar > cut.tar");
    let imported = on_new_machine(&user, "imported");
    assert_says(&home.beside("imported").refusal(), REFUSAL);
    // This adds an admin key, as a node that creates its own network has.
    imported.ok("dgt init");
    assert_says(&home.beside("imported").refusal(), REFUSAL);
    assert_says(&imported.run("dgt doctor").stdout, REFUSAL);

    // The folder `keys` has survived, so nothing is imported.
    user.ok("rm -r $DGT_HOME/data $DGT_HOME/etc");
    assert_says(&user.run("dgt start --api 127.0.0.1:0").failed(2), "add --new-network");
    user.fails("dgt backup restore cut.tar --network network.toml");
    assert_says(&home.refusal(), REFUSAL);
    user.ok("dgt backup restore set.tar --network network.toml; dgt verify --quick");
}

#[test]
fn after_a_failed_restore_the_only_validator_does_not_begin_its_chain_again() {
    let (home, user) = owner();
    user.ok("dgt backup create - > set.tar; head -c 2000 set.tar > cut.tar");
    let start = |place: &str| {
        let network = home.path().join("etc/network.toml");
        Start::new(&home.beside(place)).arg("--network").arg(network)
    };
    let new = on_new_machine(&user, "new");
    new.fails("dgt backup restore - --network network.toml < cut.tar");
    // A later typo does not erase what the first run has found.
    new.fails("dgt backup restore typo --network network.toml");
    assert_says(&start("new").refusal(), "would restart its network's chain");
    new.ok("dgt backup restore - --network network.toml < set.tar; [ ! -e new/keys/unfinished-restore ]");

    // A download that has failed looks like a network that has no backup yet.
    let first = on_new_machine(&user, "first");
    first.fails("dgt backup restore - --network network.toml < /dev/null");
    assert_says_all(&start("first").refusal(), &["did not finish", "--restored", "keys/unfinished-restore"]);
    assert_eq!(first.ok("find first -name '*.lmdb' -o -name '*.toml'"), "");
    first.ok("rm first/keys/unfinished-restore");
    start("first").serve().stop();
}

#[test]
fn a_start_with_copied_keys_needs_a_flag_and_can_be_mended() {
    let (home, user) = owner();
    user.ok("dgt backup create set; mkdir -p new/keys; cp -p $DGT_HOME/keys/{vote,net}.p* new/keys");
    let new = user.with("DGT_HOME", home.beside("new").path());
    assert_says(&new.run("dgt start --api 127.0.0.1:0").failed(2), "would create a NEW network of one");
    Start::new(&home.beside("new")).arg("--new-network").serve().stop();
    new.ok("dgt backup restore set --replace --network network.toml; dgt verify --quick");
    assert_eq!(home.beside("new").digests(), home.digests());
}

#[test]
fn a_newer_network_file_rolls_the_set_back_and_an_older_one_does_not_undo_that() {
    let (home, user) = owner();
    let node = home.start();
    let block = node.client().get("/blocks?reverse&limit=3")["data"][2]["header_signature"].take();
    node.stop();
    let (stale, new) = (on_new_machine(&user, "stale"), on_new_machine(&user, "new"));
    user.ok("dgt backup create set");
    assert_says(&stale.run("dgt backup restore set").stderr, "the network file comes from the backup");
    user.ok(&format!(
        "dgt rollback --to-height 2 --to-block {block}; cp $DGT_HOME/etc/network.toml newer.toml"
    ));

    for (user, file) in [(&new, "newer"), (&stale, "newer"), (&stale, "network")] {
        let restored = user.ok(&format!("dgt backup restore set --replace --network {file}.toml"));
        assert_says(&restored, "older than the rollback to height 2");
        assert_says(&user.ok("cmp newer.toml $DGT_HOME/etc/network.toml; dgt verify"), "head           2 ");
    }

    // The given file has no addresses, so the node's stay.
    let moved = on_new_machine(&user, "moved");
    moved.ok(r#"dgt backup restore set; printf '[addresses]\nc1-1 = "a.example:1"\n' >> moved/etc/network.toml
                dgt backup restore set --replace --network newer.toml; grep a.example moved/etc/network.toml"#);
    user.ok(r#"cp network.toml other.toml; printf '[[rollback]]\nheight = 1\nblock = "%0128d"\n' 1 >> other.toml"#);
    new.refused("dgt backup restore set --replace --network other.toml", "restore into an empty folder");
}

#[test]
fn a_set_from_after_a_rollback_is_restored_with_the_file_from_before() {
    let (home, user) = owner();
    let node = home.start();
    let head = node.client().head();
    node.stop();
    assert_says(
        &home.on_folder(&head.rollback()).ok(),
        "your copies of the network file, such as site/network.toml",
    );
    user.ok(r#"dgt backup create set; printf '[addresses]\nc1-1 = "a.example:1"\n' >> network.toml"#);

    let new = on_new_machine(&user, "new").with("DGT_NETWORK_FILE", "network.toml");
    assert_says(
        &new.ok("dgt backup restore set 2>&1"),
        "a rollback that is missing from the given network file",
    );
    let shown = new.ok("dgt verify > /dev/null; dgt genesis show new/etc/network.toml");
    assert_says_all(&shown, &[&head.id, "a.example:1"]);
    assert_eq!(home.beside("new").digests(), home.digests());

    // Without the keys that open the set's file, or against the node's own file, only a member can vouch for it.
    let outdated = "the network file is outdated";
    user.refused("dgt backup restore set --home keyless --network network.toml", outdated);
    user.ok(r#"mkdir dumps; cp -r "$DGT_HOME/etc" dumps
               for file in "$DGT_HOME"/data/*.lmdb; do dgt dump "$file" -o "dumps/${file##*/}.dump"; done"#);
    on_new_machine(&user, "loaded")
        .refused("dgt backup restore dumps --dumps --network network.toml", outdated);
    on_new_machine(&user, "own").refused(
        "mkdir -p own/etc; cp network.toml own/etc; dgt backup restore set --network network.toml",
        outdated,
    );
}
