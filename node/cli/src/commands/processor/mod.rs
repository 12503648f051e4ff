//! `dgt processor`: shows the families whose rules run in transaction processors, and proposes their settings.

mod enable;

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use dgt_client::Client;
use dgt_client::api::StateValue;
use ledger_types::external::{self, ExternalFamily};
use ledger_types::{Protocol, setting};
use serde_json::json;

use self::enable::{Addition, suggestion};
use crate::client::{Connection, UrlFlag};
use crate::local_node::HomeFlag;
use crate::node_status::print_processors;
use crate::output::{DocumentFormat, Format, ListStyle, print_document, printable};
use crate::pages::{Window, read_list};
use crate::proposals::Voting;

#[derive(Debug, Args)]
pub(super) struct Processor {
    #[command(flatten)]
    url: UrlFlag,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List the families that are enabled, or for which a processor has registered with the node.
    List {
        #[command(flatten)]
        home: HomeFlag,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Propose to enable a family as its processor has registered it, and vote to accept. If the family is enabled, new
    /// versions and prefixes are added to its old ones. If the same definition is already proposed, this accepts it.
    Enable {
        #[command(flatten)]
        what: Addition,
        #[command(flatten)]
        how: Voting,
    },
    /// Propose to reject all transactions of a family, and vote to accept. Its state stays.
    Pause(Switch),
    /// Propose to let a paused family run again, and vote to accept.
    Resume(Switch),
}

#[derive(Debug, Args)]
struct Switch {
    /// The family's name.
    name: String,
    #[command(flatten)]
    how: Voting,
}

impl Processor {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let connection = &self.url.or(HomeFlag::default());
        match self.command {
            Command::List { home, style } => list(out, &self.url.or(home), style.format),
            Command::Enable { what, how } => {
                let enabled = enabled(connection)?;
                let node = connection.node_state()?;
                let new = what.definition(&node, &connection.ask(Client::families)?, &enabled)?;
                if new.paused {
                    let resume = format!("dgt processor resume {}{}", what.name, connection.flag());
                    eprintln!("note: the family stays paused until `{resume}`");
                }
                propose(out, connection, &how, &what.name, enabled.get(&what.name), &new)
            }
            Command::Pause(switch) => switch.run(out, connection, true),
            Command::Resume(switch) => switch.run(out, connection, false),
        }
    }
}

impl Switch {
    fn run(&self, out: &mut dyn Write, connection: &Connection, paused: bool) -> Result<()> {
        let Self { name, how } = self;
        let enabled = enabled(connection)?;
        let old = enabled.get(name).with_context(|| {
            format!("the family {name:?} is not enabled{}", suggestion(name, enabled.keys()))
        })?;
        propose(out, connection, how, name, Some(old), &ExternalFamily { paused, ..old.clone() })
    }
}

fn list(out: &mut dyn Write, connection: &Connection, format: Format) -> Result<()> {
    let node = connection.node_state()?;
    if !node.has_component_port && node.following.is_none() {
        eprintln!("note: no processor can connect to this node, because component.address is not set");
    }
    match format {
        Format::Default | Format::Csv => print_processors(out, format, &node),
        Format::Json => print_document(out, DocumentFormat::Json, &json!(node.processors)),
        Format::Yaml => print_document(out, DocumentFormat::Yaml, &json!(node.processors)),
    }
}

/// The external families by name. Fails if the network's protocol has none.
fn enabled(connection: &Connection) -> Result<BTreeMap<String, ExternalFamily>> {
    let protocol = connection.protocol()?;
    let vote = |number| format!("`dgt proposal create {}={number}{}`", setting::PROTOCOL, connection.flag());
    ensure!(
        protocol >= Protocol::V3,
        "processors need dgt.protocol 3, but the network runs {protocol}. Upgrade all nodes, then vote with {}",
        Vec::from_iter((protocol.number() + 1..=Protocol::V3.number()).map(vote)).join(" and then ")
    );
    let mut families = BTreeMap::new();
    let prefix = external::definitions().to_string();
    read_list(connection, "/state", &[("address", &prefix)], &Window::default(), &mut |values: Vec<
        StateValue,
    >| {
        families.extend(values.iter().filter_map(|value| ExternalFamily::read(&value.data.0)));
        Ok(())
    })?;
    Ok(families)
}

fn propose(
    out: &mut dyn Write,
    connection: &Connection,
    how: &Voting,
    name: &str,
    old: Option<&ExternalFamily>,
    new: &ExternalFamily,
) -> Result<()> {
    let (key, value) = (external::key(name), new.to_json());
    if old == Some(new) {
        return Ok(writeln!(out, "unchanged {key} = {}", printable(&value))?);
    }
    how.create_or_accept(out, connection, key, value)
}
