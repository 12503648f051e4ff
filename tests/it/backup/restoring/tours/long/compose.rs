//! docs/operate/runbook.md, the backups under Compose, and those tasks of docs/operate/docker.md that are not about test networks.

use serde_json::{Value, json};
use tests::docker::{Project, Release, host_address, image};
use tests::full_site::{Company, DEALS, Form, FullSite};
use tests::node::{self, Home};
use tests::postgres::Certificate;
use tests::testnet::free_ports;
use tests::user::{User, assert_says};

use crate::backup::restoring::tours::{
    accept, back_up_with_compose, fill, has_own_value, head, id_of, in_site, lines, quoted, read, run,
    takes_part, write_own_value,
};

const PAGE: &str = "runbook";
const FIFTH: &str = "A fifth company";

/// The backup that is newest by its name, as seen from `site`.
const NEWEST: &str = "$(ls -d ../backups/* | tail -n 1)";

/// The commands of a recipe that restores the newest backup.
fn restore_recipe(name: &str) -> [String; 3] {
    lines("backup", name).map(|line| line.replace("SET", NEWEST))
}

/// The commands of "The login" that store the certificate and its key, and the one that adds the teller.
fn login_recipes() -> (String, String) {
    let [certificate, key, client] = lines(PAGE, "login");
    (format!("{certificate}\n{key}"), client)
}

#[test]
#[ignore = "needs Docker, root, openssl and ssh-agent"]
fn with_compose_the_companies_vote_renew_upgrade_and_rotate() {
    let site = FullSite::start(Form::Compose);
    let FullSite { alpha, beta, gamma, delta, .. } = &site;
    write_own_value(&site);
    pay(&site);
    in_site(alpha, &read(PAGE).block("propose"), &[]);
    accept(&site, "max_batches_per_block");
    beta.user().wait_for("dgt settings list", "max_batches_per_block: 500");

    renew_the_certificate(&site, delta);
    upgrade(gamma);
    rotate_and_restore(beta);
    has_own_value(&site);
    // Its key is in an agent.
    assert_says(&gamma.on_node("rotate").failed(1), "--to");
    replace_damaged_files(beta);
    do_the_tasks(beta);
    has_own_value(&site);
}

#[test]
#[ignore = "needs Docker, root, openssl and ssh-agent"]
fn with_compose_a_company_logs_in_and_becomes_a_holder() {
    let site = FullSite::start(Form::Compose);
    let FullSite { alpha, delta, .. } = &site;
    let page = read(PAGE);
    // The site's nodes all have a private store. This one goes back to what "The login" leaves.
    delta.stop();
    let settings = fill(&page.block("login-settings"), &[("a1", delta.node())]);
    delta.user().save("site/docker-compose.override.yml", settings);
    let place = format!("$(docker volume inspect -f '{{{{.Mountpoint}}}}' {})", volume(delta));
    let prepare = "rm ~/.dgt/credentials; cp ../teller.token ../tls/authority.crt .; docker compose up -d";
    in_site(delta, &format!("rm {place}/data/private-01.lmdb*; {prepare}"), &[]);
    delta.wait_ready();

    let log_in = page.block("log-in").replace("https://HOST:8108", &delta.url());
    let logged_in = |script: &str, key: &str| {
        in_site(delta, &format!("unset DGT_API_URL SSL_CERT_FILE\n{log_in}{script}"), &[("KEY", key)])
    };
    assert_says(&logged_in("! dgt container rows deals --private 2>&1", ""), "private.member");
    let hold = page.block("hold");
    let printed = logged_in(&format!("{} 2>&1", hold.lines().next().unwrap()), "");
    let (_, after) = printed.split_once("DGT_PRIVATE_MEMBER: '").expect("the variable is named");
    logged_in(&hold, after.split('\'').next().unwrap());

    let holder = quoted(PAGE, "Becoming a holder", "--holder").replace("alpha", "delta");
    alpha.user().ok(&format!("dgt container alter deals {holder} --key alpha/admin.priv"));
    // Only the dealer's token is left to give the right.
    delta.on_node("client remove teller").ok();
    for (_, terms) in DEALS {
        delta.user().wait_for("dgt container rows deals --private", terms);
    }
}

