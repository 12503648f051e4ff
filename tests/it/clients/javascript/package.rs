//! The installed package: its types, its tests in Node.js and in Chromium against four nodes, and its manual.

use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::Stdio;

use serde_json::{Value, json};
use tests::chromium::Chromium;
use tests::front::{response, response_with, serve};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::wait::{PATIENCE, wait};
use tests::{tools, workspace};

use super::common::{deploy_token, eval, install, open};

const COIN: &str = r#"
name = "DEC"
total = 900000000000
decimals = 7
foundation_share = 20
minting_share = 70
burns = 3
limit = 0
spend_period = 0
admin = "alice.pub"
consortium = "partner.pub"
issuers = { needed = 1, members = ["alice.pub"] }
signers = { needed = 1, members = ["alice.pub"] }
"#;

#[test]
#[ignore = "needs Node.js, OpenSSL and OpenSSH"]
fn the_unit_tests_pass() {
    ["node", "openssl", "ssh-keygen"].into_iter().for_each(tools::require);
    let user = tests::node::Home::new().user().with("PACKAGE", workspace::root().join("api/javascript"));
    let version = user.ok(r#"node -p 'require(`${process.env.PACKAGE}/package.json`).version'"#);
    assert_eq!(version.trim(), env!("CARGO_PKG_VERSION"));
    user.ok(r#"cd "$PACKAGE/test" && node --test $(ls *.test.js | grep -vx patience.test.js) >&2"#);
}

#[test]
#[ignore = "needs Node.js and OpenSSL"]
fn a_key_from_openssl_has_the_same_account_as_in_the_command() {
    ["node", "openssl"].into_iter().for_each(tools::require);
    let user = tests::node::Home::new().user().with("PACKAGE", workspace::root().join("api/javascript"));
    user.save(
        "account.mjs",
        "import { readFileSync } from 'node:fs';
        const dgt = await import(`${process.env.PACKAGE}/src/index.js`);
        console.log(dgt.accountOf((await dgt.Key.fromPem(readFileSync('test.pem'))).publicKey));",
    );
    let account = user.ok("openssl genpkey -algorithm ed25519 -out test.pem; node account.mjs");
    assert!(account.starts_with("0x"), "{account}");
    assert_says(&user.ok("dgt dec account id --key ./test.pem"), account.trim());
}

#[test]
#[ignore = "needs Node.js, npm, TypeScript and the WebAssembly target"]
fn the_installed_package_works_in_node_while_a_node_is_killed() {
    assert!(!install_and_run(&mut Testnet::create(1, 4)).passed.is_empty());
}

/// The package after its tests in Node.js, which leave the first node killed.
struct Installed {
    /// Serves the package's modules.
    origin: String,
    site: Value,
    passed: Vec<String>,
}

fn install_and_run(network: &mut Testnet) -> Installed {
    let user = network.home(0).user().with("DGT_HOME", network.home(0).path());
    install(&user, true);
    check_types(&user);

    let origin = serve_files(user.file("app"));
    let site = prepare(network, &user, &origin);
    run_manual(&user, &site);
    Installed { passed: run_in_node(network, &user, &site), origin, site }
}

/// Whichever compiler has packed the package, a strict project may use it with the old and with the current one.
fn check_types(user: &User) {
    let current = user.clone().with_programs(tools::current_typescript());
    for user in [user, &current] {
        user.ok("cd app; tsc --strict --noEmit --skipDefaultLibCheck --target es2022 --module node16 --allowJs --checkJs \
             test/consumer.ts example/main.js >&2");
    }
}

/// Starts the network, and gives it what `test/network/run.js` describes.
fn prepare(network: &mut Testnet, user: &User, origin: &str) -> Value {
    let member = user.read("net/keys/admin.pub");
    let tokens = [0, 1, 2, 3].map(|node| {
        let home = network.home(node);
        home.configure("api.login", true);
        home.configure("api.cors", format!("{origin:?}"));
        if node < 3 {
            home.configure("private.member", format!("{member:?}"));
        }
        home.on_folder("client add app --role write --private").ok().trim().to_owned()
    });
    network.start_all();
    await_health(network);

    deploy_token(user, "--deadline --roles --calls dec --key net/keys/admin.priv");
    user.save("coin.toml", COIN);
    user.ok(
        "for name in alice partner shared trio officer leaver later; do dgt keygen $name --key-dir .; done
        dgt member set alpha --node c1-1 c1-2 c1-3 --key net/keys/admin.priv
        dgt dec emission coin.toml --key net/keys/admin.priv
        dgt dec account open --owners 2 alice.pub partner.pub --key shared.priv
        dgt dec account open --owners 2 alice.pub partner.pub shared.pub --key trio.priv
        dgt dec payout minting 100000000000 --to alice.pub --tid funding-alice --key alice.priv
        dgt dec payout minting 100 --to shared.pub --tid funding-shared --key alice.priv
        dgt dec payout minting 100 --to trio.pub --tid funding-trio --key alice.priv
        dgt dec payout minting 100 --to net/keys/admin.pub --tid funding-admin --key alice.priv
        dgt member enrol officer.priv leaver.priv --role treasurer --key net/keys/admin.priv
        dgt member remove leaver --key net/keys/admin.priv
        dgt member request alpha leaver --key leaver.priv >request
        dgt member replace-key later.priv --key net/keys/admin.priv
        dgt genesis show net/network.toml >genesis.txt",
    );

    let key = |name| json!({"secret": user.read(&format!("{name}.priv")), "publicKey": user.read(&format!("{name}.pub"))});
    let vectors = |name| -> Value {
        serde_json::from_slice(&std::fs::read(workspace::root().join("tests/vectors").join(name)).unwrap())
            .unwrap()
    };
    let nodes = [0, 1, 2, 3].map(|node| json!({"url": network.client(node).url(), "token": tokens[node]}));
    json!({
        "nodes": nodes, "member": member, "genesis": user.read("genesis.txt"),
        "bank": key("alice"), "partner": key("partner"), "shared": user.read("shared.pub"),
        "trio": user.read("trio.pub"),
        "officer": key("officer"), "leaver": key("leaver"), "later": key("later"), "request": user.read("request"),
        "vectors": vectors("ed25519.json"), "slips": vectors("slips.json"),
    })
}

/// The harness's own client has no token.
fn await_health(network: &Testnet) {
    for node in network.running() {
        wait("a healthy node", || {
            let ran = network.home(node).on_folder("healthcheck");
            if ran.code == Some(0) { Ok(()) } else { Err(ran.stderr) }
        });
    }
}

/// The manual's examples are one program. Comments that begin with `prints` show its output.
fn run_manual(user: &User, site: &Value) {
    let program = Page::read("api/javascript/README.md").all("js");
    user.save("app/manual.js", program.replace("'http://127.0.0.1:8108'", &site["nodes"].to_string()));
    let shown = Vec::from_iter(program.lines().filter_map(|line| Some(line.split_once("// prints ")?.1)));
    let printed = user.ok("export DGT_NETWORK_ID=$(dgt genesis id); node app/manual.js");
    assert_eq!(Vec::from_iter(printed.lines()), shown);
}

fn run_in_node(network: &mut Testnet, user: &User, site: &Value) -> Vec<String> {
    let program = format!(
        "import {{ run }} from './test/network/run.js';
        console.log(JSON.stringify(await run({{ ...{site}, kill: () => console.log('kill') }})));"
    );
    user.save("app/run.js", program);
    let mut command = user.command(&format!("timeout {} node app/run.js", 4 * PATIENCE.as_secs()));
    let mut process = command.stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(process.stdout.take().unwrap()).lines().map(Result::unwrap);
    assert_eq!(lines.next().as_deref(), Some("kill"));
    network.kill(0);
    let outcomes = lines.next();
    assert!(process.wait().unwrap().success(), "the program should end by itself: {outcomes:?}");
    passed(serde_json::from_str(&outcomes.unwrap()).unwrap())
}

fn run_in_chromium(network: &mut Testnet, origin: &str, site: &Value) -> Vec<String> {
    let mut chromium = Chromium::start();
    open(&mut chromium, origin);
    let until_kill = format!(
        "import('/test/network/run.js').then(({{ run }}) =>
            new Promise(kill => (globalThis.outcomes = run({{ ...{site}, kill }})).then(kill)))"
    );
    assert_eq!(eval(&mut chromium, &until_kill), Value::Null);
    network.kill(0);
    passed(eval(&mut chromium, "outcomes"))
}

fn passed(outcomes: Value) -> Vec<String> {
    let outcomes: Vec<String> = serde_json::from_value(outcomes).unwrap();
    println!("{}", outcomes.join("\n"));
    assert!(outcomes.iter().all(|line| line.starts_with("ok ")));
    outcomes
}

/// Serves the modules in a folder, and a page that finds the installed package.
fn serve_files(folder: PathBuf) -> String {
    const PAGE: &str = r#"<script type="importmap">{"imports": {"dgt-client": "/node_modules/dgt-client/src/index.js"}}</script>"#;
    serve(move |request| match &request.target()[1..] {
        "" => response_with("200 OK\r\ncontent-type: text/html", PAGE),
        path => std::fs::read(folder.join(path)).map_or_else(
            |_| response("404 Not Found"),
            |module| response_with("200 OK\r\ncontent-type: text/javascript", module),
        ),
    })
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Node.js, npm, TypeScript, Chromium and the WebAssembly target"]
    fn the_installed_package_works_alike_in_chromium() {
        let mut network = Testnet::create(1, 4);
        let Installed { origin, site, passed } = install_and_run(&mut network);
        network.start_node(0);
        await_health(&network);
        assert_eq!(run_in_chromium(&mut network, &origin, &site), passed);
    }

    #[test]
    #[ignore = "needs Node.js, npm and TypeScript"]
    fn a_current_typescript_packs_the_package() {
        let home = tests::node::Home::new();
        install(&home.user().with_programs(tools::current_typescript()), true);
        check_types(&home.user());
    }

    #[test]
    #[ignore = "needs Node.js; timed"]
    fn the_unit_tests_of_timeouts_pass() {
        tools::require("node");
        let user = tests::node::Home::new().user().with("PACKAGE", workspace::root().join("api/javascript"));
        user.ok(r#"node --test "$PACKAGE/test/patience.test.js" >&2"#);
    }
}
