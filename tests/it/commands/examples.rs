//! Runs every example in the help of `dgt`, as the help prints it. Only the ports are replaced, with free ones.

use std::collections::BTreeSet;
use std::process::{Child, Stdio};

use tests::node::{Home, Node, Start, folder};
use tests::postgres::Postgres;
use tests::relaunched::Consortium;
use tests::testnet::free_ports;
use tests::user::{User, assert_says};
use tests::wasm;

use self::Step::{Let, Prepare, Run};

enum Step {
    /// Runs all examples of a command, which must succeed and print these words.
    Run(&'static str, &'static str),
    /// Creates what a later example takes for granted.
    Prepare(&'static str),
    /// Sets a variable to the output of a script.
    Let(&'static str, &'static str),
}

const TABLES: &[Step] = &[
    Run("status", "height"),
    Run("healthcheck", "ready"),
    Run("config show", "debug"),
    Run("log", "consensus=debug"),
    Run("keygen", "alice.pub"),
    Run("container create", "created the container"),
    Run("container put", "wrote 1 row"),
    Run("batch key-status", "done"),
    Run("batch cancel-key", "cancelled"),
    Run("container list", "readings"),
    Run("container rows", "0.30"),
    Run("container history", "0.25"),
    Run("container delete", "deleted 1 row"),
    Run("container alter", "altered the container"),
    Run("container show", "unit"),
    Run("container export", "1,Bolt,0.30"),
    Run("query", "name\nBolt"),
    Prepare(r"printf 'id,amount\n1,20\n' > march.csv; cp $DGT_HOME/etc/network.toml ."),
    Run("container import", "amount"),
    Run("verify-proof", "Bolt"),
    Run("block list", "BLOCK_ID"),
    Run("transaction list", "container"),
    Let("TRANSACTION", "dgt transaction list --limit 1 -F csv | tail -1 | cut -d, -f1"),
    Run("transaction proof", ""),
    Run("export", "container"),
    Prepare("dgt verify-proof proof.json; dgt keygen bob --key-dir ."),
    Prepare("dgt proposal create sawtooth.identity.allowed_keys=$(cat $DGT_HOME/keys/admin.pub)"),
    Run("identity policy create", "set the policy"),
    Run("identity role create", "set the role"),
];

const PAYMENTS: &[Step] = &[
    Prepare("for name in alice bob; do dgt keygen $name --key-dir .; done"),
    Run("dec emission", "and paid all of it"),
    Run("dec account open", "done: "),
    Prepare("dgt dec send team.pub 500 --tid funding"),
    Run("dec send", "rent-07"),
    Run("dec approvals", "rent-07"),
    Let("TRANSACTION", "dgt dec approvals rent-07 -F json | grep -oE '[0-9a-f]{128}' | sort -u"),
    Run("dec approve", "paid 50 "),
    Run("dec transfer", "status: done"),
    Prepare("dgt dec send bob.pub 50 --by team.pub --tid rent-08 --for-approval --key alice.priv"),
    Run("dec cancel", "rent-08 is void for ever"),
    Prepare(
        "dgt dec send bob.pub 5 --by team.pub --tid rent-09 --for-approval --key alice.priv; echo rent-01 > paid.txt",
    ),
    Run("dec reject", "rent-01 is sealed"),
    Run("dec account show", "450"),
    Run("dec hold", "held 40 "),
    Run("dec release", "of the hold order-17"),
    Run("dec balance", "190.25"),
    Run("dec history", "invoice-1042"),
    Run("dec statement", "190.25"),
    Prepare(r"printf 'to,amount,id\nalice.pub,5,salary-07\n' > payroll.csv"),
    Run("dec run", "paid payroll-07"),
    Run("dec token define", "done: "),
    Run("dec token mint", "minted 2.5 of GOLD"),
];

const RUNNING_NODE: &[Step] = &[
    Prepare("dgt container create parts 'id LONG PRIMARY KEY'; cp $DGT_HOME/etc/network.toml ."),
    Run("backup create", "tuesday"),
    Run("backup list", "monday"),
    Run("backup verify", "monday"),
    Run("keys export", "node.keys"),
    Run("archive", "the archive ends at block"),
    Run("doctor", "settings"),
    Run("client add", "webshop"),
    Run("operator add", "cron"),
    Prepare("dgt keygen billing --key-dir ."),
    Run("gateway init", "dgt gateway start gateway"),
    Run("gateway caller add", "reports.priv"),
    Run("gateway caller list", "parts"),
    Run("gateway caller remove", "reports: removed"),
];

const STOPPED_NODE: &[Step] = &[
    Run("verify", "executed again yes"),
    Run("digest", "block-01.lmdb"),
    Run("prune", "nothing to prune"),
    Run("keys import", "imported the keys"),
    Run("backup restore", "merkle-01.lmdb"),
];

const FOUNDING: &[Step] = &[
    Run("init", "a1"),
    Run("member init", "alpha.pub"),
    Prepare(
        "for name in beta gamma delta; do dgt member init $name --node ${name::1}1=$name.example:8101; done",
    ),
    Run("genesis new", "network.toml"),
    Run("genesis show", "banks"),
    Run("genesis id", ""),
    Let("NETWORK_ID", "dgt genesis id network.toml"),
    Run("deploy compose", "docker compose"),
    Run("deploy helm", "helm install"),
];

const NETWORK: &[Step] = &[
    Run("testnet create", "c1-4"),
    Run("testnet up", "started"),
    Run("testnet status", "leader"),
    Run("peer list", "c1-2"),
    Run("topology show", "c1-4"),
    Prepare("mkdir alpha beta; cp net/keys/admin.priv alpha/; cp net/keys/admin2.priv beta/admin.priv"),
    Run("member set", "recorded that"),
    Run("member request", ""),
    Run("member enrol", "teller-7"),
    Run("member users", "teller-7"),
    Run("member remove", "teller-7"),
    Run("proposal create", "max_batches_per_block"),
    Run("proposal list", "500"),
    Let("PROPOSAL", "dgt proposal list -F csv | tail -1 | cut -d, -f1"),
    Run("proposal vote", "max_batches_per_block"),
    Run("settings list", "500"),
    Run("member usage", "alpha"),
    Run("member budget", "unlimited"),
    Run("member budget set", "applied a budget of 10GB/day 1GB"),
    Run("member budget suspend", "the suspension of"),
    Let("NETWORK_ID", "dgt genesis id net/network.toml"),
    Run("join", "dgt topology add"),
    Run("rotate", "now votes with the key"),
    Run("testnet down", "stopped"),
    Run("testnet save", "saved baseline"),
    Run("testnet restore", "restored baseline"),
    Run("testnet states", "baseline"),
    Run("testnet forget", "deleted baseline"),
];

const RELAUNCH: &[Step] = &[
    Let(
        "NEW_ID",
        "dgt relaunch --validators a1,b1 --members alpha,beta --threshold 2 --dry-run | sed -n 's/^network  *//p' \
         | tail -1",
    ),
    Run("relaunch", "relaunched at height"),
];

const CONTRACT: &[Step] = &[
    Prepare("dgt keygen bob --key-dir ."),
    Run("contract new", "token"),
    Run("contract test", "The module agrees with the tests"),
    Run("contract deploy", "token"),
    Run("contract show", "transfer"),
    Run("contract call", "999975"),
];

const MIRROR: &[Step] = &[
    Prepare("dgt container create parts 'id LONG PRIMARY KEY'"),
    Run("feed", ""),
    Prepare("psql mirror -c 'SELECT * FROM ledger.blocks'"),
];

/// The command lines under `Examples:` in a command's help.
fn examples(user: &User, command: &str) -> Vec<String> {
    let help = user.ok(&format!("dgt help {command}"));
    let lines =
        help.lines().skip_while(|line| *line != "Examples:").skip(1).take_while(|line| !line.is_empty());
    lines.map(str::trim).filter(|line| !line.starts_with('#')).map(str::to_owned).collect()
}

/// Takes the steps, with each text in `replacements` replaced in the examples.
fn take(steps: &[Step], mut user: User, replacements: &[(&str, &str)]) {
    for step in steps {
        match *step {
            Prepare(script) => drop(user.ok(script)),
            Let(name, script) => user = user.clone().with(name, user.ok(script).trim()),
            Run(command, words) => {
                let script = examples(&user, command).join("\n");
                assert_says(&script, &format!("dgt {command}"));
                let script = replacements.iter().fold(script, |script, (old, new)| script.replace(old, new));
                let ran = user.run(&script);
                assert_eq!(ran.code, Some(0), "{script}: {ran:?}");
                assert_says(&(ran.stdout + &ran.stderr), words);
            }
        }
    }
}

const DEFAULT_URL: &str = "http://127.0.0.1:8108";

/// Takes the steps on a new node in the default folder.
fn take_on_node(steps: &[Step], equip: impl FnOnce(User) -> User) -> Node {
    let admin = format!("127.0.0.1:{}", free_ports(1));
    let node = Start::new(&Home::within(&folder(), "dgt_clust/c1/dgt1")).arg("--admin").arg(&admin).serve();
    let user = node.operator().with("DGT_ADMIN_URL", format!("http://{admin}"));
    take(steps, equip(user), &[(DEFAULT_URL, node.client().url())]);
    node
}

#[test]
fn every_example_is_run() {
    let user = Home::new().user();
    let steps = [TABLES, PAYMENTS, RUNNING_NODE, STOPPED_NODE, FOUNDING, NETWORK, RELAUNCH, CONTRACT, MIRROR];
    let run = steps.into_iter().flatten().filter_map(|step| match step {
        Run(command, _) => Some(*command),
        Prepare(_) | Let(..) => None,
    });
    let run = BTreeSet::from_iter(run.chain(["start"]));
    assert!(run.len() >= 40, "{run:?}");
    let lines = BTreeSet::from_iter(run.iter().flat_map(|command| examples(&user, command)));

    // The script has a case such as `'dgt;block;list' {` for each command.
    let script = user.ok("dgt completions powershell");
    let cases = script.lines().filter_map(|line| line.trim().strip_prefix("'dgt;")?.strip_suffix("' {"));
    let commands = cases.filter(|case| !case.contains("help")).map(|case| case.replace(';', " "));
    // A command with subcommands repeats some of their examples.
    for command in commands.filter(|command| !run.contains(command.as_str())) {
        for line in examples(&user, &command) {
            assert!(lines.contains(&line), "no test runs this example of `dgt {command}`: {line}");
        }
    }
}

#[test]
fn the_examples_of_tables_run() {
    take_on_node(TABLES, |user| user).stop();
}

#[test]
fn the_examples_of_payments_run() {
    take_on_node(PAYMENTS, |user| user).stop();
}

#[test]
fn the_examples_of_operating_a_node_run() {
    let node = take_on_node(RUNNING_NODE, |user| user);
    let user = node.home().user();
    node.stop();
    take(STOPPED_NODE, user, &[]);
}

#[test]
fn the_examples_of_founding_a_network_run() {
    take(FOUNDING, Home::new().user(), &[]);
}

/// Stops the nodes that `dgt testnet up` has started, even if the test fails.
struct Detached(User);

impl Drop for Detached {
    fn drop(&mut self) {
        self.0.kill_testnet();
    }
}

#[test]
#[ignore = "slow"]
fn the_examples_of_a_running_network_run() {
    // Each of the four nodes takes three ports, of which the second is for REST.
    let base = free_ports(12);
    let (create, url) =
        (format!("testnet create --port-base {base}"), format!("http://127.0.0.1:{}", base + 1));
    let network = Detached(Home::new().user().with("DGT_API_URL", &url));
    take(NETWORK, network.0.clone(), &[("testnet create", &create), (DEFAULT_URL, &url)]);
}

#[test]
#[ignore = "slow"]
fn the_examples_of_a_relaunch_run() {
    let mut consortium = Consortium::create("");
    consortium.alpha.start();
    let agreed = consortium.stop_all();
    consortium.alpha.home.on_folder(&agreed.rollback()).ok();
    take(RELAUNCH, consortium.alpha.user(), &[]);
}

#[test]
#[ignore = "needs the WebAssembly target"]
fn the_examples_of_a_contract_run() {
    take_on_node(CONTRACT, wasm::equip).stop();
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_example_of_a_mirror_runs() {
    let postgres = Postgres::start();
    postgres.create_database("mirror");
    take_on_node(MIRROR, |user| postgres.equip(user)).stop();
}

/// Kills a node that runs in the foreground, even if the test fails.
struct Foreground(Child);

impl Drop for Foreground {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn each_example_of_start_runs_a_node() {
    let user = Home::new().user();
    user.ok("dgt genesis new --home a1");
    let lines = examples(&user, "start");
    assert!(!lines.is_empty());
    for line in lines {
        let base = free_ports(2);
        let [api, admin] = [base, base + 1].map(|port| format!("127.0.0.1:{port}"));
        let user = user.clone().with("DGT_API_ADDRESS", &api).with("DGT_ADMIN_ADDRESS", admin);
        let _node = Foreground(user.command(&line).stdout(Stdio::null()).spawn().unwrap());
        user.wait_for(&format!("dgt healthcheck --url {api}"), "ready");
    }
}
