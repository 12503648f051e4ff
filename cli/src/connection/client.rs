//! The node that a command talks to.

use std::fmt::Display;
use std::sync::OnceLock;
use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use bytes::Bytes;
use clap::Args;
use dgt_client::api::{Data, ErrorKind, NodeState, time_ahead_ms};
use dgt_client::{Builder, Client, Credentials, Error, Request, StatusCode, url};
use ledger_types::{Address, BlockId, NetworkId, Protocol, UnknownProtocol, setting};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::ask::{confirm_or_refuse, tell};
use crate::connection::decodable::is_decodable;
use crate::connection::url_flag::url_flag;
use crate::connection::{credentials, freshness, network_pin, slowdown};
use crate::local::local_node::{HomeFlag, Port};
use crate::outcome;
use dgt::clock::wall_ms;
use dgt::home::Home;

/// Lifts the limit of [`Client::now_ms`].
const TRUST_VARIABLE: &str = "DGT_TRUST_CHAIN_TIME";
/// A lead of the chain's time that a wrong time zone cannot explain, and that needs the user's consent.
const LONG_LEAD: Duration = Duration::from_hours(24);
/// The request timeout. The time that a request asks the node to wait is added to it, and the time that its bytes earn.
pub(crate) const PATIENCE: Duration = Duration::from_secs(30);

/// The chain's time as the node first told it. A node that was asked again could make one of two signed times later.
static TOLD_MS: OnceLock<u64> = OnceLock::new();

/// Interprets JSON that a command keeps as it is, to print it with the fields that it does not know.
pub(crate) fn typed<T: DeserializeOwned>(document: &Value) -> Result<T> {
    T::deserialize(document).context("unexpected response")
}

/// A GET request. `path` begins with a slash.
pub(crate) fn request(path: &str, query: &[(&str, &str)]) -> Request {
    query.iter().fold(Request::get(path), |request, (name, value)| request.query(name, value))
}

// The flag `--url` alone, for commands that have subcommands whose `--home` names only a folder with keys.
#[derive(Clone, Debug, Args)]
pub(crate) struct UrlFlag {
    /// URL of the node's REST interface [default: that of the node that runs in $DGT_HOME, else http://127.0.0.1:8108].
    #[arg(long, env = "DGT_API_URL", hide_env_values = true, global = true)]
    #[allow(rustdoc::bare_urls, reason = "this is help text")]
    url: Option<String>,
}

impl UrlFlag {
    pub(crate) fn or(&self, home: HomeFlag) -> Connection {
        Connection { home, given: self.clone(), ..Connection::new(String::new()) }
    }
}

/// Arguments of all commands that talk to a node.
#[derive(Clone, Debug, Args)]
pub(crate) struct Connection {
    #[command(flatten)]
    home: HomeFlag,
    #[command(flatten)]
    given: UrlFlag,
    /// Fail unless the node confirms for each request that its data is up to date.
    #[arg(long, global = true)]
    fresh: bool,
    #[arg(skip)]
    accepts_any_certificate: bool,
    /// The tokens to use instead of the command's.
    #[arg(skip)]
    credentials: Option<Credentials>,
    /// The client to use instead of a new one.
    #[arg(skip)]
    client: Option<Client>,
    /// The block of all reads, instead of the newest one.
    #[arg(skip)]
    chosen_block: Option<BlockId>,
}

impl Connection {
    pub(crate) fn new(url: String) -> Self {
        Self {
            home: HomeFlag::default(),
            given: UrlFlag { url: Some(url) },
            fresh: false,
            accepts_any_certificate: false,
            credentials: None,
            client: None,
            chosen_block: None,
        }
    }

    /// A connection to the node that a command without `--url` and `--home` means.
    pub(crate) fn of_default_node() -> Self {
        UrlFlag { url: None }.or(HomeFlag::default())
    }

    /// A connection to the node that `client` uses now.
    pub(crate) fn of(client: &Client) -> Self {
        Self { client: Some(client.clone()), ..Self::new(client.url().to_owned()) }
    }

    /// A connection whose requests share one client, and so its sockets.
    pub(crate) fn kept(&self) -> Result<Self> {
        Ok(Self { client: Some(self.client()?), ..self.clone() })
    }

