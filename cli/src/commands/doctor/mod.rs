//! `dgt doctor`: finds problems with a node and its machine, and says how to fix them.
//!
//! It changes nothing without `--fix-owners` or `--set-aside`, and works whether the node is running or not. The checks
//! report only what they can observe. After them, `next` finds the one step that brings the node closer to voting.

mod acceptance;
mod agents;
mod budgets;
mod consortium;
mod contracts;
mod control;
mod deadlines;
mod families;
mod files;
mod folder;
mod forecast;
mod limits;
mod machine;
mod network;
mod next;
mod provider;
mod reading;
mod report;
mod running;
mod set_aside;
mod sql_shares;
mod startup;

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use consensus::store::Operator;
use dgt_client::Client;
use dgt_client::url::without_password;
use genesis::Genesis;
use ledger::store::FileName;
use ledger_types::Topology;
use ledger_types::topology::NetKey;
use txfamilies::topology::Membership;

use self::files::Files;
use self::forecast::Chain;
use self::next::{Answer, LedgerState, Observer, Platform};
use self::report::{Finding, Report};
use crate::connection::client::Connection;
use crate::local::local_node::Port;
use crate::local::node_flags::NodeFlags;
use crate::local::own_node::open_ports;
use crate::local::ports::is_of_another_process;
use crate::local::process::{Pid, holder};
use crate::output::{DocumentFormat, DocumentStyle, print_document};
use dgt::config::Settings;
use dgt::home::Home;
use dgt::home::declared_start::DeclaredStart;
use dgt::home::identity::{Beginning, Identity, Seat};
use dgt::home::names;
use dgt::home::network_file::read_network;
use dgt::home::node_keys::{ed25519, unreadable};
use dgt::home::peers;
use dgt::home::refusal::Subject;
use dgt::home::unexported_key;
use dgt::home::unfinished_restore::UnfinishedRestore;
use dgt::home::vote_keys::VoteKeys;
use dgt::reason::reason;
use dgt::tls::{DateConcern, PortTls, PortsTls};

#[derive(Debug, Args)]
pub(super) struct Doctor {
    #[command(flatten)]
    node: NodeFlags,
    /// The network file that you will pass to `dgt start` when you first start the node.
    #[arg(long, env = "DGT_NETWORK_FILE", value_name = "FILE")]
    network: Option<PathBuf>,
    /// URL of another node's REST interface, to compare that node's network, version and clock with this one's. Can be
    /// repeated.
    #[arg(long, value_name = "URL")]
    other: Vec<String>,
    /// Warn if the disk has less than this many GiB free.
    #[arg(long, default_value_t = 1, value_name = "GIB", value_parser = clap::value_parser!(u64).range(0..=1_000_000))]
    free_gib: u64,
    /// Instead of checking the node, make the owner of the node's folder the owner of all files in it. Needs root.
    #[arg(long, conflicts_with = "format")]
    fix_owners: bool,
    /// Answer a question that the next step depends on. The report shows the names and values. Can be repeated.
    #[arg(long, value_name = "NAME=VALUE")]
    answer: Vec<Answer>,
    /// How the node is deployed, which determines the form of the next step's command [default: detected].
    #[arg(long)]
    platform: Option<Platform>,
    /// Instead of checking the node, move a part of the stopped node into a subfolder, so that the part can be replaced.
    #[arg(long, value_name = "PART", conflicts_with_all = ["format", "fix_owners", "answer"])]
    set_aside: Option<set_aside::Part>,
    #[command(flatten)]
    style: DocumentStyle,
}

