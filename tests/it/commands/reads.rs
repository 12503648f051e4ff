//! Compares the output of the `list` and `show` commands, in every format, with the REST responses.

use std::process::Command;

use data_encoding::BASE64;
use serde_json::{Value, json};
use tests::binary::run;
use tests::load::signed;
use tests::node::Home;
use tests::user::assert_says;

use super::{csv, table, text, with_blocks};

/// The expected rows of a list: the headings, then one row per item.
fn rows(headings: &[&str], items: &[Value], row: impl Fn(&Value) -> Vec<String>) -> Vec<Vec<String>> {
    let headings = headings.iter().map(|&heading| heading.to_owned()).collect();
    std::iter::once(headings).chain(items.iter().map(row)).collect()
}

/// Removes and returns a field that the command adds to the REST response.
fn take(document: &mut Value, name: &str) -> Value {
    document.as_object_mut().unwrap().remove(name).unwrap_or_else(|| panic!("no {name} in {document}"))
}

/// A block's time, formatted by the `date` command.
fn utc(block: &Value) -> String {
    let seconds = text(block, "/time_ms").parse::<u64>().unwrap() / 1_000;
    let date = run(Command::new("date").args(["-u", "+%Y-%m-%dT%H:%M:%SZ", "-d", &format!("@{seconds}")]));
    date.ok().trim().to_owned()
}

fn items(answer: &Value) -> &[Value] {
    answer["data"].as_array().unwrap()
}

#[test]
fn blocks_are_listed_and_shown() {
    let node = with_blocks(3);
    let user = node.user();
    let blocks = node.client().get("/blocks");
    let count = |block: &Value, name: &str| {
        items(&json!({"data": block["batches"]}))
            .iter()
            .map(|it| it[name].as_array().unwrap().len())
            .sum::<usize>()
    };
    let expected = rows(&["NUM", "BLOCK_ID", "BATS", "TXNS", "SIGNER", "TIME"], items(&blocks), |block| {
        vec![
            text(block, "/header/block_num").to_owned(),
            text(block, "/header_signature").to_owned(),
            block["batches"].as_array().unwrap().len().to_string(),
            count(block, "transactions").to_string(),
            text(block, "/header/signer_public_key").to_owned(),
            utc(block),
        ]
    });
    assert_eq!(expected.len(), 5);
    assert_eq!(table(&user, "dgt block list"), expected);
    assert_eq!(csv(&user, "dgt block list"), expected);
    let id = &expected[1][1];
    let first = &user.json("dgt block list")[0];
    let newest = json!({
        "batches": 1, "block_id": id, "num": 3, "signer": expected[1][4], "time": expected[1][5], "txns": 3,
    });
    assert_eq!(first, &newest);
    let yaml = user.ok("dgt block list --format yaml --limit 1");
    assert!(yaml.starts_with("- batches: 1\n  block_id: ") && yaml.ends_with("  txns: 3\n"), "{yaml}");

    let mut shown = user.json(&format!("dgt block show {id}"));
    assert_eq!(user.json("dgt block show 3"), shown);
    assert_eq!(take(&mut shown, "time"), json!(expected[1][5]));
    for transaction in shown["batches"][0]["transactions"].as_array_mut().unwrap() {
        assert!(take(transaction, "summary").as_str().unwrap().starts_with("intkey: set b3-"));
    }
    assert_eq!(shown, items(&blocks)[0], "the remaining fields must match the REST response");
    assert_eq!(user.ok("dgt block show 3 --key block_num"), "\"3\"\n");
    assert_eq!(user.json("dgt block show 3 -k header_signature"), json!(id));
    user.refused("dgt block show 3 -k nothing", "nothing");
    user.refused("dgt block show 4", "there is no block 4; the newest is 3");
    user.refused(&format!("dgt block show {}", "0".repeat(128)), "Block Not Found");
    for bad in ["..", "a/b", "?limit=1", ""] {
        assert!(user.fails(&format!("dgt block show '{bad}'")).contains("is not a valid id"), "{bad}");
    }
}

