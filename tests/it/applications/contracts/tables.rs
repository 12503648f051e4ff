//! Contracts with tables, as their developers and the members use them.

use std::process::Command;
use std::time::Duration;

use dgt_client::api::SimulationRequest;
use dgt_client::{Client, Declare};
use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS};
use tests::binary::run;
use tests::epochs::network_file;
use tests::feed::feed_command;
use tests::node::Home;
use tests::postgres::Postgres;
use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all};
use tests::{released, wasm, workspace};

const ADMIN: &str = "--key net/keys/admin.priv";

fn edit(user: &User, file: &str, changes: &[(&str, &str)]) {
    let text = changes.iter().fold(user.read(file), |text, (old, new)| {
        assert_says(&text, old);
        text.replace(old, new)
    });
    user.save(file, text);
}

#[test]
fn the_sdk_of_a_project_that_pins_an_older_rust_stays_until_the_pin_is_raised() {
    let user = Home::new().user();
    user.ok(
        "dgt contract new token; echo '// old' >> token/sdk/src/lib.rs; cp token/rust-toolchain.toml pin",
    );
    user.ok("sed -i 's/^channel = .*/channel = \"1.95.0\"/' token/rust-toolchain.toml");
    user.refused("dgt contract update token", "names Rust 1.95.0, but the new SDK needs Rust");
    user.ok(
        "grep -q '// old' token/sdk/src/lib.rs; test ! -e token/sdk.new; cp pin token/rust-toolchain.toml",
    );
    assert_says(&user.ok("dgt contract update token"), "Updated the SDK");
}

#[test]
fn an_outdated_sdk_is_replaced_and_kept() {
    let user = Home::new().user();
    user.ok("dgt contract new token; cp -R token/sdk fresh; sed -i 's/$/\\r/' token/sdk/src/lib.rs");
    assert_says(&user.ok("dgt contract update token"), "up to date");
    user.ok("echo '// mine' >> token/sdk/src/lib.rs; rm -r token/sdk/derive");
    let without_cargo = user.fails("dgt=$(command -v dgt); PATH=$PWD/empty $dgt contract build token");
    assert_says(&without_cargo, "`dgt contract update` replaces it");
    assert_says(&user.ok("cd token/src; dgt contract update"), "sdk.old1");
    user.ok("diff -r fresh token/sdk; grep -q mine token/sdk.old1/src/lib.rs");
    user.ok("sed -i 's/^version = .*/version = \"0.10.0\"/' token/sdk/Cargo.toml");
    user.refused("dgt contract update token", "from a later version");
}

mod long {
    use super::*;

