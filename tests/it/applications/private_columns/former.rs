//! A holder that was voted out gets no values (P11), also in an open network, where any key can be a holder.

use tests::membership::ADMIN;
use tests::pruning::add_blocks;
use tests::user::assert_says;

use super::common::{MARKER, Members};

/// Makes the keys in these files the voters, beside the network's admin key.
fn elect(members: &Members, files: &str) {
    let keys =
        format!("sawtooth.settings.vote.authorized_keys=$(cat net/keys/admin.pub {files} | paste -sd,)");
    members.at(0).ok(&format!("dgt proposal create {keys} --force {ADMIN}"));
    members.network.wait_same_head();
}

fn put(members: &Members, id: &str, note: &str) -> String {
    members.at(0).ok(&format!("dgt container put deals id={id} note={note} --key m0.priv"))
}

#[test]
fn a_holder_gets_values_before_it_is_a_member_and_after_it_returns_but_not_while_it_is_voted_out() {
    let members = Members::with_deals(2, "--holder m1.pub");
    elect(&members, "m0.pub");
    assert_says(&put(&members, "D-1", "first"), "held by: m0, m1\n");

    elect(&members, "m0.pub m1.pub");
    elect(&members, "m0.pub");
    assert_says(&put(&members, "D-2", MARKER), "held by: m0\n");
    members.wait_counts(1, [1, 1, 0]);
    assert_eq!(members.note(1, "D-2").1, "missing");
    assert_eq!(members.marked_files(1), Vec::<String>::new());

    elect(&members, "m0.pub m1.pub");
    members.wait_counts(1, [2, 0, 0]);
}

#[test]
#[ignore = "slow"]
fn a_node_that_has_pruned_the_earlier_voters_sends_values_only_to_holders_that_may_write() {
    let members = Members::with_deals(2, "--holder m1.pub");
    let user = members.at(0);
    user.ok(&format!(
        "dgt proposal create dgt.state.keep_versions=64 sawtooth.identity.allowed_keys=$(cat net/keys/admin.pub) \
         --force {ADMIN}"
    ));
    let prune_voters = || {
        let client = members.network.client(0);
        let read = format!("dgt state list 000000 --head {}", client.head().id);
        user.ok(&read);
        add_blocks(client, 70);
        user.fails(&read);
        members.network.wait_same_head();
    };
    elect(&members, "m0.pub");
    prune_voters();
    assert_says(&put(&members, "D-1", "first"), "held by: m0, m1\n");

    elect(&members, "m0.pub m1.pub");
    elect(&members, "m0.pub");
    prune_voters();
    user.ok(&format!(
        "dgt identity policy create default \"PERMIT_KEY $(cat net/keys/admin.pub)\" \"PERMIT_KEY $(cat m0.pub)\" {ADMIN}"
    ));
    members.network.wait_same_head();
    assert_says(&put(&members, "D-2", MARKER), "held by: m0\n");
    members.wait_counts(1, [1, 1, 0]);
    assert_eq!(members.marked_files(1), Vec::<String>::new());
}
