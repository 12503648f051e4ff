//! Tests `dgt doctor`. Each test creates a misconfiguration and expects `dgt doctor` to report it and suggest a fix. If
//! the fix is a command, the test runs it and expects no further findings.

use std::ffi::OsString;
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tests::aged::{Age, AgedNetwork};
use tests::binary::{self, Ran, run};
use tests::faults::mount::Mount;
use tests::governance::{governed_under, keygen};
use tests::lmdb::{FILES, MERKLE};
use tests::node::{Home, Start, copy_files};
use tests::sites::network_id;
use tests::stopped;
use tests::testnet::Testnet;
use tests::tools;
use tests::tools::at_another_time;
use tests::user::{assert_says, assert_says_all};
use tests::wait::wait;

/// Arguments that let the system choose free ports, because other tests run nodes on the default ports.
const ANY_PORTS: &str = "--api 127.0.0.1:0 --admin 127.0.0.1:0";

/// The exit code and findings of one `dgt doctor` run.
struct Found {
    code: i32,
    findings: Vec<Finding>,
}

#[derive(Debug)]
struct Finding {
    check: String,
    severity: String,
    what: String,
    fix: String,
}

impl Found {
    fn read(ran: &Ran) -> Self {
        let report: Value =
            serde_json::from_str(&ran.stdout).unwrap_or_else(|error| panic!("{error}: {ran:?}"));
        let text = |value: &Value| value.as_str().unwrap().to_owned();
        let checks = report["checks"].as_array().unwrap();
        let findings = checks.iter().flat_map(|check| {
            check["findings"].as_array().unwrap().iter().map(|finding| Finding {
                check: text(&check["check"]),
                severity: text(&finding["severity"]),
                what: text(&finding["what"]),
                fix: text(&finding["mend"]),
            })
        });
        let found = Self { code: ran.code.unwrap(), findings: findings.collect() };
        let errors = found.findings.iter().filter(|finding| finding.severity == "error").count();
        assert_eq!(report["errors"], errors);
        assert_eq!(found.code, i32::from(errors > 0), "{:?}", found.findings);
        found
    }

    /// Expects exactly one finding. Findings of the `limits` check are ignored, because they depend on the test
    /// machine.
    fn only(&self, check: &str, severity: &str, what: &[&str]) -> &Finding {
        let findings: Vec<_> = self.findings.iter().filter(|finding| finding.check != "limits").collect();
        assert_eq!(findings.len(), 1, "{findings:?}");
        self.one(check, severity, what)
    }

    fn one(&self, check: &str, severity: &str, what: &[&str]) -> &Finding {
        let is_it = |finding: &&Finding| {
            finding.check == check
                && finding.severity == severity
                && what.iter().all(|words| finding.what.contains(words))
        };
        let found = self.findings.iter().find(is_it);
        found.unwrap_or_else(|| panic!("no {severity} of {check} with {what:?} in {:?}", self.findings))
    }

    fn assert_no_findings(&self) {
        let findings: Vec<_> = self.findings.iter().filter(|finding| finding.check != "limits").collect();
        assert!(findings.is_empty(), "{findings:?}");
        assert_eq!(self.code, 0);
    }
}

/// Runs `dgt doctor` on a node's folder.
fn doctor(home: &Home, arguments: &str) -> Found {
    Found::read(&home.on_folder(&format!("doctor -F json {arguments}")))
}

/// Runs `dgt doctor` on a stopped node, with [`ANY_PORTS`] to avoid findings about ports that are in use.
fn examine(home: &Home) -> Found {
    doctor(home, ANY_PORTS)
}

/// Like [`examine`], for a command line that begins with `program`.
fn examine_by(home: &Home, program: &str) -> Found {
    Found::read(&home.user().run(&format!("{program} doctor -F json --home ~/c1/dgt1 {ANY_PORTS}")))
}

/// Runs the command that a finding suggests as its fix, ignoring any remark after the semicolon.
fn fix(finding: &Finding) {
    Home::new().user().ok(finding.fix.split(';').next().unwrap());
}

fn set_mode(path: &Path, mode: u32) {
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(mode)).unwrap();
}

