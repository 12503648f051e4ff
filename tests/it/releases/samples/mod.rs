//! Tests that the current version reads in full what released versions wrote: folders, dumps, backup sets, snapshots,
//! archives, mirrors, key bundles and sites. The samples are in `tests/vectors`, where `make-samples.sh` shows what
//! they contain.
//!
//! Never make a sample again to get a test to pass: operators have such files, so the program needs a migration.

mod exposure;
mod protocol_7;
mod sample;
mod sites;

use std::ops::RangeBounds;

use ledger::private::PRIVATE_FILE;
use tests::binary::run;
use tests::feed::{digest, feed_command};
use tests::lmdb::CONSENSUS;
use tests::node::{Home, Node, Start, folder};
use tests::postgres::Postgres;
use tests::tools;
use tests::user::assert_says;
use tests::wait::until;

use self::sample::{ALICE, Release, Sample, assert_includes, extend, unpack};

/// The stores that differ between nodes with the same chain.
const OWN: &[&str] = &[CONSENSUS, PRIVATE_FILE];

/// The tarball was created with the first release. It contains a node's ledger, its network file, and the expected
/// output of `dgt digest data`.
#[test]
fn a_folder_of_format_4_is_read_in_full() {
    let home = Home::within(&folder(), ".");
    unpack(&home, "format-4.tar.gz");
    let digests = std::fs::read_to_string(home.scratch("digests.txt")).unwrap();
    assert_eq!(home.dgt(["digest", "data"]).ok(), digests);
    home.dgt(["verify", home.data().to_str().unwrap()]).ok();
    // Start the node as a replica, because the tarball has no keys.
    let node = Start::new(&home).arg("--follow=backup").serve();
    assert_eq!(node.client().head().height, 4);
    assert_says(&node.user().ok("dgt bgt show bob"), "30");
    node.stop();
}

fn read_and_extend_folder(protocols: impl RangeBounds<u64>, name: &str, also: fn(&Sample, &Node)) {
    for sample in Sample::each(protocols) {
        sample.take(name, "*");
        sample.assert_digests(name, &[]);
        sample.run_in_full(name, also);
    }
}

#[test]
fn a_folder_of_format_5_is_read_in_full_and_extended() {
    read_and_extend_folder(2..=2, "format-5", |_, _| ());
}

#[test]
fn a_folder_of_format_6_is_read_in_full_and_extended() {
    read_and_extend_folder(2..=2, "format-6", |_, _| ());
}

#[test]
fn a_plain_folder_is_read_in_full_and_extended() {
    read_and_extend_folder(3.., "plain", |_, node| {
        node.user().ok(&format!("dgt contract call diary --binary expected/call.cbor --no-key {ALICE}"));
        assert_eq!(node.user().ok("dgt container export entries"), "entry\nfirst\nlater\n");
    });
}

#[test]
fn a_holders_folder_is_read_in_full_and_extended() {
    read_and_extend_folder(3.., "holder", |sample, node| {
        sample.assert_private_values(node);
        let has_erased_value = |folder: &str| {
            let store = std::fs::read(sample.user.file(folder).join("data").join(PRIVATE_FILE)).unwrap();
            String::from_utf8_lossy(&store).contains("to be erased")
        };
        assert!(has_erased_value("holder"));
        until("the overdue purge is done", || has_erased_value("node"), |has| !has);

        let owner = node.user().with("DGT_HOME", "node");
        owner.ok("dgt container put deals id=D-2 terms=cash --merge --copies 1 --key test-keys/admin.priv");
        let deals = owner.ok("dgt query --private -F csv 'SELECT amount, terms FROM deals ORDER BY id'");
        assert_eq!(deals, "amount,terms\n950000.01,net 30\n-4.50,cash\n");
    });
}

#[test]
fn a_pruned_folder_is_read_in_full_and_extended() {
    read_and_extend_folder(3.., "pruned", Sample::assert_private_values);
}

#[test]
fn an_installed_folder_is_read_in_full_and_extended() {
    read_and_extend_folder(3.., "installed", Sample::assert_private_values);
}

#[test]
fn released_dumps_are_loaded() {
    for sample in Sample::each(..) {
        let manifest = sample.json("backups/full/manifest.json");
        let files = manifest["files"].as_array().unwrap();
        let id_stores = usize::from(sample.release.protocol >= 3);
        assert_eq!(files.len(), 6 + id_stores, "two pairs, the state, the votes and any ids");
        for file in files {
            let [name, dump, digest] = ["file", "dump", "sha256"].map(|field| file[field].as_str().unwrap());
            sample.user.ok(&format!("dgt load {name} -f backups/full/{dump}"));
            assert_eq!(sample.home.dgt(["digest", name]).ok().split(' ').next(), Some(digest), "{name}");
        }
    }
}

