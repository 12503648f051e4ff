//! Which private store a holder has after a restore.

use tests::node::{Home, Start};
use tests::user::assert_says;

use super::on_new_machine;

#[test]
fn a_private_store_gives_way_only_when_the_operator_says_so() {
    let home = Home::new();
    let user = home.user().with("DGT_HOME", home.path());
    user.ok("dgt keygen m --key-dir .");
    home.start().stop();
    user.ok("echo \"private.member = '$(cat m.pub)'\" > $DGT_HOME/etc/dgt.toml; dgt keys export node.keys");
    let write = |script: &str| {
        let node = home.start();
        user.clone().asking(node.client()).ok(script);
        node.stop();
    };
    write(
        "dgt member set m --key m.priv --node $(dgt topology show -F json | grep -om1 'c1-1')
         dgt container create deals 'id LONG PRIMARY KEY, note STRING PRIVATE' --key m.priv
         dgt container put deals id=1 note=on-monday --key m.priv",
    );
    user.ok("dgt backup create set; dgt backup create public --no-private");
    write("dgt container put deals id=2 note=on-tuesday --key m.priv");
    let values = "grep -aosh 'on-[a-z]*day' $DGT_HOME/data/private-01.lmdb | sort -u || :";

    // The operator has started the node before restoring it.
    let new = on_new_machine(&user, "new");
    assert_says(&new.run("dgt backup restore public").stderr, "note: the node has no private values");
    let node = Start::new(&home.beside("new")).arg("--trust-vote-store").serve();
    tests::wait::wait_for_file(&home.beside("new").file("private-01.lmdb"));
    node.stop();
    assert_says(&new.ok("dgt backup restore set --replace"), "restore again with --replace --private set");
    assert_eq!(new.ok(values), "");
    new.ok("dgt backup restore set --replace --private set --discard-private");
    let repeated = new.ok("dgt backup restore set --no-ledger");
    assert_says(&repeated, "already contains the backup's private values");
    assert!(!repeated.contains("NOT loaded"), "{repeated}");
    assert_eq!(new.ok(values), "on-monday\n");

    let stranger = user.clone().with("DGT_HOME", user.file("stranger"));
    stranger.ok("dgt member init beta --node b1=b.example:1; dgt keys import beta/b1.keys");
    assert_says(&stranger.ok("dgt backup restore set"), "is not this node's private.member");
    assert_eq!(stranger.ok(values), "");

    let mixed = on_new_machine(&user, "mixed");
    mixed.ok("cp -a set wrong; cp wrong/merkle-01.lmdb.dump wrong/private-01.lmdb.dump");
    for flags in ["", "--dumps"] {
        mixed.refused(&format!("dgt backup restore wrong {flags}"), "pass `--private node`");
    }
    assert_says(&mixed.ok("dgt backup restore wrong --private node"), "data: restored");

    let without_ledger = on_new_machine(&user, "without-ledger");
    without_ledger.ok("cp -a set damaged; rm damaged/merkle*; dgt backup restore damaged --no-ledger");
    assert_eq!(without_ledger.ok(&format!("{values}; ls $DGT_HOME/data")), "on-monday\nprivate-01.lmdb\n");

    user.ok("dgt backup restore set --replace");
    user.refused(
        "dgt backup restore public --replace --private set",
        "the backup contains no private values",
    );
    assert_says(
        &user.run("dgt backup restore set --replace --private set").failed(2),
        "add --discard-private",
    );
    assert_eq!(user.ok(values), "on-monday\non-tuesday\n");
    user.ok("dgt backup restore set --replace --private set --discard-private");
    assert_eq!(user.ok(values), "on-monday\n");
    user.ok("dgt backup restore set --replace --private none; test ! -e $DGT_HOME/data/private-01.lmdb");
}