    /// A connection that reads as of this block.
    pub(crate) fn as_of(&self, block: BlockId) -> Result<Self> {
        Ok(Self { client: Some(self.client()?.as_of(block)), chosen_block: Some(block), ..self.clone() })
    }

    pub(crate) fn chosen_block(&self) -> Option<BlockId> {
        self.chosen_block
    }

    /// Asks the node for the block that a height, a day or an instant stands for, and says which it is.
    pub(crate) fn block_id(&self, text: &str) -> Result<BlockId> {
        /// The last text and its block. All requests of a command must read the same one.
        static FOUND: Mutex<Option<(String, BlockId)>> = Mutex::new(None);

        let known = FOUND.lock().as_ref().filter(|(known, _)| known == text).map(|(_, id)| *id);
        if let Some(id) = known.or(text.parse().ok()) {
            return Ok(id);
        }
        let id = crate::connection::chosen_block::find(self, text)?;
        *FOUND.lock() = Some((text.to_owned(), id));
        Ok(id)
    }

    /// Like [`request`], with the id of the block that `head` or this connection chooses.
    pub(crate) fn reading(&self, path: &str, query: &[(&str, &str)]) -> Result<Request> {
        let head = match query.iter().find(|(name, _)| *name == "head") {
            Some((_, text)) => Some(self.block_id(text)?),
            None => self.chosen_block,
        };
        Ok(head.into_iter().fold(request(path, query), |request, head| request.query("head", head)))
    }

    /// A connection for probing a port of the node in `home`. It sends no token but the one that this node has made, so
    /// it can accept any certificate from a node that has not published its own.
    pub(crate) fn local(home: &Home, url: String) -> Self {
        Self {
            accepts_any_certificate: true,
            credentials: Some(credentials::of_node(home)),
            ..Self::new(url)
        }
    }

    /// The [`url_flag`] of this node.
    pub(crate) fn flag(&self) -> String {
        self.url().ok().or_else(|| self.given.url.clone()).as_deref().map(url_flag).unwrap_or_default()
    }

    fn url(&self) -> Result<String> {
        if self.given.url.is_none() && network_pin::excludes_default_folder() {
            return Ok(Port::Rest.default_url().to_owned());
        }
        self.home.url_or(Port::Rest, self.given.url.as_deref())
    }

    fn builder(&self) -> Result<Builder> {
        let credentials = self.credentials.clone().unwrap_or_else(credentials::all);
        let url = self.url()?;
        ensure!(
            !(self.fresh && freshness::is_examining()),
            "--fresh does not apply: this command examines the node itself, whether or not the node is up to date"
        );
        let builder = network_pin::pinned().into_iter().fold(Client::builder(&url), Builder::network_id);
        Ok(freshness::of_command(builder, &url)
            .stall_timeout(PATIENCE)
            .repeating_stalled_reads()
            .on_retry(slowdown::warn_of_retry)
            .batch_log(outcome::batch_log().clone())
            .credentials(credentials))
    }

    pub(crate) fn client(&self) -> Result<Client> {
        self.client_with(|builder| builder)
    }

    /// A client that goes on to other nodes.
    pub(crate) fn with_fallbacks(&self, urls: &[String], warn: fn(&Error)) -> Result<Client> {
        self.client_with(|nodes| urls.iter().fold(nodes, |nodes, url| nodes.fallback(url)).on_retry(warn))
    }

    /// `options` apply unless the connection is [`Self::of`] a client.
    pub(crate) fn client_with(&self, options: impl FnOnce(Builder) -> Builder) -> Result<Client> {
        let built = || {
            // A command judges the gaps in its results itself, and names its own flag.
            let client = options(self.builder()?).build()?.lenient();
            anyhow::Ok(if self.fresh { client.fresh() } else { client })
        };
        self.client.clone().map_or_else(built, Ok)
    }

    /// Makes requests, and explains their failure in the words of the command line.
    pub(crate) fn ask<T>(&self, requests: impl FnOnce(&Client) -> Result<T, Error>) -> Result<T> {
        let client = self.client()?;
        requests(&client).map_err(|error| {
            if error.is(ErrorKind::FreshUnconfirmed) && freshness::refuses_stale() && !self.fresh {
                return anyhow::Error::new(error)
                    .context("the data may be out of date; to accept that, add --strict=false");
            }
            explained(error, &client)
        })
    }

