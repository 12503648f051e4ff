//! Mutates fuzz inputs.

use crate::random::Random;

/// The size limit of a mutated input.
const INPUT_BYTES: usize = 64 * 1024;
/// Typical boundary values of integer fields.
const EDGES: [u64; 10] =
    [0, 1, 0x7f, 0x80, 0xff, 0xffff, 0x7fff_ffff, 0xffff_ffff, 0x7fff_ffff_ffff_ffff, u64::MAX];

/// Applies one to four random mutations to an input. Some mutations copy bytes from the inputs in `others`, so `others`
/// must not be empty.
pub fn mutate(input: &mut Vec<u8>, others: &[Vec<u8>], random: &mut Random) {
    for _ in 0..random.below(1..5) {
        mutate_once(input, others, random);
    }
    input.truncate(INPUT_BYTES);
}

fn mutate_once(input: &mut Vec<u8>, others: &[Vec<u8>], random: &mut Random) {
    let mut place = |len: usize| {
        usize::try_from(random.below(0..len as u64 + 1)).expect("invariant: the result is at most `len`")
    };
    let at = place(input.len());
    let to = place(input.len());
    let other = place(others.len() - 1);
    let range = at.min(to)..at.max(to);
    let from = place(others[other].len());
    let number = random.draw();
    let kind = random.below(0..10);
    match kind {
        0 => input.iter_mut().skip(at).take(1).for_each(|byte| *byte ^= 1 << (number % 8)),
        1 => input.iter_mut().skip(at).take(1).for_each(|byte| *byte = number as u8),
        2 => input.insert(at, number as u8),
        3 => input.truncate(at),
        4 => drop(input.drain(range)),
        5 => {
            // Repeats a slice of the input, to create deep nesting and long lists.
            let part = input[range.start..range.end.min(range.start + 64)].to_vec();
            let part = part.repeat((number % 300) as usize);
            input.splice(at..at, part);
        }
        6 => {
            input.truncate(at);
            input.extend_from_slice(&others[other][from..]);
        }
        7 | 8 => {
            // Sets a field of 1, 2, 4 or 8 bytes to a boundary value.
            let edge = EDGES[(number % 10) as usize].wrapping_add(number >> 8 & 1).to_be_bytes();
            let width = 1 << (number >> 16 & 3);
            input.iter_mut().skip(at).zip(&edge[8 - width..]).for_each(|(byte, new)| *byte = *new);
        }
        _ => {
            // Increases or decreases a byte by one.
            let step = if number.is_multiple_of(2) { 1 } else { u8::MAX };
            input.iter_mut().skip(at).take(1).for_each(|byte| *byte = byte.wrapping_add(step));
        }
    }
}
