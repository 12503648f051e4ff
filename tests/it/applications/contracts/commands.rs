//! `dgt contract`, and what the other commands say about contracts.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};

use dgt::home::keys::read_private;
use ledger_types::contract::{self, default_prefix};
use ledger_types::hash::sha256;
use ledger_types::proto::families::SettingsPayload;
use ledger_types::signature::Curve;
use prost::Message as _;
use serde_json::json;
use tests::front::serve;
use tests::governance::{governed_under, key_file, keygen};
use tests::node::{Home, Node, Start};
use tests::notes::{definition, module};
use tests::user::{User, assert_says_all};
use txfamilies::settings;

const SCHEMA: &str = r#"{"oneOf":[{"description":"Adds \u001b[2J.","properties":{"add":{"type":"integer"}},"required":["add"]}]}"#;

/// A contract that accepts each payload once: it stores, outputs and emits it. `more` is added to the module.
fn once(name: &str, more: &str) -> Vec<u8> {
    let prefix =
        String::from_iter(default_prefix(name).as_bytes().iter().map(|byte| format!("\\{byte:02x}")));
    module(&format!(
        r#"(module
          (import "dgt1" "input" (func $input (param i32) (result i32)))
          (import "dgt1" "take" (func $take (param i32)))
          (import "dgt1" "get" (func $get (param i32) (result i32)))
          (import "dgt1" "set" (func $set (param i32 i32 i32)))
          (import "dgt1" "hash" (func $hash (param i32 i32 i32 i32)))
          (import "dgt1" "emit" (func $emit (param i32 i32 i32 i32 i32 i32)))
          (import "dgt1" "output" (func $output (param i32 i32)))
          (import "dgt1" "reject" (func $reject (param i32 i32)))
          {more}
          (memory 4)
          (data (i32.const 0) "{prefix}")
          (data (i32.const 40) "seen\1b" "by\00a b\00")
          (func (export "apply") (local $length i32)
            (local.set $length (call $input (i32.const 0)))
            (call $take (i32.const 100))
            (call $hash (i32.const 0) (i32.const 100) (local.get $length) (i32.const 3))
            (if (i32.ge_s (call $get (i32.const 0)) (i32.const 0)) (then (call $reject (i32.const 40) (i32.const 5))))
            (call $set (i32.const 0) (i32.const 100) (local.get $length))
            (call $output (i32.const 100) (local.get $length))
            (call $emit (i32.const 40) (i32.const 4) (i32.const 45) (i32.const 7) (i32.const 0) (i32.const 0)))
          (@custom "dgt.schema" {SCHEMA:?}))"#
    ))
}

/// Writes a module's file. Returns the hash of what is deployed of it.
fn save(user: &User, file: &str, module: &[u8]) -> String {
    user.save(file, module);
    sha256(&[&contracts::strip(module, None).unwrap()]).to_string()
}

fn doctor(node: &Node) -> String {
    let api = node.client().url().trim_start_matches("http://");
    node.operator().run(&format!("dgt doctor --home $DGT_HOME --api {api} --admin 127.0.0.1:0")).stdout
}

/// Also asserts that a module's control characters do not reach the terminal.
#[track_caller]
fn assert_shows(text: &str, words: &[&str]) {
    assert_says_all(text, words);
    assert!(!text.contains('\u{1b}'), "{text}");
}

/// Relays requests to a node, but loses the response to the first batch, and all later ones.
fn losing_responses(node: &Node) -> String {
    let (url, has_posted) = (node.client().url().to_owned(), AtomicBool::new(false));
    serve(move |request| {
        has_posted.fetch_or(request.posts_batches(), Ordering::SeqCst);
        let response = request.pass_to(&url);
        if has_posted.load(Ordering::SeqCst) { Vec::new() } else { response }
    })
}

