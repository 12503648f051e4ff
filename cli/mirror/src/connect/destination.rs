//! Connects to a database by trying each server, address and TLS mode in order.

use std::path::PathBuf;
use std::time::Duration;

use tokio_postgres::config::{ChannelBinding, SslMode};
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{Config, NoTls};

use super::capabilities;
use super::error::{ConnectError, ConnectResult};
use super::parameters::ConnectionParameters;
use super::password_file::PasswordFile;
use super::servers::DatabaseServer;
use super::session::{DatabaseSession, SessionKind};
use super::socket::{ObservedStream, SocketControl, SocketOptions};
use super::tls::{Encryption, TlsPolicy};
use super::watchdog::Watchdog;

/// libpq has no limit by default.
const CONNECT_TIMEOUT_SECONDS: i32 = 30;

/// A new session, with what a watchdog needs.
struct Login {
    session: DatabaseSession,
    server: DatabaseServer,
    socket: SocketControl,
}

#[derive(Clone)]
pub struct Destination {
    database: String,
    user: String,
    servers: Vec<DatabaseServer>,
    kinds: &'static [SessionKind],
    /// The settings that all servers share.
    config: Config,
    password_file: PathBuf,
    socket: SocketOptions,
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
        capabilities::check(parameters)?;
        let user = parameters.text("user").map_or_else(system_user, |user| Ok(user.to_owned()))?;
        let password_file = parameters.path("passfile", ".pgpass");
        let ignored =
            PasswordFile::read(&password_file).err().filter(|_| parameters.text("password").is_none());
        let timeout = parameters.seconds("connect_timeout", CONNECT_TIMEOUT_SECONDS)?;
        Ok(Self {
            database: parameters.text("dbname").unwrap_or(&user).to_owned(),
            user,
            servers: DatabaseServer::list(parameters)?,
            kinds: parameters
                .choice("target_session_attrs", &SessionKind::CHOICES)?
                .unwrap_or(&[SessionKind::Any]),
            config: shared_config(parameters)?,
            password_file,
            socket: SocketOptions::new(parameters)?,
            tls: TlsPolicy::new(parameters)?,
            timeout: timeout.unwrap_or(Duration::MAX),
            warnings: ignored.iter().map(|reason| format!("ignoring the password file {reason}")).collect(),
        })
    }

    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Connects to the first suitable server. The password file and the certificates are read each time, so they
    /// can be replaced while the feed runs.
    pub async fn connect(&self) -> ConnectResult<DatabaseSession> {
        Ok(self.first_login().await?.session)
    }

    /// Like [`Self::connect`], for a session that is in constant use. It ends if either side vanishes, and `warn` is
    /// told what a long wait is for.
    pub async fn connect_watched(&self, warn: fn(&str)) -> ConnectResult<DatabaseSession> {
        let Login { session, server, socket } = self.first_login().await?;
        let patience = self.socket.user_timeout;
        let watchdog = Watchdog { destination: self.clone(), server, socket, patience, warn };
        #[allow(clippy::disallowed_methods, reason = "after a panic, the limits of TCP still apply")]
        tokio::spawn(watchdog.run());
        session.client.batch_execute(include_str!("../../sql/queries/server_keepalives.sql")).await?;
        Ok(session)
    }

    /// Connects to the address of an earlier session.
    pub(super) async fn connect_to(&self, server: &DatabaseServer) -> ConnectResult<DatabaseSession> {
        Ok(self.try_address(server, SessionKind::Any).await?.session)
    }

    async fn first_login(&self) -> ConnectResult<Login> {
        let mut attempts = Vec::new();
        for kind in self.kinds {
            attempts.extend(self.servers.iter().map(|server| self.try_server(server, *kind)));
        }
        let connected = first_success(attempts, ConnectError::is_temporary).await;
        connected.map_err(|error| error.context(format!("cannot connect to database {:?}", self.database)))
    }

    async fn try_server(&self, server: &DatabaseServer, kind: SessionKind) -> ConnectResult<Login> {
        let addresses = server.look_up().await.map_err(|error| error.context(server))?;
        let attempts = addresses.iter().map(|address| self.try_address(address, kind)).collect();
        first_success(attempts, ConnectError::is_temporary).await.map_err(|error| error.context(server))
    }

    async fn try_address(&self, server: &DatabaseServer, kind: SessionKind) -> ConnectResult<Login> {
        let encryptions = if server.is_socket() { &[Encryption::Off] } else { self.tls.attempts() };
        let attempts = encryptions.iter().map(|encryption| self.log_in(server, *encryption)).collect();
        let login = async {
            // Do not fall back to an unencrypted connection just because the server is not ready.
            let login = first_success(attempts, |error| !error.is_temporary()).await?;
            login.session.require(kind).await.map(|()| login)
        };
        let timed_out =
            |_| ConnectError::unreachable(format!("timed out after {} s", self.timeout.as_secs()));
        tokio::time::timeout(self.timeout, login).await.map_err(timed_out)?
    }

    async fn log_in(&self, server: &DatabaseServer, encryption: Encryption) -> ConnectResult<Login> {
        let mut config = self.config_for(server);
        let describe = |protection| format!("{} on {server} as {}, {protection}", self.database, self.user);
        let tls = match encryption {
            Encryption::Off => None,
            Encryption::On => Some(self.tls.connector()?),
        };
        let opened = self.socket.open(server.address()).await;
        let (stream, socket) =
            opened.map_err(|error| ConnectError::unreachable(error).context("error connecting to server"))?;
        let session = match tls {
            None => {
                let protection = if server.is_socket() { "Unix socket" } else { "not encrypted" };
                DatabaseSession::open(config.ssl_mode(SslMode::Disable), stream, NoTls, describe(protection))
                    .await?
            }
            Some((mut connector, protection)) => {
                let Ok(tls) =
                    MakeTlsConnect::<ObservedStream>::make_tls_connect(&mut connector, &server.name());
                config.ssl_mode(SslMode::Require).ssl_negotiation(self.tls.negotiation());
                DatabaseSession::open(&config, stream, tls, describe(protection)).await?
            }
        };
        Ok(Login { session, server: server.clone(), socket })
    }

    fn config_for(&self, server: &DatabaseServer) -> Config {
        let mut config = self.config.clone();
        config.dbname(&self.database).user(&self.user);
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
    attempts: Vec<impl Future<Output = ConnectResult<Login>>>,
    may_continue: fn(&ConnectError) -> bool,
) -> ConnectResult<Login> {
    let mut errors = Vec::new();
    for attempt in attempts {
        match attempt.await {
            Ok(login) => return Ok(login),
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
    let binding = parameters
        .choice("channel_binding", &[("disable", Disable), ("prefer", Prefer), ("require", Require)])?;
    let name = parameters.text("application_name").or(parameters.text("fallback_application_name"));
    let mut config = Config::new();
    config.channel_binding(binding.unwrap_or(Prefer)).application_name(name.unwrap_or("dgt feed"));
    if let Some(options) = parameters.text("options") {
        config.options(options);
    }
    if let Some(password) = parameters.text("password") {
        config.password(password);
    }
    Ok(config)
}
