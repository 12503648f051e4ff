//! Checks running nodes, using the status that each node reports.

use std::time::Duration;

use anyhow::Result;
use dgt_client::Client;
use dgt_client::api::{
    FollowedSource, Following, NodeState, Obstacle, ObstacleKind, Offender, PeerLink, PrivateState,
};
use dgt_client::url::without_password;
use genesis::Genesis;
use ledger_types::{Protocol, Rule, Topology, setting};
use txfamilies::settings::check_value;
use txfamilies::topology::Membership;

use super::machine::{CLOCK_FIX, CLOCK_MS, chain_ahead};
use super::report::Finding;
use crate::connection::client::Connection;
use crate::parties::member_ids::admin_keys;
use crate::proposals::replacement::name_of;
use crate::proposals::setting_slips::{WITHOUT_EFFECT, without_effect};
use crate::reading::node_status::{saturated, why_not_voting};
use crate::reading::voters::Voters;
use dgt::clock::wall_ms;
use dgt::home::names::with_place;
use dgt::reason::reason;

/// The timeout for a request.
pub(super) const PATIENCE: Duration = Duration::from_secs(5);
/// How many blocks a node may lag behind before a warning is reported.
const LAG: u64 = 100;
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Checks the node that is running from this folder.
pub(super) fn own(url: &str, genesis: &Genesis) -> Vec<Finding> {
    let node = match status(url) {
        Ok((node, _)) => node,
        Err(error) => {
            let fix = "pass its REST address with --api if it uses a different one; otherwise check its \
                       log: it may be starting, stopping or hung";
            return vec![Finding::error(format!("the node is running but does not respond: {error}"), fix)];
        }
    };
    let mut findings = of_network(&node, genesis, "the running node");
    if node.version != VERSION {
        let what = format!("the running node has version {}, but this dgt is {VERSION}", node.version);
        findings.push(Finding::warning(what, "restart the node to run this version"));
    }
    findings.extend(node.following.as_ref().map(sources).unwrap_or_default());
    findings.extend(transitions(&node));
    findings.extend(node.obstacle.as_ref().map(obstacle));
    let lag = node.lag.0;
    if lag > LAG {
        let fix = "wait: `dgt status` shows the remaining time; if the lag grows, the machine is too slow";
        findings
            .push(Finding::warning(format!("the node is {lag} blocks behind the newest final block"), fix));
    }
    findings.extend(node.time_ahead_ms.map(|ahead_ms| chain_ahead(ahead_ms.0)));
    findings.extend(offenders(&node, url));
    findings.extend(links(&node.links));
    findings.extend(node.private.as_ref().and_then(private_store));
    findings
}

fn private_store(
    PrivateState { counts, declined, is_short_of_room, lost, trouble, .. }: &PrivateState,
) -> Option<Finding> {
    let fix = "see docs/build/private.md, When values are missing";
    match trouble {
        Some(trouble) => Some(Finding::warning(format!("the private store: {trouble}"), fix)),
        None if *is_short_of_room && *lost == Some(0) => Some(Finding::warning(
            "this node declines other members' private values for lack of disk space",
            "run `dgt private usage`, and see docs/build/private.md, Choosing whose values to store",
        )),
        None if counts.missing > *declined => {
            let lost = lost.map(|lost| format!(", of which {lost} are lost")).unwrap_or_default();
            Some(Finding::warning(
                format!("private rows that are missing on this node: {}{lost}", counts.missing - declined),
                fix,
            ))
        }
        None => None,
    }
}

/// Reports the node's own answer to why a write cannot be committed. What passes by itself is only a warning.
fn obstacle(obstacle: &Obstacle) -> Finding {
    let detail = obstacle.detail.as_str();
    let fix = "see docs/operate/troubleshooting.md, Obstacles";
    match obstacle.kind {
        ObstacleKind::Fault | ObstacleKind::NotVoting | ObstacleKind::NoVoteKey | ObstacleKind::Other => {
            Finding::error(
                format!("the node does not take part in its network: {detail}"),
                "see docs/operate/troubleshooting.md, Messages",
            )
        }
        ObstacleKind::NoQuorum => Finding::error(
            format!("no block can become final: {detail}"),
            "start the validators whose links are down; if they run, see the warnings about their links",
        ),
        ObstacleKind::TooFewVote | ObstacleKind::Stalled => Finding::error(detail, fix),
        ObstacleKind::CutOff | ObstacleKind::Starting | ObstacleKind::Behind => {
            Finding::warning(format!("the node is not ready: {detail}"), fix)
        }
        ObstacleKind::PoolFull | ObstacleKind::DiskReserve => Finding::warning(detail, fix),
    }
}

