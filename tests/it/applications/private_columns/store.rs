//! The file of the private store: the stock tools, kills and damage. `DGT_PRIVATE_KILLS` sets how often the node is
//! killed (default 5).

use std::ffi::OsString;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use tests::faults::mount::Mount;
use tests::load::{batch, fresh};
use tests::measure::number_from_env;
use tests::node::Start;
use tests::user::assert_says;
use tests::wait::wait;
use tests::{lmdb, tools};

use super::common::{MARKER, Members, PURGE, STORE, sealed};

#[test]
#[ignore = "needs the LMDB tools"]
fn the_stock_tools_dump_and_load_it() {
    tests::tools::require("mdb_dump");
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    members.network.stop(0);
    let file = members.network.home(0).file(STORE);
    let digests = members.at(0).ok("dgt digest $DGT_HOME/data");
    assert_says(&digests, STORE);
    let dump = lmdb::dump(&file);
    lmdb::remove(&file);
    lmdb::load_new(&dump, &file);
    assert_eq!(members.at(0).ok("dgt digest $DGT_HOME/data"), digests);
    assert_says(&members.at(0).ok("dgt verify $DGT_HOME/data"), "private rows   1 ok");
    members.network.start_node(0);
    members.wait_counts(0, [1, 0, 0]);
    assert_eq!(members.note(0, "D-1"), (MARKER.into(), "ok".into()));
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_purge_removes_a_value_that_a_merged_dump_has_cut_off_from_its_row() {
    let mut members = Members::with_deals(1, "");
    let (user, file) = (members.at(0).clone(), members.network.home(0).file(STORE));
    members.put("D-1", "monday");
    members.put("D-2", "kept");
    members.wait_counts(0, [2, 0, 0]);
    members.network.stop(0);
    let monday = lmdb::dump(&file);
    members.network.start_node(0);
    members.wait_counts(0, [2, 0, 0]);
    members.put("D-1", MARKER);
    user.ok(PURGE);
    members.network.stop(0);
    // The row is deleted while the store is away, and does not see that.
    user.ok(&format!("mv {file:?} away"));
    members.network.start_node(0);
    user.ok("dgt container delete deals D-1 --key m0.priv");
    members.network.stop(0);
    user.ok(&format!("mv away {file:?}"));
    lmdb::load_new(&monday, &file);

    members.network.start_node(0);
    members.wait_counts(0, [1, 0, 0]);
    user.ok(PURGE);
    assert_eq!(members.note(0, "D-2"), ("kept".into(), "ok".into()));
    members.network.stop(0);
    assert_eq!(members.marked_files(0), [""; 0]);
    user.ok("dgt verify $DGT_HOME/data");
}

#[test]
fn a_start_keeps_other_users_from_the_store_and_doctor_finds_a_dump_beside_it() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.network.stop(0);
    let (user, store) = (members.at(0).clone(), format!("$DGT_HOME/data/{STORE}"));
    user.ok(&format!("chmod 644 {store}; dgt dump {store} -o {store}.dump"));
    let report = user.run("dgt doctor -F json").stdout;
    members.network.start_node(0);
    members.wait_counts(0, [1, 0, 0]);
    assert_eq!(user.ok(&format!("stat -c %a {store}")), "600\n");
    assert_says(&report, "private-01.lmdb.dump contains private values");
}

#[test]
#[ignore = "needs strace"]
fn a_store_that_all_users_can_read_and_that_cannot_be_restricted_stays_closed() {
    tools::require("strace");
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.network.stop(0);
    members.at(0).ok(&format!("chmod 755 $DGT_HOME/data; chmod 644 $DGT_HOME/data/{STORE}"));
    // As if both belonged to another user.
    let home = members.network.home(0);
    let strace = "strace -f -o /dev/null -e trace=/chmod -e inject=/chmod:error=EPERM";
    let mut wrapper: Vec<OsString> = strace.split(' ').map(OsString::from).collect();
    for path in [home.data(), home.file(STORE)] {
        wrapper.extend([OsString::from("-P"), path.into_os_string()]);
    }
    let mut node = Start::as_settled(home, &wrapper).serve();
    node.await_warning("All users can read the file");
    node.stop();

    members.network.start_node(0);
    members.wait_counts(0, [1, 0, 0]);
}

