//! `dgt processor`: shows the families whose rules run in transaction processors, and proposes their settings.

mod enable;

use std::io::Write;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use ledger_types::Rule;
use ledger_types::external::{ExternalFamily, check_name};
use serde_json::json;

use self::enable::Addition;
use crate::connection::client::{Connection, UrlFlag};
use crate::connection::settings::require_rule;
use crate::families::{Families, suggestion};
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::output::{DocumentFormat, Format, ListStyle, print_document};
use crate::proposals::Definition;
use crate::proposals::Voting;
use crate::reading::node_status::print_processors;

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
    /// Propose to enable a family as its processor has registered it, and vote to accept. If the family is already
    /// enabled, the new versions and prefixes are added to the existing ones. If the same definition is already
    /// proposed, vote for that proposal.
    Enable {
        #[command(flatten)]
        what: Addition,
        #[command(flatten)]
        how: Voting,
    },
    /// Propose to reject all transactions of a family, and vote to accept. The family's state is kept.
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
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        match self.command {
            Command::List { home, style } => list(out, &self.url.or(home), style.format).map(Report::from),
            Command::Enable { what, how } => {
                Definition::require_newest(connection, false)?;
                let families = Families::with_processors(connection)?;
                let new = what.definition(&connection.node_state()?, &families)?;
                if check_name(&what.name).is_err() {
                    require_rule(
                        connection,
                        Rule::CapitalsInFamilyNames,
                        "capital letters in a family's name need",
                    )?;
                }
                if new.paused {
                    let resume = format!("dgt processor resume {}{}", what.name, connection.flag());
                    eprintln!("note: the family stays paused until `{resume}`");
                }
                Definition::external(&what.name, families.external.get(&what.name), &new)
                    .propose(out, connection, &how)
            }
            Command::Pause(switch) => switch.run(out, connection, true),
            Command::Resume(switch) => switch.run(out, connection, false),
        }
    }
}

impl Switch {
    fn run(&self, out: &mut dyn Write, connection: &Connection, paused: bool) -> Result<Report> {
        let Self { name, how } = self;
        Definition::require_newest(connection, paused)?;
        let Families { external: enabled, contracts, .. } = Families::with_processors(connection)?;
        let old = enabled.get(name).with_context(|| match contracts.contains_key(name) {
            true => format!("{name} is a contract: see `dgt contract`"),
            false => format!("the family {name:?} is not enabled{}", suggestion(name, enabled.keys())),
        })?;
        Definition::external(name, Some(old), &ExternalFamily { paused, ..old.clone() })
            .propose(out, connection, how)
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
