//! Three libraries, one behaviour: each plays the scenarios of `suite.json`, `surroundings.json` and `bursts.json` against
//! scripted nodes. `DGT_SCENARIO=TEXT` selects those whose names contain the text, also among the payments.
//!
//! A scenario has its `nodes`, each in a [role](play), and `steps`. A step first changes the roles to `then`, and gives
//! an `order`. The answer must have the fields in `answer`, and come within `most_ms` but not before `least_ms`. At the
//! end, the node N must have received the texts in `gets[N]`, and none of those in `never_gets[N]`. No node
//! may have had more than `most_posts` posts of batches, `most_probes` requests for `/healthz`, or `most_connections`
//! at once. `timeout_ms`, `connections` and `days_ahead` are options of the client. One that keeps the cores busy runs
//! `alone`. With `key_service`, the driver signs through a [key service](super::key_service). A `pinned` client has
//! the id of the current node's network.
//!
//! A step may allow a second answer with `or`, and expect another one of the `commands`. Instead of an order, it may run
//! a script in the user's `shell`, `deliver` the batches that nodes have held back, or make firewalls `forget` their
//! connections. After `count_anew`, the limits ignore what the nodes received before. The `lines` of a payment run may be
//! a number, which stands for so many payments of 1. With `by` 1 or 2, another library performs the step's order. A step
//! that `needs_verdict` is undecided at a node of 0.6.0, which cannot decide what a rejected retry means.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use serde_json::{Value, json};
use tests::client::{Client, Outcome};
use tests::key_service::KeyService;
use tests::user::User;
use tests::{front, workspace};

use super::drivers::{self, Kind, LIBRARIES, Options};
use super::office;
use super::scripted::{Scripted, play};
use super::stage::Stage;

/// Scenarios mostly wait. But if all drivers started at once, they would use up each other's time limits.
const SIDE_BY_SIDE: usize = 8;

/// The URLs of the stage's nodes, and its newest position.
pub(super) fn urls(stage: &Stage) -> Value {
    let Stage { current, stranger, stale, restored, foreign } = stage;
    let [current, stranger, stale, restored, foreign] =
        [current, stranger, stale, restored, foreign].map(|it| it.client().url());
    json!({"current": current, "stranger": stranger, "stale": stale, "restored": restored, "foreign": foreign, "position": stage.position()})
}

