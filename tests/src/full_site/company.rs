//! One company of the full site: an administrator at a shell, and a node.

use dgt_client::Client;
use parking_lot::Mutex;

use super::Form;
use super::compose::Compose;
use super::folder::Folder;
use crate::binary::Ran;
use crate::node::{self, Home};
use crate::postgres::Certificate;
use crate::released::Released;
use crate::user::User;
use crate::wait::wait;

/// By default, the REST interface is so far above a node's port for peers, and the admin port above that.
pub(super) const PORT_STEP: u16 = 7;

/// With Compose, each shell of the administrator begins with this file.
pub(super) const PROFILE: &str = ".profile";

/// The administrator's folder has what the manual names, here for alpha:
///
/// | file | content |
/// |---|---|
/// | `alpha/admin.priv`, `alpha/a1.keys` | the admin key, and the node's key bundle |
/// | `network.toml`, `alpha.pub` to `delta.pub` | what all companies have |
/// | `node`, or with Compose `site` | the node's folder, or the project |
/// | `tls/node.crt`, `tls/node.key`, `tls/authority.crt` | the originals of the node's `etc/api.crt` and `etc/api.key`, and the issuer of all four |
/// | `teller.token` | may write, and has the right to private values |
/// | `partner.token` | may read. The other companies have it |
/// | `.dgt/credentials` | a token for each of the four nodes |
pub struct Company {
    name: &'static str,
    node: String,
    /// The port for peers.
    port: u16,
    // Dropped before the folder that it uses.
    machine: Box<dyn Machine>,
    /// The node's folder. With Compose, it only passes files to and from the volumes.
    pub(super) home: Home,
    user: User,
    /// What a node in a folder starts with, in place of the tested `dgt`.
    pub(super) release: Mutex<Option<Released>>,
}

/// What differs between the [forms](Form). [`Company`] explains the methods that it has, too.
pub(super) trait Machine: Send + Sync {
    /// The host in the URL and in the address for peers.
    fn host(&self) -> &'static str;
    fn admin_port(&self, company: &Company) -> u16;
    /// Adds the variables with which commands find the node.
    fn equip(&self, user: User) -> User;
    /// Sets up a stopped node from the folder `node`.
    fn install(&self, company: &Company);
    fn start(&self, company: &Company);
    fn stop(&self, company: &Company);
    fn on_node(&self, company: &Company, words: &str) -> Ran;
    /// The log of a node that is no longer needed.
    fn last_words(&self, company: &Company) -> String;
    /// Brings the folder `node` up to date.
    fn fetch_home(&self, company: &Company);
    fn back_up(&self, company: &Company, set: &str);
    fn lose(&self, company: &Company);
    fn restore(&self, company: &Company, set: &str);
}

impl Company {
    pub(super) fn new(form: Form, name: &'static str, port: u16, release: Option<Released>) -> Self {
        let folder = node::folder();
        let machine: Box<dyn Machine> = match form {
            Form::Folders => Box::new(Folder::default()),
            Form::Compose => Box::new(Compose::new(&folder)),
        };
        let home = Home::within(&folder, "node");
        let user = machine.equip(home.user()).with("SSL_CERT_FILE", home.scratch("tls/authority.crt"));
        let user = release.iter().fold(user, |user, release| user.using(&release.dgt()));
        let (node, release) = (format!("{}1", &name[..1]), Mutex::new(release));
        let mut company = Self { name, node, port, machine, home, user, release };
        company.user = company.user.clone().with("DGT_API_URL", company.url());
        company
    }

    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The node's name, which is also that of its Compose service.
    pub fn node(&self) -> &str {
        &self.node
    }

    /// The administrator, whose commands go to this company's node with the teller's token.
    pub fn user(&self) -> &User {
        &self.user
    }

    /// Pins the id that this network file defines. Only Compose needs that: its nodes are not on loopback, and the
    /// administrator has no node's folder.
    pub fn pin_network(&self, file: &str) {
        self.user.ok(&format!("id=$(dgt genesis id {file}); echo export DGT_NETWORK_ID=$id > {PROFILE}"));
    }

    /// The URL of the REST interface. The other companies reach it, too.
    pub fn url(&self) -> String {
        format!("https://{}:{}", self.machine.host(), self.port + PORT_STEP)
    }

