//! What `dgt deploy` writes and refuses.

use tests::load::batch;
use tests::node::{Home, Start};
use tests::page::Page;
use tests::sites::{secrets_of, texts_in};
use tests::testnet::{Testnet, free_ports};
use tests::user::assert_says;
use tests::workspace;

use super::{found, mode, text};

/// Creates a network in which alpha has these nodes. Returns the arguments of `dgt deploy` for alpha.
fn network(home: &Home, nodes: &str) -> String {
    home.user().ok(&format!("dgt member init alpha --node {nodes}"));
    home.user().ok("dgt member init beta --node b1=b.example:8101");
    format!("alpha --network network.toml --network-id {}", found(home, "alpha.pub beta.pub"))
}

#[test]
fn a_wrong_network_or_member_writes_nothing() {
    let home = Home::new();
    let alpha = network(&home, "a1=a.example:8101");
    home.user().ok("dgt member init gamma --node g1=g.example:8101");
    let good = text(&home, "network.toml");
    let line = |start: &str| good.lines().find(|line| line.starts_with(start)).unwrap();
    std::fs::write(home.scratch("forged.toml"), good.replace(line("approval"), "approval_threshold = 1"))
        .unwrap();
    std::fs::write(home.scratch("lacking.toml"), good.replace(line("b1 = "), "")).unwrap();
    for (arguments, words) in [
        (alpha.replace("network.toml", "forged.toml"), "get the right file"),
        (alpha.replace("network.toml", "lacking.toml"), "no address for b1"),
        (alpha.replace("alpha", "gamma"), "does not list the keys of g1"),
        (alpha.replace("alpha", "delta"), "delta.pub does not exist"),
        (format!("{alpha} --node b1"), "alpha has only a1"),
    ] {
        for tool in ["compose", "helm"] {
            home.user().refused(&format!("dgt deploy {tool} {arguments} --out site"), words);
        }
    }
    assert!(!home.scratch("site").exists());
}

