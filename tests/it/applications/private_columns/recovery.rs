//! A holder's node after a rollback, and after its ledger was replaced by a snapshot.

use tests::load::fresh;
use tests::user::assert_says;
use txfamilies::container::Payload;

use super::common::{MARKER, Members, PURGE, STORE, sealed};

#[test]
fn the_values_of_an_undone_container_do_not_pass_to_its_namesake() {
    let mut members = Members::start(1);
    let before = members.network.client(0).head();
    members.create("deals", 0, "");
    let put = sealed(&members.definition(0, "deals"), [("D-1".to_owned(), MARKER.to_owned())]);
    members.commit(&put);
    members.wait_counts(0, [1, 0, 0]);
    members.network.stop(0);
    let rolled = members.network.home(0).on_folder(&before.rollback());
    assert_says(&rolled.stderr, "private values written after this block are erased");
    rolled.ok();

    // The store returns only when the namesake has the row, as on a node that starts late.
    members.at(0).ok(&format!("mv $DGT_HOME/data/{STORE} ."));
    members.network.start_node(0);
    members.create("deals", 0, "");
    let copy = Payload::new(put.payload.name, put.payload.verb).transaction();
    members.network.commit(0, &fresh(&members.key(0), [copy]));
    members.network.stop(0);
    members.at(0).ok(&format!("mv {STORE} $DGT_HOME/data"));
    members.network.start_node(0);
    members.wait_counts(0, [0, 1, 0]);
    members.at(0).ok(PURGE);
    assert_eq!(members.marked_files(0), [""; 0]);
}

#[test]
fn a_rollback_that_undoes_no_block_warns_of_the_values_beyond_the_ledger() {
    let mut members = Members::with_deals(1, "");
    let saved = members.network.client(0).head();
    members.network.stop(0);
    members.at(0).ok(&format!("cp -a $DGT_HOME/data old; rm old/{STORE}"));
    members.network.start_node(0);
    members.network.wait_ready();
    members.wait_counts(0, [0, 0, 0]);
    members.put("D-1", MARKER);
    members.network.stop(0);
    members.at(0).ok("cp old/*.lmdb $DGT_HOME/data");
    let planned = members.network.home(0).on_folder(&format!("{} --dry-run", saved.rollback()));
    assert_says(&planned.stderr, "private values written after this block are erased");
    assert_says(&planned.ok(), "0 blocks");
}

#[test]
#[ignore = "slow"]
fn a_holder_that_installs_a_snapshot_erases_and_fetches_what_it_has_skipped() {
    let mut members = Members::with_deals(4, "--holder m1.pub");
    members.put("D-1", MARKER);
    members.put("D-2", "kept");
    members.wait_counts(1, [2, 0, 0]);
    members.network.stop(1);
    members.at(0).ok("dgt container delete deals D-1 --key m0.priv");
    members.put("D-3", "skipped");
    members.put("D-4", "skipped");
    let source = members.network.client(0);
    let install = format!("dgt snapshot install {} --block {} --replace", source.url(), source.head().id);
    members.at(1).ok(&format!("{install} --home $DGT_HOME"));
    assert_eq!(members.marked_files(1), [STORE]);
    members.network.start_node(1);
    members.wait_counts(1, [3, 0, 0]);
    members.at(1).ok(PURGE);
    assert_eq!(members.marked_files(1), [""; 0]);

    // This node cannot show who created the container.
    members.at(0).save("deals.csv", format!("id,note\nD-5,{MARKER}\n"));
    members.at(1).refused(
        "unset DGT_HOME; dgt container import dealz deals.csv --create --key m0.priv",
        "Did you mean to import into deals?",
    );
}
