//! Clients that read rows and change them on a condition, and the history of what they see.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use serde_json::{Value, json};
use tests::random::Random;
use tests::tools;

use super::surroundings::{Entrance, Party, Trouble};
use crate::clients::guarantees::drivers::{Driver, LIBRARIES};

/// Clients go on to new keys this often, so that some rows are absent, and each key's history is short.
const KEY_SECONDS: u64 = 5;
/// A value has the number of its row's changes above this bit, and a number of its own below.
const CHANGE: u64 = 1 << 24;

pub(super) struct History {
    began: Instant,
    calls: Mutex<Vec<Value>>,
    written: AtomicU64,
}

impl History {
    pub(super) fn new() -> Self {
        Self { began: Instant::now(), calls: Mutex::default(), written: AtomicU64::new(1) }
    }

    pub(super) fn calls(&self) -> Vec<Value> {
        self.calls.lock().clone()
    }

    /// The number of keys that clients have had so far.
    pub(super) fn keys(&self) -> u64 {
        2 * (self.began.elapsed().as_secs() / KEY_SECONDS + 1)
    }

    fn now_us(&self) -> u64 {
        self.began.elapsed().as_micros() as u64
    }

    /// Whether a write of the key has begun and committed within this time.
    fn was_written(&self, key: u64, from_us: u64, until_us: u64) -> bool {
        let is_within = |call: &Value| {
            call["begun_us"].as_u64() > Some(from_us) && call["ended_us"].as_u64() < Some(until_us)
        };
        self.calls
            .lock()
            .iter()
            .any(|call| call["key"] == key && call["outcome"] == "written" && is_within(call))
    }

    fn record(&self, driver: &mut Driver, order: &Value, outcome: impl Fn(&Value) -> Option<Value>) -> Value {
        let begun_us = self.now_us();
        let answer = driver(order);
        if let Some(mut call) = outcome(&answer) {
            (call["key"], call["begun_us"]) = (order["key"].clone(), json!(begun_us));
            call["ended_us"] = json!(self.now_us());
            self.calls.lock().push(call);
        }
        answer
    }

    /// The value and its version, unless the read fails.
    pub(super) fn read(&self, driver: &mut Driver, key: u64, is_fresh: bool) -> Option<(u64, Value)> {
        let outcome = |answer: &Value| Some(json!({"outcome": "read", "value": answer.get("ok")?[0]}));
        let answer =
            self.record(driver, &json!({"op": "get_version", "key": key, "fresh": is_fresh}), outcome);
        answer.get("ok").map(|ok| (ok[0].as_u64().unwrap(), ok[1].clone()))
    }

    /// Returns the new value if it is certain to be written.
    pub(super) fn change(&self, driver: &mut Driver, key: u64, (from, version): (u64, Value)) -> Option<u64> {
        let value = (from / CHANGE + 1) * CHANGE + self.written.fetch_add(1, Ordering::Relaxed);
        let outcome = |answer: &Value| {
            let outcome = match answer["error"].as_str() {
                None => "written",
                Some(outcome @ ("conflict" | "undecided")) => outcome,
                // It claims to have had no effect. So it is left out, and no read may find its value.
                Some("failed") => return None,
                Some(_) => panic!("no conditional put should give {answer}"),
            };
            Some(json!({"outcome": outcome, "from": from, "value": value}))
        };
        self.record(driver, &json!({"op": "put", "key": key, "v": value, "version": version}), outcome)
            .get("ok")
            .map(|_| value)
    }

    /// Returns how many of its writes are certain.
    pub(super) fn work(
        &self,
        party: Party,
        mut driver: Driver,
        entrance: Option<&Entrance<'_>>,
        mut random: Random,
        is_over: &AtomicBool,
    ) -> usize {
        let (mut seen, mut written) = (BTreeMap::new(), 0);
        let mut last_read_us = BTreeMap::<u64, u64>::new();
        while !is_over.load(Ordering::Relaxed) {
            // A slow client would seldom read a key twice, so it stays with one until it has seen a change.
            let rereading = entrance.filter(|it| it.is_owed(Trouble::Reread));
            let kept = last_read_us.keys().next().copied().filter(|_| rereading.is_some());
            let key = kept.unwrap_or_else(|| self.keys() - random.below(1..3));
            let newest = seen.entry(key).or_insert(0);
            if LIBRARIES.map(Party::Client).contains(&party) {
                let op = if random.once_in(2) { "get" } else { "sql" };
                let plain = driver(&json!({"op": op, "key": key}))["ok"].as_u64().unwrap_or(*newest);
                assert!(plain >= *newest, "C2: {party:?} has read {plain} after {newest}");
                *newest = plain;
            }
            let begun_us = self.now_us();
            let Some(read) = self.read(&mut driver, key, true) else { continue };
            if let Some(last_us) = last_read_us.insert(key, self.now_us())
                && let Some(entrance) = rereading
                && self.was_written(key, last_us, begun_us)
            {
                entrance.note(Trouble::Reread);
            }
            *newest = read.0;
            if let Some(value) = random.once_in(2).then(|| self.change(&mut driver, key, read)).flatten() {
                (*newest, written) = (value, written + 1);
            }
            // That leaves the cores to the nodes.
            std::thread::sleep(Duration::from_millis(random.below(0..200)));
        }
        written
    }
}

pub(super) fn verdict(calls: &[Value]) -> String {
    let mut judge = Command::new(tools::installed("judge/debug/judge"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    judge.stdin.take().unwrap().write_all(json!(calls).to_string().as_bytes()).unwrap();
    String::from_utf8(judge.wait_with_output().unwrap().stdout).unwrap().trim().to_owned()
}

/// Reads as curl would: the same URL for the same row, and no position. `writer` does the rest.
pub(super) fn over_rest(url: &str, timeout: Duration, mut writer: Driver) -> Driver {
    let agent = ureq::Agent::config_builder().proxy(None).timeout_global(Some(timeout)).build().new_agent();
    let rows = format!("{url}/containers/plain/rows?fresh=true&key=");
    Box::new(move |order| {
        if order["op"] != "get_version" {
            return writer(order);
        }
        let answer = agent.get(format!("{rows}{}", order["key"])).call();
        let Ok(text) = answer.and_then(|mut answer| answer.body_mut().read_to_string()) else {
            return json!({"error": "failed"});
        };
        let row = &serde_json::from_str::<Value>(&text).unwrap()["data"][0];
        json!({"ok": [row["values"][1].as_u64().unwrap_or(0), row["version"]]})
    })
}
