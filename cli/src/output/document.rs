//! Prints a single document as YAML or JSON.

use std::io::Write;

use anyhow::Result;
use serde_json::Value;

use super::format::DocumentFormat;
use super::yaml;

pub(crate) fn print_document(out: &mut dyn Write, format: DocumentFormat, document: &Value) -> Result<()> {
    match format {
        DocumentFormat::Default | DocumentFormat::Yaml => {
            out.write_all(yaml::to_text(document)?.as_bytes())?;
        }
        DocumentFormat::Json => writeln!(out, "{}", serde_json::to_string_pretty(document)?)?,
    }
    Ok(())
}
