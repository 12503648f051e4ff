//! The file in `~/.dgt/unfinished` in which one run of a command leaves word for the next.

use std::fs::{File, TryLockError};
use std::io::Read as _;
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::PathBuf;
use std::time::Duration;

use data_encoding::HEXLOWER;
use ledger_types::BatchId;
use ledger_types::hash::sha256;

use dgt::home::keys::client_folder;

/// After this time, the same command is a new payment. It is less than a day, which daily jobs have between their runs.
const REMEMBERED: Duration = Duration::from_secs(12 * 3_600);
const NOTE_BYTES: u64 = 16 << 10;
/// In a note, this precedes a token that the user has given, in hex.
const GIVEN: &str = "given-";
const OPEN_UNTIL: &str = "open-until-";
const EXPIRES: &str = "expires-";

#[derive(Clone)]
pub(crate) enum Token {
    Made(String),
    /// The user chose it, for this run or an unfinished one.
    Given(String),
}

impl Token {
    pub(crate) fn text(&self) -> &str {
        let (Self::Made(text) | Self::Given(text)) = self;
        text
    }

    fn to_line(&self) -> String {
        match self {
            Self::Made(text) => text.clone(),
            Self::Given(text) => format!("{GIVEN}{}", HEXLOWER.encode(text.as_bytes())),
        }
    }

    fn from_line(line: &str) -> Option<Self> {
        match line.strip_prefix(GIVEN) {
            Some(hex) => String::from_utf8(HEXLOWER.decode(hex.as_bytes()).ok()?).ok().map(Self::Given),
            None => line
                .bytes()
                .all(|it| it.is_ascii_alphanumeric() || it == b'-')
                .then(|| Self::Made(line.to_owned())),
        }
    }
}

/// What a note says.
pub(super) struct Unfinished {
    pub(super) token: Token,
    pub(super) batches: Vec<String>,
    /// Until this time, a rejection does not end the attempt.
    pub(super) open_until_ms: Option<u64>,
    /// The time after which none of the batches can commit, if that is known.
    pub(super) expires_ms: Option<u64>,
}

impl Unfinished {
    pub(super) fn nothing(token: Token) -> Self {
        Self { token, batches: Vec::new(), open_until_ms: None, expires_ms: Some(0) }
    }
}

/// The file of one intent, locked as long as its command runs.
pub(super) struct Note {
    file: File,
    pub(super) path: PathBuf,
}

impl Note {
    pub(super) fn open(intent: &str) -> Result<Self, TryLockError> {
        let open = || {
            let folder = client_folder().map_err(std::io::Error::other)?.with_file_name("unfinished");
            std::fs::create_dir_all(&folder)?;
            let path = folder.join(sha256(&[intent.as_bytes()]).to_string());
            let file = File::options()
                .read(true)
                .write(true)
                .create(true)
                .truncate(false)
                .mode(0o600)
                .open(&path)?;
            Ok((file, path))
        };
        let (file, path) = open().map_err(TryLockError::Error)?;
        file.try_lock()?;
        Ok(Self { file, path })
    }

    /// The note of one of several payments that differ only in the token that the user has given.
    pub(super) fn of_token(intent: &str, given: &str) -> Result<Self, TryLockError> {
        Self::open(&format!("{intent}\n{given}"))
    }

    pub(super) fn age(&self) -> Duration {
        let modified = self.file.metadata().and_then(|metadata| metadata.modified());
        modified.ok().and_then(|time| time.elapsed().ok()).unwrap_or_default()
    }

    pub(super) fn read(&self) -> Option<Unfinished> {
        let mut text = String::new();
        File::open(&self.path).ok()?.take(NOTE_BYTES).read_to_string(&mut text).ok()?;
        let mut lines = text.lines().map(str::to_owned);
        let token = Token::from_line(&lines.next()?)?;
        let batches = Vec::from_iter(lines.filter(|id| id.parse::<BatchId>().is_ok()));
        let time_after = |prefix: &str| text.lines().find_map(|line| line.strip_prefix(prefix)?.parse().ok());
        (!batches.is_empty() && self.age() < REMEMBERED).then(|| Unfinished {
            token,
            batches,
            open_until_ms: time_after(OPEN_UNTIL),
            expires_ms: time_after(EXPIRES),
        })
    }

    pub(super) fn save(&self, unfinished: Unfinished) -> std::io::Result<()> {
        if unfinished.batches.is_empty() {
            return self.clear();
        }
        let mut lines = vec![unfinished.token.to_line()];
        lines.extend(unfinished.open_until_ms.map(|time_ms| format!("{OPEN_UNTIL}{time_ms}")));
        lines.extend(unfinished.expires_ms.map(|time_ms| format!("{EXPIRES}{time_ms}")));
        lines.extend(unfinished.batches);
        self.write(&lines.join("\n"))
    }

    pub(super) fn clear(&self) -> std::io::Result<()> {
        self.write("")
    }

    /// The note must outlive a power cut, as the batch does.
    fn write(&self, text: &str) -> std::io::Result<()> {
        self.file.write_all_at(text.as_bytes(), 0)?;
        self.file.set_len(text.len() as u64)?;
        self.file.sync_all()?;
        self.path.parent().map_or(Ok(()), |folder| File::open(folder)?.sync_all())
    }
}

impl Drop for Note {
    fn drop(&mut self) {
        if self.file.metadata().is_ok_and(|metadata| metadata.len() == 0) {
            let _ = std::fs::remove_file(&self.path);
        }
    }
}
