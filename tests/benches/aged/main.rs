//! Measures an administrator's work on aged ledgers: `cargo bench --bench aged -- FOLDER LEDGER..`. It needs root.
//! `docs/internals/benchmark.md` explains the method and the figures.
#![allow(clippy::print_stdout, reason = "a benchmark prints")]

mod import;
mod machine;
mod offline;
mod online;

use std::path::{Path, PathBuf};
use std::str::FromStr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Parser, ValueEnum};
use ledger::store::{FileKind, FileName};
use tests::aged::{Age, AgedNetwork};
use tests::binary;
use tests::measure::{Figures, Output, words};

use self::machine::Setup;
use self::online::Running;

/// An empty file that is written last, and so shows that a ledger is complete.
const COMPLETE: &str = "complete";

#[derive(Debug, Parser)]
#[command(name = "aged")]
struct Arguments {
    /// Folder in which the ledgers are kept; missing ones are generated
    folder: PathBuf,
    /// Ledgers to measure, each written as BLOCKSxROWS or BLOCKSxROWSxVALIDATORS, such as 1000000x3000000
    #[arg(required = true)]
    ledgers: Vec<Ledger>,
    /// Generate the ledgers, but do not measure them
    #[arg(long)]
    generate: bool,
    /// Take only this step; can be repeated [default: all for one validator, and the import for several]
    #[arg(long, value_name = "STEP")]
    only: Vec<Step>,
    /// Another dgt, such as a release, that takes each step first
    #[arg(long, value_name = "FILE")]
    base: Option<PathBuf>,
    /// The memory of a node together with its commands, including cached files
    #[arg(long, default_value_t = 512)]
    memory_mib: u64,
    /// End a step after so many seconds, and report it as unfinished
    #[arg(long, value_name = "SECONDS", default_value_t = 7_200)]
    patience: u64,
    /// Append every set of figures to this file, as a line of JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,
}

#[derive(Clone, Debug)]
struct Ledger {
    name: String,
    age: Age,
}

