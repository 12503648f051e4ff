//! `dgt operator`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use api::{OperatorAccount, OperatorRole, OperatorStore as _, SafeName};
use clap::{Args, Subcommand};
use dgt_client::api::OperatorToken;

use crate::connection::admin_client::{AdminClient, OptionalAdmin};
use crate::local::local_node::existing_home;
use crate::output::{Cell, Column, List, ListStyle, printable};
use dgt::admin::OperatorFile;

const COLUMNS: &[Column] =
    &[Column { key: "name", heading: "NAME" }, Column { key: "role", heading: "ROLE" }];

#[derive(Debug, Subcommand)]
pub(super) enum Operators {
    /// Add an operator and print the new token. Commands that can read the node's folder need no such token.
    Add {
        /// The operator's name, as shown in the audit log.
        name: SafeName,
        /// The operator's role: `view` can read from the admin port, `backup` can also create and delete backups, and
        /// `admin` can do everything.
        #[arg(long, value_name = "view|backup|admin")]
        role: OperatorRole,
        #[command(flatten)]
        node: TargetNode,
    },
    /// List the operators and their roles.
    List {
        #[command(flatten)]
        node: TargetNode,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Remove an operator. The operator's token stops working immediately.
    Remove {
        /// The operator's name.
        name: SafeName,
        #[command(flatten)]
        node: TargetNode,
    },
}

#[derive(Debug, Args)]
pub(super) struct TargetNode {
    /// The node's folder. The node does not need to be stopped. With --url, dgt only reads the node's token from it.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
    #[command(flatten)]
    admin: OptionalAdmin,
}

enum OperatorSource {
    Local(OperatorFile),
    Remote(Box<AdminClient>),
}

impl Operators {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Add { name, role, node } => {
                let token = node.open()?.add(OperatorAccount { name: name.clone(), role })?;
                eprintln!("Added {name} with the role {role}. Save the token: it is shown only once.");
                Ok(writeln!(out, "{}", printable(&token))?)
            }
            Self::List { node, style } => {
                let row = |it: &OperatorAccount| {
                    vec![Cell::Text(it.name.to_string()), Cell::Text(it.role.to_string())]
                };
                let rows: Vec<_> = node.open()?.list()?.iter().map(row).collect();
                List::new(out, style.format, COLUMNS).print_all(&rows)
            }
            Self::Remove { name, node } => {
                node.open()?.remove(&name)?;
                Ok(writeln!(out, "{name}: removed")?)
            }
        }
    }
}

impl TargetNode {
    fn open(&self) -> Result<OperatorSource> {
        if let Some(client) = self.admin.client()? {
            return Ok(OperatorSource::Remote(Box::new(client)));
        }
        Ok(OperatorSource::Local(OperatorFile::of(&existing_home(&self.home)?)))
    }
}

impl OperatorSource {
    fn add(&self, account: OperatorAccount) -> Result<String> {
        match self {
            Self::Local(file) => Ok(file.add(account)?),
            Self::Remote(client) => client.post("/operators", &account).map(|OperatorToken { token }| token),
        }
    }

    fn list(&self) -> Result<Vec<OperatorAccount>> {
        match self {
            Self::Local(file) => Ok(file.list()?),
            Self::Remote(client) => client.get("/operators"),
        }
    }

    fn remove(&self, name: &SafeName) -> Result<()> {
        match self {
            Self::Local(file) => Ok(file.remove(name)?),
            Self::Remote(client) => client.delete(&format!("/operators/{name}")),
        }
    }
}
