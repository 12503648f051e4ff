//! Finds the caller of a token, and follows changes to the callers in the settings file.
//!
//! The login checks each token again every second, and each check reads the file. So a new token works at once. A caller
//! whose entry is unchanged keeps its client, and with it its connections and its position in the chain.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use api::{ClientDirectory, ClientRole, Grant, KnownClient, LoginError};
use dgt::clock::wall_ms;
use dgt::home::keys::read_pair;
use dgt::reason::reason;
use dgt::thread;
use dgt::token_file::hash_of;
use dgt_client::{Credentials, Wallet};
use ledger_types::signature::Curve;
use ledger_types::{Hash, NetworkId};
use parking_lot::{Mutex, RwLock};
use tokio::sync::Semaphore;

use crate::caller::Caller;
use crate::capacity::Quota;
use crate::held_keys::{HeldKey, HeldKeys};
use crate::readiness::NodeStates;
use crate::settings::{CallerSettings, Settings, SettingsFile, pinned_client};
use crate::values::ValuePool;
use crate::writes::BUDGET_WAITS;

const DEFAULT_TIMEOUT_SECONDS: u64 = 60;
const WATCH_INTERVAL: Duration = Duration::from_secs(1);
/// How long a write waits for the caller's concurrent ones, to share a block with them. They return over HTTP, and so
/// more slowly than the threads for which the client's default is made.
const LINGER: Duration = Duration::from_millis(25);

/// A caller that can be served.
pub(crate) struct ListedCaller {
    pub(crate) caller: Caller,
    pub(crate) quota: Quota,
    settings: CallerSettings,
}

/// The callers by their tokens' hashes. `None` stands for one whose key cannot be read.
type Callers = HashMap<Hash, Option<Arc<ListedCaller>>>;

pub(crate) struct Directory {
    file: SettingsFile,
    nodes: Vec<String>,
    node_states: Arc<NodeStates>,
    network: NetworkId,
    allows_several_owners: bool,
    timeout: Duration,
    held_keys: Arc<HeldKeys>,
    values: ValuePool,
    /// `None` while the file is unreadable or invalid. Nobody holds this lock while reading a file.
    callers: RwLock<Option<Callers>>,
    last_reading: Mutex<Reading>,
}

#[derive(Default)]
struct Reading {
    text: String,
    /// What is wrong. While there is a problem, every check loads the callers again.
    problems: Vec<String>,
}

impl Directory {
    /// Fails unless every caller can be served. Of `settings`, it keeps what only a restart changes.
    pub(crate) fn open(
        file: SettingsFile,
        settings: &Settings,
        node_states: Arc<NodeStates>,
    ) -> Result<Self> {
        let directory = Self {
            file,
            nodes: settings.nodes.clone(),
            node_states,
            network: settings.network_id.0,
            allows_several_owners: settings.allow_several_owners,
            timeout: Duration::from_secs(settings.timeout_seconds.unwrap_or(DEFAULT_TIMEOUT_SECONDS)),
            held_keys: Arc::default(),
            values: ValuePool::default(),
            callers: RwLock::default(),
            last_reading: Mutex::default(),
        };
        let problems = directory.load(&settings.callers);
        ensure!(problems.is_empty(), problems.join("\n"));
        Ok(directory)
    }

    /// The caller of a token that the login has admitted, unless it was removed since.
    pub(crate) fn caller(&self, token: &Hash) -> Result<Arc<ListedCaller>, LoginError> {
        let unavailable =
            |what: &str| LoginError::Unavailable(format!("the gateway cannot read {what}; see its log"));
        let callers = self.callers.read();
        let callers = callers.as_ref().ok_or_else(|| unavailable("its settings"))?;
        let unknown = || LoginError::Refused("the token is not one of this gateway's callers".to_owned());
        callers.get(token).ok_or_else(unknown)?.clone().ok_or_else(|| unavailable("this caller's key"))
    }

    /// Whether the settings were valid when they were last read.
    pub(crate) fn is_valid(&self) -> bool {
        self.callers.read().is_some()
    }

    /// Follows the file even while no token is checked. A load balancer sends no requests to a gateway that is not ready,
    /// so nothing else would notice that invalid settings were repaired. The thread ends with the process.
    pub(crate) fn watch(self: &Arc<Self>, on_panic: impl FnOnce(String) + Send + 'static) -> Result<()> {
        let follow = |directory: &Arc<Self>| loop {
            std::thread::sleep(WATCH_INTERVAL);
            directory.refresh();
        };
        thread::spawn("callers", Arc::clone(self), follow, on_panic).map(drop).context("starting a thread")
    }