/// `load` is a command that reads `$dump` and writes `$file`.
fn load_stock_dumps(load: &str) {
    for sample in Sample::each(3..) {
        sample.take("installed", "{etc,keys}");
        sample.user.ok(&format!(
            "mkdir node/data; for dump in dumps/*; do file=node/data/$(basename $dump .dump); {load}; done"
        ));
        sample.assert_digests("installed", &[]);
        sample.run_in_full("installed", Sample::assert_private_values);
    }
}

#[test]
fn stock_dumps_are_loaded_and_extended() {
    load_stock_dumps("dgt load -f $dump $file");
}

#[test]
#[ignore = "needs the LMDB tools"]
fn stock_dumps_are_loaded_by_the_stock_tool_and_extended() {
    tools::require("mdb_load");
    load_stock_dumps("mdb_load -n -f $dump $file");
}

#[test]
fn a_released_full_set_is_restored_and_catches_up() {
    for sample in Sample::each(..) {
        sample.take(sample.release.early, "etc");
        sample.restore("backups/full");
        sample.assert_digests("full", &[]);
        sample.follow_archive().stop();
        sample.assert_digests(sample.release.last, OWN);
    }
}

#[test]
fn a_released_incremental_set_is_restored_and_extended() {
    for sample in Sample::each(..) {
        let Release { early, last, .. } = sample.release;
        sample.take(early, "etc");
        sample.take(last, "keys");
        sample.restore("backups/incremental");
        sample.assert_digests(last, OWN);
        sample.run_in_full(last, |_, _| ());
    }
}

#[test]
fn a_holders_set_is_restored_and_extended() {
    for sample in Sample::each(3..) {
        sample.take("holder", "{etc,keys}");
        sample.restore("backups/holder");
        sample.assert_digests("holder", &[CONSENSUS]);
        sample.run_in_full("holder", Sample::assert_private_values);
    }
}

/// The token that reads the private values is in the set's configuration.
#[test]
fn a_set_with_settings_restores_a_holder_on_an_empty_machine() {
    for sample in Sample::each(4..) {
        sample.home.on_folder("keys import test-keys/alpha/a1.newest.keys").ok();
        sample.home.on_folder("backup restore backups/holder --network sites/compose/network.toml").ok();
        sample.user.ok("for file in dgt.toml clients.toml; do cmp holder/etc/$file node/etc/$file; done");
        sample.run_in_full("holder", |sample, node| {
            sample.assert_private_values(node);
            // Only sets of 0.5.0 and later contain the admin keys that the operator has accepted.
            if sample.release.protocol >= 6 {
                let status = node.user().run("dgt status").stdout;
                assert!(status.contains("height") && !status.contains("dgt private accept"), "{status}");
            }
        });
    }
}

#[test]
fn released_users_and_tables_are_extended() {
    read_and_extend_folder(4.., "plain", |_, node| {
        let user = node.user();
        user.ok("dgt container put tills id=2 --key test-keys/clerk.priv");
        user.refused("dgt container put tills id=3 --key test-keys/former.priv", "is not a writer");
        user.ok(&format!("dgt contract call shop --binary expected/table.bin --no-key {ALICE}"));
        assert_eq!(user.ok("dgt query -F csv 'SELECT k FROM shelf ORDER BY k'"), "k\n1\n2\n");
    });
}

#[test]
fn released_roles_row_versions_and_replaced_keys_still_count() {
    read_and_extend_folder(5.., "plain", |_, node| {
        let user = node.user();
        let put = "dgt container put cheques id=1 state=paid --if-version $(cat expected/cheque.version) \
            --as teller --key test-keys/clerk.priv";
        user.ok(put);
        user.refused(put, "conflict");

        for key in ["beta", "beta-own"] {
            user.refused(&format!("dgt container put vault id=1 --key test-keys/{key}.priv"), "was replaced");
        }
        user.ok("dgt container put vault id=1 --key test-keys/beta-voted.priv");
    });
}

