//! Runs the commands of docs/operate/four-companies.md, with a folder and a Compose project for each company.

mod company;
mod long {
    mod years;
}

use self::company::Company;
use tests::page::Page;
use tests::sites::network_id;
use tests::user::assert_says;

/// The commands in the page's section with this heading.
fn commands<const N: usize>(heading: &str) -> [String; N] {
    Page::read("docs/operate/four-companies.md").section(heading).lines()
}

/// Takes the companies from nothing to a running network, and returns its id.
fn found(companies: &[Company], init: &str, genesis: &str) -> String {
    let [_, _, show] = commands("Keys and the network file");
    let first = &companies[0];
    for company in companies {
        company.run(init);
        company.send(&format!("{}.pub", company.name), first, "");
    }
    let id = network_id(&first.run(genesis));
    let start: [String; 4] = commands("With Compose");
    std::thread::scope(|scope| {
        for company in companies {
            first.send("network.toml", company, "");
            scope.spawn(|| {
                assert_eq!(network_id(&company.run(&show)), id);
                company.start(&start, &id);
            });
        }
    });
    companies.iter().for_each(|company| company.wait_votes_in(0));
    id
}

fn pay(companies: &[Company]) {
    let [open_payer, open_payee, pay, show] = commands("A first payment");
    assert_says(
        &companies[0].run(&format!("! {open_payer} 2>&1")),
        "Ask the administrator of your company (alpha, ",
    );
    let [request, enrol] = commands("A first user");
    for command in [request, enrol, open_payer, open_payee, pay] {
        companies[0].run(&command);
    }
    companies.iter().for_each(|company| company.wait_for(&show, "30"));
}

fn four_companies() -> (Vec<Company>, String) {
    tests::containers::require_docker();
    let companies = Vec::from(["alpha", "beta", "gamma", "delta"].map(|name| Company::new(name, 1)));
    let [init, genesis, _] = commands("Keys and the network file");
    let id = found(&companies, &init, &genesis);
    (companies, id)
}

#[test]
#[ignore = "needs Docker"]
fn four_projects_commit_a_payment_and_expose_no_key() {
    let (companies, _) = four_companies();
    pay(&companies);
    let addresses = companies[1].client(0).get("/network")["data"]["addresses"].take();
    for company in &companies {
        assert_eq!(addresses[&company.nodes[0]], company.address(0));
        company.check_secrets();
    }
    assert_says(&companies[0].run("docker compose exec -T a1 dgt doctor"), "errors: 0");
}

#[test]
fn a_company_types_at_most_eight_commands() {
    let first: [String; 3] = commands("Keys and the network file");
    for tool in ["With Compose", "With Helm"] {
        assert!(first.len() + commands::<4>(tool).len() <= 8);
    }
}
