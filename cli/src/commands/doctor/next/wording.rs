//! Writes a step as a reason and a command for the node's deployment.

use std::io::Write;

use anyhow::Result;
use serde::Serialize;

use super::answers::{Answers, Topic};
use super::deployment::{Deployment, shell_line};
use super::platform::Platform;
use super::questions::Question;
use super::situation::{Condition, LedgerState, Situation};
use super::step::{AsideReason, Awaited, Loss, Step, Task};
use crate::output::{printable, shell_word};
use dgt::home::declared_start::DeclaredStart;
use dgt::{OwnVotes, SEE_DOCTOR};

const HELM_FUNCTIONS: &str =
    "`job`, `start` and `stop` are the shell functions in docs/operate/kubernetes.md";
/// The function `job` ignores all words but the first.
const HELM_ANSWERS: &str = "in a job, join the words with commas: job doctor,--answer,NAME=VALUE";

/// The next step, as the report shows it.
#[derive(Debug, Serialize)]
pub(crate) struct Next {
    /// The kind of step, for programs.
    step: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    why: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    platform: Option<Platform>,
    /// One line for a POSIX shell. Left out if the step is not a command.
    #[serde(skip_serializing_if = "Option::is_none")]
    command: Option<String>,
    /// The call of `dgt doctor` that follows the step.
    #[serde(skip_serializing_if = "Option::is_none")]
    then: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    question: Option<Question>,
}

impl Next {
    pub(super) fn of_question(question: Question, answers: &Answers, platform: Platform) -> Self {
        let earlier = answers.arguments();
        let why =
            (!earlier.is_empty()).then(|| format!("keep the earlier answers: {}", shell_line(&earlier)));
        Self {
            step: "question",
            why,
            platform: Some(platform),
            command: None,
            then: None,
            question: Some(question),
        }
    }

    pub(super) fn of_step(step: &Step, node: &Situation, answers: &Answers, deployment: &Deployment) -> Self {
        let (kind, mut why) = reason(step, node);
        let command = match command(step, node, deployment) {
            Ok(command) => command,
            Err(instruction) => {
                why = format!("{why}. On Kubernetes, {instruction}");
                None
            }
        };
        why += match (deployment.platform, step) {
            (Platform::Kubernetes, Step::Start) => {
                ". The next call of `dgt doctor` works once the pod is running"
            }
            (Platform::Systemd, Step::Restore(_)) => ". The user dgt must be able to read the backup",
            _ => "",
        };
        let is_running = match step {
            Step::Start | Step::ExamineRunning => true,
            Step::Stop => false,
            _ => node.running.is_some(),
        };
        let mut kept = answers.clone();
        kept.forget(step.expires());
        let are_votes_missing = matches!(node.votes, OwnVotes::Outdated | OwnVotes::Damaged)
            || node.declared == DeclaredStart::Restored;
        if are_votes_missing && matches!(step, Step::Start | Step::Stop) {
            // A running node overwrites the signs of lost votes, so the operator must not be asked about them later.
            kept.affirm(Topic::RanSinceBackup);
        }
        let then = deployment.doctor(kept.arguments(), is_running);
        let then = (!matches!(step, Step::Lost(_))).then_some(then);
        Self {
            step: kind,
            why: Some(why),
            platform: Some(deployment.platform),
            command,
            then,
            question: None,
        }
    }

    pub(crate) fn print(&self, out: &mut dyn Write) -> Result<()> {
        writeln!(out)?;
        if let Some(question) = &self.question {
            writeln!(out, "question {}", printable(&question.text))?;
            writeln!(out, "answer   run this command again with {}", question.flag)?;
        }
        let label = if self.question.is_some() { "" } else { "next" };
        let note = if self.question.is_some() { HELM_ANSWERS } else { HELM_FUNCTIONS };
        let lines = [
            (label, self.why.as_deref()),
            ("run", self.command.as_deref()),
            ("then", self.then.as_deref()),
            ("note", (self.platform == Some(Platform::Kubernetes)).then_some(note)),
        ];
        for (label, text) in lines {
            text.map_or(Ok(()), |text| writeln!(out, "{label:<9}{}", printable(text)))?;
        }
        Ok(writeln!(out)?)
    }
}