#[test]
fn released_transfer_records_and_holdings_still_count() {
    read_and_extend_folder(6.., "plain", |sample, node| {
        let user = node.user();
        let pay = |options: &str| format!("dgt dec send test-keys/bob.pub {options} {ALICE}");
        assert_says(&user.ok(&pay("3 --tid invoice")), "already paid at");
        // The week for which this id was used is over, but its record remains.
        assert_says(&user.run(&pay("100.25 --tid rent")).failed(5), "its 7 days are over");
        user.ok(&pay("1 --tid void"));

        user.ok(&format!("dgt dec token transfer BOND 5 --to test-keys/bob.pub --tid five-bonds {ALICE}"));
        let changes = user.ok("dgt dec history test-keys/alice.pub --token BOND -F csv | cut -d, -f2,3");
        assert_eq!(changes, "CHANGE,BALANCE\n-5,55\n-40,60\n100,100\n");
        assert_eq!(user.json("dgt dec transfer open --by test-keys/alice.pub")["status"], "expired");

        let proven =
            user.json("dgt verify-proof expected/transfer-proof.json --network plain/etc/network.toml");
        assert_includes(&proven, &sample.json("expected/transfer-proven.json"), "the proof");
    });
}

#[test]
fn a_voted_key_that_the_operator_has_accepted_stays_accepted() {
    for sample in Sample::each(5..) {
        sample.take("holder", "*");
        let status = || {
            let node = sample.start();
            sample.assert_private_values(&node);
            let printed = node.user().run("dgt status").stdout;
            node.stop();
            printed
        };
        let with_the_file = status();
        assert!(!with_the_file.contains("dgt private accept"), "{with_the_file}");
        sample.home.on_folder("backup create with-keys").ok();
        sample.user.ok("rm node/keys/accepted-keys.txt");
        assert_says(&status(), "dgt private accept");
        sample.home.on_folder("backup restore with-keys --replace").ok();
        let restored = status();
        assert!(!restored.contains("dgt private accept"), "{restored}");
    }
}

#[test]
fn a_released_snapshot_is_installed_and_extended() {
    for sample in Sample::each(3..) {
        sample.take("plain", "etc");
        sample.take("holder", "keys");
        sample.home.on_folder(&format!("snapshot install snapshot --block {}", sample.last_block())).ok();
        sample.assert_digests("snapshot", OWN);
        sample.run_in_full("snapshot", |_, _| ());
    }
}

#[test]
fn a_replica_follows_a_released_archive() {
    for sample in Sample::each(..) {
        let Release { early, last, .. } = sample.release;
        sample.take(early, "etc");
        let replica = sample.follow_archive();
        // A replica that follows only a folder cannot confirm that it has the newest block.
        sample.assert_answers_for(&replica, &replica.user().with("DGT_STRICT", "false"), last);
        replica.stop();
        sample.assert_digests(last, OWN);
    }
}

/// Scheduled jobs add to the archive and the backup sets that they wrote before the upgrade.
#[test]
fn a_released_archive_and_backup_set_are_continued() {
    for sample in Sample::each(..) {
        sample.take(sample.release.last, "*");
        let node = sample.start();
        let first = node.client().head().height + 1;
        sample.vote_for_writing(&node);
        extend(&node);
        let height = node.client().head().height;
        let archived = sample.home.on_folder(&format!("archive archive --from {}", node.client().url())).ok();
        assert_says(&archived, &format!("{first:012}.run: up to block {height}"));
        node.stop();

        sample.home.on_folder("backup create backups/next --since=backups/incremental").ok();
        let before = sample.home.digests();
        std::fs::remove_dir_all(sample.home.data()).unwrap();
        sample.restore("backups/next");
        assert_eq!(sample.home.digests()[..3], before[..3]);
    }
}

