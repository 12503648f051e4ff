//! Simulates what a disk may contain after a power loss.
//!
//! Synced data always survives. Data written to a file since its last sync may survive in part: any combination of
//! whole writes, pages or single sectors. A write to a descriptor opened with `O_DSYNC` is durable without a sync, but
//! does not make other writes durable. A file that grew may have its old length, its new length (padded with zeros), or
//! any length in between. A rename is durable once the file's folder is synced.

use std::collections::BTreeMap;
use std::path::Path;

use ledger::store::FileName;

use super::recording::{Event, Place};
use crate::random::Random;

/// The unit of atomic disk writes.
const SECTOR: usize = 512;
/// The usual unit of kernel writeback.
const PAGE: usize = 4096;

/// The synced content of a file, and the writes that may or may not be on the disk.
#[derive(Clone, Debug, Default)]
struct Image {
    durable: Vec<u8>,
    pending: Vec<(usize, Vec<u8>)>,
}

impl Image {
    fn write_through(&mut self, offset: usize, bytes: &[u8]) {
        put(&mut self.durable, offset, bytes);
        // Also overwrite the overlapping parts of earlier unsynced writes, as the page cache would.
        for (start, older) in &mut self.pending {
            let from = offset.max(*start);
            let to = (offset + bytes.len()).min(*start + older.len());
            if from < to {
                older[from - *start..to - *start].copy_from_slice(&bytes[from - offset..to - offset]);
            }
        }
    }

    fn sync(&mut self) {
        for (offset, bytes) in std::mem::take(&mut self.pending) {
            put(&mut self.durable, offset, &bytes);
        }
    }
}

/// The files on a node's disk.
#[derive(Clone, Debug)]
pub struct Disk {
    files: BTreeMap<Place, Image>,
    /// The LMDB files that have been renamed to their final names. The value is true if the rename is durable.
    names: BTreeMap<FileName, bool>,
    /// The synced content of `vote-generation`.
    generation: Vec<u8>,
    /// The new content of `vote-generation`, if the file has been replaced by a rename that is not yet durable.
    renamed: Option<Vec<u8>>,
}

/// The files after a power loss.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// The LMDB files.
    pub files: BTreeMap<FileName, Vec<u8>>,
    /// The content of `vote-generation`.
    pub generation: Vec<u8>,
}

/// How much of the unsynced data survives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kept {
    Nothing,
    Everything,
    /// `Pieces(size, n)`: each piece of `size` bytes survives with probability `n / 8`.
    Pieces(usize, u64),
}

impl Kept {
    /// Chooses what survives a crash. `number` is the index of the trial at this crash point. Nothing survives in trial
    /// 0, everything in trial 1, and random pieces in later trials.
    pub fn choose(number: usize, random: &mut Random) -> Self {
        match number {
            0 => Self::Nothing,
            1 => Self::Everything,
            _ => Self::Pieces([usize::MAX, PAGE, SECTOR][random.index(3)], [1, 4, 7][random.index(3)]),
        }
    }
}

impl Disk {
    /// Reads the folder of a stopped node, and treats all of its content as durable.
    pub fn of(home: &Path) -> Self {
        let read =
            |path: &Path| std::fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let data = home.join("data");
        let names = FileName::all_in(&data).expect("listing the data folder");
        let image = |name: &FileName| Image { durable: read(&name.path_in(&data)), pending: Vec::new() };
        let files = names.iter().map(|name| (Place::File(*name), image(name))).collect();
        let names = names.into_iter().map(|name| (name, true)).collect();
        let generation = read(&home.join("keys/vote-generation"));
        Self { files, names, generation, renamed: None }
    }

