//! `dgt gateway caller`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use api::SafeName;
use clap::Subcommand;
use dgt::clock::wall_ms;
use dgt::home::keys::{read_private, read_public};
use gateway::settings::{CallerSettings, SettingsFile};
use ledger_types::signature::Curve;
use serde_json::{Map, json};

use super::new_caller::CallerFlags;
use crate::ask::tell;
use crate::output::{Cell, Column, Format, List, ListStyle, Row};

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "signer", heading: "SIGNER" },
    Column { key: "role", heading: "ROLE" },
    Column { key: "account", heading: "ACCOUNT" },
    Column { key: "orders", heading: "ORDERS" },
    Column { key: "contracts", heading: "CONTRACTS" },
    Column { key: "containers", heading: "CONTAINERS" },
    Column { key: "expires", heading: "EXPIRES" },
    Column { key: "expired", heading: "EXPIRED" },
];

#[derive(Debug, Subcommand)]
pub(crate) enum Callers {
    /// Add a caller and print its token. A running gateway accepts the token at once.
    Add {
        /// The gateway's folder.
        folder: PathBuf,
        /// The caller's name, as shown in the audit log.
        name: SafeName,
        #[command(flatten)]
        flags: Box<CallerFlags>,
    },
    /// List the callers with their signers, accounts and rights.
    List {
        /// The gateway's folder.
        folder: PathBuf,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Remove a caller. Within 5 seconds, its token stops working and its streams are closed. Its key file stays.
    Remove {
        /// The gateway's folder.
        folder: PathBuf,
        /// The caller's name.
        name: SafeName,
    },
}

impl Callers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (Self::Add { folder, .. } | Self::List { folder, .. } | Self::Remove { folder, .. }) = &self;
        let file = SettingsFile::in_folder(folder);
        let settings = file.read()?;
        match self {
            Self::Add { name, flags, .. } => {
                let node = flags.connect(&settings.nodes, Some(settings.network_id.0))?;
                let caller = flags.resolve(name.clone(), file.folder(), &node)?;
                caller.advise(&settings.nodes, &node);
                let _lock = file.lock()?;
                ensure!(
                    !file.read()?.callers.iter().any(|listed| listed.has_name(&name)),
                    "the caller {name} already exists; for a new token, run `dgt gateway caller remove` and add it again"
                );
                caller.save(&file, out)
            }
            Self::List { style, .. } => {
                let rows = settings.callers.iter().map(|caller| row(&file, caller, style.format));
                List::new(out, style.format, COLUMNS).print_all(&rows.collect::<Result<Vec<_>>>()?)
            }
            Self::Remove { name, .. } => {
                let _lock = file.lock()?;
                let key = file.folder().join(file.remove(&name)?.key);
                tell(format_args!(
                    "note: {} stays, because the key may own coins or containers",
                    key.display()
                ));
                Ok(writeln!(out, "{name}: removed")?)
            }
        }
    }
}

fn row(file: &SettingsFile, caller: &CallerSettings, format: Format) -> Result<Row> {
    let path = file.folder().join(&caller.key);
    // Beside a key in another format, a .pub file may belong to another key.
    let is_pair = path.extension().is_some_and(|extension| extension == "priv");
    let beside = is_pair.then(|| read_public(&path.with_extension("pub")).ok()).flatten();
    let key = beside.map_or_else(|| read_private(&path, Curve::Ed25519).map(|key| key.public_key()), Ok)?;
    let is_document = matches!(format, Format::Json | Format::Yaml);
    let names =
        |names: Vec<&str>| if is_document { Cell::Json(json!(names)) } else { Cell::Text(names.join(",")) };
    let owners = caller.containers.iter().map(|(name, owner)| (name.clone(), owner.0.to_string().into()));
    let containers = if is_document {
        Cell::Json(Map::from_iter(owners).into())
    } else {
        names(caller.containers.keys().map(String::as_str).collect())
    };
    let cells = [
        Cell::Text(caller.name.to_string()),
        Cell::Text(caller.signer(key).to_string()),
        Cell::Json(json!(caller.role)),
        Cell::Text(caller.paying_account(key).to_string()),
        names(caller.orders.iter().map(String::as_str).collect()),
        names(caller.contracts.iter().map(String::as_str).collect()),
        containers,
        Cell::Json(json!(caller.expires)),
        Cell::Json(caller.expires.is_some_and(|expiry| expiry.is_reached_at(wall_ms())).into()),
    ];
    Ok(cells.into_iter().collect())
}