#[test]
fn batches_and_transactions_are_listed_and_shown() {
    let node = with_blocks(2);
    let user = node.user();
    let batches = node.client().get("/batches");
    let expected = rows(&["BATCH_ID", "TXNS", "SIGNER"], items(&batches), |batch| {
        vec![
            text(batch, "/header_signature").to_owned(),
            batch["transactions"].as_array().unwrap().len().to_string(),
            text(batch, "/header/signer_public_key").to_owned(),
        ]
    });
    assert_eq!(table(&user, "dgt batch list"), expected);
    assert_eq!(csv(&user, "dgt batch list"), expected);
    let mut shown = user.json(&format!("dgt batch show {}", expected[1][0]));
    shown["transactions"].as_array_mut().unwrap().iter_mut().for_each(|it| _ = take(it, "summary"));
    assert_eq!(shown, items(&batches)[0]);

    let transactions = node.client().get("/transactions");
    let headings = ["TRANSACTION_ID", "FAMILY", "VERS", "SIZE"];
    let expected = rows(&headings, items(&transactions), |transaction| {
        let payload = BASE64.decode(text(transaction, "/payload").as_bytes()).unwrap();
        vec![
            text(transaction, "/header_signature").to_owned(),
            text(transaction, "/header/family_name").to_owned(),
            text(transaction, "/header/family_version").to_owned(),
            payload.len().to_string(),
        ]
    });
    let table = table(&user, "dgt transaction list");
    assert_eq!(table[0][4], "PAYLOAD");
    let left: Vec<_> = table.iter().map(|row| row[..4].to_vec()).collect();
    assert_eq!(left, expected);
    // Payloads are printed in the same format that the `sawtooth` command uses.
    assert_eq!(csv(&user, "dgt transaction list")[1][4], r"b'\xa3dNamedb2-0eValue\x00dVerbcset'");
    let listed = user.json("dgt transaction list -l 1");
    assert_eq!(listed[0]["payload"], items(&transactions)[0]["payload"]);
    let mut shown = user.json(&format!("dgt transaction show {}", expected[1][0]));
    assert_eq!(take(&mut shown, "summary"), "intkey: set b2-0 to 0");
    assert_eq!(shown, items(&transactions)[0]);
    assert_eq!(user.ok(&format!("dgt transaction show {} -k family_name", expected[1][0])), "intkey\n");

    let receipt = user.json(&format!("dgt receipt show {} {}", expected[1][0], expected[2][0]));
    let ids = format!("/receipts?id={},{}", expected[1][0], expected[2][0]);
    assert_eq!(receipt, node.client().get(&ids)["data"]);
    assert_eq!(user.json(&format!("dgt receipt show {},{}", expected[1][0], expected[2][0])), receipt);
    user.refused(&format!("dgt receipt show {}", "0".repeat(128)), "Receipt Not Found");
}

#[test]
fn state_is_listed_and_shown_with_its_head() {
    let node = with_blocks(2);
    let user = node.user();
    let state = node.client().get("/state?address=1cf126");
    let head = node.client().head().id;
    let expected = rows(&["ADDRESS", "SIZE"], items(&state), |item| {
        let value = BASE64.decode(text(item, "/data").as_bytes()).unwrap();
        vec![text(item, "/address").to_owned(), value.len().to_string()]
    });
    assert_eq!(expected.len(), 4);
    let mut lines = table(&user, "dgt state list 1cf126");
    assert_eq!(lines.pop().unwrap(), ["HEAD", "BLOCK:", &format!("\"{head}\"")]);
    assert_eq!(lines.iter().map(|row| row[..2].to_vec()).collect::<Vec<_>>(), expected);
    let printed = user.ok("dgt state list 1cf126 -F csv");
    assert!(
        printed.starts_with("ADDRESS,SIZE,DATA\n")
            && printed.ends_with(&format!("(data for head block: \"{head}\")\n"))
    );
    let listed = user.json("dgt state list 1cf126");
    assert_eq!((&listed["head"], listed["data"].as_array().unwrap().len()), (&json!(head), 3));
    assert_eq!(listed["data"][0]["data"], items(&state)[0]["data"]);

    let address = &expected[1][0];
    let shown = user.ok(&format!("dgt state show {address}"));
    assert!(shown.starts_with("DATA: \"b'") && shown.ends_with(&format!("\nHEAD: \"{head}\"\n")), "{shown}");
    assert_eq!(user.json(&format!("dgt state show {address}"))["data"], items(&state)[0]["data"]);
    let block_0 = csv(&user, "dgt block list --reverse")[1][1].clone();
    user.refused(&format!("dgt state show {address} --head {block_0}"), "no data");
    assert_eq!(csv(&user, &format!("dgt state list 1cf126 --head {block_0}")).len(), 2);
    user.refused("dgt state list xyz", "Address");
}