#[test]
fn a_healthy_node_has_no_findings_before_its_first_start_running_or_stopped() {
    let home = Home::new();
    examine(&home).only("folder", "error", &["does not exist"]);
    home.on_folder("init").ok();
    examine(&home).assert_no_findings();
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    doctor(&home, &format!("--api {address}")).one("ports", "error", &["another program listens"]);
    let node = home.start();
    let api = node.client().url().strip_prefix("http://").unwrap().to_owned();
    doctor(&home, &format!("--api {api}")).assert_no_findings();
    // Give `dgt doctor` a port that the node is not listening on. The doctor finds the node's process but gets no
    // response.
    let unused = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = unused.local_addr().unwrap().to_string();
    drop(unused);
    doctor(&home, &format!("--api {port}")).only("node", "error", &["does not respond"]);
    node.stop();
    examine(&home).assert_no_findings();

    let printed = home.on_folder(&format!("doctor {ANY_PORTS}")).ok();
    assert_says_all(&printed, &["ok       keys", "\nerrors: 0, warnings: "]);
}

#[test]
fn settings_of_sawtooth_that_have_no_effect_are_reported() {
    let home = Home::new();
    let node = home.start();
    let url = node.client().url();
    let propose = |setting: &str| node.user().ok(&format!("dgt proposal create {setting} --home c1/dgt1"));
    let api = url.replace("http://", "--api ");
    for key in ["sawtooth.validator.batch_injectors", "sawtooth.validator.block_validation_rules"] {
        propose(&format!("{key}=other --force"));
        let found = doctor(&home, &api);
        let finding = found.only("families", "warning", &[key, "has no effect"]);
        assert!(finding.fix.contains(&format!("`dgt proposal create {key}=`")), "{finding:?}");
        propose(&format!("{key}="));
    }
    doctor(&home, &api).assert_no_findings();
}

#[test]
fn a_routing_that_an_earlier_protocol_did_not_check_is_reported() {
    let home = Home::new();
    let admin = keygen(&home, "admin", "secp256k1");
    let node = governed_under("2", &home, &[&admin], "1");
    let url = node.client().url();
    let propose = |setting: &str| {
        let ran = node.user().run(&format!("dgt proposal create {setting} --key keys/admin.priv"));
        assert_eq!(ran.code, Some(0), "{ran:?}");
        ran.stderr
    };
    let is_reported = || {
        let found = doctor(&home, &url.replace("http://", "--api "));
        found.findings.iter().any(|it| it.fix.contains("dgt proposal create dgt.consensus.routing="))
    };
    assert!(propose("dgt.consensus.routing=relay --force").contains("until the members vote for protocol 3"));
    assert!(!is_reported());
    propose("dgt.consensus.routing=Direct --force");
    propose("dgt.protocol=3");
    assert!(is_reported());
    propose("dgt.consensus.routing=direct");
    assert!(!is_reported());
}

#[test]
fn a_closed_network_needs_a_readable_budget() {
    let network = Testnet::start_closed();
    let found = |arguments| doctor(network.home(0), arguments);
    let without = found("--strict");
    without.one("budgets", "warning", &["has no budget"]);
    assert_eq!(without.code, 0);
    let propose = |value: &str| {
        let setting = format!("'dgt.budget={value}'");
        network
            .user()
            .ok(&format!("dgt proposal create {setting} --force --key net/keys/admin.priv --wait 60"));
    };
    propose("plenty");
    found("").one("budgets", "warning", &["dgt.budget has no effect"]);
    propose("10GB/day 1GB");
    assert!(found("").findings.iter().all(|finding| finding.check != "budgets"));
}

#[test]
#[ignore = "slow"]
fn a_flood_is_found_within_its_first_minute() {
    let home = Home::new();
    let node = home.start();
    (0..12).for_each(|number| node.client().commit(&tests::pairs::filling(&format!("flood{number}"))));
    doctor(&home, "").one("budgets", "warning", &["(shared) is heavy"]);
}

#[test]
fn an_unfinished_restore_is_an_error() {
    let network = Testnet::create(1, 4);
    let home = network.home(0);
    home.on_folder("backup restore no-such-set").failed(1);
    examine(home).one("restore", "error", &["the restore of a backup did not finish"]);
    assert_says(&home.refusal(), "the restore of a backup did not finish");
}

#[test]
fn a_component_port_beside_a_login_is_reported() {
    let home = Home::new();
    home.on_folder("init").ok();
    let found = |login| {
        doctor(&home, &format!("{ANY_PORTS} --set component.address=127.0.0.1:0 --set api.login={login}"))
    };
    found(true).one("settings", "warning", &["api.login does not guard component.address"]);
    found(false).assert_no_findings();
}

