//! What a member keeps from `dgt member init`, `dgt keys export` and `dgt deploy`.

use tests::binary::run;
use tests::kubernetes::helm;
use tests::load::batch;
use tests::node::Start;
use tests::sites::start_as_in_compose;
use tests::testnet::free_ports;
use tests::user::{assert_says, assert_says_all};
use tests::workspace;

use super::sample::Sample;

/// Repeats `dgt deploy` over the released site, as an upgrade does.
fn deploy_again(sample: &Sample, kind: &str) {
    let id = sample.json("expected/proven.json")["network_id"].take();
    sample.user.ok(&format!(
        "cd sites/{kind}
        dgt deploy {kind} ../../test-keys/alpha --network ../compose/network.toml --network-id {id} --out . --force"
    ));
}

#[test]
fn a_released_site_bundle_and_set_restore_a_validator() {
    for sample in Sample::each(3..) {
        sample.home.on_folder("keys import test-keys/alpha/a1.newest.keys").ok();
        sample.user.ok("for key in holder/keys/*.priv; do cmp $key node/keys/${key##*/}; done");
        let outdated = sample.home.on_folder("keys import test-keys/alpha/a1.keys");
        assert_says(&outdated.stderr, "outdated");
        sample.user.ok("mkdir -p node/etc; cp sites/compose/network.toml node/etc");
        sample.restore("backups/incremental");
        sample.run_in_full("holder", |_, _| ());
    }
}

#[test]
fn a_released_compose_site_is_accepted_and_upgraded() {
    for sample in Sample::each(3..) {
        let project = sample.text("sites/compose/docker-compose.yml");
        let variables = project.lines().filter_map(|line| line.trim().split_once(": "));
        let container = variables
            .filter(|(name, _)| name.starts_with("DGT_"))
            .fold(sample.user.clone(), |user, (name, value)| user.with(name, value.trim_matches('"')));
        assert_says_all(
            &container.ok("dgt config show --home node"),
            &["DGT_NETWORK_ADDRESS", "DGT_NETWORK_ADVERTISE"],
        );

        let kept = || [".env", "network.toml"].map(|file| sample.text(&format!("sites/compose/{file}")));
        let before = kept();
        deploy_again(&sample, "compose");
        assert_eq!(kept(), before);
        // With other names, the upgraded node would start on empty volumes.
        for project in [project, sample.text("sites/compose/docker-compose.yml")] {
            assert_says_all(&project, &["- a1_data:/dgt\n", "- a1_keys:/dgt/keys\n"]);
        }
    }
}

#[test]
fn a_released_compose_site_stops_its_node_until_the_site_is_written_again() {
    for sample in Sample::each(7..) {
        let start = || {
            start_as_in_compose(&sample.home, &sample.text("sites/compose/docker-compose.yml"), "127.0.0.1")
        };
        assert_says(&start().refusal(), "api.login is not set");
        deploy_again(&sample, "compose");
        start().serve().stop();
    }
}

/// Starts the node as the chart does, and backs it up as the CronJob does.
#[test]
fn a_released_helm_site_is_upgraded_and_its_secrets_work() {
    for sample in Sample::each(3..) {
        let secrets = sample.user.ok("cat sites/helm/a1-admin/*");
        deploy_again(&sample, "helm");
        assert_eq!(sample.user.ok("cat sites/helm/a1-admin/*"), secrets);

        sample.home.on_folder("keys import test-keys/alpha/a1.keys").ok();
        sample.user.ok("mkdir -p node/etc; cp sites/helm/a1-admin/operators.toml node/etc");
        let secret = |name: &str| sample.user.file("sites/helm/a1-admin").join(name).display().to_string();
        let admin = format!("127.0.0.1:{}", free_ports(1));
        let node = Start::new(&sample.home)
            .arg("--network=sites/compose/network.toml")
            .arg(format!("--admin={admin}"))
            .arg(format!("--set=admin.tls_certificate={}", secret("admin.crt")))
            .arg(format!("--set=admin.tls_key={}", secret("admin.key")))
            .serve();
        node.client().wait_ready();
        node.client().commit(&batch("first"));
        sample.user.clone().with("SSL_CERT_FILE", secret("admin.crt")).ok(&format!(
            "dgt backup create nightly --url https://{admin} --token-file {} --fetch fetched",
            secret("backup.token")
        ));
        assert_eq!(sample.json("fetched/nightly/manifest.json")["block_id"], node.client().head().id);
        node.stop();
    }
}

#[test]
#[ignore = "needs Helm"]
fn the_chart_takes_released_values_once_the_login_is_set() {
    for sample in Sample::each(3..) {
        let chart = workspace::root().join("docker/chart");
        let values = sample.user.file("sites/helm/a1.yaml");
        let render =
            |own: &[&str]| run(helm().args(["template", "a1"]).arg(&chart).arg("-f").arg(&values).args(own));
        let objects = render(&["--set", "api.tlsSecret=a1-tls,api.login=true"]).ok();
        deploy_again(&sample, "helm");
        assert_says(&render(&[]).failed(1), "api.login is not set");
        let network = sample.text("sites/compose/network.toml");
        assert_says(&objects, network.lines().find(|line| line.starts_with("time_ms")).unwrap());
    }
}
