//! The two loops of docs/operate/lmdb-tools.md, as the page has them.

use tests::faults::mount::Mount;
use tests::full_site::{DEALS, Form, FullSite};
use tests::lmdb::{MERKLE, dump_loop, load_loop};
use tests::node::{Home, Start, names};
use tests::pruning::{PRUNE_ALL, prunable};
use tests::stopped;
use tests::user::{User, assert_says};

fn operator(home: &Home) -> User {
    home.user().with("DGT_HOME", home.path())
}

/// Runs a loop in a shell that goes on after errors, as a person's does, and returns the loop's exit code.
fn typed(user: &User, script: &str) -> String {
    let printed = user.ok(&format!("set +eu +o pipefail\n{script}echo $?"));
    printed.lines().last().unwrap().to_owned()
}

#[test]
#[ignore = "needs the LMDB tools, root, openssl and ssh-agent"]
fn every_node_of_the_full_site_comes_back_from_its_dumps() {
    let site = FullSite::create(Form::Folders);
    for company in site.companies() {
        let user = company.user();
        let digests = user.ok("dgt digest");
        user.ok(&format!("umask 022\n{}rm -r node/data node/etc\n{}", dump_loop(), load_loop()));
        assert_eq!(user.ok("dgt digest"), digests, "{}", company.name());
        assert_eq!(user.ok("find node/dumps node/data/*.lmdb node/etc -perm /077"), "");
        user.ok("dgt next-start --trust-vote-store");
    }
    site.start_all();
    site.delta.user().ok("dgt contract call board '\"back\"' --no-key");
    for (_, terms) in DEALS {
        site.beta.user().wait_for("dgt container rows deals --private", terms);
    }

    // The store that a holder has kept may have newer values than the dump.
    let user = site.alpha.user();
    user.ok("dgt container put deals id=D-19 terms=newer --key alpha/admin.priv");
    site.alpha.stop();
    let digest = "dgt digest node/data/private-01.lmdb";
    let kept = user.ok(digest);
    user.ok("find node/data -type f ! -name private-01.lmdb -delete");
    assert_says(&user.ok(&load_loop()), "private-01.lmdb is kept");
    assert_eq!(user.ok(digest), kept);

    let _mount = Mount::read_only(&user.file("node"), &user.file("snapshot"));
    user.ok("dgt verify --quick --home snapshot; dgt backup create set --home snapshot --strict=false");
}

#[test]
#[ignore = "needs the LMDB tools"]
fn the_nightly_dumps_load_after_each_command_that_changes_the_files() {
    let (mut network, _, _) = prunable();
    network.start_node(0);
    let (home, client) = (network.home(0).clone(), network.client(0));
    let (user, head) = (operator(&home), client.head());
    user.ok(&format!(
        "dgt snapshot save snapshot --from {} --block {} --network $DGT_HOME/etc/network.toml",
        client.url(),
        head.id
    ));
    network.stop(0);
    user.ok("dgt keys export rotated.keys");
    let round_trip = |after: &str| {
        user.ok(&format!("{}rm -rf new; mkdir new; cp -a $DGT_HOME/dumps new", dump_loop()));
        operator(&home.beside("new")).ok(&load_loop());
        assert_eq!(user.ok("cd new; dgt digest data"), user.ok("cd $DGT_HOME; dgt digest data"), "{after}");
    };
    Start::as_settled(&home, &[]).arg("--rebuild").serve().stop();
    round_trip("a rebuild");
    for command in [
        PRUNE_ALL,
        "backup create set; dgt backup restore set --replace",
        &format!("snapshot install snapshot --block {} --replace", head.id),
        &head.rollback(),
    ] {
        user.ok(&format!("dgt {command}"));
        round_trip(command);
    }
    assert_eq!(names(&home.path().join("dumps")), ["newest", "previous"]);
}

#[test]
#[ignore = "needs the LMDB tools and root"]
fn a_loop_that_fails_says_so_and_loses_nothing() {
    let (home, _) = stopped::node();
    let (user, dumps) = (operator(&home), home.path().join("dumps"));
    let disk = Mount::small_disk(&dumps);
    assert_eq!(typed(&user, &dump_loop()), "0");
    let sums = || user.ok("find $DGT_HOME/dumps/*/ -type f | sort | xargs sha256sum");
    let saved = sums();

    let node = home.start();
    assert_ne!(typed(&user, &dump_loop()), "0", "the node runs");
    node.stop();
    disk.fill_but(3);
    assert_ne!(typed(&user, &dump_loop()), "0", "the disk is full");
    disk.make_room();
    let digests = home.digests();
    assert_ne!(typed(&user, &load_loop()), "0", "the files exist");
    assert_eq!(home.digests(), digests);
    std::fs::remove_file(home.file(MERKLE)).unwrap();
    assert_ne!(typed(&user, &dump_loop()), "0", "a file is missing");
    assert_eq!(sums(), saved);

    user.ok(&format!("cd $DGT_HOME; rm -r data; sed -i '$d' dumps/newest/{MERKLE}.dump"));
    assert_ne!(typed(&user, &load_loop()), "0", "a dump is truncated");
    assert_eq!(names(&home.data()), [""; 0]);
}

#[test]
fn load_creates_the_data_folder() {
    let (home, _) = stopped::node();
    let user = operator(&home);
    user.ok("for file in $DGT_HOME/data/*.lmdb; do dgt dump $file | dgt load new/data/${file##*/}; done");
    assert_eq!(home.beside("new").digests(), home.digests());
    assert_says(&user.ok("dgt digest --home new"), "new/data/block-01.lmdb");
}
