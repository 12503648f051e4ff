//! Hex in lower case, in which the ledger writes keys, ids and addresses.

pub(crate) fn encode(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.map(|digit| char::from(b"0123456789abcdef"[usize::from(digit)])).collect()
}

pub(crate) fn decode(text: &[u8]) -> Option<Vec<u8>> {
    let byte = |pair: &[u8]| Some(digit(pair[0])? << 4 | digit(*pair.get(1)?)?);
    text.chunks(2).map(byte).collect()
}

pub(crate) fn digit(character: u8) -> Option<u8> {
    match character {
        b'0'..=b'9' => Some(character - b'0'),
        b'a'..=b'f' => Some(character - b'a' + 10),
        _ => None,
    }
}

/// Whether all eight bytes are digits.
pub(crate) fn are_digits(word: u64) -> bool {
    const EACH: u64 = 0x0101_0101_0101_0101;
    // Sets the top bit of each byte that is at least `least`. Bytes of ASCII carry nothing into their neighbours.
    let from = |least: u8| word.wrapping_add(EACH * u64::from(0x80 - least));
    let digits = from(b'0') & !from(b'9' + 1) | from(b'a') & !from(b'f' + 1);
    digits & !word & (EACH << 7) == EACH << 7
}

#[cfg(test)]
mod tests {
    use crate::Key;

    #[test]
    fn every_character_of_a_key_is_checked_and_compared() {
        for length in [64, 66] {
            let plain: Key = "0".repeat(length).parse().unwrap();
            for (place, character) in
                (0..length).flat_map(|place| ('\0'..='\u{ff}').map(move |it| (place, it)))
            {
                let rest = (length - place).saturating_sub(character.len_utf8());
                let key = format!("{}{character}{}", "0".repeat(place), "0".repeat(rest)).parse::<Key>();
                assert_eq!(
                    key.is_ok(),
                    matches!(character, '0'..='9' | 'a'..='f'),
                    "{character:?} at {place}"
                );
                assert_eq!(key.is_ok_and(|key| key == plain), character == '0');
            }
        }
    }
}
