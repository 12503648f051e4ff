//! The settings that were in effect at a node's last start, wherever they came from.
//!
//! Flags, variables and Helm values are not in the node's folder, and are easily lost. This record lets a start notice
//! that the login has gone missing, and lets a restore name the settings that differ from those of its backup.
//!
//! The record is in `keys`, the one folder beside `data` that a node can always write. A node with a login also keeps a
//! copy in `etc`, for operators who save that folder themselves. Backup sets have the record under the copy's name.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result};
use ledger::durable::unless_missing;

use crate::config::{KEYS, ResolvedSettings, Settings};
use crate::home::Home;
use crate::home::refusal::{Refusal, Subject};
use crate::home::unfinished_restore::UnfinishedRestore;
use crate::reason::reason;
use crate::text_file::{read_text_file, write_whole};

const HEADING: &str =
    "# The settings of the node's last start. The node writes this file; to change one, edit dgt.toml.\n";
const SET_LOGIN: &str = "restore the lost settings, with api.login = true. To serve without a login, set api.login = \
                         false (docs/operate/login.md#turning-it-off)";

/// The values that differ from their defaults, and any explicit `api.login`, by name. Passwords in URLs are masked.
#[derive(Debug)]
pub struct LastSettings(BTreeMap<String, String>);

/// A setting whose value is no longer the recorded one.
#[derive(Debug)]
pub struct ChangedSetting {
    pub name: &'static str,
    pub recorded: String,
    pub current: String,
}

/// It quotes nothing, since the file may be a link to a secret.
#[derive(Debug, thiserror::Error)]
#[error("the record of the node's last settings is damaged")]
pub struct DamagedRecord;

impl LastSettings {
    fn of(settings: &Settings) -> Self {
        let defaults = Settings::default();
        let changed = KEYS.iter().filter(|key| key.value_in(settings) != key.value_in(&defaults));
        let mut values: BTreeMap<String, String> =
            changed.map(|key| (key.name.to_owned(), key.masked(&key.value_in(settings)))).collect();
        if settings.has_login_choice() {
            values.insert("api.login".to_owned(), settings.login.to_string());
        }
        Self(values)
    }

    /// Leaves out the settings that only a later version knows.
    pub(crate) fn parse(text: &[u8]) -> Result<Self, DamagedRecord> {
        let text = str::from_utf8(text).map_err(|_| DamagedRecord)?;
        let mut values: BTreeMap<String, String> = toml::from_str(text).map_err(|_| DamagedRecord)?;
        values.retain(|name, _| KEYS.iter().any(|key| key.name == name));
        Ok(Self(values))
    }

    pub(crate) fn to_toml(&self) -> String {
        let line =
            |(name, value): (&String, &String)| format!("{name:?} = {}\n", toml::Value::from(&**value));
        HEADING.to_owned() + &String::from_iter(self.0.iter().map(line))
    }

    /// The folder's record. Of two, one with a login counts: the copy may be from a backup that was restored since.
    pub(crate) fn read(home: &Home) -> Result<Option<Self>> {
        let [own, copy] = home.last_settings_files();
        Ok(match (Self::read_file(&own)?, Self::read_file(&copy)?) {
            (Some(own), Some(copy)) if copy.had_login() && !own.had_login() => Some(copy),
            (own, copy) => own.or(copy),
        })
    }

    fn read_file(path: &Path) -> Result<Option<Self>> {
        let is_absent = |kind| matches!(kind, ErrorKind::NotFound | ErrorKind::NotADirectory);
        if path.symlink_metadata().is_err_and(|error| is_absent(error.kind())) {
            return Ok(None);
        }
        Self::parse(read_text_file(path)?.as_bytes()).map(Some).with_context(|| path.display().to_string())
    }

    /// The value that a setting had at the node's last start, unless that was the default. Passwords are masked.
    pub fn value(home: &Home, name: &str) -> Option<String> {
        Self::read(home).ok()??.0.remove(name)
    }

    /// The settings, with the values of the node's last start for those that `resolved` leaves unset.
    pub fn complete(home: &Home, resolved: &ResolvedSettings) -> Settings {
        match Self::read(home) {
            Ok(Some(last)) => resolved.with_fallbacks(&last.0),
            Ok(None) | Err(_) => resolved.settings.clone(),
        }
    }

    pub(crate) fn had_login(&self) -> bool {
        self.0.get("api.login").is_some_and(|value| value == "true")
    }

    pub(crate) fn records_login(home: &Home) -> bool {
        matches!(Self::read(home), Ok(Some(last)) if last.had_login())
    }

    pub(crate) fn is_missing(home: &Home) -> bool {
        matches!(Self::read(home), Ok(None))
    }

    /// Refuses settings that leave out `api.login`, unless the node is known to have had no login.
    pub fn check_login(home: &Home, settings: &Settings) -> Result<(), Refusal> {
        if settings.has_login_choice() {
            return Ok(());
        }
        if UnfinishedRestore::read(home) == Some(UnfinishedRestore::SetWithLogin) {
            let what = "the restore of a backup did not finish, and the backed-up node required a login";
            let fix = format!("run `dgt backup restore` until it succeeds, or {SET_LOGIN}");
            return Err(Refusal::new(Subject::Folder, what, fix));
        }
        let what = match Self::read(home) {
            Ok(Some(last)) if last.had_login() => {
                "this node previously required a login, but api.login is not set now".to_owned()
            }
            Ok(_) => return Ok(()),
            Err(error) => {
                let cause = reason(&error);
                let what = format!(
                    "api.login is not set, so the node would start without a login. dgt cannot check whether this \
                     node required a login when it last ran: {cause}"
                );
                let fix = home.fix_for_access(&error).unwrap_or_else(|| SET_LOGIN.to_owned());
                return Err(Refusal::new(Subject::Folder, what, fix));
            }
        };
        Err(Refusal::new(Subject::Folder, what, SET_LOGIN))
    }

    /// Records the settings of a start. Writes nothing if they are unchanged, so that a full disk does not matter.
    ///
    /// # Errors
    /// If the node has a login that its folder does not record, and the record cannot be written.
    pub(crate) fn record(home: &Home, settings: &Settings) -> Result<()> {
        let ([own, copy], text) = (home.last_settings_files(), Self::of(settings).to_toml());
        let update = |path: &Path| {
            if read_text_file(path).is_ok_and(|old| old == text) { Ok(()) } else { write_whole(path, &text) }
        };
        if let Err(error) = update(&own) {
            if settings.login && !Self::records_login(home) {
                return Err(error.context("cannot record that this node requires a login"));
            }
            tracing::warn!(
                reason = reason(&error),
                "cannot record the settings, so backups will contain older settings"
            );
        }
        let copied = if settings.login {
            update(&copy)
        } else {
            unless_missing(std::fs::remove_file(&copy)).map_err(anyhow::Error::from)
        };
        // `etc` may be read-only. The record in `keys` is enough, and a copy that stays only makes a start stricter.
        if let Err(error) = copied {
            tracing::debug!(reason = reason(&error), "cannot update the copy of the last settings in etc");
        }
        Ok(())
    }

    /// The settings that have another value in `settings`, in the order of the settings' table.
    pub fn changes(&self, settings: &Settings) -> Vec<ChangedSetting> {
        let defaults = Settings::default();
        let all = KEYS.iter().map(|key| ChangedSetting {
            name: key.name,
            recorded: self.0.get(key.name).cloned().unwrap_or_else(|| key.value_in(&defaults)),
            current: key.masked(&key.value_in(settings)),
        });
        all.filter(|setting| setting.recorded != setting.current).collect()
    }
}
