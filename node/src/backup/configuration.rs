//! A node's configuration: all files in `etc`, and `keys/credentials`. With its keys and its ledger, that is all that a
//! node's folder needs.
//!
//! Backup sets carry it sealed with the net key. So a set gives no secret to whoever stores it, nobody can add a token
//! to it, and a node that restores another node's set does not let that node's clients in.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use bytes::Bytes;
use ledger::durable::TempFile;
use ledger_types::codec::{Decoder, Encoder};
use ledger_types::{PrivateKey, PublicKey};

use super::seal;
pub use super::seal::OtherNode;
use crate::home::last_settings::{DamagedRecord, LastSettings};
use crate::home::{Home, node_keys};
use crate::reason::reason;
use crate::text_file::{read_text_file, write_whole};

const ETC: &str = "etc";
const CREDENTIALS: &str = "keys/credentials";
const NETWORK: &str = "etc/network.toml";
const SETTINGS: &str = "etc/dgt.toml";
const LAST_SETTINGS: &str = "etc/last-settings.toml";
/// The limit for all files together.
pub const MAX_BYTES: u64 = 16 << 20;
/// The limit for files and folders. It also ends a loop of symbolic links.
const MAX_ENTRIES: usize = 1_000;

#[derive(Default)]
pub struct Configuration {
    /// By their paths in the node's folder.
    files: BTreeMap<PathBuf, SavedFile>,
    /// The files that could not be read, each with the cause.
    pub omitted: Vec<String>,
}

struct SavedFile {
    mode: u32,
    content: Bytes,
}

/// The configuration as a new backup set takes it.
#[derive(Default)]
pub struct Sealed {
    pub bytes: Option<Vec<u8>>,
    pub omitted: Vec<String>,
}

/// What a restore did with one file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Placed {
    Restored,
    /// The folder has another version, which is probably the newer one.
    Kept,
}

impl Sealed {
    /// Never fails, because a set is worth having even without it.
    pub fn of(home: &Home) -> Self {
        let mut configuration = Configuration::in_folder(home.path());
        // A set restores nothing into `keys` but the credentials, so it has these in `etc`.
        let [own, restored] = home.accepted_keys_files();
        match (read_text_file(&own), restored.strip_prefix(home.path())) {
            (Ok(keys), Ok(name)) => {
                let keys = keys.split_whitespace().filter(|key| key.parse::<PublicKey>().is_ok());
                let content = String::from_iter(keys.flat_map(|key| [key, "\n"])).into();
                configuration.files.insert(name.to_owned(), SavedFile { mode: 0o644, content });
            }
            (Err(error), _) if own.exists() => {
                configuration.omitted.push(format!("the accepted admin keys: {}", reason(&error)));
            }
            _ => {}
        }
        match LastSettings::read(home) {
            Ok(Some(last)) => {
                let file = SavedFile { mode: 0o644, content: last.to_toml().into() };
                configuration.files.insert(LAST_SETTINGS.into(), file);
            }
            Ok(None) => {}
            Err(error) => configuration.omitted.push(format!("the node's last settings: {}", reason(&error))),
        }
        match net_key(home).and_then(|key| seal::seal(&key, configuration.encode())) {
            Ok(bytes) => Self { bytes: Some(bytes), omitted: configuration.omitted },
            Err(_) if configuration.is_bare() => Self::default(),
            Err(error) => {
                Self { bytes: None, omitted: vec![format!("the node's configuration: {}", reason(&error))] }
            }
        }
    }
}

impl Configuration {
    /// Reads a node's folder, or one that has a copy of its `etc`.
    pub fn in_folder(folder: &Path) -> Self {
        let mut configuration = Self::default();
        let mut pending = vec![PathBuf::from(ETC), PathBuf::from(CREDENTIALS)];
        pending.retain(|name| {
            !folder.join(name).symlink_metadata().is_err_and(|it| it.kind() == ErrorKind::NotFound)
        });
        for count in 0.. {
            let Some(name) = pending.pop() else { break };
            if count == MAX_ENTRIES {
                configuration.omitted.push(format!(
                    "some files in {ETC}, because the folder contains more than {MAX_ENTRIES} entries"
                ));
                break;
            }
            if let Err(error) = configuration.add(folder, &name, &mut pending) {
                configuration.omitted.push(format!("{}: {error}", name.display()));
            }
        }
        configuration
    }

