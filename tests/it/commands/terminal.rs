//! Tests what commands print when they run in a terminal.

use ledger_types::signature::Curve;
use tests::binary::Ran;
use tests::load::{key, set, signed_by};
use tests::node::{Home, Node};
use tests::user::assert_says;

use super::{table, with_blocks};

/// Runs a command in a terminal of 80 columns, in which the user types `typed`.
fn in_terminal(node: &Node, arguments: &str, typed: &str) -> Ran {
    node.user().at_terminal(&format!("stty cols 80 rows 24; exec dgt {arguments}"), typed)
}

/// The lines that a command prints in a terminal.
fn lines(node: &Node, arguments: &str) -> Vec<String> {
    in_terminal(node, arguments, "").ok().lines().map(|line| line.trim_end().to_owned()).collect()
}

#[test]
#[ignore = "needs script"]
fn a_terminal_shows_one_line_for_each_of_the_newest_items() {
    let node = with_blocks(22);
    let names: Vec<_> = (0..30).map(|n| set(&format!("a-{n}"), n)).collect();
    node.client().commit(&signed_by("terminal", &names));
    for list in ["block list", "batch list", "transaction list", "state list"] {
        let shown = lines(&node, list);
        let whole = table(&node.user(), &format!("dgt {list}"));
        // The output consists of the heading, the items, the head block (for `state` only), and a line that gives the
        // `--start` value for the next page.
        let end = shown.iter().position(|line| line.starts_with("more items: use --start ")).unwrap();
        let rows: Vec<_> = shown[..end].iter().filter(|line| !line.starts_with("HEAD BLOCK")).collect();
        assert_eq!(rows.len(), 21, "{shown:#?}");
        assert!(shown[..end].iter().all(|line| line.chars().count() <= 80), "{shown:#?}");
        assert!(whole.len() > 21);
        for (row, whole) in rows.iter().zip(&whole).skip(1) {
            let id = whole.iter().find(|word| word.len() >= 64).unwrap();
            assert!(row.contains(&id[..16]) && !row.contains(&id[..17]), "{row}: {id}");
        }
        let asked = lines(&node, &format!("{list} --limit 2"));
        assert_eq!(asked.iter().position(|line| line.starts_with("more items: ")).unwrap(), end - 18);
    }
    assert!(lines(&node, "transaction list -l 1")[1].ends_with("  intkey: set a-0 to 0"));
    // Machine-readable output is the same in a terminal as in a pipe.
    let csv = lines(&node, "block list -F csv").join("\n");
    assert_eq!(csv, node.user().ok("dgt block list -F csv").trim_end());
}

#[test]
#[ignore = "needs script"]
fn a_terminal_shows_the_state_of_the_network_above_its_validators() {
    assert_eq!(
        lines(&Home::new().start(), "topology show")[0],
        "STABLE, 0 more may fail; 1 of 1 validators heard"
    );
}

#[test]
#[ignore = "needs script"]
fn a_person_is_asked_about_a_mistyped_setting_and_sees_who_has_voted() {
    let node = Home::new().start();
    let home = node.home().path();
    let create = |settings: &str, typed: &str| {
        in_terminal(&node, &format!("proposal create {settings} --home {}", home.display()), typed)
    };
    let slip = "sawtooth.settings.vote.approval_treshold=2";
    let declined = create(slip, "\n");
    assert!(declined.code == Some(1) && declined.stdout.contains("anyway? [y/N]"), "{declined:?}");
    assert!(!node.user().ok("dgt settings list").contains("treshold"));
    assert_says(&create(slip, "y\n").ok(), "applied");

    let admin = std::fs::read_to_string(home.join("keys/admin.pub")).unwrap();
    let keys = format!("{},{}", admin.trim(), key(Curve::Ed25519, "other").public_key());
    let vote = "sawtooth.settings.vote";
    create(&format!("{vote}.authorized_keys={keys} {vote}.approval_threshold=2 example.motto=a"), "").ok();
    let listed = lines(&node, "proposal list");
    assert_eq!(listed.last(), Some(&format!("  proposed by {}", admin.trim())), "{listed:?}");
    assert!(listed.iter().all(|line| line.len() <= 80), "{listed:?}");
}
