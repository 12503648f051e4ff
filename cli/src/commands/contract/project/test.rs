//! `dgt contract test`. Tests run on this machine, where `usize` has 64 bits, the stack is large and nothing costs fuel.
//! So each of their transactions is run again on the module, and must have the same outcome.

use std::collections::BTreeMap;
use std::io::{BufReader, Write};

use anyhow::{Context as _, Result, ensure};
use ledger_types::contract::DEFAULT_FUEL;
use serde_json::Value;
use txfamilies::container::is_definition_address;

use super::build::Builder;
use super::manifest::Project;
use super::record::{Outcome, RECORDS_VARIABLE, Record};
use super::replay::replay;
use crate::ask::tell;
use crate::families::Needs;
use crate::output::{printable, python_bytes};

/// One slip in a contract can make thousands of transactions differ.
const SHOWN_DIFFERENCES: usize = 10;

/// The transactions that share a line of the report: file, line, command and outcome.
type Kind = (String, u32, String, &'static str);

pub(super) fn run(out: &mut dyn Write, project: &Project, arguments: &[String]) -> Result<()> {
    let builder = Builder::new(project)?;
    let file = tempfile::NamedTempFile::new().context("creating a temporary file")?;
    let mut cargo = builder.toolchain.cargo();
    cargo.arg("test").args(arguments).env(RECORDS_VARIABLE, file.path());
    ensure!(cargo.status().context("running cargo")?.success(), "the tests failed");
    let (bytes, module) = builder.compile()?;
    let tables = Needs::of(&builder.described(&bytes)?)?.tables;

    let mut fuels = BTreeMap::<Kind, u64>::new();
    let (mut count, mut differing) = (0, 0);
    for record in serde_json::Deserializer::from_reader(BufReader::new(file.as_file())).into_iter() {
        let mut record: Record =
            record.context("the folder sdk does not match this version of dgt; run `dgt contract update`")?;
        let place = printable(&format!("{}:{}", record.file, record.line));
        let (mut outcome, fuel) =
            replay(project, (&module, &tables), &record).with_context(|| place.clone())?;
        [&mut record.outcome, &mut outcome].into_iter().for_each(forget_definitions);
        count += 1;
        if let Some([tested, real]) = difference(&record.outcome, &outcome) {
            differing += 1;
            if differing <= SHOWN_DIFFERENCES {
                eprintln!("{place}: {}", shown(&record.payload));
                eprintln!("  the test:   {}\n  the module: {}", printable(&tested), printable(&real));
            }
        }
        let kind = (record.file, record.line, command(&record.payload), word(&outcome));
        let highest = fuels.entry(kind).or_default();
        *highest = fuel.max(*highest);
    }
    ensure!(
        differing == 0,
        "{differing} of {count} transactions have a different outcome on the module than in the tests"
    );
    report(out, &fuels, count)
}

fn report(out: &mut dyn Write, fuels: &BTreeMap<Kind, u64>, count: usize) -> Result<()> {
    let Some(&highest) = fuels.values().max() else {
        tell("note: no test sent a transaction with TestHost, so the module did not run");
        return Ok(());
    };
    let mut rows = vec![["SENT AT", "COMMAND", "OUTCOME", "FUEL"].map(String::from)];
    rows.extend(fuels.iter().map(|((file, line, command, outcome), fuel)| {
        [format!("{}:{line}", printable(file)), command.clone(), (*outcome).into(), fuel.to_string()]
    }));
    let [first, second] = [0, 1].map(|column| rows.iter().map(|row| row[column].len()).max().unwrap_or(0));
    for [place, command, outcome, fuel] in rows {
        writeln!(out, "{place:first$}  {command:second$}  {outcome:8}  {fuel:>9}")?;
    }
    writeln!(out, "The module agrees with the tests. Transactions compared: {count}")?;
    if highest > DEFAULT_FUEL {
        writeln!(out, "A call may use {DEFAULT_FUEL} fuel, unless `dgt contract deploy --fuel` allows more")?;
    }
    Ok(())
}

/// A node sets up a table when it is first used, and a test's host when it is first changed.
fn forget_definitions(outcome: &mut Outcome) {
    if let Outcome::Applied { changes, .. } = outcome {
        changes.retain(|address, _| !address.parse().is_ok_and(|address| is_definition_address(&address)));
    }
}

/// The first thing in which the two differ, as each of them has it.
fn difference(tested: &Outcome, real: &Outcome) -> Option<[String; 2]> {
    use Outcome::Panicked;
    // Only the module's message has a place.
    if tested == real || matches!((tested, real), (Panicked(_), Panicked(_))) {
        return None;
    }
    // Both must refuse the same column of a row, but each says why in its own words.
    let [left, right] = [tested, real].map(|outcome| match outcome {
        Outcome::Rejected(message) if message.starts_with("table ") => {
            message.split_once(": ").filter(|it| it.0.contains(", "))
        }
        _ => None,
    });
    if left.zip(right).is_some_and(|(left, right)| left.0 == right.0) {
        return None;
    }
    let [left, right] = [tested, real].map(effects);
    let same = left.iter().zip(&right).take_while(|(left, right)| left == right).count();
    Some([left, right].map(|effects| effects.get(same).map_or("nothing more".into(), |it| cut(it, 400))))
}

fn effects(outcome: &Outcome) -> Vec<String> {
    let (changes, events, outputs) = match outcome {
        Outcome::Applied { changes, events, outputs } => (changes, events, outputs),
        Outcome::Rejected(message) | Outcome::Panicked(message) => {
            return vec![format!("rejected: {message}")];
        }
    };
    let changes = changes.iter().map(|(address, value)| match value {
        Some(value) => format!("sets {address} to {}", text(value)),
        None => format!("deletes {address}"),
    });
    let events =
        events.iter().map(|(kind, attributes, data)| format!("emits {kind} {attributes:?} {}", text(data)));
    let outputs = outputs.iter().map(|data| format!("outputs {}", text(data)));
    ["applied".to_owned()].into_iter().chain(changes).chain(events).chain(outputs).collect()
}

fn word(outcome: &Outcome) -> &'static str {
    match outcome {
        Outcome::Applied { .. } => "applied",
        Outcome::Rejected(_) => "rejected",
        Outcome::Panicked(_) => "panicked",
    }
}

/// The variant, if the payload is an enum as serde writes it.
fn command(payload: &[u8]) -> String {
    match serde_json::from_slice(payload) {
        Ok(Value::String(name)) => cut(&printable(&name), 30),
        Ok(Value::Object(fields)) if fields.len() == 1 => {
            fields.keys().map(|it| cut(&printable(it), 30)).collect()
        }
        _ => "-".into(),
    }
}

fn shown(payload: &[u8]) -> String {
    printable(&cut(&text(payload), 400))
}

fn text(bytes: &[u8]) -> String {
    str::from_utf8(bytes).map_or_else(|_| python_bytes(bytes), str::to_owned)
}

fn cut(text: &str, bytes: usize) -> String {
    if text.len() <= bytes { text.into() } else { format!("{}...", &text[..text.floor_char_boundary(bytes)]) }
}
