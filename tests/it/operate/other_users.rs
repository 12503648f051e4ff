//! Under the usual umask, other users of the machine can read neither the ledger nor its copies.

use std::ffi::OsString;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;

use tests::node::{Home, Node, Start};
use tests::user::User;

/// Prints the files below the given folders that the group or all users can reach and read.
const READABLE: &str =
    "readable() { find \"$@\" -type d ! -perm /011 -prune -o -type f -perm /044 -print | LC_ALL=C sort; }";

fn start(home: &Home, settings: &[&str]) -> Node {
    let wrapper = ["sh", "-c", "umask 022; exec \"$@\"", "sh"].map(OsString::from);
    Start::under(home, &wrapper).set(settings).serve()
}

fn run(user: &User, script: &str) -> String {
    user.ok(&format!("umask 022; {READABLE}\n{script}"))
}

/// Makes the node build its SQL file.
fn write_row(node: &Node) {
    let user = node.operator();
    user.ok("dgt container create invoices 'id LONG PRIMARY KEY, customer STRING'");
    user.ok("dgt container put invoices id=1 customer=Meier-4711");
    user.wait_for("dgt query 'SELECT * FROM invoices'", "Meier-4711");
}

#[test]
fn only_the_settings_and_public_files_of_keys_are_readable_in_a_nodes_folder() {
    let node = start(&Home::new(), &["log.audit=audit"]);
    write_row(&node);
    let user = node.operator();
    run(&user, "dgt backup create $DGT_HOME/backup/first");
    let modes = run(&user, "cd $DGT_HOME; stat -c %a data backup logs audit data/query.sqlite{,-wal,-shm}");
    assert_eq!(modes, "700\n".repeat(4) + &"600\n".repeat(3));
    let mut readable = run(&user, "cd $DGT_HOME; readable .");

    // No node moves this command's audit line into the log.
    node.stop();
    run(&user, "dgt client add teller --role read");
    readable += &run(&user, "cd $DGT_HOME; readable .");
    for file in readable.lines() {
        let is_public = file.starts_with("./etc/") || file.starts_with("./keys/");
        assert!(is_public && !file.contains("token") && !file.contains("unaudited"), "{file}");
    }
}

#[test]
fn copies_of_the_ledger_and_the_folders_that_they_restore_are_private() {
    let node = start(&Home::new(), &[]);
    write_row(&node);
    let (user, url, block) = (node.operator(), node.client().url().to_owned(), node.client().head().id);
    let network = "--network $DGT_HOME/etc/network.toml";
    let online = format!(
        "mkdir copies; cd copies
         admin=$(awk '/^http/ {{ print $1 }}' $DGT_HOME/keys/own-admin-token)
         dgt backup create first --url $admin --fetch fetched
         mkdir unpacked; dgt backup create - | tar -x -C unpacked
         dgt archive archive --from {url} {network}
         dgt snapshot save snapshot --from {url} {network} --block {block}
         mkdir -p ../open/{{archive,snapshot}}
         dgt archive ../open/archive --from {url} {network}
         dgt snapshot save ../open/snapshot --from {url} {network} --block {block}"
    );
    run(&user, &online);
    assert_eq!(run(&user, "find open -type f -perm /044 ! -name next ! -name '*.lock'"), "");
    node.stop();
    let offline = format!(
        "cd copies; file=$DGT_HOME/data/block-01.lmdb
         dgt backup create set; dgt dump $file -o dump; dgt mdb dump -n -f mdb.dump $file; dgt mdb copy -n $file copy
         dgt backup restore set --home ../restored {network} --trial
         dgt snapshot install snapshot --home ../installed {network} --block {block}
         dgt load ../loaded/data/block-01.lmdb -f dump"
    );
    run(&user, &offline);
    assert_eq!(run(&user, "readable copies"), "");
    assert_eq!(run(&user, "stat -c %a {restored,installed,loaded}/data"), "700\n".repeat(3));
}

#[test]
fn a_start_closes_what_an_earlier_release_has_left_open() {
    let home = Home::new();
    let node = start(&home, &["log.audit=audit"]);
    write_row(&node);
    let user = node.operator();
    run(&user, "dgt backup create $DGT_HOME/backup/first");
    node.stop();
    // These are the modes of 0.6.0. `data` and `backup` are on another disk.
    let open = "cd $DGT_HOME; touch logs/dgt.log; chmod 755 data backup backup/* logs audit
        chmod 644 data/query.sqlite* backup/*/* audit/*
        mkdir ~/disk; mv data backup ~/disk; ln -s ~/disk/data ~/disk/backup .";
    run(&user, open);

    let node = start(&home, &["log.audit=audit"]);
    node.operator().wait_for("dgt query 'SELECT * FROM invoices'", "Meier-4711");
    assert_eq!(run(&user, "find $DGT_HOME/audit -type f -perm /077"), "");
    let modes = "stat -c %a disk/data disk/data/query.sqlite disk/backup/first $DGT_HOME/logs";
    assert_eq!(run(&user, modes), "700\n600\n700\n700\n");
}

#[test]
fn a_group_can_read_the_copies_in_folders_that_are_set_up_for_it() {
    let home = Home::new();
    start(&home, &[]).stop();
    std::fs::set_permissions(home.path().join("backup"), Permissions::from_mode(0o750)).unwrap();
    let node = start(&home, &[]);
    write_row(&node);
    let (user, url, block) = (node.operator(), node.client().url().to_owned(), node.client().head().id);
    let network = "--network $DGT_HOME/etc/network.toml";
    let copy = format!(
        "mkdir -m 750 copies copies/{{archive,snapshot,fetched}}; cd copies
         admin=$(awk '/^http/ {{ print $1 }}' $DGT_HOME/keys/own-admin-token)
         dgt backup create $DGT_HOME/backup/first
         dgt backup create second --url $admin --fetch fetched
         dgt archive archive --from {url} {network}
         dgt snapshot save snapshot --from {url} {network} --block {block}"
    );
    run(&user, &copy);
    let closed =
        r"find copies $DGT_HOME/backup \( -type d ! -perm -050 -o ! -perm -040 \) ! -name 'private-*'";
    assert_eq!(run(&user, closed), "");
}
