//! `dgt testnet`: the files that it creates, the arguments that it refuses, and the processes that it starts and stops.

use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::Value;
use tests::binary::Ran;
use tests::node::{Home, Start};
use tests::page::Page;
use tests::sites::texts_in;
use tests::testnet::{Testnet, free_ports};
use tests::user::{User, assert_says, assert_says_all};
use tests::workspace;

/// All files in a folder and its subfolders, as relative paths.
fn files(folder: &Path) -> BTreeSet<PathBuf> {
    texts_in(folder).into_iter().map(|(path, _)| path.strip_prefix(folder).unwrap().to_owned()).collect()
}

/// Returns the value that follows `label` in the output of `dgt genesis show`.
fn shown(text: &str, label: &str) -> String {
    let line = text.lines().find_map(|line| line.strip_prefix(label));
    line.unwrap_or_else(|| panic!("no {label} in {text}")).trim().to_owned()
}

#[test]
fn create_writes_the_files_of_every_node_and_one_network_file() {
    let home = Home::new();
    let net = home.scratch("net");
    let printed = home.user().ok("dgt testnet create --clusters 2 --nodes 4 --name duo --out net");
    assert_says_all(&printed, &["c2-4", "dgt testnet up net"]);

    let of_node = ["etc/dgt.toml", "etc/network.toml", "keys/test-network"].into_iter().chain(KEYS);
    let mut expected: BTreeSet<PathBuf> =
        ["network.toml", "keys/admin.priv", "keys/admin.pub"].map(PathBuf::from).into();
    for (cluster, node) in places(2, 4) {
        let folder = PathBuf::from(format!("dgt_clust/c{cluster}/dgt{node}"));
        expected.extend(of_node.clone().map(|name| folder.join(name)));
        for name in ["data", "logs", "backup"] {
            assert!(net.join(&folder).join(name).is_dir(), "{name} of {}", folder.display());
        }
    }
    assert_eq!(files(&net), expected);
    for file in expected.iter().filter(|file| file.extension().is_some_and(|it| it == "priv")) {
        let mode = std::fs::metadata(net.join(file)).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600, "{}", file.display());
    }

    let show = |file: &Path| home.user().ok(&format!("dgt genesis show {}", file.display()));
    let network = show(&net.join("network.toml"));
    assert_eq!(shown(&network, "validators"), "8");
    for (cluster, node) in places(2, 4) {
        let folder = net.join(format!("dgt_clust/c{cluster}/dgt{node}"));
        assert_eq!(show(&folder.join("etc/network.toml")), network, "the nodes' network files must match");
        check_settings(&home, &folder, cluster, node);
    }
    let text = std::fs::read_to_string(net.join("network.toml")).unwrap();
    let admin = std::fs::read_to_string(net.join("keys/admin.pub")).unwrap();
    assert_says_all(&text, &[admin.trim(), "name = \"duo\""]);
    assert_eq!(
        text.matches("delegate = true").count(),
        4,
        "each cluster needs f + 1 delegates to tolerate f failures"
    );
}

const KEYS: [&str; 4] = ["keys/vote.priv", "keys/vote.pub", "keys/net.priv", "keys/net.pub"];

fn places(clusters: u16, nodes: u16) -> Vec<(u16, u16)> {
    (1..=clusters).flat_map(|cluster| (1..=nodes).map(move |node| (cluster, node))).collect()
}

/// Checks the settings of a node in a 2x4 network, as `dgt config show` prints them.
fn check_settings(home: &Home, folder: &Path, cluster: u16, node: u16) {
    let settings = home.user().json(&format!("dgt config show --home {}", folder.display()));
    let value = |key: &str| {
        let setting = settings.as_array().unwrap().iter().find(|setting| setting["key"] == key).unwrap();
        setting["value"].as_str().unwrap().to_owned()
    };
    let port = |first: u16| format!("127.0.0.1:{}", 8000 + 100 * cluster + first + node - 1);
    assert_eq!(value("network.address"), port(1));
    assert_eq!(value("api.address"), port(8));
    assert_eq!(value("admin.address"), port(15));
    let others = places(2, 4).into_iter().filter(|place| *place != (cluster, node));
    let peers: Vec<String> = others.map(|(c, n)| format!("c{c}-{n}=127.0.0.1:8{c}0{n}")).collect();
    assert_eq!(value("network.peers"), peers.join(","));
}

