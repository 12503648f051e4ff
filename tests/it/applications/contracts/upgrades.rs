//! No upgrade hides, freezes or plants rows without `deploy` and every voter being told.

use data_encoding::HEXLOWER;
use serde_json::json;
use tests::governance::{governed_under, keygen};
use tests::node::{Home, Node};
use tests::tables::create;
use tests::user::{User, assert_says, assert_says_all};
use tests::wasm;

const FIRST: &str = "--key keys/first.priv";
const SECOND: &str = "--key keys/second.priv";

/// A network with the voters `first` and `second`.
fn network(threshold: &str) -> (Node, User) {
    let home = Home::new();
    let keys = ["first", "second"].map(|name| keygen(&home, name, "ed25519"));
    let node = governed_under("7", &home, &[&keys[0], &keys[1]], threshold);
    let user = node.operator();
    (node, user)
}

/// Saves a module that opens these tables in each call, and names no Rust types.
fn save_module(user: &User, file: &str, tables: &[impl AsRef<str>]) {
    let declarations = Vec::from_iter(tables.iter().map(|name| create(name.as_ref(), "k LONG").payload));
    let (mut data, mut calls) = (String::new(), String::new());
    for bytes in &declarations {
        calls += &format!("(drop (call $open (i32.const {}) (i32.const {})))", data.len() / 3, bytes.len());
        data.extend(bytes.iter().map(|byte| format!("\\{byte:02x}")));
    }
    let module = tests::notes::module(&format!(
        r#"(module (import "dgt1" "open_table" (func $open (param i32 i32) (result i32)))
            (memory 1) (data (i32.const 0) "{data}") (func (export "apply") {calls}))"#
    ));
    let needs = json!({"tables": Vec::from_iter(declarations.iter().map(|it| HEXLOWER.encode(it)))});
    let needs = contracts::new_custom_section(contracts::NEEDS_SECTION, needs.to_string().as_bytes());
    user.save(file, [module, needs].concat());
}

/// Both members vote for a deployment. Asserts that each is first warned with these words, and can decline.
#[track_caller]
fn deploy_despite(user: &User, arguments: &str, warnings: &[&str]) {
    let deploy = format!("dgt contract deploy {arguments} --for-approval {FIRST}");
    let vote =
        format!("dgt proposal vote $(dgt proposal list -F csv | tail -1 | cut -d, -f1) accept {SECOND}");
    assert_says(&user.run(&deploy).failed(2), "endangers stored rows");
    for command in [&deploy, &vote] {
        let declined = user.at_terminal(command, "n\n");
        assert_says_all(&declined.stdout, warnings);
        assert_says_all(&declined.stdout, &["anyway? [y/N]", "cancelled"]);
        assert_says_all(&user.ok(&format!("{command} --force 2>&1")), warnings);
    }
}

/// Both members vote for a deployment, and neither is warned.
#[track_caller]
fn deploy(user: &User, arguments: &str) {
    let deploy = format!("dgt contract deploy {arguments}");
    let said = user.ok(&format!("{deploy} --for-approval {FIRST} 2>&1; {deploy} {SECOND} 2>&1"));
    assert!(!said.contains("warning") && said.contains("applied"), "{said}");
}

const VAULT: &str = r#"
use dgt_contract_sdk::{Column, Host, Result, Row, contract};

#[derive(Column)]
enum Metal { Gold, Tin }