    /// Precedes the reads of a check that guards a write, because the ledger does not repeat that check. Makes a fresh
    /// read if the node could not confirm the command's first one. A command that stops a payment must not call this.
    pub(crate) fn require_current(&self) -> Result<()> {
        let has_read = self.client()?.position().is_some();
        if !has_read {
            self.protocol()?;
        }
        if freshness::is_unconfirmed() {
            self.ask(Client::confirm)
                .context("nothing was sent, because this command's checks need the newest data")?;
        }
        Ok(())
    }

    /// Like [`Self::ask`], for a health check. Uses `patience` as the timeout, and bypasses any proxy.
    pub(crate) fn probe<T>(
        &self,
        patience: Duration,
        requests: impl FnOnce(&Client) -> Result<T, Error>,
    ) -> Result<T> {
        let mut builder = self.builder()?.timeout(patience).no_proxy();
        if self.accepts_any_certificate {
            builder = builder.danger_accept_any_certificate();
        }
        Self::of(&builder.build()?).ask(requests)
    }

    /// Fetches a JSON document. Ids that the user has typed go this way, so that the node says what is wrong with them.
    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str, query: &[(&str, &str)]) -> Result<T> {
        let request = self.reading(path, query)?;
        self.ask(|node| node.call(&request))
    }

    /// Fetches the field `data` of a JSON document.
    pub(crate) fn data<T: DeserializeOwned>(&self, path: &str, query: &[(&str, &str)]) -> Result<T> {
        self.get(path, query).map(|answer: Data<T>| answer.data)
    }

    /// Fails for a limited token, whose empty lists would pass for facts.
    pub(crate) fn node_state(&self) -> Result<NodeState> {
        let node = self.ask(Client::status)?.node;
        ensure!(
            !node.is_limited,
            "the token is limited to containers, and cannot read the node's full status"
        );
        Ok(node)
    }

    /// The id of the node's network. A pinned command gets only the pinned id, and so never signs for another.
    pub(crate) fn network_id(&self) -> Result<NetworkId> {
        let reported = self.ask(Client::status)?.node.network_id;
        Ok(network_pin::pinned().unwrap_or(reported))
    }

    /// The chain's time as the node tells it, for judging what it has stored.
    pub(crate) fn now_ms(&self) -> Result<u64> {
        self.ask(|node| node.now_ms_within(Duration::MAX))
    }

    /// The chain's time, for the deadline of something that is signed.
    pub(crate) fn signing_ms(&self) -> Result<u64> {
        self.told_ms(true)
    }

    /// Like [`Self::signing_ms`], for a command that stops a payment or removes a user, which no prompt may hold up.
    /// Later calls of either function reuse this time.
    pub(crate) fn stopping_ms(&self) -> Result<u64> {
        self.told_ms(false)
    }

    fn told_ms(&self, needs_consent: bool) -> Result<u64> {
        if let Some(told_ms) = TOLD_MS.get() {
            return Ok(wall_ms().max(*told_ms));
        }
        let told_ms = self.believed_ms()?;
        if let Some(ahead_ms) = time_ahead_ms(wall_ms(), told_ms) {
            let lead = Duration::from_secs(ahead_ms / 1000);
            tell(format_args!(
                "note: dgt is signing with the node's time, which is {} ahead of this machine's clock",
                crate::duration::format(lead)
            ));
            if needs_consent && lead > LONG_LEAD && !trusts_chain_time() {
                confirm_or_refuse(
                    "If that time is wrong, the transaction stays valid for longer than you intend. Sign it?",
                    format_args!(
                        "nothing was signed, because the node's time is over a day ahead. If other nodes confirm that \
                         time, set {TRUST_VARIABLE}=1"
                    ),
                )?;
            }
        }
        Ok(*TOLD_MS.get_or_init(|| told_ms))
    }

    fn believed_ms(&self) -> Result<u64> {
        if trusts_chain_time() {
            return self.now_ms();
        }
        self.ask(Client::now_ms).map_err(|error| match error.downcast_ref() {
            Some(Error::TimeAhead { .. }) => anyhow!(
                "{error}. Nothing was signed. If this machine's clock is right, and other nodes confirm that block's \
                 time, set {TRUST_VARIABLE}=1 to sign with that time anyway"
            ),
            _ => error,
        })
    }

    /// Fetches a state value. Returns `None` if the address has no value.
    pub(crate) fn state(&self, address: &Address) -> Result<Option<Bytes>> {
        let value = self.ask(|node| node.state(address))?;
        value.iter().try_for_each(|value| self.check_record(address, value))?;
        Ok(value)
    }

    /// Fails if a newer protocol has stored a value that this version cannot [decode](crate::connection::decodable).
    pub(crate) fn check_record(&self, address: &Address, value: &[u8]) -> Result<()> {
        if is_decodable(address, value) {
            return Ok(());
        }
        self.require_known_protocol(format_args!("cannot decode the record at {address}"))
    }

    /// Gets the raw state value at a setting's address.
    pub(crate) fn setting_value(&self, key: &str) -> Result<Option<Bytes>> {
        self.state(&setting::address(key))
    }

    /// The rules by which the node executes the next block. Under protocol 1, the setting alone may show another number.
    ///
    /// A newer protocol keeps the features of the older ones, so it counts as the newest that this version supports.
    pub(crate) fn protocol(&self) -> Result<Protocol> {
        Ok(self.exact_protocol()?.unwrap_or(Protocol::NEWEST))
    }

    /// Like [`Self::protocol`], but the inner error has the number of a newer protocol.
    pub(crate) fn exact_protocol(&self) -> Result<Result<Protocol, UnknownProtocol>> {
        self.ask(read_protocol)
    }

    /// Fails if the network's protocol is newer than this version supports. `problem` begins the error.
    pub(crate) fn require_known_protocol(&self, problem: impl Display) -> Result<()> {
        self.exact_protocol()?.map(drop).with_context(|| problem.to_string())
    }
}

