//! A holder that was voted out gets no values (P11), also in an open network, where any key can be a holder.

use tests::membership::ADMIN;
use tests::pruning::add_blocks;
use tests::user::{assert_says, assert_says_all};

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
fn a_node_that_has_pruned_the_earlier_voters_sends_values_only_to_members_and_users() {
    let members = Members::with_deals(2, "--holder m1.pub");
    let (user, client) = (members.at(0), members.network.client(0));
    user.ok(&format!("dgt proposal create dgt.state.keep_versions=64 --force {ADMIN}"));
    elect(&members, "m1.pub");
    elect(&members, "");
    let read = format!("dgt state list 000000 --head {}", client.head().id);
    user.ok(&read);
    add_blocks(client, 70);
    user.fails(&read);
    members.network.wait_same_head();

    // The owner has never had a vote either, but its own node still takes its values.
    let written = user.run(&format!("dgt container put deals id=D-1 note={MARKER} --key m0.priv --wait 3"));
    let advice = ["gets no values from this node", "dgt member enrol", "--drop-holder"];
    assert_says_all(&written.failed(5), &advice);
    assert_says_all(&user.ok("dgt private status deals -F csv"), &advice);
    members.wait_counts(0, [1, 0, 0]);
    members.wait_counts(1, [0, 1, 0]);
    assert_eq!(members.marked_files(1), Vec::<String>::new());

    user.ok(&format!("dgt member enrol m0.priv m1.priv {ADMIN}"));
    members.wait_counts(1, [1, 0, 0]);
    assert_says(&put(&members, "D-2", "second"), "held by: m0, m1\n");
}