/// Alpha votes last, so that its node already stores the coin when alpha pays.
fn pay(site: &FullSite) {
    let page = read("four-companies");
    for company in [&site.gamma, &site.beta, &site.alpha] {
        company.user().save("site/coin.toml", page.block("terms"));
        in_site(company, &page.block("issue"), &[]);
    }
    in_site(&site.alpha, &["request", "enrol", "fund", "pay"].map(|name| page.block(name)).concat(), &[]);
    site.delta.user().wait_for(&page.block("balance"), "30\n");
}

/// The first night's backup is a full one, and the second continues it.
fn back_up_twice(company: &Company) {
    let page = read("backup");
    // The backups are named by the second, and both may begin in the same one.
    in_site(company, &format!("mv {} ../backups/0", back_up_with_compose(company)), &[]);
    takes_part(company);
    assert_says(&in_site(company, &page.block("compose-back-up"), &[]), "later blocks are in runs");
    let verified = in_site(company, &page.block("compose-verify").replace("SET", NEWEST), &[]);
    assert_says(&verified, "complete and unchanged");
}

fn renew_the_certificate(site: &FullSite, company: &Company) {
    let [file, key] = ["authority.crt", "authority.key"].map(|name| site.alpha.user().file(name));
    let names = format!("subjectAltName=IP:{}", host_address());
    Certificate { file, key }.issue(&company.user().file("site/api"), "renewed", &[&names]);
    in_site(company, &login_recipes().0, &[]);
    let served = format!("openssl s_client -connect {} < /dev/null", company.url().replace("https://", ""));
    company.user().wait_for(&served, "renewed");
    takes_part(company);
}

fn upgrade(company: &Company) {
    let spare = quoted(PAGE, "Upgrading", "dgt healthcheck");
    let [deploy, choose, up] = lines(PAGE, "upgrade-compose");
    let script = format!("docker compose exec -T a1 {spare}\n{deploy}\n{choose}\n{up}");
    in_site(company, &script, &[("ID", &id_of(company)), ("IMAGE", image(Release::Next))]);
    takes_part(company);
    assert_says(&in_site(company, "docker inspect $(docker compose ps -q)", &[]), image(Release::Next));
}

/// The set is from before the rotation.
fn rotate_and_restore(company: &Company) {
    back_up_twice(company);
    let [rotate, export] = lines(PAGE, "rotate");
    in_site(company, &format!("cp ../alpha/a1.keys outdated.keys\n{rotate}\n{export}"), &[]);
    let imported = in_site(
        company,
        "docker compose exec -T a1 dgt keys import - --strict=false < outdated.keys 2>&1",
        &[],
    );
    assert_says(&imported, "outdated");
    in_site(company, &quoted("docker", "Tasks", "docker-compose down"), &[]);
    in_site(company, &restore_recipe("compose-restore").join("\n"), &[]);
    takes_part(company);
}

fn replace_damaged_files(company: &Company) {
    let [stop, restore, up] = restore_recipe("compose-replace");
    let place = format!("place=$(docker volume inspect -f '{{{{.Mountpoint}}}}' {})", volume(company));
    in_site(company, &stop, &[]);
    company.user().ok(&format!("{place}; truncate -cs 10000 $place/data/merkle-01.lmdb"));
    company.on_node("verify").failed(1);
    in_site(company, &format!("{restore}\n{up}"), &[]);
    takes_part(company);
}

fn volume(company: &Company) -> String {
    format!("${{COMPOSE_PROJECT_NAME}}_{}_data", company.node())
}

