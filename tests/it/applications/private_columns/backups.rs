//! Backups and other files that commands write with private values.

use tests::admin::exchange;
use tests::node::names;
use tests::user::assert_says;
use tests::wait::{now_ms, until, wait};

use super::common::{MARKER, Members, PURGE, STORE, marked_files};

#[test]
fn a_backup_names_each_lmdb_file_that_it_leaves_out() {
    let mut members = Members::start(1);
    let create = |members: &Members, set: &str| {
        let ran = members.at(0).run(&format!("touch $DGT_HOME/data/other.lmdb; dgt backup create {set}"));
        assert_says(&ran.stderr, "other.lmdb is not one of the node's files");
        ran.ok();
    };
    create(&members, &format!("running --url {}", members.admin_url(0)));
    members.network.stop(0);
    create(&members, "stopped --home $DGT_HOME");
}

/// Makes a set in the node's own folder, and returns the messages. The command must fail exactly if the set has a gap.
fn back_up(members: &Members, set: &str) -> String {
    let ran = members.at(0).run(&format!("dgt backup create $DGT_HOME/backup/{set}"));
    assert_eq!(ran.code, Some(if ran.stderr.contains("the set lacks") { 5 } else { 0 }), "{ran:?}");
    ran.stderr
}

fn sets(members: &Members) -> Vec<String> {
    names(&members.network.home(0).path().join("backup"))
}

#[test]
fn every_rotation_spares_the_only_set_with_a_lost_value() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    back_up(&members, "auditor --no-private");
    back_up(&members, "whole");
    members.network.stop(0);
    members.at(0).ok(&format!("rm $DGT_HOME/data/{STORE}"));
    assert_says(&back_up(&members, "storeless --keep 1"), "the set lacks private values");
    assert_eq!(sets(&members), ["storeless", "whole"]);
    members.network.start_all();
    members.wait_counts(0, [0, 1, 0]);
    let started = now_ms() / 1_000;
    members.network.stop(0);
    // A set from the second of that start could be from before it, and would be spared.
    until("the next second has begun", now_ms, |now| now / 1_000 > started);
    back_up(&members, "new-store --keep 1");
    assert_eq!(sets(&members), ["new-store", "whole"]);
    members.network.start_all();
    back_up(&members, "public --no-private --keep 1");
    // Only `new-store` can contain the values that were written after the loss.
    assert_eq!(sets(&members), ["new-store", "public", "whole"]);
    members.network.stop(0);
    assert_says(&back_up(&members, "stopped --keep 1"), "the set lacks private values");
    assert_eq!(sets(&members), ["stopped", "whole"]);

    members.network.start_all();
    members.network.wait_ready();
    members.wait_counts(0, [0, 1, 0]);
    members.put("D-1", "again");
    members.wait_counts(0, [1, 0, 0]);
    back_up(&members, "mended");
    members.network.stop(0);
    back_up(&members, "last --keep 1");
    assert_eq!(sets(&members), ["last"]);
}

#[test]
fn sets_that_nobody_has_counted_outlast_a_loss() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.network.stop(0);
    back_up(&members, "before-1");
    back_up(&members, "before-2");
    members.at(0).ok(&format!("rm $DGT_HOME/data/{STORE}"));
    let token = members.at(0).ok("dgt operator add cron --role backup --home $DGT_HOME");
    members.at(0).ok("mkdir sets; mv $DGT_HOME/backup/* sets");
    members.network.start_all();
    for set in ["after-1", "after-2"] {
        let (token, url) = (token.trim(), members.admin_url(0));
        members.at(0).ok(&format!(
            "DGT_TOKEN={token} dgt backup create {set} --url {url} --fetch sets --keep 1 --strict=false"
        ));
    }
    assert_eq!(members.at(0).ok("cd sets; ls -d */"), "after-2/\nbefore-1/\nbefore-2/\n");
}

