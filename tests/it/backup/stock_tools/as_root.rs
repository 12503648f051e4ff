//! Root runs the tools in the folder of a node that runs as another user.

use std::io::Read as _;
use std::process::{Child, Stdio};

use ledger::store::FileName;
use tests::docker::USER;
use tests::full_site::{Form, FullSite};
use tests::lmdb::{BLOCK, MERKLE};
use tests::load::batch;
use tests::node::{Home, Start};
use tests::user::{User, assert_says, assert_says_all};
use tests::{binary, stopped, tools};

/// As in a container, a command sees no process of the machine.
const CONTAINED: &str = "unshare --pid --fork --mount-proc";

/// A stopped node whose folder belongs to [`USER`].
struct Lent {
    home: Home,
    /// `$AS_NODE` is `dgt` as the node's user.
    root: User,
}

impl Lent {
    fn new(home: &Home) -> Self {
        tools::require_root();
        tools::require("mdb_dump");
        // That user may be unable to reach the build folder.
        let program = home.scratch("program");
        binary::copy_to(&program);
        let as_node = format!("setpriv --reuid={USER} --regid={USER} --clear-groups {}", program.display());
        let root = home.user().with("DGT_HOME", home.path()).with("AS_NODE", as_node);
        root.ok(&format!("chmod 755 .; chown -R {USER}:{USER} ."));
        Self { home: home.clone(), root }
    }

    fn start(&self) -> Start {
        let script = format!("shift; exec {} \"$@\"", self.root.ok("echo $AS_NODE").trim());
        Start::under(&self.home, &["sh", "-c", &script, "sh"].map(Into::into))
    }

    fn fix(&self) -> String {
        format!("chown -R {USER}:{USER} {0} && chmod -R u+rwX {0}", self.home.path().display())
    }

    /// An `mdb_dump` that waits for its reader, after one byte.
    fn dumping(&self, umask: &str) -> Child {
        let script = format!("umask {umask}; exec mdb_dump -n $DGT_HOME/data/{BLOCK}");
        let mut tool = self.root.command(&script).stdout(Stdio::piped()).spawn().unwrap();
        tool.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        tool
    }
}

#[test]
#[ignore = "needs the LMDB tools and root"]
fn a_lock_file_stays_while_its_program_runs() {
    let node = Lent::new(&stopped::node().0);
    let dump = format!("mdb_dump -n $DGT_HOME/data/{BLOCK}; rm $DGT_HOME/data/*-lock");
    for umask in ["022", "077"] {
        let expected = node.root.ok(&dump);
        let tool = node.dumping(umask);
        let load = format!("{CONTAINED} $AS_NODE load --replace $DGT_HOME/data/{BLOCK} < <(cat whole)");
        node.root.save("whole", &expected);
        match umask {
            "022" => node.root.refused(&load, "open"),
            _ => assert_says_all(
                &node.root.fails(&load),
                &["block-01.lmdb-lock belongs to user 0", &node.fix()],
            ),
        }
        let mut starting = node.start().spawn();
        starting.await_warning("has the file open");
        assert!(tool.wait_with_output().unwrap().stdout == expected.as_bytes()[1..]);
        let running = starting.serving().unwrap();
        running.client().commit(&batch(umask));
        running.stop();

        let lock = format!("umask {umask}; flock $DGT_HOME/data/node.lock");
        node.root.refused(&format!("{lock} $AS_NODE digest"), "node.lock is held");
        node.root.ok("$AS_NODE digest");
    }
}

