//! Four companies follow the page without a security flag. The test then tries each of their ports and files.

mod members;
mod outsiders;

use tests::docker::{host_address, require_docker};
use tests::tools::{require, require_root};
use tests::user::assert_says;

use crate::operate::docker::companies::company::Company;
use crate::operate::docker::companies::{NAMES, commands, found, pay};

#[test]
#[ignore = "needs Docker, root and curl"]
fn four_projects_commit_a_payment_and_are_safe_by_default() {
    require_root();
    require_docker();
    for tool in ["curl", "nsenter", "setpriv"] {
        require(tool);
    }
    let companies = NAMES.map(|name| Company::new(name, 1).with_usual_umask());
    let ([init], [genesis]) = (commands("init"), commands("genesis"));
    found(&companies, &init, &genesis);
    pay(&companies);
    let [alpha, beta, _, delta] = &companies;
    let addresses = beta.client(0).get("/network")["data"]["addresses"].take();
    for company in &companies {
        assert_eq!(addresses[&company.nodes[0]], company.address(0));
        company.check_no_warning();
        company.check_secrets();
    }
    assert_says(&alpha.run("docker compose exec -T a1 dgt doctor"), "errors: 0");

    outsiders::check_stranger(&companies);
    outsiders::check_other_user(alpha);
    members::check_former_member(&companies);
    members::check_runaway_job(&companies);
    opening_the_rest_port_stops_the_node(delta);
}

fn opening_the_rest_port_stops_the_node(company: &Company) {
    company.run_with("echo DGT_BIND=HOST >> .env; docker compose up -d", &[("HOST", host_address())]);
    company.wait_for("docker compose logs 2>&1", "api.login is not set");
}
