// SHA-2 (FIPS 180-4). WebCrypto is not used: it lacks SHA-512/256 and is unavailable over plain HTTP.

import { concat, fromInteger } from '../codec/bytes.js';

/** @type {bigint[]} */
const PRIMES = [];
for (let n = 2n; PRIMES.length < 80; n++) if (PRIMES.every(prime => n % prime)) PRIMES.push(n);

/** @type {(value: bigint) => bigint} */
const wrap = value => BigInt.asUintN(64, value);

/** @type {(prime: bigint, degree: bigint) => bigint} */
function fractionOfRoot(prime, degree) {
  let root = 0n;
  for (let bit = 1n << 67n; bit; bit >>= 1n) if ((root | bit) ** degree <= prime << (64n * degree)) root |= bit;
  return wrap(root);
}

const ROUNDS_512 = PRIMES.map(prime => fractionOfRoot(prime, 3n));
const INITIAL_512 = PRIMES.slice(0, 8).map(prime => fractionOfRoot(prime, 2n));
const [ROUNDS_256, INITIAL_256] = [ROUNDS_512, INITIAL_512].map(all =>
  Int32Array.from(all, word => Number(word >> 32n)),
);

/** @type {(bytes: Uint8Array, block: number) => DataView} */
function padded(bytes, block) {
  const zeros = new Uint8Array(-(bytes.length + 1 + block / 8) & (block - 1));
  return new DataView(concat(bytes, [0x80], zeros, fromInteger(8 * bytes.length, block / 8)).buffer);
}

/** @type {(word: number, bits: number) => number} */
const rotr32 = (word, bits) => (word >>> bits) | (word << (32 - bits));

/** @type {typeof concat} */
export function sha256(...parts) {
  const [input, state, w] = [padded(concat(...parts), 64), INITIAL_256.slice(), new Int32Array(64)];
  for (let at = 0; at < input.byteLength; at += 64) {
    for (let t = 0; t < 16; t++) w[t] = input.getInt32(at + 4 * t);
    for (let t = 16; t < 64; t++) {
      const x = w[t - 15],
        y = w[t - 2];
      w[t] =
        w[t - 16] +
        w[t - 7] +
        (rotr32(x, 7) ^ rotr32(x, 18) ^ (x >>> 3)) +
        (rotr32(y, 17) ^ rotr32(y, 19) ^ (y >>> 10));
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let t = 0; t < 64; t++) {
      const t1 = h + (rotr32(e, 6) ^ rotr32(e, 11) ^ rotr32(e, 25)) + ((e & f) ^ (~e & g)) + ROUNDS_256[t] + w[t];
      const t2 = (rotr32(a, 2) ^ rotr32(a, 13) ^ rotr32(a, 22)) + ((a & b) ^ (a & c) ^ (b & c));
      [a, b, c, d, e, f, g, h] = [(t1 + t2) | 0, a, b, c, (d + t1) | 0, e, f, g];
    }
    [a, b, c, d, e, f, g, h].forEach((word, index) => (state[index] += word));
  }
  const digest = new DataView(new ArrayBuffer(32));
  state.forEach((word, index) => digest.setInt32(4 * index, word));
  return new Uint8Array(digest.buffer);
}

/** @type {(word: bigint, bits: bigint) => bigint} */
const rotr64 = (word, bits) => (word >> bits) | (word << (64n - bits));

/**
 * BigInt is slow, but the inputs are small: headers, keys, names and votes.
 * @type {(initial: bigint[], bytes: Uint8Array) => bigint[]}
 */
function digest512(initial, bytes) {
  const [input, state, w] = [padded(bytes, 128), BigUint64Array.from(initial), new BigUint64Array(80)];
  for (let at = 0; at < input.byteLength; at += 128) {
    for (let t = 0; t < 16; t++) w[t] = input.getBigUint64(at + 8 * t);
    for (let t = 16; t < 80; t++) {
      const x = w[t - 15],
        y = w[t - 2];
      w[t] =
        w[t - 16] +
        w[t - 7] +
        (rotr64(x, 1n) ^ rotr64(x, 8n) ^ (x >> 7n)) +
        (rotr64(y, 19n) ^ rotr64(y, 61n) ^ (y >> 6n));
    }
    let [a, b, c, d, e, f, g, h] = state;
    for (let t = 0; t < 80; t++) {
      const t1 = h + (rotr64(e, 14n) ^ rotr64(e, 18n) ^ rotr64(e, 41n)) + ((e & f) ^ (~e & g)) + ROUNDS_512[t] + w[t];
      const t2 = (rotr64(a, 28n) ^ rotr64(a, 34n) ^ rotr64(a, 39n)) + ((a & b) ^ (a & c) ^ (b & c));
      [a, b, c, d, e, f, g, h] = [wrap(t1 + t2), a, b, c, wrap(d + t1), e, f, g];
    }
    [a, b, c, d, e, f, g, h].forEach((word, index) => (state[index] += word));
  }
  return [...state];
}

/** @type {(initial: bigint[], words: number) => typeof concat} */
const variant =
  (initial, words) =>
  (...parts) =>
    concat(
      ...digest512(initial, concat(...parts))
        .slice(0, words)
        .map(word => fromInteger(word, 8)),
    );

export const sha512 = variant(INITIAL_512, 8);
export const sha512_256 = variant(
  digest512(
    INITIAL_512.map(word => word ^ 0xa5a5a5a5a5a5a5a5n),
    concat('SHA-512/256'),
  ),
  4,
);
