//! The consortium's processes: four nodes with a login, two gateways, and a feed with its PostgreSQL.
//!
//! All share the working directory of [`Consortium`]. `staff.credentials` has a token for every node. The nodes are on
//! loopback, so no client pins the network's id.

use std::collections::BTreeMap;

use jiff::Timestamp;
use tests::client::Client;
use tests::feed::{Feed, MIRROR};
use tests::gateway::Gateway;
use tests::node::{Home, Node, Start};
use tests::postgres::Postgres;
use tests::relaunched::{Consortium, TWO_STAY, shown};
use tests::user::User;
use tests::wait::until;

use super::clock::Clock;
use super::request::{COMPANIES, Company, HOLDERS, SURVIVORS};

/// The day on which the auditor's token expires.
pub(super) const END_OF_AUDIT: &str = "2031-03-20";

pub(super) struct Site {
    // The processes come first, so that they end before the clock and the folder.
    feed: Option<Feed>,
    /// One for makers and clerks, and one for checkers.
    pub(super) gateways: Vec<Gateway>,
    pub(super) nodes: BTreeMap<Company, Node>,
    pub(super) postgres: Postgres,
    pub(super) clock: Clock,
    /// Has the moved clock, but no node's URL.
    user: User,
    homes: [Home; 4],
    clients: [Client; 4],
    network_id: String,
    /// Whether the members have relaunched the network.
    pub(super) is_relaunched: bool,
}

impl Site {
    /// Starts the nodes of a new, closed network.
    pub(super) fn start(now: Timestamp) -> Self {
        let consortium = Consortium::create("--closed --budget '1GB/day 100MB'");
        let homes = consortium.partners().map(|partner| partner.home.clone());
        let urls = consortium.partners().map(|partner| {
            let (host, port) = partner.address.split_once(':').unwrap();
            format!("http://{host}:{}", port.parse::<u16>().unwrap() + 1)
        });
        let clock = Clock::start(homes[0].scratch("clock"), now);
        let user = clock.equip(homes[0].user());
        user.ok(&format!(
            "umask 077
             dgt client add staff --role write --private --home a1 > staff.token
             dgt client add auditor --role read --private --container deals --expires {END_OF_AUDIT} --home a1 > auditor.token
             dgt client add viewer --role read --container prices --home a1 > viewer.token
             for node in b1 g1 d1; do cp a1/etc/clients.toml $node/etc/; done
             for name in staff auditor viewer; do
               for url in {}; do echo $url $(cat $name.token); done > $name.credentials
             done",
            urls.join(" ")
        ));
        let user = user.with("DGT_CREDENTIALS", homes[0].scratch("staff.credentials"));
        for (company, home) in COMPANIES.into_iter().zip(&homes) {
            home.configure("api.login", true);
            if HOLDERS.contains(&company) {
                let member = user.read(&format!("{}/admin.pub", company.name()));
                home.configure("private.member", format!("'{member}'"));
            }
        }
        let postgres = Postgres::start();
        postgres.create_database(MIRROR);
        let mut site = Self {
            feed: None,
            gateways: Vec::new(),
            nodes: BTreeMap::new(),
            postgres,
            clock,
            homes,
            clients: urls.map(|url| Client::insecure(&url, Some(&user.read("staff.token")))),
            network_id: user.ok("dgt genesis id network.toml").trim().to_owned(),
            is_relaunched: false,
            user,
        };
        site.start_nodes(&COMPANIES);
        site.start_feed();
        site
    }

    /// A user whose commands go to a company's node.
    pub(super) fn user(&self, company: Company) -> User {
        let user = self.user.clone().asking(self.client(company));
        if self.is_relaunched { user.with("DGT_ACCEPT_UNVOTED", &self.network_id) } else { user }
    }

    pub(super) fn client(&self, company: Company) -> &Client {
        &self.clients[company as usize]
    }

    /// The companies whose nodes run.
    pub(super) fn running(&self) -> Vec<Company> {
        self.nodes.keys().copied().collect()
    }

    /// Starts nodes, and waits until they are ready.
    pub(super) fn start_nodes(&mut self, companies: &[Company]) {
        for &company in companies {
            let start = Start::as_settled(&self.homes[company as usize], &self.clock.wrapper());
            self.nodes.insert(company, start.serve());
        }
        companies.iter().for_each(|company| self.client(*company).wait_ready());
        self.wait_level();
    }

    /// Waits until every running node has the blocks that any has now. The next request may go to any node.
    pub(super) fn wait_level(&self) {
        let heights =
            Vec::from_iter(self.nodes.keys().map(|company| (self.client(*company).head().height, company)));
        let highest = heights.iter().max().unwrap().0;
        for (_, company) in heights.into_iter().filter(|(height, _)| *height < highest) {
            let what = format!("{} has block {highest}", company.node());
            until(&what, || self.client(*company).head().height, |height| *height >= highest);
        }
    }

    /// Waits until the network can spare a node.
    pub(super) fn wait_all_vote(&self) {
        for client in &self.clients {
            until(
                "all nodes vote",
                || client.status(),
                |status| status["duty"] == "votes" && status["heard"] == 4,
            );
        }
    }

    /// Backs up a running node.
    pub(super) fn back_up(&self, company: Company) {
        self.user.ok(&format!(
            "dgt backup create {0}/backup/set --running --home {0}; mv {0}/backup/set {0}.backup",
            company.node()
        ));
    }

    /// Replaces the folder of a stopped node with its backup.
    pub(super) fn restore(&self, company: Company) {
        let (name, node) = (company.name(), company.node());
        self.user.ok(&format!(
            "rm -r {node}
             dgt keys import {name}/{node}.keys --home {node}
             dgt backup restore {node}.backup --network network.toml --home {node}"
        ));
    }

    /// The survivors follow docs/operate/relaunch.md.
    pub(super) fn relaunch(&mut self) {
        self.wait_level();
        let agreed = self.client(Company::Alpha).head();
        self.feed.take().unwrap().stop();
        let ids = SURVIVORS.map(|company| {
            self.nodes.remove(&company).unwrap().stop();
            let on_folder = |words: &str| self.user.ok(&format!("dgt {words} --home {}", company.node()));
            on_folder(&agreed.rollback());
            let id = shown(&on_folder(&format!("relaunch {TWO_STAY} --dry-run")), "network");
            on_folder(&format!("relaunch {TWO_STAY} --to-network {id}"));
            id
        });
        assert_eq!(ids[0], ids[1]);
        let old_id = std::mem::replace(&mut self.network_id, ids[0].clone());
        self.is_relaunched = true;
        // The staff accept the new id, as if with `--network-id`.
        self.homes[0].forget_networks();
        self.start_nodes(&SURVIVORS);
        self.user.ok("cp a1/etc/network.toml network.toml");
        for gateway in &mut self.gateways {
            self.user.ok(&format!(
                "cp network.toml {0}; sed -i s/{old_id}/{1}/ {0}/gateway.toml",
                gateway.folder().display(),
                self.network_id
            ));
            gateway.restart();
        }
        self.start_feed();
    }

    fn start_feed(&mut self) {
        let sources = Vec::from_iter(self.nodes.keys().map(|company| self.client(*company).url())).join(",");
        let command =
            format!("exec dgt feed '{}' --from {sources} --network network.toml", self.postgres.url(MIRROR));
        self.feed = Some(Feed::start(&mut self.user(Company::Alpha).command(&command)));
    }
}