    fn add(&mut self, folder: &Path, name: &Path, pending: &mut Vec<PathBuf>) -> io::Result<()> {
        let path = folder.join(name);
        let found = path.metadata()?;
        if found.is_dir() {
            for entry in fs::read_dir(&path)?.take(MAX_ENTRIES) {
                let inner = name.join(entry?.file_name());
                // Editors, Git and Kubernetes keep their own files under hidden names.
                let is_hidden = inner.file_name().is_some_and(|it| it.as_bytes().starts_with(b"."));
                if !is_hidden && inner.extension().is_none_or(|it| it != "tmp") {
                    pending.push(inner);
                }
            }
            return Ok(());
        }
        if !found.is_file() {
            return Err(io::Error::other("it is not a regular file"));
        }
        let room = MAX_BYTES - self.files.values().map(|file| file.content.len() as u64).sum::<u64>();
        let (file, mut content) = (File::open(&path)?, Vec::new());
        // The node's user could otherwise link any file into `etc`, and have root seal it with that user's key.
        if foreign_owner(folder).is_some_and(|owner| !may_read(owner, &file, folder).unwrap_or(false)) {
            return Err(io::Error::other("the node's user may not read it"));
        }
        if file.take(room + 1).read_to_end(&mut content)? as u64 > room {
            return Err(io::Error::other(format!("the files exceed {} MiB", MAX_BYTES >> 20)));
        }
        let file = SavedFile { mode: found.permissions().mode(), content: content.into() };
        self.files.insert(name.to_owned(), file);
        Ok(())
    }

    /// Opens what [`Sealed`] has, with the net key in `home`.
    pub fn open(sealed: &[u8], home: &Home) -> Result<Self> {
        let mut input = Decoder::new(seal::open(&net_key(home)?, sealed)?.into());
        let mut configuration = Self::default();
        for _ in 0..input.u32("files")? {
            let name = PathBuf::from(OsStr::from_bytes(&input.bytes("name")?));
            let file = SavedFile { mode: input.u32("mode")?, content: input.bytes("content")? };
            configuration.files.insert(name, file);
        }
        for _ in 0..input.u32("omitted")? {
            configuration.omitted.push(input.string("cause")?);
        }
        input.finish()?;
        Ok(configuration)
    }

    fn encode(&self) -> Vec<u8> {
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let mut output = Encoder::new();
        output.u32(count(self.files.len()));
        for (name, SavedFile { mode, content }) in &self.files {
            output.bytes(name.as_os_str().as_bytes()).u32(*mode).bytes(content);
        }
        output.u32(count(self.omitted.len()));
        for cause in &self.omitted {
            output.bytes(cause.as_bytes());
        }
        output.finish()
    }

    /// Whether a restore would take nothing from it but the network file, which all members have.
    pub fn is_bare(&self) -> bool {
        self.omitted.is_empty() && self.ordinary_files().next().is_none() && self.record_of_login().is_none()
    }

    /// The files that a restore adds to a folder that lacks them.
    fn ordinary_files(&self) -> impl Iterator<Item = (&PathBuf, &SavedFile)> {
        self.files
            .iter()
            .filter(|(name, _)| ![NETWORK, LAST_SETTINGS].map(Path::new).contains(&name.as_path()))
    }

    /// The settings with which the node had last started. `None` if a version up to 0.5.0 ran it.
    pub fn last_settings(&self) -> Result<Option<LastSettings>, DamagedRecord> {
        self.files.get(Path::new(LAST_SETTINGS)).map(|file| LastSettings::parse(&file.content)).transpose()
    }

    /// Whether the node had a login. Versions up to 0.5.0 kept no record, so then only the settings file tells.
    pub fn shows_login(&self) -> bool {
        if self.files.contains_key(Path::new(LAST_SETTINGS)) {
            return self.record_of_login().is_some();
        }
        let in_settings = || {
            let text = str::from_utf8(&self.files.get(Path::new(SETTINGS))?.content).ok()?;
            toml::from_str::<toml::Table>(text).ok()?.get("api")?.get("login")?.as_bool()
        };
        in_settings() == Some(true)
    }

    /// The record of the last settings, unless it shows that the node had no login.
    fn record_of_login(&self) -> Option<&SavedFile> {
        let record = self.files.get(Path::new(LAST_SETTINGS));
        record.filter(|file| !LastSettings::parse(&file.content).is_ok_and(|last| !last.had_login()))
    }

    pub fn network_file(&self) -> Option<&[u8]> {
        self.files.get(Path::new(NETWORK)).map(|file| &file.content[..])
    }

