//! Reads and edits `gateway.toml`. Commands change only the lines of one caller, so the operator's comments stay.

use std::fs::File;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use api::SafeName;
use dgt::text_file::{read_text, write_with_exact_mode};
use dgt::token_file::TOKEN_PREFIX;
use ledger_types::NetworkId;
use strsim::levenshtein;
use toml::Value;

use super::{CallerSettings, Settings};

const FILE_NAME: &str = "gateway.toml";
/// It has room for thousands of callers.
const LARGEST_BYTES: u64 = 4 << 20;
/// The hex digits of a token.
const TOKEN_DIGITS: usize = 64;
/// The keys that must stand above the first table.
const TOP_LEVEL: [&str; 11] = [
    "nodes",
    "network_id",
    "network",
    "accept_unvoted",
    "listen",
    "tls_certificate",
    "tls_key",
    "plain_http",
    "allow_several_owners",
    "timeout_seconds",
    "log",
];

/// The settings file in a gateway's folder, which need not exist yet.
#[derive(Clone)]
pub struct SettingsFile {
    folder: PathBuf,
}

impl SettingsFile {
    pub fn in_folder(folder: &Path) -> Self {
        Self { folder: folder.to_owned() }
    }

    pub fn folder(&self) -> &Path {
        &self.folder
    }

    pub fn path(&self) -> PathBuf {
        self.folder.join(FILE_NAME)
    }

    /// A dangling link counts, since its target may not be mounted yet.
    pub fn exists(&self) -> bool {
        self.path().symlink_metadata().is_ok()
    }

    pub fn read(&self) -> Result<Settings> {
        self.parse(&self.text()?)
    }

    pub(crate) fn text(&self) -> Result<String> {
        let path = self.path();
        let text = File::open(&path).and_then(|file| read_text(file, LARGEST_BYTES));
        text.with_context(|| {
            let advice = if self.exists() { "" } else { " (`dgt gateway init` creates a gateway's folder)" };
            format!("reading {}{advice}", path.display())
        })
    }

    /// Errors never quote a line, because it may contain a secret that was pasted by mistake.
    pub(crate) fn parse(&self, text: &str) -> Result<Settings> {
        let at = |offset: usize| {
            let line = 1 + text.bytes().take(offset).filter(|byte| *byte == b'\n').count();
            format!("{}, line {line}", self.path().display())
        };
        if let Some(offset) = token_in(text) {
            bail!("{}: a token is not allowed here; the file stores only hashes of tokens", at(offset));
        }
        let settings: Settings = toml::from_str(text).map_err(|error| {
            anyhow!("{}: {}", at(error.span().map_or(0, |span| span.start)), with_suggestion(error.message()))
        })?;
        settings.check().with_context(|| self.path().display().to_string())?;
        Ok(settings)
    }

    /// Keeps other commands from changing the folder until the result is dropped. The file itself cannot be locked,
    /// because writing replaces it.
    pub fn lock(&self) -> Result<File> {
        let lock = File::open(&self.folder).and_then(|folder| folder.lock().map(|()| folder));
        lock.with_context(|| format!("locking {}", self.folder.display()))
    }

    /// Writes the settings of a gateway without callers.
    pub fn create(
        &self,
        nodes: &[String],
        network: NetworkId,
        listen: SocketAddr,
        accept_unvoted: Option<NetworkId>,
    ) -> Result<()> {
        let unvoted = accept_unvoted.map(|id| format!("accept_unvoted = \"{id}\"\n")).unwrap_or_default();
        let nodes = Value::from(nodes.to_vec());
        self.write(&format!(
            "# The settings of `dgt gateway`. Paths are relative to this folder.\n\
             # A change to the callers takes effect at once. The other settings need a restart.\n\n\
             nodes = {nodes}\nnetwork_id = \"{network}\"\n{unvoted}listen = \"{listen}\"\n"
        ))
    }

    pub fn add(&self, caller: &CallerSettings) -> Result<()> {
        let text = self.text()?;
        let mut callers = self.parse(&text)?.callers;
        callers.push(caller.clone());
        self.replace(&format!("{}\n\n{}", text.trim_end(), caller.to_toml()), &callers)
    }

