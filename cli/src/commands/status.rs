//! `dgt status` and `dgt healthcheck`.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use dgt_client::api::{
    Abstention, Following, Health, NodeState, Offender, PrivateState, SignerShare, Transition,
};
use dgt_client::{Client, Request, StatusCode};
use ledger_types::Protocol;
use ledger_types::identity::{
    BATCH_SIGNER, DEFAULT_POLICY, TRANSACTOR, policy_address, policy_of, role_address, role_of,
};
use ledger_types::proto::families::policy::EntryType;
use ledger_types::user::Group;

use crate::connection::client::Connection;
use crate::local::local_node::Port;
use crate::output::{DocumentFormat, DocumentStyle, Format, print_document, printable};
use crate::parties::openings::is_open;
use crate::reading::node_status::{network_state, print_links, print_processors, time_ahead, with_names};
use dgt::home::Home;

#[derive(Debug, Args)]
pub(super) struct Status {
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: DocumentStyle,
}

impl Status {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self.style.format {
            DocumentFormat::Default => {
                let status: dgt_client::api::Status = self.connection.data("/status", &[])?;
                if status.node.is_limited {
                    return print_limited(out, &status.node);
                }
                print_status(out, &with_names(&self.connection, status)?, rule_lines(&self.connection))
            }
            format => print_document(out, format, &self.connection.data("/status", &[])?),
        }
    }
}

/// Prints what a token that is limited to containers can know.
fn print_limited(out: &mut dyn Write, node: &NodeState) -> Result<()> {
    let lines = [
        ("version", node.version.clone()),
        ("network", node.network_id.to_string()),
        ("height", format!("{}, {} behind the newest final block", node.height, node.lag)),
        ("head", node.head.to_string()),
        ("token", "limited to containers, so the details are not shown".to_owned()),
    ];
    for (name, line) in lines.into_iter().chain(readiness(node)) {
        writeln!(out, "{name:<9}  {}", printable(&line))?;
    }
    Ok(())
}

