//! One company's machine. The page's commands run in a shell, changed only in names, addresses and placeholders.

use std::path::PathBuf;
use std::sync::Mutex;

use serde_json::json;
use tests::binary::run;
use tests::client::Client;
use tests::docker::{Project, Release, compose_program, docker, host_address, image, try_docker};
use tests::node::{self, Home};
use tests::sites::{secrets_of, texts_in};
use tests::testnet::free_ports;
use tests::user::assert_says;
use tests::wait::{until, wait};

pub(super) struct Company {
    pub(super) name: &'static str,
    pub(super) nodes: Vec<String>,
    /// The first node's port for peers.
    port: u16,
    /// The address on which the REST interfaces are published.
    api_host: &'static str,
    home: Home,
    project: Project,
    /// The shell's working directory.
    folder: Mutex<PathBuf>,
    /// The `export` lines so far, with which each later command begins.
    profile: Mutex<String>,
    /// By default 077: whatever a container reads must be readable even if the administrator is careful.
    umask: &'static str,
    /// All that the commands have printed.
    printed: Mutex<String>,
}

impl Company {
    pub(super) fn new(name: &'static str, nodes: u16) -> Self {
        let folder = node::folder();
        Self {
            name,
            nodes: (1..=nodes).map(|number| format!("{}{number}", &name[..1])).collect(),
            port: free_ports(u64::from(nodes) + 7),
            api_host: "127.0.0.1",
            home: Home::within(&folder, ""),
            project: Project::new(&folder, "site/docker-compose.yml"),
            folder: Mutex::new(folder.path().to_owned()),
            profile: Mutex::default(),
            umask: "077",
            printed: Mutex::default(),
        }
    }

    /// With the usual umask, only the modes that `dgt` sets protect a file.
    pub(super) fn with_usual_umask(self) -> Self {
        Self { umask: "022", ..self }
    }

