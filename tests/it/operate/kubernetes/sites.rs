//! What Helm makes of a site that `dgt deploy helm` has written, without a cluster.

use tests::binary::Ran;
use tests::node::{Home, Start};
use tests::sites::{network_id, texts_in};
use tests::tools;
use tests::user::{User, assert_says};

use super::chart::text_after;

/// The site of a member with the nodes a1 and a2.
struct Site {
    home: Home,
    user: User,
    network_id: String,
}

impl Site {
    fn new(flags: &str) -> Self {
        let home = Home::new();
        let user = home.user();
        user.ok("dgt member init alpha --node a1=dgt.alpha.example:8101 a2=dgt.alpha.example:8102");
        let network_id = network_id(&user.ok("dgt genesis new --name banks --member alpha.pub"));
        let site = Self { home, user, network_id };
        site.deploy(flags);
        site
    }

    /// A site with only a1, whose secrets have no certificate for the REST interface.
    fn without_certificates() -> Self {
        let site = Self::new("--node a1");
        site.user.ok("rm site/a1-admin/api.* site/nodes.crt");
        site.deploy("--node a1 --force");
        site
    }

    fn deploy(&self, flags: &str) {
        let id = &self.network_id;
        self.user.ok(&format!(
            "dgt deploy helm alpha --network network.toml --network-id {id} --out site {flags}"
        ));
    }

    fn render(&self, own_values: &str) -> Ran {
        self.user.save("site/own.yaml", own_values);
        let user = self.user.clone().with_programs(tools::installed("helm/bin"));
        user.run("cd site; helm template a1 ./chart -f a1.yaml -f own.yaml")
    }
}

#[test]
#[ignore = "needs Helm"]
fn a_new_site_serves_only_clients_with_a_token_under_each_name_of_the_node() {
    let site = Site::new("");
    // An editor has left no line break after the comment, so an appended line is part of it.
    let output =
        site.render("api:\n  type: NodePort\n# agreed with the network teamapi: {login: true}\n").ok();
    site.user.save("pod.toml", text_after(&output, "dgt.toml: "));
    let settings = dgt::config::file_values(&site.user.file("pod.toml")).unwrap();
    assert_says(&output, "items: [{key: api.crt, path: tls.crt}, {key: api.key, path: tls.key}]");
    let secret = site.user.file("site/a1-admin/api").display().to_string();
    let mut start = Start::new(&site.home);
    for name in ["api.login", "api.tls_certificate", "api.tls_key"] {
        start = start.arg(format!("--set={name}={}", settings[name].replace("/etc/dgt/api/tls", &secret)));
    }
    let node = start.serve();
    let (_, port) = node.client().url().rsplit_once(':').unwrap();

    for host in ["a1-api", "alpha-ready", "dgt.alpha.example", "localhost", "127.0.0.1"] {
        let curl = format!(
            "curl -sS --cacert site/nodes.crt --connect-to ::127.0.0.1: https://{host}:{port}/blocks"
        );
        assert_says(&site.user.ok(&curl), "Login Required");
    }
    let token = site.home.on_folder("client add teller --role read").ok();
    site.user.save("credentials", format!("https://127.0.0.1:{port} {token}"));
    // The gateway trusts this file.
    site.user.save("trusted.crt", text_after(&output, "trusted.crt: "));
    assert_eq!(site.user.read("trusted.crt"), site.user.read("site/nodes.crt"));
    let client =
        site.user.clone().with("SSL_CERT_FILE", "trusted.crt").with("DGT_CREDENTIALS", "credentials");
    client.ok(&format!("dgt block list --url https://127.0.0.1:{port}"));
    node.stop();
}

#[test]
#[ignore = "needs Helm"]
fn a_site_without_certificates_is_upgraded_only_with_a_value_for_the_login() {
    let site = Site::without_certificates();
    for values in ["", "api: {tlsSecret: tls}", "# a commentapi: {tlsSecret: tls, login: true}"] {
        assert_says(&site.render(values).failed(1), "api.login is not set");
    }
    let settings = |values: &str| text_after(&site.render(values).ok(), "dgt.toml: ");
    assert_says(&settings("api: {tlsSecret: tls, login: true}"), r#""api.login" = true"#);
    let open = settings("api: {login: false}");
    assert!(open.contains(r#""api.login" = false"#) && !open.contains("api.tls"), "{open}");

    site.user.ok("mv site/a1-admin old-secrets");
    site.deploy("--node a1 --force");
    assert_says(&settings(""), r#""api.login" = true"#);
}

#[test]
fn one_file_has_the_certificates_of_all_nodes_also_after_a_node_is_added() {
    let site = Site::new("--node a1");
    let first = site.user.read("site/nodes.crt");
    site.deploy("--node a2 --force");
    let second = site.user.read("site/a2-admin/api.crt");
    assert_eq!(site.user.read("site/nodes.crt"), format!("{first}\n{second}"));

    site.deploy("--force");
    let files = texts_in(&site.user.file("site"));
    site.deploy("");
    assert_eq!(texts_in(&site.user.file("site")), files);
    assert_eq!(site.user.read("site/a1-admin/api.crt"), first);
}

#[test]
fn a_site_without_certificates_gets_none_for_an_added_node() {
    let site = Site::without_certificates();
    site.deploy("--node a1 --node a2 --force");
    for file in ["nodes.crt", "a1-admin/api.crt", "a2-admin/api.crt"] {
        assert!(!site.user.file("site").join(file).exists(), "{file}");
    }
    for values in ["site/a1.yaml", "site/a2.yaml"] {
        assert!(!site.user.read(values).contains("login"), "{values}");
    }
}
