//! Flags for a node's folder and settings, shared by all commands that read them.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use clap::builder::PossibleValue;
use dgt_client::url::masked;

use dgt::config::{Flag, ResolvedSettings, Settings, resolve};
use dgt::home::Home;
use dgt::home::last_settings::LastSettings;

/// A node's folder, and the flags that matter to a command that only opens its files.
#[derive(Clone, Debug, Args)]
pub(crate) struct FolderFlags {
    /// The node's folder, which contains the subfolders etc, keys, data, logs and backup.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    pub(crate) home: PathBuf,
    /// The settings file [default: etc/dgt.toml in the node's folder, if it exists].
    #[arg(long, env = "DGT_CONFIG", value_name = "FILE")]
    config: Option<PathBuf>,
    /// Size limit of each LMDB file in GiB; by default, disk space is the only limit [setting: store.map_gib].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=4096))]
    map_gib: Option<u16>,
    /// Override any setting by its name. Can be repeated.
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<String>,
}

impl FolderFlags {
    /// Merges the settings file, the environment and the flags.
    pub(crate) fn resolve(&self) -> Result<ResolvedSettings> {
        self.resolve_with(self.flags()?)
    }

    fn resolve_with(&self, flags: Vec<Flag>) -> Result<ResolvedSettings> {
        let file = match &self.config {
            Some(file) => Some(file.clone()),
            None => Home::new(&self.home)?.existing_settings_file(),
        };
        Ok(resolve(file.as_deref(), environment(), flags)?)
    }

    fn flags(&self) -> Result<Vec<Flag>> {
        let mut flags = Vec::new();
        for text in &self.set {
            let Some((key, value)) = text.split_once('=') else {
                bail!("--set {}: expected KEY=VALUE", masked(text))
            };
            flags.push(Flag { flag: "--set", key: key.to_owned(), value: value.to_owned() });
        }
        // Dedicated flags come last, so that they override --set.
        if let Some(gib) = self.map_gib {
            flags.push(Flag { flag: "--map-gib", key: "store.map_gib".to_owned(), value: gib.to_string() });
        }
        Ok(flags)
    }
}

/// A node's folder, and flags that override its settings file.
#[derive(Clone, Debug, Args)]
pub(crate) struct NodeFlags {
    #[command(flatten)]
    pub(crate) folder: FolderFlags,
    /// Address of the REST interface [setting: api.address].
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) api: Option<SocketAddr>,
    /// Address of the admin port [setting: admin.address].
    #[arg(long, value_name = "ADDRESS")]
    admin: Option<SocketAddr>,
    /// Open the port for transaction processors and ZeroMQ clients, for example at tcp://127.0.0.1:4004 [setting:
    /// component.address].
    #[arg(long, value_name = "ADDRESS")]
    component: Option<String>,
    /// Run as a non-voting replica, copying the chain from these comma-separated URLs or folders [setting:
    /// network.follow].
    #[arg(long, value_name = "SOURCE", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    follow: Vec<String>,
    /// Format of the log [setting: log.format].
    #[arg(long, value_name = "FORMAT", value_parser = [
        PossibleValue::new("text").help("Human-readable lines"),
        PossibleValue::new("json").help("One JSON object per line"),
    ])]
    log_format: Option<String>,
    /// Log level, or levels by target such as info,consensus=debug [setting: log.level].
    #[arg(long, value_name = "LEVEL")]
    log_level: Option<String>,
}

impl NodeFlags {
    /// Merges the settings file, the environment and the flags.
    pub(crate) fn resolve(&self) -> Result<ResolvedSettings> {
        self.folder.resolve_with(self.flags()?)
    }

    /// Like [`Self::resolve`], but fails if a settings file beside `etc` would be ignored, and with it a login.
    pub(crate) fn resolve_for_start(&self) -> Result<ResolvedSettings> {
        let misplaced = self.folder.home.join("dgt.toml");
        if self.folder.config.is_none() && misplaced.is_file() {
            bail!(
                "the node does not read {}; move its settings to etc/dgt.toml, or name the file with --config",
                misplaced.display()
            );
        }
        self.resolve()
    }

    /// If the node last ran as a replica only through a flag, repeats that flag, the addresses of its ports, and the
    /// settings without which those may be refused.
    pub(crate) fn repeat_replica_flags(&mut self, home: &Home) {
        let Ok(ResolvedSettings { settings, .. }) = self.resolve() else { return };
        let Some(sources) =
            LastSettings::value(home, "network.follow").filter(|_| settings.follow.is_empty())
        else {
            return;
        };
        self.follow = vec![sources];
        let defaults = Settings::default();
        let repeatable = [
            ("api.address", settings.api == defaults.api),
            ("admin.address", settings.admin == defaults.admin),
            ("api.published", settings.published.is_none()),
            ("api.login", !settings.has_login_choice()),
        ];
        for (name, _) in repeatable.into_iter().filter(|(_, is_unset)| *is_unset) {
            // Not as `--api`, which would also override the port that a running node has recorded. A later `--set` wins.
            self.folder
                .set
                .splice(..0, LastSettings::value(home, name).map(|address| format!("{name}={address}")));
        }
    }

    /// The arguments that give another command the same settings, without `--home`. Passwords are masked.
    pub(crate) fn arguments(&self) -> Vec<String> {
        let is_variable =
            |file: &&PathBuf| std::env::var_os("DGT_CONFIG").is_some_and(|value| value == file.as_os_str());
        let config = self.folder.config.as_ref().filter(|file| !is_variable(file));
        let config = config.map(|file| ["--config".to_owned(), file.to_string_lossy().into_owned()]);
        let set = |Flag { key, value, .. }: Flag| ["--set".to_owned(), format!("{key}={}", masked(&value))];
        // Invalid flags are reported by `resolve`.
        config.into_iter().chain(self.flags().unwrap_or_default().into_iter().map(set)).flatten().collect()
    }

    fn flags(&self) -> Result<Vec<Flag>> {
        let flag = |flag, key: &str, value: Option<String>| {
            value.map(|value| Flag { flag, key: key.to_owned(), value })
        };
        let named = [
            flag("--api", "api.address", self.api.map(|api| api.to_string())),
            flag("--admin", "admin.address", self.admin.map(|admin| admin.to_string())),
            flag("--component", "component.address", self.component.clone()),
            flag("--follow", "network.follow", (!self.follow.is_empty()).then(|| self.follow.join(","))),
            flag("--log-format", "log.format", self.log_format.clone()),
            flag("--log-level", "log.level", self.log_level.clone()),
        ];
        let mut flags = self.folder.flags()?;
        flags.extend(named.into_iter().flatten());
        Ok(flags)
    }
}

/// The settings that a node would have if it were started without flags.
pub(crate) fn settings_of(home: &Home) -> Result<Settings> {
    let named = std::env::var_os("DGT_CONFIG").filter(|file| !file.is_empty()).map(PathBuf::from);
    let file = named.or_else(|| home.existing_settings_file());
    Ok(resolve(file.as_deref(), environment(), [])?.settings)
}

/// The environment variables. Non-Unicode text is converted lossily and then validated like any other value.
pub(crate) fn environment() -> Vec<(String, String)> {
    let text = |text: std::ffi::OsString| text.to_string_lossy().into_owned();
    std::env::vars_os().map(|(name, value)| (text(name), text(value))).collect()
}
