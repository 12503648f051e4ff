// Displays bytes of unknown format. Tries text (including JSON) first, then CBOR, and falls back to hex.

import { toHex, toText } from './bytes.js';
import { decodeCbor } from './cbor.js';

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

/** @type {(bytes: Bytes) => string} */
export const guess = bytes =>
  attempt(() => toText(bytes)) ?? attempt(() => notation(decodeCbor(bytes))) ?? toHex(bytes);