#[test]
fn create_names_an_invalid_argument_and_writes_nothing() {
    let home = Home::of_newcomer("node");
    for (arguments, words) in [
        ("--clusters 10", "--port-base"),
        ("--nodes 7", "--port-base"),
        ("--clusters 0", "--clusters 0"),
        ("--nodes 65 --port-base 9000", "--nodes 65"),
        ("--port-base 65530", "--port-base 65530"),
        ("--name ../up", "../up"),
        ("--name 'a b' --compose", "a b"),
    ] {
        let refusal = home.user().fails(&format!("dgt testnet create --out net {arguments}"));
        assert!(refusal.contains(words), "{arguments:?}: {refusal}");
    }
    assert_eq!(std::fs::read_dir(home.scratch("")).unwrap().count(), 0);

    home.user().ok("dgt testnet create --nodes 1 --out net");
    let before = std::fs::read(home.scratch("net/network.toml")).unwrap();
    home.user().refused("dgt testnet create --nodes 1 --out net", "net already exists");
    assert_eq!(std::fs::read(home.scratch("net/network.toml")).unwrap(), before);
}

#[test]
fn several_voters_can_rehearse_a_vote() {
    let home = Home::new();
    let create = format!("dgt testnet create --nodes 1 --voters 3 --port-base {}", free_ports(3));
    let printed = home.user().ok(&format!("{create} --out net"));
    assert_says_all(&printed, &["2 of 3 admin keys", "accept --key net/keys/admin2.priv"]);
    let node = Start::as_settled(&home.beside("net/dgt_clust/c1/dgt1"), &[]).serve();
    node.client().wait_ready();
    let user = node.user();
    user.ok("dgt proposal create rehearsal.color=blue --key net/keys/admin.priv");
    let id = user.json("dgt proposal list")[0]["proposal_id"].take();
    user.ok(&format!("dgt proposal vote {id} accept --key net/keys/admin3.priv"));
    assert_says(&user.ok("dgt settings list"), "blue");
    assert!(!user.ok("dgt status").contains("closed"));

    user.ok(&format!("{create} --compose --out project"));
    assert_says(&user.read("project/docker-compose.yml"), "--nodes=1, --voters=3, ");
    assert_says(&user.run("dgt testnet create --voters 0 --out none").failed(2), "1..=100");
}

#[test]
fn a_closed_network_has_named_members_and_its_status_says_so() {
    let home = Home::new();
    let create = format!("dgt testnet create --nodes 1 --voters 2 --closed --port-base {}", free_ports(3));
    let printed = home.user().ok(&format!("{create} --out net"));
    assert_says_all(
        &printed,
        &["alpha has net/keys/admin.priv, and runs c1-1", "beta has net/keys/admin2.priv"],
    );
    let node = Start::as_settled(&home.beside("net/dgt_clust/c1/dgt1"), &[]).serve();
    node.client().wait_ready();
    let user = node.user();
    assert_says(
        &user.ok("dgt status"),
        "\nprotocol   8\nclosed     only the members and their users may write\n",
    );
    user.refused("dgt bgt set a 1", "no member has enrolled it");
    user.ok("dgt member request beta ann | dgt member enrol - --key net/keys/admin2.priv; dgt bgt set a 1");

    user.ok(&format!("{create} --compose --out project"));
    assert_says(&user.read("project/docker-compose.yml"), "--voters=2, --closed, ");
}

#[test]
fn the_compose_files_in_the_repository_equal_those_that_create_writes() {
    for (clusters, nodes) in [(1, 1), (1, 4), (2, 4)] {
        let home = Home::new();
        let create = format!("dgt testnet create --compose --out net --clusters {clusters} --nodes {nodes}");
        assert_says(&home.user().ok(&create), "docker-compose up -d");
        let made = home.scratch("net");
        let ready = workspace::root().join("docker").join(format!("{clusters}x{nodes}"));
        let mut generated = files(&ready);
        generated.remove(Path::new("processors.yml"));
        assert_eq!(files(&made), generated);
        for file in files(&made) {
            let text = |folder: &Path| std::fs::read_to_string(folder.join(&file)).unwrap();
            assert_eq!(text(&made), text(&ready), "docker/{clusters}x{nodes}/{}", file.display());
        }
    }
}

