//! Reads the recordings made by `shim.c`. A recording lists all writes and syncs of a node's files, in order.

use std::path::Path;

use ledger::store::{FileKind, FileName};
use serde_json::Value;

/// The file or folder that a recorded event affects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    /// An LMDB file, under its final or its temporary name.
    File(FileName),
    /// The new `vote-generation` file, under its temporary name.
    Generation,
    /// The `keys` folder.
    Keys,
    /// The `data` folder.
    Data,
}

impl Place {
    /// `index` is an index into the `NAMES` array in `shim.c`.
    fn of(index: usize, number: u16) -> Self {
        match FileKind::ALL.get(index) {
            Some(&kind) => Self::File(FileName { kind, number }),
            None => [Self::Generation, Self::Keys, Self::Data][index - FileKind::ALL.len()],
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event {
    Write {
        place: Place,
        offset: usize,
        bytes: Vec<u8>,
        /// Whether the bytes were durable when the call returned.
        is_through: bool,
    },
    /// A file's data, or a folder's entries, became durable.
    Sync(Place),
    /// A new file was renamed to its final name.
    Renamed(Place),
    /// A client was told that these batches are committed.
    Committed(Vec<String>),
}

impl Event {
    /// Whether the event makes data durable.
    pub fn is_sync(&self) -> bool {
        matches!(self, Self::Sync(_) | Self::Write { is_through: true, .. })
    }
}

const HEAD_LEN: usize = 16;

/// Reads a recording.
///
/// # Panics
/// If the file is not a valid recording.
pub fn read(path: &Path) -> Vec<Event> {
    let log = std::fs::read(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let mut events = Vec::new();
    let mut rest = &log[..];
    while let Some((head, behind)) = rest.split_first_chunk::<HEAD_LEN>() {
        let [kind, place, number_0, number_1, len @ .., _, _, _, _, _, _, _, _] = *head;
        let offset = u64::from_ne_bytes(*head.last_chunk().expect("invariant: a record header has 16 bytes"));
        let len = u32::from_ne_bytes(len) as usize;
        let (bytes, behind) = behind.split_at_checked(len).expect("the record should be complete");
        let place = || Place::of(place.into(), u16::from_ne_bytes([number_0, number_1]));
        events.push(match kind {
            1 | 2 => Event::Write {
                place: place(),
                offset: usize::try_from(offset).expect("the offset should fit in usize"),
                bytes: bytes.to_vec(),
                is_through: kind == 2,
            },
            3 => Event::Sync(place()),
            4 => Event::Renamed(place()),
            5 => Event::Committed(committed(bytes)),
            _ => panic!("unknown record kind {kind}"),
        });
        rest = behind;
    }
    assert!(rest.is_empty(), "the last record should be complete");
    events
}

/// The batches that an HTTP response reports as committed.
fn committed(answer: &[u8]) -> Vec<String> {
    let body = answer.iter().position(|byte| *byte == b'{').expect("the body should be JSON");
    let mut documents = serde_json::Deserializer::from_slice(&answer[body..]).into_iter::<Value>();
    let answer = documents
        .next()
        .expect("the body should be JSON")
        .expect("the record should contain the whole response");
    let statuses = answer["data"].as_array().expect("data should be a list of statuses").iter();
    let committed = statuses.filter(|status| status["status"] == "COMMITTED");
    committed.map(|status| status["id"].as_str().expect("an id").to_owned()).collect()
}