impl FromStr for Ledger {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self> {
        let age = match text.split('x').map(str::parse).collect::<Result<Vec<u64>, _>>()?[..] {
            [blocks, rows] => Age { blocks, rows, validators: 1 },
            [blocks, rows, validators] => Age { blocks, rows, validators: validators.try_into()? },
            _ => bail!("expected BLOCKSxROWS or BLOCKSxROWSxVALIDATORS"),
        };
        Ok(Self { name: text.to_owned(), age })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Step {
    Start,
    Commit,
    List,
    History,
    Statement,
    Export,
    Snapshot,
    Feed,
    Backup,
    Restore,
    Stock,
    VerifyQuick,
    Verify,
    Rebuild,
    Prune,
    Sql,
    Import,
}

/// What a step has measured. It may have several parts.
type Measured = Vec<(&'static str, Figures)>;

fn main() -> Result<()> {
    let arguments = Arguments::parse_from(words());
    let mut output = Output::new("aged", arguments.json.as_deref());
    for ledger in &arguments.ledgers {
        let network = prepare(&arguments.folder, ledger)?;
        output.show(&format!("{} on disk", ledger.name), &[], &[sizes(&network)?]);
        if arguments.generate {
            continue;
        }
        let base = arguments.base.as_deref().map(|base| measure(&arguments, &network, base, &mut output));
        let base = base.transpose()?.unwrap_or_default();
        for (part, own) in measure(&arguments, &network, binary::dgt(), &mut output)? {
            if let Some((_, base)) = base.iter().find(|(other, _)| *other == part) {
                output.show(
                    &format!("{} {part}, relative to the base", ledger.name),
                    &[],
                    &[ratios(&own, base)],
                );
            }
        }
    }
    Ok(())
}

fn prepare(within: &Path, ledger: &Ledger) -> Result<AgedNetwork> {
    let folder = std::path::absolute(within)?.join(&ledger.name);
    let network = AgedNetwork::at(&folder, ledger.age);
    if folder.join(COMPLETE).exists() {
        return Ok(network);
    }
    ensure!(!folder.exists(), "{} is incomplete; remove it", folder.display());
    std::fs::create_dir_all(within)?;
    let began = Instant::now();
    let mut tenths = 0;
    network.generate(&mut |done| {
        if 10 * done / ledger.age.blocks > tenths {
            tenths += 1;
            println!("  {}: {done} blocks after {:.0?}", ledger.name, began.elapsed());
        }
    })?;
    std::fs::write(folder.join(COMPLETE), "")?;
    Ok(network)
}

/// The size of each store of the first validator.
fn sizes(network: &AgedNetwork) -> Result<Figures> {
    let data = network.homes()[0].data();
    let names = FileName::all_in(&data)?;
    let mut sizes = Figures::default();
    for kind in FileKind::ALL {
        let files = names.iter().filter(|name| name.kind == kind).map(|name| name.path_in(&data).metadata());
        let bytes = files.map(|file| Ok(file?.len())).sum::<Result<u64>>()?;
        sizes.add(format!("{kind:?}_mb").to_lowercase(), bytes as f64 / 1e6);
    }
    Ok(sizes)
}

/// Lets one program take all chosen steps.
fn measure(
    arguments: &Arguments,
    network: &AgedNetwork,
    program: &Path,
    output: &mut Output,
) -> Result<Measured> {
    let setup = Setup {
        network: network.clone(),
        program: std::path::absolute(program)?,
        memory_bytes: arguments.memory_mib << 20,
        patience: Duration::from_secs(arguments.patience),
    };
    let is_usual = |step: &Step| (*step == Step::Import) == (network.age().validators > 1);
    let is_chosen =
        |step: &Step| if arguments.only.is_empty() { is_usual(step) } else { arguments.only.contains(step) };
    let name = network.folder().file_name().unwrap_or_default().display();
    let mut node = None;
    let mut all = Measured::new();
    for step in Step::value_variants().iter().copied().filter(is_chosen) {
        let measured = take(step, &setup, &mut node).with_context(|| format!("step {step:?}"))?;
        for (part, figures) in measured {
            output.show(
                &format!("{name} {part}, {}", program.display()),
                &[],
                std::slice::from_ref(&figures),
            );
            all.push((part, figures));
        }
    }
    Ok(all)
}

/// Consecutive steps that need a running node share one.
fn take(step: Step, setup: &Setup, node: &mut Option<Running>) -> Result<Measured> {
    let online: fn(&Running, &Setup) -> Result<Measured> = match step {
        Step::Commit => online::commit,
        Step::List => online::list,
        Step::History => online::history,
        Step::Statement => online::statement,
        Step::Export => online::export,
        Step::Snapshot => online::snapshot,
        Step::Feed => online::feed,
        Step::Backup => online::backup,
        step => {
            *node = None;
            return take_offline(step, setup);
        }
    };
    let running = match node.take() {
        Some(running) => running,
        None => Running::start(setup, &setup.home())?,
    };
    let measured = online(&running, setup)?;
    // The node may still be busy with an unfinished step.
    *node = measured.iter().all(|(_, figures)| figures.get("unfinished").is_none()).then_some(running);
    Ok(measured)
}

fn take_offline(step: Step, setup: &Setup) -> Result<Measured> {
    match step {
        Step::Start => offline::start(setup),
        Step::Restore => offline::restore(setup),
        Step::Stock => offline::stock(setup),
        Step::VerifyQuick => offline::command(setup, "verify --quick", "dgt verify --quick"),
        Step::Verify => offline::command(setup, "verify", "dgt verify"),
        Step::Rebuild => offline::rebuild(setup),
        Step::Prune => offline::prune(setup),
        Step::Sql => offline::sql(setup),
        Step::Import => import::measure(setup),
        online => bail!("{online:?} needs a running node"),
    }
}

/// If the base has not finished, the true ratios are lower.
fn ratios(own: &Figures, base: &Figures) -> Figures {
    let mut ratios = Figures::default();
    for (name, value) in own.iter().filter(|(name, _)| *name != "unfinished") {
        if let Some(base) = base.get(name).filter(|base| *base > 0.0) {
            ratios.add(name, value / base);
        }
    }
    if base.get("unfinished").is_some() {
        ratios.add("base_unfinished", 1.0);
    }
    ratios
}
