//! What is erased leaves nothing in any file, and nothing else is erased.

use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

use dgt_client::Request;
use tests::load::fresh;
use tests::user::assert_says;
use tests::wait::{PATIENCE, now_ms, until};
use txfamilies::container::{Payload, Verb};

use super::common::{MARKER, Members, PURGE, STORE, marked_files, sealed};

#[test]
fn a_deleted_value_is_in_no_file_and_no_new_set_and_an_old_set_does_not_bring_it_back() {
    let mut members = Members::with_deals(4, "--holder m1.pub");
    members.put("D-1", MARKER);
    members.put("D-2", "kept");
    members.wait_counts(1, [2, 0, 0]);
    let old = members.network.client(1).head().id;
    assert_says(&members.at(1).ok("dgt query --private 'SELECT * FROM deals ORDER BY note'"), MARKER);
    members.network.stop(1);
    members.at(1).ok("dgt backup create old --home $DGT_HOME; dgt backup verify old");
    members.at(1).ok("dgt backup create public --no-private --home $DGT_HOME");
    let dump = format!("{STORE}.dump");
    assert_eq!(marked_files(&members.file("old")), [dump.as_str()]);
    assert_eq!(members.file("old").join(dump).metadata().unwrap().permissions().mode() & 0o777, 0o600);
    assert_eq!(marked_files(&members.file("public")), [""; 0]);

    members.network.start_node(1);
    members.at(0).ok("dgt container delete deals D-1 --key m0.priv");
    members.network.wait_same_head();
    for node in [0, 1] {
        members.at(node).ok(PURGE);
        assert_eq!(members.marked_files(node), [""; 0]);
        assert_eq!(members.note(node, "D-2"), ("kept".into(), "ok".into()));
    }
    members.network.stop(1);
    members.at(1).ok("dgt backup create new --since old --home $DGT_HOME");
    assert_eq!(marked_files(&members.file("new")), [""; 0]);

    members.at(1).ok("rm -r $DGT_HOME/data; dgt backup restore old --home $DGT_HOME");
    assert_eq!(members.marked_files(1), [STORE]);
    members.network.start_with(1, &[]);
    members.wait_counts(1, [1, 0, 0]);
    assert_says(
        &members.at(1).ok(&format!("dgt container rows deals D-1 --private --strict=false --head {old}")),
        "missing",
    );
    members.at(1).ok(PURGE);
    assert_eq!(members.marked_files(1), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn a_dropped_holder_is_listed_until_it_has_purged() {
    let members = Members::with_deals(2, "--holder m1.pub");
    members.put("D-1", MARKER);
    members.wait_counts(1, [1, 0, 0]);
    members.at(0).ok("dgt container alter deals --drop-holder m1.pub --key m0.priv");
    members.wait_counts(1, [0, 0, 0]);
    let status = "dgt private status deals";
    assert_says(&members.at(0).ok(status), "dropped in block");
    members.at(0).wait_for(status, "has purged only up to block");
    assert_eq!(members.marked_files(1), [STORE]);
    // A write does not wait for its copy.
    assert_eq!(members.client(0).holder_reports("deals", &[]).unwrap().len(), 1);
    members.at(1).ok(PURGE);
    until("m1 is no longer listed", || members.at(0).ok(status), |listed| !listed.contains("m1"));
    assert_eq!(members.marked_files(1), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn a_replaced_or_expired_value_is_purged_without_a_command() {
    let mut members = Members::with_deals(1, "");
    members.network.stop(0);
    members.at(0).ok("printf '[private]\\npurge_hours = 0\\n' >> $DGT_HOME/etc/dgt.toml");
    members.network.start_node(0);
    members.network.wait_ready();
    let wait_clean = |members: &Members| {
        // Only a block makes time pass on the ledger.
        let after_a_block = || {
            members.put("tick", "tock");
            members.marked_files(0)
        };
        until("no file has the value", after_a_block, Vec::is_empty);
    };
    members.put("D-1", MARKER);
    assert_eq!(members.marked_files(0), [STORE]);
    members.put("D-1", "corrected");
    wait_clean(&members);

    let columns = "at TIMESTAMP PRIMARY KEY, note STRING PRIVATE";
    members.at(0).ok(&format!("dgt container create visits '{columns}' --keep 1h --key m0.priv"));
    let at = (now_ms() - 3_600_000 + 8_000) / 1_000;
    members
        .at(0)
        .ok(&format!("dgt container put visits at=$(date -u -d @{at} +%FT%TZ) note={MARKER} --key m0.priv"));
    wait_clean(&members);
    members.wait_counts(0, [2, 0, 0]);
}

#[test]
fn neither_a_setting_nor_an_older_ledger_erases_a_value() {
    let mut members = Members::with_deals(4, "--holder m1.pub");
    members.network.stop(1);
    members.at(1).ok("dgt backup create old --home $DGT_HOME");
    members.network.start_node(1);
    members.put("D-1", MARKER);
    members.wait_counts(1, [1, 0, 0]);
    members.network.stop_all();

    let restored = members.at(1).ok("dgt backup restore old --replace --home $DGT_HOME");
    assert_says(&restored, "private-01.lmdb was kept");
    assert_says(&restored, "private values were NOT loaded");
    members.network.start_node(1);
    until(
        "the store waits",
        || members.at(1).run(PURGE),
        |it| it.stderr.contains("erases and fetches no private values"),
    );
    members.network.stop(1);

    // So that nobody could deliver the value again.
    tests::lmdb::remove(&members.network.home(0).file(STORE));
    let other = format!("DGT_PRIVATE_MEMBER={}", members.key(3).public_key());
    members.network.run_under(1, vec!["env".into(), other.into()]);
    members.network.start_all();
    members.network.wait_ready();
    members.network.wait_same_head();
    members.at(1).refused("dgt container rows deals --private", "belongs to the member");
    members.at(1).wait_for(PURGE, "");
    members.wait_counts(1, [1, 0, 0]);
    assert_eq!(members.marked_files(1), [STORE]);
}

#[test]
#[ignore = "slow"]
fn a_halted_store_hides_what_it_cannot_erase_yet() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let head = members.network.client(0).head().id;
    members.network.stop(0);
    members.at(0).ok("dgt backup create old --home $DGT_HOME");
    members.network.start_node(0);
    (2..6).for_each(|row| _ = members.put(&format!("D-{row}"), "newer"));
    members.wait_counts(0, [5, 0, 0]);
    members.network.stop(0);
    members.at(0).ok("dgt backup restore old --replace --home $DGT_HOME");
    members.network.start_with(0, &["--trust-vote-store"]);
    members.wait_counts(0, [5, 0, 0]);

    let rows = format!("dgt container rows deals --private --strict=false --head {head}");
    let shows = |script: &str| members.at(0).ok(script).contains(MARKER);
    assert!(shows(&rows));
    members.at(0).ok("dgt container delete deals D-1 --key m0.priv");
    assert_eq!(members.marked_files(0), [STORE]);
    assert!(!shows(&rows));
}

#[test]
fn a_deleted_value_is_hidden_while_a_draft_keeps_it() {
    let members = Members::with_deals(1, "");
    let put = sealed(&members.definition(0, "deals"), [("D-1".to_owned(), MARKER.to_owned())]);
    members.commit(&put);
    let rows = format!(
        "dgt container rows deals --private --strict=false --head {}",
        members.network.client(0).head().id
    );
    let failing = Payload::new("none".parse().unwrap(), Verb::Drop).transaction();
    let again = fresh(&members.key(0), [put.payload.transaction(), failing]);
    members.client(0).deliver(&Request::with_bodies(&[again], &put.bodies)).unwrap();
    assert_says(&members.at(0).ok(&rows), MARKER);
    members.at(0).ok(&format!("dgt container delete deals D-1 --key m0.priv; {PURGE}"));
    assert_eq!(members.marked_files(0), [STORE]);
    assert!(!members.at(0).ok(&rows).contains(MARKER));
}

#[test]
fn a_purge_that_leaves_an_unfinished_dump_is_not_reported() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    // Not even root can remove a folder as if it were a file.
    let dump = format!("$DGT_HOME/backup/set.tmp/{STORE}.dump");
    members.at(0).ok(&format!("mkdir -p {dump}; dgt container delete deals D-1 --key m0.priv"));
    let deleted = members.network.client(0).head().height;
    members.at(0).refused(PURGE, "was purged, but the unfinished backups");
    members.put("D-2", "later");
    members.wait_counts(0, [1, 0, 0]);
    let purged =
        || members.client(0).holder_reports("deals", &[]).unwrap()[0].holding.unwrap().purged_height.0;
    assert!(purged() < deleted);
    members.at(0).ok(&format!("rmdir {dump}; {PURGE}"));
    assert!(purged() > deleted);
}

#[test]
fn a_purge_that_skips_an_unreadable_backup_erases_the_rest_and_is_incomplete() {
    let mut members = Members::with_deals(1, "");
    let user = members.at(0).clone();
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    user.ok(
        "dgt backup create $DGT_HOME/backup/damaged; dgt backup create $DGT_HOME/backup/public --no-private
        for set in damaged public; do echo no JSON > $DGT_HOME/backup/$set/manifest.json; done
        dgt container delete deals D-1 --key m0.priv",
    );
    let deleted = members.network.client(0).head().height;
    let purged = |members: &Members| {
        members.client(0).holder_reports("deals", &[]).unwrap()[0].holding.unwrap().purged_height.0
    };

    let error = user.run(PURGE).failed(5);
    assert!(error.contains("backup/damaged") && !error.contains("backup/public"), "{error}");
    assert_eq!(marked_files(&members.network.home(0).data()), [""; 0]);
    assert!(purged(&members) < deleted);
    assert_says(&user.ok("dgt status"), "the purge is incomplete");

    // A start checks the backups again, as each minute does, but keeps the store's file.
    let store = members.network.home(0).file(STORE);
    let rewritten = ledger::durable::file_id(&store).unwrap();
    members.network.stop(0);
    members.network.start_node(0);
    members.network.wait_ready();
    user.wait_for("dgt status", "the purge is incomplete");
    assert_eq!(ledger::durable::file_id(&store).unwrap(), rewritten);
    assert!(purged(&members) < deleted);

    user.ok(&format!("dgt backup delete $DGT_HOME/backup/damaged; {PURGE}"));
    assert!(purged(&members) >= deleted);
}

#[test]
fn a_write_that_meets_a_purge_is_refused_and_can_be_repeated() {
    let members = Members::with_deals(1, "");
    let (container, client, user) = (members.definition(0, "deals"), members.client(0), members.at(0));
    let (began, is_done) = (Instant::now(), AtomicBool::new(false));
    let goes_on = || began.elapsed() < PATIENCE && !is_done.load(Ordering::Relaxed);
    let refused = std::thread::scope(|scope| {
        scope.spawn(|| {
            while goes_on() {
                user.run(PURGE);
            }
        });
        let refused = (0..).take_while(|_| goes_on()).find_map(|row| {
            let put = sealed(&container, [(format!("D-{row}"), MARKER.to_owned())]);
            let batch = members.sign(0, &put);
            let error =
                client.deliver(&Request::with_bodies(std::slice::from_ref(&batch), &put.bodies)).err()?;
            error.to_string().contains("being purged").then_some((row, batch, put.bodies))
        });
        is_done.store(true, Ordering::Relaxed);
        refused
    });
    let (row, batch, bodies) = refused.expect("no write met a purge");
    client.commit_private(&batch, &bodies, PATIENCE).unwrap();
    assert_eq!(members.note(0, &format!("D-{row}")), (MARKER.into(), "ok".into()));
}
