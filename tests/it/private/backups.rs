//! Backups and other files that commands write with private values.

use super::common::{MARKER, Members, PURGE, STORE, marked_files};
use crate::containers::common::assert_says;

#[test]
fn a_backup_names_each_lmdb_file_that_it_leaves_out() {
    let mut members = Members::start(1);
    let create = |members: &Members, set: &str| {
        let ran = members.on(0, &format!("touch $DGT_HOME/data/other.lmdb; dgt backup create {set}"));
        assert_says(&ran.stderr, "other.lmdb is not one of the node's files");
        ran.ok();
    };
    create(&members, &format!("running --url {}", members.admin_url(0)));
    members.network.stop(0);
    create(&members, "stopped --home $DGT_HOME");
}

#[test]
fn only_its_owner_can_read_a_file_with_private_values() {
    let mut members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    std::fs::write(members.file("deals.csv"), format!("id,note,contract\nD-2,{MARKER},no hex\nD-3,x,\n"))
        .unwrap();
    let online = "umask 022; mkdir out; touch out/mdb
        dgt container import deals deals.csv --rejects out/rejects.csv --key m0.priv
        dgt container export deals --private -o out/export.csv";
    members.on(0, online).ok();
    members.network.stop(0);
    let store = format!("$DGT_HOME/data/{STORE}");
    members
        .on(0, &format!("umask 022; dgt dump {store} -o out/dump; dgt mdb dump -n -f out/mdb {store}"))
        .ok();
    members.on(0, &format!("umask 022; dgt mdb copy -n {store} out/copy")).ok();
    assert_eq!(marked_files(&members.file("out")).len(), 5);
    assert_eq!(members.on(0, "stat -c %a out/*").ok(), "600\n".repeat(5));
}

#[test]
fn fetching_the_private_dump_needs_an_operator_and_is_never_cached() {
    let members = Members::with_deals(1, "");
    members.put("D-1", MARKER);
    let url = members.admin_url(0);
    let anonymous = members.on(0, &format!("dgt backup create first --url {url} --fetch sets"));
    assert_says(&anonymous.failed(1), "needs an operator's token");
    assert_eq!(marked_files(&members.file("sets")), [""; 0]);

    let token = members.on(0, "dgt operator add cron --role backup --home $DGT_HOME").ok();
    let create =
        |more| members.on(0, &format!("DGT_TOKEN={} dgt backup create {more} --url {url}", token.trim()));
    members.network.wait("the node knows the token", || {
        let ran = create("kept");
        (ran.code == Some(0)).then_some(()).ok_or(ran.stderr)
    });
    let request = ureq::get(format!("{url}/backups/kept/{STORE}.dump?offset=0"));
    let answer = request.header("Authorization", format!("Bearer {}", token.trim())).call().unwrap();
    assert_eq!(answer.headers()["cache-control"], "no-store");
    create("second --fetch sets").ok();
    assert_eq!(members.on(0, &format!("stat -c %a sets/second/{STORE}.dump")).ok(), "600\n");
}

#[test]
fn a_backup_during_writes_has_the_body_of_each_of_its_rows() {
    let mut members = Members::with_deals(1, "");
    members.put("first", MARKER);
    let mut backup = members.network.home(0).command();
    backup.args(["backup", "create", "live", "--url", &members.admin_url(0)]);
    let saving = std::thread::spawn(move || tests::binary::run(&mut backup));
    for row in (0..).take_while(|_| !saving.is_finished()) {
        members.put(&format!("D-{row}"), "written meanwhile");
    }
    saving.join().unwrap().ok();
    members.network.stop(0);
    members.on(0, "rm -r $DGT_HOME/data; dgt backup restore $DGT_HOME/backup/live --home $DGT_HOME").ok();
    members.network.start_with(0, &["--trust-vote-store"]);
    let rows = members.network.wait("the store is open", || {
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
          if [ $n -ge 10 ] && grep -q 'a backup set is being written' purges; then exit; fi
        done
        echo 'no purge met a backup' >&2; exit 1"
    );
    members.on(0, &script).ok();
}
