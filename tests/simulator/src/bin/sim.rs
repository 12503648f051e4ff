//! The simulator's command line: `sim run` runs many seeds, and `sim replay` prints the events of a single seed.
#![allow(clippy::print_stdout, reason = "prints reports")]

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::str::FromStr;
use std::time::Instant;

use anyhow::{Context as _, Result, bail, ensure};
use clap::{Args, Parser, Subcommand};
use serde_json::{Value, json};
use simulator::byzantine::Casting;
use simulator::sim::{self, Family, Model, Scenario, Share, Summary, Verbosity, traffic};
use simulator::twins;

/// The state file is saved each time this many seeds have been run.
const SEEDS_PER_SAVE: u64 = 200;

/// Simulates networks of validators
#[derive(Debug, Parser)]
#[command(name = "sim", version)]
struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run many seeds and print totals; if any seed breaks an invariant, shrink the first failing seeds to short
    /// scenarios and exit with status 1
    Run {
        /// Number of seeds
        #[arg(long, default_value_t = 1_000)]
        seeds: u64,
        /// First seed
        #[arg(long, default_value_t = 0)]
        from: u64,
        /// Number of threads
        #[arg(long, default_value_t = 2)]
        jobs: usize,
        /// File in which to save progress; running the same command again resumes from it
        #[arg(long)]
        state: Option<PathBuf>,
        #[command(flatten)]
        family: FamilyArgs,
    },
    /// Run the Twins scenarios: one of four validators runs as two processes, and every network partition is tried in
    /// each of the first four views
    Twins {
        /// Number of scenarios, at most 262,144; they are ordered so that a partial run is a fair sample
        #[arg(long, default_value_t = twins::SCENARIOS)]
        scenarios: u64,
        /// Number of threads
        #[arg(long, default_value_t = 2)]
        jobs: u64,
    },
    /// Print what a block costs each node of a network without faults
    Traffic {
        /// Networks, as CLUSTERSxNODES
        #[arg(default_values = ["1x4", "4x4", "8x8", "16x16"], value_parser = shape)]
        shapes: Vec<(usize, usize)>,
        /// Number of blocks
        #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=10_000))]
        blocks: u64,
        /// Delay between clusters, in milliseconds
        #[arg(long, default_value_t = 30, value_parser = clap::value_parser!(u64).range(..=200))]
        between_ms: u64,
        /// Route directly also between clusters; 256 validators then take a minute for each block
        #[arg(long)]
        direct: bool,
        /// Let the nodes of the first cluster relay nothing
        #[arg(long)]
        silent: bool,
    },
    /// Run one seed and print its events; if it breaks an invariant, also shrink it to a short scenario
    Replay {
        /// Seed to run, or the scenario text that was printed for a violation (you may edit it)
        #[arg(value_name = "SEED|SCENARIO")]
        subject: Subject,
        /// Print only the scenario and the outcome
        #[arg(long)]
        quiet: bool,
        #[command(flatten)]
        family: FamilyArgs,
    },
}

/// What to replay.
#[derive(Clone, Debug)]
enum Subject {
    Seed(u64),
    Scenario(Box<Scenario>),
}

impl FromStr for Subject {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.starts_with('{') {
            return Ok(Self::Scenario(Box::new(text.parse()?)));
        }
        text.parse().map(Self::Seed).map_err(|error| error.to_string())
    }
}

/// Options that restrict which scenarios are generated. By default there is no restriction.
#[derive(Args, Debug)]
struct FamilyArgs {
    /// Generate short scenarios in which the committee changes, with faults aimed at the epoch boundaries
    #[arg(long)]
    changes: bool,
    /// Generate situations: a steady load on limited links, under which rate, copies and refusals are checked
    #[arg(long, conflicts_with_all = ["changes", "model", "liars", "casting", "without", "always"])]
    situations: bool,
    /// Add fresh reads, and check that they see every final block
    #[arg(long, conflicts_with = "situations")]
    reads: bool,
    /// Sizes of the clusters, as in `4,4,4,4`
    #[arg(long, value_delimiter = ',')]
    shape: Option<Vec<usize>>,
    /// Fault model: honest, m1, m2, or beyond (exceeds the fault bounds)
    #[arg(long)]
    model: Option<String>,
    /// Number of faulty validators
    #[arg(long)]
    liars: Option<usize>,
    /// Behaviours (characters) that faulty validators may be given, as in `silent,late`
    #[arg(long, value_delimiter = ',')]
    casting: Option<Vec<String>>,
    /// Faults to exclude: losses, partitions, crashes, disks, clocks, restores, rollbacks, drills, floods, overloads,
    /// processors, contracts, callers, relays or all
    #[arg(long, value_delimiter = ',')]
    without: Vec<String>,
    /// Faults to include in every scenario; takes the same names as `--without`, and `links` for limited links and
    /// imports, which are not part of `all`
    #[arg(long = "with", value_delimiter = ',')]
    always: Vec<String>,
}