/// Returns each order with its answer. `stage` has the URLs of the nodes, and the values of the orders' placeholders.
pub(super) fn run(
    kind: Kind,
    user: &User,
    stage: &Value,
    scenario: &Value,
) -> Result<Vec<(Value, Value)>, String> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let new = |role| {
        let mut node = Scripted::default();
        node.take_role(role);
        Arc::new(Mutex::new(node))
    };
    let roles = list(&scenario["nodes"]);
    let nodes = Vec::from_iter(roles.iter().map(new));
    let serve = |node: &Arc<Mutex<Scripted>>| {
        let (node, urls) = (node.clone(), stage.clone());
        front::serve_at("127.0.0.1:0", move |request, client| play(&node, &urls, request, client))
    };
    let own_token = || user.ok("dgt client add driver-$RANDOM$RANDOM --role write --private");
    let token = (scenario["token"] == true).then(own_token).map(|it| it.trim().to_owned());
    let options = Options {
        urls: nodes.iter().map(serve).collect(),
        token,
        timeout_ms: scenario["timeout_ms"].as_u64(),
        connections: scenario["connections"].as_u64(),
        days_ahead: scenario["days_ahead"].as_u64().unwrap_or(0),
        key_service: (scenario["key_service"] == true).then(|| KeyService::new(user)),
        network_id: (scenario["pinned"] == true).then(|| network_id(&text(&stage["current"]))),
    };
    let mut drivers = BTreeMap::from([(0, drivers::start(kind, user, &options))]);
    let mut version = Value::Null;
    let mut answers = Vec::new();
    for step in list(&scenario["steps"]) {
        nodes.iter().zip(list(&step["then"])).for_each(|(node, role)| node.lock().take_role(&role));
        if let Some(script) = step["shell"].as_str() {
            user.ok(script);
            continue;
        }
        if step["deliver"] == true {
            deliver(&nodes, &Client::new(&text(&stage["current"])));
            continue;
        }
        if step["count_anew"] == true {
            nodes.iter().for_each(|node| node.lock().received.clear());
            continue;
        }
        if step["forget"] == true {
            nodes.iter().for_each(|node| node.lock().firewall.forget());
            continue;
        }
        let step =
            if office::is_office_work(&step["order"]) { office::with_values(&step, user) } else { step };
        let mut order = step["order"].clone();
        for value in order.as_object_mut().unwrap().values_mut() {
            *value = match value.as_str() {
                Some("OWN KEY") => stage["own_key"].clone(),
                Some("PAYEE") => stage["payee"].clone(),
                Some("VERSION READ") => version.clone(),
                Some("NEWEST POSITION") => stage["position"].clone(),
                _ => continue,
            };
        }
        if let Some(lines) = order.get_mut("lines") {
            *lines = lines_to(&stage["payee"], lines);
        }
        if let Some(service) = &options.key_service {
            service.begin_step(&step);
        }
        let by = step["by"].as_u64().unwrap_or(0) as usize;
        let driver =
            drivers.entry(by).or_insert_with(|| drivers::start(library_after(kind, by), user, &options));
        let began = Instant::now();
        let answer = driver(&order);
        let took_ms = began.elapsed().as_millis() as u64;
        version = answer["ok"].get(1).cloned().unwrap_or(version);
        let has = |(name, value): (&String, &Value)| match (answer.get(name), value.as_str()) {
            (Some(Value::String(found)), Some(words)) => found.contains(words),
            (Some(Value::Array(found)), _) if name == "list" => {
                found.len() == list(value).len() && list(value).iter().all(|line| found.contains(line))
            }
            (Some(Value::Array(found)), _) => found[0] == *value,
            (found, _) => found == Some(value),
        };
        let times = step["least_ms"].as_u64().unwrap_or(0)..step["most_ms"].as_u64().unwrap_or(u64::MAX);
        let expected = expected_answer(kind, stage, &step);
        let is_like = |fields: &Value| fields.as_object().unwrap().iter().all(has);
        let is_expected = is_like(&expected) || step.get("or").is_some_and(is_like);
        if !is_expected || !times.contains(&took_ms) {
            return Err(format!("{step} gave {answer} after {took_ms} ms"));
        }
        answers.push((order, answer));
    }
    options.key_service.as_deref().map_or(Ok(()), KeyService::check_use)?;
    for (at, node) in nodes.iter().enumerate() {
        let received = node.lock().received.to_lowercase();
        let connections = node.lock().firewall.most_connections();
        for (field, count) in [
            ("most_posts", received.matches("post /batches").count()),
            ("most_probes", received.matches("get /healthz").count()),
            ("most_connections", connections),
        ] {
            if scenario[field].as_u64().is_some_and(|most| count as u64 > most) {
                return Err(format!("node {at} has had {count}, which is more than {field}"));
            }
        }
        for (field, is_wanted) in [("gets", true), ("never_gets", false)] {
            let texts = list(&scenario[field][at.to_string()]);
            if let Some(wrong) =
                texts.iter().find(|it| received.contains(&text(it).to_lowercase()) != is_wanted)
            {
                return Err(format!("{field} of node {at} has {wrong}, but it received {received}"));
            }
        }
    }
    Ok(answers)
}

fn expected_answer(kind: Kind, stage: &Value, step: &Value) -> Value {
    if kind == Kind::Commands
        && let Some(answer) = step.get("commands")
    {
        return answer.clone();
    }
    if step["needs_verdict"] == true && stage["is_released"] == true {
        return json!({"error": "undecided", "text": "upgrade that node to 0.7.0"});
    }
    step["answer"].clone()
}

fn library_after(kind: Kind, places: usize) -> Kind {
    let own_place = LIBRARIES.iter().position(|library| *library == kind).unwrap();
    LIBRARIES[(own_place + places) % LIBRARIES.len()]
}

fn network_id(url: &str) -> String {
    Client::new(url).status()["network_id"].as_str().unwrap().to_owned()
}

fn lines_to(payee: &Value, lines: &Value) -> Value {
    let line = |id: &Value, amount: &Value| json!({"to": payee, "amount": amount, "id": id});
    match lines.as_array() {
        Some(lines) => lines.iter().map(|given| line(&given["id"], &given["amount"])).collect(),
        None => (0..lines.as_u64().unwrap())
            .map(|number| line(&json!(format!("L-{number}")), &json!(1)))
            .collect(),
    }
}

