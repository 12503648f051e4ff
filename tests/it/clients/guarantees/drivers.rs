//! Gives the same orders to the three libraries and to the commands. They act on containers with a key `id` and a
//! number `v`, which counts as 0 if there is no row.
//!
//! | `op` | `ok` of the answer |
//! |---|---|
//! | `get`, `sql` | `v` of the row `key`; `fresh` makes any read fresh |
//! | `get_version` | `v` and the version |
//! | `put`, `delete` | Nothing. With `version`, it is conditional; null demands that the row is absent |
//! | `post` | Nothing. It posts a transaction of so many `bytes` |
//! | `event` | Nothing. It reads the first item of a subscription |
//! | `follow` | The first warning of a subscription `after` a position |
//!
//! Otherwise the answer has an `error`: `conflict`, `rejected`, `undecided`, or `failed` with a `code`.
//!
//! [`wallets`] has the orders about money.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::time::Duration;

use dgt_client::api::EventSelector;
use dgt_client::families::container::{Condition, Payload, Value as Cell, Verb};
use dgt_client::{Client, Error, SealedPut, sign_final};
use ledger_types::PrivateKey;
use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::user::User;
use tests::{load, tools, workspace};

use super::wallets;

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
}

impl Options {
    fn patience(&self) -> Duration {
        Duration::from_millis(self.timeout_ms.unwrap_or(60_000))
    }
}

pub(super) type Driver = Box<dyn FnMut(&Value) -> Value + Send>;

/// It signs with the user's `m0.priv`.
pub(super) fn start(kind: Kind, user: &User, options: &Options) -> Driver {
    let folder = workspace::root().join("tests/it/clients/guarantees");
    let mut command = match kind {
        Kind::Rust => return rust(user, options),
        Kind::Commands => return commands(user, options),
        Kind::Python => Command::new(tools::installed("python-client/bin/python")),
        Kind::JavaScript => Command::new("node"),
    };
    let Options { urls, token, timeout_ms } = options;
    command.arg(folder.join(if kind == Kind::Python { "driver.py" } else { "driver.mjs" }));
    command.arg(
        json!({"urls": urls, "token": token, "timeout_ms": timeout_ms, "key_file": user.file("m0.priv")})
            .to_string(),
    );
    command.env("PYTHONPATH", workspace::root().join("api/python/src")).env("PYTHONDONTWRITEBYTECODE", "1");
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

fn rust(user: &User, options: &Options) -> Driver {
    let key = dgt_client::parse_key(Curve::Ed25519, &user.read("m0.priv")).unwrap();
    let (urls, limit) = (&options.urls, options.timeout_ms.map(Duration::from_millis));
    let (warn, warnings) = mpsc::channel();
    let builder = urls[1..].iter().fold(Client::builder(&urls[0]).no_proxy(), |it, url| it.fallback(url));
    let builder = options.token.iter().fold(builder, |it, token| it.token_for(&urls[0], token));
    let builder = limit.iter().fold(builder, |it, limit| it.timeout(*limit));
    let patience = options.patience();
    let client = builder
        .on_retry(move |error| _ = warn.send(error.to_string()))
        .build()
        .unwrap()
        .retrying_for(patience);
    let perform = move |client: &Client, key: &PrivateKey, order: &Value| -> Result<Value, Error> {
        let reader = if order["fresh"] == true { client.fresh() } else { client.clone() };
        let (table, id) = (order["table"].as_str().unwrap_or("plain"), order["key"].as_i64().unwrap_or(0));
        let row = || reader.row(table, &id.to_string());
        let events = || client.events([EventSelector::new("*")]);
        Ok(match order["op"].as_str().unwrap() {
            "get" => row()?.map_or(json!(0), |row| row.values[1].clone()),
            "get_version" => row()?.map_or(json!([0, null]), |row| json!([row.values[1], row.version])),
            "sql" => reader
                .query("SELECT v FROM plain WHERE id = ?", &[json!(id)])?
                .rows
                .first()
                .map_or(json!(0), |it| it[0].clone()),
            "post" => {
                let large = load::raw("intkey", "1.0", vec![0; order["bytes"].as_u64().unwrap() as usize]);
                client.commit(&load::fresh(key, [large]), patience).map(|_| Value::Null)?
            }
            "event" => events().next().unwrap().map(|_| Value::Null)?,
            "follow" => {
                let mut events = events().after(order["after"].as_str().unwrap().parse().ok());
                std::thread::spawn(move || events.next());
                json!(warnings.recv_timeout(Duration::from_secs(10)).ok())
            }
            _ => {
                let definition = client.definition(&table.parse().unwrap())?.unwrap();
                let (name, cells) = (definition.name.clone(), vec![Cell::Integer(id)]);
                let rows = order["v"].as_i64().map(|v| vec![vec![Cell::Integer(id), Cell::Integer(v)]]);
                let (payload, bodies) = match rows {
                    None => (Payload::new(name.clone(), Verb::Delete(vec![cells.clone()])), Vec::new()),
                    Some(rows) if table == "plain" => {
                        (Payload::new(name.clone(), Verb::Put(rows)), Vec::new())
                    }
                    Some(rows) => SealedPut::new(&definition, rows, client.now_ms()?)
                        .map(|it| (it.payload, it.bodies))
                        .unwrap(),
                };
                let batch = match order.get("version").map(|it| it.as_str().map(|it| it.parse().unwrap())) {
                    Some(version) => client.sign_if(
                        key,
                        &Condition { name, was: None, rows: vec![(cells, version)] },
                        payload.transaction(),
                    )?,
                    None => sign_final(key, [payload.transaction()]).unwrap(),
                };
                client.commit_private(&batch, &bodies, patience).map(|_| Value::Null)?
            }
        })
    };
    Box::new(move |order| {
        if wallets::is_about_money(order) {
            return wallets::by_rust(&client, &key, patience, order);
        }
        perform(&client, &key, order).map_or_else(|error| failure(&error), |ok| json!({"ok": ok}))
    })
}

fn failure(error: &Error) -> Value {
    let (kind, code) = match error {
        _ if error.is_conflict() => ("conflict", None),
        Error::Rejected { .. } => ("rejected", None),
        Error::Undecided { .. } => ("undecided", None),
        Error::Refused(refusal) => ("failed", Some(refusal.code)),
        _ => ("failed", None),
    };
    json!({"error": kind, "code": code, "text": error.to_string()})
}

/// They ask only the first node. For rows, they do what the judge needs: reads that are fresh, and conditional puts.
fn commands(user: &User, options: &Options) -> Driver {
    let (user, patience) = (user.clone().with("DGT_API_URL", &options.urls[0]), options.patience());
    Box::new(move |order| {
        if wallets::is_about_money(order) {
            return wallets::by_command(&user, patience, order);
        }
        let (key, v) = (&order["key"], &order["v"]);
        let condition =
            order["version"].as_str().map_or("--if-absent".to_owned(), |it| format!("--if-version {it}"));
        let ran = user.run(&match order["op"] == "put" {
            true => format!("dgt container put plain id={key} v={v} {condition} --key m0.priv --wait 5"),
            false => format!("dgt container rows plain --from {key} --to {key} --versions --fresh -F json"),
        });
        if ran.code != Some(0) {
            return json!({"error": if ran.stderr.contains("conflict: ") { "conflict" } else { "undecided" }, "text": ran.stderr});
        }
        let row = &serde_json::from_str::<Value>(&ran.stdout).unwrap_or_default()[0];
        json!({"ok": [row["v"].as_u64().unwrap_or(0), row["_version"]]})
    })
}