#[test]
fn a_released_proof_is_verified() {
    for sample in Sample::each(..) {
        let network = format!("--network={}/etc/network.toml", sample.release.last);
        let proven = sample.user.json(&format!("dgt verify-proof expected/proof.json {network}"));
        assert_includes(&proven, &sample.json("expected/proven.json"), "the proof");
    }
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_released_mirror_is_continued_and_equals_a_fresh_one() {
    for sample in Sample::each(..) {
        sample.take(sample.release.last, "*");
        let postgres = Postgres::start();
        let node = sample.start();
        let feed = |database: &str| {
            let mut feed = feed_command(&sample.home, node.client().url(), &postgres.url(database));
            run(feed.args(["--once", "--strict=false", ALICE])).ok();
        };
        let cursor = || postgres.psql("released", "SELECT block FROM ledger.cursor");
        postgres.restore("released", &sample.text("mirror.sql"));
        assert_ne!(cursor(), node.client().head().id);
        feed("released");
        assert_eq!(cursor(), node.client().head().id);
        assert_eq!(postgres.psql("released", "SELECT name FROM stock ORDER BY id"), "Käse\ntea");
        for account in node.client().get("/dec/accounts")["data"].as_array().unwrap() {
            let [id, balance] = ["account", "balance"].map(|field| account[field].as_str().unwrap());
            let sum = format!(
                "SELECT trim_scale(coalesce(sum(CASE payee WHEN '{id}' THEN amount ELSE -amount END), 0))
                FROM ledger.payments WHERE '{id}' IN (payer, payee)"
            );
            assert_eq!(postgres.psql("released", &sum), balance, "{id}");
        }
        let tokens = "SELECT token, trim_scale(sum(balance)) FROM ledger.balances_at((SELECT height FROM ledger.cursor))
            WHERE token IS NOT NULL GROUP BY token";
        let supplies = postgres.psql("released", tokens);
        for token in node.client().get("/dec/tokens")["data"].as_array().unwrap() {
            let [id, supply] = ["token", "supply"].map(|field| token[field].as_str().unwrap());
            assert!(supplies.lines().any(|line| line == format!("{id}|{supply}")), "{id}: {supplies}");
        }
        let abbreviation = postgres.try_psql("released", "SELECT ledger.height_at('2026-06-30[IST]')");
        assert_says(&abbreviation.failed(3), "unknown time zone");

        // The table that the release set up for publishing still publishes. The second run fetches the row back.
        sample.vote_for_writing(&node);
        postgres.psql("released", "INSERT INTO stage.notes VALUES (2, 'published after the upgrade')");
        feed("released");
        feed("released");
        assert_eq!(postgres.psql("released", "SELECT id FROM containers.notes ORDER BY id"), "1\n2");

        // The receiving table was made before the container got another column, and keeps the columns that it had.
        postgres.create_database("fresh");
        feed("fresh");
        postgres.psql("fresh", "SELECT ledger.receive('public.stock', 'goods')");
        postgres.psql(
            "released",
            "ALTER TABLE stock ADD origin text; SELECT ledger.receive('public.stock', 'goods')",
        );
        let [released, fresh] = ["released", "fresh"].map(|database| {
            feed(database);
            digest(&postgres, database)
        });
        assert_says(&fresh, "stock|");
        assert_eq!(released, fresh);
        let [released, fresh] = ["released", "fresh"].map(|database| {
            let schema =
                run(postgres.client("pg_dump").args(["--schema-only", "--schema=ledger", database])).ok();
            // Lines with a backslash contain a random key.
            Vec::from_iter(schema.lines().filter(|line| !line.starts_with('\\')).map(str::to_owned))
        });
        assert_eq!(released, fresh);

        if sample.release.protocol == 2 {
            // The release was silent about these: refused rows, rounded rows, and an approval. Row 2 was refused first,
            // but then accepted.
            postgres.restore("troubled", &sample.text("mirror.sql"));
            postgres.psql(
            "troubled",
            r#"TRUNCATE stock; ALTER TABLE stock ADD CHECK (name NOT IN ('Käse', 'bread'));
            SELECT ledger.refill('goods'); SELECT ledger.apply_backlog();
            ALTER TABLE containers.goods ALTER price TYPE numeric(5);
            INSERT INTO ledger.transactions SELECT 0, 99, id, batch, family, signer, payload, content, summary
            FROM ledger.transactions WHERE summary LIKE '%transfer id rent';
            INSERT INTO ledger.events
            VALUES (0, 99, 0, 'dec/approval', '[{"key": "approvals", "value": "1"}, {"key": "needed", "value": "2"}]', '')"#,
        );
            feed("troubled");
            let problem =
                postgres.psql("troubled", "SELECT problem FROM ledger.containers WHERE name = 'goods'");
            assert!(problem.starts_with("public.stock has refused 1 row: "), "{problem}");
            assert_says(&problem, "containers.goods.price was altered");
            assert_eq!(
            postgres.psql(
                "troubled",
                "SELECT outcome, split_part(summary, ' to ', 1) FROM ledger.transactions WHERE summary LIKE '%id rent' ORDER BY height"
            ),
            "approval 1 of 2, nothing paid|dec: approval 1 of 2, nothing paid: pay 100.25\npaid|dec: pay 100.25"
        );
        }
        node.stop();
    }
}
