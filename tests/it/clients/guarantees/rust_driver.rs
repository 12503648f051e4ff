//! How the Rust library performs the [drivers'](super::drivers) orders.

use std::sync::Barrier;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use dgt_client::api::{EventSelector, SimulationRequest};
use dgt_client::families::container::{Condition, Payload, Value as Cell, Verb};
use dgt_client::families::{UnsignedTransaction, intkey};
use dgt_client::{
    Builder, Client, Declare, Error, ExternalKey, SealedPut, Signer, Stopper, Wallet, new_nonce, sign_final,
};
use ledger_types::PrivateKey;
use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tests::load;
use tests::user::User;
use tests::wait::now_ms;
use txfamilies::dec;

use super::drivers::{Driver, Options};
use super::{keyed, office, wallets};

struct Performer {
    options: Options,
    key: PrivateKey,
    /// Signs in place of `key`.
    external: Option<ExternalKey>,
    warnings: Mutex<Receiver<String>>,
}

pub(super) fn start(user: &User, options: &Options) -> Driver {
    let key = dgt_client::parse_key(Curve::Ed25519, &user.read("m0.priv")).unwrap();
    let (warn, warnings) = mpsc::channel();
    let external = options.key_service.clone().map(|service| {
        let public_key = service.public_key().to_vec();
        ExternalKey::new(public_key, move |_, digest| Ok(service.sign(digest)?)).unwrap()
    });
    let performer = Performer { options: options.clone(), key, external, warnings: Mutex::new(warnings) };
    let client = performer.client(|builder| builder.on_retry(move |error| _ = warn.send(error.to_string())));
    let (user, mut checked) = (user.clone(), None);
    Box::new(move |order| {
        if keyed::has_key(order) {
            let signer = performer.signer(&client);
            return keyed::by_rust(
                signer.map(|signer| signer.waiting_for(performer.options.patience())),
                order,
            );
        }
        if office::is_office_work(order) {
            return office::by_rust(&client, &user, performer.external.as_ref(), order);
        }
        if wallets::is_about_money(order) {
            return wallets::by_rust(performer.wallet(&client), order, &mut checked);
        }
        if let Some(position) = order["position"].as_str() {
            let seen = position.parse().map(|position| client.see(position));
            return seen.map_or(json!({"error": "invalid"}), |()| json!({"ok": null}));
        }
        performer.perform(&client, order).map_or_else(|error| failure(&error), |ok| json!({"ok": ok}))
    })
}

impl Performer {
    fn client(&self, finish: impl FnOnce(Builder) -> Builder) -> Client {
        let Options { urls, token, timeout_ms, connections, network_id, .. } = &self.options;
        let builder = urls[1..].iter().fold(Client::builder(&urls[0]).no_proxy(), |it, url| it.fallback(url));
        let builder = token.iter().fold(builder, |it, token| it.token_for(&urls[0], token));
        let builder = timeout_ms.iter().fold(builder, |it, limit| it.timeout(Duration::from_millis(*limit)));
        let builder = connections.iter().fold(builder, |it, limit| it.connections(*limit as usize));
        let builder = network_id.iter().fold(builder, |builder, id| builder.network_id(id.parse().unwrap()));
        finish(builder).build().unwrap().retrying_for(self.options.patience())
    }

    fn signer(&self, client: &Client) -> Result<Signer, Error> {
        self.external.clone().map_or_else(|| client.signer(&self.key), |key| client.signer_with(key))
    }

    /// Each order gets a new wallet, as in many programs.
    fn wallet(&self, client: &Client) -> Result<Wallet, Error> {
        let wallet = Wallet::new(self.signer(client)?).waiting_for(self.options.patience());
        if self.options.days_ahead == 0 {
            return Ok(wallet);
        }
        Ok(wallet.signing_at(now_ms() + self.options.days_ahead * 86_400_000, dec::Payload::DEFAULT_VALID))
    }

    /// A key file needs no `Signer`, and so no request.
    fn sign(&self, client: &Client, transaction: UnsignedTransaction) -> Result<Batch, Error> {
        match self.external {
            Some(_) => self.signer(client)?.sign([transaction]),
            None => Ok(sign_final(&self.key, [transaction]).unwrap()),
        }
    }

