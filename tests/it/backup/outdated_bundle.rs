//! Backups fail and `dgt doctor` warns while no key bundle contains the node's vote key.

use tests::node::Home;
use tests::user::assert_says;

const WARNING: &str = "no key bundle has been exported since the vote key was rotated";

#[test]
fn backups_fail_from_a_rotation_until_the_next_export() {
    let home = Home::new();
    let node = home.start();
    let user = node.operator();
    // The backup is written in any case.
    let back_up = |name: &str| {
        let ran = user.run(&format!("dgt backup create \"$DGT_HOME\"/backup/{name} --incremental"));
        assert_eq!(ran.code, Some(if ran.stderr.contains(WARNING) { 5 } else { 0 }), "{ran:?}");
        user.ok(&format!("dgt backup verify \"$DGT_HOME\"/backup/{name}"));
        ran.stderr
    };
    user.ok("dgt keys export old.keys");
    assert_eq!(back_up("first"), "");
    user.ok("dgt rotate");
    assert_says(&back_up("rotated"), WARNING);
    assert_says(&user.run("dgt doctor").stdout, WARNING);
    assert_says(&user.ok("dgt backup create - --strict=false 2>&1 > streamed.tar"), WARNING);
    user.run("dgt keys import old.keys").failed(5);
    user.refused("dgt keys export old.keys", "exists");
    node.stop();
    assert_says(&back_up("stopped"), WARNING);
    user.ok("dgt keys export new.keys");
    assert_eq!(back_up("exported"), "");
    assert!(!user.run("dgt doctor").stdout.contains(WARNING));
}
