//! The commands decide only from what is true, and lose no change of others.

use std::sync::atomic::{AtomicBool, Ordering};

use dgt_client::api::ErrorKind;
use serde_json::json;
use tests::front;
use tests::governance::{governed_under, keygen};
use tests::load::batch;
use tests::measure::number_from_env;
use tests::node::Home;
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};

use super::stage::Stage;

const CLERKS: usize = 8;
const CREATE: &str = "dgt container create t 'id LONG PRIMARY KEY, a LONG, b LONG'";

/// `DGT_MERGES` is how often each changes its column.
#[test]
#[ignore = "slow"]
fn clerks_who_change_their_own_columns_of_one_row_lose_nothing() {
    let merges: u64 = number_from_env("DGT_MERGES", 4);
    let network = Testnet::start(1, 4);
    let columns = String::from_iter((0..CLERKS).map(|clerk| format!(", c{clerk} LONG")));
    network.user().ok(&format!("dgt container create t 'id LONG PRIMARY KEY{columns}'"));
    std::thread::scope(|scope| {
        for (clerk, user) in (0..CLERKS).map(|clerk| (clerk, network.user_of(clerk % 4))) {
            scope.spawn(move || {
                user.ok(&format!(
                    "for n in $(seq {merges}); do dgt container put t id=1 c{clerk}=$n --merge; done"
                ))
            });
        }
    });
    network.wait_same_head();
    let changes = dgt_client::Client::new(network.client(0).url()).unwrap().row_history("t", "1");
    let sum =
        |row: serde_json::Value| (0..CLERKS).filter_map(|it| row[format!("c{it}")].as_u64()).sum::<u64>();
    let mut sums = Vec::from_iter(changes.map(|change| sum(json!(change.unwrap().row))));
    sums.reverse();
    assert_eq!(sums, Vec::from_iter(1..=CLERKS as u64 * merges));
}

#[test]
fn a_merge_that_is_overtaken_merges_again() {
    let node = Home::new().start();
    let user = node.user();
    user.ok(&format!("{CREATE} && dgt container put t id=1 a=0 b=0 && printf 'id,a\\n1,2\\n2,2\\n' > a.csv"));
    for (merge, rival, rows) in [
        ("put t id=1 a=1", "id=1 b=1", json!([{"id": 1, "a": 1, "b": 1}])),
        ("import t a.csv", "id=2 b=2", json!([{"id": 1, "a": 2, "b": 1}, {"id": 2, "a": 2, "b": 2}])),
    ] {
        let (url, other, is_first) = (node.client().url().to_owned(), user.clone(), AtomicBool::new(true));
        let overtaking = front::serve(move |request| {
            if request.target().starts_with("/batches") && is_first.swap(false, Ordering::SeqCst) {
                other.ok(&format!("dgt container put t {rival} --merge"));
            }
            request.pass_to(&url)
        });
        user.ok(&format!("dgt container {merge} --merge --url {overtaking}"));
        assert_eq!(user.json("dgt container rows t"), rows);
    }
}

#[test]
fn a_row_is_written_only_if_absent_or_unchanged() {
    let node = Home::new().start();
    let user = node.user();
    user.ok(&format!("{CREATE} && dgt container put t id=1 a=1 --if-absent"));
    user.follow(&Page::read("docs/reference/guarantees.md").block("conditions"));
    user.refused("dgt container put t id=1 a=2 --if-absent", "conflict: row 1 exists");
    let version = || user.json("dgt container rows t --versions")[0]["_version"].as_str().unwrap().to_owned();
    let first = version();
    user.ok(&format!("dgt container put t id=1 b=3 --merge --if-version {first}"));
    for command in ["put t id=1 a=4 b=4", "put t id=1 a=4 --merge", "delete t 1"] {
        user.refused(&format!("dgt container {command} --if-version {first}"), "conflict: ");
    }
    assert_eq!(user.json("dgt container rows t"), json!([{"id": 1, "a": 1, "b": 3}]));
    user.ok(&format!("dgt container delete t 1 --if-version {}", version()));
    user.refused(
        &format!("dgt container put t id=1 a=5 --if-version {first}"),
        "conflict: row 1 does not exist",
    );
}

