//! `dgt keys`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::Subcommand;

use crate::ask::{NoDoubt, refuse_gaps, warn};
use dgt::home::key_bundle::KeyBundle;
use dgt::home::key_import::{Imported, TAKE_BUNDLE};
use dgt::home::keys::KeyFiles;
use dgt::home::network_file::write_with_mode;
use dgt::home::{Home, unexported_key};

#[derive(Debug, Subcommand)]
pub(super) enum Keys {
    /// Write a node's secret keys to one file, a bundle. The node may be running. The admin key is left out.
    Export {
        /// The bundle, or - for standard output.
        file: PathBuf,
        /// The node's folder.
        #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
        home: PathBuf,
        /// Replace an earlier bundle of this node.
        #[arg(long)]
        force: bool,
    },
    /// Put the keys of a bundle into a node's folder. If the folder already contains keys, only check that they match
    /// the bundle.
    Import {
        /// The bundle from `dgt member init` or `dgt keys export`, or - for standard input.
        file: PathBuf,
        /// The node's folder.
        #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
        home: PathBuf,
        /// Use the bundle's vote key even if the stopped node has a different one. The node's old key file is renamed.
        #[arg(long)]
        replace: bool,
    },
}

impl Keys {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Export { file, home, force } => export(out, &Home::new(&home)?, &file, force),
            Self::Import { file, home, replace } => import(out, &Home::new(&home)?, &file, replace),
        }
    }
}

fn export(out: &mut dyn Write, home: &Home, file: &Path, force: bool) -> Result<()> {
    let bundle = KeyBundle::of(home)?;
    let text = bundle.to_toml()?;
    if file == Path::new("-") {
        out.write_all(text.as_bytes())?;
        out.flush()?;
    } else {
        let name = file.display();
        ensure!(force || file.symlink_metadata().is_err(), "{name} exists; use --force to replace it");
        // A bundle or a key that is replaced by mistake may be the only copy.
        if file.metadata().is_ok_and(|found| found.len() > 0) {
            let own = bundle.public()?.1;
            let earlier =
                KeyBundle::read_file(file).ok().filter(|it| it.public().is_ok_and(|(_, net)| net == own));
            let earlier = earlier
                .with_context(|| format!("{name} is not a bundle of this node, so it is not replaced"))?;
            ensure!(
                !earlier.is_newer_than(&bundle) && !earlier.is_ahead_of(&bundle),
                "{name} contains a newer vote key than the node, so dgt did not overwrite that bundle. To give the \
                 node the newer key, stop the node, and run `dgt keys import --replace` with that bundle"
            );
        }
        write_with_mode(file, &text, 0o600)?;
        writeln!(out, "wrote {name}; keep it secret")?;
    }
    note_saved(home, &bundle);
    let admin = KeyFiles::new(&home.keys(), "admin").private;
    if admin.exists() {
        eprintln!("note: a bundle contains no admin key; save {} separately", admin.display());
    }
    Ok(())
}

/// The folder may be read-only, which is no fault of the bundle.
fn note_saved(home: &Home, bundle: &KeyBundle) {
    if let Err(error) = unexported_key::note_saved(home, |key| bundle.has(key)) {
        warn(
            NoDoubt::TooLate,
            format_args!(
                "cannot record in {} that this bundle is current, so backups will keep reporting an outdated one: {error}",
                home.keys().display()
            ),
        );
    }
}

fn import(out: &mut dyn Write, home: &Home, file: &Path, replace: bool) -> Result<()> {
    let bundle = match file == Path::new("-") {
        true => KeyBundle::read(std::io::stdin().lock()).context("reading standard input")?,
        false => KeyBundle::read_file(file)?,
    };
    if replace && let Some(aside) = bundle.set_aside_vote_key(home)? {
        writeln!(out, "the former vote key is now {}", aside.display())?;
    }
    let imported = bundle.import(home)?;
    note_saved(home, &bundle);
    let folder = home.keys();
    let folder = folder.display();
    match imported {
        Imported::New => {
            writeln!(out, "imported the keys into {folder}")?;
            // The folder has no network file yet, so the command cannot tell whose bundle this is.
            writeln!(
                out,
                "Check that your member file lists this net key for the node: {}",
                bundle.public()?.1
            )?;
            writeln!(
                out,
                "If this node has run before, restore its backup next, or run `dgt next-start --restored`."
            )?;
        }
        Imported::Same => writeln!(out, "{folder} has these keys already")?,
        Imported::Outdated => {
            writeln!(out, "kept the keys in {folder}")?;
            refuse_gaps(
                "the bundle is outdated: the node has another vote key now, and could not vote if it were \
                 restored from this bundle. Replace the bundle with one from `dgt keys export`",
            )?;
        }
        Imported::Different => {
            writeln!(out, "kept the keys in {folder}")?;
            refuse_gaps(format_args!(
                "the bundle and {folder} have different vote keys. Run `dgt doctor`. If the node votes, the bundle \
                 is outdated: replace it with one from `dgt keys export`. If the node does not vote, the node \
                 may need the bundle's key. In that case, keep the bundle, {TAKE_BUNDLE}"
            ))?;
        }
    }
    Ok(())
}