/// Asks `/readyz`, for a node whose status cannot be read.
pub(super) fn not_ready(node: &Connection) -> Option<Finding> {
    let error = node.probe(PATIENCE, Client::ready).err()?;
    Some(Finding::error(reason(&error), "see docs/operate/troubleshooting.md, Obstacles"))
}

/// Finds the network's settings that have no effect, or an invalid value.
pub(super) fn network_settings(node: &Connection) -> Result<Vec<Finding>> {
    let stored = |key: &str| node.probe(PATIENCE, |node| node.state(&setting::address(key)));
    let value = |key: &str| anyhow::Ok(stored(key)?.and_then(|stored| setting::value_of(key, &stored)));
    let protocol = Protocol::read(stored(setting::PROTOCOL)?.as_deref()).unwrap_or(Protocol::NEWEST);
    let mut findings = Vec::new();
    for key in WITHOUT_EFFECT {
        if let Some(what) = value(key)?.and_then(|value| without_effect(key, &value, protocol)) {
            let fix = format!(
                "do not rely on this setting. To clear the setting, run `dgt proposal create {key}=`"
            );
            findings.push(Finding::warning(what, fix));
        }
    }
    // An earlier protocol stores any value under these keys. An invalid one counts as the default.
    for key in [setting::ROUTING, setting::PROCESSOR_MS] {
        if let Some(reason) = value(key)?.and_then(|value| check_value(key, &value, Protocol::NEWEST).err()) {
            let what = format!(
                "the network uses this setting's default, because the stored value is invalid: \
                 {reason}"
            );
            let fix = format!("vote for a valid value with `dgt proposal create {key}=VALUE`");
            findings.push(Finding::warning(what, fix));
        }
    }
    Ok(findings)
}

/// The members that would lose everything with their admin key, although the others could replace it. A smaller
/// network has a reason not to allow that.
pub(super) fn closed_lines(node: &Connection) -> Result<Option<Finding>> {
    let node = &node.probe(PATIENCE, |client| Ok(Connection::of(client)))?;
    let (voters, lines) = (Voters::read(node)?, admin_keys(node)?);
    let closed = voters.keys.iter().filter_map(|key| key.parse().ok()).filter(|id| lines.line(id).is_none());
    let is_advised = node.protocol()?.has(Rule::ReplacedAdminKeys) && voters.needs_a_majority();
    let names = Vec::from_iter(closed.filter(|_| is_advised).map(|id| name_of(node, &id))).join(", ");
    Ok((!names.is_empty()).then(|| {
        Finding::warning(
            format!("these members have not permitted a vote to replace their admin keys, so a lost key could not be \
                 replaced: {names}"),
            "that member runs `dgt member replace-key --open`; see docs/operate/users.md#replacing-an-admin-key",
        )
    }))
}

fn committee(url: &str) -> Option<Topology> {
    let address = setting::address(setting::TOPOLOGY);
    let value = Connection::new(url.to_owned()).probe(PATIENCE, |node| node.state(&address)).ok()??;
    Some(Membership::decode(&value)?.committee)
}

/// Reports a finding if the node is joining or leaving the committee, or if an agreed change has not taken effect yet.
fn transitions(node: &NodeState) -> impl Iterator<Item = Finding> {
    let details = [
        ("the node has not joined yet", node.joining.as_ref().map(|it| &it.detail)),
        ("the node has left the committee", node.leaving.as_ref().map(|it| &it.detail)),
        ("an agreed change has not taken effect", node.change.as_ref()),
    ];
    details.into_iter().filter_map(|(what, detail)| {
        Some(Finding::warning(format!("{what}: {}", detail?), "see docs/operate/membership.md"))
    })
}

/// Reports faulty validators, except those that have been removed from the committee.
fn offenders(node: &NodeState, url: &str) -> Vec<Finding> {
    let finding = |offender: &Offender| {
        let name = if offender.name.is_empty() { &offender.validator } else { &offender.name };
        let is_removed = offender.epoch != node.epoch
            && committee(url).is_some_and(|it| it.validators().all(|(_, validator)| validator.name != *name));
        let fix = "contact its operator: two nodes probably share a vote key. To propose removing the validator, \
                   run `dgt topology remove NAME --evidence`";
        (!is_removed).then(|| Finding::warning(format!("{name} signed conflicting statements"), fix))
    };
    node.offenders.iter().filter_map(finding).collect()
}