impl Doctor {
    /// Fails if there are errors, but not for warnings alone.
    pub(super) fn run(mut self, out: &mut dyn Write) -> Result<()> {
        let home = Home::new(&self.node.folder.home)?;
        if self.fix_owners {
            return folder::fix_owners(out, &home);
        }
        if let Some(part) = self.set_aside {
            return set_aside::set_aside(out, &home, part);
        }
        // A stopped node with the traces of a vote key may be a validator that has only caught up with `--follow`.
        let may_vote =
            [home.keys().join("vote.priv"), home.vote_generation_file()].iter().any(|file| file.exists());
        if !may_vote || holder(&home.vote_lock()).is_some() {
            self.node.repeat_replica_flags(&home);
        }
        let mut report = Report::default();
        let ledger = self.examine(&home, &mut report);
        let is_text = self.style.format == DocumentFormat::Default;
        if is_text {
            // A person reads the findings before answering a question.
            report.print_checks(out)?;
            out.flush()?;
        }
        let observer = Observer {
            home: &home,
            flags: &self.node,
            platform: self.platform.unwrap_or_else(|| Platform::detect(&home)),
            is_platform_given: self.platform.is_some(),
            network: self.network.as_deref(),
            other: self.other.first().map(String::as_str),
            report: &report,
            ledger,
        };
        let next = next::find(&observer, &self.answer, is_text)?;
        if is_text {
            next.iter().try_for_each(|next| next.print(out))?;
            report.print_totals(out)?;
        } else {
            let mut document = serde_json::to_value(&report)?;
            if let Some(next) = next {
                document["next"] = serde_json::to_value(next)?;
            }
            print_document(out, self.style.format, &document)?;
        }
        match report.errors() {
            0 => Ok(()),
            1 => bail!("1 problem found"),
            errors => bail!("{errors} problems found"),
        }
    }

    /// Runs all checks. Returns the state of the ledger, if the node is stopped and its files could be checked.
    fn examine(&self, home: &Home, report: &mut Report) -> Option<LedgerState> {
        report.add("folder", home.path().display().to_string(), folder::folder(home));
        if !home.path().is_dir() {
            return None;
        }
        let mut keys = folder::keys(home);
        let keys_place = home.keys().display().to_string();
        // All other checks need the settings.
        let resolved = match self.node.resolve_for_start() {
            Ok(resolved) => resolved,
            Err(error) => {
                let fix = "correct this setting; `dgt config validate` checks the result";
                report.add("keys", keys_place, keys);
                report.add("settings", "", vec![Finding::error(reason(&error), fix)]);
                return None;
            }
        };
        let settings = resolved.settings.clone();
        // Run the same identity check that the next start will run.
        // A damaged declaration is reported with the files.
        let operator = DeclaredStart::read(home).map_or(Operator::Silent, DeclaredStart::operator);
        let identity = Identity::read(home, &settings, self.network.as_deref(), operator);
        // As at a start, the identity's refusal comes first. It may be about the same restore.
        if identity.is_ok()
            && let Err(error) = UnfinishedRestore::check_start(home, operator)
        {
            let finding = Finding::error(reason(&error), files::FOLLOW_THE_MESSAGE);
            report.add("restore", home.path().display().to_string(), vec![finding]);
        }
        let (seat, mut network) = match identity {
            Ok(identity) if identity.beginning() == Beginning::Nothing => (identity.seat, Vec::new()),
            Ok(_) => (None, Vec::new()),
            Err(refusal) if refusal.subject == Subject::Keys => {
                // `folder::keys` may already have found the same problem.
                if !keys.iter().any(|finding| finding.what == refusal.what) {
                    keys.push(refusal.into());
                }
                (None, Vec::new())
            }
            Err(refusal) => (None, vec![refusal.into()]),
        };
        if unexported_key::is_bundle_outdated(home) {
            keys.push(Finding::warning(unexported_key::WARNING, "dgt keys export FILE"));
        }
        report.add("keys", keys_place, keys);
        agents::examine(report, home);
        let process = holder(&home.vote_lock());
        let mut findings = startup::findings(home, &resolved, process.is_some());
        findings.extend(of_settings(home, &settings));
        findings.extend(folder::readable_password(&home.settings_file()));
        report.add("settings", home.settings_file().display().to_string(), findings);
        provider::examine(report, home, &settings);

        let disk = machine::disk(home, &settings, self.free_gib);
        report.add("disk", home.data().display().to_string(), disk);
        let mut limits = [limits::limits(home, &settings, process), limits::memory(home)].concat();
        if process.is_none() {
            limits.extend(limits::threads());
        }
        report.add("limits", "files, memory and threads", limits);
        if process.is_none() {
            report.add("ports", format!("{} and others", settings.api), machine::ports(home, &settings));
        }

        // The following checks run even if this node is not in the network file.
        let file = home.network_file();
        let file = self.network.as_ref().filter(|_| !file.exists()).unwrap_or(&file);
        let Ok(genesis) = read_network(file).and_then(|file| Ok(file.genesis()?)) else {
            let subject = if network.is_empty() {
                "no network file yet: the next start creates a single-node network"
            } else {
                "no usable network file"
            };
            report.add("network", subject, network);
            return None;
        };
        let mut settings = peers::with_file_addresses(&settings, &genesis.file);
        network.extend(
            seat.as_ref().and_then(|seat| network::unreachable(&genesis.topology, &settings, seat.own)),
        );
        network.extend(control::control(home, &settings, &genesis.file));
        report.add("network", genesis.lineage.current().to_string(), network);
        let clock = machine::is_past(genesis.time_ms, "the network").into_iter().collect();
        report.add("clock", "compared with the network's start time", clock);
        let ledger = match process {
            Some(pid) => {
                let open = open_ports(home).map(|ports| ports.api.address);
                settings.api = self.node.api.or(open).unwrap_or(settings.api);
                examine_running(report, home, &settings, &genesis, pid);
                examine_ledger(report, home, &settings, &genesis, pid);
                None
            }
            None => Some(examine_stopped(report, home, &settings, &genesis, seat.as_ref())),
        };
        deadlines::backup(report, home);
        deadlines::tokens(report, home);
        for url in &self.other {
            report.add("other", without_password(url), running::other(url, &genesis));
        }
        ledger
    }
}

