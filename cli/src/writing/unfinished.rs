//! Gives a person's payment or call an id, and keeps that id in `~/.dgt/unfinished` until the outcome is known.
//!
//! A note is named after a hash of the request, and its first line is the id. A note of 0.6.0 has further lines with the
//! ids of batches, and marks an id that the user has chosen.

use std::fs::{DirBuilder, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context as _, Result};
use data_encoding::HEXLOWER;
use ledger_types::BatchId;
use ledger_types::hash::sha256;
use txfamilies::dec::Label;

use crate::ask::{choose, has_person, tell};
use crate::outcome::{self, Outcome, RefusalCode, Report, WithReport as _, interruption};
use crate::output::shell_word;
use dgt::home::keys::client_folder;

/// For this long, a note stops the same request under another id. It is less than a day, which daily jobs have between
/// their runs.
const BLOCKING: Duration = Duration::from_secs(12 * 3_600);
/// The start of an id that dgt has made.
const MADE: &str = "auto-";
/// In a note of 0.6.0, this precedes an id that the user has chosen, in hex.
const GIVEN: &str = "given-";

/// What needs an id.
#[derive(Clone, Copy)]
pub(crate) struct Kind {
    noun: &'static str,
    flag: &'static str,
    /// The field of the outcome that has the id.
    field: &'static str,
    /// The refusal of a script that gives no id.
    missing: &'static str,
}

pub(crate) const PAYMENT: Kind = Kind {
    noun: "payment",
    flag: "--tid",
    field: "transfer_id",
    missing: "a payment needs a transfer id, so that a retry cannot pay twice. Add --tid with an id from your own \
              records, such as the invoice's number",
};

pub(crate) const CALL: Kind = Kind {
    noun: "call",
    flag: "--idempotency-key",
    field: "idempotency_key",
    missing: "a call needs an idempotency key, so that a retry cannot execute it twice. Add --idempotency-key with a \
              key from your own records, or --no-key if a second execution does no harm",
};

impl Kind {
    pub(crate) fn missing_id(self) -> anyhow::Error {
        outcome::refusal(RefusalCode::Usage, format_args!("nothing was sent: {}", self.missing))
    }

    /// Refuses a script that has given no id.
    pub(crate) fn require_id_or_person(self, given: Option<&str>) -> Result<()> {
        if given.is_none() && !has_person() { Err(self.missing_id()) } else { Ok(()) }
    }
}

/// The id of one run, and the note that keeps it.
pub(crate) struct RunId {
    /// A transfer id or an idempotency key.
    pub(crate) id: String,
    kind: Kind,
    /// `None` if no note has this id.
    note: Option<PathBuf>,
    /// Whether an earlier run has used this id without learning its outcome.
    is_retry: bool,
}

/// What an unfinished run has left.
struct Note {
    path: PathBuf,
    /// `None` if 0.6.0 has sent the request without an id.
    id: Option<Label>,
    batches: Vec<String>,
    age: Duration,
}

impl RunId {
    /// `request` names the network, the signer and all that is to be done.
    pub(crate) fn choose(kind: Kind, request: &str, given: Option<&str>) -> Result<Self> {
        kind.require_id_or_person(given)?;
        let path = note_path(request);
        let note = match &path {
            Ok(path) => Note::read(path.clone())?,
            Err(_) => None,
        };
        if let Some(note) = note {
            if let Some(id) = note.id.clone()
                && note.is_retried_by(kind, &id, given)?
            {
                let id = id.as_str().to_owned();
                return Ok(Self { id, kind, note: Some(note.path), is_retry: true }.announced());
            }
            // A person without an id has just confirmed that this is no retry.
            if note.age < BLOCKING && (given.is_some() || note.id.is_none()) {
                return Err(note.refusal(kind));
            }
            if let (Some(id), None) = (&note.id, given) {
                let (Kind { noun, flag, .. }, id) = (kind, shell_word(id.as_str()));
                tell(format_args!(
                    "note: to finish the earlier {noun}, run the same command with {flag} {id}"
                ));
            }
        }
        if let Some(id) = given {
            return Ok(Self { id: id.to_owned(), kind, note: None, is_retry: false });
        }
        let id = format!("{MADE}{}", &dgt_client::new_nonce()?[..16]);
        match path.and_then(|path| store(path, &id)) {
            Ok(path) => Ok(Self { id, kind, note: Some(path), is_retry: false }.announced()),
            Err(error) => Err(Report::default()
                .and(format!("dgt cannot make the id for you, because it cannot store one: {error:#}"))
                .failing(kind.missing_id())),
        }
    }

