//! docs/operate/recovery.md, and the procedures in docs/reference/recovery.md.

use std::ffi::OsString;

use tests::full_site::{Company, Form, FullSite};
use tests::node::{Node, Start};
use tests::user::suggested;

use super::{accept, come_back, has_own_value, head, id_of, quoted, run, takes_part, write_own_value};

const REFERENCE: &str = "../reference/recovery";
const BY_HAND: &str = "By hand";

/// Starts the node with flags. It trusts the site's authority, as a node does that follows a URL.
fn start_with(company: &Company, flags: &str) -> Node {
    let authority = format!("SSL_CERT_FILE={}", company.user().file("tls/authority.crt").display());
    let start = Start::as_settled(company.home(), &["env", &authority].map(OsString::from));
    flags.trim_start_matches("dgt start").split_whitespace().fold(start, Start::arg).serve()
}

/// Lets the site run the node again, once it has taken part.
#[track_caller]
fn hand_back(company: &Company, node: Node) {
    takes_part(company);
    node.stop();
    company.start();
    company.wait_ready();
}

/// Loses the machine, and writes the settings and the certificate again on an empty one.
fn lose_configuration(company: &Company) {
    company.user().ok("cp node/etc/{dgt.toml,api.*} .");
    company.lose_machine();
    company.user().ok("mkdir -p node/etc; mv dgt.toml api.* node/etc");
}

fn add_teller(company: &Company) {
    company.user().ok(&format!(
        "dgt client add teller --role write --private > teller.token
         echo {} $(cat teller.token) >> .dgt/credentials",
        company.url()
    ));
}

fn join(site: &FullSite, company: &Company) -> String {
    let join = quoted(REFERENCE, BY_HAND, "dgt join").replace("HOST:PORT", &company.address());
    run(company, &join, &[("URL", &site.alpha.url()), ("ID", &id_of(company)), ("NAME", company.node())])
}

fn replace_lost_keys(site: &FullSite) {
    let FullSite { alpha, beta, .. } = site;
    lose_configuration(beta);
    let printed = join(site, beta);
    run(beta, &quoted(REFERENCE, BY_HAND, "dgt backup restore"), &[("SET", "set")]);
    add_teller(beta);
    let node = start_with(beta, "");
    let replace = suggested(&printed, "dgt topology replace");
    alpha.user().ok(&format!("{replace} --for-approval --key alpha/admin.priv"));
    accept(site, "replace b1");
    beta.user().wait_for("dgt status", ", votes\n");
    let record = quoted(REFERENCE, BY_HAND, "dgt member set");
    beta.user().ok(&format!("{record} beta --node b1 --key beta/admin.priv"));
    site.wait_same_head();
    alpha.user().ok("dgt container put deals id=D-19 terms=for-new-keys --copies 3 --key alpha/admin.priv");
    has_own_value(site);
    hand_back(beta, node);
}

mod long {
    use serde_json::json;
    use tests::lmdb::{self, CONSENSUS};
    use tests::user::assert_says;

    use crate::backup::restoring::tours::{fill, lines};

    use super::*;

    fn set_aside(heading: &str) -> String {
        quoted("recovery", heading, "dgt doctor --set-aside")
    }

    #[test]
    #[ignore = "needs openssl and ssh-agent"]
    fn all_nodes_and_then_too_many_are_restored_at_once() {
        let site = FullSite::start(Form::Folders);
        write_own_value(&site);
        let rollback = rollback_to_head(&site);
        site.stop_all();
        for company in site.companies() {
            company.back_up("set");
            come_back(company, "set");
            company.user().ok(&quoted(super::REFERENCE, super::BY_HAND, "dgt next-start --trust-vote-store"));
        }
        site.start_all();
        site.companies().into_iter().for_each(takes_part);

        for company in [&site.beta, &site.gamma] {
            come_back(company, "set");
        }
        for company in [&site.beta, &site.gamma] {
            company.start();
        }
        for company in site.companies() {
            company.user().wait_for("dgt status", "too many nodes were restored");
        }
        site.stop_all();
        site.companies().iter().for_each(|company| drop(company.user().ok(&rollback)));
        site.start_all();
        site.companies().into_iter().for_each(takes_part);
        has_own_value(&site);
    }

    #[test]
    #[ignore = "needs the LMDB tools, openssl and ssh-agent"]
    fn votes_are_damaged_a_node_halts_and_the_network_is_rolled_back() {
        let site = FullSite::start(Form::Folders);
        write_own_value(&site);
        mend_damaged_votes(&site.gamma);
        empty_a_halted_node(&site);
        roll_back_twice(&site);
    }

