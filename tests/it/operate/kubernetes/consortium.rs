//! Companies that set up a network as docs/operate/four-companies.md says, each in a namespace of its own.

use tests::kubernetes::Kubernetes;
use tests::page::Page;
use tests::sites::network_id;

use super::company::Company;
use super::pages;

pub(super) struct Consortium<'a> {
    pub(super) companies: Vec<Company<'a>>,
    pub(super) id: String,
}

impl<'a> Consortium<'a> {
    pub(super) fn of_four(cluster: &'a Kubernetes) -> Self {
        Self::found(cluster, &["alpha", "beta", "gamma", "delta"], 1)
    }

    /// `nodes` is 1, or 4 for each of two companies.
    pub(super) fn found(cluster: &'a Kubernetes, names: &[&'static str], nodes: usize) -> Self {
        let companies = Vec::from_iter(names.iter().map(|name| Company::new(cluster, name, nodes)));
        let commands = match nodes {
            1 => pages::companies("init") + &pages::companies("genesis"),
            _ => Page::read("docs/reference/deployments.md").block("two-clusters"),
        };
        let (init, genesis) = commands.split_once('\n').unwrap();
        let first = &companies[0];
        let send = |name: &str, from: &Company<'_>, to: &Company<'_>| {
            std::fs::write(to.file(name), std::fs::read(from.file(name)).unwrap()).unwrap();
        };
        for company in &companies {
            let own =
                |line: String, (number, node)| line.replace(&format!("a{number}="), &format!("{node}="));
            company.run(&(1..).zip(&company.nodes).fold(init.to_owned(), own));
            send(&format!("{}.pub", company.name), company, first);
        }
        let is_meant = |word: &&str| word.strip_suffix(".pub").is_none_or(|name| names.contains(&name));
        let id =
            network_id(&first.run(&Vec::from_iter(genesis.split_whitespace().filter(is_meant)).join(" ")));
        companies.iter().for_each(|company| send("network.toml", first, company));
        let network = Self { companies, id };
        network.each(|company| {
            assert_eq!(network_id(&company.run(&pages::companies("show"))), network.id);
            company.deploy(&network.id);
        });
        network.each(Company::wait_ready);
        network.each(|company| _ = company.run(&(pages::companies("request") + &pages::companies("enrol"))));
        network
    }

    /// Lets all companies act at the same time.
    pub(super) fn each(&self, act: impl Fn(&Company<'a>) + Sync) {
        together(&self.companies, act);
    }

    /// Issues the coin, and makes the page's payment.
    pub(super) fn pay(&self) {
        // Alpha votes last, so that its node already stores the coin when alpha pays.
        for company in self.companies.iter().take(3).rev() {
            std::fs::write(company.file("site/coin.toml"), pages::companies("terms")).unwrap();
            company.run(&pages::companies("issue"));
        }
        // Without beta, alpha's tellers pay alpha.
        let payee = self.companies.get(1).map_or("member:alpha", |_| "member:beta");
        let [fund, pay, balance] =
            ["fund", "pay", "balance"].map(|name| pages::companies(name).replace("member:beta", payee));
        self.companies[0].run(&(fund + &pay));
        self.each(|company| company.wait_for(&balance, "30\n"));
    }

    /// Gives the `bgt` wallets of alice and bob 70 and 30, as data that a test can lose and restore.
    pub(super) fn fill_wallets(&self) {
        self.companies[0].run("dgt bgt set alice 100; dgt bgt set bob 0; dgt bgt trans alice bob 30");
        self.each(|company| company.wait_for("dgt bgt show bob", "bob 30"));
    }

    /// Commits a write through the first company while the last is stopped, so that all others must have voted.
    pub(super) fn commit_without_last(&self, wallet: &str) {
        let last = self.companies.last().unwrap();
        self.each(Company::wait_ready);
        last.wait_for("kubectl exec a1-0 -- dgt healthcheck --spare", "can spare this node");
        last.run("stop");
        self.companies[0].run(&format!("dgt bgt set {wallet} 1"));
        last.run("start");
        last.wait_ready();
    }
}

pub(super) fn together<'a>(companies: &[Company<'a>], act: impl Fn(&Company<'a>) + Sync) {
    std::thread::scope(|scope| {
        for company in companies {
            scope.spawn(|| act(company));
        }
    });
}
