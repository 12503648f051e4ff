//! Runs the commands in docs/build/private.md, changing only the names of keys, nodes and files.

use super::common::Members;
use crate::containers::common::assert_says;

const NAMES: [(&str, &str); 7] = [
    ("alpha/admin.priv", "m0.priv"),
    ("beta.pub", "m1.pub"),
    ("gamma.pub", "m2.pub"),
    ("delta.pub", "m3.pub"),
    ("--node a1", "--node c1-1"),
    ("network.toml", "net/network.toml"),
    ("private purge", "private purge --home $DGT_HOME"),
];

#[test]
#[ignore = "slow"]
fn four_members_follow_the_page() {
    let members = Members::start(4);
    std::fs::write(members.file("contract.pdf"), "%PDF\0signed").unwrap();
    let blocks = include_str!("../../../docs/build/private.md").split("```").skip(1).step_by(2);
    let run = |script: &str| {
        members.on(0, &NAMES.iter().fold(script.to_owned(), |it, (old, new)| it.replace(old, new))).ok()
    };
    let outputs = Vec::from_iter(blocks.filter_map(|block| block.strip_prefix("sh\n")).map(run));
    let expected = ["950000", "alpha", "", "held by: alpha", "40000", "950000", "COMMITTED", "purged"];
    assert_eq!(outputs.len(), expected.len());
    outputs.iter().zip(expected).for_each(|(output, words)| assert_says(output, words));
    members.on(0, "cmp copy.pdf contract.pdf; test -s dealer.token").ok();
    for (node, rows) in [1, 1, 0, 1].into_iter().enumerate() {
        members.wait_counts(node, [rows, 0, 0]);
    }
}