#[test]
fn a_node_that_is_only_backed_up_while_stopped_notices_a_lost_store() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.network.stop(0);
    back_up(&members, "before");
    members.at(0).ok(&format!("rm $DGT_HOME/data/{STORE}"));
    let warnings = back_up(&members, "after --keep 1");
    assert_eq!(sets(&members), ["after", "before"]);
    assert_says(&warnings, "the set lacks private values");

    let user = members.at(0);
    let list = user.ok("dgt backup list $DGT_HOME/backup");
    assert_says(&list, "after  (lacks private values)");
    assert_eq!(list.matches("lacks private values").count(), 1, "{list}");
    user.ok("dgt backup verify $DGT_HOME/backup/before");
    user.ok("dgt backup create - --home $DGT_HOME --strict=false > after.tar");
    for command in [
        "verify $DGT_HOME/backup/after",
        "verify after.tar",
        "restore $DGT_HOME/backup/after --no-ledger --home $DGT_HOME",
    ] {
        assert_says(&user.run(&format!("dgt backup {command}")).failed(5), "the set lacks private values");
        user.ok(&format!("dgt backup {command} --strict=false"));
    }
    user.ok("dgt backup delete $DGT_HOME/backup/after");
    assert_eq!(sets(&members), ["before"]);
}

#[test]
fn a_value_that_is_missing_for_good_does_not_hide_a_later_loss() {
    let mut members = Members::with_deals(1, "");
    let lose_store = |members: &mut Members, missing| {
        members.network.stop(0);
        members.at(0).ok(&format!("rm $DGT_HOME/data/{STORE}"));
        members.network.start_all();
        members.wait_counts(0, [0, missing, 0]);
    };
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    back_up(&members, "first-value");
    lose_store(&mut members, 1);
    members.put("D-2", "another");
    members.wait_counts(0, [1, 1, 0]);
    back_up(&members, "second-value --keep 1");
    lose_store(&mut members, 2);
    back_up(&members, "no-value --keep 1");
    assert_eq!(sets(&members), ["first-value", "no-value", "second-value"]);
}

#[test]
fn the_restore_of_a_spared_set_costs_no_set_with_a_newer_value() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    back_up(&members, "first-value");
    members.network.stop(0);
    members.at(0).ok(&format!("rm $DGT_HOME/data/{STORE}"));
    members.network.start_all();
    members.put("D-2", "another");
    members.wait_counts(0, [1, 1, 0]);
    // A set from the second of that start would be spared in any case.
    let started = now_ms() / 1_000;
    until("the next second has begun", now_ms, |now| now / 1_000 > started);
    back_up(&members, "second-value --keep 1");
    members.network.stop(0);
    let set = "$DGT_HOME/backup/first-value --home $DGT_HOME";
    members.at(0).ok(&format!("dgt backup restore {set} --no-ledger --private set --discard-private"));
    members.network.start_all();
    members.wait_counts(0, [1, 1, 0]);
    back_up(&members, "restored --keep 1");
    assert_eq!(sets(&members), ["first-value", "restored", "second-value"]);
}

#[test]
fn a_restore_does_not_hide_a_lost_store_from_a_stopped_node() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.network.stop(0);
    back_up(&members, "first-value");
    members.network.start_all();
    members.put("D-2", "another");
    members.network.stop(0);
    back_up(&members, "both-values");
    members.at(0).ok(&format!("rm $DGT_HOME/data/{STORE}"));
    members.at(0).ok("dgt backup restore $DGT_HOME/backup/first-value --home $DGT_HOME --no-ledger");
    let warnings = back_up(&members, "restored --keep 1");
    assert_eq!(sets(&members), ["both-values", "first-value", "restored"]);
    assert_says(&warnings, "the set lacks private values");
}

#[test]
fn a_store_that_has_not_counted_its_rows_makes_no_whole_set() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.wait_counts(0, [1, 0, 0]);
    back_up(&members, "whole");
    members.network.stop(0);
    // A store of another network never gets to count.
    let mut others = Members::with_deals(1, "");
    others.put("D-2", "another");
    others.wait_counts(0, [1, 0, 0]);
    others.network.stop(0);
    let store = |members: &Members| members.network.home(0).data().join(STORE);
    std::fs::copy(store(&others), store(&members)).unwrap();
    members.network.start_all();
    assert_says(
        &back_up(&members, "uncounted --keep 1"),
        "the set lacks private values, possibly: the node cannot check",
    );
    assert_eq!(sets(&members), ["uncounted", "whole"]);
}

