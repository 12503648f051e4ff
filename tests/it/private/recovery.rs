//! A holder's node after a rollback, and after its ledger was replaced by a snapshot.

use tests::testnet::PATIENCE;
use txfamilies::container::Payload;

use super::common::{MARKER, Members, PURGE, STORE, sealed};
use crate::containers::common::assert_says;

#[test]
fn the_values_of_an_undone_container_do_not_pass_to_its_namesake() {
    let mut members = Members::start(1);
    let before = members.network.client(0).head();
    members.create("deals", 0, "");
    let put = sealed(&members.definition(0, "deals"), [("D-1".to_owned(), MARKER.to_owned())]);
    members.client(0).commit_private(&members.sign(0, &put), &put.bodies, PATIENCE).unwrap();
    members.wait_counts(0, [1, 0, 0]);
    members.network.stop(0);
    let rollback =
        format!("dgt rollback --to-height {} --to-block {} --home $DGT_HOME", before.height, before.id);
    let rolled = members.on(0, &rollback);
    assert_says(&rolled.stderr, "private values written after this block are erased");
    rolled.ok();

    // The store returns only when the namesake has the row, as on a node that starts late.
    members.on(0, &format!("mv $DGT_HOME/data/{STORE} .")).ok();
    members.network.start_node(0);
    members.create("deals", 0, "");
    let copy = Payload::new(put.payload.name, put.payload.verb).transaction();
    members.network.commit(0, &dgt_client::sign(&members.key(0), [copy]).unwrap());
    members.network.stop(0);
    members.on(0, &format!("mv {STORE} $DGT_HOME/data")).ok();
    members.network.start_node(0);
    members.wait_counts(0, [0, 1, 0]);
    members.on(0, PURGE).ok();
    assert_eq!(members.marked_files(0), [""; 0]);
}

#[test]
fn a_rollback_that_undoes_no_block_warns_of_the_values_beyond_the_ledger() {
    let mut members = Members::with_deals(1, "");
    let saved = members.network.client(0).head();
    members.network.stop(0);
    members.on(0, &format!("cp -a $DGT_HOME/data old; rm old/{STORE}")).ok();
    members.network.start_node(0);
    members.network.wait_ready();
    members.wait_counts(0, [0, 0, 0]);
    members.put("D-1", MARKER);
    members.network.stop(0);
    members.on(0, "cp old/*.lmdb $DGT_HOME/data").ok();
    let to = format!("--to-height {} --to-block {}", saved.height, saved.id);
    let planned = members.on(0, &format!("dgt rollback {to} --dry-run --home $DGT_HOME"));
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
    members.on(0, "dgt container delete deals D-1 --key m0.priv").ok();
    members.put("D-3", "skipped");
    members.put("D-4", "skipped");
    let source = members.network.client(0);
    let install = format!("dgt snapshot install {} --block {} --replace", source.url(), source.head().id);
    members.on(1, &format!("{install} --home $DGT_HOME")).ok();
    assert_eq!(members.marked_files(1), [STORE]);
    members.network.start_node(1);
    members.wait_counts(1, [3, 0, 0]);
    members.on(1, PURGE).ok();
    assert_eq!(members.marked_files(1), [""; 0]);

    // This node cannot show who created the container.
    std::fs::write(members.file("deals.csv"), format!("id,note\nD-5,{MARKER}\n")).unwrap();
    let mistyped =
        members.on(1, "unset DGT_HOME; dgt container import dealz deals.csv --create --key m0.priv");
    assert_says(&mistyped.failed(1), "Did you mean to import into deals?");
}