#[test]
fn a_partial_list_names_the_start_of_the_next_part() {
    let node = with_blocks(3);
    let user = node.user();
    let all = csv(&user, "dgt transaction list");
    let mut seen = vec![all[0].clone()];
    let mut start = String::new();
    loop {
        let ran = user.run(&format!("dgt transaction list -F csv -l 4 {start}"));
        let page: Vec<Vec<String>> =
            ran.stdout.lines().skip(1).map(|line| line.split(',').map(str::to_owned).collect()).collect();
        assert!(page.len() <= 4 && !page.is_empty(), "{ran:?}");
        seen.extend(page);
        let Some(next) = ran.stderr.trim().strip_prefix("more items: use --start ") else { break };
        start = format!("--start {next}");
    }
    assert_eq!(seen, all);
    let mut reversed = csv(&user, "dgt block list -r");
    reversed[1..].reverse();
    assert_eq!(reversed, csv(&user, "dgt block list"));
    assert_eq!(csv(&user, "dgt block list --count 2").len(), 3);
    assert_eq!(csv(&user, "dgt block list -s 0x0000000000000001").len(), 3);
    assert_eq!(user.ok("dgt block list -l 0 -F json"), "[]\n");
    user.refused("dgt block list -s nonsense", "Paging");
}

#[test]
fn lists_longer_than_a_page_are_complete() {
    let node = Home::new().start();
    let transactions: Vec<_> = (0..250).map(|n| tests::load::set(&format!("long-{n}"), n)).collect();
    node.client().commit(&signed(&transactions));
    let listed = csv(&node.user(), "dgt state list 1cf126");
    // 250 entries, plus the column headings and the line that names the head block.
    assert_eq!(listed.len(), 252);
    let mut addresses: Vec<_> = listed[1..251].iter().map(|row| row[0].clone()).collect();
    let in_order = addresses.clone();
    addresses.sort();
    addresses.dedup();
    assert_eq!(addresses, in_order);
    assert_eq!(csv(&node.user(), "dgt state list 1cf126 -l 150").len(), 152);
    assert_eq!(node.user().json("dgt state list 1cf126")["data"].as_array().unwrap().len(), 250);
}

