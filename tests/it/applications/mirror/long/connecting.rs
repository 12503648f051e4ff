//! Checks that `dgt feed` connects in the same way as psql for each case in `connecting.cases`. The servers' logs show
//! who logged in, and how.

use std::collections::BTreeSet;
use std::net::TcpListener;
use std::process::Command;

use tests::binary::{Ran, run};
use tests::feed::{MIRROR, Mirrored};
use tests::node::Home;
use tests::page::Page;
use tests::postgres::{Certificate, Postgres, SUPERUSER, openssl, program};
use tests::user::assert_says;

const ROLES: &str = r#"
    CREATE DATABASE bank;
    CREATE DATABASE "Zoë's db";
    SELECT format('CREATE USER %I SUPERUSER', unnest('{bank, reader, holder, only_tls, never_tls}'::text[])) \gexec
    CREATE USER clerk SUPERUSER PASSWORD 'test:pass\word';
    CREATE USER feed PASSWORD 'PASSWORD';
    CREATE DATABASE consortium OWNER feed;
    SET password_encryption = md5;
    CREATE USER old SUPERUSER PASSWORD 'test:pass\word';"#;

const ACCESS_RULES: &str = "
    local     all clerk          scram-sha-256
    host      all clerk,feed all scram-sha-256
    host      all old        all md5
    hostssl   all holder     all cert
    hostnossl all only_tls   all reject
    hostssl   all never_tls  all reject
    host      all all        all trust";

struct Servers {
    /// This site's PostgreSQL server is named `main` in the test cases. It listens on the port `$MAIN` and on a socket
    /// in `$SOCKETS`, and uses TLS and `ACCESS_RULES`.
    site: Mirrored,
    /// The server that `PGHOST` and `PGPORT` point to. It has no TLS and requires no password.
    spare: Postgres,
    /// Listens on the port `$SILENT` and never responds.
    silent: TcpListener,
    /// The certificate authority in `$KEYS/ca.crt`. A second authority, `other.crt`, has the same name but a different
    /// key.
    authority: Certificate,
    /// The operating system user who runs the test, written as `me` in the cases.
    system_user: String,
}

impl Servers {
    fn start() -> Self {
        let mut site = Mirrored::start();
        let mut spare = Postgres::start();
        for server in [&site.postgres, &spare] {
            server.psql(SUPERUSER, ROLES);
            server.configure("listen_addresses = localhost\nlog_connections = on\nlog_line_prefix = '%h '");
        }
        let system_user = run(Command::new("id").arg("-un")).ok().trim().to_owned();
        run(spare.client("createuser").args(["--superuser", &system_user])).ok();
        spare.psql(SUPERUSER, "ALTER USER reader SET default_transaction_read_only = on");
        spare.configure(&format!("unix_socket_directories = '{0},@{0}'", spare.socket_folder().display()));
        spare.restart();
        let [authority, _] =
            ["ca", "other"].map(|name| Certificate::self_signed(&site.home.scratch(name), "Test CA"));
        authority.issue(&site.home.scratch("holder"), "holder", &[]);
        // The subject alternative names override the common name, so this certificate is not valid for `db.invalid`.
        let own = authority.issue(
            &site.home.scratch("server"),
            "db.invalid",
            &["subjectAltName=DNS:localhost,IP:127.0.0.1"],
        );
        site.postgres.enable_tls(&own, &authority);
        site.postgres.set_access_rules(ACCESS_RULES);
        Self { site, spare, silent: TcpListener::bind("127.0.0.1:0").unwrap(), authority, system_user }
    }

    /// Runs a script in which the function `connect` calls `client`. Returns the script's output and the logins that
    /// the servers recorded.
    fn run(&self, client: &Command, script: &str) -> (Ran, BTreeSet<String>) {
        let home = Home::new();
        let main = &self.site.postgres;
        let mut bash = home.at_home("bash");
        bash.args(["-c", &format!("{}\n{script}", include_str!("connecting.sh")), "bash"]);
        self.spare.set_environment(&mut bash).arg(client.get_program()).args(client.get_args());
        bash.env("PGSYSCONFDIR", home.scratch("etc")).env("KEYS", self.site.home.scratch(""));
        bash.env("MAIN", main.port().to_string()).env("SOCKETS", main.socket_folder());
        bash.env("SILENT", self.silent.local_addr().unwrap().port().to_string());
        let before =
            [("main", main), ("spare", &self.spare)].map(|(name, server)| (name, server, server.log().len()));
        let ran = run(&mut bash);
        let mut logins = BTreeSet::new();
        for (name, server, length) in before {
            logins.extend(server.log()[length..].lines().filter_map(|line| self.login(name, line)));
        }
        (ran, logins)
    }

