//! Switches a network's features on: in each node's folder, and on the chain.

use std::ffi::OsString;

use tests::client::Client;
use tests::faults::mount::Mount;
use tests::full_site::{Agent, Form};
use tests::membership::ADMIN;
use tests::node::Home;
use tests::pairs;
use tests::postgres::Certificate;
use tests::user::User;
use tests::wait::until;

use super::checks;
use super::fleet::Fleet;
use super::machine::Machine;
use super::step::{Feature, Features};

/// The value of `dgt.state.keep_versions`.
pub(super) const KEPT_VERSIONS: u64 = 64;

pub(super) struct Outfit {
    pub(super) features: Features,
    agent: Option<Agent>,
    authority: Option<Certificate>,
    pub(super) root: Home,
    /// Trusts the nodes' certificates, and has their tokens.
    pub(super) user: User,
    /// Lets a node trust the certificates of its sources.
    pub(super) wrapper: Vec<OsString>,
}

impl Outfit {
    pub(super) fn new(features: &Features) -> Self {
        let root = Home::new();
        let (mut user, mut wrapper) = (root.user(), Vec::new());
        let authority = features.contains(&Feature::Login).then(|| {
            let authority = Certificate::self_signed(&root.scratch("authority"), "authority");
            user = user.clone().with("SSL_CERT_FILE", &authority.file);
            wrapper = vec!["env".into(), format!("SSL_CERT_FILE={}", authority.file.display()).into()];
            authority
        });
        let agent = features.contains(&Feature::Agent).then(|| Agent::new(Form::Folders, &user));
        Self { features: features.clone(), agent, authority, root, user, wrapper }
    }

    /// Mounts a disk at a node's folder, and moves the files there.
    pub(super) fn disk_for(&self, home: &Home) -> Option<Mount> {
        self.features.contains(&Feature::Disks).then(|| {
            let folder = home.path();
            self.user.ok(&format!("mkdir -p {folder:?}; mv {folder:?} unmounted"));
            let disk = Mount::large_disk(&folder);
            self.user.ok(&format!("cp -a unmounted/. {folder:?}; rm -r unmounted"));
            disk
        })
    }

    /// Completes the configuration of a validator that has not started yet.
    pub(super) fn equip(&self, machine: &mut Machine) {
        let (home, mut url) = (machine.home.clone(), machine.client.url().to_owned());
        let is_holder = self.features.contains(&Feature::Private);
        if self.features.contains(&Feature::SmallFiles) {
            pairs::close_at_every_mib(&home);
        }
        if is_holder {
            home.configure("private.member", format!("{:?}", self.user.read("admin-0.pub")));
        }
        if let Some(authority) = &self.authority {
            let issued =
                authority.issue(&machine.path("etc/api"), &machine.name, &["subjectAltName=IP:127.0.0.1"]);
            home.configure("api.tls_certificate", format!("{:?}", issued.file));
            home.configure("api.tls_key", format!("{:?}", issued.key));
            home.configure("api.login", true);
            url = url.replace("http:", "https:");
        } else if is_holder {
            // After `dgt join`, the node finds the user's tokens for its sources.
            home.configure("api.login", false);
        }
        if is_holder || self.authority.is_some() {
            let token = machine.dgt("client add teller --role write --private").ok();
            self.user.ok(&format!("mkdir -p .dgt; echo {url} {} >> .dgt/credentials", token.trim()));
            machine.client = Client::insecure(&url, Some(token.trim()));
        }
    }
}

/// Commits what the features need. No rollback goes back to before that.
pub(super) fn prepare_chain(fleet: &mut Fleet) {
    let height = fleet.machines[&1].client.head().height;
    if fleet.has(Feature::KeepVersions) {
        fleet.machines[&1]
            .asker()
            .ok(&format!("dgt proposal create dgt.state.keep_versions={KEPT_VERSIONS} {ADMIN}"));
    }
    if fleet.has(Feature::Contract) {
        fleet.deploy_board();
    }
    if fleet.has(Feature::Owners) {
        fleet.hire_teller();
    }
    if fleet.has(Feature::Private) {
        fleet.share_deals();
    }
    if let Some(agent) = &fleet.outfit.agent {
        agent.make_key();
        fleet.machine(1).rotate("--to node/keys/vote.priv");
    }
    if fleet.machines[&1].client.head().height > height {
        fleet.landmarks.clear();
        checks::after_step(fleet);
    }
}

/// The node notices because the client keeps writing. It must recover by itself.
pub(super) fn restart_agent(fleet: &Fleet) {
    let agent = fleet.outfit.agent.as_ref().unwrap();
    agent.stop();
    let names_it =
        |obstacle: &Option<String>| obstacle.as_ref().is_some_and(|it| it.contains("the agent at"));
    until("the node misses its agent", || fleet.machines[&1].obstacle(), names_it);
    agent.start();
}
