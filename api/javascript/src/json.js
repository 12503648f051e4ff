// JSON with exact integers. The built-in functions round those beyond 2^53, or refuse them.

import { fromText, toText } from './core/codec/bytes.js';
import { isRecord } from './forms.js';

/** A string, with its colon if it is a key, or a number. A group for each escape would overflow the stack. */
const TOKEN = /"[^]*?(?<!\\)(?:\\\\)*"(\s*:)?|-?\d[\d.eE+-]*/g;
const BYTES = 'JSON cannot hold bytes, so pass hex, base64 or an array of numbers';

/**
 * Like `JSON.stringify`, as UTF-8. A bigint becomes an integer. What JSON would lose, such as NaN, is refused.
 * @type {(value: unknown) => Dgt.Bytes}
 */
export const encodeJson = value => fromText(textOf(value, false));

/**
 * The same with sorted keys, which is how every client writes the payload of a call with an idempotency key.
 * @type {(value: unknown) => Dgt.Bytes}
 */
export const encodeSortedJson = value => fromText(textOf(value, true));

/**
 * Orders texts as their UTF-8 is ordered. `<` compares UTF-16, which differs beyond U+FFFF.
 * @type {(first: string, second: string) => number}
 */
function byCodePoints(first, second) {
  let at = 0;
  while (at < first.length && first[at] === second[at]) at++;
  return (first.codePointAt(at) ?? -1) - (second.codePointAt(at) ?? -1);
}

/** @type {(value: any, isSorted: boolean) => string} */
function textOf(value, isSorted) {
  if (typeof value === 'bigint') return `${value}`;
  // From 10^21 on, a number is written with an exponent, so nobody takes it for an integer.
  const isRounded = Number.isInteger(value) && !Number.isSafeInteger(value) && Math.abs(value) < 1e21;
  if (isRounded) throw new RangeError('a number beyond 2^53 may have been rounded; use a bigint');
  if (value === null || Number.isFinite(value) || ['boolean', 'string'].includes(typeof value)) {
    return JSON.stringify(value);
  }
  if (Array.isArray(value)) return `[${Array.from(value, item => textOf(item, isSorted))}]`;
  // This comes first, because a Buffer of Node.js has `toJSON`, whose result is no form that a contract expects.
  if (value instanceof Uint8Array) throw new TypeError(BYTES);
  if (typeof value?.toJSON === 'function') return textOf(value.toJSON(), isSorted);
  if (!isRecord(value)) throw new TypeError(`JSON cannot hold this ${Object.prototype.toString.call(value)}`);
  const pairs = Object.entries(value).filter(([, item]) => item !== undefined);
  if (isSorted) pairs.sort(([first], [second]) => byCodePoints(first, second));
  return `{${pairs.map(([key, item]) => `${JSON.stringify(key)}:${textOf(item, isSorted)}`)}}`;
}

/**
 * Like `JSON.parse`, from UTF-8. Every integer becomes a bigint, so that its type does not depend on its size.
 * @type {(bytes: Uint8Array) => any}
 */
export function decodeJson(bytes) {
  const text = toText(bytes);
  // The tokens are found correctly only in valid JSON.
  JSON.parse(text);
  // Integers pass the parser as strings, and a first letter tells them from real ones.
  const marked = text.replace(TOKEN, (token, colon) => {
    if (token[0] === '"') return colon ? token : `"s${token.slice(1)}`;
    return /[.eE]/.test(token) ? token : `"i${token}"`;
  });
  return JSON.parse(marked, (_, value) => {
    if (typeof value !== 'string') return value;
    return value[0] === 'i' ? BigInt(value.slice(1)) : value.slice(1);
  });
}
