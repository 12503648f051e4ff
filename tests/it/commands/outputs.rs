//! A command that fails leaves the file that it was to replace.

use tests::node::Home;

#[test]
fn a_dump_is_replaced_only_by_a_complete_one() {
    let home = Home::new();
    home.start().stop();
    let user = home.user();
    user.ok(
        "cp c1/dgt1/data/block-01.lmdb good.lmdb; echo nonsense > bad.lmdb; mkfifo pipe; ln -s saved link",
    );
    for (dump, name) in [("dgt mdb dump -n STORE -f OUTPUT", "link"), ("dgt dump STORE -o OUTPUT", "saved")] {
        let dump = |store, output| dump.replace("STORE", store).replace("OUTPUT", output);
        user.ok(&format!("install -m 600 /dev/null saved; {}; cp saved before", dump("good.lmdb", name)));
        user.fails(&dump("bad.lmdb", name));
        assert_eq!(user.ok("grep -c DATA=END saved; cmp saved before; stat -c %a saved"), "1\n600\n");
        user.ok(&format!("timeout 20 cmp pipe saved & {}; wait $!; test -p pipe", dump("good.lmdb", "pipe")));
        let appending = dump("good.lmdb", "/dev/fd/1");
        user.ok(&format!(
            "rm -f out; {{ {appending}; echo later; }} >> out; grep -x DATA=END out; grep -x later out"
        ));
    }
    user.ok("echo kept > saved; dgt dump good.lmdb -o link; test ! -L link; grep -qx kept saved");
}

#[test]
fn a_key_is_replaced_only_by_a_complete_pair() {
    let user = Home::new().user();
    user.ok("dgt keygen mine --key-dir .; cp mine.priv before; mkdir mine.pub.tmp");
    user.refused("dgt keygen mine --key-dir . --force", "mine.pub");
    user.ok("cmp mine.priv before");
}
