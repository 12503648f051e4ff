//! Tests for backups of a ledger that has several pairs of files, of which the older ones are closed.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use tests::admin::{Administered, set_in};
use tests::client::Client;
use tests::node::{Home, Start, names};
use tests::user::assert_says;
use tests::{pairs, stopped};

use super::common::{elsewhere, restore};

/// Commits large transactions until the node has created pair number `pair`.
fn grow_to(home: &Home, client: &Client, pair: u16) {
    while pairs::count(home) < pair {
        client.commit(&pairs::filling(&client.head().height.to_string()));
    }
}

/// The files in a backup set that are not hard-linked to another set.
fn written(set: &Path) -> Vec<String> {
    names(set).into_iter().filter(|name| set.join(name).metadata().unwrap().nlink() == 1).collect()
}

fn head_line(output: &str) -> &str {
    output.lines().find_map(|line| line.trim().strip_prefix("head")).unwrap().trim()
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn pairs_may_close_during_a_backup_and_a_damaged_dump_is_not_linked() {
        let site = Administered::start_in(Home::new(), &["store.file_mib=1"]);
        let home = &site.home;
        let client = site.node.client();
        grow_to(home, client, 2);
        std::thread::scope(|scope| {
            scope.spawn(|| grow_to(home, client, 4));
            site.dgt("", "backup create first").ok();
        });
        site.dgt("", "backup create runs --since first").ok();
        let restored = restore(&set_in(home, "runs"), &elsewhere(home)).ok();
        assert_says(head_line(&restored), &client.head().id);

        fs::write(set_in(home, "first/block-01.lmdb.dump"), "damaged").unwrap();
        site.dgt("", "backup create second").ok();
        let written = written(&set_in(home, "second")).join(" ");
        assert!(written.contains("block-01") && !written.contains("txn-receipts-01"), "{written}");
        home.user().ok("dgt backup verify c1/dgt1/backup/second");
        fs::remove_file(set_in(home, "second/block-02.lmdb.dump")).unwrap();
        assert_says(
            &restore(&set_in(home, "second"), &elsewhere(home)).failed(1),
            "block-02.lmdb.dump: missing",
        );
    }

    #[test]
    #[ignore = "slow"]
    fn the_second_backup_of_ten_closed_pairs_writes_only_what_is_new_and_each_set_restores_alone() {
        let site = Administered::start_in(Home::new(), &["store.file_mib=1"]);
        grow_to(&site.home, site.node.client(), 11);
        let first = site.dgt("", "backup create first").ok();
        grow_to(&site.home, site.node.client(), 12);
        site.node.stop();
        let home = site.home;
        let second = home.on_folder("backup create c1/dgt1/backup/second").ok();
        let new = [
            "block-11",
            "block-12",
            "configuration.sealed",
            "ids-01",
            "manifest.json",
            "merkle-01",
            "pbft_consensus-01",
            "txn-receipts-11",
            "txn-receipts-12",
        ];
        assert_eq!(written(&set_in(&home, "second")).join(" ").replace(".lmdb.dump", ""), new.join(" "));

        let other = elsewhere(&home);
        fs::rename(set_in(&home, "first"), home.scratch("moved")).unwrap();
        assert_eq!(head_line(&restore(&set_in(&home, "second"), &other).ok()), head_line(&second));
        home.user().ok("dgt backup delete c1/dgt1/backup/second");
        assert_eq!(head_line(&restore(&home.scratch("moved"), &home).ok()), head_line(&first));
        assert!(
            names(&home.data()).iter().all(|name| !name.contains("-12")),
            "the restore must remove pair 12"
        );
        stopped::fill(&Start::new(&home).arg("--trust-vote-store").serve(), "restored");
    }
}
