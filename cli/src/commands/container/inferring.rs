//! `dgt container import --create`: the flags that shape the new container, and how its columns are shown.

use clap::Args;
use import::{CsvOptions, ImportError, InferredSchema, SchemaWishes, TableFile};
use query::ColumnList;
use txfamilies::container::{ColumnType, Identifier, TableSchema};

#[derive(Debug, Args)]
#[command(next_help_heading = "A new container")]
pub(super) struct CreationFlags {
    /// Create the container, with columns and a key that are inferred from the whole file.
    #[arg(long)]
    pub(super) create: bool,
    /// The columns of the key, separated by commas [default: a unique column named like `id`, or else row numbers].
    #[arg(long, value_name = "COLUMNS", value_delimiter = ',', requires = "create")]
    primary_key: Vec<String>,
    /// The type of a column, such as zip=STRING or 'price=DECIMAL(12,2)'; may be repeated.
    #[arg(long = "type", value_name = "COLUMN=TYPE", value_parser = typed_column, requires = "create")]
    types: Vec<(String, ColumnType)>,
}

impl CreationFlags {
    pub(super) fn shapes_schema(&self) -> bool {
        !self.primary_key.is_empty() || !self.types.is_empty()
    }

    pub(super) fn infer(
        &self,
        file: &mut TableFile<'_>,
        options: &CsvOptions,
    ) -> Result<InferredSchema, ImportError> {
        let wishes = SchemaWishes { types: self.types.clone(), key: self.primary_key.clone() };
        let mut inferred = InferredSchema::of(file, options, &wishes)?;
        let as_created = ColumnList::parse(&column_list(&inferred.schema), str::parse)?;
        inferred.notes.extend(as_created.notes);
        Ok(inferred)
    }
}

/// The columns to which `--type` gives a numeric type. The user has thereby accepted the loss of leading zeros.
pub(super) fn chosen_numbers(inferred: &InferredSchema) -> Vec<Identifier> {
    let is_number = |kind| {
        !matches!(kind, ColumnType::Bool | ColumnType::String | ColumnType::Blob | ColumnType::Timestamp)
    };
    let columns = inferred.schema.columns().iter();
    columns
        .filter(|column| is_number(column.kind) && inferred.typed_by_user.contains(&column.name))
        .map(|column| column.name.clone())
        .collect()
}

fn typed_column(text: &str) -> Result<(String, ColumnType), String> {
    let (column, kind) = text.rsplit_once('=').ok_or("expected two parts separated by =")?;
    match &ColumnList::parse(&format!("given {kind}"), str::parse)?.columns[..] {
        [only] if !only.not_null => Ok((column.to_owned(), only.kind)),
        _ => Err("expected one type".to_owned()),
    }
}

/// The columns and the key, as `dgt container create` takes them.
pub(super) fn column_list(schema: &TableSchema) -> String {
    let columns: Vec<_> =
        schema.columns().iter().map(|it| format!("{} {}", in_sql(&it.name), it.kind)).collect();
    let key: Vec<_> = schema.key_columns().map(|column| in_sql(&column.name)).collect();
    format!("{}, PRIMARY KEY ({})", columns.join(", "), key.join(", "))
}

/// Quotes a name only if `create` would misread it.
fn in_sql(name: &Identifier) -> String {
    let parsed = query::parse_columns(&format!("{name} LONG, PRIMARY KEY ({name})"));
    let is_plain = parsed.is_ok_and(|schema| schema.columns()[0].name == *name);
    if is_plain { name.to_string() } else { format!("\"{name}\"") }
}