    /// A path in the administrator's folder.
    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.home.scratch(name)
    }

    /// The id of the first node's Docker container.
    pub(super) fn container(&self) -> String {
        self.project.container(&self.nodes[0])
    }

    /// The host's path of the first node's folder `data`.
    pub(super) fn data(&self) -> PathBuf {
        let volume = self.project.full_name(&format!("{}_data", self.nodes[0]));
        PathBuf::from(docker(&["volume", "inspect", "--format", "{{.Mountpoint}}", &volume])).join("data")
    }

    pub(super) fn address(&self, node: u16) -> String {
        format!("{}:{}", host_address(), self.port + node)
    }

    pub(super) fn client(&self, node: u16) -> Client {
        Client::new(&format!("http://{}:{}", self.api_host, self.port + node + 7))
    }

    pub(super) fn run(&self, line: &str) -> String {
        self.run_with(line, &[])
    }

    /// Runs a line that the page has for alpha or epsilon. A line that names one node runs for each.
    pub(super) fn run_with(&self, line: &str, placeholders: &[(&str, &str)]) -> String {
        let mut line = line.replace("epsilon", "alpha").replace(" e1", " a1").replace("/e1", "/a1");
        for (index, node) in (0..).zip(&self.nodes) {
            let page = format!("a{0}=dgt.alpha.example:810{0}", index + 1);
            line = line.replace(&page, &format!("{node}={}", self.address(index)));
        }
        // The list of all members is the same for everybody.
        if !line.contains("--member") {
            line = line.replace("alpha", self.name);
        }
        let is_for_each = line.contains(" a1 ");
        let nodes = &self.nodes[..if is_for_each { self.nodes.len() } else { 1 }];
        let run = |node: &String| {
            let line = line.replace("a1", node).replace("docker compose", compose_program());
            self.shell(&placeholders.iter().fold(line, |line, (name, value)| line.replace(name, value)))
        };
        nodes.iter().map(run).collect()
    }

    fn shell(&self, line: &str) -> String {
        let mut folder = self.folder.lock().unwrap();
        if let Some(below) = line.strip_prefix("cd ") {
            folder.push(below);
            // The image's name is the one thing that differs from the default.
            return self.set(&format!("DGT_IMAGE={}", image(Release::This)));
        }
        let mut profile = self.profile.lock().unwrap();
        if line.starts_with("export ") {
            *profile += &format!("{line}\n");
        }
        let user = self.home.user().asking(&self.client(0)).with("COMPOSE_PROJECT_NAME", self.project.name());
        let mut shell = user.command(&format!("{profile}umask {}; {line}", self.umask));
        // Docker finds a user's own Compose plugin there.
        shell.envs(std::env::home_dir().map(|home| ("DOCKER_CONFIG", home.join(".docker"))));
        let ran = run(shell.current_dir(&*folder));
        assert_eq!(ran.code, Some(0), "{}: {line}: {ran:?}", self.name);
        *self.printed.lock().unwrap() += &format!("{}{}", ran.stdout, ran.stderr);
        ran.stdout
    }

    /// Adds a line to `.env`.
    fn set(&self, line: &str) -> String {
        let file = self.home.scratch("site/.env");
        std::fs::write(&file, format!("{}{line}\n", std::fs::read_to_string(&file).unwrap())).unwrap();
        String::new()
    }

    /// Runs `dgt deploy` and the commands that follow it, which it must have suggested.
    pub(super) fn start(&self, [deploy, next @ ..]: &[String; 4], id: &str) {
        let printed = self.run_with(deploy, &[(" ID ", &format!(" {id} "))]);
        for line in next {
            if ["alpha", "epsilon"].contains(&self.name) {
                assert_says(&printed, &format!("  {line}\n"));
            }
            self.run(line);
        }
    }

    /// Lets other companies reach the REST interface, without a login.
    pub(super) fn publish_api(&mut self) {
        self.set_variable("DGT_API_LOGIN", "false");
        self.set(&format!("DGT_BIND={}", host_address()));
        self.api_host = host_address();
        self.run("docker compose up -d");
    }

    /// Makes this variable the only change to the first node's service.
    pub(super) fn set_variable(&self, name: &str, value: &str) {
        let changes = json!({"services": {self.nodes[0].as_str(): {"environment": {name: value}}}});
        self.save("site/docker-compose.override.yml", &format!("{changes:#}\n"));
    }

    pub(super) fn save(&self, file: &str, text: &str) {
        std::fs::write(self.home.scratch(file), text).unwrap();
    }

    /// Copies a file into a folder of another company.
    pub(super) fn send(&self, file: &str, to: &Self, folder: &str) {
        let from = self.home.scratch(file);
        let target = to.home.scratch(folder).join(from.file_name().unwrap());
        if from != target {
            std::fs::copy(from, target).unwrap();
        }
    }

    pub(super) fn admin_key(&self) -> String {
        self.secret_file("admin.pub").trim().to_owned()
    }

    fn secret_file(&self, name: &str) -> String {
        std::fs::read_to_string(self.home.scratch(self.name).join(name)).unwrap()
    }

    pub(super) fn wait_votes_in(&self, epoch: u64) {
        for (index, node) in (0..).zip(&self.nodes) {
            let client = self.client(index);
            wait(&format!("{node} is ready"), || match client.try_get("/readyz") {
                Ok(answer) if answer.status == 200 => Ok(()),
                answer => Err(format!("{answer:?}\n{:?}", self.log(node))),
            });
            client.wait_votes_in(epoch);
        }
    }

    pub(super) fn wait_healthy(&self, service: &str) {
        self.project.wait_healthy(service);
    }

    /// Repeats a command until it prints `words`. The node may not have the newest block yet.
    pub(super) fn wait_for(&self, line: &str, words: &str) {
        until(line, || self.run(&format!("{line} || true")), |printed| printed.contains(words));
    }

    fn log(&self, node: &str) -> String {
        let log = try_docker(&["logs", &self.project.container(node)]);
        log.stdout + &log.stderr
    }

    pub(super) fn check_no_warning(&self) {
        let logs: String = self.nodes.iter().map(|node| self.log(node)).collect();
        for text in [logs, self.printed.lock().unwrap().clone()] {
            assert!(!text.contains("warning:"), "{}: {text}", self.name);
        }
    }

    /// No file of the project, no log and no output has a private key, and no container has the admin key.
    pub(super) fn check_secrets(&self) {
        let admin = self.secret_file("admin.priv").trim().to_owned();
        let mut secrets = vec![admin.clone()];
        let mut public = texts_in(&self.home.scratch("site"));
        public.push(("the output".into(), self.printed.lock().unwrap().clone()));
        for node in &self.nodes {
            let own = secrets_of(&self.secret_file(&format!("{node}.keys")));
            let container = self.project.container(node);
            assert_says(&self.log(node), "dgt ");
            public.push(("the log".into(), self.log(node)));
            public.push(("the container".into(), docker(&["inspect", &container])));
            let mounts =
                docker(&["inspect", "--format", "{{range .Mounts}}{{.Destination}} {{end}}", &container]);
            let mut mounts: Vec<&str> = mounts.split(' ').collect();
            mounts.sort_unstable();
            assert_eq!(mounts, ["/dgt", "/dgt/keys", "/network.toml"]);
            let copy = node::folder();
            self.project.copy_out(node, "/dgt/keys", copy.path());
            self.project.copy_out(node, "/dgt/etc", copy.path());
            let inside: String = texts_in(copy.path()).into_iter().map(|(_, text)| text).collect();
            assert!(own.iter().all(|key| inside.contains(key)) && !inside.contains(&admin));
            secrets.extend(own);
        }
        for (place, text) in public {
            assert!(!secrets.iter().any(|key| text.contains(key)), "{} has a private key", place.display());
        }
    }
}
