// Displays bytes of unknown format. Tries text (including JSON) first, then CBOR, and falls back to hex.

import { decodeCbor, toHex, toText } from '../client.js';

/** @type {<T>(decode: () => T) => T | undefined} */
export function attempt(decode) {
  try {
    return decode();
  } catch {
    return undefined;
  }
}

/** @type {(value: any) => string} */
export function notation(value) {
  if (value instanceof Uint8Array) return `h'${toHex(value)}'`;
  if (Array.isArray(value)) return `[${value.map(notation).join(', ')}]`;
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value !== 'object' || !value) return String(value);
  return `{${Object.entries(value)
    .map(pair => pair.map(notation).join(': '))
    .join(', ')}}`;
}

/** @param {Bytes} bytes */
export const guess = bytes =>
  attempt(() => toText(bytes)) ?? attempt(() => notation(decodeCbor(bytes))) ?? toHex(bytes);

/** @param {any} value */
export const isMap = value =>
  !!value && typeof value === 'object' && !Array.isArray(value) && !(value instanceof Uint8Array);

/**
 * Lists the fields of nested maps under dotted names. Each row of a list of rows is a field, too.
 * @type {(map: object, prefix?: string) => Field[]}
 */
export const flatten = (map, prefix = '') =>
  Object.entries(map).flatMap(([key, item]) => {
    const field = prefix + (Array.isArray(map) ? Number(key) + 1 : /^\w+$/.test(key) ? key : JSON.stringify(key));
    const isNested = isMap(item) || (Array.isArray(item) && !Array.isArray(map) && Array.isArray(item[0]));
    if (isNested && Object.keys(item).length) return flatten(item, `${field}.`);
    const value = item instanceof Uint8Array ? (attempt(() => toText(item)) ?? item) : item;
    return item === undefined ? [] : { field, value: notation(value) };
  });
