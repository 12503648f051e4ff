//! Tables as data, from which both engines are filled.

pub(crate) struct Table {
    pub(crate) name: &'static str,
    /// Such as `id LONG, name STRING, n INTEGER NOT NULL`.
    pub(crate) columns: &'static str,
    /// How many of the first columns are the primary key.
    pub(crate) key_length: usize,
    pub(crate) indexes: &'static [&'static str],
    /// Each value as `dgt container import` reads it, or `None` for NULL.
    pub(crate) rows: Vec<Vec<Option<String>>>,
}

impl Table {
    /// A table whose key is its first column. A row has `|` between its values, and nothing for NULL.
    pub(crate) fn new(
        name: &'static str,
        columns: &'static str,
        rows: impl IntoIterator<Item = impl AsRef<str>>,
    ) -> Self {
        let value = |text: &str| if text.is_empty() { None } else { Some(text.to_owned()) };
        let rows = rows.into_iter().map(|row| row.as_ref().split('|').map(value).collect()).collect();
        Self { name, columns, key_length: 1, indexes: &[], rows }
    }

    pub(crate) fn indexed(self, indexes: &'static [&'static str]) -> Self {
        Self { indexes, ..self }
    }

    /// The argument of `dgt container create`.
    pub(crate) fn definition(&self) -> String {
        format!("{}, {}", self.columns, self.primary_key())
    }

    /// The script that creates and fills the table in PostgreSQL.
    pub(crate) fn script(&self) -> String {
        let name = self.name;
        let columns: Vec<_> =
            self.typed_columns().map(|(name, kind)| format!("{name} {}", postgresql_type(kind))).collect();
        let rows: Vec<_> = self.rows.iter().map(|row| self.tuple(row)).collect();
        format!(
            "CREATE TABLE {name} ({}, {});\nINSERT INTO {name} VALUES {};\nANALYZE {name};\n",
            columns.join(", "),
            self.primary_key(),
            rows.join(",\n")
        )
    }

    fn typed_columns(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        self.columns.split(", ").map(|column| column.split_once(' ').unwrap())
    }

    fn primary_key(&self) -> String {
        let names: Vec<_> = self.typed_columns().take(self.key_length).map(|(name, _)| name).collect();
        format!("PRIMARY KEY ({})", names.join(", "))
    }

    fn tuple(&self, row: &[Option<String>]) -> String {
        assert_eq!(row.len(), self.typed_columns().count(), "{row:?} in {}", self.name);
        let literals = row.iter().zip(self.typed_columns()).map(|(value, (_, kind))| match value {
            None => "NULL".to_owned(),
            Some(hex) if kind == "BLOB" => format!("'\\x{hex}'"),
            Some(text) => quoted(text),
        });
        format!("({})", literals.collect::<Vec<_>>().join(", "))
    }
}

/// The type that a column has in dgt's queries, where small integers and floats are widened.
fn postgresql_type(kind: &str) -> &str {
    match kind {
        "BYTE" | "SHORT" => "integer",
        "LONG" => "bigint",
        "FLOAT" | "DOUBLE" => "double precision",
        "STRING" => "text",
        "BLOB" => "bytea",
        "TIMESTAMP" => "timestamptz",
        _ => kind,
    }
}

pub(super) fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\'', "''"))
}