fn trusts_chain_time() -> bool {
    std::env::var_os(TRUST_VARIABLE).is_some_and(|value| value == "1")
}

fn read_protocol(node: &Client) -> Result<Result<Protocol, UnknownProtocol>, Error> {
    Ok(Protocol::read(node.state(&setting::address(setting::PROTOCOL))?.as_deref()))
}

/// A line to append to a failure that the TLS library words in its own terms.
pub(crate) fn certificate_hint(failure: &str) -> &'static str {
    match failure {
        // A database's certificate fails in the same terms, but not as a request to a node.
        _ if !failure.contains("no answer") => "",
        _ if failure.contains("CaUsedAsEndEntity") => {
            "\nhint: the node's certificate is marked as an authority. Create it again with `openssl req -addext \
             basicConstraints=CA:FALSE`"
        }
        _ if failure.contains("UnknownIssuer") => {
            "\nhint: to trust the certificate, set SSL_CERT_FILE to a file that contains its issuer's certificate"
        }
        _ if failure.contains("does it need https") => {
            "\nhint: pass the node's https URL with --url. For the REST interface, you can also set DGT_API_URL"
        }
        _ => "",
    }
}

/// An unexpected response may contain what a newer protocol has added. A 404 response that has no JSON error body means
/// that the URL does not point to a node's REST interface.
fn explained(error: Error, client: &Client) -> anyhow::Error {
    if matches!(error, Error::Unexpected { .. })
        && let Ok(Err(unknown)) = read_protocol(client)
    {
        return anyhow::Error::new(error).context(unknown);
    }
    let Error::Http { url, status: StatusCode::NOT_FOUND, .. } = error else { return error.into() };
    let base = client.url();
    if url::parsed(base).is_some_and(|base| !["", "/"].contains(&base.path())) {
        return anyhow!(
            "{url}: not found; --url must end with the port, as in http://127.0.0.1:8108, or with a proxy's path"
        );
    }
    // Only the admin port has this route.
    match client.send(&Request::get("/log")) {
        Ok(log) if log.status.is_success() || log.status == StatusCode::UNAUTHORIZED => {
            anyhow!("{base} is a node's admin port; --url needs its REST interface (setting api.address)")
        }
        _ => anyhow!("{url}: not found; is this a node's REST interface?"),
    }
}