#[test]
#[ignore = "slow"]
fn problems_with_keys_and_owners_are_found() {
    let (home, _) = stopped::node();
    let keys = home.path().join("keys");
    for name in ["vote.priv", "net.priv", "admin.priv"] {
        set_mode(&keys.join(name), 0o644);
        let found = examine(&home);
        fix(found.only("keys", "error", &[name, "mode 0644"]));
        examine(&home).assert_no_findings();
    }
    set_mode(&keys, 0o775);
    fix(examine(&home).only("keys", "error", &["mode 0775"]));
    examine(&home).assert_no_findings();
    set_mode(&home.data(), 0o757);
    fix(examine(&home).only("folder", "error", &["all users can write"]));
    examine(&home).assert_no_findings();

    let vote = keys.join("vote.pub");
    let net = keys.join("net.pub");
    let public = std::fs::read(&vote).unwrap();
    std::fs::copy(&net, &vote).unwrap();
    examine(&home).only("keys", "error", &["vote.pub is not the public key of"]);
    std::fs::write(&vote, public).unwrap();
    let secret = keys.join("vote.priv");
    let away = home.scratch("vote.priv");
    std::fs::rename(&secret, &away).unwrap();
    assert!(examine(&home).only("keys", "error", &["vote.priv"]).fix.contains("copy of the keys"));
    std::fs::write(&secret, "not a key").unwrap();
    set_mode(&secret, 0o600);
    examine(&home).only("keys", "error", &["64 hex characters"]);
    std::fs::rename(&away, &secret).unwrap();
    examine(&home).assert_no_findings();
}

#[test]
#[ignore = "needs root"]
fn files_of_another_user_are_found() {
    tools::require_root();
    let (home, _) = stopped::node();
    let keys = home.path().join("keys");
    chown(home.file(MERKLE), Some(12_345), None).unwrap();
    fix(examine(&home).only("folder", "error", &[MERKLE, "another user"]));
    // Simulate a setup in which `data` and `keys` are mount points owned by the node's user, while root owns their
    // parent folder, with the other folders as an operator would create them.
    for folder in ["backup", "logs"] {
        set_mode(&home.path().join(folder), 0o755);
    }
    let entries = [&home.data(), &home.file("usage"), &keys].map(|folder| std::fs::read_dir(folder).unwrap());
    let mut mounted: Vec<PathBuf> =
        entries.into_iter().flatten().map(|entry| entry.unwrap().path()).collect();
    mounted.extend([home.data(), keys.clone()]);
    mounted.iter().for_each(|path| chown(path, Some(12_345), Some(12_345)).unwrap());
    std::fs::create_dir(home.file("lost+found")).unwrap();
    set_mode(&home.file("lost+found"), 0o700);
    examine(&home).assert_no_findings();
}

#[test]
fn problems_with_settings_and_ports_are_found() {
    let (home, _) = stopped::node();
    let settings = home.path().join("etc/dgt.toml");
    std::fs::write(&settings, "[api]\nadress = \"127.0.0.1:1\"\n").unwrap();
    examine(&home).only("settings", "error", &["api.adress", "did you mean api.address?"]);
    std::fs::write(&settings, "[api]\ntls_key = \"key.pem\"\n").unwrap();
    examine(&home).only("settings", "error", &["must be set together"]);
    std::fs::remove_file(&settings).unwrap();
    examine_by(&home, "DGT_API_ADRESS=x dgt").only("settings", "error", &["DGT_API_ADRESS"]);

    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    let found = doctor(&home, &format!("--api {address} --admin 127.0.0.1:0"));
    let finding = found.only("ports", "error", &["api.address", "another program listens", &address]);
    assert!(finding.fix.contains(&format!("sport = :{}", taken.local_addr().unwrap().port())), "{finding:?}");
    drop(taken);
    doctor(&home, &format!("--api {address} --admin 127.0.0.1:0")).assert_no_findings();
    doctor(&home, &format!("--api {address} --admin {address}")).only("ports", "error", &["are both"]);
    let foreign = "--api 203.0.113.1:8108 --admin 127.0.0.1:0";
    let found = doctor(&home, foreign);
    found.one("ports", "error", &["not an address of this machine"]);
    found.one("settings", "error", &["api.login is not set"]);
    let open = "--api 127.0.0.1:0 --admin 0.0.0.0:0";
    doctor(&home, open).assert_no_findings();
    home.on_folder("operator add monitor --role view").ok();
    doctor(&home, open).only("ports", "warning", &["operators on other machines are refused"]);
    let with_component = |address| doctor(&home, &format!("{ANY_PORTS} --component '{address}'"));
    with_component("tcp://127.0.0.1:0").assert_no_findings();
    with_component("tcp://*:0").only("settings", "error", &["component port has no login"]);

    let found = examine_by(&home, "ulimit -n 256; dgt");
    assert_eq!(found.findings.len(), 1, "{:?}", found.findings);
    assert!(found.one("limits", "warning", &["limit on open files is 256"]).fix.contains("LimitNOFILE="));
}

