//! Builds the list of servers from the comma-separated parameters `host`, `hostaddr` and `port`.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};

use super::error::{ConnectError, ConnectResult};
use super::parameters::{ConnectionParameters, invalid_value};

/// The socket folder used by the Debian and Red Hat packages of PostgreSQL.
const DEFAULT_HOST: &str = "/var/run/postgresql";
const DEFAULT_PORT: u16 = 5432;

#[derive(Clone)]
pub(super) struct DatabaseServer {
    /// A host name, an IP address, or the folder that contains a Unix socket.
    host: String,
    /// If set, this address is used and `host` is not resolved.
    address: Option<IpAddr>,
    pub(super) port: u16,
}

pub(super) enum ServerAddress {
    Tcp(SocketAddr),
    Unix(PathBuf),
}

impl DatabaseServer {
    /// Lists the servers that the connection parameters specify. The list is never empty.
    pub(super) fn list(parameters: &ConnectionParameters) -> ConnectResult<Vec<Self>> {
        let [hosts, addresses, mut ports] =
            ["host", "hostaddr", "port"].map(|keyword| parameters.list(keyword));
        let count = if hosts.is_empty() { addresses.len().max(1) } else { hosts.len() };
        if ports.len() == 1 {
            ports = ports.repeat(count);
        }
        for (keyword, length) in [("hostaddr", addresses.len()), ("port", ports.len())] {
            if length != 0 && length != count {
                return Err(ConnectError::permanent(format!(
                    "{keyword} needs one value per host: expected {count}, found {length}"
                )));
            }
        }
        let server = |index: usize| {
            let [host, address, port] = [&hosts, &addresses, &ports]
                .map(|list| list.get(index).copied().filter(|text| !text.is_empty()));
            Self::new(host, address, port)
        };
        (0..count).map(server).collect()
    }

    fn new(host: Option<&str>, address: Option<&str>, port: Option<&str>) -> ConnectResult<Self> {
        let parse_address =
            |text: &str| text.parse().map_err(|_| invalid_value("hostaddr", text, "an IP address"));
        let parse_port =
            |text: &str| text.trim().parse().map_err(|_| invalid_value("port", text, "1 to 65535"));
        Ok(Self {
            host: host.or(address).unwrap_or(DEFAULT_HOST).to_owned(),
            address: address.map(parse_address).transpose()?,
            port: port.map(parse_port).transpose()?.map_or(DEFAULT_PORT, NonZeroU16::get),
        })
    }

    pub(super) fn is_socket(&self) -> bool {
        self.address.is_none() && self.host_is_folder()
    }

    fn host_is_folder(&self) -> bool {
        self.host.starts_with(['/', '@'])
    }

    pub(super) fn host_in_password_file(&self) -> &str {
        if self.host == DEFAULT_HOST { "localhost" } else { &self.host }
    }

    /// Resolves the host name, and returns a copy of this server for each address found.
    pub(super) async fn look_up(&self) -> ConnectResult<Vec<Self>> {
        if self.address.is_some() || self.is_socket() {
            return Ok(vec![self.clone()]);
        }
        let found = tokio::net::lookup_host((self.host.as_str(), self.port))
            .await
            .map_err(ConnectError::unreachable)?;
        Ok(found.map(|socket| Self { address: Some(socket.ip()), ..self.clone() }).collect())
    }

    /// The address of a server that [`Self::look_up`] has returned.
    pub(super) fn address(&self) -> ServerAddress {
        if let Some(address) = self.address {
            return ServerAddress::Tcp(SocketAddr::new(address, self.port));
        }
        let abstract_name = self.host.strip_prefix('@').map(|name| format!("\0{name}"));
        let folder = Path::new(abstract_name.as_ref().unwrap_or(&self.host));
        ServerAddress::Unix(folder.join(format!(".s.PGSQL.{}", self.port)))
    }

    /// The name for TLS and for messages. If a socket folder has an IP address beside it, that is used.
    pub(super) fn name(&self) -> String {
        let address = self.address.filter(|_| self.host_is_folder());
        address.map_or_else(|| self.host.clone(), |address| address.to_string())
    }
}

impl fmt::Display for DatabaseServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let host = self.name();
        match host.contains(':') {
            true => write!(f, "[{host}]:{}", self.port),
            false => write!(f, "{host}:{}", self.port),
        }
    }
}