impl FamilyArgs {
    fn family(&self) -> Result<Family> {
        let model = self.model.as_ref().map(|name| {
            Model::ALL
                .into_iter()
                .find(|model| model.name() == name)
                .with_context(|| format!("unknown model: {name}"))
        });
        let castings = self.casting.as_ref().map(|names| {
            let one = |name: &String| {
                Casting::from_name(name).with_context(|| format!("unknown character: {name}"))
            };
            names.iter().map(one).collect::<Result<Vec<_>>>()
        });
        let mut family = Family {
            shape: self.shape.clone(),
            model: model.transpose()?,
            liars: self.liars,
            changes: self.changes,
            situations: self.situations,
            reads: self.reads,
            castings: castings.transpose()?,
            ..Family::default()
        };
        let settings = [(&self.without, Share::Never), (&self.always, Share::Always)];
        for (name, share) in
            settings.into_iter().flat_map(|(names, share)| names.iter().map(move |it| (it, share)))
        {
            set(&mut family, name, share)?;
        }
        if let (Some(model), Some(shape), None, false) =
            (family.model, &family.shape, family.liars, family.changes)
        {
            ensure!(
                model.suits(shape),
                "this shape has no room for a faulty validator of the model {}",
                model.name()
            );
        }
        ensure!(
            !family.changes || family.model != Some(Model::Beyond),
            "committee changes require a model that stays within the fault bounds"
        );
        ensure!(
            family.links != Share::Always || ![family.drills, family.processors].contains(&Share::Always),
            "limited links do not combine with drills or processors"
        );
        Ok(family)
    }
}

fn set(family: &mut Family, name: &str, share: Share) -> Result<()> {
    let all = [
        ("losses", &mut family.losses),
        ("partitions", &mut family.partitions),
        ("crashes", &mut family.crashes),
        ("disks", &mut family.disks),
        ("clocks", &mut family.clocks),
        ("restores", &mut family.restores),
        ("rollbacks", &mut family.rollbacks),
        ("drills", &mut family.drills),
        ("floods", &mut family.floods),
        ("overloads", &mut family.overloads),
        ("processors", &mut family.processors),
        ("contracts", &mut family.contracts),
        ("callers", &mut family.callers),
        ("relays", &mut family.relays),
        ("links", &mut family.links),
    ];
    let mut is_known = false;
    for (known, field) in all {
        if known == name || name == "all" && known != "links" {
            (*field, is_known) = (share, true);
        }
    }
    if is_known { Ok(()) } else { bail!("unknown fault: {name}") }
}

fn shape(text: &str) -> Result<(usize, usize)> {
    let size = |text: &str| text.parse().ok().filter(|size| (1..=64).contains(size));
    let sizes = text.split_once('x').and_then(|(clusters, nodes)| size(clusters).zip(size(nodes)));
    sizes.context("expected two numbers from 1 to 64, such as 4x8")
}

fn print_traffic(plans: impl Iterator<Item = traffic::Plan>) {
    println!(
        "network  routing  frames  between clusters      bytes  verifications  ms to finality  lost views"
    );
    for plan in plans {
        let it = traffic::measure(plan);
        let each = |count: u64| count as f64 / (plan.blocks as f64 * (plan.clusters * plan.nodes) as f64);
        println!(
            "{:>7}  {:<7} {:>7.1} {:>17.1} {:>10.0} {:>14.1} {:>15.1} {:>11}",
            format!("{}x{}", plan.clusters, plan.nodes),
            if plan.relays { "relay" } else { "direct" },
            each(it.frames),
            each(it.crossing_frames),
            each(it.bytes),
            each(it.verifications),
            it.finality_us as f64 / 1e3 / plan.blocks as f64,
            it.lost_views,
        );
    }
}