#[test]
fn missing_damaged_and_foreign_files_are_found() {
    let ((home, _), (other, _)) = (stopped::node(), stopped::node());
    let own_file = home.path().join("etc/network.toml");
    let foreign_file = other.path().join("etc/network.toml");
    let kept = home.scratch("kept.toml");
    std::fs::copy(&own_file, &kept).unwrap();
    std::fs::copy(&foreign_file, &own_file).unwrap();
    let found = examine(&home);
    found.one("network", "error", &["the vote key", "is not in the network file"]);
    assert!(found.one("files", "error", &["belongs to network"]).fix.contains("another network"));
    std::fs::write(&own_file, "no network").unwrap();
    examine(&home).only("network", "error", &["network.toml"]);
    std::fs::copy(&kept, &own_file).unwrap();
    examine(&home).assert_no_findings();

    let saved: PathBuf = home.scratch("saved");
    copy_files(&home.data(), &saved);
    copy_files(&other.data(), &home.data());
    examine(&home).only("files", "error", &["belongs to network"]);
    copy_files(&saved, &home.data());
    for name in FILES {
        std::fs::remove_file(home.file(name)).unwrap();
        let found = examine(&home);
        let finding = found.only("files", "error", &[name, "is missing"]);
        assert_eq!(finding.what.contains("--rebuild"), name.starts_with("merkle") || name.starts_with("txn"));
        std::fs::copy(saved.join(name), home.file(name)).unwrap();
    }
    std::fs::write(home.file(MERKLE), vec![7; 1 << 16]).unwrap();
    examine(&home).only("files", "error", &[MERKLE]);
    std::fs::copy(saved.join(MERKLE), home.file(MERKLE)).unwrap();
    examine(&home).assert_no_findings();

    let other_block = "ab".repeat(64);
    let checkpoint = format!("network.checkpoint=1:{other_block}");
    let found = doctor(&home, &format!("{ANY_PORTS} --set {checkpoint}"));
    found.only("files", "error", &["network.checkpoint names"]);
    let network = std::fs::read_to_string(&own_file).unwrap();
    std::fs::write(&own_file, format!("{network}\n[[rollback]]\nheight = 1\nblock = \"{other_block}\"\n"))
        .unwrap();
    examine(&home).one("files", "error", &["dgt rollback --to-height 1"]);
    std::fs::write(&own_file, network).unwrap();
    std::fs::remove_dir_all(home.data()).unwrap();
    examine(&home).assert_no_findings();
}

#[test]
#[ignore = "needs root"]
fn low_disk_space_is_found() {
    let (home, _) = stopped::node();
    let found = doctor(&home, &format!("{ANY_PORTS} --free-gib 1000000"));
    found.only("disk", "warning", &["MiB left on its disk"]);
    examine(&home).assert_no_findings();

    let empty = Home::new();
    empty.on_folder("init").ok();
    let disk = Mount::over(&empty.data(), &["-t", "tmpfs", "-o", "size=16m,mode=755", "dgt-test"]);
    let found = examine(&empty);
    drop(disk);
    found.one("disk", "error", &["the node stops voting below 32 MiB"]);
    found.one("disk", "warning", &["tmpfs"]);
    examine(&empty).assert_no_findings();
}

#[test]
#[ignore = "needs faketime"]
fn a_clock_before_the_genesis_time_is_found() {
    let home = Home::new();
    Start::under(&home, &at_another_time("+1d")).serve().stop();
    let found = examine(&home);
    let finding =
        found.one("clock", "error", &["this machine's clock reads", "but the network was created at"]);
    assert!(finding.fix.contains("NTP"), "{finding:?}");
    found.one("files", "warning", &["ahead of the clock"]);
}

