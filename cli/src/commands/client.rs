//! `dgt client`.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow};
use api::{AdminError, BoundContainer, ClientRole, ContainerNames, SafeName};
use clap::{Args, Subcommand};
use dgt_client::Expiry;
use serde_json::json;
use txfamilies::container::{DefinitionSlot, Identifier};

use crate::ask::{NoDoubt, tell, warn};
use crate::connection::client::Connection;
use crate::local::local_node::{Port, existing_home};
use crate::output::{Cell, Column, Format, List, ListStyle, Row};
use crate::parties::expiry::{expiry, token_expiry};
use dgt::clock::wall_ms;
use dgt::home::Home;
use dgt::log::CommandRecord;
use dgt::login::{ClientFile, ListedClient};

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "role", heading: "ROLE" },
    Column { key: "private", heading: "PRIVATE" },
    Column { key: "containers", heading: "CONTAINERS" },
    Column { key: "expires", heading: "EXPIRES" },
    Column { key: "expired", heading: "EXPIRED" },
];
/// Scripts from before there were limits may split a line of CSV or of a table into exactly this many fields.
const COLUMNS_WITHOUT_LIMITS: usize = 3;
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Subcommand)]
pub(super) enum Clients {
    /// Add a client and print the new token. The REST interface requires tokens if api.login is true.
    Add {
        #[command(flatten)]
        client: NewClient,
        #[command(flatten)]
        node: ClientsNode,
    },
    /// List the clients with their roles, limits and expiries.
    List {
        #[command(flatten)]
        node: ClientsNode,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Remove a client. Within 5 seconds, its token stops working and its streams are closed.
    Remove {
        /// The client's name.
        name: SafeName,
        #[command(flatten)]
        node: ClientsNode,
    },
}

#[derive(Debug, Args)]
pub(super) struct NewClient {
    /// The client's name, as shown in the audit log.
    name: SafeName,
    /// The client's role: `read` can read everything, and `write` can also post batches.
    #[arg(long, value_name = "read|write")]
    role: ClientRole,
    /// Extend the role to private values. These need a token even if api.login is false.
    #[arg(long)]
    private: bool,
    /// Limit the token to this container's rows, histories, proofs and SQL. Can be repeated. Needs the role `read`.
    #[arg(long = "container", value_name = "NAME", value_delimiter = ',')]
    containers: Vec<Identifier>,
    /// When the token stops working: after a duration such as 90d or 6mo, at a time in UTC, or `never`, which is the
    /// default. A date means the beginning of that day.
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    expires: Option<Expiry>,
}

#[derive(Debug, Args)]
pub(super) struct ClientsNode {
    /// The node's folder. The node does not need to be stopped.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
}

impl Clients {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (Self::Add { node, .. } | Self::List { node, .. } | Self::Remove { node, .. }) = &self;
        let home = existing_home(&node.home)?;
        let file = ClientFile::of(&home);
        match self {
            Self::Add { client, .. } => client.add(&home, &file, out)?,
            Self::List { style, .. } => list(&file.read()?.unwrap_or_default(), style.format, out)?,
            Self::Remove { name, .. } => {
                file.revoke(&name)?;
                audit(&home, "client remove", name.to_string());
                writeln!(out, "{name}: removed")?;
            }
        }
        Ok(())
    }
}

impl NewClient {
    fn add(self, home: &Home, file: &ClientFile, out: &mut dyn Write) -> Result<()> {
        let Self { name, role, private, containers, expires } = self;
        let containers = containers.into_iter().map(|name| bind(home, name).to_string());
        let containers: Vec<String> = containers.collect();
        let containers =
            (!containers.is_empty()).then(|| ContainerNames::try_from(containers)).transpose()?;
        let expires = expires.map(token_expiry).transpose()?.flatten();
        let terms = [
            Some(format!("{name} with the role {role}")),
            private.then(|| "also for private values".to_owned()),
            containers.as_ref().map(|names| format!("limited to the containers {names}")),
            expires.map(|expiry| format!("until {expiry}")),
        ];
        let terms = Vec::from_iter(terms.into_iter().flatten()).join(", ");
        let listed = |token_sha256| ListedClient {
            name: name.clone(),
            role,
            private,
            containers,
            expires,
            token_sha256,
        };
        let token = file.issue(listed).map_err(|error| {
            if error.is::<AdminError>() {
                anyhow!("{error}; for a new token, run `dgt client remove {name}` and add the client again")
            } else {
                error
            }
        })?;
        if let Err(error) = writeln!(out, "{token}").and_then(|()| out.flush()) {
            // Nobody has the token, and the name would be taken at the next attempt.
            file.revoke(&name)?;
            return Err(anyhow!("{name} was not added, because its token cannot be written: {error}"));
        }
        audit(home, "client add", terms.clone());
        eprintln!("Added {terms}. Save the token: it is shown only once.");
        Ok(())
    }
}

/// The container that has this name now, or else the next one to get it.
fn bind(home: &Home, name: Identifier) -> BoundContainer {
    let drops = drops_of(home, &name).unwrap_or_else(|error| {
        // Tokens are also issued before a node's first start. The first container can never be a successor.
        tell(format_args!(
            "note: the limit is to the first container that has had the name {name}: {error:#}"
        ));
        0
    });
    BoundContainer { name, drops }
}

fn drops_of(home: &Home, name: &Identifier) -> Result<u64> {
    let connection = Connection::local(home, Port::Rest.url_in(home, true)?);
    let Some(value) = connection.probe(LOOKUP_TIMEOUT, |node| node.state(&name.address()))? else {
        return Ok(0);
    };
    Ok(match DefinitionSlot::decode(&value).map_err(anyhow::Error::msg)? {
        DefinitionSlot::Live(definition) => definition.drops,
        DefinitionSlot::Dropped { drops, .. } => drops,
    })
}

fn list(clients: &[ListedClient], format: Format, out: &mut dyn Write) -> Result<()> {
    let is_document = matches!(format, Format::Json | Format::Yaml);
    let has_limits = clients.iter().any(|client| client.containers.is_some() || client.expires.is_some());
    let columns = if is_document || has_limits { COLUMNS } else { &COLUMNS[..COLUMNS_WITHOUT_LIMITS] };
    let row = |client: &ListedClient| -> Row {
        let containers = match &client.containers {
            Some(names) if !is_document => Cell::Text(Vec::from(names.clone()).join(",")),
            names => Cell::Json(json!(names)),
        };
        let cells = [
            Cell::Text(client.name.to_string()),
            Cell::Text(client.role.to_string()),
            Cell::Json(client.private.into()),
            containers,
            Cell::Json(json!(client.expires)),
            Cell::Json(client.expires.is_some_and(|expiry| expiry.is_reached_at(wall_ms())).into()),
        ];
        cells.into_iter().take(columns.len()).collect()
    };
    List::new(out, format, columns).print_all(&Vec::from_iter(clients.iter().map(row)))
}

fn audit(home: &Home, command: &str, detail: String) {
    if let Err(error) = CommandRecord::leave(&home.keys(), command, detail) {
        warn(NoDoubt::TooLate, format_args!("the audit log will not record this command: {error:#}"));
    }
}
