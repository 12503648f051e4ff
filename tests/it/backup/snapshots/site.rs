//! Every recipe of docs/operate/snapshots.md and docs/reference/snapshots.md, on the full site.

use std::ffi::OsString;

use tests::full_site::{Company, DEALS, Form, FullSite};
use tests::node::{Node, Start};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::user::assert_says;
use tests::wait::until;

use super::common::{serve_rolled_back, start_replica};

const PAGE: &str = "docs/operate/snapshots.md";

/// Puts in the paths that every company has.
fn at_company(line: &str) -> String {
    let line = line.replace("net/network.toml", "network.toml");
    line.replace("net/dgt_clust/c1/dgt1", "node").replace("net/dgt_clust/c1/dgt3", "node")
}

/// The commands in a block, with `source` as the running node.
fn recipe<const N: usize>(name: &str, source: &Company) -> [String; N] {
    let client = source.client();
    let (head, id) = (client.head().unwrap(), client.status().unwrap().node.network_id);
    Page::read(PAGE).commands(name).map(|line| {
        at_company(&line)
            .replace("http://127.0.0.1:8108", &source.url())
            .replace("NETWORK", &id.to_string())
            .replace("BLOCK", &head.id.to_string())
            .replace("HEIGHT", &head.block_num.0.to_string())
    })
}

fn put(company: &Company, id: &str) {
    let key = format!("{}/admin.priv", company.name());
    company
        .user()
        .ok(&format!("dgt container put deals id={id} terms=new --copies 3 --wait 120 --key {key}"));
}

/// Delta makes three new nodes, from a source that has pruned.
fn add_nodes(site: &FullSite) {
    let (user, home) = (site.delta.user(), site.delta.home());
    let [join] = recipe("join", &site.beta);
    let [install, start] = recipe("replica", &site.beta);
    let [save, install_saved] = recipe("offline", &site.beta);
    user.ok(&join.replace(":8105", &format!(":{}", free_ports(15))));
    user.ok(&[install, save, install_saved].join("\n"));
    user.ok("dgt verify --home offline");
    let trust = format!("SSL_CERT_FILE={}", user.file("tls/authority.crt").display());
    let wrapper = ["env", &trust].map(OsString::from);
    let nodes =
        [Start::as_settled(&home.beside("node5"), &wrapper).serve(), start_replica(home, &start, &wrapper)];
    put(&site.alpha, "before");
    let head = site.alpha.client().head().unwrap().block_num.0;
    for node in &nodes {
        until("the new node has the newest block", || node.client().head().height, |height| *height >= head);
    }
    drop(nodes.map(Node::stop));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs OpenSSL and ssh-agent"]
    fn every_recipe_works() {
        let pages = [PAGE, "docs/reference/snapshots.md"].map(Page::read);
        let commands = pages.iter().flat_map(Page::blocks).flat_map(|(_, code)| code.trim().lines()).count();
        assert_eq!(commands, 11, "this test must run every command of both pages");
        let site = FullSite::start(Form::Folders);
        site.wait_same_head();
        add_nodes(&site);

        let [replace] = recipe("replace", &site.beta);
        site.gamma.stop();
        site.gamma.user().ok(&format!("rm -r node/data; {replace}"));
        site.start_all();
        site.gamma.user().wait_for("dgt container rows deals --private", DEALS[0].1);

        // Once alpha has pruned, no node can return to this block.
        let height = site.beta.client().status().unwrap().node.base.unwrap().0 - 1;
        let block = site.alpha.user().json(&format!("dgt block show {height}"))["header_signature"].take();
        let block = block.as_str().unwrap();
        let [archive, prune] = recipe("prune", &site.alpha);
        site.alpha.user().ok(&archive);
        site.stop_all();
        assert_says(&site.alpha.user().ok(&format!("{prune} --force")), "deleted the blocks 0 to");

        let (replica, install) = serve_rolled_back(site.alpha.home(), (height, block), at_company);
        for company in site.companies() {
            let refusal =
                company.on_node(&format!("rollback --to-height {height} --to-block {block}")).failed(1);
            assert_says(&refusal, "Rolling back past the horizon");
            company.user().save("back.toml", site.alpha.user().read("back.toml"));
            company.user().ok(&install);
        }
        replica.stop();
        site.start_all();
        put(&site.alpha, "after");
        for holder in [&site.alpha, &site.beta, &site.gamma] {
            let rows = holder.user().wait_for("dgt container rows deals --private", DEALS[0].1);
            assert!(!rows.contains(DEALS[1].0), "{rows}");
        }
    }
}
