//! A ledger means the same on machines of another kind.

use tests::load::batch;
use tests::node::{Home, Start};
use tests::user::assert_says;

/// Tells LMDB that the machine's pages have `BYTES`. The kernel accepts any multiple of its own size.
const LARGE_PAGES: &str = "
    #include <unistd.h>
    long __sysconf(int name);
    long sysconf(int name) { return name == _SC_PAGESIZE ? BYTES : __sysconf(name); }";

#[test]
fn files_and_dumps_move_to_a_machine_with_larger_pages_and_back() {
    for (machine_bytes, file_bytes) in [(16_384, 16_384), (65_536, 32_768)] {
        let home = Home::new();
        let commit = |start: Start, name: &str| {
            let node = start.serve();
            node.client().commit(&batch(name));
            node.stop();
        };
        home.user().save("pages.c", LARGE_PAGES);
        home.user().ok(&format!("cc -shared -fPIC -DBYTES={machine_bytes} -o pages.so pages.c"));
        let large = vec!["env".into(), format!("LD_PRELOAD={}", home.scratch("pages.so").display()).into()];
        commit(Start::new(&home), "here");
        commit(Start::under(&home, &large), "there");

        let digests = home.digests();
        // This map is a multiple only of the small pages.
        let loaded = home.user().under(large).with("DATA", home.data()).ok("
            for file in $DATA/*.lmdb; do
                dgt mdb dump -n $file | sed 's/^mapsize=.*/mapsize=1052672/' >dump
                rm $file
                dgt mdb load -n -f dump $file
            done
            dgt mdb dump -n $file | grep db_pagesize");
        assert_says(&loaded, &format!("db_pagesize={file_bytes}"));
        assert_eq!(home.digests(), digests);
        commit(Start::new(&home), "back");
        assert_says(&home.on_folder("verify").ok(), "clean");
    }
}

mod long {
    use tests::client::Outcome;
    use tests::mixed_calls::MixedCalls;
    use tests::testnet::Testnet;
    use tests::tools;

    use super::{assert_says, batch};

    #[test]
    #[ignore = "needs qemu-user and the arm64 program"]
    fn an_arm64_node_executes_contracts_as_this_one_does() {
        let arm64 = tools::arm64_dgt();
        let mut network = Testnet::start(1, 1);
        let mut calls = MixedCalls::new(1, network.lineage(0).current(), network.admin_key());
        calls.has_dependencies = false;
        calls.setup().iter().for_each(|batch| network.commit(0, batch));
        let mut call = |network: &Testnet| {
            let outcomes = Vec::from_iter((0..100).map(|_| network.client(0).decide(&calls.next_batch())));
            assert!(outcomes.contains(&Outcome::Committed), "{outcomes:?}");
        };
        call(&network);
        network.stop(0);

        let home = network.home(0).clone();
        let here = home.user().with("DGT_HOME", home.path());
        let there = here.clone().using(&arm64);
        let digests = here.ok("dgt digest $DGT_HOME/data");
        assert_says(&there.ok("dgt verify"), "executed again yes");
        assert_eq!(there.ok("dgt digest $DGT_HOME/data"), digests);

        // A node starts only if its engine passes the check of the stack. It then computes the state by itself.
        let ledger =
            || here.ok("cd $DGT_HOME/data; dgt digest merkle-01.lmdb; dgt digest txn-receipts-01.lmdb");
        let before = ledger();
        network.run_under(0, tests::released::instead(&arm64));
        network.start_with(0, &["--rebuild"]);
        network.stop(0);
        assert_eq!(ledger(), before);

        network.start_node(0);
        network.commit(0, &batch("arm64"));
        call(&network);
        network.stop(0);
        assert_says(&here.ok("dgt verify"), "executed again yes");
    }
}
