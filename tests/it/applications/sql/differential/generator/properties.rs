//! What the generator must know about a row of the table of functions, beyond its types.

use query::SqlType::{self, Blob, Bool, Double, Json, Quotient};
use query::{Signature, SignatureKind};

use super::values::COMPARABLE;

/// Whether the row has one of these names, which are separated by spaces.
pub(super) fn is_named(signature: &Signature, names: &str) -> bool {
    names.split_whitespace().any(|name| name == signature.name)
}

/// Whether exact arguments give the same digits in both engines.
pub(super) fn is_exact(signature: &Signature) -> bool {
    let names = match signature.result {
        Quotient => "+ - * % @ mod abs sign floor ceil ceiling round trunc decimal sum",
        // IEEE 754 prescribes the result.
        Double if !signature.is_extension => {
            "+ - * / @ abs sign floor ceil ceiling round trunc sqrt double date_part percent_rank cume_dist"
        }
        Double => "",
        _ => return true,
    };
    is_named(signature, names)
}

/// Whether a small relative error of an argument stays one in the result.
pub(super) fn is_stable(signature: &Signature) -> bool {
    let is_negation = signature.name == "-" && signature.parameters.len() == 1;
    matches!(signature.result, Quotient | Double)
        && (is_negation || is_named(signature, "* / abs sqrt double"))
}

/// Whether the result depends on the clock or on chance.
pub(super) fn is_volatile(signature: &Signature) -> bool {
    match signature.parameters.len() {
        _ if signature.kind != SignatureKind::Function => false,
        0 => signature.name != "pi" && !signature.is_variadic,
        1 => is_named(signature, "age strftime") && !signature.is_variadic,
        _ => false,
    }
}

/// Whether the result of an aggregate or a window function differs with the order of equal rows.
pub(super) fn depends_on_order(signature: &Signature) -> bool {
    signature.result == Json
        || is_named(signature, "string_agg group_concat row_number ntile first_value last_value nth_value")
}

/// Whether the aggregate is written with `WITHIN GROUP`. PostgreSQL has no such window functions.
pub(super) fn is_ordered_set(signature: &Signature) -> bool {
    is_named(signature, "percentile_cont percentile_disc mode")
}

/// Whether PostgreSQL has `jsonb` where the row has JSON.
pub(super) fn is_jsonb(signature: &Signature) -> bool {
    signature.name.contains("jsonb")
}

/// The types that can stand for `Any`.
pub(super) fn kinds_for_any(signature: &Signature) -> Vec<SqlType> {
    let mut kinds = COMPARABLE.to_vec();
    if is_named(signature, "min max") {
        kinds.retain(|kind| !matches!(kind, Bool | Blob));
    }
    kinds
}
