//! Three libraries, one behaviour: each plays the scenarios of `suite.json` against three scripted nodes.
//!
//! A scenario has its `nodes`, each in a [role](play), and `steps`. A step first changes the roles to `then`, and gives
//! an `order`. The answer must have the fields in `answer`, and come within `most_ms` but not before `least_ms`. At the
//! end, the node N must have received the texts in `gets[N]`, and none of those in `never_gets[N]`.

use std::io::{self, Write as _};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Instant;

use parking_lot::Mutex;
use serde_json::{Value, json};
use tests::front::{self, Request, response};
use tests::user::User;

use super::drivers::{self, Kind, Options};
use super::stage::Stage;

struct Scripted {
    role: String,
    received: String,
    /// The connections that get no answer.
    held: Vec<TcpStream>,
}

/// The URLs of the stage's nodes, and its newest position.
fn urls(stage: &Stage) -> Value {
    let Stage { current, stranger, stale, restored, foreign } = stage;
    let [current, stranger, stale, restored, foreign] =
        [current, stranger, stale, restored, foreign].map(|it| it.client().url());
    json!({"current": current, "stranger": stranger, "stale": stale, "restored": restored, "foreign": foreign, "position": stage.position()})
}

/// A role is a node of the stage, or the current one with a fault.
fn play(node: &Mutex<Scripted>, urls: &Value, request: &Request, mut client: TcpStream) -> io::Result<()> {
    let mut node = node.lock();
    node.received += &request.head;
    let (role, is_post) = (node.role.clone(), request.head.starts_with("POST"));
    let backend = match role.as_str() {
        "dead" => return Ok(()),
        "dies at a post" if is_post => {
            "dead".clone_into(&mut node.role);
            return Ok(());
        }
        "frozen" | "silent after a post" if is_post || role == "frozen" => {
            node.held.push(client);
            return Ok(());
        }
        "failing" => return client.write_all(&response("500 Internal Server Error")),
        "busy once" => {
            node.role = "current".to_owned();
            return client.write_all(&response("429 Too Many Requests\r\nretry-after: 2"));
        }
        "balancer" if !request.target().starts_with("/events") => "stale",
        role => role,
    };
    drop(node);
    let url = urls.get(backend).unwrap_or(&urls["current"]).as_str().unwrap();
    if role != "released" {
        return request.pipe(url, client);
    }
    let mut answer = request.pass_to(url);
    while let Some(header) = answer.windows(6).position(|it| it == b"\r\ndgt-") {
        answer[header + 2] = b'x';
    }
    client.write_all(&answer)
}

fn run(kind: Kind, user: &User, stage: &Value, scenario: &Value, own_key: usize) -> Result<(), String> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let new =
        |role| Arc::new(Mutex::new(Scripted { role: text(role), received: String::new(), held: Vec::new() }));
    let roles = list(&scenario["nodes"]);
    let nodes = Vec::from_iter(roles.iter().map(new));
    let serve = |node: &Arc<Mutex<Scripted>>| {
        let (node, urls) = (node.clone(), stage.clone());
        front::serve_at("127.0.0.1:0", move |request, client| play(&node, &urls, &request, client))
    };
    let own_token = || user.ok("dgt client add driver-$RANDOM$RANDOM --role write --private");
    let token = (scenario["token"] == true).then(own_token).map(|it| it.trim().to_owned());
    let options = Options {
        urls: nodes.iter().map(serve).collect(),
        token,
        timeout_ms: scenario["timeout_ms"].as_u64(),
    };
    let mut driver = drivers::start(kind, user, &options);
    let mut version = Value::Null;
    for step in list(&scenario["steps"]) {
        nodes.iter().zip(list(&step["then"])).for_each(|(node, role)| node.lock().role = text(&role));
        let mut order = step["order"].clone();
        for value in order.as_object_mut().unwrap().values_mut() {
            *value = match value.as_str() {
                Some("OWN KEY") => json!(own_key),
                Some("VERSION READ") => version.clone(),
                Some("NEWEST POSITION") => stage["position"].clone(),
                _ => continue,
            };
        }
        let began = Instant::now();
        let answer = driver(&order);
        let took_ms = began.elapsed().as_millis() as u64;
        version = answer["ok"].get(1).cloned().unwrap_or(version);
        let has = |(name, value): (&String, &Value)| match (answer.get(name), value.as_str()) {
            (Some(Value::String(found)), Some(words)) => found.contains(words),
            (Some(Value::Array(found)), _) => found[0] == *value,
            (found, _) => found == Some(value),
        };
        let times = step["least_ms"].as_u64().unwrap_or(0)..step["most_ms"].as_u64().unwrap_or(u64::MAX);
        if !step["answer"].as_object().unwrap().iter().all(has) || !times.contains(&took_ms) {
            return Err(format!("{step} gave {answer} after {took_ms} ms"));
        }
    }
    for (at, node) in nodes.iter().enumerate() {
        let received = node.lock().received.to_lowercase();
        for (field, is_wanted) in [("gets", true), ("never_gets", false)] {
            let texts = list(&scenario[field][at.to_string()]);
            if let Some(wrong) =
                texts.iter().find(|it| received.contains(&text(it).to_lowercase()) != is_wanted)
            {
                return Err(format!("{field} of node {at} has {wrong}, but it received {received}"));
            }
        }
    }
    Ok(())
}

fn plays_all_scenarios(kind: Kind) {
    let scenarios: Vec<Value> = serde_json::from_str(include_str!("suite.json")).unwrap();
    let stage = Stage::new();
    let (user, urls) = (&stage.user(), &urls(&stage));
    let failures = std::thread::scope(|scope| {
        let play = |(at, scenario): (usize, &Value)| {
            run(kind, user, urls, scenario, 100 + at).map_err(|it| format!("{}: {it}", scenario["name"]))
        };
        let runs = Vec::from_iter(scenarios.iter().enumerate().map(|it| scope.spawn(move || play(it))));
        Vec::from_iter(
            runs.into_iter().filter_map(|it| it.join().unwrap_or_else(|_| Err("a panic".into())).err()),
        )
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
#[ignore = "slow"]
fn the_rust_library_plays_all_scenarios() {
    plays_all_scenarios(Kind::Rust);
}

#[test]
#[ignore = "needs the Python client's dependencies"]
fn the_python_library_plays_all_scenarios() {
    plays_all_scenarios(Kind::Python);
}

#[test]
#[ignore = "needs Node.js"]
fn the_javascript_library_plays_all_scenarios() {
    plays_all_scenarios(Kind::JavaScript);
}