/// The kind of the step, and why it comes next.
fn reason(step: &Step, node: &Situation) -> (&'static str, String) {
    let detail = node.running.as_ref().map_or("", |running| &running.detail);
    let detail = detail.replace(&format!(". {SEE_DOCTOR}"), "");
    let (kind, why): (_, &str) = match step {
        Step::Init => (
            "init",
            "create the keys and settings of a new node. To enter an existing network, use `dgt join` instead",
        ),
        Step::ImportKeys { .. } => {
            ("import_keys", "import the node's keys. Make sure that the old node never starts again")
        }
        Step::SetKeysAside => (
            "set_keys_aside",
            "the node needs new keys, so move the old ones into a subfolder. Nothing is deleted",
        ),
        Step::PutNetworkFile(_) => ("put_network_file", "give the node the current network file"),
        Step::SetLedgerAside(cause) => {
            let cause = match cause {
                AsideReason::Unusable(cause) => cause,
                AsideReason::Halted => "only this node's blocks are wrong",
                AsideReason::LacksBlock => {
                    "this node does not store the block to which the network was rolled back"
                }
            };
            (
                "set_ledger_aside",
                &format!(
                    "{cause}. Move the ledger into a subfolder. Nothing is deleted, and the private values stay"
                ),
            )
        }
        Step::Rebuild(cause) => (
            "rebuild",
            &format!(
                "{cause}. Rebuild the state from the blocks. This command runs the node in the foreground; if the node is \
                 a service, press Ctrl-C once the node is up. If the rebuild fails, pass `--answer rebuild=no` to `dgt \
                 doctor`"
            ),
        ),
        Step::Restore(_) => {
            ("restore", "restore the backup. Afterwards, set the settings that the restore lists, if any")
        }
        Step::InstallSnapshot { .. } => {
            ("install_snapshot", "the peer has pruned blocks that this node needs, so install a snapshot")
        }
        Step::Join { .. } => ("join", "give the node the current committee, and the addresses of its peers"),
        Step::RollBack(_) if node.is_alone && node.ledger == LedgerState::Present => (
            "roll_back",
            "this node may have signed blocks that it no longer stores, and must not sign others in their place. So \
             continue from the newest stored block under a new network id, which clients and replicas then need",
        ),
        Step::RollBack(_) if node.ledger == LedgerState::Present => (
            "roll_back",
            "roll back to the agreed block, which undoes all later blocks. All nodes must be stopped, and must print the \
             same new network id. To see the effects first, add --dry-run",
        ),
        Step::RollBack(_) => {
            ("roll_back", "the network file records a rollback that this node has not finished")
        }
        Step::Relaunch { network_id: None, .. } => (
            "relaunch",
            "read the report of a dry run, and compare the new network id with the other remaining members",
        ),
        Step::Relaunch { .. } => ("relaunch", "relaunch the network with the agreed validators and members"),
        Step::DeclareRestored => (
            "declare_restored",
            "votes may be missing from the vote store, so make the node query its peers before it votes again",
        ),
        Step::TrustVotes => (
            "trust_votes",
            "by your answer, the node has not voted since its files were saved. So let the next start trust the vote store",
        ),
        Step::Start => ("start", &start_reason(node)),
        Step::Stop
            if node.running.as_ref().is_some_and(|running| running.condition == Condition::NeedsRepair) =>
        {
            ("stop", &format!("{detail}. Stop the node, so that its files can be checked and repaired"))
        }
        Step::Stop => ("stop", "the next steps change the node's files, so stop the node"),
        Step::ExamineRunning => (
            "examine",
            "another process is using the ledger. If that is the node, examine the node where it runs",
        ),
        Step::ProposeKeys(_) => (
            "propose_keys",
            "the members must vote for the node's new keys. One member proposes them, and adds --url and --key for its \
             node and its admin key. If the node's member holds private values, run `dgt member set` again afterwards",
        ),
        Step::Wait(Awaited::Node) => ("wait", &format!("wait: {detail}")),
        Step::Wait(Awaited::Validators(absent)) => (
            "wait",
            &format!(
                "wait for {absent}, whose operators begin with `dgt doctor` too. If the members have agreed on a \
                 rollback, pass `--answer block=HEIGHT:ID` to `dgt doctor` instead"
            ),
        ),
        Step::Wait(Awaited::RestoredPeers) => (
            "wait",
            "this node is intact, but too many others have lost their votes. Their operators run `dgt doctor`. If the \
             members then agree on a rollback, pass `--answer block=HEIGHT:ID` to `dgt doctor` here too",
        ),
        Step::Wait(Awaited::Agreement) => (
            "wait",
            "change nothing on this node until the members have agreed on how to continue. Each member runs `dgt doctor`, \
             which may find a way without a rollback",
        ),
        Step::Wait(Awaited::PeersQuorum) => (
            "wait",
            "the node needs new keys, but the other validators have no quorum to vote for those keys. Run `dgt doctor` \
             on the other validators first",
        ),
        Step::Fix(problem) => ("fix", &format!("{}: {}", problem.what, problem.fix)),
        Step::Manual(task) => ("manual", &task_text(task)),
        Step::Lost(Loss::Keys) => (
            "lost",
            "this node cannot be recovered: its current keys are missing, and no other validator can vote for new keys. \
             Only a key bundle from after the last `dgt rotate`, or a copy of the folder `keys`, can bring the node back",
        ),
        Step::Lost(Loss::Ledger) => (
            "lost",
            "this node cannot be recovered: it stored the only copy of the ledger, and there is no backup. Only a backup, \
             or a copy of the folder `data`, can bring the ledger back",
        ),
    };
    (kind, why.to_owned())
}

