//! What a member runs around its node: a replica, a feed, a proxy, and programs that pay through that proxy.

use std::process::Child;

use tests::binary;
use tests::feed::{Feed, MIRROR, digest};
use tests::full_site::{Company, FullSite};
use tests::nginx::{Configuration, Nginx};
use tests::node::{Home, Node, Start};
use tests::postgres::Postgres;
use tests::released::{PREVIOUS, Released};
use tests::testnet::free_ports;
use tests::tls::certificate;
use tests::tools;
use tests::user::User;
use tests::wait::until;

/// Each program's command, and the keys with which it pays in turn.
const PROGRAMS: [(&str, &str); 3] =
    [("python pay.py", "p1 p2 p3 p4"), ("node pay.mjs", "j1 j2 j3 j4"), ("bash pay.sh", "c1 c2 c3 c4")];
/// What each of these keys owns at first.
const FUNDS: usize = 5000;

/// A program that pays until the file `stop` exists. Dropping it kills the process.
struct Payer {
    process: Child,
    keys: &'static str,
    log: String,
}

impl Drop for Payer {
    fn drop(&mut self) {
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}

pub(super) struct BackOffice {
    payers: Vec<Payer>,
    feed: Option<Feed>,
    replica: Option<Node>,
    _proxy: Nginx,
    postgres: Postgres,
    replica_port: u16,
    /// Its folder is the replica's.
    home: Home,
    user: User,
    /// The two nodes that the replica and the proxy know.
    sources: [String; 2],
}

impl BackOffice {
    /// Starts everything with the previous release's program and libraries.
    pub(super) fn open(site: &FullSite) -> Self {
        tools::require("node");
        let (home, companies) = (Home::new(), [&site.alpha, &site.gamma]);
        let user = home
            .user()
            .with_programs(tools::installed("python-client/bin"))
            .with("DGT_HOME", home.path())
            .with("SSL_CERT_FILE", home.scratch("nodes.pem"));
        user.save("nodes.pem", site.alpha.user().read("tls/authority.crt"));
        user.save("network.toml", site.alpha.user().read("network.toml"));
        let token = user
            .clone()
            .using(&PREVIOUS.dgt())
            .ok("dgt init --home logins > /dev/null; dgt client add office --role write --home logins");
        let sources = companies.map(Company::url);
        user.ok(&format!(
            "umask 077; printf '%s {}\\n' {} > .dgt/credentials",
            token.trim(),
            sources.join(" ")
        ));
        for company in companies {
            let clients = company.user().read("node/etc/clients.toml");
            company
                .user()
                .save("node/etc/clients.toml", clients + "\n" + &user.read("logins/etc/clients.toml"));
            user.wait_for(
                &format!("dgt block list --url {} > /dev/null && echo known", company.url()),
                "known",
            );
        }

        certificate(&home, "proxy");
        let upstream = sources.clone().map(|url| url.replace("localhost", "127.0.0.1"));
        let proxy = Configuration::new(&home, &upstream).with("dgt-test", "localhost").start();
        let postgres = Postgres::start();
        postgres.create_database(MIRROR);

        PREVIOUS.unpack("api/python/src api/javascript", &user.file("release"));
        user.save("pay.py", include_str!("pay.py"));
        user.save("pay.mjs", include_str!("pay.mjs"));
        user.save("pay.sh", include_str!("pay.sh"));
        user.ok("dgt keygen shop --key-dir .");
        user.ok(&format!("echo '{} {}' >> .dgt/credentials", proxy.url, token.trim()));
        let programs = user
            .clone()
            .using(&PREVIOUS.dgt())
            .with("PROXY", &proxy.url)
            .with("TOKEN", token.trim())
            .with("PYTHONPATH", user.file("release/api/python/src"))
            .with("SSL_CERT_FILE", home.scratch("proxy.pem"))
            .with("NODE_EXTRA_CA_CERTS", home.scratch("proxy.pem"));
        let payers = PROGRAMS.into_iter().map(|(program, keys)| {
            for key in keys.split(' ') {
                user.ok(&format!("dgt keygen {key} --key-dir ."));
                let public = user.read(&format!("{key}.pub"));
                site.alpha.user().ok(&format!(
                    "dgt dec payout sale {FUNDS} --to $(dgt dec account id {public}) --tid {key} --key alpha/admin.priv"
                ));
            }
            let log = format!("{}.log", keys.replace(' ', "-"));
            user.save(&log, "");
            let process = programs.command(&format!("exec {program} {keys} > {log} 2>&1")).spawn().unwrap();
            Payer { process, keys, log }
        });
        let payers = payers.collect();

        let mut office = Self {
            payers,
            feed: None,
            replica: None,
            _proxy: proxy,
            postgres,
            replica_port: free_ports(1),
            home,
            user,
            sources,
        };
        office.switch_to(Some(PREVIOUS));
        office
    }

