// Verifies ed25519 signatures (RFC 8032). Like the node, it refuses non-canonical encodings and small-order points.

import { fromInteger, toInteger } from '../codec/bytes.js';
import { sha512 } from './sha2.js';

/** @typedef {bigint[]} Point The extended coordinates x, y, z and t, between -P and P. */

const P = 2n ** 255n - 19n;
const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;
const D = (-121665n * power(121666n, P - 2n)) % P;
const ROOT_OF_MINUS_1 = power(2n, (P - 1n) / 4n);
const NEUTRAL = [0n, 1n, 1n, 0n];

/** @type {(bytes: Uint8Array) => bigint} */
const littleEndian = bytes => toInteger(bytes.slice().reverse());

const BASE = /** @type {Point} */ (decode(fromInteger((4n * power(5n, P - 2n)) % P, 32).reverse()));

/** @type {(base: bigint, exponent: bigint) => bigint} */
function power(base, exponent) {
  let result = 1n;
  for (; exponent; exponent >>= 1n, base = (base * base) % P) if (exponent & 1n) result = (result * base) % P;
  return result;
}

/** @type {(p: Point, q: Point) => Point} */
function add([x1, y1, z1, t1], [x2, y2, z2, t2]) {
  const a = (y1 - x1) * (y2 - x2),
    b = (y1 + x1) * (y2 + x2),
    c = (2n * D * t1 * t2) % P,
    d = (2n * z1 * z2) % P;
  const e = (b - a) % P,
    f = d - c,
    g = d + c,
    h = (b + a) % P;
  return [(e * f) % P, (g * h) % P, (f * g) % P, (e * h) % P];
}

/** @type {(p: Point, q: Point) => boolean} */
function areEqual([x1, y1, z1], [x2, y2, z2]) {
  return (x1 * z2 - x2 * z1) % P === 0n && (y1 * z2 - y2 * z1) % P === 0n;
}

/** @type {(bytes: Uint8Array) => Point | undefined} */
function decode(bytes) {
  const y = BigInt.asUintN(255, littleEndian(bytes));
  const [u, v] = [(y * y - 1n) % P, (D * y * y + 1n) % P];
  const root = u * power((u * v) % P, (P - 5n) / 8n);
  let x = [root % P, (root * ROOT_OF_MINUS_1) % P].find(x => (v * x * x - u) % P === 0n);
  if (x === undefined || y >= P) return undefined;
  if (Number(((x + P) % P) & 1n) !== bytes[31] >> 7) x = -x;
  const point = [x, y, 1n, (x * y) % P];
  const eightfold = [2, 4, 8].reduce(half => add(half, half), point);
  return areEqual(eightfold, NEUTRAL) ? undefined : point;
}

/** @type {(key: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean} */
export function isSigned(key, message, signature) {
  const [a, r, s] = [decode(key), decode(signature.subarray(0, 32)), littleEndian(signature.subarray(32))];
  if (!a || !r || s >= ORDER) return false;
  const k = littleEndian(sha512(signature.subarray(0, 32), key, message)) % ORDER;
  // Computes sB - kA in one pass over the bits of both scalars.
  const minusA = [-a[0], a[1], a[2], -a[3]];
  const summands = [undefined, BASE, minusA, add(BASE, minusA)];
  let sum = NEUTRAL;
  for (let bit = 252n; bit >= 0n; bit--) {
    const summand = summands[Number((s >> bit) & 1n) + 2 * Number((k >> bit) & 1n)];
    sum = add(sum, sum);
    if (summand) sum = add(sum, summand);
  }
  return areEqual(sum, r);
}