/// Checks the sources of a replica. A failing source is only a warning as long as another source works.
fn sources(following: &Following) -> Vec<Finding> {
    let sources = &following.sources;
    let any_works = sources.iter().any(|source| source.trouble.is_none());
    let finding = |source: &FollowedSource| {
        let what = format!("cannot follow {}: {}", source.source, source.trouble.as_ref()?);
        let fix = "see docs/operate/troubleshooting.md, Replicas";
        // One of the two is on a fork, whether or not other sources work.
        let is_harmless = any_works && !what.contains("another history");
        Some(if is_harmless { Finding::warning(what, fix) } else { Finding::error(what, fix) })
    };
    sources.iter().filter_map(finding).collect()
}

/// Checks the links of a node and the clocks of its peers.
fn links(links: &[PeerLink]) -> Vec<Finding> {
    let mut findings = Vec::new();
    for link in links.iter().filter(|link| !link.is_up) {
        let why = link.trouble.as_deref().unwrap_or("unknown reason");
        let what = format!("no link to {} at {}: {why}", validator(link), link.endpoint);
        let fix = "check with the peer's operator that the peer is up and uses the same network file; if so, correct \
             network.peers";
        findings.push(Finding::warning(what, fix));
    }
    for link in links.iter().filter(|link| link.is_up) {
        if link.is_voting == Some(false) {
            let what = format!(
                "{} is linked, but does not vote: {}",
                validator(link),
                why_not_voting(link.why_not_voting)
            );
            findings.push(Finding::warning(what, "ask its operator for the output of `dgt status`"));
        }
        if let Some(trouble) = link.trouble.as_deref() {
            let what = format!(
                "{} can connect to this node, but this node cannot connect to that validator: {trouble}",
                validator(link)
            );
            findings.push(Finding::warning(what, "correct network.peers"));
        }
        if let Some(saturation) = link.saturation {
            let what = format!("the link to {} is {}", validator(link), saturated(saturation));
            let fix = "wait if an import is running; otherwise see docs/operate/troubleshooting.md, Saturated links";
            findings.push(Finding::warning(what, fix));
        }
    }
    let told = |link: &PeerLink| Some((validator(link), link.clock_offset_ms?));
    let clocks: Vec<(String, i64)> = links.iter().filter_map(told).collect();
    let off: Vec<_> = clocks.iter().filter(|(_, ms)| ms.unsigned_abs() > CLOCK_MS).collect();
    let all = |sign: fn(i64) -> bool| off.iter().filter(|(_, ms)| sign(*ms)).count();
    let with_us = clocks.len() - off.len();
    // Blame this node's clock if the peers that differ from it in the same direction outnumber those that agree with
    // it.
    let is_own = all(i64::is_positive).max(all(i64::is_negative)) > with_us;
    let named: Vec<String> =
        off.iter().map(|(validator, ms)| format!("{validator} is {}", offset(*ms))).collect();
    match (off.is_empty(), is_own) {
        (true, _) => {}
        (false, true) => {
            // Two clocks cannot show which one is wrong.
            let or_peer = if clocks.len() == 1 { ", or that of its only linked peer is" } else { "" };
            let what = format!(
                "this machine's clock is wrong{or_peer}. Compared with this clock, {}",
                named.join(", ")
            );
            findings.push(Finding::error(what, CLOCK_FIX));
        }
        (false, false) => {
            let what =
                format!("the clocks of some peers differ from this node's clock: {}", named.join(", "));
            findings.push(Finding::warning(
                what,
                "ask the peers' operators to synchronize their clocks with NTP",
            ));
        }
    }
    findings
}

/// Checks the network, version and clock of a node given with `--other`.
pub(super) fn other(url: &str, genesis: &Genesis) -> Vec<Finding> {
    let (node, offset_ms) = match status(url) {
        Ok(answer) => answer,
        Err(error) => {
            let fix = "ask that node's operator whether it is running, and whether you can access its REST interface";
            return vec![Finding::warning(error, fix)];
        }
    };
    let url = &without_password(url);
    let mut findings = of_network(&node, genesis, url);
    if node.version != VERSION {
        let what = format!("{url} has version {}, but this dgt is {VERSION}", node.version);
        findings.push(Finding::warning(
            what,
            "run the same version on all nodes; CHANGELOG.md lists the changes",
        ));
    }
    if offset_ms.unsigned_abs() > CLOCK_MS {
        let what = format!("compared with this machine's clock, the clock of {url} is {}", offset(offset_ms));
        findings.push(Finding::error(what, CLOCK_FIX));
    }
    findings
}

