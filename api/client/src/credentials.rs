//! Files that have a line `URL TOKEN` for each node with a login.

use std::fs::File;
use std::io::{self, ErrorKind, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::error::{Error, Result};
use crate::transport::pinned::Pins;
use crate::url::{base, check, parsed, without_password};

/// The name of the files that people edit.
const FILE_NAME: &str = "credentials";
const FILE_BYTES: u64 = 1 << 20;

/// The files in which a client looks for a node's token. The first file with a line for the node decides.
///
/// They are read for each request, so a token can be replaced while a program runs. A token goes only to the scheme,
/// host and port of its line, and only below the line's path. If several lines fit, the last with the longest path counts.
#[derive(Clone, Debug, Default)]
pub struct Credentials {
    files: Vec<CredentialsFile>,
    pub(crate) pins: Option<Arc<dyn Pins>>,
}

#[derive(Clone, Debug)]
struct CredentialsFile {
    path: PathBuf,
    is_required: bool,
    /// Whether a node has written it, with the addresses on which that node listens.
    is_own: bool,
}

/// What the files have for one node.
#[derive(Default)]
pub(crate) struct Search {
    pub(crate) found: Option<FoundToken>,
    /// The first line that was skipped, and why. It matters only if the node refuses the request.
    skipped: Option<String>,
}

/// It has no `Debug`, so that it cannot end up in a log.
pub(crate) struct FoundToken {
    pub(crate) token: String,
    /// The node's URL to which the token may be sent.
    pub(crate) url: String,
    /// Its file and line.
    pub(crate) place: String,
}

impl Credentials {
    /// The environment variable that replaces `~/.dgt/credentials`.
    pub const VARIABLE: &str = "DGT_CREDENTIALS";

    /// A file that must exist.
    pub fn file(path: impl Into<PathBuf>) -> Self {
        let file = CredentialsFile { path: path.into(), is_required: true, is_own: false };
        Self { files: vec![file], pins: None }
    }

    /// No tokens, but knowledge of some ports. A client uses https for them, and accepts only their certificates.
    #[doc(hidden)]
    pub fn pinning(pins: Arc<dyn Pins>) -> Self {
        Self { files: Vec::new(), pins: Some(pins) }
    }

    /// The file in `DGT_CREDENTIALS`, or else `~/.dgt/credentials` if it exists.
    pub fn of_user() -> Self {
        match (std::env::var_os(Self::VARIABLE).filter(|path| !path.is_empty()), std::env::home_dir()) {
            (Some(path), _) => Self::file(path),
            (None, Some(home)) => Self::default().or_file(home.join(".dgt").join(FILE_NAME)),
            (None, None) => Self::default(),
        }
    }

    /// Adds a file that counts only if it exists, and if this user may read it.
    #[must_use]
    pub fn or_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.files.push(CredentialsFile { path: path.into(), is_required: false, is_own: false });
        self
    }

    /// Like [`Self::or_file`], for the file with a node's own token. A request for `localhost` that carries this token
    /// is sent to the address in the file, because another user may listen on the other loopback address.
    #[doc(hidden)]
    #[must_use]
    pub fn or_own_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.files.push(CredentialsFile { path: path.into(), is_required: false, is_own: true });
        self
    }

    /// Adds the files of `others`.
    #[must_use]
    pub fn or(mut self, others: Self) -> Self {
        self.files.extend(others.files);
        self.pins = self.pins.or(others.pins);
        self
    }

    /// Whether a request to this URL would carry a token from these files.
    #[doc(hidden)]
    pub fn has_token_for(&self, url: &str) -> bool {
        self.search(url).is_ok_and(|search| search.found.is_some())
    }

    pub(crate) fn search(&self, url: &str) -> Result<Search> {
        let mut search = Search::default();
        for file in &self.files {
            let urls = if file.is_own { literal_urls(url) } else { vec![url.to_owned()] };
            for url in &urls {
                search.found = file.token_for(url, &mut search.skipped)?;
                if search.found.is_some() {
                    return Ok(search);
                }
            }
        }
        Ok(search)
    }

    /// What helps if the node at `url` has refused a request.
    pub(crate) fn advice(&self, url: &str, Search { found, skipped }: Search) -> Option<String> {
        let advice = found
            .map(|found| format!("the token came from {}", found.place))
            .or_else(|| self.how_to_add(url))?;
        Some(advice + &skipped.map(|skipped| format!("; skipped {skipped}")).unwrap_or_default())
    }

    fn how_to_add(&self, url: &str) -> Option<String> {
        let first =
            self.files.iter().find(|file| file.is_required || file.path.ends_with(FILE_NAME))?.path.display();
        Some(match self.files.iter().find(|file| is_forbidden(&file.path)) {
            Some(file) => {
                format!(
                    "add the line `{url} TOKEN` to {first}. Note that the credentials file {} is not readable",
                    file.path.display()
                )
            }
            None => format!("add the line `{url} TOKEN` to {first}"),
        })
    }
}

