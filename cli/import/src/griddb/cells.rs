//! GridDB's column types and CSV cells. A cell contains either a value or `@TYPE:FILE`, which refers to a value stored
//! in a separate file.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use serde::Deserialize;
use txfamilies::container::limits::ROW_BYTES;
use txfamilies::container::{ColumnType, Value};

use crate::notation::Notation;
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecords, Dialect};
use crate::source::quoted;

/// How Java writes the floating-point values that are not numbers.
const NOT_FINITE: [&str; 3] = ["NaN", "Infinity", "-Infinity"];

#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(super) enum GridDbType {
    Scalar(ColumnType),
    Array(ColumnType),
    Geometry,
}

impl TryFrom<String> for GridDbType {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        let name = name.trim().to_ascii_uppercase().replace("BOOLEAN", "BOOL").replace("[]", "_ARRAY");
        match (name.as_str(), name.strip_suffix("_ARRAY")) {
            (_, Some(item)) => item.parse().map(Self::Array),
            ("GEOMETRY", _) => Ok(Self::Geometry),
            ("TIMESTAMP(3)" | "TIMESTAMP(6)" | "TIMESTAMP(9)", _) => Ok(Self::Scalar(ColumnType::Timestamp)),
            _ => name.parse().map(Self::Scalar),
        }
    }
}

impl GridDbType {
    pub(super) fn stored_as(self) -> ColumnType {
        match self {
            Self::Scalar(kind) => kind,
            Self::Array(_) | Self::Geometry => ColumnType::String,
        }
    }

    /// The text format in which values of this type are stored in a STRING column, or `None` if dgt's containers
    /// support the type directly.
    pub(super) fn text_format(self) -> Option<&'static str> {
        match self {
            Self::Scalar(_) => None,
            Self::Array(_) => Some("JSON"),
            Self::Geometry => Some("WKT"),
        }
    }

    fn file_named_by(self, cell: &str) -> Option<&str> {
        let (tag, file) = cell.strip_prefix('@')?.split_once(':')?;
        let is_own_tag = match self {
            Self::Scalar(kind) => tag == kind.name(),
            Self::Array(kind) => tag.strip_suffix("_ARRAY") == Some(kind.name()),
            Self::Geometry => tag == "GEOMETRY",
        };
        (is_own_tag && !file.contains(':')).then_some(file)
    }
}

pub(super) struct ExportFolder<'a> {
    pub(super) path: &'a Path,
    pub(super) dialect: Dialect,
    pub(super) options: &'a CsvOptions,
}

impl ExportFolder<'_> {
    /// Opens a file in the export's folder. Refuses symbolic links and names that contain `/`, because a malicious
    /// export could use them to publish the user's private files.
    pub(super) fn open(&self, name: &str) -> Result<File, String> {
        let path = self.path.join(name);
        let failed = |error| format!("reading {}: {error}", quoted(name));
        if name.contains('/') || !path.symlink_metadata().map_err(failed)?.is_file() {
            return Err(format!("{} is not a regular file in the export's folder", quoted(name)));
        }
        File::open(path).map_err(failed)
    }

    pub(super) fn value(&self, kind: GridDbType, cell: &CsvCell) -> Result<Value, String> {
        let content = kind.file_named_by(&cell.text).map(|name| self.read(name)).transpose()?;
        match (kind, content) {
            _ if cell.is_null() => Ok(Value::Null),
            (GridDbType::Scalar(ColumnType::Blob), Some(bytes)) => Ok(Value::Blob(bytes)),
            (GridDbType::Array(item), Some(bytes)) => {
                let record =
                    CsvRecords::new(&bytes[..], self.dialect).next().ok_or("the array's file is empty")?;
                let record = record.map_err(|error| format!("the array's file: {error}"))?;
                record.flaw.map_or_else(|| self.array(item, record.cells.iter().map(|cell| &*cell.text)), Err)
            }
            (GridDbType::Array(item), None) if cell.text.is_empty() => self.array(item, std::iter::empty()),
            (GridDbType::Array(item), None) => self.array(item, cell.text.split(',')),
            (_, Some(bytes)) => self.scalar(
                kind.stored_as(),
                str::from_utf8(&bytes).map_err(|_| "the file that holds the value is not UTF-8")?,
            ),
            (_, None) => self.scalar(kind.stored_as(), &cell.text),
        }
    }

    fn read(&self, name: &str) -> Result<Vec<u8>, String> {
        let mut bytes = Vec::new();
        match self.open(name)?.take(ROW_BYTES as u64 + 1).read_to_end(&mut bytes) {
            Ok(..=ROW_BYTES) => Ok(bytes),
            Ok(_) => Err(format!("{} exceeds the row size limit of {ROW_BYTES} bytes", quoted(name))),
            Err(error) => Err(format!("reading {}: {error}", quoted(name))),
        }
    }

    fn scalar(&self, kind: ColumnType, text: &str) -> Result<Value, String> {
        match kind {
            // GridDB quotes every value, so a marker in a STRING is text, as in a CSV file.
            ColumnType::String => kind.parse(text),
            _ if self.options.nulls.iter().any(|marker| marker == text) => Ok(Value::Null),
            ColumnType::Float | ColumnType::Double if NOT_FINITE.contains(&text) => Err(format!(
                "a container cannot hold the value {text}. To import this value as NULL, add --null \
                     {text}"
            )),
            _ => Notation::American.parse(kind, text, self.options),
        }
    }

    fn array<'t>(&self, kind: ColumnType, items: impl Iterator<Item = &'t str>) -> Result<Value, String> {
        let items = items.map(|text| self.scalar(kind, text).map(|value| kind.to_json(&value)));
        Ok(Value::Text(items.collect::<Result<serde_json::Value, _>>()?.to_string()))
    }
}