fn deliver(nodes: &[Arc<Mutex<Scripted>>], to: &Client) {
    let batches = Vec::from_iter(nodes.iter().flat_map(|node| std::mem::take(&mut node.lock().held_back)));
    assert!(!batches.is_empty(), "no batch was held back");
    for batch in &batches {
        assert!(matches!(to.decide(batch), Outcome::Committed | Outcome::Invalid { .. }));
    }
}

/// The scenarios in a file of this folder that `DGT_SCENARIO` selects.
pub(super) fn scenarios_in(file: &str) -> Vec<Value> {
    let path = workspace::root().join("tests/it/clients/guarantees").join(file);
    let mut scenarios: Vec<Value> = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
    let wanted = std::env::var("DGT_SCENARIO").unwrap_or_default();
    scenarios.retain(|scenario| scenario["name"].as_str().unwrap().contains(&wanted));
    scenarios
}

fn plays_all_scenarios(kind: Kind, file: &str) {
    let scenarios = scenarios_in(file);
    assert!(!scenarios.is_empty(), "DGT_SCENARIO selects nothing in {file}");
    let stage = Stage::new();
    let (user, urls) = (&stage.user(), &urls(&stage));
    let play = |at: usize| {
        let mut names = urls.clone();
        names["own_key"] = json!(100 + at);
        let played = catch_unwind(AssertUnwindSafe(|| run(kind, user, &names, &scenarios[at])));
        let failure = played.unwrap_or_else(|_| Err("a panic".into())).err();
        failure.map(|it| format!("{}: {it}", scenarios[at]["name"]))
    };
    let (alone, beside): (Vec<_>, Vec<_>) =
        (0..scenarios.len()).partition(|at| scenarios[*at]["alone"] == true);
    let waiting = Mutex::new(beside.into_iter());
    let next = || waiting.lock().next();
    let mut failures = std::thread::scope(|scope| {
        let player = |_| scope.spawn(|| Vec::from_iter(std::iter::from_fn(next).filter_map(play)));
        let players = Vec::from_iter((0..SIDE_BY_SIDE).map(player));
        Vec::from_iter(players.into_iter().flat_map(|it| it.join().unwrap()))
    });
    failures.extend(alone.into_iter().filter_map(play));
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "slow"]
fn the_rust_library_plays_all_scenarios() {
    plays_all_scenarios(Kind::Rust, "suite.json");
}

#[test]
#[ignore = "needs the Python client's dependencies"]
fn the_python_library_plays_all_scenarios() {
    plays_all_scenarios(Kind::Python, "suite.json");
}

#[test]
#[ignore = "needs Node.js"]
fn the_javascript_library_plays_all_scenarios() {
    plays_all_scenarios(Kind::JavaScript, "suite.json");
}

mod long {
    use super::*;

    /// Each of these runs alone, and varies a scenario of `surroundings.json` or `bursts.json`.
    #[test]
    #[ignore = "needs the libraries' tools; timed"]
    fn all_libraries_cope_with_variations_of_their_surroundings() {
        for kind in [Kind::Rust, Kind::Python, Kind::JavaScript] {
            plays_all_scenarios(kind, "variations.json");
        }
    }

    #[test]
    #[ignore = "needs the libraries' tools; timed"]
    fn all_libraries_cope_with_bursts_of_calls() {
        for kind in drivers::LIBRARIES {
            plays_all_scenarios(kind, "bursts.json");
        }
    }

    #[test]
    #[ignore = "needs Node.js; timed; mostly idle"]
    fn the_javascript_library_copes_with_its_surroundings() {
        plays_all_scenarios(Kind::JavaScript, "surroundings.json");
    }

    #[test]
    #[ignore = "needs the Python client's dependencies; timed; mostly idle"]
    fn the_python_library_copes_with_its_surroundings() {
        plays_all_scenarios(Kind::Python, "surroundings.json");
    }

    #[test]
    #[ignore = "timed; mostly idle"]
    fn the_rust_library_copes_with_its_surroundings() {
        plays_all_scenarios(Kind::Rust, "surroundings.json");
    }
}