#[test]
fn volumes_are_filled_once_and_an_interrupted_run_continues_with_its_keys() {
    let home = Home::new();
    let owner = rustix::process::geteuid().as_raw().to_string();
    let fill = || home.user().ok(&format!("dgt testnet create --nodes 2 --volumes {owner} --out net"));
    // Create an empty folder in advance, like a newly mounted Docker volume.
    let net = home.scratch("net");
    std::fs::create_dir_all(net.join("dgt_clust/c1/dgt2")).unwrap();
    fill();
    let key = net.join("dgt_clust/c1/dgt2/keys/vote.priv");
    let network = net.join("network.toml");
    let read = |path: &Path| std::fs::read_to_string(path).unwrap();
    assert!(net.join("dgt_clust/c1/dgt2/.dgt/keys/default.priv").exists(), "`exec` needs a default key");
    let first_key = read(&key);
    let first_network = read(&network);
    assert!(fill().contains("nothing to do"));
    assert_eq!((read(&key), read(&network)), (first_key.clone(), first_network));
    std::fs::remove_file(&network).unwrap();
    fill();
    assert_eq!(read(&key), first_key);
    assert_eq!(read(&net.join("dgt_clust/c1/dgt2/etc/network.toml")), read(&network));
}

#[test]
fn commands_report_a_missing_network() {
    let home = Home::new();
    let user = home.user();
    for command in ["up", "down", "status"] {
        let refusal = user.fails(&format!("dgt testnet {command} nowhere"));
        assert_says_all(&refusal, &["network.toml", "testnet create"]);
    }
    user.ok("dgt testnet create --nodes 2 --out net");
    user.refused("dgt testnet up net --only c2-1", "c2-1 is not in the network");
    assert_says(&user.run("dgt testnet up net --only dgt1").failed(2), "for example c1-2");
}

/// The processes that `dgt testnet up` started. They are killed on drop, even if the test fails.
struct Detached {
    user: User,
}

impl Detached {
    fn of(network: &Testnet) -> Self {
        Self { user: network.user() }
    }

