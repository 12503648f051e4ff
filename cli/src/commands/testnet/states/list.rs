//! `dgt testnet states`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;

use super::super::site;
use super::shelf::Shelf;
use crate::ask::refuse_incomplete;
use crate::output::{Cell, Column, List, ListStyle};
use dgt::clock;

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "height", heading: "HEIGHT" },
    Column { key: "saved", heading: "SAVED" },
    Column { key: "block_id", heading: "BLOCK_ID" },
];

#[derive(Debug, Args)]
pub(crate) struct States {
    /// The network's folder.
    #[arg(value_name = "DIR")]
    dir: PathBuf,
    #[command(flatten)]
    style: ListStyle,
}

impl States {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        site::read(&self.dir)?;
        let shelf = Shelf::of(&self.dir);
        let mut rows = Vec::new();
        for name in shelf.names()? {
            match shelf.manifest(&name) {
                Ok(manifest) => rows.push(vec![
                    Cell::Text(name),
                    Cell::Number(manifest.head.map_or(0, |head| head.height)),
                    Cell::Text(clock::utc(manifest.saved_ms)),
                    Cell::Id(manifest.head.map(|head| head.id.to_string()).unwrap_or_default()),
                ]),
                Err(error) => refuse_incomplete(format_args!("the state {name} is not listed: {error:#}"))?,
            }
        }
        List::new(out, self.style.format, COLUMNS).print_all(&rows)
    }
}