#[test]
#[ignore = "slow"]
fn every_committed_row_has_its_body_after_kills_during_writes_and_purges() {
    let mut members = Members::with_deals(1, "");
    let (container, key) = (members.definition(0, "deals"), members.key(0));
    let mut committed = Vec::new();
    for kill in 0..number_from_env("DGT_PRIVATE_KILLS", 3_u64) {
        let (client, user) = (members.client(0), members.at(0).clone());
        let (is_killed, (tell, written)) = (AtomicBool::new(false), mpsc::channel());
        let goes_on = || !is_killed.load(Ordering::Relaxed);
        std::thread::scope(|scope| {
            scope.spawn(|| {
                for row in (0..).take_while(|_| goes_on()) {
                    // The second row is replaced each time, so that there is something to purge.
                    let id = format!("D-{kill}-{row}");
                    let put =
                        sealed(&container, [(id.clone(), id.repeat(500)), ("last".to_owned(), id.clone())]);
                    let batch = fresh(&key, [put.payload.transaction()]);
                    if client.commit_private(&batch, &put.bodies, Duration::from_secs(1)).is_ok() {
                        tell.send(id).unwrap();
                    }
                }
            });
            scope.spawn(|| {
                while goes_on() {
                    user.run(PURGE);
                }
            });
            committed.extend(written.iter().take(3 + (kill * 7 % 20) as usize));
            members.network.kill(0);
            is_killed.store(true, Ordering::Relaxed);
        });
        committed.extend(written.try_iter());
        members.network.start_node(0);
        members.network.wait_ready();
        wait("the store is open", || {
            members.client(0).private_row("deals", "last").map_err(|it| it.to_string())
        });
    }
    let rows = Vec::from_iter(members.client(0).private_rows("deals").map(|row| row.unwrap().values));
    assert!(rows.iter().all(|values| values[4] == "ok"));
    for id in &committed {
        assert!(rows.iter().any(|values| values[0] == **id && values[2] == *id.repeat(500)), "{id}");
    }
    members.network.stop(0);
    members.at(0).ok("dgt verify $DGT_HOME/data");
    println!("{} committed rows have their bodies", committed.len());
}

#[test]
#[ignore = "needs root"]
fn a_nearly_full_disk_stops_private_writes_but_neither_a_purge_nor_the_ledger() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.network.stop(0);
    let disk = Mount::small_disk(&members.file("disk"));
    members.at(0).ok(&format!("mv $DGT_HOME/data/{STORE} disk; ln -s $PWD/disk/{STORE} $DGT_HOME/data"));
    members.network.start_node(0);
    members.wait_counts(0, [1, 0, 0]);
    let put = members.at(0).run("dgt container put deals id=D-2 note=x --key m0.priv --wait 2");
    assert_says(&put.failed(3), "less than 1 GiB is free");
    assert_eq!(members.note(0, "D-1"), (MARKER.into(), "ok".into()));
    members.at(0).ok("dgt container delete deals D-1 --key m0.priv");
    members.wait_counts(0, [0, 0, 0]);
    members.at(0).ok(PURGE);
    assert_eq!(super::common::marked_files(&members.file("disk")), [""; 0]);
    // The ledger may be on the same disk, and needs the rest.
    disk.fill_but(15_000);
    members.at(0).refused(PURGE, "MiB of free space");
    members.network.stop(0);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_node_with_a_damaged_store_keeps_voting() {
        let mut members = Members::with_deals(4, "--holder m1.pub");
        members.put("D-1", MARKER);
        members.wait_counts(1, [1, 0, 0]);
        // Without the fourth node, each block needs the vote of the damaged one.
        members.network.stop(3);
        members.network.stop(1);
        let file = members.network.home(1).file(STORE);
        let whole = std::fs::read(&file).unwrap();
        let pages = [&whole[..8_192], &vec![0xa5; whole.len() - 8_192]].concat();
        for (name, damaged) in [("pages", &pages[..]), ("end", &whole[..8_192]), ("text", b"no database")] {
            std::fs::write(&file, damaged).unwrap();
            members.network.start_node(1);
            members.network.wait_ready();
            members.network.commit(1, &batch(name));
            let put = members.at(1).run("dgt container put deals id=D-2 note=x --key m0.priv --wait 2");
            assert_says(&put.failed(3), STORE);
            let mistyped = "import dealz <(printf 'id,note\\nD-2,x\\n') --create --key m1.priv --wait 1";
            members.at(1).refused(&format!("dgt container {mistyped}"), "is private in deals");
            members.network.stop(1);
            assert_eq!(std::fs::read(&file).unwrap(), damaged, "it may have the only copy of a value");
        }
        lmdb::remove(&file);
        members.network.start_node(1);
        members.wait_counts(1, [1, 0, 0]);
    }
}