    /// Removes the note, unless the result leaves open whether the id has taken effect.
    pub(crate) fn finish(self, result: Result<Report>) -> Result<Report> {
        let Some(path) = &self.note else { return result };
        let is_open = match &result {
            Ok(report) => report.outcome().is_none() && outcome::has_open_batch(),
            // An id that is free now proves nothing about the batch of the earlier run, which may still arrive.
            Err(_) if self.is_retry => true,
            Err(error) => {
                let report = Report::of_error(error);
                report.outcome() == Some(Outcome::Unknown)
                    || outcome::has_open_batch()
                    || (!report.is_id_checked() && outcome::may_have_effect())
            }
        };
        if is_open {
            return result.with_report(self.advice());
        }
        // Another run of the same command may have replaced the note. If it stays, the next run only prompts.
        if let Ok(Some(Note { id: Some(noted), .. })) = Note::read(path.clone())
            && noted.as_str() == self.id
        {
            let _ = std::fs::remove_file(path);
        }
        result.with_report(Report::default().with(self.kind.field, self.id.as_str()))
    }

    fn announced(self) -> Self {
        interruption::set_progress(self.advice());
        self
    }

    fn advice(&self) -> Report {
        let (Kind { flag, field, .. }, id) = (self.kind, self.id.as_str());
        Report::default()
            .with(field, id)
            .and(format!("to retry safely, run the same command with {flag} {}", shell_word(id)))
    }
}

impl Note {
    /// `None` if there is no note. One that cannot be read belongs to another user's folder, or has no run behind it.
    fn read(path: PathBuf) -> Result<Option<Self>> {
        let text = match std::fs::read(&path) {
            Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            Err(error) if is_absent(&error) => return Ok(None),
            Err(error) => return Err(error).with_context(|| format!("reading {}", path.display())),
        };
        let Some(first) = text.lines().next() else { return Ok(None) };
        let id = match first.strip_prefix(GIVEN) {
            Some(hex) => HEXLOWER.decode(hex.as_bytes()).ok().and_then(|id| String::from_utf8(id).ok()),
            None => first.starts_with(MADE).then(|| first.to_owned()),
        };
        let batches =
            text.lines().filter(|line| line.parse::<BatchId>().is_ok()).map(str::to_owned).collect();
        let age = std::fs::metadata(&path)?.modified()?.elapsed().unwrap_or_default();
        Ok(Some(Self { path, id: id.and_then(|id| id.parse().ok()), batches, age }))
    }

    fn is_retried_by(&self, kind: Kind, id: &Label, given: Option<&str>) -> Result<bool> {
        if let Some(given) = given {
            return Ok(given == id.as_str());
        }
        let (noun, age) = (kind.noun, crate::duration::format(Duration::from_secs(self.age.as_secs())));
        choose(&format!(
            "The same {noun} was begun {age} ago with the id {id}, and its outcome is unknown.\n\
             Is this a retry of that {noun}? With n, dgt makes a second one."
        ))
    }

    fn refusal(&self, Kind { noun, flag, .. }: Kind) -> anyhow::Error {
        let next_step = match &self.id {
            Some(id) => {
                format!("had the id {id}. To finish that run, use {flag} {}", shell_word(id.as_str()))
            }
            None => format!("had no id. Check it with `dgt batch status {}`", self.batches.join(",")),
        };
        outcome::refusal(
            RefusalCode::NotComparable,
            format_args!(
                "nothing was sent: an unfinished run of the same {noun} may have taken effect, and {next_step}. For a \
                 second {noun}, remove {}",
                self.path.display()
            ),
        )
    }
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::PermissionDenied)
}

/// Whether any run is unfinished. If not, a command need not work out the name of its note.
pub(crate) fn has_notes() -> bool {
    let Ok(folder) = folder() else { return false };
    std::fs::read_dir(folder).is_ok_and(|mut notes| notes.next().is_some())
}

fn folder() -> Result<PathBuf> {
    Ok(client_folder()?.with_file_name("unfinished"))
}

fn note_path(request: &str) -> Result<PathBuf> {
    Ok(folder()?.join(sha256(&[request.as_bytes()]).to_string()))
}

/// The note must outlive a power cut, as the batch does.
fn store(path: PathBuf, id: &str) -> Result<PathBuf> {
    let folder = path.parent().context("the note has no folder")?;
    let write = || {
        DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
        let mut file = File::options().write(true).create(true).truncate(true).mode(0o600).open(&path)?;
        writeln!(file, "{id}")?;
        file.sync_all()?;
        File::open(folder)?.sync_all()
    };
    write().with_context(|| format!("writing to {}", folder.display()))?;
    Ok(path)
}