/// Prints a node's status as text: one line per field, followed by tables of its links and its processors.
fn print_status(
    out: &mut dyn Write,
    status: &dgt_client::api::Status,
    rules: Vec<(&'static str, String)>,
) -> Result<()> {
    let node = &status.node;
    let lines = [
        ("node", format!("{} at {}", node.name, status.endpoint)),
        ("version", node.version.clone()),
        ("network", node.network_id.to_string()),
        ("height", format!("{}, {} behind the newest final block{}", node.height, node.lag, going(node))),
        ("head", node.head.to_string()),
        ("view", format!("{}, led by {}", node.view, node.leader)),
        ("role", role(node)),
    ];
    let of_role = match &node.following {
        Some(following) => following_lines(following),
        None => vec![
            ("quorum", quorum(node)),
            ("pool", format!("{} batches", node.pool_batches)),
            ("offenders", offenders(node)),
        ],
    };
    for (name, line) in lines
        .into_iter()
        .chain(history_lines(node))
        .chain([("epoch", node.epoch.to_string())])
        .chain(rules)
        .chain(membership_lines(node))
        .chain(network_state(node))
        .chain(of_role)
        .chain(backlog_lines(node))
        .chain(private_lines(node))
        .chain(node.has_component_port.then(|| ("component", "open".to_owned())))
        .chain(node.time_ahead_ms.map(|ahead_ms| ("time", time_ahead(ahead_ms.0))))
        .chain(readiness(node))
    {
        writeln!(out, "{name:<9}  {}", printable(&line))?;
    }
    if !node.links.is_empty() {
        writeln!(out)?;
        print_links(out, &node.links)?;
    }
    if !node.processors.is_empty() {
        writeln!(out)?;
        print_processors(out, Format::Default, node)?;
    }
    Ok(())
}

/// Status lines for the protocol, and for a closed network. A node that cannot serve its state still has a status.
fn rule_lines(node: &Connection) -> Vec<(&'static str, String)> {
    let protocol = match node.exact_protocol() {
        Ok(Ok(protocol)) => protocol.to_string(),
        Ok(Err(unknown)) => format!("{} (this dgt supports only up to {})", unknown.needed, Protocol::NEWEST),
        Err(_) => return Vec::new(),
    };
    let closed = match closure(node) {
        Ok(who) => who.map(|who| ("closed", format!("only {who} may write"))),
        Err(error) => Some(("closed", printable(&format!("unknown: {error:#}")))),
    };
    [("protocol", protocol)].into_iter().chain(closed).collect()
}

/// Who may sign batches, unless any key may.
fn closure(node: &Connection) -> Result<Option<String>> {
    let mut name = DEFAULT_POLICY.to_owned();
    for role in [TRANSACTOR, BATCH_SIGNER] {
        let stored = node.state(&role_address(role))?.and_then(|value| role_of(role, &value));
        name = stored.map_or(name, |it| it.policy_name);
    }
    let Some(policy) = node.state(&policy_address(&name))?.and_then(|value| policy_of(&name, &value)) else {
        return Ok(None);
    };
    let permits = |key: &str| {
        policy.entries.iter().find(|it| it.key == key).is_some_and(|it| it.r#type() == EntryType::PermitKey)
    };
    Ok((!is_open(&policy)).then(|| {
        match policy.entries.len() == 1 && permits(&Group::EVERYBODY.to_string()) {
            true => "the members and their users".to_owned(),
            false => format!("the keys that the policy {name:?} permits"),
        }
    }))
}

fn role(node: &NodeState) -> String {
    let but = match node.why_not_voting {
        Some(Abstention::Behind) => ", but is behind",
        Some(Abstention::Outvoted) => ", but its processor is outvoted",
        // The duty or the fault says so.
        _ => "",
    };
    format!("{}, {}{but}", node.role, node.duty)
}

fn quorum(node: &NodeState) -> String {
    let NodeState { heard, validators: all, is_quorum_heard: is_heard, .. } = *node;
    let must_vote = node.quorum as usize;
    let voting = node.voting.filter(|voting| *voting < heard);
    let is_reached = is_heard && (voting.is_none() || node.may_fail.is_some());
    let are_enough_in_total = voting.unwrap_or(heard) >= must_vote;
    let voting = voting.map(|voting| format!(", {voting} of {all} can vote")).unwrap_or_default();
    let clusters = match !is_reached && are_enough_in_total {
        true => ", but a cluster lacks its own quorum: see the links below",
        false => "",
    };
    let reached = if is_reached { "reached" } else { "not reached" };
    format!("{reached}: {heard} of {all} heard{voting}, {must_vote} must vote{clusters}")
}

/// Status lines that say whether a write can be committed, and if not, why.
fn readiness(node: &NodeState) -> impl Iterator<Item = (&'static str, String)> {
    let ready = node.is_ready.map(|is_ready| ("ready", if is_ready { "yes" } else { "no" }));
    let fault = node.fault.as_deref().map(|fault| ("fault", fault));
    let why = fault.or_else(|| Some(("obstacle", node.obstacle.as_ref()?.detail.as_str())));
    ready.into_iter().chain(why).map(|(name, line)| (name, line.to_owned()))
}

/// Status lines for the base and the id log.
fn history_lines(node: &NodeState) -> impl Iterator<Item = (&'static str, String)> {
    let base =
        node.base.map(|base| ("base", format!("{base}: this node has only the blocks above this height")));
    let ids = node.ids_height.map(|ids| match ids.0 < node.height.0 {
        true => (
            "id log",
            format!(
                "contains the ids up to block {ids} of {}. Protocol 3 needs the ids of all blocks",
                node.height
            ),
        ),
        false => ("id log", "complete".to_owned()),
    });
    base.into_iter().chain(ids)
}

/// Status lines for each backlog with its largest signers, and for those of rejected batches. Keys are whole, so that
/// they can be copied into a policy.
fn backlog_lines(node: &NodeState) -> impl Iterator<Item = (&'static str, String)> {
    let share = |share: &SignerShare| {
        let member = share.member_name.as_ref().or(share.member.as_ref());
        let member = member.map(|member| format!(" ({member})")).unwrap_or_default();
        format!("{} batches of {}{member}", share.batches, share.signer)
    };
    let backlogs = node.backlogs.iter().flat_map(move |it| {
        let family = it.family.as_ref().map(|name| format!(" {name}")).unwrap_or_default();
        let (mib, seconds) = (it.bytes.0 as f64 / f64::from(1 << 20), it.waited_ms / 1000);
        let line =
            format!("{}{family}: {} batches, {mib:.1} MiB, for up to {seconds} s", it.queue, it.batches);
        [("backlog", line)].into_iter().chain(it.signers.iter().map(move |it| ("", share(it))))
    });
    backlogs.chain(node.rejected.iter().map(move |it| ("rejected", share(it))))
}

/// Status lines for the members and the private store.
fn private_lines(node: &NodeState) -> impl Iterator<Item = (&'static str, String)> {
    let members = node.members.iter().map(|it| match it.validators.is_empty() {
        true => ("member", format!("{} runs no validator", it.name)),
        false => ("member", format!("{} runs {}", it.name, it.validators.join(", "))),
    });
    let store = node.private.iter().map(|PrivateState { counts, declined, trouble, .. }| {
        let declined = if *declined > 0 {
            format!("; {declined} of the missing rows are declined")
        } else {
            String::new()
        };
        let trouble = trouble.as_ref().map(|trouble| format!("; {trouble}")).unwrap_or_default();
        (
            "private",
            format!(
                "rows: {} ok, {} missing, {} invalid{declined}{trouble}",
                counts.ok, counts.missing, counts.invalid
            ),
        )
    });
    members.chain(store)
}

/// Status lines for a pending committee change.
fn membership_lines(node: &NodeState) -> impl Iterator<Item = (&'static str, String)> {
    let shown = |Transition { stage, detail }: &Transition| format!("{stage}: {detail}");
    let lines = [
        ("joining", node.joining.as_ref().map(shown)),
        ("leaving", node.leaving.as_ref().map(shown)),
        ("change", node.change.clone()),
    ];
    lines.into_iter().filter_map(|(name, line)| Some((name, line?)))
}

/// Status lines for a follower: how far behind it is, then one line for each of its sources.
fn following_lines(following: &Following) -> Vec<(&'static str, String)> {
    let mut lines = vec![("behind", format!("at most {} s", following.behind_ms.div_ceil(1000)))];
    for source in &following.sources {
        let trouble = source.trouble.as_ref().map(|trouble| format!(": {trouble}")).unwrap_or_default();
        lines.push(("follows", format!("{}{trouble}", source.source)));
    }
    lines
}

/// Formats the catch-up rate and the remaining time. Empty unless the node is catching up.
fn going(node: &NodeState) -> String {
    let Some(going) = &node.catching_up else { return String::new() };
    let remaining = going.remaining_seconds.map(|seconds| format!(", {seconds} s left"));
    format!(": {} blocks per second{}", going.blocks_per_second, remaining.unwrap_or_default())
}

/// The validators proven to have equivocated.
fn offenders(node: &NodeState) -> String {
    let shown =
        |Offender { epoch, name, view, .. }: &Offender| format!("{name} in view {view} of epoch {epoch}");
    let shown = Vec::from_iter(node.offenders.iter().map(shown));
    if shown.is_empty() { "none".to_owned() } else { shown.join(", ") }
}

#[derive(Debug, Args)]
pub(super) struct Healthcheck {
    /// URL of the node's REST interface or admin port [default: $DGT_API_URL, else the admin port of the node in
    /// --home].
    #[arg(long, conflicts_with = "home")]
    url: Option<String>,
    /// Check the admin port of the local node in this folder [default: $DGT_HOME, else dgt_clust/c1/dgt1].
    #[arg(long, value_name = "DIR")]
    home: Option<PathBuf>,
    /// Seconds to wait for a response.
    #[arg(long, default_value_t = 5, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=600))]
    timeout: u64,
    /// Succeed only if the network would also keep its quorum without this node. This check needs the admin port, so
    /// $DGT_API_URL is ignored.
    #[arg(long)]
    spare: bool,
}

impl Healthcheck {
    /// Fails unless a write to the node can be committed.
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty());
        // --home overrides DGT_API_URL, which may be set for other commands.
        let url = match (self.url, &self.home) {
            (None, None) if !self.spare => {
                variable("DGT_API_URL").map(|url| url.to_string_lossy().into_owned())
            }
            (url, _) => url,
        };
        let home = || self.home.or(variable("DGT_HOME").map(PathBuf::from));
        let connection = url.map(Connection::new).map_or_else(|| local_admin(home()), Ok)?;
        let patience = Duration::from_secs(self.timeout);
        if self.spare {
            return check_spare(out, &connection, patience);
        }
        connection.probe(patience, Client::ready)?;
        writeln!(out, "ready")?;
        Ok(())
    }
}