/// Checks a running node using the status that it reports.
fn examine_running(report: &mut Report, home: &Home, settings: &Settings, genesis: &Genesis, process: Pid) {
    if settings.tls_certificate.is_some() && open_ports(home).is_none() {
        let subject = format!(
            "process {}; only readiness was checked, because the node uses https",
            process.as_raw_nonzero()
        );
        let is_known = settings.admin.port() > 0 && !is_of_another_process(settings.admin.port(), process);
        let admin = Connection::local(home, Port::Admin.url(settings));
        let finding = is_known.then(|| running::not_ready(&admin)).flatten();
        return report.add("node", subject, finding.into_iter().collect());
    }
    let url = Port::Rest.url(settings);
    let findings = match is_of_another_process(settings.api.port(), process) {
        true => vec![Finding::warning(
            "this address belongs to another process, so the node was not checked",
            "pass the node's REST address with --api",
        )],
        false => running::own(&url, genesis),
    };
    report.add("node", url, findings);
}

/// Checks what a running node's ledger tells: its growth, the members' usage, its processors and contracts, and the settings that Sawtooth's
/// applications expect to be obeyed.
fn examine_ledger(report: &mut Report, home: &Home, settings: &Settings, genesis: &Genesis, process: Pid) {
    if settings.api.port() == 0 || is_of_another_process(settings.api.port(), process) {
        return;
    }
    let connection = Connection::local(home, Port::Rest.url(settings));
    // `examine_running` reports a node that does not answer.
    let Ok(status) = connection.probe(running::PATIENCE, Client::status) else { return };
    let chain = connection.probe(running::PATIENCE, |client| Ok(Connection::of(client)));
    let usage = budgets::read_usage(&connection, status.node.time_ms.0);
    forecast::examine(
        report,
        &home.data(),
        chain.and_then(|node| Chain::of_node(&node)),
        usage.as_ref().ok(),
    );
    let is_consortium = consortium::examine(report, &connection, &status.node, &genesis.file);
    budgets::examine(report, &connection, &usage, genesis.file.is_closed(), is_consortium);
    let mut findings = families::findings(&status.node);
    let of_settings = running::network_settings(&connection);
    findings.extend(
        of_settings.unwrap_or_else(|error| vec![Finding::unchecked("the network's settings", &error)]),
    );
    if !findings.is_empty() || !status.node.processors.is_empty() {
        report.add("families", "transaction processors", findings);
    }
    let lines = running::closed_lines(&connection);
    if let Some(finding) = lines.unwrap_or_else(|error| Some(Finding::unchecked("the admin keys", &error))) {
        report.add("members", "admin keys", vec![finding]);
    }
    deadlines::users(report, &connection);
    acceptance::examine(report, settings, &connection, &status.node);
    sql_shares::examine(report, home, &connection);
    match contracts::findings(&connection) {
        Ok((0, _)) => {}
        Ok((count, findings)) => report.add("contract", format!("{count} defined"), findings),
        Err(error) => {
            let finding = Finding::warning(reason(&error), "try again, or run `dgt contract list`");
            report.add("contract", "not checked", vec![finding]);
        }
    }
}

