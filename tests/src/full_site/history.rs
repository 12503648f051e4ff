//! How the full site comes about: by the commands of the manual, and a client that writes.

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use txfamilies::sign_batch;

use super::{Company, Form, FullSite};
use crate::load::{key, set};
use crate::pairs::filling;
use crate::pruning::KEPT_BLOCKS;
use crate::released::Released;
use crate::wait::{PATIENCE, until};

/// The `id` and the private `terms` of each row of `deals`. The first was written below the bases, the second above.
/// The terms are in no file by chance.
pub const DEALS: [(&str, &str); 2] = [("D-17", "Zanzibar-Quokka-7719"), ("D-18", "Timbuktu-Axolotl-4203")];
/// The payload that the contract `board` has stored.
pub const NOTICE: &str = "\"founded\"";

/// Returns a site whose nodes have stopped at the same block.
pub(super) fn make(release: Option<Released>) -> FullSite {
    // The tests write with many keys that no member has enrolled. In 0.6.0, a network is open by default.
    let open = if release.is_some() { "" } else { "--open" };
    let site = FullSite::vacant(Form::Folders, release);
    found(&site, open);
    site.move_in();
    site.start_all();
    share_deals(&site);
    deploy_board(&site);
    close_pair(&site, 1);
    (0..KEPT_BLOCKS).for_each(|block| commit(&site, &small(&format!("kept-{block}"))));
    make_bases(&site);
    put(&site, DEALS[1]);
    close_pair(&site, 2);
    site.stop_all();
    site.agent.stop();
    site
}

/// Makes keys, tokens and the network file.
fn found(site: &FullSite, flags: &str) {
    site.agent.make_key();
    site.at_once(|company| {
        let (name, node, bundle) = (company.name(), company.node(), company.bundle());
        // `dgt member init` keeps this bundle, and makes an admin key that stays away from the node.
        company.user().ok(&format!(
            "umask 077
             dgt init --name {node}
             rm node/keys/admin.* node/{node}.pub
             mkdir {name}
             dgt keys export {bundle}
             dgt client add teller --role write --private > teller.token
             dgt client add partner --role read > partner.token"
        ));
    });
    site.introduce();
    let members = "alpha.pub beta.pub gamma.pub delta.pub";
    site.alpha
        .user()
        .ok(&format!("dgt genesis new --name banks {flags} --budget 10GB/day --member {members}"));
}

/// Runs a command with the company's admin key, and waits until all nodes have its block.
fn as_admin(site: &FullSite, company: &Company, command: &str) {
    company.user().ok(&format!("{command} --key {}/admin.priv", company.name()));
    site.wait_same_head();
}

fn share_deals(site: &FullSite) {
    for company in site.companies() {
        as_admin(site, company, &format!("dgt member set {} --node {}", company.name(), company.node()));
    }
    let create = "dgt container create deals 'id STRING PRIMARY KEY, terms STRING PRIVATE'";
    as_admin(site, &site.alpha, &format!("{create} --holder beta.pub --holder gamma.pub"));
    put(site, DEALS[0]);
}

fn put(site: &FullSite, (id, terms): (&str, &str)) {
    as_admin(
        site,
        &site.alpha,
        &format!("dgt container put deals id={id} terms={terms} --copies 3 --wait 120"),
    );
}

/// The module of the contract `board`.
pub fn board_module() -> Vec<u8> {
    wat::parse_str(include_str!("board.wat")).expect("a valid module")
}

fn deploy_board(site: &FullSite) {
    let module = board_module();
    site.companies().iter().for_each(|company| company.user().save("board.wasm", &module));
    for company in [&site.alpha, &site.beta, &site.gamma] {
        let ran = company
            .user()
            .run(&format!("dgt contract deploy board.wasm --name board --key {}/admin.priv", company.name()));
        // The third vote decides. A release may exit with 0 before that.
        let awaits_votes = ran.code == Some(4) && company.name() != site.gamma.name();
        assert!(ran.code == Some(0) || awaits_votes, "{ran:?}");
        site.wait_same_head();
    }
    site.alpha.user().ok(&format!("dgt contract call board '{NOTICE}' --idempotency-key first-notice"));
}

fn make_bases(site: &FullSite) {
    site.wait_same_head();
    let (head, source) = (site.alpha.client().head().expect("reading the head"), site.alpha.url());
    let prune = format!(
        "dgt archive old --from {source}
         dgt prune --before {} --archive old --force",
        head.block_num.0
    );
    let install = format!("dgt snapshot install {source} --block {} --replace", head.id);
    for (company, script) in [(&site.beta, prune), (&site.delta, install)] {
        company.stop();
        company.user().ok(&script);
        site.start_all();
    }
}

/// Fills the newest pair of files, and waits until each node has closed its own and stored the filters.
fn close_pair(site: &FullSite, number: u32) {
    commit(site, &filling(&format!("filling-{number}")));
    commit(site, &small(&format!("closing-{number}")));
    site.wait_same_head();
    for company in site.companies() {
        let count =
            |pattern| company.user().ok(&format!("find node/data -maxdepth 1 {pattern}")).lines().count();
        let files = || (count("-name 'block-*.lmdb'"), count("-name '*.filter'"));
        until("the pair is closed", files, |&(pairs, filters)| pairs > 1 && filters == 2 * (pairs - 1));
    }
}

fn small(name: &str) -> proto::Batch {
    sign_batch(&key(Curve::Ed25519, "filler"), &[set(name, 1)])
}

fn commit(site: &FullSite, batch: &proto::Batch) {
    site.alpha.client().commit(batch, PATIENCE).expect("committing a batch");
}
