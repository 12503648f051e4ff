//! The host of tests, which run on the developer's machine and not in WebAssembly.

mod containers;
mod dec;
mod host;
mod record;
mod rows;
mod tables;
mod tokens;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::Write as _;
use std::panic::{AssertUnwindSafe, Location, catch_unwind, resume_unwind};
use std::rc::Rc;
use std::{env, mem};

use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest as _, Sha256, Sha512};

use self::record::{Outcome, Record};
use crate::{Address, Error, Event, Host as _, Key, Payload, Result, hex};

type Apply = Rc<dyn Fn(&mut TestHost, Vec<u8>) -> Result>;
type Callee = Box<dyn FnMut(&mut TestHost, &[u8]) -> Result<Vec<Event>>>;
type Changes = BTreeMap<Address, Option<Vec<u8>>>;

/// A ledger in memory with one contract, which has the name of the package.
///
/// It is a [`Host`](crate::Host) between transactions, too, so a test can prepare and inspect the state with the
/// contract's own rows and tables. It checks rows as a node does. For an old row, put one of a struct that has the old
/// fields and the same table: the host then extends the table as after an upgrade, or refuses as a node would.
///
/// It knows no fuel and no limits. `dgt contract test` runs each transaction again on the real module, which does.
pub struct TestHost {
    apply: Apply,
    name: String,
    writes: Vec<String>,
    prefix: Vec<u8>,
    time_ms: u64,
    version: String,
    settings: BTreeMap<String, String>,
    /// The node's text for each key that acts for a member.
    users: BTreeMap<String, String>,
    signatures: BTreeSet<(Key, Vec<u8>, Vec<u8>)>,
    callees: BTreeMap<String, Callee>,
    state: BTreeMap<Address, Vec<u8>>,
    signer: Key,
    sent: u64,
    /// `None` between transactions.
    running: Option<Running>,
}

/// What the current transaction has done so far.
#[derive(Default)]
struct Running {
    payload: Vec<u8>,
    reads: RefCell<Changes>,
    changes: Changes,
    calls: Vec<record::Call>,
    receipt: Receipt,
    is_in_callee: bool,
}

/// What an applied transaction did, besides changing the state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Receipt {
    /// The contract's own events, with the kind that it gave them.
    pub events: Vec<Event>,
    /// The data of each [`output`](crate::Host::output) and [`answer`](crate::Host::answer).
    pub outputs: Vec<Vec<u8>>,
    /// The family and the payload of each [`call`](crate::Host::call).
    pub calls: Vec<(String, Vec<u8>)>,
}

impl Receipt {
    /// The last [`answer`](crate::Host::answer). Panics if there is none, or if it is no `T`.
    #[track_caller]
    pub fn answer<T: DeserializeOwned>(&self) -> T {
        serde_json::from_slice(self.outputs.last().expect("the contract gave no answer")).expect("the answer")
    }
}

impl TestHost {
    /// An empty ledger at the start of 2030. `apply` is the function that [`contract!`](crate::contract) names.
    pub fn new<P: Payload>(apply: impl Fn(&mut Self, P) -> Result + 'static) -> Self {
        let name = env::var("CARGO_PKG_NAME").unwrap_or_else(|_| "contract".into());
        let prefix = Sha512::digest(&name)[..3].to_vec();
        Self {
            apply: Rc::new(move |host, payload| apply(host, P::decode(payload)?)),
            name,
            writes: vec![hex::encode(&prefix)],
            prefix,
            time_ms: 1_893_456_000_000,
            version: "1.0".into(),
            settings: BTreeMap::new(),
            users: BTreeMap::new(),
            signatures: BTreeSet::new(),
            callees: BTreeMap::new(),
            state: BTreeMap::new(),
            signer: Self::key(""),
            sent: 0,
            running: None,
        }
    }

    /// A public key that depends only on the label, such as `"buyer"`.
    pub fn key(label: &str) -> Key {
        Key(hex::encode(&Sha256::digest(label)))
    }

    /// The key of a member's role, which is the signer in [`send_as`](Self::send_as).
    pub fn role_key(member: &Key, role: &str) -> Key {
        Self::key(&format!("dgt.role.{member}.{role}"))
    }

    /// Applies a transaction whose payload is this value as JSON. If it is rejected, nothing changes. A panic in the
    /// contract is a rejection, as on a node.
    #[track_caller]
    pub fn send(&mut self, signer: &Key, payload: impl Serialize) -> Result<Receipt> {
        self.send_bytes(signer, &serde_json::to_vec(&payload).expect("the payload as JSON"))
    }