#[test]
fn only_its_owner_can_read_a_file_with_private_values() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    members.at(0).save("deals.csv", format!("id,note,contract\nD-2,{MARKER},no hex\nD-3,x,\n"));
    let online = "umask 022; mkdir out; touch out/mdb
        dgt container import deals deals.csv --rejects out/rejects.csv --key m0.priv || test $? = 5
        dgt container export deals --private -o out/export.csv";
    members.at(0).ok(online);
    members.network.stop(0);
    let store = format!("$DGT_HOME/data/{STORE}");
    members.at(0).ok(&format!("umask 022; dgt dump {store} -o out/dump; dgt mdb dump -n -f out/mdb {store}"));
    members.at(0).ok(&format!("umask 022; dgt mdb copy -n {store} out/copy"));
    assert_eq!(marked_files(&members.file("out")).len(), 5);
    assert_eq!(members.at(0).ok("stat -c %a out/*"), "600\n".repeat(5));
}

#[test]
fn fetching_the_private_dump_needs_an_operator_and_is_never_cached() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let url = members.admin_url(0);
    let token = members.at(0).ok("dgt operator add cron --role backup --home $DGT_HOME");
    let create =
        |more| members.at(0).run(&format!("DGT_TOKEN={} dgt backup create {more} --url {url}", token.trim()));
    until("the node knows the token", || create("kept"), |ran| ran.code == Some(0));
    let path = format!("/backups/kept/{STORE}.dump?offset=0");
    assert_eq!(exchange(&url, &format!("GET {path}"), &[], "").status(), 401);
    let request = ureq::get(format!("{url}{path}"));
    let answer = request.header("Authorization", format!("Bearer {}", token.trim())).call().unwrap();
    assert_eq!(answer.headers()["cache-control"], "no-store");
    create("second --fetch sets").ok();
    assert_eq!(members.at(0).ok(&format!("stat -c %a sets/second/{STORE}.dump")), "600\n");
}

#[test]
#[ignore = "slow"]
fn a_backup_during_writes_has_the_body_of_each_of_its_rows() {
    let mut members = Members::with_deals(1, "");
    members.put("first", MARKER);
    let (user, url) = (members.at(0).clone(), members.admin_url(0));
    let saving =
        std::thread::spawn(move || user.ok(&format!("unset DGT_HOME; dgt backup create live --url {url}")));
    for row in (0..).take_while(|_| !saving.is_finished()) {
        members.put(&format!("D-{row}"), "written meanwhile");
    }
    saving.join().unwrap();
    members.network.stop(0);
    members.at(0).ok("rm -r $DGT_HOME/data; dgt backup restore $DGT_HOME/backup/live --home $DGT_HOME");
    members.network.start_with(0, &["--trust-vote-store"]);
    let rows = wait("the store is open", || {
        members.client(0).private_rows("deals").collect::<Result<Vec<_>, _>>().map_err(|it| it.to_string())
    });
    assert!(!rows.is_empty() && rows.iter().all(|row| row.values[4] == "ok"));
}

#[test]
fn a_purge_takes_nothing_from_a_set_that_is_being_written() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let create = format!("dgt backup create set$n --url {}", members.admin_url(0));
    let script = format!(
        "(until [ -e done ]; do {PURGE} || :; done) >/dev/null 2>purges &
        trap 'touch done; wait' EXIT
        for n in $(seq 200); do
          {create} || exit
          dgt backup verify $DGT_HOME/backup/set$n || exit
          if [ $n -ge 10 ] && grep -q 'a backup is being written' purges; then exit; fi
        done
        echo 'no purge met a backup' >&2; exit 1"
    );
    members.at(0).ok(&script);
}
