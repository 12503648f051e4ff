//! Recognizes an id that a program or a spreadsheet has written in place of a missing value. All payments would share
//! such an id, so only the first would be made.
//!
//! The ledger accepts these ids. The rule is for programs that take ids from others: the gateway, and files of payments.

/// What spreadsheets, databases and programs write in place of a value that they could not find or compute.
const PLACEHOLDERS: &str =
    "#na #n/a #nv n/a n.a. k.a. null (null) <null> \\n none nil nan nat <na> undefined tbd";
/// What formulas and programs insert into a longer id, as in `2027-01/None`. Case matters, so that names still pass.
const INSERTED_PLACEHOLDERS: &str = "#N/A #NV None NULL null NaN nan NaT <NA> undefined [object %s %d %v \
                                     00000000-0000-0000-0000-000000000000";
/// Parts of templates that need no name to be recognized.
const TEMPLATE_MARKS: [&str; 5] = ["${", "$(", "{{", "{}", "{0}"];

/// Whether a transfer id or an idempotency key stands for a missing value, or is a template that nothing has filled in.
pub fn is_placeholder_id(text: &str) -> bool {
    // Spreadsheets' errors have these forms in every language: `#REF!`, `#NAME?` and `Err:502`.
    let is_error = (text.starts_with('#') && text.ends_with(['!', '?'])) || text.starts_with("Err:");
    let lowercase = text.to_lowercase();
    is_error
        || PLACEHOLDERS.split(' ').any(|placeholder| placeholder == lowercase)
        || INSERTED_PLACEHOLDERS.split(' ').any(|placeholder| has_word(text, placeholder))
        || is_template(text)
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

fn is_template(text: &str) -> bool {
    TEMPLATE_MARKS.iter().any(|mark| text.contains(mark))
        || has_name_between(text, '{', '}')
        || has_name_between(text, '<', '>')
        || has_shell_variable(text)
}

/// Finds `{order.id}`, and Go's `<nil>` and `<no value>`. A name has no digits, so that a GUID in braces passes.
fn has_name_between(text: &str, opening: char, closing: char) -> bool {
    text.split(opening).skip(1).any(|rest| {
        let Some((name, _)) = rest.split_once(closing) else { return false };
        name.starts_with(is_in_name)
            && name.chars().all(|character| is_in_name(character) || ". ".contains(character))
    })
}

/// Finds `$ID` and `invoice-$number`, but neither `US$5` nor `A$B`.
fn has_shell_variable(text: &str) -> bool {
    text.match_indices('$').any(|(at, _)| {
        let rest = &text[at + 1..];
        !text[..at].ends_with(char::is_alphanumeric)
            && rest.starts_with(is_in_name)
            && !rest.trim_start_matches(is_in_name).starts_with(char::is_alphanumeric)
    })
}

fn is_in_name(character: char) -> bool {
    character.is_ascii_alphabetic() || character == '_'
}

#[cfg(test)]
mod tests {
    use super::is_placeholder_id;

    #[test]
    fn missing_values_and_unfilled_templates_are_placeholders_and_ordinary_ids_are_not() {
        let placeholders = "undefined|NULL|None|NaN|nil|<nil>|<no value>|[object Object]|#REF!|invoice-undefined|\
            2027/None/1|pay-%!s(<nil>)|${id}|pay-${row.id2}|$ID|pay-$invoice_id/1|$(uuidgen)|{{ id }}|pay-{id}|\
            pay-#{order.id}|pay-{}|pay-{0}|pay-%s|<ID>|00000000-0000-0000-0000-000000000000";
        for id in placeholders.split('|') {
            assert!(is_placeholder_id(id), "{id}");
        }
        let ordinary = "RE 2027/1#2+ü|0|..|annulled-7|Nancy|Nan Li 3|nonesuch|US$5|$100|A$B|$a1b2|5%discount|a<b|\
            {3F2504E0-4F89-11D3-9A0C-0305E82C3301}|{ab12cd34}|<17@mail.example>|請求書7";
        for id in ordinary.split('|') {
            assert!(!is_placeholder_id(id), "{id}");
        }
    }
}