    /// As on a Mac, neither the commands nor the nodes have a `/proc`.
    fn without_proc(network: &Testnet) -> Self {
        tests::tools::require_root();
        let wrapper = ["unshare", "--mount", "sh", "-c", r#"mount -t tmpfs none /proc && exec "$@""#, "-"];
        Self { user: network.user().under(wrapper.map(Into::into).into()) }
    }

    fn run(&self, arguments: &str) -> Ran {
        self.user.run(&format!("dgt testnet {arguments} ~/net"))
    }

    fn rows(&self, arguments: &str) -> Vec<Value> {
        serde_json::from_str(&self.run(&format!("{arguments} -F json")).ok()).unwrap()
    }

    fn column(&self, arguments: &str, key: &str) -> Vec<String> {
        self.rows(arguments).iter().map(|row| row[key].as_str().unwrap().to_owned()).collect()
    }
}

impl Drop for Detached {
    fn drop(&mut self) {
        self.run("down --timeout 0");
    }
}

#[test]
#[ignore = "slow"]
fn up_down_and_status_manage_the_processes() {
    check_up_down_and_status(Detached::of);
}

#[test]
#[ignore = "needs root"]
fn a_test_network_needs_no_proc() {
    check_up_down_and_status(Detached::without_proc);
    check_stale_lock_file(Detached::without_proc);

    // The nodes run in their own folders, and their SQL workers without a PATH.
    for program in ["dgt", "./link"] {
        let network = Testnet::create(1, 1);
        let detached = Detached::without_proc(&network);
        detached.user.ok(&format!(r#"ln -s "$(command -v dgt)" link; {program} testnet up net"#));
        let user = detached.user.clone().with("DGT_HOME", network.home(0).path());
        user.follow(&format!("$ cd net\n{}", Page::read("README.md").block("example")));
        assert_eq!(detached.column("down", "state"), ["stopped"]);
    }
}

fn check_up_down_and_status(detach: fn(&Testnet) -> Detached) {
    let network = Testnet::create(1, 4);
    let detached = detach(&network);
    assert_eq!(detached.column("status", "state"), ["down"; 4]);
    assert_eq!(detached.column("up", "state"), ["started"; 4]);
    let started = detached.column("status", "pid");
    for row in detached.rows("status") {
        let role = row["role"].as_str().unwrap();
        let heard = row["heard"].as_str().unwrap();
        assert!(["leader", "validator"].contains(&role) && heard.ends_with("/3"), "{row}");
        assert_eq!(row["state"], "up", "{row}");
    }
    // `up` leaves running nodes alone and starts a new process for the stopped node.
    assert_eq!(detached.column("down --only c1-2", "state"), ["stopped"]);
    assert_eq!(detached.column("status", "state"), ["up", "down", "up", "up"]);
    assert_eq!(detached.column("up", "state"), ["was up", "started", "was up", "was up"]);
    let again = detached.column("status", "pid");
    let kept: Vec<bool> = started.iter().zip(&again).map(|(old, new)| old == new).collect();
    assert_eq!(kept, [true, false, true, true]);
    let log = std::fs::read_to_string(network.home(1).path().join("logs/dgt.log")).unwrap();
    assert_eq!(log.matches("Ctrl-C stops the node.").count(), 2, "both starts must be logged: {log}");

    // A process that does not react to SIGTERM is killed, with a warning.
    let paused = Pid::from_raw(again[0].parse().unwrap()).unwrap();
    kill_process(paused, Signal::STOP).unwrap();
    let ran = detached.run("down --only c1-1 --timeout 1");
    assert!(ran.stderr.contains("killing process"), "{ran:?}");
    assert_says(&ran.ok(), "killed");
    assert_eq!(detached.column("down", "state"), ["was down", "stopped", "stopped", "stopped"]);
    assert_eq!(detached.column("down", "state"), ["was down"; 4]);
}

#[test]
fn a_foreign_process_in_a_stale_lock_file_is_not_killed() {
    check_stale_lock_file(Detached::of);
}

fn check_stale_lock_file(detach: fn(&Testnet) -> Detached) {
    let network = Testnet::create(1, 1);
    let detached = detach(&network);
    let mut stranger = std::process::Command::new("sleep").arg("600").spawn().unwrap();
    let lock = network.home(0).path().join("keys/vote.lock");
    std::fs::write(&lock, format!("{}\n", stranger.id())).unwrap();
    assert_eq!(detached.column("status", "state"), ["down"]);
    assert_eq!(detached.column("down", "state"), ["was down"]);
    let pid = Pid::from_child(&stranger);
    let lives = test_kill_process(pid).is_ok() && stranger.try_wait().unwrap().is_none();
    stranger.kill().unwrap();
    stranger.wait().unwrap();
    assert!(lives, "an unrelated process was killed");

    // Only `status` is asked: if this failed, `down` would signal all processes, or the machine's first.
    let held = std::fs::File::open(&lock).unwrap();
    held.lock().unwrap();
    for number in ["-1", "0", "1"] {
        std::fs::write(&lock, number).unwrap();
        let status = detached.run("status");
        std::fs::write(&lock, "").unwrap();
        assert_says(&status.ok(), "down");
    }
}

#[test]
fn up_shows_why_a_node_does_not_start() {
    let network = Testnet::create(1, 1);
    let detached = Detached::of(&network);
    let settings = network.home(0).path().join("etc/network.toml");
    std::fs::write(&settings, "name = 1\n").unwrap();
    let refusal = detached.run("up").failed(1);
    assert_says_all(&refusal, &["c1-1: the process ended", "dgt.log", "etc/network.toml"]);
}

#[test]
fn up_names_the_process_on_a_port_in_use_and_starts_no_node() {
    let network = Testnet::create(1, 2);
    let detached = Detached::of(&network);
    let settings = std::fs::read_to_string(network.home(1).path().join("etc/dgt.toml")).unwrap();
    let wanted: Vec<&str> = settings.lines().filter_map(|line| line.strip_prefix("address = ")).collect();
    assert_eq!(wanted.len(), 3);
    for address in wanted {
        let address = address.trim_matches('"');
        let taken = std::net::TcpListener::bind(address).unwrap();
        let refusal = detached.run("up").failed(1);
        let words = format!("c1-2 needs {address}, which is in use by process {} (", std::process::id());
        assert_says_all(&refusal, &["no node was started", &words]);
        assert_eq!(detached.column("status", "state"), ["down"; 2]);
        drop(taken);
    }
    assert_eq!(detached.column("up", "state"), ["started"; 2]);
}