fn start_reason(node: &Situation) -> String {
    let votes = match node.votes {
        _ if node.is_founder => "start the node, which creates a new network of one",
        _ if node.is_replica => "start the replica",
        OwnVotes::Complete => {
            "start the node. But if this machine was restored from a disk image, first pass `--answer disk-image=yes` to \
             `dgt doctor`"
        }
        OwnVotes::Blank => "start the node",
        _ if node.is_alone || node.declared == DeclaredStart::Trusts => "start the node",
        _ => "start the node, and do not restore another node until this one votes",
    };
    votes.to_owned()
}

fn task_text(task: &Task) -> String {
    match task {
        Task::GetNetworkFile => "get the current network file, and confirm its id with several members".to_owned(),
        Task::GetPeer => "do not start this node yet. It must join through another validator, so get access to the REST \
                          interface of one"
            .to_owned(),
        Task::StopTwin => "do not start this node: the peer shows that a node with the same keys is running, and both \
                           would vote. Stop that node for good, or pass another validator's URL if the URL was that node's"
            .to_owned(),
        Task::RepairLinks => "repair the links to the other validators; the warnings above give the reason for each link. \
                              If the network was rolled back meanwhile, pass `--answer network=FILE` to `dgt doctor`"
            .to_owned(),
        Task::RemoveJoin => "remove the setting network.join, which makes the only validator wait for others".to_owned(),
        Task::CompareNetworks(peer) => format!(
            "the peer belongs to network {peer}, and this node does not. Check the peer's URL, or get the current network \
             file, and confirm its id with several members"
        ),
    }
}