#[test]
fn a_network_file_that_gives_the_member_no_vote_needs_a_flag() {
    let user = Home::new().user();
    user.ok("dgt member init alpha --node a1=a.example:8101; dgt member init beta --node b1=b.example:8101
         dgt genesis new --open --member alpha.pub beta.pub --authorized-key $(cat beta/admin.pub)");
    let deploy = "dgt deploy compose alpha --network network.toml --network-id $(dgt genesis id network.toml) --out site";
    assert_says(&user.run(deploy).failed(2), "add --allow-unlisted-admin-key");
    assert!(!user.file("site").exists());
    user.ok(&format!("{deploy} --allow-unlisted-admin-key"));
}

#[test]
fn a_node_with_the_name_of_a_validator_replaces_it_only_with_a_flag() {
    let network = Testnet::start(1, 1);
    let user = network.user();
    user.ok("dgt member init epsilon --node c1-1=e.example:8101");
    let (url, id) = (network.client(0).url(), network.status(0)["network_id"].take());
    let deploy = format!("dgt deploy compose epsilon --join {url} --network-id {id} --out site");
    assert_says(&user.run(&deploy).failed(2), "add --replace-validator");
    assert!(!user.file("site").exists());
    let replaced = user.run(&format!("{deploy} --replace-validator"));
    assert_eq!(replaced.stderr, "");
    assert_says(&replaced.ok(), "replace c1-1");
}

#[test]
fn a_repeated_command_keeps_edits_and_secrets() {
    let home = Home::new();
    let user = home.user();
    let alpha = network(&home, "a1=a.example:8101");
    for (tool, file) in [("compose", "site/docker-compose.yml"), ("helm", "site/a1.yaml")] {
        let deploy = format!("dgt deploy {tool} {alpha} --out site");
        assert_says(&user.ok(&deploy), " ../alpha/a1.keys");
        std::fs::write(home.scratch("site/.env"), "DGT_CPUS=2\n").unwrap();
        let files = texts_in(&home.scratch("site"));
        for member in ["alpha/", "alpha.pub"] {
            user.ok(&deploy.replace("alpha", member));
        }
        std::fs::write(home.scratch(file), "edited").unwrap();
        user.refused(&deploy, "--force");
        assert_eq!(text(&home, file), "edited");
        user.ok(&format!("{deploy} --force"));
        assert_eq!(texts_in(&home.scratch("site")), files);
    }
    std::fs::write(home.scratch("site/chart/templates/old.yaml"), "").unwrap();
    user.refused(&format!("dgt deploy helm {alpha} --out site --force"), "old.yaml is not part");
}

#[test]
fn another_network_file_changes_the_service_so_that_compose_restarts_it() {
    let home = Home::new();
    let deploy = format!("dgt deploy compose {} --out site --force", network(&home, "a1=a.example:8101"));
    home.user().ok(&deploy);
    let first = text(&home, "site/docker-compose.yml");
    home.user().ok(&format!("sed -i s/b.example/moved.example/ network.toml; {deploy}"));
    assert_ne!(text(&home, "site/docker-compose.yml"), first);

    home.user().ok(r#"printf '[[rollback]]\nheight = 1\nblock = "%0128d"\n' 1 >> site/network.toml"#);
    home.user().refused(&deploy, "contains a rollback that is missing from the given network file");
    let with_new_file = deploy.replace("network.toml", "site/network.toml");
    home.user().refused(&with_new_file, "a rollback has changed the id");

    let helm = deploy.replace("compose", "helm").replace("--out site", "--out values");
    home.user().ok("dgt deploy helm alpha --network site/network.toml --out values \
         --network-id $(dgt genesis id site/network.toml)");
    home.user().refused(&helm, "was written with a rollback that is missing");
}

#[test]
fn a_site_can_listen_on_ipv6() {
    let home = Home::new();
    let alpha = network(&home, "a1=[2001:db8::1]:8101");
    home.user().ok(&format!("for tool in compose helm; do dgt deploy $tool {alpha} --out site --ipv6; done"));
    for words in ["\"[::]:8101\"", "\"[::]:8108\"", "enable_ipv6: true"] {
        assert_says(&text(&home, "site/docker-compose.yml"), words);
    }
    assert_says(&text(&home, "site/a1.yaml"), "ipv6: true");

    for tool in ["compose", "helm"] {
        let without_flag = format!("dgt deploy {tool} {alpha} --out site --force");
        assert_says(&home.user().run(&without_flag).failed(2), "was written with --ipv6");
        home.user().ok(&format!("{without_flag} --ipv6"));
    }
}

#[test]
fn a_forgotten_choice_of_nodes_is_noticed() {
    let home = Home::new();
    let alpha = network(&home, "a1=a.example:8101 a2=a.example:8102");
    for tool in ["compose", "helm"] {
        let deploy = format!("dgt deploy {tool} {alpha} --out {tool} --force");
        home.user().ok(&format!("{deploy} --node a1"));
        assert_says(
            &home.user().run(&deploy).failed(2),
            "contains only a1, and without --node this command adds a2",
        );
        home.user().ok(&format!("{deploy} --node a1 --node a2; {deploy}; rm -r {tool}; {deploy}"));
    }
}

#[test]
fn a_bundle_from_before_a_rotation_is_refused() {
    let network = Testnet::start(1, 1);
    let user = network.user().with("DGT_HOME", network.home(0).path());
    user.ok("mkdir alpha; dgt keys export alpha/c1-1.keys; dgt member init alpha --node c1-1=a.example:8101");
    let (url, id) = (network.client(0).url(), network.status(0)["network_id"].take());
    let deploy = format!("dgt deploy compose alpha --join {url} --network-id {id} --out site --force");
    user.ok(&deploy);
    user.ok("dgt rotate");
    assert_says(&user.run(&deploy).failed(2), "alpha/c1-1.keys is outdated");
    user.ok(&format!("{deploy} --allow-outdated-bundle"));
    user.ok("dgt keys export alpha/c1-1.keys --force");
    user.ok(&deploy);
}

#[test]
fn nodes_of_one_project_get_different_ports() {
    let home = Home::new();
    let alpha = network(&home, "a1=a.example:8101 a2=a.example:8108 a3=other.example:8101");
    home.user().refused(&format!("dgt deploy compose {alpha} --out site"), "--node NAME");
    home.user().ok(&format!("dgt deploy compose {alpha} --out site --node a1 --node a2"));
    let file = text(&home, "site/docker-compose.yml");
    for words in ["\"8101:8101\"", "\"8108:8101\"", "}:8109:8108\"", "}:8115:8108\"", "\"a.example:8108\""] {
        assert_says(&file, words);
    }
}

#[test]
fn helm_gets_the_whole_chart_and_no_secret_outside_the_admin_folders() {
    let home = Home::new();
    let alpha = network(&home, "a1=a.example:8101 a2=a.example:8102 a3=a.example:8103");
    let printed = home.user().ok(&format!("dgt deploy helm {alpha} --out site"));
    let contents = |folder| Vec::from_iter(texts_in(folder).into_iter().map(|(_, text)| text));
    let (written, source) = (home.scratch("site/chart"), workspace::root().join("docker/chart"));
    assert_eq!(contents(&written), contents(&source));
    assert_says(&text(&home, "site/a1.yaml"), "minAvailable: 2");
    assert!(!text(&home, "site/a2.yaml").contains("minAvailable"));

    let mut keys = secrets_of(&text(&home, "alpha/a1.keys"));
    keys.push(text(&home, "alpha/admin.priv").trim().to_owned());
    let token = text(&home, "site/a1-admin/backup.token");
    for (path, text) in texts_in(&home.scratch("site")).into_iter().chain([("output".into(), printed)]) {
        assert!(!keys.iter().any(|key| text.contains(key)), "{}", path.display());
        let is_secret = text.contains("PRIVATE KEY") || text.contains(token.trim());
        assert!(
            !is_secret || path.parent().unwrap().to_str().unwrap().ends_with("-admin"),
            "{}",
            path.display()
        );
    }
    assert_eq!(
        ["admin.key", "backup.token"].map(|file| mode(&home, &format!("site/a1-admin/{file}"))),
        [0o600; 2]
    );
}

#[test]
fn the_token_and_the_certificate_allow_backups_and_nothing_more() {
    let home = Home::new().beside("node");
    home.user().ok(&format!("dgt deploy helm {} --out site", network(&home, "a1=a.example:8101")));
    std::fs::create_dir_all(home.scratch("node/etc")).unwrap();
    let secret = |file: &str| home.scratch("site/a1-admin").join(file);
    std::fs::copy(secret("operators.toml"), home.scratch("node/etc/operators.toml")).unwrap();
    let port = free_ports(1);
    let node = Start::new(&home)
        .arg(format!("--admin=127.0.0.1:{port}"))
        .arg(format!("--set=admin.tls_certificate={}", secret("admin.crt").display()))
        .arg(format!("--set=admin.tls_key={}", secret("admin.key").display()))
        .serve();
    let operator = home.user().with("SSL_CERT_FILE", secret("admin.crt"));
    let access = format!("--url=https://localhost:{port} --token-file site/a1-admin/backup.token");
    operator.ok(&format!("dgt backup create monday {access}"));
    operator.refused(&format!("dgt log debug {access}"), "admin");
    node.stop();
}

#[test]
fn a_later_member_gets_the_peers_and_a_change_that_admits_it() {
    let network = Testnet::start(1, 1);
    let home = network.home(0);
    let user = home.user();
    let id = network.status(0)["network_id"].as_str().unwrap().to_owned();
    network.commit(0, &batch("a certified block"));
    let block = network.client(0).get("/blocks?limit=1")["head"].as_str().unwrap().to_owned();
    let url = network.client(0).url();
    user.ok("dgt member init epsilon --node e1=e.example:8101");
    let join = format!("epsilon --join {url},https://ann:pa\\$s@other.example --network-id {id} --out site");
    user.fails(&format!("dgt deploy helm {}", join.replace(&id, &"0".repeat(64))));
    assert!(!home.scratch("site").exists());

    let helm = user.ok(&format!("dgt deploy helm {join}"));
    assert_says(&helm, "https://other.example requires a login");
    assert_says(&helm, "add e1 at e.example:8101 to cluster c1");
    let values = text(home, "site/e1.yaml");
    assert_says(&values, &format!("join: \"{url},"));
    assert_says(&values, "settings:\n  network.peers: \"c1-1=127.0.0.1:");
    user.ok(&format!("dgt deploy compose {join} --block {block}"));
    let compose = text(home, "site/docker-compose.yml");
    assert_says(&compose, "ann:pa$$s@");
    assert_says(&compose, &block);
    assert_eq!(["site/e1.yaml", "site/docker-compose.yml"].map(|file| mode(home, file)), [0o600; 2]);
    let proposal =
        format!("dgt topology change site/change.json --force --key net/keys/admin.priv --url {url}");
    assert_says(&user.ok(&proposal), "waits for e1");
}

#[test]
fn a_gateway_adds_only_its_service_and_leaves_its_keys_outside_the_site() {
    let home = Home::new();
    let user = home.user();
    let deploy = format!("dgt deploy compose {}", network(&home, "a1=a.example:8101 a2=a.example:8102"));
    user.refused(
        &format!("{deploy} --out site --gateway shop"),
        "shop/gateway.toml, which `dgt gateway init`",
    );
    let unpinned = user.run("dgt gateway init shop --url http://a.example:8108").failed(2);
    assert_says(&unpinned, "so the gateway needs the network's id");
    user.ok("dgt gateway init 'sh$op' --url http://a.example:8108 --network network.toml; cp -r 'sh$op' a:b");
    user.refused(&format!("{deploy} --out site --gateway a:b"), "without a colon");
    assert!(!home.scratch("site").exists());

    user.ok(&format!("{deploy} --out plain; {deploy} --out site --gateway 'sh$op'"));
    let difference = user.run("diff -r plain site").stdout;
    assert!(!difference.contains("\n<") && !difference.contains("Only in"), "{difference}");
    let owner = format!("user: \"{}\"", user.ok("stat -c %u:%g 'sh$op'").trim());
    for words in [
        &owner,
        "--url=http://a1:8108",
        "--url=http://a2:8108",
        "\"../sh$$op:/gateway:ro,z\"",
        "[\"127.0.0.1:",
    ] {
        assert_says(&difference, words);
    }

    user.refused(&format!("{deploy} --out site --force"), "runs a gateway, but --gateway is missing");
    user.ok(&format!("{deploy} --out site --gateway 'sh$op' --force --strict"));
    user.ok(&format!("rm site/docker-compose.yml; {deploy} --out site --force --strict; diff -r plain site"));
}

#[test]
fn a_node_named_gateway_cannot_have_a_gateway_beside_it() {
    let home = Home::new();
    let alpha = network(&home, "gateway=a.example:8101");
    home.user().ok("dgt gateway init shop --url http://a.example:8108 --network network.toml");
    home.user()
        .refused(&format!("dgt deploy compose {alpha} --out site --gateway shop"), "a node is named gateway");
}

#[test]
fn the_test_networks_gateway_has_the_image_of_this_version() {
    assert_says(&Page::read("docker/gateway.yml").text, concat!("-dgt:", env!("CARGO_PKG_VERSION"), "}"));
}
