//! A network as a bank runs it, with every feature switched on. Most faults need two features at once.
//!
//! The four companies of docs/operate/four-companies.md each have an admin key and one node. Every node has TLS, a
//! login, a private store and a closed pair of files. Three admin keys must accept a proposal.
//!
//! | company | node | holds the private container `deals` | is special in that |
//! |---|---|---|---|
//! | alpha | a1 | yes, and owns it | it has all blocks |
//! | beta | b1 | yes | it has pruned its first pair |
//! | gamma | g1 | yes | its vote key is in `ssh-agent` |
//! | delta | d1 | no | it was installed from a snapshot |
//!
//! `deals` has the columns `id` and `terms`, and the rows [`DEALS`]. The contract `board` stores its payload, and
//! outputs the one before it, which at first is [`NOTICE`].
//!
//! The site is made once (`history`), and each test gets a copy (`prepared`). What ages or belongs to one place is made
//! anew for each copy: ports, certificates, the agent and its socket.

mod agent;
mod company;
mod compose;
mod folder;
mod history;
mod prepared;

use genesis::NetworkFile;

use crate::postgres::Certificate;
use crate::released::Released;
use crate::testnet::free_ports;
use crate::wait::until;

pub use agent::Agent;
pub use company::Company;
pub use history::{DEALS, NOTICE, board_module};

/// How the companies run their nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    /// As processes, each in a folder. Needs OpenSSL and `ssh-agent`.
    Folders,
    /// In the projects that `dgt deploy compose` writes. Also needs Docker and root.
    Compose,
}

/// Dropping it ends its processes, and removes its folders and all that it has in Docker.
pub struct FullSite {
    pub alpha: Company,
    pub beta: Company,
    pub gamma: Company,
    pub delta: Company,
    /// Has gamma's vote key.
    pub agent: Agent,
}

impl FullSite {
    /// A copy whose nodes all vote.
    pub fn start(form: Form) -> Self {
        let site = Self::create(form);
        site.start_all();
        site
    }

    /// A copy whose nodes are stopped. They have been moved, so they vote only once all four have started.
    pub fn create(form: Form) -> Self {
        let site = Self::vacant(form, None);
        prepared::copy_to(&site);
        site.move_in();
        site
    }

    /// A site in folders that a release has made and runs. Its administrators type that release's commands, too.
    pub fn start_with(release: Released) -> Self {
        let site = history::make(Some(release));
        site.agent.start();
        site.start_all();
        site
    }

    pub fn companies(&self) -> [&Company; 4] {
        [&self.alpha, &self.beta, &self.gamma, &self.delta]
    }

    /// Starts the nodes that are stopped, and waits until all are ready.
    pub fn start_all(&self) {
        self.at_once(Company::start);
        self.companies().into_iter().for_each(Company::wait_ready);
    }

    pub fn stop_all(&self) {
        self.at_once(Company::stop);
    }

    /// Waits until all four nodes have the same newest block.
    pub fn wait_same_head(&self) {
        let heads = || self.companies().map(|company| company.client().head().expect("reading the head").id);
        until("all nodes are at the same block", heads, |heads| heads.iter().all(|head| *head == heads[0]));
    }

    /// Four empty machines.
    fn vacant(form: Form, release: Option<Released>) -> Self {
        if form == Form::Compose {
            crate::tools::require_root();
            crate::docker::require_docker();
        }
        // The ports of the nodes are interleaved.
        let first = free_ports(4 + 2 * u64::from(company::PORT_STEP));
        let [alpha, beta, gamma, delta] = [("alpha", 0), ("beta", 1), ("gamma", 2), ("delta", 3)]
            .map(|(name, index)| Company::new(form, name, first + index, release));
        Self { agent: Agent::new(form, gamma.user()), alpha, beta, gamma, delta }
    }

    /// Adapts the companies' files to this copy's addresses, as after a move to other machines.
    fn move_in(&self) {
        self.agent.start();
        self.agent.tell(&self.gamma);
        let authority = Certificate::self_signed(&self.alpha.user().file("authority"), "full site");
        let addresses = self.companies().map(|company| (company.node().to_owned(), company.address()));
        let network = NetworkFile::parse(&self.alpha.user().read("network.toml")).expect("the network file");
        let network = network.with_addresses(addresses.into()).expect("valid addresses").to_toml();
        self.introduce();
        self.at_once(|company| {
            company.user().save("network.toml", &network);
            company.user().save(".dgt/credentials", self.credentials_of(company));
            company.install(&authority);
        });
    }

    /// Gives all companies each other's `.pub` files. Keys that exist are kept.
    fn introduce(&self) {
        for company in self.companies() {
            let (name, node, address) = (company.name(), company.node(), company.address());
            company.user().ok(&format!("dgt member init {name} --node {node}={address}"));
            let file = format!("{name}.pub");
            let text = company.user().read(&file);
            self.companies().iter().for_each(|other| other.user().save(&file, &text));
        }
    }

    fn credentials_of(&self, company: &Company) -> String {
        let line = |other: &Company| {
            let file = if other.name() == company.name() { "teller.token" } else { "partner.token" };
            format!("{} {}\n", other.url(), other.user().read(file))
        };
        self.companies().map(line).concat()
    }

    fn at_once(&self, step: impl Fn(&Company) + Sync) {
        std::thread::scope(|scope| {
            for company in self.companies() {
                scope.spawn(|| step(company));
            }
        });
    }
}