    /// Translates a line of a server's log into `SERVER TRANSPORT USER DATABASE`.
    fn login(&self, server: &str, line: &str) -> Option<String> {
        let between = |start, end| Some(line.split_once(start)?.1.split_once(end)?.0);
        let user =
            between("connection authorized: user=", " database=").filter(|_| !line.contains("pg_isready"))?;
        let user = if user == self.system_user { "me" } else { user };
        let transport =
            between("protocol=", ",").unwrap_or(if line.starts_with("[local]") { "socket" } else { "plain" });
        Some(format!("{server} {transport} {user} {}", between(" database=", " application_name=")?))
    }

    fn feed(&self) -> Command {
        let mut feed = self.site.home.command();
        feed.args(["feed", "--once", "--from", self.site.client.url(), "--home"]).arg(self.site.home.path());
        feed
    }

    /// Runs a case with psql and with the feed. Returns `None` if both behave as expected, and otherwise describes what
    /// each did.
    fn deviation(&self, expected: &str, script: &str) -> Option<String> {
        let (psql, psql_logins) =
            self.run(Command::new(program("psql")).args(["-Xwc", r"\conninfo"]), script);
        let (feed, logins) = self.run(&self.feed(), script);
        let is_expected = match (expected.split_once(": "), psql.code, feed.code) {
            (None, Some(0), Some(0)) => logins == psql_logins && logins.contains(expected),
            (Some(("fails", words)), Some(2), Some(1)) | (Some(("only psql", words)), Some(0), Some(1)) => {
                feed.stderr.contains(words)
            }
            _ => false,
        };
        let shows_password = format!("{feed:?}").contains(":pass");
        (!is_expected || shows_password).then(|| {
            format!("{expected} | {script}\npsql: {psql_logins:?} {psql:?}\nfeed: {logins:?} {feed:?}")
        })
    }

    fn check(&self, headings: &[&str]) {
        let sections = include_str!("connecting.cases").split("\n## ");
        let sections = headings
            .iter()
            .map(|heading| sections.clone().find_map(|text| text.strip_prefix(heading)).unwrap());
        let cases =
            sections.flat_map(|section| section.trim().lines()).map(|line| line.split_once(" | ").unwrap());
        let deviations: Vec<_> =
            cases.filter_map(|(expected, script)| self.deviation(expected, script)).collect();
        assert!(deviations.is_empty(), "{}", deviations.join("\n\n"));
    }

    fn check_with(&mut self, certificate: &Certificate, heading: &str) {
        self.site.postgres.enable_tls(certificate, &self.authority);
        self.check(&[heading]);
    }
}

#[test]
#[ignore = "needs PostgreSQL and openssl"]
fn the_feed_connects_wherever_psql_does() {
    let servers = Servers::start();
    servers.check(&["Names", "Several hosts", "Services", "Passwords"]);

    let port = servers.site.postgres.port().to_string();
    let recipe = Page::read("docs/build/postgresql-connections.md").block("production");
    let recipe = recipe.replace("db.example", "localhost").replace("5432", &port);
    let script = format!("cp $KEYS/ca.crt .\n{recipe}connect service=consortium");
    assert_eq!(servers.deviation("main TLSv1.3 feed consortium", &script), None);
    let output = servers.run(&servers.feed(), &script).0.ok();
    assert_says(&output, &format!("consortium on localhost:{port} as feed, verify-full"));

    let error = servers.run(&servers.feed(), "connect 'host=127.0.0.1 dbname=nothing'").0.failed(1);
    assert!(!error.contains("TLS"), "the error must not mention TLS, which was optional: {error}");
}

#[test]
#[ignore = "needs PostgreSQL and openssl"]
fn the_feed_trusts_the_servers_that_psql_trusts() {
    let mut servers = Servers::start();
    servers.check(&["TLS"]);

    // Test `sslrootcert=system` only with the feed, because psql 15 does not support that setting.
    let system = |authority| {
        let script = format!(
            "SSL_CERT_FILE=$KEYS/{authority}.crt connect \"$TCP dbname={MIRROR} sslrootcert=system\""
        );
        servers.run(&servers.feed(), &script).0
    };
    assert_says(&system("ca").ok(), "verify-full");
    assert_says(&system("other").failed(1), "invalid peer certificate");

    let path = servers.site.home.scratch("server");
    let own = servers.authority.issue(&path, "localhost", &[]);
    servers.check_with(&own, "Version 1");
    let expire = "x509 -req -in server.csr -CA ca.crt -CAkey ca.key -days -1 -out server.crt";
    run(openssl().args(expire.split(' ')).current_dir(path.parent().unwrap())).ok();
    servers.check_with(&own, "Expired");
    servers.check_with(&Certificate::self_signed(&path, "*.db.invalid"), "Self-signed");
}
