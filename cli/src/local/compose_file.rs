//! What all Compose files share. Both docker-compose 1.29 and Compose v2 can read them.
//!
//! Docker's `init` is process 1 in each Docker container. If the node were, the kernel would ignore a signal that comes
//! while it is still starting.

/// The file name used for Compose files. docker-compose 1.29 does not always accept the newer name `compose.yaml`.
pub(crate) const FILE: &str = "docker-compose.yml";

/// The host's address on which a REST port is published. The node gets the same text as `api.published`, because it
/// cannot see from its container who reaches the port.
pub(crate) const BIND: &str = "${DGT_BIND:-127.0.0.1}";

/// The settings that all Docker containers share.
const CONTAINER: &str = "\
x-container: &container
  image: ${DGT_IMAGE:-dgt:@VERSION@}
  read_only: true
  cap_drop: [ALL]
  security_opt: [\"no-new-privileges:true\"]
  mem_limit: ${DGT_MEMORY:-4g}
  cpus: ${DGT_CPUS:-1}
  pids_limit: 1024
  logging: {driver: json-file, options: {max-size: 10m, max-file: \"5\"}}

x-node: &node
  <<: *container
  init: true
  tmpfs: [\"/tmp:size=16m\"]
  restart: unless-stopped
  stop_grace_period: 1m
";

/// Defines the YAML anchors `container` and `node`. Further indented lines extend `node`.
pub(crate) fn container_anchors() -> String {
    CONTAINER.replace("@VERSION@", env!("CARGO_PKG_VERSION"))
}

/// Quotes text for YAML, whose strings include JSON's, and keeps Compose from substituting variables in it.
pub(crate) fn literal(text: &str) -> String {
    serde_json::Value::from(text.replace('$', "$$")).to_string()
}