    /// Loads the callers if the file has changed.
    fn refresh(&self) {
        // Reading under the lock keeps an older text from replacing a newer one.
        let mut last = self.last_reading.lock();
        let text = self.file.text();
        if last.problems.is_empty() && text.as_ref().is_ok_and(|text| *text == last.text) {
            return;
        }
        let parsed = text.and_then(|text| Ok((self.file.parse(&text)?, text)));
        let reading = match parsed {
            Ok((settings, text)) => Reading { text, problems: self.load(&settings.callers) },
            Err(error) => {
                *self.callers.write() = None;
                Reading { text: String::new(), problems: vec![reason(&error)] }
            }
        };
        for reason in reading.problems.iter().filter(|problem| !last.problems.contains(problem)) {
            tracing::error!(reason, "cannot load callers, so their tokens are refused");
        }
        *last = reading;
    }

    /// Replaces the callers, and returns why some of them cannot be served.
    fn load(&self, entries: &[CallerSettings]) -> Vec<String> {
        let mut earlier = self.callers.read().clone().unwrap_or_default();
        let (mut callers, mut problems) = (Callers::new(), Vec::new());
        for entry in entries {
            let token = entry.token_sha256.0;
            let unchanged = earlier.remove(&token).flatten().filter(|listed| listed.settings == *entry);
            let listed = unchanged.map_or_else(|| self.connect(entry), Ok);
            let listed = listed.with_context(|| format!("caller {}", entry.name));
            callers.insert(token, listed.map_err(|error| problems.push(reason(&error))).ok());
        }
        for removed in earlier.into_values().flatten() {
            tracing::info!(caller = %removed.caller.name, "a caller's token was removed");
        }
        let held = |listed: &Arc<ListedCaller>| HeldKey {
            key: listed.caller.key,
            signer: listed.caller.signer.id(),
        };
        // The keys come first, so that no new caller signs before its key counts (I5).
        self.held_keys.replace(callers.values().flatten().map(held).collect());
        *self.callers.write() = Some(callers);
        problems
    }

    /// Reads the caller's key, and makes its client. This needs no node.
    fn connect(&self, entry: &CallerSettings) -> Result<Arc<ListedCaller>> {
        let path = self.file.folder().join(&entry.key);
        let (key, is_curve_assumed) = read_pair(&path, Curve::Ed25519)?;
        ensure!(
            !is_curve_assumed,
            "{} needs its .pub file beside it, which determines the key's curve",
            path.display()
        );
        // Never the tokens of the user who runs the gateway: a caller reads only what its own login may (I2).
        let credentials =
            entry.credentials.as_ref().map(|file| Credentials::file(self.file.folder().join(file)));
        let (first, others) = self.nodes.split_first().context("no node is listed")?;
        let (name, node_states) = (entry.name.clone(), Arc::clone(&self.node_states));
        let client = pinned_client(first, others, self.network)
            .credentials(credentials.unwrap_or_default())
            .gathering_for(LINGER)
            .skipping_nodes(move |url| node_states.should_skip(url))
            .on_retry(move |error| tracing::debug!(caller = %name, %error, "retrying a request to a node"))
            .build()?
            .without_budget_waits();
        let public = key.public_key();
        let signer =
            client.signer_seen_as(key, entry.signer(public), entry.actor()).waiting_for(self.timeout);
        let wallet = Wallet::new(signer.clone()).once().waiting_for(self.timeout);
        let caller = Caller {
            name: entry.name.clone(),
            wallet: entry.account.map_or(wallet.clone(), |account| wallet.of_account(account.0)),
            client,
            signer,
            rights: entry.rights()?,
            key: public,
            member: entry.member.map(|member| member.0),
            role: entry.role.clone(),
            allows_several_owners: self.allows_several_owners,
            held_keys: Arc::clone(&self.held_keys),
            values: self.values.quota(),
            timeout: self.timeout,
            budget_waits: Semaphore::new(BUDGET_WAITS),
        };
        tracing::info!(caller = %caller.name, signer = %caller.signer.id(), "loaded a caller");
        Ok(Arc::new(ListedCaller { caller, quota: Quota::default(), settings: entry.clone() }))
    }
}

impl ClientDirectory for Directory {
    fn identify(&self, token: &str) -> Result<KnownClient, LoginError> {
        self.refresh();
        let listed = self.caller(&hash_of(token))?;
        if let Some(expiry) = listed.settings.expires.filter(|expiry| expiry.is_reached_at(wall_ms())) {
            return Err(LoginError::Refused(format!(
                "the token expired at {expiry}; the gateway's operator issues a new one with `dgt gateway caller \
                 remove` and then `add`"
            )));
        }
        let grants = vec![Grant::unlimited(ClientRole::Write, false)];
        Ok(KnownClient { name: listed.caller.name.to_string(), grants, claimed: None })
    }

    fn guards_all(&self) -> bool {
        true
    }
}