#[test]
#[ignore = "needs the LMDB tools and root"]
fn what_roots_own_commands_leave_is_given_back_but_no_target_of_a_link() {
    let (home, head) = stopped::node();
    let node = Lent::new(&home);
    node.root.ok(&format!(
        "umask 077; dgt backup create $DGT_HOME/backup/set; rm -r $DGT_HOME/data
         dgt backup restore $DGT_HOME/backup/set; dgt {}; dgt client add teller --role read",
        head.rollback()
    ));
    assert_eq!(node.root.ok("find $DGT_HOME -user 0"), "");
    node.root.ok("chown -R 0:0 $DGT_HOME/data");
    assert_says(&node.start().refusal(), &node.fix());
    node.root.ok("dgt doctor --fix-owners");
    assert_eq!(node.root.ok("find $DGT_HOME -user 0 ! -perm -004"), "");
    node.start().serve().client().commit(&batch("after"));

    node.root.ok(&format!(
        "install -d -m 755 disk; install -m 600 $DGT_HOME/data/{MERKLE} disk; ln -sf ~/disk/{MERKLE} $DGT_HOME/data"
    ));
    let refusal = node.root.fails("dgt doctor --fix-owners");
    assert_says(&refusal, "its folder does not belong to the node's user");
    assert!(refusal.trim_end().ends_with(&node.fix()), "{refusal}");
    assert_eq!(node.root.ok(&format!("stat -c %u disk/{MERKLE}")), "0\n");
    node.root.ok(&format!("chown {USER} disk"));
    let refusal = node.start().refusal();
    node.root.ok(&refusal[refusal.find("chown").unwrap()..]);
    node.start().serve().stop();

    node.root
        .refused("chown 0 $DGT_HOME $DGT_HOME/data; dgt doctor --fix-owners", "the node's user is unknown");
    assert_eq!(node.root.ok("find $DGT_HOME/keys -user 0"), "");
}