    /// Like [`send`](Self::send), from a user who acts for one of its roles. A node takes that only for a contract that
    /// is deployed with `--roles`.
    #[track_caller]
    pub fn send_as(&mut self, user: &Key, role: &str, payload: impl Serialize) -> Result<Receipt> {
        let user = self.user_of(user).filter(|user| user.has_role(role));
        let user = user.ok_or_else(|| format!("The signer is no user with the role {role}"))?;
        let key = Self::role_key(&user.member, role);
        let label = user.label.unwrap_or_default();
        self.users.insert(key.to_string(), format!("{} {label} {role}", user.member));
        let result = self.send(&key, payload);
        self.users.remove(key.as_str());
        result
    }

    /// Like [`send`](Self::send), with any bytes as the payload.
    #[track_caller]
    pub fn send_bytes(&mut self, signer: &Key, payload: &[u8]) -> Result<Receipt> {
        self.signer = signer.clone();
        self.sent += 1;
        self.running = Some(Running { payload: payload.into(), ..Running::default() });
        let apply = Rc::clone(&self.apply);
        let ended = catch_unwind(AssertUnwindSafe(|| apply(self, payload.to_vec())));
        let mut running = self.running.take().unwrap_or_default();
        let (result, has_panicked) = match ended.map_err(|panic| panic.downcast::<Error>()) {
            Ok(result) => (result, false),
            Err(Ok(refusal)) => (Err(*refusal), false),
            // The script of a call is part of the test, and so are its assertions.
            Err(Err(panic)) if running.is_in_callee => resume_unwind(panic),
            Err(Err(panic)) => {
                let text = panic.downcast_ref::<String>().map(String::as_str);
                let text = text.or(panic.downcast_ref::<&str>().copied()).unwrap_or_default();
                (Err(Error::new(format!("panicked: {text}"))), true)
            }
        };
        let outcome = match &result {
            Ok(()) => Outcome::Applied {
                changes: values(&running.changes),
                events: events(&running.receipt.events),
                outputs: running.receipt.outputs.clone(),
            },
            Err(error) if has_panicked => Outcome::Panicked(error.to_string()),
            Err(error) => Outcome::Rejected(error.to_string()),
        };
        self.record(payload, &mut running, outcome);
        result?;
        running.changes.into_iter().for_each(|(address, value)| self.write(&address, value));
        Ok(running.receipt)
    }

    /// Scripts a family that the contract calls. Without a script, each call succeeds and has no events.
    ///
    /// The script gets the payload, and returns the call's events or its rejection. Through the host it can read and
    /// write any address, as the family would.
    ///
    /// ```
    /// # use dgt_contract_sdk::{Event, Host, Result, TestHost};
    /// fn apply(host: &mut impl Host, (): ()) -> Result {
    ///     let events = host.call("dec", b"...");
    ///     host.answer(&events[0].attribute("amount"))
    /// }
    ///
    /// let (mut host, buyer) = (TestHost::new(apply), TestHost::key("buyer"));
    /// host.on_call("dec", |_, _| Ok(vec![Event::new("dec/balance", &[("amount", "5")])]));
    /// assert_eq!(host.send(&buyer, ()).unwrap().answer::<String>(), "5");
    /// host.on_call("dec", |_, _| Err("No such hold".into()));
    /// assert_eq!(host.send(&buyer, ()).unwrap_err(), "No such hold");
    /// ```
    pub fn on_call(
        &mut self,
        family: &str,
        script: impl FnMut(&mut Self, &[u8]) -> Result<Vec<Event>> + 'static,
    ) {
        self.callees.insert(family.into(), Box::new(script));
    }

    /// Sets the block's time, which otherwise stands still.
    pub fn set_time_ms(&mut self, time_ms: u64) {
        self.time_ms = time_ms;
    }

    /// Sets the family version of the next transactions. It is `1.0` at first.
    pub fn set_version(&mut self, version: &str) {
        self.version = version.into();
    }

    /// Sets a setting of the network.
    pub fn set_setting(&mut self, key: &str, value: &str) {
        self.settings.insert(key.into(), value.into());
    }

    /// Makes [the key](Self::key) of `name` a member's id, and returns it.
    pub fn add_member(&mut self, name: &str) -> Key {
        let key = Self::key(name);
        self.users.insert(key.to_string(), key.to_string());
        key
    }