    /// The URL of the admin port, as [`Self::on_node`] reaches it.
    pub fn admin_url(&self) -> String {
        format!("http://127.0.0.1:{}", self.machine.admin_port(self))
    }

    /// The teller's token.
    pub fn token(&self) -> String {
        self.user.read("teller.token")
    }

    /// A client with the teller's token. Unlike commands, it does not check the certificate: the library takes the
    /// authorities from the environment, which the tests of a process share.
    pub fn client(&self) -> Client {
        let builder = Client::builder(&self.url()).token(&self.token()).no_proxy();
        builder.danger_accept_any_certificate().build().expect("a valid URL").lenient()
    }

    /// The node's folder. With Compose, this is a new copy of the volumes, so changes do not reach the node.
    pub fn home(&self) -> &Home {
        self.machine.fetch_home(self);
        &self.home
    }

    /// Runs `dgt WORDS` where the node's folder and settings are. With Compose, that is the node's container, or a
    /// container of its own if the node is stopped.
    pub fn on_node(&self, words: &str) -> Ran {
        self.machine.on_node(self, words)
    }

    /// Starts the node unless it runs. It may not answer yet: see [`Self::wait_ready`].
    pub fn start(&self) {
        self.machine.start(self);
    }

    /// Stops the node if it runs, and asserts that it ends with exit code 0.
    pub fn stop(&self) {
        self.machine.stop(self);
    }

    /// Restarts a node in a folder with a release, or else with the tested `dgt`, and waits until it is ready.
    pub fn switch_to(&self, release: Option<Released>) {
        self.stop();
        *self.release.lock() = release;
        self.start();
        self.wait_ready();
    }

    pub fn wait_ready(&self) {
        let client = self.client();
        wait(&format!("{} is ready", self.node), || {
            client.ready().map_err(|error| format!("{error}; {:?}", client.status()))
        });
    }

    /// Backs up the stopped node into the administrator's folder `set`.
    pub fn back_up(&self, set: &str) {
        self.machine.back_up(self, set);
    }

    /// Kills the node, and deletes its folder or its volumes. The administrator's files stay.
    pub fn lose_machine(&self) {
        self.machine.lose(self);
    }

    /// Restores the node onto an empty machine, and leaves it stopped.
    pub fn restore(&self, set: &str) {
        self.machine.restore(self, set);
    }

    /// Where the other nodes reach this one.
    pub fn address(&self) -> String {
        format!("{}:{}", self.machine.host(), self.port)
    }

    pub(super) fn port(&self) -> u16 {
        self.port
    }

    /// The path of the key bundle in the administrator's folder.
    pub(super) fn bundle(&self) -> String {
        format!("{}/{}.keys", self.name, self.node)
    }

    /// The settings of both forms. `home` is where the node sees its folder.
    pub(super) fn settings(&self, home: &str) -> [(&'static str, serde_json::Value); 7] {
        [
            ("api.login", true.into()),
            ("api.tls_certificate", format!("{home}/etc/api.crt").into()),
            ("api.tls_key", format!("{home}/etc/api.key").into()),
            ("private.member", self.user.read(&format!("{}/admin.pub", self.name)).into()),
            ("store.file_mib", 1.into()),
            // The machine may be busy with other tests.
            ("query.wait_ms", 60_000.into()),
            ("query.timeout_ms", 120_000.into()),
        ]
    }

    pub(super) fn install(&self, authority: &Certificate) {
        self.user.ok(&format!("install -D -m 644 '{}' tls/authority.crt", authority.file.display()));
        let host = self.machine.host();
        let kind = if host.parse::<std::net::IpAddr>().is_ok() { "IP" } else { "DNS" };
        let names = format!("subjectAltName={kind}:{host}");
        authority.issue(&self.user.file("tls/node"), &self.node, &[&names]);
        self.user.ok("cp network.toml node/etc/
             dgt config put etc/api.crt --home node < tls/node.crt
             dgt config put etc/api.key --home node < tls/node.key");
        self.machine.install(self);
    }
}

impl Drop for Company {
    #[allow(clippy::print_stderr, reason = "a failed test shows why")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            let log = self.machine.last_words(self);
            let lines = Vec::from_iter(log.lines());
            eprintln!(
                "The log of {} ends with:\n{}",
                self.node,
                lines[lines.len().saturating_sub(10)..].join("\n")
            );
        }
    }
}
