//! A company's node in the project that `dgt deploy compose` writes, in the folder `site`.

use std::sync::Arc;

use genesis::NetworkFile;
use serde_json::{Map, json};
use tempfile::TempDir;

use super::agent;
use super::company::{Company, Machine, PROFILE};
use crate::binary::Ran;
use crate::docker::{HOME, Project, Release, USER, compose_program, docker, host_address, image, try_docker};
use crate::user::User;

pub(super) struct Compose(Project);

impl Compose {
    pub(super) fn new(folder: &Arc<TempDir>) -> Self {
        Self(Project::new(folder, "site/docker-compose.yml"))
    }

    /// Copies files from the folder `node` into the volumes of a container that exists, as the node's own.
    fn copy_in(&self, company: &Company, files: &str) {
        let container = self.0.container(company.node());
        let pack = format!("tar -C node --numeric-owner --owner={USER} --group={USER} -c {files}");
        company.user().ok(&format!("{pack} | docker cp - {container}:{HOME}"));
    }

    /// What `docker inspect` says about the node's container, if there is one.
    fn state(&self, company: &Company, field: &str) -> Option<String> {
        let container = Some(self.0.container(company.node())).filter(|id| !id.is_empty())?;
        Some(docker(&["inspect", "--format", &format!("{{{{.State.{field}}}}}"), &container]))
    }

    fn is_running(&self, company: &Company) -> bool {
        self.state(company, "Running").is_some_and(|running| running == "true")
    }
}

/// Runs a command of Compose in the project's folder.
fn compose(company: &Company, words: &str) -> Ran {
    company.user().run(&format!("cd site; {} {words}", compose_program()))
}

/// The file `docker-compose.override.yml`. JSON is YAML.
fn changes(company: &Company) -> String {
    let settings = company.settings(HOME).map(|(name, value)| {
        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        (format!("DGT_{}", name.replace('.', "_").to_ascii_uppercase()), value)
    });
    let environment = Map::from_iter(settings.map(|(name, value)| (name, value.into())));
    let has_agent = company.user().file("agent").exists();
    let volumes = Vec::from_iter(has_agent.then(|| format!("../agent:{}", agent::MOUNT)));
    format!("{:#}\n", json!({"services": {company.node(): {"environment": environment, "volumes": volumes}}}))
}

impl Machine for Compose {
    fn host(&self) -> &'static str {
        host_address()
    }

    fn admin_port(&self, _: &Company) -> u16 {
        8115
    }

    fn equip(&self, user: User) -> User {
        // Docker finds a user's own Compose plugin there.
        let config = std::env::home_dir().unwrap_or_default().join(".docker");
        let profile = user.file(PROFILE);
        user.with("COMPOSE_PROJECT_NAME", self.0.name())
            .with("DOCKER_CONFIG", config)
            .with("BASH_ENV", profile)
    }

    fn install(&self, company: &Company) {
        let user = company.user();
        let id = NetworkFile::parse(&user.read("network.toml")).expect("the network file").network_id();
        company.pin_network("network.toml");
        user.ok(&format!(
            "dgt deploy compose {} --network network.toml --network-id {id} --out site
             printf 'DGT_IMAGE=%s\\nDGT_BIND=%s\\n' {} {} >> site/.env
             rm node/etc/dgt.toml",
            company.name(),
            image(Release::This),
            self.host(),
        ));
        user.save("site/docker-compose.override.yml", changes(company));
        compose(company, "up --no-start").ok();
        self.copy_in(company, "etc keys data");
        user.ok("rm -r node");
    }

    fn start(&self, company: &Company) {
        if !self.is_running(company) {
            compose(company, "up -d").ok();
        }
    }

    fn stop(&self, company: &Company) {
        if self.is_running(company) {
            compose(company, "stop").ok();
            assert_eq!(self.state(company, "ExitCode").as_deref(), Some("0"), "{}", company.node());
        }
    }

    fn on_node(&self, company: &Company, words: &str) -> Ran {
        let node = company.node();
        match self.is_running(company) {
            true => compose(company, &format!("exec -T {node} dgt {words}")),
            false => compose(company, &format!("run --rm --no-deps -T {node} {words}")),
        }
    }

    fn last_words(&self, company: &Company) -> String {
        try_docker(&["logs", &self.0.container(company.node())]).stderr
    }

    fn fetch_home(&self, company: &Company) {
        company.user().ok("rm -rf node");
        self.0.copy_out(company.node(), HOME, &company.home.path());
    }

    fn back_up(&self, company: &Company, set: &str) {
        let path = format!("{HOME}/backup/{set}");
        self.on_node(company, &format!("backup create {path}")).ok();
        self.0.copy_out(company.node(), &path, &company.user().file(set));
    }

    fn lose(&self, company: &Company) {
        compose(company, "down --timeout 0 --volumes").ok();
    }

    fn restore(&self, company: &Company, set: &str) {
        self.on_node(company, &format!("keys import - < ../{}", company.bundle())).ok();
        self.on_node(company, &format!("backup restore - < <(tar -C ../{set} -c .)")).ok();
    }
}