    /// Enrols a user of the member, or replaces its roles, and returns its key. Panics at a label or a role that a node
    /// would reject.
    #[track_caller]
    pub fn enrol(&mut self, member: &Key, label: &str, roles: &[&str]) -> Key {
        let is_word = |text: &str, most: usize| {
            let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
            is_plain && (1..=most).contains(&text.len())
        };
        assert!(is_word(label, 64), "a label has 1 to 64 characters from A-Z a-z 0-9 _ . -");
        let is_role = |role: &&str| is_word(role, 32) && role.to_lowercase() == *role;
        assert!(roles.iter().all(is_role), "a role has 1 to 32 characters from a-z 0-9 _ . -");
        let key = Self::key(&format!("{member}/{label}"));
        let words = [member.as_str(), label].into_iter().chain(BTreeSet::from_iter(roles.iter().copied()));
        self.users.insert(key.to_string(), Vec::from_iter(words).join(" "));
        key
    }

    /// Removes a user, or a member with all its users.
    pub fn remove_user(&mut self, key: &Key) {
        self.users.retain(|user, text| user != key.as_str() && !text.starts_with(key.as_str()));
    }

    /// Sets the prefixes under which the contract may write, if it is not deployed with the one that its name gives.
    #[track_caller]
    pub fn set_writes(&mut self, prefixes: &[&str]) {
        self.prefix = prefixes.first().and_then(|it| hex::decode(it.as_bytes())).expect("a prefix in hex");
        self.writes = prefixes.iter().map(|&prefix| prefix.into()).collect();
    }

    /// Makes [`verify`](crate::Host::verify) accept this signature. It accepts no others. Use a real one, since
    /// `dgt contract test` checks it.
    pub fn accept_signature(&mut self, key: &Key, message: &[u8], signature: &[u8]) {
        self.signatures.insert((key.clone(), message.into(), signature.into()));
    }

    #[track_caller]
    fn record(&self, payload: &[u8], running: &mut Running, outcome: Outcome) {
        let Some(path) = env::var_os(record::RECORDS_VARIABLE) else { return };
        let record = Record {
            file: Location::caller().file().into(),
            line: Location::caller().line(),
            writes: self.writes.clone(),
            signer: self.signer.to_string(),
            transaction_id: self.transaction_id(),
            network_id: self.network_id(),
            version: self.version.clone(),
            time_ms: self.time_ms,
            payload: payload.into(),
            settings: self.settings.clone(),
            users: self.users.clone(),
            reads: values(running.reads.get_mut()),
            calls: mem::take(&mut running.calls),
            outcome,
        };
        let line = serde_json::to_string(&record).expect("the record as JSON") + "\n";
        let mut file = File::options().create(true).append(true).open(path).expect("the file of records");
        // Tests run in parallel.
        file.lock().and_then(|()| file.write_all(line.as_bytes())).expect("writing a record");
    }
}

fn values(changes: &Changes) -> record::Values {
    changes.iter().map(|(address, value)| (address.to_string(), value.clone())).collect()
}

fn events(events: &[Event]) -> Vec<record::Event> {
    events.iter().cloned().map(|event| (event.kind, event.attributes, event.data)).collect()
}

/// Outside WebAssembly, this only checks the function's type.
pub fn enter<P: Payload>(_: impl FnOnce(&mut TestHost, P) -> Result) {}

/// The same for a contract with tables.
pub fn enter_with_tables<P: Payload>(_: impl FnOnce(&mut TestHost, P) -> Result, _: &[&[u8]]) {}

/// Hands the JSON Schema of the function's payload, and the tables, to `dgt contract build`.
pub fn write_schema<P: schemars::JsonSchema>(
    _: impl FnOnce(&mut TestHost, P) -> Result,
    tables: &[&[u8]],
    rust_types: &[(&str, serde_json::Value)],
) {
    let mut schema = schemars::schema_for!(P);
    if !rust_types.is_empty() {
        schema.insert("x-dgt-tables".into(), rust_types.iter().cloned().collect());
    }
    let schema = serde_json::to_string(&schema);
    for (variable, json) in
        [(record::SCHEMA_VARIABLE, schema), (record::TABLES_VARIABLE, serde_json::to_string(tables))]
    {
        if let Some(path) = env::var_os(variable) {
            fs::write(path, json.expect("the description as JSON")).expect("writing the description");
        }
    }
}
