//! The recipes for Compose that replace what is in the volumes: a move, a rollback and `mdb_load`.

use tests::docker::host_address;
use tests::full_site::{Company, Form, FullSite};
use tests::testnet::free_ports;
use tests::user::assert_says;

use crate::backup::restoring::tours::{
    back_up_with_compose, has_own_value, head, id_of, in_site, lines, quoted, read, takes_part,
    write_own_value,
};

const PAGE: &str = "runbook";

#[track_caller]
fn follow(company: &Company, name: &str, placeholders: &[(&str, &str)]) -> String {
    in_site(company, &read(PAGE).block(name), placeholders)
}

fn network_id(company: &Company) -> String {
    company.client().status().unwrap().node.network_id.to_string()
}

#[test]
#[ignore = "needs Docker, root, the LMDB tools, openssl and ssh-agent"]
fn with_compose_all_move_then_roll_back_and_come_back_from_a_set_and_with_mdb_load() {
    tests::tools::require("mdb_load");
    let site = FullSite::start(Form::Compose);
    write_own_value(&site);
    move_all(&site);
    roll_back(&site);
    restore_with_the_old_file(&site.alpha);
    load_with_the_stock_tool(&site.beta);
    has_own_value(&site);
}

/// Another port stands for another address. Nothing answers at the old ones afterwards.
fn move_all(site: &FullSite) {
    let ports = site.companies().map(|_| free_ports(1));
    for (company, port) in site.companies().into_iter().zip(ports) {
        let announce =
            read(PAGE).block("announce").replace("HOST:8101", &format!("{}:{port}", host_address()));
        in_site(company, &announce, &[]);
    }
    let before = head(site);
    let address_of = |company: &Company| {
        let address = in_site(company, "sed -n 's/^address = //p' ../alpha.pub", &[]);
        address.trim().trim_matches('"').to_owned()
    };
    let old = site.companies().map(address_of);
    for company in site.companies() {
        for (old, port) in old.iter().zip(ports) {
            let new = format!("{}:{port}", host_address());
            follow(company, "readdress", &[("OLD", old), ("NEW", &new), ("ID", &id_of(company))]);
        }
        old.iter()
            .for_each(|old| assert_eq!(in_site(company, &format!("grep -rlF {old} . || true"), &[]), ""));
        // The REST port follows the port for peers, but this test's clients keep their URLs.
        let url = company.url();
        let (_, api) = url.rsplit_once(':').unwrap();
        in_site(company, &format!(r#"sed -i 's/:[0-9]*:8108"/:{api}:8108"/' docker-compose.yml"#), &[]);
        follow(company, "move-out", &[]);
        company.lose_machine();
    }
    for company in [&site.alpha, &site.beta, &site.gamma] {
        follow(company, "move-in", &[]);
    }
    let advice = site.alpha.user().wait_for("dgt status", "Missing: d1");
    assert!(!advice.contains("dgt rollback"), "{advice}");
    follow(&site.delta, "move-in", &[]);
    site.start_all();
    assert_eq!(head(site), before);
    site.companies().into_iter().for_each(takes_part);
    has_own_value(site);
    assert_eq!(network_id(&site.alpha), id_of(&site.alpha));
}

fn roll_back(site: &FullSite) {
    let (height, block) = head(site);
    site.alpha.user().ok("dgt bgt set undone 1");
    site.wait_same_head();
    for company in site.companies() {
        in_site(company, &quoted(PAGE, "Rolling back", "docker compose"), &[]);
    }
    for company in site.companies() {
        follow(company, "roll-back", &[("HEIGHT", &height), ("BLOCK", &block)]);
        company.pin_network("site/network.toml");
    }
    site.companies().into_iter().for_each(takes_part);
    site.alpha.user().fails("dgt bgt show undone");
    let id = network_id(&site.alpha);
    assert_ne!(id, id_of(&site.alpha));
    for company in site.companies() {
        assert_says(&in_site(company, "dgt genesis show network.toml", &[]), &id);
    }
}

/// The company has kept `site` from before the rollback, and a set from after it.
fn restore_with_the_old_file(company: &Company) {
    let backup = back_up_with_compose(company);
    company.lose_machine();
    let restore = read("backup").block("compose-restore").replace("SET", &backup);
    let printed = in_site(company, &format!("exec 2>&1; cp ../network.toml .\n{restore}"), &[]);
    assert_says(&printed, "such as site/network.toml");
    takes_part(company);
}

fn load_with_the_stock_tool(company: &Company) {
    let page = read("lmdb-tools");
    in_site(company, &page.block("dump"), &[]);
    let load = page.block("load").replace("DUMPS", "../dumps/a1-*.tar");
    assert_says(
        &in_site(company, &format!("set +e; exec 2>&1\n{load}echo exit $?"), &[]),
        "has data\nexit 1",
    );
    company.lose_machine();
    let [import, _, up] = lines("backup", "compose-restore");
    in_site(company, &format!("{import}\n{load}{up}"), &[]);
    takes_part(company);
}
