//! Tests what commands print when they run in a terminal.

use std::process::Command;

use ledger_types::signature::Curve;
use tests::binary::run;
use tests::load::{key, set};
use tests::tools;
use txfamilies::sign_batch;

use crate::cli_commands::site::Site;

/// The lines that a command prints in a terminal of 80 columns.
fn lines(site: &Site, arguments: &str) -> Vec<String> {
    tools::require("script");
    let line = format!("stty cols 80 rows 24; exec {} {arguments}", tests::binary::dgt().display());
    let mut script = Command::new("script");
    script.args(["--quiet", "--return", "--command", &line, "/dev/null"]);
    let printed = run(script.env("DGT_API_URL", site.client().url()).stdin(std::process::Stdio::null())).ok();
    printed.lines().map(|line| line.trim_end().to_owned()).collect()
}

#[test]
#[ignore = "needs script"]
fn a_terminal_shows_one_line_for_each_of_the_newest_items() {
    let site = Site::with_blocks(22);
    let names: Vec<_> = (0..30).map(|n| set(&format!("a-{n}"), n)).collect();
    site.client().commit(&sign_batch(&key(Curve::Ed25519, "terminal"), &names));
    for (list, piped) in [
        ("block list", &["block", "list"]),
        ("batch list", &["batch", "list"]),
        ("transaction list", &["transaction", "list"]),
        ("state list", &["state", "list"]),
    ] {
        let shown = lines(&site, list);
        let whole = site.table(piped);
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
        let asked = lines(&site, &format!("{list} --limit 2"));
        assert_eq!(asked.iter().position(|line| line.starts_with("more items: ")).unwrap(), end - 18);
    }
    assert!(lines(&site, "transaction list -l 1")[1].ends_with("  intkey: set a-0 to 0"));
    // Machine-readable output is the same in a terminal as in a pipe.
    let csv = lines(&site, "block list -F csv").join("\n");
    assert_eq!(csv, site.ok(&["block", "list", "-F", "csv"]).trim_end());
}

#[test]
#[ignore = "needs script"]
fn a_terminal_shows_the_state_of_the_network_above_its_validators() {
    assert_eq!(lines(&Site::new(), "topology show")[0], "STABLE, 0 more may fail; 1 of 1 validators heard");
}