/// `Ok(None)` if the step is not a command on any platform. The error is what to do instead on Kubernetes, where keys,
/// settings and the network file come from outside the pod.
fn command(step: &Step, node: &Situation, on: &Deployment) -> Result<Option<String>, String> {
    let is_helm = on.platform == Platform::Kubernetes;
    let run = |words: &[&str], more: &[String]| {
        on.on_files(&Vec::from_iter(words.iter().copied().chain(more.iter().map(String::as_str))))
    };
    let piped = |words: &[&str], file: &str| format!("{} < {}", run(words, &[]), shell_word(file));
    let optional = |is_wanted: bool, words: &[&str]| {
        Vec::from_iter(words.iter().filter(|_| is_wanted).map(|word| (*word).to_owned()))
    };
    let command = match step {
        Step::Init => run(&["init"], &[]),
        Step::ImportKeys { .. } if is_helm => {
            return Err(format!(
                "put the bundle into the Secret {} (docs/operate/runbook.md, Key bundles). Then run `stop`, because the \
                 last Job still holds the claims, and `kubectl delete pvc {0}-keys`",
                on.name()
            ));
        }
        Step::ImportKeys { bundle, replace: true } => piped(&["keys", "import", "-", "--replace"], bundle),
        Step::ImportKeys { bundle, replace: false } => piped(&["keys", "import", "-"], bundle),
        Step::SetKeysAside if is_helm => {
            return Err("deploy the node with new keys (docs/operate/runbook.md, Restoring without a backup or a bundle)".to_owned());
        }
        Step::SetKeysAside => run(&["doctor", "--set-aside", "keys"], &[]),
        Step::PutNetworkFile(file) => match on.platform {
            Platform::Kubernetes => return Err(format!("put the text of {file} into the value `network`")),
            Platform::Compose => format!("cp {} network.toml", shell_word(file)),
            Platform::Folder | Platform::Systemd => piped(&["config", "put", "etc/network.toml"], file),
        },
        Step::SetLedgerAside(_) => run(&["doctor", "--set-aside", "ledger"], &[]),
        Step::Rebuild(_) => run(&["start", "--rebuild"], &on.settings).replacen(" --rm -T ", " --rm ", 1),
        Step::Restore(backup) => match on.platform {
            Platform::Compose if backup.ends_with(".tar") => piped(&["backup", "restore", "-"], backup),
            Platform::Compose => {
                format!("tar -C {} -c . | {}", shell_word(backup), run(&["backup", "restore", "-"], &[]))
            }
            Platform::Kubernetes if !backup.starts_with('/') => {
                run(&["backup", "restore", &format!("/backups/{backup}")], &[])
            }
            _ => run(&["backup", "restore", backup], &on.network),
        },
        Step::InstallSnapshot { url, block } => {
            let replace = optional(node.ledger != LedgerState::Missing, &["--replace"]);
            run(&["snapshot", "install", url, "--block", block], &[replace, on.network.clone()].concat())
        }
        Step::Join { url, .. } if is_helm => {
            return Err(format!("set the value `join` to {url} in own.yaml"));
        }
        Step::Join { url, network_id, name, address } => {
            let listen =
                optional(node.listen.is_some(), &["--listen", node.listen.as_deref().unwrap_or_default()]);
            run(&["join", url, "--network-id", network_id, "--name", name, "--address", address], &listen)
        }
        Step::RollBack(rollback) => {
            let is_repeated = node.ledger == LedgerState::Present && node.last_rollback == Some(*rollback);
            let from = node.network_id.map(|id| id.to_string()).unwrap_or_default();
            let (height, block) = (rollback.height.to_string(), rollback.block.to_string());
            let more = [optional(is_repeated, &["--from-network", &from]), on.settings.clone()].concat();
            run(&["rollback", "--to-height", &height, "--to-block", &block], &more)
        }
        Step::Relaunch { flags, network_id } => {
            let last = network_id.as_deref().map_or(vec!["--dry-run"], |id| vec!["--to-network", id]);
            run(&[vec!["relaunch"], flags.split_whitespace().collect(), last].concat(), &on.settings)
        }
        Step::DeclareRestored => run(&["next-start", "--restored"], &[]),
        Step::TrustVotes => run(&["next-start", "--trust-vote-store"], &[]),
        Step::Start => return Ok(Some(on.start())),
        Step::Stop => return Ok(node.running.as_ref().map(|running| on.stop(running.process))),
        Step::ProposeKeys(arguments) => {
            return Ok(Some(format!("dgt topology replace {}", shell_line(arguments))));
        }
        Step::ExamineRunning | Step::Wait(_) | Step::Fix(_) | Step::Manual(_) | Step::Lost(_) => {
            return Ok(None);
        }
    };
    Ok(Some(on.while_stopped(command)))
}
