//! Reads the payload of a call.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use crate::outcome::{RefusalCode, refusal};
use anyhow::{Context as _, Result, anyhow, ensure};
use clap::Args;
use dgt::text_file::read_text;
use dgt_client::canonical_json;
use ledger_types::limits::PAYLOAD_BYTES;
use serde::de::IgnoredAny;

#[derive(Debug, Args)]
#[group(id = "payload", required = true, multiple = false)]
pub(super) struct PayloadFlags {
    /// The payload as JSON, in single quotes. `dgt contract show NAME` lists the contract's commands.
    json: Option<String>,
    /// Read the JSON from a file; - is standard input.
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Send a file's bytes unchanged, for a contract whose payloads are not JSON; - is standard input.
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
}

impl PayloadFlags {
    pub(super) fn read(&self) -> Result<Vec<u8>> {
        let payload = match (self.json.as_deref(), &self.file, &self.binary) {
            (Some("-"), ..) => json_file(Path::new("-"))?,
            (Some(text), ..) => json(text)
                .map_err(|error| refusal(RefusalCode::Usage, format_args!("{error}{}", hint(text))))?,
            (_, Some(path), _) => json_file(path)?,
            (_, _, Some(path)) => read(path, |source| {
                let mut bytes = Vec::new();
                source.take(PAYLOAD_BYTES as u64 + 1).read_to_end(&mut bytes)?;
                Ok(bytes)
            })?,
            (None, None, None) => Vec::new(),
        };
        ensure!(payload.len() <= PAYLOAD_BYTES, "the payload has more than {PAYLOAD_BYTES} bytes");
        Ok(payload)
    }

    /// Writes the JSON that was [read](Self::read) as the gateway does, so that each recognises the other's attempts.
    pub(super) fn canonical(&self, payload: &[u8]) -> Result<Vec<u8>> {
        if self.binary.is_some() {
            return Ok(payload.to_vec());
        }
        canonical_json(str::from_utf8(payload)?).map_err(|problem| {
            refusal(
                RefusalCode::Usage,
                format_args!("the payload cannot be used with --idempotency-key: {problem}"),
            )
        })
    }
}

fn read(path: &Path, take: impl FnOnce(&mut dyn Read) -> Result<Vec<u8>>) -> Result<Vec<u8>> {
    if path == Path::new("-") {
        return take(&mut std::io::stdin()).context("reading standard input");
    }
    let taken = File::open(path).map_err(Into::into).and_then(|mut file| take(&mut file));
    taken.with_context(|| format!("reading {}", path.display()))
}

fn json_file(path: &Path) -> Result<Vec<u8>> {
    // Indentation and UTF-16 make a file larger than its payload.
    read(path, |source| json(&read_text(source, 16 * PAYLOAD_BYTES as u64)?))
}

/// Checks the text, and removes the white space between its tokens. Writing it again from a parsed value would round
/// large numbers and reorder fields.
fn json(text: &str) -> Result<Vec<u8>> {
    ensure!(!text.trim().is_empty(), "the payload is empty");
    serde_json::from_str::<IgnoredAny>(text).map_err(|error| anyhow!("the payload is not JSON: {error}"))?;
    let (mut is_in_string, mut is_escaped) = (false, false);
    let is_kept = |byte: &u8| {
        is_in_string ^= *byte == b'"' && !is_escaped;
        is_escaped = *byte == b'\\' && !is_escaped;
        is_in_string || !byte.is_ascii_whitespace()
    };
    Ok(text.bytes().filter(is_kept).collect())
}

/// The probable slip in an argument that is not JSON.
fn hint(text: &str) -> &'static str {
    if text.contains(['“', '”', '„', '‘', '’']) {
        "; replace the typographic quotes with plain ones"
    } else if text.starts_with('@') || Path::new(text).is_file() {
        "; to read the payload from a file, use --file"
    } else if !text.contains('"') {
        r#"; put names in double quotes, and the whole in single ones, as in '{"add":{"amount":1}}' or '"count"'"#
    } else {
        ""
    }
}

#[cfg(test)]
mod tests {
    use super::json;

    #[test]
    fn only_the_white_space_between_tokens_is_removed() {
        let text =
            "{ \"b\" : \"x \\\" y\\\\\" ,\r\n\t\"a\": [ 340282366920938463463374607431768211455, 1.10 ] }\n";
        assert_eq!(
            json(text).unwrap(),
            br#"{"b":"x \" y\\","a":[340282366920938463463374607431768211455,1.10]}"#
        );
        for bad in ["", "1 2", "{a:1}", "[1,]", "\"a\nb\""] {
            assert!(json(bad).is_err(), "{bad}");
        }
    }
}
