//! The REST interface and the admin port over TLS, with a self-signed certificate.

use std::path::Path;

use rustix::process::Signal;
use tests::binary::Ran;
use tests::node::{Home, Start};
use tests::testnet::{Testnet, free_ports};
use tests::tls::certificate;
use tests::tools;
use tests::user::{assert_says, assert_says_all};
use tests::wait::{now_ms, until, wait};

fn start(home: &Home, chain: &Path, key: &Path) -> Start {
    Start::new(home).set(&[
        &format!("api.tls_certificate={}", chain.display()),
        &format!("api.tls_key={}", key.display()),
    ])
}

fn curl(home: &Home, words: &str) -> Ran {
    tools::require("curl");
    home.user().run(&format!("curl -sS {words}"))
}

#[test]
#[ignore = "needs curl and openssl"]
fn only_clients_that_trust_the_certificate_connect_over_tls() {
    let home = Home::new();
    let (chain, key) = certificate(&home, "node");
    let node = start(&home, &chain, &key).serve();
    let url = node.client().url().to_owned();
    assert!(url.starts_with("https://"), "{url}");
    for version in ["1.2", "1.3"] {
        let status =
            curl(&home, &format!("--cacert node.pem --tlsv{version} --tls-max {version} {url}/status")).ok();
        assert_says(&status, &format!("\"link\": \"{url}/status\""));
    }
    assert_eq!(
        curl(&home, &format!("{url}/status")).code,
        Some(60),
        "curl must refuse an unknown certificate"
    );
    let plain = curl(&home, &format!("{}/status", url.replace("https", "http")));
    assert_ne!(plain.code, Some(0), "the TLS port served a plain HTTP request: {plain:?}");
    node.stop();
}

#[test]
#[ignore = "needs openssl"]
fn healthcheck_works_over_tls() {
    let mut network = Testnet::create(1, 1);
    let (chain, key) = certificate(network.home(0), "node");
    let set = |name: &str, path: &std::path::Path| format!("--set=api.{name}={}", path.display());
    network.start_with(0, &[&set("tls_certificate", &chain), &set("tls_key", &key)]);
    let home = network.home(0);
    let url = network.client(0).url();
    assert!(url.starts_with("https://"), "{url}");
    // `healthcheck` must work even if `DGT_API_URL` is set. The Docker containers set that variable for other commands.
    assert_eq!(network.user().ok(&format!("dgt healthcheck --home {}", home.path().display())), "ready\n");
    assert_eq!(home.user().with("DGT_HOME", home.path()).ok("dgt healthcheck"), "ready\n");
}

#[test]
#[ignore = "needs openssl"]
fn an_invalid_certificate_is_refused_at_startup() {
    let home = Home::new();
    let (chain, key) = certificate(&home, "node");
    let (_, other_key) = certificate(&home, "other");
    for (chain, key, words) in [
        (&chain, &other_key, "cannot use the key with the certificate"),
        (&key, &key, "no certificate chain"),
        (&chain, &chain, "no private key"),
        (&home.scratch("absent.pem"), &key, "absent.pem"),
    ] {
        assert_says(&start(&home, chain, key).refusal(), words);
    }
    assert_says(&Start::new(&home).arg("--set").arg("api.tls_key=x").refusal(), "must be set together");
}

#[test]
#[ignore = "needs openssl"]
fn commands_and_replicas_use_https_only_with_a_trusted_certificate() {
    let home = Home::new();
    let (chain, key) = certificate(&home, "node");
    let node = start(&home, &chain, &key).serve();
    let url = node.client().url();
    assert_says_all(
        &node.user().run("dgt bgt set alice 1").failed(3),
        &["invalid peer certificate", "SSL_CERT_FILE"],
    );
    node.user().refused(&format!("dgt block list --url {}", url.replace("https", "http")), "DGT_API_URL");
    node.user().ok("SSL_CERT_FILE=node.pem dgt bgt set alice 1");
    let replica_home = Home::new();
    let trusting = ["env".into(), format!("SSL_CERT_FILE={}", chain.display()).into()];
    let replica = Start::under(&replica_home, &trusting).arg("--follow").arg(url);
    let replica = replica.arg("--network").arg(home.path().join("etc/network.toml")).serve();
    until("the replica has copied the block", || replica.client().head(), |head| head.height > 0);

    // The node takes up a certificate that is marked as an authority, as OpenSSL makes it by default.
    home.user().ok(
        "openssl req -x509 -key node.key -subj /CN=dgt-test -addext subjectAltName=IP:127.0.0.1 -out next.pem; \
         mv next.pem node.pem",
    );
    node.user().wait_for("! SSL_CERT_FILE=node.pem dgt block list 2>&1", "basicConstraints=CA:FALSE");
}