fn do_the_tasks(company: &Company) {
    let task = |beginning: &&str| {
        let command = quoted("docker", "Tasks", beginning);
        command.replace("sudo ", "").replace("2x4_c1-1", &volume(company)).replace("c1-1", "a1")
    };
    let restart = ["docker-compose restart"].as_slice();
    let delete_data = ["docker-compose stop c1-1", "sudo find", "docker-compose up -d c1-1"].as_slice();
    for commands in [restart, delete_data] {
        in_site(company, &Vec::from_iter(commands.iter().map(task)).join("\n"), &[]);
        takes_part(company);
    }
}

#[test]
#[ignore = "needs Docker, root, openssl and ssh-agent"]
fn with_compose_companies_lack_a_set_or_a_bundle_and_a_fifth_joins() {
    let site = FullSite::start(Form::Compose);
    write_own_value(&site);
    come_back_without_a_set(&site.gamma);
    come_back_without_the_bundle(&site);
    admit_a_fifth_company(&site);
}

/// The page's teller has no right to private values.
fn set_up_the_login_again(company: &Company) {
    let (certificate, client) = login_recipes();
    let script = format!(
        "cp ../tls/node.crt api.crt; cp ../tls/node.key api.key
         {certificate}
         {}
         mv teller.token ..; echo {} $(cat ../teller.token) >> ~/.dgt/credentials",
        client.replace("--role write", "--role write --private"),
        company.url()
    );
    in_site(company, &script, &[]);
}

fn come_back_without_a_set(company: &Company) {
    let [import, declare] = lines(PAGE, "without-a-backup");
    let [_, _, up] = restore_recipe("compose-restore");
    company.lose_machine();
    in_site(company, &format!("{import}\n{declare}"), &[]);
    set_up_the_login_again(company);
    in_site(company, &up, &[]);
    takes_part(company);
}

/// Gives a node that joins through alpha a token and the authority, which are in the folder above `site`.
fn let_reach_alpha(site: &FullSite, user: &User, node: &str) {
    let [token, authorities] = ["echo https", "docker compose run"].map(|it| quoted(PAGE, FIFTH, it));
    let script = format!("cd site; cp ../tls/authority.crt authorities.pem\n{token}\n{authorities}")
        .replace("https://dgt.alpha.example:8108", &site.alpha.url());
    user.ok(&fill(&script, &[("e1", node), ("TOKEN", &site.alpha.user().read("partner.token"))]));

    let variable = quoted(PAGE, FIFTH, "SSL_CERT_FILE");
    let (name, value) = variable.split_once(": ").unwrap();
    let file = "site/docker-compose.override.yml";
    let mut changes = if user.file(file).exists() { user.read(file).parse().unwrap() } else { Value::Null };
    changes["services"][node]["environment"][name] = value.into();
    user.save(file, changes.to_string());
}

/// The commands of "A fifth company", with alpha's real URL and id.
fn joining(site: &FullSite, address: &str) -> [String; 7] {
    let [init, deploy, cd, import, up] = lines(PAGE, "join");
    let [propose] = lines(PAGE, "propose-node");
    let [authorize] = lines(PAGE, "propose-admin");
    [init, deploy, cd, import, up, propose, authorize].map(|line| {
        let line = line.replace("dgt.epsilon.example:8101", address);
        fill(
            &line.replace("https://dgt.alpha.example:8108", &site.alpha.url()),
            &[("ID", &id_of(&site.alpha))],
        )
    })
}

fn vote_on_change(site: &FullSite, newcomer: &User, propose: &str, words: &str) {
    site.alpha.user().save("site/change.json", newcomer.read("site/change.json"));
    in_site(&site.alpha, propose, &[]);
    accept(site, words);
}