    fn perform(&self, client: &Client, order: &Value) -> Result<Value, Error> {
        let reader = if order["fresh"] == true { client.fresh() } else { client.clone() };
        let reader = if order["lenient"] == true { reader.lenient() } else { reader };
        let reader = if order["no_retry"] == true { reader.retrying_for(Duration::ZERO) } else { reader };
        let (table, id) = (order["table"].as_str().unwrap_or("plain"), order["key"].as_i64().unwrap_or(0));
        let number = |name: &str| order[name].as_u64().unwrap();
        let row = || reader.row(table, &id.to_string());
        let events = || client.events([EventSelector::new("*")]);
        let commit = |batch| client.commit(&batch, self.options.patience()).map(|_| Value::Null);
        Ok(match order["op"].as_str().unwrap() {
            "get" => row()?.map_or(json!(0), |row| row.values[1].clone()),
            "get_version" => row()?.map_or(json!([0, null]), |row| json!([row.values[1], row.version])),
            "sql" => reader
                .query("SELECT v FROM plain WHERE id = ?", &[json!(id)])?
                .rows
                .first()
                .map_or(json!(0), |it| it[0].clone()),
            "state" => reader.state(&"ab".repeat(35).parse().unwrap()).map(|_| Value::Null)?,
            "id_of" => client.id_of(&self.key.public_key()).map(|_| Value::Null)?,
            "post" => {
                let large = load::raw("intkey", "1.0", vec![0; number("bytes") as usize]);
                commit(load::fresh(&self.key, [large]))?
            }
            "commit" => {
                let name = new_nonce().unwrap()[..16].to_owned();
                let set = intkey::Payload { verb: intkey::Verb::Set, name, value: 1 };
                commit(self.sign(client, set.transaction())?)?
            }
            "call" => {
                let verb = if order["verb"] == "set" { intkey::Verb::Set } else { intkey::Verb::Inc };
                let call =
                    intkey::Payload { verb, name: order["name"].as_str().unwrap().to_owned(), value: 1 };
                let signer = self.signer(client)?;
                let request = SimulationRequest::new(
                    "intkey",
                    "1.0",
                    call.transaction().payload.to_vec(),
                    &signer.id(),
                );
                commit(signer.sign([client.prepare(&request, Declare::Addresses)?.transaction])?)?
            }
            "event" => events().next().unwrap().map(|_| Value::Null)?,
            "follow" => {
                let mut events = events().after(order["after"].as_str().unwrap().parse().ok());
                std::thread::spawn(move || events.next());
                json!(self.warnings.lock().recv_timeout(Duration::from_secs(10)).ok())
            }
            "many" if order["gather"] == true => {
                self.at_once(&self.client(Builder::gathering), number("count"), &order["each"])?
            }
            "many" => self.at_once(client, number("count"), &order["each"])?,
            "begin_waits" => {
                for id in 0..number("count") {
                    let client = client.clone();
                    std::thread::spawn(move || {
                        client.statuses(&[format!("{id:0128}")], Duration::from_secs(30))
                    });
                }
                std::thread::sleep(Duration::from_secs(1));
                Value::Null
            }
            "idle" => {
                let time = Duration::from_millis(number("ms"));
                let (blocks, events) = (client.subscribe(), events());
                match order["stream"] == "blocks" {
                    true => follow_for(time, &blocks.stopper(), blocks)?,
                    false => follow_for(time, &events.stopper(), events)?,
                }
                Value::Null
            }
            _ => self.write(client, (table, id), order).map(|()| Value::Null)?,
        })
    }

    fn at_once(&self, client: &Client, count: u64, order: &Value) -> Result<Value, Error> {
        let start = Barrier::new(count as usize);
        let call = || {
            start.wait();
            self.perform(client, order)
        };
        std::thread::scope(|scope| {
            let calls = Vec::from_iter((0..count).map(|_| scope.spawn(call)));
            calls.into_iter().try_for_each(|call| call.join().unwrap().map(drop)).map(|()| json!(count))
        })
    }

    fn write(&self, client: &Client, (table, id): (&str, i64), order: &Value) -> Result<(), Error> {
        let definition = client.definition(&table.parse().unwrap())?.unwrap();
        let (name, cells) = (definition.name.clone(), vec![Cell::Integer(id)]);
        let rows = order["v"].as_i64().map(|v| vec![vec![Cell::Integer(id), Cell::Integer(v)]]);
        let (payload, bodies) = match rows {
            None => (Payload::new(name.clone(), Verb::Delete(vec![cells.clone()])), Vec::new()),
            Some(rows) if table == "plain" => (Payload::new(name.clone(), Verb::Put(rows)), Vec::new()),
            Some(rows) => {
                SealedPut::new(&definition, rows, client.now_ms()?).map(|it| (it.payload, it.bodies)).unwrap()
            }
        };
        let batch = match order.get("version").map(|it| it.as_str().map(|it| it.parse().unwrap())) {
            Some(version) => {
                let condition = Condition { name, was: None, rows: vec![(cells, version)] };
                match self.external {
                    Some(_) => self.signer(client)?.sign_if(&condition, payload.transaction())?,
                    None => client.sign_if(&self.key, &condition, payload.transaction())?,
                }
            }
            None => self.sign(client, payload.transaction())?,
        };
        client.commit_private(&batch, &bodies, self.options.patience()).map(drop)
    }
}

fn follow_for<T>(
    time: Duration,
    stopper: &Stopper,
    mut stream: impl Iterator<Item = Result<T, Error>> + Send,
) -> Result<(), Error> {
    std::thread::scope(|scope| {
        let follower = scope.spawn(move || stream.try_for_each(|item| item.map(drop)));
        std::thread::sleep(time);
        stopper.stop();
        follower.join().unwrap()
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
