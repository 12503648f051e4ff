//! The runbook: what the companies do after the first day, and another shape.

use std::ops::Range;

use tests::docker::{Release, image};
use tests::page::Page;
use tests::user::assert_says;

use crate::operate::docker::companies::company::Company;
use crate::operate::docker::companies::{commands, found, four_companies, pay, runbook};

/// The voters accept the open proposal that `dgt proposal list` shows with `words`.
pub(super) fn accept(voters: &[Company], words: &str) {
    let [list, vote] = runbook("vote");
    for company in voters {
        company.wait_for(&list, words);
        let listed = company.run(&format!("{list} -F csv"));
        let id = listed.lines().nth(1).unwrap().split(',').next().unwrap();
        company.run_with(&vote, &[("PROPOSAL", id)]);
    }
}

pub(super) struct Admission {
    /// The runbook's block with which the first company proposes the node.
    pub(super) proposal: &'static str,
    /// The positions of the companies that accept.
    pub(super) voters: Range<usize>,
    /// The first epoch in which the node votes.
    pub(super) epoch: u64,
}

/// Follows "A fifth company" until epsilon's node votes, and its admin key is authorized.
pub(super) fn admit(companies: &mut Vec<Company>, epsilon: Company, id: &str, admission: Admission) {
    let Admission { proposal, voters, epoch } = admission;
    companies[0].publish_api();
    companies[0].wait_votes_in(epoch - 1);
    let [init, deploy, cd, import, up] = runbook("join");
    let ([propose], [authorize]) = (runbook(proposal), runbook("propose-admin"));
    epsilon.run(&init);
    let deploy = deploy.replace("https://dgt.alpha.example:8108", companies[0].client(0).url());
    epsilon.start(&[deploy, cd, import, up], id);
    epsilon.send("site/change.json", &companies[0], "site");
    companies[0].run(&propose);
    accept(&companies[voters.clone()], "add e1");
    companies.push(epsilon);
    companies.iter().for_each(|company| company.wait_votes_in(epoch));

    let keys = Vec::from_iter(companies.iter().map(Company::admin_key)).join(",");
    companies[0].run_with(&authorize, &[("KEYS", &keys)]);
    accept(&companies[voters], "authorized_keys");
    companies.iter().for_each(|company| company.wait_for("dgt settings list", &keys));
}

#[test]
#[ignore = "needs Docker"]
fn the_companies_vote_upgrade_rotate_and_restore() {
    let (companies, id) = four_companies();
    let [propose] = runbook("propose");
    companies[0].run(&propose);
    accept(&companies[1..3], "max_batches_per_block");
    companies[3].wait_for("dgt settings list", "max_batches_per_block: 500");

    let [deploy, choose, up] = runbook("upgrade-compose");
    let alpha = &companies[0];
    alpha.run_with(&deploy, &[(" ID ", &format!(" {id} "))]);
    alpha.run_with(&choose, &[("=IMAGE", &format!("={}", image(Release::Next)))]);
    alpha.run(&up);
    alpha.wait_votes_in(0);
    assert_says(&alpha.run("docker inspect $(docker compose ps -q)"), image(Release::Next));

    let [rotate, export] = runbook("rotate");
    alpha.run(&rotate);
    alpha.run(&export);
    let [import, declare] = runbook("without-a-backup");
    alpha.run("docker compose down -v");
    alpha.run(&import);
    alpha.run(&declare);
    alpha.run(&up);
    alpha.wait_votes_in(1);
    // Without delta, the quorum needs the restored node.
    companies[3].run("docker compose stop");
    pay(&companies[..3]);
    alpha.check_secrets();
}

#[test]
#[ignore = "needs Docker and openssl"]
fn a_company_turns_on_the_login_with_ipv6() {
    let (companies, id) = four_companies();
    let alpha = &companies[0];
    let page = Page::read("docs/operate/runbook.md");
    alpha.run(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout api.key -out api.crt -subj /CN=test \
         -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:localhost",
    );
    alpha.run(&page.block("login"));
    alpha.run(&format!("cat > docker-compose.override.yml <<END\n{}END", page.block("login-settings")));
    let [deploy, _, up] = runbook("upgrade-compose");
    alpha.run_with(&deploy, &[(" ID ", &format!(" {id} --ipv6 "))]);
    alpha.run("docker compose down");
    alpha.run(&up);
    alpha.wait_for("docker compose exec -T a1 dgt status", "votes");
    let url = alpha.client(0).url().replace("http://127.0.0.1", "https://localhost");
    let status = format!("SSL_CERT_FILE=api.crt dgt status --url {url} 2>&1");
    alpha.wait_for(&status, "token");
    alpha.run(&format!("mkdir -p ~/.dgt; echo {url} $(cat teller.token) > ~/.dgt/credentials; {status}"));
    assert_says(&alpha.run("docker compose exec -T a1 dgt config show"), "[::]:8101");
}

#[test]
#[ignore = "needs Docker"]
fn a_fifth_company_joins() {
    let (mut companies, id) = four_companies();
    pay(&companies);
    let admission = Admission { proposal: "propose-node", voters: 1..3, epoch: 1 };
    admit(&mut companies, Company::new("epsilon", 1), &id, admission);
    // Without delta, the quorum needs the fifth node.
    companies[3].run("docker compose stop");
    let epsilon = &companies[4];
    epsilon.run("dgt member set epsilon --node e1 --key ../epsilon/admin.priv");
    for [command] in ["request", "enrol"].map(commands::<1>) {
        epsilon.run(&command);
    }
    epsilon.run("dgt bgt set fifth 1");
    epsilon.run(&runbook::<1>("propose")[0]);
    epsilon.check_secrets();
}

#[test]
#[ignore = "needs Docker"]
fn two_companies_with_four_nodes_each_commit_a_payment() {
    tests::docker::require_docker();
    let companies = ["alpha", "beta"].map(|name| Company::new(name, 4));
    let [init, genesis] = Page::read("docs/reference/deployments.md").commands("two-clusters");
    found(&companies, &init, &genesis);
    pay(&companies);
    companies.iter().for_each(Company::check_secrets);
}
