//! The Compose service that runs a gateway beside a member's nodes, from a folder that `dgt gateway init` has created.
//! The folder is mounted and not copied, so the site contains no key, and changes to the callers apply at once.

use std::fmt::{self, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::deployment::DeployedNode;
use super::flags::DeployFlags;
use crate::local::compose_file::literal;

const SERVICE: &str = "gateway";
const SETTINGS_FILE: &str = "gateway.toml";
/// The port in the container, and by default also on the machine.
const PORT: u16 = 8090;

pub(super) struct GatewayService {
    /// The folder's path, as seen from the site.
    source: String,
    /// The user and the group of the settings. Nobody else can read the keys.
    owner: (u32, u32),
}

impl GatewayService {
    pub(super) fn read(folder: &Path, flags: &DeployFlags, nodes: &[DeployedNode]) -> Result<Self> {
        let settings = folder.join(SETTINGS_FILE);
        let metadata = settings.metadata().with_context(|| {
            format!("--gateway: cannot read {}, which `dgt gateway init` creates", settings.display())
        })?;
        ensure!(
            nodes.iter().all(|node| node.name != SERVICE),
            "--gateway: a node is named {SERVICE}, which is the name of the gateway's service"
        );
        let source = flags.path_from_site(folder)?;
        let source = source.to_str().filter(|text| !text.contains(':')).with_context(|| {
            format!(
                "--gateway: Compose cannot mount {}: its path must be UTF-8 without a colon",
                source.display()
            )
        })?;
        Ok(Self { source: source.to_owned(), owner: (metadata.uid(), metadata.gid()) })
    }

    /// Appends the service to the `services` of a Compose file. `api_port` is the nodes' port in their containers.
    pub(super) fn write(&self, text: &mut String, nodes: &[DeployedNode], api_port: u16) -> fmt::Result {
        let (user, group) = self.owner;
        writeln!(text, "\n  {SERVICE}:\n    <<: *node\n    user: \"{user}:{group}\"")?;
        writeln!(text, "    command:\n      - gateway\n      - start\n      - /gateway")?;
        writeln!(text, "      - --listen=0.0.0.0:{PORT}\n      - --plain-http")?;
        for DeployedNode { name, .. } in nodes {
            writeln!(text, "      - --url=http://{name}:{api_port}")?;
        }
        writeln!(
            text,
            "    healthcheck: {{test: [CMD, /usr/local/bin/dgt, healthcheck, \"--url=http://127.0.0.1:{PORT}\"]}}"
        )?;
        // The image's working directory and home belong to the nodes' user.
        writeln!(
            text,
            "    working_dir: /gateway\n    environment: {{HOME: /nonexistent}}\n    tmpfs: [/dgt]"
        )?;
        writeln!(text, "    # Tokens are not encrypted, so DGT_BIND does not apply.")?;
        writeln!(text, "    ports: [\"127.0.0.1:${{DGT_GATEWAY_PORT:-{PORT}}}:{PORT}\"]")?;
        writeln!(text, "    volumes: [{}]", literal(&format!("{}:/gateway:ro,z", self.source)))
    }
}
