// Converts bytes to and from hex, base64, text and the ledger's encoding (big-endian integers, length-prefixed bytes).

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @type {(text: string) => Dgt.Bytes} */
export const fromText = text => encoder.encode(text);

/** @type {(bytes: Uint8Array) => string} */
export const toText = bytes => decoder.decode(bytes);

const DIGITS = fromText('0123456789abcdef');

/** @type {(bytes: Uint8Array) => string} */
export function toHex(bytes) {
  const codes = new Uint8Array(2 * bytes.length);
  for (let at = 0; at < bytes.length; at++) {
    codes[2 * at] = DIGITS[bytes[at] >> 4];
    codes[2 * at + 1] = DIGITS[bytes[at] & 15];
  }
  return toText(codes);
}

/** @type {(text: string, length: number) => Dgt.Bytes} */
export function fromHex(text, length) {
  const bytes = new Uint8Array(length);
  if (text.length !== 2 * bytes.length || /[^0-9a-f]/.test(text)) throw new SyntaxError('hex');
  // Modulo 39, a follows 9.
  const digit = (at = 0) => (text.charCodeAt(at) % 39) - 9;
  for (let at = 0; at < bytes.length; at++) bytes[at] = 16 * digit(2 * at) + digit(2 * at + 1);
  return bytes;
}

/** @type {(bytes: Uint8Array) => string} */
export function toBase64(bytes) {
  let binary = '';
  for (let at = 0; at < bytes.length; at += 1024) {
    binary += Reflect.apply(String.fromCharCode, null, bytes.subarray(at, at + 1024));
  }
  return btoa(binary);
}

/** @type {(text: string) => Dgt.Bytes} */
export function fromBase64(text) {
  const binary = atob(text);
  // atob accepts spaces and wrong padding, but the node does not.
  if (btoa(binary) !== text) throw new SyntaxError('base64');
  const bytes = new Uint8Array(binary.length);
  for (let at = 0; at < bytes.length; at++) bytes[at] = binary.charCodeAt(at);
  return bytes;
}

/** @type {(bytes: Uint8Array) => bigint} */
export const toInteger = bytes => bytes.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);

/** @type {(value: number | bigint, length: number) => Uint8Array} */
export const fromInteger = (value, length) => fromHex(value.toString(16).padStart(2 * length, '0'), length);

/** @type {(...parts: (Uint8Array | number[] | string)[]) => Dgt.Bytes} */
export function concat(...parts) {
  const arrays = parts.map(part => (typeof part === 'string' ? fromText(part) : part));
  const bytes = new Uint8Array(arrays.reduce((sum, part) => sum + part.length, 0));
  arrays.reduce((at, part) => (bytes.set(part, at), at + part.length), 0);
  return bytes;
}

/** @type {(bytes: Uint8Array) => Uint8Array} */
export const framed = bytes => concat(fromInteger(bytes.length, 4), bytes);

export class Reader {
  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    this.rest = bytes;
  }

  /** @param {number} length */
  take(length) {
    if (length > this.rest.length) throw new SyntaxError('unexpected end');
    const taken = this.rest.subarray(0, length);
    this.rest = this.rest.subarray(length);
    return taken;
  }

  /** @param {number} length */
  hex(length) {
    return toHex(this.take(length));
  }

  /** @param {1 | 2 | 4} length */
  number(length) {
    return Number(toInteger(this.take(length)));
  }

  u64() {
    return toInteger(this.take(8));
  }

  framed() {
    return this.take(this.number(4));
  }

  flag() {
    const byte = this.number(1);
    if (byte > 1) throw new SyntaxError('flag');
    return byte === 1;
  }

  /** @type {<T>(count: number, read: () => T) => T[]} */
  list(count, read) {
    if (count > this.rest.length) throw new SyntaxError('unexpected end');
    return Array.from({ length: count }, read);
  }

  finish() {
    if (this.rest.length) throw new SyntaxError('extra bytes');
  }
}
