//! The operators of all nodes. They run what `dgt doctor` prints, and answer its questions truthfully.

use std::time::{Duration, Instant};

use ledger_types::NetworkId;
use serde_json::Value;
use tests::wait::wait;

use super::damage::Scene;

/// How often an operator who was told to wait runs `dgt doctor` again.
const LOOK_EVERY: Duration = Duration::from_secs(3);
/// More steps and questions for one node mean that the advice goes in a circle.
const MOST_TURNS: usize = 40;

/// What an operator has kept, and knows about the node.
#[derive(Default)]
pub(super) struct Operator {
    pub(super) bundle: Option<String>,
    pub(super) newer_bundle: Option<String>,
    pub(super) backup: Option<String>,
    pub(super) address: String,
    /// The network ids under which the node has run.
    pub(super) ran_in: Vec<NetworkId>,
    /// The network id under which the original node ran while or after its backup was made, if it did.
    pub(super) ran_after_backup_in: Option<NetworkId>,
    pub(super) used_disk_image: bool,
    pub(super) is_gone: bool,
    /// The next call of `dgt doctor`.
    pub(super) call: String,
    pub(super) last_reason: String,
    waits_since: Option<Instant>,
}

enum Turn {
    Acted(String),
    Waits,
    Done,
}

/// Lets the operators take turns until `dgt doctor` has nothing more for any of them. Returns the kinds of all steps.
pub(super) fn follow(scene: &mut Scene) -> Vec<String> {
    let nodes = Vec::from_iter((0..scene.network.len()).filter(|index| !scene.operators[*index].is_gone));
    let mut steps: Vec<String> = Vec::new();
    loop {
        let acted = wait("the advice leads to a next step", || {
            let turns = Vec::from_iter(nodes.iter().map(|index| take_turn(scene, *index)));
            let is_over = turns.iter().all(|turn| matches!(turn, Turn::Done));
            let acted = turns
                .into_iter()
                .filter_map(|turn| if let Turn::Acted(step) = turn { Some(step) } else { None });
            let acted = Vec::from_iter(acted);
            if is_over || !acted.is_empty() {
                return Ok(acted);
            }
            Err(format!(
                "{:#?}",
                Vec::from_iter(nodes.iter().map(|index| &scene.operators[*index].last_reason))
            ))
        });
        let is_over = acted.is_empty() || acted.iter().any(|step| step == "lost");
        steps.extend(acted);
        if is_over {
            return steps;
        }
        assert!(steps.len() < MOST_TURNS * nodes.len(), "the advice goes in a circle: {steps:?}");
    }
}

fn take_turn(scene: &mut Scene, index: usize) -> Turn {
    if scene.operators[index].waits_since.is_some_and(|since| since.elapsed() < LOOK_EVERY) {
        return Turn::Waits;
    }
    // A node that needs nothing has nothing to gain from a call, unless the members have agreed on something.
    let is_running = scene.network.running().contains(&index);
    if is_running && !scene.operators[index].call.contains("block=") && !scene.damaged.contains(&index) {
        let status = scene.network.status(index);
        if status["is_ready"] == true && status["duty"] == "votes" {
            return Turn::Done;
        }
    }
    let user = scene.network.home(index).user();
    let mut call = scene.operators[index].call.clone();
    let mut asked = Vec::new();
    let next = loop {
        let ran = user.run(&format!("{call} -F json"));
        let report: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{call}: {ran:?}"));
        let next = report["next"].clone();
        let is_image = scene.operators[index].used_disk_image && !asked.contains(&"disk-image".to_owned());
        let name = match next["question"]["name"].as_str() {
            Some(name) => name,
            None if is_image && next["why"].as_str().is_some_and(|why| why.contains("disk-image=yes")) => {
                "disk-image"
            }
            None => break next,
        };
        assert!(asked.iter().filter(|earlier| *earlier == name).count() < 2, "{call}: asked again: {next}");
        let answer = answer(scene, index, name);
        println!("{}: {name}={answer}", scene.network.name(index));
        call += &format!(" --answer '{name}={answer}'");
        asked.push(name.to_owned());
    };
    let Some(step) = next["step"].as_str() else { return Turn::Done };
    let (command, operator) = (next["command"].as_str().unwrap_or_default(), &mut scene.operators[index]);
    operator.last_reason = next["why"].as_str().unwrap().to_owned();
    operator.call = next["then"].as_str().unwrap_or_default().to_owned();
    operator.waits_since = None;
    println!("{}: {step}: {}\n    $ {command}", scene.network.name(index), operator.last_reason);
    match step {
        // Whatever needs no command must pass by the other operators' steps.
        "wait" | "manual" => {
            scene.operators[index].waits_since = Some(Instant::now());
            return Turn::Waits;
        }
        "lost" => {}
        "start" | "rebuild" => {
            // The harness must own the process, so it runs the same command itself.
            let home = format!(" --home {}", scene.network.home(index).path().display());
            let flags = command.strip_prefix("dgt start").and_then(|rest| rest.strip_suffix(&home)).unwrap();
            scene.start(index, &Vec::from_iter(flags.split_whitespace()));
            scene.operators[index].used_disk_image = false;
        }
        "stop" => {
            user.ok(command);
            assert_eq!(scene.network.await_end(index).code, Some(0));
        }
        "propose_keys" => {
            let url = running_peer(scene, index).unwrap();
            user.ok(&format!("{command} --url {url} --key net/keys/admin.priv"));
            scene.operators[index].waits_since = Some(Instant::now());
        }
        _ => {
            assert!(!command.is_empty(), "{next}");
            let printed = user.ok(command);
            if command.contains("--dry-run") {
                let id = printed
                    .lines()
                    .find_map(|line| line.strip_prefix("network ")?.trim().parse::<NetworkId>().ok());
                scene.relaunched_id = Some(id.unwrap_or_else(|| panic!("{printed}")));
            }
        }
    }
    Turn::Acted(step.to_owned())
}

