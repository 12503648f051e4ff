//! Connects to a database by trying each server, address and TLS mode in order.

use std::path::PathBuf;
use std::time::Duration;

use tokio_postgres::config::{ChannelBinding, SslMode};
use tokio_postgres::{Config, NoTls};

use super::error::{ConnectError, ConnectResult};
use super::parameters::ConnectionParameters;
use super::password_file::PasswordFile;
use super::servers::DatabaseServer;
use super::session::{DatabaseSession, SessionKind};
use super::tls::{Encryption, TlsPolicy};

// These defaults differ from libpq's. With libpq's defaults, the feed would wait hours for a server that has vanished.
const CONNECT_TIMEOUT_SECONDS: i32 = 30;
const KEEPALIVE_IDLE_SECONDS: i32 = 60;
const KEEPALIVE_INTERVAL_SECONDS: i32 = 10;

#[derive(Clone)]
pub struct Destination {
    database: String,
    user: String,
    servers: Vec<DatabaseServer>,
    kinds: &'static [SessionKind],
    /// The settings that all servers share.
    config: Config,
    password_file: PathBuf,
    tls: TlsPolicy,
    /// The time limit for connecting to each address, including TLS and authentication.
    timeout: Duration,
    warnings: Vec<String>,
}

impl Destination {
    /// Determines which database `psql ARGUMENT` would connect to. Does not open a connection.
    pub fn resolve(argument: Option<&str>) -> ConnectResult<Self> {
        let variable = |name: &str| std::env::var_os(name).map(|value| value.to_string_lossy().into_owned());
        let home = std::env::home_dir().unwrap_or_else(|| "/nonexistent".into());
        Self::new(&ConnectionParameters::gather(argument.unwrap_or_default(), &variable, home)?)
    }

    fn new(parameters: &ConnectionParameters) -> ConnectResult<Self> {
        let user = parameters.text("user").map_or_else(system_user, |user| Ok(user.to_owned()))?;
        let password_file = parameters.path("passfile", ".pgpass");
        let ignored =
            PasswordFile::read(&password_file).err().filter(|_| parameters.text("password").is_none());
        let timeout = parameters.positive("connect_timeout", CONNECT_TIMEOUT_SECONDS)?;
        Ok(Self {
            database: parameters.text("dbname").unwrap_or(&user).to_owned(),
            user,
            servers: DatabaseServer::list(parameters)?,
            kinds: parameters
                .choice("target_session_attrs", &SessionKind::CHOICES)?
                .unwrap_or(&[SessionKind::Any]),
            config: shared_config(parameters)?,
            password_file,
            tls: TlsPolicy::new(parameters)?,
            timeout: timeout.map_or(Duration::MAX, seconds),
            warnings: ignored.iter().map(|reason| format!("ignoring the password file {reason}")).collect(),
        })
    }

    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Connects to the first suitable server. The password file and the certificates are read each time, so they
    /// can be replaced while the feed runs.
    pub async fn connect(&self) -> ConnectResult<DatabaseSession> {
        let mut attempts = Vec::new();
        for kind in self.kinds {
            attempts.extend(self.servers.iter().map(|server| self.try_server(server, *kind)));
        }
        let connected = first_success(attempts, ConnectError::is_temporary).await;
        connected.map_err(|error| error.context(format!("cannot connect to database {:?}", self.database)))
    }

    async fn try_server(&self, server: &DatabaseServer, kind: SessionKind) -> ConnectResult<DatabaseSession> {
        let addresses = server.look_up().await.map_err(|error| error.context(server))?;
        let attempts = addresses.iter().map(|address| self.try_address(address, kind)).collect();
        first_success(attempts, ConnectError::is_temporary).await.map_err(|error| error.context(server))
    }

    async fn try_address(
        &self,
        server: &DatabaseServer,
        kind: SessionKind,
    ) -> ConnectResult<DatabaseSession> {
        let encryptions = if server.is_socket() { &[Encryption::Off] } else { self.tls.attempts() };
        let attempts = encryptions.iter().map(|encryption| self.log_in(server, *encryption)).collect();
        // Do not fall back to an unencrypted connection just because the server is not ready.
        let session =
            async { first_success(attempts, |error| !error.is_temporary()).await?.require(kind).await };
        let timed_out = |_| ConnectError::temporary(format!("timed out after {} s", self.timeout.as_secs()));
        tokio::time::timeout(self.timeout, session).await.map_err(timed_out)?
    }

