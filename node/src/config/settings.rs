//! A node's typed settings and their defaults.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use api::ApiLimits;
use ledger_types::PublicKey;

use super::acceptance::{Acceptance, Listed};
use super::issuers::Issuers;
use crate::network::Transport;
use crate::runs::{ChainSource, Checkpoint};

/// The API port of the first node in the first cluster.
const API_PORT: u16 = 8108;
/// The offset of a node's admin port from its API port.
const ADMIN_PORT_DISTANCE: u16 = 7;

/// The validated settings of one node.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The address on which the REST interface listens.
    pub api: SocketAddr,
    /// The address on which a container's host publishes the REST port.
    pub published: Option<IpAddr>,
    /// Further names that a loopback port without a login or TLS accepts in `Host`.
    pub(crate) hosts: Vec<String>,
    pub tls_certificate: Option<PathBuf>,
    pub tls_key: Option<PathBuf>,
    /// Whether the REST interface needs a token.
    pub login: bool,
    /// Whether `api.login` was given at all. Only an explicit `false` turns off the login of a node that has had one.
    pub(crate) is_login_given: bool,
    pub(crate) jwt: JwtSettings,
    pub limits: ApiLimits,
    pub query: SqlSettings,
    /// The address of the admin port.
    pub admin: SocketAddr,
    pub admin_tls_certificate: Option<PathBuf>,
    pub admin_tls_key: Option<PathBuf>,
    /// The address of the component port. `None` if it is closed.
    pub component: Option<SocketAddr>,
    /// Whether the component port may listen beyond loopback.
    pub(crate) is_component_exposed: bool,
    /// The address on which this node listens for other validators. `None` in a single-node network.
    pub network: Option<SocketAddr>,
    pub transport: Transport,
    /// A client's list is refused if it would wait longer than this for the links.
    pub(crate) backlog: Duration,
    /// The longest that this node, as leader, delays a block for more batches.
    pub(crate) linger: Duration,
    /// The minimum interval between blocks under load.
    pub(crate) block_interval: Duration,
    /// The name and `HOST:PORT` of each of the other validators.
    pub peers: Vec<(String, String)>,
    /// The `HOST:PORT` to advertise to peers, overriding the listening address (the `network` field).
    pub advertise: Option<String>,
    /// The sources from which a replica copies the chain. Empty for a validator.
    pub follow: Vec<ChainSource>,
    /// The sources from which a node copies the chain while it has validator keys but no seat in the committee.
    pub join: Vec<ChainSource>,
    pub checkpoint: Option<Checkpoint>,
    /// Whether this node submits transactions that sweep expired and dropped container rows from the state.
    pub sweep: bool,
    pub serve_snapshots: bool,
    /// The member whose private values the node holds.
    pub private_member: Option<PublicKey>,
    pub(crate) private_accept: Acceptance,
    pub(crate) purge_hours: usize,
    /// Maximum size of each LMDB file, in GiB. 0 means that only the disk limits the size.
    pub map_gib: usize,
    /// The size in MiB at which the block file and the receipts file are closed. 0 means never.
    pub file_mib: usize,
    /// Whether `data` may be on a network file system.
    pub allows_network_file_system: bool,
    /// The size of the largest store that is checked at startup, in MiB. Larger stores are checked in the background.
    pub(crate) check_mib: usize,
    pub log: LogSettings,
    /// How many daily files of the audit log are kept; 0 for all.
    pub audit_files: usize,
}

/// The settings `api.jwt`. Without an issuer, no JWT is accepted.
#[derive(Clone, Debug)]
pub struct JwtSettings {
    pub(crate) issuer: String,
    pub(crate) audience: String,
    /// A file or a URL.
    pub(crate) keys: String,
    /// The name of a claim, or a JSON pointer into the claims.
    pub(crate) roles: String,
    /// How long the provider's keys stay in use if they cannot be reloaded.
    pub(crate) keys_max_age_hours: usize,
    /// Whether tokens with the claim `cnf` are refused. Only a proxy can verify such a binding.
    pub(crate) refuse_bound: bool,
    /// Further issuers. Of the fields above, only `keys_max_age_hours` applies to them.
    pub(crate) issuers: Issuers,
}

