//! Writes a new backup set to standard output, as the tar archive that a restore takes.
//!
//! The manifest is the last file. So a stream that is cut short, wherever that happens, is no set.

use std::fs::File;
use std::io::{self, BufWriter, Cursor, IsTerminal as _, Read, Write as _};
use std::path::Path;

use anyhow::{Context as _, Error, Result, ensure};
use api::{BackupRequest, CreatedBackup};
use ledger::backup::{SetProgress, StoredSet};

use super::remote;
use super::report::with_progress;
use crate::connection::admin_client::AdminClient;
use dgt::backup::gap_mark;
use dgt::clock;

const MANIFEST: &str = "manifest.json";

/// The name for the new set.
pub(super) fn begin() -> Result<String> {
    ensure!(!io::stdout().is_terminal(), "standard output is a terminal; add `> BACKUP.tar`, or a pipe");
    Ok(StoredSet::name_for_stream(clock::wall_ms()))
}

/// Moves a set from a running node into the stream.
pub(super) fn from_node(
    client: &AdminClient,
    request: &BackupRequest,
    created: &CreatedBackup,
) -> Result<()> {
    let name = &request.name;
    let written = write(created, |file| {
        let path = format!("/backups/{name}/{file}");
        Ok(Download { client, path, offset: 0, part: Cursor::default() })
    });
    remote::release(client, name, written.is_ok() && !request.no_private);
    written
}

/// Moves a set of this machine into the stream.
pub(super) fn from_folder(folder: &Path, created: &CreatedBackup) -> Result<()> {
    let written = write(created, |file| File::open(folder.join(file)));
    let deleted = gap_mark::delete_set(folder);
    written.and(deleted.map_err(Error::from))
}

fn write<R: Read>(created: &CreatedBackup, open: impl Fn(&str) -> io::Result<R>) -> Result<()> {
    let configuration = created.has_configuration.then_some(StoredSet::CONFIGURATION);
    // The mark is empty, so nothing is downloaded for it.
    let mark = created.sizes.contains_key(gap_mark::FILE).then_some(gap_mark::FILE);
    let names =
        created.manifest.names().map(String::as_str).chain(configuration).chain(mark).chain([MANIFEST]);
    // Other commands succeed if nobody reads their output. This one must not.
    let mut out = BufWriter::with_capacity(1 << 20, io::stdout().lock());
    let (mut done, total) = (0, created.sizes.values().fold(0, |sum: u64, size| sum.saturating_add(*size)));
    let written = with_progress(|progress| {
        for name in names {
            let size = *created.sizes.get(name).with_context(|| format!("the size of {name} is unknown"))?;
            out.write_all(header(name, size)?.as_bytes())?;
            let (mut file, mut left) = (open(name)?, size);
            while left > 0 {
                let copied = io::copy(&mut file.by_ref().take(left.min(1 << 22)), &mut out)?;
                ensure!(copied > 0, "{name} shrank while it was being read");
                (left, done) = (left - copied, done + copied);
                progress(SetProgress { action: "writing", file: "the backup", unit: "bytes", done, total })?;
            }
            out.write_all(&[0; 512][..(size.next_multiple_of(512) - size) as usize])?;
        }
        // The library's builder would add this mark of the end also after a failure.
        out.write_all(&[0; 1024])?;
        Ok(out.flush()?)
    });
    written.context("the stream is incomplete, so it is not a usable backup")
}

fn header(name: &str, size: u64) -> io::Result<tar::Header> {
    let mut header = tar::Header::new_gnu();
    header.set_path(name)?;
    header.set_size(size);
    header.set_mode(0o600);
    header.set_mtime(clock::wall_ms() / 1_000);
    header.set_uid(0);
    header.set_gid(0);
    header.set_cksum();
    Ok(header)
}

/// A file of a set on the node.
struct Download<'a> {
    client: &'a AdminClient,
    path: String,
    offset: u64,
    part: Cursor<Vec<u8>>,
}

impl Read for Download<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.part.position() == self.part.get_ref().len() as u64 {
            let part = self.client.bytes(&format!("{}?offset={}", self.path, self.offset));
            self.part = Cursor::new(part.map_err(|error| io::Error::other(dgt::reason::reason(&error)))?);
            self.offset += self.part.get_ref().len() as u64;
        }
        self.part.read(buffer)
    }
}