/// Checks that a stopped node has what it needs for its next start.
fn examine_stopped(
    report: &mut Report,
    home: &Home,
    settings: &Settings,
    genesis: &Genesis,
    seat: Option<&Seat>,
) -> LedgerState {
    let Files { findings, membership, chain, state } =
        reading::with_progress(&home.data(), || files::files(home, settings, genesis));
    report.add("files", home.data().display().to_string(), findings);
    if let Some(chain) = chain {
        forecast::examine(report, &home.data(), chain, None);
    }
    if let Some(seat) = seat {
        examine_peers(report, home, settings, genesis, seat, membership);
    }
    state
}

/// Checks that a stopped validator can reach the committee of its newest block.
fn examine_peers(
    report: &mut Report,
    home: &Home,
    settings: &Settings,
    genesis: &Genesis,
    seat: &Seat,
    membership: Option<Membership>,
) {
    let has_begun = FileName::pairs_in(&home.data()) > 0;
    let (committee, declared) = match (membership, seat.own) {
        (Some(membership), _) => (membership.committee, membership.addresses),
        (None, Some(_)) => (genesis.topology.clone(), BTreeMap::new()),
        (None, None) => return,
    };
    // `Identity` has checked this against the committee of the network file.
    if committee != genesis.topology
        && let Err(error) = peers::listen_address(settings, &committee)
    {
        let fix = "set it in etc/dgt.toml, or give `dgt doctor` the same flags as `dgt start`";
        return report.add("peers", "network.address", vec![Finding::error(reason(&error), fix)]);
    }
    let findings = match VoteKeys::read(home).map(|keys| Some(keys.seat_in(&committee)?.0)) {
        Ok(Some(own)) => network::reach(&committee, &declared, settings, own, has_begun),
        Ok(None) => vec![outside(&committee, seat)],
        Err(error) => vec![unreadable(home, &error).into()],
    };
    report.add("peers", "network.peers", findings);
}

/// Reports that the committee in the node's newest block lists none of the node's vote keys.
fn outside(committee: &Topology, seat: &Seat) -> Finding {
    match ed25519(&seat.net_key).ok().and_then(|key| committee.find_by_net_key(&NetKey(key))) {
        Some(place) => Finding::warning(
            format!(
                "the keys/ folder does not contain the vote key that the newest block lists for {}",
                names::both(committee, place)
            ),
            "if the ledger predates the last key rotation, start the node; otherwise restore that key",
        ),
        None => Finding::warning(
            "the node is not in the committee as of its newest block: it has not joined yet, or has left",
            "start the node; `dgt status` then shows what is missing",
        ),
    }
}

/// Finds problems in the settings that the parser does not catch.
fn of_settings(home: &Home, settings: &Settings) -> Vec<Finding> {
    let fix = "set up both api.login and TLS, or let only this member's programs reach the port";
    let login = match dgt::login::exposure(home, settings) {
        Ok(exposure) => exposure.map(|what| Finding::warning(what, fix)),
        Err(error) => Some(Finding::error(reason(&error), "correct that file or setting")),
    };
    certificates(settings).into_iter().chain(login).chain(component_beside_login(settings)).collect()
}

/// Even on loopback, the component port gives every local program what the login is meant to guard.
fn component_beside_login(settings: &Settings) -> Option<Finding> {
    let address = settings.component.filter(|_| settings.login)?;
    Some(Finding::warning(
        format!(
            "api.login does not guard component.address, {address}: every program on this machine can read the \
             ledger and submit batches there without a token"
        ),
        "remove component.address, unless processors need it and only trusted programs run on this machine",
    ))
}

fn certificates(settings: &Settings) -> Vec<Finding> {
    let ports = match PortsTls::load(settings) {
        Ok(ports) => ports,
        Err(error) => {
            let fix = "set tls_certificate and tls_key to a PEM chain and its key";
            return vec![Finding::error(reason(&error), fix)];
        }
    };
    let fix = "replace the certificate and its key; a running node loads them by itself";
    let mut concerns = Vec::from_iter(ports.iter().filter_map(PortTls::concern));
    // Both ports may use the same files.
    concerns.dedup();
    let finding = |concern: DateConcern| match concern.is_valid {
        true => Finding::warning(concern.text, fix),
        false => Finding::error(concern.text, fix),
    };
    concerns.into_iter().map(finding).collect()
}
