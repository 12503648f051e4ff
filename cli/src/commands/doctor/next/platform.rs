//! Recognizes how a node is deployed.

use std::path::Path;

use clap::ValueEnum;
use serde::Serialize;

use dgt::home::Home;

/// The node's folder in the image.
const IMAGE_HOME: &str = "/dgt";
/// Where `dgt@.service` keeps its nodes.
const SERVICE_HOMES: &str = "/var/lib/dgt";

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, ValueEnum)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Platform {
    /// A folder in which you run `dgt start`.
    Folder,
    /// The service dgt@NAME, as the Debian package installs it.
    Systemd,
    /// A service of Docker Compose.
    Compose,
    /// A release of the Helm chart.
    Kubernetes,
}

impl Platform {
    pub(crate) fn detect(home: &Home) -> Self {
        if home.path().parent() == Some(Path::new(SERVICE_HOMES)) {
            Self::Systemd
        } else if home.path() != Path::new(IMAGE_HOME) {
            Self::Folder
        } else if std::env::var_os("KUBERNETES_SERVICE_HOST").is_some() {
            Self::Kubernetes
        } else {
            Self::Compose
        }
    }

    pub(super) fn is_container(self) -> bool {
        matches!(self, Self::Compose | Self::Kubernetes)
    }
}