#[derive(Row)]
#[row(table = "vault")]
struct Stock { #[row(key)] metal: Metal, amount: u32, change: Option<i64> }

contract!(apply, tables = [Stock]);

fn apply(host: &mut impl Host, add: u32) -> Result {
    let amount = Stock::get(host, Metal::Gold)?.map_or(0, |it| it.amount) + add as u32;
    Stock { metal: Metal::Gold, amount, change: None }.put(host)
}
"#;

#[test]
#[ignore = "slow"]
fn a_table_that_is_no_longer_listed_is_told_and_can_be_adopted() {
    let (_node, user) = network("2");
    for (file, tables) in [("both.wasm", &["a", "b"][..]), ("a.wasm", &["a"]), ("b.wasm", &["b"])] {
        save_module(&user, file, tables);
    }
    deploy(&user, "both.wasm --name old");
    user.refused("dgt contract deploy b.wasm --name new --adopt b --dry-run", "it belongs to contract old");
    let warnings = ["old no longer lists the table b", "the stored values of a (k) may not fit"];
    deploy_despite(&user, "a.wasm --name old", &warnings);
    user.refused("dgt contract deploy b.wasm --name new --dry-run", "pass --adopt b");
    deploy_despite(&user, "b.wasm --name new --adopt b", &["b, adopted with its rows from the contract old"]);
    assert_eq!(user.json("dgt container show b")["contract"], "new");
}

#[test]
#[ignore = "slow"]
fn a_contract_whose_table_a_stranger_has_taken_is_not_called_healthy() {
    let (node, user) = network("2");
    save_module(&user, "c.wasm", &["t"]);
    user.ok(&format!("dgt contract deploy c.wasm --name c --for-approval {FIRST}"));
    node.client().commit(&tests::tables::batch(&[create("t", "k LONG")]));
    user.ok(&format!(
        "dgt proposal vote $(dgt proposal list -F csv | tail -1 | cut -d, -f1) accept {SECOND}"
    ));
    assert_eq!(user.json("dgt contract list")[0]["state"], "blocked");
    let api = node.client().url().trim_start_matches("http://");
    let doctor = user.run(&format!("dgt doctor --home $DGT_HOME --api {api} --admin 127.0.0.1:0")).stdout;
    assert_says_all(&doctor, &["calls of the contract c are rejected", "somebody else has created"]);
    user.ok(&format!(
        "for key in '{FIRST}' '{SECOND}'; do dgt contract deploy c.wasm --name c --adopt t --force --for-approval $key; done"
    ));
    assert_eq!(user.json("dgt contract list")[0]["state"], "running");
}

#[test]
fn roles_are_explained_and_outlast_an_upgrade() {
    let (_node, user) = network("1");
    save_module(&user, "a.wasm", &["a"]);
    save_module(&user, "b.wasm", &["a", "b"]);
    let deploy = |arguments: &str| format!("dgt contract deploy {arguments} --name c --force {FIRST}");
    assert_says(&user.ok(&deploy("a.wasm --roles")), "can count as several signers");
    user.ok(&deploy("b.wasm"));
    assert_eq!(user.json("dgt contract show c")["definition"]["roles"], true);
    assert_says(&user.ok(&deploy("b.wasm --roles=false")), "roles     yes -> no");
}

#[test]
fn a10_a_merge_keeps_a_value_that_is_older_than_its_index() {
    let (_node, user) = network("1");
    let put = |values: &str| format!("dgt container put t k=1 {values} --merge {FIRST}");
    let [old, new] = ["a", "b"].map(|letter| put(&format!("s={}", letter.repeat(1_025))));
    user.ok(&format!("dgt container create t 'k LONG PRIMARY KEY, s STRING, n LONG' {FIRST}; {old}"));
    user.ok(&format!("dgt container alter t --index s {FIRST}"));
    let refusal = "s: an indexed value can have at most 1024 bytes";
    user.ok(&put("n=3"));
    user.refused(&new, refusal);
    assert_eq!(
        user.ok("dgt query -F csv \"SELECT length(s) AS s, n FROM t WHERE s > 'a'\""),
        "s,n\n1025,3\n"
    );
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn a_renamed_variant_and_a_narrowed_type_are_told() {
        let (_node, user) = network("2");
        let user = wasm::equip(user);
        user.ok("dgt contract new vault");
        let build = |source: &str| {
            user.save("vault/src/lib.rs", source);
            user.ok("dgt contract build vault -o vault.wasm");
        };
        let (module, add) =
            ("vault.wasm --name vault", format!("dgt contract call vault 500 --no-key {FIRST}"));
        build(VAULT);
        deploy(&user, module);
        user.ok(&format!("{add}; cp vault.wasm first.wasm"));

        let renamed =
            VAULT.replace("Gold", "Bullion").replace(": u32, ", ": u64, ").replace("as u32", "as u64");
        build(&renamed.replace("i64", "u32"));
        let warnings = [
            r#"vault.metal: Metal no longer defines ["gold"], but existing rows"#,
            "no longer finds such a row",
            "vault.change: the type i64 becomes u32",
        ];
        // A pause hides nothing.
        let switch = |verb: &str| {
            user.ok(&format!(
                "dgt contract {verb} vault --for-approval {FIRST}; dgt contract {verb} vault {SECOND}"
            ))
        };
        switch("pause");
        deploy_despite(&user, module, &warnings);
        deploy_despite(&user, "first.wasm --name vault", &["vault.amount: the type u64 becomes u32"]);
        switch("resume");

        let kept = renamed.replace("{ Bullion,", r#"{ Lead, #[column(name = "gold")] Bullion,"#);
        build(
            &kept.replace("amount", "grams").replace("grams: u64", r#"#[row(name = "amount")] grams: u64"#),
        );
        deploy(&user, module);
        user.ok(&add);
        assert_eq!(
            user.ok("dgt query -F csv 'SELECT metal, amount FROM vault'"),
            "metal,amount\ngold,1000\n"
        );
    }

    #[test]
    #[ignore = "slow"]
    fn an_adoption_is_questioned_until_the_container_is_handed_over() {
        let (_node, user) = network("2");
        for name in ["a", "b"] {
            save_module(&user, &format!("{name}.wasm"), &[name]);
            user.ok(&format!(
                "dgt container create {name} 'k LONG PRIMARY KEY' --writer $(cat keys/second.pub) {FIRST}"
            ));
        }
        deploy_despite(&user, "a.wasm --name a --adopt a", &["the owner or writers of the container"]);

        let deploy = "dgt contract deploy b.wasm --name b --adopt b";
        let warning = user.run(&format!("{deploy} --force {FIRST}")).stderr;
        user.ok(&format!("{} {FIRST}", warning.split('`').nth(1).unwrap()));
        let said = user.at_terminal(&format!("{deploy} {SECOND}"), "n\n").stdout;
        assert_says_all(&said, &["b, adopted with its rows", "set up the tables"]);
        assert!(!said.contains("warning"), "{said}");
    }

    #[test]
    #[ignore = "slow"]
    fn a_contract_adopts_more_containers_than_one_definition_lists() {
        let (node, user) = network("1");
        let names = Vec::from_iter((0..17).map(|number| format!("t{number}")));
        node.client()
            .commit(&tests::tables::batch(&Vec::from_iter(names.iter().map(|it| create(it, "k LONG")))));
        for (listed, adopted) in [(&names[..16], &names[..16]), (&names[..], &names[16..])] {
            save_module(&user, "c.wasm", listed);
            let deploy =
                format!("dgt contract deploy c.wasm --name c --adopt {} --force {FIRST}", adopted.join(","));
            assert_says(&user.ok(&deploy), "set up the tables");
            assert_says(&user.ok(&deploy), "unchanged dgt.contract.c");
        }
    }
}
