//! Writes dumps.

use std::io::Write;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;

use super::DumpError;
use super::text::{DATA_END, Encoding, HEADER_END};
use crate::backup::page_walk;
use crate::backup::progress::{Advance, OnAdvance};
use crate::store::{File, FileStats, HeldFile, KeyValue, seal};

const BUFFER_BYTES: usize = 256 << 10;

/// Writes all records of a file. The output is identical to that of `mdb_dump -n`. Calls `progress` with the number of
/// records written and the total. Writes nothing to the file's folder but LMDB's lock file, which is removed
/// afterwards. Returns the number of records.
pub fn dump(
    path: &Path,
    encoding: Encoding,
    out: &mut dyn Write,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<u64, DumpError> {
    page_walk::check(path, &mut |_| {})?;
    dump_checked(path, encoding, out, progress)
}

/// Like [`dump`], but also reports the check of the pages that precedes the output.
pub fn dump_with_progress(
    path: &Path,
    encoding: Encoding,
    out: &mut dyn Write,
    progress: &mut OnAdvance<'_>,
) -> Result<u64, DumpError> {
    page_walk::check(path, progress)?;
    dump_checked(path, encoding, out, &mut |done, total| {
        progress(Advance { task: "dump", unit: "records", done, total });
    })
}

/// The pages must have been checked in a pass of their own. A dump that broke off at a damaged page would be loaded by
/// `mdb_load` as if it were whole.
fn dump_checked(
    path: &Path,
    encoding: Encoding,
    out: &mut dyn Write,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<u64, DumpError> {
    let file = File::open_existing(path)?;
    // While this snapshot is open, a stock tool that writes to the file overwrites none of the pages.
    let view = file.read()?;
    let for_each = &|visit: VisitRecord<'_>| page_walk::for_each_stored(path, "dumping", &mut |_| {}, visit);
    encode(&DumpSource { name: file.name(), stats: view.stats()?, for_each }, encoding, out, progress)
}

/// Like [`dump`], for a file that may be modified during the dump. Fails if a page or a record is damaged. If `replace`
/// is `Some((key, value))`, then `value` replaces the stored value of `key` in the dump.
pub fn write_held_dump(
    file: &HeldFile<'_>,
    replace: Option<KeyValue<'_>>,
    encoding: Encoding,
    out: &mut dyn Write,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<u64, DumpError> {
    let for_each = &|visit: VisitRecord<'_>| {
        let walked = file.for_each_stored(|key, stored| match replace {
            Some((replaced, value)) if replaced == key => visit(key, &seal::sealed(key, value)),
            _ => visit(key, stored),
        });
        walked.map(drop)
    };
    encode(&DumpSource { name: file.name(), stats: file.stats(), for_each }, encoding, out, progress)
}

type VisitRecord<'a> = &'a mut dyn FnMut(&[u8], &[u8]) -> Result<(), DumpError>;

/// The records to dump, all from one snapshot of a file.
struct DumpSource<'a> {
    name: &'a str,
    stats: FileStats,
    for_each: &'a dyn Fn(VisitRecord<'_>) -> Result<(), DumpError>,
}

fn encode(
    file: &DumpSource<'_>,
    encoding: Encoding,
    out: &mut dyn Write,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<u64, DumpError> {
    if encoding != Encoding::Gzip {
        return write_text(file, encoding, out, progress);
    }
    // Hexadecimal encoding doubles the size of the data. The fastest compression level is enough to undo that.
    let mut gzip = GzEncoder::new(out, Compression::fast());
    let records = write_text(file, encoding, &mut gzip, progress)?;
    gzip.finish().map_err(|source| failed(file, source))?;
    Ok(records)
}

fn failed(file: &DumpSource<'_>, source: std::io::Error) -> DumpError {
    DumpError::Io { name: format!("the dump of {}", file.name), operation: "writing", source }
}

fn write_text(
    file: &DumpSource<'_>,
    encoding: Encoding,
    out: &mut dyn Write,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<u64, DumpError> {
    let stats = file.stats;
    let all = stats.entries as u64;
    let mut text = Vec::with_capacity(2 * BUFFER_BYTES);
    let head = format!(
        "VERSION=3\nformat={}\ntype=btree\nmapsize={}\nmaxreaders={}\ndb_pagesize={}\n{HEADER_END}\n",
        encoding.name(),
        stats.map_bytes,
        stats.max_readers,
        stats.page_bytes,
    );
    text.extend_from_slice(head.as_bytes());
    let mut done = 0;
    (file.for_each)(&mut |key, value| {
        encoding.push_line(&mut text, key);
        encoding.push_line(&mut text, value);
        done += 1;
        if text.len() < BUFFER_BYTES {
            return Ok(());
        }
        progress(done, all);
        out.write_all(&text).map_err(|source| failed(file, source))?;
        text.clear();
        Ok::<_, DumpError>(())
    })?;
    text.extend_from_slice(format!("{DATA_END}\n").as_bytes());
    out.write_all(&text).and_then(|()| out.flush()).map_err(|source| failed(file, source))?;
    Ok(done)
}
