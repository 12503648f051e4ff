//! Merges connection parameters. The command-line argument overrides the service file, which overrides the environment.

use std::path::{Path, PathBuf};
use std::time::Duration;

use super::error::{ConnectError, ConnectResult};
use super::keywords::{self, KeywordValues};
use super::{conninfo, files, service_file};

/// Where Debian's libpq looks for the system's service file.
const SYSTEM_FOLDER: &str = "/etc/postgresql-common";

/// Looks up an environment variable.
pub(super) type VariableLookup<'a> = &'a dyn Fn(&str) -> Option<String>;

pub(super) struct ConnectionParameters {
    values: KeywordValues,
    home: PathBuf,
}

impl ConnectionParameters {
    pub(super) fn gather(argument: &str, variable: VariableLookup<'_>, home: PathBuf) -> ConnectResult<Self> {
        let given = conninfo::parse(argument)?;
        if ["password", "sslpassword", "oauth_client_secret"]
            .iter()
            .filter_map(|name| given.get(name))
            .any(|text| !text.is_empty())
        {
            return Err(ConnectError::permanent(
                "other users can see a password on the command line; put it in ~/.pgpass, a service file or PGPASSWORD",
            ));
        }
        let mut values = from_environment(variable);
        if let Some(service) = given.get("service").or(values.get("service")) {
            values.extend(service_file::find(service, &service_files(variable, &home)?)?);
        }
        values.extend(given);
        // An empty value has already overridden the lower-priority sources. Remove it now, so that the default applies.
        values.retain(|_, value| !value.is_empty());
        check_cluster(&values, variable)?;
        Ok(Self { values, home })
    }

    pub(super) fn text(&self, keyword: &str) -> Option<&str> {
        debug_assert!(keywords::all().any(|(known, _)| known == keyword), "unknown keyword {keyword}");
        self.values.get(keyword).map(String::as_str)
    }

    pub(super) fn list(&self, keyword: &str) -> Vec<&str> {
        self.text(keyword).into_iter().flat_map(|text| text.split(',')).collect()
    }

    pub(super) fn path(&self, keyword: &str, default_in_home: &str) -> PathBuf {
        self.text(keyword).map_or_else(|| self.home.join(default_in_home), PathBuf::from)
    }

    /// Reads a numeric parameter. Returns `None` if it is zero or negative, which means that the feature is disabled.
    pub(super) fn positive(&self, keyword: &str, default: i32) -> ConnectResult<Option<u32>> {
        let parse =
            |text: &str| text.trim().parse().map_err(|_| invalid_value(keyword, text, "a whole number"));
        let number = self.text(keyword).map_or(Ok(default), parse)?;
        Ok((number > 0).then_some(number.unsigned_abs()))
    }

    pub(super) fn seconds(&self, keyword: &str, default: i32) -> ConnectResult<Option<Duration>> {
        Ok(self.positive(keyword, default)?.map(|count| Duration::from_secs(count.into())))
    }

    pub(super) fn choice<T: Copy>(&self, keyword: &str, choices: &[(&str, T)]) -> ConnectResult<Option<T>> {
        let Some(text) = self.text(keyword) else { return Ok(None) };
        let chosen = choices.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
        chosen.map(|(_, value)| Some(*value)).ok_or_else(|| {
            let names: Vec<&str> = choices.iter().map(|(name, _)| *name).collect();
            invalid_value(keyword, text, &format!("one of {}", names.join(", ")))
        })
    }
}

pub(super) fn invalid_value(keyword: &str, value: &str, expected: &str) -> ConnectError {
    ConnectError::permanent(format!("{keyword} is {value:?}, but must be {expected}"))
}

/// Debian's psql takes its defaults from `PGCLUSTER`, unless `PGHOST` is set: the port of `VERSION/NAME`, or both parts of
/// `VERSION/HOST:PORT`. libpq's defaults could lead to another server.
fn check_cluster(values: &KeywordValues, variable: VariableLookup<'_>) -> ConnectResult<()> {
    let (Some(cluster), None) = (variable("PGCLUSTER"), variable("PGHOST")) else { return Ok(()) };
    let needed: &[&str] = if cluster.contains(':') { &["host", "port"] } else { &["port"] };
    let Some(missing) = needed.iter().find(|keyword| !values.contains_key(**keyword)) else { return Ok(()) };
    Err(ConnectError::permanent(format!(
        "PGCLUSTER is set, but the feed cannot look up clusters, and could reach another server than psql. Add \
         {missing}= to the connection string"
    )))
}

fn from_environment(variable: VariableLookup<'_>) -> KeywordValues {
    let requires_tls = variable("PGREQUIRESSL").is_some_and(|value| value.starts_with('1'));
    let deprecated = requires_tls.then(|| ("sslmode", "require".to_owned()));
    let current = keywords::all().filter_map(|(keyword, name)| Some((keyword, variable(name?)?)));
    deprecated.into_iter().chain(current).collect()
}

/// The paths of the user's service file and the system-wide one.
fn service_files(variable: VariableLookup<'_>, home: &Path) -> ConnectResult<[PathBuf; 2]> {
    let own = match variable("PGSERVICEFILE").map(PathBuf::from) {
        Some(path) if !path.exists() => {
            return Err(files::unusable(&path, "the service file does not exist"));
        }
        Some(path) => path,
        None => home.join(".pg_service.conf"),
    };
    let folder = variable("PGSYSCONFDIR").unwrap_or_else(|| SYSTEM_FOLDER.to_owned());
    Ok([own, Path::new(&folder).join("pg_service.conf")])
}
