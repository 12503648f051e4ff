//! Follows docs/operate/users.md.

use tests::page::Page;

use super::common::closed;

#[test]
#[ignore = "slow"]
fn the_page_works_word_for_word_on_four_nodes() {
    let (network, user) = closed(4);
    let transcript = Page::read("docs/operate/users.md").code("console").concat();
    user.follow(&transcript.replace("PROPOSAL", "$(dgt proposal list -F csv | tail -n 1 | cut -d, -f1)"));
    network.wait_same_head();
}
