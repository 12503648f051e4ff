//! Runs the commands in docs/build/private.md, changing only the names of keys, nodes and files.

use tests::page::Page;
use tests::user::assert_says;

use super::common::Members;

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
    members.at(0).save("contract.pdf", "%PDF\0signed");
    let page = Page::read("docs/build/private.md");
    let expected = [
        ("record", "alpha"),
        ("token", ""),
        ("share", "950000"),
        ("copies", "held by: alpha"),
        ("read", "40000"),
        ("prove", "950000"),
        ("usage", "deals"),
        ("change-holders", "altered the container deals"),
        ("erase", "purged"),
    ];
    assert_eq!(page.blocks().filter(|(language, _)| *language == "sh").count(), expected.len());
    for (name, words) in expected {
        let script = NAMES.iter().fold(page.block(name), |it, (old, new)| it.replace(old, new));
        assert_says(&members.at(0).ok(&script), words);
    }
    members.at(0).ok("cmp copy.pdf contract.pdf; test -s dealer.token");
    for (node, rows) in [1, 1, 0, 1].into_iter().enumerate() {
        members.wait_counts(node, [rows, 0, 0]);
    }
}
