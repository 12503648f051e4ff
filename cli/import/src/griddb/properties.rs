//! Translates GridDB's description of a container into a dgt schema.

use serde::Deserialize;
use txfamilies::container::limits::INDEXED_COLUMNS;
use txfamilies::container::{Column, ColumnType, Identifier, TableSchema};

use super::cells::GridDbType;
use crate::source::quoted;

/// The name of the key column that is added when a GridDB collection has no key.
const ROW_NUMBER: &str = "row_no";

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct GridDbProperties {
    version: String,
    database: Option<String>,
    container: String,
    container_type: String,
    container_file_type: Option<String>,
    container_file: Option<OneOrMore>,
    time_interval_info: Vec<IntervalProperties>,
    column_set: Vec<ColumnProperties>,
    row_key_set: Vec<String>,
    /// Whether the first column is the key. Used by GridDB 4.2 and earlier.
    row_key_assigned: bool,
    index_set: Vec<IndexProperties>,
    #[serde(flatten)]
    partition_expiry: ExpiryProperties,
    time_series_properties: Option<ExpiryProperties>,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum OneOrMore {
    One(String),
    More(Vec<String>),
}

impl OneOrMore {
    fn as_slice(&self) -> &[String] {
        match self {
            Self::One(name) => std::slice::from_ref(name),
            Self::More(names) => names,
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct IntervalProperties {
    container_file: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ColumnProperties {
    column_name: String,
    r#type: GridDbType,
    not_null: Option<bool>,
}

#[derive(Deserialize)]
struct IndexProperties {
    #[serde(rename = "columnNames", alias = "columnName")]
    columns: OneOrMore,
}

#[derive(Default, Deserialize)]
struct ExpiryProperties {
    #[serde(rename = "expirationTime", alias = "rowExpirationElapsedTime")]
    time: Option<i64>,
    #[serde(rename = "expirationTimeUnit", alias = "rowExpirationTimeUnit")]
    unit: Option<String>,
}

impl GridDbProperties {
    pub(super) fn parse_all(json: &str) -> Result<Vec<Self>, String> {
        let all = match json.trim_start().starts_with('[') {
            true => serde_json::from_str(json),
            false => serde_json::from_str(json).map(|one: Self| vec![one]),
        };
        let reason = match all {
            Ok(all) if !all.is_empty() && all.iter().all(|it| !it.column_set.is_empty()) => return Ok(all),
            Ok(_) => "it has no columnSet".to_owned(),
            Err(error) => error.to_string(),
        };
        Err(format!("not the _properties.json of a GridDB export: {reason}"))
    }

    /// The container's name, prefixed with its database unless that is the default database.
    pub(super) fn name(&self) -> String {
        match self.database.as_deref().filter(|database| !database.eq_ignore_ascii_case("public")) {
            Some(database) => format!("{database}.{}", self.container),
            None => self.container.clone(),
        }
    }

    /// Whether the rows after the line `"$","LABEL"` belong to this container.
    pub(super) fn has_label(&self, label: &str) -> bool {
        let label = label.trim().to_ascii_lowercase();
        let name = self.name().to_ascii_lowercase();
        let rest = label.strip_prefix("public.").unwrap_or(&label).strip_prefix(&name);
        // If the export is split into time intervals, the label ends with the interval's dates.
        let is_interval = |rest: &str| rest.replace(|it: char| it.is_ascii_digit(), "") == "_--_--";
        rest.is_some_and(|rest| rest.is_empty() || is_interval(rest))
    }

    pub(super) fn has_escapes(&self) -> bool {
        !self.version.starts_with("1.") && !self.version.starts_with("2.")
    }

    pub(super) fn files(&self) -> Result<Vec<String>, String> {
        if let Some(other) = self.container_file_type.as_ref().filter(|it| !it.eq_ignore_ascii_case("csv")) {
            return Err(format!("the export's format is {}; export it as CSV instead", quoted(other)));
        }
        Ok(match &self.time_interval_info[..] {
            [] => self.container_file.iter().flat_map(OneOrMore::as_slice).cloned().collect(),
            intervals => intervals.iter().map(|interval| interval.container_file.clone()).collect(),
        })
    }

    pub(super) fn types(&self) -> impl ExactSizeIterator<Item = GridDbType> {
        self.column_set.iter().map(|column| column.r#type)
    }

    pub(super) fn has_column(&self, name: &str) -> bool {
        self.column_set.iter().any(|column| is_same(&column.column_name, name))
    }

    /// Builds the schema, and adds a note for each way in which it differs from the GridDB container. `mapped` gives
    /// columns other names.
    pub(super) fn schema(
        &self,
        mapped: &[(String, Identifier)],
        notes: &mut Vec<String>,
    ) -> Result<TableSchema, String> {
        let names = self.column_set.iter().map(|column| &column.column_name);
        let problems: Vec<_> = names.filter_map(|name| self.name_here(name, mapped).err()).collect();
        if !problems.is_empty() {
            return Err(problems.join("; "));
        }
        let mut columns = Vec::new();
        for ColumnProperties { column_name, r#type, not_null } in &self.column_set {
            let column = Column::new(self.name_here(column_name, mapped)?, r#type.stored_as());
            notes.extend(
                r#type.text_format().map(|format| format!("{} becomes a STRING with {format}", column.name)),
            );
            columns.push(Column { not_null: not_null.unwrap_or(false), ..column });
        }
        let key = if !self.row_key_set.is_empty() {
            self.row_key_set.iter().map(|name| self.name_here(name, mapped)).collect::<Result<_, _>>()?
        } else if self.has_key() {
            vec![columns[0].name.clone()]
        } else {
            notes.push(format!("the collection has no key, so row numbers are added as column {ROW_NUMBER}"));
            columns.push(Column::new(ROW_NUMBER.parse()?, ColumnType::Long));
            vec![ROW_NUMBER.parse()?]
        };
        let wanted = columns.iter_mut().zip(&self.column_set);
        let wanted =
            wanted.filter(|(column, original)| column.name != key[0] && self.begins_an_index(original));
        for (earlier, (column, _)) in wanted.enumerate() {
            column.indexed = earlier < INDEXED_COLUMNS;
            if !column.indexed {
                notes.push(format!("{} is not indexed: the limit is {INDEXED_COLUMNS} indexes", column.name));
            }
        }
        TableSchema::new(columns, &key)
    }

    pub(super) fn keep_ms(&self, notes: &mut Vec<String>) -> Result<Option<u64>, String> {
        let mut expiries = self.time_series_properties.iter().chain([&self.partition_expiry]);
        let expiry = expiries.find_map(|it| it.time.filter(|time| *time > 0).zip(it.unit.as_ref()));
        let Some((time, unit)) = expiry else { return Ok(None) };
        if !self.is_time_series() {
            notes.push("the rows will not expire, because this is not a time series".to_owned());
            return Ok(None);
        }
        let unit_ms = match unit.to_ascii_uppercase().as_str() {
            "DAY" => 86_400_000,
            "HOUR" => 3_600_000,
            "MINUTE" => 60_000,
            "SECOND" => 1_000,
            "MILLISECOND" => 1,
            _ => return Err(format!("unknown unit of time {}", quoted(unit))),
        };
        Ok(Some(time.unsigned_abs().saturating_mul(unit_ms)))
    }

    fn is_time_series(&self) -> bool {
        self.container_type.replace('_', "").eq_ignore_ascii_case("timeseries")
    }

    fn has_key(&self) -> bool {
        !self.row_key_set.is_empty() || self.row_key_assigned || self.is_time_series()
    }

    /// The name that a column has on the ledger, whose rules for names are stricter.
    fn name_here(&self, name: &str, mapped: &[(String, Identifier)]) -> Result<Identifier, String> {
        if let Some((_, new)) = mapped.iter().find(|(old, _)| is_same(old, name)) {
            return Ok(new.clone());
        }
        let is_free = |name: &Identifier| {
            let alone = TableSchema::new(
                vec![Column::new(name.clone(), ColumnType::Long)],
                std::slice::from_ref(name),
            );
            alone.is_ok() && (self.has_key() || !name.matches(ROW_NUMBER))
        };
        name.trim().parse().ok().filter(is_free).ok_or_else(|| {
            format!(
                "a column cannot be named {} here, so add --map {}=NAME",
                quoted(name),
                name.escape_debug()
            )
        })
    }

    fn begins_an_index(&self, column: &ColumnProperties) -> bool {
        let mut firsts = self.index_set.iter().filter_map(|index| index.columns.as_slice().first());
        firsts.any(|first| is_same(first, &column.column_name))
    }
}

/// GridDB ignores letter case in names.
fn is_same(one: &str, other: &str) -> bool {
    one.trim().eq_ignore_ascii_case(other.trim())
}
