//! A real Kubernetes, which `.ci/kubernetes` runs. It ends with the test's process, even if that is killed.

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use tempfile::TempDir;

use crate::binary::run;
use crate::docker::{Release, image};
use crate::{node, tools, workspace};

pub struct Kubernetes {
    script: Child,
    folder: Arc<TempDir>,
}

impl Kubernetes {
    /// Starts a cluster that has the image which the chart names.
    pub fn start() -> Self {
        tools::require_root();
        tools::require("docker");
        let folder = node::folder();
        let mut up = script("up", folder.path());
        let script = up.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("running .ci/kubernetes");
        let mut cluster = Self { script, folder };
        // This may have to be built, which needs no cluster.
        image(Release::This);
        let mut line = String::new();
        BufReader::new(cluster.script.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        assert!(line.starts_with("ready"), "the cluster did not start");
        cluster.import(Release::This, env!("CARGO_PKG_VERSION"));
        cluster
    }

    /// Makes an image available as `dgt:TAG`.
    pub fn import(&self, release: Release, tag: &str) {
        run(script("import", self.folder.path()).args([image(release), &format!("dgt:{tag}")])).ok();
    }

    /// Makes `command` run its further arguments in the cluster's network, with kubectl and helm on `PATH`. Its program
    /// must be `env`.
    pub fn enter(&self, command: &mut Command) {
        let run = script("run", self.folder.path());
        command.arg(run.get_program()).args(run.get_args()).env("KUBERNETES_TOOLS", programs());
    }

    /// Lets pods reach a Service of the type LoadBalancer under the name `host`.
    pub fn expose(&self, namespace: &str, service: &str, host: &str) {
        run(script("expose", self.folder.path()).args([namespace, service, host])).ok();
    }

    /// The folder with the files of a PersistentVolume.
    pub fn volume(&self, name: &str) -> PathBuf {
        self.folder.path().join("var/lib/volumes").join(name.trim_start_matches("volume-"))
    }

    /// Ends the cluster, and checks that it leaves no process, mount or control group.
    pub fn stop(mut self) {
        assert!(self.script.wait().unwrap().success());
        let (folder, group) =
            (self.folder.path().to_str().unwrap(), format!("dgt-kubernetes-{}", self.script.id()));
        let entries = |folder| std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
        for process in entries("/proc") {
            for file in ["cmdline", "mountinfo", "cgroup"].map(|file| process.join(file)) {
                let text = String::from_utf8_lossy(&std::fs::read(&file).unwrap_or_default()).into_owned();
                assert!(!text.contains(folder) && !text.contains(&format!("{group}/")), "{file:?}: {text}");
            }
        }
        entries("/sys/fs/cgroup").for_each(|hierarchy| assert!(!hierarchy.join(&group).exists()));
    }
}

impl Drop for Kubernetes {
    fn drop(&mut self) {
        // Waiting closes the script's input, which ends it.
        let _ = self.script.wait();
    }
}

/// A command for Helm alone, without a cluster.
pub fn helm() -> Command {
    Command::new(tools::installed("helm/bin/helm"))
}

fn programs() -> PathBuf {
    tools::installed("kubernetes")
}

fn script(action: &str, folder: &Path) -> Command {
    let mut command = Command::new(workspace::root().join(".ci/kubernetes"));
    command.arg(action).arg(folder).env("KUBERNETES_TOOLS", programs());
    command
}