#[test]
#[ignore = "needs the LMDB tools and root"]
fn the_nodes_user_can_restore_and_delete_a_backup_that_root_has_made() {
    let node = Lent::new(&stopped::node().0);
    node.root.ok("install -m 600 /dev/null $DGT_HOME/backup/notes
        dgt backup create $DGT_HOME/backup/first
        DGT_HOME= dgt backup create $DGT_HOME/backup/second $DGT_HOME/data
        dgt backup create outside");
    assert_eq!(node.root.ok("find $DGT_HOME -user 0 -printf '%f\\n'; stat -c %u outside"), "notes\n0\n");
    node.root.ok("rm $DGT_HOME/backup/notes
        $AS_NODE backup create $DGT_HOME/backup/third --keep 2
        rm -r $DGT_HOME/data; $AS_NODE backup restore $DGT_HOME/backup/second");
    assert_eq!(node.root.ok("ls $DGT_HOME/backup"), "second\nthird\n");

    let linked = "mv $DGT_HOME/data other; chown -R 12345 other; ln -s ~/other $DGT_HOME/data
        dgt backup create $DGT_HOME/backup/foreign > /dev/null; stat -c %u $DGT_HOME/backup/foreign";
    assert_eq!(node.root.ok(linked), "0\n", "the node's user has got another user's ledger");
}

#[test]
#[ignore = "needs the LMDB tools and root"]
fn a_start_as_root_changes_no_mode_through_a_link_of_the_nodes_user() {
    let node = Lent::new(&stopped::node().0);
    node.root.ok(&format!(
        "mv $DGT_HOME/data disk; chown 0 disk; chmod 755 disk
         install -m 644 /dev/null disk/public
         cd $DGT_HOME; mkdir audit; ln -s ~/disk data; ln -s ~/disk/public audit/audit.2020-01-01.jsonl
         chown -hR {USER}:{USER} ."
    ));
    Start::new(&node.home).set(&["log.audit=audit"]).serve().stop();
    assert_eq!(node.root.ok("stat -c '%a %u' disk disk/public"), "755 0\n644 0\n");
}

mod long {
    use tests::docker::{HOME, Release, compose_program, image};
    use tests::node::{Node, names};

    use super::*;

    /// Replaces `$file` with a file of root's.
    const RELOAD: &str = "mdb_dump -n $file > dump; rm $file $file-lock; mdb_load -n -f dump $file";

    #[test]
    #[ignore = "needs the LMDB tools, root, openssl and ssh-agent"]
    fn a_loaded_file_of_any_store_is_named_with_a_fix_that_works() {
        let site = FullSite::create(Form::Folders);
        let node = Lent::new(site.alpha.home());
        let digests = node.root.ok("$AS_NODE digest");
        let reload_all =
            |umask| format!("umask {umask}; for file in $DGT_HOME/data/*.lmdb; do {RELOAD}; done");
        node.root.ok(&reload_all("022"));
        assert_eq!(node.root.ok("$AS_NODE digest"), digests);
        node.root.ok("$AS_NODE verify --quick; $AS_NODE backup create set");
        assert_says_all(&node.start().refusal(), &[".lmdb: Permission denied", &node.fix()]);
        node.root.ok(&node.fix());

        for name in names(&node.home.data()).iter().filter(|name| name.ends_with(".lmdb")) {
            node.root.ok(&format!("umask 077; file=$DGT_HOME/data/{name}; {RELOAD}"));
            // The node runs without its private store.
            let said = node.start().spawn().serving().map_or_else(|ended| ended.failed(1), Node::stop);
            let doctor = node.root.run("$AS_NODE doctor -F json").stdout;
            for text in [said, doctor, node.root.fails("$AS_NODE verify --quick")] {
                assert_says_all(&text, &[name, &node.fix()]);
            }
            node.root.refused("$AS_NODE doctor --fix-owners", &node.fix());
            assert_says(&node.root.ok("dgt doctor --fix-owners"), &format!("{name}: given to user {USER}"));
        }
        assert!(!node.start().serve().stop().contains("another user"));
    }

    #[test]
    #[ignore = "needs Docker, the LMDB tools, root, openssl and ssh-agent"]
    fn the_advice_works_in_the_image() {
        let site = FullSite::start(Form::Compose);
        let (alpha, root) = (&site.alpha, site.alpha.user());
        let container = root.ok(&format!("cd site; {} ps -q a1", compose_program()));
        let container = container.trim();
        let source = format!(
            "{{{{range .Mounts}}}}{{{{if eq .Destination \"{HOME}\"}}}}{{{{.Source}}}}{{{{end}}}}{{{{end}}}}"
        );
        let volume = root.ok(&format!("docker inspect --format '{source}' {container}"));
        let on_each_file = |script: &str| {
            alpha.stop();
            root.ok(&format!("for file in {}/data/*.lmdb; do {script}; done", volume.trim()));
        };
        let comes_back = || {
            alpha.start();
            alpha.wait_ready();
            root.wait_for("dgt container rows deals --private", tests::full_site::DEALS[0].1);
        };
        on_each_file("umask 022; mdb_dump -n $file > dump");
        comes_back();

        for script in
            ["umask 022; rm -f $file-lock; mdb_copy -n $file | cat > copy", &format!("umask 077; {RELOAD}")]
        {
            on_each_file(script);
            let refusal = alpha.on_node("start").failed(1);
            let fix = refusal.split('`').find(|part| part.starts_with("docker run"));
            let fix = fix.unwrap_or_else(|| panic!("{refusal}"));
            assert_says(&refusal, ".lmdb");
            assert_says_all(&alpha.on_node("doctor -F json").stdout, &["another user", fix]);
            root.ok(&fix.replace("CONTAINER", container).replace("IMAGE", image(Release::This)));
            comes_back();
        }
    }

    #[test]
    #[ignore = "needs the LMDB tools, root, openssl and ssh-agent"]
    fn the_lock_files_of_every_store_are_taken_over() {
        let site = FullSite::create(Form::Folders);
        let node = Lent::new(site.alpha.home());
        let digests = node.root.ok("$AS_NODE digest");
        let pairs = FileName::pairs_in(&node.home.data());
        let leave = |tool: &str| {
            node.root.ok(&format!(
            "cd $DGT_HOME; rm -f data/*-lock; for file in data/*.lmdb; do {tool} -n $file | cat > /dev/null; done
             touch data/node.lock keys/vote.lock"
        ));
        };
        for (tool, command) in [
            ("umask 077; mdb_dump", "$AS_NODE verify --quick"),
            ("umask 022; mdb_copy", "$AS_NODE backup create set"),
            (
                "umask 077; mdb_stat",
                "$AS_NODE backup restore set --replace --no-verify --private set --discard-private",
            ),
        ] {
            leave(tool);
            node.root.ok(command);
        }
        leave("umask 022; mdb_stat");
        assert_eq!(node.root.ok(&format!("{CONTAINED} $AS_NODE digest")), digests);
        leave("umask 077; mdb_stat");
        assert!(!node.root.run("$AS_NODE doctor").stdout.contains("another user"));
        for tool in ["umask 022; mdb_dump", "umask 077; mdb_dump"] {
            leave(tool);
            assert!(!node.start().serve().stop().contains("another user"));
            // Nothing writes to a closed file, so it is read without a lock file.
            let left = node.root.ok("find $DGT_HOME -user 0 -printf '%f\\n' | sort");
            let closed = |store| (1..pairs).map(move |number| format!("{store}-{number:02}.lmdb-lock\n"));
            assert_eq!(left, String::from_iter(closed("block").chain(closed("txn-receipts"))));
        }
    }
}