#[test]
#[ignore = "needs faketime"]
fn problems_with_peers_and_their_clocks_are_found() {
    let mut network = Testnet::create(1, 4);
    let at = |network: &Testnet, arguments: &str| doctor(network.home(0), arguments);
    let found = at(&network, "");
    for peer in ["c1-2", "c1-3", "c1-4"] {
        found.one("peers", "warning", &[&format!("cannot reach {peer}")]);
    }
    // The missing quorum is only a warning, because the peers may not have been started yet.
    found.one("peers", "warning", &["no block can become final", "c1: 1 of 4 heard, 3 must vote"]);

    // Run the last node with its clock 10 s ahead.
    network.run_under(3, at_another_time("+10s"));
    (1..4).for_each(|index| network.start_node(index));
    at(&network, "").assert_no_findings();
    let url = |network: &Testnet, index: usize| network.client(index).url().to_owned();
    at(&network, &format!("--other {}", url(&network, 1))).assert_no_findings();
    let other = url(&network, 3);
    at(&network, &format!("--other {other}")).only(
        "other",
        "error",
        &["compared with this machine's clock", " s ahead"],
    );
    let nobody = "--set network.peers=c1-2=127.0.0.1:1,c1-3=no.such.host.invalid:1,c1-4=127.0.0.1:1";
    let found = at(&network, nobody);
    found.one("peers", "warning", &["c1-2", "refused"]);
    found.one("peers", "warning", &["c1-3", "host name cannot be resolved"]);
    at(&network, "--set network.peers=c1-2=127.0.0.1:1").one(
        "network",
        "error",
        &["network.peers has no address for c1-3, c1-4"],
    );
    at(&network, "--set network.peers=c9-9=127.0.0.1:1").one("network", "error", &["c9-9"]);
    let far = "network.peers=c1-2=no.such.host.invalid:1,c1-3=127.0.0.1:1,c1-4=127.0.0.1:1";
    at(&network, &format!("--set {far}")).one("network", "warning", &["only this machine can reach"]);

    let stranger = Home::new();
    let lone = stranger.start();
    at(&network, &format!("--other {}", lone.client().url())).only("other", "error", &["belongs to network"]);
    lone.stop();
    foreign_key(&network);
    running(&mut network);
    // Stop node 3 separately, because `stop_all` signals each node twice. Node 3 runs under `faketime` and is not a
    // child of this process, so its PID may no longer exist when the second signal is sent.
    network.stop(3);
    network.stop_all();
    at(&network, "").one("peers", "error", &["no block can become final", "c1: 1 of 4 heard, 3 must vote"]);
}

/// Replaces node 0's net key with node 1's, checks the finding, and restores the original key.
fn foreign_key(network: &Testnet) {
    let key = |index: usize, name: &str| network.home(index).path().join("keys").join(name);
    let pair = ["net.priv", "net.pub"];
    let swap = |from: usize, to: &dyn Fn(&str) -> PathBuf| {
        pair.iter().for_each(|name| _ = std::fs::copy(key(from, name), to(name)).unwrap());
    };
    let kept = network.path().join("kept");
    std::fs::create_dir(&kept).unwrap();
    swap(0, &|name| kept.join(name));
    swap(1, &|name| key(0, name));
    doctor(network.home(0), "").only("network", "error", &["the network file lists for c1-1"]);
    pair.iter().for_each(|name| _ = std::fs::copy(kept.join(name), key(0, name)).unwrap());
}

/// Checks the findings that need a running node: peer clock offsets, failed links and loss of quorum.
fn running(network: &mut Testnet) {
    network.start_node(0);
    network.wait_node_ready(0);
    let wait = |network: &Testnet, what: &str, is_so: fn(&Found) -> bool| {
        wait(what, || {
            let found = doctor(network.home(0), "");
            if is_so(&found) { Ok(found) } else { Err(format!("{:?}", found.findings)) }
        })
    };
    let off = |found: &Found| found.code == 0 && found.findings.iter().any(|it| it.what.contains("c1-4 is "));
    wait(network, "c1-4's clock offset is reported and all links are up", off).only(
        "node",
        "warning",
        &["differ from this node's clock"],
    );
    network.stop(1);
    network.stop(2);
    let found = wait(network, "both peers have been dialled in vain", |found| {
        found.findings.iter().filter(|finding| finding.what.contains("no node responds")).count() == 2
    });
    found.one("node", "error", &["2 of 4 validators are heard, but 3 must vote"]);
    found.one("node", "warning", &["no link to c1-2", "no node responds"]);
}

