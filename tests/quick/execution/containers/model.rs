//! A naive reference model of containers. The first two columns of each container form its key. The model deletes rows
//! as soon as they expire or their container is dropped.

use std::collections::BTreeMap;

use txfamilies::container::{Alteration, Column, Row, Value, Verb};

#[derive(Clone, Debug)]
pub(super) struct ModelTable {
    pub(super) columns: Vec<Column>,
    pub(super) rows: BTreeMap<(i64, String), Row>,
    keep_ms: Option<u64>,
    expired_until: i64,
    insert_only: bool,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Model(pub(super) BTreeMap<&'static str, ModelTable>);

pub(super) fn key_of(row: &[Value]) -> (i64, String) {
    let [Value::Integer(time), Value::Text(name), ..] = row else { panic!("{row:?}") };
    (*time, name.clone())
}

impl Model {
    pub(super) fn expire(&mut self, now_ms: u64) {
        for table in self.0.values_mut() {
            let limit = table.keep_ms.map_or(0, |keep_ms| (now_ms - keep_ms).cast_signed());
            table.expired_until = table.expired_until.max(limit);
            table.rows.retain(|(time, _), _| *time > table.expired_until);
        }
    }

    /// The model after a command, or `None` if the command is rejected.
    pub(super) fn after(mut self, name: &'static str, verb: &Verb, now_ms: u64) -> Option<Self> {
        let table = match (verb, self.0.remove(name)) {
            (Verb::Create(schema, options), None) => Some(ModelTable {
                columns: schema.columns().to_vec(),
                rows: BTreeMap::new(),
                keep_ms: options.keep_ms,
                expired_until: 0,
                insert_only: options.insert_only,
            }),
            (Verb::Put(rows), Some(table)) => Some(rows.iter().try_fold(table, ModelTable::put)?),
            (Verb::Delete(keys), Some(mut table)) if !table.insert_only => {
                table.rows.retain(|key, _| !keys.iter().any(|deleted| key_of(deleted) == *key));
                Some(table)
            }
            (Verb::Alter(alteration), Some(table)) => Some(table.alter(alteration)?),
            (Verb::Drop, Some(table)) if !table.insert_only => None,
            _ => return None,
        };
        self.0.extend(table.map(|table| (name, table)));
        self.expire(now_ms);
        Some(self)
    }
}

impl ModelTable {
    fn put(mut self, row: &Row) -> Option<Self> {
        let key = key_of(row);
        let mut row = row.clone();
        while row.pop_if(|last| *last == Value::Null).is_some() {}
        let is_expired = key.0 <= self.expired_until;
        let replaces = self.rows.insert(key, row.clone()).is_some_and(|old| old != row);
        (!(is_expired || self.insert_only && replaces)).then_some(self)
    }

    fn alter(mut self, alteration: &Alteration) -> Option<Self> {
        for column in &mut self.columns {
            if let Some((_, new)) = alteration.rename.iter().find(|(old, _)| *old == column.name) {
                column.name = new.clone();
            }
        }
        self.columns.extend(alteration.add.clone());
        let keep_ms = alteration.keep_ms.unwrap_or(self.keep_ms);
        let shrinks = keep_ms.is_some_and(|new| self.keep_ms.is_none_or(|old| new < old));
        (!(self.insert_only && shrinks)).then_some(Self { keep_ms, ..self })
    }
}
