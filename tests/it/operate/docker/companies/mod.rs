//! Runs the commands of docs/operate/four-companies.md, with a folder and a Compose project for each company.

mod company;

use self::company::Company;
use tests::page::Page;
use tests::sites::network_id;
use tests::user::assert_says;

const NAMES: [&str; 4] = ["alpha", "beta", "gamma", "delta"];

/// The commands in the page's code block with this name.
fn commands<const N: usize>(name: &str) -> [String; N] {
    Page::read("docs/operate/four-companies.md").commands(name)
}

/// The commands in the runbook's code block with this name.
fn runbook<const N: usize>(name: &str) -> [String; N] {
    Page::read("docs/operate/runbook.md").commands(name)
}

/// Takes the companies from nothing to a running network, and returns its id.
fn found(companies: &[Company], init: &str, genesis: &str) -> String {
    let [show] = commands("show");
    let first = &companies[0];
    for company in companies {
        company.run(init);
        company.send(&format!("{}.pub", company.name), first, "");
    }
    let id = network_id(&first.run(genesis));
    let start: [String; 4] = commands("compose");
    std::thread::scope(|scope| {
        for company in companies {
            first.send("network.toml", company, "");
            scope.spawn(|| {
                assert_eq!(network_id(&company.run(&show)), id);
                company.start(&start, &id);
            });
        }
    });
    let [pin] = commands("pin");
    for company in companies {
        company.wait_votes_in(0);
        company.run_with(&pin, &[("=ID", &format!("={id}"))]);
    }
    id
}

fn pay(companies: &[Company]) {
    let [request, enrol, issue, fund, pay, show] =
        ["request", "enrol", "issue", "fund", "pay", "balance"].map(|name| commands::<1>(name).concat());
    assert_says(
        &companies[0].run("! dgt container create notes 'id LONG PRIMARY KEY' 2>&1"),
        "Ask the administrator of your company (alpha, ",
    );
    let terms = Page::read("docs/operate/four-companies.md").block("terms");
    // Alpha votes last, so that its node already stores the coin when alpha pays.
    for company in companies.iter().take(3).rev() {
        company.save("site/coin.toml", &terms);
        company.run(&issue);
    }
    for command in [request, enrol, fund, pay] {
        companies[0].run(&command);
    }
    companies.iter().for_each(|company| company.wait_for(&show, "30\n"));
}

fn four_companies() -> (Vec<Company>, String) {
    tests::docker::require_docker();
    let companies = Vec::from(NAMES.map(|name| Company::new(name, 1)));
    let ([init], [genesis]) = (commands("init"), commands("genesis"));
    let id = found(&companies, &init, &genesis);
    (companies, id)
}

#[test]
fn a_company_types_at_most_eight_commands() {
    let first = ["init", "genesis", "show"].map(commands::<1>);
    for tool in ["compose", "helm"] {
        assert!(first.len() + commands::<4>(tool).len() <= 8);
    }
}

#[test]
fn the_readme_has_the_pages_commands_and_neither_has_a_security_flag() {
    let page = Page::read("docs/operate/four-companies.md").all("sh");
    for line in Page::read("README.md").section("Four companies").all("sh").lines() {
        let command = line.split('#').next().unwrap().trim();
        assert_says(&page, &format!("{command}\n"));
    }
    for flag in ["--closed", "--budget", "--strict", "--once", "--set"] {
        assert!(!page.contains(flag), "{flag}");
    }
}

mod long {
    mod defaults;
    mod doctor;
    mod gateway;
    mod relaunch;
    mod years;
}