#[test]
#[ignore = "needs openssl"]
fn operators_reach_the_admin_port_over_tls() {
    let home = Home::new();
    let (chain, key) = certificate(&home, "admin");
    let address = format!("127.0.0.1:{}", free_ports(1));
    let url = format!("https://{address}");
    let local = home.user().with("DGT_HOME", home.path());
    local.ok("dgt init");
    let settings =
        format!("[admin]\naddress = {address:?}\ntls_certificate = {chain:?}\ntls_key = {key:?}\n");
    std::fs::write(home.path().join("etc/dgt.toml"), settings).unwrap();
    let token = local.ok("dgt operator add root --role admin");
    let _node = home.start();
    let (operator, log) = (home.user().with("DGT_TOKEN", token), format!("dgt log warn --url {url}"));
    operator.refused(&log, "invalid peer certificate");
    assert_eq!(operator.with("SSL_CERT_FILE", &chain).ok(&log), "warn\n");
    assert_eq!(local.ok("dgt healthcheck"), "ready\n", "healthcheck must not need a token or certificate");
}

#[test]
#[ignore = "needs curl and openssl"]
fn replaced_certificates_are_served_without_a_restart_and_bad_ones_are_reported() {
    let home = Home::new();
    let [old, new, _] = ["old", "new", "expired"].map(|version| {
        std::fs::create_dir(home.scratch(version)).unwrap();
        certificate(&home, &format!("{version}/tls"))
    });
    for (version, days) in [("new", 90), ("expired", 0)] {
        let sign_again = format!("openssl x509 -days {days} -in tls.pem -signkey tls.key > next.pem");
        home.user().ok(&format!("cd {version}; {sign_again}; mv next.pem tls.pem"));
    }
    // The files of the REST interface are overwritten. Those of the admin port are behind a link, as in Kubernetes.
    let [chain, key] = ["api.pem", "api.key"].map(|name| home.scratch(name));
    let overwrite = |from: &Path, to: &Path| _ = std::fs::copy(from, to).unwrap();
    let link = |version: &str| {
        std::os::unix::fs::symlink(version, home.scratch("next")).unwrap();
        std::fs::rename(home.scratch("next"), home.scratch("current")).unwrap();
    };
    overwrite(&old.0, &chain);
    overwrite(&old.1, &key);
    link("old");
    let address = format!("127.0.0.1:{}", free_ports(1));
    let admin = format!("https://{address}");
    home.user().ok("dgt init --home=c1/dgt1");
    let settings = format!(
        "[api]\ntls_certificate = 'api.pem'\ntls_key = 'api.key'\n\
         [admin]\naddress = '{address}'\ntls_certificate = 'current/tls.pem'\ntls_key = 'current/tls.key'"
    );
    std::fs::write(home.path().join("etc/dgt.toml"), settings).unwrap();
    let node = home.start();
    let api = node.client().url().to_owned();
    let wait_for = |url: &str, trusted: &Path, lines: &[&str]| {
        wait(&format!("{url} serves {} and has {lines:?}", trusted.display()), || {
            let ran = curl(&home, &format!("--cacert {} {url}/metrics", trusted.display()));
            assert_ne!(ran.code, Some(7), "the node has ended");
            if lines.iter().all(|line| ran.stdout.contains(line)) { Ok(ran.stdout) } else { Err(ran.stderr) }
        })
    };
    let doctor = || home.dgt(["doctor", "--home=c1/dgt1", &api.replace("https://", "--api=")]);
    assert_says_all(&doctor().ok(), &["api.pem expires at", "tls.pem expires at"]);

    node.signal(Signal::HUP);
    link("expired");
    let report = doctor();
    assert!(report.code == Some(1) && report.stdout.contains("tls.pem expired at"), "{report:?}");
    overwrite(&new.0, &chain);
    for url in [&api, &admin] {
        wait_for(url, &old.0, &["reload_failed{port=\"api\"} 1", "reload_failed{port=\"admin\"} 1"]);
    }

    overwrite(&new.1, &key);
    link("new");
    for url in [&api, &admin] {
        let metrics =
            wait_for(url, &new.0, &["reload_failed{port=\"api\"} 0", "reload_failed{port=\"admin\"} 0"]);
        let expiry =
            metrics.lines().find_map(|it| it.strip_prefix("dgt_tls_expiry_timestamp_seconds{port=\"api\"} "));
        let left = expiry.unwrap().parse::<u64>().unwrap() - now_ms() / 1_000;
        assert_eq!(left.div_ceil(86_400), 90);
    }
    assert!(!doctor().ok().contains("TLS certificate"));
    let printed = node.stop();
    assert_says_all(
        &printed,
        &["api.pem expires at", "tls.pem expired at", "cannot use the key", "serving a new TLS certificate"],
    );
}