    async fn log_in(
        &self,
        server: &DatabaseServer,
        encryption: Encryption,
    ) -> ConnectResult<DatabaseSession> {
        let mut config = self.config_for(server);
        let describe = |protection| format!("{} on {server} as {}, {protection}", self.database, self.user);
        match encryption {
            Encryption::Off => {
                let protection = if server.is_socket() { "Unix socket" } else { "not encrypted" };
                DatabaseSession::open(config.ssl_mode(SslMode::Disable), NoTls, describe(protection)).await
            }
            Encryption::On => {
                let (connector, protection) = self.tls.connector()?;
                DatabaseSession::open(config.ssl_mode(SslMode::Require), connector, describe(protection))
                    .await
            }
        }
    }

    fn config_for(&self, server: &DatabaseServer) -> Config {
        let mut config = self.config.clone();
        server.add_to(config.dbname(&self.database).user(&self.user));
        let wanted = [server.host_in_password_file(), &server.port.to_string(), &self.database, &self.user];
        if config.get_password().is_none()
            && let Some(password) = PasswordFile::read(&self.password_file).unwrap_or_default().find(wanted)
        {
            config.password(password);
        }
        config
    }
}

/// Runs attempts one after another, until one succeeds or fails with an error for which `may_continue` is false.
async fn first_success(
    attempts: Vec<impl Future<Output = ConnectResult<DatabaseSession>>>,
    may_continue: fn(&ConnectError) -> bool,
) -> ConnectResult<DatabaseSession> {
    let mut errors = Vec::new();
    for attempt in attempts {
        match attempt.await {
            Ok(session) => return Ok(session),
            Err(error) => errors.push(error),
        }
        if !errors.last().is_some_and(may_continue) {
            break;
        }
    }
    Err(ConnectError::of_attempts(errors))
}

fn system_user() -> ConnectResult<String> {
    whoami::username()
        .map_err(|error| ConnectError::permanent(format!("cannot find your user name ({error}); set PGUSER")))
}

fn shared_config(parameters: &ConnectionParameters) -> ConnectResult<Config> {
    use ChannelBinding::{Disable, Prefer, Require};
    // This client does not support GSSAPI, so refuse `gssencmode=require`.
    parameters.choice("gssencmode", &[("disable", ()), ("prefer", ())])?;
    let binding = parameters
        .choice("channel_binding", &[("disable", Disable), ("prefer", Prefer), ("require", Require)])?;
    let name = parameters.text("application_name").or(parameters.text("fallback_application_name"));
    let mut config = tcp_config(parameters)?;
    config.channel_binding(binding.unwrap_or(Prefer)).application_name(name.unwrap_or("dgt feed"));
    if let Some(options) = parameters.text("options") {
        config.options(options);
    }
    if let Some(password) = parameters.text("password") {
        config.password(password);
    }
    Ok(config)
}

fn tcp_config(parameters: &ConnectionParameters) -> ConnectResult<Config> {
    let mut config = Config::new();
    config.keepalives(parameters.positive("keepalives", 1)?.is_some());
    if let Some(idle) = parameters.positive("keepalives_idle", KEEPALIVE_IDLE_SECONDS)? {
        config.keepalives_idle(seconds(idle));
    }
    if let Some(interval) = parameters.positive("keepalives_interval", KEEPALIVE_INTERVAL_SECONDS)? {
        config.keepalives_interval(seconds(interval));
    }
    if let Some(count) = parameters.positive("keepalives_count", 0)? {
        config.keepalives_retries(count);
    }
    if let Some(milliseconds) = parameters.positive("tcp_user_timeout", 0)? {
        config.tcp_user_timeout(Duration::from_millis(milliseconds.into()));
    }
    Ok(config)
}

fn seconds(count: u32) -> Duration {
    Duration::from_secs(count.into())
}
