//! The syntax of a partition configuration: `Key = value` lines, and a section `[NAME]` for each partition.

use std::collections::BTreeMap;
use std::fmt::Display;

const MOST_PARTITIONS: usize = 256;
/// The maximum length of a partition name. It leaves room for the table name within PostgreSQL's 63-byte limit on
/// identifiers.
const LONGEST_NAME: usize = 30;
const KEYS: [&str; 12] = [
    "MinLimit",
    "MaxLimit",
    "LimitStartPos",
    "IsHashed",
    "Home",
    "Tablespace",
    "IsRemote",
    "Host",
    "Port",
    "Database",
    "User",
    "Server",
];
/// The optional key that lists the sections.
const LIST: &str = "Partitions";

pub(super) type PartitionResult<T> = Result<T, PartitionError>;

/// An error in a partition configuration.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct PartitionError(pub(super) String);

#[derive(Default)]
pub(super) struct PartitionSection<'a> {
    pub(super) name: &'a str,
    values: BTreeMap<&'static str, &'a str>,
}

impl PartitionSection<'_> {
    pub(super) fn text(&self, key: &str) -> Option<&str> {
        self.values.get(key).copied().filter(|value| !value.is_empty())
    }

    pub(super) fn parse<T>(
        &self,
        key: &str,
        expected: &str,
        parse: impl Fn(&str) -> Option<T>,
    ) -> PartitionResult<Option<T>> {
        let invalid = |text| self.error(format!("{key} is {text:?}, but must be {expected}"));
        self.text(key).map(|text| parse(text).ok_or_else(|| invalid(text))).transpose()
    }

    pub(super) fn flag(&self, key: &str) -> PartitionResult<Option<bool>> {
        self.parse(key, "Yes or No", |text| match text.to_ascii_lowercase().as_str() {
            "yes" | "true" | "1" => Some(true),
            "no" | "false" | "0" => Some(false),
            _ => None,
        })
    }

    pub(super) fn error(&self, reason: impl Display) -> PartitionError {
        PartitionError(format!("partition {}: {reason}", self.name))
    }
}

#[derive(Default)]
pub(super) struct PartitionFile<'a> {
    /// The values that precede the first section. They apply to every section that does not override them.
    defaults: PartitionSection<'a>,
    pub(super) sections: Vec<PartitionSection<'a>>,
}

impl<'a> PartitionFile<'a> {
    pub(super) fn parse(text: &'a str) -> PartitionResult<Self> {
        let mut file = Self::default();
        // `trim` also removes non-breaking spaces, which are common in text copied from a web page.
        for (line, number) in text.lines().flat_map(|line| line.split('\r')).map(str::trim).zip(1..) {
            let line = without_comment(line);
            let added = match (
                line.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')),
                line.split_once('='),
            ) {
                _ if line.is_empty() => Ok(()),
                (Some(name), _) => file.add_section(name.trim()),
                (None, Some((key, value))) => file.add_value(key.trim(), without_quotes(value.trim())),
                (None, None) => Err("expected [NAME] or Key = value".to_owned()),
            };
            added.map_err(|reason| PartitionError(format!("line {number}: {reason}")))?;
        }
        for section in &mut file.sections {
            for (key, value) in &file.defaults.values {
                section.values.entry(key).or_insert(value);
            }
        }
        file.check_list()?;
        Ok(file)
    }

    fn add_section(&mut self, name: &'a str) -> Result<(), String> {
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.".contains(c);
        if !(1..=LONGEST_NAME).contains(&name.len()) || !name.chars().all(is_allowed) {
            return Err(format!(
                "the name {name:?} must have 1 to {LONGEST_NAME} characters from A-Z a-z 0-9 _ - ."
            ));
        }
        if self.has_section(name) {
            return Err(format!("partition {name} is defined twice"));
        }
        if self.sections.len() == MOST_PARTITIONS {
            return Err(format!(
                "too many partitions: partition {name} is number {}, but the limit is {MOST_PARTITIONS}",
                MOST_PARTITIONS + 1
            ));
        }
        self.sections.push(PartitionSection { name, values: BTreeMap::new() });
        Ok(())
    }

    fn add_value(&mut self, key: &str, value: &'a str) -> Result<(), String> {
        let mut known = KEYS.into_iter().chain(self.sections.is_empty().then_some(LIST));
        let Some(key) = known.find(|known| known.eq_ignore_ascii_case(key)) else {
            return Err(format!("unknown key {key:?}: correct it, or begin the line with #"));
        };
        match self.sections.last_mut().unwrap_or(&mut self.defaults).values.insert(key, value) {
            Some(_) => Err(format!("{key} is set twice")),
            None => Ok(()),
        }
    }

    fn has_section(&self, name: &str) -> bool {
        self.sections.iter().any(|section| section.name.eq_ignore_ascii_case(name))
    }

    fn check_list(&self) -> PartitionResult<()> {
        let Some(list) = self.defaults.text(LIST) else { return Ok(()) };
        let listed = || list.split([';', ',']).map(str::trim).filter(|name| !name.is_empty());
        if let Some(name) = listed().find(|name| !self.has_section(name)) {
            return Err(PartitionError(format!("{LIST} lists {name:?}, which has no section")));
        }
        match self
            .sections
            .iter()
            .find(|section| !listed().any(|name| name.eq_ignore_ascii_case(section.name)))
        {
            Some(section) => Err(section.error(format!("it is not listed in {LIST}"))),
            None => Ok(()),
        }
    }
}

fn without_comment(line: &str) -> &str {
    if line.starts_with(['#', ';']) {
        return "";
    }
    let mut before_marks = line.match_indices('#').map(|(at, _)| &line[..at]);
    before_marks.find(|before| before.ends_with(char::is_whitespace)).map_or(line, str::trim_end)
}

fn without_quotes(value: &str) -> &str {
    ['"', '\''].into_iter().find_map(|quote| value.strip_prefix(quote)?.strip_suffix(quote)).unwrap_or(value)
}
