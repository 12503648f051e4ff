// Decodes CBOR (RFC 8949). Integers become BigInt, maps become objects, and tags are skipped.

import { Reader, concat, toInteger, toText } from './bytes.js';

const DEPTH = 32;
const INDEFINITE = 31;
const BREAK = 0xff;

/** @type {(bytes: Uint8Array) => any} */
export function decodeCbor(bytes) {
  const reader = new Reader(bytes);
  const value = readItem(reader, 0);
  reader.finish();
  return value;
}

/** @type {(reader: Reader, depth: number) => any} */
function readItem(reader, depth) {
  const first = reader.number(1);
  const [major, info] = [first >> 5, first & 31];
  const isIndefinite = info === INDEFINITE && major >= 2 && major <= 5;
  if (depth > DEPTH || (info > 27 && !isIndefinite)) throw new SyntaxError('CBOR');
  const head = info < 24 || isIndefinite ? Uint8Array.of(info) : reader.take(1 << (info - 24));
  const argument = toInteger(head);
  const next = () => readItem(reader, depth + 1);
  const all = (read = next) => (isIndefinite ? untilBreak(reader, read) : reader.list(Number(argument), read));
  const bytes = () => (isIndefinite ? concat(...all()) : reader.take(Number(argument)));
  switch (major) {
    case 0:
      return argument;
    case 1:
      return -1n - argument;
    case 2:
      return bytes();
    case 3:
      return toText(bytes());
    case 4:
      return all();
    case 5:
      return Object.fromEntries(all(() => [next(), next()]));
    case 6:
      return next();
    default:
      return info > 24 ? toFloat(head) : ([false, true][info - 20] ?? null);
  }
}

/** @type {(reader: Reader, read: () => any) => any[]} */
function untilBreak(reader, read) {
  const items = [];
  while (reader.rest[0] !== BREAK) items.push(read());
  reader.take(1);
  return items;
}

/** @type {(bytes: Uint8Array) => number} */
function toFloat(bytes) {
  const view = new DataView(bytes.buffer, bytes.byteOffset);
  if (bytes.length > 2) return bytes.length === 4 ? view.getFloat32(0) : view.getFloat64(0);
  const [sign, exponent, fraction] = [bytes[0] >> 7 ? -1 : 1, (bytes[0] >> 2) & 31, view.getUint16(0) & 1023];
  if (exponent === 31) return fraction ? NaN : sign * Infinity;
  return sign * (exponent ? 1024 + fraction : 2 * fraction) * 2 ** (exponent - 25);
}
