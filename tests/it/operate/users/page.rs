//! Follows docs/operate/users.md.

use tests::node::Home;
use tests::page::Page;
use tests::user::{assert_says, assert_says_all};

use super::common::closed;

const PROPOSAL: &str = "$(dgt proposal list -F csv | tail -n 1 | cut -d, -f1)";

#[test]
#[ignore = "slow"]
fn the_page_works_word_for_word_on_four_nodes() {
    let (network, user) = closed(4);
    let transcript = Page::read("docs/operate/users.md").all("console");
    let step = "\"$(dgt member replace-key alpha/admin-3.priv --lost alpha 2>/dev/null | cut -d\\' -f2)\"";
    user.follow(&transcript.replace("PROPOSAL", PROPOSAL).replace("'dgt.admin_keys=STEP'", step));
    network.wait_same_head();
}

#[test]
#[ignore = "needs script"]
fn a_running_network_is_closed_and_commands_warn_of_what_outlasts_a_removal() {
    let node = Home::new().beside("dgt_clust/c1/dgt1").start();
    let (user, first) = (node.user(), node.client().head());
    user.ok("mkdir alpha && cp dgt_clust/c1/dgt1/keys/admin.* alpha && dgt keygen ann --key-dir .");
    let lines: [String; 4] = Page::read("docs/operate/users.md").commands("close");
    user.ok(&lines[..3].join("\n"));
    let replace =
        "dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat ann.pub) --key alpha/admin.priv";
    let asked = user.at_terminal(replace, "n\n").stdout;
    assert_says_all(&asked, &["is still listed in sawtooth.identity.allowed_keys", "cancelled"]);
    let refusal = user.run(replace).failed(2);
    assert_says_all(&refusal, &["dgt proposal create", "sawtooth.identity.allowed_keys=", "--force"]);
    user.ok(&lines[3]);
    user.refused(&lines[1], "no key is authorized");
    user.refused("dgt bgt set a 1 --key ann.priv", "no member has enrolled it");
    user.ok("dgt member enrol ann.priv && dgt bgt set b 1 --key ann.priv && dgt member remove ann");

    assert_says(
        &user.run("dgt dec send ann.pub 1 --tid a --key alpha/admin.priv").stderr,
        "ann, a user who has been removed",
    );
    node.stop();
    let rollback = format!("dgt rollback --to-height 0 --to-block {} --dry-run 2>&1", first.id);
    assert_says(&user.ok(&rollback), "undoes changes of users (2)");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_new_admin_key_can_become_a_new_member() {
        let (_network, user) = closed(1);
        let transcript = Page::read("docs/operate/users.md").all("console");
        user.follow(transcript.split_once("$ dgt container create cheques").unwrap().0);
        user.follow(
            &Page::read("docs/reference/new-member-key.md").all("console").replace("PROPOSAL", PROPOSAL),
        );
    }
}