fn main() -> Result<ExitCode> {
    match Cli::parse().command {
        Command::Run { seeds, from, jobs, state, family } => {
            let family = family.family()?;
            let summary = run(from..from + seeds, &family, jobs, state.as_deref())?;
            println!("{summary}");
            summary.shrink(&family).for_each(|shrunk| println!("{shrunk}"));
            Ok(if summary.violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
        }
        Command::Traffic { shapes, blocks, between_ms, direct, silent } => {
            let silent_cluster = silent.then_some(0);
            print_traffic(shapes.into_iter().map(|(clusters, nodes)| {
                let relays = !direct && clusters > 1;
                traffic::Plan { clusters, nodes, relays, blocks, between_ms, silent_cluster }
            }));
            Ok(ExitCode::SUCCESS)
        }
        Command::Twins { scenarios, jobs } => {
            let report = twins::run(0..scenarios.min(twins::SCENARIOS), jobs);
            println!("{report}");
            if let Some((number, _)) = report.first_violation {
                println!("scenario {number}: {}", twins::describe(number));
            }
            Ok(if report.violations == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
        }
        Command::Replay { subject, quiet, family } => {
            let family = family.family()?;
            let scenario = match &subject {
                Subject::Seed(seed) => Scenario::draw(*seed, &family),
                Subject::Scenario(scenario) => {
                    ensure!(
                        family == Family::default(),
                        "options that restrict scenarios apply only to a seed, not to a scenario text"
                    );
                    Scenario::clone(scenario)
                }
            };
            // Printed first, so that the scenario is visible even if the run does not end.
            println!("{scenario}\nas text: {}", scenario.to_text());
            let outcome = sim::run(&scenario, if quiet { Verbosity::Figures } else { Verbosity::Story });
            outcome.story.iter().for_each(|line| println!("{line}"));
            for (name, count) in &outcome.counters {
                println!("{name}: {count}");
            }
            outcome.readings.iter().for_each(|(name, value)| println!("{name}: {value}"));
            for ((character, act), count) in &outcome.acts {
                println!("{character}: {act}: {count}");
            }
            println!(
                "blocks {}, events {}, virtual ms {}",
                outcome.blocks, outcome.events, outcome.virtual_ms
            );
            println!(
                "views until progress: {:?}, progress required: {}",
                outcome.views_to_progress, outcome.must_progress
            );
            println!("trace {:016x}", outcome.trace);
            if let Some(violation) = &outcome.violation {
                println!("VIOLATION at {} ms: {}", violation.at_ms, violation.text);
                if let Subject::Seed(_) = subject {
                    sim::shrink(&scenario).iter().for_each(|shrunk| println!("{shrunk}"));
                }
                return Ok(ExitCode::FAILURE);
            }
            Ok(ExitCode::SUCCESS)
        }
    }
}

fn run(seeds: std::ops::Range<u64>, family: &Family, jobs: usize, state: Option<&Path>) -> Result<Summary> {
    let began = Instant::now();
    let (mut next, mut summary) = match state.filter(|path| path.exists()) {
        Some(path) => load(path, &seeds, family)?,
        None => (seeds.start, Summary::default()),
    };
    let first = next;
    while next < seeds.end {
        let end = seeds.end.min(next + SEEDS_PER_SAVE);
        summary.merge(sim::play(next..end, family, jobs));
        next = end;
        if let Some(path) = state {
            save(path, &seeds, family, next, &summary)?;
            let rate = (next - first) as f64 / began.elapsed().as_secs_f64();
            println!("{next} of {}, {} violations, {rate:.0} seeds/s", seeds.end, summary.violations.len());
        }
    }
    println!("{:.1} s for {} seeds", began.elapsed().as_secs_f64(), next - first);
    Ok(summary)
}

/// Replaces the state file atomically.
fn save(
    path: &Path,
    seeds: &std::ops::Range<u64>,
    family: &Family,
    next: u64,
    summary: &Summary,
) -> Result<()> {
    let value = json!({
        "from": seeds.start,
        "family": format!("{family:?}"),
        "next": next,
        "sums": summary.sums,
        "distributions": summary.distributions,
        "violations": summary.violations,
        "not_run": summary.not_run,
        "slowest": summary.slowest,
    });
    let beside = path.with_extension("new");
    std::fs::write(&beside, serde_json::to_vec_pretty(&value)?)
        .with_context(|| format!("{}", beside.display()))?;
    std::fs::rename(&beside, path).with_context(|| format!("{}", path.display()))
}

fn load(path: &Path, seeds: &std::ops::Range<u64>, family: &Family) -> Result<(u64, Summary)> {
    let mut value: Value = serde_json::from_slice(&std::fs::read(path)?)?;
    if value["from"] != seeds.start {
        bail!("{}: belongs to a run with a different first seed", path.display());
    }
    if value["family"] != format!("{family:?}") {
        bail!("{}: belongs to a run with different options", path.display());
    }
    let next = value["next"].as_u64().context("next")?;
    let summary = Summary {
        sums: serde_json::from_value(value["sums"].take())?,
        distributions: serde_json::from_value(value["distributions"].take())?,
        violations: serde_json::from_value(value["violations"].take())?,
        not_run: serde_json::from_value(value["not_run"].take())?,
        slowest: serde_json::from_value(value["slowest"].take())?,
    };
    Ok((next, summary))
}
