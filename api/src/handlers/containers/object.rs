//! Gives a row's values the names of their columns.

use std::collections::BTreeMap;

use dgt_api_types::{PrivateStatus, Row};
use serde_json::Value;
use txfamilies::container::{COMMITMENT, Column, Definition};

/// Fills in `row` and `private_status`.
///
/// The object contains either the private columns or the commitment. A client that puts back a row with a commitment is
/// refused, so it cannot overwrite private values that it has not read.
pub(super) fn with_object(definition: &Definition, row: Row) -> Row {
    let columns = definition.schema.columns();
    let mut object = by_name(columns, &row.values);
    let mut private_status = None;
    if let (Some(privacy), Some([private @ .., status])) =
        (&definition.options.private, row.values.get(columns.len()..))
    {
        private_status = status.as_str().and_then(PrivateStatus::named);
        if private_status == Some(PrivateStatus::Ok) {
            object.remove(COMMITMENT);
            object.extend(by_name(&privacy.columns, private));
        }
    }
    Row { private_status, row: Some(object), ..row }
}

fn by_name(columns: &[Column], values: &[Value]) -> BTreeMap<String, Value> {
    columns.iter().map(|column| column.name.as_str().to_owned()).zip(values.iter().cloned()).collect()
}