    /// Restarts the replica and the feed with a release, or else with the tested `dgt`.
    pub(super) fn switch_to(&mut self, release: Option<Released>) {
        self.replica.take().map(Node::stop);
        let user = self.user.clone().using(&release.map_or_else(|| binary::dgt().to_owned(), Released::dgt));
        let certificates = format!("SSL_CERT_FILE={}", self.home.scratch("nodes.pem").display());
        let wrapper =
            [vec!["env".into(), certificates.into()], release.map(Released::instead).unwrap_or_default()];
        let start = Start::as_settled(&self.home, &wrapper.concat())
            .set(&["api.login=false"])
            .arg("--network=network.toml")
            .arg(format!("--follow={}", self.sources.join(",")))
            .arg(format!("--api=127.0.0.1:{}", self.replica_port));
        self.replica = Some(start.serve());
        self.feed.take().map(Feed::stop);
        self.feed = Some(Feed::start(&mut user.command(&self.feed_command(MIRROR))));
    }

    fn feed_command(&self, database: &str) -> String {
        let database = self.postgres.url(database);
        format!("exec dgt feed '{database}' --from http://127.0.0.1:{}", self.replica_port)
    }

    /// How many payments each program has made. None may have failed.
    fn paid(&self) -> Vec<usize> {
        let count = |payer: &Payer| {
            let log = self.user.read(&payer.log);
            assert!(log.lines().all(|line| line.parse::<usize>().is_ok()), "a payment has failed:\n{log}");
            log.lines().count()
        };
        self.payers.iter().map(count).collect()
    }

    /// Waits until each program has paid again, and the mirror has a new block.
    pub(super) fn go_on(&self) {
        let progress = || {
            let height = self.postgres.psql(MIRROR, "SELECT count(*) FROM ledger.blocks").parse().unwrap();
            [self.paid(), vec![height]].concat()
        };
        let before = progress();
        until("the back office works", progress, |now| {
            now.iter().zip(&before).all(|(now, before)| now > before)
        });
    }

    /// Ends the programs, and returns the number of their payments.
    pub(super) fn stop_paying(&mut self) -> usize {
        self.user.save("stop", "");
        for payer in &mut self.payers {
            assert!(payer.process.wait().unwrap().success(), "{}", self.user.read(&payer.log));
        }
        self.paid().iter().sum()
    }

    /// Checks that each key has lost exactly what its program has reported as paid, and that the shop has the sum.
    pub(super) fn check_balances(&self) {
        let balance = |key: &str| {
            let printed = self.user.ok(&format!("dgt dec balance {key}.pub --url {}", self.sources[0]));
            printed.trim().parse::<usize>().unwrap()
        };
        let paid = self.paid();
        println!("payments by Python, JavaScript and the command: {paid:?}");
        for (payer, payments) in self.payers.iter().zip(&paid) {
            let keys = Vec::from_iter(payer.keys.split(' '));
            for (turn, key) in keys.iter().enumerate() {
                assert_eq!(balance(key), FUNDS - (turn..*payments).step_by(keys.len()).count(), "{key}");
            }
        }
        assert_eq!(balance("shop"), paid.iter().sum::<usize>());
    }

    /// Checks that the mirror has each payment once, and equals a new one. Returns the stopped replica's folder.
    pub(super) fn close(mut self, head: &str, payments: usize) -> Home {
        self.postgres.await_answer(MIRROR, "SELECT block FROM ledger.cursor", head);
        self.feed.take().map(Feed::stop);
        let invoices = "SELECT count(*), count(DISTINCT (payer, transfer_id)), sum(amount)::int \
            FROM ledger.payments WHERE transfer_id LIKE 'invoice-%'";
        assert_eq!(self.postgres.psql(MIRROR, invoices), format!("{payments}|{payments}|{payments}"));
        self.postgres.create_database("fresh");
        self.user.ok(&format!("{} --once", self.feed_command("fresh")));
        assert_eq!(digest(&self.postgres, MIRROR), digest(&self.postgres, "fresh"));
        self.replica.take().map(Node::stop);
        self.home
    }
}
