//! How commands reach a node on each platform. The forms are those of the manual.

use std::io::IsTerminal as _;

use clap::ValueEnum as _;

use super::answers::{Answers, Topic};
use super::observe::Observer;
use super::platform::Platform;
use super::situation::Situation;
use crate::output::shell_word;

pub(super) struct Deployment {
    pub(super) platform: Platform,
    /// The name of the service or the release. Empty for a plain folder.
    name: String,
    home: String,
    /// The flags for the node's settings that `dgt doctor` was given.
    pub(super) settings: Vec<String>,
    /// `--network FILE`, unless a variable supplies the file.
    pub(super) network: Vec<String>,
    /// `--platform`, if it was given.
    own: Vec<String>,
}

impl Deployment {
    pub(super) fn of(observer: &Observer<'_>, node: &Situation, answers: &Answers) -> Result<Self, Topic> {
        let Observer { platform, home, .. } = *observer;
        let answered = || answers.word(Topic::Name).map(str::to_owned);
        let name = match platform {
            Platform::Folder => String::new(),
            Platform::Systemd => home.path().file_name().unwrap_or_default().to_string_lossy().into_owned(),
            Platform::Compose => answered().or_else(|topic| node.name.clone().ok_or(topic))?,
            Platform::Kubernetes => {
                answered().or_else(|topic| release().or(node.name.clone()).ok_or(topic))?
            }
        };
        let network = observer.network.filter(|_| !platform.is_container());
        let named = platform.to_possible_value().filter(|_| observer.is_platform_given);
        let flag = |name: &str, value: Option<String>| {
            value.map_or(Vec::new(), |value| vec![name.to_owned(), value])
        };
        Ok(Self {
            platform,
            name,
            home: home.path().to_string_lossy().into_owned(),
            settings: observer.flags.arguments(),
            network: flag("--network", network.map(|file| file.to_string_lossy().into_owned())),
            own: flag("--platform", named.map(|value| value.get_name().to_owned())),
        })
    }

    /// Runs `dgt` on the files of the stopped node.
    pub(super) fn on_files(&self, arguments: &[impl AsRef<str>]) -> String {
        let (words, name, home) = (shell_line(arguments), shell_word(&self.name), shell_word(&self.home));
        match self.platform {
            Platform::Folder => format!("dgt {words} --home {home}"),
            Platform::Systemd => format!("runuser -u dgt -- dgt {words} --home {home}"),
            Platform::Compose => format!("docker compose run --rm -T {name} {words}"),
            Platform::Kubernetes => {
                let escape = |word: &str| word.replace('\\', r"\\").replace(',', r"\,").replace('}', r"\}");
                let list = Vec::from_iter(arguments.iter().map(|word| escape(word.as_ref()))).join(",");
                format!("job {}", argument(&list))
            }
        }
    }

    /// Docker keeps restarting a node that fails, so the node would start as soon as one step has removed the error.
    pub(super) fn while_stopped(&self, command: String) -> String {
        match self.platform {
            Platform::Compose => format!("docker compose stop {} && {command}", shell_word(&self.name)),
            _ => command,
        }
    }

    /// The next call of `dgt doctor`.
    pub(super) fn doctor(&self, answers: Vec<String>, is_running: bool) -> String {
        let arguments = [
            vec!["doctor".to_owned()],
            self.own.clone(),
            self.settings.clone(),
            self.network.clone(),
            answers,
        ]
        .concat();
        let words = shell_line(&arguments);
        match self.platform {
            Platform::Compose => {
                // A person needs a terminal to be asked. Without one, docker-compose 1.29 refuses `exec` unless given -T.
                let terminal = if std::io::stdin().is_terminal() { "" } else { " -T" };
                let (verb, program) = if is_running { ("exec", " dgt") } else { ("run --rm", "") };
                format!("docker compose {verb}{terminal} {}{program} {words}", shell_word(&self.name))
            }
            Platform::Kubernetes if is_running => {
                format!("kubectl exec {} -- dgt {words}", shell_word(&format!("{}-0", self.name)))
            }
            _ => self.on_files(&arguments),
        }
    }

    pub(super) fn start(&self) -> String {
        match self.platform {
            Platform::Folder => {
                self.on_files(&[&["start".to_owned()][..], &self.settings, &self.network].concat())
            }
            Platform::Systemd => format!("systemctl enable --now {}", self.unit()),
            Platform::Compose => format!("docker compose up -d {}", shell_word(&self.name)),
            Platform::Kubernetes => "start".to_owned(),
        }
    }

    pub(super) fn stop(&self, process: i32) -> String {
        match self.platform {
            Platform::Folder => format!("kill {process}"),
            Platform::Systemd => format!("systemctl stop {}", self.unit()),
            Platform::Compose => format!("docker compose stop {}", shell_word(&self.name)),
            Platform::Kubernetes => "stop".to_owned(),
        }
    }

    /// The name of the Secret that contains the key bundle.
    pub(super) fn name(&self) -> &str {
        &self.name
    }

    fn unit(&self) -> String {
        argument(&format!("dgt@{}", self.name))
    }
}

/// The chart sets this variable, because a node whose keys are missing does not know its name.
fn release() -> Option<String> {
    std::env::var("HELM_RELEASE").ok()
}

/// Like [`shell_word`], but leaves `NAME=VALUE` and lists unquoted, which is safe after a command's name.
fn argument(word: &str) -> String {
    let plain = word.replace(['=', ',', '@'], "-");
    if shell_word(&plain) == plain { word.to_owned() } else { shell_word(word) }
}

pub(super) fn shell_line(arguments: &[impl AsRef<str>]) -> String {
    Vec::from_iter(arguments.iter().map(|word| argument(word.as_ref()))).join(" ")
}