#[test]
#[ignore = "slow"]
fn a_module_is_deployed_and_called_and_slips_change_nothing() {
    let home = Home::new();
    let node = home.start();
    let user = node.operator();
    let hash = save(&user, "tally.wasm", &once("tally", r#"(@custom "debug" "left out")"#));
    save(&user, "start.wasm", &module(r#"(module (memory 1) (func $f (export "apply")) (start $f))"#));
    user.save("text.wasm", "(module)");
    keygen(&home, "clerk", "secp256k1");
    user.ok("dgt processor enable jar --versions 1 --writes a4d219");

    let before = node.client().head().height;
    for (words, cause) in [
        ("tally.wasm", "needs the contract's name: pass --name"),
        (".", "dgt contract new"),
        ("lost.wasm --name tally", "reading lost.wasm"),
        ("text.wasm --name tally", "wat2wasm"),
        ("start.wasm --name tally", "start function"),
        ("tally.wasm --name dec", "reserved"),
        ("tally.wasm --name jar", "an external family is already named jar"),
        ("tally.wasm --name tally --writes a4d21900", "\"jar\" writes under a4d219"),
        ("tally.wasm --name tally --writes 00c0de", "must avoid 00"),
        ("tally.wasm --name tally --key keys/clerk.priv", "is not authorized"),
    ] {
        assert_shows(&user.fails(&format!("dgt contract deploy {words}")), &[cause]);
    }
    assert_shows(
        &user.ok("dgt contract deploy tally.wasm --name tally --dry-run"),
        &[&hash, "nothing was sent"],
    );
    assert_eq!(node.client().head().height, before);

    let prefix = default_prefix("tally").to_string();
    let deployed = user.ok("dgt contract deploy tally.wasm --name tally");
    assert_shows(&deployed, &["tally, new", &hash, &prefix, "applied dgt.contract.tally"]);
    let key = contract::signer("tally").to_string();
    assert_shows(
        &user.ok("dgt contract show tally"),
        &[&hash, &key, r#"command   {"add": integer}"#, "Adds "],
    );
    let row = json!({"name": "tally", "state": "running", "versions": ["1.0"], "writes": [prefix], "calls": [], "module": hash});
    assert_eq!(user.json("dgt contract list"), json!([row]));

    let before = node.client().head().height;
    assert_shows(&user.ok("dgt contract deploy tally.wasm --name tally"), &["unchanged dgt.contract.tally"]);
    assert_shows(
        &user.ok(r#"dgt contract call tally '{"add":1}' --dry-run"#),
        &["output    {\"add\":1}\n", "fuel  "],
    );
    for (payload, cause) in [("'{add:1}'", "double quotes"), ("tally.wasm", "--file")] {
        assert_shows(&user.run(&format!("dgt contract call tally {payload} --no-key")).failed(2), &[cause]);
    }
    for (line, cause) in [
        ("contract call Taly 1 --no-key", "did you mean \"tally\"?"),
        ("contract call tally 1 --family-version 2 --no-key", "serves only"),
        ("contract pause jar", "dgt processor"),
        ("contract deploy tally.wasm --name other --writes PREFIX", "the contract \"tally\" writes under"),
        ("processor enable pot --versions 1 --writes PREFIX", "the contract \"tally\" writes under"),
        ("processor enable tally --versions 1 --writes bbbbbb", "a contract is already named tally"),
        ("processor pause tally", "tally is a contract"),
    ] {
        assert_shows(&user.fails(&format!("dgt {line}").replace("PREFIX", &prefix)), &[cause]);
    }
    assert_eq!(node.client().head().height, before);

    let called = user.ok(r#"dgt contract call tally '{"add":1}' --no-key"#);
    assert_shows(
        &called,
        &["called tally\n", "output    {\"add\":1}\n", "event     contract/tally/seen by=\"a b\"\n"],
    );
    assert_shows(
        &user.fails(r#"dgt contract call tally '{"add":1}' --no-key"#),
        &["was not sent: tally: seen\\u{1b}"],
    );
    assert_eq!(node.client().head().height, before + 1);

    user.save("saved.json", "\u{feff}{\r\n  \"add\": 18446744073709551616\r\n}\r\n");
    let receipt = user.json("dgt contract call tally --file saved.json --no-key");
    assert_eq!(
        (&receipt["status"], &receipt["output"]),
        (&json!("COMMITTED"), &json!([r#"{"add":18446744073709551616}"#]))
    );
    user.save("bytes", b"\xff\0 \n");
    assert_shows(&user.ok("dgt contract call tally --binary - --no-key < bytes"), &[r"b'\xff\x00 \n'"]);

    // The second run must find the first one's batch: a new simulation would fail.
    let call = "dgt contract call tally 7 --idempotency-key seven";
    let lost = user.run(&format!("{call} --wait 1 --url {}", losing_responses(&node))).failed(3);
    assert_shows(&lost, &["it may have taken effect", "Run the same command again"]);
    user.wait_for("dgt contract call tally 7 --dry-run 2>&1 || true", "tally: seen");
    assert_shows(&user.ok(call), &["already done at ", "output    7\n"]);

    user.ok("dgt contract deploy tally.wasm --name tally --fuel 1000");
    assert_shows(&user.fails("dgt contract call tally 8 --no-key"), &["ran out of fuel", "--fuel"]);
    let shared = user.run(&format!("dgt contract deploy tally.wasm --name other --writes {prefix} --share"));
    assert_shows(&shared.stderr, &["other could therefore change that contract's data"]);
    assert!(!shared.stderr.contains("storing") && shared.ok().contains("applied "));
    assert_shows(&user.ok("dgt contract remove tally"), &["Its state and its coins stay", "applied "]);
    assert_shows(&user.fails("dgt contract show tally"), &["there is no contract"]);
    assert_shows(
        &user.run("dgt proposal create dgt.contract.othr=").stderr,
        &["no contract", "did you mean \"other\""],
    );
    assert_shows(&user.run("dgt contract resume other").stderr, &["other is not paused"]);
    for (option, words) in
        [("--versions none", "needs at least one version"), ("--calls none,dec", "either families or")]
    {
        assert_shows(&user.fails(&format!("dgt contract deploy tally.wasm --name other {option}")), &[words]);
    }
    assert_shows(&user.ok("dgt contract remove other"), &[&format!("deployed with --writes {prefix}")]);
}

#[test]
#[ignore = "slow"]
fn two_members_review_an_upgrade_and_vote_with_the_same_commands() {
    let home = Home::new();
    let keys = ["a", "b"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed_under("7", &home, &[&keys[0], &keys[1]], "2");
    let user = node.operator();
    let by = |member: &str, line: &str| user.run(&format!("dgt {line} --key {}", key_file(&home, member)));
    let first = save(&user, "1.wasm", &once("tally", ""));
    let second = save(
        &user,
        "2.wasm",
        &once("tally", r#"(import "dgt1" "call" (func (param i32 i32 i32 i32) (result i32)))"#),
    );

    let deploy = "contract deploy 1.wasm --name tally --versions 1,2 --fuel 900000 --sabre --for-approval";
    assert_shows(&by("a", deploy).ok(), &["proposed ", "1 of 2"]);
    assert_shows(&by("a", deploy).ok(), &["already accepted"]);
    assert_shows(&user.fails("dgt contract call tally 1 --no-key"), &["wait for votes"]);
    let seconded = by("b", deploy);
    assert_eq!(seconded.stderr, "");
    assert_shows(&seconded.ok(), &["applied "]);

    let upgrade = by("a", "contract deploy 2.wasm --name tally --for-approval");
    assert_shows(&upgrade.stderr, &["imports `call`"]);
    let id = user.json("dgt proposal list")[0]["proposal_id"].as_str().unwrap().to_owned();
    let review = [
        "tally, upgraded",
        &format!("module    SHA-256 {second}"),
        &format!("replaces  SHA-256 {first}"),
        "valid",
    ];
    let listed = user.run("dgt proposal list");
    for text in [&upgrade.ok(), &listed.stderr, &user.ok(&format!("dgt proposal show {id}"))] {
        assert_shows(text, &review);
    }
    assert_eq!(listed.ok().lines().count(), 2);

    assert_shows(&by("b", "contract pause tally").stderr, &["another proposal is open", &id]);
    let resumed = by("a", "contract resume tally");
    assert_shows(&resumed.stderr, &["\"paused\":true", "leaves that proposal open"]);
    assert_shows(&resumed.ok(), &["unchanged "]);
    assert_shows(
        &by("a", "contract pause tally").ok(),
        &["applied ", &format!("closed the outdated proposal {id}")],
    );
    assert_shows(
        &user.fails("dgt contract call tally 1 --no-key"),
        &["is paused", "dgt contract resume tally"],
    );

    assert_shows(
        &by("a", "contract deploy 2.wasm --name tally --calls dec,container").stderr,
        &["stays paused"],
    );
    let id = user.json("dgt proposal list")[0]["proposal_id"].as_str().unwrap().to_owned();
    assert_shows(
        &by("b", &format!("proposal vote {id} accept")).stderr,
        &[&second, "calls     none -> container, dec"],
    );
    let expected = json!({
        "calls": ["container", "dec"], "code": [second], "fuel": 900_000, "paused": true, "sabre": true,
        "versions": ["1", "2"], "writes": [default_prefix("tally").to_string()],
    });
    assert_eq!(user.json("dgt contract show tally")["definition"], expected);
    for member in ["a", "b"] {
        by(member, "contract resume tally --for-approval").ok();
    }
    assert_shows(&user.ok("dgt contract call tally 1 --no-key"), &["called tally\n"]);

    // The node drops an unknown field, and then shows what does not hash to the id, as a lying node would.
    let mut removal = settings::propose(&contract::key("tally"), "", "");
    let mut payload = SettingsPayload::decode(&removal.payload[..]).unwrap();
    payload.data = [&payload.data[..], &[0x78, 1]].concat().into();
    removal.payload = payload.encode_to_vec().into();
    let proposer = read_private(key_file(&home, "a").as_ref(), Curve::Secp256k1).unwrap();
    node.client().commit(&txfamilies::sign_batch(proposer.secret().unwrap(), &[removal]));
    let id = sha256(&[&payload.data]);
    assert_shows(&user.run("dgt proposal list").stderr, &["is not the hash"]);
    assert_shows(&by("b", &format!("proposal vote {id} accept")).failed(2), &["is not the hash"]);
    assert_shows(&by("b", "contract remove tally --for-approval").ok(), &["proposed ", "1 of 2"]);
    assert_shows(&by("b", &format!("proposal vote {id} accept --force")).ok(), &["applied "]);
    by("a", "contract deploy 1.wasm --name later --for-approval").ok();
    assert_shows(
        &user.run("dgt dec send contract:later 1 --tid gift").stderr,
        &["cannot use coins or tokens that it receives"],
    );
}

#[test]
fn a_contract_of_the_network_file_runs_once_its_module_is_stored() {
    let home = Home::new();
    let tally = once("tally", "");
    let file = home.scratch("network.toml");
    home.on_folder("genesis new --out network.toml").ok();
    let value = definition("tally", &contracts::strip(&tally, None).unwrap()).to_json();
    let text = fs::read_to_string(&file).unwrap();
    fs::write(&file, format!("{text}\n[settings.other]\n\"dgt.contract.tally\" = '{value}'\n")).unwrap();
    assert_shows(&home.user().ok("dgt genesis show network.toml"), &["tally rejects all calls until"]);

    let node = Start::new(&home).arg("--network").arg(&file).serve();
    let user = node.operator();
    assert_eq!(user.json("dgt contract list")[0]["state"], "no_valid_code");
    assert_shows(&doctor(&node), &["the contract tally has no valid code", "is not stored"]);
    save(&user, "tally.wasm", &tally);
    assert_shows(&user.ok("dgt contract deploy tally.wasm --name tally"), &["unchanged "]);
    assert_shows(&user.ok("dgt contract call tally 1 --no-key"), &["called tally\n"]);
    assert_shows(&doctor(&node), &["ok       contract 1 defined"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn settings_and_roles_that_block_a_contract_are_named_with_the_way_out() {
        let home = Home::new();
        let [admin, clerk] = ["admin", "clerk"].map(|name| keygen(&home, name, "secp256k1"));
        let node = governed_under("2", &home, &[&admin], "1");
        let user = node.operator();
        let by_admin = |line: &str| user.run(&format!("dgt {line} --key keys/admin.priv"));
        let filler = String::from_iter((0..30_000).map(|number| number.to_string()));
        let hash =
            save(&user, "large.wasm", &once("tally", &format!(r#"(data (i32.const 1000) "{filler}")"#)));
        let deploy = "contract deploy large.wasm --name tally";

        for line in ["contract list", "contract pause tally"] {
            assert_shows(
                &user.fails(&format!("dgt {line}")),
                &["contracts need dgt.protocol 3", "dgt.protocol=3"],
            );
        }
        let early = format!("proposal create dgt.contract.tally='{}'", definition("tally", b"?").to_json());
        assert_shows(&by_admin(&early).stderr, &["never takes effect"]);
        for number in 3..=7 {
            by_admin(&format!("proposal create dgt.protocol={number}")).ok();
        }
        assert_shows(
            &by_admin("proposal create dgt.contracts.tally={}").stderr,
            &["did you mean dgt.contract.tally?"],
        );

        let families = r#"sawtooth.validator.transaction_families=[{"family":"intkey","version":"1.0"}]"#;
        let identity = format!("sawtooth.identity.allowed_keys={admin}");
        by_admin(&format!("proposal create dgt.consensus.block_max_bytes=65536 '{families}' {identity}"))
            .ok();
        // Runs the command that a message quotes.
        let follow = |advice: &str| {
            by_admin(&format!("proposal create '{}'", advice.split('\'').nth(1).unwrap())).ok()
        };
        let refusal = by_admin(deploy).failed(1);
        assert_shows(&refusal, &["does not permit dgt_code 1.0"]);
        follow(&refusal);

        by_admin(&format!("identity policy create clerks 'PERMIT_KEY {clerk}'")).ok();
        by_admin("identity role create transactor.transaction_signer.dgt_code clerks").ok();
        assert_shows(&by_admin(deploy).failed(1), &["policy \"clerks\"", "--code-key"]);
        let deployed = by_admin(&format!("{deploy} --code-key keys/clerk.priv"));
        assert_shows(&deployed.stderr, &["storing part 3 of 3", "does not permit tally 1.0"]);
        assert_shows(&doctor(&node), &["calls of the contract tally are rejected"]);
        assert_shows(&user.fails("dgt contract call tally 1 --no-key"), &["does not permit tally 1.0"]);
        follow(&deployed.stderr);
        assert_shows(&user.ok("dgt contract show tally"), &[&hash]);

        assert_eq!(by_admin("identity role create transactor.transaction_signer.tally clerks").stderr, "");
        assert_shows(&user.fails("dgt contract call tally 1 --no-key"), &["policy \"clerks\""]);
        assert_shows(
            &user.ok("dgt contract call tally 1 --no-key --key keys/clerk.priv"),
            &["called tally\n"],
        );
        by_admin("proposal create dgt.consensus.block_max_bytes=8000000").ok();
        assert_shows(&by_admin(deploy).ok(), &["unchanged "]);
    }
}