impl Default for JwtSettings {
    fn default() -> Self {
        Self {
            issuer: String::new(),
            audience: String::new(),
            keys: String::new(),
            roles: "/roles".into(),
            keys_max_age_hours: 24,
            refuse_bound: true,
            issuers: Issuers::default(),
        }
    }
}

/// The `query.*` settings.
#[derive(Clone, Copy, Debug)]
pub struct SqlSettings {
    pub(crate) enabled: bool,
    pub concurrent: usize,
    pub wait: Duration,
    pub timeout: Duration,
    pub rows: usize,
    pub(crate) answer_mib: usize,
    pub(crate) memory_mib: usize,
}

impl Default for SqlSettings {
    fn default() -> Self {
        Self {
            enabled: true,
            concurrent: 2,
            wait: Duration::from_secs(2),
            timeout: Duration::from_secs(10),
            rows: 10_000,
            answer_mib: 8,
            memory_mib: 256,
        }
    }
}

#[derive(Clone, Debug)]
pub struct LogSettings {
    pub format: LogFormat,
    /// A log level, such as `info`, optionally with levels for individual targets, as in `info,consensus=debug`.
    pub level: String,
    /// The folder of the audit log, relative to the node's folder.
    pub audit: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogFormat {
    /// Human-readable lines
    Text,
    /// One JSON object per line
    Json,
}

impl Default for Settings {
    fn default() -> Self {
        let api = SocketAddr::from((Ipv4Addr::LOCALHOST, API_PORT));
        Self {
            api,
            published: None,
            hosts: Vec::new(),
            tls_certificate: None,
            tls_key: None,
            login: false,
            is_login_given: false,
            jwt: JwtSettings::default(),
            limits: ApiLimits::default(),
            query: SqlSettings::default(),
            admin: admin_beside(api),
            admin_tls_certificate: None,
            admin_tls_key: None,
            component: None,
            is_component_exposed: false,
            network: None,
            transport: Transport::Tcp,
            backlog: Duration::from_millis(ledger::outbox::BACKLOG_MS),
            linger: Duration::from_millis(200),
            block_interval: Duration::from_millis(consensus::Timing::LAN.block_interval_ms),
            peers: Vec::new(),
            advertise: None,
            follow: Vec::new(),
            join: Vec::new(),
            checkpoint: None,
            sweep: false,
            serve_snapshots: true,
            private_member: None,
            private_accept: Acceptance::default(),
            purge_hours: 24,
            map_gib: 0,
            file_mib: 8192,
            allows_network_file_system: false,
            check_mib: 256,
            log: LogSettings { format: LogFormat::Text, level: "info".to_owned(), audit: None },
            audit_files: 30,
        }
    }
}

impl Settings {
    /// The members that `private.accept` lists by name, in lower case.
    pub fn accepted_names(&self) -> impl Iterator<Item = &str> {
        self.private_accept.limits.keys().filter_map(|listed| match listed {
            Listed::Name(name) => Some(name.as_str()),
            Listed::Id(_) | Listed::Others => None,
        })
    }

    /// Whether the operator has set `api.login`, to either value.
    pub fn has_login_choice(&self) -> bool {
        self.login || self.is_login_given
    }

    pub fn check_bytes(&self) -> u64 {
        (self.check_mib as u64) << 20
    }
}

/// The default admin address: on loopback, at a fixed offset from the API port. If the system assigns the API port
/// (port 0), it also assigns the admin port.
pub(super) fn admin_beside(api: SocketAddr) -> SocketAddr {
    let port = match api.port() {
        0 => 0,
        port => port.checked_add(ADMIN_PORT_DISTANCE).unwrap_or(0),
    };
    SocketAddr::from((Ipv4Addr::LOCALHOST, port))
}

impl fmt::Display for LogFormat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Text => "text",
            Self::Json => "json",
        })
    }
}

impl FromStr for LogFormat {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "text" => Ok(Self::Text),
            "json" => Ok(Self::Json),
            _ => Err("expected text or json".to_owned()),
        }
    }
}
