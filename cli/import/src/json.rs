//! Reads JSON objects as records: one per line, one after the other, or in a list.

use std::collections::{HashMap, HashSet};
use std::io::{self, BufRead, BufReader, Read};
use std::{fmt, mem};

use serde::Deserializer as _;
use serde::de::{MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::encoding::TextEncoding;
use crate::limits::{FileLimits, RECORD_BYTES, WIDEST};
use crate::records::{CellKind, CsvCell};
use crate::source::{ImportError, quoted};
use crate::spool::RecordSpool;

/// Whether text begins like JSON. A bracket alone does not decide, because a title may have one.
pub(crate) fn is_json(mut start: impl Read) -> io::Result<bool> {
    let mut bytes = Vec::new();
    start.read_to_end(&mut bytes)?;
    // These lines are not JSON, and will be reported as such.
    let is_comment = |line: &&[u8]| line.starts_with(b"//") || line.starts_with(b"```");
    let lines = bytes.split(|byte| *byte == b'\n').skip_while(is_comment);
    let signs: Vec<u8> =
        lines.flatten().copied().filter(|byte| !byte.is_ascii_whitespace()).take(2).collect();
    Ok(matches!(signs[..], [b'{', b'"' | b'}'] | [b'[', b'{' | b'[' | b']' | b'"']))
}

pub(crate) fn read(
    file: impl Read,
    encoding: TextEncoding,
    limits: FileLimits,
    notes: &mut Vec<String>,
) -> Result<RecordSpool, ImportError> {
    let mut values = JsonValues::new(BufReader::new(encoding.decode(file)))?;
    let mut spool = RecordSpool::new()?;
    let mut positions = HashMap::new();
    let mut first_flaw = None;
    let (mut previous, mut shares_lines) = (0, false);
    let (mut count, mut wrapping_key) = (0, None);
    while let Some((line, bytes)) = values.next_value()? {
        count += 1;
        limits.check_rows(count)?;
        let text = encoding.check(bytes, line)?;
        // Rows are told apart by their lines, but a list may be written on one.
        shares_lines |= line <= previous;
        let line = line.max(previous + 1);
        previous = line;
        let members = members(&text);
        if count == 1 && values.layout == JsonLayout::Lines {
            wrapping_key = members.as_deref().ok().and_then(key_of_rows);
        }
        let flaw = members.as_ref().err().cloned();
        // Without a cell, a flawed record would pass for an empty line.
        let mut cells = Vec::from_iter(flaw.clone().map(|flaw| (0, CsvCell::invalid(&text, flaw))));
        for (key, cell) in members.unwrap_or_default() {
            let at = *positions.entry(key).or_insert_with_key(|key: &String| {
                spool.keys.push(key.clone());
                spool.keys.len() - 1
            });
            if at == WIDEST {
                return Err(format!("line {line}: the objects have more than {WIDEST} different keys").into());
            }
            cells.push((at, cell));
        }
        spool.add(line, Some(&text), &cells, flaw.as_deref())?;
        first_flaw = first_flaw.or_else(|| flaw.map(|flaw| format!("line {line}: {flaw}")));
    }
    if count == 1
        && let Some(key) = wrapping_key
    {
        return Err(format!(
            "the file has one object, whose key {} has a list of objects. If these are the rows, extract them with \
             `jq .KEY`. To store the whole object as one row, put it into a list with `jq -s`",
            quoted(&key)
        )
        .into());
    }
    notes.extend(shares_lines.then(|| "several objects share a line; each counts as a line".to_owned()));
    match spool.keys.is_empty() {
        true => Err(first_flaw.unwrap_or_else(|| "the file has no rows".to_owned()).into()),
        false => Ok(spool),
    }
}

/// The key under which an object may wrap the real rows, as the response of a web service does: the object has a list of
/// several objects, and that list is most of its text.
fn key_of_rows(members: &[(String, CsvCell)]) -> Option<String> {
    let (key, cell) = members.iter().max_by_key(|(_, cell)| cell.text.len())?;
    let all_bytes: usize = members.iter().map(|(_, cell)| cell.text.len()).sum();
    let is_list = cell.is_quoted && cell.text.starts_with("[{") && cell.text.contains("},{");
    (is_list && cell.text.len() * 4 >= all_bytes * 3).then(|| key.clone())
}

/// The keys and values of an object. An error is the flaw of its record.
fn members(object: &str) -> Result<Vec<(String, CsvCell)>, String> {
    if !object.starts_with('{') {
        return Err(format!("expected an object such as {{\"id\": 1}}, found {}", quoted(object)));
    }
    let invalid = |error: serde_json::Error| {
        // The position is within the object, so it would mislead.
        let reason = error.to_string();
        format!("not valid JSON: {}", reason.split(" at line ").next().unwrap_or_default())
    };
    let mut parser = serde_json::Deserializer::from_str(object);
    let members = parser.deserialize_map(JsonMembers).map_err(invalid)?;
    parser.end().map_err(invalid)?;
    let mut keys = HashSet::new();
    if let Some((key, _)) = members.iter().find(|(key, _)| !keys.insert(key)) {
        return Err(format!("the key {} occurs twice", quoted(key)));
    }
    members.into_iter().map(|(key, value)| Ok((key, cell(value.get()).map_err(invalid)?))).collect()
}

fn cell(json: &str) -> serde_json::Result<CsvCell> {
    Ok(match json.as_bytes() {
        b"null" => CsvCell::default(),
        b"true" | b"false" => CsvCell::plain(json),
        [b'"', ..] => {
            let text: String = serde_json::from_str(json)?;
            CsvCell { is_quoted: text.is_empty(), text, ..CsvCell::default() }
        }
        [b'[' | b'{', ..] => CsvCell { text: compact(json), is_quoted: true, ..CsvCell::default() },
        _ => CsvCell { kind: CellKind::Number, ..CsvCell::plain(json) },
    })
}

/// Removes the spaces between tokens, so that the layout of a file does not change its rows. Parsing the value instead
/// would round its numbers and sort its keys.
fn compact(json: &str) -> String {
    let (mut in_string, mut is_escaped) = (false, false);
    let mut text = json.to_owned();
    text.retain(|letter| {
        if !mem::take(&mut is_escaped) {
            in_string ^= letter == '"';
            is_escaped = in_string && letter == '\\';
        }
        in_string || !letter.is_ascii_whitespace()
    });
    text
}

/// Unlike `serde_json::Value`, this keeps repeated keys and all digits of numbers.
struct JsonMembers;

impl<'a> Visitor<'a> for JsonMembers {
    type Value = Vec<(String, &'a RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'a>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

/// Cuts a file into values without parsing them, so that a damaged line spoils only its own row.
struct JsonValues<R> {
    bytes: R,
    line: u64,
    layout: JsonLayout,
}

#[derive(Clone, Copy, PartialEq)]
enum JsonLayout {
    Lines,
    InList,
    AfterList,
}

impl<R: BufRead> JsonValues<R> {
    fn new(bytes: R) -> io::Result<Self> {
        let mut values = Self { bytes, line: 1, layout: JsonLayout::Lines };
        if values.skip_spaces()? == Some(b'[') {
            values.bytes.consume(1);
            values.layout = JsonLayout::InList;
        }
        Ok(values)
    }

    fn peek(&mut self) -> io::Result<Option<u8>> {
        Ok(self.bytes.fill_buf()?.first().copied())
    }

    /// Consumes `byte`, and returns whether it ends a line.
    fn pass(&mut self, byte: u8) -> io::Result<bool> {
        self.bytes.consume(1);
        let ends_line = byte == b'\n' || (byte == b'\r' && self.peek()? != Some(b'\n'));
        self.line += u64::from(ends_line);
        Ok(ends_line)
    }

    fn skip_spaces(&mut self) -> io::Result<Option<u8>> {
        while let Some(space) = self.peek()?.filter(u8::is_ascii_whitespace) {
            self.pass(space)?;
        }
        self.peek()
    }

    /// The next value, with the line on which it begins.
    fn next_value(&mut self) -> Result<Option<(u64, Vec<u8>)>, ImportError> {
        loop {
            let next = self.skip_spaces()?;
            let line = self.line;
            match (self.layout, next) {
                (JsonLayout::InList, None) => {
                    return Err("the JSON list is never closed; is the file cut off?".to_owned().into());
                }
                (_, None) => return Ok(None),
                (JsonLayout::AfterList, Some(_)) => {
                    let expected = "expected one list of objects, or one object per line";
                    return Err(format!("line {line}: text follows the JSON list; {expected}").into());
                }
                (JsonLayout::InList, Some(b']')) => self.layout = JsonLayout::AfterList,
                (JsonLayout::InList, Some(b',')) => {}
                _ => return Ok(Some((line, self.value()?))),
            }
            self.bytes.consume(1);
        }
    }

    fn value(&mut self) -> Result<Vec<u8>, ImportError> {
        let (line, in_list) = (self.line, self.layout == JsonLayout::InList);
        let mut value = Vec::new();
        let (mut depth, mut in_string, mut is_escaped) = (0_usize, false, false);
        while let Some(byte) = self.peek()? {
            match byte {
                _ if mem::take(&mut is_escaped) => {}
                b'"' => in_string = !in_string,
                _ if in_string => is_escaped = byte == b'\\',
                b',' | b']' if in_list && depth == 0 => break,
                b'{' | b'[' => depth += 1,
                b'}' | b']' => depth = depth.saturating_sub(1),
                _ => {}
            }
            if value.len() == RECORD_BYTES {
                let advice = "if it contains the rows, extract them with `jq .KEY`";
                return Err(format!("the value in line {line} is longer than 1 MiB; {advice}").into());
            }
            value.push(byte);
            if self.pass(byte)? {
                in_string = false;
                // Within an object that spans lines, braces are indented.
                if !in_list && (depth == 0 || self.peek()? == Some(b'{')) {
                    break;
                }
            }
        }
        value.truncate(value.trim_ascii_end().len());
        Ok(value)
    }
}