fn copy_of(home: &Home, name: &str) -> Home {
    let copy = Home::within(&tests::node::folder(), name);
    run(Command::new("cp").args(["-r", "--sparse=always"]).arg(home.path()).arg(copy.path())).ok();
    copy
}

#[test]
fn every_reason_for_a_refused_start_is_found() {
    type Spoil = fn(&Home);
    let cases: [(&str, Spoil); 11] = [
        ("no private vote key", |home| std::fs::remove_file(home.path().join("keys/vote.priv")).unwrap()),
        ("no keys", |home| std::fs::remove_dir_all(home.path().join("keys")).unwrap()),
        ("a mismatched public key", |home| {
            std::fs::copy(home.path().join("keys/net.pub"), home.path().join("keys/vote.pub"))
                .map(drop)
                .unwrap();
        }),
        ("swapped keys", |home| {
            let key = |name: &str| home.path().join("keys").join(name);
            for (from, to) in [("vote", "kept"), ("net", "vote"), ("kept", "net")] {
                for half in ["priv", "pub"] {
                    std::fs::rename(key(&format!("{from}.{half}")), key(&format!("{to}.{half}"))).unwrap();
                }
            }
        }),
        ("no network file", |home| std::fs::remove_file(home.path().join("etc/network.toml")).unwrap()),
        ("a truncated network file", |home| {
            let path = home.path().join("etc/network.toml");
            let text = std::fs::read_to_string(&path).unwrap();
            std::fs::write(path, &text[..text.len() / 2]).unwrap();
        }),
        ("a dangling symlink", |home| {
            let path = home.path().join("etc/network.toml");
            std::fs::remove_file(&path).unwrap();
            std::os::unix::fs::symlink("/not/mounted", path).unwrap();
        }),
        ("an invalid vote generation", |home| {
            std::fs::write(home.path().join("keys/vote-generation"), "nonsense").unwrap();
        }),
        ("a file instead of a folder", |home| {
            std::fs::remove_dir_all(home.data()).unwrap();
            std::fs::write(home.data(), "").unwrap();
        }),
        ("a folder instead of a file", |home| {
            std::fs::remove_file(home.file(MERKLE)).unwrap();
            std::fs::create_dir(home.file(MERKLE)).unwrap();
        }),
        ("a halted node", |home| {
            let id = network_id(&home.user().ok("dgt genesis show node/etc/network.toml"));
            let proof = serde_json::json!({"network_id": id, "time": "t", "reason": "r", "certificates": []});
            std::fs::write(home.path().join("keys/halted.json"), proof.to_string()).unwrap();
        }),
    ];
    let (whole, _) = stopped::node();
    for (name, spoil) in cases {
        let home = copy_of(&whole, "node");
        spoil(&home);
        let refusal = home.refusal();
        let found = examine(&home);
        let errors: Vec<_> = found.findings.iter().filter(|finding| finding.severity == "error").collect();
        assert!(
            !errors.is_empty(),
            "{name}: startup failed with {refusal:?}, but `dgt doctor` found {:?}",
            found.findings
        );
        assert!(
            errors.iter().any(|error| refusal.contains(&error.what)),
            "{name}: the startup error {refusal:?} matches none of the findings {errors:?}"
        );
    }
    examine_by(&whole, "ulimit -n 16; dgt").one("limits", "error", &["limit on open files is 16"]);
}

#[test]
#[ignore = "needs root"]
fn another_user_learns_who_owns_the_folder() {
    tools::require_root();
    let (home, _) = stopped::node();
    // The other user must be able to reach the node's folder and the program.
    home.path().ancestors().skip(1).take(2).for_each(|folder| set_mode(folder, 0o755));
    binary::copy_to(&home.scratch("dgt"));
    let doctor = |wrapper| {
        examine_by(&home, &format!("setpriv --reuid=65534 --regid=65534 --clear-groups {wrapper} ./dgt"))
    };
    let found = doctor("");
    let key = found.one("keys", "error", &["vote.priv", "Permission denied"]);
    assert!(
        key.fix.contains("run this command as user 0") && !key.fix.contains("copy of the keys"),
        "{key:?}"
    );
    // Run as another user, since the thread limit does not apply to root.
    doctor("prlimit --nproc=5").one("limits", "error", &["threads can be started"]);
}

