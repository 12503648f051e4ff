//! Gives the same orders to the three libraries and to the commands. They act on containers with a key `id` and a
//! number `v`, which counts as 0 if there is no row.
//!
//! | `op` | `ok` of the answer |
//! |---|---|
//! | `get`, `sql` | `v` of the row `key`; `fresh` makes any read fresh. With `no_retry`, Rust tries each node once, as it does by default |
//! | `get_version` | `v` and the version |
//! | `state` | Nothing. It reads an address that has no value |
//! | `id_of` | Nothing. It asks for the id behind the user's key |
//! | `put`, `delete` | Nothing. With `version`, it is conditional; null demands that the row is absent |
//! | `post` | Nothing. It posts a transaction of so many `bytes` |
//! | `event` | Nothing. It reads the first item of a subscription |
//! | `follow` | The first warning of a subscription `after` a position |
//! | `commit` | Nothing. It commits a batch with one transaction of `intkey`, which sets a new random name to 1 |
//! | `call` | Nothing. It simulates and commits a call of `intkey` with this `verb` and `name`, and the value 1 |
//! | `many` | How many of `count` calls have succeeded. All begin at once, as threads or promises, and `each` is their order. If one fails, its failure is the answer. With `gather`, they use a new client that shares requests |
//! | `begin_waits` | Nothing, after 1 s. Before that, `count` threads or promises begin to wait for the verdict on a random batch id, in each way that the library has. They are left running, and their failures are ignored |
//! | `idle` | Nothing. Another thread or task follows a `stream`: `events` of all kinds, or `blocks`. After `ms` it is stopped from outside, and the order returns when it has ended. If it has failed before, that is the answer |
//! | `see` | Nothing. It gives the client a `position`. If that is refused, the `error` is `invalid` |
//!
//! Otherwise the answer has an `error`: `conflict`, `rejected`, `undecided`, or `failed` with a `code`.
//!
//! [`wallets`] has the orders about payments, [`office`](super::office) those of a back office, and
//! [`keyed`](super::keyed) those with an idempotency key.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use tests::homes::ChangingHomes;
use tests::key_service::KeyService;
use tests::user::User;
use tests::{tools, workspace};

use super::{rust_driver, wallets};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Kind {
    Rust,
    Python,
    JavaScript,
    Commands,
}

pub(super) const LIBRARIES: [Kind; 3] = [Kind::Rust, Kind::Python, Kind::JavaScript];
pub(super) const CLIENTS: [Kind; 4] = [Kind::Rust, Kind::Python, Kind::JavaScript, Kind::Commands];

#[derive(Clone, Default)]
pub(super) struct Options {
    pub(super) urls: Vec<String>,
    /// For the first node.
    pub(super) token: Option<String>,
    pub(super) timeout_ms: Option<u64>,
    pub(super) connections: Option<u64>,
    /// Shifts the client's clock. The Rust library runs in the test's process, so there only the wallet's time is shifted.
    pub(super) days_ahead: u64,
    /// Signs in place of `m0.priv`. Only the libraries use it.
    pub(super) key_service: Option<Arc<KeyService>>,
    /// The id to which a library is pinned. The default is the one that the user has pinned.
    pub(super) network_id: Option<String>,
}

impl Options {
    pub(super) fn patience(&self) -> Duration {
        Duration::from_millis(self.timeout_ms.unwrap_or(60_000))
    }
}

pub(super) type Driver = Box<dyn FnMut(&Value) -> Value + Send>;

/// It signs with the user's `m0.priv`.
pub(super) fn start(kind: Kind, user: &User, options: &Options) -> Driver {
    let folder = workspace::root().join("tests/it/clients/guarantees");
    let options = &Options {
        network_id: options.network_id.clone().or_else(|| user.pinned_network()),
        ..options.clone()
    };
    let Options { urls, token, timeout_ms, connections, days_ahead, key_service, network_id } = options;
    let needs_faketime = *days_ahead > 0 && kind != Kind::Python;
    let mut words =
        if needs_faketime { tools::at_another_time(&format!("+{days_ahead}d")) } else { Vec::new() };
    words.push(match kind {
        Kind::Rust => return rust_driver::start(user, options),
        Kind::Commands if needs_faketime => return commands(&user.clone().under(words), options),
        Kind::Commands => return commands(user, options),
        Kind::Python => tools::installed("python-client/bin/python").into(),
        Kind::JavaScript => "node".into(),
    });
    let mut command = Command::new(&words[0]);
    command.args(&words[1..]);
    command.arg(folder.join(if kind == Kind::Python { "driver.py" } else { "driver.mjs" }));
    let key_service = key_service
        .clone()
        .map(|service| json!({"public_key": HEXLOWER.encode(service.public_key()), "url": service.serve()}));
    command.arg(
        json!({"urls": urls, "token": token, "timeout_ms": timeout_ms, "connections": connections, "days_ahead": days_ahead, "key_file": user.file("m0.priv"), "key_service": key_service, "network_id": network_id})
            .to_string(),
    );
    command
        .env("PYTHONPATH", workspace::root().join("api/python/src"))
        .env("PYTHONPYCACHEPREFIX", tools::python_cache());
    let mut process = Process(command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap());
    let mut answers = BufReader::new(process.0.stdout.take().unwrap()).lines();
    let mut ask = move |order: &Value| {
        writeln!(process.input(), "{order}").unwrap();
        serde_json::from_str(&answers.next().expect("the driver has crashed").unwrap()).unwrap()
    };
    // The time that it takes to start is no part of an order's.
    ask(&json!({"op": "none"}));
    Box::new(ask)
}

struct Process(Child);

impl Process {
    fn input(&mut self) -> &mut std::process::ChildStdin {
        self.0.stdin.as_mut().unwrap()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = (self.0.kill(), self.0.wait());
    }
}

/// They ask only the first node. For rows, they do what the judge needs: reads that are fresh, and conditional puts.
fn commands(user: &User, options: &Options) -> Driver {
    let user = user.clone().with("DGT_API_URL", &options.urls[0]);
    let mut script = wallets::Script::new(user.clone(), options.patience());
    let mut homes = ChangingHomes::default();
    Box::new(move |order| {
        if wallets::is_about_money(order) {
            return script.perform(order);
        }
        let (key, v) = (&order["key"], &order["v"]);
        let condition =
            order["version"].as_str().map_or("--if-absent".to_owned(), |it| format!("--if-version {it}"));
        let command = if order["op"] == "put" {
            format!("dgt container put plain id={key} v={v} {condition} --key m0.priv --wait 5")
        } else {
            format!("dgt container rows plain --from {key} --to {key} --versions --fresh")
        };
        let ran = homes.run(&user, &format!("{command} -F json"));
        let printed: Value = serde_json::from_str(&ran.stdout).unwrap_or_default();
        let error = match ran.code {
            Some(0) => return json!({"ok": [printed[0]["v"].as_u64().unwrap_or(0), printed[0]["_version"]]}),
            Some(1) if printed["code"] == "conflict" => "conflict",
            Some(1) => "failed",
            Some(3) => "undecided",
            _ => panic!("{command} should not end like this: {ran:?}"),
        };
        json!({"error": error, "text": ran.stderr})
    })
}
