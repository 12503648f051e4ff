//! Service files, in which each section `[NAME]` is a set of connection parameters.

use std::path::{Path, PathBuf};

use super::error::{ConnectError, ConnectResult};
use super::files;
use super::keywords::{KeywordValues, parameter};

/// The parameters of a service, from the first file that defines it.
pub(super) fn find(service: &str, paths: &[PathBuf]) -> ConnectResult<KeywordValues> {
    for path in paths.iter().filter(|path| path.exists()) {
        if let Some(values) = read_section(service, path)? {
            return Ok(values);
        }
    }
    let paths: Vec<_> = paths.iter().map(|path| path.to_string_lossy()).collect();
    Err(ConnectError::permanent(format!("there is no service {service:?} in {}", paths.join(" or "))))
}

fn read_section(service: &str, path: &Path) -> ConnectResult<Option<KeywordValues>> {
    let bytes = files::read(path)?;
    // With lone carriage returns, the whole file would pass for the heading of an empty service.
    let text = String::from_utf8_lossy(&bytes).replace("\r\n", "\n").replace('\r', "\n");
    let lines = text.lines().map(str::trim_ascii).zip(1..);
    let mut lines = lines.filter(|(line, _)| !line.is_empty() && !line.starts_with('#'));
    let heading = format!("[{service}]");
    if !lines.any(|(line, _)| line.starts_with(&heading)) {
        return Ok(None);
    }
    let mut values = KeywordValues::new();
    for (line, number) in lines.take_while(|(line, _)| !line.starts_with('[')) {
        let place = format!("{}, line {number}", path.display());
        let (keyword, value) = parse_line(line).map_err(|error| error.context(place))?;
        // If a keyword is repeated, the first value wins, unlike in a connection string.
        values.entry(keyword).or_insert(value);
    }
    Ok(Some(values))
}

fn parse_line(line: &str) -> ConnectResult<(&'static str, String)> {
    match line.split_once('=') {
        _ if line.starts_with("ldap") => Err(ConnectError::permanent("LDAP lookups are not supported")),
        Some(("service", _)) => Err(ConnectError::permanent("a service cannot refer to another service")),
        Some((name, value)) if !name.contains(char::is_whitespace) => parameter(name, value),
        _ => Err(ConnectError::permanent("expected keyword=value, without spaces around \"=\"")),
    }
}