    /// Writes the files that `home` lacks, and reports on all that it did not have as they are here. It replaces none,
    /// since an old list of clients would let removed ones in again. The network file is left to the caller, who may
    /// know a newer one. If the node had a login, the folder records that afterwards.
    pub fn restore(&self, home: &Home) -> Result<Vec<(&Path, Placed)>> {
        let present = Self::in_folder(home.path());
        let mut placed = Vec::new();
        if let Some(file) = self.record_of_login()
            && !LastSettings::records_login(home)
        {
            check_writer(home)?;
            // `etc` may be read-only.
            put(home, Path::new(LAST_SETTINGS), &file.content, file.mode).or_else(|_| {
                let [in_keys, _] = home.last_settings_files();
                write_whole(&in_keys, &String::from_utf8_lossy(&file.content))
            })?;
        } else if let Some(file) = self.files.get(Path::new(LAST_SETTINGS))
            && LastSettings::is_missing(home)
            && check_writer(home).is_ok()
        {
            // The node had no login, so no start depends on this record. Backups before the next start pass it on.
            let [in_keys, _] = home.last_settings_files();
            let _ = write_whole(&in_keys, &String::from_utf8_lossy(&file.content));
        }
        for (name, file) in self.ordinary_files() {
            if home.path().join(name).symlink_metadata().is_err() {
                put(home, name, &file.content, file.mode)?;
                placed.push((name.as_path(), Placed::Restored));
            } else if present.files.get(name).is_none_or(|own| own.content != file.content) {
                placed.push((name.as_path(), Placed::Kept));
            }
        }
        Ok(placed)
    }
}

/// Writes or replaces one file of the configuration. `name` is its path in the node's folder.
pub fn put(home: &Home, name: &Path, content: &[u8], mode: u32) -> Result<()> {
    let is_inside = name.components().all(|part| matches!(part, Component::Normal(_)));
    let is_in_etc = name.parent().is_some_and(|parent| parent.starts_with(ETC));
    ensure!(
        is_inside && (is_in_etc || name == Path::new(CREDENTIALS)),
        "{}: expected {ETC}/NAME or {CREDENTIALS}",
        name.display()
    );
    check_writer(home)?;
    let path = home.path().join(name);
    let write = || {
        fs::create_dir_all(path.parent().unwrap_or(&path))?;
        let mut file = TempFile::create(&path, 0o600)?;
        file.write_all(content)?;
        file.set_mode(mode & 0o777)?;
        file.publish()
    };
    write().with_context(|| format!("writing {}", path.display()))
}

/// Refuses root in the folder of another user, who decides where its links lead, and could not read root's files.
pub fn check_writer(home: &Home) -> Result<()> {
    match foreign_owner(home.path()) {
        Some((user, _)) => bail!("run the command as user {user}, who owns {}", home.path().display()),
        None => Ok(()),
    }
}

/// The user and group of a node's folder, if this process is root and they are not.
fn foreign_owner(folder: &Path) -> Option<(u32, u32)> {
    let owner = Home::new(folder).ok()?.owner();
    owner.filter(|(user, _)| *user != 0 && rustix::process::geteuid().is_root())
}

/// A file that anybody may read can still be secret, because of a folder above it. Those above the node's folder do
/// not count: a container reaches it by another way.
fn may_read((user, group): (u32, u32), file: &File, home: &Path) -> io::Result<bool> {
    let allows = |found: Metadata, right: u32| {
        found.uid() == user
            || found.mode() & right != 0
            || found.gid() == group && found.mode() & right << 3 != 0
    };
    // Unlike the path that was opened, this one cannot be led elsewhere meanwhile.
    let (path, home) = (path_of(file)?, home.canonicalize()?);
    let mut folders = path.ancestors().skip(1).take_while(|folder| !home.starts_with(folder));
    Ok(allows(file.metadata()?, 0o4)
        && folders.all(|folder| folder.metadata().is_ok_and(|it| allows(it, 0o1))))
}

#[cfg(not(target_os = "macos"))]
fn path_of(file: &File) -> io::Result<PathBuf> {
    use std::os::fd::AsRawFd as _;
    fs::read_link(format!("/proc/self/fd/{}", file.as_raw_fd()))
}

#[cfg(target_os = "macos")]
fn path_of(file: &File) -> io::Result<PathBuf> {
    Ok(rustix::fs::getpath(file)?.into_string().map_err(io::Error::other)?.into())
}

fn net_key(home: &Home) -> Result<PrivateKey> {
    let key = node_keys::read(home, "net")?;
    let key = key.with_context(|| {
        format!("the node's net key is required, but is not in {}", home.keys().display())
    })?;
    Ok(node_keys::net_secret(home, &key)?)
}
