//! A fast hash without collision resistance, for simulated roots, simulated signatures and the trace.

/// Mixes two numbers into one (the folded multiplication of wyhash).
pub fn mix(one: u64, other: u64) -> u64 {
    let product = u128::from(one ^ 0xa076_1d64_78bd_642f) * u128::from(other ^ 0xe703_7ed1_a0b4_28db);
    #[allow(clippy::cast_possible_truncation, reason = "the truncation is intended")]
    let low = product as u64;
    let high = (product >> 64) as u64;
    low ^ high
}

pub fn hash(seed: u64, bytes: &[u8]) -> u64 {
    let mut state = mix(seed, bytes.len() as u64);
    let (words, rest) = bytes.as_chunks();
    for word in words {
        state = mix(state, u64::from_le_bytes(*word));
    }
    let mut last = [0; 8];
    last[..rest.len()].copy_from_slice(rest);
    mix(state ^ 0x8ebc_6af0_9c88_c6e3, u64::from_le_bytes(last))
}

/// Hashes a byte string to `N` bytes; `N` must be a multiple of eight.
pub fn digest<const N: usize>(seed: u64, bytes: &[u8]) -> [u8; N] {
    let mut state = hash(seed, bytes);
    let mut out = [0; N];
    for chunk in out.as_chunks_mut().0 {
        state = mix(state, 0x5896_5cd7_2171_3b4d);
        *chunk = state.to_be_bytes();
    }
    out
}