fn running_peer(scene: &Scene, index: usize) -> Option<String> {
    let others = scene.network.running().into_iter().filter(|other| *other != index);
    let newest = others.max_by_key(|other| scene.network.lineage(*other).rollbacks().len())?;
    Some(scene.network.client(newest).url().to_owned())
}

fn answer(scene: &mut Scene, index: usize, question: &str) -> String {
    let or_none = |kept: Option<String>| kept.unwrap_or_else(|| "none".to_owned());
    let yes_if = |is_true: bool| if is_true { "yes" } else { "no" }.to_owned();
    let Scene { network, operators, .. } = &*scene;
    let operator = &operators[index];
    let others = || (0..network.len()).filter(|other| *other != index);
    match question {
        "bundle" => or_none(operator.bundle.clone()),
        "newer-bundle" => or_none(operator.newer_bundle.clone()),
        "backup" => or_none(operator.backup.clone()),
        "name" => network.name(index),
        "address" => operator.address.clone(),
        "grown" => yes_if(network.len() > 1),
        "disk-image" => yes_if(operator.used_disk_image),
        "only-this-node" => yes_if(scene.agreed_block.is_none()),
        "ran" => yes_if(operator.ran_in.contains(&network.lineage(index).current())),
        "ran-since-backup" if operator.backup.is_none() => yes_if(true),
        "ran-since-backup" => yes_if(operator.ran_after_backup_in == Some(network.lineage(index).current())),
        "incremental" => yes_if(false),
        "peer" => or_none(running_peer(scene, index)),
        "network" => scene.newest_network_file().0.display().to_string(),
        "network-id" => scene.newest_network_file().1.to_string(),
        "others" if others().any(|other| operators[other].is_gone) => "gone".to_owned(),
        "others" if others().all(|other| network.running().contains(&other)) => "running".to_owned(),
        "others" => "down".to_owned(),
        "relaunch" => or_none(scene.relaunch_flags.clone()),
        "new-network-id" => or_none(scene.relaunched_id.map(|id| id.to_string())),
        "block" => {
            let heads = network.running().into_iter().map(|running| network.client(running).head());
            let highest =
                heads.max_by_key(|head| head.height).map(|head| format!("{}:{}", head.height, head.id));
            if let (None, Some(block)) = (&scene.agreed_block, highest) {
                // The other members are party to the agreement. For a relaunch, they wait to be asked.
                let flag = format!(" --answer block={block}");
                let informed = scene.operators.iter_mut().filter(|_| scene.relaunch_flags.is_none());
                informed.for_each(|operator| operator.call += &flag);
                scene.agreed_block = Some(block);
            }
            or_none(scene.agreed_block.clone())
        }
        _ => panic!("the operator does not know the answer to {question}"),
    }
}