#[test]
#[ignore = "slow"]
fn no_command_believes_a_node_that_is_cut_off() {
    let stage = Stage::new();
    let user = stage.user().asking(stage.stale.client());
    user.save("rows.csv", "id,v\n1,1\n");
    let unconfirmed = "cannot confirm that it has the newest block";
    std::thread::scope(|scope| {
        for command in ["import plain rows.csv", "put plain id=1 --merge", "delete plain 1"] {
            let command = format!("dgt container {command} --key m0.priv --wait 1");
            let user = &user;
            scope.spawn(move || {
                let ran = user.run(&command);
                assert_eq!(ran.code, Some(3), "{ran:?}");
                assert_says_all(&ran.stderr, &["nothing was written", unconfirmed]);
            });
        }
        scope.spawn(|| {
            let create = "dgt container create plain 'id LONG PRIMARY KEY, v LONG' --key m0.priv --wait 1";
            assert_says(&user.run(create).failed(3), "shows nothing to do, but that data may be out of date");
        });
    });
    user.ok("dgt container import plain rows.csv --dry-run --key m0.priv --wait 1");
    user.refused("dgt query 'SELECT v FROM plain'", unconfirmed);
    let printed = user.run("dgt query 'SELECT v FROM plain' -F json --strict=false");
    assert_says_all(&printed.stderr, &["may be out of date", unconfirmed]);
    assert_says(&printed.ok(), "1");
    user.refused("dgt query 'SELECT v FROM plain' --fresh", unconfirmed);
    assert_eq!(user.run("dgt status").stderr, "");

    let at_replica = stage.user().asking(stage.stranger.client());
    let height = stage.current.client().head().height;
    let result: serde_json::Value =
        serde_json::from_str(&at_replica.ok("dgt query 'SELECT v FROM plain' --fresh --with-position"))
            .unwrap();
    assert_eq!((&result["rows"], stage.current.client().head().height), (&json!([[2]]), height), "C4");
    assert_says(&stage.position(), result["position"].as_str().unwrap());

    let (restored, position) = (stage.restored.client(), stage.position());
    let once =
        format!("timeout 20 dgt contract events shop --once --after {position} --url {}", restored.url());
    let heights = [format!("after block {height}"), format!("is {}", restored.head().height)];
    assert_says_all(&user.fails(&once), &[&heights[0], &heights[1]]);
}

#[test]
fn a_write_whose_checks_need_the_newest_data_fails_at_a_node_that_cannot_confirm_it() {
    let node = Home::new().start();
    let user = node.operator();
    let contract = tests::notes::definition("notes", b"never stored").to_json();
    user.ok(&format!(
        "dgt proposal create dgt.contract.notes='{contract}'
         dgt proposal create sawtooth.identity.allowed_keys=$(cat $DGT_HOME/keys/admin.pub)
         dgt container create pings 'ts TIMESTAMP PRIMARY KEY' --key $DGT_HOME/keys/admin.priv"
    ));
    let (head, url) = (node.client().head().id, front::unconfirming(node.client().url()));
    let unchecked = "this command's checks need the newest data";
    for (command, words) in [
        ("contract remove notes", unchecked),
        ("processor enable jar --versions 1 --writes a4d219", unchecked),
        ("proposal create example.motto=a", unchecked),
        ("identity policy create all 'PERMIT_KEY *'", unchecked),
        ("container alter pings --keep 1d --key $DGT_HOME/keys/admin.priv", unchecked),
    ] {
        assert_says(&user.run(&format!("dgt {command} --url {url}")).failed(3), words);
    }
    assert_eq!(node.client().head().id, head);
    user.ok(&format!("dgt proposal create example.motto=a --force --url {url}; dgt bgt set a 1 --url {url}"));
    assert_says(&user.ok(&format!("dgt contract pause notes --url {url}")), "applied");
    assert_says(&user.run(&format!("dgt contract resume notes --url {url}")).failed(3), unchecked);
}

#[test]
fn an_answer_that_reads_no_block_hides_no_rollback() {
    let home = Home::new();
    let node = home.start();
    let kept = node.client().head();
    node.client().commit(&batch("undone"));
    let undone = dgt_client::Client::new(node.client().url()).unwrap().confirm().unwrap();
    node.stop();
    home.on_folder(&kept.rollback()).ok();
    let node = home.start();
    node.client().wait_ready();
    ["a", "b", "c"].iter().for_each(|name| node.client().commit(&batch(name)));
    let client = dgt_client::Client::new(node.client().url()).unwrap();
    client.see(undone);
    client.status().unwrap();
    assert!(client.head().unwrap_err().is(ErrorKind::PositionUndone));
    assert!(client.head().is_ok());
}

#[test]
fn under_protocol_4_commands_read_and_vote_and_the_rest_names_the_vote() {
    let home = Home::new();
    let node = governed_under("4", &home, &[&keygen(&home, "voter", "ed25519")], "1");
    let user = node.user();
    let blocks = user.run("dgt block list");
    assert_eq!((blocks.code, blocks.stderr.as_str()), (Some(0), ""));
    let asks = ["dgt container create t 'id LONG PRIMARY KEY'", "dgt container rows t --fresh"];
    asks.iter().for_each(|command| user.refused(command, "`dgt proposal create dgt.protocol=5`"));
    let voter = tests::governance::key_file(&home, "voter");
    for protocol in 5..=7 {
        user.ok(&format!("dgt proposal create dgt.protocol={protocol} --key {voter}"));
    }
    asks.iter().for_each(|command| drop(user.ok(command)));
}
