//! Two of four companies vanish. The other two follow "Relaunching" in the runbook, and carry on.

use tests::page::Page;
use tests::relaunched::shown;
use tests::user::{assert_says, assert_says_all};

use super::years::{Admission, admit};
use crate::operate::docker::companies::company::Company;
use crate::operate::docker::companies::{commands, four_companies, pay, runbook};

const STAYING: &str = "a1,b1";

/// Runs a block of the runbook. [`Company::run`] would turn the `a1` in the list of validators into the own node.
fn follow(company: &Company, name: &str, placeholders: &[(&str, &str)]) -> String {
    let block = Page::read("docs/operate/runbook.md").block(name).replace(STAYING, "STAYING");
    let placeholders = [placeholders, &[("STAYING", STAYING)]].concat();
    block.lines().map(|line| company.run_with(line, &placeholders)).collect()
}

/// The height and the id of a company's newest block.
fn newest_block(company: &Company) -> (u64, String) {
    let [list] = Page::read("docs/operate/relaunch.md").commands("newest-block");
    let listed = company.run(&list);
    let cells = Vec::from_iter(listed.lines().nth(1).unwrap().split(','));
    (cells[0].parse().unwrap(), cells[1].to_owned())
}

/// Returns the new network id.
fn relaunch(companies: &[Company]) -> String {
    let (height, block) = companies.iter().map(newest_block).max().unwrap();
    for company in companies {
        company.run("docker compose stop");
    }
    let height = height.to_string();
    let agreed = [("HEIGHT", height.as_str()), ("BLOCK", block.as_str())];
    let ids = Vec::from_iter(companies.iter().map(|company| {
        follow(company, "relaunch-roll-back", &agreed);
        shown(&follow(company, "relaunch-dry-run", &[]), "network")
    }));
    assert_eq!(ids[0], ids[1]);
    for company in companies {
        follow(company, "relaunch", &[(" ID", &format!(" {}", ids[0]))]);
    }
    for company in companies {
        company.wait_votes_in(1);
        company.wait_healthy(&company.nodes[0]);
    }
    ids[0].clone()
}

#[test]
#[ignore = "needs Docker"]
fn two_of_four_companies_relaunch_pay_admit_a_third_and_verify() {
    let (mut companies, old_id) = four_companies();
    pay(&companies);
    companies[0].run("cp network.toml ../old.toml");
    for vanished in companies.split_off(2) {
        vanished.run("docker compose kill; docker compose down -v");
    }
    let ([invoice], [balance]) = (commands("pay"), commands("balance"));
    let [lost, next] = ["1043", "1044"].map(|number| invoice.replace("1042", number));
    assert_says(&companies[0].run(&format!("! {lost} --wait 2 2>&1")), "error");

    let id = relaunch(&companies);
    assert_ne!(id, old_id);
    let new_id = format!("={id}");
    for company in &companies {
        assert_says(&company.run(&format!("! {balance} 2>&1")), &format!("pinned to the network {old_id}"));
        assert_eq!(company.run("dgt genesis id network.toml").trim(), id);
        follow(company, "relaunch-pin", &[("=ID", &new_id)]);
        assert_eq!(company.run(&balance), "30\n");
    }

    let alpha = &companies[0];
    assert_says(&alpha.run(&invoice), "already paid");
    alpha.run(&next);
    companies[1].wait_for(&balance, "60\n");
    alpha.run("dgt dec transfer beta-1044 --by member:alpha:teller --proof > paid.json");
    assert_says(&alpha.run("dgt verify-proof paid.json --network network.toml --strict"), "paid");
    alpha.run("! dgt verify-proof paid.json --network ../old.toml");
    // The next upgrade regenerates the site from the new network file.
    let [deploy, _, up] = runbook("upgrade-compose");
    alpha.run_with(&deploy, &[(" ID ", &format!(" {id} "))]);
    alpha.run(&up);

    let epsilon = Company::new("epsilon", 1);
    follow(&epsilon, "relaunch-pin", &[("=ID", &new_id)]);
    let admission = Admission { proposal: "relaunch-propose-node", voters: 1..2, epoch: 2 };
    admit(&mut companies, epsilon, &id, admission);
    let epsilon = &companies[2];
    epsilon.run("dgt member set epsilon --node e1 --key ../epsilon/admin.priv");
    companies[0].run(&lost);
    companies.iter().for_each(|company| company.wait_for(&balance, "90\n"));

    for company in &companies {
        let verified = follow(company, "relaunch-verify", &[(" ID", &format!(" {id}"))]);
        assert_says_all(&verified, &["unvoted", "a1, b1"]);
    }
    for company in &companies {
        company.wait_votes_in(2);
        company.check_secrets();
    }
}
