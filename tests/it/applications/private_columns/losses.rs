//! Only a value that the node stored before is lost (P10).

use tests::node::names;
use tests::user::{assert_says, assert_says_all};

use super::common::{MARKER, Members, STORE, sealed};

/// Commits a row of `deals` without its values.
fn withhold(members: &Members, id: &str) {
    let put = sealed(&members.definition(0, "deals"), [(id.to_owned(), "withheld".to_owned())]);
    members.network.commit(0, &members.sign(0, &put));
}

fn back_up(set: &str) -> String {
    format!("dgt backup create $DGT_HOME/backup/{set} --keep 1")
}

fn sets(members: &Members, node: usize) -> Vec<String> {
    names(&members.network.home(node).path().join("backup"))
}

#[test]
fn a_value_that_the_node_never_had_spares_no_backup() {
    let mut members = Members::voting(4);
    members.create("deals", 0, "--holder m1.pub");
    let holder = members.at(1).clone();
    holder.ok(&back_up("sunday"));
    withhold(&members, "while-running");
    members.wait_counts(1, [0, 1, 0]);
    holder.ok(&back_up("monday"));
    members.network.stop(1);
    withhold(&members, "while-stopped");
    holder.ok(&back_up("tuesday"));
    members.network.start_node(1);
    members.network.wait_ready();
    members.wait_counts(1, [0, 2, 0]);
    holder.ok(&back_up("wednesday"));
    assert_eq!(sets(&members, 1), ["wednesday"]);
    assert_says(&members.network.client(1).metrics(), "dgt_private_rows_lost 0");

    // A new store cannot know what the old one contained.
    members.network.stop(1);
    holder.ok(&format!("rm $DGT_HOME/data/{STORE}"));
    members.network.start_node(1);
    members.network.wait_ready();
    members.wait_counts(1, [0, 2, 0]);
    assert_says(&holder.run(&back_up("thursday")).failed(5), "Rows concerned: 2 (2 in deals written by m0)");
    assert_eq!(sets(&members, 1), ["thursday", "wednesday"]);

    members.network.stop(1);
    members.network.start_with(1, &["--set", "private.accept=m0=0,*"]);
    members.network.wait_ready();
    members.wait_counts(1, [0, 0, 0]);
    holder.ok(&back_up("friday"));
    assert_eq!(sets(&members, 1), ["friday"]);
}

#[test]
fn a_new_holder_never_had_the_older_rows() {
    let mut members = Members::with_deals(2, "");
    withhold(&members, "old");
    members.network.stop(1);
    members.at(1).ok(&format!("rm $DGT_HOME/data/{STORE}"));
    members.network.start_node(1);
    members.network.wait_ready();
    members.at(1).ok(&back_up("before"));
    members.at(0).ok("dgt container alter deals --holder m1.pub --key m0.priv");
    members.wait_counts(1, [0, 1, 0]);
    members.at(1).ok(&back_up("after"));
    assert_eq!(sets(&members, 1), ["after"]);
}

#[test]
fn an_older_copy_of_the_store_or_of_the_whole_folder_hides_no_loss() {
    for (copied, writer) in
        [(format!("data/{STORE}"), "guest"), (format!("data/{STORE} keys/private-*"), "m0")]
    {
        let mut members = Members::start(1);
        let user = members.at(0).clone();
        user.ok("dgt keygen guest --key-dir .");
        members.create("deals", 0, "--writer guest.pub");
        members.network.stop(0);
        user.ok(&format!("(cd $DGT_HOME; tar c {copied}) > older.tar"));
        members.network.start_all();
        members.network.wait_ready();
        user.ok(&format!("dgt container put deals id=D-1 note={MARKER} --key {writer}.priv"));
        user.ok(&back_up("whole"));
        members.network.stop(0);
        user.ok("tar x -C $DGT_HOME < older.tar");
        // Neither writer is another member, so the setting does not excuse the loss.
        members.network.start_with(0, &["--set", "private.accept=*=0"]);
        members.wait_counts(0, [0, 1, 0]);
        let warned = user.ok("dgt backup create $DGT_HOME/backup/after --keep 1 --strict=false 2>&1");
        assert_says_all(&warned, &["warning: the set lacks private values", "1 in deals written by"]);
        assert_eq!(sets(&members, 0), ["after", "whole"]);
        assert_says(&members.network.client(0).metrics(), "dgt_private_rows_lost 1");
    }
}