fn check_spare(out: &mut dyn Write, connection: &Connection, patience: Duration) -> Result<()> {
    // The node first waits for its peers.
    let patience = patience + Duration::from_secs(4);
    let response = connection.probe(patience, |node| node.send(&Request::get("/spare")))?;
    ensure!(
        ![StatusCode::NOT_FOUND, StatusCode::UNAUTHORIZED].contains(&response.status),
        "{}: {}; --spare needs a node's admin port",
        response.url,
        response.status
    );
    response.json::<Health>()?;
    Ok(writeln!(out, "ready, and the network can spare this node")?)
}

/// A connection to the admin port of the node whose folder is `home`.
fn local_admin(home: Option<PathBuf>) -> Result<Connection> {
    let is_named = home.is_some();
    let home = Home::new(&home.unwrap_or_else(|| PathBuf::from("dgt_clust/c1/dgt1")))?;
    Ok(Connection::local(&home, Port::Admin.url_in(&home, is_named)?))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::print_status;
    use crate::connection::client::typed;

    fn printed(status: &Value) -> String {
        let mut out = Vec::new();
        print_status(&mut out, &typed(status).unwrap(), Vec::new()).unwrap();
        String::from_utf8(out).unwrap()
    }

    fn status() -> Value {
        json!({
            "endpoint": "tcp://127.0.0.1:8101",
            "node": {
                "duty": "votes", "epoch": "0", "final_height": "9", "head": "beef".repeat(32), "heard": 1, "height": "7", "is_quorum_heard": false,
                "lag": "2", "leader": "c1-2", "links": [{"endpoint": "tcp://127.0.0.1:8102", "is_up": false, "validator": "c1-2"}],
                "name": "c1-1", "network_id": "cafe".repeat(16), "offenders": [{"epoch": "0", "evidence": "", "name": "c1-2", "validator": "c1-2", "view": "3"}], "pool_batches": 4,
                "quorum": 2, "role": "validator", "time_ms": "1", "validators": 2, "version": "0.6.0", "view": "11",
            },
            "peers": [],
        })
    }

    #[test]
    fn text_has_a_line_for_each_field() {
        let expected = "\
node       c1-1 at tcp://127.0.0.1:8101
version    0.6.0
network    cafe
height     7, 2 behind the newest final block
head       beef
view       11, led by c1-2
role       validator, votes
epoch      0
quorum     not reached: 1 of 2 heard, 2 must vote
pool       4 batches
offenders  c1-2 in view 3 of epoch 0

VALIDATOR  ENDPOINT              VERSION  STATE  WHY
c1-2       tcp://127.0.0.1:8102  unknown  down
";
        let expected = expected.replace("beef", &"beef".repeat(32)).replace("cafe", &"cafe".repeat(16));
        assert_eq!(printed(&status()), expected);
    }

    #[test]
    fn the_base_and_the_id_log_have_a_line_each() {
        let mut status = status();
        status["node"]["ids_height"] = json!("5");
        assert!(printed(&status).contains(
            "\nid log     contains the ids up to block 5 of 7. Protocol 3 needs the ids of all blocks\n"
        ));
        status["node"]["ids_height"] = json!("7");
        status["node"]["base"] = json!("3");
        assert!(printed(&status).contains(
            "\nbase       3: this node has only the blocks above this height\nid log     complete\n"
        ));
    }

    #[test]
    fn a_backlog_lists_its_signers_and_escapes_its_family() {
        let mut status = status();
        let share = |batches, signer| json!({"batches": batches, "bytes": "1", "signer": signer});
        status["node"]["backlogs"] = json!([{
            "batches": 42, "bytes": "1572864", "family": "\u{1b}[2J", "queue": "contract",
            "signers": [share(40, "aa"), share(2, "bb")], "waited_ms": 7_900,
        }]);
        status["node"]["rejected"] = json!([share(12, "aa")]);
        let expected = "
backlog    contract \\u{1b}[2J: 42 batches, 1.5 MiB, for up to 7 s
           40 batches of aa
           2 batches of bb
rejected   12 batches of aa
";
        assert!(printed(&status).contains(expected), "{}", printed(&status));
    }

    #[test]
    fn a_quorum_that_fails_only_in_a_cluster_is_explained() {
        let mut status = status();
        status["node"]["heard"] = json!(2);
        assert!(printed(&status).contains("2 must vote, but a cluster lacks its own quorum"));
    }

    #[test]
    fn a_network_of_one_has_no_table_and_control_characters_are_escaped() {
        let mut status = status();
        let node = &mut status["node"];
        node["validators"] = json!(1);
        node["links"] = json!([]);
        node["is_quorum_heard"] = json!(true);
        node["offenders"] = json!([]);
        node["name"] = json!("\u{1b}[2J");
        node["fault"] = json!("no room");
        let printed = printed(&status);
        assert!(printed.starts_with("node       \\u{1b}[2J at tcp:"), "{printed}");
        assert!(
            printed.contains("\nquorum     reached: ")
                && printed.ends_with("\noffenders  none\nfault      no room\n"),
            "{printed}"
        );
    }
}
