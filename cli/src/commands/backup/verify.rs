//! `dgt backup verify`.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use consensus::RecordKey;
use ledger::backup::{StoredSet, check_set, open_dump};
use ledger::store::FileKind;

use super::report::{print_configuration, print_manifest, with_progress};
use super::unpack::Unpacked;
use crate::ask::{refuse_gaps, refuse_incomplete};
use dgt::backup::gap_mark;

pub(super) fn run(out: &mut dyn Write, path: &Path) -> Result<()> {
    // If this command is killed, private values then lie only beside an archive that has them, too.
    let scratch = path.with_added_extension("unpacked.tmp");
    let unpacked = Unpacked::of(path, &scratch)?;
    let folder = unpacked.folder().to_owned();
    let manifest = with_progress(|progress| check_set(&folder, progress));
    let manifest = manifest.map_err(|error| unpacked.explain(error.into()))?;
    let set = StoredSet { folder, manifest };
    // The manifest cannot list the configuration. Every validator has one, but a replica without keys does not.
    if !set.has_configuration() && is_from_validator(&set)? {
        refuse_incomplete(format_args!(
            "{} contains a validator's votes but no {}, so a restore would not bring back the node's settings, tokens \
             and certificates. If the backup is a copy, copy that file too",
            unpacked.name(),
            StoredSet::CONFIGURATION
        ))?;
    }
    let gap = private_gap(&set.folder);
    let verdict = if gap.is_some() { "unchanged, but incomplete" } else { "complete and unchanged" };
    writeln!(out, "{}: {verdict}", unpacked.name())?;
    print_manifest(out, &set.manifest)?;
    print_configuration(out, set.has_configuration())?;
    gap.map_or(Ok(()), refuse_gaps)
}

pub(super) fn private_gap(set: &Path) -> Option<&'static str> {
    gap_mark::is_in(set).then_some(
        "the set lacks private values that the node had lost, or may have lost, when the backup was made. An older \
         backup may contain them; `dgt backup list` marks the backups that lack values",
    )
}

/// Only a node that has started as a validator stores an incarnation in its vote store.
pub(super) fn is_from_validator(set: &StoredSet) -> Result<bool> {
    let Some(votes) = set.manifest.files.iter().find(|file| file.file.kind == FileKind::Consensus) else {
        return Ok(false);
    };
    let incarnation = RecordKey::Incarnation.encode();
    let mut dump = open_dump(Some(&set.folder.join(&votes.dump)))?;
    while let Some((key, _)) = dump.next_record()? {
        // The keys are sorted, so the certificates of all blocks need not be read.
        if key >= incarnation.as_slice() {
            return Ok(key == incarnation);
        }
    }
    Ok(false)
}
