// Converts bytes to and from hex, base64, text and the ledger's encoding (big-endian integers, length-prefixed bytes).

/** @type {(bytes: Uint8Array) => string} */
export const toHex = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('');

/** @type {(text: string, length: number) => Uint8Array} */
export function fromHex(text, length) {
  if (text.length !== 2 * length || /[^0-9a-f]/.test(text)) throw new SyntaxError('hex');
  return Uint8Array.from(text.match(/../g) ?? [], pair => parseInt(pair, 16));
}

/** @type {(bytes: Uint8Array) => string} */
export const toBase64 = bytes => btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''));

/** @type {(text: string) => Uint8Array} */
export function fromBase64(text) {
  const binary = atob(text);
  // atob accepts spaces and wrong padding, but the node does not. Re-encode and compare to be equally strict.
  if (btoa(binary) !== text) throw new SyntaxError('base64');
  return new Uint8Array(binary.length).map((_, at) => binary.charCodeAt(at));
}

/** @type {(text: string) => Uint8Array} */
export const fromText = text => new TextEncoder().encode(text);

/** @type {(bytes: Uint8Array) => string} */
export const toText = bytes => new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);

/** @type {(bytes: Uint8Array) => bigint} */
export const toInteger = bytes => bytes.reduce((value, byte) => (value << 8n) | BigInt(byte), 0n);

/** @type {(value: number | bigint, length: number) => Uint8Array} */
export const fromInteger = (value, length) => fromHex(value.toString(16).padStart(2 * length, '0'), length);

/** @type {(...parts: (Uint8Array | number[] | string)[]) => Uint8Array} */
export function concat(...parts) {
  const arrays = parts.map(part => (typeof part === 'string' ? fromText(part) : part));
  const bytes = new Uint8Array(arrays.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of arrays) {
    bytes.set(part, at);
    at += part.length;
  }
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