    /// The commit of version 0.2.0. Ledgers store modules that were built with its SDK.
    const SDK_WITHOUT_TABLES: &str = "2ccdc383";

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn a_row_is_cheap_and_a_whole_allowance_fits_into_memory() {
        let network = Testnet::start(1, 1);
        let user = wasm::equip(network.user_of(0));
        wasm::project_of_sdk_test(&user, "assets");
        user.ok(&format!("dgt contract deploy assets --fuel 100000000 {ADMIN}"));
        let ids = ["asset-000001", "asset-000002", "asset-000003"];
        for id in ids {
            user.ok(&format!(r#"dgt contract call assets '{{"create": {{"id": "{id}"}}}}' --no-key"#));
        }
        let [one, three] = [&ids[..1], &ids].map(|ids| {
            let call = format!(
                r#"dgt contract call assets '{{"update": {{"ids": {ids:?}, "value": "10.25"}}}}' --dry-run"#
            );
            user.json(&call)["fuel"].as_u64().unwrap()
        });
        let further = (three - one) / 2;
        eprintln!("an update takes {one} fuel, and each further row {further}");
        assert!(one <= 250_000 && further <= 110_000);

        // A simulation has a low priority, so this one is slow beside other tests.
        let client = Client::builder(network.client(0).url()).no_proxy().timeout(Duration::from_secs(200));
        let (client, key) = (client.build().unwrap(), network.admin_key());
        let request = |payload: &str| SimulationRequest::new("assets", "1.0", payload, &key.public_key());
        let spun = client.simulate(&request(r#"{"spin":{"id":"asset-000001"}}"#)).unwrap();
        assert_eq!(spun.rejection.unwrap().message, "Contract assets ran out of fuel");

        // A program that signs what the library has prepared meets the contract's demand for a deadline.
        let prepared = client.prepare(&request(r#"{"create":{"id":"x"}}"#), Declare::Addresses).unwrap();
        network.commit(0, &dgt_client::sign(&key, [prepared.transaction]).unwrap());
    }

    #[test]
    #[ignore = "needs git and the WebAssembly target"]
    fn a_released_project_keeps_working_and_its_containers_are_adopted() {
        let network = Testnet::start(1, 1);
        let user =
            wasm::equip(network.user_of(0)).with("today", workspace::root().join("txfamilies/contracts"));
        let mut git = Command::new("git");
        git.current_dir(workspace::root()).args(["archive", "--output"]).arg(user.file("release.tar"));
        run(git.args([SDK_WITHOUT_TABLES, "txfamilies/contracts"])).ok();
        user.ok(
            "tar -xmf release.tar; dgt contract build txfamilies/contracts/examples/spare-parts -o old.wasm",
        );
        // The same module has the same results and fuel, which the vectors of protocol 3 check.
        let then = user.clone().using(&released::PREVIOUS.dgt());
        then.ok(
        "dgt contract build txfamilies/contracts/examples/spare-parts -o then.wasm; cmp old.wasm then.wasm",
    );
        let deploy_old =
            format!("dgt contract deploy old.wasm --name spare-parts --calls container,dec --force {ADMIN}");
        user.ok(&deploy_old);
        user.ok(
            r#"dgt container create parts "id STRING PRIMARY KEY, name STRING, maker STRING, owner STRING,
            holder STRING, shipped_to STRING, price DECIMAL(12,2), steps LONG"
        dgt container create part_history "part STRING, step LONG, time TIMESTAMP, action STRING,
            member STRING, other STRING, price DECIMAL(12,2), PRIMARY KEY (part, step)" --insert-only
        for name in parts part_history; do dgt container alter $name --owner contract:spare-parts; done"#,
        );
        let id = network.lineage(0).current();
        let call_old = |action: &str| {
            user.ok(&format!(
                r#"dgt contract call spare-parts '{{"network":"{id}","until":9999999999,"action":{action}}}' --no-key"#
            ))
        };
        call_old(r#"{"register":{"part":"P-1","name":"Pump"}}"#);

        user.ok(r#"dgt contract build "$today/examples/spare-parts" -o new.wasm"#);
        let deploy = format!("dgt contract deploy new.wasm --name spare-parts --force {ADMIN}");
        user.refused(&deploy, "pass --adopt parts");
        user.refused(&format!("{deploy} --adopt part"), "the contract has no such table");
        assert_says(
            &user.ok(&format!("{deploy} --adopt parts,part_history")),
            "parts, adopted with its rows",
        );
        assert_says(&user.ok("dgt container show parts"), "spare-parts");
        user.ok(r#"dgt contract call spare-parts '{"offer":{"part":"P-1","price":"40"}}' --no-key"#);
        user.ok(&deploy_old);
        call_old(r#"{"offer":{"part":"P-1","price":"41"}}"#);
        user.ok(&deploy);
        user.ok(r#"dgt contract call spare-parts '{"offer":{"part":"P-1","price":"42"}}' --no-key"#);
        let history = user.ok("dgt query -F csv 'SELECT action, price FROM part_history ORDER BY step'");
        assert_eq!(history, "action,price\nregister,\noffer,40.00\noffer,41.00\noffer,42.00\n");
    }

    #[test]
    #[ignore = "needs the WebAssembly target and PostgreSQL"]
    fn four_nodes_agree_through_a_deployment_a_new_column_and_the_way_back() {
        let (mut network, postgres) = (Testnet::start(1, 4), Postgres::start());
        let user = wasm::equip(network.user_of(0));
        user.ok(
            "dgt contract new token; dgt contract build token -o old.wasm; dgt keygen second --key-dir .",
        );
        let voters = format!("{AUTHORIZED_KEYS}=$(cat net/keys/admin.pub),$(cat second.pub)");
        user.ok(&format!(
            "dgt proposal create {voters} {ADMIN}; dgt proposal create {APPROVAL_THRESHOLD}=2 {ADMIN}"
        ));
        let deploy = |module: &str| {
            user.ok(&format!("dgt contract deploy {module} --name token --for-approval {ADMIN}"));
            let review = user.ok("dgt proposal show $(dgt proposal list -F csv | tail -1 | cut -d, -f1)");
            review + &user.ok(&format!("dgt contract deploy {module} --name token --key second.priv"))
        };
        let pay = |digit: &str, amount: u32| {
            let to = digit.repeat(64);
            user.ok(&format!(
                r#"dgt contract call token '{{"transfer": {{"to": "{to}", "amount": {amount}}}}}' --no-key"#
            ));
        };
        let words = [
            "token_wallets, new: owner STRING NOT NULL, balance LONG NOT NULL",
            "deadline  yes",
            "\nkey  ",
            "set up the tables",
        ];
        assert_says_all(&deploy("old.wasm"), &words);
        assert_eq!(user.ok("dgt query -F csv 'SELECT * FROM token_wallets'"), "owner,balance\n");
        pay("1", 1);
        pay("2", 2);

        let block = network.wait_same_head().id;
        network.stop(3);
        let (url, file) = (network.client(0).url(), network_file(network.home(0)));
        network
            .home(3)
            .on_folder(&format!(
                "snapshot install {url} --block {block} --network {} --replace",
                file.display()
            ))
            .ok();
        network.start_node(3);

        edit(
            &user,
            "token/src/lib.rs",
            &[
                ("    balance: u64,\n", "    balance: u64,\n    last: u64,\n"),
                ("OPENING_BALANCE }", "OPENING_BALANCE, last: 0 }"),
                ("+ amount,", "+ amount, last: amount,"),
            ],
        );
        let refusal = user.fails(&format!("dgt contract deploy token {ADMIN}"));
        assert_says_all(&refusal, &["the new column last must allow NULL", "#[row(default)]"]);
        edit(&user, "token/src/lib.rs", &[("    last: u64,", "    #[row(default)]\n    last: u64,")]);
        user.ok("dgt contract build token -o new.wasm");
        assert_says_all(&deploy("new.wasm"), &["token_wallets, gains last LONG", "set up the tables"]);
        pay("2", 20);
        assert_says(&deploy("old.wasm"), "token_wallets, unchanged");
        pay("2", 200);
        pay("3", 3);

        network.wait_same_head();
        let rows = "1,1000001,\n2,1000222,20\n3,1000003,\n";
        let query = "SELECT substr(owner, 1, 1) AS o, balance, last FROM token_wallets WHERE balance > 1000000 ORDER BY 1";
        for node in 0..4 {
            let user = network.user_of(node);
            assert_eq!(user.ok(&format!("dgt query -F csv '{query}'")), format!("o,balance,last\n{rows}"));
            let prove = format!("dgt container rows token_wallets {} --proof", "2".repeat(64));
            assert_says_all(
                &user.ok(&format!("{prove} | dgt verify-proof --network net/network.toml")),
                &["1000222", "last"],
            );
        }
        let url = postgres.create_database("mirror");
        run(feed_command(network.home(0), network.client(0).url(), &url).arg("--once")).ok();
        let mirrored = postgres.psql("mirror", &query.replace("FROM ", "FROM containers."));
        assert_eq!(mirrored.replace('|', ",") + "\n", rows);
    }

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn the_host_of_tests_has_the_tables_of_a_node() {
        let user = wasm::equip(Home::new().user());
        wasm::project_of_sdk_test(&user, "rows");
        assert_says(&user.ok("dgt contract test rows"), "The module agrees with the tests");
        edit(&user, "rows/src/lib.rs", &[("[Thing, Line]", "[Thing]")]);
        user.refused("dgt contract build rows", "uses the table \"log\", so add its struct");
    }
}
