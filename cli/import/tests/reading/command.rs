//! Reads a file as a command does, with its flags as words. So a test can apply the choices of a refusal.

use std::io::Cursor;

use import::{
    CsvOptions, CsvTable, ImportError, InferredSchema, PaymentList, PaymentOptions, SchemaWishes, TableFile,
};
use txfamilies::container::TableSchema;

use crate::{describe, schema_of};

/// What the file is read for.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target<'a> {
    /// An import with `--create`. The result begins with a line of the new columns.
    Create,
    /// An import into these columns, in the form that [`schema_of`] takes.
    Container(&'a str),
    Payments,
}

/// Why the command would stop. Bad rows and faulty payments have no choices.
#[derive(Debug, PartialEq)]
pub(crate) struct Refusal {
    pub(crate) reason: String,
    pub(crate) choices: Vec<Vec<String>>,
}

impl From<ImportError> for Refusal {
    fn from(error: ImportError) -> Self {
        Self { reason: error.to_string(), choices: error.choices().to_vec() }
    }
}

impl Target<'_> {
    /// Returns the rows or the payments, one in each line.
    pub(crate) fn read(self, file: impl AsRef<[u8]>, flags: &[&str]) -> Result<String, Refusal> {
        let (options, wishes) = parsed(flags);
        let open = || TableFile::open(Cursor::new(file.as_ref()), &options);
        match self {
            Self::Create => {
                let mut file = open()?;
                let schema = InferredSchema::of(&mut file, &options, &wishes)?.schema;
                Ok(format!("{}\n{}", columns(&schema), rows(&mut file, &schema, &options)?))
            }
            Self::Container(columns) => rows(&mut open()?, &schema_of(columns), &options),
            Self::Payments => payments(file.as_ref(), &payment_options(options.clone())),
        }
    }

    #[track_caller]
    pub(crate) fn refusal(self, file: impl AsRef<[u8]>, flags: &[&str]) -> Refusal {
        self.read(file, flags).unwrap_err()
    }

    /// Adds the first choice of each refusal to the flags, as a user would. Returns the refusals and the last result.
    pub(crate) fn read_as_advised(self, file: impl AsRef<[u8]>) -> (Vec<Refusal>, Result<String, Refusal>) {
        const MOST_ROUNDS: usize = 4;
        let mut refusals: Vec<Refusal> = Vec::new();
        loop {
            let flags: Vec<_> =
                refusals.iter().flat_map(|refusal| &refusal.choices[0]).map(String::as_str).collect();
            match self.read(&file, &flags) {
                Err(refusal) if !refusal.choices.is_empty() && refusals.len() < MOST_ROUNDS => {
                    refusals.push(refusal);
                }
                result => return (refusals, result),
            }
        }
    }

    /// Asserts that the file is refused with these words and choices, and that the first choice gives `expected`.
    #[track_caller]
    pub(crate) fn assert_resolved(
        self,
        file: impl AsRef<[u8]>,
        words: &str,
        choices: &[&str],
        expected: &str,
    ) {
        let refusal = self.refusal(&file, &[]);
        assert!(refusal.reason.contains(words), "{words:?} is missing from {refusal:?}");
        let offered: Vec<_> = refusal.choices.iter().map(|flags| flags.join(" ")).collect();
        assert_eq!(offered, choices, "{}", refusal.reason);
        let flags: Vec<_> = refusal.choices[0].iter().map(String::as_str).collect();
        assert_eq!(self.read(&file, &flags).as_deref(), Ok(expected), "with {flags:?}");
    }
}

pub(crate) fn parsed(flags: &[&str]) -> (CsvOptions, SchemaWishes) {
    let (mut options, mut wishes) = (CsvOptions::default(), SchemaWishes::default());
    let mut words = flags.iter().copied();
    while let Some(flag) = words.next() {
        let mut value = || words.next().unwrap();
        match flag {
            "--dates" => options.times.order = Some(value().parse().unwrap()),
            "--decimal" => options.decimal = Some(value().parse().unwrap()),
            "--drop-zeros" => options.drops_zeros.push(value().parse().unwrap()),
            "--encoding" => options.encoding = Some(value().parse().unwrap()),
            "--header-line" => options.header_line = Some(value().parse().unwrap()),
            "--ignore" => options.ignored.push(value().to_owned()),
            "--ignore-others" => options.ignores_others = true,
            "--map" => {
                let (heading, column) = value().rsplit_once('=').unwrap();
                options.mapped.push((heading.to_owned(), column.parse().unwrap()));
            }
            "--multiline-cells" => options.has_multiline_cells = true,
            "--notation" => {
                let (column, notation) = value().split_once('=').unwrap();
                options.notations.push((column.parse().unwrap(), notation.parse().unwrap()));
            }
            "--null" => options.nulls.push(value().to_owned()),
            "--rejects" => options.rejects_lines = true,
            "--separator" => options.separator = Some(value().parse().unwrap()),
            "--totals" => options.totals = Some(value().parse().unwrap()),
            "--type" => {
                let (column, kind) = value().split_once('=').unwrap();
                wishes.types.push((column.to_owned(), kind.parse().unwrap()));
            }
            _ => unreachable!("no test knows the flag {flag}"),
        }
    }
    (options, wishes)
}

fn columns(schema: &TableSchema) -> String {
    let mut texts: Vec<_> =
        schema.columns().iter().map(|column| format!("{} {}", column.name, column.kind)).collect();
    for at in schema.key() {
        texts[*at].push_str(" key");
    }
    texts.join("; ")
}

fn rows(file: &mut TableFile<'_>, schema: &TableSchema, options: &CsvOptions) -> Result<String, Refusal> {
    let table = CsvTable::survey(file, schema, options)?;
    let (mut good, mut bad) = (Vec::new(), Vec::new());
    for row in table.rows(file)? {
        let row = row?;
        let lines = if row.values.is_ok() { &mut good } else { &mut bad };
        lines.push(describe(schema, row));
    }
    if bad.is_empty() {
        Ok(good.join("\n"))
    } else {
        Err(Refusal { reason: bad.join("\n"), choices: Vec::new() })
    }
}

pub(crate) fn payment_options(format: CsvOptions) -> PaymentOptions {
    PaymentOptions { format, coin: "DEC".into(), decimals: 7, most_lines: 100, ..PaymentOptions::default() }
}

pub(crate) fn payments(file: &[u8], options: &PaymentOptions) -> Result<String, Refusal> {
    let list = PaymentList::read(Cursor::new(file), options)?;
    let faults: Vec<_> =
        list.faults.iter().map(|fault| format!("line {}: {}", fault.line, fault.message)).collect();
    if !faults.is_empty() {
        return Err(Refusal { reason: faults.join("\n"), choices: Vec::new() });
    }
    let lines: Vec<_> = list
        .rows
        .into_iter()
        .map(|row| format!("{} {} {}", row.payee.unwrap(), row.amount.unwrap(), row.id.unwrap()))
        .collect();
    Ok(lines.join("\n"))
}