/// The URL with each loopback address that its host stands for, or else the URL itself.
fn literal_urls(url: &str) -> Vec<String> {
    let Some(parts) = parsed(url) else { return Vec::new() };
    let host = parts.host().unwrap_or_default();
    let addresses: &[&str] = match host.to_ascii_lowercase().as_str() {
        "localhost" => &["127.0.0.1", "[::1]"],
        "0.0.0.0" => &["127.0.0.1"],
        "[::]" => &["[::1]"],
        _ => return vec![url.to_owned()],
    };
    addresses.iter().map(|address| without_password(url).replacen(host, address, 1)).collect()
}

fn is_forbidden(path: &Path) -> bool {
    path.is_file() && File::open(path).is_err()
}

impl CredentialsFile {
    fn token_for(&self, url: &str, skipped: &mut Option<String>) -> Result<Option<FoundToken>> {
        let Some(node) = Scope::of(url) else { return Ok(None) };
        let file = self.path.display();
        let text = match read(&self.path) {
            Ok(text) => text,
            Err(error) => match error.kind() {
                ErrorKind::NotFound | ErrorKind::NotADirectory | ErrorKind::PermissionDenied
                    if !self.is_required =>
                {
                    return Ok(None);
                }
                _ => return Err(Error::Credentials(format!("reading {file}: {error}"))),
            },
        };
        let mut fitting = Vec::new();
        for (number, line) in (1..).zip(text.lines().flat_map(|line| line.split('\r'))) {
            let place = || format!("{file}, line {number}");
            let entry = entry_in(line).unwrap_or_else(|problem| {
                skipped.get_or_insert_with(|| format!("{}: {problem}", place()));
                None
            });
            if let Some((scope, token)) = entry.filter(|(scope, _)| scope.contains(&node)) {
                let found = FoundToken { token: token.to_owned(), url: url.to_owned(), place: place() };
                fitting.push((scope.path.len(), found));
            }
        }
        Ok(fitting.into_iter().max_by_key(|(length, _)| *length).map(|(_, found)| found))
    }
}

fn read(path: &Path) -> io::Result<String> {
    // A pipe would be empty at the second request, or never open.
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    let mut bytes = Vec::new();
    File::open(path)?.take(FILE_BYTES + 1).read_to_end(&mut bytes)?;
    match bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&bytes) {
        _ if bytes.len() as u64 > FILE_BYTES => Err(io::Error::other("it is larger than 1 MiB")),
        // PowerShell's `>` writes UTF-16.
        text if text.contains(&0) => crate::text::decode_text(text.to_vec()),
        // Only comments have other characters than ASCII.
        text => Ok(String::from_utf8_lossy(text).into_owned()),
    }
}

/// A problem never quotes the line, because any part of it may be a token.
fn entry_in(line: &str) -> Result<Option<(Scope, &str)>, &'static str> {
    let mut words = line.split_whitespace().take_while(|word| !word.starts_with('#'));
    match (words.next(), words.next(), words.next()) {
        (None, ..) => Ok(None),
        (Some(url), Some(token), None) if url.contains("://") && !url.contains('@') => {
            let scope = check(&base(url)).map(|()| Scope::of(&base(url)))?.ok_or("the URL is invalid")?;
            let is_token =
                token.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte));
            is_token
                .then_some(Some((scope, token)))
                .ok_or("the token contains quotes or other invalid characters")
        }
        _ => Err("expected a URL with its scheme, a space, and a token"),
    }
}

/// Where a token may go.
struct Scope {
    /// Scheme, host and port.
    origin: (String, String, u16),
    /// Ends with a slash.
    path: String,
}

impl Scope {
    fn of(url: &str) -> Option<Self> {
        let url = parsed(url)?;
        let scheme = url.scheme_str()?.to_ascii_lowercase();
        let port = url.port_u16().unwrap_or(if scheme == "https" { 443 } else { 80 });
        let path = format!("{}/", url.path().trim_end_matches('/'));
        Some(Self { origin: (scheme, url.host()?.to_ascii_lowercase(), port), path })
    }

    fn contains(&self, other: &Self) -> bool {
        self.origin == other.origin && other.path.starts_with(&self.path)
    }
}