    fn mend_damaged_votes(company: &Company) {
        company.stop();
        let file = company.home().file(CONSENSUS);
        let flip = |value: &str| format!("{}{}", u8::from(value.starts_with('0')), &value[1..]);
        lmdb::load(&lmdb::with_value(&lmdb::dump(&file), "06", flip), &file);
        company.start();
        company.user().wait_for("dgt status", "observes");
        company.stop();
        let [start] = lines(super::REFERENCE, "damaged-votes");
        hand_back(company, start_with(company, &start));
    }

    /// Leaves the proof that a node writes when it halts.
    fn halt(company: &Company) {
        company.stop();
        let proof =
            json!({"network_id": id_of(company), "time": "now", "reason": "a fork", "certificates": []});
        company.user().save("node/keys/halted.json", proof.to_string());
        assert_says(&Start::as_settled(company.home(), &[]).refusal(), "this node halted");
    }

    fn empty_a_halted_node(site: &FullSite) {
        let (_, block) = head(site);
        halt(&site.beta);
        site.stop_all();
        for company in site.companies() {
            company.back_up("halted");
            let blocks = company.user().ok(&quoted("recovery", "A halted node", "dgt export"));
            assert_says(blocks.lines().last().unwrap(), &block);
        }
        site.beta.user().ok(&set_aside("A halted node"));
        site.start_all();
        takes_part(&site.beta);
        has_own_value(site);
    }

    /// The page's command for the newest block.
    fn rollback_to_head(site: &FullSite) -> String {
        let (height, block) = head(site);
        assert_says(&site.beta.user().ok(&quoted("recovery", "Rolling back", "dgt block list")), &block);
        let [rollback] = lines("recovery", "roll-back");
        fill(&rollback, &[("120", &height), ("ID", &block), ("DIR", "node")])
    }

    fn roll_back_twice(site: &FullSite) {
        let FullSite { alpha, beta, gamma, delta, .. } = site;
        let rollback = rollback_to_head(site);
        alpha
            .user()
            .ok("dgt container put deals id=D-19 terms=to-be-undone --copies 3 --key alpha/admin.priv");
        site.wait_same_head();
        beta.user().ok("dgt backup create node/backup/older; cp -r node/backup/older .");
        halt(delta);
        site.stop_all();
        for company in site.companies() {
            let before = company.user().ok("dgt digest");
            company.user().ok(&format!("{rollback} --dry-run"));
            assert_eq!(company.user().ok("dgt digest"), before);
        }
        let printed = [alpha, beta, delta].map(|company| company.user().ok(&rollback));
        let network = alpha.user().read("node/etc/network.toml");
        site.companies().iter().for_each(|company| company.user().save("network.toml", &network));
        let id = id_of(alpha);
        printed.iter().for_each(|printed| assert_says(printed, &id));
        // Gamma has lost its ledger.
        gamma.user().ok(&format!("{}; cp network.toml node/etc", set_aside("Rolling back")));
        site.start_all();
        site.companies().into_iter().for_each(takes_part);

        come_back(beta, "older");
        beta.start();
        takes_part(beta);
        has_own_value(site);
        for holder in [alpha, beta, gamma] {
            assert!(!holder.user().ok("dgt container rows deals").contains("D-19"));
            holder.user().ok("dgt private purge");
            holder.user().fails("grep -r to-be-undone node/data");
        }

        site.stop_all();
        let again = quoted("recovery", "Rolling back", "--from-network");
        for company in site.companies() {
            run(company, &format!("{rollback} {again}"), &[("ID", &id)]);
        }
        site.start_all();
        site.companies().into_iter().for_each(takes_part);
    }

    #[test]
    #[ignore = "needs openssl and ssh-agent"]
    fn machines_die_and_something_is_missing() {
        let site = FullSite::start(Form::Folders);
        let FullSite { alpha, beta, gamma, delta, .. } = &site;
        let install =
            format!("dgt snapshot install {} --block {} --network network.toml", alpha.url(), head(&site).1);
        for (company, first) in [(gamma, ""), (beta, &install)] {
            lose_configuration(company);
            run(company, &format!("dgt keys import alpha/a1.keys; {first}"), &[]);
            add_teller(company);
            let flags = quoted(REFERENCE, BY_HAND, "dgt start --restored").replace("FILE", "network.toml");
            hand_back(company, start_with(company, &flags));
        }

        write_own_value(&site);
        for company in [beta, delta] {
            company.user().ok("dgt backup create node/backup/set; cp -r node/backup/set .");
        }
        replace_lost_keys(&site);

        // The committee has changed since delta's set.
        come_back(delta, "set");
        join(&site, delta);
        hand_back(delta, start_with(delta, ""));
    }
}
