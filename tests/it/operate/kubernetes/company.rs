//! One company: its administrator's shell, and its namespace. Commands are written for `alpha` and its node `a1`.

use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Mutex;

use ledger_types::proto::client::BatchList;
use ledger_types::signature::Curve;
use prost::Message as _;
use serde_json::Value;
use tests::binary::{self, Ran, run};
use tests::kubernetes::Kubernetes;
use tests::load::{fresh, set};
use tests::node::Home;
use tests::user::assert_says;
use tests::wait::wait;

use super::pages;

pub(super) struct Company<'a> {
    pub(super) name: &'static str,
    pub(super) nodes: Vec<String>,
    cluster: &'a Kubernetes,
    home: Home,
    /// The warnings that successful scripts have printed.
    warnings: Mutex<Vec<String>>,
    /// The id that the administrator has pinned.
    network_id: Mutex<Option<String>>,
}

impl<'a> Company<'a> {
    pub(super) fn new(cluster: &'a Kubernetes, name: &'static str, nodes: usize) -> Self {
        let nodes = (1..=nodes).map(|number| format!("{}{number}", &name[..1])).collect();
        let company = Self {
            name,
            nodes,
            cluster,
            home: Home::new(),
            warnings: Mutex::default(),
            network_id: Mutex::default(),
        };
        let context = format!(
            "current-context: own\ncontexts: [{{name: own, context: {{cluster: test, user: admin, namespace: {name}}}}}]"
        );
        std::fs::write(company.file("kubeconfig"), context).unwrap();
        company.run(
            "kubectl create namespace alpha
             kubectl label namespace alpha pod-security.kubernetes.io/enforce=restricted",
        );
        company
    }

    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.home.scratch(name)
    }

    pub(super) fn run(&self, script: &str) -> String {
        self.try_on(&self.nodes[0], script).ok()
    }

    /// Runs a script for one of the company's nodes.
    pub(super) fn try_on(&self, node: &str, script: &str) -> Ran {
        let script = format!("{}{script}", pages::kubernetes("functions"));
        // Ids are hexadecimal, and may contain the node's name.
        let is_word = |c: char| c.is_ascii_alphanumeric();
        let words = script.split_inclusive(|c| !is_word(c)).map(|part| {
            let (word, rest) = part.split_at(part.trim_end_matches(|c| !is_word(c)).len());
            match word {
                "alpha" => [self.name, rest].concat(),
                "a1" => [node, rest].concat(),
                _ => part.to_owned(),
            }
        });
        self.verbatim(&words.collect::<String>())
    }

    /// Runs a script unchanged, in the folder `site` once that exists.
    pub(super) fn verbatim(&self, script: &str) -> Ran {
        let mut shell = self.home.at_home("env");
        self.cluster.enter(&mut shell);
        let preamble = r#"export KUBECONFIG="$HOME/kubeconfig:$KUBECONFIG" PATH="${0%/*}:$PATH"; [ ! -d site ] || cd site"#;
        shell.args(["timeout", "300", "sh", "-ec", &format!("{preamble}\n{script}")]).arg(binary::dgt());
        shell.envs(self.network_id.lock().unwrap().clone().map(|id| ("DGT_NETWORK_ID", id)));
        // The shell reaches Services by name, as a pod of the namespace does. That stands for `kubectl port-forward`,
        // which ends whenever the pod is replaced.
        shell.env("LOCALDOMAIN", format!("{}.svc.cluster.local", self.name));
        shell.env("DGT_API_URL", format!("https://{}-api:8108", self.nodes[0]));
        let ran = run(shell.env("SSL_CERT_FILE", self.file("site/nodes.crt")));
        if ran.code == Some(0) {
            let lines = ran.stdout.lines().chain(ran.stderr.lines());
            let warnings =
                lines.filter(|line| line.to_lowercase().contains("warning:") || line.contains("WARN"));
            self.warnings.lock().unwrap().extend(warnings.map(str::to_owned));
        }
        ran
    }

    pub(super) fn assert_no_warning(&self) {
        let warnings = self.warnings.lock().unwrap();
        assert!(warnings.is_empty(), "{}: {warnings:#?}", self.name);
    }

    /// Pins the id that the network has after a rollback.
    pub(super) fn pin_new_id(&self) {
        *self.network_id.lock().unwrap() = None;
        self.wait_ready();
        self.wait_for("dgt status -F json", "network_id");
        let id = self.status()["network_id"].as_str().unwrap().to_owned();
        *self.network_id.lock().unwrap() = Some(id);
    }

    /// Repeats a script until it prints `words`, whether or not it succeeds.
    pub(super) fn wait_for(&self, script: &str, words: &str) {
        wait(script, || match self.try_on(&self.nodes[0], script) {
            ran if ran.stdout.contains(words) || ran.stderr.contains(words) => Ok(()),
            ran => Err(format!("{ran:?}")),
        });
    }

    /// Follows the section "With Helm".
    pub(super) fn deploy(&self, id: &str) {
        let page = pages::companies("helm");
        let (deploy, _) = page.split_once("cd site\n").unwrap();
        self.run(&deploy.replace("--network-id ID", &format!("--network-id {id}")));
        self.install(id);
    }

    /// Takes the steps of that section that follow `dgt deploy`, and logs in.
    pub(super) fn install(&self, id: &str) {
        *self.network_id.lock().unwrap() = Some(id.to_owned());
        let page = pages::companies("helm");
        let (_, install) = page.split_once("cd site\n").unwrap();
        for node in &self.nodes {
            // All nodes share one small machine.
            self.add_values(node, "resources: {requests: {cpu: 50m, memory: 128Mi}}");
            self.try_on(node, install).ok();
            // `helm --wait` needs this, but also a quorum and a load balancer.
            self.try_on(
                node,
                "kubectl wait pvc/a1-backups --for jsonpath={.status.phase}=Bound --timeout 2m",
            )
            .ok();
        }
        self.connect();
        self.log_in();
    }

    /// Lets the other companies reach this one's new Services.
    pub(super) fn connect(&self) {
        for node in &self.nodes {
            self.cluster.expose(self.name, &format!("{node}-peers"), &format!("dgt.{}.example", self.name));
        }
    }

    /// Follows the section "The login", which gives the administrator a new token.
    pub(super) fn log_in(&self) {
        for node in &self.nodes {
            self.try_on(
                node,
                "kubectl wait pod/a1-0 --for create --timeout 1m
                 kubectl wait pod/a1-0 --for 'jsonpath={.status.containerStatuses[0].started}=true' --timeout 3m",
            )
            .ok();
        }
        let token = pages::kubernetes(if self.nodes.len() == 1 { "token" } else { "shared-token" });
        self.run(&format!("rm -f admin.token\n{token}"));
        for service in ["a1-api", "alpha-ready"] {
            self.run(&pages::kubernetes("log-in").replace("127.0.0.1", service));
        }
    }

    /// Writes `~/batch`, signed by the key that the company has enrolled. Returns the batch's id.
    pub(super) fn save_batch(&self, number: u32) -> String {
        let key = std::fs::read_to_string(self.file(".dgt/keys/default.priv")).unwrap();
        let batch = fresh(
            &dgt_client::parse_key(Curve::Ed25519, &key).unwrap(),
            [set(&format!("n{number}"), number)],
        );
        let id = batch.header_signature.clone();
        let list = BatchList { batches: vec![batch], ..BatchList::default() };
        std::fs::write(self.file("batch"), list.encode_to_vec()).unwrap();
        id
    }

    /// Adds values to `own.yaml`, which has none of their keys yet.
    pub(super) fn add_own_values(&self, values: &str) {
        let file = std::fs::File::options().append(true).open(self.file("site/own.yaml"));
        writeln!(file.unwrap(), "{values}").unwrap();
    }

    pub(super) fn add_values(&self, node: &str, line: &str) {
        let file = std::fs::File::options().append(true).open(self.file(&format!("site/{node}.yaml")));
        writeln!(file.unwrap(), "{line}").unwrap();
    }

    pub(super) fn wait_ready(&self) {
        for node in &self.nodes {
            if self.try_on(node, "kubectl rollout status statefulset/a1 --timeout 2m").code != Some(0) {
                let story = "kubectl describe pod a1-0; kubectl logs a1-0 --all-containers --tail 30";
                let Ran { stdout, stderr, .. } = self.try_on(node, story);
                panic!("{node} is not ready:\n{stdout}{stderr}");
            }
        }
    }

    /// Waits until Kubernetes knows that the first node runs, but is not ready.
    pub(super) fn wait_not_ready(&self) {
        let state = "{.status.containerStatuses[0].started}-{.status.containerStatuses[0].ready}";
        self.wait_for(&format!("kubectl get pod a1-0 -o jsonpath={state}"), "true-false");
    }

    pub(super) fn status(&self) -> Value {
        serde_json::from_str::<Value>(&self.run("dgt status -F json")).unwrap()["node"].take()
    }

    /// The folder with the files of a claim, such as `a1-data`.
    pub(super) fn claim(&self, name: &str) -> PathBuf {
        self.cluster.volume(&self.run(&format!("kubectl get pvc {name} -o jsonpath={{.spec.volumeName}}")))
    }

    pub(super) fn check_health(&self) {
        assert_says(&self.run(&pages::kubernetes("health")), "errors: 0, warnings: 0");
    }
}