    /// Applies one recorded event.
    pub fn apply(&mut self, event: &Event) {
        match event {
            Event::Write { place, offset, bytes, is_through } => {
                let image = self.files.entry(*place).or_default();
                match is_through {
                    true => image.write_through(*offset, bytes),
                    false => image.pending.push((*offset, bytes.clone())),
                }
            }
            Event::Sync(Place::Keys) => {
                if let Some(renamed) = self.renamed.take() {
                    self.generation = renamed;
                }
            }
            Event::Sync(Place::Data) => self.names.values_mut().for_each(|is_durable| *is_durable = true),
            Event::Sync(place) => self.files.entry(*place).or_default().sync(),
            Event::Renamed(Place::File(name)) => _ = self.names.insert(*name, false),
            Event::Renamed(place) => {
                let new = self.files.remove(place).unwrap_or_default();
                // A file that is renamed before it is synced may be empty after a power loss.
                self.renamed = Some(if new.pending.is_empty() { new.durable } else { Vec::new() });
            }
            Event::Committed(_) => {}
        }
    }

    /// The files that remain if power is lost during `event`, such as a write or sync that has not returned yet.
    pub fn after_loss_during(&self, event: &Event, kept: Kept, random: &mut Random) -> Found {
        let mut disk = self.clone();
        if let Event::Write { place, offset, bytes, .. } = event {
            disk.files.entry(*place).or_default().pending.push((*offset, bytes.clone()));
        }
        let mut is_renamed = || match kept {
            Kept::Nothing => false,
            Kept::Everything => true,
            Kept::Pieces(..) => random.once_in(2),
        };
        let generation = disk.renamed.filter(|_| is_renamed()).unwrap_or(disk.generation);
        disk.names.retain(|_, is_durable| *is_durable || is_renamed());
        let files =
            disk.names.into_keys().map(|name| (name, found(&disk.files[&Place::File(name)], kept, random)));
        Found { files: files.collect(), generation }
    }

    /// The files as they would be if all unsynced data survived.
    pub fn everything(&self) -> Found {
        self.after_loss_during(&Event::Committed(Vec::new()), Kept::Everything, &mut Random::new(0))
    }
}

fn found(image: &Image, kept: Kept, random: &mut Random) -> Vec<u8> {
    let mut bytes = image.durable.clone();
    for (offset, written) in &image.pending {
        let (piece, of_8) = match kept {
            Kept::Nothing => (usize::MAX, 0),
            Kept::Everything => (usize::MAX, 8),
            Kept::Pieces(piece, of_8) => (piece, of_8),
        };
        let mut start = 0;
        while start < written.len() {
            // Piece boundaries are at file offsets that are multiples of the piece size.
            let end = match piece {
                usize::MAX => written.len(),
                piece => (start + piece - (offset + start) % piece).min(written.len()),
            };
            if random.below(0..8) < of_8 {
                put(&mut bytes, offset + start, &written[start..end]);
            }
            start = end;
        }
    }
    let grown = image.pending.iter().map(|(offset, written)| offset + written.len()).max().unwrap_or(0);
    if matches!(kept, Kept::Pieces(..)) && grown > bytes.len() && random.once_in(2) {
        let sectors = (grown - bytes.len()) / SECTOR;
        let len = bytes.len() + SECTOR * random.index(sectors + 1);
        bytes.resize(len, 0);
    }
    bytes
}

fn put(file: &mut Vec<u8>, offset: usize, bytes: &[u8]) {
    let end = offset + bytes.len();
    if file.len() < end {
        file.resize(end, 0);
    }
    file[offset..end].copy_from_slice(bytes);
}

#[cfg(test)]
mod tests {
    use ledger::store::{FileKind, FileName};

    use super::{Disk, Kept};
    use crate::faults::recording::{Event, Place};
    use crate::random::Random;

    const BLOCK: FileName = FileName { kind: FileKind::Block, number: 1 };

    fn disk() -> Disk {
        let folder = tempfile::tempdir().unwrap();
        for name in crate::lmdb::FILES {
            std::fs::create_dir_all(folder.path().join("data")).unwrap();
            std::fs::write(folder.path().join("data").join(name), [0; 8]).unwrap();
        }
        std::fs::create_dir_all(folder.path().join("keys")).unwrap();
        std::fs::write(folder.path().join("keys/vote-generation"), "old").unwrap();
        Disk::of(folder.path())
    }

