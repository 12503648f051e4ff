//! A holder that was voted out gets no values (P11), also in an open network, where any key can be a holder.

use tests::user::assert_says;

use super::common::{MARKER, Members};

#[test]
fn a_holder_gets_values_before_it_is_a_member_and_after_it_returns_but_not_while_it_is_voted_out() {
    let members = Members::with_deals(2, "--holder m1.pub");
    let elect = |files: &str| {
        let keys =
            format!("sawtooth.settings.vote.authorized_keys=$(cat net/keys/admin.pub {files} | paste -sd,)");
        members.at(0).ok(&format!("dgt proposal create {keys} --force --key net/keys/admin.priv"));
        members.network.wait_same_head();
    };
    let put = |id: &str, note: &str| {
        members.at(0).ok(&format!("dgt container put deals id={id} note={note} --key m0.priv"))
    };
    elect("m0.pub");
    assert_says(&put("D-1", "first"), "held by: m0, m1\n");

    elect("m0.pub m1.pub");
    elect("m0.pub");
    assert_says(&put("D-2", MARKER), "held by: m0\n");
    members.wait_counts(1, [1, 1, 0]);
    assert_eq!(members.note(1, "D-2").1, "missing");
    assert_eq!(members.marked_files(1), Vec::<String>::new());

    elect("m0.pub m1.pub");
    members.wait_counts(1, [2, 0, 0]);
}