#[test]
fn settings_peers_topology_and_status_are_shown() {
    let node = Home::new().start();
    let user = node.user();
    let settings = user.ok("dgt settings list");
    let shown: Vec<&str> = settings.lines().map(|line| line.split_once(": ").unwrap().0).collect();
    assert!(shown.is_sorted() && shown.contains(&"sawtooth.settings.vote.authorized_keys"), "{settings}");
    let filtered = user.json("dgt settings list --filter dgt.consensus.delta0");
    let head = node.client().head().id;
    assert_eq!(filtered, json!({"head": head, "settings": {"dgt.consensus.delta0_ms": "50"}}));
    assert_eq!(
        csv(&user, "dgt settings list --filter dgt.consensus.delta0")[1],
        ["dgt.consensus.delta0_ms", "50"]
    );
    assert_eq!(user.ok("dgt settings list --filter no.such"), "");

    assert_eq!(user.json("dgt peer list"), json!([]));
    assert_eq!(user.ok("dgt peer list -F csv"), "\n");
    assert_eq!(user.ok("dgt peer list"), "VALIDATOR  ENDPOINT  VERSION  STATE  WHY\n");

    let status = user.json("dgt status");
    assert_eq!((text(&status, "/node/head"), text(&status, "/node/name")), (head.as_str(), "c1-1"));
    assert_says(&user.ok("dgt status -F yaml"), "\n  name: c1-1\n");
    assert!(user.ok("dgt status").starts_with("node       c1-1 at tcp://"));

    let table = table(&user, "dgt topology show");
    assert_eq!(
        table[0],
        ["CLUSTER", "VALIDATOR", "MNEMONIC", "ROLE", "STATE", "DELEGATE", "VOTE_KEY", "NAME"]
    );
    assert_eq!(table[1][..2], ["c1", "c1-1"]);
    let key = std::fs::read_to_string(node.home().path().join("keys/vote.pub")).unwrap();
    assert_eq!(table[1][6], key.trim());
    assert_eq!(user.json("dgt topology show"), node.client().get("/topology")["data"]);
}

#[test]
fn wallets_are_listed_in_every_format() {
    let node = Home::new().start();
    let user = node.user();
    user.ok("dgt bgt set alice 100");
    let owner = std::fs::read_to_string(node.home().scratch(".dgt/keys/default.pub")).unwrap();
    let wallet = json!({"name": "alice", "owner": owner.trim(), "value": 100});
    assert_eq!(user.json("dgt bgt list"), json!([wallet]));
    assert_eq!(user.json("dgt bgt show alice"), wallet);
    assert_eq!(user.ok("dgt bgt list -F csv"), format!("NAME,VALUE,OWNER\nalice,100,{owner}"));
    assert!(user.ok("dgt bgt show alice -F yaml").starts_with("name: alice\n"));
}

#[test]
fn ids_can_be_abbreviated() {
    let node = with_blocks(3);
    let listed = |path: &str, id: &str| text(&node.client().get(path), id).to_owned();
    let block = listed("/blocks", "/data/1/header_signature");
    let batch = listed("/batches", "/data/1/header_signature");
    let transaction = listed("/transactions", "/data/1/header_signature");
    let address = listed("/state?address=1cf126", "/data/1/address");
    for (command, whole) in [
        ("block show", &block),
        ("block votes", &block),
        ("batch show", &batch),
        ("transaction show", &transaction),
        ("receipt show", &transaction),
        ("state show", &address),
    ] {
        let ask = |id: &str| node.user().run(&format!("dgt {command} {id}"));
        assert_eq!(ask(&whole[..16]).ok(), ask(whole).ok(), "{command:?}");
        let wrong = if whole.starts_with("0000") { "1111111111111111" } else { "0000000000000000" };
        assert_says(&ask(wrong).failed(1), &format!("begins with {wrong}"));
    }
    node.user().refused("dgt state show 1cf126", "use more characters");
}

#[test]
fn the_votes_of_a_block_are_listed() {
    let node = with_blocks(2);
    let user = node.user();
    let votes = node.client().get("/votes?height=1");
    let vote = &items(&votes)[0];
    let names = ["validator", "name", "cluster", "view", "block_num", "vote_key"];
    let row: Vec<&str> = names.iter().map(|name| vote[name].as_str().unwrap()).collect();
    assert_eq!(csv(&user, "dgt block votes 1")[1], row);
    assert_eq!(user.json("dgt block votes 1")[0]["vote_key"], vote["vote_key"]);
    assert_eq!(
        csv(&user, "dgt block votes 1")[0],
        ["VALIDATOR", "NAME", "CLUSTER", "VIEW", "BLOCK", "VOTE_KEY"]
    );
    user.refused("dgt block votes 0", "nobody votes on it");
    user.fails("dgt block votes 3");
}