    fn write(offset: usize, bytes: &[u8], is_through: bool) -> Event {
        Event::Write { place: Place::File(BLOCK), offset, bytes: bytes.to_vec(), is_through }
    }

    fn block(disk: &Disk, kept: Kept, random: &mut Random) -> Vec<u8> {
        disk.after_loss_during(&Event::Committed(Vec::new()), kept, random).files[&BLOCK].clone()
    }

    #[test]
    fn synced_data_survives_and_unsynced_data_may_be_lost() {
        let mut disk = disk();
        let mut random = Random::new(1);
        disk.apply(&write(0, &[1; 8], false));
        disk.apply(&write(4, &[2; 8], true));
        assert_eq!(block(&disk, Kept::Nothing, &mut random), [0, 0, 0, 0, 2, 2, 2, 2, 2, 2, 2, 2]);
        // Where the two writes overlap, the older, unsynced write does not overwrite the durable one.
        assert_eq!(block(&disk, Kept::Everything, &mut random), [1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2]);
        disk.apply(&Event::Sync(Place::File(FileName::first(FileKind::Merkle))));
        assert_eq!(
            block(&disk, Kept::Nothing, &mut random)[0],
            0,
            "syncing another file must not sync the block file"
        );
        disk.apply(&Event::Sync(Place::File(BLOCK)));
        assert_eq!(block(&disk, Kept::Nothing, &mut random), [1, 1, 1, 1, 2, 2, 2, 2, 2, 2, 2, 2]);
    }

    #[test]
    fn writes_are_torn_between_sectors_and_a_file_may_grow_without_its_data() {
        let mut disk = disk();
        let mut random = Random::new(1);
        disk.apply(&write(256, &[1; 1_024], false));
        let found: Vec<Vec<u8>> = (0..200).map(|_| block(&disk, Kept::Pieces(512, 4), &mut random)).collect();
        let has = |bytes: &Vec<u8>, at: usize| bytes.get(at) == Some(&1);
        // The write spans three sectors, with the byte ranges 256..512, 512..1024 and 1024..1280.
        for kept in 0..8 {
            let wanted = |bytes: &&Vec<u8>| {
                (0..3).all(|sector| has(bytes, [256, 512, 1_024][sector]) == (kept & (1 << sector) != 0))
            };
            assert!(found.iter().any(|bytes| wanted(&bytes)), "sectors {kept:b}");
        }
        assert!(found.iter().any(|bytes| bytes.len() > 8 && bytes.iter().all(|byte| *byte == 0)));
        assert!(found.iter().all(|bytes| has(bytes, 256) == has(bytes, 511)));
    }

    #[test]
    fn the_vote_generation_is_either_the_old_one_or_the_new_one() {
        let mut disk = disk();
        let generation = |disk: &Disk, kept| {
            disk.after_loss_during(&Event::Committed(Vec::new()), kept, &mut Random::new(1)).generation
        };
        let place = Place::Generation;
        disk.apply(&Event::Write { place, offset: 0, bytes: b"new".to_vec(), is_through: false });
        let unsynced = disk.clone();
        disk.apply(&Event::Sync(Place::Generation));
        disk.apply(&Event::Renamed(place));
        assert_eq!(generation(&disk, Kept::Nothing), b"old");
        assert_eq!(generation(&disk, Kept::Everything), b"new");
        disk.apply(&Event::Sync(Place::Keys));
        assert_eq!(generation(&disk, Kept::Nothing), b"new");
        let mut disk = unsynced;
        disk.apply(&Event::Renamed(place));
        assert_eq!(generation(&disk, Kept::Everything), b"", "a file renamed before its sync must be empty");
    }
}