fn come_back_without_the_bundle(site: &FullSite) {
    let beta = &site.beta;
    let [_, restore, _] = restore_recipe("compose-restore");
    back_up_with_compose(beta);
    beta.lose_machine();
    let [init, deploy, cd, import, up, propose, _] = joining(site, &beta.address());
    let force = quoted(PAGE, "Restoring", "--force");
    let script = format!("rm alpha.pub alpha/a1.keys\n{init}\n{deploy} {force}\n{cd}\n{import}");
    run(beta, &script, &[("epsilon", "beta"), ("e1", "b1")]);
    let_reach_alpha(site, beta.user(), "b1");
    set_up_the_login_again(beta);
    in_site(beta, &format!("{restore}\n{up}"), &[]);
    vote_on_change(site, beta.user(), &propose, "replace b1");
    takes_part(beta);
    in_site(beta, &quoted(PAGE, "Restoring", "dgt member set"), &[]);
    site.wait_same_head();
    site.alpha
        .user()
        .ok("dgt container put deals id=D-19 terms=for-new-keys --copies 3 --key alpha/admin.priv");
    has_own_value(site);
}

/// Follows "The login" for epsilon's node, whose REST interface is at `url`.
fn turn_on_epsilons_login(site: &FullSite, epsilon: &User, url: &str) {
    let [file, key] = ["authority.crt", "authority.key"].map(|name| site.alpha.user().file(name));
    Certificate { file, key }.issue(&epsilon.file("site/api"), "e1", &["subjectAltName=IP:127.0.0.1"]);
    let page = read(PAGE);
    epsilon.ok(&fill(&format!("cd site\n{}", page.block("login")), &[("a1", "e1")]));
    epsilon.ok(&format!("echo {url} $(cat site/teller.token) >> .dgt/credentials"));

    let override_file = "site/docker-compose.override.yml";
    let mut changes: Value = epsilon.read(override_file).parse().unwrap();
    for (name, value) in page.block("login-settings").lines().filter_map(|line| line.trim().split_once(": "))
    {
        changes["services"]["e1"]["environment"][name] = json!(value.trim_matches('"'));
    }
    epsilon.save(override_file, changes.to_string());
}

fn admit_a_fifth_company(site: &FullSite) {
    let FullSite { alpha, delta, .. } = site;
    let folder = node::folder();
    let project = Project::new(&folder, "site/docker-compose.yml");
    let port = free_ports(8);
    let url = format!("https://127.0.0.1:{}", port + 7);
    let epsilon = Home::within(&folder, "node")
        .user()
        .with("COMPOSE_PROJECT_NAME", project.name())
        // Docker finds a user's own Compose plugin there.
        .with("DOCKER_CONFIG", std::env::home_dir().unwrap_or_default().join(".docker"))
        .with("DGT_IMAGE", image(Release::This))
        .with("DGT_API_URL", &url)
        .with("SSL_CERT_FILE", alpha.user().file("tls/authority.crt"));
    epsilon.copy(alpha.user().file("tls"), "tls");
    let [init, deploy, cd, import, up, propose, authorize] =
        joining(site, &format!("{}:{port}", host_address()));
    epsilon.ok(&init);
    epsilon.refused(&deploy, "token");
    let token = alpha.user().read("partner.token");
    epsilon.ok(&format!("echo {} {token} > .dgt/credentials\n{deploy}\n{cd}\n{import}", alpha.url()));
    let_reach_alpha(site, &epsilon, "e1");
    epsilon.refused(&fill("cd site; docker compose run --rm -T e1", &[]), "api.login is not set");
    turn_on_epsilons_login(site, &epsilon, &url);
    epsilon.ok(&format!("{cd}\n{up}"));
    epsilon.wait_for("dgt status", &head(site).1);
    vote_on_change(site, &epsilon, &propose, "add e1");
    epsilon.wait_for("dgt status", ", votes\n");

    let keys = site.companies().map(|it| it.user().read(&format!("{}/admin.pub", it.name()))).join(",");
    in_site(alpha, &authorize, &[("KEYS", &format!("{keys},{}", epsilon.read("epsilon/admin.pub")))]);
    accept(site, "authorized_keys");
    // Without delta, the quorum needs the fifth node.
    delta.stop();
    takes_part(alpha);
    epsilon.wait_for("dgt settings list", &epsilon.read("epsilon/admin.pub"));
    epsilon.ok(&fill(&format!("{cd}\n{}", read(PAGE).block("propose")), &[("alpha", "epsilon")]));
}