#[test]
#[ignore = "needs fuse-overlayfs and root"]
fn a_file_system_that_may_be_remote_is_found() {
    tools::require_root();
    tools::require("fuse-overlayfs");
    let home = Home::new();
    home.on_folder("init").ok();
    home.user().ok("mkdir lower upper work
         fuse-overlayfs -o lowerdir=$PWD/lower,upperdir=$PWD/upper,workdir=$PWD/work c1/dgt1/data");
    let found = std::panic::catch_unwind(|| (home.start().stop(), examine(&home)));
    home.user().ok("umount --lazy c1/dgt1/data");
    let (log, found) = found.unwrap();
    assert!(!log.contains("FUSE"), "{log}");
    found.only("disk", "warning", &["FUSE"]);
}

#[test]
#[ignore = "needs strace"]
fn data_on_a_network_file_system_needs_a_setting() {
    // Each file system then has the magic number of NFS.
    const ON_NFS: &str =
        "strace -f -o /dev/null -e trace=statfs -e inject=statfs:poke_exit=@arg2=6969000000000000";
    tools::require("strace");
    let home = Home::new();
    let wrapper: Vec<OsString> = ON_NFS.split(' ').map(OsString::from).collect();
    let words = ["is on a network file system (NFS)", "DGT_STORE_NETWORK_FILE_SYSTEM"];
    assert_says_all(&Start::under(&home, &wrapper).refusal(), &words);
    assert!(!home.path().exists());

    home.start().stop();
    let found = examine_by(&home, &format!("{ON_NFS} dgt"));
    let about_nfs: Vec<_> = found.findings.iter().filter(|finding| finding.what.contains("NFS")).collect();
    let [finding] = about_nfs[..] else { panic!("{:?}", found.findings) };
    assert_eq!(finding.severity, "error");
    assert_says(&finding.fix, "store.network_file_system");

    let log = Start::under(&home, &wrapper).set(&["store.network_file_system=true"]).serve().stop();
    assert!(!log.contains("NFS"), "{log}");
    examine_by(&home, &format!("DGT_STORE_NETWORK_FILE_SYSTEM=true {ON_NFS} dgt")).one(
        "disk",
        "warning",
        &["NFS"],
    );
}

#[test]
fn an_unsupported_protocol_is_found() {
    let home = Home::new();
    let node = home.start();
    // Ignore the results: the node exits before the next block, possibly before it has responded to these commands.
    node.user().run("dgt proposal create dgt.protocol=9 --force --key c1/dgt1/keys/admin.priv");
    node.user().run("dgt bgt set alice 1 --wait 1");
    assert_says(&node.await_end().failed(1), "dgt.protocol is 9");
    examine(&home).only("files", "error", &["dgt.protocol is 9"]);
    assert_says(&home.refusal(), "dgt.protocol is 9");
}

#[test]
fn a_restored_backup_is_reported_before_the_next_start() {
    let home = Home::new();
    let change = |verb: &str| {
        let node = home.start();
        node.user().ok(&format!("dgt bgt {verb} alice 1"));
        node.stop();
    };
    change("set");
    home.on_folder("backup create set").ok();
    change("inc");
    let cause = "as the only validator";
    assert_says(&home.on_folder("backup restore --replace set").ok(), cause);
    assert!(examine(&home).only("files", "warning", &["next start"]).fix.contains(cause));
    let not_voting = home.start();
    assert!(not_voting.greeting().iter().any(|line| line.contains(cause)), "{:?}", not_voting.greeting());
    not_voting.stop();
    let node = Start::new(&home).arg("--trust-vote-store").serve();
    node.user().ok("dgt bgt inc alice 1");
    node.stop();
    examine(&home).assert_no_findings();
}

#[test]
fn a_state_that_is_far_behind_the_blocks_is_reported() {
    let home = Home::new();
    home.start().stop();
    let state = home.file("merkle-01.lmdb");
    let early = std::fs::read(&state).unwrap();
    let node = home.start();
    (0..70).for_each(|number| node.client().commit(&tests::load::batch(&format!("block {number}"))));
    node.stop();
    std::fs::write(&state, early).unwrap();
    examine(&home).one("files", "warning", &["the state is 70 blocks behind"]);
    home.start().stop();
    examine(&home).assert_no_findings();
}

#[test]
fn the_step_after_an_interrupted_switch_to_a_saved_state_is_to_repeat_it() {
    let home = tests::node::Home::new();
    home.on_folder("init").ok();
    std::fs::write(home.path().join("keys/unfinished-switch"), "first\n").unwrap();
    std::fs::remove_file(home.path().join("keys/vote.priv")).unwrap();
    let report = home.on_folder("doctor").stdout;
    let next = report.lines().find(|line| line.starts_with("next "));
    assert!(next.is_some_and(|next| next.contains("dgt testnet restore DIR first")), "{report}");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs root"]
    fn the_growth_and_the_kept_states_are_told_as_times() {
        let scratch = Home::new();
        let network =
            AgedNetwork::at(&scratch.scratch("aged"), Age { blocks: 2_000, rows: 100, validators: 1 });
        network.generate(&mut |_| {}).unwrap();
        let home = network.homes().remove(0);
        // At a block each second, this disk lasts for some hours.
        let (data, copy) = (home.data(), scratch.scratch("copy"));
        run(Command::new("cp").arg("-a").arg(&data).arg(&copy)).ok();
        let _disk = Mount::over(&data, &["-t", "tmpfs", "-o", "size=256m,mode=755", "dgt-test"]);
        run(Command::new("cp").arg("-aT").arg(&copy).arg(&data)).ok();
        let full = ["the disk will be full in about", " hours: ", "blocks a second over"];
        let stopped = examine(&home);
        assert_says(&stopped.one("growth", "warning", &full).fix, "docs/operate/sizing.md");
        assert_eq!(stopped.code, 0);

        let node = home.start();
        let key = network.folder().join("keys/admin.priv");
        let proposed =
            node.user().run(&format!("dgt proposal create dgt.state.keep_versions=36000 --key {key:?}"));
        let coverage = [
            "36000 states cover about 1",
            " hours at the recent rate",
            "older histories and past states cannot be read",
        ];
        assert_says_all(&proposed.stderr, &coverage);
        assert_eq!(proposed.ok(), "applied dgt.state.keep_versions = 36000\n");
        doctor(&home, "").one("growth", "warning", &full);
        assert_says_all(&home.on_folder("doctor").ok(), &coverage);
        node.stop();
        assert_says_all(&home.on_folder(&format!("doctor {ANY_PORTS}")).ok(), &coverage);
    }

    #[test]
    #[ignore = "needs root"]
    fn read_only_folders_are_found() {
        let (home, _) = stopped::node();
        for folder in ["keys", "data"] {
            let path = home.path().join(folder);
            let _mount = Mount::read_only(&path, &path);
            let refusal = home.refusal();
            let found = examine(&home);
            assert_says(&refusal, "Read-only file system");
            assert!(
                found.one("folder", "error", &[folder, "Read-only"]).fix.contains("remount the file system")
            );
        }
        examine(&home).assert_no_findings();

        // This is how the sandbox of the systemd unit shows another disk.
        let disk = home.scratch("disk");
        let _mount = Mount::read_only(&disk, &disk);
        let refusal = Start::new(&home).arg(format!("--set=log.audit={}", disk.display())).refusal();
        assert_says(&refusal, "ReadWritePaths=");
        std::fs::remove_dir(home.path().join("backup")).unwrap();
        std::os::unix::fs::symlink(&disk, home.path().join("backup")).unwrap();
        let admin = format!("127.0.0.1:{}", tests::testnet::free_ports(1));
        let _node = Start::new(&home).arg("--admin").arg(&admin).serve();
        assert_says(&home.dgt(["backup", "create", "monday", "--url", &admin]).failed(1), "ReadWritePaths=");
    }

    #[test]
    #[ignore = "needs root"]
    fn mount_points_that_root_lends_to_the_nodes_group_are_accepted() {
        tools::require_root();
        let (home, _) = stopped::node();
        let (root, keys) = (home.path(), home.path().join("keys"));
        home.user().ok("chown -R 12345:12345 c1/dgt1");
        for folder in [&root, &keys] {
            chown(folder, Some(0), None).unwrap();
            set_mode(folder, 0o2775);
        }
        examine(&home).one("keys", "error", &["other users can write"]);
        let bind = |folder: &Path| Mount::over(folder, &["--bind", folder.to_str().unwrap()]);
        let _outer = bind(&root);
        let _inner = bind(&keys);
        examine(&home).assert_no_findings();

        set_mode(&keys, 0o2777);
        examine(&home).one("keys", "error", &["other users can write"]);
        set_mode(&keys, 0o2775);
        chown(&keys, None, Some(54_321)).unwrap();
        let found = examine(&home);
        found.one("keys", "error", &["other users can write"]);
        assert!(found.one("folder", "error", &["another user"]).fix.starts_with("chown -R 12345:12345"));
    }
}
