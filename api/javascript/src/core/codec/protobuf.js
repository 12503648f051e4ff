// Decodes a protobuf message so that its fields can be read by number. If a field occurs twice, the last value wins.

import { Reader, toText } from './bytes.js';

export class Message {
  /** @type {Record<number, Uint8Array[]>} */
  #delimited = {};
  /** @type {Record<number, bigint>} */
  #integers = {};

  /** @param {Uint8Array} bytes */
  constructor(bytes) {
    const reader = new Reader(bytes);
    while (reader.rest.length) {
      const key = Number(readVarint(reader));
      const [field, type] = [key >>> 3, key & 7];
      if (type === 0) this.#integers[field] = readVarint(reader);
      else if (type === 2) (this.#delimited[field] ??= []).push(reader.take(Number(readVarint(reader))));
      else if (type === 1 || type === 5) reader.take(type === 1 ? 8 : 4);
      else throw new SyntaxError('protobuf');
    }
  }

  /** @param {number} field */
  integer(field) {
    return this.#integers[field] ?? 0n;
  }

  /** @param {number} field */
  choice(field) {
    return Number(BigInt.asIntN(32, this.integer(field)));
  }

  /** @param {number} field */
  bytes(field) {
    return this.#delimited[field]?.at(-1) ?? new Uint8Array();
  }

  /** @param {number} field */
  text(field) {
    return toText(this.bytes(field));
  }

  /** @param {number} field */
  message(field) {
    return new Message(this.bytes(field));
  }

  /** @param {number} field */
  messages(field) {
    return (this.#delimited[field] ?? []).map(bytes => new Message(bytes));
  }
}

/** @type {(reader: Reader) => bigint} */
function readVarint(reader) {
  for (let value = 0n, shift = 0n; shift < 70n; shift += 7n) {
    const byte = reader.number(1);
    value |= BigInt(byte & 127) << shift;
    if (byte < 128) return value;
  }
  throw new SyntaxError('protobuf');
}