    pub fn remove(&self, name: &SafeName) -> Result<CallerSettings> {
        let text = self.text()?;
        let mut callers = self.parse(&text)?.callers;
        let index = callers.iter().position(|caller| caller.has_name(name));
        let index = index.with_context(|| format!("there is no caller {name}"))?;
        let removed = callers.remove(index);
        self.replace(&without_caller(&text, index), &callers).map(|()| removed)
    }

    /// TOML has other ways to write a list of tables, which an edit of lines would damage.
    fn replace(&self, text: &str, expected: &[CallerSettings]) -> Result<()> {
        ensure!(
            self.parse(text).is_ok_and(|settings| settings.callers == expected),
            "{} was not changed, because dgt can only edit callers that are written as [[caller]] tables",
            self.path().display()
        );
        self.write(text)
    }

    fn write(&self, text: &str) -> Result<()> {
        let path = self.path();
        // The file contains no secret, and the gateway must be able to read it even if root wrote it with a strict umask.
        let mode = path.metadata().map_or(0o644, |old| old.permissions().mode() & 0o777);
        write_with_exact_mode(&path, text, mode)
    }
}

/// The offset of the first token in the text.
fn token_in(text: &str) -> Option<usize> {
    text.match_indices(TOKEN_PREFIX).map(|(offset, _)| offset).find(|offset| {
        let digits = text.as_bytes()[offset + TOKEN_PREFIX.len()..].get(..TOKEN_DIGITS);
        digits.is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
    })
}

/// Shortens serde's "unknown field `a`, expected one of `b`, `c`" to the key that was probably meant.
fn with_suggestion(message: &str) -> String {
    let mut quoted = message.split('`').skip(1).step_by(2);
    let Some(unknown) = quoted.next().filter(|_| message.starts_with("unknown field")) else {
        return message.to_owned();
    };
    if TOP_LEVEL.contains(&unknown) {
        return format!("the key `{unknown}` must stand above the first table, such as [[caller]]");
    }
    let distance = |known: &&str| levenshtein(&unknown.to_ascii_lowercase(), known);
    match quoted.min_by_key(distance).filter(|known| distance(known) <= 3) {
        Some(nearest) => format!("unknown key `{unknown}`; did you mean `{nearest}`?"),
        None => message.replacen("field", "key", 1),
    }
}

/// Removes the lines of the caller with this index. Comments after its last value belong to what follows, and stay.
fn without_caller(text: &str, index: usize) -> String {
    let mut lines = Vec::from_iter(text.split_inclusive('\n'));
    let compact = Vec::from_iter(lines.iter().map(|line| line.replace(char::is_whitespace, "")));
    let mut headers = (0..lines.len()).filter(|at| compact[*at].starts_with("[[caller]]"));
    if let Some(start) = headers.nth(index) {
        let is_inside = |at: &usize| !compact[*at].starts_with('[') || compact[*at].starts_with("[caller.");
        let has_value = |at: &usize| !compact[*at].is_empty() && !compact[*at].starts_with('#');
        let last = (start + 1..lines.len()).take_while(is_inside).filter(has_value).last().unwrap_or(start);
        let first = if start > 0 && compact[start - 1].is_empty() { start - 1 } else { start };
        lines.drain(first..=last);
    }
    lines.concat()
}

#[cfg(test)]
mod tests {
    use super::{with_suggestion, without_caller};

    #[test]
    fn removing_a_caller_keeps_the_other_lines() {
        let first = "\n[[caller]]\nname = 'a'\norders = [\n  'send',\n]\n[caller.containers]\nt = 'x'\n";
        let second = "[[ caller ]] # payroll\r\nname = 'b'\r\n";
        let text = format!("nodes = []\n{first}\n# About b\n{second}[log]\nlevel = 'warn'\n");
        assert_eq!(without_caller(&text, 0), text.replace(first, ""));
        assert_eq!(without_caller(&text, 1), text.replace(second, ""));
        assert_eq!(without_caller(&text, 2), text);
    }

    #[test]
    fn an_unknown_key_gets_the_nearest_known_one() {
        let explained =
            |key: &str| with_suggestion(&format!("unknown field `{key}`, expected `orders` or `name`"));
        assert_eq!(explained("Order"), "unknown key `Order`; did you mean `orders`?");
        assert_eq!(explained("everything"), "unknown key `everything`, expected `orders` or `name`");
        assert!(explained("plain_http").contains("above the first table"));
    }
}