fn of_network(node: &NodeState, genesis: &Genesis, who: &str) -> Vec<Finding> {
    let found = node.network_id;
    let own = genesis.lineage.current();
    let finding = (found != own).then(|| {
        let what = format!("{who} belongs to network {found}, but the local network file belongs to {own}");
        let fix = "compare etc/network.toml and its [[rollback]] tables with those of the other members \
                   (`dgt genesis show`)";
        Finding::error(what, fix)
    });
    finding.into_iter().collect()
}

/// Returns a node's status, and how many milliseconds its clock is ahead of this machine's. Request latency makes the
/// offset uncertain, so this returns the offset closest to zero that is consistent with the measurement.
fn status(url: &str) -> Result<(NodeState, i64), String> {
    let before_ms = wall_ms();
    let answer = Connection::new(url.to_owned()).probe(PATIENCE, Client::status);
    let after_ms = wall_ms();
    let node = answer.map_err(|error| reason(&error))?.node;
    // The node read its clock at some point between `before_ms` and `after_ms`.
    let offset_ms = match node.time_ms.0 {
        theirs_ms if theirs_ms < before_ms => -i64::try_from(before_ms - theirs_ms).unwrap_or(i64::MAX),
        theirs_ms => i64::try_from(u64::saturating_sub(theirs_ms, after_ms)).unwrap_or(i64::MAX),
    };
    Ok((node, offset_ms))
}

/// Formats the difference between two clocks, for example as `2.0 s behind` or `400 days ahead`.
fn offset(ms: i64) -> String {
    let seconds = ms.unsigned_abs() as f64 / 1000.0;
    let side = if ms < 0 { "behind" } else { "ahead" };
    let units = [(86_400.0, "days"), (3_600.0, "hours"), (60.0, "minutes")];
    match units.into_iter().find(|(unit, _)| seconds >= 2.0 * unit) {
        Some((unit, name)) => format!("{:.0} {name} {side}", seconds / unit),
        None => format!("{seconds:.1} s {side}"),
    }
}

/// The validator at the other end of a link.
fn validator(link: &PeerLink) -> String {
    with_place(link.name.as_deref().unwrap_or(&link.validator), &link.validator)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::offset;
    use crate::commands::doctor::report::Severity;
    use crate::connection::client::typed;

    fn links(links: &Value) -> Vec<super::Finding> {
        super::links(&typed::<Vec<_>>(links).unwrap())
    }

    fn found(offsets: &[Option<i64>]) -> Vec<(Severity, String)> {
        let link = |offset: &Option<i64>| json!({"validator": "c1-2", "endpoint": "tcp://h:1", "is_up": true, "clock_offset_ms": offset});
        links(&offsets.iter().map(link).collect())
            .into_iter()
            .map(|finding| (finding.severity, finding.what))
            .collect()
    }

    #[test]
    fn a_wrong_address_is_reported_although_the_peer_has_connected() {
        let found = links(
            &json!([{"validator": "c1-2", "endpoint": "tcp://h:1", "is_up": true, "trouble": "another node answers"}]),
        );
        assert_eq!(
            found[0].what,
            "c1-2 can connect to this node, but this node cannot connect to that validator: another node answers"
        );
    }

    #[test]
    fn offsets_are_shown_in_suitable_units() {
        for (ms, text) in [
            (-2_001, "2.0 s behind"),
            (600, "0.6 s ahead"),
            (130_000, "2 minutes ahead"),
            (-7_300_000, "2 hours behind"),
            (34_559_999_999, "400 days ahead"),
        ] {
            assert_eq!(offset(ms), text);
        }
    }

    #[test]
    fn the_majority_of_clocks_decides_which_one_is_wrong() {
        assert_eq!(found(&[Some(400), Some(-20), None]), []);
        let one = found(&[Some(3_000), Some(2), Some(-2)]);
        assert!(one.len() == 1 && one[0].0 == Severity::Warning, "{one:?}");
        let own = found(&[Some(-3_000), Some(-3_001), Some(-2)]);
        assert!(
            own.len() == 1 && own[0].0 == Severity::Error && own[0].1.contains("3.0 s behind"),
            "{own:?}"
        );
    }
}
